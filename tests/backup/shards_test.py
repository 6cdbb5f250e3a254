"""Backups of clusters and sharded groups while slots move, and restores into them."""
import time

from backup.ledger import Ledger, url
from backup.log_test import QUICK
from dashboard.dashboard_operations_test import carry_out, wait_job
from dashboard.sharded_test import NO_DELAY, start_groups
from lib import peers
from lib.backup import Destination, Recorder
from lib.cluster import ClusterClient, join, make_cluster, my_id, slot_of, table, wait_agreed
from lib.load import LIBRARY
from lib.nodes import Node, Nodes
from lib.relay import slot_of as slot_among
from lib.wait import wait_until
from relay.copies import rows_of
from relay.shards_test import PATIENT, TAGS, move_whole


def move_slowly(source: Node, target: Node, tag: str, ledger: Ledger) -> None:
    """Moves the slot key by key, so that many points see its keys in both shards."""
    slot = slot_of(tag)
    target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(target))
    while keys := source.call("CLUSTER", "GETKEYSINSLOT", slot, 1):
        source.call("MIGRATE", target.host, target.port, "", 0, 20_000, "REPLACE", "KEYS", *keys)
        ledger.wait(10)
    for node in (target, source):
        node.call("CLUSTER", "SETSLOT", slot, "NODE", my_id(target))
    wait_agreed([source, target])


def test_each_key_of_a_cluster_is_restored_once_while_slots_move(nodes: Nodes):
    (first, second), _ = make_cluster(nodes, 2, 0, **PATIENT)
    destination = Destination(nodes)
    with Ledger(ClusterClient(first, second), TAGS, lists=20) as ledger:
        recorder = Recorder(destination, url(first), *QUICK)
        recorder.wait_stored()
        move_slowly(first, second, "c", ledger)
        move_whole(first, second, "b")
        wait_agreed([first, second])
        move_whole(second, first, "b")
        third = nodes.banyan(cluster_enabled="yes", **PATIENT, **NO_DELAY)
        third.call("CLUSTER", "MEET", first.host, first.port)
        wait_until(lambda: all(my_id(one) in table(other) for one in (first, second, third)
                               for other in (first, second, third)), "all know each other", 30)
        move_slowly(second, third, "a", ledger)
    recorder.wait_stored()
    assert recorder.stop() == 0
    assert ledger.check_times(destination, 0.4) > 10
    assert rows_of(destination.restored()) == rows_of(first, second, third)
    destination.succeed("verify")


test_each_key_of_a_cluster_is_restored_once_while_slots_move.limit_s = 240


@peers.with_each(limit_s=180)
def check_a_slot_that_returns_to_a_shard_brings_no_old_keys(nodes: Nodes, peer: str):
    first, second = (peers.start(nodes, peer, cluster_enabled="yes", **PATIENT) for _ in range(2))
    join([first, second], [])
    client, slot, destination = ClusterClient(first, second), slot_of("b"), Destination(nodes)
    client.call("MSET", "{b}kept", 1, "{b}deleted", 1)
    recorder = Recorder(destination, url(first, "redis+cluster"), *QUICK)
    recorder.wait_stored()
    for source, target in ((first, second), (second, first)):
        if peer == "redis":
            wait_until(lambda: target.call("CLUSTER", "MIGRATION", "IMPORT", slot, slot),
                       "the move begins")
        else:
            source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", my_id(target))
        wait_until(lambda: target.call("INCR", "{b}kept") and
                   source.call("CLUSTER", "COUNTKEYSINSLOT", slot) == 0, "it has moved", 60)
        target.call("DEL", "{b}deleted")
        wait_agreed([first, second])
    recorder.wait_stored()
    assert rows_of(destination.restored()) == rows_of(first, second)


def test_a_backup_is_restored_into_deployments_of_other_shapes(nodes: Nodes):
    source, destination = peers.start(nodes, "banyan"), Destination(nodes)
    source.client().pipeline([("SET", f"key{number}", number) for number in range(3000)])
    source.call("FUNCTION", "LOAD", LIBRARY)
    destination.succeed("create", url(source))
    primaries, _ = make_cluster(nodes, 2, 0, **PATIENT)
    destination.succeed("restore", "--into", url(primaries[0]))
    groups = [nodes.banyan(**NO_DELAY) for _ in range(2)]
    _, proxy = start_groups(nodes, *groups)
    destination.succeed("create", url(primaries[1]), "--new-source")
    destination.succeed("restore", "--into", url(groups[1]))
    assert [len(backup["bases"]) for backup in destination.listing()["backups"]] == [1, 2]
    assert "proxy cannot be the source" in destination.fail("create", url(proxy), "--new-source")
    for servers in (primaries, groups):
        assert rows_of(*servers) == rows_of(source)
        assert all(each.call("DBSIZE") > 1000 and each.call("FUNCTION", "LIST") for each in servers)
    destination.succeed("restore", "--into", url(proxy), "--replace")
    assert rows_of(*groups) == rows_of(source)


test_a_backup_is_restored_into_deployments_of_other_shapes.limit_s = 180


def test_sharded_groups_are_restored_while_slots_move(nodes: Nodes):
    groups, destination = [nodes.banyan(**NO_DELAY) for _ in range(2)], Destination(nodes)
    recorder = Recorder(destination, url(groups[1]), *QUICK)
    recorder.wait_stored()  # of one group, which becomes a shard only now
    page, proxy = start_groups(nodes, *groups)
    tag = next(tag for tag in map(str, range(100)) if slot_among(tag.encode(), 1024) < 512)
    with Ledger(proxy.client(timeout_s=20), (tag, "z"), lists=5) as ledger:
        recorder.wait_stored()
        for goal in reversed(groups):
            wait_job(page, carry_out(page, "/api/slots/move", to=goal.address,
                                     slots=str(slot_among(tag.encode(), 1024))))
            ledger.wait()
    recorder.wait_stored()
    assert recorder.stop() == 0
    assert ledger.check_times(destination, 0.5) > 5
    assert sorted(destination.restored().call("KEYS", "*")) == sorted(map(str.encode, ledger.keys))


test_sharded_groups_are_restored_while_slots_move.limit_s = 240


def test_the_other_shards_are_recorded_while_one_is_down(nodes: Nodes):
    (first, second), _ = make_cluster(nodes, 2, 0, cluster_require_full_coverage="no", **PATIENT)
    destination = Destination(nodes)
    second.call("SET", "a", "before")
    recorder = Recorder(destination, url(first), *QUICK)
    recorder.wait_stored()
    second.kill()
    killed = time.time()
    wait_until(lambda: time.time() > killed + 2, "it has been down for a while")
    first.call("SET", "b", "after")
    target = nodes.banyan()

    def has_both() -> bool:
        done = destination.attempt("restore", "--into", url(target), "--replace")
        return "was last recorded at" in done.stderr and \
            target.call("MGET", "a", "b") == [b"before", b"after"]
    wait_until(has_both, recorder.log, 30)
    assert destination.ranges()[-1][1] <= killed + 1


test_the_other_shards_are_recorded_while_one_is_down.limit_s = 120
