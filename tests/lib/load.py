"""Load: a writer that remembers what was acknowledged, and data of many shapes to start from."""
import random
import threading
import time

from .nodes import Node
from .resp import Client, ReplyError


class Writer:
    """Writes numbered keys in several databases until stopped; may be sent to another node at any
    time. After a failed call (a lost connection, READONLY) it tries again with the next number."""

    DATABASES = 3

    def __init__(self, node: Node, value_bytes: int = 20, every_s: float = 0.0):
        self.node, self.value_bytes, self.every_s = node, value_bytes, every_s
        self.acknowledged: list[int] = []  # only grows; the thread appends
        self.by: list[Node] = []  # the nodes that acknowledged them
        self.failed = 0
        self.may_run = threading.Event()
        self.may_run.set()
        self.is_idle = threading.Event()
        self.is_over = False
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def __enter__(self) -> "Writer":
        return self

    def __exit__(self, *_) -> None:
        self.stop()

    def send_to(self, node: Node) -> None:
        self.node = node

    def hold(self) -> None:
        """Returns when no call is under way; nothing is written until go_on()."""
        self.is_idle.clear()
        self.may_run.clear()
        assert self.is_idle.wait(20), "the writer did not come to rest"

    def go_on(self) -> None:
        self.may_run.set()

    def stop(self) -> None:
        self.is_over = True
        self.may_run.set()
        self.thread.join(20)

    def acknowledged_by(self, node: Node, since: int) -> list[int]:
        """What this node acknowledged, of all after the first `since`."""
        rows = list(zip(self.acknowledged, self.by))
        return [number for number, by in rows[since:] if by is node]

    def value(self, number: int) -> bytes:
        return f"{number}:".encode().ljust(self.value_bytes, b"v")

    def missing(self, node: Node, numbers: list[int]) -> list[int]:
        """Which of these writes a node does not hold."""
        lost = []
        with Client(node.port) as client:
            for database in range(self.DATABASES):
                client.call("SELECT", database)
                here = [n for n in numbers if n % self.DATABASES == database]
                for first in range(0, len(here), 500):
                    part = here[first:first + 500]
                    values = client.call("MGET", *(f"w{n}" for n in part))
                    lost += [n for n, value in zip(part, values) if value != self.value(n)]
        return lost

    def _run(self) -> None:
        number, client, at = 0, None, None
        while not self.is_over:
            if not self.may_run.is_set():
                self.is_idle.set()
                self.may_run.wait(1)
                continue
            try:
                if client is None or at is not self.node:
                    if client:
                        client.close()
                    client, at = None, self.node
                    client = Client(at.port, timeout_s=5)
                client.call("SELECT", number % self.DATABASES)
                client.call("SET", f"w{number}", self.value(number))
                self.by.append(at)
                self.acknowledged.append(number)
                client.call("INCR", "count")
            except ReplyError:
                self.failed += 1
                time.sleep(0.005)
            except OSError:
                self.failed += 1
                if client:
                    client.close()
                client = None
                time.sleep(0.02)
            number += 1
            if self.every_s:
                time.sleep(self.every_s)
        if client:
            client.close()


def fill(node: Node, seed: int = 1) -> None:
    """Strings of every encoding an RDB file has, in several databases, some that expire."""
    rng = random.Random(seed)
    with Client(node.port, timeout_s=30) as client:
        for database in (0, 1, 9):
            client.call("SELECT", database)
            commands: list[tuple] = [("SET", f"int{value}", value) for value in INTEGERS]
            commands += [("SET", f"size{size}", rng.randbytes(size)) for size in SIZES]
            commands += [("SET", f"packs{size}", b"ab" * (size // 2)) for size in SIZES]
            commands += [("SET", "", "empty key"), ("SET", b"\0\r\n\xff", "binary key"),
                         ("SET", b"k" * 20000, "long key"), ("SET", "like an int", "007"),
                         ("SET", "expires", "late", "PX", 3_600_000 + database),
                         ("APPEND", "appended", "a"), ("APPEND", "appended", "b"),
                         ("SETRANGE", "ranged", 10, "x")]
            assert not any(isinstance(each, ReplyError) for each in client.pipeline(commands))


INTEGERS = [0, -1, 127, -128, 128, 32767, -32768, 32768,
            2**31 - 1, -2**31, 2**31, 2**63 - 1, -2**63]
SIZES = [0, 1, 43, 44, 45, 63, 64, 65, 16383, 16384, 70000]


def fill_types(node: Node, seed: int = 1) -> None:
    """Collections of every type, small and big, with negative, binary and long members; a stream
    with groups, consumers and entries that wait for them. Only commands of Redis 7.0."""
    rng = random.Random(seed)
    prefix = f"types{seed}:"
    with Client(node.port, timeout_s=30) as client:
        commands = []
        for size in (1, 5, 150, 2000):
            texts = [rng.choice([str(rng.randrange(-10**12, 10**12)), rng.randbytes(8),
                                 b"x" * rng.randrange(90)]) for _ in range(size)]
            numbers = rng.sample(range(-10**6, 10**6), size)
            pairs = [word for text in zip(range(size), texts) for word in text]
            scores = [word for text in zip((number / 7 for number in numbers), range(size))
                      for word in text]
            commands += [("RPUSH", f"{prefix}list{size}", *texts),
                         ("SADD", f"{prefix}set{size}", *texts),
                         ("SADD", f"{prefix}intset{size}", *numbers),
                         ("HSET", f"{prefix}hash{size}", *pairs),
                         ("ZADD", f"{prefix}zset{size}", "inf", "top", "-inf", "low", *scores),
                         ("PEXPIRE", f"{prefix}list{size}", 3_600_000)]
        stream = prefix + "stream"
        commands += [("XADD", stream, f"{n}-1", "f", n, "g" * (n % 3 + 1), "v")
                     for n in range(1, 300)]
        commands += [("XGROUP", "CREATE", stream, "readers", "0"), ("XDEL", stream, "7-1"),
                     ("XREADGROUP", "GROUP", "readers", "ann", "COUNT", 20, "STREAMS", stream, ">"),
                     ("XACK", stream, "readers", "3-1"),
                     ("XGROUP", "CREATECONSUMER", stream, "readers", "idle"),
                     ("XGROUP", "CREATE", prefix + "empty", "early", "$", "MKSTREAM")]
        errors = [each for each in client.pipeline(commands) if isinstance(each, ReplyError)]
        assert not errors, errors


def fill_filters(client: Client, prefix: str) -> None:
    """A filter of each type, with items that can be told apart: item0, item1 ..."""
    items = [f"item{number}" for number in range(2000)]
    counted = [word for number, item in enumerate(items) for word in (item, number)]
    replies = client.pipeline([
        ("BF.RESERVE", prefix + "bloom", 0.0001, 100_000), ("BF.MADD", prefix + "bloom", *items),
        ("BF.MADD", prefix + "layers", *items),
        ("CF.RESERVE", prefix + "cuckoo", 1000, "BUCKETSIZE", 3, "EXPANSION", 2),
        ("CF.INSERT", prefix + "cuckoo", "ITEMS", *items),
        ("CMS.INITBYPROB", prefix + "sketch", 0.0001, 0.001),
        ("CMS.INCRBY", prefix + "sketch", *counted),
        ("TOPK.RESERVE", prefix + "top", 10, 50, 4, 0.9),
        ("TOPK.INCRBY", prefix + "top", *counted)])
    errors = [each for each in replies if isinstance(each, ReplyError)]
    assert not errors, errors


LIBRARY = "#!lua name=sample\nredis.register_function('answer', function() return 42 end)"


def fill_current(node: Node, peer: str) -> None:
    """Every type, with all that this peer, "redis" or "valkey", saves in a form of its own."""
    fill(node)
    fill_types(node)
    commands: list[tuple] = [("FUNCTION", "LOAD", "REPLACE", LIBRARY)]
    for size in (3, 700):
        key = f"fields{size}"
        commands += [("HSET", key, *[word for n in range(size) for word in (f"f{n}", n)]),
                     ("HPEXPIRE", key, 3_600_000, "FIELDS", 2, "f0", "f2")]
    if peer == "redis":
        commands += [("XGROUP", "CREATE", "jobs", "workers", 0, "MKSTREAM"),
                     ("XCFGSET", "jobs", "IDMP-DURATION", 3600, "IDMP-MAXSIZE", 7),
                     *[("XADD", "jobs", "IDMP", "shop", n, "*", "order", n) for n in range(3)],
                     ("XADD", "jobs", "9999999999999-1", "order", "last"),
                     ("XREADGROUP", "GROUP", "workers", "ann", "STREAMS", "jobs", ">"),
                     ("XNACK", "jobs", "workers", "FAIL", "IDS", 1, "9999999999999-1")]
    with Client(node.port, timeout_s=30) as client:
        errors = [each for each in client.pipeline(commands) if isinstance(each, ReplyError)]
    assert not errors, errors
