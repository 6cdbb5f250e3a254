"""The table of data. Each write leaves a mark in its key, so a loss or a repetition shows."""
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
LIFETIME_MS, LONG_LIFETIME_MS = 2500, 3_600_000
LARGE_VALUE = random.Random(0).randbytes(8000).hex()  # snapshots cannot compress it
LARGE_ELEMENTS = 500
DELETED_MEMBERS = 3000


def counted(values: list[bytes]) -> Marks:
    return Counter(value.decode() for value in values)


def summed(flat: list[bytes]) -> Marks:
    return Counter({mark.decode(): int(float(count)) for mark, count in zip(flat[::2], flat[1::2])})


def read_list(call: Call, key: str, _: list[str]) -> Marks:
    return counted([each for each in call("LRANGE", key, 0, -1) if len(each) < len(LARGE_VALUE)])


def read_filter(call: Call, key: str, marks: list[str]) -> Marks:
    found = call("BF.MEXISTS", key, *marks) if marks else []
    return Counter(mark for mark, is_there in zip(marks, found) if is_there)


def read_deleted(call: Call, key: str, marks: list[str]) -> Marks:
    there = counted(call("SMEMBERS", key))
    return Counter(mark for mark in marks if mark not in there)


@dataclass(frozen=True)
class Data(Row):
    write: Callable[[str, str], Command] = lambda key, mark: ("RPUSH", key, mark)
    read: Callable[[Call, str, list[str]], Marks] = read_list  # it is told the marks to expect
    mark: Callable[[int], str] = str  # from the number of a write among those of its key
    stock: Callable[[str], list[Command]] = lambda key: []  # what the key holds at the start
    shows_repeats: bool = True   # False: a mark may be found although its write did not run
    is_merged_by_copies: bool = True  # False: when a site copies another, the later value stays
    deletes: bool = False        # the mark of a write is that a member is gone
    is_renewed: bool = False     # each write is followed by PEXPIRE


TYPES = [
    Data("lists"),
    Data("counters", write=lambda key, _: ("INCR", key), mark=lambda _: "increment",
         read=lambda call, key, _: Counter(increment=int(call("GET", key) or 0))),
    Data("strings", write=lambda key, mark: ("APPEND", key, mark + ";"), is_merged_by_copies=False,
         read=lambda call, key, _: counted((call("GET", key) or b"").split(b";")[:-1])),
    Data("hashes", write=lambda key, mark: ("HINCRBY", key, mark, 1),
         read=lambda call, key, _: summed(call("HGETALL", key))),
    Data("sets", write=lambda key, mark: ("SADD", key, mark),
         read=lambda call, key, _: counted(call("SMEMBERS", key))),
    Data("sorted-sets", write=lambda key, mark: ("ZINCRBY", key, 1, mark),
         read=lambda call, key, _: summed(call("ZRANGE", key, 0, -1, "WITHSCORES"))),
    Data("streams", write=lambda key, mark: ("XADD", key, "*", "mark", mark),
         read=lambda call, key, _: counted([each[1][1] for each in call("XRANGE", key, "-", "+")])),
    Data("filters", excludes=setups.OTHER_PRODUCTS, read=read_filter, is_merged_by_copies=False,
         write=lambda key, mark: ("BF.INSERT", key, "CAPACITY", 5000, "ERROR", "0.0000000001",
                                  "ITEMS", mark)),
    Data("deletions", write=lambda key, mark: ("SREM", key, mark), read=read_deleted, deletes=True,
         stock=lambda key: [("SADD", key, "last", *range(DELETED_MEMBERS))], shows_repeats=False),
    Data("renewed-expiry", is_renewed=True, weight=2),
    Data("large-keys", weight=0.7,
         stock=lambda key: [("RPUSH", key, *[LARGE_VALUE] * 50)] * (LARGE_ELEMENTS // 50)),
    Data(HOMED_PREFIX, needs=(setups.SITES,), weight=2),
]
DATA = Table("data", TYPES, most=3)
WITNESS = Data("witness")  # the second key of transactions and scripts
