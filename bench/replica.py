#!/usr/bin/env python3
"""How many writes a second one replica can apply.

usage: replica.py [--rounds N] [--all-cores] NAME=CMD [NAME=CMD ...]

The replica is stopped while its primary takes a burst of writes, and then applies them at its own
pace. The script prints the medians of the rounds: the writes a second, and the processor time for
one write of the replica and of its main thread. With --all-cores the replica may use every core,
including the one on which the primary sends.
"""
import argparse
import os
import signal
import statistics
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Server, field_of, follow, wait_for
from requests import WORKLOADS, measure, processor_seconds, split_cores

CHOSEN = ["SET", "SET with EX", "HSET in 20 fields", "ZADD"]
WRITES = 1_000_000
PRIMARY_OPTIONS = "--repl-diskless-sync-delay 0 --client-output-buffer-limit 'replica 0 0 0'"


def clocks(pid: int) -> list[float]:
    with open(f"/proc/{pid}/task/{pid}/schedstat") as file:
        return [time.monotonic(), processor_seconds(pid), int(file.read().split()[0]) / 1e9]


def apply_burst(primary: Server, replica: Server, name: str, cores: set[int]) -> list[float]:
    """Returns the microseconds for one write: elapsed, of all threads, and of the main thread."""
    replica.process.send_signal(signal.SIGSTOP)
    measure(primary, name, cores, WRITES / WORKLOADS[name][2])
    before = clocks(replica.process.pid)
    replica.process.send_signal(signal.SIGCONT)
    wait_until_level(primary, replica)
    return [(now - then) / WRITES * 1e6 for then, now in zip(before, clocks(replica.process.pid))]


def wait_until_level(primary: Server, replica: Server) -> None:
    end = int(field_of(primary, "master_repl_offset"))
    wait_for(lambda: int(field_of(replica, "master_repl_offset")) >= end, "the replica catches up",
             pause_s=0.002)


def measure_program(command: str, rounds: int, all_cores: bool) -> dict[str, list[float]]:
    replica_cores, other_cores = split_cores()
    with Server(f"{command} {PRIMARY_OPTIONS}", other_cores) as primary, \
            Server(command, replica_cores | other_cores if all_cores else replica_cores) as replica:
        for name in ("SET", "HSET of 20 fields"):
            measure(primary, name, replica_cores)
        follow(replica, primary)
        bursts = {name: [apply_burst(primary, replica, name, replica_cores) for _ in range(rounds)]
                  for name in CHOSEN}
        return {name: [statistics.median(column) for column in zip(*rows)]
                for name, rows in bursts.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--all-cores", action="store_true")
    parser.add_argument("servers", nargs="+", metavar="NAME=CMD")
    options = parser.parse_args()
    for label, command in (server.split("=", 1) for server in options.servers):
        results = measure_program(command, options.rounds, options.all_cores)
        for name, (elapsed, all_threads, main_thread) in results.items():
            print(f"{label:<10}{name:<20}{1 / elapsed:6.2f} million a second {all_threads:6.2f} µs,"
                  f" main thread {main_thread:.2f} µs", flush=True)


if __name__ == "__main__":
    main()
