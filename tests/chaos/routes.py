"""How clients reach a site: directly, through its proxy, or through the client library."""
import os
import random
import select
import subprocess
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from lib.resp import Client, ReplyError

from . import configuration, setups
from .deployment import Deployment, Site
from .member import TROUBLE, Command, Member, connect, raise_errors
from .programs import DRIVER
from .rows import Row, Table

Send = Callable[[Sequence[Command]], list[Any]]
REDIRECTIONS = 6
CIRCLES = "TRYAGAIN the nodes redirect the request in circles"


class Partial(ReplyError):
    """A transaction ran, and one of its commands failed."""


class Route:
    """The connections of one client. `tag` is the hash tag of a request's keys."""
    patience_s: float = 2  # for a reply

    def __init__(self, deployment: Deployment, site: Site, chance: random.Random) -> None:
        self.deployment, self.site, self.chance = deployment, site, chance

    def call(self, tag: str, *words: Any) -> Any:
        raise NotImplementedError

    def atomic(self, tag: str, commands: Sequence[Command], watched: str = "") -> None:
        raise NotImplementedError

    def hear(self, channel: str) -> bytes | None:
        """The next message, or None after a while without one. It subscribes when necessary."""
        raise NotImplementedError

    def close(self) -> None:
        raise NotImplementedError


class Sockets(Route):
    """A client that speaks RESP itself."""

    def __init__(self, deployment: Deployment, site: Site, chance: random.Random) -> None:
        super().__init__(deployment, site, chance)
        self.clients: dict[str, Client] = {}  # by host
        self.subscriber: Client | None = None

    def host_for(self, tag: str) -> str:
        raise NotImplementedError

    def connect(self, host: str) -> Client:
        raise NotImplementedError

    def on_error(self, error: Exception) -> None:
        pass

    def exchange(self, tag: str, talk: Callable[[Send], Any]) -> Any:
        """Gives `talk` a function that sends commands to the right server."""
        host = self.host_for(tag)
        return talk(lambda commands: self.send(host, commands))

    def send(self, host: str, commands: Sequence[Command]) -> list[Any]:
        client = self.clients.pop(host, None) or self.connect(host)
        try:
            replies = client.pipeline(list(commands))
        except OSError:
            client.close()
            raise
        self.clients[host] = client
        return raise_errors(replies)

    def call(self, tag: str, *words: Any) -> Any:
        return self.exchange(tag, lambda send: send([words])[-1])

    def atomic(self, tag: str, commands: Sequence[Command], watched: str = "") -> None:
        def talk(send: Send) -> Any:
            if watched:
                send([("WATCH", watched)])
            return send([("MULTI",), *commands, ("EXEC",)])[-1]
        try:
            replies = self.exchange(tag, talk)
        except TROUBLE:
            if watched:  # the connection may still be watching
                self.close()
            raise
        if replies is None:
            raise ReplyError("EXECABORT a watched key has changed")
        for reply in replies:
            if isinstance(reply, ReplyError):
                self.on_error(reply)
                raise Partial(f"in a transaction: {reply}")

    def hear(self, channel: str) -> bytes | None:
        client, self.subscriber = self.subscriber, None
        try:
            if not client:
                client = self.connect(self.host_for(channel))
                client.call("SUBSCRIBE", channel)
            if not client.has_data(0.5):
                client.send("PING")
            heard = client.answer()
        except TROUBLE:
            if client:
                client.close()
            self.close()
            raise
        self.subscriber = client
        return heard[2] if heard[0] == b"message" else None

    def close(self) -> None:
        for client in filter(None, [*self.clients.values(), self.subscriber]):
            client.close()
        self.clients, self.subscriber = {}, None


class Direct(Sockets):
    """It asks Sentinels or follows redirections, as the usual client libraries do. It knows the
    present addresses of the Sentinels and cluster nodes, as if from a directory."""

    def __init__(self, deployment: Deployment, site: Site, chance: random.Random) -> None:
        super().__init__(deployment, site, chance)
        self.owners: dict[str, str] = {}  # the host that served each tag
        self.guides: list[Member] = []  # whom it asks for the way; the first, until that one fails

    def host_for(self, tag: str) -> str:
        if tag not in self.owners:
            self.owners[tag] = self.discover()
        return self.owners[tag]

    def discover(self) -> str:
        known = self.site.sentinels or self.site.servers()
        if set(self.guides) != set(known):
            self.guides = self.chance.sample(known, len(known))
        group, guide = self.site.groups[0], self.guides[0]
        if not self.site.sentinels:
            return (guide if self.deployment.is_cluster else group.servers[0]).host.address
        try:
            return guide.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", group.name)[0].decode()
        except TROUBLE:
            self.close()
            raise

    def on_error(self, error: Exception) -> None:
        """Most errors mean that the server may not be the right one any more."""
        if not str(error).startswith(("NOSCRIPT", "HOMESITE", "OOM")):
            self.close()

    def connect(self, host: str) -> Client:
        return connect(host, self.site.groups[0].servers[0].port, self.deployment.tls,
                       self.deployment.application_login, self.patience_s)

    def exchange(self, tag: str, talk: Callable[[Send], Any]) -> Any:
        host = self.host_for(tag)
        first: list[Command] = []
        for _ in range(REDIRECTIONS):
            try:
                return talk(lambda commands: self.send(host, [*first, *commands]))
            except TROUBLE as error:
                word, *rest = str(error).split() or [""]
                if word not in ("MOVED", "ASK"):
                    self.on_error(error)
                    raise
                host = rest[1].rpartition(":")[0]
                first = [("ASKING",)] if word == "ASK" else []
                if word == "MOVED":
                    self.owners[tag] = host
        self.close()
        raise ReplyError(CIRCLES)

    def close(self) -> None:
        super().close()
        self.owners.clear()
        self.guides = self.guides[1:] + self.guides[:1]


class ThroughProxy(Sockets):
    patience_s = configuration.PROXY_TIMEOUT_MS / 1000 + 1

    @property
    def proxy(self) -> Member:
        assert self.site.proxy
        return self.site.proxy

    def host_for(self, tag: str) -> str:
        return self.proxy.host.address

    def connect(self, host: str) -> Client:
        return connect(host, self.proxy.port, None, self.deployment.application_login,
                       self.patience_s)


class ThroughLibrary(Route):
    """tests/client/driver.cc takes a command on each line. Its words cannot contain spaces, and its
    replies are text."""
    patience_s = 20

    def __init__(self, deployment: Deployment, site: Site, chance: random.Random) -> None:
        super().__init__(deployment, site, chance)
        certificates = deployment.certificates
        authority = ["--authority", certificates.path("authority.crt")] if certificates else []
        self.driver = subprocess.Popen(
            [deployment.programs.own(DRIVER), configuration.site_url(deployment, site), *authority,
             "ask"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.is_listening = False

    def ask(self, *words: Any) -> bytes:
        assert self.driver.stdin and self.driver.stdout
        line, end = b"", time.monotonic() + 2 * self.patience_s
        if self.driver.poll() is None:
            self.driver.stdin.write(" ".join(map(str, words)).encode() + b"\n")
        while not line.endswith(b"\n"):
            left_s = max(end - time.monotonic(), 0)
            is_ready = select.select([self.driver.stdout], [], [], left_s)[0]
            if not is_ready or not (more := os.read(self.driver.stdout.fileno(), 1 << 16)):
                self.deployment.journal.find("safety/crash", "the client library " + (
                    f"ended its program with {self.driver.wait()}" if is_ready else
                    "did not end a call at its deadline"))
                raise ConnectionError("the program with the client library is gone")
            line += more
        if line.startswith(b"error "):
            raise ReplyError(line[6:].decode().strip())
        if b" error " in line:
            raise Partial("in a transaction: " + line.partition(b" error ")[2].decode().strip())
        return line.strip()

    def call(self, tag: str, *words: Any) -> Any:
        reply = self.ask(*words)
        return None if reply == b"(nil)" else reply

    def atomic(self, tag: str, commands: Sequence[Command], watched: str = "") -> None:
        words = [word for command in commands for word in (",", *command)][1:]
        try:
            self.ask("atomic", *words)
        except ReplyError as error:  # the driver does not tell whether the others have run
            raise Partial(str(error)) from error

    def hear(self, channel: str) -> bytes | None:
        if not self.is_listening:
            self.ask("listen", "names", channel)
            self.is_listening = True
        return self.ask("hear").partition(b" ")[2] or None

    def close(self) -> None:
        pass  # the library keeps its connections


@dataclass(frozen=True)
class Path(Row):
    route: type[Route] = Direct


ROUTES = Table("route", [
    Path("direct", excludes=setups.SHARDED, weight=2),
    Path("proxy", route=ThroughProxy, weight=1.5),
    Path("proxy-with-replica-reads", route=ThroughProxy, excludes="servers", weight=0.7),
    Path("pinned-proxy", route=ThroughProxy, needs=(setups.CLUSTERS, "one-site", "no-relay"),
         excludes=f"functions replica-reads {setups.HEAVY_KEYS}", weight=0.5),
    Path("repeating-proxy", route=ThroughProxy, weight=0.5),
    # A transaction goes to the home of the key that it watches, which here has none.
    Path("home-proxy", route=ThroughProxy, needs=(configuration.HOMED_PREFIX,),
         excludes=f"{setups.CLUSTERS} watched-transactions"),
    Path("library", route=ThroughLibrary, excludes=setups.SHARDED),
])


def for_checks(deployment: Deployment, site: Site) -> Route:
    """The simplest route that finds every key."""
    return (ThroughProxy if deployment.is_sharded else Direct)(deployment, site, random.Random(0))
