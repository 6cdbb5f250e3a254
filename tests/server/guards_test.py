"""Each command that changes data is stopped by each guard. Which commands these are is found by
trying all of the table, because the guards rely on flags that a command may lack."""
import struct
from collections.abc import Callable

from lib.cluster import wait_ok
from lib.generate import Command, read_table
from lib.nodes import Node, Nodes
from lib.ports import free_port
from lib.resp import Client, ReplyError, info
from lib.table_walk import TAG, Examples, fill
from lib.wait import wait_until

# These change the server or the connection in a way that would end the search.
NOT_TRIED = ("acl", "client", "config", "debug", "failover", "monitor", "psync", "replconf",
             "replicaof", "shutdown", "slaveof", "sync", "multi", "quit", "reset", "hello",
             "select", "subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe",
             "sunsubscribe", "wait", "waitaof", "save", "bgsave", "bgrewriteaof", "script debug",
             "cluster meet", "cluster reset", "cluster delslots", "cluster delslotsrange",
             "cluster flushslots", "cluster setslot", "cluster syncslots")
# As in Redis, these need no permission for keys.
WITHOUT_KEYS = ("flushall", "flushdb", "swapdb", "function")
ATTEMPTS_FOR_WRITES = 1500
# The table does not describe the arguments of these closely enough to derive an example.
GIVEN_CHANGES = {words[0].decode(): words for words in map(bytes.split, (
    b"ft.create new SCHEMA a TAG", b"ft.alter index SCHEMA ADD b TAG", b"ft.drop index",
    b"ft.dropindex index DD", b"ft.aliasadd new index", b"ft.aliasupdate new index",
    b"ft.add index new 1 FIELDS a b", b"ft.safeadd index new 1 FIELDS a b", b"ft.del index old",
    b"ft.dictdel words a", b"ft.sugdel typed a", b"ft.synupdate index group a b",
    b"vrem vectors a", b"vsetattr vectors a {}", b"ts.deleterule {t}ts0 {t}ts1",
    b"ts.createrule {t}ts0 {t}ts1 AGGREGATION max 10",
    b"ts._piece {t}ts2 HEAD " + struct.pack("<13Q", 0, 0, 4096, 2, 0, 0, 0, 1, 0, 0, 0, 0, 0),
    b"ft.aliasdel alias", b"ft._merge indexes-1:\x05index" + b"\xff" * 8 + b"\x01\x00"))}


class Subject:
    def __init__(self, node: Node):
        self.node, self.client = node, node.client()

    def state(self) -> list:
        return self.client.pipeline([("DEBUG", "DIGEST"), ("FUNCTION", "LIST", "WITHCODE"),
                                     ("FT._CATALOG",)])

    def fill(self, command: Command) -> None:
        fill(self.client, command)
        if command.group == "search":
            self.client.call("FT.CREATE", "index", "SCHEMA", "a", "TAG")
            self.client.call("FT.ALIASADD", "alias", "index")
            self.client.call("FT.DICTADD", "words", "a")
            self.client.call("FT.SUGADD", "typed", "a", 1)
            self.client.call("HSET", "old", "a", "b")
        if command.name in ("vrem", "vsetattr"):
            self.client.call("VADD", "vectors", "VALUES", 1, 1, "a")
        if command.name == "ts.deleterule":
            self.client.call(*GIVEN_CHANGES["ts.createrule"])

    def find_change(self, command: Command) -> list[bytes] | None:
        """Returns an example of the command that changes data."""
        self.fill(command)
        examples = Examples(command, payload=self.client.call("DUMP", TAG + b"string0"))
        tried = list(examples.with_each_option(10, 2))
        if command.name in GIVEN_CHANGES:
            tried.insert(0, GIVEN_CHANGES[command.name])
        elif "write" in command.flags:
            tried += [examples.one() for _ in range(ATTEMPTS_FOR_WRITES)]
        before = self.state()
        for words in tried:
            self.client.pipeline([tuple(words)])
            if self.state() != before:
                return words
        return None

    def as_user(self, words: list[bytes], *rules: str) -> None:
        self.client.call("ACL", "SETUSER", "limited", "reset", "on", "nopass", "&*", *rules)
        with Client(self.node.port) as client:
            client.call("AUTH", "limited", "any")
            client.pipeline([tuple(words)])

    def with_setting(self, words: list[bytes], name: str, value: object, usual: object) -> None:
        self.client.pipeline([("CONFIG", "SET", name, value), tuple(words),
                              ("MULTI",), tuple(words), ("EXEC",),
                              ("EVAL", "return redis.call(unpack(ARGV))", 0, *words),
                              ("CONFIG", "SET", name, usual)])

    def during_pause(self, words: list[bytes]) -> None:
        self.client.call("CLIENT", "PAUSE", 60_000, "WRITE")
        with Client(self.node.port) as client:
            number = client.call("CLIENT", "ID")
            client.send(*words)
            wait_until(lambda: client.has_data() or
                       info(self.client, "clients")["blocked_clients"] == "1",
                       "the command has ended or waits")
            self.client.call("CLIENT", "KILL", "ID", number)
        wait_until(lambda: not self.client.call("CLIENT", "LIST", "ID", number), "it is gone")
        self.client.call("CLIENT", "UNPAUSE")

    def as_replica(self, words: list[bytes]) -> None:
        self.client.call("REPLICAOF", "127.0.0.1", free_port())
        self.client.pipeline([tuple(words), ("EVAL", "return redis.call(unpack(ARGV))", 0, *words)])
        self.client.call("REPLICAOF", "NO", "ONE")

    def guards(self, command: Command,
               is_cluster: bool) -> dict[str, Callable[[list[bytes]], object]]:
        guards = {
            "a read-only script": lambda words: self.client.pipeline(
                [("EVAL_RO", "return redis.call(unpack(ARGV))", 0, *words)]),
            "a pause of writes": self.during_pause,
            "min-replicas-to-write":
                lambda words: self.with_setting(words, "min-replicas-to-write", 1, 0),
            "a user without @write": lambda words: self.as_user(words, "~*", "+@all", "-@write")}
        if command.words[0].decode() not in WITHOUT_KEYS:
            guards |= {
                "a user who only reads keys": lambda words: self.as_user(words, "%R~*", "+@all"),
                "a user with other keys": lambda words: self.as_user(words, "~other:*", "+@all")}
        if command.group == "search" and not command.name.startswith(
                ("ft.drop", "ft.sug", "ft.add", "ft.safeadd", "ft.del")):
            del guards["a user who only reads keys"]  # it may define indexes of these keys
        if not is_cluster:
            guards["a replica"] = self.as_replica
        return guards


def check_guards(node: Node, is_cluster: bool) -> list[str]:
    """Returns the commands with the flag `write` that no example has shown to change data."""
    subject, passed, unproven = Subject(node), [], []
    for command in read_table(subject.client).values():
        if command.name in NOT_TRIED or command.words[0].decode() in NOT_TRIED:
            continue
        if is_cluster and command.group not in ("cluster", "server"):
            continue
        if (words := subject.find_change(command)) is None:
            unproven += [command.name] * ("write" in command.flags)
            continue
        for name, guard in subject.guards(command, is_cluster).items():
            subject.fill(command)
            before = subject.state()
            guard(words)
            if subject.state() != before:
                passed.append(f"{b' '.join(words)[:80]!r} passes {name}")
    assert not passed, "\n".join(passed)
    return unproven


def test_a_single_server(nodes: Nodes):
    unproven = check_guards(nodes.banyan(enable_debug_command="yes"), is_cluster=False)
    assert len(unproven) <= 20, unproven


def test_a_node_of_a_cluster(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes", cluster_enabled="yes")
    node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
    wait_ok([node])
    assert len(check_guards(node, is_cluster=True)) <= 3


def test_a_user_does_not_reach_a_forbidden_command_through_a_newer_one(nodes: Nodes):
    node = nodes.banyan()
    node.call("MSET", "a", 1, "b", 1)
    node.call("ACL", "SETUSER", "app", "on", "nopass", "~*", "+@all", "-del", "-mset", "+msetex")
    client = node.client()
    client.call("AUTH", "app", "any")
    refusal, named = client.pipeline([("DELEX", "a"), ("MSETEX", 1, "b", 2)])
    assert isinstance(refusal, ReplyError) and str(refusal).startswith("NOPERM")
    assert named == 1
    node.call("ACL", "SETUSER", "app", "+del")
    assert client.call("DELEX", "a") == 1


def test_a_user_who_may_not_delete_keys_cannot_do_so_through_an_index(nodes: Nodes):
    node = nodes.banyan()
    node.call("HSET", "hash", "a", 1)
    node.call("JSON.SET", "document", "$", '{"a":1,"b":2}')
    node.call("ACL", "SETUSER", "app", "on", "nopass", "~*")
    client = node.client()
    client.call("AUTH", "app", "any")
    create = ("FT.CREATE", "all", "SCHEMA", "a", "TAG")
    for rule in ("-flushall", "-flushdb", "-unlink", "-del"):
        node.call("ACL", "SETUSER", "app", "+@all", rule)
        barred: list[tuple] = [("FT.DROPINDEX", "all", "dd"), ("FT.DROP", "all"),
                               ("FT.DROP", "all", ""), ("FT._PURGE", "0", "all")]
        client.call(*create)
        for words, reply in zip(barred, client.pipeline(barred)):
            assert str(reply).startswith("NOPERM"), (rule, words, reply)
        assert client.pipeline([("FT.DROPINDEX", "all"), create,
                                ("FT.DROP", "all", "KEEPDOCS")]) == ["OK"] * 3
    assert node.call("DBSIZE") == 2
    assert client.call("JSON.DEL", "document") == 1, "like HDEL, it belongs to one type"
    node.call("ACL", "SETUSER", "app", "+ft.dropindex")
    assert client.pipeline([create, ("FT.DROPINDEX", "all", "DD"), ("EXISTS", "hash")])[2] == 0
    node.call("ACL", "SETUSER", "app", "-ft.dropindex")
    assert str(client.pipeline([create, ("FT.DROPINDEX", "all")])[1]).startswith("NOPERM")


def test_the_log_names_a_stored_user_who_cannot_run_such_a_command(nodes: Nodes):
    node = nodes.banyan(user=["app", "on", "nopass", "~*", "+@all", "-del", "-slowlog"])
    line = next(line for line in node.log().splitlines() if "'app' cannot run" in line)
    assert "+delex" in line and "+commandlog|get" in line and "+msetex" not in line
