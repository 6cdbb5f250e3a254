#!/usr/bin/env python3
"""What search costs with many indexes, many documents and many matches.

usage: search_limits.py tenants SERVER
       search_limits.py build SERVER [EARLIER_SERVER]
       search_limits.py matches SERVER

`tenants` compares 3,000 indexes with one over the same 300,000 hashes. `build` measures how long
a server cannot search after it has loaded a million texts of 25 words from Debian's dict-gcide.
`matches` runs queries that match a million and ten million hashes, and reports the most processor
time that the server spent during one PING of another client, and the memory of the query.
"""
import argparse
import contextlib
import os
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from documents import figure_of
from load import Client, Server
from requests import processor_seconds, split_cores
from search import RANDOM, ROUNDS, info_of, read_entries, run, show

TENANTS, HASHES = 3000, 300_000
FILL = ("for n = ARGV[1], ARGV[1] + 49999 do "
        "redis.call('HSET', n, 'g', 'g' .. n % 10, 'n', n * 7919 % 10000019) end")
QUERIES = {"a first page": ("FT.SEARCH", "i", "*"),
           "a deep sorted page": ("FT.SEARCH", "i", "*", "SORTBY", "n", "LIMIT", 900_000, 10),
           "a grouping": ("FT.AGGREGATE", "i", "*", "GROUPBY", 1, "@g", "REDUCE", "COUNT", 0)}


@contextlib.contextmanager
def started_from(command: str, snapshot: str, cores: set[int] | None) -> Iterator[Server]:
    """Yields the server when it can search."""
    class Loading(Server):
        def options(self) -> list[str]:
            return [*super().options(), "--dir", snapshot]

    with Loading(command, cores) as server:
        while b"indexing\r\n:0" not in info_of(server):
            time.sleep(0.02)
        yield server


def save_into(server: Server, folder: str) -> None:
    run(server, [("SAVE",)], 1)
    os.rename(os.path.join(server.directory.name, "dump.rdb"), os.path.join(folder, "dump.rdb"))


def measure_tenants(command: str, count: int) -> tuple[float, float, float]:
    """The processor time of a write in a pipeline, of a single one, and of the start by key."""
    writes = [("HSET", f"t{n % TENANTS}:{n}", "kind", f"k{n % 7}", "n", n) for n in range(HASHES)]
    RANDOM.shuffle(writes)
    with tempfile.TemporaryDirectory() as folder:
        with Server(command, split_cores()[0]) as server:
            run(server, [("FT.CREATE", f"i{n or ''}", "PREFIX", 1, f"t{n}:" if count > 1 else "t",
                          "SCHEMA", "kind", "TAG", "n", "NUMERIC") for n in range(count)], 100)
            costs = run(server, writes[20_000:], 32, 50), run(server, writes[:20_000], 1, 50)
            save_into(server, folder)
        with started_from(command, folder, split_cores()[0]) as server:
            return *costs, processor_seconds(server.process.pid) / HASHES * 1e6


def compare_tenants(command: str) -> None:
    rounds = [zip(measure_tenants(command, TENANTS), measure_tenants(command, 1))
              for _ in range(ROUNDS)]
    for title, pairs in zip(("HSET, 32 at a time", "HSET, 1 at a time", "start, by key"),
                            zip(*rounds)):
        show(f"{title}, µs", [list(pair) for pair in pairs])


def compare_builds(commands: list[str]) -> None:
    words = " ".join(read_entries()).split()
    with tempfile.TemporaryDirectory() as folder:
        with Server(commands[-1]) as server:
            for first in range(0, 1_000_000, 100_000):
                run(server, [("HSET", n, "t", " ".join(words[at:at + 25]), "g", n % 100, "n", n)
                             for n in range(first, first + 100_000)
                             for at in [RANDOM.randrange(len(words) - 25)]], 200)
            run(server, [("FT.CREATE", "i", "SCHEMA", "t", "TEXT", "g", "TAG", "n", "NUMERIC")], 1)
            save_into(server, folder)
        for threads in 1, os.cpu_count():
            seconds = []
            for command in commands:
                began = time.monotonic()
                with started_from(f"{command} --threads {threads}", folder, None):
                    seconds.append(time.monotonic() - began)
            show(f"start with --threads {threads}, s", [seconds])


def highest_during(server: Server, query: tuple, probe: Callable[[], float]) -> float:
    with ThreadPoolExecutor(1) as pool:
        running, highest = pool.submit(run, server, [query], 1), probe()
        while not running.done():
            highest = max(highest, probe())
        running.result()
    return highest


def measure_matches(server: Server) -> None:
    client = Client(server.port)

    def wait_ms() -> float:
        before = processor_seconds(server.process.pid)
        client.call(b"PING")
        return (processor_seconds(server.process.pid) - before) * 1000

    run(server, [("CONFIG", "SET", "search-timeout", 0),
                 ("FT.CREATE", "i", "SCHEMA", "g", "TAG", "n", "NUMERIC", "SORTABLE")], 1)
    for first, end in (0, 1_000_000), (1_000_000, 10_000_000):
        run(server, [("EVAL", FILL, 0, n) for n in range(first, end, 50_000)], 1)
        for name, query in QUERIES.items():
            wait = highest_during(server, query, wait_ms)
            memory = highest_during(server, query,
                                    lambda: figure_of(server, "search_used_memory_queries"))
            print(f"{name:<20}{end:>12,} matches{wait:>8.1f} ms{memory / 1e6:>9.2f} MB", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("kind", choices=["tenants", "build", "matches"])
    parser.add_argument("servers", nargs="+")
    options = parser.parse_args()
    if options.kind == "tenants":
        compare_tenants(options.servers[0])
    elif options.kind == "build":
        compare_builds(options.servers)
    else:
        with Server(options.servers[0], split_cores()[0]) as server:
            measure_matches(server)


if __name__ == "__main__":
    main()
