"""Machines that vanish, come back changed or shut down: no write that the group had is lost."""
import shutil
import time

from lib.dropped import wait_saved
from lib.net import Network
from lib.nodes import Node, Nodes, server_path
from lib.wait import wait_until
from sentinel.lease_test import SWITCH, Beside, Group, wait_promotion

PATIENT = ("down-if-refused g no",)  # as if the machine had lost power: it refuses nothing
NO_LEASES = {"primary-lease": 0}


def fill(nodes: Nodes, group: Group, prefix: str) -> None:
    group.call(0, "MSET", *(word for key in range(100) for word in (f"{prefix}{key}", key)))
    nodes.wait_in_step(*group.data)


def wait_watched(*servers: Node) -> None:
    def hellos(server: Node) -> int:
        return int(server.info("commandstats").get("cmdstat_publish", "calls=0,")
                   .split(",")[0].removeprefix("calls="))
    before = [hellos(server) for server in servers]
    wait_until(lambda: all(hellos(server) > count + 3 for server, count in zip(servers, before)),
               "the Sentinels speak to the servers")


def expect_everywhere(group: Group, key: str) -> None:
    assert group.wait_whole() != 0
    wait_until(lambda: all(node.call("GET", key) == b"99" for node in group.data), "all have it")


def test_a_primary_that_returns_with_an_old_snapshot_is_replaced(nodes: Nodes):
    group = Group(nodes, down_ms=60000, lines=PATIENT, **NO_LEASES)
    fill(nodes, group, "saved")
    group.call(0, "SAVE")
    fill(nodes, group, "later")
    wait_watched(*group.data)
    group.data[0].kill()
    group.data[0].launch()
    wait_promotion(group, 1, 2)
    expect_everywhere(group, "later99")


def test_a_primary_that_returns_with_all_writes_keeps_its_role(nodes: Nodes):
    """Its replicas have hellos of the Sentinels that its snapshot lacks. They are no writes."""
    group = Group(nodes, down_ms=60000, lines=PATIENT, **NO_LEASES)
    wait_until(lambda: all("state=online" in group.info(0).get(f"slave{at}", "") for at in (0, 1)),
               "the replicas are online")
    fill(nodes, group, "saved")
    group.call(0, "SAVE")
    wait_watched(*group.data)
    group.data[0].kill()
    group.data[0].start()
    wait_until(lambda: group.info(0)["connected_slaves"] == "2", "the replicas are back")
    assert group.wait_whole() == 0


def test_a_replica_that_no_sentinel_knows_yet_takes_over_with_the_only_copy(nodes: Nodes):
    group = Group(nodes, down_ms=1000)
    fill(nodes, group, "key")
    for sentinel in group.sentinels:
        sentinel.kill()
    newcomer = nodes.banyan(primary_lease=1000)
    newcomer.follow(group.data[0])
    for node in group.data:
        node.kill()
        (node.folder / "dump.rdb").unlink(missing_ok=True)
    for node in group.data:
        node.launch()
    wait_until(lambda: group.info(0).get("primary_is_behind"), "the primary steps down", 30)
    for sentinel in group.sentinels:
        sentinel.launch("--sentinel")
    wait_until(lambda: all(node.call("GET", "key99") == b"99" for node in group.data),
               "all have the data again", 90)


def test_replicas_that_cannot_lead_save_their_data_and_follow(nodes: Nodes):
    group = Group(nodes, down_ms=60000, lines=PATIENT, **NO_LEASES, **{"replica-priority": 0})
    fill(nodes, group, "key")
    wait_watched(*group.data)
    primary, *replicas = group.data
    primary.kill()
    primary.start()
    wait_until(lambda: primary.call("SET", "new", 1), "it has asked its members")
    assert "holds newer data" not in primary.log(), "nobody could take its place"
    for replica in replicas:
        wait_saved(replica, "key99")
        assert "keeps its data" in replica.log()
    wait_until(lambda: all(node.call("KEYS", "*") == [b"new"] for node in replicas), "they follow")


def test_a_person_can_insist_on_a_primary_that_has_stepped_down(nodes: Nodes):
    group = Group(nodes, down_ms=60000, lines=PATIENT, **NO_LEASES)
    fill(nodes, group, "key")
    for sentinel in group.sentinels[1:]:  # the last one is no majority
        sentinel.kill()
    wait_watched(*group.data)
    primary = group.data[0]
    primary.kill()
    primary.launch()
    wait_until(lambda: primary.error_of("PING").startswith("STALE"), "it steps down")
    assert primary.error_of("SET", "k", 1).startswith("LOADING")
    assert primary.call("REPLICAOF", "NO", "ONE") == "OK"
    assert primary.call("SET", "k", 1) == "OK"
    wait_until(lambda: [node.call("KEYS", "*") for node in group.data] == [[b"k"]] * 3,
               "the replicas copy it")


def test_a_replica_without_sentinels_copies_an_empty_primary_as_in_redis(nodes: Nodes):
    primary, replica = nodes.banyan(save=""), nodes.banyan(save="")
    primary.call("SET", "k", 1)
    replica.follow(primary)
    primary.kill()
    primary.start()
    wait_until(lambda: replica.call("DBSIZE") == 0, "the replica is empty")
    assert replica.info("replication")["dropped_writes"] == "1"
    assert "keeps its data" not in replica.log()


def restart_as_banyan(node: Node) -> None:
    wait_until(lambda: node.info("persistence")["aof_rewrite_in_progress"] == "0"
               and node.info("persistence")["aof_rewrite_scheduled"] == "0", "its file is there")
    node.stop()
    node.program = str(server_path())
    node.start()


def test_servers_that_start_from_append_only_files_of_redis_stay_in_their_group(nodes: Nodes):
    """Such a file has no history, so neither side can know that the other has less."""
    settings = {"appendonly": "yes", "save": "", "repl_diskless_sync_delay": 0}
    for first in nodes.redis, nodes.banyan:
        primary = first(**settings)
        primary.call("SET", "k", 1)
        replica = nodes.redis(replicaof=["127.0.0.1", str(primary.port)], **settings)
        replica.wait_link_up()
        for node in (replica, primary):
            restart_as_banyan(node)
            wait_until(lambda: replica.call("PUBLISH", "__sentinel__:hello", "watched") == 0
                       and replica.info("replication")["master_link_status"] == "up", "it follows")
        assert "keeps its data" not in replica.log() and "holds newer" not in primary.log()
        assert replica.call("GET", "k") == b"1"


def test_a_replica_that_missed_the_promotion_of_a_redis_copies_it(nodes: Nodes):
    primary, heir = nodes.banyan(), nodes.redis(repl_backlog_size=16384, repl_diskless_sync_delay=0)
    replica = nodes.banyan(primary_lease=1000)  # it expects Sentinels
    for node in (heir, replica):
        node.follow(primary)
    primary.call("SET", "before", 1)
    nodes.wait_in_step(primary, heir, replica)
    replica.call("SAVE")
    replica.kill()
    heir.call("REPLICAOF", "NO", "ONE")
    for _ in range(10):  # more than the backlog holds
        heir.call("SET", "after", "x" * 100_000)
    replica.start("--replicaof", "127.0.0.1", str(heir.port))
    replica.wait_link_up(within_s=15)
    assert replica.call("DBSIZE") == 2 and heir.info("stats")["sync_full"] == "1"


def test_a_replica_that_has_never_had_data_does_not_replace_the_last_copy(nodes: Nodes):
    group = Group(nodes, appendonly="yes")
    fill(nodes, group, "key")
    for node in reversed(group.data):
        node.kill()
    shutil.rmtree(group.data[1].folder / "appendonlydir")
    group.data[1].start()
    wait_until(lambda: any("abort-no-good-slave" in each.log() for each in group.sentinels),
               "a failover finds no replica", SWITCH)
    wait_until(lambda: int(group.info(1)["master_link_down_since_seconds"]) > 1, "time passes")
    assert group.sentinels[0].error_of("SENTINEL", "FAILOVER", "g").startswith(
        ("NOGOODSLAVE", "INPROG"))
    group.data[0].start()
    group.data[2].start()
    group.wait_whole()
    wait_until(lambda: all(node.call("GET", "key99") == b"99" for node in group.data),
               "all have it")


def test_a_stranger_at_the_primarys_address_is_neither_copied_nor_wiped(nodes: Nodes):
    group = Group(nodes, down_ms=60000, lines=PATIENT, **NO_LEASES)
    fill(nodes, group, "key")
    wait_watched(*group.data)
    other = nodes.banyan()
    other.call("SET", "theirs", 1)
    other.call("SAVE")
    stranger = Node(server_path(), nodes.folder / "stranger", {}, group.data[0].port)
    nodes.nodes.append(stranger)
    shutil.copy(other.folder / "dump.rdb", stranger.folder)
    group.data[0].kill()
    stranger.start()
    chosen, _ = wait_promotion(group, 1, 2)
    wait_until(lambda: all("+switch-master" in each.log() for each in group.sentinels),
               "the failover is over", SWITCH)
    wait_watched(*group.data[1:])
    assert [node.call("GET", "key99") for node in group.data[1:]] == [b"99"] * 2
    assert stranger.call("ROLE")[0] == b"master"
    assert stranger.call("KEYS", "*") == [b"theirs"]
    stranger.kill()
    group.data[0].launch()
    assert group.wait_whole() == chosen


def test_a_machine_that_vanishes_is_replaced_before_the_default_timeout(nodes: Nodes):
    network = Network(3)
    group = Group(nodes, network.machines, down_ms=0)
    beside = Beside(group)
    wait_until(lambda: len(beside.acknowledged) > 100, "it writes")
    began = time.monotonic()
    network.cut_off(network.machines[0])
    chosen, promoted = wait_promotion(group, 1, 2)
    wait_until(lambda: group.call(chosen, "SET", "k", "new") == "OK", "the new one takes writes")
    assert promoted - began < 25, "the Sentinels waited for down-after-milliseconds"
    beside.stop()
    assert beside.last() < promoted, "both took writes"


def test_sigterm_hands_the_role_over_and_loses_no_write(nodes: Nodes):
    group = Group(nodes, down_ms=60000, lines=PATIENT)
    wait_until(lambda: all(each.log().count("+sentinel ") == 2 for each in group.sentinels) and
               all("state=online" in group.info(0).get(f"slave{at}", "") for at in (0, 1)),
               "the group is complete")
    beside = Beside(group)
    wait_until(lambda: len(beside.acknowledged) > 100, "it writes")
    group.data[0].call("CLIENT", "KILL", "TYPE", "pubsub")  # they miss the first announcement
    assert group.data[0].stop() == 0
    beside.stop()
    assert "No replica has taken over" not in group.data[0].log()
    chosen, _ = wait_promotion(group, 1, 2)
    assert int(group.call(chosen, "GET", "beside")) >= len(beside.acknowledged)
    wait_until(lambda: {group.named(at) for at in range(3)} == {group.addresses[chosen]},
               "all Sentinels name the successor")


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 120
