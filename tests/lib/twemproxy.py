"""Twemproxy (Debian's nutcracker) and banyan-proxy in its place, each with the same file but for
the ports on which they listen."""
import json
import re
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from .nodes import Nodes, Skip
from .ports import free_port
from .proxy import proxy_path
from .resp import Client
from .wait import wait_until

PORT = re.compile(r"(?<=listen: )PORT\d*")  # what stands in files for a port of the program's own


class Twemproxy:
    """`text`: its file, where the pools have `listen: PORT1`, `listen: PORT2` ..."""

    def __init__(self, program: str | Path, folder: Path, text: str, *options: str):
        folder.mkdir()
        self.folder, self.file, self.log_path = folder, folder / "nutcracker.yml", folder / "log"
        self.ports = {name: free_port() for name in sorted(set(PORT.findall(text)))}
        self.statistics_port = free_port()
        self.write(text)
        self.process = subprocess.Popen(
            [program, "-c", self.file, "-a", "127.0.0.1", "-s", str(self.statistics_port),
             "-i", "100", "-o", self.log_path, *options], cwd=folder, stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        for port in self.ports.values():
            wait_until(lambda port=port: self._listens(port), f"{program} listens on port {port}")

    def write(self, text: str) -> None:
        """At once and whole, with ports for names that are new."""
        new = self.file.with_suffix(".new")
        new.write_text(PORT.sub(lambda found: "127.0.0.1:%d" % self._port(found[0]), text))
        new.replace(self.file)

    def _port(self, name: str) -> int:
        if name not in self.ports:
            self.ports[name] = free_port()
        return self.ports[name]

    def _listens(self, port: int) -> bool:
        if self.process.poll() is not None:
            raise AssertionError(f"it ended with {self.process.returncode}: {self.log()}")
        with socket.create_connection(("127.0.0.1", port)):
            return True

    def log(self) -> str:
        return self.log_path.read_text() if self.log_path.exists() else ""

    def client(self, name: str = "PORT1") -> Client:
        return Client(self.ports[name])

    def statistics(self) -> dict:
        with socket.create_connection(("127.0.0.1", self.statistics_port), timeout=10) as visit:
            return json.loads(b"".join(iter(lambda: visit.recv(1 << 16), b"")))

    def hang_up(self) -> None:
        self.process.send_signal(signal.SIGHUP)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


class Twins:
    """Both programs. Each has servers of its own, or they share them."""

    def __init__(self, nodes: Nodes, theirs: str, ours: str):
        if not (program := shutil.which("nutcracker")):
            raise Skip("nutcracker is not installed")
        self.ours = start_ours(nodes, ours)
        self.theirs = Twemproxy(program, nodes.folder / "theirs", theirs)

    def __enter__(self) -> "Twins":
        return self

    def __exit__(self, *_) -> None:
        self.ours.close()
        self.theirs.close()


def start_ours(nodes: Nodes, text: str, *options: str) -> Twemproxy:
    if not proxy_path().exists():
        raise Skip("banyan-proxy is not built")
    return Twemproxy(proxy_path(), nodes.folder / "ours", text, *options)
