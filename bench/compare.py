#!/usr/bin/env python3
"""Processor time per request beside another server, with the ratios that we want to reach.

usage: compare.py [--rounds N] [--only get,lpush] SERVER [REFERENCE]

Both are command lines; the reference is redis-server unless it is named. Each round starts both
afresh and measures them in turn, on the last core, while 50 connections of redis-benchmark use the
others. Prints medians of the rounds in microseconds, and the median of the rounds' ratios. `Bare`
is a program that only receives the same requests and sends replies of the same size, if it is built
(banyan-bare-server): what is above it is the server's own, what is below it is the kernel's. Where
memcached is installed, GET and SET are compared with it too, under a load of our own that sends
the same keys and values to both.
"""
import argparse
import contextlib
import getpass
import os
import random
import shutil
import statistics
import sys
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server, request
from requests import measure, processor_seconds, send, split_cores

# Our time as a share of redis-server's that we want to reach, in the order of measuring: what a
# workload reads was written by one before it.
GOALS = {"SET, one at a time": 0.72, "GET, one at a time": 0.72, "SET": 0.28, "GET": 0.28,
         "INCR": 0.32, "LPUSH": 0.45, "LRANGE of 100": 0.45, "SADD": 0.40, "SPOP": 0.30,
         "HSET": 0.40, "XADD": 0.40, "ZADD": 0.30, "ZRANGE of 50": 0.30}
WAITS = "p99 of a single GET"  # is to be no longer than the reference's
SHARE = 0.2  # of the requests that requests.py sends
BEFORE = {"SET": 0.5, "LPUSH": 0.01, "SADD": 0.2, "ZADD": 0.1}  # unmeasured: what others read
KEYS = 100_000  # beside memcached
VALUE = b"v" * 64
Times = dict[str, list[tuple[float, ...]]]


class Memcached(Server):
    def options(self) -> list[str]:
        return ["--listen=127.0.0.1", f"--port={self.port}", "--threads=1",
                f"--user={getpass.getuser()}"]


# Requests for some keys, and how many lines answer them. Many keys at once are one request where
# clients of memcached would send one.
Writer = Callable[[list[bytes]], tuple[bytes, int]]


def resp_set(names: list[bytes]) -> tuple[bytes, int]:
    return b"".join(request(b"SET", name, VALUE) for name in names), len(names)


def resp_get(names: list[bytes]) -> tuple[bytes, int]:
    if len(names) == 1:
        return request(b"GET", names[0]), 2
    return request(b"MGET", *names), 1 + 2 * len(names)


def text_set(names: list[bytes]) -> tuple[bytes, int]:
    return b"".join(b"set %s 0 0 64\r\n%s\r\n" % (name, VALUE) for name in names), len(names)


def text_get(names: list[bytes]) -> tuple[bytes, int]:
    return b"get %s\r\n" % b" ".join(names), 2 * len(names) + 1


def send_waves(server: Server, write: Writer, keys: list[int], depth: int) -> float:
    """Microseconds per key: 50 connections send `depth` each, then all read their replies."""
    clients = [Client(server.port) for _ in range(50)]
    batches = [write([b"key:%012d" % number for number in keys[at:at + depth]])
               for at in range(0, len(keys), depth)]
    before = processor_seconds(server.process.pid)
    for at in range(0, len(batches), len(clients)):
        busy = list(zip(clients, batches[at:at + len(clients)]))
        for client, (batch, _) in busy:
            client.socket.sendall(batch)
        for client, (_, lines) in busy:
            client.pipeline(b"", lines)
    return (processor_seconds(server.process.pid) - before) / len(keys) * 1e6


def beside_memcached(ours: Server, path: str, cores: set[int], times: Times) -> None:
    numbers = random.Random(1)
    with Memcached(path, cores) as theirs:
        send_waves(ours, resp_set, list(range(KEYS)), 100)
        send_waves(theirs, text_set, list(range(KEYS)), 100)
        for name, resp, text in (("SET", resp_set, text_set), ("GET", resp_get, text_get)):
            for depth, count, title in ((1, 30_000, ", one at a time"), (32, 160_000, "")):
                keys = numbers.choices(range(KEYS), k=count)
                times.setdefault(f"{name}{title}", []).append(
                    (send_waves(ours, resp, keys, depth), send_waves(theirs, text, keys, depth)))


def print_times(title: str, times: Times) -> None:
    has_bare = any(len(rounds[0]) == 3 for rounds in times.values())
    print(f"{title:<22}{'ours, µs':>10}{'theirs':>10}" + f"{'bare':>8}" * has_bare
          + f"{'ratio':>8}{'goal':>8}")
    for name, rounds in times.items():
        ours, theirs, *bare = (statistics.median(side) for side in zip(*rounds))
        ratio = statistics.median(each[0] / each[1] for each in rounds)
        goal = f"{GOALS.get(name, 1):>8.2f}" if title == "redis-server" else ""
        print(f"{name:<22}{ours:>10.2f}{theirs:>10.2f}" + "".join(f"{each:>8.2f}" for each in bare)
              + f"{ratio:>8.2f}{goal}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", default="", help="workloads with one of these in their name")
    parser.add_argument("server")
    parser.add_argument("reference", nargs="?", default="redis-server")
    options = parser.parse_args()
    chosen = [name for name in GOALS
              if any(part in name.lower() for part in options.only.lower().split(","))]
    server_cores, client_cores = split_cores()
    memcached = shutil.which("memcached") if not options.only else None
    bare_server = Path(options.server.split()[0]).with_name("banyan-bare-server")
    times: Times = {}
    memcached_times: Times = {}
    for _ in range(options.rounds):
        with contextlib.ExitStack() as stack:
            pair = [stack.enter_context(Server(command, server_cores))
                    for command in (options.server, options.reference)]
            for server in pair:
                for name, share in BEFORE.items():
                    measure(server, name, client_cores, share)
            if bare_server.exists():
                pair.append(stack.enter_context(Server(str(bare_server), server_cores)))
            for name in chosen:
                times.setdefault(name, []).append(
                    tuple(measure(server, name, client_cores, SHARE) for server in pair))
            if not options.only:
                times.setdefault(WAITS, []).append(tuple(
                    send(server, ["-n", "40000", "GET", "key:__rand_int__"], client_cores)
                    for server in pair))
            if memcached is not None:
                beside_memcached(pair[0], memcached, server_cores, memcached_times)
    print_times("redis-server" if options.reference == "redis-server" else "reference", times)
    if memcached_times:
        print_times("memcached", memcached_times)


if __name__ == "__main__":
    main()
