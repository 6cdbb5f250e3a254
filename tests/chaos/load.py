"""How busy the machine's processors are. Programs of low priority do not count: they yield."""
import time
from pathlib import Path


class Load:
    def __init__(self) -> None:
        self.samples: list[tuple[float, int, int]] = []  # when, the ticks in use, and all ticks

    def over(self, seconds: float) -> float:
        """The share that was in use since the last call that is at least so long ago; 0 if there
        is no such call."""
        ticks = [int(word) for word in Path("/proc/stat").read_text().split()[1:9]]
        _, nice, _, idle, waiting, *_ = ticks
        now, used, total = time.monotonic(), sum(ticks) - nice - idle - waiting, sum(ticks)
        self.samples.append((now, used, total))
        while self.samples[1:] and self.samples[1][0] <= now - seconds:
            del self.samples[0]
        then, used_then, total_then = self.samples[0]
        return (used - used_then) / max(total - total_then, 1) if then <= now - seconds else 0.0
