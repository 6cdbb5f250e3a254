"""FAILOVER: a primary hands its role to a replica, and no write is lost."""
from lib.load import Writer
from lib.nodes import Node, Nodes
from lib.switches import switch_by_server
from lib.wait import wait_until

FAST = {"repl_diskless_sync_delay": 0}


def pair(primary: Node, replica: Node) -> tuple[Node, Node]:
    replica.follow(primary)
    # Redis hands over only to a replica whose first ACK after the snapshot has arrived.
    wait_until(lambda: "state=online" in primary.info("replication")["slave0"], "it counts")
    return primary, replica


def wait_over(node: Node) -> None:
    wait_until(lambda: node.info("replication")["master_failover_state"] == "no-failover",
               "the failover is over")


def wait_follows(node: Node, primary: Node) -> None:
    wait_until(lambda: node.info("replication").get("master_port") == str(primary.port),
               f"port {node.port} follows port {primary.port}")
    node.wait_link_up()


def switch_under_load(old: Node, new: Node) -> None:
    """Writers go on with the new primary, which has all acknowledged writes."""
    with Writer(old) as writer:
        wait_until(lambda: len(writer.acknowledged) > 200, "the writer writes")
        assert old.call("FAILOVER", "TO", "127.0.0.1", new.port) == "OK"
        wait_follows(old, new)
        writer.send_to(new)
        wait_until(lambda: writer.acknowledged_by(new, 0)[200:], "it writes to the new primary")
    assert writer.missing(new, writer.acknowledged) == []
    assert new.info("replication")["role"] == "master"
    assert int(new.info("stats")["sync_full"]) == 0, "the old primary needs no snapshot"


def test_a_planned_switch_loses_nothing(nodes: Nodes):
    first, second = pair(nodes.banyan(threads=4, **FAST), nodes.banyan(threads=4, **FAST))
    switch_under_load(first, second)
    first.call("CONFIG", "RESETSTAT")
    switch_under_load(second, first)


def test_a_redis_takes_over_from_us(nodes: Nodes):
    switch_under_load(*pair(nodes.banyan(**FAST), nodes.redis()))


def test_we_take_over_from_a_redis(nodes: Nodes):
    switch_under_load(*pair(nodes.redis(**FAST), nodes.banyan()))


def test_blocked_and_paused_clients_are_told_of_the_switch(nodes: Nodes):
    primary, replica = pair(nodes.banyan(threads=2, **FAST), nodes.banyan())
    waiting, held = primary.client(timeout_s=20), primary.client(timeout_s=20)
    waiting.send("BLPOP", "list", 0)
    wait_until(lambda: primary.info("clients")["blocked_clients"] == "1", "it waits")
    replica.pause()
    primary.call("SET", "k", "v")
    assert primary.call("FAILOVER") == "OK"
    held.send("SET", "k", "late")
    wait_until(lambda: primary.info("clients")["blocked_clients"] == "2", "a writer is held")
    fields = primary.info()
    assert fields["master_failover_state"] == "waiting-for-sync"
    assert (fields["paused_reason"], fields["paused_actions"]) == ("failover_in_progress", "write")
    assert primary.call("GET", "k") == b"v", "readers are not"
    assert primary.error_of("FAILOVER") == "ERR FAILOVER already in progress."
    refused = "ERR REPLICAOF not allowed while failing over."
    assert primary.error_of("REPLICAOF", "NO", "ONE") == refused
    primary.call("CLIENT", "UNPAUSE")
    assert not held.has_data(within_s=0.1), "that pause is not this one"
    replica.resume()
    assert str(waiting.read_reply().plain()).startswith("UNBLOCKED force unblock")
    assert str(held.read_reply().plain()).startswith("READONLY")
    wait_follows(primary, replica)
    assert replica.call("GET", "k") == b"v"


def test_a_switch_that_is_aborted_changes_nothing(nodes: Nodes):
    primary, replica = pair(nodes.banyan(**FAST), nodes.banyan())
    replica.pause()
    primary.call("SET", "k", "v")
    assert primary.call("FAILOVER", "TO", "127.0.0.1", replica.port, "TIMEOUT", 60000) == "OK"
    writer = primary.client(timeout_s=20)
    writer.send("SET", "k", "late")
    assert primary.call("FAILOVER", "ABORT") == "OK"
    assert writer.answer() == "OK"
    assert primary.error_of("FAILOVER", "ABORT") == "ERR No failover in progress."
    primary.call("FAILOVER", "TIMEOUT", 50)
    wait_over(primary)
    assert "is cancelled: no suitable replica caught up" in primary.log()
    replica.resume()
    nodes.wait_in_step(primary, replica)
    assert int(primary.info("stats")["sync_partial_ok"]) == 0, "the link never broke"


def test_a_replica_that_does_not_know_failover_leaves_us_the_role(nodes: Nodes):
    """To versions before 6.2 `PSYNC id offset FAILOVER` is PSYNC of a replica of a replica."""
    primary, replica = nodes.banyan(**FAST), nodes.banyan(**FAST)
    old = nodes.cutter(replica)
    old.swap = {b"*4\r\n$5\r\nPSYNC": b"*3\r\n$5\r\nPSYNC", b"$8\r\nFAILOVER\r\n": b""}
    replica.call("CONFIG", "SET", "replica-announce-port", old.port)
    pair(primary, replica)
    with Writer(primary) as writer:
        wait_until(lambda: len(writer.acknowledged) > 100, "the writer writes")
        assert primary.call("FAILOVER", "TO", "127.0.0.1", old.port, "TIMEOUT", 5000) == "OK"
        wait_until(lambda: "the replica refused to take over" in primary.log(), "it says no")
        wait_over(primary)
        count = len(writer.acknowledged)
        wait_until(lambda: len(writer.acknowledged) > count + 100, "the writer goes on")
    assert (primary.info("replication")["role"], replica.info("replication")["role"]) \
        == ("master", "slave")
    nodes.wait_in_step(primary, replica)


def test_a_forced_failover_promotes_a_replica_that_lags(nodes: Nodes):
    primary, replica = pair(nodes.banyan(**FAST), nodes.banyan())
    replica.pause()
    primary.call("SET", "k", "v")
    primary.call("FAILOVER", "TO", "127.0.0.1", replica.port, "FORCE", "TIMEOUT", 50)
    wait_until(lambda: primary.info("replication")["role"] == "slave", "its time is over")
    assert primary.info("replication")["master_failover_state"] == "failover-in-progress"
    replica.resume()
    wait_follows(primary, replica)
    assert replica.call("GET", "k") == b"v", "it read what had been sent before"


def test_writers_hardly_notice_a_switch(nodes: Nodes):
    """bench/switch.py does it twenty times. Here others are at work, too."""
    switches = switch_by_server(nodes, clients=8)
    gaps = [next(switches)[0] for _ in range(3)]
    switches.close()
    assert min(gaps) < 50, gaps
