#!/usr/bin/env python3
"""How many writes a second one replica can apply.

usage: replica.py [--rounds N] NAME=CMD [NAME=CMD ...]

The replica is stopped while its primary takes a burst of writes, and then applies them at its own
pace. The script prints the replica's processor time for one write, as the median of the rounds, and
the number of writes a second that this time allows.
"""
import argparse
import os
import signal
import statistics
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Server, field_of, follow, wait_for
from requests import WORKLOADS, measure, processor_seconds, split_cores

CHOSEN = ["SET", "SET with EX", "HSET in 20 fields", "LPUSH"]
WRITES = 400_000
PRIMARY_OPTIONS = "--repl-diskless-sync-delay 0 --client-output-buffer-limit 'replica 0 0 0'"


def apply_burst(primary: Server, replica: Server, name: str, cores: set[int]) -> float:
    """Returns the replica's processor time for one write, in microseconds."""
    replica.process.send_signal(signal.SIGSTOP)
    measure(primary, name, cores, WRITES / WORKLOADS[name][2])
    before = processor_seconds(replica.process.pid)
    replica.process.send_signal(signal.SIGCONT)
    wait_until_level(primary, replica)
    return (processor_seconds(replica.process.pid) - before) / WRITES * 1e6


def wait_until_level(primary: Server, replica: Server) -> None:
    end = int(field_of(primary, "master_repl_offset"))
    wait_for(lambda: int(field_of(replica, "master_repl_offset")) >= end, "the replica catches up")


def measure_program(command: str, rounds: int) -> dict[str, float]:
    replica_cores, other_cores = split_cores()
    with Server(f"{command} {PRIMARY_OPTIONS}", other_cores) as primary, \
            Server(command, replica_cores) as replica:
        for name in ("SET", "HSET of 20 fields"):
            measure(primary, name, replica_cores)
        follow(replica, primary)
        return {name: statistics.median(apply_burst(primary, replica, name, replica_cores)
                                        for _ in range(rounds)) for name in CHOSEN}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("servers", nargs="+", metavar="NAME=CMD")
    options = parser.parse_args()
    for label, command in (server.split("=", 1) for server in options.servers):
        for name, micros in measure_program(command, options.rounds).items():
            print(f"{label:<10}{name:<20}{micros:6.2f} µs {1 / micros:6.2f} million a second",
                  flush=True)


if __name__ == "__main__":
    main()
