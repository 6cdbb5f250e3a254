"""Client libraries of others, through a failover that Sentinels make, and in a cluster."""
import subprocess
from contextlib import contextmanager
from pathlib import Path

from devkit.group import Group
from lib.cluster import make_cluster
from lib.javascript import SCRIPTS, node_scripts
from lib.nodes import Nodes, Skip, server_path
from lib.ports import free_ports
from lib.wait import wait_until
from cluster.slot_migration_test import move, wait_over

PYTHON = "/usr/bin/python3"  # with the packages of Debian
WRITES = 50


class Script:
    """A client that writes, and says each write that was acknowledged."""

    def __init__(self, words: list, output: Path):
        self.name, self.output = Path(words[1]).name, output
        with open(output, "w") as out, open(f"{output}.errors", "w") as errors:
            self.process = subprocess.Popen(list(map(str, words)), stdout=out, stderr=errors,
                                            stdin=subprocess.DEVNULL)

    def count(self) -> int:
        return len(self.output.read_text().split())

    def errors(self) -> str:
        return Path(f"{self.output}.errors").read_text()[-2000:]


@contextmanager
def running(folder: Path, commands: list[list], ports: list[int]):
    scripts = [Script([*words, *ports], folder / f"client{number}")
               for number, words in enumerate(commands)]
    try:
        yield scripts
    finally:
        for script in scripts:
            script.process.kill()
            script.process.wait()


def wait_on(scripts: list[Script], more: int) -> None:
    """Until each has said more than that many times that all went well."""
    before = {script: script.count() for script in scripts}
    for script in scripts:
        try:
            wait_until(lambda: script.count() > before[script] + more, f"{script.name} goes on", 60)
        except AssertionError as late:
            raise AssertionError(f"{late}\n{script.errors()}") from None


def check_clients(nodes: Nodes, commands: list[list], threads: int = 1) -> None:
    """All of them write, the primary dies and comes back, all of them write again."""
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    group = Group(nodes.folder)
    group.configure(free_ports(3), down_after_ms=1000, settings=[f"threads {threads}"])
    try:
        group.start(server_path())
        ports = [sentinel.port for sentinel in group.sentinels]
        with running(nodes.folder, commands, ports) as scripts:
            wait_on(scripts, WRITES)
            group.nodes[0].stop(how=9)
            wait_on(scripts[:1], WRITES)
            # node-redis waits for an address that it was told before the Sentinels saw the crash.
            group.nodes[0].start(server_path())
            wait_on(scripts, WRITES)
    finally:
        for member in reversed(group.members):
            member.stop(how=9)


def test_redis_py_follows_a_failover(nodes: Nodes):
    if subprocess.run([PYTHON, "-c", "import redis"], capture_output=True).returncode != 0:
        raise Skip("python3-redis is not installed")
    check_clients(nodes, [[PYTHON, SCRIPTS / "redis_py.py"]])


def test_clients_of_node_follow_a_failover(nodes: Nodes):
    scripts = node_scripts(nodes.folder)
    check_clients(nodes, [["node", scripts / "ioredis.mjs"], ["node", scripts / "node_redis.mjs"]])


def test_clients_of_node_follow_a_cluster(nodes: Nodes):
    """Slots up to 3000 move, and a primary dies."""
    folder = node_scripts(nodes.folder)
    primaries, replicas = make_cluster(nodes, cluster_node_timeout=2000)
    commands = [["node", folder / f"{name}_cluster.mjs"] for name in ("ioredis", "node_redis")]
    ports = [node.port for node in primaries + replicas]
    with running(nodes.folder, commands, ports) as scripts:
        wait_on(scripts, 1)
        move(primaries[0], primaries[1], 0, 3000)
        wait_over(primaries[0])
        wait_on(scripts, 1)
        for script in scripts:
            assert not script.errors(), f"{script.name} failed while slots moved: {script.errors()}"
        primaries[1].kill()
        wait_on(scripts[:1], 1)
        primaries[1].start()  # node-redis asks no other node for its slots
        wait_on(scripts, 1)


test_redis_py_follows_a_failover.limit_s = 200
test_clients_of_node_follow_a_failover.limit_s = 400
test_clients_of_node_follow_a_cluster.limit_s = 400
