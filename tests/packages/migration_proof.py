"""From Redis to Banyan and back, as docs/migration.md says, on machines with Debian's Redis and our
package: ./dev package --prove."""
import shutil
from concurrent.futures import ThreadPoolExecutor

from lib.load import Writer
from lib.machine import At, Machine, fenced, running
from lib.net import Network
from lib.nodes import Nodes
from lib.wait import wait_until


class Fleet:
    """Machines on one network, each with Debian's Redis and our package beside it."""

    def __init__(self, nodes: Nodes, count: int, configuration: str):
        model = Machine(nodes.folder / "model")
        model.prepare("redis-server", "redis-sentinel")
        model.run("apt-get install -yq redis-server redis-sentinel")
        file = model.root / "etc/redis/redis.conf"
        file.write_text(file.read_text() + configuration)
        self.network = Network(count)
        self.machines = [Machine(nodes.folder / f"machine{number}", space, like=model)
                         for number, space in enumerate(self.network.machines)]
        shutil.rmtree(model.root)

    def start(self) -> None:
        with ThreadPoolExecutor() as pool:
            list(pool.map(Machine.boot, self.machines))
            list(pool.map(Machine.install, self.machines))

    def close(self) -> None:
        for machine in self.machines:
            machine.close()


def follows(machine: Machine) -> bool:
    return b"master_link_status:up" in machine.call(6379, "INFO", "replication")


def leads(machine: Machine) -> bool:
    return b"role:master" in machine.call(6379, "INFO", "replication")


def is_ours(machine: Machine) -> bool:
    return b"banyan_version" in machine.call(6379, "INFO", "server")


def test_a_sentinel_group_of_redis_migrates_and_goes_back(nodes: Nodes):
    replace, fail_over, replace_sentinel, go_back = fenced("migration.md", "A group with Sentinels")
    fleet = Fleet(nodes, 3, "bind 0.0.0.0\nprotected-mode no\nrepl-diskless-sync-delay 0\n")
    try:
        for machine in fleet.machines:
            (machine.root / "etc/redis/sentinel.conf").write_text(
                "port 26379\ndaemonize yes\ndir /var/lib/redis\nprotected-mode no\n"
                "pidfile /run/sentinel/redis-sentinel.pid\n"
                "logfile /var/log/redis/redis-sentinel.log\n"
                "sentinel monitor mymaster 10.7.0.1 6379 2\n"
                "sentinel down-after-milliseconds mymaster 3000\n")
        for machine in fleet.machines[1:]:
            with open(machine.root / "etc/redis/redis.conf", "a") as file:
                file.write("replicaof 10.7.0.1 6379\n")
        fleet.start()
        wait_until(lambda: all(map(follows, fleet.machines[1:])), "two replicas", 30)
        fleet.machines[0].call(6379, "SET", "k", "v")

        def change_all(steps: str, wanted: bool) -> None:
            """Replicas first, then the primary."""
            for last in (False, True):
                if last:
                    wait_until(lambda: "no error" in error_of(fail_over), "the order is taken", 60)
                for machine in fleet.machines:
                    if is_ours(machine) == wanted:
                        continue
                    if last:
                        wait_until(lambda: follows(machine), "the old primary follows", 60)
                    if not leads(machine):
                        machine.shell(steps)
                        wait_until(lambda: is_ours(machine) == wanted and follows(machine),
                                   "the new one follows", 60)

        def error_of(command: str) -> str:
            return "no error" if fleet.machines[0].shell(command) == "OK\n" else "refused"
        change_all(replace, True)
        for machine in fleet.machines:
            machine.shell(replace_sentinel)
        wait_until(lambda: machine.call(26379, "SENTINEL", "CKQUORUM", "mymaster").startswith(
            "OK 3"), "three Sentinels", 60)
        assert all(machine.call(6379, "GET", "k") == b"v" for machine in fleet.machines)
        change_all(go_back, False)
        assert all(machine.call(6379, "GET", "k") == b"v" for machine in fleet.machines)
    finally:
        fleet.close()


test_a_sentinel_group_of_redis_migrates_and_goes_back.limit_s = 400


def test_a_cluster_of_redis_migrates_and_goes_back(nodes: Nodes):
    copy_table, hand_over, go_back = fenced("migration.md", "A cluster")
    replace = fenced("migration.md", "A group with Sentinels")[0].replace(
        "systemctl enable banyan\n", copy_table + "systemctl enable banyan\n")
    fleet = Fleet(nodes, 6, "bind 0.0.0.0\nprotected-mode no\nrepl-diskless-sync-delay 0\n"
                  "cluster-enabled yes\ncluster-node-timeout 5000\n")
    try:
        fleet.start()
        fleet.machines[0].shell("redis-cli --cluster create --cluster-yes --cluster-replicas 1 "
                                + " ".join(f"10.7.0.{n}:6379" for n in range(1, 7)))

        def is_whole() -> bool:
            return all(b"cluster_state:ok" in machine.call(6379, "CLUSTER", "INFO")
                       and (leads(machine) or follows(machine)) for machine in fleet.machines)
        wait_until(is_whole, "it serves", 60)
        assert fleet.machines[0].shell("redis-cli -c SET k v") == "OK\n"
        for steps, wanted in ((replace, True), (go_back, False)):
            for last in (False, True):
                for machine in fleet.machines if last else ():
                    if is_ours(machine) == wanted and not leads(machine):
                        machine.shell(hand_over)
                        wait_until(lambda: leads(machine) and is_whole(), "it leads", 60)
                for machine in fleet.machines:
                    if is_ours(machine) != wanted and not leads(machine):
                        machine.shell(steps)
                        wait_until(lambda: is_ours(machine) == wanted and is_whole(), "it is back",
                                   60)
            assert all(is_ours(machine) == wanted for machine in fleet.machines)
            assert fleet.machines[0].shell("redis-cli -c GET k") == "v\n"
    finally:
        fleet.close()


test_a_cluster_of_redis_migrates_and_goes_back.limit_s = 400


def state_of(machine: Machine) -> str:
    return machine.shell("systemctl is-enabled banyan || true")


def test_it_takes_over_debians_redis_and_gives_it_back(nodes: Nodes):
    machine = running(nodes, "redis-server")
    try:
        machine.shell("apt-get install -yq redis-server")
        machine.answers(6379)
        assert "banyan takeover" in machine.install(), "the port is taken, and it says what to do"
        assert state_of(machine) == "disabled\n", "or it could get the port at the next boot"
        assert "  banyan takeover /etc/redis/redis.conf\n" in machine.shell("banyan doctor || true")
        with machine.space.inside(), Writer(At(6379)) as writer:
            wait_until(lambda: len(writer.acknowledged) > 500, "writes", 20)
            take_over, go_back = fenced("migration.md", "One server")
            for commands, server in (take_over, "banyan"), (go_back, "redis"):
                said = machine.shell(commands)
                assert ("systemctl disable --now redis-server\n" in said) == (server == "banyan")
                info = machine.call(6379, "INFO", "server")
                assert (b"banyan_version" in info) == (server == "banyan")
                done = len(writer.acknowledged)
                wait_until(lambda: len(writer.acknowledged) > done + 500, "writes go on", 20)
            writer.stop()
            assert writer.missing(At(6379), writer.acknowledged) == []
        machine.shell("banyan takeover /etc/redis/redis.conf --yes")
        assert state_of(machine) == "enabled\n"
        machine.shell("systemctl restart banyan redis-server")  # both find their places again
        wait_until(lambda: b"banyan_version" in machine.call(6379, "INFO", "server"), "ours", 20)
        wait_until(lambda: b"master_link_status:up" in machine.call(6380, "INFO"), "Redis follows")
        machine.shell("systemctl disable --now redis-server")
        back = "banyan takeover --back /etc/redis/redis.conf --yes"
        assert "Start Redis first" in machine.shell(f"{back} 2>&1 || true")
        machine.shell("systemctl enable --now redis-server")
        wait_until(lambda: "Redis serves port 6379" in machine.shell(f"{back} || true"), "its turn")
    finally:
        machine.close()


test_it_takes_over_debians_redis_and_gives_it_back.limit_s = 180
