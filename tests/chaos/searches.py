"""The client that searches, and the index and the keys that it needs."""
from lib.resp import ReplyError

from .clients import Client
from .member import Command

KEYS_PER_TAG = 5
KINDS = ("even", "odd")
DEFINITIONS = (
    ("FT.CREATE", "found", "PREFIX", 1, "found:", "SCHEMA", "kind", "TAG", "n", "NUMERIC", "word",
     "TEXT", "v", "VECTOR", "HNSW", 6, "TYPE", "UINT8", "DIM", 3, "DISTANCE_METRIC", "L2"),
    ("FT.SYNUPDATE", "found", "numbers", *KINDS, "whole"))
HYBRID = ("FT.HYBRID", "found", "SEARCH", "@word:even", "VSIM", "@v", "$v", "KNN", 2, "K", 1000,
          "FILTER", "@kind:{odd}", "COMBINE", "RRF", 2, "WINDOW", 1000, "LIMIT", 0, 1000,
          "TIMEOUT", 1000, "PARAMS", 2, "v", "555")


def suggestion(tag: str, number: int) -> Command:
    """The payload is the score with which the prefix `n` finds the text."""
    return ("FT.SUGADD", f"suggested:{{{tag}}}", f"n{number % 50:03}", 2 * number + 2, "PAYLOAD",
            number + 1)


def keys_of(tag: str) -> list[str]:
    return [f"found:{{{tag}}}:{number}" for number in range(KEYS_PER_TAG)]


def document(key: str, number: int) -> Command:
    """The elements of the vector are the digits of the number."""
    return ("HSET", key, "kind", KINDS[number % 2], "word", KINDS[number % 2], "n", number,
            "v", f"{number:03}")


def first_documents(tags: list[str]) -> list[tuple[str, Command]]:
    return [*((tag, document(key, 0)) for tag in tags for key in keys_of(tag)),
            *((tag, suggestion(tag, 0)) for tag in tags)]


class Searcher(Client):
    """It changes a key, and asks for all keys by their tags, their vectors, a synonym of their
    words, or FT.HYBRID. Each must be found exactly once, and the number by which it is sorted must
    be the one that it contains. It also adds suggestions, and reads them."""
    needs_network = True  # a query needs every shard

    def may_fail(self, error: str) -> bool:
        return "are moving" in error

    def perform(self, duty: str) -> None:
        self.pause_s = 0.02
        key, number = self.chance.choice(keys_of(duty)), self.chance.randrange(1000)
        self.route.call(duty, *document(key, number))
        self.suggest(duty, number)
        found = self.search(duty)
        missing = ["the index"] if found is None else [
            each for tag in self.workload.tags for each in keys_of(tag) if each not in found]
        if missing:  # safety.py knows whether the round was allowed to lose them
            self.workload.missed_by_search.setdefault(missing[0], self.name)

    def suggest(self, tag: str, number: int) -> None:
        command = suggestion(tag, number)
        self.route.call(tag, *command)
        rows = self.route.call(tag, "FT.SUGGET", command[1], "n", "MAX", 100, "WITHSCORES",
                               "WITHPAYLOADS")
        scores = [float(score) for score in rows[1::3]]
        if scores != sorted(map(float, rows[2::3]), reverse=True):
            self.journal.find("safety/search", f"the {self.name} got the suggestions {rows[:30]}")
        if b"n000" not in rows[::3]:
            self.workload.missed_by_search.setdefault("its first suggestion", self.name)

    def search(self, tag: str) -> set[str] | None:
        """Returns None if there is no index."""
        query = self.chance.choice(["@kind:{even|odd}", "*=>[KNN 1000 @v $v]", "whole", None])
        try:
            if query is None:
                _, total, _, fused, *_ = self.route.call(tag, *HYBRID)
                rows = [each for row in fused
                        for each in (row[row.index(b"__key") + 1], b"", (b"", b""))]
            else:
                total, *rows = self.route.call(
                    tag, "FT.SEARCH", "found", query, "WITHSORTKEYS", "SORTBY", "n",
                    "RETURN", 1, "n", "LIMIT", 0, 1000, "TIMEOUT", 1000, "PARAMS", 2, "v", "555")
        except ReplyError as error:
            if "no such index" in str(error) or "Index not found" in str(error):
                return None
            raise
        keys = [key.decode() for key in rows[::3]]
        if not total == len(keys) == len(set(keys)):
            self.journal.find("safety/search", f"the {self.name} got the total {total} with "
                                               f"{len(keys)} hits for {len(set(keys))} keys")
        for key, sort_key, content in zip(keys, rows[1::3], rows[2::3]):
            if sort_key.lstrip(b"#") != content[1]:
                self.journal.find("safety/search", f"the index of the {self.name} has "
                                  f"{sort_key.decode()} for {key}, not {content[1].decode()}")
        return set(keys)
