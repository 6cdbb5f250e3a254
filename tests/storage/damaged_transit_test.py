"""Data in transit are checked when they come back from the disk."""
import os
from contextlib import suppress
from pathlib import Path

from lib import cluster
from lib.memory import MEGABYTE, figure, run_all
from lib.nodes import Node, Nodes
from lib.wait import wait_until
from storage.backlog_on_disk_test import with_backlog_on_disk
from storage.budget_test import (PLAIN, assert_same, confine, last_move, move_slot, stall_sync,
                                 strangers, write)

REASON = "a temporary file in 'dir' is damaged"


def damage(node: Node) -> None:
    """Puts zeros into the middle of each temporary file, as a failed write-back does."""
    wait_until(lambda: figure(node, "transit_disk_bytes") > 8 * MEGABYTE, "data are on disk", 60)
    for link in Path(f"/proc/{node.pid}/fd").iterdir():
        with suppress(FileNotFoundError):
            if "temp-spool" in os.readlink(link):
                with link.open("r+b") as file:
                    if size := file.seek(0, os.SEEK_END):
                        file.seek(size // 2)
                        file.write(bytes(4096))


def test_a_damaged_backlog_is_offered_once(nodes: Nodes):
    primary, replica = with_backlog_on_disk(nodes, 2)
    cutter = nodes.cutter(primary)
    replica.follow(cutter)
    cutter.refuse()
    cutter.cut()
    run_all(primary, [("SET", number, os.urandom(MEGABYTE)) for number in range(30)])
    damage(primary)
    cutter.refuse(False)
    assert_same(nodes, primary, replica)
    assert (figure(primary, "sync_partial_ok"), figure(primary, "sync_full")) == (1, 2)
    assert primary.log().count(REASON) == 1


def test_a_replica_keeps_its_data_if_the_stored_snapshot_is_damaged(nodes: Nodes):
    primary, replica, _ = strangers(nodes)
    primary.call("CONFIG", "SET", "rdb-key-save-delay", 500)
    replica.call("REPLICAOF", primary.host, primary.port)
    damage(replica)
    primary.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    assert_same(nodes, primary, replica)
    before, found, after = replica.log().partition(REASON)
    assert found and "old data are freed" not in before and "old data are freed" in after


def test_a_sync_starts_over_if_the_data_kept_for_it_are_damaged(nodes: Nodes):
    primary, replica = nodes.banyan(**PLAIN), nodes.banyan(**PLAIN)
    write(primary)
    confine(primary)
    stall_sync(primary, replica)
    write(primary)
    damage(primary)
    replica.call("CONFIG", "SET", "key-load-delay", 0)
    assert_same(nodes, primary, replica)
    assert figure(primary, "sync_full") == 2 and primary.log().count(REASON) == 1


def test_a_slot_move_fails_if_its_writes_are_damaged(nodes: Nodes):
    (source, target), _ = cluster.make_cluster(nodes, 2, 0, cluster_node_timeout=60_000, **PLAIN)
    write(source, tag="{b}")
    run_all(source, [("SET", f"{{c}}{number}", 1) for number in range(20_000)])
    confine(source)
    source.call("CONFIG", "SET", "rdb-key-save-delay", 10_000)
    move_slot(source, target, "bc")
    write(source, tag="{b}")
    digest = source.call("DEBUG", "DIGEST")
    damage(source)
    source.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    wait_until(lambda: last_move(source)[b"state"] == b"failed", "the move has ended", 90)
    assert REASON in last_move(source)[b"message"].decode()
    assert source.call("DEBUG", "DIGEST") == digest


for each in [test for name, test in list(globals().items()) if name.startswith("test_")]:
    each.limit_s = 180
