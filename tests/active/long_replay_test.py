"""A site that has lost its data takes many writes while it is cut off, and replays them."""
from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.wait import wait_until

ROUNDS = 10_000


def write_round(node: Node, first: int, count: int) -> None:
    node.client().pipeline([command for n in range(first, first + count) for command in (
        ("INCR", "visits"), ("ZINCRBY", "board", 1, n % 10), ("RPUSH", "jobs", n),
        ("LPOP", "jobs"), ("INCR", f"key:{n}"), ("RPUSH", f"key:{n}:log", "x" * 100))])


def after_a_loss(nodes: Nodes, **settings) -> Sites:
    sites = Sites(nodes, **settings)
    ams, fra = sites.nodes
    ams.client().pipeline([("SET", "visits", 100), ("ZADD", "board", 100, 0),
                           ("RPUSH", "jobs", "old"), ("SET", "key:0", 100)])
    sites.wait_equal()
    sites.cut()
    fra.kill()
    fra.start("--active-catch-up-timeout", "1")
    write_round(fra, 0, ROUNDS)
    return sites


def assert_counted_once(node: Node, rounds: int) -> None:
    assert node.call("MGET", "visits", "key:0") == [b"%d" % (100 + rounds), b"101"]
    assert float(node.call("ZSCORE", "board", 0)) == 100 + rounds // 10
    assert node.call("LLEN", "jobs") == 1
    assert set(node.call("MGET", *[f"key:{n}" for n in range(1, rounds)])) == {b"1"}
    assert node.call("DBSIZE") == 3 + 2 * rounds


def test_a_long_replay_counts_each_write_once_while_clients_write(nodes: Nodes):
    sites = after_a_loss(nodes, threads=2)
    ams, fra = sites.nodes
    replica = nodes.banyan(**{**fra.settings, "replicaof": [fra.host, str(fra.port)]})
    nodes.wait_in_step(fra, replica)
    sites.mend()
    rounds = ROUNDS

    def has_linked() -> bool:
        nonlocal rounds
        write_round(fra, rounds, 10)
        rounds += 10
        return all(node.info("active")["active_state"] == "online" for node in sites.nodes)
    wait_until(has_linked, "both follow each other", 60)
    sites.wait_equal()
    nodes.wait_in_step(fra, replica)
    for node in (ams, fra, replica):
        assert_counted_once(node, rounds)
    assert fra.info("stats")["sync_full"] == "1"
    assert sites.set_aside() == []


def kill_during_the_copy(sites: Sites) -> None:
    ams, fra = sites.nodes
    ams.client().pipeline([("SET", f"marker:{n}", 1) for n in range(1000)])
    sites.mend()
    wait_until(lambda: fra.call("DBSIZE") > 2 * ROUNDS + 100, "some pieces have arrived", 30)
    fra.kill()
    ams.call("DEL", *[f"marker:{n}" for n in range(1000)])


def test_a_long_replay_goes_on_after_a_failover_between_its_pieces(nodes: Nodes):
    sites = after_a_loss(nodes)
    ams, fra = sites.nodes
    replica = nodes.banyan(**{**fra.settings, "replicaof": [fra.host, str(fra.port)]})
    nodes.wait_in_step(fra, replica)
    kill_during_the_copy(sites)
    replica.call("REPLICAOF", "NO", "ONE")
    ams.call("CONFIG", "SET", "active-peer", f"fra {replica.host} {replica.port}")
    sites.nodes[1] = replica
    sites.wait_equal()
    assert_counted_once(ams, ROUNDS)
    assert sites.set_aside() == []


def test_a_long_replay_goes_on_after_a_crash_between_its_pieces(nodes: Nodes):
    sites = after_a_loss(nodes)
    ams, fra = sites.nodes
    fra.call("CONFIG", "SET", "appendonly", "yes")
    wait_until(lambda: (info := fra.info("persistence"))["aof_rewrites"] == "1"
               and info["aof_rewrite_in_progress"] == "0", "the file has all writes", 30)
    kill_during_the_copy(sites)
    fra.start("--appendonly", "yes")
    sites.wait_equal()
    assert_counted_once(ams, ROUNDS)
    assert sites.set_aside() == []
