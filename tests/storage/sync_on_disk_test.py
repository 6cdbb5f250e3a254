"""The writes that a replica needs after its snapshot go to disk if they exceed its output limit."""
import os
import resource

from lib.fake import fake_replica
from lib.load import Writer
from lib.memory import figure
from lib.nodes import Node, Nodes, Skip
from lib.wait import wait_until
from replication.resync_test import FAST, assert_same, syncs


def with_small_limit(nodes: Nodes) -> Node:
    primary = nodes.banyan(client_output_buffer_limit=["replica", "2mb", "1mb", "1"],
                           repl_backlog_size="1mb", **FAST)
    if figure(primary, "dir_disk_size") == 0:
        raise Skip("the folder of the test is not on a disk")
    return primary


def test_a_sync_does_not_start_over_though_more_is_written_meanwhile_than_the_limit(nodes: Nodes):
    primary = with_small_limit(nodes)
    replica = nodes.banyan(key_load_delay=2000, **FAST)  # forty seconds for all keys
    primary.populate(20_000)
    with Writer(primary, value_bytes=10_000, every_s=0.002):
        replica.call("REPLICAOF", primary.host, primary.port)
        wait_until(lambda: "are buffered on disk" in primary.log(), "the limit is exceeded", 30)
        replica.call("CONFIG", "SET", "key-load-delay", 100)
        replica.wait_link_up()
    assert syncs(primary) == (1, 0)
    assert not list(primary.folder.glob("temp-*"))
    assert_same(nodes, primary, replica)


def stalled_sync(nodes: Nodes) -> Node:
    """A primary with a replica that asks for a snapshot and never acknowledges it."""
    primary = with_small_limit(nodes)
    replica = fake_replica(primary.port)
    primary.clients.append(replica)
    replica.read_line()
    return primary


def write_megabytes(primary: Node, count: int) -> None:
    with primary.client() as client:
        for _ in range(count):
            client.call("SET", "k", b"x" * 2**20)


def test_the_writes_for_a_replica_go_to_the_disk_as_fast_as_it_takes_them(nodes: Nodes):
    primary = stalled_sync(nodes)
    primary.call("DEBUG", "PAUSE-CRON", 1)  # no tick begins a write, only the end of the one before
    write_megabytes(primary, 30)
    wait_until(lambda: int(primary.info("memory")["used_memory"]) < 20 * 2**20, "memory is free")


def test_a_sync_ends_when_the_disk_refuses_the_writes_for_it(nodes: Nodes):
    primary = stalled_sync(nodes)
    resource.prlimit(primary.pid, resource.RLIMIT_FSIZE, (2**20, 2**20))
    write_megabytes(primary, 10)
    wait_until(lambda: primary.info("replication")["connected_slaves"] == "0", "the link ends")
    assert "cannot be buffered on disk" in primary.log()
    replica = nodes.banyan(**FAST)
    replica.follow(primary)
    assert_same(nodes, primary, replica)


def test_a_sync_ends_when_the_disk_is_too_slow_for_the_writes_for_it(nodes: Nodes):
    primary = stalled_sync(nodes)
    os.mkfifo(primary.folder / f"temp-spool-{primary.pid}-1")  # a write to it never ends
    write_megabytes(primary, 270)
    wait_until(lambda: primary.info("replication")["connected_slaves"] == "0", "the link ends")
    assert "exceed client-output-buffer-limit" in primary.log()
