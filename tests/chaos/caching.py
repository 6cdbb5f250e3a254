"""The client whose connection through the proxy has a state: a user, a database and a cache."""
import time

from lib import resp

from .clients import Client
from .member import TROUBLE, connect

STALE_AFTER_S, STALE_AFTER_WRITES = 5, 20


class CachingClient(Client):
    """It is as careless as the libraries are. It ignores errors in its handshake, keeps its cache
    when it is told to move, and does not wait for the handshake before it sends a request. Its key
    must never appear in database 0, and its cache must not outlive its own writes."""
    connection: resp.Client | None = None
    cached_at: float | None = None
    writes_since = 0

    def duties(self) -> list[str]:
        return [self.workload.tags[0]]

    def has_databases(self) -> bool:
        return not (self.deployment.is_cluster or self.deployment.is_sharded)

    def connect(self, key: str) -> resp.Client:
        proxy = self.site.proxy
        assert proxy
        client = connect(proxy.host.address, proxy.port, None, self.deployment.application_login,
                         self.route.patience_s)
        try:
            client.pipeline([("HELLO", 3), *[("SELECT", 3)] * self.has_databases(),
                             ("CLIENT", "TRACKING", "ON"), ("CLIENT", "MAINT_NOTIFICATIONS", "ON"),
                             ("SET", key, 0)])
        except TROUBLE:
            client.close()
            raise
        return client

    def perform(self, duty: str) -> None:
        key = f"cached:{{{duty}}}"
        client, self.connection = self.connection, None
        try:
            client = client or self.connect(key)
            self.use(client, key)
        except resp.ReplyError:
            self.connection = client
            raise
        except TROUBLE:
            self.cached_at = None
            if client:
                client.close()
            raise
        kinds = [push.plain()[0] for push in client.pushes]
        client.pushes.clear()
        if b"invalidate" in kinds:
            self.cached_at = None
        if b"MOVING" in kinds:
            client.close()
        else:
            self.connection = client
        if self.has_databases() and self.route.call(duty, "EXISTS", key):
            self.journal.find("safety/state", f"the {self.name} has written to database 0")

    def use(self, client: resp.Client, key: str) -> None:
        if self.cached_at is None:
            client.call("GET", key)
            self.cached_at, self.writes_since = time.monotonic(), 0
        elif self.writes_since > STALE_AFTER_WRITES and \
                time.monotonic() > self.cached_at + STALE_AFTER_S:
            self.cached_at = None
            self.journal.find("safety/state", f"the cache of the {self.name} has stayed stale")
        client.call("SET", key, time.monotonic())
        self.writes_since += 1
        self.journal.result.writes += 1
