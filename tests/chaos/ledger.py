"""What clients were told about their writes, and whether the data agree with it."""
import threading
import time
from collections import Counter
from dataclasses import dataclass
from enum import Enum

from .data import LIFETIME_MS, Data, Marks


class Outcome(Enum):
    unknown = "unknown"
    acknowledged = "acknowledged"
    refused = "refused"  # the reply says that it did not run


@dataclass
class Write:
    mark: str
    began: float
    ended: float = float("inf")
    outcome: Outcome = Outcome.unknown
    client: str = ""

    def end(self, outcome: Outcome) -> None:
        self.ended, self.outcome = time.monotonic(), outcome


@dataclass(frozen=True)
class Allowance:
    """What the promises allow, after all that has happened in a round."""
    window: tuple[float, float] | None = None  # writes that were under way in it may be lost
    is_all_lost: bool = False    # no copy was bound to survive
    may_repeat: bool = False
    has_empty_site: bool = False  # until its copy arrives, it has nothing to delete
    has_wrong_clock: bool = False
    span_s: float | None = None  # of the window, only the writes of so many seconds may be lost

    def binds(self, write: Write) -> bool:
        """Whether this write must be in the data."""
        if write.outcome is not Outcome.acknowledged or self.is_all_lost:
            return False
        return not self.window or write.ended < self.window[0] or write.began > self.window[1]


class Account:
    """The writes of one key since it was last checked, and the marks that it had then."""

    def __init__(self, key: str, tag: str, data: Data) -> None:
        self.key, self.tag, self.data = key, tag, data
        self.kept, self.overdue = Marks(), Marks()  # overdue: unanswered, and may still arrive
        self.writes: list[Write] = []
        self.count = 0
        self.lock = threading.Lock()

    def begin(self, client: str, mark: str | None = None) -> Write:
        with self.lock:
            self.count += 1
            write = Write(mark or self.data.mark(self.count), time.monotonic(), client=client)
            self.writes.append(write)
            return write

    def marks(self) -> list[str]:
        return sorted({*self.kept, *self.overdue, *(write.mark for write in self.writes)})

    def alive_since(self, binding: list[Write]) -> float:
        """For a key whose expiry is renewed: from when on the renewals were certainly in time.
        Before its first write of a round, the key has a long lifetime."""
        since = -float("inf")
        renewed = min((write.began for write in self.writes), default=0.0)
        for write in sorted(binding, key=lambda each: each.ended):
            if write.ended - renewed > 0.8 * LIFETIME_MS / 1000:
                since = write.ended
            renewed = max(renewed, write.began)
        return since

    def lost(self, found: Marks, allowance: Allowance) -> str:
        """Describes the acknowledged writes that are missing; empty if there are none."""
        if allowance.is_all_lost or self.data.is_renewed and allowance.has_wrong_clock:
            return ""
        binding, kept = list(filter(allowance.binds, self.writes)), self.kept
        if self.data.deletes and allowance.has_empty_site:
            binding = []
        if self.data.is_renewed and (since := self.alive_since(binding)) > -float("inf"):
            binding, kept = [write for write in binding if write.began > since], Marks()
        missing = kept + Counter(write.mark for write in binding) - found
        if not missing:
            return self.lost_beyond_bound(found, allowance)
        old = (kept - found).total()
        clients = sorted({write.client for write in binding if write.mark in missing})
        return (f"{self.key} lacks {missing.total()} acknowledged writes ({some(missing)}); "
                f"{old} of them were on all copies before this round" +
                (f"; written by {', '.join(clients)}" if clients else ""))

    def lost_beyond_bound(self, found: Marks, allowance: Allowance) -> str:
        """The same for primary-max-lag. A loss has a time only if its mark is unique."""
        if allowance.span_s is None or self.data.is_renewed or self.data.deletes:
            return ""
        uses = self.kept + Counter(write.mark for write in self.writes)
        lost = [write for write in self.writes if write.outcome is Outcome.acknowledged and
                uses[write.mark] == 1 and not found[write.mark]]
        if not lost:
            return ""
        span_s = max(write.began for write in lost) - min(write.ended for write in lost)
        if span_s <= allowance.span_s:
            return ""
        return (f"{self.key} lacks the acknowledged writes of {span_s:.1f} s, which exceeds "
                f"primary-max-lag ({some(Counter(write.mark for write in lost))})")

    def repeated(self, found: Marks, allowance: Allowance) -> str:
        """Describes the marks that are there more often than their writes may have run."""
        possible = self.kept + self.overdue + Counter(
            write.mark for write in self.writes if write.outcome is not Outcome.refused)
        surplus = found - possible
        # Where everything may be lost, an old backup may bring back what has expired since.
        if not surplus or allowance.may_repeat or allowance.is_all_lost or \
                not self.data.shows_repeats:
            return ""
        clients = sorted({write.client for write in self.writes if write.mark in surplus})
        cause = "twice" if all(possible[mark] for mark in surplus) else "that were refused or gone"
        return f"{self.key} shows {surplus.total()} writes {cause} ({some(surplus)})" + \
            (f"; written by {', '.join(clients)}" if clients else "")

    def settle(self, found: Marks) -> None:
        """From now on, what was found has to stay."""
        self.overdue = Counter(write.mark for write in self.writes
                               if write.outcome is Outcome.unknown and
                               (write.mark not in found or found[write.mark] > 1))
        self.kept, self.writes = found, []


def some(marks: Marks) -> str:
    names = list(marks)
    return " ".join(names if len(names) <= 4 else [*names[:2], "...", *names[-2:]])
