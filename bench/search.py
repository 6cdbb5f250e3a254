#!/usr/bin/env python3
"""Processor time and memory of search indexes.

usage: search.py text SERVER [PEER]
       search.py features SERVER [PEER]
       search.py hybrid SERVER
       search.py growth SERVER
       search.py writes SERVER

`text` indexes the entries of Debian's dict-gcide, and asks for the best ten of several kinds of
queries. PEER is a server with RediSearch 1.2, such as
"redis-server --loadmodule /usr/lib/redis/modules/redisearch.so". SQLite's FTS5 runs in this
process. `features` measures highlighting and suggestions on the same text, and `hybrid` compares
FT.HYBRID with its two queries. `growth` compares selective queries on 100,000 and on 1,000,000
hashes, and `writes` compares HSET with and without an index.
"""
import argparse
import collections
import contextlib
import gzip
import os
import random
import re
import sqlite3
import statistics
import string
import sys
import time
from collections.abc import Callable, Sequence

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from documents import figure_of
from load import Client, Server, request
from requests import processor_seconds, split_cores

DICTIONARY = "/usr/share/dictd/gcide"
DIGITS = string.ascii_uppercase + string.ascii_lowercase + string.digits + "+/"
RANDOM = random.Random(1)
ROUNDS = 5
END = request(b"ECHO", b"the-end")
Command = Sequence[object]


def encode(command: Command) -> bytes:
    return request(*(str(word).encode() for word in command))


def run(server: Server, commands: Sequence[Command], depth: int, clients: int = 1) -> float:
    """Returns the server's processor time for one command, in microseconds."""
    batches = [b"".join(map(encode, commands[at:at + depth])) + END
               for at in range(0, len(commands), depth)]
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(Client(server.port).socket) for _ in range(clients)]
        before = processor_seconds(server.process.pid)
        for at in range(0, len(batches), clients):
            used = list(zip(sockets, batches[at:at + clients]))
            for socket, batch in used:
                socket.sendall(batch)
            for socket, _ in used:
                replies = b""
                while not replies.endswith(b"the-end\r\n"):
                    replies += socket.recv(1 << 20)
                if replies.startswith(b"-") or b"\r\n-" in replies:
                    raise SystemExit(f"a command has failed: {replies[:200]!r}")
        seconds = processor_seconds(server.process.pid) - before
    return seconds / len(commands) * 1e6


def read_entries() -> list[str]:
    def number(text: str) -> int:
        return sum(DIGITS.index(digit) << 6 * place for place, digit in enumerate(text[::-1]))
    with open(f"{DICTIONARY}.index", encoding="latin-1") as index:
        places = {tuple(map(number, line.rstrip("\n").split("\t")[1:3])) for line in index}
    with gzip.open(f"{DICTIONARY}.dict.dz") as packed:
        text = packed.read().decode("ascii", "replace")
    return [" ".join(text[at:at + size].replace("\\", " ").split()) for at, size in sorted(places)]


def draw_queries(entries: list[str]) -> dict[str, list[str]]:
    """The words are drawn from the text, so that frequent ones are asked for more often."""
    pairs: list[tuple[str, str]] = []
    while len(pairs) < 200:
        found = re.findall(r"\b([a-z]{6,}) ([a-z]{6,})\b", RANDOM.choice(entries))
        pairs += RANDOM.sample(found, min(1, len(found)))
    return {"a word": [first for first, _ in pairs],
            "two words": [" ".join(pair) for pair in pairs],
            "a phrase": ['"%s %s"' % pair for pair in pairs],
            "a prefix": [first[:4] + "*" for first, _ in pairs]}


def ask_sqlite(database: sqlite3.Connection, queries: list[str]) -> float:
    before = time.process_time()
    for query in queries:
        database.execute("SELECT rowid FROM t WHERE t MATCH ? ORDER BY rank LIMIT 10",
                         (query,)).fetchall()
    return (time.process_time() - before) / len(queries) * 1e6


def show(title: str, rounds: list[list[float]]) -> None:
    """The first figure of each round is ours, and the ratio is that to the lowest other one."""
    medians = "".join(f"{statistics.median(column):>11.2f}" for column in zip(*rounds))
    ratio = statistics.median(each[0] / min(each[1:] or each) for each in rounds)
    print(f"{title:<40}{medians}   ratio {ratio:.2f}", flush=True)


def compare_servers(usage: str | None, time_of: Callable[[list[Server]], None],
                    memory_of: Callable[[list[Server]], None]) -> None:
    """The main function of a benchmark that compares either time or memory."""
    parser = argparse.ArgumentParser(usage=usage)
    parser.add_argument("kind", choices=["time", "memory"])
    parser.add_argument("servers", nargs="+")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(Server(each, split_cores()[0])) for each in options.servers]
        (time_of if options.kind == "time" else memory_of)(servers)


def compare_text(servers: list[Server]) -> None:
    entries = read_entries()
    run(servers[0], [("HSET", f"d:{n}", "t", text) for n, text in enumerate(entries)], 100)
    sizes = []
    for server in servers:
        before = figure_of(server, "used_memory")
        run(server, [("FT.CREATE", "i", "SCHEMA", "t", "TEXT")], 1)
        if server is servers[0]:  # a query that has to wait would count as work of the first kind
            while b"indexing\r\n:1" in info_of(server):
                time.sleep(0.1)
        else:
            run(server, [("FT.ADD", "i", f"d:{n}", 1, "NOSAVE", "FIELDS", "t", text)
                         for n, text in enumerate(entries)], 100)
        sizes.append((figure_of(server, "used_memory") - before) / 1e6)
    show(f"index of {len(entries)} entries, MB", [sizes])
    database = sqlite3.connect(":memory:")
    database.execute("CREATE VIRTUAL TABLE t USING fts5(body, tokenize=porter)")
    database.executemany("INSERT INTO t VALUES (?)", ((text,) for text in entries))
    database.execute("INSERT INTO t(t) VALUES ('optimize')")
    for kind, queries in draw_queries(entries).items():
        commands = [("FT.SEARCH", "i", query, "NOCONTENT") for query in queries]
        show(f"{kind}, µs", [[*(run(server, commands, 1) for server in servers),
                              ask_sqlite(database, queries)] for _ in range(ROUNDS)])


def compare_features(servers: list[Server]) -> None:
    entries = [text.lstrip("-") for text in read_entries()]  # or run() would see an error
    for server in servers:
        run(server, [("FT.CREATE", "i", "SCHEMA", "t", "TEXT")], 1)
        run(server, [("FT.ADD", "i", f"d:{n}", 1, "FIELDS", "t", text)
                     for n, text in enumerate(entries)], 100)
    queries = draw_queries(entries)
    for kind in ("a word", "two words"):
        for options in (("HIGHLIGHT",), ("SUMMARIZE", "HIGHLIGHT")):
            commands = [("FT.SEARCH", "i", query, *options) for query in queries[kind]]
            show(f"{kind}, {' '.join(options)}, µs",
                 [[run(server, commands, 1) for server in servers] for _ in range(ROUNDS)])
    counts = collections.Counter(re.findall(r"[a-z]+", " ".join(entries).lower()))
    before = [figure_of(server, "used_memory_rss") for server in servers]
    additions = [("FT.SUGADD", "s", word, count) for word, count in counts.items()]
    show("FT.SUGADD, µs", [[run(server, additions, 100) for server in servers]])
    show(f"{len(counts)} suggestions, MB", [[(figure_of(server, "used_memory_rss") - used) / 1e6
                                             for server, used in zip(servers, before)]])
    for length, extra in ((1, ""), (2, ""), (4, ""), (4, "FUZZY")):
        commands = [("FT.SUGGET", "s", word[:length], *extra.split())
                    for word in queries["a word"] * 20]
        show(f"FT.SUGGET of {length} letters {extra}, µs",
             [[run(server, commands, 100) for server in servers] for _ in range(ROUNDS)])


def compare_hybrid(server: Server) -> None:
    def vector() -> str:
        return "".join(RANDOM.choices(string.ascii_letters, k=128))
    entries = read_entries()
    run(server, [("FT.CREATE", "i", "SCHEMA", "t", "TEXT", "v", "VECTOR", "HNSW", 6, "TYPE",
                  "UINT8", "DIM", 128, "DISTANCE_METRIC", "L2")], 1)
    run(server, [("HSET", n, "t", text, "v", vector()) for n, text in enumerate(entries)], 100)
    while not re.search(rb"unlinked_vectors\r\n:0\r", info_of(server)):
        time.sleep(0.1)
    for kind, queries in draw_queries(entries).items():
        pairs = [(query, ("PARAMS", 2, "v", vector())) for query in queries]
        fused = [("FT.HYBRID", "i", "SEARCH", query, "VSIM", "@v", "$v", "KNN", 2, "K", 20, *rest)
                 for query, rest in pairs]
        apart = [("FT.SEARCH", "i", each, "NOCONTENT", "LIMIT", 0, 20, "DIALECT", 2, *rest)
                 for query, rest in pairs for each in (query, "*=>[KNN 20 @v $v]")]
        show(f"{kind}, µs",
             [[run(server, fused, 1), 2 * run(server, apart, 1)] for _ in range(ROUNDS)])


def info_of(server: Server) -> bytes:
    with Client(server.port).socket as socket:
        socket.sendall(encode(("FT.INFO", "i")) + END)
        reply = b""
        while not reply.endswith(b"the-end\r\n"):
            reply += socket.recv(65536)
        return reply


def compare_growth(large: Server, small: Server) -> None:
    """Each query has about ten matches in both."""
    for server, count in (large, 1_000_000), (small, 100_000):
        run(server, [("FT.CREATE", "i", "SCHEMA", "t", "TEXT", "g", "TAG", "n", "NUMERIC")], 1)
        run(server, [("HSET", n, "t", f"common w{RANDOM.randrange(count // 10)}", "g",
                      f"all,g{RANDOM.randrange(count // 10)}", "n", RANDOM.randrange(count // 10))
                     for n in range(count)], 500)
    for form in ("w{0}", "common w{0}", "@g:{{g{0}}} @n:[0 inf]", "@g:{{all}} @n:[{0} {0}]"):
        commands = [("FT.SEARCH", "i", form.format(n), "DIALECT", 2) for n in range(2000)]
        show(form.format("N") + ", µs",
             [[run(server, commands, 1) for server in (large, small)] for _ in range(ROUNDS)])


def compare_writes(indexed: Server, plain: Server) -> None:
    run(indexed, [("FT.CREATE", "i", "SCHEMA", "g", "TAG", "n", "NUMERIC")], 1)
    commands = [("HSET", f"item:{RANDOM.randrange(100_000)}", "g", f"g{RANDOM.randrange(100)}", "n",
                 RANDOM.randrange(1_000_000)) for _ in range(400_000)]
    for server in indexed, plain:
        run(server, commands, 32, 50)
    for depth, count in (32, 200_000), (1, 30_000):
        rounds = []
        for _ in range(ROUNDS):
            RANDOM.shuffle(commands)
            rounds.append([run(server, commands[:count], depth, 50) for server in (indexed, plain)])
        show(f"HSET, {depth} at a time, µs", rounds)


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("kind", choices=["text", "features", "hybrid", "growth", "writes"])
    parser.add_argument("servers", nargs="+")
    options = parser.parse_args()
    commands = options.servers * (2 if options.kind in ("growth", "writes") else 1)
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(Server(each, split_cores()[0])) for each in commands]
        if options.kind == "text":
            compare_text(servers)
        elif options.kind == "features":
            compare_features(servers)
        elif options.kind == "hybrid":
            compare_hybrid(servers[0])
        else:
            (compare_growth if options.kind == "growth" else compare_writes)(*servers)


if __name__ == "__main__":
    main()
