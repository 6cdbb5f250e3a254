"""A restarted primary waits for the members of its group, however old its snapshot is."""
import time

from lib.nodes import Node, Nodes
from lib.wait import wait_until
from sentinel.lease_test import SWITCH, Beside, Group
from sentinel.return_test import NO_LEASES, PATIENT
from storage.replay_test import finish_loading, launch_slowly, write_keys


def wait_stored(primary: Node, *replicas: Node) -> None:
    def knows(node: Node, member: Node) -> bool:
        return f" {member.port}\n" in (node.folder / f"members-{node.port}.conf").read_text()
    wait_until(lambda: all(knows(primary, each) and knows(each, primary) for each in replicas),
               "the servers have stored their group", 30)


def awaited(primary: Node) -> str:
    return primary.info("replication").get("primary_waits_for_loading", "")


def lose_power(nodes: Nodes, **settings) -> Group:
    """Only the file of the second server has the late keys."""
    group = Group(nodes, down_ms=60000, lines=PATIENT, **settings)
    wait_until(lambda: group.call(0, "SAVE"), "the primary saves")
    write_keys(group.data[0], "late")
    nodes.wait_in_step(*group.data)
    group.call(1, "SAVE")
    wait_stored(*group.data)
    for node in [*group.sentinels, *group.data]:
        node.kill()
    return group


def check_wait_for_loading_replica(group: Group) -> None:
    primary, replica, third = group.data
    launch_slowly(replica)
    writer = Beside(group)
    primary.start()
    wait_until(lambda: awaited(primary) == replica.address, "the primary names the replica")
    for node in group.sentinels:
        node.start("--sentinel")
    wait_until(lambda: int(primary.info("server")["uptime_in_seconds"]) > 3, "it has waited long")
    assert replica.address in primary.info()["writes_refusal"]
    assert f"may be newer ({replica.address})" in primary.log()
    finish_loading(replica)
    primary.wait_link_up(SWITCH)
    third.start()
    assert group.wait_whole() == 1
    writer.stop()
    assert not writer.acknowledged
    assert [node.call("EXISTS", "late999") for node in group.data] == [1] * 3


def test_it_waits_for_a_loading_replica(nodes: Nodes):
    check_wait_for_loading_replica(lose_power(nodes, **NO_LEASES))


def test_it_waits_with_leases_and_without_any_data_of_its_own(nodes: Nodes):
    group = lose_power(nodes)
    (group.data[0].folder / "dump.rdb").unlink()
    check_wait_for_loading_replica(group)


def test_the_sentinels_name_the_replica_to_a_primary_that_has_lost_its_disk(nodes: Nodes):
    group = lose_power(nodes, **NO_LEASES)
    primary, replica, _ = group.data
    for name in ("dump.rdb", f"members-{primary.port}.conf"):
        (primary.folder / name).unlink()
    launch_slowly(replica)
    primary.start()
    for node in group.sentinels:
        node.start("--sentinel")
    wait_until(lambda: awaited(primary) == replica.address, "the primary waits", 30)
    assert primary.error_of("SET", "key", 1).startswith("LOADING")
    finish_loading(replica)
    wait_until(lambda: primary.call("EXISTS", "late999"), "it has copied the replica", SWITCH)


def test_it_waits_with_the_files_of_a_version_that_stored_no_members(nodes: Nodes):
    group = lose_power(nodes, rdbchecksum="no", rdbcompression="no", **NO_LEASES)
    primary, replica, _ = group.data
    (primary.folder / f"members-{primary.port}.conf").unlink()
    snapshot = primary.folder / "dump.rdb"
    for field in (b"banyan-watched", b"banyan-stores-members"):
        snapshot.write_bytes(snapshot.read_bytes().replace(field, field.upper()))
    launch_slowly(replica)
    for node in group.sentinels:
        node.start("--sentinel")
    writer = Beside(group)
    primary.start()
    wait_until(lambda: awaited(primary) == replica.address, "the primary waits", 30)
    finish_loading(replica)
    wait_until(lambda: primary.call("EXISTS", "late999"), "it has copied the replica", SWITCH)
    writer.stop()
    assert not writer.acknowledged


def test_without_masterauth_it_asks_with_its_own_password(nodes: Nodes):
    primary, replica, _ = lose_power(nodes, **NO_LEASES).data
    launch_slowly(replica)
    replica.call("CONFIG", "SET", "requirepass", "secret")
    primary.start("--requirepass", "secret")
    wait_until(lambda: f"may be newer ({replica.address})" in primary.log(), "the primary waits")


def test_the_wait_ends_by_an_order_or_with_the_replica(nodes: Nodes):
    primary, replica, _ = lose_power(nodes, **NO_LEASES).data
    launch_slowly(replica)
    for end in (lambda: primary.call("REPLICAOF", "NO", "ONE"), replica.kill):
        primary.start()
        wait_until(lambda: awaited(primary), "the primary waits")
        end()
        wait_until(lambda: primary.call("SET", "key", 1) and not awaited(primary), "it serves")
        primary.kill()


def test_it_does_not_wait_for_a_replica_that_cannot_be_promoted(nodes: Nodes):
    primary, replica, _ = lose_power(nodes, **NO_LEASES).data
    replica.settings["replica-priority"] = 0
    launch_slowly(replica)
    primary.start()
    wait_until(lambda: primary.call("SET", "key", 1), "the primary serves")
    assert replica.info("persistence")["loading"] == "1"


def test_after_a_snapshot_that_cannot_tell_of_a_group_writes_wait_without_errors(nodes: Nodes):
    redis, node = nodes.redis(repl_diskless_sync_delay=0), nodes.banyan()
    redis.call("SET", "key", 1)
    node.follow(redis)
    wait_until(lambda: redis.call("SAVE"), "Redis saves")
    node.stop()
    (node.folder / "dump.rdb").write_bytes((redis.folder / "dump.rdb").read_bytes())
    began = time.monotonic()
    assert node.start().call("INCR", "key") == 2
    assert time.monotonic() - began >= 1.5
    node.call("SAVE")
    assert node.restart().log().count("so writes wait a moment") == 1


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 120
