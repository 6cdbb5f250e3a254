"""Search in a cluster, and through banyan-proxy in each topology."""
from cluster.slot_migration_test import move, wait_over
from dashboard.dashboard_operations_test import carry_out, wait_job
from dashboard.sharded_test import NO_DELAY, start_groups
from lib.cluster import ClusterClient, make_cluster, my_id, slot_of, table, wait_ok
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.search import ALL, CREATE, Searching, fill, found, index_info, item
from lib.wait import wait_until

COUNT = 300
PATIENT = {"cluster_node_timeout": 10_000}
QUERIES = (
    ("FT.SEARCH", "items", "@kind:{k1} common", "SORTBY", "number", "DESC", "LIMIT", 5, 4),
    ("FT.AGGREGATE", "items", "*", "GROUPBY", 1, "@kind", "REDUCE", "AVG", 1, "@number",
     "SORTBY", 1, "@kind"),
    ("FT._LIST",))


def cluster_with_items(nodes: Nodes, primaries: int, replicas: int, **settings) -> list[Node]:
    members = sum(make_cluster(nodes, primaries, replicas, **settings), [])
    members[-1 - replicas].call(*CREATE)
    client = ClusterClient(*members)
    for number in range(COUNT):
        client.call(*item(number))
    return members


def check_like_one_server(nodes: Nodes, *doors: Node) -> None:
    single = nodes.banyan()
    single.call(*CREATE)
    fill(single, COUNT)
    for door in doors:
        assert found(door) == list(range(COUNT)) and int(index_info(door)["num_docs"]) == COUNT
        for words in QUERIES:
            assert door.call(*words) == single.call(*words), words
        cursor = door.call("FT.AGGREGATE", "items", "*", "WITHCURSOR", "COUNT", COUNT - 1)[1]
        assert door.call("FT.CURSOR", "READ", "items", cursor)[1] == 0


def test_any_node_and_the_proxy_answer_for_the_whole_cluster(nodes: Nodes):
    members = cluster_with_items(nodes, 3, 1, threads=2, **PATIENT)
    proxy = start_proxy(nodes, f"redis+cluster://{members[0].address}")
    check_like_one_server(nodes, *members, proxy)
    assert "cannot be part of" in members[0].error_of("EVAL", "return redis.call('FT._LIST')", 0)
    proxy.call("FT.DROPINDEX", "items", "DD")
    assert [node.call("DBSIZE") for node in members[:3]] == [0, 0, 0]
    assert members[1].call("FT._LIST") == []


def test_a_node_that_cannot_log_in_to_the_others_names_its_masterauth(nodes: Nodes):
    first, second = cluster_with_items(nodes, 2, 0, **PATIENT)
    first.call("CONFIG", "SET", "masterauth", "wrong")
    with second.client() as admin:
        admin.call("CONFIG", "SET", "requirepass", "right")
        admin.call("CLIENT", "KILL", "TYPE", "normal")
        for words in (*QUERIES[:2], ("FT.INFO", "items")):
            assert "masterauth of this node are not accepted" in first.error_of(*words), words
        first.call("CONFIG", "SET", "masterauth", "right")
        assert found(first) == list(range(COUNT))
        admin.call("CONFIG", "SET", "requirepass", "")


def test_slots_answer_once_while_they_move_to_a_new_node(nodes: Nodes):
    first, second = cluster_with_items(nodes, 2, 0, cluster_allow_replica_migration="no", **PATIENT)
    new = nodes.banyan(cluster_enabled="yes", **PATIENT)
    new.call("CLUSTER", "MEET", "127.0.0.1", first.port)
    wait_until(lambda: all(my_id(new) in table(node) for node in (first, second)), "it is known")
    wait_ok([first, second, new])
    with Searching(COUNT, first, second):
        for source, target in ((first, new), (new, first), (first, second)):
            move(source, target, 0, 4000)
            wait_over(source)
            wait_until(lambda: len({str(node.call("CLUSTER", "SLOTS"))
                                    for node in (first, second, new)}) == 1, "all agree")
    assert found(new) == list(range(COUNT))


def test_a_flush_through_the_proxy_does_not_miss_a_new_shard_in_silence(nodes: Nodes):
    first, second = cluster_with_items(nodes, 2, 0, cluster_allow_replica_migration="no", **PATIENT)
    proxy = start_proxy(nodes, f"redis+cluster://{first.address}")
    assert proxy.call("DBSIZE") == COUNT
    new = nodes.banyan(cluster_enabled="yes", **PATIENT)
    new.call("CLUSTER", "MEET", "127.0.0.1", first.port)
    wait_until(lambda: all(my_id(new) in table(node) for node in (first, second)), "it is known")
    wait_ok([first, second, new])
    move(first, new, 0, 4000)
    wait_over(first)
    wait_until(lambda: b"cluster_size:3" in second.call("CLUSTER", "INFO"), "all agree")
    with proxy.client() as client:
        wait_until(lambda: not isinstance(client.pipeline([("FLUSHALL",)])[0], Exception),
                   "it ends")
    assert [node.call("DBSIZE") for node in (first, second, new)] == [0, 0, 0]


def test_a_slot_that_moves_key_by_key_is_complete_or_an_error(nodes: Nodes):
    source, target = cluster_with_items(nodes, 2, 0, **PATIENT)
    key = next(key for number in range(COUNT) if slot_of(key := f"item:{number}") < 8192)
    slot = slot_of(key)
    with Searching(COUNT, source, target):
        target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(source))
        source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(target))
        source.call("MIGRATE", "127.0.0.1", target.port, "", 0, 5000, "KEYS",
                    *source.call("CLUSTER", "GETKEYSINSLOT", slot, 100))
        assert source.error_of(*ALL, "TIMEOUT", 100).startswith("TRYAGAIN")
        for node in (target, source):
            node.call("CLUSTER", "SETSLOT", slot, "NODE", my_id(target))


def test_answers_are_complete_through_a_failover(nodes: Nodes):
    members = cluster_with_items(nodes, 3, 3)
    for primary, replica in zip(members[:3], members[3:]):
        nodes.wait_in_step(primary, replica)
    with Searching(COUNT, members[1], members[3]):
        members[0].kill()
        wait_until(lambda: members[3].call("ROLE")[0] == b"master", "the replica takes over", 40)


def test_the_proxy_asks_each_server_of_a_ring(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(3)]
    proxy = start_proxy(nodes, *map(url_of, servers), "--ring", "rendezvous")
    proxy.call(*CREATE)
    fill(proxy, COUNT)
    assert all(0 < len(found(server)) < COUNT for server in servers)
    check_like_one_server(nodes, proxy)
    servers[1].kill()
    assert servers[1].address in proxy.error_of(*ALL, "TIMEOUT", 300)


def test_slots_answer_once_while_they_move_between_groups(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.banyan(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    proxy.call(*CREATE)
    fill(proxy, COUNT)
    with Searching(COUNT, proxy):
        for target in (second, first):
            wait_job(page, carry_out(page, "/api/slots/move", slots="256-511", to=target.address))
    check_like_one_server(nodes, proxy)


test_slots_answer_once_while_they_move_between_groups.limit_s = 120
