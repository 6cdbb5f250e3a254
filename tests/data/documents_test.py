"""JSON documents in files, on replicas, in scripts, at maxmemory and in slot moves."""
import json
import struct

from lib.aof import SETTINGS, wait_rewritten
from lib.cluster import make_cluster, my_id, slot_of
from lib.nodes import Node, Nodes
from lib.wait import wait_until

SMALL = {"n": 0, "log": [], "name": "Zoë", "": {"a\"\\\n": 1.5}}
LARGE = SMALL | {"users": {f"u{i}": {"visits": i, "note": "x" * 40} for i in range(20_000)}}


def store(node: Node, key: str, value) -> None:
    assert node.call("JSON.SET", key, "$", json.dumps(value)) == "OK"


def read(node: Node, key: str):
    return json.loads(node.call("JSON.GET", key))


def change(node: Node, key: str, number: int) -> None:
    node.call("JSON.NUMINCRBY", key, "$[''].*", 0.1)
    node.call("JSON.ARRAPPEND", key, "$.log", number)
    node.call("JSON.MERGE", key, "$", json.dumps({"users": {f"u{number * 97}": None, "x": number}}))


def test_documents_are_in_files_and_on_replicas(nodes: Nodes):
    for preamble in ("yes", "no"):
        node = nodes.banyan(threads=2, aof_use_rdb_preamble=preamble, **SETTINGS)
        replica = nodes.banyan(threads=2, enable_debug_command="yes")
        store(node, "small", SMALL)
        store(node, "large", LARGE)
        node.call("EXPIRE", "small", 10_000)
        replica.follow(node)
        node.call("BGREWRITEAOF")
        for number in range(50):
            change(node, "small", number)
            change(node, "large", number)
        wait_rewritten(node)
        node.call("JSON.MSET", "small", "$", "[1]", "large", "$.n", 7)
        store(node, "emptied", {"a": 1})
        node.call("JSON.MERGE", "emptied", "$", '{"a":null}')
        nodes.wait_in_step(node, replica)
        digest = node.call("DEBUG", "DIGEST")
        assert replica.call("DEBUG", "DIGEST") == digest
        assert node.info("stats")["sync_full"] == "1"
        node.kill()
        node.start()
        assert node.call("DEBUG", "DIGEST") == digest
        assert read(node, "large")["log"] == list(range(50)) and node.call("TTL", "small") > 0
        assert read(node, "emptied") == {}


def test_a_write_with_many_matches_takes_little_log_and_memory(nodes: Nodes):
    node, replica = nodes.banyan(**SETTINGS), nodes.banyan()
    replica.follow(node)
    key, name, count = "k" * 1000, "counters of the last month", 200_000
    store(node, key, {name: [1] * count})
    before = node.info("replication") | node.info("memory")
    node.call("JSON.NUMINCRBY", key, "$.*.*", 1)
    after = node.info("replication") | node.info("memory")
    assert int(after["master_repl_offset"]) - int(before["master_repl_offset"]) < 3 * count
    assert int(after["used_memory"]) - int(before["used_memory"]) < 30 * count
    nodes.wait_in_step(node, replica)
    assert read(replica, key) == {name: [2] * count}
    assert read(node.restart(), key) == {name: [2] * count}


def test_a_snapshot_has_the_documents_as_they_were_at_its_start(nodes: Nodes):
    node = nodes.banyan(threads=2)
    for key in "changed", "replaced", "deleted", "cleared":
        store(node, key, LARGE)
    node.call("CONFIG", "SET", "rdb-key-save-delay", 100_000_000)
    node.call("BGSAVE")
    before = int(node.info("memory")["used_memory"])
    for number in range(10):
        change(node, "changed", number)
    assert int(node.info("memory")["used_memory"]) - before < len(json.dumps(LARGE)) * 2
    store(node, "replaced", SMALL)
    node.call("DEL", "deleted")
    node.call("JSON.CLEAR", "cleared", "$.users")
    assert node.info("persistence")["rdb_bgsave_in_progress"] == "1"
    node.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    wait_until(lambda: node.info("persistence")["rdb_bgsave_in_progress"] == "0", "it is saved")
    assert read(node, "changed")["log"] == list(range(10))
    node.kill()
    node.start()
    assert all(read(node, key) == LARGE for key in ("changed", "replaced", "deleted", "cleared"))


def test_copies_take_as_much_memory_as_after_a_restart(nodes: Nodes):
    def used() -> int:
        return int(node.info("memory")["used_memory"])

    text, places = json.dumps(LARGE), range(12)
    for writes in ([("COPY", "template", number) for number in places],
                   [("JSON.SET", "k", "$[*]", text)], [("JSON.MSET", "k", "$[*]", text)],
                   [("JSON.ARRAPPEND", "k", "$[*]", text)], [("JSON.MERGE", "k", "$[*]", text)]):
        node = nodes.banyan()
        store(node, "template", LARGE)
        store(node, "k", [[] for _ in places])
        before = used()
        for write in writes:
            node.call(*write)
        running = used()
        assert running - before > len(places) * len(text) / 2, writes[0][0]
        node.call("SAVE")
        node.kill()
        node.start()
        assert used() < running * 1.2, writes[0][0]
        node.kill()


def test_a_large_part_of_a_document_is_freed_in_the_background(nodes: Nodes):
    node = nodes.banyan()
    store(node, "large", LARGE)
    assert node.call("JSON.DEL", "large", "$.users") == 1
    wait_until(lambda: node.info("memory")["lazyfreed_objects"] == "1", "it is freed")
    assert node.call("MEMORY", "USAGE", "large") < 1000


def test_scripts_and_transactions_replicate_all_their_changes(nodes: Nodes):
    node, replica = nodes.banyan(), nodes.banyan()
    replica.follow(node)
    node.call("EVAL", """redis.call('JSON.SET', KEYS[1], '$', '[1]')
                         redis.call('JSON.NUMINCRBY', KEYS[1], '$[0]', 1)
                         redis.call('JSON.SET', KEYS[2], '$', '[1,2]')
                         redis.call('JSON.DEL', KEYS[2], '$.*')""", 2, "kept", "gone")
    with node.client() as client:
        client.call("WATCH", "kept")
        node.call("JSON.ARRAPPEND", "kept", "$", 3)
        body = [("MULTI",), ("JSON.ARRAPPEND", "kept", "$", 4), ("JSON.SET", "gone", ".", 1),
                ("JSON.DEL", "gone"), ("EXEC",)]
        assert client.pipeline(body)[-1] is None
        assert client.pipeline(body)[-1] == [[3], "OK", 1]
    nodes.wait_in_step(node, replica)
    assert replica.call("JSON.MGET", "kept", "gone", ".") == [b"[2,3,4]", None]


def test_redis_misses_no_write_beside_a_value_that_is_deleted_at_once(nodes: Nodes):
    node, replica = nodes.banyan(threads=2, repl_diskless_sync_delay=0), nodes.redis()
    replica.follow(node)
    for number, creation in enumerate([("JSON.SET", "k", "$", 1), ("BF.ADD", "k", 1)]):
        with node.client() as client:
            client.pipeline([("MULTI",), creation, ("DEL", "k"), ("SET", "x", number), ("EXEC",)])
        with replica.client() as client:
            wait_until(lambda: client.pipeline([("GET", "x")]) == [b"%d" % number], "x arrives", 30)
    assert "unknown command" not in replica.log()


def test_events_and_rights_have_the_names_of_redis(nodes: Nodes):
    node = nodes.banyan(notify_keyspace_events="Kd")
    with node.client() as listener:
        listener.call("SUBSCRIBE", "__keyspace@0__:k")
        store(node, "k", SMALL)
        node.call("JSON.DEL", "k", "$.absent")
        node.call("JSON.NUMINCRBY", "k", "$..*", 1)
        node.call("JSON.FORGET", "k")
        assert [listener.answer()[2] for _ in range(3)] == [b"json.set", b"json.numincrby",
                                                            b"json.del"]
    node.call("ACL", "SETUSER", "reader", "on", "~k", "+@json", "-@write")
    assert node.call("ACL", "DRYRUN", "reader", "JSON.MGET", "k", "$") == "OK"
    for refused in ("JSON.DEL", "k"), ("JSON.DEBUG", "MEMORY", "other"), ("GET", "k"):
        assert b"no permissions" in node.call("ACL", "DRYRUN", "reader", *refused)


def test_a_short_command_cannot_take_unbounded_memory(nodes: Nodes):
    node = nodes.banyan()
    store(node, "k", [0] * 3000)
    text, union = json.dumps("s" * 1_000_000), "$[" + "0," * 2999 + "0]"
    for path in "$.*", union:
        assert "at most 2048 MiB" in node.error_of("JSON.SET", "k", path, text)
    assert "would be longer" in node.error_of("JSON.GET", "k", "INDENT", text)
    patch = json.dumps({text: {str(i): i for i in range(1000)}})
    assert "too much work" in node.error_of("JSON.MERGE", "k", "$", patch)
    node.call("CONFIG", "SET", "maxmemory", "40mb")
    assert "OOM" in node.error_of("EVAL", "return redis.call('JSON.SET', KEYS[1], unpack(ARGV))",
                                  1, "k", "$[:50]", text)
    assert read(node, "k") == [0] * 3000


def test_a_full_server_refuses_to_grow_documents_or_evicts_them(nodes: Nodes):
    node = nodes.banyan()
    store(node, "k", LARGE)
    node.call("CONFIG", "SET", "maxmemory", 1)
    assert node.error_of("JSON.ARRAPPEND", "k", "$.log", 1).startswith("OOM")
    assert node.call("JSON.DEL", "k", "$.name") == 1
    node.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
    wait_until(lambda: node.call("DBSIZE") == 0, "the document is evicted")


def test_a_document_moves_with_its_slot_while_it_changes(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0)
    key, slot = "b", slot_of("b")
    store(source, key, LARGE)
    # The delay applies only to keys that no write has made the server copy.
    source.call("MSET", *(f"{{b}}{number}" for number in range(1000)))
    source.call("CONFIG", "SET", "rdb-key-save-delay", 100_000_000)
    source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", my_id(target))
    for number in range(50):
        change(source, key, number)
    text = source.call("JSON.GET", key)
    source.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    with target.client() as client:
        wait_until(lambda: client.pipeline([("JSON.GET", key)]) == [text], "it has moved", 60)


def test_all_four_encodings_are_read(nodes: Nodes):
    def number(value: int) -> bytes:
        return b"\x02\x81" + struct.pack(">q", value)

    def string(data: bytes) -> bytes:
        return b"\x05\x80" + struct.pack(">I", len(data)) + data

    text = b'{"a":[-2,1.5,true,null,"\\n"],"v":[0.3]}'
    tree = [number(32), number(2), number(128), string(b"a"), number(64), number(5),
            number(8), number(-2), number(4), b"\x04" + struct.pack("<d", 1.5),
            number(16), string(b"1"), number(1), number(2), string(b"\n"), number(128),
            string(b"v"), number(64), number(1), number(4), b"\x04" + struct.pack("<d", 0.3)]
    start = b"\xa2aa\x85\x21\xf9\x3e\x00\xf5\xf6a\nav"
    vectors = [b"\xd8\x54\x42" + struct.pack("<e", 0.3), b"\xd8\x55\x44" + struct.pack("<f", 0.3),
               b"\xd8\x56\x48" + struct.pack("<d", 0.3), b"\xda\x00\x01\x00\x00\x42\x9a\x3e"]
    head = bytes.fromhex("078145e25238df912c")
    node = nodes.banyan(enable_debug_command="yes")
    node.call("DEBUG", "SET-SKIP-CHECKSUM-VALIDATION", 1)

    def restoring(version: int, operands: bytes) -> tuple:
        payload = head + bytes([version]) + operands + b"\x00\x09\x00" + bytes(8)
        return "RESTORE", "k", 0, payload, "REPLACE"

    for saved in [(0, b"".join(tree)), (2, string(text) + number(1) + string(b"i") * 2),
                  (3, string(text)), *((4, string(start + each)) for each in vectors)]:
        node.call(*restoring(*saved))
        assert node.call("JSON.GET", "k") == text
    node.call(*restoring(4, string(b"\x82\xd8\x4d\x44\xff\xff\x01\x01\xd8\x40\x41\xff")))
    for saved in (3, string(b"[1")), (4, string(start)), (5, string(text)):
        assert "Bad data" in node.error_of(*restoring(*saved))
    assert node.call("JSON.GET", "k") == b"[[-1,257],[255]]"
    assert node.call("DUMP", "k").startswith(head + b"\x03")
