"""A declared restore replaces the data of a server, and of its group in every mode."""
import shutil
import time

from lib.cluster import make_cluster
from lib.dropped import wait_saved
from lib.nodes import Node, Nodes, server_path
from lib.wait import wait_until
from quorum.quorum_test import Group as Voters
from sentinel.lease_test import SWITCH, Group
from sentinel.slow_load_test import wait_stored
from storage.replay_test import finish_loading, launch_slowly, write_keys

SNAPSHOTS = {"save": ["3600", "1"], "repl-diskless-sync-delay": 0}
DURABLE = {"appendonly": "yes", "appendfsync": "always", "repl-diskless-sync-delay": 0}
KEY = "{b}prices"


def back_up_and_spoil(node: Node) -> bytes:
    write_keys(node, "{b}", 300)
    node.call("SET", KEY, "good")
    wait_until(lambda: node.call("SAVE"), "there is a backup", 30)
    backup = (node.folder / "dump.rdb").read_bytes()
    node.call("SET", KEY, "spoilt")
    return backup


def restore(node: Node, backup: bytes, declaration: str = "") -> None:
    (node.folder / "dump.rdb").write_bytes(backup)
    (node.folder / "dump.rdb.restore").write_text(declaration)


def wait_restored(*servers: Node) -> None:
    wait_until(lambda: all(node.call("GET", KEY) == b"good" for node in servers),
               "all servers have the restored data", SWITCH)
    wait_until(lambda: not any(list(node.folder.glob("*.restor*")) for node in servers),
               "the restore has ended")


def test_a_declared_snapshot_wins_once(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    backup = back_up_and_spoil(node)
    node.kill()
    restore(node, backup)
    launch_slowly(node)
    for starts in (1, 2, 3):
        node.kill()
        wait_restored(node.start())
        assert node.call("INCR", "starts") == starts
    assert len(list(node.folder.glob("appendonlydir.kept-*"))) == 1


def test_a_declaration_that_cannot_be_obeyed_stops_the_start(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    node.call("SET", KEY, "good")
    node.stop()
    (node.folder / "dump.rdb.restore").touch()
    assert "there are no data in" in node.start_in_vain()[-1]
    (node.folder / "appendonlydir.restore").touch()
    assert "Remove one of them" in node.start_in_vain()[-1]
    (node.folder / "dump.rdb.restore").unlink()
    wait_restored(node.start())


def test_a_declaration_lapses_when_another_server_has_used_the_directory(nodes: Nodes):
    backup, declared_ms = back_up_and_spoil(nodes.banyan()), int(time.time() * 1000) - 1
    node = nodes.redis(appendonly="yes")
    node.call("SET", KEY, "spoilt")
    node.stop()
    restore(node, backup, f"{declared_ms}\n")
    node.program = str(server_path())
    assert node.start().call("GET", KEY) == b"spoilt"
    assert "dump.rdb.restore is ignored" in node.log()


def test_a_sentinel_group_is_restored_although_its_primary_crashes_meanwhile(nodes: Nodes):
    group = Group(nodes, down_ms=60000, **SNAPSHOTS)
    primary, *replicas = group.data
    backup = back_up_and_spoil(primary)
    nodes.wait_in_step(*group.data)
    wait_stored(primary, *replicas)
    for node in [*group.sentinels, *replicas]:
        node.stop()
    primary.kill()
    restore(primary, backup)
    primary.start().kill()
    for node in group.data:
        node.start()
    for node in group.sentinels:
        node.start("--sentinel")
    wait_restored(*group.data)
    assert group.wait_whole() == 0
    wait_saved(replicas[0], "spoilt")


def test_the_fresh_snapshot_of_another_server_restores_a_group_after_a_shutdown(nodes: Nodes):
    group = Group(nodes, down_ms=60000, **SNAPSHOTS)
    primary, *replicas = group.data
    for node in [*group.sentinels, *replicas, primary]:
        node.stop()
    (primary.folder / "dump.rdb").write_bytes(back_up_and_spoil(nodes.banyan()))
    launch_slowly(primary)
    for node in replicas:
        node.start()
    for node in group.sentinels:
        node.start("--sentinel")
    finish_loading(primary)
    wait_restored(*group.data)
    assert group.wait_whole() == 0


def test_a_shard_is_restored(nodes: Nodes):
    (primary, *_), (replica, *_) = make_cluster(nodes, cluster_node_timeout=15000, **DURABLE)
    source = nodes.banyan()
    source.call("SET", "{a}foreign", 1)
    backup = back_up_and_spoil(source)
    primary.call("SET", KEY, "spoilt")
    nodes.wait_in_step(primary, replica)
    replica.stop()
    primary.kill()
    restore(primary, backup)
    primary.start()
    replica.start().wait_link_up()
    wait_restored(primary)
    assert replica.client().pipeline([("READONLY",), ("GET", KEY)])[1] == b"good"
    wait_saved(primary, "{a}foreign")
    wait_until(lambda: primary.call("KEYS", "{a}*") == [], "the other shard's key is gone", 30)
    assert b"-<-" not in primary.call("CLUSTER", "NODES")


def spoilt_voters(nodes: Nodes) -> tuple[Voters, bytes]:
    group = Voters(nodes, **DURABLE)
    backup = back_up_and_spoil(group.wait_leader())
    group.wait_complete()
    return group, backup


def test_voters_wait_for_the_one_that_loads_a_restore(nodes: Nodes):
    group, backup = spoilt_voters(nodes)
    *others, chosen = group.nodes
    for node in group.nodes:
        node.kill()
    restore(chosen, backup)
    launch_slowly(chosen)
    for node in others:
        node.start()
        wait_until(lambda: "is restoring a backup" in node.log(), "the voter waits", 30)
    finish_loading(chosen)
    assert group.wait_leader(SWITCH) is chosen
    wait_restored(*group.nodes)
    chosen.call("SET", "since", 1)
    for node in group.nodes:
        node.kill()
    for node in group.nodes:
        node.launch()
    wait_until(lambda: group.wait_leader(SWITCH).call("MGET", KEY, "since") == [b"good", b"1"],
               "the data outlast a restart", SWITCH)


def test_several_restored_voters_beat_an_empty_one(nodes: Nodes):
    group, backup = spoilt_voters(nodes)
    for node in group.nodes:
        node.kill()
        shutil.rmtree(node.folder / "appendonlydir")
        (node.folder / "dump.rdb").unlink(missing_ok=True)
    for node in group.nodes[1:]:
        restore(node, backup)
    for node in group.nodes:
        node.launch()
    wait_restored(*group.nodes)


def test_a_restored_voter_only_catches_up_with_a_running_group(nodes: Nodes):
    group, backup = spoilt_voters(nodes)
    voter = group.nodes[2]
    voter.kill()
    restore(voter, backup)
    voter.start().wait_link_up()
    assert [node.call("GET", KEY) for node in group.nodes] == [b"spoilt"] * 3
    assert "The restore has no effect on the group" in voter.log()
    assert not list(voter.folder.glob("*.restor*"))


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 120
