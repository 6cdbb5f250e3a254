"""banyan-proxy: a blocking command loses no element when its reply is lost (CLIENT RECEIPT)."""
from lib import peers
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.relay import Relay
from lib.wait import wait_until
from proxy.proxy_blocking_test import wait_blocked
from proxy.proxy_succession_test import error_of, replace

# A command that waits, one that gives it a first and a second element, and the two replies.
POPS = [
    (("BRPOP", "a", "b", 0), ("LPUSH", "b", 1, 2), [b"b", b"1"], [b"b", b"2"]),
    (("BLMOVE", "c", "d", "LEFT", "LEFT", 0), ("RPUSH", "c", 1, 2), b"1", b"2"),
    (("BZPOPMIN", "e", 0), ("ZADD", "e", 1, "x", 2, "y"), [b"e", b"x", b"1"], [b"e", b"y", b"2"]),
    (("BLMPOP", 0, 1, "f", "LEFT"), ("RPUSH", "f", 1, 2), [b"f", [b"1"]], [b"f", [b"2"]]),
]


def lose_replies(proxy: Node, link, server: Node) -> list:
    """Returns clients for which the server has taken an element, without their getting it."""
    clients = [proxy.client(timeout_s=30) for _ in POPS]
    for client, (pop, *_) in zip(clients, POPS):
        client.send(*pop)
    wait_blocked(server, len(POPS))
    link.stall("down")
    for _, push, *_ in POPS:
        server.call(*push)
    return clients


def expect_both_elements(clients: list) -> None:
    for client, (pop, _, first, second) in zip(clients, POPS):
        assert [client.answer(), client.call(*pop)] == [first, second]


def test_the_new_primary_returns_what_the_old_one_had_taken(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    link = nodes.cutter(primary)
    replica.follow(primary)
    proxy = start_proxy(nodes, f"redis://127.0.0.1:{link.port},{replica.address}")
    clients = lose_replies(proxy, link, primary)
    nodes.wait_in_step(primary, replica)
    primary.kill()
    link.refuse()
    replica.call("REPLICAOF", "NO", "ONE")
    expect_both_elements(clients)
    assert replica.call("LRANGE", "d", 0, -1) == [b"2", b"1"]


def test_a_restarted_server_returns_what_it_had_taken(nodes: Nodes):
    server = nodes.banyan(appendonly="yes", appendfsync="always")
    link = nodes.cutter(server)
    clients = lose_replies(start_proxy(nodes, f"redis://127.0.0.1:{link.port}"), link, server)
    server.kill()
    link.refuse()
    server.start()
    link.resume()
    expect_both_elements(clients)


def test_a_wait_that_ended_during_the_outage_leaves_its_element_to_the_next(nodes: Nodes):
    server = nodes.banyan()
    link = nodes.cutter(server)
    client = start_proxy(nodes, f"redis://127.0.0.1:{link.port}").client(timeout_s=30)
    server.call("LPUSH", "b", "job")
    assert client.call("BRPOP", "a", 0.01) is None  # the next one finds a connection that is open
    link.stall("down")
    client.send("BRPOP", "a", "b", 0.1)
    wait_until(lambda: not server.call("EXISTS", "b"), "the server takes the job")
    link.refuse()
    assert client.answer() is None
    link.resume()
    assert client.call("brpop", "b", "a", 20) == [b"b", b"job"]
    assert client.call("BRPOP", "b", "a", 0.01) is None


def test_a_receipt_belongs_to_its_user_and_ends_with_the_data(nodes: Nodes):
    def pop(*login: str):
        with server.client() as client:
            if login:
                client.call("AUTH", *login)
            client.call("CLIENT", "RECEIPT", "caller", 1)
            return client.call("BLPOP", "list", 0.01)

    server, other = nodes.banyan(), nodes.banyan(repl_diskless_sync_delay=0)
    server.call("ACL", "SETUSER", "ann", "on", ">secret", "~*", "+@all")
    server.call("RPUSH", "list", "job")
    assert [pop(), pop("ann", "secret"), pop()] == [[b"list", b"job"], None, [b"list", b"job"]]
    assert int(server.info("memory")["mem_receipts"]) > 0
    server.follow(other)
    server.call("REPLICAOF", "NO", "ONE")
    assert pop() is None


def test_a_server_without_receipts_is_asked_once_for_each_connection(nodes: Nodes):
    server = nodes.redis()
    client = start_proxy(nodes, url_of(server)).client()
    server.call("RPUSH", "list", *range(20))
    assert [int(client.call("BLPOP", "list", 0)[1]) for _ in range(20)] == list(range(20))
    assert server.info("stats")["total_error_replies"] == "1"


@peers.needs("redis", "valkey")
def test_other_programs_follow_a_stream_with_receipts(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0)
    replicas = [nodes.redis(), nodes.start(peers.program("redis", "redis-server"), {}),
                nodes.start(peers.program("valkey", "valkey-server"), {})]
    primary.call("RPUSH", "list", "one", "two")
    for replica in replicas:
        replica.follow(primary)
    changes = nodes.folder / "changes.jsonl"
    with Relay(nodes, url_of(primary), str(changes)):
        wait_until(lambda: changes.exists() and "list" in changes.read_text(), "the relay copies")
        assert start_proxy(nodes, url_of(primary)).call("BLPOP", "list", 0) == [b"list", b"one"]
        wait_until(lambda: "LPOP" in changes.read_text(), "the relay has the change")
    assert "receipt" not in changes.read_text() and "transaction" not in changes.read_text()
    for replica in replicas:
        wait_until(lambda: replica.call("LRANGE", "list", 0, -1) == [b"two"], "the change arrives")
        assert replica.info("stats")["unexpected_error_replies"] == "0"


def test_an_element_outlasts_refusals_other_commands_and_a_new_process(nodes: Nodes):
    server = nodes.banyan()
    link = nodes.cutter(server)
    proxy = start_proxy(nodes, f"redis://127.0.0.1:{link.port}")
    client = proxy.client(timeout_s=30)
    client.send("BRPOP", "jobs", 20)
    wait_blocked(server, 1)
    link.stall("down")
    server.call("LPUSH", "jobs", "job")
    server.call("LPUSH", "others", "other")
    server.call("ACL", "SETUSER", "default", "-brpop")
    link.cut()
    link.resume()
    assert str(client.read_reply().plain()).startswith("UNCERTAIN ")
    assert error_of(client, "BRPOP", "jobs", 1).startswith("NOPERM ")
    server.call("ACL", "SETUSER", "default", "+brpop")
    assert client.call("BRPOP", "others", 1) == [b"others", b"other"]
    replace(proxy)
    assert proxy.process.wait(20) == 0
    assert client.call("BRPOP", "jobs", 1) == [b"jobs", b"job"]
    assert client.call("BRPOP", "jobs", 0.01) is None
