"""The archive on machines with nothing on them: ./dev package --prove."""
import subprocess
from contextlib import closing

from lib.machine import PACKAGES, Machine
from lib.nodes import Nodes
from lib.wait import wait_until

SERVERS, SENTINELS = (6379, 6380, 6381), (26379, 26380, 26381)


def check_programs(machine: Machine):
    for program in (machine.root / "opt/bin").iterdir():
        assert machine.shell(f"/opt/bin/{program.name} --version"), program.name
        found = machine.shell(f"ldd $(realpath /opt/bin/{program.name}) | grep '=>' | grep -v /opt")
        assert {line.split(".")[0].strip() for line in found.splitlines()} <= \
            {"libc", "libdl", "libm", "libresolv"}, found  # parts of glibc


def start(machine: Machine, program: str, port: int, settings: str):
    """As a script for Redis would: by its name on the PATH, and not as root."""
    machine.shell(f"mkdir /srv/{port}; cd /srv/{port}; printf '{settings}' >conf;"
                  f"chown -R nobody .; setpriv --reuid=nobody {program} conf --port {port} "
                  "--daemonize yes --pidfile pid --logfile log")
    machine.answers(port)


def check_failover(nodes: Nodes, version: int):
    with closing(Machine(nodes.folder / "machine", version=version)) as machine:
        subprocess.run(["tar", "-C", machine.root / "opt", "--strip-components=1", "-xf",
                        *PACKAGES.glob("banyan-*-linux-*.tar.gz")], check=True)
        machine.boot()
        check_programs(machine)
        machine.shell("ln -s /opt/bin/* /usr/local/bin")
        for port in SERVERS:
            start(machine, "redis-server", port, "replicaof 127.0.0.1 6379" * (port != 6379))
        machine.call(6379, "EVAL", "pcall(error) redis.call('SET', KEYS[1], 'v')", 1, "k")
        wait_until(lambda: all(machine.call(port, "GET", "k") for port in SERVERS), "copies", 30)
        for port in SENTINELS:
            start(machine, "redis-sentinel", port, "sentinel monitor g 127.0.0.1 6379 2\n"
                                                   "sentinel down-after-milliseconds g 1000\n")
        wait_until(lambda: all(len(machine.call(port, "SENTINEL", kind, "g")) == 2
                               for port in SENTINELS for kind in ("REPLICAS", "SENTINELS")),
                   "the Sentinels know the group", 30)
        machine.shell("kill -KILL $(cat /srv/6379/pid)")

        def primary() -> int:
            return int(machine.call(26379, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "g")[1])
        wait_until(lambda: machine.call(primary(), "SET", "later", 1), "a new primary", 30)
        assert primary() != 6379 and machine.call(primary(), "GET", "k") == b"v"
        machine.shell(f"banyan backup create redis://127.0.0.1:{primary()} --to /srv/backups")


def test_it_runs_a_failover_on_debian_12(nodes: Nodes):
    check_failover(nodes, 12)


def test_it_runs_a_failover_on_debian_13(nodes: Nodes):
    check_failover(nodes, 13)


test_it_runs_a_failover_on_debian_12.limit_s = test_it_runs_a_failover_on_debian_13.limit_s = 180
