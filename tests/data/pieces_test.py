"""Large values that travel as many commands: in slot moves, MIGRATE, append-only files, the
relay and restores."""
import json
import os
import random
import struct

from backup.target_test import backup_of, url_with
from cluster.slot_migration_test import move, wait_over
from lib import peers
from lib.aof import SETTINGS, wait_rewritten
from lib.cluster import join, make_cluster, my_id, slot_of
from lib.heavy import KEY, KINDS, MB, fill
from lib.nodes import Node, Nodes
from lib.relay import Relay
from lib.wait import wait_until
from relay.copies import url, wait_equal

DEBUG = {"enable_debug_command": "yes"}
WITHOUT_LAYOUT = (slice(0, 2), slice(6, None))  # of the reply to XINFO STREAM
ROWS = [{"id": i, "none": None, "text": f"{i:040}"} for i in range(8000)]
AWKWARD = json.dumps({
    'a "b\\\n': {"": ROWS, "null": {f"m'{i}\t": [i, 0.5] for i in range(9000)}},
    "n" * 400: ROWS, "nested": [[ROWS, 1], {"x": None, "rows": ROWS}], "last": {"a": None},
    "strings": [os.urandom(100_000).hex() for _ in range(8)]}, separators=(",", ":"))

PLAIN = json.dumps({"rows": ROWS * 3, "by id": {f"m{i}": [i, None] for i in range(9000)},
                    "odd": {"a/b": ROWS}}, separators=(",", ":"))


def add_vectors(node: Node, key: str, count: int) -> None:
    chance = random.Random(1)
    node.client().pipeline([
        ("VADD", key, "FP32", struct.pack("<16f", *(chance.gauss(0, 1) for _ in range(16))), i,
         "EF", 16, "SETATTR", f'{{"n":{i}}}') for i in range(count)])


def add_divided_values(node: Node) -> None:
    with node.client() as client:
        client.call("JSON.SET", "{b}document", "$", AWKWARD)
        client.call("BF.RESERVE", "{b}bloom", 0.01, 1000)
        client.call("CF.RESERVE", "{b}cuckoo", 100_000, "EXPANSION", 2)
        for first in range(0, 300_000, 10_000):
            client.call("BF.MADD", "{b}bloom", *range(first, first + 10_000))
            client.call("CF.INSERT", "{b}cuckoo", "ITEMS", *range(first, first + 10_000))
        client.call("BF.RESERVE", "{b}sparse", 0.01, 5_000_000)
        client.call("BF.ADD", "{b}sparse", "one")
        client.pipeline([("XADD", "{b}stream", i, "f", i) for i in range(1, 5000)])
        client.call("XGROUP", "CREATE", "{b}stream", "group", 0)
        client.call("XREADGROUP", "GROUP", "group", "me", "COUNT", 4000,
                    "STREAMS", "{b}stream", ">")
        client.call("XDEL", "{b}stream", *range(1, 3000, 2))
        client.pipeline([("XADD", "{b}blocks", i, "f", i, f"g{i % 3}", "") for i in range(1, 5000)])
        client.call("XDEL", "{b}blocks", 1, 100, 101, *range(200, 500), 4999)
        client.call("ARMSET", "{b}array",
                    *(word for i in range(20_000) for word in (i ** 4, i / 8)))
        client.call("ARSEEK", "{b}array", 77)
        client.call("HSET", "{b}hash", *(word for i in range(9000) for word in (i, i)))
        client.call("HEXPIRE", "{b}hash", 3600, "FIELDS", 3000, *range(0, 9000, 3))
        client.call("EXPIRE", "{b}document", 3600)


def state_of(node: Node) -> list[object]:
    with node.client() as client:
        if node.info("cluster")["cluster_enabled"] == "1":
            client.call("READONLY")
        pending = client.call("XPENDING", "{b}stream", "group", "-", "+", 5000)
        return [client.call("DEBUG", "DIGEST"), client.call("JSON.GET", "{b}document"),
                client.call("PEXPIRETIME", "{b}document"), [row[:2] for row in pending],
                [client.call("XINFO", "STREAM", "{b}blocks")[part] for part in WITHOUT_LAYOUT],
                client.call("HPEXPIRETIME", "{b}hash", "FIELDS", 3, 0, 1, 8997)]


def test_divided_values_reach_the_target_and_its_replica(nodes: Nodes):
    (source, target), (_, replica) = make_cluster(nodes, 2, 2, cluster_node_timeout=30_000, **DEBUG)
    add_divided_values(source)
    before = state_of(source)
    assert before[1] == AWKWARD.encode()
    move(source, target, slot_of("b"), slot_of("b"))
    wait_over(source)
    nodes.wait_in_step(target, replica)
    assert state_of(target) == before and state_of(replica) == before
    assert "cmdstat_restore" not in target.info("commandstats")


def test_an_append_only_file_without_a_snapshot_holds_large_values(nodes: Nodes):
    node = nodes.banyan(aof_use_rdb_preamble="no", **(SETTINGS | DEBUG))
    add_divided_values(node)
    add_vectors(node, "vectors", 3000)
    before = state_of(node)
    node.call("BGREWRITEAOF")
    wait_rewritten(node)
    assert state_of(node.restart()) == before


def links_of(node: Node, count: int) -> list[object]:
    return node.client().pipeline([("READONLY",), *(("VLINKS", "b", i) for i in range(count))])


def test_a_moved_vector_set_keeps_its_links(nodes: Nodes):
    (source, target), (_, replica) = make_cluster(nodes, 2, 2, cluster_node_timeout=30_000, **DEBUG)
    add_vectors(source, "b", 4000)
    digest, links = source.call("DEBUG", "DIGEST"), links_of(source, 4000)
    move(source, target, slot_of("b"), slot_of("b"))
    wait_over(source)
    nodes.wait_in_step(target, replica)
    for node in (target, replica):
        assert node.call("DEBUG", "DIGEST") == digest and links_of(node, 4000) == links
    assert "cmdstat_restore" not in target.info("commandstats")
    assert target.call("VSETATTR", "b", "banyan:links-1", struct.pack("<5I", 4000, 0, 0, 1, 9)) == 0
    assert links_of(target, 4000) == links, "only a node can send links"


@peers.needs("redis")
def test_a_shard_with_a_redis_replica_gets_a_vector_set_whole(nodes: Nodes):
    settings = {"cluster_enabled": "yes", "cluster_node_timeout": 30_000}
    target, source = (peers.start(nodes, "banyan", **settings) for _ in range(2))
    replica = peers.start(nodes, "redis", **settings)
    join([target, source], [replica])
    add_vectors(source, "a", 4000)
    move(source, target, slot_of("a"), slot_of("a"))
    wait_over(source)
    nodes.wait_in_step(target, replica)
    assert replica.client().pipeline([("READONLY",), ("VCARD", "a")])[1] == 4000


def test_a_value_that_changes_during_its_move_arrives_as_it_is_at_the_end(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0, cluster_node_timeout=30_000, **DEBUG)
    add_divided_values(source)
    add_vectors(source, "{b}vectors", 4000)
    move(source, target, slot_of("b"), slot_of("b"))
    done = 0
    with source.client() as client:
        for done in range(100_000):
            replies = client.pipeline([
                ("MULTI",), ("JSON.ARRINSERT", "{b}document", "$.nested[0][0]", 0, done),
                ("VREM", "{b}vectors", done), ("XADD", "{b}stream", "*", "f", done),
                ("HSET", "{b}hash", "done", done + 1), ("BF.ADD", "{b}sparse", done), ("EXEC",)])
            if not isinstance(replies[-1], list):
                break
    assert wait_over(source)["message"] == "" and "the data differ" not in source.log()
    assert int(target.call("HGET", "{b}hash", "done") or 0) == done
    assert target.call("JSON.ARRLEN", "{b}document", "$.nested[0][0]") == [len(ROWS) + done]
    assert target.call("VCARD", "{b}vectors") == max(4000 - done, 0)


def migrate(source: Node, target: Node, *options: str):
    with source.client(timeout_s=120) as client:
        return client.pipeline([("MIGRATE", target.host, target.port, "", 0, 60_000, *options,
                                 "KEYS", KEY, "{b}small")])[0]


def test_migrate_builds_a_large_key_in_an_importing_slot(nodes: Nodes):
    (source, target), (_, replica) = make_cluster(nodes, 2, 2, cluster_node_timeout=30_000,
                                                  appendonly="yes", **DEBUG)
    fill(source, KINDS["hash"], 8)
    source.call("EXPIRE", KEY, 100_000)
    source.call("SET", "{b}small", 1)
    digest = source.call("DEBUG", "DIGEST")
    target.call("CONFIG", "SET", "proto-max-bulk-len", "1mb")
    target.call("CLUSTER", "SETSLOT", slot_of(KEY), "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot_of(KEY), "MIGRATING", my_id(target))
    assert migrate(source, target) == "OK" and source.call("DBSIZE") == 0
    nodes.wait_in_step(target, replica)
    assert target.call("DEBUG", "DIGEST") == digest == replica.call("DEBUG", "DIGEST")
    assert 90_000 < target.client().pipeline([("ASKING",), ("TTL", KEY)])[1] <= 100_000
    (kept,) = source.folder.glob("moved-keys-*.resp")
    other = nodes.banyan(**DEBUG)
    with other.client() as client:
        client.send_raw(kept.read_bytes())
        wait_until(lambda: other.call("DEBUG", "DIGEST") == digest,
                   "the file restores both keys", 60)


def test_migrate_of_a_large_key_keeps_the_rules_of_restore(nodes: Nodes):
    source, target = nodes.banyan(), nodes.banyan()
    fill(source, KINDS["list"], 6)
    length = source.call("LLEN", KEY)
    target.call("SET", KEY, "theirs")
    assert "BUSYKEY" in str(migrate(source, target))
    assert target.call("KEYS", "*") == [KEY.encode()] and target.call("GET", KEY) == b"theirs"
    assert migrate(source, target, "COPY", "REPLACE") == "OK"
    assert source.call("LLEN", KEY) == target.call("LLEN", KEY) == length
    assert target.call("TTL", KEY) == -1 and "cmdstat_restore" not in target.info("commandstats")
    target.call("FLUSHALL")
    target.call("ACL", "SETUSER", "mover", "on", ">secret", "~*", "+restore", "+banyan.custody")
    assert migrate(source, target, "AUTH2", "mover", "secret") == "OK"
    assert target.call("DBSIZE") == 1 and target.call("LLEN", KEY) == length


def test_migrate_misses_no_change_of_a_large_key(nodes: Nodes):
    """XACK is a change that WATCH does not notice."""
    source, target = nodes.banyan(), nodes.banyan()
    fill(source, KINDS["stream"], 6)
    source.call("XGROUP", "CREATE", KEY, "group", 0)
    entries = source.call("XREADGROUP", "GROUP", "group", "me", "COUNT", 12, "STREAMS", KEY, ">")
    mover, acknowledged = source.client(timeout_s=120), 0
    mover.send("MIGRATE", target.host, target.port, KEY, 0, 60_000)
    for entry, _ in entries[0][1]:
        before = int(target.info("stats")["total_commands_processed"])
        wait_until(lambda: int(target.info("stats")["total_commands_processed"]) > before + 5000
                   or not source.call("EXISTS", KEY), "a further piece arrives", 60, 0.001)
        acknowledged += source.call("XACK", KEY, "group", entry)
    assert mover.answer() == "OK" and acknowledged > 0
    assert target.call("XPENDING", KEY, "group")[0] == 12 - acknowledged
    assert target.call("DBSIZE") == 1


def test_migrate_survives_the_end_of_a_large_key(nodes: Nodes):
    source, target = nodes.banyan(), nodes.banyan()
    for ending in (("DEL", KEY), ("PEXPIRE", KEY, 1), ("RENAME", KEY, "other"), ("FLUSHALL",)):
        fill(source, KINDS["list"], 6)
        target.call("CLIENT", "PAUSE", 60_000, "WRITE")
        with source.client(timeout_s=120) as mover:
            mover.send("MIGRATE", target.host, target.port, KEY, 0, 60_000)
            wait_until(lambda: target.info("clients")["blocked_clients"] == "1",
                       "the first piece waits")
            source.call(*ending)
            wait_until(lambda: not source.call("EXISTS", KEY), "the key has gone")
            target.call("CLIENT", "UNPAUSE")
            assert mover.answer() == "OK"
        wait_until(lambda: target.call("DBSIZE") == 0, f"nothing is left after {ending[0]}")


def test_the_relay_needs_no_rights_for_temporary_keys(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    fill(source, KINDS["list"], 6)
    source.call("EXPIRE", KEY, 100_000)
    source.call("MSET", "a", 1, "z", 2)
    for rights in (("~*", "+@all", "-rename"), (f"~{KEY}", "~[az]", "~banyan-relay:*", "+@all")):
        target = nodes.banyan()
        with Relay(nodes, url(source), url_with(target, "relay", *rights)) as relay:
            wait_equal(relay, target, source)
            assert "in one transaction" in relay.log()
        assert target.call("TTL", KEY) > 90_000 and target.call("KEYS", f"{KEY}:*") == []


def test_the_relay_copies_values_that_exceed_the_limits_of_its_target(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    target = nodes.banyan(proto_max_bulk_len="1mb", client_query_buffer_limit="12mb")
    source.call("JSON.SET", "document", "$", PLAIN)
    fill(source, KINDS["hash"], 16)
    source.call("EXPIRE", KEY, 100_000)
    with Relay(nodes, url(source), url(target)) as relay:
        wait_equal(relay, target, source)
        assert "may exceed" not in relay.log()
    assert target.call("TTL", "document") == -1 and target.call("TTL", KEY) > 90_000


def test_the_relay_builds_a_value_again_if_a_failover_may_have_shortened_it(nodes: Nodes):
    source, target = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    fill(source, KINDS["list"], 8)
    target.call("ACL", "SETUSER", "default", "-set")
    with Relay(nodes, url(source), url(target)) as relay:
        wait_until(lambda: "NOPERM" in relay.log(), relay.log, 30)
        [temporary] = target.call("KEYS", f"{KEY}:*")
        with target.client() as client:
            assert client.pipeline([
                ("MULTI",), ("LTRIM", temporary, 0, 9), ("CLIENT", "KILL", "TYPE", "normal"),
                ("ACL", "SETUSER", "default", "+set"), ("EXEC",)])[-1][0] == "OK"
        wait_equal(relay, target, source)


def test_the_relay_sends_a_value_whole_if_its_temporary_key_is_always_evicted(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    target = nodes.banyan(maxmemory_policy="volatile-ttl", maxmemory_samples=64)
    fill(source, KINDS["list"], 8)
    for number in range(30):
        target.call("SET", f"cached:{number}", os.urandom(MB), "EX", 100_000)
    target.call("CONFIG", "SET", "maxmemory", target.info("memory")["used_memory"])
    with Relay(nodes, url(source), url(target)) as relay:
        wait_until(lambda: target.call("LLEN", KEY) == source.call("LLEN", KEY), relay.log, 30)
        assert "evicted or deleted" in relay.log()
    assert target.call("KEYS", f"{KEY}:*") == []


def test_the_relay_names_a_key_that_it_cannot_divide(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    target = nodes.banyan(proto_max_bulk_len="1mb")
    source.call("SET", "picture", os.urandom(2 * MB))
    with Relay(nodes, url(source), url(target)) as relay:
        wait_until(lambda: 'SET "picture" has an argument' in relay.log(), relay.log, 30)
        assert "proto-max-bulk-len" in relay.log()
        target.call("CONFIG", "SET", "proto-max-bulk-len", "3mb")
        wait_equal(relay, target, source)


def test_a_restore_builds_large_values_in_pieces(nodes: Nodes):
    items = [f"{i:0100}" for i in range(60_000)]
    _, destination = backup_of(nodes, ("JSON.SET", "document", "$", PLAIN),
                               ("RPUSH", "list", *items), ("EXPIRE", "list", 3600))
    target = nodes.banyan(proto_max_bulk_len="1mb")
    destination.succeed("restore", "--into", url(target))
    assert sorted(target.call("KEYS", "*")) == [b"document", b"list"]
    assert target.call("JSON.GET", "document") == PLAIN.encode()
    assert target.call("LLEN", "list") == len(items) and target.call("TTL", "list") > 3000
    plain = nodes.banyan()
    rights = ("+restore", "+exists", "+info", "+select", "+hget", "+function", "~*")
    destination.succeed("restore", "--into", url_with(plain, "restorer", *rights))
    assert plain.call("LLEN", "list") == len(items)
    careful = nodes.banyan(proto_max_bulk_len="1mb")
    destination.succeed("restore", "--into",
                        url_with(careful, "restorer", "~*", "+@all", "-discard"))
    assert sorted(careful.call("KEYS", "*")) == [b"document", b"list"]
