"""primary-max-lag: writes stop while the replicas lag, and a failover keeps within the bound."""
import subprocess

from lib import prometheus
from lib.cluster import make_cluster, my_id, slot_of, table
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.wait import wait_until
from sentinel.lease_test import SWITCH, Group

REFUSAL = "NOREPLICAS Not enough good replicas to write: none is within primary-max-lag."
SETTINGS = {"primary_max_lag": 1000, "repl_diskless_sync_delay": 0}


def state(node: Node) -> str | None:
    return node.info("replication").get("primary_max_lag_state")


def is_taken(node: Node, *words) -> bool:
    return "NOREPLICAS" not in node.error_of(*words)


def wait_writable(node: Node, key: str = "k") -> None:
    wait_until(lambda: is_taken(node, "SET", key, "v"), "the primary takes writes", 30)


def wait_refusing(node: Node, cause: str = "") -> None:
    wait_until(lambda: node.error_of("INCR", "n").startswith(REFUSAL + cause),
               "writes are refused", 30)


def doctor_of(node: Node) -> str:
    return subprocess.run([server_path().with_name("banyan"), "doctor", node.address],
                          capture_output=True, text=True, timeout=60).stdout


def test_only_a_bound_that_can_be_kept_is_accepted(nodes: Nodes):
    node = nodes.banyan()
    for value in (1, 499, 600_001, -1, "1s"):
        assert "must be 0, or between 500 and" in node.error_of(
            "CONFIG", "SET", "primary-max-lag", value)
    assert state(node) is None
    node.call("CONFIG", "SET", "primary-max-lag", 500)
    assert node.error_of("SET", "k", "v") == REFUSAL
    node.call("CONFIG", "SET", "primary-max-lag", 0)
    assert node.call("SET", "k", "v") == "OK"


def test_every_way_to_write_is_refused_while_the_replica_lags_and_reads_go_on(nodes: Nodes):
    page = free_port()
    primary, replica = nodes.banyan(threads=4, metrics_port=page, **SETTINGS), nodes.banyan()
    link = nodes.cutter(primary)
    replica.follow(link)
    wait_writable(primary)
    link.stall("down")
    wait_refusing(primary)
    count = primary.call("GET", "n")
    assert REFUSAL in primary.error_of("EVAL", "return redis.call('INCR', KEYS[1])", 1, "n")
    assert REFUSAL in primary.error_of("EVAL", "#!lua\nreturn 1", 0)
    assert primary.call("EVAL", "return redis.call('GET', KEYS[1])", 1, "k") == b"v"
    assert primary.call("PUBLISH", "news", "rain") == 0
    block = primary.client()
    replies = block.pipeline([("MULTI",), ("INCR", "n"), ("EXEC",)])
    assert REFUSAL in str(replies[1]) and "EXECABORT" in str(replies[2]), replies
    assert primary.call("GET", "n") == count
    wait_until(lambda: prometheus.metrics(page)["banyan_max_lag_refused_seconds_total"].one() > 0,
               "the refusal is counted")
    doctor = subprocess.run([server_path().with_name("banyan"), "doctor", primary.address],
                            capture_output=True, text=True, timeout=60)
    assert doctor.returncode == 1 and "CONFIG SET primary-max-lag 0" in doctor.stdout, doctor.stdout
    link.resume()
    wait_writable(primary)
    wait_until(lambda: replica.call("GET", "n") == count, "the replica has every write")


def test_a_writer_waits_for_a_replica_that_comes_soon(nodes: Nodes):
    primary = nodes.banyan(threads=2, primary_max_lag=600_000, repl_diskless_sync_delay=0)
    writer, script, block = primary.client(), primary.client(), primary.client()
    writer.send("INCR", "n")
    script.send("EVAL", "return redis.call('INCR', KEYS[1])", 1, "n")
    assert block.pipeline([("MULTI",), ("INCR", "n")]) == ["OK", "QUEUED"]
    block.send("EXEC")
    wait_until(lambda: primary.info("clients")["blocked_clients"] == "3", "all three wait")
    assert state(primary) == "delaying" and primary.call("GET", "n") is None
    nodes.redis().follow(primary)
    assert sorted([writer.answer(), script.answer(), *block.answer()]) == [1, 2, 3]


def test_a_replica_that_is_never_promoted_does_not_count(nodes: Nodes):
    primary, replica = nodes.banyan(**SETTINGS), nodes.banyan(replica_priority=0)
    replica.follow(primary)
    with primary.client() as client:
        wait_until(lambda: client.call("WAIT", 1, 100) == 1, "the replica has acknowledged")
    assert primary.error_of("SET", "k", "v") == REFUSAL
    replica.call("CONFIG", "SET", "replica-priority", 100)
    wait_writable(primary)


def check_stuck_connection_is_replaced(nodes: Nodes, direction: str) -> None:
    primary = nodes.banyan(primary_max_lag=6000, repl_diskless_sync_delay=0)
    replica, link = nodes.banyan(), nodes.cutter(primary)
    replica.follow(link)
    wait_writable(primary)
    nodes.wait_in_step(primary, replica)
    link.stall(direction)
    primary.call("SET", "late", "x" * 1000)
    wait_until(lambda: "has confirmed no writes" in primary.log(), "it is noticed", 30)
    link.resume()
    wait_until(lambda: replica.call("EXISTS", "late"), "the write arrives", 30)
    wait_until(lambda: primary.info("stats")["sync_partial_ok"] == "1", "the replica resumes", 30)
    assert primary.info("stats")["sync_full"] == "1"


def test_a_connection_that_is_stuck_in_one_direction_is_replaced(nodes: Nodes):
    check_stuck_connection_is_replaced(nodes, "down")


def test_a_connection_that_is_stuck_in_both_directions_is_replaced(nodes: Nodes):
    check_stuck_connection_is_replaced(nodes, "both")


def test_writers_that_wait_learn_of_a_new_role(nodes: Nodes):
    primary, other = nodes.banyan(primary_max_lag=600_000), nodes.banyan()
    writer = primary.client()
    writer.send("SET", "k", "v")
    wait_until(lambda: primary.info("clients")["blocked_clients"] == "1", "it waits")
    primary.follow(other)
    assert "READONLY" in str(writer.read().plain())
    assert state(primary) is None


def leave_behind(primary: Node, slow: Node, key: str) -> None:
    """Freezes a replica, which will find no link when it resumes, and writes a key without it."""
    slow.pause()
    for each in primary.call("CLIENT", "LIST", "TYPE", "replica").decode().splitlines():
        primary.call("CLIENT", "KILL", "ID", each.split()[0].removeprefix("id="))
    wait_writable(primary, key)


def floor_of(text: bytes) -> int:
    return int(text.partition(b"@")[2] or 0)


def wait_for_floor_of_sentinels(group: Group) -> None:
    written = group.data[0].offset()

    def knows_floor(sentinel: Node) -> bool:
        flat = sentinel.call("SENTINEL", "MASTER", "g")
        return floor_of(dict(zip(flat[::2], flat[1::2])).get(b"lag-floor", b"")) >= written
    wait_until(lambda: all(map(knows_floor, group.sentinels)), "the write is below the floor", 30)


def test_a_primary_that_restarts_below_the_floor_waits_for_the_absent_replica(nodes: Nodes):
    group = Group(nodes, **{"primary-max-lag": 1000, "primary-lease": 0})
    primary, best, slow = group.data
    for sentinel in group.sentinels:
        sentinel.call("SENTINEL", "SET", "g", "down-after-milliseconds", 60_000)
    leave_behind(primary, slow, "saved")
    primary.call("SAVE")
    wait_writable(primary, "unsaved")
    wait_for_floor_of_sentinels(group)
    best.pause()
    primary.kill()
    primary.start()
    slow.resume()
    wait_until(lambda: "It accepts no writes until" in primary.log(), "it gives its reason", SWITCH)
    wait_until(lambda: slow.error_of("EXISTS", "saved").startswith("no ")
               and slow.call("EXISTS", "saved") == 1, "the slow replica follows it", SWITCH)
    wait_refusing(primary)
    best.resume()
    wait_until(lambda: group.named(0) == group.addresses[1], "the best one is promoted", SWITCH)
    assert best.call("GET", "unsaved") == b"v"


test_a_primary_that_restarts_below_the_floor_waits_for_the_absent_replica.limit_s = 120


def lose_replica_and_restart(group: Group, *also: Node) -> None:
    """The primary returns with an older snapshot, and one of its replicas does not return."""
    primary, lost, _ = group.data
    for sentinel in group.sentinels:
        sentinel.call("SENTINEL", "SET", "g", "down-after-milliseconds", 60_000)
    wait_until(lambda: any(str(lost.port) in each.read_text(errors="replace")
                           for each in primary.folder.glob("*members*")), "it knows its members")
    primary.call("SAVE")
    wait_writable(primary, "unsaved")
    wait_for_floor_of_sentinels(group)
    for node in (*group.data, *also):
        node.kill()
    for sentinel in also:
        sentinel.start("--sentinel")
    primary.start()
    group.data[2].start()


def test_a_primary_that_waits_for_a_lost_replica_names_it_and_a_remedy_that_works(nodes: Nodes):
    group = Group(nodes, **{"primary-max-lag": 1000, "repl-diskless-sync-delay": 0})
    primary, lost, _ = group.data
    lose_replica_and_restart(group)
    wait_until(lambda: primary.info("replication").get("primary_waits_for_members") == lost.address,
               "INFO names the replica", SWITCH)
    wait_refusing(primary, " This primary has lost more writes in its restart")
    wait = f"It accepts no writes until {lost.address} has connected"
    assert wait in primary.error_of("SET", "k", "v") and wait in primary.log()
    said = " ".join(doctor_of(group.sentinels[0]).split())
    assert wait in said and f"-p {primary.port} REPLICAOF NO ONE" in said, said
    primary.call("REPLICAOF", "NO", "ONE")
    wait_writable(primary)
    assert "primary_waits_for_members" not in primary.info("replication")


def test_a_primary_that_restarts_with_its_sentinels_waits_for_an_absent_replica(nodes: Nodes):
    group = Group(nodes, **{"primary-max-lag": 1000, "repl-diskless-sync-delay": 0})
    primary, absent, _ = group.data
    lose_replica_and_restart(group, *group.sentinels)
    wait_refusing(primary, " This primary may have lost more writes")
    absent.start()
    wait_writable(primary)


def test_a_sentinel_that_has_restarted_does_not_vouch_for_an_old_floor(nodes: Nodes):
    group = Group(nodes, down_ms=3000, **{"primary-max-lag": 1000, "primary-lease": 0})
    primary, best, slow = group.data
    gone, restarted, outdated = group.sentinels
    wait_for_floor_of_sentinels(group)
    outdated.call("SENTINEL", "SET", "g", "rename-command", "LEASE", "ECHO")  # it hears no floors
    leave_behind(primary, slow, "old")
    written = primary.offset()
    wait_until(lambda: floor_of(primary.call("LEASE", "FLOOR")) >= written, "the floor rises", 30)
    best.pause()
    for node in (gone, restarted, primary):
        node.kill()
    restarted.start("--sentinel")
    slow.resume()
    wait_until(lambda: f"{best.address} may have more writes" in restarted.log() + outdated.log(),
               "a Sentinel gives its reason", SWITCH)
    assert slow.call("ROLE")[0] == b"slave"
    best.resume()
    wait_until(lambda: group.named(1) == group.addresses[1], "the best one is promoted", SWITCH)
    assert best.call("GET", "old") == b"v"


for each_test in (test_a_primary_that_waits_for_a_lost_replica_names_it_and_a_remedy_that_works,
                  test_a_primary_that_restarts_with_its_sentinels_waits_for_an_absent_replica,
                  test_a_sentinel_that_has_restarted_does_not_vouch_for_an_old_floor):
    each_test.limit_s = 120


def test_sentinels_promote_a_replica_outside_the_bound_only_when_forced(nodes: Nodes):
    group = Group(nodes, **{"primary-max-lag": 1000, "primary-lease": 0})
    primary, best, slow = group.data
    leave_behind(primary, slow, "old")
    wait_for_floor_of_sentinels(group)
    best.pause()
    primary.kill()
    slow.resume()
    wait_until(lambda: any("lacks more writes than primary-max-lag" in each.log()
                           for each in group.sentinels), "a Sentinel gives its reason", SWITCH)
    assert slow.call("ROLE")[0] == b"slave" and slow.call("GET", "old") is None
    sentinel = group.sentinels[0]
    wait_until(lambda: "NOGOODSLAVE" in sentinel.error_of("SENTINEL", "FAILOVER", "g"),
               "the plain command finds no replica", SWITCH)
    wait_until(lambda: sentinel.error_of("SENTINEL", "FAILOVER", "g", "FORCE").startswith("no "),
               "the forced failover begins", SWITCH)
    wait_until(lambda: group.named(0) == group.addresses[2], "it is promoted", SWITCH)


test_sentinels_promote_a_replica_outside_the_bound_only_when_forced.limit_s = 120


def test_a_cluster_waits_for_the_replica_that_is_within_the_bound(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 3, 4, primary_max_lag=1000,
                                       cluster_node_timeout=2000,
                                       cluster_allow_replica_migration="no")
    primary, best, slow = primaries[0], replicas[0], replicas[3]
    key = next(key for key in map(str, range(100)) if slot_of(key) < 5000)
    leave_behind(primary, slow, key)
    written, best_id = primary.offset(), my_id(best)
    wait_until(lambda: floor_of(primary.call("LEASE", "FLOOR")) >= written, "the floor rises", 30)
    # The voters have heard the primary again when they have heard of this change.
    primary.call("CONFIG", "SET", "cluster-announce-hostname", "later")
    wait_until(lambda: all(b"later" in each.call("CLUSTER", "NODES") for each in primaries),
               "the voters know the floor", 30)
    best.pause()
    primary.kill()
    slow.resume()
    wait_until(lambda: any("lacks more writes than primary-max-lag" in each.log()
                           for each in [slow, *primaries[1:]]), "a node gives its reason", SWITCH)
    assert slow.call("ROLE")[0] == b"slave"
    best.resume()
    wait_until(lambda: "master" in table(primaries[1])[best_id][1], "the other takes over", SWITCH)
    wait_until(lambda: best.error_of("EXISTS", key).startswith("no "), "it serves", SWITCH)
    assert best.call("GET", key) == b"v"


test_a_cluster_waits_for_the_replica_that_is_within_the_bound.limit_s = 120


def test_a_voter_that_has_restarted_votes_only_for_the_replica_with_the_most_data(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 3, 4, primary_max_lag=1000,
                                       cluster_node_timeout=2000, save="",
                                       cluster_allow_replica_migration="no")
    primary, voter, absent, other = primaries[0], primaries[1], replicas[0], replicas[3]
    replicas[1].kill()  # which would replace the voter
    voter.call("CLUSTER", "SAVECONFIG")
    absent.pause()
    primary.kill()
    voter.kill()
    voter.start()
    wait_until(lambda: "does not know which of them primary-max-lag protects" in voter.log(),
               "the voter gives its reason", SWITCH)
    assert other.call("ROLE")[0] == b"slave"
    absent.resume()
    wait_until(lambda: b"master" in (absent.call("ROLE")[0], other.call("ROLE")[0]),
               "one of them takes over", SWITCH)


def test_a_primary_of_a_cluster_that_waits_for_a_lost_replica_names_a_remedy(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 3, 3, primary_max_lag=1000, save="",
                                       cluster_node_timeout=2000)
    primary = primaries[0]
    key = next(key for key in map(str, range(100)) if slot_of(key) < 5000)
    wait_writable(primary, key)
    for node in (replicas[0], primary):
        node.kill()
    primary.start()
    wait_until(lambda: "set primary-max-lag to 0 on this node" in primary.log(),
               "it gives its reason", SWITCH)
    said = " ".join(doctor_of(primary).split())
    assert "waits for its replica" in said and "CONFIG SET primary-max-lag 0" in said, said
    primary.call("CONFIG", "SET", "primary-max-lag", 0)
    wait_until(lambda: primary.error_of("SET", key, "v").startswith("no "), "it serves", SWITCH)


test_a_voter_that_has_restarted_votes_only_for_the_replica_with_the_most_data.limit_s = 120
test_a_primary_of_a_cluster_that_waits_for_a_lost_replica_names_a_remedy.limit_s = 120
