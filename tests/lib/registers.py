"""Clients that write and read registers, and the judge of what they were told: whether each key has
one order of its writes and reads that agrees with all answers and with the time (linearizability).

Each value is written once, so a reply names the write that it shows. A write *holds* from the first
moment at which a client was told of it, by its own reply or by a read. The last request that showed
it began when it was *present*. So of two writes one came first, unless each of them held before the
other one was present for the last time: then there is no order."""
import random
import threading
import time
from dataclasses import dataclass, field

from .resp import Client, ReplyError

NEVER = float("inf")
KEYS = 8


@dataclass
class Write:
    value: int
    began: float
    acknowledged: float = NEVER
    is_refused: bool = False  # the reply says that it was not run


@dataclass
class Read:
    value: int  # 0: there was none
    began: float
    ended: float


@dataclass
class Shown:
    """What is known of a value."""
    value: int
    holds_since: float
    present: float


def find_disorder(writes: list[Write], reads: list[Read]) -> list[str]:
    """What no order of the writes and reads of one key explains; empty if there is one."""
    known = {write.value: write for write in writes}
    shown = {write.value: Shown(write.value, write.acknowledged, write.began) for write in writes}
    shown[0] = Shown(0, -NEVER, -NEVER)
    wrong = []
    for read in reads:
        write = known.get(read.value)
        if read.value and (write is None or write.is_refused or write.began > read.ended):
            wrong.append(f"{read} shows a write that was refused, or began later: {write}")
            continue
        each = shown[read.value]
        each.holds_since = min(each.holds_since, read.ended)
        each.present = max(each.present, read.began)
    widest = shown.pop(0)  # of those that hold already, the one that is present for the longest
    for each in sorted(shown.values(), key=lambda each: each.holds_since):
        if each.holds_since == NEVER:
            break  # the outcome of this write and the following ones is not known
        if each.holds_since < widest.present and widest.holds_since < each.present:
            wrong.append(f"each of these held before the other one was present last: "
                         f"{widest}, {each}")
        widest = max(widest, each, key=lambda one: one.present)
    return wrong


@dataclass
class Registers:
    writes: dict[str, list[Write]] = field(default_factory=dict)
    reads: dict[str, list[Read]] = field(default_factory=dict)
    last: int = 0
    lock: threading.Lock = field(default_factory=threading.Lock)

    def begin(self, key: str) -> Write:
        with self.lock:
            self.last += 1
            write = Write(self.last, time.monotonic())
            self.writes.setdefault(key, []).append(write)
            return write

    def read(self, key: str, value: int, began: float) -> None:
        with self.lock:
            self.reads.setdefault(key, []).append(Read(value, began, time.monotonic()))

    def judge(self) -> list[str]:
        return [f"{key}: {fault}" for key in sorted(self.writes.keys() | self.reads.keys())
                for fault in find_disorder(self.writes.get(key, []), self.reads.get(key, []))]


def read_leader(client: Client, key: str) -> int:
    """Replicas refuse WAIT. A leader without a majority answers this, but no command that may
    write."""
    *_, reply = client.pipeline([("MULTI",), ("GET", key), ("WAIT", 0, 0), ("EXEC",)])
    for part in [reply, *(reply if isinstance(reply, list) else [])]:
        if isinstance(part, ReplyError):
            raise part
    return int(reply[0] or 0)


def use_register(client: Client, registers: Registers, chance: random.Random) -> bool:
    """One read or write, which is recorded; True for a write. An error is recorded and raised."""
    key = f"register{chance.randrange(KEYS)}"
    if chance.random() < 0.4:
        began = time.monotonic()
        registers.read(key, read_leader(client, key), began)
        return False
    write = registers.begin(key)
    try:
        client.call("SET", key, write.value)
        write.acknowledged = time.monotonic()
    except ReplyError as error:
        write.is_refused = not str(error).startswith("UNCERTAIN")
        raise
    return True
