"""banyan-proxy --non-atomic: requests with keys on several shards get the replies of one server."""
import random
import time

from dashboard.sharded_test import SLOTS, start_groups
from lib.cluster import make_cluster, my_id, slot_of
from lib.nodes import Node, Nodes
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import Reply, ReplyError, encode
from lib.wait import wait_until
from proxy.proxy_blocking_test import wait_blocked
from proxy.proxy_succession_test import error_of, replace

OPTION = "--non-atomic"
CROSSSLOT = "CROSSSLOT Keys in request don't hash to the same slot"
A, B = "b", "a"  # keys of the first and of the second of two shards
FAR_MS = 4_000_000_000_000


def two_shards(nodes: Nodes, *options: str) -> tuple[Proxy, Node, Node]:
    assert slot_of(A) < 8192 <= slot_of(B)
    (first, second), _ = make_cluster(nodes, 2, 0, cluster_node_timeout=None,
                                      cluster_allow_replica_migration="no")
    return start_proxy(nodes, f"redis+cluster://{first.address}", OPTION, *options), first, second


def two_servers(nodes: Nodes, first: Node, second: Node, *options: str) -> Proxy:
    """Keys that begin with B are on the second server. Either may be a cutter."""
    return start_proxy(nodes, f"redis://127.0.0.1:{first.port}", "--prefix", B,
                       f"redis://127.0.0.1:{second.port}", OPTION, *options)


def calls(server: Node, name: str) -> int:
    found = server.info("commandstats").get(f"cmdstat_{name}", "calls=0,")
    return int(found.split("calls=")[1].split(",")[0])


def transaction(*commands: tuple) -> list[tuple]:
    return [("MULTI",), *commands, ("EXEC",)]


class Draw:
    """Random requests on a few keys of each type. Some name a key of another type."""

    def __init__(self, seed: int):
        self.chance, self.last_id = random.Random(seed), 0

    def pick(self, *choices):
        return self.chance.choice(choices)

    def key(self, kind: str) -> str:
        kind = self.pick(*"lszx") if self.chance.random() < 0.02 else kind
        return f"{self.chance.randrange(5)}{kind}"

    def keys(self, kind: str) -> list[str]:
        return [self.key(self.pick(*kind)) for _ in range(self.chance.randint(1, 4))]

    def write(self) -> tuple:
        self.last_id += 1
        member, score = self.pick(*"mnopq", "", 7), self.pick(0, 0.1, 0.7, -3, 1e20, "inf", "-inf")
        return self.pick(("RPUSH", self.key("l"), member), ("SADD", self.key("s"), member),
                         ("ZADD", self.key("z"), score, member),
                         ("XADD", self.key("x"), self.last_id, "f", member),
                         ("PEXPIREAT", self.key(self.pick(*"lszx")), FAR_MS + self.last_id))

    def pop(self) -> tuple:
        lists, sets = self.keys("l"), self.keys("z")
        count = self.pick((), (), ("COUNT", 2), ("COUNT", 0))
        wait = self.pick(0.005, 0.005, -1, "x")
        of_lists = (len(lists), *lists, self.pick("LEFT", "RIGHT", "RIGHT", "UP"), *count)
        of_sets = (len(sets), *sets, self.pick("MIN", "MAX"), *count)
        return self.pick((self.pick("BLPOP", "BRPOP"), *lists, wait), ("LMPOP", *of_lists),
                         (self.pick("BZPOPMIN", "BZPOPMAX"), *sets, wait), ("ZMPOP", *of_sets),
                         ("BLMPOP", 0.005, *of_lists), ("BZMPOP", 0.005, *of_sets))

    def rename(self) -> tuple:
        kind = self.pick(*"lszx")
        name, *options = self.pick(("RENAME",), ("RENAMENX",), ("COPY",), ("COPY", "REPLACE"),
                                   ("COPY", "WRONG"))
        return name, self.key(kind), self.key(kind), *options

    def read_streams(self) -> tuple:
        keys = self.keys("x")
        ids = [self.pick(0, "$", "+", max(self.last_id - 30, 0)) for _ in keys]
        return ("XREAD", *self.pick((), ("COUNT", 2)), *self.pick((), ("BLOCK", 5)), "STREAMS",
                *keys, *ids)

    def combine(self) -> tuple:
        sets, mixed = self.keys("s"), self.keys("zzzs")
        weights = self.pick((), ("WEIGHTS", *(self.pick(0, 1, 0.3, -2) for _ in mixed)))
        how = self.pick((), ("AGGREGATE", self.pick("SUM", "MIN", "MAX", "COUNT")))
        scores, limit = self.pick((), ("WITHSCORES",)), self.pick((), ("LIMIT", self.pick(0, 1)))
        return self.pick(
            (self.pick("SUNION", "SINTER", "SDIFF"), *sets),
            (self.pick("SINTERCARD", "SUNIONCARD", "SDIFFCARD"), len(sets), *sets, *limit),
            (self.pick("ZUNION", "ZINTER"), len(mixed), *mixed, *weights, *how, *scores),
            ("ZDIFF", len(mixed), *mixed, *scores), ("ZINTERCARD", len(mixed), *mixed, *limit))

    def request(self) -> list[tuple]:
        if self.chance.random() < 0.2:
            return transaction(*(self.pick(self.write(), self.write(), ("ECHO", "e"),
                                           ("PEXPIRETIME", self.key(self.pick(*"lszx"))),
                                           ("EVAL", "return KEYS[1]", 1, self.key("l")))
                                 for _ in range(self.chance.randrange(7))))
        return [self.pick(self.write, self.write, self.pop, self.rename, self.read_streams,
                          self.combine, self.combine)()]


def comparable(command: tuple, reply: Reply) -> Reply:
    if command[0] in ("SUNION", "SINTER", "SDIFF") and reply.kind != "-":
        return Reply(reply.kind, sorted(reply.value, key=lambda member: member.value))
    return reply


def compare_with_one_server(nodes: Nodes, proxy: Proxy, pipelines: int) -> None:
    single = nodes.banyan()
    wait_until(lambda: proxy.call("MGET", *range(20)), "the proxy reaches the servers", 30)
    for protocol in (2, 3):
        draw = Draw(seed=protocol)
        clients = [node.client(protocol=protocol) for node in (proxy, single)]
        for _ in range(pipelines):
            commands = [command for _ in range(20) for command in draw.request()]
            for client in clients:
                client.send_raw(b"".join(encode(*command) for command in commands))
            for command in commands:
                ours, theirs = (comparable(command, client.read()) for client in clients)
                assert ours == theirs, f"RESP{protocol} {command}: {ours} instead of {theirs}"
        for node in (proxy, single):
            node.call("FLUSHALL")


def test_a_cluster_replies_like_one_server(nodes: Nodes):
    compare_with_one_server(nodes, two_shards(nodes)[0], 150)


def test_a_ring_replies_like_one_server(nodes: Nodes):
    urls = [url_of(nodes.banyan()) for _ in range(3)]
    compare_with_one_server(nodes, start_proxy(nodes, *urls, "--ring", "modula:md5", OPTION), 40)


def test_sharded_groups_reply_like_one_server(nodes: Nodes):
    first = nodes.banyan()
    start_groups(nodes, first, nodes.banyan())
    compare_with_one_server(
        nodes, start_proxy(nodes, url_of(first), "--slots", str(SLOTS), OPTION), 40)


def test_what_cannot_be_split_is_refused_with_advice(nodes: Nodes):
    proxy, first, _ = two_shards(nodes)
    client = proxy.client()
    for start in range(0, 100_000, 10_000):
        client.call("SADD", (A, B)[start // 50_000], *range(start, start + 10_000))
    assert client.call("SUNIONCARD", 2, A, B) == 100_000
    client.call("SADD", A, "one too many")
    for words, reason in ((("SUNION", A, B), "more than 100000 members"),
                          (("ZINTERCARD", 2, A, B), "more than 100000 members"),
                          (("LMOVE", A, B, "LEFT", "LEFT"), ""), (("WATCH", A, B), ""),
                          (("SUNIONSTORE", A, B), ""), (("COPY", A, B, "DB", 0), "with DB"),
                          (("XREAD", "MAXCOUNT", 1, "STREAMS", A, B, 0, 0), "MAXCOUNT"),
                          (("BLPOP", *range(129), 0), "more than 128 keys")):
        error = error_of(client, *words)
        assert error.startswith(CROSSSLOT) and reason in error and "--pin" in error, error
    *_, refusal, result = client.pipeline([("WATCH", A), *transaction(("DEL", A), ("DEL", B))])
    assert str(refusal).startswith(CROSSSLOT) and str(result).startswith("EXECABORT")
    assert client.call("EXISTS", A, B) == 2
    plain = start_proxy(nodes, f"redis+cluster://{first.address}")
    assert plain.error_of("SINTER", A, B) == plain.error_of("BLPOP", A, B, 0) == CROSSSLOT


def test_a_pop_without_a_direction_is_refused_under_its_own_name(nodes: Nodes):
    proxy, _, _ = two_shards(nodes)
    assert "'blmpop'" in str(proxy.client().pipeline([("BLMPOP", 1, 2, A, B)]))


def test_pinned_clients_stay_atomic(nodes: Nodes):
    proxy, first, second = two_shards(nodes, "--pin", A)
    assert proxy.client().pipeline([*transaction(("SET", A, 1), ("SET", B, 2)), ("RENAME", A, B),
                                    ("GET", B)])[-3:] == [["OK", "OK"], "OK", b"1"]
    assert (calls(first, "exec"), calls(first, "dump"), second.call("DBSIZE")) == (1, 0, 0)


def test_a_transaction_that_one_server_refuses_runs_nowhere(nodes: Nodes):
    proxy, first, second = two_shards(nodes)
    for server in (first, second):
        server.call("ACL", "SETUSER", "ann", "on", ">x", "~*", "+@all", "-incr", "-discard")
    client = proxy.client()
    client.call("AUTH", "ann", "x")
    for refused, reason in ((("INCR", B), "NOPERM"), (("NOSUCH", B), "unknown command")):
        error = str(client.pipeline(transaction(("SET", A, 1), refused))[-1])
        assert error.startswith("EXECABORT") and reason in error, error
    assert str(client.pipeline(transaction(("SET", A, 1), ("SET", B, 1), ("GET",)))[-1]) \
        .startswith("EXECABORT")
    second.call("CONFIG", "SET", "maxmemory", 1)
    assert "OOM" in str(client.pipeline(transaction(("SET", A, 1), ("SET", B, 1)))[-1])
    assert client.call("EXISTS", A, B) == 0
    second.call("CONFIG", "SET", "maxmemory", 0)
    assert client.pipeline(transaction(("SET", A, 1), ("SET", B, 1)))[-1] == ["OK", "OK"]


def test_a_transaction_says_whether_a_part_may_have_run(nodes: Nodes):
    first, second = nodes.banyan(), nodes.banyan()
    link = nodes.cutter(second)
    client = two_servers(nodes, first, link).client()
    link.refuse()
    assert str(client.pipeline(transaction(("INCR", A), ("INCR", B)))[-1]).startswith("TRYAGAIN")
    assert first.call("GET", A) is None
    link.resume()
    wait_until(lambda: client.call("SET", B, 0), "the server is back")
    link.cut_after(len("+OK\r\n+QUEUED\r\n+OK\r\n+OK\r\n*0\r\n") + 1)  # after the rehearsal
    error = str(client.pipeline(transaction(("INCR", A), ("INCR", B)))[-1])
    assert error.startswith("UNCERTAIN 1 of 2 parts"), error
    assert (first.call("GET", A), second.call("GET", B)) == (b"1", b"1")


def test_large_values_and_known_scripts_are_split_too(nodes: Nodes):
    proxy, first, second = two_shards(nodes)
    client, large = proxy.client(), random.Random(1).randbytes(3_000_000)
    digest = client.call("SCRIPT", "LOAD", "return redis.call('STRLEN', KEYS[1])")
    for server in (first, second):
        server.call("SCRIPT", "FLUSH")
    *_, result, renamed, value = client.pipeline([
        *transaction(("SET", A, large), ("EVALSHA", digest, 1, B), ("EVALSHA", digest, 1, A)),
        ("RENAME", A, B), ("GET", B)])
    assert (result, renamed, value == large) == (["OK", 0, len(large)], "OK", True)


def test_a_rename_does_not_delete_a_write_that_came_in_between(nodes: Nodes):
    first, second = nodes.banyan(), nodes.banyan()
    client = two_servers(nodes, first, second).client()
    second.call("ACL", "SETUSER", "default", "-banyan.custody")  # the pause must stop RESTORE

    def interrupted(name: str):
        client.pipeline([("DEL", A, B), ("RPUSH", A, "old")])
        second.call("CLIENT", "PAUSE", 60_000, "WRITE")
        client.send(name, A, B)
        wait_blocked(second, 1)
        first.call("RPUSH", A, "new")
        second.call("CLIENT", "UNPAUSE")
        return client.read_reply().plain(), *(client.call("LRANGE", key, 0, -1) for key in (A, B))

    for name in ("RENAME", "RENAMENX"):
        error, *lists = interrupted(name)
        assert str(error).startswith("UNCERTAIN") and lists == [[b"old", b"new"], [b"old"]]


def test_a_time_series_is_not_renamed_away_from_its_rules(nodes: Nodes):
    proxy, *_ = two_shards(nodes)
    proxy.call("TS.ADD", A, 1, 1)
    assert "time series" in proxy.error_of("RENAME", A, B)
    assert proxy.call("COPY", A, B) == 1 and proxy.call("EXISTS", A) == 1


def test_a_login_without_the_right_to_read_the_slots_is_refused_for_good(nodes: Nodes):
    proxy, *servers = two_shards(nodes)
    for server in servers:
        server.call("ACL", "SETUSER", "app", "on", ">word", "~*", "+@read", "+@connection")
    refusal, pong = proxy.client().pipeline([("AUTH", "app", "word"), ("PING",)])
    assert str(refusal).startswith("NOPERM") and "cluster|slots" in str(refusal) and pong == "PONG"


def test_a_rename_follows_a_slot_that_moves_key_by_key(nodes: Nodes):
    proxy, first, second = two_shards(nodes)
    second.call("CLUSTER", "SETSLOT", slot_of(A), "IMPORTING", my_id(first))
    first.call("CLUSTER", "SETSLOT", slot_of(A), "MIGRATING", my_id(second))
    client = proxy.client()
    assert client.pipeline([("SET", B, "x"), ("RENAME", B, A), ("GET", A)]) == ["OK", "OK", b"x"]

    client.send("RENAME", A, B)
    wait_until(lambda: calls(first, "discard") > 20, "the rename waits for the slot")
    for server in (second, first):
        server.call("CLUSTER", "SETSLOT", slot_of(A), "NODE", my_id(second))
    assert client.read_reply().plain() == "OK"
    assert client.pipeline([("GET", A), ("GET", B)]) == [None, b"x"]


def test_a_rename_keeps_its_source_until_a_replica_has_the_copy(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 2, 2, cluster_node_timeout=None,
                                       cluster_allow_replica_migration="no")
    client = start_proxy(nodes, f"redis+cluster://{primaries[0].address}", OPTION,
                         "--timeout", "2000").client()
    client.call("SET", A, "old")
    assert client.call("RENAME", A, B) == "OK"
    assert replicas[1].call("DBSIZE") == 1

    replicas[0].pause()
    assert error_of(client, "RENAME", B, A).startswith("UNCERTAIN")
    assert client.call("GET", B) == b"old"
    client.call("DEL", A)

    replicas[0].kill()
    wait_until(lambda: primaries[0].info("replication")["connected_slaves"] == "0",
               "the primary has lost its replica")
    assert "no replica that could be promoted is in sync" in error_of(client, "RENAME", B, A)
    assert (client.call("GET", A), client.call("GET", B)) == (None, b"old")


def test_the_servers_check_the_rights_for_the_command_itself(nodes: Nodes):
    proxy, *servers = two_shards(nodes)
    proxy.call("SADD", A, "member")
    for number, (rule, words) in enumerate((
            ("-rename", ("RENAME", A, B)), ("-restore", ("RENAME", A, B)),
            ("-multi", ("RENAME", A, B)), ("-copy", ("COPY", A, B)), ("-sunion", ("SUNION", A, B)),
            ("-sintercard", ("SINTERCARD", 2, A, B)), ("-brpop", ("BRPOP", B, "c", 0)),
            ("-xread", ("XREAD", "BLOCK", 0, "STREAMS", B, "c", "$", "$")))):
        for server in servers:
            server.call("ACL", "SETUSER", number, "on", ">x", "~*", "+@all", rule)
        with proxy.client() as client:
            client.call("AUTH", number, "x")
            assert error_of(client, *words).startswith("NOPERM"), rule
            assert (client.call("EXISTS", A), client.call("EXISTS", B)) == (1, 0), rule


def test_waiting_clients_share_one_request_for_each_key(nodes: Nodes):
    proxy, first, second = two_shards(nodes)
    clients = [proxy.client() for _ in range(20)]
    for client in clients:
        client.send("BRPOP", A, B, 0)
    wait_until(lambda: calls(second, "brpop") == len(clients), "each has found nothing")
    for server in (first, second):
        wait_blocked(server, 1)
    first.call("LPUSH", A, "job")
    ready = wait_until(lambda: [each for each in clients if each.has_data()], "one gets the job")
    assert [client.answer() for client in ready] == [[A.encode(), b"job"]]
    assert calls(first, "brpop") < 10
    second.call("LPUSH", B, *range(19))
    assert sorted(int(each.answer()[1]) for each in clients if each not in ready) == [*range(19)]
    for server in (first, second):
        wait_blocked(server, 0)


WAITS = [(("BLPOP", A, B, 0), ("RPUSH", B, "job"), [b"a", b"job"]),
         (("BZPOPMIN", "{b}z", "{a}z", 30), ("ZADD", "{a}z", 1, "job"), [b"{a}z", b"job", b"1"]),
         (("XREAD", "BLOCK", 0, "STREAMS", "{b}x", "{a}x", "$", "$"),
          ("XADD", "{a}x", 2, "f", "new"), [[b"{a}x", [[b"2-0", [b"f", b"new"]]]]])]


def start_waits(proxy: Proxy, server: Node) -> list:
    proxy.call("XADD", "{a}x", 1, "f", "old")
    clients = [proxy.client(timeout_s=30) for _ in WAITS]
    for client, (wait, *_) in zip(clients, WAITS):
        client.send_raw(encode(*wait) + encode("ECHO", "next"))
    wait_until(lambda: calls(server, "xread") and calls(server, "bzpopmin")
               and calls(server, "blpop"), "all have found nothing")
    wait_blocked(server, len(WAITS))
    return clients


def end_waits(proxy: Proxy, clients: list) -> None:
    for client, (_, push, expected) in zip(clients, WAITS):
        assert not client.has_data()
        proxy.call(*push)
        assert [client.answer(), client.answer()] == [expected, b"next"]


def test_waits_follow_a_slot_that_moves(nodes: Nodes):
    proxy, first, second = two_shards(nodes)
    clients = start_waits(proxy, second)
    second.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot_of(B), slot_of(B), "NODE",
                my_id(first))
    wait_blocked(first, 2 * len(WAITS))
    end_waits(proxy, clients)
    assert proxy.client().pipeline([*transaction(("SET", A, 1), ("SET", B, 2)), ("RENAME", B, A),
                                    ("GET", A)])[-3:] == [["OK", "OK"], "OK", b"2"]


def test_waits_and_split_writes_outlast_a_failover(nodes: Nodes):
    primaries, replicas = make_cluster(nodes)
    proxy = start_proxy(nodes, f"redis+cluster://{primaries[0].address}", OPTION)
    clients = start_waits(proxy, primaries[2])
    nodes.wait_in_step(primaries[2], replicas[2])
    primaries[2].kill()
    wait_until(lambda: proxy.call("EXISTS", "{a}x"), "a replica takes over", 30)
    assert proxy.client().pipeline([*transaction(("SET", "{b}s", 1), ("SET", "{a}s", 2)),
                                    ("RENAME", "{a}s", "{b}s"), ("GET", "{b}s")])[-3:] == \
        [["OK", "OK"], "OK", b"2"]
    end_waits(proxy, clients)


def test_waits_move_to_a_new_process(nodes: Nodes):
    proxy, _, second = two_shards(nodes)
    clients = start_waits(proxy, second)
    replace(proxy)
    assert proxy.process.wait(20) == 0
    end_waits(proxy, clients)


def test_a_wait_ends_by_time_by_command_and_with_its_client(nodes: Nodes):
    proxy, first, _ = two_shards(nodes)
    client = proxy.client()
    began = time.monotonic()
    assert client.call("BLPOP", A, B, 0.2) is None and time.monotonic() - began > 0.19
    own_id = client.call("CLIENT", "ID")
    client.send("BLPOP", A, B, 0)
    wait_until(lambda: proxy.call("CLIENT", "UNBLOCK", own_id), "it is unblocked")
    assert client.answer() is None
    wait_blocked(first, 0)
    client.send("BLPOP", A, B, 0)
    wait_blocked(first, 1)
    client.close()
    wait_blocked(first, 0)
    assert [proxy.call("RPUSH", A, "job"), proxy.call("BLPOP", B, A, 1)] == [1, [b"b", b"job"]]


def test_a_user_needs_no_rights_beyond_the_command(nodes: Nodes):
    servers = nodes.banyan(), nodes.banyan()
    proxy = two_servers(nodes, *servers)
    for server in servers:
        server.call("ACL", "SETUSER", "ann", "on", ">x", "~*", "+brpop", "+xread")
    client = proxy.client()
    client.call("AUTH", "ann", "x")
    client.send("BRPOP", A, B, 0)
    wait_until(lambda: calls(servers[1], "brpop") > 2, "the proxy polls")
    proxy.call("LPUSH", B, "job")
    assert client.answer() == [b"a", b"job"]
    proxy.call("XADD", "ax", 1, "f", "old")
    client.send("XREAD", "BLOCK", 0, "STREAMS", "bx", "ax", "$", "$")
    wait_until(lambda: calls(servers[1], "xread") >= 2, "the end of the stream is known")
    proxy.call("XADD", "ax", 2, "f", "new")
    assert client.answer() == [[b"ax", [[b"2-0", [b"f", b"new"]]]]]


def test_servers_without_the_waiting_commands_are_polled(nodes: Nodes):
    first, second = nodes.redis(), nodes.redis()
    client = two_servers(nodes, first, second).client()
    client.send("BRPOP", A, B, 0)
    wait_until(lambda: calls(second, "llen") > 3, "the proxy polls")
    second.call("LPUSH", B, "job")
    assert client.answer() == [b"a", b"job"]
    assert client.pipeline([*transaction(("SET", A, 1), ("SET", B, 2)), ("RENAME", B, A),
                            ("GET", A)])[-3:] == [["OK", "OK"], "OK", b"2"]


def test_an_element_whose_reply_was_lost_comes_first_in_the_next_pop(nodes: Nodes):
    first, second = nodes.banyan(), nodes.banyan()
    link = nodes.cutter(second)
    client = two_servers(nodes, first, link).client(timeout_s=30)
    assert client.call("BRPOP", A, B, 0.01) is None  # the next pop finds a connection that is open
    second.call("LPUSH", B, "taken")
    wait_blocked(second, 0)
    second.call("CLIENT", "PAUSE", 60_000, "WRITE")
    client.send("BRPOP", B, A, 0.1)
    wait_blocked(second, 1)
    link.stall("down")
    second.call("CLIENT", "UNPAUSE")
    wait_until(lambda: not second.call("EXISTS", B), "the server takes the element")
    first.call("LPUSH", A, 1, 2)
    link.refuse()
    lost = client.read_reply().plain()
    assert lost is None or (isinstance(lost, ReplyError) and str(lost).startswith("UNCERTAIN"))
    assert client.call("BRPOP", B, A, 5) == [b"b", b"1"]  # the other server still serves
    link.resume()
    wait_until(lambda: client.call("LLEN", B) == 0, "the server is back")
    assert [client.call("BRPOP", A, B, 0.01) for _ in range(3)] == \
        [[b"a", b"taken"], [b"b", b"2"], None]


test_a_cluster_replies_like_one_server.limit_s = 180
