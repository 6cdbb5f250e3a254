"""On a small disk, the next snapshot comes first."""
import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from lib.fake import fake_replica
from lib.memory import MEGABYTE, figure, run_all
from lib.nodes import Node, Nodes, Skip
from lib.own_disk import DETACH, libc, mount_small_disk
from lib.wait import wait_until

CACHE = {"maxmemory_auto": "yes", "memory_budget": "110mb", "maxmemory_policy": "allkeys-lru",
         "save": "3600 1"}


@contextmanager
def small_disk(nodes: Nodes, megabytes: int) -> Iterator[Path]:
    folder = nodes.folder / "disk"
    if not mount_small_disk(folder, megabytes * MEGABYTE):
        raise Skip("cannot mount a file system")
    try:
        yield folder
    finally:
        libc.umount2(bytes(folder), DETACH)


def write(node: Node, megabytes: int) -> None:
    run_all(node, [("SET", number, os.urandom(8000)) for number in range(megabytes * 128)])


def write_compressible(node: Node, megabytes: int) -> None:
    run_all(node, [("SET", number, bytes(8000)) for number in range(megabytes * 128)])


def saves(node: Node, command: str = "BGSAVE", kind: str = "rdb_bgsave",
          status: str = "rdb_last_bgsave_status") -> bool:
    node.call(command)
    wait_until(lambda: node.info()[kind + "_in_progress"] == "0", "it has ended", 60)
    return node.info()[status] == "ok"


def leave_free(disk: Path, megabytes: int) -> None:
    with (disk / "others").open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(disk).free - megabytes * MEGABYTE)


def test_the_backlog_leaves_room_for_snapshots(nodes: Nodes):
    with small_disk(nodes, 100) as disk:
        node = nodes.banyan(dir=disk, save="3600 1", repl_backlog_disk_size="1gb")
        nodes.banyan(save="").follow(node)
        for _ in range(6):
            write(node, 20)
            assert saves(node)
        assert figure(node, "repl_backlog_disk_bytes") > 25 * MEGABYTE
        assert "to leave room for the next snapshot" in node.log()
        assert figure(node, "sync_full") == 1


def test_the_backlog_gives_way_to_a_growing_append_only_file(nodes: Nodes):
    with small_disk(nodes, 160) as disk:
        node = nodes.banyan(dir=disk, save="", appendonly="yes", auto_aof_rewrite_percentage=0,
                            repl_backlog_disk_size="1gb")
        for _ in range(5):
            write(node, 20)
            wait_until(lambda: shutil.disk_usage(disk).free > 22 * MEGABYTE, "there is room", 30)
        assert saves(node, "BGREWRITEAOF", "aof_rewrite", "aof_last_bgrewrite_status")


def test_a_stalled_replica_gives_way_to_a_snapshot(nodes: Nodes):
    with small_disk(nodes, 100) as disk:
        node = nodes.banyan(dir=disk, save="", repl_diskless_sync_delay=0,
                            client_output_buffer_limit=["replica", "2mb", "0", "0"])
        with fake_replica(node.port) as replica:
            replica.read_line()
            for _ in range(3):
                write(node, 28)
            assert figure(node, "connected_slaves") == 1
            wait_until(lambda: saves(node), "a snapshot has room", 30)
        assert "take the room on disk that a snapshot lacks" in node.log()


def test_the_derived_limit_counts_free_room_and_the_own_files(nodes: Nodes):
    with small_disk(nodes, 400) as disk:
        leave_free(disk, 88)
        node = nodes.banyan(dir=disk, **CACHE)
        limit = figure(node, "maxmemory")
        assert 39 * MEGABYTE <= limit <= 40 * MEGABYTE
        write(node, 50)
        assert saves(node) and saves(node)
        assert limit - MEGABYTE < figure(node.restart(), "maxmemory") < limit + 6 * MEGABYTE
        (disk / "others").unlink()
        wait_until(lambda: figure(node, "maxmemory") > 55 * MEGABYTE, "the limit rises", 30)


def test_a_disk_that_others_fill_costs_keys_only_when_a_snapshot_fails(nodes: Nodes):
    with small_disk(nodes, 400) as disk:
        node = nodes.banyan(dir=disk, **CACHE)
        write(node, 48)
        leave_free(disk, 40)
        wait_until(lambda: figure(node, "maxmemory") < 55 * MEGABYTE, "the cache stops growing", 30)
        assert node.call("DBSIZE") > 47 * 128
        assert not saves(node)
        wait_until(lambda: node.info()["rdb_last_bgsave_status"] == "ok", "it saves again", 60)
        assert node.call("SET", "a", 1) == "OK" and figure(node, "maxmemory") < 30 * MEGABYTE


def test_a_store_with_small_snapshots_keeps_its_limit_on_a_full_disk(nodes: Nodes):
    with small_disk(nodes, 400) as disk:
        node = nodes.banyan(dir=disk, **CACHE | {"maxmemory_policy": "noeviction"})
        write_compressible(node, 45)
        assert saves(node)
        leave_free(disk, 40)
        assert figure(node.restart(), "maxmemory") > 55 * MEGABYTE
        write_compressible(node, 50)
        assert saves(node) and node.call("DBSIZE") == 50 * 128


def test_a_restart_on_a_disk_that_others_have_filled_costs_no_keys(nodes: Nodes):
    with small_disk(nodes, 400) as disk:
        node = nodes.banyan(dir=disk, **CACHE)
        write(node, 48)
        assert saves(node)
        leave_free(disk, 20)
        node.kill()
        node.start()
        assert 48 * MEGABYTE < figure(node, "maxmemory") < 55 * MEGABYTE
        assert node.call("SET", "a", 1) == "OK" and node.call("DBSIZE") > 47 * 128
        (disk / "others").unlink()


def test_a_server_without_files_needs_room_only_once_it_replicates(nodes: Nodes):
    with small_disk(nodes, 400) as disk:
        leave_free(disk, 20)
        node = nodes.banyan(dir=disk, **CACHE | {"save": ""}, repl_diskless_sync_delay=0)
        write(node, 40)
        assert figure(node, "maxmemory") > 55 * MEGABYTE
        nodes.banyan(save="").follow(node)
        wait_until(lambda: figure(node, "maxmemory") < 50 * MEGABYTE, "it stops growing", 30)
        assert node.call("DBSIZE") > 39 * 128


def test_small_snapshots_leave_the_backlog_its_room_until_they_grow(nodes: Nodes):
    with small_disk(nodes, 60) as disk:
        node = nodes.banyan(dir=disk, save="3600 1", repl_backlog_disk_size="30mb",
                            repl_diskless_sync_delay=0)
        write_compressible(node, 45)
        nodes.banyan(save="").follow(node)
        assert saves(node)

        def grows_large() -> bool:
            write(node, 1)
            return figure(node, "repl_backlog_disk_bytes") > 25 * MEGABYTE

        # The backlog gets its room only at the tick after the snapshot, so the writes go on.
        wait_until(grows_large, "it is kept", 30)
        write(node, 45)
        wait_until(lambda: saves(node), "the backlog gives way", 30)


for each in [test for name, test in list(globals().items()) if name.startswith("test_")]:
    each.limit_s = 180
