"""A ZooKeeper under test, as Debian's package zookeeper has it."""
import shutil
import socket
import subprocess
from pathlib import Path

from .nodes import Node, Nodes, Skip

JARS = Path("/usr/share/java")
JAVA = ["-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{JARS}/zookeeper.jar"]


class ZooKeeper(Node):
    """A Node for its life: it starts, stops, pauses and is killed; its data stay."""

    def __init__(self, java: str, folder: Path, properties: list[str]):
        super().__init__(java, folder, {})
        self.properties = properties
        self.closed = socket.socket()  # which never listens
        self.closed.bind((self.host, 0))

    def launch(self, *more: str) -> None:
        # With Debian's tick, a session lasts 4 s at least.
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen(
                [self.program, *JAVA, *(f"-Dzookeeper.{each}" for each in self.properties),
                 "-Dzookeeper.admin.enableServer=false", "-Dzookeeper.forceSync=no",
                 "org.apache.zookeeper.server.ZooKeeperServerMain", str(self.port),
                 str(self.folder / "data"), "2000", *more],
                cwd=self.folder, stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)

    def _answers(self) -> bool:
        assert self.process.poll() is None, self.log()
        with socket.create_connection((self.host, self.port), timeout=2) as connection:
            connection.sendall(b"srvr")
            return b"Mode: standalone" in connection.recv(10_000)

    @property
    def url(self) -> str:
        """For banyan-dashboard. The first server is down."""
        closed = f"{self.host}:{self.closed.getsockname()[1]}"
        return f"zookeeper://{closed},{self.address}/test"

    def run(self, *commands: str) -> str:
        """Returns what ZooKeeper's own client prints for these commands, errors included."""
        return subprocess.run(
            [self.program, *JAVA, "org.apache.zookeeper.ZooKeeperMain", "-server", self.address],
            input="\n".join([*commands, "quit\n"]), stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, timeout=90).stdout


def start_zookeeper(nodes: Nodes, *properties: str) -> ZooKeeper:
    """`properties`: further settings, as in "enforceQuota=true"."""
    java = shutil.which("java")
    if java is None or not (JARS / "zookeeper.jar").exists():
        raise Skip("ZooKeeper is not installed (Debian's zookeeper)")
    made = ZooKeeper(java, nodes.folder / f"zookeeper{len(nodes.nodes) + 1}", list(properties))
    nodes.nodes.append(made)
    made.start()
    return made
