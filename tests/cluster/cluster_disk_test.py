"""What the disks of cluster nodes keep when slots move or data are replaced."""
import subprocess
import time

from cluster.slot_migration_test import move
from lib.cluster import is_empty, join, make_cluster, my_id, slot_of, wait_agreed, wait_ok
from lib.dropped import wait_saved
from lib.nodes import Node, Nodes
from lib.wait import wait_until

OPTIONS = {"cluster_enabled": "yes", "cluster_node_timeout": 2000, "repl_diskless_sync_delay": 0}
KEY, SLOT = "{b}saved", slot_of("b")


def test_only_a_replica_with_persistence_needs_a_disk_to_drop_writes(nodes: Nodes):
    primary = nodes.banyan(**OPTIONS, save="")
    replicas = []
    for name, save in (("cache", ""), ("store", "3600 1")):
        folder = nodes.folder / name
        folder.mkdir()
        replicas.append(nodes.banyan(**OPTIONS, save=save, replica_priority=0, dir=folder,
                                     cluster_config_file=f"{folder}.conf"))
    cache, store = replicas
    join([primary], replicas)
    primary.call("SET", "old", 1)
    nodes.wait_in_step(primary, *replicas)
    for name in ("cache", "store"):
        (nodes.folder / name).rename(nodes.folder / f"{name}-gone")
    primary.kill()
    wait_ok([primary.start()])
    primary.call("SET", "new", 1)
    wait_until(lambda: cache.call("KEYS", "*") == [b"new"], "the cache follows", 30)
    assert (cache.info()["dropped_writes"], cache.info()["dropped_writes_file"]) == ("1", "")
    assert "copies the primary anyway" in cache.log()
    wait_until(lambda: "cannot save" in store.info().get("reads_refusal", ""), "it refuses", 30)
    assert store.call("KEYS", "*") == [b"old"]


def start_saved(nodes: Nodes, replicas: int = 0, **settings) -> list[Node]:
    """Returns the owner of KEY, another primary, and their replicas. All have saved."""
    primaries, others = make_cluster(nodes, 2, replicas, save="3600 1", cluster_node_timeout=4000,
                                     **settings)
    primaries[0].call("SET", KEY, "value")
    nodes.wait_in_step(primaries[0], *others[:1])
    for node in primaries + others:
        wait_until(lambda: node.call("SAVE"), "it saves")
    return primaries + others


def move_atomically(source: Node, target: Node) -> None:
    move(source, target, SLOT, SLOT)
    wait_until(lambda: target.call("GET", KEY) and "MOVED" in source.error_of("GET", KEY),
               "the slot has moved", 30)


def move_by_keys(source: Node, target: Node, key: str = KEY) -> None:
    slot = slot_of(key)
    target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(target))
    source.call("MIGRATE", target.host, target.port, key, 0, 20_000)
    for node in (target, source):
        node.call("CLUSTER", "SETSLOT", slot, "NODE", my_id(target))


def stop_saves(node: Node) -> None:
    node.call("CONFIG", "SET", "rdb-key-save-delay", 100_000_000)


def cut_power(*members: Node) -> None:
    for node in members:
        node.kill()
    for node in members:
        node.start()


def wait_released(source: Node) -> None:
    wait_until(lambda: is_empty(source) and not list(source.folder.glob("moved-keys-*")),
               "the source gives its copy up", 30)


def test_moved_keys_reach_the_disks_of_the_target_and_its_replica(nodes: Nodes):
    for mover in (move_atomically, move_by_keys):
        source, target, _, replica = start_saved(nodes, 2)
        mover(source, target)
        wait_released(source)
        assert KEY.encode() in (target.folder / "dump.rdb").read_bytes()
        wait_until(lambda: KEY.encode() in (replica.folder / "dump.rdb").read_bytes(),
                   "the replica saves them", 30)
        assert not list(source.folder.glob("dropped-writes-*"))


def test_moved_keys_need_no_snapshot_with_an_append_only_file(nodes: Nodes):
    source, target = start_saved(nodes, appendonly="yes")
    for mover, policy in ((move_atomically, "everysec"), (move_by_keys, "no")):
        target.call("CONFIG", "SET", "appendfsync", policy)
        stop_saves(target)
        mover(source, target)
        wait_released(source)
        assert not list(source.folder.glob("dropped-writes-*"))
        source, target = target, source


def test_moved_keys_survive_a_loss_of_power_before_the_target_has_saved(nodes: Nodes):
    for mover in (move_atomically, move_by_keys):
        source, target = start_saved(nodes)
        stop_saves(target)
        mover(source, target)
        wait_until(lambda: source.call("SAVE"), "the source replaces its old snapshot")
        cut_power(source, target)
        assert target.call("DBSIZE") == 0
        file = wait_saved(source, KEY)
        wait_released(source)
        reader = nodes.banyan(save="")
        if file.suffix == ".rdb":
            file.rename(reader.folder / "dump.rdb")
            cut_power(reader)
        else:
            subprocess.run(["redis-cli", "-p", str(reader.port), "--pipe"], check=True,
                           input=file.read_bytes(), capture_output=True)
        assert reader.call("GET", KEY) == b"value"


def test_moved_keys_survive_a_crash_of_the_target_alone(nodes: Nodes):
    for mover in (move_atomically, move_by_keys):
        source, target = start_saved(nodes)
        stop_saves(target)
        mover(source, target)
        cut_power(target)
        wait_saved(source, KEY)
        wait_released(source)


def test_moved_keys_survive_when_their_source_becomes_a_replica_of_the_target(nodes: Nodes):
    source, target = start_saved(nodes)
    stop_saves(target)
    move(source, target, 0, 8191)
    wait_until(lambda: source.call("ROLE")[0] == b"slave", "the source has no slot left", 30)
    cut_power(source, target)
    wait_until(lambda: source.info()["dropped_writes_file"] or source.call("GET", KEY),
               "the source saves or serves the key", 30)
    if source.call("ROLE")[0] == b"slave":
        wait_saved(source, KEY)


def test_a_slot_that_is_taken_without_its_keys_leaves_them_in_a_file(nodes: Nodes):
    source, target = start_saved(nodes)
    target.call("CLUSTER", "SETSLOT", SLOT, "NODE", my_id(target))
    wait_saved(source, KEY)
    wait_released(source)


def test_slots_that_move_one_by_one_share_snapshots(nodes: Nodes):
    source, target = start_saved(nodes)
    keys = {slot_of(key): key for key in [*map(str, range(80)), KEY] if slot_of(key) < 8000}
    began, before = time.monotonic(), int(target.info("persistence")["rdb_saves"])
    for key in keys.values():
        source.call("SET", key, 1)
        move_by_keys(source, target, key)
    wait_agreed([source, target])
    wait_released(source)
    saves = int(target.info("persistence")["rdb_saves"]) - before
    assert saves <= 1 + (time.monotonic() - began) / 3, "snapshots are three seconds apart"
    cut_power(target)
    assert target.call("DBSIZE") == len(keys)
