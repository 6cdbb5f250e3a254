"""banyan-proxy in the place of Twemproxy: with the same file, beside Debian's nutcracker."""
import os
import signal
import subprocess
import threading
from pathlib import Path

from devkit.group import Group
from lib.nodes import Node, Nodes, Skip, server_path
from lib.nutcracker import NamingServers, places
from lib.ports import free_ports
from lib.proxy import proxy_path
from lib.resp import Client, ReplyError
from lib.twemproxy import Twemproxy, Twins, start_ours
from lib.wait import wait_until
from proxy.places_test import make_pools, random_keys


def file_of(servers: list[Node], more: str = "", name: str = "alpha", port: str = "PORT1") -> str:
    """Servers are named by their numbers, so that their ports do not matter."""
    lines = "".join(f"   - {server.address}:1 s{i}\n" for i, server in enumerate(servers))
    return f"{name}:\n  listen: {port}\n  redis: true\n{more}  servers:\n{lines}"


def test_keys_are_where_twemproxy_has_them(nodes: Nodes):
    pools, keys, servers = make_pools(), random_keys(500), NamingServers(25)
    text = "".join(pool.lines(servers.ports).replace(f"127.0.0.1:{pool.port}\n", f"PORT{i}\n")
                   for i, pool in enumerate(pools))
    try:
        with Twins(nodes, text, text) as twins:
            for i, pool in enumerate(pools):
                found = []
                for program in (twins.theirs, twins.ours):
                    pool.port = program.ports[f"PORT{i}"]
                    found.append(places(pool, keys))
                assert found[0] == found[1], f"{pool.hash} {pool.distribution} {pool.tag}"
    finally:
        servers.close()


# Every command that nutcracker 0.5 passes on, with keys in one place where it wants several.
COMMANDS = """
SET s hello|GET s|APPEND s x|STRLEN s|GETRANGE s 1 3|SETRANGE s 2 ZZ|GETSET s other|SETNX s n
SETNX t n|SETBIT b 7 1|GETBIT b 7|BITCOUNT b|BITPOS b 1|BITFIELD b GET u8 0|INCR n|INCRBY n 5|DECR n
DECRBY n 2|INCRBYFLOAT f 1.5|PSETEX p 100000 v|SETEX p 100 v|GETEX p PERSIST|GETDEL p|GET p|SET s
GET s extra|MSET a 1 b2 2 c 3 d 4|MGET a b2 c d missing a|DEL a b2 missing|UNLINK c d|TOUCH s
EXISTS s|TYPE s|EXPIRE s 1000|TTL missing|PTTL missing|PERSIST s|TTL s|PEXPIRE s 100000
EXPIREAT s 9999999999|PEXPIREAT s 9999999999999|PERSIST s|DUMP missing|RESTORE r 0 garbage
SORT missing|COPY {q}a {q}b|HSET h f 1 g 2|HGET h f|HMSET h i 3|HMGET h f g x|HGETALL h|HKEYS h
HVALS h|HLEN h|HEXISTS h f|HDEL h f|HINCRBY h g 2|HINCRBYFLOAT h g 0.5|HSETNX h z 1|HSTRLEN h z
HSCAN h 0|HRANDFIELD missing|LPUSH l a b c|RPUSH l d|LPUSHX l e|RPUSHX l f|LRANGE l 0 -1|LLEN l
LINDEX l 1|LINSERT l BEFORE a x|LSET l 0 y|LREM l 1 a|LTRIM l 0 3|LPOP l|RPOP l|LPOS l b
RPOPLPUSH {l}a {l}b|LMOVE {l}a {l}b LEFT LEFT|SADD u a|SCARD u|SISMEMBER u a|SMISMEMBER u a b
SMEMBERS u|SRANDMEMBER u|SSCAN u 0|SPOP u|SREM u a|SADD {u}1 a b|SADD {u}2 b c|SDIFF {u}1 {u}2
SINTER {u}1 {u}2|SMOVE {u}1 {u}2 a|SDIFFSTORE {u}3 {u}2 {u}1|SINTERSTORE {u}3 {u}1 {u}2
SUNIONSTORE {u}3 {u}1 {u}2|SCARD {u}3|ZADD z 1 a 2 b 3 c|ZCARD z|ZCOUNT z 1 2|ZINCRBY z 5 a
ZLEXCOUNT z - +|ZRANGE z 0 -1 WITHSCORES|ZRANK z b|ZRANGEBYLEX z - +|ZRANGEBYSCORE z 1 9
ZREVRANGE z 0 1|ZREVRANGEBYSCORE z 9 1|ZREVRANK z a|ZSCORE z a|ZMSCORE z a x|ZSCAN z 0|ZPOPMIN z
ZPOPMAX z|ZREM z a|ZREMRANGEBYRANK z 0 0|ZREMRANGEBYSCORE z 1 2|ZREMRANGEBYLEX z - +|ZADD {z}1 1 a
ZADD {z}2 2 a|ZUNIONSTORE {z}3 2 {z}1 {z}2|ZINTERSTORE {z}3 2 {z}1 {z}2|PFADD hll a b|PFCOUNT hll
PFADD {hll}2 c|PFMERGE {hll}3 {hll}2|PFCOUNT {hll}3|GEOADD g 13.3 38.1 P 15.0 37.5 C|GEODIST g P C
GEOHASH g P C|GEOPOS g P|GEORADIUS g 15 37 200 km|GEORADIUSBYMEMBER g P 200 km
GEOSEARCH g FROMMEMBER P BYRADIUS 200 km|EVAL return{KEYS[1],ARGV[1]} 1 k v
EVALSHA 0000000000000000000000000000000000000000 1 k|PING|GET l
SUNION {u}1|ZADD {z}1 1 a 2 b|ZADD {z}2 3 b 4 c|ZDIFF 2 {z}1 {z}2|ZDIFFSTORE {z}4 2 {z}1 {z}2
ZINTER 2 {z}1 {z}2 WITHSCORES|ZUNION 2 {z}1 {z}2 WITHSCORES|ZRANDMEMBER {z}4
ZRANGESTORE {z}5 {z}1 0 -1|ZREVRANGEBYLEX {z}1 + -|GEOADD {g}1 13.3 38.1 P
GEOSEARCHSTORE {g}2 {g}1 FROMLONLAT 13 38 BYRADIUS 200 km|GEOPOS {g}2 P|COMMAND|LOLWUT
"""


def reply_to(proxy: Twemproxy, words: list[str]) -> str:
    """As text, since errors are compared, too. Nutcracker closes the connection for what it does
    not know. LOLWUT draws something else each time, and ends with a version."""
    with proxy.client() as client:
        try:
            return repr(client.call(*words))[-20 if words == ["LOLWUT"] else 0:]
        except ReplyError as error:
            return f"error {error}"
        except (ConnectionError, EOFError):
            return "closed"


def test_replies_are_equal(nodes: Nodes):
    more = '  hash_tag: "{}"\n'
    theirs, ours = ([nodes.banyan() for _ in range(2)] for _ in range(2))
    with Twins(nodes, file_of(theirs, more), file_of(ours, more)) as twins:
        supported, different = set(), []
        for line in COMMANDS.strip().replace("\n", "|").split("|"):
            words = line.split(" ")
            expected, given = (reply_to(proxy, words) for proxy in (twins.theirs, twins.ours))
            if expected != "closed":
                supported.add(words[0])
                if expected != given:
                    different.append(f"{line}: {expected} there, {given} here")
        assert not different, "\n".join(different)
        assert len(supported) > 100, len(supported)


def test_logins_are_alike(nodes: Nodes):
    """The errors have other words."""
    text = file_of([nodes.banyan(requirepass="secret")], "  redis_auth: secret\n")
    with Twins(nodes, text, text) as twins:
        for words, expected in ((["GET", "a"], "error NOAUTH"), (["AUTH", "wrong"], "error "),
                                (["AUTH", "secret"], "'OK'")):
            for proxy in (twins.theirs, twins.ours):
                assert reply_to(proxy, words).startswith(expected), words


def test_statistics_have_the_same_names(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(2)]
    spread = "  hash: murmur\n"  # keys that are alike, too
    text = file_of(servers, spread) + file_of(servers, spread, "b", "PORT2")
    with Twins(nodes, text, text) as twins:
        clients = [proxy.client() for proxy in (twins.theirs, twins.ours)]
        for client in clients:
            for number in range(100):
                client.call("SET", f"k{number}", "v" * 10)
            client.call("MGET", *(f"k{number}" for number in range(20)))
        requests = [{server: pool["requests"] for server, pool in known["alpha"].items()
                     if isinstance(pool, dict)}
                    for known in [wait_until(lambda: gathered(twins.theirs), "it has gathered"),
                                  twins.ours.statistics()]]
        assert requests[0] == requests[1] and sum(requests[1].values()) == 102
        theirs, ours = twins.theirs.statistics(), twins.ours.statistics()
        assert names(theirs) == names(ours)
        for name in ("client_connections", "s0", "s1"):
            # Nutcracker may have gathered the last requests without their replies.
            wait_until(lambda: twins.theirs.statistics()["alpha"][name] == ours["alpha"][name],
                       f"nutcracker has {ours['alpha'][name]} for {name}")
        assert ours["alpha"]["fragments"] == 2  # nutcracker has 0, whatever it splits
        for client in clients:
            client.close()


def gathered(proxy: Twemproxy) -> dict | None:
    figures = proxy.statistics()
    total = sum(figures["alpha"][server]["requests"] for server in ("s0", "s1"))
    return figures if total == 102 else None


def names(figures: dict) -> list:
    return [(name, names(value) if isinstance(value, dict) else None)
            for name, value in figures.items()]


class Caller:
    """A client that goes on with one connection: what it sees of a change."""

    def __init__(self, proxy: Twemproxy):
        self.client, self.count, self.is_over = proxy.client(), 0, False
        self.failure: Exception | None = None
        self.thread = threading.Thread(target=self._run)
        self.thread.start()

    def _run(self) -> None:
        try:
            while not self.is_over:
                keys = [f"key{self.count}:{i}" for i in range(10)]
                replies = self.client.pipeline([("SET", key, key) for key in keys] +
                                               [("GET", key) for key in keys])
                assert replies == ["OK"] * 10 + [key.encode() for key in keys], replies
                self.count += 1
        except (AssertionError, OSError, ReplyError) as failure:
            self.failure = failure

    def go_on(self) -> None:
        goal = self.count + 20
        wait_until(lambda: self.failure or self.count > goal, "the client goes on")
        assert self.failure is None, self.failure

    def close(self) -> None:
        self.is_over = True
        self.thread.join()
        self.client.close()


def test_a_changed_file_drops_nobody(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(3)]
    proxy = start_ours(nodes, "workers: 2\n" + file_of(servers[:2]), "-v", "6")
    callers = [Caller(proxy) for _ in range(4)]
    subscriber = proxy.client()
    subscriber.call("SUBSCRIBE", "news")
    try:
        callers[0].go_on()
        assert servers[2].call("DBSIZE") == 0
        # Nobody says that it has changed.
        proxy.write("workers: 2\n" + file_of(servers) +
                    file_of(servers[2:], name="b", port="PORT2"))
        wait_until(lambda: "new settings" in proxy.log(), "the file has been read")
        wait_until(lambda: servers[2].call("DBSIZE") > 0, "the new server has keys")
        with proxy.client("PORT2") as client:
            assert client.call("DBSIZE") > 0
        for caller in callers:
            caller.go_on()
        with proxy.client() as client:
            wait_until(lambda: client.call("PUBLISH", "news", "hi") > 0, "it is subscribed again")
        assert subscriber.answer()[2] == b"hi"
        proxy.file.write_text(proxy.file.read_text().replace("redis: true", "redis: maybe", 1))
        proxy.hang_up()
        wait_until(lambda: "line 4: redis: 'maybe'" in proxy.log(), "the error is in the log")
        for caller in callers:
            caller.go_on()
        # The second pool goes, and its clients with it.
        leaving = proxy.client("PORT2")
        leaving.call("PING")
        proxy.write("workers: 2\n" + file_of(servers[:1]))
        proxy.hang_up()
        wait_until(lambda: leaving.socket.recv(1) == b"", "its clients are sent away")
        for caller in callers:
            caller.go_on()
        assert list(proxy.statistics())[-1] == "alpha"
    finally:
        for caller in callers:
            caller.close()
        subscriber.close()
        proxy.close()


def test_a_failed_server_is_left_out(nodes: Nodes):
    """Its keys go to the same servers as with nutcracker; no other key moves."""
    servers = [nodes.banyan() for _ in range(4)]
    more = ("  hash: murmur\n  timeout: 5000\n  auto_eject_hosts: true\n"
            "  server_failure_limit: 2\n  server_retry_timeout: 15000\n")  # it outlasts the checks
    text = file_of(servers, more)
    keys = [f"k{number}" for number in range(200)]
    with Twins(nodes, text, text) as twins:
        client = twins.ours.client()
        assert client.pipeline([("SET", key, "before") for key in keys]) == ["OK"] * len(keys)
        servers[1].kill()
        reads = [("GET", key) for key in keys]
        for proxy in (twins.theirs, twins.ours):
            wait_until(lambda proxy=proxy: answers(proxy, reads), "all keys have a server")
        values = client.pipeline(reads)
        assert set(values) == {b"before", None}, values
        kept = [key for key, value in zip(keys, values) if value]
        assert 100 < len(kept) < 190, len(kept)
        assert client.pipeline([("SET", key, key) for key in keys]) == ["OK"] * len(keys)
        with twins.theirs.client() as other:
            assert other.pipeline(reads) == [key.encode() for key in keys]
        assert twins.ours.statistics()["alpha"]["server_ejects"] == 1
        servers[1].start()
        wait_until(lambda: client.pipeline([("SET", key, "after") for key in keys]) and
                   servers[1].call("DBSIZE") == len(keys) - len(kept), "it is back", 30)


def answers(proxy: Twemproxy, commands: list[tuple]) -> bool:
    with proxy.client() as client:
        return not any(isinstance(reply, ReplyError) for reply in client.pipeline(commands))


def test_servers_may_be_groups_of_sentinels(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    group = Group(nodes.folder)
    group.configure(free_ports(3), down_after_ms=1000)
    try:
        group.start(server_path())
        sentinels = "".join(f"   - {each.address}\n" for each in group.sentinels)
        proxy = start_ours(nodes, "alpha:\n  listen: PORT1\n  redis: true\n  timeout: 20000\n"
                           f"  sentinels:\n{sentinels}  servers:\n   - mymaster:1 s0\n")
        with Client(proxy.ports["PORT1"], timeout_s=30) as client:
            client.call("SET", "k", 1)
            wait_until(lambda: all(node_has(node, "k") for node in group.nodes),
                       "the replicas have it")
            group.nodes[0].stop(how=9)
            # A write could be lost on its way to the dead one; a read is repeated.
            assert client.call("GET", "k") == b"1"
            assert client.call("INCR", "k") == 2
        proxy.close()
    finally:
        for member in reversed(group.members):
            member.stop(how=9)


def node_has(node, key: str) -> bool:
    with Client(node.port) as client:
        return client.call("EXISTS", key) == 1


def test_options(nodes: Nodes):
    if not proxy_path().exists():
        raise Skip("banyan-proxy is not built")
    file = nodes.folder / "n.yml"
    file.write_text("a:\n  listen: 127.0.0.1:1\n  redis: true\n  servers:\n   - h:1:1\n  hush: 1\n")

    def said(*options: str) -> tuple[int, str]:
        done = subprocess.run([proxy_path(), *options], capture_output=True, text=True, timeout=20)
        return done.returncode, done.stdout + done.stderr

    assert said("-t", "-c", str(file)) == (1, f"banyan-proxy: {file}: line 6: hush: no such key\n")
    file.write_text(file.read_text().replace("  hush: 1\n", ""))
    assert said("-t", "-c", str(file)) == \
        (0, f"banyan-proxy: configuration file '{file}' syntax is ok\n")
    assert "server_ejected_at" in said("-D")[1] and said("-V")[1].startswith("Banyan proxy v=")
    assert said("-c")[0] == 1


def test_a_new_process_takes_over_from_one_in_the_background(nodes: Nodes):
    pid_file = nodes.folder / "pid"
    proxy = start_ours(nodes, file_of([nodes.banyan()]))
    proxy.close()
    subprocess.run([*proxy.process.args, "-d", "-p", pid_file], check=True, timeout=20)
    first = last = int(wait_until(lambda: pid_file.exists() and pid_file.read_text(), "its pid"))
    try:
        with proxy.client() as client:
            assert client.call("SET", "k", "v") == "OK"
            os.kill(first, signal.SIGUSR1)
            wait_until(lambda: not Path(f"/proc/{first}").exists(), "the first one ends")
            last = int(pid_file.read_text())
            assert last != first and client.call("GET", "k") == b"v"
            assert proxy.statistics()["curr_connections"] > 0
        with proxy.client() as client:
            assert client.call("GET", "k") == b"v"
    finally:
        os.kill(last, signal.SIGTERM)
    wait_until(lambda: not pid_file.exists(), "the last one removes the file")


def test_signals(nodes: Nodes):
    """HUP is the file's (above); here are those for the log, and the end."""
    proxy = start_ours(nodes, file_of([nodes.banyan()]))
    try:
        proxy.hang_up()  # nothing has changed: of interest only at a higher level
        proxy.process.send_signal(signal.SIGTTIN)

        def is_told() -> bool:
            proxy.hang_up()
            return "nothing has changed" in proxy.log()
        wait_until(is_told, "it says more", every_s=0.1)
        proxy.process.send_signal(signal.SIGINT)
        assert proxy.process.wait(10) == 1
    finally:
        proxy.close()


test_servers_may_be_groups_of_sentinels.limit_s = 120
test_a_changed_file_drops_nobody.limit_s = 120
test_replies_are_equal.limit_s = 120
