#!/usr/bin/env python3
"""What a full synchronisation of two replicas costs a primary under load.

usage: full_sync.py [--keys N] [--rounds N] SERVER [SERVER ...]

Each server is a command line. A client sends five GETs and five SETs every millisecond until both
replicas are connected, and each latency counts from when its requests were due. The memory is that
of the primary and of its child processes, in which shared pages count once.
"""
import argparse
import os
import random
import re
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server, field_of, request, wait_for

OPTIONS = "--repl-diskless-sync-delay 5 --repl-diskless-sync-max-replicas 2"
PERIOD_S = 0.001


def memory_of(pid: int) -> int:
    try:
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        shares = re.findall(r"^Pss: +(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.M)
    except OSError:  # a child has just ended
        return 0
    return sum(map(int, shares)) + sum(memory_of(int(child)) for child in children)


def write(key: int) -> bytes:
    return request(b"SET", b"key:%d" % key, random.randbytes(128).hex().encode())


def copy(primary: Server, replicas: list[Server]) -> tuple[float, float]:
    """Returns the seconds that it took, and the greatest growth of memory in per cent."""
    memory, start = [memory_of(primary.process.pid)], time.monotonic()

    def is_complete() -> bool:
        memory.append(memory_of(primary.process.pid))
        return all(field_of(each, "master_link_status") == "up" for each in replicas)

    for replica in replicas:
        Client(replica.port).call(b"REPLICAOF", b"127.0.0.1", b"%d" % primary.port)
    wait_for(is_complete, "both replicas have a copy", pause_s=0.2)
    return time.monotonic() - start, (max(memory) / memory[0] - 1) * 100


def measure(command: str, keys: int) -> tuple[float, ...]:
    with Server(f"{command} {OPTIONS}") as primary, Server(command) as first, \
            Server(command) as second, ThreadPoolExecutor(1) as pool:
        client = Client(primary.port)
        for start in range(0, keys, 1000):
            client.pipeline(b"".join(map(write, range(start, start + 1000))), 1000)
        copying = pool.submit(copy, primary, [first, second])
        waits, due = [], time.monotonic()
        while not copying.done():
            batch = b"".join(write(random.randrange(keys)) +
                             request(b"GET", b"key:%d" % random.randrange(keys)) for _ in range(5))
            due += PERIOD_S
            time.sleep(max(0, due - time.monotonic()))
            client.pipeline(batch, 15)
            waits.append((time.monotonic() - due) * 1000)
        return *copying.result(), statistics.quantiles(waits, n=100)[-1]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("servers", nargs="+")
    options = parser.parse_args()
    rounds = [[measure(each, options.keys) for each in options.servers]
              for _ in range(options.rounds)]
    for command, results in zip(options.servers, zip(*rounds)):
        seconds, growth, wait = map(statistics.median, zip(*results))
        print(f"{command}: {seconds:.1f} s, memory +{growth:.0f} %, p99 {wait:.1f} ms")


if __name__ == "__main__":
    main()
