"""A command that a server or Sentinel has given up never runs later, and those of clients do."""
import os
import socket

from lib.net import Network, Resident
from lib.nodes import Node, Nodes, server_path
from lib.resp import encode
from lib.wait import wait_until
from sentinel.lease_test import SWITCH, Group


def migrate(target: Node, timeout_ms: int, *options) -> tuple:
    return ("MIGRATE", target.host, target.port, "k", 0, timeout_ms, "REPLACE", *options)


def connections_seen(node: Node) -> int:
    return int(node.info("stats")["total_connections_received"])


def wait_until_all_have_left(node: Node, seen: int) -> None:
    wait_until(lambda: connections_seen(node) >= seen, "the server accepts the connections")
    wait_until(lambda: node.info("clients")["connected_clients"] == "1", "it has closed them")


def sockets_to(node: Node, target: Node) -> list[str]:
    """Those in the network of `node`, also if no process owns them any more."""
    with open(f"/proc/{node.pid}/net/tcp") as table:
        return [line for line in table if line.split()[2].endswith(f":{target.port:04X}")]


def test_a_frozen_target_does_not_run_a_migrate_that_has_timed_out(nodes: Nodes):
    source, target = nodes.banyan(), nodes.banyan()
    source.call("SET", "k", "old")
    seen = connections_seen(target)
    target.pause()
    assert "IOERR" in source.error_of(*migrate(target, 500))
    target.resume()
    wait_until_all_have_left(target, seen + 1)
    assert target.call("GET", "k") is None and source.call("GET", "k") == b"old"


def test_a_target_that_delays_writes_does_not_run_a_migrate_that_has_timed_out(nodes: Nodes):
    source = nodes.banyan()
    target = nodes.banyan(primary_max_lag=600_000)
    target.call("ACL", "SETUSER", "mover", "on", ">secret", "~*", "+@all")
    # With so much input behind a write that waits, the target stops reading the connection.
    keys = [f"k{number}" for number in range(200)]
    for key in keys:
        source.call("SET", key, os.urandom(1000))
    assert "IOERR" in source.error_of("MIGRATE", target.host, target.port, "", 0, 1000,
                                      "AUTH2", "mover", "secret", "KEYS", *keys)
    target.call("CONFIG", "SET", "primary-max-lag", 0)
    wait_until_all_have_left(target, 0)
    assert target.call("DBSIZE") == 0


def test_the_kernel_keeps_no_migrate_after_a_timeout_or_the_end_of_the_source(nodes: Nodes):
    network = Network(2)
    source, target = [Resident(each, str(server_path()), nodes.folder / each.address,
                               {"protected-mode": "no"})
                      for each in network.machines]
    witness = Resident(source.machine, str(server_path()), nodes.folder / "witness",
                       {"protected-mode": "no"})
    witness.port = source.port + 1
    nodes.nodes += [source, target, witness]
    with network.switch.inside():
        for node in (source, target, witness):
            node.start()
        # A frozen target has no room for all of this, so the source's kernel keeps the rest, as it
        # does when packets are lost.
        source.call("SET", "k", os.urandom(2_000_000))
        target.pause()
        assert "IOERR" in source.error_of(*migrate(target, 500))
        assert sockets_to(witness, target) == []
        source.client().send(*migrate(target, 600_000))
        wait_until(lambda: any(int(line.split()[4].partition(":")[0], 16) > 1000
                               for line in sockets_to(witness, target)), "bytes are in transit")
        source.kill()
        assert sockets_to(witness, target) == []


def test_the_writes_of_clients_that_close_without_reading_run(nodes: Nodes):
    node = nodes.banyan()
    with socket.create_connection((node.host, node.port)) as hasty:
        hasty.sendall(encode("PING"))
        hasty.recv(1, socket.MSG_PEEK)  # this unread reply turns the close into a reset
        node.pause()
        hasty.sendall(encode("SET", "hasty", 1))
    with socket.create_connection((node.host, node.port)) as new:
        new.sendall(encode("SET", "new", 1))
    node.resume()
    wait_until(lambda: node.call("EXISTS", "hasty", "new") == 2, "both writes run")


def test_a_frozen_replica_does_not_run_a_promotion_that_was_given_up(nodes: Nodes):
    group = Group(nodes, down_ms=3000, **{"primary-lease": 0})
    _, frozen, other = group.data
    sentinel = group.sentinels[0]
    frozen.call("CONFIG", "SET", "replica-priority", 1)
    wait_until(lambda: any(dict(zip(each[::2], each[1::2]))[b"slave-priority"] == b"1"
                           for each in sentinel.call("SENTINEL", "REPLICAS", "g")),
               "the Sentinel prefers that replica")
    frozen.pause()
    sentinel.call("SENTINEL", "FAILOVER", "g", "FORCE")
    wait_until(lambda: group.named(0) == group.addresses[2], "the other is promoted", SWITCH)
    assert f"+failover-state-wait-promotion slave {frozen.address}" in sentinel.log()
    frozen.resume()
    wait_until(lambda: str(other.port) == frozen.info("replication").get("master_port"),
               "it follows the new primary", SWITCH)
    assert "This server is now a primary" in other.log()
    assert "This server is now a primary" not in frozen.log()


test_a_frozen_replica_does_not_run_a_promotion_that_was_given_up.limit_s = 120
