"""One index of points, and the exact answers to its queries."""
import math
import random
import struct
from typing import Any

from .nodes import Node
from .search import index_info
from .wait import wait_until

DIMENSION = 40


def definition(algorithm: str = "HNSW") -> tuple:
    return ("FT.CREATE", "items", "PREFIX", 1, "item:", "SCHEMA", "number", "NUMERIC", "v",
            "VECTOR", algorithm, 6, "TYPE", "FLOAT32", "DIM", DIMENSION, "DISTANCE_METRIC", "L2")


def point(number: int) -> list[float]:
    """The points lie in a space of four dimensions, where a graph finds nearly all neighbours."""
    chance = random.Random(number)
    place = [chance.random() for _ in range(4)]
    return [place[i % 4] * (1 + i // 4) for i in range(DIMENSION)]


def blob(numbers: list[float]) -> bytes:
    return struct.pack(f"<{len(numbers)}f", *numbers)


def item(number: int, place: int | None = None) -> tuple:
    return ("HSET", f"item:{number}", "number", number,
            "v", blob(point(number if place is None else place)))


def fill(node: Node, count: int) -> None:
    with node.client() as client:
        for first in range(0, count, 500):
            replies = client.pipeline([item(n) for n in range(first, min(first + 500, count))])
            assert all(isinstance(reply, int) for reply in replies), replies[:3]


def knn(place: int, where: str = "*", count: int = 5) -> tuple:
    return ("FT.SEARCH", "items", f"{where}=>[KNN {count} @v $v EF_RUNTIME 30]", "NOCONTENT",
            "LIMIT", 0, count, "PARAMS", 2, "v", blob(point(place)), "DIALECT", 2)


def numbers_of(reply: Any) -> list[int]:
    assert reply[0] == len(reply) - 1, reply[:3]
    return [int(key.split(b":")[1]) for key in reply[1:]]


def exact(place: int, among: Any, count: int = 5) -> list[int]:
    return sorted(among, key=lambda number: math.dist(point(number), point(place)))[:count]


def wait_linked(node: Node) -> None:
    def is_linked() -> bool:
        info = index_info(node)
        return info["indexing"] == info["unlinked_vectors"] == 0
    wait_until(is_linked, "the graph is complete", 60)


def element(number: int, key: str = "set", *options: object) -> tuple:
    return ("VADD", key, "FP32", blob(point(number)), number, "EF", 40, *options,
            "SETATTR", f'{{"number":{number}}}')


def fill_set(node: Node, numbers: range, key: str = "set", *options: object) -> None:
    with node.client() as client:
        for first in range(0, len(numbers), 200):
            replies = client.pipeline([element(n, key, *options) for n in numbers[first:][:200]])
            assert all(isinstance(reply, int) for reply in replies), replies[:3]


def recall_of_set(node: Node, key: str = "set", *options: object) -> float:
    """The share of the best matches that the graph finds."""
    found = 0
    for place in range(-20, 0):
        query = ("VSIM", key, "FP32", blob(point(place)), "COUNT", 5, "EF", 40, *options)
        best = node.call(*query, "TRUTH")
        assert len(best) == 5
        found += len(set(best) & set(node.call(*query)))
    return found / 100
