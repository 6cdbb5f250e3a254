"""How busy the machine's processors are."""
import time
from pathlib import Path


class Load:
    def __init__(self, counts_nice: bool) -> None:
        """Programs of low priority usually yield to a trial, but not those of another login session
        if the kernel shares the processors by sessions."""
        self.counts_nice = counts_nice
        self.samples: list[tuple[float, int, int]] = []  # when, the ticks in use, and all ticks

    def over(self, seconds: float) -> float:
        """The share that was in use since the last call that is at least so long ago; 0 if there
        is no such call."""
        ticks = [int(word) for word in Path("/proc/stat").read_text().split()[1:9]]
        _, nice, _, idle, waiting, *_ = ticks
        now, total = time.monotonic(), sum(ticks)
        used = total - idle - waiting - (0 if self.counts_nice else nice)
        self.samples.append((now, used, total))
        while self.samples[1:] and self.samples[1][0] <= now - seconds:
            del self.samples[0]
        then, used_then, total_then = self.samples[0]
        return (used - used_then) / max(total - total_then, 1) if then <= now - seconds else 0.0
