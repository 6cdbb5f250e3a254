"""The keys that a source keeps until the target of a slot migration has saved them."""
from cluster.cluster_disk_test import KEY, SLOT, move_atomically, start_saved, wait_released
from cluster.slot_migration_test import move, wait_over
from lib.cluster import cluster_info, hidden_keys, make_cluster, my_id
from lib.dropped import wait_saved
from lib.nodes import Node, Nodes
from lib.wait import wait_until

STAYS = "{f}stays"  # on the first of two primaries
LIBRARY = "#!lua name=library\nredis.register_function('one', function() return 1 end)"


def break_saves(node: Node) -> None:
    """Snapshots for replicas still work."""
    node.call("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
    (node.folder / "dump.rdb").unlink(missing_ok=True)
    (node.folder / "dump.rdb").mkdir()


def mend_saves(node: Node) -> None:
    (node.folder / "dump.rdb").rmdir()


def assert_shows_only(node: Node, *keys: str) -> None:
    wanted = [key.encode() for key in keys]
    assert hidden_keys(node) > 0
    assert node.call("KEYS", "*") == wanted
    assert node.call("SCAN", 0) == [b"0", wanted]
    assert node.call("EVAL_RO", "return redis.call('KEYS', '*')", 0) == wanted
    assert {node.call("RANDOMKEY") for _ in range(20)} == set(wanted or [None])
    assert node.call("DBSIZE") == len(keys)
    line = f"keys={len(keys)},expires=0,avg_ttl=0,subexpiry=0" if keys else None
    assert node.info("keyspace").get("db0") == line
    assert not any("hashes" in name for name in node.info("keysizes"))
    stats = node.call("MEMORY", "STATS")
    assert stats[stats.index(b"keys.count") + 1] == len(keys)
    assert node.call("CLUSTER", "COUNTKEYSINSLOT", SLOT) == 0
    assert node.call("CLUSTER", "GETKEYSINSLOT", SLOT, 10) == []


def add_keys_that_expire(source: Node) -> None:
    source.call("SET", "{b}expires", 1, "EX", 3600)
    source.call("HSET", "{b}hash", "field", 1)
    source.call("HEXPIRE", "{b}hash", 3600, "FIELDS", 1, "field")


def test_kept_keys_are_hidden_on_the_source_and_its_replicas(nodes: Nodes):
    source, target, replica, _ = start_saved(nodes, 2)
    source.call("SET", STAYS, 1)
    add_keys_that_expire(source)
    nodes.wait_in_step(source, replica)
    break_saves(target)
    move_atomically(source, target)
    late = nodes.banyan(cluster_enabled="yes", cluster_node_timeout=4000)
    late.call("CLUSTER", "MEET", source.host, source.port)
    wait_until(lambda: late.call("CLUSTER", "REPLICATE", my_id(source)), "it knows the source")
    late.wait_link_up()
    for node in (source, replica, late):
        wait_until(lambda: node.call("DBSIZE") == 1, "it knows the owners of the slots")
        assert_shows_only(node, STAYS)
    assert replica.call("CLUSTER", "FAILOVER") == "OK"
    wait_until(lambda: replica.call("ROLE")[0] == b"master", "the replica takes over", 30)
    assert replica.call("KEYS", "*") == [STAYS.encode()]


def test_a_promoted_replica_gives_up_the_kept_keys_of_its_snapshot(nodes: Nodes):
    source, target = start_saved(nodes)
    source.call("SET", STAYS, 1)
    break_saves(target)
    move_atomically(source, target)
    late = nodes.banyan(cluster_enabled="yes", cluster_node_timeout=4000)
    late.call("CLUSTER", "MEET", source.host, source.port)
    wait_until(lambda: late.call("CLUSTER", "REPLICATE", my_id(source)), "it knows the source")
    late.wait_link_up()
    wait_until(lambda: hidden_keys(late) == 1, "it has the kept key")
    pings = int(cluster_info(late)["cluster_stats_messages_ping_received"])
    wait_until(lambda: int(cluster_info(late)["cluster_stats_messages_ping_received"]) > pings + 8,
               "it has heard from its primary", 30)
    source.kill()
    assert late.call("CLUSTER", "FAILOVER", "TAKEOVER") == "OK"
    wait_until(lambda: late.call("ROLE")[0] == b"master", "it takes over", 30)
    assert late.call("KEYS", "*") == [STAYS.encode()]
    wait_until(lambda: hidden_keys(late) == 0, "it deletes the key", 30)
    wait_until(lambda: late.info()["dropped_writes_file"], "the target has not saved that key")


def test_a_promoted_replica_keeps_the_keys_of_an_abandoned_move(nodes: Nodes):
    source, target, _, replica = start_saved(nodes, 2)
    target.call("CLUSTER", "SETSLOT", SLOT, "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", SLOT, "MIGRATING", my_id(target))
    source.call("MIGRATE", target.host, target.port, KEY, 0, 20_000)
    for node in (source, target):
        node.call("CLUSTER", "SETSLOT", SLOT, "STABLE")
    assert replica.call("CLUSTER", "FAILOVER") == "OK"
    wait_until(lambda: replica.call("ROLE")[0] == b"master", "the replica takes over", 30)
    assert replica.call("CLUSTER", "GETKEYSINSLOT", SLOT, 1) == [KEY.encode()], "the only copy"


def test_a_slot_that_returns_has_only_its_present_keys(nodes: Nodes):
    source, target = start_saved(nodes)
    break_saves(target)
    move_atomically(source, target)
    assert_shows_only(source)
    target.call("RENAME", KEY, "{b}renamed")
    mend_saves(target)
    wait_over(source)
    wait_released(source)
    move(target, source, SLOT, SLOT)
    wait_over(target)
    assert source.call("KEYS", "*") == [b"{b}renamed"]


def test_a_reset_waits_for_kept_keys(nodes: Nodes):
    source, target = start_saved(nodes, cluster_allow_replica_migration="no")
    break_saves(target)
    move_atomically(source, target)
    known_as = my_id(source)
    with source.client() as client:
        client.send("CLUSTER", "RESET", "HARD")
        wait_until(lambda: source.info()["blocked_clients"] == "1", "the client waits")
        assert hidden_keys(source) == 1 and my_id(source) == known_as
        mend_saves(target)
        wait_released(source)
        assert client.answer() == "OK"
    assert my_id(source) != known_as


def empty_first_shard(nodes: Nodes) -> tuple[Node, Node, Node, Node]:
    """Returns the source, its replica, a target that cannot save, and the last target."""
    (source, slow, last), (replica,) = make_cluster(
        nodes, 3, 1, save="3600 1", cluster_node_timeout=4000)
    for key in (KEY, STAYS):
        source.call("SET", key, "value")
    source.call("FUNCTION", "LOAD", LIBRARY)
    nodes.wait_in_step(source, replica)
    break_saves(slow)
    move_atomically(source, slow)
    wait_over(source)
    end = max(each[1] for each in source.call("CLUSTER", "SLOTS") if each[2][1] == source.port)
    source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, SLOT - 1, SLOT + 1, end, "NODE",
                my_id(last))
    wait_until(lambda: "have saved the keys" in source.log(), "the source waits as a replica", 30)
    assert source.call("ROLE")[0] == b"slave"
    assert_shows_only(source)
    return source, replica, slow, last


def test_a_shard_that_is_removed_drops_no_writes(nodes: Nodes):
    source, replica, slow, last = empty_first_shard(nodes)
    mend_saves(slow)
    for node in (source, replica):
        wait_until(lambda: node.call("KEYS", "*") == [STAYS.encode()] and
                   node.info()["master_port"] == str(last.port) and
                   node.info()["master_link_status"] == "up", "it follows the last target", 60)
        assert node.info()["dropped_writes"] == "0"
        assert not list(node.folder.glob("dropped-writes-*"))
    assert KEY.encode() in (slow.folder / "dump.rdb").read_bytes()


def test_a_shard_that_is_removed_saves_its_keys_if_a_target_loses_them(nodes: Nodes):
    source, _, slow, _ = empty_first_shard(nodes)
    slow.kill()
    wait_saved(source, KEY)
    source.wait_link_up()


def read_replica(node: Node, key: str):
    with node.client() as client:
        return client.pipeline([("READONLY",), ("GET", key)])[1]


def test_a_removed_shard_hides_its_keys_until_it_has_copied_the_target(nodes: Nodes):
    (source, target, _), (replica,) = make_cluster(nodes, 3, 1, cluster_node_timeout=4000)
    source.call("SET", KEY, "old")
    nodes.wait_in_step(source, replica)
    target.call("CONFIG", "SET", "repl-diskless-sync-delay", 600)
    end = max(each[1] for each in source.call("CLUSTER", "SLOTS") if each[2][1] == source.port)
    move(source, target, 0, end)
    for node in (source, replica):
        wait_until(lambda: node.info().get("master_port") == str(target.port), "it follows", 30)
    target.call("SET", KEY, "new")
    for node in (source, replica):
        assert_shows_only(node)
        assert str(read_replica(node, KEY)) == f"MOVED {SLOT} {target.address}"
    target.call("CONFIG", "SET", "repl-diskless-sync-delay", 0)
    for node in (source, replica):
        wait_until(lambda: read_replica(node, KEY) == b"new", "it has the data of the target", 60)
        assert node.call("DBSIZE") == 1 and hidden_keys(node) == 0
