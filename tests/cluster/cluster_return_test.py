"""Nodes that return without their data, or at other addresses."""
import os

from cluster.cluster_death_test import key_of
from cluster.slot_migration_test import move, moves, wait_over
from lib.cluster import ClusterClient, join, make_cluster, my_id, slot_of, table, wait_ok
from lib.dropped import wait_saved
from lib.nodes import Node, Nodes, server_path
from lib.wait import wait_until
from server.metrics_test import health, monitored

OPTIONS = {"cluster_enabled": "yes", "cluster_node_timeout": 2000, "repl_diskless_sync_delay": 0,
           "save": ""}


def leads(node: Node) -> bool:
    return node.call("ROLE")[0] == b"master"


def return_empty(nodes: Nodes, primary: Node, replica: Node) -> str:
    """The only primary of a cluster, which no election could replace while it is away."""
    join([primary], [replica])
    key = key_of(primary)
    primary.call("SET", key, "kept")
    nodes.wait_in_step(primary, replica)
    primary.kill()
    primary.launch()
    return key


def expect_takeover(old: Node, heir: Node, key: str) -> None:
    wait_until(lambda: leads(heir) and heir.call("GET", key) == b"kept", "the replica serves", 20)
    wait_until(lambda: not leads(old) and old.call("DBSIZE") == 1, "the old primary copies it", 20)


def test_a_primary_that_returns_empty_gives_its_slots_to_its_replica(nodes: Nodes):
    primary, replica = nodes.banyan(**OPTIONS), nodes.banyan(**OPTIONS)
    expect_takeover(primary, replica, return_empty(nodes, primary, replica))


def test_a_primary_that_returns_empty_gives_its_slots_to_a_replica_of_redis(nodes: Nodes):
    primary, replica = nodes.banyan(**OPTIONS), nodes.redis(**OPTIONS)
    expect_takeover(primary, replica, return_empty(nodes, primary, replica))


def return_during_load(nodes: Nodes, primary: Node, replica: Node) -> None:
    """Only the replica has saved the keys. It loads them for longer than any fixed wait."""
    join([primary], [replica])
    with primary.client() as client:
        for number in range(140):
            client.call("SET", number, os.urandom(2000))
    nodes.wait_in_step(primary, replica)
    replica.call("SAVE")
    for node in (replica, primary):
        node.kill()
    replica.launch("--key-load-delay", "100000", "--loading-process-events-interval-bytes", "1024")
    wait_until(lambda: replica.info("persistence")["loading"] == "1", "the replica loads")
    primary.start()
    wait_until(lambda: "is loading its files" in primary.info()["writes_refusal"], "INFO says why")
    assert "is loading its files" in primary.log()


def check_wait_for_load(nodes: Nodes, replica: Node) -> None:
    primary = nodes.banyan(**OPTIONS)
    return_during_load(nodes, primary, replica)
    wait_until(lambda: not primary.error_of("SET", "early", 1) or not leads(primary),
               "the wait ends", 60)
    assert not leads(primary), "the empty primary has taken a write"
    wait_until(lambda: primary.call("DBSIZE") == 140, "the old primary copies the keys", 30)


def test_a_restarted_primary_waits_for_a_loading_replica(nodes: Nodes):
    check_wait_for_load(nodes, nodes.banyan(**OPTIONS))


def test_a_restarted_primary_waits_for_a_loading_replica_of_redis(nodes: Nodes):
    # With another factor, Redis does not stand for election with data from its files.
    check_wait_for_load(nodes, nodes.redis(cluster_replica_validity_factor=0, **OPTIONS))


def test_a_restarted_primary_serves_when_its_loading_replica_dies(nodes: Nodes):
    (primary, port), replica = monitored(nodes, **OPTIONS), nodes.banyan(**OPTIONS)
    return_during_load(nodes, primary, replica)
    assert health(port) == (503, primary.info()["writes_refusal"])
    replica.kill()
    wait_ok([primary])


def test_a_primary_that_returns_empty_takes_no_slots_before_it_has_given_way(nodes: Nodes):
    (target, source, _), (heir,) = make_cluster(nodes, 3, 1, cluster_node_timeout=15_000)
    kept, moving = key_of(target), key_of(source)
    target.call("SET", kept, "kept")
    source.call("SET", moving, "moving")
    nodes.wait_in_step(target, heir)
    heir.pause()
    target.kill()
    target.start()
    move(source, target, slot_of(moving), slot_of(moving))
    wait_until(lambda: "does not serve its own slots" in moves(source)[0]["message"],
               "the source waits for the target")
    assert target.call("DBSIZE") == 0
    heir.resume()
    wait_until(lambda: leads(heir) and heir.call("GET", kept) == b"kept", "the replica serves", 20)
    client = ClusterClient(source)
    wait_until(lambda: client.call("GET", moving) == b"moving", "no key is lost")
    client.close()


def test_a_replica_that_must_not_take_over_saves_its_data_and_follows(nodes: Nodes):
    primary, replica = nodes.banyan(**OPTIONS), nodes.banyan(replica_priority=0, **OPTIONS)
    key = return_empty(nodes, primary, replica)
    wait_saved(replica, key)
    wait_until(lambda: primary.call("SET", "new", 1) == "OK", "the primary serves", 30)
    wait_until(lambda: replica.call("KEYS", "*") == [b"new"], "the replica follows", 30)


def check_return_of_former_primary(nodes: Nodes, hands_over: bool) -> None:
    old = nodes.banyan(appendonly="yes", appendfsync="always", **OPTIONS)
    heir = nodes.banyan(**OPTIONS)
    join([old], [heir])
    key = key_of(old)
    old.call("SET", key, "kept")
    nodes.wait_in_step(old, heir)
    if hands_over:
        old.stop()
    else:
        old.kill()
    heir.error_of("CLUSTER", "FAILOVER", "TAKEOVER")  # unless the slots were handed over
    wait_until(lambda: leads(heir), "the replica leads")
    heir.kill()
    heir.start()
    old.start()
    wait_until(lambda: not leads(heir), "the empty primary gives way", 30)
    expect_takeover(heir, old, key)


def test_a_former_primary_takes_over_from_a_successor_that_returns_empty(nodes: Nodes):
    check_return_of_former_primary(nodes, hands_over=True)


def test_a_crashed_primary_takes_over_from_a_successor_that_returns_empty(nodes: Nodes):
    check_return_of_former_primary(nodes, hands_over=False)


def test_a_replica_saves_its_data_after_a_failover_between_empty_nodes(nodes: Nodes):
    first, second, keeper = (nodes.banyan(**OPTIONS) for _ in range(3))
    join([first], [second, keeper])
    first.call("SET", "k", "kept" * 1000)
    nodes.wait_in_step(first, keeper)
    wait_until(lambda: "loading" not in str(first.call("CLUSTER", "SHARDS")), "both have the data")
    keeper.pause()
    second.kill()
    first.kill()
    first.start()
    second.start().wait_link_up()
    first.kill()
    second.call("CLUSTER", "FAILOVER", "TAKEOVER")
    wait_until(lambda: leads(second), "the other empty node leads")
    keeper.resume()
    wait_saved(keeper, "kept")
    wait_until(lambda: keeper.call("DBSIZE") == 0, "it follows the winner", 30)


def test_a_replica_takes_over_from_a_primary_that_returns_as_its_replica(nodes: Nodes):
    first, second = nodes.banyan(**OPTIONS), nodes.banyan(**OPTIONS)
    join([first], [second])
    file = second.folder / "nodes.conf"
    backup = file.read_text()
    key = key_of(first)
    second.call("CLUSTER", "FAILOVER")
    wait_until(lambda: leads(second) and second.call("SET", key, "kept"), "it has the slots", 20)
    wait_until(lambda: not leads(first) and first.call("DBSIZE") == 1, "the other one follows", 20)
    second.kill()
    file.write_text(backup)
    second.start()
    expect_takeover(second, first, key)


def test_a_primary_that_returns_with_an_old_table_learns_which_slots_it_has(nodes: Nodes):
    members, _ = make_cluster(nodes, 3, 0, appendonly="yes", appendfsync="always")
    node, source, target = members
    gained, given = key_of(source), key_of(node)
    source.call("SET", gained, "gained")
    node.call("SET", given, "given")
    node.stop()
    backup = (node.folder / "nodes.conf").read_text()
    node.start()
    wait_ok(members)
    for key, giver, taker in (given, node, target), (gained, source, node):
        move(giver, taker, slot_of(key), slot_of(key))
        wait_over(giver)
        wait_until(lambda: all(each.error_of("GET", key).endswith(taker.address)
                               for each in members if each is not taker), "all know of the move")
    node.kill()
    (node.folder / "nodes.conf").write_text(backup)
    node.start()
    wait_until(lambda: node.call("GET", gained) == b"gained", "it serves the slot again", 20)
    wait_ok(members)
    for first in members:
        client = ClusterClient(first)
        assert [client.call("GET", key) for key in (gained, given)] == [b"gained", b"given"]
        client.close()


def test_a_new_node_does_not_give_way_to_a_replica_of_another_cluster(nodes: Nodes):
    primary, replica = nodes.banyan(**OPTIONS), nodes.banyan(**OPTIONS)
    join([primary], [replica])
    primary.call("SET", "k", "kept")
    nodes.wait_in_step(primary, replica)
    primary.kill()
    (primary.folder / "nodes.conf").unlink()
    primary.start()
    wait_until(lambda: "keeps its data" in replica.log(), "the replica has met the new node", 20)
    primary.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
    wait_until(lambda: primary.call("SET", "k", "new") == "OK", "the new node serves")
    assert "holds newer data" not in primary.log()
    assert replica.call("DBSIZE") == 1


def test_a_replica_that_is_sent_to_another_shard_gives_its_data_up(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 2, 1)
    for primary in primaries:
        primary.call("SET", key_of(primary), 1)
    nodes.wait_in_step(primaries[0], replicas[0])
    replicas[0].call("CLUSTER", "REPLICATE", my_id(primaries[1]))
    wait_until(lambda: replicas[0].call("KEYS", "*") == primaries[1].call("KEYS", "*"), "it copies")


class Moving(Node):
    @property
    def host(self) -> str:
        return self.settings["bind"]


def test_nodes_with_host_names_meet_again_when_all_addresses_have_changed(nodes: Nodes):
    for number in range(3):
        options = {"cluster-enabled": "yes", "cluster-node-timeout": 1000, "save": "",
                   "protected-mode": "no", "cluster-announce-hostname": "localhost",
                   "bind": "127.0.0.2", "bind-source-addr": "127.0.0.2"}
        nodes.nodes.append(Moving(server_path(), nodes.folder / f"moving{number}", options))
        nodes.nodes[-1].start()
    members = list(nodes.nodes)
    join(members, [])
    wait_until(lambda: all("localhost" in words[0] for node in members
                           for words in table(node).values()), "all know the names")
    for node in members:
        node.stop()
    for node in members:
        node.settings |= {"bind": "127.0.0.1", "bind-source-addr": "127.0.0.1"}
        node.start()
    wait_until(lambda: all(words[0].startswith("127.0.0.1:") for node in members
                           for words in table(node).values()), "all know the new addresses", 20)
    wait_ok(members)


def test_a_failure_from_before_a_restart_ends_when_the_node_answers(nodes: Nodes):
    members, _ = make_cluster(nodes, 3, 0, cluster_node_timeout=60_000, cluster_ping_interval=1000)
    failed = my_id(members[1])
    members[0].stop()
    file = members[0].folder / "nodes.conf"
    lines = [line.replace(" master ", " master,fail ") if line.startswith(failed) else line
             for line in file.read_text().splitlines(keepends=True)]
    file.write_text("".join(lines))
    members[0].start()
    assert "master,fail" in "".join(lines)
    wait_until(lambda: "fail" not in table(members[0])[failed][1], "the failure is over", 30)
    wait_ok(members)
