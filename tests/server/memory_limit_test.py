"""What counts for `maxmemory`: a full cache keeps its keys while the server copies them."""
import itertools
import os

from lib import cluster
from lib.memory import MEGABYTE, WRITERS, figure, pieces, run_all
from lib.nodes import Node, Nodes
from lib.resp import ReplyError
from lib.wait import wait_until

LIMIT = 40 * MEGABYTE
CACHE = {"maxmemory": LIMIT, "maxmemory_policy": "allkeys-lru", "repl_diskless_sync_delay": 0}
FILTER_REFUSED = "OOM the filter would need more memory than 'maxmemory' allows"
SLOW_SAVE = ("CONFIG", "SET", "rdb-key-save-delay", 100_000_000)
FAST_SAVE = ("CONFIG", "SET", "rdb-key-save-delay", 0)


class Cache:
    def __init__(self, node: Node, kind: str = "string", size: int = 2000):
        self.node, self.kind, self.size, self.numbers = node, kind, size, itertools.count()
        while not figure(node, "evicted_keys"):
            self.write()
        self.keys = node.call("DBSIZE")

    def write(self) -> None:
        run_all(self.node, [WRITERS[self.kind](f"{{a}}{next(self.numbers)}", self.size)
                            for _ in range(MEGABYTE // self.size)])

    def stays_full(self, megabytes: int = 15) -> None:
        """It must not grow either, as it would if too little were counted."""
        for _ in range(megabytes):
            self.write()
            keys = self.node.call("DBSIZE")
            assert 0.98 <= keys / self.keys <= 1.05, (self.kind, keys, self.keys)


def test_the_log_says_once_that_keys_are_evicted_and_that_writes_are_refused(nodes: Nodes):
    node = nodes.banyan(**CACHE)
    reached = "The memory limit of 40.0 MiB is reached"
    assert reached not in node.log()
    cache = Cache(node)
    wait_until(lambda: reached + ", so this server evicts keys" in node.log(), "it logs evictions")
    cache.stays_full(5)
    node.call("CONFIG", "SET", "maxmemory-policy", "noeviction")
    with node.client() as client:
        replies = client.pipeline([("SET", f"more{number}", "x" * 2000) for number in range(3000)])
    assert str(replies[-1]).startswith("OOM")
    wait_until(lambda: reached + " and no key may be evicted" in node.log(), "it logs refusals")
    assert node.log().count(reached) == 2


def stalled_sync(node: Node):
    link = node.client()
    link.call("REPLCONF", "capa", "eof", "capa", "psync2")
    link.send("PSYNC", "?", -1)
    wait_until(lambda: figure(node, "mem_transfer_buffers") > MEGABYTE, "the replica is behind", 30)
    return link


def wait_for_empty_buffers(node: Node) -> None:
    wait_until(lambda: figure(node, "mem_transfer_buffers") == 0, "the buffers are freed", 60)


def test_a_cache_keeps_its_keys_during_a_full_sync_to_a_slow_replica(nodes: Nodes):
    for kind, size in [("string", 2000), *((kind, 80_000) for kind in WRITERS)]:
        node = nodes.banyan(threads=2, **CACHE)
        cache = Cache(node, kind, size)
        with stalled_sync(node):
            cache.stays_full()
            assert figure(node, "mem_transfer_buffers") > 5 * MEGABYTE
        wait_for_empty_buffers(node)
        cache.stays_full(2)
        node.kill()


test_a_cache_keeps_its_keys_during_a_full_sync_to_a_slow_replica.limit_s = 180


def test_a_cache_keeps_its_keys_during_a_save_and_a_rewrite(nodes: Nodes):
    for command, preamble in (("BGSAVE", "yes"), ("BGREWRITEAOF", "yes"), ("BGREWRITEAOF", "no")):
        node = nodes.banyan(aof_use_rdb_preamble=preamble, **CACHE)
        cache = Cache(node, "hash", 80_000)
        node.call(*SLOW_SAVE)
        node.call(command)
        cache.stays_full()
        assert figure(node, "mem_transfer_buffers") > 5 * MEGABYTE
        node.call(*FAST_SAVE)
        wait_for_empty_buffers(node)
        cache.stays_full(2)
        node.kill()


def test_a_cache_keeps_its_keys_when_the_append_only_file_is_turned_on(nodes: Nodes):
    node = nodes.banyan(**CACHE)
    cache = Cache(node, "string", 50_000)
    for setting in ("yes", "no") * 3:
        node.call("CONFIG", "SET", "appendonly", setting)
        cache.stays_full(5)


def test_a_cache_keeps_its_keys_while_its_slot_moves(nodes: Nodes):
    (target, source), _ = cluster.make_cluster(nodes, 2, 0, cluster_node_timeout=60_000)
    source.call("CONFIG", "SET", "maxmemory", LIMIT, "maxmemory-policy", "allkeys-lru")
    cache, slot = Cache(source), cluster.slot_of("a")
    source.call(*SLOW_SAVE)
    source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", cluster.my_id(target))
    wait_until(lambda: figure(source, "mem_transfer_buffers") > 0, "the move has begun")
    cache.stays_full()
    source.call(*FAST_SAVE)
    wait_until(lambda: source.call("DBSIZE") == 0, "the slot has moved", 60)
    assert target.call("DBSIZE") >= 0.98 * cache.keys
    wait_for_empty_buffers(source)


def test_a_cache_keeps_its_keys_while_the_writes_of_an_imported_slot_wait(nodes: Nodes):
    (source, target), _ = cluster.make_cluster(nodes, 2, 0, cluster_node_timeout=60_000, threads=2)
    target.call("CONFIG", "SET", "maxmemory", LIMIT, "maxmemory-policy", "allkeys-lru")
    cache, slot = Cache(target), cluster.slot_of("b")
    with target.client() as link:  # The test plays the source, and asks what is never answered.
        link.call("CLUSTER", "SYNCSLOTS", "IMPORT", "0" * 40, cluster.my_id(source), slot, slot)
        link.send("CLUSTER", "SYNCSLOTS", "SERVE")
        for _ in range(100):
            link.send("SET", "b", "x" * 10_000)
        wait_until(lambda: figure(target, "mem_transfer_buffers") > 900_000, "they wait", 30)
        cache.stays_full(3)
    wait_for_empty_buffers(target)


def test_a_cache_keeps_its_keys_while_migrate_waits_with_a_large_value(nodes: Nodes):
    source, target = nodes.banyan(maxmemory_policy="allkeys-lru"), nodes.banyan()
    value = os.urandom(10 * MEGABYTE)  # a string travels whole, unlike a collection
    source.call("SET", "large", value)
    source.call("CONFIG", "SET", "maxmemory", figure(source, "used_memory") + 3 * MEGABYTE)
    target.pause()
    with source.client(timeout_s=60) as tool:
        tool.send("MIGRATE", target.host, target.port, "large", 0, 60_000)
        wait_until(lambda: figure(source, "mem_transfer_buffers") > 19 * MEGABYTE, "it sends", 30)
        source.call("SET", "small", "v" * 200_000)
        target.resume()
        assert tool.answer() == "OK"
    assert figure(source, "evicted_keys") == 0 and target.call("GET", "large") == value
    wait_for_empty_buffers(source)


def test_long_commands_leave_no_memory_behind(nodes: Nodes):
    node, keys, text = nodes.banyan(threads=2), range(150_000), "x" * 5 * MEGABYTE
    before = figure(node, "used_memory")
    with node.client(timeout_s=60) as client:
        client.pipeline([("WATCH", *keys), ("UNWATCH",), ("BLPOP", *keys, 0.01), ("AUTH", text, 1),
                         ("EVAL", f"return #'{text}'", 0), ("SCRIPT", "FLUSH")])
        wait_until(lambda: figure(node, "used_memory") < before + 1.5 * MEGABYTE,
                   lambda: f"{figure(node, 'used_memory') - before} bytes are freed", 30)


def test_a_large_value_that_is_rewritten_as_commands_evicts_nothing(nodes: Nodes):
    node = nodes.banyan(aof_use_rdb_preamble="no", maxmemory_policy="allkeys-lru")
    run_all(node, [("RPUSH", "large", *pieces(100_000)) for _ in range(200)])
    node.call("CONFIG", "SET", "maxmemory", figure(node, "used_memory") + 3 * MEGABYTE)
    node.call("BGREWRITEAOF")
    wait_until(lambda: node.call("SET", "k", "v" * 100_000) and
               figure(node, "aof_rewrite_in_progress") == 0, "the rewrite is over", 60)
    assert figure(node, "evicted_keys") == 0


def test_flushed_keys_that_a_snapshot_still_needs_do_not_count(nodes: Nodes):
    node = nodes.banyan(maxmemory=LIMIT, repl_diskless_sync_delay=0)
    writes = [WRITERS["string"](f"k{number}", 2000) for number in range(16_000)]
    run_all(node, writes)
    with stalled_sync(node):
        node.call("FLUSHDB")
        run_all(node, writes)
        assert figure(node, "used_memory") > 1.5 * LIMIT
    wait_for_empty_buffers(node)


def test_a_command_of_over_a_million_words_runs_and_leaves_nothing_behind(nodes: Nodes):
    node, count = nodes.banyan(threads=2), 1_100_000
    node.call("SET", "k", 1)
    before = figure(node, "used_memory")
    with node.client(timeout_s=60) as client:
        client.send_raw(b"*%d\r\n$6\r\nEXISTS\r\n" % (count + 1) + b"$1\r\nk\r\n" * count)
        assert client.answer() == count
        wait_until(lambda: figure(node, "used_memory") < before + MEGABYTE, "the memory is freed")


def test_a_filter_that_can_never_fit_is_refused(nodes: Nodes):
    node = nodes.banyan()
    node.call("BF.RESERVE", "earlier", 0.001, 10**8)
    node.call("CONFIG", "SET", "maxmemory", LIMIT)
    for command in (("BF.RESERVE", "f", 0.001, 10**8), ("CF.RESERVE", "f", 10**8),
                    ("BF.INSERT", "f", "CAPACITY", 10**8, "ITEMS", 1),
                    ("CF.INSERT", "f", "CAPACITY", 10**8, "ITEMS", 1),
                    ("CMS.INITBYDIM", "f", 10**7, 10), ("TOPK.RESERVE", "f", 5, 10**7, 10, 0.9),
                    ("BF.MADD", "earlier", 1, 2)):
        assert node.error_of(*command) == FILTER_REFUSED, command
    script = "return redis.call('BF.RESERVE', KEYS[1], 0.001, 100000000)"
    assert node.error_of("EVAL", script, 1, "f").startswith(FILTER_REFUSED)
    assert node.call("KEYS", "*") == [b"earlier"] and node.call("BF.EXISTS", "earlier", 1) == 0


def test_a_filter_stops_growing_at_the_limit_and_its_replica_is_equal(nodes: Nodes):
    primary, replica = nodes.banyan(**CACHE), nodes.banyan()
    replica.follow(primary)
    primary.call("BF.RESERVE", "bloom", 0.001, 100, "EXPANSION", 10**6)
    primary.call("CF.RESERVE", "cuckoo", 2048, "EXPANSION", 32768)
    for command in (("BF.MADD", "bloom"), ("CF.INSERT", "cuckoo", "ITEMS")):
        replies = primary.call(*command, *range(3000))
        assert len(replies) == 3000 and replies[0] == 1
        assert replies[-1] == ReplyError(FILTER_REFUSED)
    assert primary.error_of("BF.ADD", "bloom", "more") == FILTER_REFUSED
    nodes.wait_in_step(primary, replica)
    for key in ("bloom", "cuckoo"):
        assert replica.call("DUMP", key) == primary.call("DUMP", key)


def test_the_limit_can_follow_from_the_memory_of_the_machine(nodes: Nodes):
    node = nodes.banyan(maxmemory_auto="yes")
    total, derived = figure(node, "total_system_memory"), figure(node, "maxmemory")
    most, twice = (total - 32 * MEGABYTE) / 1.3, (total * 7 / 8 - 32 * MEGABYTE) / 2.3
    by_disk = min(figure(node, "dir_disk_size") / 4, figure(node, "dir_disk_room") / 2.2)
    assert abs(derived - min(most, max(twice, by_disk))) < 100
    assert f"iB ({derived} bytes)" in node.log()
    for given, limit in ((total, most), (LIMIT, LIMIT), (0, derived)):
        node.call("CONFIG", "SET", "maxmemory", given)
        assert abs(figure(node, "maxmemory") - limit) < 100
    node.call("CONFIG", "SET", "maxmemory-auto", "no")
    assert figure(node, "maxmemory") == 0
