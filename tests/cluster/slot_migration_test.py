"""Slots that move whole: CLUSTER MIGRATESLOTS, between real nodes, while clients write."""

import resource

from cluster.cluster_test import Writer
from lib.cluster import (ClusterClient, hidden_keys, is_empty, make_cluster, my_id, slot_of, table,
                         wait_ok)
from lib.load import fill_filters
from lib.nodes import Node, Nodes
from lib.resp import ReplyError
from lib.wait import wait_until

HELD_US = 1_000_000  # a delay for each key with which a copy lasts until the test lets it go on


def moves(node: Node) -> list[dict[str, object]]:
    """CLUSTER GETSLOTMIGRATIONS, the newest first."""
    return [{name.decode(): value.decode() if isinstance(value, bytes) else value
             for name, value in zip(move[::2], move[1::2])}
            for move in node.call("CLUSTER", "GETSLOTMIGRATIONS")]


def wait_over(node: Node, state: str = "success", within_s: float = 60) -> dict[str, object]:
    wait_until(lambda: moves(node)[0]["state"] in ("success", "failed", "cancelled"),
               "the move is over", within_s)
    move = moves(node)[0]
    assert move["state"] == state, move
    return move


def move(source: Node, target: Node, first: int, last: int) -> None:
    assert source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE",
                       my_id(target)) == "OK"


def keys_in(node: Node, first: int, last: int) -> int:
    """Hidden keys count too, whatever their slots are."""
    with node.client() as client:
        return sum(client.call("CLUSTER", "COUNTKEYSINSLOT", slot)
                   for slot in range(first, last + 1)) + hidden_keys(node)


def test_a_primary_that_stays_without_slots_deletes_their_keys(nodes: Nodes):
    for setting in ({"cluster_allow_replica_migration": "no"}, {"repl_ack_mode": "quorum"}):
        (source, target), _ = make_cluster(nodes, 2, 0, cluster_node_timeout=10_000, **setting)
        wait_until(lambda: source.call("SET", "b", 1) and target.call("SET", "a", 1), "they serve")
        move(source, target, 0, 8191)
        wait_over(source)
        wait_until(lambda: is_empty(source), "the source deletes the keys", 20)
        assert target.call("DBSIZE") == 2 and source.call("ROLE")[0] == b"master"


def test_a_consumer_that_waits_for_a_stream_follows_it_to_another_node(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0, cluster_node_timeout=10_000)
    source.call("XGROUP", "CREATE", "b", "group", "$", "MKSTREAM")
    consumer = source.client()
    consumer.send("XREADGROUP", "GROUP", "group", "me", "BLOCK", 0, "STREAMS", "b", ">")
    wait_until(lambda: source.info("clients")["blocked_clients"] == "1", "the consumer waits")
    target.call("CLUSTER", "SETSLOT", slot_of("b"), "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot_of("b"), "MIGRATING", my_id(target))
    source.call("MIGRATE", target.host, target.port, "b", 0, 10_000)
    assert str(consumer.read().plain()) == f"ASK {slot_of('b')} {target.address}"


def test_slots_move_whole_under_load(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, threads=2)
    source, target = primaries[0], primaries[1]
    with Writer(*primaries) as writer:
        writer.go_on()
        for start, end in ((source, target), (target, source)):
            move(start, end, 0, 4000)
            told = wait_over(start)
            assert told["keys_sent"] == told["keys"] > 0 and told["pause_us"] < 500_000, told
            writer.go_on()
    assert writer.errors == [], (writer.errors[:3], writer.client.redirections[-6:])
    assert writer.lost() == []
    assert not any(line.startswith(("ASK", "TRYAGAIN")) for line in writer.client.redirections)
    wait_until(lambda: keys_in(target, 0, 4000) == 0, "nothing is left behind")
    wait_until(lambda: keys_in(replicas[1], 0, 4000) == 0, "nor on the replica")
    wait_ok(primaries + replicas)


def test_every_type_arrives_as_it_was(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 2, enable_debug_command="yes")
    client = ClusterClient(*primaries)
    key = "{x}:"
    first = slot_of("x")
    source, target = (primaries if first < 8192 else primaries[::-1])
    client.call("SET", "{x}", "text")
    with source.client() as direct:
        direct.call("SET", key + "int", 12, "PX", 100_000_000)
        direct.call("RPUSH", key + "list", *range(300))
        direct.call("SADD", key + "set", *range(300), "word")
        direct.call("HSET", key + "hash", *range(600))
        direct.call("ZADD", key + "zset", *range(600))
        for entry in range(1, 7):
            direct.call("XADD", key + "stream", f"1-{entry}", "a", "b")
        direct.call("XGROUP", "CREATE", key + "stream", "group", 0)
        direct.call("XREADGROUP", "GROUP", "group", "me", "STREAMS", key + "stream", ">")
        direct.call("XDEL", key + "stream", "1-1", "1-4", "1-6")
        fill_filters(direct, key)
        direct.call("SET", key + "gone", 1, "PX", 1)
        direct.call("HSET", key + "big", *(f"{n:0>1000}" for n in range(10_000)))
        direct.call("CONFIG", "SET", "client-output-buffer-limit", "replica 1mb 0 0")
        names = [name for name in direct.call("KEYS", "*") if not name.endswith(b"gone")]
        before = direct.call("DEBUG", "DIGEST-VALUE", *names)
        ttl = direct.call("PEXPIRETIME", key + "int")
    move(source, target, first, first)
    wait_over(source)
    with target.client() as direct:
        assert direct.call("DEBUG", "DIGEST-VALUE", *names) == before
        assert direct.call("PEXPIRETIME", key + "int") == ttl
        assert len(direct.call("XPENDING", key + "stream", "group", "-", "+", 10)) == 6
    assert source.error_of("GET", "{x}").startswith(f"MOVED {first} ")
    client.close()


def test_all_databases_move(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 2, 2, cluster_databases=3, enable_debug_command="yes")
    first = slot_of("x")
    source, target = (primaries if first < 8192 else primaries[::-1])
    with source.client() as client:
        assert client.call("CONFIG", "GET", "databases") == [b"databases", b"3"]
        for database in range(3):
            client.call("SELECT", database)
            client.call("SET", "{x}", f"in {database}")
        client.call("SET", "{x}moved", "from 2")
        assert client.call("MOVE", "{x}moved", 1) == 1
        assert client.call("COPY", "{x}", "{x}copy", "DB", 0) == 1
        assert client.call("CLUSTER", "COUNTKEYSINSLOT", first) == 1
        assert "out of range" in source.error_of("SELECT", 3)
        source.call("CLUSTER", "SETSLOT", first, "MIGRATING", my_id(target))
        refusal = source.error_of("CLUSTER", "GETKEYSINSLOT", first, 10)
        assert "keys in databases other than 0" in refusal, "redis-cli would lose them"
        asked = [("CONFIG", "GET", "cluster-databases"), ("CLUSTER", "GETKEYSINSLOT", first, 10)]
        assert sorted(source.client().pipeline(asked)[1]) == [b"{x}", b"{x}copy"], "as valkey-cli"
        source.call("CLUSTER", "SETSLOT", first, "STABLE")
        source.call("CONFIG", "SET", "rdb-key-save-delay", HELD_US)
        move(source, target, first, first)
        wait_until(lambda: moves(source)[0]["state"] == "snapshotting", "it copies")
        count = client.call("INCR", "{x}count")
        source.call("CONFIG", "SET", "rdb-key-save-delay", 0)
        try:
            while True:
                count = client.call("INCR", "{x}count")  # in the last database
        except ReplyError as error:
            assert str(error).startswith("MOVED"), error
        wait_over(source)
    for node in (target, replicas[primaries.index(target)]):
        with node.client() as client:
            client.call("READONLY")
            wait_until(lambda: client.call("EXISTS", "{x}"), "it knows the new owner")
            for database, other in enumerate((b"{x}copy", b"{x}moved", b"{x}count")):
                client.call("SELECT", database)
                assert client.call("GET", "{x}") == b"in %d" % database
                assert set(client.call("KEYS", "*")) == {b"{x}", other}
            assert client.call("GET", "{x}count") == b"%d" % count
    wait_until(lambda: is_empty(source), "nothing is left behind")


def test_commands_may_mix_the_slots_of_a_node(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 2, 2)
    source, target = primaries
    source.call("CONFIG", "SET", "cluster-allow-mixed-slots", "yes")
    names = [f"k{n}" for n in range(100)]
    x, y, *_ = [name for name in names if slot_of(name) < 8192]
    z = next(name for name in names if slot_of(name) >= 8192)
    with source.client() as client:
        assert client.call("SADD", x, 1) == client.call("SADD", y, 2) == 1
        assert client.call("SUNIONSTORE", x, x, y) == 2
        assert "CROSSSLOT" in source.error_of("MGET", x, z)
        client.call("MULTI")
        client.call("DEL", x)
        client.call("DEL", y)
        assert client.call("EXEC") == [1, 1]
        client.call("MSET", x, 7, y, 7)
        move(source, target, slot_of(x), slot_of(x))
        error = "TRYAGAIN"  # while one of them leaves
        while error.startswith("TRYAGAIN"):
            error = source.error_of("MSET", x, 8, y, 8)
        assert error.startswith("CROSSSLOT"), error
        wait_over(source)
        client.call("INCR", y)
        assert client.call("WAIT", 1, 5000) == 1
    assert target.call("GET", x) == b"7"
    with replicas[0].client() as client:
        client.call("READONLY")
        assert client.call("GET", y) == source.call("GET", y) == b"8"


def test_a_target_that_waits_for_a_large_value_is_not_silent(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0)
    first = slot_of("a")
    source, target = (source, target) if first < 8192 else (target, source)
    source.call("SET", "a", 1)
    source.call("CONFIG", "SET", "rdb-key-save-delay", 10_500_000)
    move(source, target, first, first)
    told = wait_over(source)
    assert told["last_update_time"] - told["create_time"] >= 10, told
    assert target.call("GET", "a") == b"1"


def test_a_move_can_be_cancelled_and_leaves_nothing(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0, enable_debug_command="yes")
    source, target = primaries
    source.populate(300_000)
    keys = source.call("DBSIZE")
    source.call("CONFIG", "SET", "rdb-key-save-delay", 100)  # 15 seconds for all
    move(source, target, 0, 8000)
    assert "already being migrated" in source.error_of(
        "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 5, 5, "NODE", my_id(target))
    wait_until(lambda: target.call("DBSIZE") > 0, "something arrives")
    wait_until(lambda: 0 < moves(source)[0]["seconds_left"] < 60, "it estimates the rest")
    assert source.call("CLUSTER", "CANCELSLOTMIGRATIONS") == "OK"
    wait_over(source, "cancelled")
    wait_until(lambda: is_empty(target), "the target has forgotten it")
    assert moves(target)[0]["state"] == "failed"
    assert source.call("DBSIZE") == keys
    source.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    move(source, target, 0, 8000)
    wait_over(source)
    wait_until(lambda: target.call("DBSIZE") + source.call("DBSIZE") == keys, "it moves after all")


def test_slots_wait_for_a_replica_of_the_target(nodes: Nodes):
    (source, target), replicas = make_cluster(nodes, 2, 2, enable_debug_command="yes")
    replica = next(node for node in replicas if node.info("replication")["master_port"]
                   == str(target.port))
    source.populate(1000)
    first = int(table(source)[my_id(source)][7].partition("-")[0])
    name = my_id(replica)
    replica.pause()
    move(source, target, first, first + 8000)
    wait_until(lambda: moves(source)[0]["message"] ==
               "In the target's shard, no replica that could be promoted has the data yet.",
               "it says what it waits for")
    wait_until(lambda: "fail" in table(source)[name][1].split(","), "its death is known")
    assert moves(source)[0]["state"] not in ("success", "failed")
    replica.resume()
    wait_over(source)
    wait_until(lambda: replica.call("DBSIZE") == target.call("DBSIZE"), "the replica has them")


def slow_move(source: Node, target: Node, repeat: int = 1, delay_us: int = 30_000) -> list[str]:
    """Of a few keys, each of which takes long to send: their names. A value repeats its name."""
    names = [f"a{n}" for n in range(30_000) if slot_of(f"a{n}") < 100][:30]
    for name in names:
        source.call("SET", name, name * repeat)
    source.call("CONFIG", "SET", "rdb-key-save-delay", delay_us)
    move(source, target, 0, 100)
    wait_until(lambda: moves(source)[0]["state"] == "snapshotting", "it copies")
    return names


def test_a_move_does_not_let_writers_go_on_while_a_replica_takes_over(nodes: Nodes):
    (source, target, _), (replica,) = make_cluster(nodes, 3, 1, enable_debug_command="yes",
                                                   cluster_node_timeout=5000)
    others = [f"b{n}" for n in range(5000) if 100 < slot_of(f"b{n}") < 5000]
    slow_move(source, target)
    replica.client().send_raw(b"CLUSTER FAILOVER\r\nDEBUG SLEEP 2\r\n")
    wait_until(lambda: moves(source)[0]["state"] != "snapshotting", "it is over, or begins anew")
    with source.client() as client:
        answers = client.pipeline([("SET", name, "x" * 10_000) for name in others])
    wait_until(lambda: replica.info("replication")["role"] == "master", "it leads", 20)
    kept = [name for name, answer in zip(others, answers) if answer == "OK"]
    assert [name for name in kept if replica.call("GET", name) is None] == []


def test_a_slow_copy_keeps_only_what_concerns_it(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0)
    names = slow_move(source, target, delay_us=HELD_US)
    other = next(f"b{n}" for n in range(5000) if 100 < slot_of(f"b{n}") < 8000)
    before = int(source.info("memory")["used_memory"])
    with source.client() as client:
        for _ in range(20):
            client.pipeline([("SET", other, "x" * 100_000)] * 100)
    assert moves(source)[0]["state"] == "snapshotting"
    assert int(source.info("memory")["used_memory"]) - before < 50_000_000
    source.call("CONFIG", "SET", "client-output-buffer-limit", "replica 4mb 0 0")
    resource.prlimit(source.pid, resource.RLIMIT_FSIZE, (2**20, 2**20))  # or the disk takes them
    for _ in range(2):
        source.call("SET", names[0], "x" * 10_000_000)
    assert "client-output-buffer-limit" in wait_over(source, "failed")["message"]


def test_a_target_that_is_flushed_gets_all_again(nodes: Nodes):
    (source, target), replicas = make_cluster(nodes, 2, 2)
    replica = next(node for node in replicas if node.info("replication")["master_port"]
                   == str(target.port))
    names = slow_move(source, target, delay_us=HELD_US)
    replica.pause()
    source.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    wait_until(lambda: moves(source)[0]["message"], "it waits for the replica")
    target.call("FLUSHALL")
    replica.resume()
    wait_over(source)
    assert all(target.call("GET", name) == name.encode() for name in names)


def test_slots_move_in_one_way_at_a_time(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0)
    slow_move(source, target, delay_us=HELD_US)
    slot = slot_of("a1")
    end = "To cancel the migration, send CLUSTER CANCELSLOTMIGRATIONS to its primary"
    told = f"ERR Slot 5 is being migrated. {end}"
    assert target.error_of("CLUSTER", "SETSLOT", 5, "IMPORTING", my_id(source)) == told
    assert source.error_of("CLUSTER", "SETSLOT", 5, "MIGRATING", my_id(target)) == told
    source.call("CLUSTER", "DELSLOTS", 5)
    source.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    assert "own" in wait_over(source, "failed")["message"]
    source.call("CLUSTER", "ADDSLOTS", 5)
    wait_ok([source, target])
    move(source, target, slot, slot)
    wait_over(source)


def test_a_replica_keeps_what_came_back_key_by_key(nodes: Nodes):
    """It may be the only copy, in a slot that others own: unlike what is left of a move."""
    (source, target, _), (replica,) = make_cluster(nodes, 3, 1)
    names = [f"a{n}" for n in range(30_000) if slot_of(f"a{n}") < 100][:30]
    for name in names:
        source.call("SET", name, "old")
    source.call("CLIENT", "PAUSE", 100_000, "WRITE")  # nothing is deleted then
    move(source, target, 0, 100)
    wait_over(source)
    key, slot = names[0], slot_of(names[0])
    wait_until(lambda: "0-100" in table(replica)[my_id(target)], "the replica knows of it")
    target.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(source))
    with source.client() as client:
        client.pipeline([("CLIENT", "UNPAUSE"),
                         ("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(target))])
    assert target.call("MIGRATE", "127.0.0.1", source.port, key, 0, 5000) == "OK"
    nodes.wait_in_step(source, replica)
    source.kill()
    wait_until(lambda: replica.info("replication")["role"] == "master", "it leads", 20)
    wait_until(lambda: keys_in(replica, 0, 100) == 1, "the others are gone")
    assert replica.call("CLUSTER", "GETKEYSINSLOT", slot, 10) == [key.encode()]
    replica.call("SAVE")
    replica.kill()
    replica.start()
    wait_until(lambda: f"[{slot}-<-{my_id(target)}]" in replica.call("CLUSTER", "NODES").decode(),
               "it tells of a strange key")
    assert replica.call("CLUSTER", "GETKEYSINSLOT", slot, 10) == [key.encode()]


def test_a_slot_that_comes_back_key_by_key_is_no_leftover(nodes: Nodes):
    """Even if no SETSLOT ends that move."""
    (source, target), _ = make_cluster(nodes, 2, 0)
    name = next(f"k{n}" for n in range(100) if slot_of(f"k{n}") < 8192)
    slot = slot_of(name)
    source.call("SET", name, "old")
    move(source, target, slot, slot)
    wait_over(source)
    wait_until(lambda: is_empty(source), "it is deleted")
    assert source.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(target)) == "OK"
    assert target.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(source)) == "OK"
    assert target.call("MIGRATE", "127.0.0.1", source.port, name, 0, 5000) == "OK"
    assert source.call("CLUSTER", "SETSLOT", slot, "STABLE") == "OK"
    source.call("SAVE")
    source.kill()
    source.start()
    assert source.call("CLUSTER", "GETKEYSINSLOT", slot, 10) == [name.encode()], "the only copy"


def test_half_a_copy_is_gone_after_a_restart(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0, appendonly="yes")
    repeat = 40_000  # small values would travel together, at the end of the copy
    source.call("CONFIG", "SET", "rdbcompression", "no")
    names = slow_move(source, target, repeat, delay_us=300_000)
    wait_until(lambda: target.call("DBSIZE") > 3, "some have come")
    source.pause()  # so that it does not send them again before they are seen to be gone
    target.kill()
    target.start()
    wait_until(lambda: is_empty(target), "they are deleted")
    source.resume()
    source.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    wait_over(source)
    assert all(target.call("GET", name) == name.encode() * repeat for name in names)


def test_a_node_goes_on_emptying_slots(nodes: Nodes):
    """After a restart, and in the place of its primary."""
    (source, target, _), (replica,) = make_cluster(nodes, 3, 1, appendonly="yes")
    with source.client() as client:  # a third of them is taken
        client.pipeline([("SET", f"k{n}", n) for n in range(100_000)])
    nodes.wait_in_step(source, replica)
    for leader, first in ((source, 0), (replica, 2000)):
        # Otherwise the replica may be elected while the source restarts.
        replica.call("CONFIG", "SET", "cluster-replica-no-failover",
                     "yes" if leader is source else "no")
        move(source, target, first, first + 1999)
        wait_over(source)
        source.kill()
        if leader is source:
            source.start()
        wait_until(lambda: leader.info("replication")["role"] == "master", "a replica leads", 20)
        wait_until(lambda: keys_in(leader, first, first + 1999) == 0, "nothing is left behind", 30)
    assert keys_in(replica, 4000, 5000) > 1000


def test_what_was_given_away_does_not_come_back_after_a_crash(nodes: Nodes):
    """The file is older than the move."""
    (source, target), _ = make_cluster(nodes, 2, 0)
    slot = slot_of("x")
    if slot >= 8192:
        source, target = target, source
    source.call("SET", "x", "old")
    source.call("SAVE")
    move(source, target, slot, slot)
    wait_over(source)
    target.call("SET", "x", "new")
    wait_until(lambda: is_empty(source), "it is deleted")
    source.kill()
    source.start()
    wait_until(lambda: is_empty(source), "it is deleted again")
    wait_ok([source, target])
    move(target, source, slot, slot)
    wait_over(target)
    assert source.call("GET", "x") == b"new"


def test_what_expired_in_a_slot_given_away_goes_from_replicas_too(nodes: Nodes):
    (source, target), (replica,) = make_cluster(nodes, 2, 1, enable_debug_command="yes")
    source.call("DEBUG", "SET-ACTIVE-EXPIRE", 0)
    names = [f"k{n}" for n in range(1000) if slot_of(f"k{n}") < 8192]
    with source.client() as client:
        client.pipeline([("SET", name, 1, "PX", 100) for name in names])
    wait_until(lambda: source.call("GET", names[-1]) is None, "they have expired")
    nodes.wait_in_step(source, replica)
    assert replica.call("DBSIZE") > len(names) - 10
    move(source, target, 0, 8191)
    wait_over(source)
    wait_until(lambda: is_empty(replica), "they are deleted there, too")


def test_strange_keys_are_visible_to_checks(nodes: Nodes):
    """A file of another node was put in place."""
    (one, other), _ = make_cluster(nodes, 2, 0)
    name = next(f"k{n}" for n in range(100) if slot_of(f"k{n}") < 8192)
    one.call("SET", name, 1)
    one.call("SAVE")
    other.kill()
    (other.folder / "dump.rdb").write_bytes((one.folder / "dump.rdb").read_bytes())
    other.start()
    assert f"[{slot_of(name)}-<-{my_id(one)}]" in other.call("CLUSTER", "NODES").decode()
    assert other.call("CLUSTER", "COUNTKEYSINSLOT", slot_of(name)) == 1


def test_it_is_undone_when_either_side_dies(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, enable_debug_command="yes")
    source, target = primaries[0], primaries[1]
    with Writer(*primaries, *replicas) as writer:
        for victim in (target, source):
            source.populate(100_000)
            source.call("CONFIG", "SET", "rdb-key-save-delay", 200)  # the copy takes five seconds
            move(source, target, 0, 4000)
            wait_until(lambda: moves(source)[0]["state"] != "waiting", "the move has begun")
            victim.kill()
            heir = replicas[primaries.index(victim)]
            wait_until(lambda: heir.info("replication")["role"] == "master", "it is replaced", 30)
            writer.go_on()
            victim.start()
            victim.wait_link_up()
            wait_ok(primaries + replicas)
            if victim is target:
                assert "replica" in wait_over(source, "failed")["message"]
                target = heir
                for slot in range(4001):  # of what had come
                    heir.call("CLUSTER", "FLUSHSLOT", slot)
    assert writer.lost() == []
    owned = sum(len(range(int(first), int(last or first) + 1))
                for words in table(primaries[2]).values() if "master" in words[1]
                for first, _, last in (word.partition("-") for word in words[7:]))
    assert owned == 16384
