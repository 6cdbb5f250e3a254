"""When a primary counts as dead, and what a handover needs and does."""
import re
import subprocess
import time
from pathlib import Path

from lib.net import Network, ip
from lib.nodes import Node, Nodes, server_path
from lib.wait import wait_until
from sentinel.lease_test import SWITCH, Group, wait_promotion
from sentinel.sentinel_test import fields, port_told_by, sentinel, wait_known

USERS_PAGE = Path(__file__).resolve().parents[2] / "docs/users.md"
EARLY_S = 25  # down-after-milliseconds is 30 s


def rights_of_the_manual() -> list[str]:
    found = re.search(r"From a Sentinel to the servers.*`(allchannels[^`]*)`",
                      USERS_PAGE.read_text())
    return found[1].replace("\\|", "|").split()


def watched_pair(nodes: Nodes, *rights: str, **settings) -> tuple[Node, Node, list[Node]]:
    """The Sentinels log in with these rights."""
    primary, replica = (nodes.banyan(repl_diskless_sync_delay=0, **settings) for _ in range(2))
    for node in (primary, replica):
        node.call("ACL", "SETUSER", "watcher", "on", ">w", *rights)
    login = ("sentinel auth-user g watcher", "sentinel auth-pass g w")
    sentinels = [sentinel(nodes, server_path(), primary, *login) for _ in range(2)]
    replica.follow(primary)
    wait_known(sentinels, 1)
    return primary, replica, sentinels


def test_the_rights_of_the_manual_suffice_for_leases_and_a_handover(nodes: Nodes):
    primary, replica, sentinels = watched_pair(nodes, *rights_of_the_manual(), primary_lease=1000)
    client = primary.client()
    wait_until(lambda: client.call("SET", "k", 1), "the primary has a lease", SWITCH)
    wait_until(lambda: sentinels[0].call("SENTINEL", "FAILOVER", "g", "COORDINATED"),
               "a replica is suitable", SWITCH)
    wait_until(lambda: port_told_by(sentinels[1]) == replica.port, "the replica leads", SWITCH)
    wait_until(lambda: replica.call("INCR", "k"), "it takes writes", SWITCH)

    def is_closed() -> bool:
        try:
            return not client.call("PING")
        except (ConnectionError, EOFError):
            return True
    wait_until(is_closed, "the client of the old primary must ask for the new one", SWITCH)
    for node in (primary, replica):
        assert wait_until(lambda: [node.call("ACL", "LOG")], "it answers") == [[]]


def test_missing_rights_are_named(nodes: Nodes):
    lacking = ("+failover", "+lease")
    _, _, sentinels = watched_pair(nodes, *(each for each in rights_of_the_manual()
                                            if each not in lacking))
    wait_until(lambda: fields(sentinels[0], "MASTER", "g").get(b"missing-permissions")
               == b"+failover +lease", "the Sentinel has noticed")
    assert sentinels[0].error_of("SENTINEL", "FAILOVER", "g", "COORDINATED") \
        == "ERR The user watcher lacks the permission +failover on the primary"
    doctor = subprocess.run([server_path().parent / "banyan", "doctor", sentinels[0].address],
                            capture_output=True, text=True, timeout=60)
    assert "lacks +failover +lease" in doctor.stdout, doctor.stdout


def test_a_tcp_proxy_that_ends_leaves_one_primary(nodes: Nodes):
    primary, replica = (nodes.banyan(primary_lease=3000, repl_diskless_sync_delay=0)
                        for _ in range(2))
    door = nodes.cutter(primary)
    sentinels = [sentinel(nodes, server_path(), door) for _ in range(2)]
    replica.follow(door)
    wait_known(sentinels, 1)
    wait_until(lambda: primary.call("SET", "k", "old") and replica.call("GET", "k"),
               "the group works", SWITCH)
    door.close(in_order=True)
    wait_until(lambda: replica.call("SET", "k", "new"), "the replica leads", SWITCH)
    assert primary.error_of("SET", "k", "lost").startswith("NOREPLICAS")


def expect_early_failover(group: Group, began: float) -> None:
    _, promoted = wait_promotion(group, 1, 2)
    assert promoted - began < EARLY_S, "the Sentinels waited for down-after-milliseconds"


def test_a_killed_container_is_replaced_before_the_timeout(nodes: Nodes):
    """Its connections are closed, and new ones get no answer."""
    network = Network(3)
    group = Group(nodes, network.machines, down_ms=0)
    began = time.monotonic()
    for other in network.machines[1:]:
        network.cut(other, network.machines[0])
    group.data[0].kill()
    expect_early_failover(group, began)


def test_a_machine_whose_route_is_withdrawn_is_replaced_before_the_timeout(nodes: Nodes):
    network = Network(3)
    group = Group(nodes, network.machines, down_ms=0)
    began = time.monotonic()
    for other in network.machines[1:]:
        with other.inside():
            ip(f"route add unreachable {network.machines[0].address}/32")
    expect_early_failover(group, began)


def test_a_cut_of_everybody_changes_no_role(nodes: Nodes):
    network = Network(3)
    group = Group(nodes, network.machines, down_ms=0)
    for machine in network.machines:
        network.cut_off(machine)
    began = time.monotonic()
    wait_until(lambda: time.monotonic() - began > 4, "longer than a machine may be silent")
    network.mend()
    assert group.wait_whole() == 0
    assert not any("+odown" in node.log() for node in group.sentinels)


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 180
