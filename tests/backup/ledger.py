"""Writes whose times are known, and the check that a restore has exactly those before its time."""
import threading
import time
from contextlib import suppress

from lib.backup import Destination
from lib.cluster import RedirectionLoop
from lib.nodes import Node
from lib.resp import ReplyError
from lib.wait import wait_until


def url(node: Node, scheme: str = "redis") -> str:
    return f"{scheme}://{node.address}"


class Ledger(threading.Thread):
    """Appends growing numbers to some lists of each tag, until the end of the `with` block."""

    def __init__(self, client, tags: tuple[str, ...] = ("t",), lists: int = 1):
        super().__init__(daemon=True)
        self.client, self.is_over = client, threading.Event()
        self.keys = [f"ledger{number}{{{tag}}}" for tag in tags for number in range(lists)]
        self.sent: list[float] = []
        self.acknowledged: dict[int, float] = {}
        self.lost: set[int] = set()  # by the source itself

    def __enter__(self) -> "Ledger":
        self.start()
        return self

    def __exit__(self, *_) -> None:
        self.is_over.set()
        self.join()

    def run(self) -> None:
        while not self.is_over.wait(0.003):
            number = len(self.sent)
            self.sent.append(time.time())
            with suppress(ReplyError, OSError, RedirectionLoop):
                self.client.call("RPUSH", self.keys[number % len(self.keys)], number)
                self.acknowledged[number] = time.time()

    def wait(self, writes: int = 50) -> None:
        goal = len(self.acknowledged) + writes
        wait_until(lambda: len(self.acknowledged) >= goal, "writes are acknowledged", 60)

    def numbers_in(self, client) -> set[int]:
        lists = [[int(each) for each in client.call("LRANGE", key, 0, -1)] for key in self.keys]
        found = {number for numbers in lists for number in numbers}
        assert len(found) == sum(map(len, lists)), "a write is there twice"
        return found

    def excuse_what_is_not_in(self, source) -> bool:
        self.lost = set(self.acknowledged.copy()) - self.numbers_in(source)
        return True

    def check(self, restored: Node, until: float, may_lack_s: float = 1) -> None:
        found = self.numbers_in(restored)
        due = {number for number, at in self.acknowledged.copy().items() if at < until - may_lack_s}
        missing = sorted(due - found - self.lost)
        assert not missing, f"{len(missing)} writes are missing at {until}, the first from " \
                            f"{until - self.acknowledged[missing[0]]:.3f} s before"
        early = [number for number in found if self.sent[number] > until]
        assert not early, f"{len(early)} writes were sent after {until}"

    def check_times(self, destination: Destination, step_s: float, since: float = 0) -> int:
        """Restores the ends of each range, and times between them. Returns how many."""
        times = []
        for begin, end in destination.ranges():
            times += [begin + step * step_s for step in range(int((end - begin) / step_s) + 1)]
            times.append(end)
        times = [round(each, 3) for each in times if each >= since]
        for until in times:
            restored = destination.restored("--until", f"{until:.3f}")
            self.check(restored, until)
            restored.kill()
        return len(times)
