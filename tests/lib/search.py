"""One index of numbered items, and the checks that its answers are complete."""
import threading
from typing import Any

from .counting import CountingWriter
from .nodes import Node
from .resp import Client, ReplyError, info
from .wait import wait_until

CREATE = ("FT.CREATE", "items", "PREFIX", 1, "item:", "SCHEMA", "text", "TEXT", "kind", "TAG",
          "number", "NUMERIC", "SORTABLE")
ALL = ("FT.SEARCH", "items", "*", "NOCONTENT", "LIMIT", 0, 100_000)


def item(number: int) -> tuple:
    return ("HSET", f"item:{number}", "text", f"word{number} common", "kind", f"k{number % 3}",
            "number", number)


def fill(node: Node, count: int) -> None:
    with node.client() as client:
        for first in range(0, count, 1000):
            replies = client.pipeline([item(n) for n in range(first, min(first + 1000, count))])
            assert all(isinstance(reply, int) for reply in replies), replies[:3]


def numbers_in(reply: list) -> list[int]:
    """Checks that the total agrees with the keys. A key that was found twice is listed twice."""
    assert reply[0] == len(reply) - 1, reply[:3]
    return sorted(int(key.split(b":")[1]) for key in reply[1:])


def found(node: Node) -> list[int]:
    return numbers_in(node.call(*ALL))


def index_info(node: Node, name: str = "items") -> dict[str, Any]:
    reply = node.call("FT.INFO", name)
    return {key.decode() if isinstance(key, bytes) else key: value
            for key, value in zip(reply[::2], reply[1::2])}


def wait_built(node: Node) -> None:
    wait_until(lambda: int(index_info(node)["indexing"]) == 0, "the index is built", 60)


def fill_with_texts(client: Client, count: int) -> None:
    """Makes an index that takes long to build, because each item has 300 words."""
    client.call(*CREATE)
    for first in range(0, count, 200):
        client.pipeline([("HSET", f"item:{number}", "number", number, "text",
                          " ".join(f"w{number * word % 99_991}ing" for word in range(300)))
                         for number in range(first, first + 200)])


def is_rewritten(client: Client) -> bool:
    """Begins a rewrite if one is needed. A server that replays commands indexes as it loads."""
    facts = info(client, "persistence")
    if facts["aof_rewrite_in_progress"] == facts["aof_rewrite_scheduled"] == "0":
        if int(facts["aof_base_size"]) > 0.9 * int(facts["aof_current_size"]):
            return True
        client.call("BGREWRITEAOF")
    return False


class SearchingWriter(CountingWriter):
    """Before each write, it searches for one item of fill_with_texts()."""

    def _write(self, number: int) -> object:
        self._client = self._client or self.connect()
        total = self._client.call("FT.SEARCH", "items", "@number:[7 7]", "LIMIT", 0, 0)
        if total != [1]:
            raise ReplyError(f"a search gave {total!r}")
        return super()._write(number)


class Searching:
    """A client that asks each of the nodes for all items, again and again. An error is no fault,
    but any other answer than the numbers below `count` is."""

    def __init__(self, count: int, *nodes: Node):
        self.wanted, self.nodes = list(range(count)), nodes
        self.answers, self.is_over = 0, False
        self.wrong: list[tuple[str, int, int]] = []
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self) -> None:
        while not self.is_over:
            for node in self.nodes:
                try:
                    with node.client(timeout_s=30) as client:
                        reply = client.call(*ALL)
                except (ReplyError, OSError):
                    continue
                if reply[0] != len(self.wanted) or sorted(reply[1:]) != sorted(
                        b"item:%d" % number for number in self.wanted):
                    self.wrong.append((node.address, reply[0], len(reply) - 1))
                self.answers += 1

    def go_on(self) -> None:
        before = self.answers
        wait_until(lambda: self.answers > before + 2 * len(self.nodes), "queries succeed", 60)

    def __enter__(self) -> "Searching":
        self.thread.start()
        self.go_on()
        return self

    def __exit__(self, kind, *_) -> None:
        try:
            if kind is None:
                self.go_on()
        finally:
            self.is_over = True
            self.thread.join()
        assert not self.wrong, self.wrong[:5]
