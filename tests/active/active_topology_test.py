"""Active sites that have replicas, Sentinels or shards."""
import re

from lib.cluster import ClusterClient, make_cluster, my_id
from lib.nodes import Node, Nodes, server_path
from lib.resp import ReplyError
from lib.sites import Sites, is_at_rest
from lib.wait import wait_until
from sentinel.sentinel_test import SWITCH, port_told_by, sentinel, wait_known


def name_peer(nodes: list[Node], name: str, other: Node) -> None:
    for node in nodes:
        node.call("CONFIG", "SET", "active-peer", f"{name} 127.0.0.1 {other.port}")


def requests_of_other_sites(node: Node) -> dict[bytes, int]:
    """The number of requests so far, for each connection from another site."""
    rows = re.findall(rb"^id=(\d+) (.*cmd=active\|peer.*)", node.call("CLIENT", "LIST"), re.M)
    return {client: int(re.findall(rb"tot-cmds=(\d+)", rest)[0]) for client, rest in rows}


def link(ams: Node, fra: Node) -> None:
    """Links two primaries that have no replicas yet. Each then sends all its questions to the
    other, whereas a node without a link would try the replicas in turn."""
    name_peer([ams], "fra", fra)
    name_peer([fra], "ams", ams)
    wait_until(lambda: all(b",state=online" in node.call("ACTIVE", "STATUS")
                           for node in (ams, fra)), "the sites are linked", 30)


def wait_until_replicas_are_known(primary: Node, askers: int) -> None:
    """Each node of the other site asks for our nodes once a second. A second question on its
    connection shows that it has received the answer to the first."""
    wait_until(lambda: len(requests_of_other_sites(primary)) == 1 + askers,
               "the other site has a link, and a connection from each node", 30)
    before = requests_of_other_sites(primary)
    wait_until(lambda: all(count >= before.get(client, 0) + 2
                           for client, count in requests_of_other_sites(primary).items()),
               "the other site has asked for the nodes twice", 30)


def test_a_failover_by_sentinel_keeps_what_either_site_had(nodes: Nodes):
    primary, replica = (nodes.banyan(active_site="ams", repl_diskless_sync_delay=0) for _ in "ab")
    fra = nodes.banyan(active_site="fra")
    door = nodes.cutter(primary)
    link(primary, fra)
    replica.follow(primary)
    name_peer([replica], "fra", fra)
    sentinels = [sentinel(nodes, server_path(), primary) for _ in range(2)]
    wait_known(sentinels, 1)
    with primary.client() as client:
        client.call("INCR", "count")
        assert client.call("WAIT", 1, 30_000) == 1
        replica.follow(door)
        wait_until_replicas_are_known(primary, askers=1)
        door.stall()
        client.call("INCRBY", "count", 10)  # only the other site gets this
        assert client.call("WAITSITES", 1, 30_000) == 1
    primary.kill()
    fra.call("INCRBY", "count", 100)
    wait_until(lambda: port_told_by(sentinels[0]) == replica.port, "the replica leads", SWITCH)
    replica.call("INCRBY", "count", 1000)
    for node in (replica, fra):
        wait_until(lambda: node.call("GET", "count") == b"1111", "all are counted", 30)


def test_a_promoted_replica_finds_a_site_whose_named_node_is_gone(nodes: Nodes):
    ams, ams_next, fra, fra_next = (nodes.banyan(active_site=name, repl_diskless_sync_delay=0)
                                    for name in ("ams", "ams", "fra", "fra"))
    link(ams, fra)
    for replica, primary in ((ams_next, ams), (fra_next, fra)):
        replica.follow(primary)
        nodes.wait_in_step(primary, replica)
    name_peer([ams_next], "fra", fra)
    name_peer([fra_next], "ams", ams)
    for primary in (ams, fra):
        wait_until_replicas_are_known(primary, askers=2)
    for primary, replica in ((fra, fra_next), (ams, ams_next)):
        primary.kill()
        replica.call("REPLICAOF", "NO", "ONE")
        replica.call("INCR", "count")
    for node in (ams_next, fra_next):
        wait_until(lambda: node.call("GET", "count") == b"2", "both are counted", 30)


def test_silent_addresses_of_a_site_do_not_delay_the_question_to_the_next(nodes: Nodes):
    """A question fails after five seconds, so asking these in turn would take over a minute."""
    ams, fra = (nodes.banyan(active_site=name) for name in ("ams", "fra"))
    doors = [nodes.cutter(fra) for _ in range(14)]
    for door in doors:
        door.stall()
    peers = " ".join(f"fra 127.0.0.1 {each.port}" for each in (*doors, fra))
    ams.call("CONFIG", "SET", "active-peer", peers)
    name_peer([fra], "ams", ams)
    wait_until(lambda: all(b",state=online" in node.call("ACTIVE", "STATUS")
                           for node in (ams, fra)), "the sites are linked", 30)


def test_a_stock_redis_follows_a_site(nodes: Nodes):
    redis = nodes.redis(enable_debug_command="yes")
    sites = Sites(nodes, repl_diskless_sync_delay=0)
    ams, fra = sites.nodes
    ams.call("RPUSH", "l", "a", "b", "c")
    ams.call("XADD", "x", "0-1", "f", 0)
    redis.follow(ams)
    sites.wait_equal()
    sites.cut()
    for node, n in ((fra, 1), (ams, 2), (fra, 3), (ams, 4)):
        for words in (("INCRBYFLOAT", "n", n), ("RPUSH", "l", n), ("LPOP", "l"), ("APPEND", "s", n),
                      ("XADD", "x", f"{n}-*", "f", n), ("SADD", "m", n), ("SUNIONSTORE", "u", "m"),
                      ("ZADD", "z", "GT", n, "m"), ("PFADD", "h", n)):
            node.call(*words)
    sites.mend()
    sites.wait_equal()
    nodes.wait_in_step(ams, redis)
    assert redis.call("DEBUG", "DIGEST") == ams.call("DEBUG", "DIGEST")
    assert [entry[0] for entry in redis.call("XRANGE", "x", "-", "+")] == [
        b"0-1", b"1-1", b"2-0", b"3-1", b"4-0"]
    ams.call("XTRIM", "x", "MINID", 2)
    nodes.wait_in_step(ams, redis)
    assert redis.call("XLEN", "x") == 3 and "CRITICAL" not in redis.log()
    for node in (ams, redis):  # what both have stored of the stream can be read
        assert fra.call("RESTORE", "copy", 0, node.call("DUMP", "x"), "REPLACE") == "OK"


def test_clusters_of_different_sizes_agree_while_slots_move_and_a_shard_fails_over(nodes: Nodes):
    ams, replicas = make_cluster(nodes, 3, 1, active_site="ams", active_peer=["fra", "-", "0"])
    fra, _ = make_cluster(nodes, 2, 0, active_site="fra", active_peer=["ams", "-", "0"],
                          cluster_node_timeout=15000)
    clients = [ClusterClient(ams[1]), ClusterClient(fra[0])]
    keys = [f"key:{number}" for number in range(60)]

    def count() -> None:
        for client in clients:
            for key in keys:
                wait_until(lambda: has_counted(client, key), "the cluster takes the write", 30)

    def has_counted(client: ClusterClient, key: str) -> bool:
        try:
            return client.call("INCR", key) > 0
        except (OSError, ReplyError):
            client.owners.clear()
            return False

    def move(source: Node, target: Node, first: int, last: int) -> None:
        source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", my_id(target))
        wait_until(lambda: b"success" in source.call("CLUSTER", "GETSLOTMIGRATIONS")[0],
                   "the slots have moved", 60)

    count()
    move(ams[1], ams[2], 6000, 9000)  # with writes that the other site lacks
    name_peer(ams + replicas, "fra", fra[1])
    name_peer(fra, "ams", ams[2])
    count()
    move(fra[0], fra[1], 0, 7000)
    count()
    nodes.wait_in_step(ams[0], replicas[0])
    ams[0].kill()
    count()
    for client in clients:
        wait_until(lambda: all(client.call("GET", key) == b"8" for key in keys), "all count", 60)
    for node in ams[1:] + replicas + fra:
        wait_until(lambda: is_at_rest(node), "nothing is kept", 30)
        assert "+peer-exchange" not in node.log()
    assert "MIGRATESLOTS" in fra[0].error_of("CLUSTER", "SETSLOT", 8000, "MIGRATING", my_id(fra[1]))


def test_slots_move_with_a_journal_on_disk_but_not_with_a_very_long_one(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0, active_site="ams", active_backlog_size="1mb",
                                       active_peer=["fra", "-", "0"], cluster_node_timeout=15000)
    (fra,), _ = make_cluster(nodes, 1, 0, active_site="fra", active_peer=["ams", "-", "0"])
    name_peer([source, target], "fra", fra)
    name_peer([fra], "ams", source)
    wait_until(lambda: all(map(is_at_rest, (source, target, fra))), "the sites are linked", 30)
    for node in (source, target, fra):
        node.call("CONFIG", "SET", "active-peer", "ams - 0 fra - 0")

    def write(key: str, megabytes: int) -> None:
        for _ in range(megabytes * 10):
            source.call("SET", key, "x" * 100_000)
            source.call("INCR", f"{{{key}}}count")

    def move(key: str) -> list:
        slot = source.call("CLUSTER", "KEYSLOT", key)
        source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", my_id(target))
        return wait_until(lambda: next((
            job for job in source.call("CLUSTER", "GETSLOTMIGRATIONS")
            if f"{slot}-{slot}".encode() in job and {b"success", b"failed"} & set(job)), None),
            "the migration has ended", 60)

    write("b", 30)
    wait_until(lambda: source.info("active")["active_disk_bytes"] != "0", "the disk is used")
    fra.call("INCRBY", "{b}count", 1000)
    assert b"success" in move("b")
    write("c", 70)
    assert "more than active-backlog-size" in str(move("c"))
    name_peer([source, target], "fra", fra)
    name_peer([fra], "ams", source)
    wait_until(lambda: all(map(is_at_rest, (source, target, fra))), "the sites have merged", 60)
    assert target.call("GET", "{b}count") == fra.call("GET", "{b}count") == b"1300"
    assert source.call("GET", "{c}count") == fra.call("GET", "{c}count") == b"700"
    assert "+peer-exchange" not in fra.log()
