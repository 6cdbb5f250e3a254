"""banyan-proxy answers reads of hot keys from its memory."""
import random
import socket
import threading
import time
from contextlib import suppress

from lib.cluster import make_cluster
from lib.fake import Talk
from lib.nodes import Node, Nodes
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import Client, encode
from lib.wait import wait_until
from proxy.proxy_routes_test import reads, refusal

HOT = ("--hot-keys", "10:1mb")


def warm_up(client: Client, servers: list[Node], key: str = "k") -> None:
    """Until many reads do not reach the servers."""
    def is_hot() -> bool:
        before = sum(map(reads, servers))
        client.pipeline([("GET", key)] * 200)
        return sum(map(reads, servers)) == before
    wait_until(is_hot, f"{key} is answered from memory", 10)


def check_changes(proxy: Proxy, servers: list[Node]) -> None:
    with proxy.client() as client, proxy.client() as other:
        client.call("SET", "k", "0")
        warm_up(client, servers)
        assert other.call("GET", "k") == b"0"
        other.call("SET", "k", "1")
        wait_until(lambda: client.call("GET", "k") == b"1", "others hear of the change", 2)
        for number in range(500):  # its own writes, whichever way they take
            if number % 3 == 0:
                client.call("SET", "k", number)
            elif number % 3 == 1:
                client.pipeline([("MULTI",), ("SET", "k", number), ("EXEC",)])
            else:
                client.call("EVAL", "redis.call('SET', KEYS[1], ARGV[1])", 1, "k", number)
            assert client.pipeline([("GET", "k")] * 3) == [b"%d" % number] * 3
            other.pipeline([("GET", "k")] * 20)
        assert client.pipeline([("SET", "k", "x"), ("GET", "k")]) == ["OK", b"x"]


def test_hot_keys_are_answered_from_memory(nodes: Nodes):
    server = nodes.banyan(threads=2)
    check_changes(start_proxy(nodes, url_of(server), *HOT), [server])


def test_hot_keys_of_a_cluster(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0)
    check_changes(start_proxy(nodes, f"redis+cluster://{primaries[0].address}", *HOT), primaries)


READS = [("HGET", "h", "a"), ("hget", "h", "missing"), ("HMGET", "h", "a", "missing", "b"),
         ("HGETALL", "h"), ("HKEYS", "h"), ("HVALS", "h"), ("HLEN", "h"), ("HEXISTS", "h", "c"),
         ("HSTRLEN", "h", "a"), ("JSON.GET", "j"), ("JSON.GET", "j", "$.a")]


def commands(server: Node) -> int:
    return int(server.info("stats")["total_commands_processed"])


def test_reads_of_hashes_and_documents_are_answered_from_memory(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--hot-keys", "2:1mb")

    def replies(client: Client, reads_to_send: list[tuple]) -> list:
        client.send_raw(b"".join(encode(*read) for read in reads_to_send))
        return [client.read() for _ in reads_to_send]

    for protocol in (2, 3):
        server.call("DEL", "h")
        server.call("HSET", "h", "a", 1, "b", "")
        server.call("JSON.SET", "j", "$", '{"a":[1]}')
        client, direct = proxy.client(protocol=protocol), server.client(protocol=protocol)

        def is_hot() -> bool:
            expected, before = replies(direct, READS), commands(server)
            return replies(client, READS * 50) == expected * 50 and commands(server) == before + 1
        wait_until(is_hot, "all are answered from memory", 30)
        direct.pipeline([("HSET", "h", "a", 22, "c", 3), ("JSON.ARRAPPEND", "j", "$.a", 2)])
        wait_until(is_hot, "the changes are answered from memory")
        assert client.call("HSET", "h", "a", "own") == 0 and client.call("HGET", "h", "a") == b"own"
        other = [("JSON.GET", "j", "FORMAT", "EXPAND", "$.a"), ("GET", "h")] * 500
        assert replies(client, other) == replies(direct, other)


def test_a_key_with_most_reads_sends_few_to_its_server(nodes: Nodes):
    hot, cold = nodes.banyan(), nodes.banyan()
    client = start_proxy(nodes, url_of(cold), "--prefix", "hot", url_of(hot), *HOT).client()
    client.pipeline([("HSET", "hot", field, "v") for field in range(10)] +
                    [("HSET", key, 0, "v") for key in range(1000)])
    chance = random.Random(1)

    def share_sent(batches: int) -> float:
        before, total = reads(hot, "hget"), 0
        for _ in range(batches):
            batch = [("HGET", "hot", chance.randrange(10)) if chance.random() < 0.9
                     else ("HGET", chance.randrange(1000), 0) for _ in range(1000)]
            assert client.pipeline(batch) == [b"v"] * len(batch)
            total += sum(read[1] == "hot" for read in batch)
        return (reads(hot, "hget") - before) / total

    wait_until(lambda: share_sent(1) < 0.01, "the key is hot", 30)
    assert share_sent(200) < 0.01


class SilentServer:
    """It knows GET and SET of one key, and never says that it has changed."""

    def __init__(self):
        self.value, self.reads = b"0", 0
        self.renewal = threading.Lock()  # while the test holds it, no hot value is renewed
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            threading.Thread(target=self.serve, args=self.listener.accept()[:1],
                             daemon=True).start()

    def serve(self, connection: socket.socket) -> None:
        talk, is_queuing = Talk(connection), False
        with connection, suppress(ConnectionError):
            while words := talk.command():
                value = b"$%d\r\n%s\r\n" % (len(self.value), self.value)
                reply = b"+OK\r\n"
                if words[0] == b"EXEC":
                    with self.renewal:
                        is_queuing, reply = False, b"*2\r\n:-1\r\n" + value
                elif is_queuing:
                    reply = b"+QUEUED\r\n"
                elif words[0] == b"GET":
                    self.reads, reply = self.reads + 1, value
                elif words[0] == b"SET":
                    self.value = words[2]
                is_queuing = is_queuing or words[0] == b"MULTI"
                connection.sendall(reply)


def test_a_client_finds_its_own_write_before_the_server_tells_of_it(nodes: Nodes):
    server = SilentServer()
    proxy = start_proxy(nodes, f"redis://127.0.0.1:{server.port}", *HOT)
    with proxy.client() as writer, proxy.client() as other:
        def is_hot() -> bool:
            before = server.reads
            other.pipeline([("GET", "k")] * 200)
            return server.reads == before
        wait_until(is_hot, "it is answered from memory")
        with server.renewal:
            assert writer.call("SET", "k", "1") == "OK"
            assert other.call("GET", "k") == b"0"  # or else this shows nothing
            assert writer.call("GET", "k") == b"1"
        wait_until(lambda: writer.call("GET", "k") == b"1" == other.call("GET", "k"),
                   "its reads have renewed it")
        wait_until(is_hot, "it is answered from memory again")
        assert writer.pipeline([("CLIENT", "DURABILITY", "FSYNC"), ("SET", "k", "2"),
                                ("CLIENT", "DURABILITY", "ASYNC"), ("GET", "k")])[3] == b"2"


def test_a_client_that_writes_and_reads_in_turn_leaves_hot_keys_to_others(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), *HOT)
    with proxy.client() as writer, proxy.client() as other:
        other.call("SET", "k", "v")
        warm_up(other, [server])
        before, began = reads(server), time.monotonic()
        for number in range(500):
            assert writer.pipeline([("SET", "other", number), ("GET", "k")]) == ["OK", b"v"]
            assert other.call("GET", "k") == b"v"
        renewals = (time.monotonic() - began) * 100 + 2  # one in 10 ms
        assert reads(server) - before <= 500 + renewals


def test_hot_keys_that_cannot_be_kept_are_read_once_until_they_change(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--hot-keys", "10:4kb")

    def reads_for(client: Client, key: str) -> int:
        before = reads(server)
        client.pipeline([("GET", key)] * 200)
        return reads(server) - before
    with proxy.client() as client:
        server.call("SET", "large", "v" * 2000)
        server.call("RPUSH", "list", "v")
        for key in ("missing", "large", "list"):
            for _ in range(20):  # it becomes hot
                reads_for(client, key)
            assert sum(reads_for(client, key) for _ in range(5)) <= 1001, key
            server.call("DEL", key)
            server.call("SET", key, "small")
            wait_until(lambda: client.call("GET", key) == b"small", "it is there")
            warm_up(client, [server], key)


def test_a_hot_key_ends_in_time(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), *HOT)
    with proxy.client() as client, proxy.client() as modern:
        modern.call("HELLO", 3)
        client.call("SET", "k", "v", "PX", 4000)
        ends = time.monotonic() + 4
        warm_up(client, [server])
        assert modern.call("GET", "k") == b"v"

        def has_expired() -> bool:
            asked = time.monotonic()
            is_gone = client.call("GET", "k") is None
            assert is_gone or asked < ends + 0.2, "it has outlived its time"
            return is_gone

        wait_until(has_expired, "it has expired")


def test_memory_for_hot_keys_is_limited(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--hot-keys", "2:1mb")
    with proxy.client() as client:
        for key in ("a", "b", "c", "large"):
            client.call("SET", key, "v" * (500_000 if key == "large" else 1))
        for key in ("a", "b", "c", "a"):
            warm_up(client, [server], key)
        before = reads(server)
        client.pipeline([("GET", "large")] * 100)
        assert reads(server) >= before + 100
    assert "expected KEYS:BYTES" in refusal("--listen", "1", url_of(server), "--hot-keys", "10")


def test_a_connection_that_ends_takes_its_keys_along(nodes: Nodes):
    server = nodes.banyan()
    link = nodes.cutter(server)
    proxy = start_proxy(nodes, f"redis://127.0.0.1:{link.port}", *HOT)
    with proxy.client() as client:
        client.call("SET", "k", "old")
        warm_up(client, [server])
        link.stall()
        server.call("SET", "k", "new")  # which nobody hears there
        link.cut()
        link.resume()
        wait_until(lambda: "new" in proxy.error_of("GET", "k"), "it reads again", 10)
