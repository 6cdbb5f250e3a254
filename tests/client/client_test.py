"""The client library in front of real servers, ours and those of Redis, that fail over, move slots
and refuse: tests/client/driver.cc is the program."""
import json
import socket
import subprocess
import threading
import time
from contextlib import suppress

from lib.cluster import join, make_cluster, my_id, slot_of
from lib.fake import Talk
from lib.nodes import Node, Nodes, Skip, redis_path, server_path
from lib.tls import Certificates
from lib.wait import wait_until
from proxy.proxy_routes_test import wait_all_read_at
from sentinel.sentinel_test import port_told_by, sentinel, wait_known


class Driver:
    def __init__(self, servers: str, *words: str):
        program = server_path().parent / "banyan-client-driver"
        if not program.exists():
            raise Skip("banyan-client-driver is not built")
        self.process = subprocess.Popen([program, servers, *words], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def ask(self, command: str) -> str:
        self.process.stdin.write(command + "\n")
        self.process.stdin.flush()
        return self.process.stdout.readline().strip()

    def result(self) -> dict[str, int]:
        """Of `load`."""
        output, _ = self.process.communicate(timeout=50)
        return json.loads(output)

    def __enter__(self) -> "Driver":
        return self

    def __exit__(self, *_) -> None:
        self.process.stdin.close()
        self.process.wait(10)


def check_load(found: dict[str, int]) -> None:
    assert found["reads"] > 100 and found["read_errors"] == found["ran_twice"] == 0, found


def follow_a_switch(nodes: Nodes, program) -> dict[str, int]:
    """Kills the primary of a group while the library is busy."""
    data = [nodes.start(program, {"repl-diskless-sync-delay": 0}) for _ in range(3)]
    watchers = [sentinel(nodes, program, data[0], "sentinel down-after-milliseconds g 500")
                for _ in range(3)]
    for replica in data[1:]:
        replica.follow(data[0])
    wait_known(watchers, 2)
    hosts = ",".join(node.address for node in watchers)
    with Driver(f"redis+sentinel://{hosts}/g", "load", "6", "4") as driver:
        wait_until(lambda: data[0].call("EXISTS", "counter:3"), "the load has begun")
        data[0].kill()
        killed = time.monotonic()
        wait_until(lambda: any(port_told_by(watcher) != data[0].port for watcher in watchers),
                   "a Sentinel tells of the new primary", 30, every_s=0.002)
        outage_ms = (time.monotonic() - killed) * 1000
        found = driver.result()
    check_load(found)
    assert found["slowest_ms"] < outage_ms + 1000, (found, outage_ms)
    return found


def test_calls_go_on_when_a_sentinel_group_switches(nodes: Nodes):
    follow_a_switch(nodes, server_path())


def test_calls_go_on_when_redis_and_its_sentinels_switch(nodes: Nodes):
    if not redis_path():
        raise Skip("redis-server is not installed")
    follow_a_switch(nodes, redis_path())


def check_commands(driver: Driver) -> None:
    assert driver.ask("mset a 1 b 2 c 3 d 4") == "OK"
    assert driver.ask("mget d none a b") == "[4 (nil) 1 2]"
    assert driver.ask("exists a b c d e") == "4"
    assert driver.ask("del a e b") == "2"
    assert driver.ask("dbsize") == "2"
    assert driver.ask("object encoding c") == "int"
    assert driver.ask("incr nowhere") == "1"
    assert driver.ask("lpush c x").startswith("error WRONGTYPE")
    assert "would change the state of a connection" in driver.ask("select 1")


def scan(driver: Driver) -> list[str]:
    cursor, keys = "0", []
    while True:
        cursor, *more = driver.ask(f"scan {cursor} count 7").replace("[", "").replace(
            "]", "").split()
        keys += more
        if cursor == "0":
            return sorted(keys)


def follow_a_cluster(primaries: list[Node], replicas: list[Node]) -> None:
    hosts = ",".join(node.address for node in primaries[1:])
    with Driver(f"redis+cluster://{hosts}", "ask") as driver:
        check_commands(driver)
        for number in range(100):
            assert driver.ask(f"set scanned{number} x") == "OK"
        assert set(scan(driver)) >= {f"scanned{number}" for number in range(100)}
        wait_until(lambda: all(replica.offset() == primary.offset() for primary, replica
                               in zip(primaries, replicas)), "the replicas have the keys")
        assert driver.ask("nearest get scanned7") == "x"
        assert driver.ask("cached get scanned7") == driver.ask("cached get scanned7") == "x"
        slot = slot_of("scanned7")
        owner = next(node for node in primaries if node.call(
            "CLUSTER", "COUNTKEYSINSLOT", slot))
        other = next(node for node in primaries if node is not owner)
        other.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(owner))
        owner.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(other))
        owner.call("MIGRATE", other.host, other.port, "scanned7", 0, 5000)
        assert driver.ask("get scanned7") == "x"  # ASK
        for node in (other, owner):
            node.call("CLUSTER", "SETSLOT", slot, "NODE", my_id(other))
        assert driver.ask("get scanned7") == "x"  # MOVED
    with Driver(f"redis+cluster://{hosts}", "load", "5", "4") as driver:
        wait_until(lambda: any(b"counter" in key for node in primaries
                               for key in node.call("KEYS", "counter*")), "the load has begun")
        primaries[0].kill()
        check_load(driver.result())


def test_a_cluster_is_followed(nodes: Nodes):
    follow_a_cluster(*make_cluster(nodes))


def test_a_cluster_of_redis_is_followed(nodes: Nodes):
    members = [nodes.redis(cluster_enabled="yes", cluster_node_timeout=1000,
                           repl_diskless_sync_delay=0) for _ in range(6)]
    join(members[:3], members[3:])
    follow_a_cluster(members[:3], members[3:])


def test_a_ring_has_each_key_on_its_server(nodes: Nodes):
    first, second = nodes.banyan(), nodes.redis()
    servers = f"redis://{first.address}*1,redis://{second.address}*2"
    with Driver(f"ring:jedis,{servers}", "ask") as driver:
        check_commands(driver)
        for number in range(50):
            driver.ask(f"set key{number} {number}")
        counts = [node.call("DBSIZE") for node in (first, second)]
        assert min(counts) > 5 and sum(counts) == 53
        assert len(scan(driver)) == 53
        second.kill()
        errors = [driver.ask(f"get key{number}") for number in range(50)]
        assert sum("refused" in each or "closed" in each for each in errors) == counts[1] - sum(
            1 for key in ("c", "d", "nowhere") if "refused" in driver.ask(f"get {key}"))


def test_a_ring_whose_servers_differ_in_their_login_is_refused(nodes: Nodes):
    address = nodes.banyan().address
    with Driver(f"ring:jedis,redis://{address}*1,redis://{address}/1*1", "ask") as driver:
        assert driver.process.wait(20) != 0


def test_a_script_that_answers_like_a_refusal_runs_once(nodes: Nodes):
    server = nodes.banyan()
    script = r"redis.call('incr',KEYS[1])return{err='LOADING\32x'}"  # the driver splits at spaces
    with Driver(f"redis://{server.address}", "ask") as driver:
        for way in ("", "together", "together get n ,"):
            assert driver.ask(f"{way} eval {script} 1 n").endswith("error LOADING x")
    assert server.call("GET", "n") == b"3"


def test_pipelines_of_a_ring_publish_where_the_subscribers_are(nodes: Nodes):
    servers = [nodes.banyan(), nodes.banyan()]
    urls = ",".join(f"redis://{server.address}*1" for server in servers)
    with Driver(f"ring:jedis,{urls}", "ask") as driver:
        for name in (f"c{number}" for number in range(20)):
            driver.ask(f"set {name} x")
            with next(each for each in servers if each.call("EXISTS", name)).client() as subscriber:
                subscriber.call("SUBSCRIBE", name)
                for way in ("together", "atomic"):
                    assert driver.ask(f"{way} publish {name} m") == "1"


def wait_subscriber(driver: Driver, nodes: list[Node], question: str = "NUMSUB") -> None:
    """The library does nothing while no thread calls it."""
    wait_until(lambda: driver.ask("exists k") and any(
        node.call("PUBSUB", question, "news") == [b"news", 1] for node in nodes),
        "the client has subscribed", 20)


def test_subscribers_go_on_and_hear_of_gaps(nodes: Nodes):
    data = [nodes.banyan(repl_diskless_sync_delay=0) for _ in range(3)]
    watchers = [sentinel(nodes, server_path(), data[0], "sentinel down-after-milliseconds g 500")
                for _ in range(3)]
    for replica in data[1:]:
        replica.follow(data[0])
    wait_known(watchers, 2)
    hosts = ",".join(node.address for node in watchers)
    with Driver(f"redis+sentinel://{hosts}/g", "ask") as driver:
        assert driver.ask("listen names news") == "OK"
        wait_subscriber(driver, data)
        data[0].call("PUBLISH", "news", "first")
        assert driver.ask("hear") == "news first"
        data[0].pause()  # its connections stay open
        wait_until(lambda: all(port_told_by(watcher) != data[0].port for watcher in watchers),
                   "the Sentinels tell of the new primary", 30)
        new = next(node for node in data[1:] if node.port == port_told_by(watchers[0]))
        wait_subscriber(driver, data[1:])
        new.call("PUBLISH", "news", "second")
        assert [driver.ask("hear"), driver.ask("hear")] == ["gap", "news second"]


def test_subscribers_of_sharded_channels_follow_their_slot(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0)
    owner, other = sorted(primaries, key=lambda node: "MOVED" in node.error_of("GET", "news"))
    with Driver(f"redis+cluster://{owner.address}", "ask") as driver:
        assert driver.ask("listen sharded news") == "OK"
        wait_subscriber(driver, [owner], "SHARDNUMSUB")
        owner.call("SPUBLISH", "news", "first")
        assert driver.ask("hear") == "news first"
        owner.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot_of("news"), slot_of("news"),
                   "NODE", my_id(other))
        wait_until(lambda: "MOVED" in owner.error_of("GET", "news"), "the slot moves")
        wait_subscriber(driver, [other], "SHARDNUMSUB")
        other.call("SPUBLISH", "news", "second")
        assert [driver.ask("hear"), driver.ask("hear")] == ["gap", "news second"]


def test_replicas_without_sentinels_take_over(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    with Driver(f"redis://{replica.address},{primary.address}", "ask") as driver:
        assert driver.ask("set k v") == "OK"
        nodes.wait_in_step(primary, replica)
        assert driver.ask("replica get k") == "v"
        primary.kill()
        replica.call("REPLICAOF", "NO", "ONE")
        assert driver.ask("get k") == "v"  # sent again, if it met the end of the connection
        assert (answer := driver.ask("append k w")) == "2", answer


def test_reads_from_replicas_are_near_and_fresh(nodes: Nodes):
    primary = nodes.banyan(availability_zone="a")
    link = nodes.cutter(primary)
    near, far = nodes.banyan(availability_zone="b"), nodes.banyan(availability_zone="c")
    near.follow(link)
    far.follow(primary)
    servers = ",".join(node.address for node in (primary, near, far))
    with Driver(f"redis://{servers}", "--zone", "b:300", "ask") as driver:
        assert driver.ask("set k 0") == "OK"
        nodes.wait_in_step(primary, near, far)
        wait_all_read_at(near, lambda: driver.ask("nearest get k"), "0")
        link.stall()
        assert driver.ask("set k 1") == "OK"
        too_old_at = time.monotonic() + 0.3  # until then, any server may answer
        wait_until(lambda: driver.ask("nearest get k") == "1" and time.monotonic() > too_old_at,
                   "old data are refused", 2)
        for _ in range(50):
            assert driver.ask("nearest get k") == "1"


def test_reads_from_replicas_find_own_writes(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    link = nodes.cutter(primary)
    replica.follow(link)
    servers = f"redis://{primary.address},{replica.address}"
    with Driver(servers, "--zone", ":5000", "--own-writes", "ask") as driver:
        assert driver.ask("set k 0") == "OK"
        wait_until(lambda: driver.ask("replica get k") == "0" and reads(replica), "it has it", 10)
        for number in range(100):
            assert driver.ask(f"set k {number}") == "OK"
            assert driver.ask("replica get k") == str(number)
        link.stall()
        assert driver.ask("set k new") == "OK"
        before = reads(replica)
        assert driver.ask("replica get k") == "new"
        assert driver.ask("replica get k") == "new"
        assert reads(replica) == before
    with Driver(servers, "--own-writes", "ask") as driver:
        assert "requires a maximum lag" in driver.process.stdout.readline()


def reads(node: Node) -> int:
    found = node.info("commandstats").get("cmdstat_get", "calls=0,")
    return int(found.split("calls=")[1].split(",")[0])


def test_one_caller_loads_for_all(nodes: Nodes):
    redis = nodes.redis()
    drivers = [Driver(f"redis://{redis.address}", "ask") for _ in range(3)]
    for driver in drivers:  # all at once
        driver.process.stdin.write("fetch user:1 Ann 200\n")
        driver.process.stdin.flush()
    answers = [driver.process.stdout.readline().split() for driver in drivers]
    assert [name for name, _ in answers] == ["Ann"] * 3
    assert sum(int(questions) for _, questions in answers) == 1
    one, other = drivers[0], drivers[1]
    assert one.ask("fetch {odd}user}:2 - 0").startswith("(nil)")
    assert other.ask("fetch {odd}user}:2 Bob 0").startswith("(nil)")  # remembered
    assert other.ask("forget {odd}user}:2") == "OK"
    assert one.ask("fetch {odd}user}:2 Bob 0").startswith("Bob")
    # What was read before a change is not stored after it.
    one.process.stdin.write("fetch user:3 old 2000\n")
    one.process.stdin.flush()
    wait_until(lambda: redis.call("EXISTS", "{user:3}~load"), "it loads")
    assert other.ask("forget user:3") == "OK"
    assert one.process.stdout.readline().startswith("old")
    assert redis.call("EXISTS", "user:3") == 0
    # A loader that takes long keeps its lease.
    one.process.stdin.write("fetch user:4 slow 1600\n")
    one.process.stdin.flush()
    wait_until(lambda: redis.call("EXISTS", "{user:4}~load"), "it loads")
    assert other.ask("fetch user:4 quick 0").startswith("slow")
    one.process.stdout.readline()
    for driver in drivers:
        driver.__exit__()


class FilterInFront(threading.Thread):
    """A server that passes commands on to another, but for BF.MEXISTS, which it answers."""

    def __init__(self, port: int, known: set[bytes]):
        super().__init__(daemon=True)
        self.target, self.known = port, known
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.start()

    def run(self) -> None:
        near = self.listener.accept()[0]
        far = socket.create_connection(("127.0.0.1", self.target))
        talk, replies = Talk(near), far.makefile("rb")
        with near, far, suppress(ConnectionError):  # the client leaves
            while words := talk.command():
                if words[0] == b"BF.MEXISTS":
                    found = b"".join(b":%d\r\n" % (word in self.known) for word in words[2:])
                    near.sendall(b"*%d\r\n" % (len(words) - 2) + found)
                    continue
                far.sendall(b"*%d\r\n" % len(words) + b"".join(
                    b"$%d\r\n%s\r\n" % (len(word), word) for word in words))
                near.sendall(self.reply(replies))

    def reply(self, replies) -> bytes:
        line = replies.readline()
        count = int(line[1:]) if line[:1] in b"$*" else -1
        if line.startswith(b"$") and count >= 0:
            return line + replies.read(count + 2)
        return line + b"".join(self.reply(replies) for _ in range(count))


def test_a_filter_answers_for_keys_that_exist_nowhere(nodes: Nodes):
    server = FilterInFront(nodes.redis().port, {b"user:1"})
    with Driver(f"redis://127.0.0.1:{server.port}", "ask") as driver:
        assert driver.ask("fetch user:2 Bob 0 users") == "Bob 1"  # it is not complete yet
        server.known.add(b"~built")
        absent = [driver.ask(f"fetch user:{number} x 0 users") for number in range(10, 60)]
        assert sum(answer.startswith("(nil)") for answer in absent) >= 48  # a few are checked
        assert driver.ask("fetch user:1 Ann 0 users").startswith("Ann")


def test_logins_sockets_and_tls(nodes: Nodes):
    node = nodes.banyan(requirepass="secret", unixsocket=str(nodes.folder / "socket"))
    for servers, expected in [(f"redis://:secret@{node.address}/3", "OK"),
                              (f"redis://default:secret@{node.address}", "OK"),
                              (f"redis://:wrong@{node.address}", "AUTH: WRONGPASS"),
                              (f"redis://{node.address}", "NOAUTH"),
                              ("redis://127.0.0.1:1", "127.0.0.1:1: Connection refused")]:
        with Driver(servers, "ask") as driver:
            assert expected in driver.ask("set k v"), servers
    with Driver(f"unix://{nodes.folder}/socket", "ask") as driver:
        assert "NOAUTH" in driver.ask("ping")
    nodes.tls = Certificates(nodes.folder / "tls")
    encrypted = nodes.banyan(tls_auth_clients="no")
    authority = str(nodes.folder / "tls/authority.crt")
    with Driver(f"rediss://{encrypted.address}", "--authority", authority, "ask") as driver:
        assert driver.ask("set k v") == "OK"
    with Driver(f"rediss://{encrypted.address}", "ask") as driver:
        assert "certificate" in driver.ask("set k v")


def test_calls_wait_for_servers_that_have_too_many_clients(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    nodes.wait_in_step(primary, replica)
    with primary.client() as first, replica.client() as second:
        for client in (first, second):
            client.call("CONFIG", "SET", "maxclients", 1)
        servers = f"redis://default:x@{primary.address},{replica.address}"
        with Driver(servers, "ask") as driver:
            driver.process.stdin.write("set k v\n")
            driver.process.stdin.flush()
            wait_until(lambda: all(b"rejected_connections:0" not in client.call("INFO", "stats")
                                   for client in (first, second)), "both have refused it")
            for client in (first, second):
                client.call("CONFIG", "SET", "maxclients", 100)
            assert driver.process.stdout.readline() == "OK\n"


def hits_of_cached_reads(node: Node, driver: Driver, reads: int) -> int:
    """How many lookups the server makes for so many cached reads of the key k."""
    before = int(node.info("stats")["keyspace_hits"])
    for _ in range(reads):
        driver.ask("cached get k")
    return int(node.info("stats")["keyspace_hits"]) - before


def test_cached_replies_follow_the_server(nodes: Nodes):
    for node in (nodes.banyan(threads=2), nodes.redis()):
        with Driver(f"redis://{node.address}", "ask") as driver, node.client() as other:
            other.call("SET", "k", "0")
            # Reads go to the server until the client has seen that the cache's connection is open.
            wait_until(lambda: hits_of_cached_reads(node, driver, 1) == 0, "a read is cached")
            assert int(node.info("clients")["tracking_clients"]) == 1
            for number in range(1, 20):
                assert driver.ask("cached get k") == driver.ask("cached get k")
                other.call("SET", "k", number)
                wait_until(lambda: driver.ask("cached get k") == str(number), "the new value", 1)
                assert driver.ask(f"set k own{number}") == "OK"
                assert driver.ask("cached get k") == f"own{number}"
            assert hits_of_cached_reads(node, driver, 100) < 10
