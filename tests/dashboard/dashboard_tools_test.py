"""Servers and the dashboard tell the traffic of tools from that of applications."""
import threading
from concurrent.futures import ThreadPoolExecutor

from lib.backup import Destination, Recorder
from lib.cluster import make_cluster
from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.relay import Relay
from lib.switches import start_sentinel
from lib.wait import wait_until


def of_applications(server: Node) -> tuple[int, int, int]:
    """Their commands, hits and misses."""
    stats = server.info("stats")
    return (int(stats["total_commands_processed"]) - int(stats["tool_commands_processed"]),
            int(stats["keyspace_hits"]), int(stats["keyspace_misses"]))


def wait_idle(page: Dashboard, seconds: int = 6) -> None:
    """For some seconds in a row, the chart has requests of tools, and no others."""
    def last_samples() -> list[tuple]:
        history = page.post("/api/history", range_s=seconds)
        return list(zip(history["requests_per_s"], history["tool_requests_per_s"]))
    wait_until(lambda: all(own == 0 and tools for own, tools in last_samples()),
               lambda: f"only tools are at work: {last_samples()}", 40)


def test_the_server_counts_tools_apart(nodes: Nodes):
    server = nodes.banyan()
    server.call("SET", "k", "v")
    reads = [("GET", "k"), ("GET", "k"), ("GET", "none"), ("PING",)]
    for naming, counted in ((("CLIENT", "SETNAME", "banyan-dashboard"), (0, 0, 0)),
                            (("HELLO", 2, "SETNAME", "banyan-backup:1f"), (0, 0, 0)),
                            (("CLIENT", "SETNAME", "sentinel-0123abcd-cmd"), (0, 0, 0)),
                            (("CLIENT", "SETNAME", "banyan-shop"), (6, 4, 2))):
        server.call("CONFIG", "RESETSTAT")
        with server.client() as client:
            client.pipeline([naming, *reads])
            client.pipeline(reads)
        assert of_applications(server) == counted, naming
        assert int(server.info("stats")["total_commands_processed"]) >= 9
    with server.client() as tool:
        tool.pipeline([("CLIENT", "SETNAME", "banyan-relay"), *reads, ("CONFIG", "RESETSTAT"),
                       *reads])
    assert of_applications(server) == (0, 0, 0)


def test_the_counts_are_exact_while_a_tool_runs_on_another_worker(nodes: Nodes):
    server, is_over = nodes.banyan(threads=2), threading.Event()

    def be_a_tool() -> None:
        with server.client() as tool:
            tool.call("CLIENT", "SETNAME", "banyan-backup")
            while not is_over.is_set():
                tool.pipeline([("GET", "none"), ("INFO", "keyspace")] * 20)
    with ThreadPoolExecutor() as pool:
        tools = [pool.submit(be_a_tool) for _ in range(2)]
        try:
            wait_until(lambda: int(server.info("stats")["tool_commands_processed"]) > 500,
                       "the tools are at work")
            assert {of_applications(server) for _ in range(200)} == {(0, 0, 0)}
        finally:
            is_over.set()
        for tool in tools:
            tool.result()


def test_an_idle_group_with_all_tools_has_no_requests(nodes: Nodes):
    primary, replica, target = (nodes.banyan(repl_diskless_sync_delay=0) for _ in range(3))
    replica.follow(primary)
    primary.call("SET", "k", "v")
    url = f"redis+sentinel://{start_sentinel(nodes, primary).address}/g"
    start_proxy(nodes, url).call("GET", "k")
    Recorder(Destination(nodes), url, "--segment-seconds", 1).wait_stored()
    page = start_dashboard(nodes, url)
    with Relay(nodes, url, url_of(target)):
        wait_until(lambda: target.call("DBSIZE") == 2, "the relay has stored k and its position")
        page.wait_for_primary()
        page.post("/api/data/read", key="k")
        page.post("/api/data/describe", keys=["k", "none"])
        wait_idle(page)
    assert of_applications(primary) == (2, 1, 0)
    assert of_applications(replica) == (2, 0, 0), "REPLICAOF and SET"
    assert of_applications(target)[1:] == (0, 0)
    wait_until(lambda: primary.call("GET", "k") and page.deployment()["totals"]["requests_per_s"],
               "the requests of an application show")


def test_an_idle_cluster_has_no_requests(nodes: Nodes):
    primaries, _ = make_cluster(nodes)
    url = f"redis+cluster://{primaries[0].address}"
    start_proxy(nodes, url).call("GET", "k")
    wait_idle(start_dashboard(nodes, url))


def test_an_idle_group_of_redis_has_no_requests(nodes: Nodes):
    primary, replica = nodes.redis(), nodes.redis()
    replica.follow(primary)
    page = start_dashboard(nodes, f"redis+sentinel://{start_sentinel(nodes, primary).address}/g")
    wait_idle(page)
    wait_until(lambda: primary.call("INCR", "n") and page.deployment()["totals"]["requests_per_s"],
               "the requests of an application show", 30)


def test_a_backup_needs_no_permission_to_give_its_name(nodes: Nodes):
    server = nodes.banyan(repl_diskless_sync_delay=0)
    server.call("ACL", "SETUSER", "saver", "on", ">secret", "~*", "+@all", "-client", "-hello")
    Destination(nodes).succeed("create", f"redis://saver:secret@{server.address}")
    assert server.call("ACL", "LOG") == [] and of_applications(server)[1:] == (0, 0)
