"""Clusters of ours and Redis's, each node on a machine of its own, which can be cut off."""
import time
from contextlib import contextmanager

from cluster.cluster_test import Writer
from lib.cluster import (SLOTS, cluster_info, join, my_id, owners, slot_of, table, wait_agreed,
                         wait_ok)
from lib.net import Network, Resident
from lib.nodes import Nodes, Skip, redis_path, server_path
from lib.wait import wait_until

TIMEOUT_MS = 1500


@contextmanager
def cluster(nodes: Nodes, makes: str, spare: int = 0, replicas: int = 1, **settings):
    """A node for each letter: o of ours, r of Redis's. The last ones are replicas, the others own
    the slots. The test runs on a machine that reaches all nodes."""
    programs = {"o": server_path(), "r": redis_path()}
    if not server_path().exists() or not redis_path():
        raise Skip("it takes our server and redis-server")
    options = {"save": "", "protected-mode": "no", "cluster-enabled": "yes",
               "cluster-node-timeout": TIMEOUT_MS, "repl-diskless-sync-delay": 0, **settings}
    network = Network(len(makes) + spare)
    with network.switch.inside():
        for make, machine in zip(makes, network.machines):
            folder = nodes.folder / f"{make}{machine.address}"
            nodes.nodes.append(Resident(machine, programs[make], folder, options))
            nodes.nodes[-1].start()
        join(nodes.nodes[:-replicas], nodes.nodes[-replicas:])
        yield network, nodes.nodes


def leads(node: Resident) -> bool:
    return node.call("ROLE")[0] == b"master"


def wait_followed(old: Resident) -> None:
    wait_until(lambda: not leads(old), "the old primary follows", 20)
    old.wait_link_up()


def replace(nodes: Nodes, makes: str) -> None:
    """The first primary dies and comes back."""
    with cluster(nodes, makes) as (_, members), Writer(*members) as writer:
        old, heir = members[0], members[-1]
        old.kill()
        wait_until(lambda: leads(heir), "its replica leads")
        wait_ok(members[1:])
        writer.go_on()
        old.start()
        wait_followed(old)
        wait_agreed(members)


def test_our_primaries_vote_for_a_replica_of_redis(nodes: Nodes):
    replace(nodes, "ooor")


def test_primaries_of_redis_vote_for_our_replica(nodes: Nodes):
    replace(nodes, "rrro")


def test_a_primary_cut_off_with_its_client_stops_before_its_replica_leads(nodes: Nodes):
    with cluster(nodes, "ooro") as (network, members):
        old, heir = members[0], members[-1]
        key = next(f"x{n}" for n in range(100) if slot_of(f"x{n}") < SLOTS // 3)
        network.cut_off(old.machine)
        began = time.monotonic()
        is_replaced = False
        while (answer := old.error_of("SET", key, "old")) == "no error but 'OK'":
            assert not is_replaced, "two primaries take writes"
            is_replaced = leads(heir)
        stopped_s = time.monotonic() - began
        assert answer == "CLUSTERDOWN The cluster is down", answer
        assert stopped_s < TIMEOUT_MS / 1000 + 0.5, stopped_s
        wait_until(lambda: heir.call("SET", key, "new") == "OK", "its replica takes writes")
        with Writer(*members[1:]) as writer:
            network.mend()
            wait_followed(old)
        wait_agreed(members)
        assert writer.lost() == []
        assert heir.call("GET", key) == b"new"


def test_a_client_beside_the_majority_goes_on_when_a_primary_is_cut_off(nodes: Nodes):
    with cluster(nodes, "orro") as (network, members):
        old, other, heir = members[0], members[1], members[-1]
        with other.machine.inside():
            writer = Writer(*members, timeout_s=1)
        with writer:
            network.cut_off(old.machine)
            wait_until(lambda: leads(heir), "its replica leads")
            since = len(writer.acknowledged)
            writer.go_on()
            network.mend()
            wait_followed(old)
        wait_agreed(members)
        assert not set(writer.lost()) & set(writer.acknowledged[since:])


def test_a_link_cut_in_one_direction_causes_no_failover(nodes: Nodes):
    """A primary that others see is silent for another primary, and for its own replica."""
    with cluster(nodes, "oroo") as (network, members), Writer(*members) as writer:
        unheard, deaf, _, replica = members
        before = owners(unheard), cluster_info(unheard)["cluster_current_epoch"]
        network.cut(unheard.machine, replica.machine)
        network.cut(deaf.machine, unheard.machine)
        for one, other in ((deaf, unheard), (unheard, deaf), (replica, unheard)):
            wait_until(lambda: "fail?" in table(one)[my_id(other)][1], "silence is noticed")
        until = time.monotonic() + TIMEOUT_MS / 1000
        while time.monotonic() < until:  # for an election that should not be
            assert all(leads(node) for node in members[:-1]) and not leads(replica)
        network.mend()
        wait_until(lambda: not any("fail" in words[1] for node in members
                                   for words in table(node).values()), "all hear each other", 20)
        replica.wait_link_up()
        assert (owners(unheard), cluster_info(unheard)["cluster_current_epoch"]) == before
    assert writer.errors == [], writer.errors[:5]


def test_a_node_that_comes_back_with_another_address_is_found(nodes: Nodes):
    with cluster(nodes, "oroo", 1, **{"cluster-replica-no-failover": "yes"}) as (network, members):
        free = network.machines[-1]
        for moved in members[:2]:
            moved.kill()
            network.mend()
            moved.machine, free = free, moved.machine
            network.cut_off(free)
            moved.start()
            wait_until(lambda: all(table(node)[my_id(moved)][0].startswith(f"{moved.address}@")
                                   for node in members if node is not moved),
                       "all others know its new address", 20)
            wait_agreed(members)
            members[-1].wait_link_up()
        with Writer(*members) as writer:
            writer.go_on()
        assert writer.errors == [], writer.errors[:5]
