"""Active defragmentation gives pages back to the kernel, and changes no data."""
import os

from lib.memory import MEGABYTE, WRITERS, figure, heap_bytes, run_all
from lib.nodes import Node, Nodes
from lib.wait import wait_until

EAGER = {"active_defrag_ignore_bytes": 1, "active_defrag_cycle_min": 50,
         "active_defrag_cycle_max": 75, "enable_debug_command": "yes", "threads": 4}


def make_gaps(node: Node, kind: str, keys: int = 12_000) -> None:
    run_all(node, [WRITERS[kind](f"{kind}{number}", 600) for number in range(keys)], 500)
    node.call("DEL", *(f"{kind}{number}" for number in range(keys) if number % 8))


def shrinks_with_the_same_data(node: Node) -> None:
    data, waste = node.call("DEBUG", "DIGEST"), figure(node, "allocator_frag_bytes")
    assert waste > 15 * MEGABYTE and figure(node, "active_defrag_hits") == 0
    node.call("CONFIG", "SET", "activedefrag", "yes")
    wait_until(lambda: figure(node, "allocator_frag_bytes") < waste / 3,
               lambda: f"{figure(node, 'allocator_frag_bytes')} of {waste} bytes are wasted", 45)
    assert node.call("DEBUG", "DIGEST") == data


def test_small_values_of_every_type_are_moved_together(nodes: Nodes):
    node = nodes.banyan(activedefrag="no", **EAGER)
    keys = [(kind, f"{kind}{number}") for number in range(8000) for kind in WRITERS]
    run_all(node, [WRITERS[kind](key, 600) for kind, key in keys], 500)
    node.call("DEL", *(key for _, key in keys if not key.endswith(("0", "5"))))
    shrinks_with_the_same_data(node)


def test_the_elements_of_large_values_are_moved_together(nodes: Nodes):
    node = nodes.banyan(activedefrag="no", **EAGER)
    members = [os.urandom(300) for _ in range(30_000)]
    run_all(node, [command for score, each in enumerate(members) for command in (
        ("SADD", "set", each), ("HSET", "hash", each, 1), ("ZADD", "zset", score, each))], 900)
    del members[::5]
    run_all(node, [("SREM", "set", *members), ("HDEL", "hash", *members),
                   ("ZREM", "zset", *members)])
    shrinks_with_the_same_data(node)


def test_a_replica_stays_equal_while_its_primary_defragments_and_saves(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0, **EAGER)
    replica = nodes.banyan(**EAGER)
    for kind in WRITERS:
        replica.call("REPLICAOF", "NO", "ONE")
        replica.call("FLUSHALL")
        hits = figure(primary, "active_defrag_hits")
        make_gaps(primary, kind)
        wait_until(lambda: figure(primary, "active_defrag_hits") > hits, "blocks move", 40)
        replica.follow(primary)
    make_gaps(primary, "zset")
    nodes.wait_in_step(primary, replica)
    assert replica.call("DEBUG", "DIGEST") == primary.call("DEBUG", "DIGEST")


test_a_replica_stays_equal_while_its_primary_defragments_and_saves.limit_s = 240


def test_a_cache_whose_values_grow_returns_to_its_limit_with_default_settings(nodes: Nodes):
    limit = 100 * MEGABYTE
    node = nodes.banyan(maxmemory=limit, maxmemory_policy="allkeys-random")
    empty = heap_bytes(node)
    fill = "local value = string.rep('x', ARGV[1]) " \
        "for i = 1, 400000 / #value do redis.call('SET', ARGV[2] .. ':' .. i, value) end"
    for size in (200, 500, 1100, 2400, 5000):
        run_all(node, [("EVAL", fill, 0, size, f"{size}:{part}") for part in range(200)])
    wait_until(lambda: heap_bytes(node) - empty < 1.15 * limit,
               lambda: f"the process has grown by {heap_bytes(node) - empty} bytes", 90)
    assert figure(node, "used_memory") > 0.95 * limit


test_a_cache_whose_values_grow_returns_to_its_limit_with_default_settings.limit_s = 180


def test_the_padding_of_large_values_is_no_fragmentation(nodes: Nodes):
    node = nodes.banyan()
    with node.client(timeout_s=60) as client:
        client.pipeline([("SET", number, b"v" * 16_384) for number in range(3000)])
    assert float(node.info("memory")["allocator_frag_ratio"]) < 1.12  # a page for each is 1.2
