"""A cluster with nodes that die, freeze, hand over and lose each other while whole slots move: no
acknowledged write is lost, and every slot has one owner. Repeat it with ./dev soak."""
import os
import random
import shutil
import subprocess
import threading
import time
from contextlib import ExitStack

from cluster.cluster_net_test import cluster
from lib.cluster import (ClusterClient, RedirectionLoop, make_cluster, my_id, slot_of, table,
                         wait_agreed, wait_ok)
from lib.net import Network
from lib.nodes import Node, Nodes, Skip
from lib.resp import ReplyError
from lib.wait import wait_until

ROUNDS = 6


class SafeWriter:
    """Sets numbered keys; those count that a replica has, too."""

    def __init__(self, members: list[Node], seed: int):
        self.client = ClusterClient(*members)
        self.last: dict[str, int] = {}  # what a key held last, for certain
        self.maybe: dict[str, set[int]] = {}  # and what it may hold since
        self.random = random.Random(seed)
        self.is_over = False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self) -> None:
        number = 0
        while not self.is_over:
            number += 1
            key = f"k{self.random.randrange(2000)}"
            self.maybe.setdefault(key, set()).add(number)
            try:
                self.client.call("SET", key, number)
                with_it = self.client.connection(self.client.owners.get(
                    slot_of(key), self.client.addresses[0]))
                if with_it.call("WAIT", 1, 1000) >= 1:
                    self.last[key] = number
                    self.maybe[key].clear()
            except (OSError, ReplyError, RedirectionLoop):
                time.sleep(0.01)

    def stop(self) -> None:
        self.is_over = True
        self.thread.join(30)

    def wrong(self, members: list[Node]) -> list[str]:
        """Keys that hold neither what is certain nor what came later."""
        client = ClusterClient(*members)
        found = {key: int(client.call("GET", key) or 0) for key in self.last}
        return [f"{key} (slot {slot_of(key)}) holds {value}, not {self.last[key]}"
                for key, value in found.items()
                if value != self.last[key] and value not in self.maybe[key]]


def trouble(members: list[Node], network: Network | None, chance: random.Random) -> str:
    """One bad thing, and its end."""
    victim, other = chance.sample(members, 2)
    kinds = ["kill", "freeze", "hand over"]
    if network:
        kinds += ["cut off", "cut one way", "cut both ways"]
    kind = chance.choice(kinds)
    if kind == "kill":
        victim.kill()
    elif kind == "freeze":
        victim.pause()
    elif kind == "hand over":
        victim.error_of("CLUSTER", "FAILOVER")  # a primary refuses
    elif kind == "cut off":
        network.cut_off(victim.machine)
    else:
        network.cut(victim.machine, other.machine)
        if kind == "cut both ways":
            network.cut(other.machine, victim.machine)
    length_s = chance.random() * 2.5
    time.sleep(length_s)
    if kind == "kill":
        victim.start()
    elif kind == "freeze":
        victim.resume()
    elif network:
        network.mend()
    return f"{kind} {victim.address} ({other.address}) for {length_s:.1f} s"


def is_content(node: Node) -> bool:
    """With the cluster, redis-cli: all slots are covered, and all nodes agree."""
    done = subprocess.run(["redis-cli", "--cluster", "check", node.address],
                          capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=60)
    return (done.returncode == 0 and "[OK] All 16384 slots covered." in done.stdout
            and "[ERR]" not in done.stdout)


def start_move(members: list[Node], chance: random.Random) -> str:
    leaders = [node for node in members if node.info("replication")["role"] == "master"]
    source, target = chance.sample(leaders, 2)
    ranges = [word for word in table(source)[my_id(source)][7:] if word[0] != "["]
    if not ranges:
        return "no slots"
    first, _, last = chance.choice(ranges).partition("-")
    last = min(int(last or first), int(first) + chance.randrange(3000))
    answer = source.error_of("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE",
                             my_id(target))
    return f"{first}-{last} from {source.address} to {target.address}: {answer}"


def test_nothing_is_lost_in_trouble(nodes: Nodes):
    if not shutil.which("redis-cli"):
        raise Skip("redis-cli is not installed")
    seed = random.randrange(1 << 30) if os.environ.get("BANYAN_SOAK") else 1
    settings = {"cluster-node-timeout": 1000, "appendonly": "yes", "appendfsync": "always",
                "rdb-key-save-delay": 1000}  # so that moves are under way when it happens
    with ExitStack() as stack:
        try:
            network, members = stack.enter_context(
                cluster(nodes, "oooooo", replicas=3, threads=2, **settings))
        except Skip:  # then all are on one machine, and none is cut off
            network, members = None, sum(make_cluster(nodes, threads=2, **settings), [])
        check_in_trouble(members, network, seed)


def check_in_trouble(members: list[Node], network: Network | None, seed: int) -> None:
    chance = random.Random(seed)
    done = [f"seed {seed}"]
    writer = SafeWriter(members, seed)
    for _ in range(ROUNDS):
        done.append(start_move(members, chance))
        time.sleep(chance.random() * 0.1)
        done.append(trouble(members, network, chance))
        wait_ok(members, 60)
        wait_until(lambda: all(node.info("replication").get("master_link_status", "up") == "up"
                               for node in members), "all replicas follow", 60)
    wait_until(lambda: len(writer.last) > 100, "some writes are safe", 60)
    writer.stop()
    wait_agreed(members)
    wrong = writer.wrong(members)
    assert not wrong, (wrong, done)
    wait_until(lambda: is_content(members[0]), f"redis-cli is content with it ({done})", 30)
