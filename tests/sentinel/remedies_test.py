"""What operators do to a group: SENTINEL FAILOVER, a changed quorum, a restart of all servers."""
import shutil

from lib.nodes import Node, Nodes, server_path
from lib.resp import ReplyError
from lib.wait import wait_until
from sentinel.lease_test import SWITCH, Beside, Group, wait_promotion
from sentinel.return_test import NO_LEASES, fill
from sentinel.sentinel_test import port_told_by, sentinel, wait_known


def order_failover(watcher: Node, *options: str) -> None:
    wait_until(lambda: watcher.call("SENTINEL", "FAILOVER", "g", *options),
               "the Sentinel knows a suitable replica", SWITCH)


def wait_logged(node: Node, text: str) -> None:
    wait_until(lambda: text in node.log(), f"the log has '{text}'", SWITCH)


def watch_alone(nodes: Nodes, primary: Node, replica: Node) -> Node:
    """Starts a Sentinel that lacks a majority."""
    primary.call("CONFIG", "SET", "repl-diskless-sync-delay", 0)
    replica.follow(primary)
    watcher = sentinel(nodes, server_path(), primary, "sentinel down-after-milliseconds g 60000")
    wait_known([watcher], 1)
    return watcher


def wait_exchanged(watcher: Node, old: Node, new: Node) -> None:
    wait_until(lambda: port_told_by(watcher) == new.port and new.call("ROLE")[0] == b"master"
               and old.call("ROLE")[0] == b"slave", "the roles are exchanged", SWITCH)


def test_the_plain_failover_loses_no_write_and_needs_no_copy(nodes: Nodes):
    group = Group(nodes, down_ms=0, **{"repl-diskless-sync-delay": 0})
    beside = Beside(group)
    wait_until(lambda: len(beside.acknowledged) > 100, "it writes")
    order_failover(group.sentinels[0])
    wait_logged(group.sentinels[0], "+switch-master")
    chosen = group.data[group.wait_whole()]
    beside.stop()
    assert int(chosen.call("GET", "beside")) >= len(beside.acknowledged)
    assert chosen.info("stats")["sync_full"] == "0"


def test_a_redis_hands_its_role_over_at_the_plain_failover(nodes: Nodes):
    primary, replica = nodes.redis(), nodes.banyan()
    watcher = watch_alone(nodes, primary, replica)
    writer = primary.client()
    acknowledged = writer.call("INCR", "counter")
    order_failover(watcher)
    try:
        while True:
            acknowledged = writer.call("INCR", "counter")
    except (ReplyError, OSError):
        wait_exchanged(watcher, primary, replica)
    assert int(replica.call("GET", "counter")) >= acknowledged
    assert "without a handover" not in watcher.log()


def test_the_plain_failover_replaces_a_primary_that_cannot_hand_over(nodes: Nodes):
    for command, is_on_primary in ("failover", True), ("psync", False):
        primary, replica = nodes.banyan(), nodes.banyan()
        (primary if is_on_primary else replica).call("ACL", "SETUSER", "default", "-" + command)
        watcher = watch_alone(nodes, primary, replica)
        order_failover(watcher)
        wait_exchanged(watcher, primary, replica)
        assert "without a handover" in watcher.log()


def test_the_plain_failover_frees_a_primary_that_cannot_log_in_to_its_successor(nodes: Nodes):
    primary, replica = nodes.redis(masterauth="outdated"), nodes.banyan()
    watcher = watch_alone(nodes, primary, replica)
    order_failover(watcher)
    wait_exchanged(watcher, primary, replica)
    wait_until(lambda: primary.info("replication")["master_failover_state"] == "no-failover",
               "the old primary holds no writers", SWITCH)


def test_only_force_promotes_a_replica_that_cannot_catch_up(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    watcher = watch_alone(nodes, primary, replica)
    link = nodes.cutter(primary)
    replica.follow(link)
    link.stall()
    primary.call("SET", "k", "only here")
    order_failover(watcher)
    wait_logged(watcher, "SENTINEL FAILOVER g FORCE")
    assert port_told_by(watcher) == primary.port and primary.call("APPEND", "k", "!") == 10
    assert watcher.error_of("SENTINEL", "FAILOVER", "g", "FORCE", "COORDINATED") \
        == "ERR syntax error"
    order_failover(watcher, "FORCE")
    wait_exchanged(watcher, primary, replica)


def test_a_raised_quorum_and_then_the_loss_of_two_machines(nodes: Nodes):
    group = Group(nodes, **{"repl-diskless-sync-delay": 0})
    for each in group.sentinels:
        each.call("SENTINEL", "SET", "g", "quorum", 5)
    fill(nodes, group, "key")
    group.data[0].call("SAVE")
    group.data[0].kill()
    group.data[0].start()
    assert group.wait_whole() == 0, "it has got a new lease"
    last, watcher = group.data[2], group.sentinels[2]
    last.call("SAVE")
    for node in group.sentinels[:2] + group.data:
        node.kill()
    last.start()
    order_failover(watcher)
    wait_logged(watcher, "+switch-master")
    watcher.call("SENTINEL", "RESET", "g")
    wait_logged(watcher, "send SENTINEL SET g quorum 1")
    assert last.error_of("INCR", "key99").startswith("NOREPLICAS")
    watcher.call("SENTINEL", "SET", "g", "quorum", 1)
    assert wait_until(lambda: last.call("INCR", "key99"), "it has a lease", SWITCH) == 100


def test_a_primary_without_its_disk_gets_no_lease_while_a_member_loads(nodes: Nodes):
    group = Group(nodes, down_ms=0, **{"repl-diskless-sync-delay": 0})
    fill(nodes, group, "key")
    primary, slow, _ = group.data
    slow.call("SAVE")
    for node in reversed(group.data):
        node.kill()
    shutil.rmtree(primary.folder)
    primary.folder.mkdir()
    slow.launch("--key-load-delay", "60000")
    wait_until(lambda: slow.info("persistence")["loading"] == "1", "it loads")
    primary.launch()
    beside = Beside(group)
    wait_logged(group.sentinels[0], f":{slow.port} is loading its files")
    wait_until(lambda: group.named(0) == group.addresses[1], "the member leads", SWITCH)
    beside.stop()
    assert not beside.acknowledged
    assert wait_until(lambda: slow.call("GET", "key99"), "it serves") == b"99"


def test_a_group_that_starts_as_replicas_does_not_wait_for_the_timeout(nodes: Nodes):
    group = Group(nodes, down_ms=600_000, **NO_LEASES, **{"repl-diskless-sync-delay": 0})
    fill(nodes, group, "key")
    for node in group.data:
        node.call("SAVE")
    for node in group.sentinels + group.data:
        node.kill()
    group.data[0].start("--replicaof", "127.0.0.1", str(group.data[1].port))
    for node in group.data[1:]:
        node.start()
    for node in group.sentinels:
        node.start("--sentinel")
    chosen, _ = wait_promotion(group, 0, 1, 2)
    assert wait_until(lambda: group.call(chosen, "GET", "key99"), "it serves") == b"99"


def test_a_server_made_from_a_backup_is_a_stranger_at_a_replicas_address(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    primary.call("SET", "old", 1)
    watcher = watch_alone(nodes, primary, replica)
    primary.call("SAVE")
    staging = nodes.banyan()
    staging.kill()
    shutil.copy(primary.folder / "dump.rdb", staging.folder)
    staging.start()
    wait_until(lambda: staging.call("SET", "test", 1), "it takes writes")
    staging.call("SAVE")
    staging.kill()
    replica.kill()
    staging.port = replica.port
    staging.start()
    wait_logged(watcher, f"+stranger slave {replica.address}")
    staging.follow(primary)
    wait_logged(watcher, "-stranger")


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 120
