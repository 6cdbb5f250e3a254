"""banyan-proxy: long pipelines, half-closed connections, and commands that need care because
clients share the connections to servers."""
import socket
from contextlib import suppress

from lib.cluster import make_cluster
from lib.nodes import Nodes
from lib.proxy import start_proxy, url_of
from lib.resp import ReplyError, encode
from lib.wait import wait_until
from proxy.proxy_test import error_of


def test_a_long_pipeline_is_written_before_anything_is_read(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    client = proxy.client(timeout_s=50)
    # In each direction, more than the buffers of the kernel hold.
    keys = [b"%01000d" % number for number in range(7)]
    client.call("MSET", *(word for key in keys for word in (key, key)))
    asked = keys * 6000
    assert client.pipeline([("GET", key) for key in asked]) == asked


def test_a_client_that_writes_and_never_reads_is_disconnected(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    client, other = proxy.client(timeout_s=50), proxy.client()
    request = encode("ECHO", b"x" * 1_000_000)
    with suppress(ConnectionError):
        for _ in range(400):
            client.send_raw(request)
            assert other.call("GET", "k") is None
    wait_until(lambda: "256 MiB of requests without reading" in proxy.log(), "the log says why")
    assert other.call("CLIENT", "LIST").count(b"\n") == 1


def test_a_client_that_has_shut_down_its_sending_side_gets_all_replies(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    for count in (1, 200, 10_000):
        client = proxy.client()
        client.send_raw(encode("INCR", count) * count + b"*2\r\n$4\r\nINC")
        client.socket.shutdown(socket.SHUT_WR)
        assert [client.answer() for _ in range(count)] == list(range(1, count + 1))
        assert client.is_closed_by_peer(20)
    silent = proxy.client()
    silent.send_raw(encode("CLIENT", "REPLY", "OFF") + encode("INCR", "silent") * 500)
    silent.socket.shutdown(socket.SHUT_WR)
    assert silent.is_closed_by_peer(20) and server.call("GET", "silent") == b"500"
    with proxy.client() as gone:
        gone.send_raw(encode("INCR", "gone") * 1000)
    wait_until(lambda: server.call("GET", "gone") == b"1000", "all of it has run")
    waiting = proxy.client()
    waiting.send_raw(encode("INCR", "before") + encode("BLPOP", "queue", 0))
    waiting.socket.shutdown(socket.SHUT_WR)
    assert waiting.is_closed_by_peer(20) and server.call("GET", "before") == b"1"


def test_a_script_that_answers_like_a_refusal_runs_once(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0)
    script = "redis.call('INCR', KEYS[1]) return redis.error_reply(ARGV[1])"
    for url in (url_of(nodes.banyan()), f"redis+cluster://{primaries[0].address}"):
        proxy = start_proxy(nodes, url)
        digest = proxy.call("SCRIPT", "LOAD", script)
        for text in ("TRYAGAIN later", "LOADING x", "READONLY mode", "CLUSTERDOWN x", "MOVED away",
                     "MASTERDOWN x", "UNBLOCKED x", "NOSCRIPT here"):
            assert proxy.error_of("EVAL", script, 1, text, text) == text
            assert proxy.error_of("EVALSHA", digest, 1, text, text) == text
            assert proxy.call("GET", text) == b"2", (url, text)


def test_a_script_that_a_replica_refuses_goes_to_the_primary(nodes: Nodes):
    first, second = nodes.banyan(), nodes.banyan()
    second.follow(first)
    proxy = start_proxy(nodes, url_of(first, second))
    script = "return redis.call('INCR', KEYS[1])"
    assert proxy.call("EVAL", script, 1, "n") == 1
    nodes.wait_in_step(first, second)
    second.call("REPLICAOF", "NO", "ONE")
    first.follow(second)
    assert proxy.call("EVAL", script, 1, "n") == 2


def test_a_watch_is_kept_or_fails_the_transaction(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    client = proxy.client()

    def commit():
        return client.pipeline([("MULTI",), ("SET", "w", 0), ("EXEC",)])[2]
    for between in (("SELECT", 0), ("HELLO", 2)):
        client.pipeline([("WATCH", "w"), between])
        assert commit() == ["OK"]
        client.pipeline([("WATCH", "w"), between])
        proxy.call("INCR", "w")
        assert commit() is None
    client.pipeline([("WATCH", "w"), ("SELECT", 1), ("SELECT", 0), ("WATCH", "other")])
    assert commit() is None and commit() == ["OK"]
    for end in ("UNWATCH", "RESET"):
        client.pipeline([("WATCH", "w"), ("SELECT", 1), ("SELECT", 0), (end,)])
        assert commit() == ["OK"]


def test_commands_about_other_clients_take_the_rights_at_the_servers(nodes: Nodes):
    server = nodes.banyan()
    server.call("ACL", "SETUSER", "low", "on", ">x", "~low:*", "+get")
    server.call("CONFIG", "SET", "requirepass", "secret")
    proxy = start_proxy(nodes, url_of(server), "--slowlog-slower-than", "0")
    stranger, low, admin = (proxy.client() for _ in range(3))
    assert low.call("AUTH", "low", "x") == admin.call("AUTH", "secret") == "OK"
    commands = [("CLIENT", "LIST"), ("CLIENT", "UNBLOCK", 1), ("PROXY", "HOTKEYS"),
                ("SLOWLOG", "GET"), ("SLOWLOG", "LEN"), ("SLOWLOG", "RESET"),
                ("PROXY", "DRAIN"), ("PROXY", "RESUME"), ("CLIENT", "KILL", "USER", "low")]
    for client, code in ((stranger, "NOAUTH"), (low, "NOPERM")):
        *replies, last = client.pipeline([*commands, ("ECHO", "last")])
        assert [str(reply).split()[0] for reply in replies] == [code] * 9 and last == b"last"
    replies = admin.pipeline([*commands, ("ECHO", "last")])
    assert b"user=low" in replies[0] and replies[5:] == ["OK", "OK", "OK", 1, b"last"], replies
    assert not any(isinstance(reply, ReplyError) for reply in replies), replies


def test_commands_for_one_server_by_name_are_refused(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    for words in (("SHUTDOWN", "NOSAVE"), ("REPLICAOF", "NO", "ONE"), ("SLAVEOF", "NO", "ONE"),
                  ("FAILOVER",)):
        assert proxy.error_of(*words) == \
            f"ERR {words[0]} needs a connection to a server, not to a proxy"
    assert server.is_running()


def test_commands_without_keys_in_a_transaction(nodes: Nodes):
    servers = [nodes.banyan(), nodes.banyan()]
    ring = start_proxy(nodes, *map(url_of, servers), "--ring", "modula:md5")
    client, subscriber = ring.client(), ring.client()
    names = [f"c{number}" for number in range(10)]
    for name in names:
        subscriber.call("SUBSCRIBE", name)
    for name in names:
        assert client.pipeline([("MULTI",), ("PUBLISH", name, "m"), ("EXEC",)])[2] == [1]
        assert client.pipeline([("MULTI",), ("SET", name, 1), ("PUBLISH", name, "m"), ("PING",),
                                ("EXEC",)])[4] == ["OK", 1, "PONG"]
    client.call("MULTI")
    assert any(error_of(lambda name=name: client.call("PUBLISH", name, "m")).startswith("CROSSSLOT")
               for name in names)
    client.call("DISCARD")
    single = start_proxy(nodes, url_of(servers[0])).client()
    for by, words, why in (
            (client, ("FLUSHALL",), "concerns all servers"),
            (client, ("SCAN", 0), "concerns all servers"),
            (single, ("CLIENT", "KILL", "TYPE", "pubsub"), "cannot be part"),
            (single, ("CLUSTER", "INFO"), "cannot be part"),
            (single, ("SHUTDOWN", "NOSAVE"), "cannot be part")):
        _, queued, done = by.pipeline([("MULTI",), words, ("EXEC",)])
        assert why in str(queued) and str(done).startswith("EXECABORT"), (words, queued, done)
    assert single.pipeline([("MULTI",), ("FLUSHALL",), ("EXEC",)])[2] == ["OK"]


def test_no_message_comes_before_the_confirmation(nodes: Nodes):
    default, other = nodes.banyan(), nodes.banyan()
    proxy = start_proxy(nodes, url_of(default), "--prefix", "b", url_of(other))
    first, second = proxy.client(), proxy.client()
    first.call("SUBSCRIBE", "a")
    other.pause()
    second.send("SUBSCRIBE", "a", "b")
    wait_until(lambda: b" sub=2 " in proxy.call("CLIENT", "LIST"), "the proxy has the request")
    default.call("PUBLISH", "a", "early")
    assert first.answer()[2] == b"early"
    other.resume()
    assert [second.answer()[0], second.answer()[0]] == [b"subscribe"] * 2
    default.call("PUBLISH", "a", "late")
    assert second.answer() == [b"message", b"a", b"late"]


def test_events_of_keys_come_from_all_servers_of_a_ring(nodes: Nodes):
    servers = [nodes.banyan(notify_keyspace_events="KEA") for _ in range(2)]
    ring = start_proxy(nodes, *map(url_of, servers), "--ring", "modula:md5")
    subscriber = ring.client()
    subscriber.call("SUBSCRIBE", "__keyevent@0__:set")
    keys = {b"k%d" % number for number in range(20)}
    ring.client().pipeline([("SET", key, 1) for key in keys])
    assert {subscriber.answer()[2] for _ in keys} == keys
