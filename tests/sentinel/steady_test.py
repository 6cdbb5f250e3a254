"""What is no reason to replace a primary: nothing fails over while servers are slow but alive.

A minute of it here, an hour by `./dev soak processes --filter steady`."""
import os
import random
import time

from lib.cluster import ClusterClient, cluster_info, make_cluster, table, wait_ok
from lib.load import Writer
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.trouble import Machine, rest, starved
from lib.wait import wait_until

IS_SOAK = bool(os.environ.get("BANYAN_SOAK"))
SOAK_S = 3600
DOWN_AFTER_S = 10
SIGNS = ("+odown", "+try-failover", "+vote-for-leader", "+switch-master", "+failover")


class Group:
    """Three servers and three Sentinels, which know the primary by its name. With leases and
    without a timeout, the Sentinels also look for a machine that has vanished."""

    def __init__(self, nodes: Nodes, machine: Machine, has_timeout: bool = True):
        machine.add_name("primary.test")
        self.machine = machine
        self.down_after = DOWN_AFTER_S * 1000 if has_timeout else "default"
        settings = {"appendonly": "yes", "enable_debug_command": "yes",
                    "repl_diskless_sync_delay": 0, "threads": 2}
        self.data = [nodes.banyan(**settings) for _ in range(3)]
        for replica in self.data[1:]:
            replica.follow(self.data[0])
        self.sentinels = [self._sentinel(nodes) for _ in range(3)]
        wait_until(self.is_well, "all know all", 60)
        for node in [] if has_timeout else self.data:
            node.call("CONFIG", "SET", "primary-lease", 1000)

    def _sentinel(self, nodes: Nodes) -> Node:
        port = free_port()
        node = Node(server_path(), nodes.folder / f"sentinel{port}", {}, port)
        node.config = node.folder / "sentinel.conf"
        node.config.write_text(f"port {port}\nsentinel resolve-hostnames yes\n"
                               f"sentinel monitor g primary.test {self.data[0].port} 2\n"
                               f"sentinel down-after-milliseconds g {self.down_after}\n")
        nodes.nodes.append(node)
        return node.start("--sentinel")

    def is_well(self) -> bool:
        for node in self.sentinels:
            flat = node.call("SENTINEL", "MASTER", "g")
            known = dict(zip(flat[::2], flat[1::2]))
            if (known[b"flags"], known[b"num-slaves"], known[b"num-other-sentinels"]) != (
                    b"master", b"2", b"2"):
                return False
        return True

    def assert_same_primary(self, trouble: str) -> None:
        wait_until(self.is_well, f"all are well after {trouble}", 60)
        assert self.data[0].info("replication")["role"] == "master", trouble
        for node in self.sentinels:
            seen = [line for line in node.log().splitlines() if any(s in line for s in SIGNS)]
            assert seen == [], f"{trouble}: {seen}"


class Cluster:
    """Three primaries with a replica each. Without a timeout, the nodes also look for a machine
    that has vanished."""
    sentinels: list[Node] = []

    def __init__(self, nodes: Nodes, machine: Machine, has_timeout: bool = True):
        self.machine = machine
        timeout = DOWN_AFTER_S * 1000 if has_timeout else None
        self.primaries, replicas = make_cluster(nodes, cluster_node_timeout=timeout,
                                                appendonly="yes", enable_debug_command="yes")
        self.data = self.primaries + replicas
        wait_ok(self.data)
        self.epoch = self.epochs()

    def epochs(self) -> set[int]:
        """A failover begins a new one."""
        return {int(cluster_info(node)["cluster_current_epoch"]) for node in self.data}

    def assert_same_primary(self, trouble: str) -> None:
        wait_until(lambda: not any("fail" in words[1] for node in self.data
                                   for words in table(node).values()),
                   f"all are well after {trouble}", 60)
        assert self.epochs() == self.epoch, trouble
        for node in self.primaries:
            assert node.info("replication")["role"] == "master", trouble


def stand_still(group: Group | Cluster, rng: random.Random) -> None:
    """As a machine does that is being moved."""
    chosen = rng.sample(group.data + group.sentinels, 2) if IS_SOAK else group.data[:1]
    for node in chosen:
        node.pause()
    rest(DOWN_AFTER_S / 2)
    for node in chosen:
        node.resume()


def starve(group: Group | Cluster, _: random.Random) -> None:
    with starved([node.pid for node in group.data + group.sentinels]):
        rest(6)


def lose_packets(group: Group | Cluster, _: random.Random) -> None:
    with group.machine.lost_packets(5):
        rest(30 if IS_SOAK else 8)


def run_long(group: Group | Cluster, _: random.Random) -> None:
    """Like a long script: blocks all clients meanwhile."""
    with group.data[0].client(timeout_s=20) as client:
        client.call("DEBUG", "SLEEP", 5)


def lose_names(group: Group, _: random.Random) -> None:
    with group.machine.silent_names():
        rest(20 if IS_SOAK else 6)


def sync_slowly(group: Group, _: random.Random) -> None:
    with group.machine.slow_syncs(), group.sentinels[0].client(timeout_s=60) as client:
        client.call("SENTINEL", "SET", "g", "parallel-syncs", 1)  # when that is on its disk
        rest(2)


TROUBLES = [stand_still, starve, lose_packets, run_long, lose_names, sync_slowly]


def keeps_its_primary(group: Group, first: list) -> None:
    rng, end = random.Random(7), time.monotonic() + (SOAK_S if IS_SOAK else 0)
    with Writer(group.data[0], every_s=0.002) as writer:
        for trouble in first:
            trouble(group, rng)
            group.assert_same_primary(trouble.__name__)
        while time.monotonic() < end:
            trouble = rng.choice(TROUBLES)
            trouble(group, rng)
            group.assert_same_primary(trouble.__name__)
    assert writer.missing(group.data[0], writer.acknowledged) == []


def test_a_slow_but_living_primary_keeps_its_role(nodes: Nodes):
    keeps_its_primary(Group(nodes, Machine(nodes.folder)), TROUBLES)


def test_a_slow_primary_is_not_taken_for_one_that_has_vanished(nodes: Nodes):
    group = Group(nodes, Machine(nodes.folder), has_timeout=False)
    keeps_its_primary(group, [stand_still, lose_packets])


def write_slowly(cluster: Cluster, _: random.Random) -> None:
    with cluster.machine.slow_syncs():
        rest(10)


def keep_their_roles(cluster: Cluster, first: list) -> None:
    rng, end = random.Random(7), time.monotonic() + (SOAK_S if IS_SOAK else 0)
    client = ClusterClient(*cluster.primaries, timeout_s=60)
    while first or time.monotonic() < end:
        trouble = first.pop(0) if first else rng.choice(
            [stand_still, starve, lose_packets, run_long, write_slowly])
        for key in "abc":  # one in each shard
            client.call("INCR", key)
        trouble(cluster, rng)
        cluster.assert_same_primary(trouble.__name__)
        wait_ok(cluster.data)


def test_slow_but_living_primaries_of_a_cluster_keep_their_roles(nodes: Nodes):
    keep_their_roles(Cluster(nodes, Machine(nodes.folder)),
                     [stand_still, starve, lose_packets, run_long])


def test_slow_primaries_of_a_cluster_are_not_taken_for_ones_that_have_vanished(nodes: Nodes):
    keep_their_roles(Cluster(nodes, Machine(nodes.folder), has_timeout=False),
                     [stand_still, lose_packets])


for test in (test_a_slow_but_living_primary_keeps_its_role,
             test_a_slow_primary_is_not_taken_for_one_that_has_vanished,
             test_slow_but_living_primaries_of_a_cluster_keep_their_roles,
             test_slow_primaries_of_a_cluster_are_not_taken_for_ones_that_have_vanished):
    test.limit_s = SOAK_S + 300 if IS_SOAK else 150
