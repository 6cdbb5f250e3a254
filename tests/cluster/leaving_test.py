"""A replica that leaves its shard is empty, also after a restart."""
from lib.aof import wait_rewritten
from lib.cluster import make_cluster
from lib.nodes import Nodes
from lib.wait import wait_until


def test_a_replica_that_has_left_stays_empty_after_a_crash(nodes: Nodes):
    (primary,), replicas = make_cluster(nodes, 1, 2, appendonly="yes", threads=2)
    primary.call("FT.CREATE", "index", "SCHEMA", "title", "TEXT")
    primary.call("HSET", "key", "title", "old")
    for replica, order in zip(replicas, [("RESET", "SOFT"), ("REPLICATE", "NO", "ONE")]):
        nodes.wait_in_step(primary, replica)
        wait_rewritten(replica)
        replica.call("CLUSTER", *order)
        replica.kill()
        replica.start()
        assert replica.call("DBSIZE") == 0 and replica.call("ROLE")[0] == b"master", order
        assert replica.info("search")["search_number_of_indexes"] == "0"
    assert primary.call("DBSIZE") == 1


def test_a_replica_that_has_left_replaces_its_snapshot(nodes: Nodes):
    (primary,), (replica,) = make_cluster(nodes, 1, 1, save="3600 1")
    primary.call("SET", "key", "old")
    nodes.wait_in_step(primary, replica)
    snapshot = replica.folder / "dump.rdb"
    wait_until(lambda: snapshot.exists() and
               replica.info("persistence")["rdb_bgsave_in_progress"] == "0", "the copy is saved")
    replica.call("SAVE")
    old = snapshot.read_bytes()
    replica.call("CLUSTER", "RESET")
    wait_until(lambda: snapshot.read_bytes() != old, "the snapshot is replaced")
    replica.kill()
    replica.start()
    assert replica.call("DBSIZE") == 0
