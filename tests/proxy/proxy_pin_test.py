"""banyan-proxy: clients whose keys are kept on one shard, and tags in rings."""
from lib.cluster import make_cluster, my_id, slot_of
from lib.nodes import Nodes
from lib.proxy import start_proxy, url_of
from lib.resp import ReplyError
from lib.wait import wait_until
from proxy.proxy_succession_test import replace

COMMANDS = [line.split() for line in """\
MSET a 1 b 2 {c} 3
MGET a b {c} none
MSETNX d 1 e 2
MSETEX 2 f 1 g 2 EX 1000
RENAME a h
COPY b i
BITOP OR j b {c}
OBJECT ENCODING b
EXISTS a b h i j
RPUSH list 3 1 2 3 1 2 3
MSET w1 9 w2 8 w3 7
SORT list BY w* GET w* GET # STORE sorted
SORT list BY nosort LIMIT 0 2
LRANGE sorted 0 -1
LMOVE list other LEFT LEFT
BLPOP none list 1
LMPOP 2 none list LEFT COUNT 2
LMPOP 1 none LEFT
ZADD z1 1 x 2 y
ZADD z2 3 x
ZUNIONSTORE z3 2 z1 z2 WEIGHTS 1 2
BZPOPMAX none z3 1
ZMPOP 2 none z3 MIN
XADD s1 1-1 f {jobs}v
XADD s2 1-1 f v
XREAD COUNT 1 STREAMS s1 s2 0 0
XGROUP CREATE s1 streams 0
XREADGROUP GROUP streams c STREAMS s1 >
KEYS sort*
KEYS nothing
PUBLISH channel x
LPOP b
DEL b d e none""".splitlines()]
CALL = "local reply = redis.pcall(unpack(ARGV)) " \
    "return type(reply) == 'table' and reply.err and 'error' or reply"


def keys_of(*servers) -> list[bytes]:
    return sorted(key for server in servers for key in server.call("KEYS", "*"))


def scan(call, *options) -> list[bytes]:
    cursor, found = b"0", []
    for _ in range(1000):
        cursor, page = call("SCAN", cursor, *options)
        found += page
        if cursor == b"0":
            break
    return sorted(found)


def pinned_cluster(nodes: Nodes, pin: str = "jobs"):
    members, _ = make_cluster(nodes, 2, 0, cluster_node_timeout=20_000)
    return members, start_proxy(nodes, f"redis+cluster://{members[0].address}", "--pin", pin)


def test_a_pinned_client_of_a_cluster_gets_the_replies_of_a_single_server(nodes: Nodes):
    (members, proxy), single = pinned_cluster(nodes), nodes.banyan()
    digest = proxy.call("SCRIPT", "LOAD", CALL)
    assert digest == single.call("SCRIPT", "LOAD", CALL)
    by_digest = [("EVALSHA", digest, 0, *words) for words in COMMANDS]
    queued = [words for words in COMMANDS if words[0] != "KEYS"]  # it goes to all nodes
    ways = [COMMANDS, [("MULTI",), *queued, ("EXEC",)], by_digest,
            [("WATCH", "a", "b"), ("MULTI",), *by_digest, ("EXEC",)],
            [("EVAL", "#!lua\n" + CALL, 0, *words) for words in COMMANDS]]
    for protocol in (2, 3):
        ours, theirs = proxy.client(protocol=protocol), single.client(protocol=protocol)
        for commands in ways:
            for server in (*members, single):
                server.call("FLUSHALL")
            for words, got, wanted in zip(commands, ours.pipeline(commands),
                                          theirs.pipeline(commands)):
                assert got == wanted, (words, got, wanted)
            assert keys_of(*members) == [b"{jobs}" + key for key in keys_of(single)]


def test_a_pinned_script_sees_its_own_names_and_lines(nodes: Nodes):
    members, proxy = pinned_cluster(nodes)
    composing = "redis.call('SET', KEYS[1], 1) redis.call('SET', KEYS[1] .. ':more', 2) return KEYS"
    assert proxy.call("EVAL", composing, 2, "a", "") == [b"a", b""]
    assert proxy.call("EVAL", "return #KEYS", 0) == 0
    assert keys_of(*members) == [b"{jobs}a", b"{jobs}a:more"]
    assert proxy.call("EVAL", "return redis.call('MSET', 0.1, 'x', 1e15, 'y')", 0) == "OK"
    assert proxy.call("MGET", "0.1", 10**15) == [b"x", b"y"]
    assert b"pins to a slot" in proxy.call("EVAL", "return redis.pcall('DBSIZE').err", 0)
    assert "user_script:3" in proxy.error_of("EVAL", "\n\nerror('here')", 0)
    digests = [each.call("SCRIPT", "LOAD", "return KEYS") for each in members]
    assert proxy.error_of("EVALSHA", digests[0], 1, "a").startswith("NOSCRIPT")
    assert proxy.call("SCRIPT", "EXISTS", digests[0]) == [0]


def test_a_pinned_user_neither_sees_nor_deletes_the_keys_of_others(nodes: Nodes):
    members, proxy = pinned_cluster(nodes, "worker=jobs")
    for member in members:
        member.call("ACL", "SETUSER", "worker", "on", ">word", "~*", "+@all")
    proxy.call("MSET", "a", "theirs", "b", "theirs")
    client = proxy.client()
    client.call("AUTH", "worker", "word")
    client.call("MSET", "a", "mine", "c", "mine")
    replace(proxy)
    assert proxy.process.wait(30) == 0
    for call in (client.call, lambda *words: client.call("EVAL", CALL, 0, *words)):
        assert scan(call) == [b"a", b"c"] and scan(call, "MATCH", "c") == [b"c"]
    for reply in client.pipeline([("FLUSHDB",), ("EVAL", "redis.call('FLUSHALL')", 0), ("DBSIZE",),
                                  ("FCALL", "f", 0), ("PSUBSCRIBE", "__keyevent*")]):
        assert isinstance(reply, ReplyError) and "pins to a slot" in str(reply), reply
    assert client.pipeline([("GET", "a"), ("RESET",), ("GET", "a")])[::2] == [b"mine", b"theirs"]


def test_a_pinned_user_of_a_ring_has_one_server(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(3)]
    users = nodes.folder / "users.acl"
    users.write_text("user worker on >word ~* &* +@all\n")
    proxy = start_proxy(nodes, *map(url_of, servers), "--ring", "jedis", "--pin", "worker=jobs",
                        "--acl-file", str(users))
    proxy.call("SET", "jobs", "marks the server")
    home = next(each for each in servers if each.call("DBSIZE"))
    client = proxy.client()
    client.call("AUTH", "worker", "word")
    pairs = [word for number in range(20) for word in (f"k{number}", 1)]
    assert proxy.error_of("MSETNX", *pairs).startswith("CROSSSLOT")
    assert client.call("MSETNX", *pairs) == 1 and home.call("DBSIZE") == 21
    counted = proxy.info("servers")[f"server{servers.index(home)}"]
    assert ",requests=2," in counted, counted


def test_a_ring_honours_tags_only_when_told_to(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(3)]
    ring = [*map(url_of, servers), "--ring", "ketama:murmur"]
    pairs = [word for number in range(50) for word in (f"{number}{{user}}", 1)]
    assert start_proxy(nodes, *ring).error_of("MSETNX", *pairs).startswith("CROSSSLOT")
    assert start_proxy(nodes, *ring, "--hash-tag", "{}").call("MSETNX", *pairs) == 1


def test_a_pinned_script_waits_while_its_keys_are_on_two_nodes(nodes: Nodes):
    members, proxy = pinned_cluster(nodes, "b")
    (source, target), slot = members, slot_of("b")
    client = proxy.client(timeout_s=30)
    client.call("SET", "n", 100)
    target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(target))
    client.send("EVAL", CALL, 0, "INCR", "n")
    wait_until(lambda: "errorstat_TRYAGAIN" in target.info("errorstats"), "it is refused")
    source.call("MIGRATE", target.host, target.port, "{b}n", 0, 10_000)
    for node in (target, source):
        node.call("CLUSTER", "SETSLOT", slot, "NODE", my_id(target))
    assert client.answer() == 101
