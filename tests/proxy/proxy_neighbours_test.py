"""banyan-proxy: what one client does costs the others nothing."""
import re
from contextlib import suppress

from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.resp import ReplyError
from lib.wait import wait_until
from proxy.proxy_succession_test import replace

MIB = 1 << 20


def shared_connection(proxy: Node, server: Node) -> bytes:
    """The id of the connection over which the proxy sends an ordinary request."""
    proxy.call("STRLEN", "k")
    return next(line.split()[0] for line in server.call("CLIENT", "LIST").splitlines()
                if b"cmd=strlen" in line)


def test_an_http_request_ends_only_its_own_connection(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    before = shared_connection(proxy, server)
    for request in (b"GET / HTTP/1.1\r\nhost: x\r\n\r\nSET body 1\r\n", b"POST / HTTP/1.0\r\n",
                    b"MULTI\r\nHost: x\r\nEXEC\r\n"):
        client = proxy.client()
        client.send_raw(request)
        assert client.is_closed_by_peer(20)
    assert shared_connection(proxy, server) == before and server.call("DBSIZE") == 0


def test_a_request_beyond_the_limit_of_the_server_fails_alone(nodes: Nodes):
    server = nodes.banyan(proto_max_bulk_len="2mb")
    proxy = start_proxy(nodes, url_of(server))
    before, client = shared_connection(proxy, server), proxy.client()
    large = b"x" * (3 * MIB)
    for commands in ([("SET", "k", large)], [("MULTI",), ("SET", "k", large), ("EXEC",)],
                     [("EVAL", "return 1", 0, large)]):
        assert isinstance(client.pipeline(commands)[-1], ReplyError)
    appends = [("APPEND", "k", text) for text in (b"a", large[:MIB], b"z")]
    assert client.pipeline(appends) == [1, MIB + 1, MIB + 2]
    assert shared_connection(proxy, server) == before


def test_a_reply_beyond_the_limit_of_the_server_is_given_up(nodes: Nodes):
    server = nodes.banyan(client_output_buffer_limit=["normal", "1mb", "0", "0"])
    server.call("RPUSH", "list", *[b"x" * 10_000] * 1000)
    proxy = start_proxy(nodes, url_of(server), "--timeout", "0")
    first, large, last = proxy.client(timeout_s=30).pipeline(
        [("LLEN", "list"), ("LRANGE", "list", 0, -1), ("LLEN", "list")])
    assert first == last == 1000 and "may exceed a limit of the server" in str(large), large


def test_clients_that_hold_too_much_together_are_disconnected(nodes: Nodes):
    server = nodes.banyan()
    server.call("SET", "large", b"x" * MIB)
    proxy = start_proxy(nodes, url_of(server), "--max-memory", "24mb", "--workers", "2")
    modest = proxy.client(timeout_s=30)
    for _ in range(4):
        proxy.client().send_raw(b"GET large\r\n" * 60)
    wait_until(lambda: proxy.info("stats")["evicted_clients"] == "4", "all four are gone", 30)
    with suppress(OSError):
        proxy.client().send_raw(b"*2\r\n$3\r\nGET\r\n$99999999\r\n" + b"x" * (30 * MIB))
    wait_until(lambda: proxy.info("stats")["evicted_clients"] == "5", "the sender is gone", 30)
    assert len(modest.call("GET", "large")) == MIB
    assert len(re.findall(r"disconnecting client \S*: --max-memory", proxy.log())) == 5


def test_watches_share_their_connections_without_a_trace(nodes: Nodes):
    server = nodes.banyan()
    client = start_proxy(nodes, url_of(server)).client()
    before = int(server.info("stats")["total_connections_received"])
    for end in ([("UNWATCH",)], [("MULTI",), ("DISCARD",)]) * 30:
        replies = client.pipeline([("WATCH", "a"), *end, ("INCR", "a"),
                                   ("WATCH", "b"), ("MULTI",), ("SET", "b", 1), ("EXEC",)])
        assert replies[-1] == ["OK"], replies
    assert int(server.info("stats")["total_connections_received"]) - before < 20


def test_a_subscriber_of_many_channels_moves_to_a_new_process(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    client, names = proxy.client(timeout_s=30), [b"%0200d" % number for number in range(3000)]
    client.send("SUBSCRIBE", *names)
    assert [client.answer()[2] for _ in names] == list(range(1, 3001))
    assert client.call("SSUBSCRIBE", "shard")[2] == 1
    assert client.call("SUNSUBSCRIBE", "shard")[2] == 0
    replace(proxy)
    assert proxy.process.wait(30) == 0
    wait_until(lambda: server.call("PUBLISH", names[-1], "x") and client.has_data(), "it hears", 30)
    assert client.answer() == [b"message", names[-1], b"x"]


def test_the_server_judges_an_empty_password(nodes: Nodes):
    server = nodes.banyan(user=["open", "on", "nopass", "+@all"])
    server.call("CONFIG", "SET", "requirepass", "word")
    proxy = start_proxy(nodes, url_of(server))
    for words in (("AUTH", ""), ("AUTH", "default", ""), ("HELLO", 3, "AUTH", "default", "")):
        assert proxy.error_of(*words).startswith("WRONGPASS"), words
    assert proxy.client().pipeline([("AUTH", "open", ""), ("ACL", "WHOAMI")]) == ["OK", b"open"]


def test_a_hot_value_ends_with_the_right_to_read_it(nodes: Nodes):
    server = nodes.banyan(user=["reader", "on", ">word", "~*", "+@all"])
    server.call("SET", "k", "secret")
    client = start_proxy(nodes, url_of(server), "--hot-keys", "10:1mb").client()
    client.call("AUTH", "reader", "word")

    def is_hot() -> bool:
        server.call("CONFIG", "RESETSTAT")
        client.pipeline([("GET", "k")] * 200)
        return "cmdstat_get" not in server.info("commandstats")
    wait_until(is_hot, "the proxy answers by itself", 30)
    server.call("ACL", "SETUSER", "reader", "-get")
    wait_until(lambda: "NOPERM" in str(client.pipeline([("GET", "k")])[0]), "it is refused")


def test_the_requests_of_clients_that_have_gone_count_until_they_are_answered(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--max-memory", "4mb", "--timeout", "0")
    other = proxy.client(timeout_s=30)
    server.call("CLIENT", "PAUSE", 60_000, "WRITE")
    with proxy.client() as leaving:
        leaving.send("SET", "k", b"x" * (2 * MIB))
    wait_until(lambda: server.info("clients")["blocked_clients"] == "1", "the write waits", 30)
    other.send("STRLEN", "k")
    assert not other.has_data(0.2)
    server.call("CLIENT", "UNPAUSE")
    assert other.answer() == 2 * MIB
