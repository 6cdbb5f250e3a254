#!/usr/bin/env python3
"""Processor time and memory of time series.

usage: time_series.py time SERVER [PEER]
       time_series.py memory SERVER [PEER]

PEER is a server with time series, such as "redis-server --loadmodule redistimeseries.so". `time`
gives the processor time of a command in pipelines. `memory` gives the growth of used_memory for
each sample, or for each series where they are short.
"""
import itertools
import os
import random
import sys
from collections.abc import Callable

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from documents import figure_of
from load import Server
from search import ROUNDS, Command, compare_servers, run, show

RANDOM = random.Random(1)
SERIES, SAMPLES = 100, 3000  # of each series
START = 1_700_000_000_000
COMMANDS = 50_000


def temperature(_: int) -> float:
    return round(RANDOM.gauss(20, 2), 1)


def filling(value_of: Callable[[int], object], jitter_ms: int = 0) -> list[Command]:
    return [*(("TS.CREATE", f"s{n}", "LABELS", "all", 1, "tenth", n % 10) for n in range(SERIES)),
            *(("TS.MADD", *(word for n in range(SERIES) for word in (
                f"s{n}", START + 1000 * i + RANDOM.randint(0, jitter_ms), value_of(i))))
              for i in range(SAMPLES))]


def short_series(count: int) -> list[Command]:
    """Each has ten samples and three labels."""
    return [command for n in range(count) for command in (
        ("TS.CREATE", f"key:{n}", "LABELS", "host", f"host{n}", "rack", n % 100, "kind", "heat"),
        ("TS.MADD", *(word for i in range(10)
                      for word in (f"key:{n}", START + 1000 * i, temperature(i)))))]


def compare_memory(servers: list[Server]) -> None:
    total = SERIES * SAMPLES
    cases = {"a counter": (filling(int), total), "temperatures": (filling(temperature), total),
             "random fractions at uneven times": (filling(lambda _: RANDOM.random(), 500), total),
             "series of ten samples": (short_series(10_000), 10_000)}
    for title, (commands, count) in cases.items():
        sizes = []
        for server in servers:
            run(server, [("FLUSHALL", "SYNC")], 1)
            before = figure_of(server, "used_memory")
            run(server, commands, 10)
            sizes.append((figure_of(server, "used_memory") - before) / count)
        show(f"{title}, bytes", [sizes])


def compare_time(servers: list[Server]) -> None:
    stock = [*filling(temperature), *short_series(100_000), ("TS.CREATE", "long"),
             *(("TS.MADD", *(word for i in range(first, first + 100)
                             for word in ("long", START + 1000 * i, temperature(i))))
               for first in range(0, 1_000_000, 100)),
             ("TS.CREATE", "raw"), ("TS.CREATE", "means"),
             ("TS.CREATERULE", "raw", "means", "AGGREGATION", "avg", 60_000)]
    for server in servers:
        run(server, stock, 100)
    clock = itertools.count(START, 1000)
    keys = [f"s{RANDOM.randrange(SERIES)}" for _ in range(COMMANDS)]
    hourly = ("AGGREGATION", "avg", 3_600_000)
    cases: dict[str, Callable[[], list[Command]]] = {
        "TS.ADD": lambda: [("TS.ADD", f"new{key}", next(clock), temperature(0)) for key in keys],
        "TS.MADD of 10": lambda: [
            ("TS.MADD", *(word for key in keys[n:n + 10]
                          for word in (f"new{key}", next(clock), temperature(0))))
            for n in range(0, COMMANDS, 10)],
        "TS.ADD with a rule": lambda: [("TS.ADD", "raw", next(clock), temperature(0))
                                       for _ in keys],
        "TS.ADD of a late sample": lambda: [
            ("TS.ADD", key, START + 1000 * RANDOM.randrange(SAMPLES), temperature(0),
             "ON_DUPLICATE", "LAST") for key in keys[:5000]],
        "TS.GET": lambda: [("TS.GET", key) for key in keys],
        f"TS.RANGE of {SAMPLES:,}": lambda: [("TS.RANGE", key, "-", "+") for key in keys[:50]],
        "TS.RANGE, aggregating 1,000,000": lambda: [("TS.RANGE", "long", "-", "+", *hourly)] * 10,
        "TS.MGET of 10": lambda: [("TS.MGET", "FILTER", "tenth=3")] * 5000,
        "TS.MRANGE of 1,000 among 100,000": lambda: [("TS.MRANGE", "-", "+", "FILTER", f"rack={n}")
                                                     for n in range(10)]}
    for title, make in cases.items():
        show(f"{title}, µs", [[run(server, commands, 100) for server in servers]
                              for commands in (make() for _ in range(ROUNDS))])


if __name__ == "__main__":
    compare_servers(__doc__, compare_time, compare_memory)
