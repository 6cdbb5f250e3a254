"""Random writes that depend on each other and on expiry times, and the comparison of their results
on a source and a target."""
import random
import threading
from collections.abc import Callable
from contextlib import suppress

from lib.cluster import RedirectionLoop
from lib.digest import content
from lib.nodes import Node
from lib.relay import Relay
from lib.resp import ReplyError
from lib.wait import wait_until

OWN_KEYS = (b"banyan-relay:", b"banyan:slots")


def url(node: Node, scheme: str = "redis") -> str:
    return f"{scheme}://{node.address}"


def rows_of(*servers: Node, wanted: Callable[[int, bytes], bool] = lambda *_: True) -> list[tuple]:
    rows = []
    for server in servers:
        with server.client() as client:
            rows += [row for row in content(client)
                     if not row[1].startswith(OWN_KEYS) and wanted(row[0], row[1])]
    return sorted(rows, key=repr)


def wait_equal(relay: Relay, target: Node, *sources: Node, **how) -> None:
    def difference() -> list:
        original, copy = rows_of(*sources, **how), rows_of(target)
        return [[row for row in one if row not in other][:2]
                for one, other in ((original, copy), (copy, original)) if one != other]
    wait_until(lambda: not difference(),
               lambda: f"both hold the same: {difference()!r:.1500}\n{relay.log()[-2000:]}", 60)


def wait_passed(relay: Relay, source, target: Node, key: str = "mark") -> None:
    """Until the target has all that was written to the source before."""
    mark = str(random.random()).encode()
    wait_until(lambda: source.call("SET", key, mark), "the source takes a write", 60)
    wait_until(lambda: target.call("GET", key) == mark, relay.log, 60)


def random_command(chance: random.Random, tag: str, with_fields: bool) -> tuple:
    """Many of the keys get a lifetime of a few milliseconds, and a long one soon afterwards."""
    def key(kind: str) -> str:
        return f"{chance.choice('ab')}:{kind}{chance.randrange(2)}{{{tag}}}"
    item, kind = chance.randrange(8), chance.choice("nlshz")
    commands = [
        ("INCR", key("n")), ("APPEND", key("n"), item), ("SET", key("n"), item, "XX"),
        ("SET", key("n"), item, "PX", 40), ("MSET", key("n"), 1, key("n"), 2),
        ("RPUSH", key("l"), item, item), ("LMOVE", key("l"), key("l"), "LEFT", "RIGHT"),
        ("RPOPLPUSH", key("l"), key("l")), ("SORT", key("s"), "STORE", key("l")),
        ("SADD", key("s"), item), ("SMOVE", key("s"), key("s"), item),
        ("SUNIONSTORE", key("s"), key("s"), key("s")), ("HINCRBY", key("h"), item, 1),
        ("ZINCRBY", key("z"), 1, item), ("ZUNIONSTORE", key("z"), 2, key("z"), key("s")),
        ("RENAME", key(kind), key(kind)), ("COPY", key(kind), key(kind), "REPLACE"),
        ("DEL", key(kind), key(kind)), *[("PEXPIRE", key(kind), 40)] * 2,
        *[("EXPIRE", key(kind), 3600)] * 3, *[("PERSIST", key(kind))] * 3]
    if with_fields:
        commands += [("HPEXPIRE", key("h"), chance.choice([40, 3_600_000]), "FIELDS", 1, item),
                     ("HPERSIST", key("h"), "FIELDS", 1, item)]
    return chance.choice(commands)


class Churn(threading.Thread):
    """Sends random commands until the end of the `with` block. The first key of each is its second
    word, as a ClusterClient needs it."""

    def __init__(self, client, tags: tuple[str, ...] = ("t",), with_fields: bool = True):
        super().__init__(daemon=True)
        self.client, self.tags, self.with_fields = client, tags, with_fields
        self.seed, self.count, self.is_over = random.randrange(1 << 30), 0, threading.Event()

    def __enter__(self) -> "Churn":
        print(f"seed {self.seed}")
        self.start()
        return self

    def __exit__(self, *_) -> None:
        self.is_over.set()
        self.join()

    def run(self) -> None:
        chance = random.Random(self.seed)
        while not self.is_over.wait(0.002):
            for _ in range(5):
                with suppress(ReplyError, OSError, RedirectionLoop):
                    self.client.call(*random_command(chance, chance.choice(self.tags),
                                                     self.with_fields))
                    self.count += 1

    def wait(self, count: int = 300) -> None:
        goal = self.count + count
        wait_until(lambda: self.count >= goal, "the source takes writes", 60)
