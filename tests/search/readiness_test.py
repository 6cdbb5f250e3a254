"""Failovers and the proxy pass over a replica that is still building its indexes."""
from lib.cluster import make_cluster, my_id, wait_ok
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy
from lib.search import CREATE, fill, item, wait_built
from lib.wait import wait_until

COUNT = ("FT.SEARCH", "items", "*", "LIMIT", 0, 0)
SETTINGS = {"enable_debug_command": "yes", "repl_diskless_sync_delay": 0}
ITEMS = 4000  # more than a server indexes before it replies


def hold_build(replica: Node, primary: Node) -> None:
    replica.call("DEBUG", "SET-ACTIVE-INDEXING", 0)
    primary.call(*CREATE)
    wait_until(lambda: "INDEXING" in replica.info("server").get("reads_refusal", ""),
               "the replica cannot search")
    wait_built(primary)


def role_of(node: Node) -> bytes:
    return node.call("ROLE")[0]


def test_failover_waits_for_the_index_of_its_target(nodes: Nodes):
    primary, replica = nodes.banyan(**SETTINGS), nodes.banyan(**SETTINGS)
    fill(primary, ITEMS)
    replica.follow(primary)
    hold_build(replica, primary)
    primary.call(*item(ITEMS))
    wait_until(lambda: f"offset={primary.offset()}," in primary.info("replication")["slave0"],
               "the replica has acknowledged a later write")
    primary.call("FAILOVER", "TIMEOUT", 300)
    wait_until(lambda: "still building its search indexes" in primary.log(), "it gives up")
    primary.call("FAILOVER")
    assert primary.call("SET", "writers", "go on") == "OK" and role_of(primary) == b"master"
    replica.call("DEBUG", "SET-ACTIVE-INDEXING", 1)
    wait_until(lambda: role_of(replica) == b"master", "the replica leads", 60)
    assert replica.info("search")["search_indexes_unready"] == "0"


def test_a_cluster_promotes_the_replica_that_can_search(nodes: Nodes):
    shards, (ready,) = make_cluster(nodes, 3, 1, **SETTINGS)
    building = nodes.banyan(cluster_enabled="yes", cluster_node_timeout=1000, replica_priority=1,
                            cluster_allow_replica_migration="no", **SETTINGS)
    ready.call("CONFIG", "SET", "cluster-allow-replica-migration", "no")
    building.call("CLUSTER", "MEET", shards[0].host, shards[0].port)
    wait_until(lambda: all(my_id(building) in str(node.call("CLUSTER", "NODES")) and
                           my_id(node) in str(building.call("CLUSTER", "NODES"))
                           for node in (*shards, ready)), "all know the new node", 30)
    building.call("CLUSTER", "REPLICATE", my_id(shards[0]))
    building.wait_link_up()
    fill(start_proxy(nodes, "redis+cluster://" + shards[0].address), 3 * ITEMS)
    hold_build(building, shards[0])
    wait_until(lambda: ready.info("server")["serves_reads"] == "1" and ready.call("FT._CATALOG") ==
               shards[0].call("FT._CATALOG"), "the other replica can search", 60)
    assert building.error_of("CLUSTER", "FAILOVER").startswith("INDEXING")
    shards[0].call("CONFIG", "SET", "repl-ping-replica-period", 3600)
    nodes.wait_in_step(shards[0], ready, building)
    shards[0].kill()
    wait_until(lambda: b"master" in (role_of(ready), role_of(building)), "a replica leads", 60)
    assert role_of(ready) == b"master"
    wait_ok([*shards[1:], ready])


def test_the_proxy_reads_from_a_replica_only_when_it_can_search(nodes: Nodes):
    def searches(node: Node) -> bool:
        return "cmdstat_ft.search" in node.info("commandstats")

    primary, replica = nodes.banyan(**SETTINGS), nodes.banyan(**SETTINGS)
    primary.call(*CREATE)
    fill(primary, ITEMS)
    replica.call("DEBUG", "SET-ACTIVE-INDEXING", 0)
    replica.follow(primary)
    proxy = start_proxy(nodes, f"redis://{primary.address},{replica.address}",
                        "--reads", "prefer-replica")

    def has_asked_often() -> bool:
        assert proxy.call(*COUNT) == [ITEMS]
        stats = replica.info("commandstats").get("cmdstat_role", "calls=0,")
        return int(stats.split(",")[0].removeprefix("calls=")) >= 4

    wait_until(has_asked_often, "the proxy has looked at the replica", 30)
    assert not searches(replica) and replica.call("ROLE")[3] == b"sync"
    replica.call("DEBUG", "SET-ACTIVE-INDEXING", 1)
    wait_until(lambda: proxy.call(*COUNT) == [ITEMS] and searches(replica), "it is used", 60)


def test_the_proxy_repeats_a_search_that_a_replica_cannot_answer(nodes: Nodes):
    primary = nodes.banyan(**SETTINGS)
    replica = nodes.banyan(search_timeout=1, **SETTINGS)
    fill(primary, 5 * ITEMS)
    replica.follow(primary)
    proxy = start_proxy(nodes, f"redis://{primary.address},{replica.address}",
                        "--reads", "prefer-replica")
    wait_until(lambda: proxy.call("GET", "a") is None and
               "cmdstat_get" in replica.info("commandstats"), "the replica is used", 30)
    hold_build(replica, primary)
    wait_until(lambda: proxy.call(*COUNT) == [5 * ITEMS] and
               replica.info("search")["search_total_queries_failed"] != "0",
               "the replica has refused", 30)


def test_all_workers_build_an_index_while_clients_write(nodes: Nodes):
    node = nodes.banyan(threads=4, **SETTINGS)
    fill(node, 3 * ITEMS)
    node.call(*CREATE)
    with node.client() as client:
        for first in range(0, 3 * ITEMS, 200):
            client.pipeline([("DEL", f"item:{number}") if number % 3 == 0 else
                             ("HSET", f"item:{number}", "text", "changed")
                             for number in range(first, first + 100)])
    wait_built(node)
    deleted = sum(number % 200 < 100 and number % 3 == 0 for number in range(3 * ITEMS))
    totals = [node.call("FT.SEARCH", "items", query, "LIMIT", 0, 0)[0]
              for query in ("@number:[0 inf]", "common", "changed")]
    assert totals == [3 * ITEMS - deleted, 3 * ITEMS // 2, 3 * ITEMS // 2 - deleted]
