"""The client that searches, and the index and the keys that it needs."""
from lib.resp import ReplyError

from .clients import Client
from .member import Command

KEYS_PER_TAG = 5
KINDS = ("even", "odd")
DEFINITION = ("FT.CREATE", "found", "PREFIX", 1, "found:", "SCHEMA", "kind", "TAG", "n", "NUMERIC",
              "v", "VECTOR", "HNSW", 6, "TYPE", "UINT8", "DIM", 3, "DISTANCE_METRIC", "L2")


def keys_of(tag: str) -> list[str]:
    return [f"found:{{{tag}}}:{number}" for number in range(KEYS_PER_TAG)]


def document(key: str, number: int) -> Command:
    """The elements of the vector are the digits of the number."""
    return ("HSET", key, "kind", KINDS[number % 2], "n", number, "v", f"{number:03}")


def first_documents(tags: list[str]) -> list[tuple[str, Command]]:
    return [(tag, document(key, 0)) for tag in tags for key in keys_of(tag)]


class Searcher(Client):
    """It changes a key, and asks for all keys by their tags or their vectors. Each must be found
    exactly once, and the number by which it is sorted must be the one that it contains."""
    needs_network = True  # a query needs every shard

    def may_fail(self, error: str) -> bool:
        return "are moving" in error

    def perform(self, duty: str) -> None:
        self.pause_s = 0.02
        key, number = self.chance.choice(keys_of(duty)), self.chance.randrange(1000)
        self.route.call(duty, *document(key, number))
        found = self.search(duty)
        missing = ["the index"] if found is None else [
            each for tag in self.workload.tags for each in keys_of(tag) if each not in found]
        if missing:  # safety.py knows whether the round was allowed to lose them
            self.workload.missed_by_search.setdefault(missing[0], self.name)

    def search(self, tag: str) -> set[str] | None:
        """Returns None if there is no index."""
        query = self.chance.choice(["@kind:{even|odd}", "*=>[KNN 1000 @v $v]"])
        try:
            total, *rows = self.route.call(
                tag, "FT.SEARCH", "found", query, "WITHSORTKEYS", "SORTBY", "n",
                "RETURN", 1, "n", "LIMIT", 0, 1000, "TIMEOUT", 1000, "PARAMS", 2, "v", "555")
        except ReplyError as error:
            if "no such index" in str(error):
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
