"""CLIENT TRACKING through banyan-proxy: no client keeps a value that has changed."""
import random
import threading

from lib.cluster import make_cluster
from lib.nodes import Nodes
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import Client, ReplyError, encode
from lib.wait import wait_until
from proxy.proxy_succession_test import replace
from cluster.slot_migration_test import move, wait_over

KEYS = [f"k{number}" for number in range(200)]
FORGET = [b"invalidate", None]


def tracking(proxy: Proxy, *options: str) -> Client:
    client = proxy.client(protocol=3)
    client.call("CLIENT", "TRACKING", "ON", *options)
    return client


class Cache:
    """A client that keeps what it reads, until it hears that it has changed."""

    def __init__(self, proxy: Proxy, *options: str):
        self.client, self.kept = tracking(proxy, *options), dict[str, bytes | None]()
        self.opts_in = "OPTIN" in options
        self.reads = self.is_open = True
        self.hits = 0
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self) -> None:
        while self.is_open:
            if self.reads:
                self.read(random.sample(KEYS, 8))
            elif self.client.has_data(0.05):
                self.hear(self.client.read().plain())

    def hear(self, push: list) -> None:
        assert push[0] == b"invalidate", push
        for key in list(self.kept) if push[1] is None else push[1]:
            self.kept.pop(key if isinstance(key, str) else key.decode(), None)

    def read(self, keys: list[str]) -> None:
        asked = [key for key in keys if key not in self.kept]
        self.hits += len(keys) - len(asked)
        if len(asked) < 3:  # else from several servers at once
            commands = [("GET", key) for key in asked]
            found = [[key] for key in asked]
        else:
            commands, found = [("MGET", *asked)], [asked]
        before = [("CLIENT", "CACHING", "YES")] if self.opts_in else []
        self.client.send_raw(b"".join(encode(*words) for command in commands
                                      for words in (*before, command)))
        for names in found:
            for _ in before:
                self.next_reply()
            reply = self.next_reply()
            if not isinstance(reply, ReplyError):
                self.kept |= zip(names, reply if len(names) > 1 else [reply])

    def next_reply(self):
        while (reply := self.client.read()).kind == ">":
            self.hear(reply.plain())
        return reply.plain()

    def close(self) -> None:
        self.is_open = False
        self.thread.join()
        self.client.close()


class Caches:
    """Several of them, beside a client that writes all the time."""

    def __init__(self, proxy: Proxy):
        self.proxy, self.is_writing, self.written = proxy, True, 0
        self.caches = [Cache(proxy, *options) for options in ((), (), ("OPTIN",), ("BCAST",))]
        self.writer = threading.Thread(target=self.write)
        self.writer.start()

    def write(self) -> None:
        with self.proxy.client() as client:
            while self.is_writing:
                client.pipeline([("SET", random.choice(KEYS), random.random()) for _ in range(3)])
                self.written += 1

    def go_on(self) -> None:
        hits, written = [cache.hits for cache in self.caches], self.written
        wait_until(lambda: self.written > written + 100 and all(
            cache.hits > before + 100 for cache, before in zip(self.caches, hits)),
            "they go on", 40)

    def check(self) -> None:
        """What they keep is what the servers have, soon after the last write."""
        self.is_writing = False
        self.writer.join()
        for cache in self.caches:
            cache.reads = False
        truth: dict[str, bytes | None] = {}

        def is_known() -> bool:  # every primary that was lost has a successor
            with self.proxy.client() as client:
                found = client.pipeline([("GET", key) for key in KEYS])
            truth.update(zip(KEYS, found))
            return not any(isinstance(each, ReplyError) for each in found)
        wait_until(is_known, "all keys can be read", 60)

        def stale() -> list:
            return [(i, key, value, truth[key]) for i, cache in enumerate(self.caches)
                    for key, value in dict(cache.kept).items() if value != truth[key]]
        wait_until(lambda: not stale(), "no cache has an old value", 10)

    def close(self) -> None:
        self.is_writing = False
        self.writer.join()
        for cache in self.caches:
            cache.close()


def test_caches_stay_true_while_slots_move_and_primaries_die(nodes: Nodes):
    primaries, _ = make_cluster(nodes)
    proxy = start_proxy(nodes, "redis+cluster://" + ",".join(each.address for each in primaries),
                        "--workers", "2")
    caches = Caches(proxy)
    try:
        caches.go_on()
        for first in range(0, 4000, 1000):
            move(primaries[0], primaries[1], first, first + 999)
            wait_over(primaries[0])
            caches.go_on()
        primaries[1].kill()
        caches.go_on()
        primaries[2].pause()
        caches.go_on()
        caches.check()
    finally:
        caches.close()


test_caches_stay_true_while_slots_move_and_primaries_die.limit_s = 180


def test_caches_stay_true_when_proxy_and_server_begin_anew(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    last, caches = proxy.pid, Caches(proxy)
    try:
        caches.go_on()
        last = replace(proxy)
        caches.go_on()
        server.kill()
        server.start()
        caches.go_on()
        caches.check()
    finally:
        caches.close()
        if last != proxy.pid:
            proxy.call("CLIENT", "KILL", "SKIPME", "no")


def test_only_clients_that_have_read_a_key_hear_of_it(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(2)]
    proxy = start_proxy(nodes, *map(url_of, servers), "--ring", "modula:md5")
    reader, other, plain = tracking(proxy), tracking(proxy), proxy.client(protocol=3)
    for client in (reader, plain):
        client.call("MGET", *KEYS)
    other.call("GET", "another")
    plain.call("SET", "k1", 1)
    plain.call("SET", "k2", 1)
    assert {reader.read_push()[1][0], reader.read_push()[1][0]} == {b"k1", b"k2"}
    for client in (reader, other, plain):
        client.call("MGET", "x", "y", "z")
        assert not client.pushes
    reader.call("CLIENT", "TRACKING", "OFF")
    plain.call("SET", "k3", 1)
    reader.call("GET", "k3")
    assert not reader.pushes


def test_an_idle_client_forgets_all_when_its_server_is_silent(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(2)]
    # By default the places depend on the ports, and one server may have all of these keys.
    client = tracking(start_proxy(nodes, *map(url_of, servers), "--ring", "modula:md5"))
    client.call("MGET", *KEYS)
    servers[1].pause()
    assert client.read_push() == FORGET


def test_an_idle_client_forgets_all_when_slots_move(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0)
    client = tracking(start_proxy(nodes, f"redis+cluster://{primaries[0].address}"))
    client.call("MGET", *KEYS)
    move(primaries[0], primaries[1], 0, 10)
    assert client.read_push() == FORGET


def test_tracking_needs_resp3(nodes: Nodes):
    client = start_proxy(nodes, url_of(nodes.banyan())).client()
    for options in ((), ("REDIRECT", "1")):
        answer = client.pipeline([("CLIENT", "TRACKING", "ON", *options)])[0]
        assert "needs RESP3" in str(answer), answer
