"""banyan-relay and Kafka: order after refusals, large values, partitions, absent brokers."""
import json
import re
import zlib

from lib.kafka import Brokers
from lib.nodes import Node, Nodes
from lib.relay import Relay
from lib.wait import wait_until

TOPIC = "changes"
# Error codes of Kafka's protocol.
NOT_LEADER, TOO_LARGE, NOT_AUTHORIZED, OUT_OF_SEQUENCE, INVALID_RECORD = 6, 10, 29, 45, 87


def relay_to(nodes: Nodes, source: Node, brokers: Brokers, *properties: str) -> Relay:
    return Relay(nodes, f"redis://{source.address}", f"kafka://{brokers.addresses}/{TOPIC}",
                 "--position", str(nodes.folder / "position"),
                 *(word for each in properties for word in ("--kafka", each)))


def wait_for_delivery(nodes: Nodes, source: Node, relay: Relay) -> None:
    """The relay notes a position only when the brokers have all changes before it."""
    offset = source.offset()
    wait_until(lambda: int((nodes.folder / "position").read_text().split()[1]) >= offset,
               relay.log, 90)


def subjects(brokers: Brokers, partition: int = 0) -> list[str]:
    """For each message its key, or else begin or end of a snapshot, or its commands."""
    def subject(key: bytes | None, text: bytes) -> str:
        if key is not None:
            return key.decode()
        line = json.loads(text)
        return line.get("snapshot") or " ".join(
            part["command"][0].upper() for part in line.get("transaction", [line]))
    return [subject(*message) for message in brokers.partition(TOPIC, partition)]


def set_all(source: Node, keys: list[str]) -> None:
    with source.client() as client:
        client.pipeline([("SET", key, "value") for key in keys])


def test_refused_requests_leave_no_gap_and_repeat_nothing(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    old, new = [f"old{n}" for n in range(300)], [f"new{n}" for n in range(300)]
    set_all(source, old)
    with Brokers() as brokers:
        brokers.create(TOPIC)
        brokers.answer_producers(0, 0, NOT_AUTHORIZED, 0, NOT_LEADER, 0, TOO_LARGE)
        with relay_to(nodes, source, brokers, "batch.num.messages=20") as relay:
            wait_for_delivery(nodes, source, relay)
            brokers.answer_producers(0, OUT_OF_SEQUENCE, 0, 0, INVALID_RECORD)
            set_all(source, new)
            wait_for_delivery(nodes, source, relay)
        found = subjects(brokers)
    assert found[0] == "begin" and sorted(found[1:301]) == sorted(old), found
    assert found[301:] == ["end", *new], found
    assert "Topic authorization failed" in relay.log(), relay.log()
    assert "the producer is replaced after a fatal error" in relay.log(), relay.log()


def test_a_value_too_large_for_the_client_holds_back_what_follows(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    with Brokers() as brokers:
        brokers.create(TOPIC)
        with relay_to(nodes, source, brokers, "message.max.bytes=5000") as relay:
            wait_for_delivery(nodes, source, relay)
            with source.client() as client:
                client.pipeline([("SET", "before", 1), ("SET", "large", "x" * 6000),
                                 ("SET", "after", 1)])
            wait_until(lambda: re.search(r'key "large" has 60\d\d bytes.*--kafka message.max.bytes',
                                         relay.log()), relay.log, 60)
            relay.process.terminate()  # It goes on trying for a while, and then gives up.
            assert relay.process.wait(60) == 1, relay.log()
        assert subjects(brokers) == ["begin", "end", "before"]
        with relay_to(nodes, source, brokers) as relay:
            wait_for_delivery(nodes, source, relay)
        assert subjects(brokers)[-2:] == ["large", "after"]


def test_a_value_too_large_for_the_brokers_arrives_when_they_take_it(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    keys = [f"key{n}" for n in range(100)]
    with Brokers() as brokers:
        brokers.create(TOPIC)
        with relay_to(nodes, source, brokers) as relay:
            wait_for_delivery(nodes, source, relay)
            brokers.answer_producers(*[TOO_LARGE] * 1000)
            source.call("SET", "large", "x" * 6000)
            set_all(source, keys)
            wait_until(lambda: re.search(r'key "large" has 60\d\d bytes.*max.message.bytes',
                                         relay.log()), relay.log, 60)
            brokers.stop_refusing()
            wait_for_delivery(nodes, source, relay)
        assert subjects(brokers) == ["begin", "end", "large", *keys]


def test_a_key_has_one_partition_and_other_lines_reach_all(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    keys = ["", *(f"key{n}" for n in range(30))]
    with Brokers() as brokers:
        brokers.create(TOPIC, 3)
        # The queue is too short for a batch for each partition.
        with relay_to(nodes, source, brokers, "queue.buffering.max.messages=7") as relay:
            wait_for_delivery(nodes, source, relay)
            brokers.answer_producers(0, OUT_OF_SEQUENCE)
            with source.client() as client:
                client.pipeline([
                    *(("SET", key, 1) for key in keys), ("FLUSHALL",),
                    ("MULTI",), ("SET", "key0", 1), ("FLUSHDB",), ("EXEC",),
                    ("MULTI",), ("PUBLISH", "news", 1), ("SET", "key1", 1), ("EXEC",),
                    *(("SET", key, 2) for key in keys)])
            wait_for_delivery(nodes, source, relay)
        for number in range(3):
            own = [key for key in keys if zlib.crc32(key.encode()) % 3 == number]
            published = ["key1"] if "key1" in own else []
            expected = ["begin", "end", *own, "FLUSHALL", "SET FLUSHDB", *published, *own]
            assert (found := subjects(brokers, number)) == expected, found


def test_absent_brokers_are_reported_with_the_reason(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    with Brokers() as brokers:
        brokers.create(TOPIC)
        brokers.set_up(False)
        with relay_to(nodes, source, brokers) as relay:
            wait_until(lambda: re.search(r"no broker answers.*127\.0\.0\.1:", relay.log()),
                       relay.log, 60)
            brokers.set_up(True)
            wait_for_delivery(nodes, source, relay)
            brokers.set_up(False)
            source.call("SET", "meanwhile", 1)
            wait_until(lambda: re.search(r"not acknowledged.*127\.0\.0\.1:", relay.log()),
                       relay.log, 60)
            brokers.set_up(True)
            wait_for_delivery(nodes, source, relay)
        assert subjects(brokers) == ["begin", "end", "meanwhile"]


def test_a_partitioner_that_scatters_a_key_is_refused(nodes: Nodes):
    with Brokers() as brokers, \
            relay_to(nodes, nodes.banyan(), brokers, "partitioner=random") as relay:
        assert relay.process.wait(60) == 1 and "must stay in one partition" in relay.log()


test_refused_requests_leave_no_gap_and_repeat_nothing.limit_s = 200
test_a_value_too_large_for_the_client_holds_back_what_follows.limit_s = 200
test_a_value_too_large_for_the_brokers_arrives_when_they_take_it.limit_s = 200
test_a_key_has_one_partition_and_other_lines_reach_all.limit_s = 200
test_absent_brokers_are_reported_with_the_reason.limit_s = 200


def compacted(messages: list[tuple[bytes | None, bytes]]) -> list[bytes]:
    """What a broker keeps: the last message for each key, unless that is a tombstone."""
    last = {key: number for number, (key, _) in enumerate(messages)}
    assert None not in last, "a broker refuses a message without a key"
    return [text for number, (key, text) in enumerate(messages) if last[key] == number and text]


def replayed(texts: list[bytes]) -> dict[tuple[int, str], str]:
    data: dict[tuple[int, str], str] = {}
    for line in map(json.loads, texts):
        verb = line.get("command", [""])[0].upper()
        if line.get("snapshot") == "begin" or verb == "FLUSHALL":
            data.clear()
        elif verb == "FLUSHDB":
            data = {name: value for name, value in data.items() if name[0] != line["db"]}
        elif "key" in line:
            data[line["db"], line["key"]] = line["value"]
    return {name: value for name, value in data.items() if value is not None}


def values_relay(nodes: Nodes, source: Node, brokers: Brokers, *options: str) -> Relay:
    relay = relay_to(nodes, source, brokers)
    relay.words += ("--values", *options)
    return relay


def test_compaction_loses_nothing_of_the_values(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    steps = [
        [("SET", "flushed", 1), ("SELECT", 1), ("SET", "same", "one"), ("SELECT", 2),
         ("SET", "same", "two"), ("SELECT", 3), ("SET", "same", "three")],
        [("FLUSHDB",), ("SET", "deleted", 1), ("SET", "same", "zero"), ("SET", "", "empty")],
        [("SELECT", 2), ("FLUSHDB",), ("SELECT", 0), ("DEL", "deleted"), ("PUBLISH", "same", 1),
         ("SPUBLISH", "same", 2), ("SET", "banyan-line:db1:same", "lookalike")]]
    expected = {(0, "same"): "zero", (0, ""): "empty", (0, "banyan-line:db1:same"): "lookalike",
                (1, "same"): "one", (3, "same"): "three"}
    source.call("FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('f', function() end)")
    with Brokers() as brokers:
        brokers.create(TOPIC, 2)
        for commands in steps:  # each with a new process
            with values_relay(nodes, source, brokers, "--tombstones") as relay:
                wait_for_delivery(nodes, source, relay)
                with source.client() as client:
                    client.pipeline(commands)
                wait_for_delivery(nodes, source, relay)
        kept = [compacted(brokers.partition(TOPIC, number)) for number in range(2)]
    assert replayed(kept[0]) | replayed(kept[1]) == expected
    assert not any(b"deleted" in text for texts in kept for text in texts)
    assert all(any(b'"library"' in text for text in texts) for texts in kept)


def test_a_topic_that_was_begun_without_subjects_keeps_its_keys(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    with Brokers() as brokers:
        brokers.create(TOPIC)
        with values_relay(nodes, source, brokers) as relay:
            wait_for_delivery(nodes, source, relay)
        (nodes.folder / "position.subjects").unlink()  # earlier versions have no such file
        with values_relay(nodes, source, brokers) as relay, source.client() as client:
            brokers.answer_producers(INVALID_RECORD)
            client.pipeline([("SELECT", 1), ("SET", "key", 1)])
            wait_for_delivery(nodes, source, relay)
            assert "cleanup.policy=compact" in relay.log()
        assert brokers.partition(TOPIC)[-1][0] == b"key"
        with values_relay(nodes, source, brokers, "--tombstones") as relay:
            assert relay.process.wait(20) == 1 and "begin again" in relay.log()
