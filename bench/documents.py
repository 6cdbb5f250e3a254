#!/usr/bin/env python3
"""Memory and processor time of JSON documents, beside another server.

usage: documents.py [--rounds N] SERVER [PEER]
       documents.py --large SERVER

Both are command lines, such as "valkey-server --loadmodule /path/libjson.so". They run on the last
core and are measured in turn, while 50 connections send 32 requests at a time. With --large, the
script compares changes in documents of 10 MB with those in a small one, and measures how long a
change waits during a snapshot.
"""
import argparse
import contextlib
import json
import os
import random
import statistics
import sys
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server, request
from requests import processor_seconds, send, split_cores

KEYS = 10_000
RANDOM = random.Random(1)
USER = {"id": 1234567, "name": "Example User", "email": "user1234567@example.com", "active": True,
        "score": 87.25, "visits": 1042}
ORDER = {"id": 1234567, "customer": "user1234567@example.com", "status": "shipped", "items": [
    {"sku": f"SKU-{10000 + i * 37}", "title": f"Product {i:03}", "price": 19.99 + i // 2 * 0.25,
     "count": i + 1, "gift": i % 2 == 0} for i in range(12)], "total": 1599.22, "visits": 1042}
VECTOR = {"id": 1234567, "embedding": [round(RANDOM.uniform(-1, 1), 8) for _ in range(768)],
          "title": "An embedded paragraph of text", "visits": 1042}
# Each with the path of one member.
DOCUMENTS = [(USER, "$.visits"), (ORDER, "$.items[6].count"), (VECTOR, "$.visits")]


def text_of(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"))


def figure_of(server: Server, name: str) -> int:
    client = Client(server.port)
    with client.socket:
        client.socket.sendall(request(b"INFO"))
        return int(client.read_text().partition(f"\n{name}:")[2].partition("\r")[0])


def store(client: Client, key: bytes, text: str) -> None:
    if (reply := client.call(b"JSON.SET", key, b"$", text.encode())) != b"+OK\r\n":
        raise SystemExit(f"JSON.SET has failed: {reply!r}")


def fill(server: Server, text: str) -> float:
    """Returns the bytes for each key. What only the first key needs is not counted."""
    client = Client(server.port)
    store(client, b"first", text)
    before = figure_of(server, "used_memory")
    for key in range(KEYS):
        store(client, b"doc:%012d" % key, text)
    return (figure_of(server, "used_memory") - before) / KEYS


def cost(server: Server, words: list[str], count: int, choices: int = KEYS) -> float:
    before = processor_seconds(server.process.pid)
    send(server, ["-P", "32", "-n", str(count), "-r", str(choices), *words], split_cores()[1])
    return (processor_seconds(server.process.pid) - before) / count * 1e6


def report(title: str, rounds: list[list[float]]) -> None:
    medians = "".join(f"{statistics.median(column):>10.2f}" for column in zip(*rounds))
    ratio = statistics.median(each[0] / each[-1] for each in rounds)
    print(f"{title:<44}{medians}   ratio {ratio:.2f}", flush=True)


def compare(commands: list[str], rounds: int) -> None:
    key = "doc:__rand_int__"
    for document, path in DOCUMENTS:
        text = text_of(document)
        with contextlib.ExitStack() as stack:
            servers = [stack.enter_context(Server(each, split_cores()[0])) for each in commands]
            report(f"{len(text)} bytes: memory", [[fill(server, text) for server in servers]])
            for name, *more in ("SET", "$", text), ("GET", "$"), ("SET", path, "77"), ("GET", path):
                count = 160_000 // (1 + len(text) // 900) if more[0] == "$" else 160_000
                report(f"{len(text)} bytes: {name} {more[0]}, µs",
                       [[cost(server, [f"JSON.{name}", key, *more], count) for server in servers]
                        for _ in range(rounds)])


def longest_wait_ms(server: Server, key: bytes, path: str, choices: int) -> float:
    client = Client(server.port)
    if not (reply := client.call(b"BGSAVE")).startswith(b"+"):
        raise SystemExit(f"BGSAVE has failed: {reply!r}")
    longest, deadline = 0.0, time.monotonic() + 60
    while time.monotonic() < deadline:
        chosen = path.replace("__rand_int__", f"{RANDOM.randrange(choices):012}").encode()
        start = time.monotonic()
        client.call(b"JSON.SET", key, chosen, b"78")
        is_over = b"rdb_bgsave_in_progress:0" in client.call(b"INFO", b"persistence")
        longest = max(longest, time.monotonic() - start)
        if is_over:
            return longest * 1000
    raise SystemExit("the snapshot has not ended")


def measure_large(command: str, rounds: int) -> None:
    shapes = {"array": (lambda n: [USER] * n, "$[__rand_int__].visits", 90_000),
              "object": (lambda n: {f"u{i:012}": USER for i in range(n)},
                         "$.u__rand_int__.visits", 80_000),
              "flat object": (lambda n: {f"u{i:012}": i for i in range(n)},
                              "$.u__rand_int__", 450_000)}
    for name, (make, path, count) in shapes.items():
        with Server(command, split_cores()[0]) as server:
            sizes = {"large": count, "small": 4}
            for key, size in sizes.items():
                store(Client(server.port), key.encode(), text_of(make(size)))
            report(f"{name}: SET in 10 MB and in 4 items, µs",
                   [[cost(server, ["JSON.SET", key, path, "77"], 160_000, size)
                     for key, size in sizes.items()] for _ in range(rounds)])
            waits = [longest_wait_ms(server, b"large", path, count) for _ in range(rounds)]
            print(f"{name}: longest wait during {rounds} snapshots: {max(waits):.2f} ms")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--large", action="store_true")
    parser.add_argument("servers", nargs="+")
    options = parser.parse_args()
    if options.large:
        measure_large(options.servers[0], options.rounds)
    else:
        compare(options.servers, options.rounds)


if __name__ == "__main__":
    main()
