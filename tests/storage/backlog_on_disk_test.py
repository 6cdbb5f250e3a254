"""repl-backlog-disk-size: the backlog continues on disk."""
import os
import resource

from lib.load import Writer
from lib.memory import MEGABYTE, figure, run_all
from lib.nodes import Node, Nodes, Skip
from lib.wait import wait_until

FAST = {"save": "", "repl_diskless_sync_delay": 0, "enable_debug_command": "yes"}


def assert_same(nodes: Nodes, primary: Node, replica: Node) -> None:
    nodes.wait_in_step(primary, replica, within_s=60)
    assert replica.call("DEBUG", "DIGEST") == primary.call("DEBUG", "DIGEST")


def write_megabytes(node: Node, count: int) -> None:
    run_all(node, [command for number in range(count * 10) for command in
                   (("SELECT", number % 3), ("SET", number % 7, os.urandom(MEGABYTE // 10)),
                    ("INCR", "count"))], at_once=30)


def with_backlog_on_disk(nodes: Nodes, count: int = 1) -> list[Node]:
    started = [nodes.banyan(repl_backlog_disk_size="40mb", **FAST) for _ in range(count)]
    if figure(started[0], "dir_disk_size") == 0:
        raise Skip("the folder of the test is not on a disk")
    return started


def test_a_replica_that_was_away_resumes_from_the_disk(nodes: Nodes):
    primary, replica = with_backlog_on_disk(nodes, 2)
    cutter = nodes.cutter(primary)
    replica.follow(cutter)
    for megabytes, full_syncs in ((30, 1), (30, 1), (60, 2)):
        cutter.refuse()
        cutter.cut()
        write_megabytes(primary, megabytes)
        wait_until(lambda: figure(primary, "used_memory") < 15 * MEGABYTE, "the log is on disk")
        assert figure(primary, "repl_backlog_histlen") <= 42 * MEGABYTE
        with Writer(primary):
            cutter.refuse(False)
            replica.wait_link_up()
        assert_same(nodes, primary, replica)
        assert figure(primary, "sync_full") == full_syncs
    primary.call("CONFIG", "SET", "repl-backlog-disk-size", 0)
    wait_until(lambda: figure(primary, "transit_disk_bytes") == 0, "the disk is free")


def test_a_promoted_replica_serves_the_others_from_its_disk(nodes: Nodes):
    primary, heir, late = with_backlog_on_disk(nodes, 3)
    cutter = nodes.cutter(primary)
    heir.follow(primary)
    late.follow(cutter)
    cutter.refuse()
    cutter.cut()
    write_megabytes(primary, 20)
    nodes.wait_in_step(primary, heir)
    primary.kill()
    heir.call("REPLICAOF", "NO", "ONE")
    late.follow(heir)
    assert_same(nodes, heir, late)
    assert (figure(heir, "sync_full"), figure(heir, "sync_partial_ok")) == (0, 1)


def test_the_backlog_gives_up_a_disk_that_fails(nodes: Nodes):
    primary, replica = with_backlog_on_disk(nodes, 2)
    replica.follow(primary)
    resource.prlimit(primary.pid, resource.RLIMIT_FSIZE, (MEGABYTE, MEGABYTE))
    write_megabytes(primary, 30)
    assert_same(nodes, primary, replica)
    wait_until(lambda: figure(primary, "used_memory") < 15 * MEGABYTE, "memory is free")
    assert "cannot be buffered on disk" in primary.log() and figure(primary, "sync_full") == 1
