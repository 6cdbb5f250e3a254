"""One program of a deployment, on a host and a disk of its own."""
import os
import signal
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from typing import Any

from lib.clocks import WrongClock
from lib.resp import Client, ReplyError, info

from .disk import Disk
from .network import Host

Command = tuple[Any, ...]
Login = tuple[str, ...]  # the arguments of AUTH; none if there are no users
TROUBLE = (OSError, ReplyError)  # what a request to a server may raise


class Kind(Enum):
    server = "server"
    sentinel = "Sentinel"
    proxy = "proxy"
    dashboard = "dashboard"
    relay = "relay"
    backup = "backup"


PORTS = {Kind.server: 6379, Kind.sentinel: 26379, Kind.proxy: 6380, Kind.dashboard: 8080,
         Kind.relay: 0, Kind.backup: 0}
METRICS_PORT = 9121


def connect(host: str, port: int, tls: ssl.SSLContext | None, login: Login,
            timeout_s: float) -> Client:
    client = Client(port, host, timeout_s, tls=tls)
    try:
        if login:
            client.call("AUTH", *login)
    except TROUBLE:
        client.close()
        raise
    return client


def raise_errors(replies: list[Any]) -> list[Any]:
    for reply in replies:
        if isinstance(reply, ReplyError):
            raise reply
    return replies


@dataclass(eq=False)
class Member:
    name: str
    kind: Kind
    program: Path
    host: Host
    disk: Disk
    log: Path
    machine: int = 0      # the members of a site that have the same number fail together
    is_follower: bool = False  # a replica that may never lead
    tls: ssl.SSLContext | None = None
    login: Login = ()
    clock: WrongClock | None = None
    environment: dict[str, str] = field(default_factory=dict)
    arguments: list[str] = field(default_factory=list)
    configuration: Callable[[], list[str]] | None = None  # the lines that an operator would write
    pid: int = 0          # 0: it does not run
    is_wanted: bool = False  # it should run, so a supervisor starts it again if it ends
    is_frozen: bool = False
    starts: int = 0
    copy_since: float = field(default_factory=time.monotonic)  # see Story.has_wiped
    processes: list[subprocess.Popen[bytes]] = field(default_factory=list)
    connections: threading.local = field(default_factory=threading.local)
    lock: threading.RLock = field(default_factory=threading.RLock)

    def __str__(self) -> str:
        return self.name

    @property
    def folder(self) -> Path:
        return self.disk.folder

    @property
    def port(self) -> int:
        return PORTS[self.kind]

    @property
    def is_banyan(self) -> bool:
        return self.program.name.startswith("banyan")

    @property
    def is_up(self) -> bool:
        return self.is_wanted and not self.is_frozen

    def is_at(self, host: str | bytes) -> bool:
        text = host.decode() if isinstance(host, bytes) else host
        return text in (self.host.name, self.host.address)

    def configure(self) -> None:
        if self.configuration:
            (self.folder / "server.conf").write_text("\n".join(self.configuration()) + "\n")

    def install(self) -> Path:
        """Returns the path by which the program is started. A proxy starts its successor from
        its own file, so it gets a copy that another version can replace."""
        if self.kind is not Kind.proxy:
            return self.program
        copy = self.folder.with_name(f"{self.name}.bin") / self.program.name
        copy.parent.mkdir(exist_ok=True)
        copy.unlink(missing_ok=True)
        # A file that this process has open for writing may be inherited by another thread's child
        # for a moment, and could not be executed then.
        subprocess.run(["cp", self.program, copy], check=True)
        return copy

    def start(self, *more: str) -> None:
        with self.lock, self.host.inside(), self.log.open("a") as log:
            self.disk.synchronise()
            # A Popen that is no longer referred to would collect its process behind our back.
            self.processes.append(subprocess.Popen(
                [self.install(), *self.arguments, *more], cwd=self.folder,
                env=os.environ | self.environment, stdin=subprocess.DEVNULL, stdout=log,
                stderr=subprocess.STDOUT))
            self.pid, self.is_wanted, self.is_frozen = self.processes[-1].pid, True, False
            self.starts += 1

    def signal(self, number: signal.Signals) -> None:
        with self.lock:
            if number in (signal.SIGKILL, signal.SIGTERM):
                self.is_wanted = False
            if number in (signal.SIGSTOP, signal.SIGCONT):
                self.is_frozen = number == signal.SIGSTOP
            if self.pid:
                os.kill(self.pid, number)

    def collect(self, waits: bool = False) -> int | None:
        """The exit code if the process has just ended, or minus the signal that ended it."""
        with self.lock:
            if not self.pid:
                return None
            pid, status = os.waitpid(self.pid, 0 if waits else os.WNOHANG)
            if not pid:
                return None
            self.pid = 0
            return os.waitstatus_to_exitcode(status)

    def kill(self) -> None:
        with self.lock:
            self.signal(signal.SIGKILL)
            self.collect(waits=True)

    def using(self, action: Callable[[Client], Any], timeout_s: float) -> Any:
        """Each thread keeps a connection. If the server has closed it, a new one is made."""
        kept: Client | None = getattr(self.connections, "client", None)
        self.connections.client = None
        if kept and self.connections.starts != self.starts:
            kept.close()
            kept = None
        self.connections.starts = self.starts
        with self.host.inside() if self.host.is_hidden else nullcontext():
            client = kept or connect(self.host.address, self.port, self.tls, self.login, timeout_s)
        client.timeout_s = timeout_s
        try:
            result = action(client)
        except TROUBLE as error:
            client.close()
            if kept and isinstance(error, (ConnectionError, ssl.SSLError)):
                return self.using(action, timeout_s)
            raise
        self.connections.client = client
        return result

    def pipeline(self, commands: Sequence[Command], timeout_s: float = 2) -> list[Any]:
        """Errors stand in the list."""
        return self.using(lambda client: client.pipeline(list(commands)), timeout_s)

    def call(self, *words: Any, timeout_s: float = 2) -> Any:
        return raise_errors(self.pipeline([words], timeout_s))[0]

    def info(self, section: str) -> dict[str, str]:
        return self.using(lambda client: info(client, section), 2)

    def leads(self) -> bool:
        """Whether it answers, and calls itself a primary."""
        try:
            return self.is_up and self.info("replication").get("role") == "master"
        except TROUBLE:
            return False
