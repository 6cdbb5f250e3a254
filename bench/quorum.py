#!/usr/bin/env python3
"""What it costs when a majority confirms each write (repl-ack-mode quorum).

usage: quorum.py [--rounds N] [--deaths N] [--server PATH]

Two groups of three servers on this machine, one with quorum mode and one without, in turns: SETs a
second with 200 connections, the median wait of a single one, and for how long no server takes
writes after the primary was killed, under three Sentinels. Prints medians.
"""
import argparse
import os
import re
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests"))
from lib.nodes import Node, Nodes
from lib.resp import ReplyError
from lib.switches import are_of_one_mind, start_data, start_sentinel
from lib.wait import wait_until
from quorum.quorum_test import Group


def start_group(nodes: Nodes, has_quorum: bool) -> list[Node]:
    if has_quorum:
        group = Group(nodes, **{"repl-diskless-sync-delay": "0"})
        group.wait_leader()
        return group.nodes
    return start_data(nodes)


def benchmark(node: Node, clients: int, count: int) -> dict[str, float]:
    """The line of redis-benchmark --csv by its titles."""
    told = subprocess.run(["redis-benchmark", "-p", str(node.port), "-c", str(clients), "-n",
                           str(count), "-r", "100000", "--csv", "SET", "key:__rand_int__", "value"],
                          check=True, capture_output=True, text=True).stdout
    titles, values = (re.findall(r'"([^"]*)"', line) for line in told.splitlines()[-2:])
    return {title: float(value) for title, value in list(zip(titles, values))[1:]}


def outage_ms(data: list[Node]) -> float:
    """Kills the primary, and starts it again once another server has taken its place."""
    def roles() -> list[str]:
        return sorted(node.info("replication").get("master_link_status", "leads") for node in data)
    wait_until(lambda: roles() == ["leads", "up", "up"], "the others follow", 60)
    # Until a voter that was restarted is complete, it does not help to elect another leader.
    wait_until(lambda: all(node.info("replication").get("quorum_complete", "1") == "1"
                           for node in data), "all voters are complete", 60)
    primary = next(node for node in data if node.info("replication")["role"] == "master")
    others = [node for node in data if node is not primary]

    def takes_writes(node: Node) -> bool:
        try:
            return node.call("SET", "key", "value") == "OK"
        except (ReplyError, OSError):
            return False
    primary.kill()
    began = time.monotonic()
    wait_until(lambda: any(takes_writes(node) for node in others), "another one leads", 60, 0.001)
    took = time.monotonic() - began
    primary.start()
    return took * 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--deaths", type=int, default=10)
    parser.add_argument("--server", type=Path, help="default: build/release/bin/banyan-server")
    options = parser.parse_args()
    default = Path(__file__).resolve().parents[1] / "build/release/bin/banyan-server"
    os.environ["BANYAN_SERVER"] = str((options.server or default).absolute())
    found: dict[tuple[str, str], list[float]] = defaultdict(list)
    nodes = Nodes()
    try:
        groups = {"without": start_group(nodes, False), "quorum": start_group(nodes, True)}
        for _ in range(options.rounds):
            for name, data in groups.items():
                found["SETs a second, 200 connections", name].append(
                    benchmark(data[0], 200, 100_000)["rps"])
                found["wait of a single one, ms", name].append(
                    benchmark(data[0], 1, 5_000)["p50_latency_ms"])
        sentinels = {name: [start_sentinel(nodes, data[0],
                                           "sentinel down-after-milliseconds g 1000")
                            for _ in range(3)] for name, data in groups.items()}
        for _ in range(options.deaths):
            for name, data in groups.items():
                wait_until(lambda: are_of_one_mind(sentinels[name]), "all know all", 60)
                found["without writes after a death, ms", name].append(outage_ms(data))
    finally:
        nodes.close()
    for title in dict.fromkeys(title for title, _ in found):
        without, quorum = (statistics.median(found[title, name]) for name in groups)
        print(f"{title:<34} without {without:10.2f}, quorum {quorum:10.2f}, ratio "
              f"{quorum / without:.2f}")


if __name__ == "__main__":
    main()
