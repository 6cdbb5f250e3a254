"""What the measuring scripts share: a server started for one measurement, and a plain client."""
import os
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable


def request(*words: bytes) -> bytes:
    """One command as RESP."""
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


class Client:
    """A blocking connection, to a port or a Unix socket, that counts reply lines; for commands with
    one-line replies."""

    def __init__(self, at: int | str, timeout: float = 300):
        if isinstance(at, str):
            self.socket = socket.socket(socket.AF_UNIX)
            self.socket.settimeout(timeout)
            self.socket.connect(at)
            return
        self.socket = socket.create_connection(("127.0.0.1", at), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def call(self, *words: bytes) -> bytes:
        self.socket.sendall(request(*words))
        return self.socket.recv(1 << 16)

    def read_text(self) -> str:
        """Reads a whole reply: the text of a bulk, or one line with its first character."""
        with self.socket.makefile("rb") as stream:
            line = stream.readline()
            if not line:
                raise ConnectionError("the server has closed the connection")
            return (stream.read(int(line[1:]) + 2) if line[:1] == b"$" else line)[:-2].decode()

    def pipeline(self, requests: bytes, replies: int) -> None:
        self.socket.sendall(requests)
        while replies > 0:
            replies -= self.socket.recv(1 << 20).count(b"\n")


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


class Server:
    """A server on a free port with a directory of its own, for a `with` statement."""

    def __init__(self, command: str, cores: set[int] | None = None):
        self.port = free_port()
        self.directory = tempfile.TemporaryDirectory()
        self.path = os.path.join(self.directory.name, "socket")
        pin = (lambda: os.sched_setaffinity(0, cores)) if cores else None
        words = shlex.split(command) + self.options()
        words[0] = os.path.abspath(shutil.which(words[0]) or words[0])
        self.process = subprocess.Popen(words, stdout=subprocess.DEVNULL,
                                        cwd=self.directory.name, preexec_fn=pin)

    def options(self) -> list[str]:
        return ["--port", str(self.port), "--unixsocket", self.path, "--save", "",
                "--dir", self.directory.name]

    def __enter__(self):
        for _ in range(200):
            try:
                Client(self.port, 1).call(b"PING")
                return self
            except OSError:
                time.sleep(0.05)
        raise SystemExit(f"no server on port {self.port}")

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.directory.cleanup()


def field_of(server: Server, name: str) -> str:
    """A field of INFO replication, or an empty text."""
    client = Client(server.port)
    with client.socket:
        client.socket.sendall(request(b"INFO", b"replication"))
        return client.read_text().partition(f"\n{name}:")[2].partition("\r")[0]


def wait_for(condition: Callable[[], bool], what: str, within_s: float = 300,
             pause_s: float = 0.05) -> None:
    end = time.monotonic() + within_s
    while not condition():
        if time.monotonic() > end:
            raise SystemExit(f"waited {within_s:g} s in vain until {what}")
        time.sleep(pause_s)


def follow(replica: Server, primary: Server) -> None:
    Client(replica.port).call(b"REPLICAOF", b"127.0.0.1", b"%d" % primary.port)
    wait_for(lambda: field_of(replica, "master_link_status") == "up", "the replica has a copy")


def run_first(server: subprocess.Popen, prober: int) -> None:
    """Both get a core whenever they can run: waits for one that the load uses are not the server's.
    A process's nice value would not do, since Linux shares the time among sessions first."""
    tasks = [int(task) for task in os.listdir(f"/proc/{server.pid}/task")]
    try:
        for task in [prober, *tasks]:
            os.sched_setscheduler(task, os.SCHED_FIFO, os.sched_param(1))
    except PermissionError:
        print("not privileged: some of the waits are those for a core", file=sys.stderr)
