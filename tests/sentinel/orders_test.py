"""What an operator orders holds for the whole group."""
import shutil

from lib.dropped import wait_saved
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.wait import wait_until
from sentinel.lease_test import SWITCH, Group
from sentinel.return_test import NO_LEASES, PATIENT, fill, wait_watched

SAVES = {"save": ["3600", "1"], "repl-diskless-sync-delay": 0}


def wait_everywhere(group: Group, key: str, value: bytes) -> None:
    wait_until(lambda: all(node.call("GET", key) == value for node in group.data),
               f"all servers have {key}", SWITCH)


def test_a_restored_backup_replaces_the_data_of_the_replicas(nodes: Nodes):
    group = Group(nodes, down_ms=60000, lines=PATIENT, **NO_LEASES, **SAVES)
    primary = group.data[0]
    primary.call("SET", "prices", "good")
    wait_until(lambda: primary.call("SAVE") == "OK", "there is a backup")
    backup = shutil.copy2(primary.folder / "dump.rdb", nodes.folder / "backup.rdb")
    primary.call("SET", "prices", "spoilt")
    nodes.wait_in_step(*group.data)
    for node in [*group.sentinels, *reversed(group.data)]:
        node.stop()
    shutil.copy2(backup, primary.folder / "dump.rdb")
    for node in group.data:
        node.start()
    for node in group.sentinels:
        node.start("--sentinel")
    wait_everywhere(group, "prices", b"good")
    assert group.wait_whole() == 0
    wait_saved(group.data[1], "spoilt")


def test_a_sentinel_obeys_shutdown(nodes: Nodes):
    sentinel = Group(nodes).sentinels[0]
    sentinel.client().send("SHUTDOWN")
    assert sentinel.process.wait(20) == 0


def test_a_saved_snapshot_becomes_the_data_of_the_group_as_the_manual_says(nodes: Nodes):
    group = Group(nodes, down_ms=60000, lines=PATIENT, **NO_LEASES, **{"replica-priority": 0})
    fill(nodes, group, "key")
    wait_watched(*group.data)
    primary = group.data[0]
    primary.kill()
    primary.start()
    saved = wait_saved(group.data[1], "key99")
    primary.call("SET", "since", 1)
    donor = Node(server_path(), nodes.folder / "donor", {}, free_port())
    nodes.nodes.append(donor)
    shutil.copy(saved, donor.folder / "dump.rdb")
    primary.follow(donor.start())
    primary.call("REPLICAOF", "NO", "ONE")
    wait_everywhere(group, "key99", b"99")
    assert group.wait_whole() == 0
    wait_saved(primary, "since")


def test_a_backup_with_its_old_date_is_loaded_in_place_of_the_append_only_file(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", save=["3600", "1"])
    node.call("SET", "k", "good")
    node.call("SAVE")
    backup = shutil.copy2(node.folder / "dump.rdb", nodes.folder / "backup.rdb")
    saved_ms = node.call("TIME")
    wait_until(lambda: node.call("TIME")[0] != saved_ms[0], "the backup is old")
    node.call("SET", "k", "spoilt")
    node.stop()
    shutil.copy2(backup, node.folder / "dump.rdb")
    node.start("--appendonly", "no")
    assert node.call("GET", "k") == b"good"
    assert list(node.folder.glob("appendonlydir.kept-*"))


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 120
