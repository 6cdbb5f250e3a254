"""Which commands delete the expired keys and fields that they meet."""
import time

from lib.nodes import Node, Nodes
from lib.wait import wait_until

FAR = 4_102_444_800_000


def start(nodes: Nodes, **settings) -> Node:
    node = nodes.banyan(enable_debug_command="yes", **settings)
    node.call("DEBUG", "SET-ACTIVE-EXPIRE", 0)
    return node


def wait_past(deadline_ms: int) -> None:
    wait_until(lambda: time.time() * 1000 > deadline_ms + 20, "the deadline has passed")


def test_in_import_mode_readers_leave_expired_data_to_the_tool(nodes: Nodes):
    node = nodes.banyan(import_mode="yes")
    tool, reader = node.client(), node.client()
    tool.call("CLIENT", "IMPORT-SOURCE", "ON")
    tool.pipeline([("SET", "session", "data", "PXAT", 1), ("RPUSH", "queue", "job"),
                   ("PEXPIREAT", "queue", 1), ("HSET", "cart", "owner", "ann", "offer", 1),
                   ("HPEXPIREAT", "cart", 1, "FIELDS", 1, "offer")])
    assert reader.pipeline([("GET", "session"), ("SCAN", 0, "COUNT", 1000), ("LPOP", "queue"),
                            ("EVAL", "return redis.call('GET', KEYS[1])", 1, "session"),
                            ("HGET", "cart", "offer"), ("TTL", "session")]) == \
        [None, [b"0", [b"cart"]], None, None, None, -2]
    assert tool.pipeline([("PEXPIREAT", "session", FAR), ("PEXPIREAT", "queue", FAR),
                          ("HPEXPIREAT", "cart", FAR, "FIELDS", 1, "offer")]) == [1, 1, [1]]
    node.call("CONFIG", "SET", "import-mode", "no")
    assert reader.pipeline([("GET", "session"), ("LLEN", "queue"), ("HGET", "cart", "offer")]) == \
        [b"data", 1, b"1"]


def test_a_write_to_an_expired_field_begins_a_new_field_on_all_copies(nodes: Nodes):
    primary, replica = start(nodes, repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    deadline = int(time.time() * 1000) + 300
    client = primary.client()
    client.pipeline([("HSET", "cart", "owner", "ann"),
                     ("HSETEX", "cart", "PXAT", deadline, "FIELDS", 3, "a", 0, "b", 0, "c", 0)])
    wait_past(deadline)
    assert client.pipeline([("HSETEX", "cart", "KEEPTTL", "FIELDS", 1, "a", "new"),
                            ("HSET", "cart", "b", "new"), ("HDEL", "cart", "c")]) == [1, 1, 0]
    nodes.wait_in_step(primary, replica)
    for node in (primary, replica):
        assert node.call("HMGET", "cart", "a", "b", "c") == [b"new", b"new", None]
        assert node.call("HTTL", "cart", "FIELDS", 2, "a", "b") == [-1, -1]


def test_the_fields_that_one_command_finds_expired_make_one_event(nodes: Nodes):
    node = start(nodes, notify_keyspace_events="Eh")
    listener, channel = node.client(), "__keyevent@0__:hexpired"
    listener.call("SUBSCRIBE", channel)
    fields = [f"seat{number}" for number in range(20)]
    for command in (("HMGET", "hall"), ("HGETEX", "hall", "FIELDS", 20), ("HDEL", "hall")):
        deadline = int(time.time() * 1000) + 300
        node.call("HSET", "hall", "name", "x")
        node.call("HSETEX", "hall", "PXAT", deadline, "FIELDS", 20,
                  *(word for field in fields for word in (field, 1)))
        wait_past(deadline)
        node.call(*command, *fields)
        node.call("PUBLISH", channel, "end")
        assert [listener.answer()[2] for _ in range(2)] == [b"hall", b"end"]
        assert node.call("HLEN", "hall") == 1
