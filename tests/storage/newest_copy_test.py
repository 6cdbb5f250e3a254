"""Two copies of the data, the append-only file and the snapshot: a start loads the newer one, and
loses neither."""
import os
from pathlib import Path

from lib.nodes import Node, Nodes

SETTINGS = {"save": ["3600", "1"]}


def kept(node: Node) -> list[str]:
    return sorted(path.name.split("-")[0] for path in Path(node.folder).glob("*.kept-*"))


def start_with(node: Node, appendonly: str) -> Node:
    node.settings["appendonly"] = appendonly
    return node.start()


def test_a_snapshot_of_while_the_file_was_off_wins(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", **SETTINGS)
    node.call("SET", "before", 1)
    node.call("CONFIG", "SET", "appendonly", "no")
    node.call("SET", "since", 2)
    node.call("DEL", "before")
    node.stop()
    for _ in range(2):  # and then from the new append-only file
        start_with(node, "yes")
        assert node.call("MGET", "before", "since") == [None, b"2"]
        node.kill()
    assert kept(node) == ["appendonlydir.kept"]


def test_a_start_without_the_file_and_one_with_it_follow_each_other(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", **SETTINGS)
    for turn in range(4):
        assert node.call("INCR", "turns") == turn + 1
        if turn % 2 == 0:
            node.kill()  # the append-only file alone has it
        else:
            node.stop()  # the snapshot alone has it
        start_with(node, "no" if turn % 2 == 0 else "yes")
    assert node.call("GET", "turns") == b"4"


def test_a_snapshot_older_than_the_file_is_not_loaded_and_not_lost(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", **SETTINGS)
    node.call("SET", "a", 1)
    node.call("SAVE")
    node.call("SET", "b", 2)
    node.kill()
    start_with(node, "no")
    assert node.call("MGET", "a", "b") == [b"1", b"2"]
    assert kept(node) == ["dump.rdb.kept"]
    assert "although appendonly is no" in node.log()
    node.call("SET", "c", 3)
    node.stop()
    assert node.start().call("GET", "c") == b"3", "the new snapshot is newer than the file"


def test_without_save_points_each_start_chooses_the_same(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", save="")
    node.call("SET", "a", 1)
    node.call("SAVE")
    node.call("SET", "a", 2)
    for _ in range(3):
        node.kill()
        start_with(node, "no")
        assert node.call("GET", "a") == b"2" and kept(node) == []


def test_copies_that_are_kept_in_the_same_second_have_names_of_their_own(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", **SETTINGS)
    for turn in range(3):
        node.call("CONFIG", "SET", "appendonly", "no")
        node.call("SET", "turn", turn)
        node.stop()
        start_with(node, "yes")
        assert node.call("GET", "turn") == str(turn).encode()
    assert kept(node) == ["appendonlydir.kept"] * 3


def test_a_restored_backup_is_loaded_though_the_file_is_newer(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", **SETTINGS)
    node.call("SET", "a", 1)
    node.call("SAVE")
    backup = (node.folder / "dump.rdb").read_bytes()
    node.call("SET", "a", 2)
    node.kill()
    (node.folder / "dump.rdb").write_bytes(backup)
    start_with(node, "no")
    assert node.call("GET", "a") == b"1"


def test_of_the_files_of_redis_the_newer_one_is_loaded(nodes: Nodes):
    for newer in ("snapshot", "append-only file"):
        # With everysec, Redis replies before it writes while its disk is busy.
        redis = nodes.redis(appendonly="yes", appendfsync="always", **SETTINGS)
        node = nodes.banyan(**SETTINGS)
        node.stop()
        redis.call("SET", "before", 1)
        if newer == "snapshot":
            redis.call("CONFIG", "SET", "appendonly", "no")
            redis.call("SET", "since", 2)
            redis.stop()
        else:
            redis.call("SAVE")
            redis.call("SET", "since", 2)
            redis.kill()
        for path in redis.folder.glob("**/*.*"):
            if path.is_file() and path.name != "server.log":
                target = node.folder / path.relative_to(redis.folder)
                target.parent.mkdir(exist_ok=True)
                target.write_bytes(path.read_bytes())
                # Far enough apart for times that are told in seconds.
                age_s = 10 if ("aof" in path.name) == (newer == "snapshot") else 0
                time_s = path.stat().st_mtime - age_s
                os.utime(target, (time_s, time_s))
        if newer == "append-only file":
            later = node.folder / "appendonlydir"
            for path in later.iterdir():
                os.utime(path, (path.stat().st_mtime + 5,) * 2)
        for appendonly in ("yes", "no"):
            start_with(node, appendonly)
            assert node.call("MGET", "before", "since") == [b"1", b"2"], (newer, appendonly)
            node.stop()


def with_a_later_snapshot(nodes: Nodes) -> tuple[Node, Path, int]:
    """A node, its increment, and the size of that before a write which the snapshot has too."""
    node = nodes.banyan(appendonly="yes", **SETTINGS)
    node.call("SET", "early", 1)
    increment = next((node.folder / "appendonlydir").glob("*.incr.aof"))
    size = increment.stat().st_size
    node.call("SET", "late", 1)
    node.call("SAVE")
    return node, increment, size


def test_the_snapshot_wins_if_a_power_cut_took_the_end_of_the_file(nodes: Nodes):
    node, increment, size = with_a_later_snapshot(nodes)
    node.kill()
    os.truncate(increment, size + 10)
    for starts in (1, 2):
        assert node.start().call("MGET", "early", "late") == [b"1", b"1"]
        assert node.call("INCR", "starts") == starts
        node.kill()


def test_a_file_that_a_person_has_shortened_after_a_shutdown_is_loaded(nodes: Nodes):
    node, increment, size = with_a_later_snapshot(nodes)
    node.stop()
    os.truncate(increment, size)
    for _ in range(2):
        assert node.start().call("MGET", "early", "late") == [b"1", None]
        node.kill()
    assert kept(node) == ["dump.rdb.kept"]
