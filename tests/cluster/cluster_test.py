"""Nodes of a cluster: they meet, serve their slots, replace each other, and move slots."""
import os
import random
import shutil
import socket
import subprocess
import threading
import time

from lib.cluster import (ClusterClient, cluster_info, join, make_cluster, my_id, slot_of, table,
                         wait_agreed, wait_ok)
from lib.nodes import Node, Nodes, Skip
from lib.ports import free_port
from lib.resp import Client, ReplyError
from lib.wait import wait_until

PYTHON = "/usr/bin/python3"  # with the packages of Debian


def redis_cli(*words) -> str:
    if not shutil.which("redis-cli"):
        raise Skip("redis-cli is not installed")
    done = subprocess.run(["redis-cli", *map(str, words)], capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, timeout=60)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr
    return done.stdout


class Writer:
    """Sets numbered keys through the cluster; remembers what was acknowledged."""

    def __init__(self, *members: Node, timeout_s: float = 5):
        self.client = ClusterClient(*members, timeout_s=timeout_s)
        self.acknowledged: list[int] = []
        self.errors: list[str] = []
        self.pause_max_s = 0.0
        self.is_over = False
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def _run(self) -> None:
        number, last = 0, time.monotonic()
        while not self.is_over:
            number += 1
            try:
                self.client.call("SET", f"k{number}", number)
                self.acknowledged.append(number)
                now = time.monotonic()
                self.pause_max_s, last = max(self.pause_max_s, now - last), now
            except (OSError, ReplyError) as error:
                self.errors.append(str(error))
                time.sleep(0.005)

    def __enter__(self) -> "Writer":
        wait_until(lambda: len(self.acknowledged) > 100, "the writer writes")
        return self

    def __exit__(self, *_) -> None:
        self.is_over = True
        self.thread.join(20)

    def go_on(self) -> None:
        count = len(self.acknowledged)
        wait_until(lambda: len(self.acknowledged) > count + 300, "the writer goes on", 30)

    def lost(self) -> list[int]:
        return [number for number in self.acknowledged
                if self.client.call("GET", f"k{number}") != str(number).encode()]


def test_redis_cli_makes_a_cluster_and_moves_its_slots(nodes: Nodes):
    members = [nodes.banyan(cluster_enabled="yes", cluster_node_timeout=2000, threads=2,
                            repl_diskless_sync_delay=0) for _ in range(6)]
    places = [f"127.0.0.1:{node.port}" for node in members]
    redis_cli("--cluster", "create", *places, "--cluster-replicas", 1, "--cluster-yes")
    wait_ok(members)
    for node in members:
        if node.info("replication")["role"] == "slave":
            node.wait_link_up()
    assert "[OK] All 16384 slots covered" in redis_cli("--cluster", "check", places[0])
    assert redis_cli("--cluster", "info", places[0]).count("slots") == 3
    with Writer(*members) as writer:
        source, target = my_id(members[0]), my_id(members[1])
        redis_cli("--cluster", "reshard", places[0], "--cluster-from", source, "--cluster-to",
                  target, "--cluster-slots", 200, "--cluster-yes")
        writer.go_on()
    assert writer.lost() == []
    assert not [each for each in writer.errors if "TRYAGAIN" not in each], writer.errors[:3]
    wait_agreed(members)
    assert "[OK] All 16384 slots covered" in redis_cli("--cluster", "check", places[0])


def test_redis_cli_adds_nodes_and_removes_them(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, threads=2)
    place = f"127.0.0.1:{primaries[0].port}"
    added = [nodes.banyan(cluster_enabled="yes", cluster_node_timeout=1000,
                          repl_diskless_sync_delay=0) for _ in range(2)]
    new, its_replica = map(my_id, added)
    members = [*primaries, *replicas, *added]

    def move(source: str, target: str) -> None:
        wait_agreed(members)  # or redis-cli refuses to begin
        redis_cli("--cluster", "reshard", place, "--cluster-from", source, "--cluster-to", target,
                  "--cluster-slots", 50, "--cluster-yes")

    with Writer(*members) as writer:
        redis_cli("--cluster", "add-node", f"127.0.0.1:{added[0].port}", place)
        wait_until(lambda: all(new in table(node) for node in members[:-1]), "all know it", 20)
        wait_agreed(members[:-1])
        redis_cli("--cluster", "add-node", f"127.0.0.1:{added[1].port}", place, "--cluster-slave",
                  "--cluster-master-id", new)
        wait_until(lambda: all(table(node).get(its_replica, "--")[2] == new for node in members),
                   "all know its replica", 20)
        move(my_id(primaries[0]), new)
        writer.go_on()
        move(new, my_id(primaries[1]))
        for gone in (its_replica, new):
            redis_cli("--cluster", "del-node", place, gone)
        writer.go_on()
    writer.client = ClusterClient(*members[:6])  # the old one may still ask removed nodes
    assert writer.lost() == []
    wait_until(lambda: all(len(table(node)) == 6 for node in members[:6]), "six are left", 20)


def test_strangers_on_the_bus_do_no_harm(nodes: Nodes):
    primaries, _ = make_cluster(nodes, replicas=0)
    before = int(primaries[0].info("memory")["used_memory"])
    claims_much = b"RCmb" + (1 << 30).to_bytes(4) + bytes(1000)
    says = (b"", b"GET / HTTP/1.1\r\n\r\n", claims_much, b"RCmb", random.Random(1).randbytes(5000))
    strangers = []
    for number in range(10_000 if os.environ.get("BANYAN_SOAK") else 900):
        stranger = socket.create_connection(("127.0.0.1", primaries[0].port + 10000))
        stranger.sendall(says[number % len(says)])
        strangers.append(stranger)
    assert cluster_info(primaries[0])["cluster_state"] == "ok"
    assert int(primaries[0].info("memory")["used_memory"]) - before < 10_000_000
    for stranger in strangers:
        stranger.close()
    wait_until(lambda: int(primaries[0].info("clients")["cluster_connections"]) == 4,
               "only members are connected", 20)
    wait_ok(primaries)


def test_a_replica_takes_over_from_a_dead_primary(nodes: Nodes):
    primaries, replicas = make_cluster(nodes)
    with Writer(*primaries, *replicas) as writer:
        nodes.wait_in_step(primaries[0], replicas[0])
        primaries[0].kill()
        wait_until(lambda: replicas[0].info("replication")["role"] == "master",
                   "the replica leads", 10)
        wait_ok(primaries[1:] + replicas)
        writer.go_on()
    assert writer.pause_max_s < 4, writer.pause_max_s
    # The old primary finds its place taken, and follows.
    primaries[0].start()
    wait_until(lambda: primaries[0].info("replication")["role"] == "slave", "it follows", 20)
    primaries[0].wait_link_up()
    assert writer.lost() == []


def test_a_replica_takes_its_data_from_another(nodes: Nodes):
    """It spares the primary, and is a replica of it all the same."""
    primaries, replicas = make_cluster(nodes, replicas=6)
    primary, feeder, last = primaries[0], replicas[0], replicas[3]
    last.call("CONFIG", "SET", "replica-priority", 10)

    def source() -> str:
        link = last.info("replication")
        return link["master_port"] if link["master_link_status"] == "up" else ""

    assert last.call("CLUSTER", "REPLICATE", my_id(feeder)) == "OK"
    wait_until(lambda: source() == str(feeder.port), "it is fed by the other")
    assert table(last)[my_id(last)][2] == my_id(primary)
    with Writer(*primaries, *replicas) as writer:
        feeder.kill()
        wait_until(lambda: source() == str(primary.port), "it is fed by the primary", 10)
        feeder.start()
        wait_until(lambda: source() == str(feeder.port), "it is fed by the other again", 30)
        assert last.info("stats")["sync_full"] == "0"
        nodes.wait_in_step(primary, last)
        primary.kill()
        wait_until(lambda: last.info("replication")["role"] == "master", "the preferred one leads")
        writer.go_on()
    wait_until(lambda: feeder.info("replication")["master_port"] == str(last.port), "it follows")
    assert writer.lost() == []


def test_a_new_leader_that_dies_at_once_is_replaced(nodes: Nodes):
    """No replica has its data yet, but all have those of its predecessor."""
    primaries, replicas = make_cluster(nodes, 3, 1)
    old, new = primaries[0], replicas[0]
    key = next(f"a{n}" for n in range(1000) if slot_of(f"a{n}") < 5000)
    old.call("SET", key, 1)
    reader = new.client()
    reader.call("READONLY")
    reader.send("XREAD", "BLOCK", 0, "STREAMS", f"{{{key}}}s", "$")
    wait_until(lambda: new.info("clients")["blocked_clients"] == "1", "the reader waits")
    new.call("CLUSTER", "FAILOVER")
    wait_until(lambda: new.error_of("XADD", f"{{{key}}}s", 1, "a", "b").startswith("no error"),
               "it leads", 5, 0.001)
    assert "CLUSTERDOWN" not in str(reader.read().plain()), "it need not hear of that"
    new.kill()
    wait_until(lambda: old.call("GET", key) == b"1", "the other leads again", 20)


def test_a_replica_leads_with_what_its_disk_has_if_so_told(nodes: Nodes):
    primaries, (replica,) = make_cluster(nodes, 3, 1, appendonly="yes")
    key = next(f"a{n}" for n in range(1000) if slot_of(f"a{n}") < 5000)
    with primaries[0].client(timeout_s=30) as client:
        client.call("SET", key, 1)
        assert client.call("WAITAOF", 0, 1, 0)[1] == 1, "the replica's disk has it"
    name = my_id(primaries[0])
    replica.kill()  # first, or it could be elected
    primaries[0].kill()
    replica.start()
    wait_until(lambda: "fail" in table(replica)[name][1].split(","),
               "its primary has failed", 20)
    assert replica.info("replication")["role"] == "slave", "its data are of unknown age"
    replica.call("CLUSTER", "FAILOVER", "FORCE")
    wait_until(lambda: replica.info("replication")["role"] == "master", "it leads", 20)
    wait_ok([*primaries[1:], replica])
    wait_until(lambda: replica.call("GET", key) == b"1", "it serves the key")


def test_a_primary_that_comes_back_elsewhere_follows(nodes: Nodes):
    primaries, (replica,) = make_cluster(nodes, 3, 1)
    old = primaries[0]
    old.stop()  # it hands its slots over
    wait_until(lambda: replica.info("replication")["role"] == "master", "the replica leads")
    old.port = free_port()
    old.start()
    wait_until(lambda: old.info("replication").get("master_port") == str(replica.port),
               "it follows")
    old.wait_link_up()
    assert replica.info("replication")["role"] == "master"
    wait_ok([*primaries, replica])


def test_a_handover_loses_nothing(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, threads=2)
    with Writer(*primaries, *replicas) as writer:
        for old, new in ((primaries[0], replicas[0]), (replicas[0], primaries[0])):
            assert new.call("CLUSTER", "FAILOVER") == "OK"
            wait_until(lambda: new.info("replication")["role"] == "master", "it leads", 10)
            wait_until(lambda: old.info("replication")["role"] == "slave", "the other follows", 10)
            old.wait_link_up()
            writer.go_on()
    assert writer.lost() == []
    assert writer.pause_max_s < 1, writer.pause_max_s


def test_handovers_in_a_row_need_no_snapshot(nodes: Nodes):
    (old, *_), (new,) = make_cluster(nodes, replicas=1)
    for _ in range(3):
        new.call("CLUSTER", "FAILOVER")
        wait_until(lambda: new.call("ROLE")[0] == b"master", "the replica leads")
        wait_until(lambda: old.call("ROLE")[0] == b"slave", "the old primary follows")
        old.wait_link_up()
        old, new = new, old
    assert sum(int(node.info("stats")["sync_full"]) for node in (old, new)) == 1, "the first"


def test_a_primary_that_is_told_to_end_hands_its_slots_over(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, threads=2, cluster_node_timeout=5000)
    wait_until(lambda: "loading" not in str(primaries[0].call("CLUSTER", "SHARDS")),
               "the primary has heard that its replica has the data")
    with Writer(*primaries, *replicas) as writer:
        primaries[0].stop()
        assert replicas[0].info("replication")["role"] == "master"
        writer.go_on()
        replicas[1].call("CLUSTER", "FAILOVER")
        wait_until(lambda: replicas[1].info("replication")["role"] == "master", "it leads", 10)
        writer.go_on()
    assert writer.lost() == []
    assert writer.pause_max_s < 1, writer.pause_max_s
    primaries[0].start()
    primaries[0].wait_link_up()
    assert replicas[0].info("stats")["sync_partial_ok"] == "1"
    assert f"{my_id(replicas[0])} ({replicas[0].address})" in primaries[0].log()
    assert "()" not in primaries[0].log()


def test_a_stray_connection_to_the_bus_is_logged_once(nodes: Nodes):
    node = nodes.banyan(cluster_enabled="yes")
    for _ in range(3):
        with Client(node.port + 10000) as stray:
            stray.send_raw(b"GET /health HTTP/1.1\r\n\r\n")
            assert stray.is_closed_by_peer(30)
    assert node.log().count("Rejected a message from 127.0.0.1:") == 1


def test_all_nodes_come_back_from_their_files(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, appendonly="yes", cluster_node_timeout=3000)
    ids = [my_id(node) for node in primaries + replicas]
    client = ClusterClient(*primaries)
    for number in range(50):
        client.call("SET", f"k{number}", number)
    client.close()
    for node in replicas + primaries:  # in this order no replica is elected
        node.kill()
    for node in primaries + replicas:
        node.start()
    wait_ok(primaries + replicas)
    assert ids == [my_id(node) for node in primaries + replicas]
    client = ClusterClient(*replicas)
    assert all(client.call("GET", f"k{n}") == str(n).encode() for n in range(50))
    client.close()


def test_two_nodes_do_not_share_one_identity(nodes: Nodes):
    node = nodes.banyan(cluster_enabled="yes")
    twin = Node(node.program, node.folder, {**node.settings, "logfile": ""})
    nodes.nodes.append(twin)
    said = twin.start_in_vain()
    assert "nodes.conf is used by another node" in said[-1], said
    node.kill()
    assert my_id(twin.start()) in node.log()


def errors_of(node: Node, *commands) -> list[str]:
    """What the commands are answered with on one connection."""
    client, answers = node.client(), []
    for words in commands:
        try:
            answers.append(repr(client.call(*words)))
        except ReplyError as error:
            answers.append(str(error))
    return answers


def test_clients_are_sent_to_where_their_keys_are(nodes: Nodes):
    (first, second), _ = make_cluster(nodes, primaries=2, replicas=0, threads=2)
    here = next(f"a{n}" for n in range(100) if slot_of(f"a{n}") < 8192)
    there = next(f"a{n}" for n in range(100) if slot_of(f"a{n}") >= 8192)
    moved = f"MOVED {slot_of(there)} 127.0.0.1:{second.port}"
    cross = "CROSSSLOT Keys in request don't hash to the same slot"
    assert errors_of(first, ("GET", there), ("MGET", here, there), ("MSET", here, 1, here, 2)) == [
        moved, cross, "'OK'"]
    assert errors_of(first, ("MULTI",), ("SET", here, 1), ("GET", there), ("EXEC",)) == [
        "'OK'", "'QUEUED'", moved, "EXECABORT Transaction discarded because of previous errors."]
    first.call("SET", here, 1)
    waiting = first.client()
    waiting.send("BLPOP", f"{{{here}}}list", 0)
    second.kill()
    wait_until(lambda: "CLUSTERDOWN" in first.error_of("SET", here, 1), "it stops serving", 10)
    assert str(waiting.read().plain()) == "CLUSTERDOWN The cluster is down"
    assert first.error_of("GET", here) == "CLUSTERDOWN The cluster is down"
    first.call("CONFIG", "SET", "cluster-allow-reads-when-down", "yes")
    assert first.call("GET", here) == b"1"
    assert first.error_of("SET", here, 1) == (
        "CLUSTERDOWN The cluster is down and only accepts read commands")


def test_clients_are_told_where_nodes_stand(nodes: Nodes):
    (first, second), _ = make_cluster(nodes, primaries=2, replicas=0, bind="127.0.0.1 ::1")
    assert b"availability_zone" not in first.call("HELLO")
    second.call("CONFIG", "SET", "availability-zone", "eu-1b")
    assert second.call("HELLO")[-2:] == [b"availability_zone", b"eu-1b"]
    wait_until(lambda: b"eu-1b" in first.call("CLUSTER", "SLOTS")[1][2][3], "the other one knows")
    shards = [shard[3][0] for shard in first.call("CLUSTER", "SHARDS")]
    assert sum(b"availability-zone" in node for node in shards) == 1
    second.call("CONFIG", "SET", "cluster-announce-client-ipv4", "1.2.3.4",
                "cluster-announce-client-ipv6", "fe80::7", "cluster-announce-tls-port", 7777)
    wait_until(lambda: first.call("CLUSTER", "SLOTS")[1][2][0] == b"1.2.3.4", "the other one knows")
    slot = slot_of("x")
    assert first.error_of("GET", "x") == f"MOVED {slot} 1.2.3.4:{second.port}"
    wait_until(lambda: sum(shard[3][0][4:6] == [b"tls-port", 7777]
                           for shard in first.call("CLUSTER", "SHARDS")) == 1, "that, too")
    guest = Client(first.port, "::1")
    moved, slots, known = guest.pipeline([("GET", "x"), ("CLUSTER", "SLOTS"), ("CLUSTER", "NODES")])
    assert str(moved) == f"MOVED {slot} fe80::7:{second.port}"
    assert slots[1][2][0] == b"fe80::7" and f" fe80::7:{second.port}@".encode() in known
    guest.close()


def test_slots_tell_how_much_memory_they_take(nodes: Nodes):
    (node,), _ = make_cluster(nodes, primaries=1, replicas=0, cluster_slot_stats_enabled="yes",
                              cluster_databases=2)

    def largest() -> tuple[int, int]:
        slot, figures = node.call("CLUSTER", "SLOT-STATS", "ORDERBY", "memory-bytes", "LIMIT", 1)[0]
        return slot, figures[figures.index(b"memory-bytes") + 1]
    for i in range(1000):
        node.call("SET", i, "x" * 100)
    wait_until(lambda: 100 < largest()[1] < 2000, "a few keys take little")
    client = node.client()
    client.call("SELECT", 1)
    client.call("APPEND", "big", "x" * 100_000)
    wait_until(lambda: largest()[0] == slot_of("big") and 100_000 < largest()[1] < 200_000,
               "the large one is found")
    client.call("FLUSHALL")
    wait_until(lambda: largest()[1] == 0, "it is gone")


def test_a_slot_moves_key_by_key(nodes: Nodes):
    (first, second), _ = make_cluster(nodes, primaries=2, replicas=0)
    tag = next(f"a{n}" for n in range(100) if slot_of(f"a{n}") < 8192)
    slot, one, two, none = slot_of(tag), f"{{{tag}}}1", f"{{{tag}}}2", f"{{{tag}}}3"
    for key in (one, two):
        first.call("SET", key, key, "PX", 1_000_000)
    second.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(first))
    first.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(second))
    ask = f"ASK {slot} 127.0.0.1:{second.port}"
    again = "TRYAGAIN Multiple keys request during rehashing of slot"
    assert first.call("MIGRATE", "127.0.0.1", second.port, one, 0, 5000) == "OK"
    assert errors_of(first, ("GET", one), ("GET", none), ("MGET", one, two), ("GET", two)) == [
        ask, ask, again, repr(two.encode())]
    assert errors_of(second, ("GET", one), ("ASKING",), ("GET", one), ("GET", one), ("ASKING",),
                     ("MGET", one, two)) == [
        f"MOVED {slot} 127.0.0.1:{first.port}", "'OK'", repr(one.encode()),
        f"MOVED {slot} 127.0.0.1:{first.port}", "'OK'", again]
    assert first.call("CLUSTER", "GETKEYSINSLOT", slot, 10) == [two.encode()]
    assert first.call("MIGRATE", "127.0.0.1", second.port, "", 0, 5000, "KEYS", two, none) == "OK"
    assert first.call("MIGRATE", "127.0.0.1", second.port, two, 0, 5000) == "NOKEY"
    listener = first.client()
    listener.call("SSUBSCRIBE", one)
    for node in (second, first):
        node.call("CLUSTER", "SETSLOT", slot, "NODE", my_id(second))
    assert listener.read().plain() == [b"sunsubscribe", one.encode(), 0]
    wait_until(lambda: first.error_of("GET", one).startswith("MOVED"), "the slot has moved")
    assert second.call("MGET", one, two) == [one.encode(), two.encode()]
    assert second.call("PTTL", one) > 900_000
    assert first.call("CLUSTER", "COUNTKEYSINSLOT", slot) == 0


def test_a_cluster_with_redis_servers(nodes: Nodes):
    """Each of ours has a replica of theirs, and the other way round; either can vote and lead."""
    options = {"cluster_enabled": "yes", "cluster_node_timeout": 1500}
    ours = [nodes.banyan(repl_diskless_sync_delay=0, **options) for _ in range(3)]
    theirs = [nodes.redis(**options) for _ in range(3)]
    primaries = [ours[0], theirs[0], theirs[1]]
    replicas = [theirs[2], ours[1], ours[2]]
    join(primaries, replicas)
    with Writer(*primaries, *replicas) as writer:
        for victim, heir in ((primaries[0], replicas[0]), (primaries[1], replicas[1])):
            nodes.wait_in_step(victim, heir)
            victim.kill()
            wait_until(lambda: heir.info("replication")["role"] == "master", "the heir leads", 30)
            alive = [node for node in primaries + replicas if node.is_running()]
            wait_ok(alive)
            writer.go_on()
            victim.start()
            wait_until(lambda: victim.info("replication")["role"] == "slave", "it follows", 30)
            victim.wait_link_up()
    wait_ok(primaries + replicas)


def test_messages_reach_the_subscribers_of_all_nodes(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, primaries=2, replicas=1)
    listeners = [node.client() for node in primaries + replicas]
    for client in listeners:
        client.call("SUBSCRIBE", "news")
    primaries[1].call("PUBLISH", "news", "hello")
    for client in listeners:
        assert client.read().plain()[-1] == b"hello"


def test_redis_py_follows_the_cluster(nodes: Nodes):
    if subprocess.run([PYTHON, "-c", "import redis"], capture_output=True).returncode != 0:
        raise Skip("python3-redis is not installed")
    primaries, _ = make_cluster(nodes)
    script = ("import sys, redis\n"
              "c = redis.RedisCluster(host='127.0.0.1', port=int(sys.argv[1]))\n"
              "for n in range(300): c.set(f'k{n}', n)\n"
              "assert all(c.get(f'k{n}') == str(n).encode() for n in range(300))\n"
              "print(len(c.get_primaries()), len(c.get_replicas()))\n")
    done = subprocess.run([PYTHON, "-c", script, str(primaries[0].port)], capture_output=True,
                          text=True, timeout=60)
    assert done.stdout.split() == ["3", "3"], done.stderr[-2000:]


def test_a_node_leaves_and_is_forgotten(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, replicas=1)
    gone = my_id(replicas[0])
    replicas[0].call("CLUSTER", "RESET", "HARD")
    assert my_id(replicas[0]) != gone
    assert cluster_info(replicas[0])["cluster_known_nodes"] == "1"
    assert replicas[0].call("DBSIZE") == 0
    primaries[0].call("CLUSTER", "FORGET", gone)
    wait_until(lambda: all(gone not in table(node) for node in primaries), "all forget it")


for slow in (test_redis_cli_makes_a_cluster_and_moves_its_slots, test_a_cluster_with_redis_servers):
    slow.limit_s = 150
