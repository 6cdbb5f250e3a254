#!/usr/bin/env python3
"""Upgrades deployments from the previous release, with a kill right after each step.

A client writes all the time, to any server that accepts a write. After each step, the primary must
have every write that a replica had confirmed, and in quorum mode every acknowledged write. With
the append-only file, any other acknowledged write must at least be in a file of dropped writes."""
import argparse
import itertools
import sys
import threading
from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial
from pathlib import Path

from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.resp import Client, ReplyError
from lib.wait import wait_until

SETUPS = {
    "sentinel": [],
    "aof": ["appendonly yes"],
    "leases": ["primary-lease 1000"],
    "cluster": ["cluster-enabled yes", "cluster-node-timeout 3000"],
    "quorum": ["appendonly yes", "appendfsync always", "repl-ack-mode quorum"],
}
# The arbiters are the Sentinels, or the other shards of a cluster. `crash` kills the primary, which
# then starts as the new version from its files, whichever version has written them.
ORDERS = {
    "arbiters-first": "arbiters replicas handover crash primary",
    "arbiters-last": "replicas handover crash primary arbiters",
    "crash-first": "crash crash",
    "crash-after-arbiters": "arbiters crash crash",
    "crash-last": "arbiters replicas crash crash",
}
LIMIT_S = 90
WRITES_PER_STEP = 30


class Writer(threading.Thread):
    def __init__(self, servers: list[Node]) -> None:
        super().__init__(daemon=True)
        self.servers, self.is_over = servers, threading.Event()
        self.acknowledged: list[bytes] = []
        self.confirmed: list[bytes] = []  # by a replica too

    def run(self) -> None:
        keys = (b"{b}%d." % number for number in itertools.count())
        for server in itertools.cycle(self.servers):
            with suppress(OSError, ReplyError), Client(server.port, server.host, 2) as client:
                for key in keys:
                    client.call("SET", key, 1)
                    self.acknowledged.append(key)
                    if client.call("WAIT", 1, 50) > 0:
                        self.confirmed.append(key)
                    if self.is_over.wait(0.005):
                        return
            if self.is_over.wait(0.001):
                return


class Upgrade:
    def __init__(self, nodes: Nodes, setup: str, previous: Path, new: Path) -> None:
        self.setup, self.new, self.is_cluster = setup, str(new), setup == "cluster"
        self.servers = [Node(previous, nodes.folder / name, {}) for name in "abc"]
        self.arbiters = [Node(previous, nodes.folder / name, {}) for name in "xyz"]
        nodes.nodes += self.servers + self.arbiters
        self.writer = Writer(self.servers)
        self.kills = 0

    def configuration(self, node: Node) -> list[str]:
        first = self.servers[0]
        lines = ["threads 1", "repl-diskless-sync-delay 0", *SETUPS[self.setup]]
        if self.is_cluster:
            return [*lines, "cluster-allow-replica-migration no", f"cluster-port {free_port()}"]
        if node in self.arbiters:
            return [f"sentinel monitor g {first.host} {first.port} 2",
                    "sentinel down-after-milliseconds g 3000", "sentinel failover-timeout g 10000"]
        if self.setup == "quorum":
            lines.append("repl-voters " + " ".join(each.address for each in self.servers))
        return lines + [f"replicaof {first.host} {first.port}"] * (node is not first)

    def start(self, node: Node) -> None:
        node.launch(*["--sentinel"] * (node in self.arbiters and not self.is_cluster))
        wait_until(lambda: node.info().get("loading", "0") == "0",
                   f"{node.folder.name} has started", LIMIT_S)

    def assemble(self) -> None:
        for node in self.servers + self.arbiters:
            node.config = node.folder / "server.conf"
            node.config.write_text("\n".join(["bind 127.0.0.1", *self.configuration(node), ""]))
            self.start(node)
        if self.is_cluster:
            self.form_cluster()
        self.writer.start()
        self.check("the start")
        for node in self.servers:  # from here on, each snapshot lacks writes
            wait_until(partial(node.call, "SAVE"), "a snapshot is saved", LIMIT_S)
        self.check("the snapshots")

    def form_cluster(self) -> None:
        first, *replicas = self.servers
        for place, node in enumerate([first, *self.arbiters]):
            node.call("CLUSTER", "ADDSLOTSRANGE", place * 4096, place * 4096 + 4095)
        for node in replicas + self.arbiters:
            first.call("CLUSTER", "MEET", node.host, node.port,
                       node.call("CONFIG", "GET", "cluster-port")[1])
        for node in replicas:
            wait_until(partial(node.call, "CLUSTER", "REPLICATE", first.call("CLUSTER", "MYID")),
                       "a node becomes a replica", LIMIT_S)

    def is_content(self, arbiter: Node, primary: Node) -> bool:
        if self.is_cluster:
            known = arbiter.call("CLUSTER", "NODES")
            return known.count(b"slave " + primary.call("CLUSTER", "MYID")) == 2 and \
                b"fail" not in known
        seen = [dict(zip(each[::2], each[1::2])) for each in [
            arbiter.call("SENTINEL", "MASTER", "g"), *arbiter.call("SENTINEL", "REPLICAS", "g"),
            *arbiter.call("SENTINEL", "SENTINELS", "g")]]
        return int(seen[0][b"port"]) == primary.port and \
            [each[b"flags"] for each in seen] == [b"master", *[b"slave"] * 2, *[b"sentinel"] * 2]

    def primary(self) -> Node:
        """Waits until both other servers follow it and all arbiters agree."""
        def find() -> Node | None:
            states = [each.info("replication") for each in self.servers]
            followed = [int(each["master_port"]) for each in states
                        if each.get("master_link_status") == "up"]
            return next((node for node in self.servers if followed == [node.port] * 2 and
                         all(self.is_content(each, node) for each in self.arbiters)), None)
        return wait_until(find, "the deployment is whole", LIMIT_S)

    def check(self, step: str) -> None:
        self.primary()
        wanted = len(self.writer.confirmed) + WRITES_PER_STEP
        wait_until(lambda: len(self.writer.confirmed) >= wanted, "the client is served", LIMIT_S)
        acknowledged = set(self.writer.acknowledged)
        owed = acknowledged if self.setup == "quorum" else set(self.writer.confirmed)
        served = set(wait_until(lambda: self.primary().call("KEYS", "*"), "a read", LIMIT_S))
        lost = owed - served
        if self.setup == "aof":
            dropped = b"".join(path.read_bytes() for node in self.servers
                               for path in node.folder.glob("dropped-writes-*"))
            lost |= {key for key in acknowledged - served if key not in dropped}
        assert not lost, f"after {step}, {len(lost)} of {len(acknowledged)} writes are lost"

    def kill_and_start(self, node: Node) -> None:
        node.kill()
        self.kills += 1
        node.program = self.new
        self.start(node)

    def replace(self, *nodes: Node) -> None:
        for node in nodes:
            node.stop()
            node.program = self.new
            self.start(node)
            self.kill_and_start(node)
            self.check(f"the upgrade of {node.folder.name}")

    def hand_over(self, replicas: list[Node]) -> None:
        order = partial(replicas[0].call, "CLUSTER", "FAILOVER") if self.is_cluster else \
            partial(self.arbiters[0].call, "SENTINEL", "FAILOVER", "g", "COORDINATED")
        wait_until(order, "the handover is accepted", LIMIT_S)
        wait_until(lambda: self.primary() in replicas, "a replica has taken over", LIMIT_S)

    def replace_former_primary(self, former: Node, replicas: list[Node]) -> None:
        """The kill of its successor may have given it the role back."""
        if self.primary() is former:
            self.hand_over(replicas)
        self.replace(former)

    def crash(self) -> None:
        self.kill_and_start(self.primary())
        self.check("a crash of the primary")

    def run(self, order: str) -> None:
        self.assemble()
        first = self.primary()
        replicas = [each for each in self.servers if each is not first]
        steps: dict[str, Callable[[], None]] = {
            "arbiters": partial(self.replace, *self.arbiters),
            "replicas": partial(self.replace, *replicas),
            "handover": partial(self.hand_over, replicas),
            "crash": self.crash,
            "primary": partial(self.replace_former_primary, first, replicas)}
        for step in ORDERS[order].split():
            steps[step]()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("previous", type=Path, help="the folder with the earlier banyan-server")
    parser.add_argument("--server", type=Path, default=server_path(), help="the new program")
    parser.add_argument("--setups", nargs="+", choices=SETUPS, default=SETUPS)
    parser.add_argument("--orders", nargs="+", choices=ORDERS, default=ORDERS)
    chosen = parser.parse_args()
    programs = [(chosen.previous / "banyan-server").resolve(), chosen.server.resolve()]
    for program in programs:
        if not program.is_file():
            parser.error(f"there is no program {program}")
    runs, failed = list(itertools.product(chosen.setups, chosen.orders)), 0
    for setup, order in runs:
        with closing(Nodes()) as nodes:
            upgrade = Upgrade(nodes, setup, *programs)
            try:
                upgrade.run(order)
                verdict = f"{upgrade.kills} kills, {len(upgrade.writer.confirmed)} writes kept"
            except (AssertionError, OSError, ReplyError) as error:
                failed += 1
                verdict = f"FAILED: {error}"
                print(f"=== {setup}, {order}\n{nodes.logs()}", file=sys.stderr)
            upgrade.writer.is_over.set()
        print(f"{setup}, {order}: {verdict}", flush=True)
    print(f"{len(runs) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
