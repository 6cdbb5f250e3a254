"""The table of data. Each write leaves a mark in its key, so a loss or a repetition shows."""
import json
import random
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from . import setups
from .configuration import HOMED_PREFIX
from .member import Command
from .rows import Row, Table

Call = Callable[..., Any]
Marks = Counter[str]
LIFETIME_MS = 2500
LONG_LIFETIME_MS = 7 * 86_400_000  # much longer than any clock is wrong
LARGE_VALUE = random.Random(0).randbytes(8000).hex()  # snapshots cannot compress it
LARGE_ELEMENTS = 500
HEAVY_VECTORS = 2400
DELETED_MEMBERS = 3000
WITHOUT_JSON = setups.OTHER_PRODUCTS
SMALL_DOCUMENT = '{"count":0,"list":[],"members":{}}'
# A server keeps both of these containers in pieces. The driver of the library takes no spaces.
LARGE_DOCUMENT = json.dumps({"count": 0, "list": [None] * 300, "members": dict.fromkeys(range(70))},
                            separators=(",", ":"))


def counted(values: list[bytes]) -> Marks:
    return Counter(value.decode() for value in values)


def summed(flat: list[bytes]) -> Marks:
    return Counter({mark.decode(): int(float(count)) for mark, count in zip(flat[::2], flat[1::2])})


def read_list(call: Call, key: str, _: list[str]) -> Marks:
    return counted([each for each in call("LRANGE", key, 0, -1) if len(each) < len(LARGE_VALUE)])


def read_counter(call: Call, key: str, _: list[str]) -> Marks:
    return Counter(increment=int(call("GET", key) or 0))


def read_hash(call: Call, key: str, _: list[str]) -> Marks:
    return summed(call("HGETALL", key))


def read_stream(call: Call, key: str, _: list[str]) -> Marks:
    return counted([each[1][1] for each in call("XRANGE", key, "-", "+")])


def read_filter(call: Call, key: str, marks: list[str]) -> Marks:
    found = call("BF.MEXISTS", key, *marks) if marks else []
    return Counter(mark for mark, is_there in zip(marks, found) if is_there)


def read_deleted(call: Call, key: str, marks: list[str]) -> Marks:
    there = counted(call("SMEMBERS", key))
    return Counter(mark for mark in marks if mark not in there)


def read_document(call: Call, key: str, _: list[str]) -> Marks:
    document = json.loads(call("JSON.GET", key) or SMALL_DOCUMENT)
    marks = [each for each in (*document["list"], *document["members"].values()) if each]
    return Counter(marks) + Counter(increment=document["count"])


def stock_document(key: str) -> list[Command]:
    return [("JSON.SET", key, "$", SMALL_DOCUMENT), ("JSON.SET", key, "$.padding", "[]"),
            *[("JSON.ARRAPPEND", key, "$.padding", *[f'"{LARGE_VALUE}"'] * 50)] * 6]


def read_heavy_document(call: Call, key: str, _: list[str]) -> Marks:
    """Fetches only the marks. They count only if the padding is whole."""
    paths = ("$.list[*]", "$.members.*", "$.padding[299]")
    *marks, padding = map(json.loads(call("JSON.GET", key, *paths) or "{}").get, paths)
    return Counter(sum(marks, [])) if padding == [LARGE_VALUE] else Counter()


def add_vector(key: str, mark: str) -> Command:
    chance = random.Random(mark)
    return ("VADD", key, "VALUES", 4, *(chance.randint(1, 99) for _ in range(4)), mark, "EF", 20,
            "SETATTR", '{"mark":1}')


def read_vectors(call: Call, key: str, _: list[str]) -> Marks:
    """An element counts only if it has its attributes too."""
    return counted(call("VSIM", key, "VALUES", 4, 1, 1, 1, 1, "COUNT", 10**6, "FILTER", ".mark"))


def stock_vectors(key: str) -> list[Command]:
    """These elements have no attributes, so they are not taken for marks."""
    return [add_vector(key, f"stock{number}")[:-2] for number in range(HEAVY_VECTORS)]


def add_sample(key: str, mark: str) -> Command:
    """The mark is the timestamp, and the value counts how often it was written."""
    return ("TS.ADD", key, mark if mark.isdigit() else 10**9, 1, "ON_DUPLICATE", "SUM")


def stock_compaction(key: str) -> list[Command]:
    return [("TS.CREATE", key, "CHUNK_SIZE", 48), ("TS.CREATE", f"{key}:sums"),
            ("TS.CREATERULE", key, f"{key}:sums", "AGGREGATION", "SUM", 1)]


def read_series(call: Call, key: str, _: list[str]) -> Marks:
    samples = call("TS.RANGE", key, "-", "+", "LATEST") if call("EXISTS", key) else []
    return Counter({str(time): int(count) for time, count in samples})


def read_observations(call: Call, key: str, _: list[str]) -> Marks:
    flat = call("TDIGEST.INFO", key)
    return Counter(increment=flat[flat.index("Observations") + 1])


def add_to_document(key: str, mark: str) -> Command:
    """Most marks become elements, because a member does not show that it was set twice."""
    if mark.endswith(("0", "5")):
        return ("JSON.SET", key, f"$.members.m{mark}", json.dumps(mark))
    return ("JSON.ARRAPPEND", key, "$.list", json.dumps(mark))


@dataclass(frozen=True)
class Data(Row):
    write: Callable[[str, str], Command] = lambda key, mark: ("RPUSH", key, mark)
    read: Callable[[Call, str, list[str]], Marks] = read_list  # it is told the marks to expect
    mark: Callable[[int], str] = str  # from the number of a write among those of its key
    stock: Callable[[str], list[Command]] = lambda key: []  # what the key holds at the start
    shows_repeats: bool = True   # False: a mark may be found although its write did not run
    deletes: bool = False        # the mark of a write is that a member is gone
    is_renewed: bool = False     # each write is followed by PEXPIRE
    loss_error: str = ""         # how a write fails if its stock is gone, which is then made anew
    document: str = ""           # each write is preceded by its creation, in case it is missing

    def commands(self, key: str, mark: str) -> list[Command]:
        creation: list[Command] = [("JSON.SET", key, "$", self.document, "NX")]
        return creation * bool(self.document) + [self.write(key, mark)]


TYPES = [
    Data("lists"),
    Data("counters", write=lambda key, _: ("INCR", key), mark=lambda _: "increment",
         read=read_counter),
    Data("strings", write=lambda key, mark: ("APPEND", key, mark + ";"),
         read=lambda call, key, _: counted((call("GET", key) or b"").split(b";")[:-1])),
    Data("hashes", write=lambda key, mark: ("HINCRBY", key, mark, 1), read=read_hash),
    Data("sets", write=lambda key, mark: ("SADD", key, mark),
         read=lambda call, key, _: counted(call("SMEMBERS", key))),
    Data("sorted-sets", write=lambda key, mark: ("ZINCRBY", key, 1, mark),
         read=lambda call, key, _: summed(call("ZRANGE", key, 0, -1, "WITHSCORES"))),
    Data("streams", write=lambda key, mark: ("XADD", key, "*", "mark", mark), read=read_stream),
    Data("idempotent-streams", excludes="with-redis-7 with-valkey", read=read_stream,
         write=lambda key, mark: ("XADD", key, "ACKED", "IDMP", "chaos", mark, "*", "mark", mark),
         weight=0.5),
    Data("bounded-counters", excludes="with-redis-7 with-valkey", read=read_counter,
         write=lambda key, _: ("INCREX", key, "UBOUND", 10**9, "PX", LONG_LIFETIME_MS, "ENX"),
         mark=lambda _: "increment", weight=0.5),
    Data("expiring-fields", excludes="with-redis-7", read=read_hash, weight=0.5,
         write=lambda key, mark: ("HSETEX", key, "PX", LONG_LIFETIME_MS, "FIELDS", 1, mark, 1)),
    Data("filters", excludes=setups.OTHER_PRODUCTS, read=read_filter,
         write=lambda key, mark: ("BF.INSERT", key, "CAPACITY", 5000, "ERROR", "0.0000000001",
                                  "ITEMS", mark)),
    Data("documents", excludes=WITHOUT_JSON, document=SMALL_DOCUMENT, read=read_document,
         write=add_to_document),
    Data("document-counters", excludes=WITHOUT_JSON, document=SMALL_DOCUMENT, read=read_document,
         write=lambda key, _: ("JSON.NUMINCRBY", key, "$.count", 1), mark=lambda _: "increment"),
    Data("large-documents", excludes=WITHOUT_JSON, document=LARGE_DOCUMENT, read=read_document,
         write=add_to_document),
    Data("vector-sets", excludes=WITHOUT_JSON, write=add_vector, read=read_vectors),
    Data("time-series", excludes=setups.OTHER_PRODUCTS, write=add_sample, read=read_series),
    Data("compactions", excludes=setups.OTHER_PRODUCTS, stock=stock_compaction, write=add_sample,
         read=lambda call, key, marks: read_series(call, f"{key}:sums", marks)),
    Data("arrays", excludes=setups.OTHER_PRODUCTS, write=lambda key, mark: ("ARINSERT", key, mark),
         read=lambda call, key, _: counted([text for _, text in call("ARSCAN", key, 0, 10**9)])),
    Data("t-digests", excludes=f"{setups.OTHER_PRODUCTS} relay-onto-old-keys", weight=0.5,
         stock=lambda key: [("TDIGEST.CREATE", key)], mark=lambda _: "increment",
         write=lambda key, _: ("TDIGEST.ADD", key, 1), read=read_observations,
         loss_error="T-Digest: key does not exist"),
    Data("deletions", write=lambda key, mark: ("SREM", key, mark), read=read_deleted, deletes=True,
         stock=lambda key: [("SADD", key, "last", *range(DELETED_MEMBERS))], shows_repeats=False),
    Data("renewed-expiry", is_renewed=True, weight=2),
    Data("large-keys", weight=0.7,
         stock=lambda key: [("RPUSH", key, *[LARGE_VALUE] * 50)] * (LARGE_ELEMENTS // 50)),
    Data("heavy-documents", excludes=WITHOUT_JSON, stock=stock_document, write=add_to_document,
         read=read_heavy_document, document=SMALL_DOCUMENT, weight=0.5),
    Data("heavy-vector-sets", excludes=WITHOUT_JSON, stock=stock_vectors, write=add_vector,
         read=read_vectors, weight=0.5),
    Data(HOMED_PREFIX, needs=(setups.SITES,), weight=2),
]
DATA = Table("data", TYPES, most=3)
WITNESS = Data("witness")  # the second key of transactions and scripts
