"""Clusters with nodes of Redis 8.8 or Valkey 9.1, and their command-line tools with our nodes."""
from interop.current_moves_test import cli
from lib import peers
from lib.cluster import ClusterClient, join, make_cluster, my_id, slot_of, table, wait_ok
from lib.digest import first_difference
from lib.nodes import Node, Nodes
from lib.wait import wait_until

SLOT = slot_of("b")  # of the first primary, if there are two or three


def member(nodes: Nodes, peer: str, **settings) -> Node:
    return peers.start(nodes, peer, cluster_enabled="yes", **settings)


def fill_slot(node: Node) -> None:
    for words in (("SET", "{b}string", "v"), ("RPUSH", "{b}list", "a"), ("SADD", "{b}set", "a"),
                  ("XADD", "{b}stream", "1-1", "f", "v"), ("ZADD", "{b}zset", 1, "a"),
                  ("HSETEX", "{b}hash", "EX", 3600, "FIELDS", 1, "f", "v")):
        node.call(*words)


def wait_owner(members: list[Node], owner: Node) -> None:
    def owns(node: Node) -> bool:
        return any(first <= SLOT <= last and primary[1] == owner.port
                   for first, last, primary, *_ in node.call("CLUSTER", "SLOTS"))
    wait_until(lambda: all(map(owns, members)), "all know the new owner of the slot", 30)


def move_at_once(peer: str, source: Node, target: Node) -> None:
    if peer == "redis":
        target.call("CLUSTER", "MIGRATION", "IMPORT", SLOT, SLOT)
    else:
        source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", my_id(target))


def same_as(primary: Node, replica: Node) -> str:
    reader = replica.client()
    reader.call("READONLY")
    return first_difference(primary.client(), reader)


@peers.with_each()
def check_our_replicas_follow_atomic_moves(nodes: Nodes, peer: str):
    primaries = [member(nodes, peer) for _ in range(2)]
    replicas = [member(nodes, "banyan", cluster_announce_client_ipv4="127.0.0.1") for _ in range(2)]
    join(primaries, replicas)
    fill_slot(primaries[0])
    for source, target, keys in ((0, 1, 6), (1, 0, 5)):
        move_at_once(peer, primaries[source], primaries[target])
        wait_owner(primaries + replicas, primaries[target])
        wait_until(lambda: (replicas[source].call("DBSIZE"), replicas[target].call("DBSIZE"))
                   == (0, keys), "the keys have moved between the replicas too", 30)
        nodes.wait_in_step(primaries[target], replicas[target])
        assert same_as(primaries[target], replicas[target]) == ""
        primaries[target].call("DEL", "{b}list")  # it must not return with the slot
    assert [node.info("stats")["sync_full"] for node in primaries] == ["1", "1"]


@peers.needs("valkey")
def test_zones_and_client_ports_are_told_apart_on_the_bus(nodes: Nodes):
    ours = member(nodes, "banyan", availability_zone="us-east-1a")
    theirs = member(nodes, "valkey", availability_zone="eu-west", cluster_announce_client_port=7001)
    join([ours, theirs], [])
    for node, zone in ((ours, b"eu-west"), (theirs, b"us-east-1a")):
        wait_until(lambda: repr(zone) in repr(node.call("CLUSTER", "SHARDS")), "the zone is known")
    assert theirs.error_of("GET", "b") == f"MOVED {SLOT} {ours.address}"
    assert ours.error_of("GET", "a") == f"MOVED {slot_of('a')} 127.0.0.1:7001"
    ours.call("CONFIG", "SET", "cluster-announce-client-port", 7002)
    wait_until(lambda: theirs.error_of("GET", "b").endswith(":7002"), "our client port is known")


@peers.with_each(limit_s=240)
def check_every_cluster_command_of_the_tool_works(nodes: Nodes, peer: str):
    members = [member(nodes, "banyan") for _ in range(4)]
    first, extra = members[0], members[3]
    cli(peer, "create", *[node.address for node in members[:3]])
    wait_ok(members[:3])
    fill_slot(first)
    outside = peers.start(nodes, peer)
    outside.call("SET", "imported", "v")
    cli(peer, "import", first.address, "--cluster-from", outside.address)
    cli(peer, "add-node", extra.address, first.address)
    wait_until(lambda: all(len(table(node)) == 4 for node in members), "all know the new node", 30)
    wait_ok(members)
    atomic = ["--cluster-use-atomic-slot-migration"] * (peer == "valkey")
    cli(peer, "reshard", first.address, "--cluster-from", my_id(first), "--cluster-to",
        my_id(extra), "--cluster-slots", SLOT + 1, *atomic)
    wait_owner(members, extra)
    assert extra.call("EXISTS", "{b}hash", "{b}stream") == 2
    cli(peer, "rebalance", first.address, "--cluster-weight", f"{my_id(extra)}=0", *atomic)
    wait_until(lambda: all(len(table(node)[my_id(extra)]) == 7 for node in members), "no slots", 30)
    cli(peer, "del-node", first.address, my_id(extra))
    first.call("CLUSTER", "SETSLOT", next(
        row[0] for row in first.call("CLUSTER", "SLOTS") if row[2][1] == first.port),
        "MIGRATING", my_id(members[1]))
    cli(peer, "fix", first.address)
    assert "All 16384 slots covered" in cli(peer, "check", first.address)
    assert "7 keys in 3" in cli(peer, "info", first.address)
    cli(peer, "set-timeout", first.address, 9000)
    told = cli(peer, "call", first.address, "CONFIG", "GET", "cluster-node-timeout")
    assert told.count("9000") >= 3
    cli(peer, "backup", first.address, nodes.folder)
    assert len(list(nodes.folder.glob("*.rdb"))) == 3
    assert ClusterClient(first).call("GET", "imported") == b"v"


def test_the_target_asks_for_slots_with_cluster_migration(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 2, 2)
    source, target = primaries
    fill_slot(source)
    assert "owner" in source.error_of("CLUSTER", "MIGRATION", "IMPORT", SLOT, SLOT)
    task = target.call("CLUSTER", "MIGRATION", "IMPORT", SLOT, SLOT)
    wait_until(lambda: b"completed" in target.call("CLUSTER", "MIGRATION", "STATUS", "ID", task)[0],
               "the task is completed")
    wait_owner(primaries + replicas, target)
    wait_until(lambda: [node.call("DBSIZE") for node in primaries + replicas] == [0, 6, 0, 6],
               "the keys have moved")


def test_clusterscan_visits_each_key_of_each_shard(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 3, 0)
    client, keys = ClusterClient(*primaries), {b"key%d" % n for n in range(300)}
    for key in keys:
        client.call("SET", key, "v")
    cursor, found = b"0", []
    while True:
        cursor, some = client.call("CLUSTERSCAN", cursor, "COUNT", 50)
        found += some
        if cursor == b"0":
            break
    assert sorted(found) == sorted(keys)


def test_a_replica_becomes_an_empty_primary_with_replicate_no_one(nodes: Nodes):
    (primary,), (replica,) = make_cluster(nodes, 1, 1)
    fill_slot(primary)
    nodes.wait_in_step(primary, replica)
    replica.call("CLUSTER", "REPLICATE", "NO", "ONE")
    wait_until(lambda: "master" in table(primary)[my_id(replica)][1], "the primary knows")
    assert (primary.call("DBSIZE"), replica.call("DBSIZE")) == (6, 0)


@peers.needs("redis")
def test_sort_takes_the_same_patterns_in_a_cluster_as_redis(nodes: Nodes):
    ours, old = nodes.banyan(cluster_enabled="yes"), nodes.redis(cluster_enabled="yes")
    theirs = member(nodes, "redis")
    join([ours], [old])
    join([theirs], [])
    commands = [("RPUSH", "{b}list", 1, 2), ("MSET", "{b}1", 9, "{b}2", 8)]
    for pattern in ("*", "#", "b", "nosort", "{a}*", "*{b}", "{b*}", "{}{b}*", "?{b}*", "{b}*"):
        commands += [("SORT", "{b}list", option, pattern) for option in ("BY", "GET")]
    commands.append(("SORT", "{b}list", "BY", "{b}*", "GET", "{b}*", "STORE", "{b}sorted"))
    assert ours.client().pipeline(commands) == theirs.client().pipeline(commands)
    nodes.wait_in_step(ours, old)
    assert not same_as(ours, old)
