"""Comparing the replies of two servers to one command (tests/differential.py).

Most must be equal byte by byte. What has no order is compared without it, what is chosen at random
by its shape, what depends on the clock with some tolerance.
"""
import re
from dataclasses import dataclass
from typing import Any

from .generate import Command, tokens_in
from .resp import Reply

CLOCK_TOLERANCE = 60_000  # ms or s: a test is over sooner, and lives differ by far more
BY_CLOCK = {"ttl", "pttl", "expiretime", "pexpiretime", "xpending", "httl", "hpttl", "hexpiretime",
            "hpexpiretime", "ts.incrby", "ts.decrby"}
COORDINATE_TOLERANCE = 1e-13  # Redis 8 writes the shortest form, where 7.2 has 17 decimals
# Null or not: what a step of a scan visits, how a payload is packed and how a clock that wraps
# reads is the server's business.
STEPS = {"scan", "sscan", "hscan", "zscan", "randomkey", "dump", "object freq", "object idletime"}
# Encodings that Redis 7.2 has where 7.0 has others; and SORT converts a sorted set there.
NEWER_ENCODINGS = [[b"listpack", b"quicklist"], [b"listpack", b"hashtable"],
                   [b"listpack", b"skiplist"]]
# Redis 8 embeds a string or not by the length of its key, and converts a hash when a command could
# make one of its fields expire.
CURRENT_ENCODINGS = [[b"embstr", b"raw"], [b"raw", b"embstr"], [b"listpack", b"listpackex"],
                     [b"listpackex", b"hashtable"]]


@dataclass
class Allowed:
    """A difference that is known: `why` says where it comes from."""
    command: str
    ours: str
    theirs: str
    why: str

    def covers(self, command: str, ours: Reply, theirs: Reply) -> bool:
        return all(re.fullmatch(pattern, text, re.DOTALL) for pattern, text in (
            (self.command, command), (self.ours, plain(ours)), (self.theirs, plain(theirs))))


ALLOWED_WITH_7 = [
    Allowed("xread(group)?", "-ERR Unbalanced '.*", "-ERR Unbalanced XREAD .*", "7.2's text"),
    Allowed("xread(group)?", ".*", "-ERR Invalid stream ID .*", "+ is the last entry, since 7.4"),
    Allowed("xsetid", "-ERR .* current max_deleted_entry_id", ".*", "7.2's check"),
    Allowed("zrank|zrevrank", "-ERR (syntax error|wrong number .*)", "-ERR [Ww]rong number .*",
            "7.2 has WITHSCORE"),
    Allowed("lpos", "-ERR value is out of range, value must between .*", ".*", "since 7.2"),
    Allowed("bitcount|bitpos", "-ERR (value is not an|syntax error).*", ":(0|-1)|-WRONGTYPE.*",
            "since 7.4 the range is checked before the key"),
]
ALLOWED_WITH_ALL = [
    Allowed("[a-z]*scan", "-ERR invalid cursor", ".*",
            "Redis reads +5 as a cursor of 5, and before 7.4 -5 as one of almost 2^64"),
    Allowed("move", "-ERR syntax error", "-ERR [Ww]rong number .*", "Valkey 9.2 has REPLACE"),
    Allowed("bitcount", r":\d+|-ERR value is not an integer.*|-WRONGTYPE.*", "-ERR syntax error",
            "Valkey 8 takes a start without an end"),
    Allowed("sort|sort_ro", ".*", "-ERR One or more scores can't be converted into double",
            "Redis looks at an errno that a command before may have left"),
    Allowed("sort|sort_ro", r".*\\x00.*", r".*\\x00.*", "Redis compares up to a zero byte"),
    Allowed("georadius|georadiusbymember", "-ERR syntax error", r":\d+",
            "the key of a second STORE or STOREDIST is not locked"),
    Allowed("pfdebug", "-INVALIDOBJ .*", ".*",
            "Redis reads the second byte of a run that is cut off from behind the string"),
]
# With Redis 8.8 and Valkey 9.1. Each has an entry in docs/reference/differences.md.
FIELD_COMMANDS = "h(p?expire(at|time)?|p?ttl|persist|getex|getdel|setex)"
ALLOWED_WITH_CURRENT = [
    Allowed("[a-z]*scan", ".*", "-ERR invalid cursor", "Redis 7.2 takes an empty cursor for 0"),
    Allowed(FIELD_COMMANDS, "-(ERR|WRONGTYPE) .*", "-(ERR|WRONGTYPE) .*",
            "each version words its refusal of malformed fields in another way"),
    Allowed("increx|xnack|xidmprecord|xcfgset|msetex", "-(ERR|WRONGTYPE) .*", "-(ERR|WRONGTYPE) .*",
            "of two mistakes, either may be named"),
    Allowed("xread(group)?", "-ERR Unbalanced '.*", "-ERR Unbalanced '.*", "7.2's text"),
]
ALLOWED_WITH_VALKEY = [
    Allowed("getex", "_.*|.*None|-WRONGTYPE.*", "-ERR .*", "Valkey checks the time before the key"),
    Allowed("scan", ".*", "-ERR unknown type name .*", "to Redis, no key has that type"),
    Allowed("hsetex", "-ERR .*", ":0", "Valkey checks NX and XX before the other words"),
    Allowed("object encoding", ".*", ".*", "Valkey chooses encodings by rules of its own"),
]
ALLOWED = {  # by peer; "" is redis-server
    "": ALLOWED_WITH_ALL + ALLOWED_WITH_7,
    "redis": ALLOWED_WITH_ALL + ALLOWED_WITH_CURRENT,
    "valkey": ALLOWED_WITH_ALL + ALLOWED_WITH_CURRENT + ALLOWED_WITH_VALKEY,
}


def parts_from_redis(command: Command, words: list[bytes]) -> bool:
    """Whether the command leaves other data in Redis 8.8 than in Banyan, or breaks its replies, for
    a reason that the manual gives."""
    name, upper = command.name, {word.upper() for word in words}
    if name == "set" and b"GET" in upper:  # it sends the value and then an error
        return any(option.upper() in (b"IFDEQ", b"IFDNE") and len(digest) != 16
                   for option, digest in zip(words, words[1:]))
    if name in ("lrem", "lset"):  # it refuses the least count, and cuts an index to 32 bits
        return any(re.fullmatch(rb"-?\d{10,}", word) for word in words[2:3])
    if re.fullmatch("hp?expire(at)?", name):  # only Valkey takes XX with GT or LT
        return b"XX" in upper and bool({b"GT", b"LT"} & upper)
    if name == "bitfield":  # it does not replicate the zeros that a failed write has added
        return b"FAIL" in upper
    if name in ("xadd", "xtrim"):  # it replicates the first ID from before the trimming
        return {b"ACKED", b"MINID", b"~"} <= upper
    if name == "msetex":  # it stores keys whose time has passed, and expires them later
        return bool({b"EXAT", b"PXAT"} & upper) and not any(len(word) >= 10 and word.isdigit()
                                                            for word in words[-2:])
    if name == "sort":  # it refuses more weights, and then stores nothing
        return b"STORE" in upper and b"ALPHA" not in upper
    return False


def parts_from_valkey(command: Command, words: list[bytes]) -> bool:
    """The same for Valkey 9.1."""
    name, upper = command.name, [word.upper() for word in words]
    if command.group in ("sorted-set", "geo"):  # its numbers have no blank, and are not hexadecimal
        return any(re.fullmatch(rb"\(?( .*|0x.*)?", word) for word in words[2:])
    if re.fullmatch(FIELD_COMMANDS, name):  # it takes any word for FIELDS, and no option after them
        return b"FIELDS" not in upper[2:] or upper[-1] in tokens_in(command.arguments)
    return name in ("lrem", "lset", "bitfield", "sort") and parts_from_redis(command, words)


PARTS_FROM = {"redis": parts_from_redis, "valkey": parts_from_valkey}


def plain(reply: Reply) -> str:
    """One line, for patterns and reports."""
    if isinstance(reply.value, list):
        return f"{reply.kind}[{', '.join(map(plain, reply.value))}]"
    return f"{reply.kind}{reply.value!r}" if isinstance(reply.value, bytes) \
        else f"{reply.kind}{reply.value}"


def in_order(reply: Reply) -> object:
    """The reply with its elements sorted, those of its elements too."""
    if not isinstance(reply.value, list):
        return (reply.kind, reply.value)
    return (reply.kind, sorted((in_order(item) for item in reply.value), key=repr))


def by_kind(reply: Reply) -> object:
    """RESP3 sets and maps have no order, wherever they are."""
    if not isinstance(reply.value, list):
        return (reply.kind, reply.value)
    items = [by_kind(item) for item in reply.value]
    if reply.kind == "%":
        items = sorted(zip(items[::2], items[1::2]), key=repr)
    elif reply.kind == "~":
        items.sort(key=repr)
    return (reply.kind, items)


def number_of(value: Any) -> float | None:
    try:
        return float(value)
    except (TypeError, ValueError):
        return None


def alike(ours: Reply, theirs: Reply, tolerance: float = 0) -> bool:
    """Equal but for how a number is written: Redis 7.0 gives the 17 digits of 0.1, 7.2 the one."""
    if isinstance(ours.value, list) and isinstance(theirs.value, list):
        return ours.kind == theirs.kind and len(ours.value) == len(theirs.value) and \
            all(alike(a, b, tolerance) for a, b in zip(ours.value, theirs.value))
    if ours == theirs:
        return True
    a, b = number_of(ours.value), number_of(theirs.value)
    if a is None or b is None:
        return False
    return ours.kind == theirs.kind and abs(a - b) <= tolerance


def shape(reply: Reply) -> object:
    if isinstance(reply.value, list):
        return (reply.kind, len(reply.value))
    return (reply.kind, reply.value if reply.kind == "-" else reply.value is None)


def without_lag(reply: Reply) -> Reply:
    """Of XINFO: Redis 7.0 counts what was trimmed as still to be read, and what follows from it."""
    if not isinstance(reply.value, list):
        return reply
    items = [without_lag(item) for item in reply.value]
    kept = [item for before, item in zip([None, *items], items)
            if before is None or before.value not in (b"lag", b"entries-read")]
    return Reply(reply.kind, kept)


def agree(command: Command | None, words: list[bytes], ours: Reply, theirs: Reply,
          peer: str = "") -> bool:
    """Whether both replies say the same; without a command, to one of the rig's own requests."""
    if ours == theirs or by_kind(ours) == by_kind(theirs):
        return True
    encodings = NEWER_ENCODINGS + (CURRENT_ENCODINGS if peer else [])
    if command is None:
        return alike(ours, theirs) or [ours.value, theirs.value] in encodings
    name = command.name
    if any(known.covers(name, ours, theirs) for known in ALLOWED[peer]):
        return True
    if peer == "valkey" and plain(ours).startswith("-ERR") and plain(theirs).startswith("-ERR"):
        return True  # Valkey has reworded many errors
    if "lex" in name or any(word.lower() == b"bylex" for word in words):
        return ours.kind == theirs.kind  # where scores differ, it is not said what is in the range
    if ours.kind == "-" or theirs.kind == "-":  # Redis cuts words that it quotes at a zero byte
        return ours.kind == theirs.kind and any(b"\0" in word for word in words)
    if name.startswith("xinfo") and peer != "redis":
        ours, theirs = without_lag(ours), without_lag(theirs)
    if name == "arinfo":  # the fields after the first four describe each server's own layout
        return shape(ours) == shape(theirs) and ours.value[:8] == theirs.value[:8]
    if name in BY_CLOCK:
        return alike(ours, theirs, CLOCK_TOLERANCE)
    if command.group == "geo" and alike(ours, theirs, COORDINATE_TOLERANCE):
        return True
    if name in STEPS:
        return ours.kind == theirs.kind and (ours.value is None) == (theirs.value is None)
    if "nondeterministic_output" in command.tips:
        return shape(ours) == shape(theirs)
    if "nondeterministic_output_order" in command.tips:
        return in_order(ours) == in_order(theirs)
    if alike(ours, theirs):
        return True
    if name == "object encoding":
        return [ours.value, theirs.value] in encodings
    return False
