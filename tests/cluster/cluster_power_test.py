"""Without a cluster-node-timeout of the operator's, a primary whose machine has vanished is
replaced within seconds, and one that is only cut off has stopped by then.

`./dev soak processes --filter cluster_power` measures ten failovers."""
import os
import statistics
import time
from contextlib import contextmanager

from cluster.cluster_death_test import key_of
from cluster.cluster_net_test import leads, wait_followed
from lib.cluster import cluster_info, join, wait_agreed
from lib.net import Network, Resident
from lib.nodes import Nodes, server_path
from lib.wait import wait_until

IS_SOAK = bool(os.environ.get("BANYAN_SOAK"))
OUTAGE_MAX_S = 3 if IS_SOAK else 6  # the machine may be busy with other tests
LONGER_THAN_THE_FENCE_S = 2.5
TAKEN = "no error but 'OK'"


@contextmanager
def cluster(nodes: Nodes):
    """Three primaries, and a replica of the first."""
    options = {"save": "", "protected-mode": "no", "cluster-enabled": "yes",
               "repl-diskless-sync-delay": 0}
    network = Network(4)
    with network.switch.inside():
        for machine in network.machines:
            folder = nodes.folder / machine.address
            nodes.nodes.append(Resident(machine, str(server_path()), folder, options))
            nodes.nodes[-1].start()
        join(nodes.nodes[:3], nodes.nodes[3:])
        yield network, nodes.nodes


def write_for(length_s: float, primary: Resident, key: str) -> None:
    until = time.monotonic() + length_s
    with primary.client() as client:
        while time.monotonic() < until:
            assert client.call("SET", key, "old") == "OK"
            time.sleep(0.02)


def test_a_vanished_primary_stops_and_is_replaced_within_seconds(nodes: Nodes):
    with cluster(nodes) as (network, members):
        old, heir, key = members[0], members[3], key_of(members[0])
        outages = []
        for _ in range(10 if IS_SOAK else 1):
            write_for(5 if IS_SOAK else 1, old, key)
            began = time.monotonic()
            network.cut_off(old.machine)
            wait_until(lambda: heir.error_of("SET", key, "new") == TAKEN, "the replica leads", 12)
            outages.append(time.monotonic() - began)
            assert old.error_of("SET", key, "old") == "CLUSTERDOWN The cluster is down"
            assert cluster_info(old)["cluster_state"] == "fail"
            network.mend()
            wait_followed(old)
            wait_agreed(members)
            assert heir.call("GET", key) == b"new"
            old, heir = heir, old
        assert statistics.median(outages) <= OUTAGE_MAX_S, outages
        print(f"median {statistics.median(outages):.2f} s, longest {max(outages):.2f} s")


test_a_vanished_primary_stops_and_is_replaced_within_seconds.limit_s = 300 if IS_SOAK else 60


def test_a_replica_that_has_just_restarted_replaces_a_vanished_primary(nodes: Nodes):
    with cluster(nodes) as (network, members):
        old, heir, key = members[0], members[3], key_of(members[0])
        heir.kill()
        write_for(LONGER_THAN_THE_FENCE_S, old, key)
        heir.start()
        heir.wait_link_up()
        write_for(1, old, key)
        network.cut_off(old.machine)
        wait_until(lambda: heir.error_of("SET", key, "new") == TAKEN, "the replica leads", 12)


def test_frozen_processes_neither_stop_nor_replace_a_primary(nodes: Nodes):
    with cluster(nodes) as (_, members):
        primary, replica, key = members[0], members[3], key_of(members[0])
        write_for(1, primary, key)
        for frozen in (members[1:3], [replica]):
            for node in frozen:
                node.pause()
            write_for(LONGER_THAN_THE_FENCE_S, primary, key)
            for node in frozen:
                node.resume()
        with primary.client() as client:
            primary.pause()
            client.send("SET", key, "late")
            began = time.monotonic()
            wait_until(lambda: time.monotonic() - began > LONGER_THAN_THE_FENCE_S, "time passes")
            primary.resume()
            assert client.answer() == "OK"
        assert leads(primary) and not leads(replica)
