"""Synchronisations that other systems got wrong: endless ones, those of data that only look alike,
and those during which the primary dies."""
import shutil

from lib.digest import first_difference
from lib.fake import fake_replica
from lib.load import fill
from lib.nodes import Node, Nodes
from lib.wait import wait_until

FAST = {"repl_diskless_sync_delay": 0, "enable_debug_command": "yes"}


def syncs(primary: Node) -> tuple[int, int]:
    """How many full and partial syncs a primary has given."""
    stats = primary.info("stats")
    return int(stats["sync_full"]), int(stats["sync_partial_ok"])


def assert_same(nodes: Nodes, primary: Node, replica: Node) -> None:
    nodes.wait_in_step(primary, replica)
    assert replica.call("DEBUG", "DIGEST") == primary.call("DEBUG", "DIGEST"), \
        first_difference(primary.client(), replica.client())


def test_a_demoted_primary_sends_no_snapshot_that_was_asked_for_before(nodes: Nodes):
    """Two servers are told to follow each other. The former primary must not wipe the other."""
    old, new = nodes.banyan(repl_diskless_sync_delay=600), nodes.banyan()
    new.call("SET", "k", "new")
    new.call("REPLICAOF", old.host, old.port)
    wait_until(lambda: syncs(old) == (1, 0), "a snapshot is asked for")
    old.call("REPLICAOF", new.host, new.port)
    old.call("CONFIG", "SET", "repl-diskless-sync-delay", 0)
    wait_until(lambda: "NOMASTERLINK" in new.log(), "the request is repeated, and refused")
    assert new.call("GET", "k") == b"new" and "Starting a snapshot" not in old.log()


def test_a_value_larger_than_the_limit_ends_no_link_once_it_is_sent(nodes: Nodes):
    primary = nodes.banyan(client_output_buffer_limit=["replica", "1mb", "1mb", "1"],
                           repl_backlog_size="8mb", repl_ping_replica_period=1, **FAST)
    replica = nodes.banyan(**FAST)
    replica.follow(primary)
    primary.call("SET", "big", "x" * 3_000_000)
    nodes.wait_in_step(primary, replica)
    enough = primary.offset() + 3 * len("*1\r\n$4\r\nPING\r\n")
    wait_until(lambda: primary.offset() >= enough, "three pings", 20)
    assert syncs(primary) == (1, 0)


def test_a_replica_that_loads_may_say_that_it_lives_as_often_as_it_likes(nodes: Nodes):
    primary = nodes.banyan(**FAST)
    with fake_replica(primary.port) as replica:
        offset = int(replica.read_line().split()[2])
        replica.send_raw(b"\n" * 200_000)  # more than one line may have
        replica.send("REPLCONF", "ACK", offset)
        wait_until(lambda: "state=online" in primary.info("replication")["slave0"], "it is in step")


def test_two_nodes_that_began_with_one_file_are_not_taken_for_copies(nodes: Nodes):
    first, second = nodes.banyan(save="3600 1", **FAST), nodes.banyan(save="3600 1", **FAST)
    helper = nodes.banyan(**FAST)
    fill(first)
    helper.follow(first)  # so that the file has a position
    assert first.stop() == 0 and second.stop() == 0
    shutil.copy(first.folder / "dump.rdb", second.folder / "dump.rdb")
    for number, node in enumerate((first, second)):
        node.start()
        with node.client() as client:
            for database in (0, 9):
                client.call("SELECT", database)
                client.call("SET", "own", number)  # as long as the other's
    second.follow(first)
    assert_same(nodes, first, second)
    second.restart().follow(first)
    first.call("SET", "own", "last")
    assert_same(nodes, first, second)


def test_a_replica_that_was_paused_claims_nothing_that_it_did_not_apply(nodes: Nodes):
    primary, replica = nodes.banyan(**FAST), nodes.banyan(**FAST)
    replica.follow(primary)
    primary.call("SET", "before", 1)
    nodes.wait_in_step(primary, replica)
    replica.call("CLIENT", "PAUSE", 60_000, "WRITE")
    with primary.client() as client:
        client.pipeline([("RPUSH", "list", number) for number in range(1000)])
        assert client.call("WAIT", 1, 300) == 0, "it has not acknowledged them"
    replica.call("REPLICAOF", "NO", "ONE")
    replica.call("CLIENT", "UNPAUSE")
    assert replica.call("LLEN", "list") in (0, 1000)
    primary.follow(replica)
    assert_same(nodes, replica, primary)


def test_a_primary_that_dies_in_a_sync_costs_no_key_wherever_it_was(nodes: Nodes):
    primary, replica = nodes.banyan(**FAST), nodes.banyan(**FAST)
    fill(primary)
    primary.populate(20_000)
    link = nodes.cutter(primary)
    replica.follow(link)
    nodes.wait_in_step(primary, replica)
    digest, size = replica.call("DEBUG", "DIGEST"), link.passed["down"]
    for share in (0.02, 0.3, 0.6, 0.9, 0.98):
        primary.call("DEBUG", "CHANGE-REPL-ID")
        before = syncs(primary)[0]
        link.refuse()
        link.cut_after(int(size * share))
        link.refuse(False)
        wait_until(lambda: syncs(primary)[0] > before and not link.budget, "it was cut", 20)
        link.refuse()
        assert replica.call("DEBUG", "DIGEST") == digest, share
        link.resume()
        replica.wait_link_up()
    link.cut()
    link.cut_after(size // 2)
    primary.kill()
    replica.call("REPLICAOF", "NO", "ONE")
    assert replica.call("DEBUG", "DIGEST") == digest
