#!/usr/bin/env python3
"""Processor time per request beside other servers.

usage: compare.py [--rounds N] [--only get,lpush] SERVER [PEER ...]

All are command lines; the peer is redis-server unless some are named. All servers run on the last
core and are measured in turn, in short bursts, while 50 connections of redis-benchmark use the
others. The script prints the medians of the rounds in microseconds, and the median of our ratios to
the cheapest peer. `Bare` is a program that only receives the same requests and sends replies of the
same size, if it is built (banyan-bare-server): what is above it is the server's own, what is below
it is the kernel's. Where memcached is installed, GET and SET are compared with it too, under a load
of our own that sends the same keys and values to both.
"""
import argparse
import contextlib
import getpass
import itertools
import os
import random
import shutil
import statistics
import sys
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server, follow, request
from requests import WORKLOADS, measure, processor_seconds, send, split_cores

WAITS = "p99 of a single GET"
SHARE = 0.1  # of the requests that requests.py sends
# What runs unmeasured before a workload, with its share, so that there are keys to read or replace.
FILLING = {"SET": ("SET", 0.7), "GET": ("SET", 0.7), "SET, one at a time": ("SET", 0.7),
           "GET, one at a time": ("SET", 0.7), "SET with EX": ("SET with EX", 0.7),
           "SADD": ("SADD", 0.5), "SPOP": ("SADD", 0.5), "LRANGE of 100": ("LPUSH", 0.01),
           "ZADD": ("ZADD", 0.3), "ZRANGE of 50": ("ZADD", 0.3),
           "HGETALL of 20": ("HSET of 20 fields", 0.4),
           "HSET in 20 fields": ("HSET of 20 fields", 0.4),
           "GET of 16 KB": ("SET of 16 KB", 0.3), "GET of 512 KB": ("SET of 512 KB", 0.2)}
REPLICATED = ["SET, one at a time", "SET"]  # also measured with two replicas and the AOF
KEYS = 100_000  # beside memcached
VALUE = b"v" * 64
Times = dict[str, list[tuple[float, ...]]]
Row = tuple[str, list[tuple[float, ...]]]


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


def print_table(labels: list[str], peers: int, rows: Iterable[Row]) -> None:
    """The columns of a row are ours, the peers, and then any that are only shown."""
    print(f"{'µs per request':<42}" + "".join(f"{label:>15}" for label in labels) + "   ratio")
    for name, rounds in rows:
        medians = [statistics.median(column) for column in zip(*rounds)]
        cheapest = min(range(1, 1 + peers), key=medians.__getitem__)
        ratio = statistics.median(each[0] / each[cheapest] for each in rounds)
        cells = "".join(f"{each:>15.2f}" for each in medians)
        print(f"{name:<42}{cells:<{15 * len(labels)}}{ratio:>8.2f}", flush=True)


def measure_rounds(servers: list[Server], name: str, rounds: int) -> list[tuple[float, ...]]:
    cores = split_cores()[1]
    return [tuple(measure(server, name, cores, SHARE) for server in servers)
            for _ in range(rounds)]


def measure_alone(commands: list[str], bare: Path, chosen: list[str], rounds: int) -> Iterator[Row]:
    server_cores, client_cores = split_cores()
    filled = set()
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(Server(command, server_cores)) for command in commands]
        floor = [stack.enter_context(Server(str(bare), server_cores))] if bare.exists() else []
        for name in chosen:
            if (filling := FILLING.get(name)) and filling not in filled:
                filled.add(filling)
                for server in servers:
                    measure(server, filling[0], client_cores, filling[1])
            has_floor = not name.endswith((" KB", "of 20", "of 20 fields"))
            yield name, measure_rounds(servers + floor * has_floor, name, rounds)
            if name == "GET, one at a time":
                words = ["-n", "20000", "GET", "key:__rand_int__"]
                yield WAITS, [tuple(send(server, words, client_cores) for server in servers)
                              for _ in range(rounds)]


def measure_replicated(commands: list[str], chosen: list[str], rounds: int) -> Iterator[Row]:
    server_cores, client_cores = split_cores()
    options = "--appendonly yes --auto-aof-rewrite-percentage 0 --repl-diskless-sync-delay 0"
    with contextlib.ExitStack() as stack:
        primaries = [stack.enter_context(Server(f"{command} {options}", server_cores))
                     for command in commands]
        for command, primary in 2 * list(zip(commands, primaries)):
            follow(stack.enter_context(Server(command, server_cores)), primary)
        for primary in primaries:
            measure(primary, "SET", client_cores, 0.2)
        for name in chosen:
            yield f"{name}, two replicas and AOF", measure_rounds(primaries, name, rounds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", default="", help="workloads with one of these in their name")
    parser.add_argument("server")
    parser.add_argument("peers", nargs="*")
    parser.add_argument("--default-peer", action="append", help="used if no peer is named")
    options = parser.parse_intermixed_args()
    options.peers = options.peers or options.default_peer or ["redis-server"]
    chosen = [name for name in WORKLOADS
              if any(part in name.lower() for part in options.only.lower().split(","))]
    commands = [options.server, *options.peers]
    bare = Path(options.server.split()[0]).with_name("banyan-bare-server")
    rows = measure_alone(commands, bare, chosen, options.rounds)
    if replicated := [name for name in REPLICATED if name in chosen]:
        rows = itertools.chain(rows, measure_replicated(commands, replicated, options.rounds))
    labels = [Path(command.split()[0]).name for command in commands]
    print_table(labels + ["bare"] * bare.exists(), len(options.peers), rows)
    if not options.only and (memcached := shutil.which("memcached")):
        times: Times = {}
        server_cores = split_cores()[0]
        with Server(options.server, server_cores) as ours:
            for _ in range(options.rounds):
                beside_memcached(ours, memcached, server_cores, times)
        print_table([labels[0], "memcached"], 1, times.items())


if __name__ == "__main__":
    main()
