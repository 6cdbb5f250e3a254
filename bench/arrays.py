#!/usr/bin/env python3
"""Processor time and memory of arrays.

usage: arrays.py time SERVER [PEER]
       arrays.py memory SERVER [PEER]

PEER is a server with arrays, such as the redis-server of Redis 8.8. `time` gives the processor
time of a command in pipelines. `memory` gives the growth of used_memory for each element, or for
each key where the arrays are tiny.
"""
import os
import random
import sys
from collections.abc import Callable

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from documents import figure_of
from load import Server
from search import ROUNDS, Command, compare_servers, run, show

RANDOM = random.Random(1)
ELEMENTS = 500_000
COMMANDS = 100_000
KEYS = 50_000


def text_of(number: int) -> str:
    return f"text-{number:011}"


def filling(key: str, value_of: Callable[[int], object], step: int = 1) -> list[Command]:
    return [("ARMSET", key, *(word for n in range(first, first + 100)
                              for word in (n * step, value_of(n))))
            for first in range(0, ELEMENTS, 100)]


def compare_memory(servers: list[Server]) -> None:
    cases = {"dense integers": (filling("a", int), ELEMENTS),
             "dense strings of 16 bytes": (filling("a", text_of), ELEMENTS),
             "every second index": (filling("a", int, 2), ELEMENTS),
             "every 100th index": (filling("a", int, 100), ELEMENTS),
             "every 10,000th index": (filling("a", int, 10_000), ELEMENTS)}
    for size in (1, 4, 16):
        cases[f"keys with {size} integers"] = (
            [("ARSET", f"key:{n}", 0, *range(size)) for n in range(KEYS)], KEYS)
    for title, (commands, count) in cases.items():
        sizes = []
        for server in servers:
            run(server, [("FLUSHALL", "SYNC")], 1)
            before = figure_of(server, "used_memory")
            run(server, commands, 10)
            sizes.append((figure_of(server, "used_memory") - before) / count)
        show(f"{title}, bytes", [sizes])


def compare_time(servers: list[Server]) -> None:
    for server in servers:
        run(server, filling("integers", int) + filling("texts", text_of)
            + filling("fractions", lambda n: n / 100), 10)
    anywhere = [RANDOM.randrange(ELEMENTS - 100) for _ in range(COMMANDS)]
    cases: dict[str, list[Command]] = {
        "ARSET of an integer": [("ARSET", "integers", n, n) for n in anywhere],
        "ARSET of 16 bytes": [("ARSET", "texts", n, text_of(n)) for n in anywhere],
        "ARSET of new elements": [("DEL", "new"), *(("ARSET", "new", n, n)
                                                    for n in range(COMMANDS))],
        "ARGET": [("ARGET", "texts", n) for n in anywhere],
        "ARRING of 10,000": [("ARRING", "ring", 10_000, text_of(n)) for n in anywhere],
        "ARGETRANGE of 100": [("ARGETRANGE", "texts", n, n + 99) for n in anywhere[:5000]]}
    for operation in ("SUM", "MAX", "XOR", "USED"):
        cases[f"AROP {operation} of {ELEMENTS:,}"] = [("AROP", "integers", 0, ELEMENTS,
                                                       operation)] * 30
    cases["AROP SUM of 20,000 fractions"] = [("AROP", "fractions", 0, 19_999, "SUM")] * 30
    for title, commands in cases.items():
        show(f"{title}, µs", [[run(server, commands, 100) for server in servers]
                              for _ in range(ROUNDS)])


if __name__ == "__main__":
    compare_servers(__doc__, compare_time, compare_memory)
