"""Commands that meet expired keys and fields, and do only a part of what they say: what
a replica and the append-only file hear of them leads to the same data."""
import os
import random

from lib.digest import first_difference
from lib.nodes import Nodes
from lib.wait import wait_until

BATCHES, BATCH = 60, 100
LIFE_MS = 12  # at most: afterwards nothing expires any more, and all can be compared


class Commands:
    """Random ones, on few keys and fields, many of which are over by then."""

    def __init__(self, seed: int):
        self.random = random.Random(seed)

    def pick(self, *choices):
        return self.random.choice(choices)

    def key(self, kind: str) -> str:
        return f"{kind}{self.random.randrange(3)}"

    def life(self) -> int:
        return self.random.randint(1, LIFE_MS)

    def fields(self) -> list:
        chosen = self.random.sample("abcdef", self.random.randint(1, 4))
        return ["FIELDS", len(chosen), *chosen]

    def pairs(self) -> list:
        return [word for field in self.fields()[2:] for word in (field, self.random.randrange(9))]

    def of_hash(self) -> list:
        key, pairs = self.key("h"), self.pairs()
        option = self.pick([], [], ["NX"], ["XX"], ["GT"], ["LT"])
        return self.pick(
            ["HSET", key, *pairs], ["HSET", key, *pairs], ["HSETNX", key, *pairs[:2]],
            ["HPEXPIRE", key, self.life(), *option, *self.fields()],
            ["HPEXPIRE", key, self.life(), *option, *self.fields()],
            ["HPERSIST", key, *self.fields()], ["HPERSIST", key, *self.fields()],
            ["HGETEX", key, *self.pick(["PERSIST"], ["PX", self.life()]), *self.fields()],
            ["HSETEX", key, *self.pick([], ["FNX"], ["FXX"]),
             *self.pick([], ["KEEPTTL"], ["PX", self.life()]), "FIELDS", len(pairs) // 2, *pairs],
            ["HGETDEL", key, *self.fields()], ["HDEL", key, *self.fields()[2:]],
            ["HINCRBY", key, *pairs[:2]], ["HINCRBYFLOAT", key, *pairs[:2]])

    def of_keys(self) -> list:
        kind = self.pick("h", "s", "z", "l", "t", "x")
        one, other = self.key(kind), self.key(kind)
        return self.pick(
            ["PEXPIRE", one, self.life(), *self.pick([], ["NX"], ["XX"], ["GT"], ["LT"])],
            ["PEXPIRE", one, self.life()], ["PERSIST", one],
            ["RENAME", one, other], ["RENAMENX", one, other],
            ["COPY", one, other, *self.pick([], ["REPLACE"])], ["DEL", one, other])

    def of_values(self) -> list:
        number = self.random.randrange(9)

        def text() -> str:
            return self.key("t")

        return self.pick(
            ["SET", text(), number, *self.pick([], ["NX"], ["XX"], ["KEEPTTL"]), "GET"],
            ["SET", text(), number, "PX", self.life()], ["MSETNX", text(), 1, text(), 2],
            ["GETEX", text(), *self.pick(["PERSIST"], ["PX", self.life()])], ["GETDEL", text()],
            ["INCR", text()], ["APPEND", text(), number], ["BITOP", "NOT", text(), text()],
            ["ZADD", self.key("z"), *self.pick([], ["NX"], ["XX"], ["GT"]), number, "a", 1, "b"],
            ["ZADD", self.key("z"), "XX", "INCR", number, "a"],
            ["ZUNIONSTORE", self.key("z"), 2, self.key("z"), self.key("z")],
            ["ZPOPMIN", self.key("z"), 2], ["SADD", self.key("s"), number, "a"],
            ["SMOVE", self.key("s"), self.key("s"), "a"],
            ["SDIFFSTORE", self.key("s"), self.key("s"), self.key("s")], ["SPOP", self.key("s"), 1],
            ["RPUSHX", self.key("l"), number], ["RPUSH", self.key("l"), number],
            ["LMOVE", self.key("l"), self.key("l"), "LEFT", "RIGHT"],
            ["SORT", self.key("s"), "ALPHA", "BY", "h*->a", "STORE", self.key("l")],
            ["PFADD", self.key("p"), number], ["PFMERGE", self.key("p"), self.key("p")])

    def of_streams(self) -> list:
        key, ids = self.key("x"), [f"{self.random.randint(1, 40)}-0" for _ in range(3)]
        return self.pick(
            ["XADD", key, "*", "f", "v"], ["XADD", key, ids[0], "f", "v"],
            ["XGROUP", "CREATE", key, "g", 0], ["XACK", key, "g", *ids], ["XDEL", key, *ids],
            ["XREADGROUP", "GROUP", "g", self.pick("ann", "bob"), "COUNT", 2, "STREAMS", key, ">"],
            ["XCLAIM", key, "g", "bob", 0, *ids, *self.pick([], ["FORCE"])],
            ["XAUTOCLAIM", key, "g", "ann", 0, 0, "COUNT", 2], ["XTRIM", key, "MAXLEN", 5])

    def command(self) -> list:
        return self.pick(self.of_hash, self.of_keys, self.of_values, self.of_streams)()


def test_a_replica_and_the_file_get_what_was_done_not_what_was_asked(nodes: Nodes):
    settings = {"enable_debug_command": "yes", "repl_diskless_sync_delay": 0}
    primary, replica = nodes.banyan(appendonly="yes", **settings), nodes.banyan(**settings)
    replica.follow(primary)
    client = primary.client(timeout_s=60)
    client.call("DEBUG", "SET-ACTIVE-EXPIRE", 0)  # which would mend most of it a moment later
    seed = int(os.environ.get("BANYAN_SEED", 1))
    commands = Commands(seed)
    for _ in range(BATCHES):
        client.pipeline([commands.command() for _ in range(BATCH)])
    nodes.wait_in_step(primary, replica)
    replica.call("REPLICAOF", "NO", "ONE")
    client.call("DEBUG", "SET-ACTIVE-EXPIRE", 1)  # hashes without a living field are not looked at

    def is_same() -> bool:
        return not first_difference(primary.client(), replica.client())

    for restarts in (False, True):
        if restarts:
            primary.kill()
            primary.start()
        try:
            wait_until(is_same, "both hold the same when all that expires is gone", 5)
        except AssertionError as error:
            difference = first_difference(primary.client(), replica.client())
            raise AssertionError(f"seed {seed}, restarted: {restarts}: {difference}") from error
