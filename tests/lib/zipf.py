"""A client whose requests follow Zipf's law, and whose hottest keys are all in the first shard."""
import itertools
import random
import threading
from collections import Counter

from .cluster import SLOTS, Addressed, ClusterClient, slot_of
from .resp import ReplyError

KEYS, HOT_KEYS, VALUE_BYTES = 2000, 30, 4000


class ZipfClient(threading.Thread):
    """Each tenth request is a write, which appends one byte to its key."""

    def __init__(self, *members: Addressed) -> None:
        super().__init__(daemon=True)
        self.client = ClusterClient(*members, timeout_s=30)
        names = (f"key:{number}" for number in itertools.count())
        hot = (name for name in names if slot_of(name) < SLOTS // 3)
        self.keys = [*itertools.islice(hot, HOT_KEYS), *itertools.islice(names, KEYS - HOT_KEYS)]
        self.weights = [1 / rank for rank in range(1, KEYS + 1)]
        self.served = Counter[int]()    # by port
        self.appended = Counter[str]()  # by key
        self.errors: list[str] = []
        self.is_open = True
        for key in self.keys:
            self.client.call("SET", key, "v" * VALUE_BYTES)

    def __enter__(self) -> "ZipfClient":
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.is_open = False
        self.join()

    def run(self) -> None:
        draw = random.Random(1)
        while self.is_open:
            for number, key in enumerate(draw.choices(self.keys, self.weights, k=200)):
                is_write = number % 10 == 0
                try:
                    self.client.call(*(("APPEND", key, "w") if is_write else ("GET", key)))
                except (OSError, ReplyError) as error:
                    self.errors.append(str(error) or type(error).__name__)
                    continue
                assert self.client.last
                self.served[self.client.last.socket.getpeername()[1]] += 1
                self.appended[key] += is_write

    def wrong_keys(self) -> list[str]:
        """Those that have lost or repeated a write. The thread must have ended."""
        return [key for key in self.keys
                if self.client.call("STRLEN", key) != VALUE_BYTES + self.appended[key]]
