"""banyan-proxy: clients that wait for keys while servers fail and the proxy is replaced."""
from lib.cluster import make_cluster
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.wait import wait_until
from proxy.proxy_succession_test import replace

# A command that waits, one that serves it, and the reply.
WAITS = [
    (("BLPOP", "a", 0), ("RPUSH", "a", "x"), [b"a", b"x"]),
    (("BLMOVE", "{b}1", "{b}2", "LEFT", "LEFT", 900), ("RPUSH", "{b}1", "x"), b"x"),
    (("BLMPOP", 900.5, 1, "c", "LEFT"), ("RPUSH", "c", "x"), [b"c", [b"x"]]),
    (("BZPOPMIN", "d", 0), ("ZADD", "d", 1, "x"), [b"d", b"x", b"1"]),
    (("XREAD", "BLOCK", 900_000, "STREAMS", "e", "$"), ("XADD", "e", "5-1", "f", "x"),
     [[b"e", [[b"5-1", [b"f", b"x"]]]]]),
]


def wait_blocked(server: Node, count: int) -> None:
    wait_until(lambda: server.info("clients")["blocked_clients"] == str(count),
               f"{count} clients wait at the server", 30)


def block_all(proxy: Node, server: Node) -> list:
    clients = [proxy.client(timeout_s=30) for _ in WAITS]
    for client, (wait, _, _) in zip(clients, WAITS):
        client.send(*wait)
        client.send("ECHO", "after")
    wait_blocked(server, len(WAITS))
    return clients


def expect_served(clients: list) -> None:
    for client, (_, _, reply) in zip(clients, WAITS):
        assert [client.answer(), client.answer()] == [reply, b"after"]


def test_blocked_clients_get_what_the_new_primary_received_before_they_arrived(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    primary.call("XADD", "e", "4-1", "f", "old")
    replica.follow(primary)
    proxy = start_proxy(nodes, url_of(primary, replica))
    clients = block_all(proxy, primary)
    proxy.pause()
    primary.kill()
    replica.call("REPLICAOF", "NO", "ONE")
    for _, serve, _ in WAITS:
        replica.call(*serve)
    proxy.resume()
    expect_served(clients)


def test_blocked_clients_outlast_the_restart_of_a_single_server(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    clients = block_all(proxy, server)
    server.kill()
    assert proxy.call("BLPOP", "a", 0.01) is None, "a wait ends in time also without a server"
    server.start()
    for _, serve, _ in WAITS:
        server.call(*serve)
    expect_served(clients)


def test_a_repeated_wait_lasts_only_for_the_time_that_is_left(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    proxy.client().send("BLPOP", "a", 900)
    wait_blocked(server, 1)
    assert server.call("BLPOP", "another", 0.05) is None
    waiting = next(line for line in server.call("CLIENT", "LIST").splitlines()
                   if b" flags=b " in line)
    monitor = server.client()
    monitor.call("MONITOR")
    server.call("CLIENT", "KILL", "ID", waiting.split()[0].removeprefix(b"id="))
    again = next(line for line in iter(monitor.answer, None) if "BLPOP" in line)
    assert 800 < float(again.split('"')[-2]) < 900, again


def test_blocked_clients_move_to_a_new_process(nodes: Nodes):
    plain, ((node,), _) = nodes.redis(), make_cluster(nodes, 1, 0)
    for server, words in ((plain, [url_of(plain)]),
                          (node, [f"redis+cluster://{node.address}", "--pin", "jobs"])):
        proxy = start_proxy(nodes, *words)
        clients = block_all(proxy, server)
        replace(proxy)
        assert proxy.process.wait(30) == 0
        for _, serve, _ in WAITS:
            proxy.call(*serve)
        expect_served(clients)


def test_a_wrong_timeout_gets_the_error_of_the_server(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    server.call("SET", "text", "x")
    for words in (("BLPOP", "a", -1), ("BLPOP", "a", "soon"), ("BLPOP", "a", "inf"), ("BLPOP", "a"),
                  ("XREAD", "BLOCK", 1.5, "STREAMS", "e", "$"), ("XREAD", "BLOCK", 1, "STREAMS"),
                  ("XREAD", "BLOCK", 1, "STREAMS", "e", "$", "$"),
                  ("XREAD", "BLOCK", 0, "STREAMS", "text", "$")):
        assert proxy.error_of(*words) == server.error_of(*words), words


def test_a_blocked_client_that_leaves_behind_a_long_pipeline_takes_nothing(nodes: Nodes):
    server = nodes.banyan()
    with start_proxy(nodes, url_of(server)).client() as client:
        client.send_raw(b"BLPOP a 0\r\n" + b"GET k\r\n" * 50_000)
        wait_blocked(server, 1)
    wait_blocked(server, 0)
