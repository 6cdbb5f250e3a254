#!/usr/bin/env python3
"""Processor time of a program for each GET: the client library beside hiredis, in turns, against
one redis-server. Prints the medians, and the median and the quartiles of the rounds' ratios.
Rounds are short, since the speed of a shared machine changes within seconds."""
import argparse
import os
import statistics
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests"))

from lib.nodes import Nodes

WAYS = {"alone": 6_000, "pipeline": 160_000, "threads": 40_000}


def main() -> None:
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--rounds", type=int, default=21)
    rounds = options.parse_args().rounds
    nodes = Nodes()
    try:
        server, cores = nodes.redis(), os.sched_getaffinity(0)
        port = str(server.port)
        program = ROOT / "build/release/bin/banyan-client-cpu"
        for way, requests in WAYS.items():
            # A single caller's time depends on whether it happens to share the server's core.
            is_apart = way != "threads" and len(cores) > 1
            os.sched_setaffinity(server.process.pid, {max(cores)} if is_apart else cores)
            os.sched_setaffinity(0, cores - {max(cores)} if is_apart else cores)
            taken: dict[str, list[float]] = {"hiredis": [], "banyan": []}
            for _ in range(rounds):
                for library, times in taken.items():
                    times.append(float(subprocess.run(
                        [program, library, port, way, str(requests)], capture_output=True,
                        check=True).stdout))
            theirs, ours = (statistics.median(times) for times in taken.values())
            low, ratio, high = statistics.quantiles(b / h for h, b in zip(*taken.values()))
            print(f"{way:9} hiredis {theirs:6.2f} µs, banyan {ours:6.2f} µs, ratio "
                  f"{ratio:.2f} ({low:.2f} to {high:.2f})", flush=True)
    finally:
        nodes.close()


if __name__ == "__main__":
    main()
