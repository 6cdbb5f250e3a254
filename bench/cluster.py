#!/usr/bin/env python3
"""What a cluster of many real nodes costs while it is idle, and how soon it forms and recovers.

usage: cluster.py [--nodes N] NAME=CMD [NAME=CMD ...]

Half of the nodes are primaries, each with one replica, and all have their default timeouts. The
traffic is that of the loopback interface, headers included, so the machine must be otherwise idle.
At the end a third of the primaries are killed together. One program takes about two minutes.
"""
import argparse
import contextlib
import functools
import os
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server, request, wait_for
from requests import processor_seconds

FIRST_PORT = 11_000  # below the ports that the kernel gives to outgoing connections
SLOTS = 16_384
SETTLING_S = 35  # nodes gossip about a change for twice cluster-node-timeout
IDLE_S = 15


class Node(Server):
    def __init__(self, command: str, number: int):
        self.number = number
        super().__init__(f"{command} --cluster-enabled yes --repl-diskless-sync-delay 0")

    def options(self) -> list[str]:
        self.port = FIRST_PORT + self.number
        return super().options()

    @functools.cached_property
    def client(self) -> Client:
        return Client(self.port)

    def ask(self, *words: object) -> None:
        self.client.socket.sendall(request(*(str(word).encode() for word in words)))

    def answer(self) -> str:
        reply = self.client.read_text()
        if reply.startswith("-"):
            raise SystemExit(f"port {self.port}: {reply}")
        return reply


def ask_all(nodes: list[Node], words_for: Callable[[Node], list[object]]) -> list[str]:
    """Asks all at once, because on a busy machine each node may take long to answer."""
    for node in nodes:
        node.ask(*words_for(node))
    return [node.answer() for node in nodes]


def wait_for_all(nodes: list[Node], words: list[object], holds: Callable[[str], bool]) -> None:
    left = list(nodes)

    def is_over() -> bool:
        left[:] = [node for node, reply in zip(left, ask_all(left, lambda _: words))
                   if not holds(reply)]
        return not left
    wait_for(is_over, f"all nodes give the expected answer to {words}", pause_s=0.5)


def wait_until_ok(nodes: list[Node]) -> None:
    wait_for_all(nodes, ["CLUSTER", "INFO"], lambda info: "cluster_state:ok" in info)


def form(primaries: list[Node], replicas: list[Node]) -> None:
    nodes, count = primaries + replicas, len(primaries)
    ids = ask_all(primaries, lambda _: ["CLUSTER", "MYID"])
    ask_all(nodes, lambda node: ["CLUSTER", "SET-CONFIG-EPOCH", node.number + 1])
    ask_all(primaries, lambda node: ["CLUSTER", "ADDSLOTSRANGE", node.number * SLOTS // count,
                                     (node.number + 1) * SLOTS // count - 1])
    ask_all(nodes[1:], lambda _: ["CLUSTER", "MEET", "127.0.0.1", nodes[0].port])
    wait_until_ok(nodes)
    ask_all(replicas, lambda node: ["CLUSTER", "REPLICATE", ids[node.number - count]])
    wait_for_all(replicas, ["INFO", "replication"], lambda info: "master_link_status:up" in info)
    wait_for_all(nodes, ["CLUSTER", "NODES"], lambda table: table.count("slave ") == len(replicas))
    wait_until_ok(nodes)


def loopback_bytes() -> int:
    return int(Path("/sys/class/net/lo/statistics/tx_bytes").read_text())


def idle_costs(nodes: list[Node]) -> str:
    def totals() -> tuple[float, int]:
        return sum(processor_seconds(node.process.pid) for node in nodes), loopback_bytes()
    before = totals()
    time.sleep(IDLE_S)
    seconds, sent = ((now - then) / IDLE_S / len(nodes) for now, then in zip(totals(), before))
    return f"an idle node uses {seconds * 100:.2f} % of a core and sends {sent / 1000:.0f} KB/s"


def kill_and_recover(nodes: list[Node], count: int) -> None:
    dead = set(ask_all(nodes[:count], lambda _: ["CLUSTER", "MYID"]))
    for node in nodes[:count]:
        node.process.kill()
    wait_for_all(nodes[count:], ["CLUSTER", "NODES"], lambda table: not any(
        row[0] in dead and row[8:] for row in map(str.split, table.splitlines())))
    wait_until_ok(nodes[count:])


def measure_program(label: str, command: str, count: int) -> None:
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(Node(command, number)) for number in range(count)]
        begun = time.monotonic()
        form(nodes[:count // 2], nodes[count // 2:])
        print(f"{label}: formed in {time.monotonic() - begun:.1f} s", flush=True)
        time.sleep(SETTLING_S)
        print(f"{label}: {idle_costs(nodes)}", flush=True)
        begun = time.monotonic()
        kill_and_recover(nodes, count // 6)
        print(f"{label}: recovered in {time.monotonic() - begun:.1f} s", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=200, help="an even number")
    parser.add_argument("servers", nargs="+", metavar="NAME=CMD")
    options = parser.parse_args()
    for label, command in (server.split("=", 1) for server in options.servers):
        measure_program(label, command, options.nodes)


if __name__ == "__main__":
    main()
