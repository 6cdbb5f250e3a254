"""Active sites that are full caches."""
from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.wait import wait_until

VALUE = "x" * 4000


def small_caches(nodes: Nodes, policy: str) -> Sites:
    """Each has room for about 2,000 values."""
    sites = Sites(nodes, maxmemory_policy=policy)
    sites.nodes[0].call("SET", "first", 1)  # makes the tables of all slots
    sites.wait_equal()
    for node in sites.nodes:
        node.call("CONFIG", "SET", "maxmemory", int(node.info("memory")["used_memory"]) + 9_000_000)
    return sites


def quarters_of_seconds(node: Node) -> int:
    seconds, microseconds = map(int, node.call("TIME"))
    return seconds * 4 + microseconds // 250_000


def check_hot_keys_stay(nodes: Nodes, policy: str) -> None:
    sites = small_caches(nodes, policy)
    ams, fra = sites.nodes
    hot = [f"hot:{key}" for key in range(100)]
    ams.client().pipeline([("SET", key, VALUE) for key in hot])
    writer = fra.client()
    for turn in range(40):
        writer.pipeline([("SET", f"cold:{turn}:{key}", VALUE) for key in range(100)])
        # The access clock counts seconds, so the keys must not be replaced much faster.
        began = quarters_of_seconds(ams)
        wait_until(lambda: ams.call("MGET", *hot) and quarters_of_seconds(ams) > began,
                   "it is later")
    assert sum(int(node.info("stats")["evicted_keys"]) for node in sites.nodes) > 1000
    assert ams.call("EXISTS", *hot) >= 90


def test_lru_keeps_the_keys_that_another_site_reads(nodes: Nodes):
    check_hot_keys_stay(nodes, "allkeys-lru")


def test_lfu_keeps_the_keys_that_another_site_reads(nodes: Nodes):
    check_hot_keys_stay(nodes, "allkeys-lfu")


def test_two_full_caches_are_still_full_after_an_outage(nodes: Nodes):
    sites = small_caches(nodes, "allkeys-lru")
    sites.cut()
    for node in sites.nodes:
        node.client().pipeline([("SET", f"{node.port}:{key}", VALUE) for key in range(3000)])
    before = sites.nodes[0].call("DBSIZE")
    sites.mend()
    sites.wait_equal()
    # Sites that chose the keys independently would keep half of them at best.
    assert sites.nodes[0].call("DBSIZE") > before * 2 / 3
