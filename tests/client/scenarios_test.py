"""The C++ interface of the client library against real servers: the scenarios of
tests/client/scenarios.h, and transactions on a slot that is being moved."""
from concurrent.futures import ThreadPoolExecutor

from client.client_test import Driver
from dashboard.sharded_test import start_groups
from lib.cluster import make_cluster, my_id, slot_of
from lib.nodes import Node, Nodes
from lib.wait import wait_until

TYPE_SCENARIOS = ("series", "labels", "t_digests", "arrays")


def play(nodes: Nodes, name: str, url: str = "") -> None:
    process = Driver(url or f"redis://{nodes.banyan(threads=2).address}", "scenario", name).process
    try:
        output, _ = process.communicate(timeout=55)
    finally:
        process.kill()
    assert (process.returncode, output) == (0, ""), (name, process.returncode, output)


def test_the_longest_durations_wait_and_negative_ones_do_not(nodes: Nodes):
    play(nodes, "extreme_durations")


def test_lifetimes_keep_their_units(nodes: Nodes):
    play(nodes, "lifetimes")


def test_maps_and_ranges_of_pairs_are_arguments(nodes: Nodes):
    play(nodes, "pairs")


def test_json_commands_have_the_same_results_in_both_protocols(nodes: Nodes):
    play(nodes, "documents")


def test_series_t_digests_and_arrays_have_the_same_results_in_both_protocols(nodes: Nodes):
    for name in TYPE_SCENARIOS:
        play(nodes, name)


def test_series_t_digests_and_arrays_go_straight_to_their_shards(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 3, 0)
    url = f"redis+cluster://{primaries[0].address}"
    for name in TYPE_SCENARIOS:
        play(nodes, name, url)
    for node in primaries:
        assert "cmdstat_ts.create" in node.info("commandstats")
        assert "errorstat_MOVED" not in node.info("errorstats")
    with Driver(url, "ask") as driver:
        for command in ("ts.madd a 1 1 b 1 1", "ts.createrule a b aggregation sum 1",
                        "tdigest.merge a 2 {a}x b"):
            assert "CROSSSLOT" in driver.ask(command), command


def test_queries_by_labels_need_the_proxy_to_reach_several_groups(nodes: Nodes):
    groups = nodes.banyan(), nodes.banyan()
    ring = "ring:jedis," + ",".join(f"redis://{group.address}*1" for group in groups)
    with Driver(ring, "ask") as driver:
        for command in ("ts.mget filter a=b", "ts.mrange - + filter a=b", "ts.queryindex a=b",
                        "together ts.mget filter a=b"):
            assert "needs banyan-proxy" in driver.ask(command), command
        assert "concerns all servers" in driver.ask("atomic ts.mget filter a=b")
    _, proxy = start_groups(nodes, *groups)
    play(nodes, "labels", f"redis://{proxy.address}")
    assert all("cmdstat_ts.create" in group.info("commandstats") for group in groups)


def test_futures_progress_without_a_further_call(nodes: Nodes):
    play(nodes, "unattended_futures")


def test_the_cache_reflects_own_writes_by_every_path(nodes: Nodes):
    play(nodes, "own_writes")


def test_the_loader_runs_when_the_server_refuses_writes(nodes: Nodes):
    play(nodes, "refused_loads")


def test_a_refused_channel_is_reported_and_the_others_work(nodes: Nodes):
    play(nodes, "refused_channels")


def test_a_transaction_gives_up_and_never_commits_unwatched(nodes: Nodes):
    play(nodes, "transaction_limits")


def test_a_child_neither_prolongs_nor_disturbs_the_calls_of_its_parent(nodes: Nodes):
    play(nodes, "forks")


def test_a_blocking_call_ends_with_its_process_although_a_child_lives(nodes: Nodes):
    play(nodes, "killed_parent")


def begin_move(nodes: Nodes) -> tuple[Node, Node]:
    """Returns the source and the target of the slot of {b}, whose only key is {b}here."""
    (source, target), _ = make_cluster(nodes, 2, 0, cluster_node_timeout=30_000)
    source.call("SET", "{b}here", 1)
    target.call("CLUSTER", "SETSLOT", slot_of("b"), "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot_of("b"), "MIGRATING", my_id(target))
    return source, target


def count_redirections(node: Node) -> int:
    errors = node.info("errorstats")
    return sum(int(errors.get(f"errorstat_{code}", "count=0").removeprefix("count="))
               for code in ("ASK", "TRYAGAIN"))


def check_waits_for_move(nodes: Nodes, transaction: str) -> None:
    source, target = begin_move(nodes)
    with Driver(f"redis+cluster://{source.address}", "--timeout", "50000", "ask") as driver, \
            ThreadPoolExecutor() as pool:
        answer = pool.submit(driver.ask, transaction)
        wait_until(lambda: answer.done() or count_redirections(source) >= 3, "it tries again", 30)
        assert not answer.done(), answer.result()
        source.call("MIGRATE", target.host, target.port, "{b}here", 0, 30_000)
        for node in (target, source):
            node.call("CLUSTER", "SETSLOT", slot_of("b"), "NODE", my_id(target))
        assert answer.result() == "done"
    assert target.call("GET", "{b}n") == b"1" and "cmdstat_watch" in target.info("commandstats")


def test_a_transaction_waits_while_its_watch_is_redirected(nodes: Nodes):
    check_waits_for_move(nodes, "watching {b}n , incr {b}n")


def test_a_transaction_waits_while_a_read_is_redirected(nodes: Nodes):
    check_waits_for_move(nodes, "watching {b}here , now mget {b}here {b}n , incr {b}n")


def test_a_transaction_waits_while_a_write_is_redirected(nodes: Nodes):
    check_waits_for_move(nodes, "watching {b}here , incr {b}n")


def test_a_transaction_gives_up_on_a_slot_that_stays_in_migration(nodes: Nodes):
    source, _ = begin_move(nodes)
    with Driver(f"redis+cluster://{source.address}", "--timeout", "500", "ask") as driver:
        # On a busy machine, a single command can miss the timeout first.
        wait_until(lambda: "not run: no server could accept it within 500 ms; ASK "
                   in driver.ask("watching {b}n , incr {b}here"), "it names the reason", 30)
    assert source.call("GET", "{b}here") == b"1"
