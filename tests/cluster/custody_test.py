"""A source gives up its keys only when the target's shard holds them safely."""
from cluster.slot_migration_test import move, moves, wait_over
from lib.cluster import make_cluster, my_id, slot_of, table
from lib.nodes import Node, Nodes
from lib.resp import ReplyError
from lib.switches import start_sentinel
from lib.wait import wait_until

KEY, SLOT = "{b}old", slot_of("b")
PATIENT = {"cluster_node_timeout": 60_000, "cluster_ping_interval": 300}


def start_shards(nodes: Nodes, **settings) -> tuple[Node, Node, Node, Node]:
    """Returns the owner of KEY, a target, its successor, and its replica that never leads."""
    (source, target), (_, successor) = make_cluster(nodes, 2, 2, **PATIENT, **settings)
    reader = nodes.banyan(cluster_enabled="yes", cluster_replica_no_failover="yes", **PATIENT)
    reader.call("CLUSTER", "MEET", target.host, target.port)
    wait_until(lambda: reader.call("CLUSTER", "REPLICATE", my_id(target)), "it knows the target")
    reader.wait_link_up()
    wait_until(lambda: "nofailover" in table(target)[my_id(reader)][1], "the target knows it")
    wait_until(lambda: source.call("SET", KEY, "value"), "the source takes writes")
    return source, target, successor, reader


def open_slot(source: Node, target: Node) -> None:
    target.call("CLUSTER", "SETSLOT", SLOT, "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", SLOT, "MIGRATING", my_id(target))


def migrate(target: Node, timeout_ms: int, *options: str) -> tuple:
    return ("MIGRATE", target.host, target.port, KEY, 0, timeout_ms, *options)


def test_migrate_keeps_a_key_until_a_successor_of_the_target_has_it(nodes: Nodes):
    source, target, successor, _ = start_shards(nodes)
    open_slot(source, target)
    successor.pause()
    assert "could be promoted has the data yet" in source.error_of(*migrate(target, 3000))
    assert source.call("GET", KEY) == b"value"
    successor.resume()
    assert source.call(*migrate(target, 20_000)) == "OK"
    assert successor.call("CLUSTER", "GETKEYSINSLOT", SLOT, 1) == [KEY.encode()]


def test_a_key_that_could_not_be_handed_over_stays_deleted(nodes: Nodes):
    for bound in (0, 1000):
        source, target, successor, reader = start_shards(nodes, primary_max_lag=bound)
        open_slot(source, target)
        wait_until(lambda: target.call("SET", "{a}own", 1), "the target takes writes")
        successor.pause()
        assert "Target instance replied" in source.error_of(*migrate(target, 6000))
        assert source.call("DEL", KEY) == 1
        assert target.call("CLUSTER", "COUNTKEYSINSLOT", SLOT) == 0
        nodes.wait_in_step(target, reader)
        assert reader.call("DBSIZE") == 1


def test_a_copy_that_somebody_has_changed_is_not_withdrawn(nodes: Nodes):
    target = nodes.banyan()
    with target.client() as mover:
        mover.call("SET", KEY, "copy")
        mover.call("BANYAN.CUSTODY", "WATCH", "KEYS", KEY)
        target.call("SET", KEY, "newer")
        assert "changed" in str(mover.pipeline([("BANYAN.CUSTODY", "WITHDRAW", "KEYS", KEY)])[0])
    assert target.call("GET", KEY) == b"newer"


def test_a_user_that_may_not_write_withdraws_nothing(nodes: Nodes):
    target = nodes.banyan()
    target.call("SET", KEY, "value")
    commands = [("BANYAN.CUSTODY", verb, "KEYS", KEY) for verb in ("WATCH", "WITHDRAW")]
    for rule, left in (("-@write", 1), ("-del", 0)):
        target.call("ACL", "SETUSER", "app", "on", "nopass", "~*", "+@all", rule)
        with target.client() as client:
            client.pipeline([("AUTH", "app", "any"), *commands])
        assert target.call("DBSIZE") == left, rule


def test_migrate_fails_if_its_source_is_replaced_meanwhile(nodes: Nodes):
    source, heir, target, successor = (nodes.banyan(repl_diskless_sync_delay=0) for _ in range(4))
    heir.follow(source)
    successor.follow(target)
    source.call("SET", KEY, "value")
    nodes.wait_in_step(source, heir)
    assert target.call("SET", "own", 1) == "OK"
    nodes.wait_in_step(target, successor)
    successor.pause()
    with source.client(timeout_s=40) as mover:
        mover.send(*migrate(target, 40_000))
        wait_until(lambda: target.call("EXISTS", KEY), "the copy has arrived")
        source.call("FAILOVER")
        wait_until(lambda: source.call("ROLE")[0] == b"slave", "the source is replaced")
        successor.resume()
        assert b"gave up its role" in mover.read_line()
    assert heir.call("GET", KEY) == b"value"


def test_a_group_with_sentinels_counts_a_replica_that_has_lost_its_link(nodes: Nodes):
    source, heir, target, successor = (nodes.banyan(repl_diskless_sync_delay=0) for _ in range(4))
    heir.follow(source)
    successor.follow(target)
    start_sentinel(nodes, target)
    wait_until(lambda: any("member" in path.read_text()
                           for path in target.folder.glob("members-*.conf")), "it is watched", 30)
    source.call("SET", KEY, "value")
    nodes.wait_in_step(source, heir)
    successor.kill()
    wait_until(lambda: target.info()["connected_slaves"] == "0", "the target notices that")
    assert "counts for 10 minutes" in source.error_of(*migrate(target, 3000))
    assert (source.call("DBSIZE"), target.call("DBSIZE")) == (1, 0)


def test_migrate_leaves_no_copy_on_a_target_whose_successor_is_down(nodes: Nodes):
    source, target, successor, _ = start_shards(nodes)
    open_slot(source, target)
    successor.kill()
    wait_until(lambda: target.info()["connected_slaves"] == "1", "the target notices that")
    assert "until CLUSTER FORGET removes it" in source.error_of(*migrate(target, 3000))
    assert (source.call("DBSIZE"), target.call("DBSIZE")) == (1, 0)


def test_migrate_works_for_a_user_that_may_not_ask_and_warns(nodes: Nodes):
    source, target, *_ = start_shards(nodes)
    target.call("ACL", "SETUSER", "mover", "on", ">secret", "~*", "+restore-asking")
    open_slot(source, target)
    assert source.call(*migrate(target, 20_000, "AUTH2", "mover", "secret")) == "OK"
    assert "+banyan.custody" in source.log()


def test_slots_stay_until_a_successor_of_the_target_has_their_keys(nodes: Nodes):
    source, target, successor, _ = start_shards(nodes)
    successor.pause()
    move(source, target, SLOT, SLOT)
    wait_until(lambda: "could be promoted" in moves(source)[0]["message"], "the move waits", 30)
    assert source.call("GET", KEY) == b"value"
    successor.resume()
    wait_over(source)
    assert target.call("GET", KEY) == b"value"


def test_a_move_takes_only_a_small_window_ahead_of_the_replicas(nodes: Nodes):
    for threads in (1, 4):
        source, target, successor, _ = start_shards(nodes, primary_max_lag=60_000, threads=threads)
        source.call("MSET", *(word for number in range(2000)
                              for word in (f"{{b}}{number}", f"{number} " * 500)))
        successor.pause()
        move(source, target, SLOT, SLOT)
        wait_until(lambda: target.call("DBSIZE") and target.info()["blocked_clients"] == "1",
                   "the target holds the move back", 30)
        assert target.call("SET", "{a}own", 1) == "OK" and target.call("DBSIZE") < 100
        successor.resume()
        wait_over(source)
        assert target.call("DBSIZE") == 2002


def test_keys_that_clients_keep_writing_move_one_by_one(nodes: Nodes):
    source, target, *_ = start_shards(nodes, primary_max_lag=5000)
    source.call("SET", KEY, 0)
    open_slot(source, target)
    with source.client() as writer, source.client() as mover:
        mover.send(*migrate(target, 20_000))
        writes = 0

        def has_moved() -> bool:
            nonlocal writes
            for _ in range(200):
                try:
                    writes = writer.call("INCR", KEY)
                except ReplyError:
                    return True
            return False
        wait_until(has_moved, "the key leaves", 30)
        assert mover.answer() == "OK"
    target.call("CLUSTER", "SETSLOT", SLOT, "NODE", my_id(target))
    assert target.call("GET", KEY) == b"%d" % writes
