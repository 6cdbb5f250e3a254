#!/usr/bin/env python3
"""How long a group or a cluster takes no writes when its primary loses power or ends.

Each run starts a new deployment with default timeouts, every server in a network namespace of its
own; this needs root. A client sends INCR to one server after the other until one takes it. The
script prints the longest time between two acknowledged writes, and exits with 1 if SIGTERM, or any
failure in quorum mode, has lost one of them.
"""
import argparse
import os
import statistics
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests"))
from lib import own_network
from lib.cluster import join
from lib.net import Network, Resident
from lib.nodes import Node, Nodes, server_path
from lib.resp import Client, ReplyError
from lib.wait import wait_until
from sentinel.lease_test import Group

KEY = "{b}counter"  # in the first shard of a cluster


class Counter(threading.Thread):
    def __init__(self, network: Network, hosts: list[str]) -> None:
        super().__init__(daemon=True)
        self.network, self.hosts, self.is_over = network, hosts, False
        self.answers: list[tuple[float, str, int]] = []  # when, by which host, and the count
        self.start()

    def run(self) -> None:
        with self.network.switch.inside():
            while not self.is_over:
                for host in self.hosts:
                    self.count_at(host)

    def count_at(self, host: str) -> None:
        try:
            with Client(6379, host, timeout_s=0.1) as client:
                while not self.is_over:
                    count = client.call("INCR", KEY)
                    self.answers.append((time.monotonic(), host, count))
                    time.sleep(0.001)
        except (OSError, ReplyError):
            time.sleep(0.001)


def start(kind: str, nodes: Nodes, network: Network) -> tuple[Node, list[str]]:
    """The primary, which runs on the first machine, and the hosts of it and its replicas."""
    hosts = [machine.address for machine in network.machines]
    if kind != "cluster":
        return Group(nodes, network.machines, 0, has_quorum=kind == "quorum").data[0], hosts
    settings = {"save": "", "protected-mode": "no", "cluster-enabled": "yes"}
    with network.switch.inside():
        for machine in network.machines:
            node = Resident(machine, str(server_path()), nodes.folder / machine.address, settings)
            nodes.nodes.append(node.start())
        join(nodes.nodes[:3], nodes.nodes[3:])
    return nodes.nodes[0], [hosts[0], hosts[3]]


def measure(kind: str, fault: str) -> tuple[float, bool]:
    """The outage in seconds, and whether a write was lost."""
    nodes, network = Nodes(), Network(6 if kind == "cluster" else 3)
    try:
        primary, hosts = start(kind, nodes, network)
        counter = Counter(network, hosts)
        wait_until(lambda: len(counter.answers) > 2000, "the primary takes writes", 60)
        first = len(counter.answers)
        if fault == "power":
            network.cut_off(network.machines[0])
        if fault != "sigterm":
            primary.kill()
        else:
            primary.stop()
        wait_until(lambda: counter.answers[-1][1] != hosts[0], "another server takes writes", 60)
        counter.is_over = True
        counter.join()
        pairs = list(zip(counter.answers[first - 1:], counter.answers[first:]))
        return max(b[0] - a[0] for a, b in pairs), any(b[2] <= a[2] for a, b in pairs)
    finally:
        nodes.close()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kind", choices=["leases", "quorum", "cluster"])
    parser.add_argument("fault", choices=["power", "kill", "sigterm"])
    parser.add_argument("--runs", type=int, default=10)
    parser.add_argument("--server", type=Path, help="default: build/release/bin/banyan-server")
    options = parser.parse_args()
    if options.server:
        os.environ["BANYAN_SERVER"] = str(options.server.absolute())
    own_network.enter()
    results = [measure(options.kind, options.fault) for _ in range(options.runs)]
    outages, losses = sorted(each[0] for each in results), sum(each[1] for each in results)
    print(f"{options.kind}, {options.fault}: median {statistics.median(outages):.3f} s, from "
          f"{outages[0]:.3f} to {outages[-1]:.3f} s; writes were lost in {losses} of "
          f"{options.runs} runs")
    return 1 if losses and (options.fault == "sigterm" or options.kind == "quorum") else 0


if __name__ == "__main__":
    sys.exit(main())
