"""A replica, or an append-only file, with a write that the server cannot apply."""
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from lib.aof import wait_rewritten
from lib.fake import FakePrimary, Talk
from lib.nodes import Node, Nodes
from lib.ports import free_port
from lib.prometheus import fetch
from lib.resp import encode
from lib.wait import wait_until
from programs.doctor_test import banyan

BEFORE, AFTER = encode("SET", "before", 1), encode("SET", "after", 1)
FAILING = [("LATERSET", "k", "v"), ("SET", "k", "v", "LATEROPTION"), ("LPUSH", "before", "x"),
           ("RESTORE", "k", 0, "no payload")]


def snapshot_of(node: Node) -> bytes:
    node.call("SAVE")
    data = (node.folder / "dump.rdb").read_bytes()
    return b"+FULLRESYNC %s 0\r\n$%d\r\n%s" % (b"a" * 40, len(data), data)


def check_stops_counting_as_a_copy(nodes: Nodes, stream: bytes, name: str) -> None:
    port, mended, acknowledged, asked = free_port(), threading.Event(), [0], []
    replica = nodes.banyan(metrics_port=port)
    snapshot = snapshot_of(replica)

    def primary(talk: Talk, number: int) -> None:
        asked.append(talk.until_psync()[1:3])
        if number == 1:
            mended.wait(30)
        talk.send(snapshot + (AFTER if number else
                              BEFORE + stream + AFTER + encode("REPLCONF", "GETACK", "*")))
        while True:
            if (words := talk.command())[1:2] == [b"ACK"] and number == 0:
                acknowledged.append(int(words[2]))

    with FakePrimary(primary, 2) as fake:
        replica.call("REPLICAOF", "127.0.0.1", fake.port)
        wait_until(lambda: len(asked) == 2, "the replica connects again")
        state = replica.info("replication")
        assert name in state["replica_failed_write"] and state["slave_priority"] == "0", state
        assert max(acknowledged) <= len(BEFORE) and asked[1] == [b"?", b"-1"]
        assert fetch(port, "/health").status == fetch(port, "/health/reads").status == 503
        assert name in banyan("doctor", replica.address, status=None)
        mended.set()
        wait_until(lambda: replica.call("GET", "after") == b"1"
                   and replica.info("replication")["master_link_status"] == "up", "a new copy")
        state = replica.info("replication")
        assert "replica_failed_write" not in state and state["slave_priority"] == "100", state


def test_a_replica_stops_counting_as_a_copy_until_it_has_a_new_one(nodes: Nodes):
    for words in FAILING:
        check_stops_counting_as_a_copy(nodes, encode(*words), words[0])


def test_so_it_does_when_the_write_is_in_a_transaction(nodes: Nodes):
    for words in FAILING[:3]:
        block = encode("MULTI") + encode("SET", "k2", 1) + encode(*words) + encode("EXEC")
        check_stops_counting_as_a_copy(nodes, block, words[0])


@contextmanager
def failing_transaction(replica: Node, words: tuple) -> Iterator[None]:
    """The replica has saved a copy. After the body, it meets a transaction that ends in `words`."""
    snapshot, ready = snapshot_of(replica), threading.Event()

    def primary(talk: Talk, _: int) -> None:
        talk.until_psync()
        talk.send(snapshot + BEFORE)
        ready.wait(60)
        talk.send(encode("MULTI") + encode("SET", "half", 1) + encode(*words) + encode("EXEC"))
        talk.wait_closed()

    with FakePrimary(primary, 1) as fake:
        replica.follow(fake)
        wait_until(lambda: replica.call("GET", "before") == b"1", "the first write arrives")
        wait_until(lambda: replica.client().pipeline([("SAVE",)]) == ["OK"], "the copy is saved")
        yield
        ready.set()
        wait_until(lambda: "replica_failed_write" in replica.info("replication"), "the write fails")


def test_a_transaction_with_an_unreadable_payload_is_not_begun(nodes: Nodes):
    for name in ("RESTORE", "RESTORE-ASKING"):
        replica = nodes.banyan()
        with failing_transaction(replica, (name, "k", 0, "no payload")):
            pass
        assert replica.call("MGET", "before", "half") == [b"1", None]
        assert replica.call("SAVE") == "OK"


def test_half_a_transaction_is_never_saved(nodes: Nodes):
    for appendonly in ("no", "yes"):
        replica = nodes.banyan(save="900 1", appendonly=appendonly)
        with failing_transaction(replica, FAILING[1]):
            wait_rewritten(replica)
        for command in ("SAVE", "BGSAVE"):
            assert "part of a transaction" in replica.error_of(command)
        refusals = replica.log().count("part of a transaction")
        replica.client().pipeline([("BGREWRITEAOF",)])
        wait_until(lambda: replica.log().count("part of a transaction") > refusals, "no rewrite")
        assert replica.stop() == 0
        assert replica.start().call("MGET", "before", "half") == [b"1", None]


def test_half_a_transaction_is_not_passed_on_and_a_new_copy_is_saved(nodes: Nodes):
    replica, last = nodes.banyan(appendonly="yes", repl_diskless_sync_delay=1000), nodes.banyan()
    with failing_transaction(replica, FAILING[1]):
        last.call("REPLICAOF", replica.host, replica.port)
        wait_until(lambda: "wait_bgsave" in replica.info("replication").get("slave0", ""),
                   "its own replica waits for a snapshot")
    wait_until(lambda: "slave0" not in replica.info("replication"), "that replica is sent away")
    primary = nodes.banyan()
    primary.call("SET", "new", 1)
    replica.follow(primary)
    wait_rewritten(replica)
    replica.kill()
    assert replica.start().call("MGET", "new", "half") == [b"1", None]


def test_what_changes_no_data_is_passed_over_and_so_is_all_if_the_operator_says_so(nodes: Nodes):
    harmless = encode("CLUSTER", "SYNCSLOTS", "CONF", "ASM-TASK", "x") + encode("GET")
    for behavior, stream in (("ignore", harmless), ("skip", encode(*FAILING[0]))):
        replica = nodes.banyan(propagation_error_behavior=behavior)
        snapshot = snapshot_of(replica)

        def primary(talk: Talk, _: int) -> None:
            talk.until_psync()
            talk.send(snapshot + stream + AFTER)
            talk.wait_closed()

        with FakePrimary(primary, 1) as fake:
            replica.follow(fake)
            wait_until(lambda: replica.call("GET", "after") == b"1", "the stream goes on")
            assert "replica_failed_write" not in replica.info("replication")


def test_an_append_only_file_with_such_a_write_stops_the_start(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    node.stop()
    file = next(node.folder.glob("appendonlydir/*.incr.aof"))
    for words in FAILING:
        file.write_bytes(BEFORE + encode(*words) + AFTER)
        assert words[0] in " ".join(node.start_in_vain())
        assert file.read_bytes().endswith(AFTER)
    node.start("--propagation-error-behavior", "skip")
    assert node.call("MGET", "before", "after") == [b"1", b"1"]
