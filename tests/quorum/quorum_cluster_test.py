"""A shard of a cluster with repl-ack-mode quorum."""
from lib.cluster import join, make_cluster, my_id, table
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.wait import wait_until
from quorum.quorum_members_test import field, members

MEMBER = {"save": "", "cluster-enabled": "yes", "cluster-node-timeout": 3000,
          "repl-diskless-sync-delay": 0}
KEY = "b"  # in the first third of the slots


def primary_of(voters: list[Node]) -> Node:
    """The one that takes a write."""
    return wait_until(lambda: next((node for node in voters if node.is_running() and
                                    "no error" in node.error_of("INCR", "{b}writes")), None),
                      "a voter takes writes", 30)


def test_a_shard_is_led_by_the_voter_that_the_cluster_names(nodes: Nodes):
    others = [nodes.banyan(**MEMBER) for _ in range(2)]
    ports = [free_port() for _ in range(3)]
    quorum = {**MEMBER, "repl-ack-mode": "quorum",
              "repl-voters": [f"127.0.0.1:{port}" for port in ports]}
    voters = [Node(server_path(), nodes.folder / f"voter{port}", quorum, port) for port in ports]
    nodes.nodes += voters
    for node in voters:
        node.launch()

    def state(node: Node) -> str:
        return node.info("replication")["quorum_state"]
    # Fresh voters elect one of them before there are slots. Another one gets the slots.
    wait_until(lambda: sorted(map(state, voters)) == ["following", "following", "leading"],
               "a fresh voter leads", 30)
    first = next(node for node in voters if state(node) != "leading")
    join([first, *others], [])
    outsiders = [Node(server_path(), nodes.folder / f"outsider{number}",
                      {**settings, "replica-priority": 1})
                 for number, settings in enumerate((quorum, MEMBER))]
    nodes.nodes += outsiders
    for node in outsiders:
        node.launch()
    replicas = [node for node in voters + outsiders if node is not first]
    for node in replicas:
        wait_until(lambda: node.call("CLUSTER", "MEET", first.host, first.port), "it runs", 20)
    voter = next(node for node in voters if node is not first)
    wait_until(lambda: "that primary is not" in voter.error_of("CLUSTER", "REPLICATE",
                                                               my_id(others[0])), "it refuses", 20)
    for node in replicas:
        wait_until(lambda: node.call("CLUSTER", "REPLICATE", my_id(first)), "they have met", 20)
    assert primary_of(voters) is first
    wait_until(lambda: first.call("SET", KEY, "kept") == "OK", "it is confirmed")
    wait_until(lambda: all(node.info("replication")["quorum_complete"] == "1" for node in voters)
               and all(sum("slave" in words[1] for words in table(node).values()) == 4
                       for node in others + replicas), "the shard is complete", 30)

    for node in outsiders:
        wait_until(lambda: "nofailover" in table(node)[my_id(node)][1], "it does not stand")
    assert "not in repl-voters" in outsiders[0].error_of("CLUSTER", "FAILOVER", "TAKEOVER")
    first.kill()
    heir = primary_of(voters)
    wait_until(lambda: heir.call("GET", KEY) == b"kept", "it has what was confirmed")


test_a_shard_is_led_by_the_voter_that_the_cluster_names.limit_s = 120


def wait_voters(shard: list[Node]) -> None:
    ids = sorted(map(my_id, shard))
    wait_until(lambda: all(sorted(members(node)) == ids and field(node, "complete") == "1"
                           for node in shard), "the nodes of the shard are its voters", 30)


def test_the_voters_of_a_shard_are_its_nodes_if_no_list_is_written(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 2, 4, repl_ack_mode="quorum")
    first, second = ([primaries[at], *replicas[at::2]] for at in range(2))
    wait_voters(first)
    wait_voters(second)
    assert "CLUSTER FORGET" in first[0].error_of("CONFIG", "SET", "repl-voters", first[0].address)
    assert primary_of(first).call("SET", KEY, "kept") == "OK"

    # One of two primaries is no majority, so the cluster cannot elect another.
    gone = first.pop(0)
    gone_id = my_id(gone)
    gone.kill()
    assert primary_of(first).call("GET", KEY) == b"kept"
    for node in first + second:
        wait_until(lambda: node.call("CLUSTER", "FORGET", gone_id), "it follows the new primary")
    wait_voters(first)

    moved = second.pop()
    moved.call("CLUSTER", "REPLICATE", my_id(primary_of(first)))
    wait_voters([*first, moved])
    wait_voters(second)
    moved.call("CLUSTER", "RESET")
    wait_voters([moved])
    wait_until(lambda: moved.call("DBSIZE") == 0, "it leads a group of its own")


test_the_voters_of_a_shard_are_its_nodes_if_no_list_is_written.limit_s = 120


def test_replicas_that_have_restarted_confirm_writes(nodes: Nodes):
    (primary,), replicas = make_cluster(nodes, 1, 2, repl_ack_mode="quorum", appendonly="yes")
    wait_voters([primary, *replicas])
    for replica in replicas:
        replica.restart().wait_link_up()
        assert primary.call("INCR", KEY) > 0


def test_replicas_become_voters_without_waiting_for_a_regular_ping(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 1, 0, repl_ack_mode="quorum",
                                       cluster_node_timeout=600000)
    for _ in range(2):
        replicas.append(nodes.banyan(**{**MEMBER, "repl-ack-mode": "quorum",
                                        "cluster-node-timeout": 600000}))
        replicas[-1].call("CLUSTER", "MEET", primaries[0].host, primaries[0].port)
    wait_until(lambda: all(my_id(other) in table(node) for node in primaries + replicas
                           for other in primaries + replicas), "they have met", 20)
    for node in replicas:
        node.call("CLUSTER", "REPLICATE", my_id(primaries[0]))
    wait_voters(primaries + replicas)


def test_a_node_that_is_removed_and_added_again_at_once_becomes_a_voter(nodes: Nodes):
    (primary,), (stays, removed) = make_cluster(nodes, 1, 2, repl_ack_mode="quorum")
    wait_voters([primary, stays, removed])
    for node in (primary, stays):
        node.call("CLUSTER", "FORGET", my_id(removed))
    removed.call("CLUSTER", "RESET")
    wait_voters([primary, stays])
    removed.call("CLUSTER", "MEET", primary.host, primary.port)
    wait_until(lambda: removed.call("CLUSTER", "REPLICATE", my_id(primary)), "they have met", 20)
    wait_until(lambda: my_id(removed) in table(stays), "it is known before the ban ends", 30)
    wait_voters([primary, stays, removed])


def test_a_primary_serves_after_all_its_replicas_have_moved_away(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 2, 4, repl_ack_mode="quorum")
    first, second = ([primaries[at], *replicas[at::2]] for at in range(2))
    wait_voters(first)
    wait_voters(second)
    while len(first) > 1:
        second.append(first.pop())
        second[-1].call("CLUSTER", "REPLICATE", my_id(second[0]))
        wait_voters(first)
        wait_voters(second)
    primary_of(first)


test_a_primary_serves_after_all_its_replicas_have_moved_away.limit_s = 120


def test_takeover_gives_up_the_voters_that_are_gone(nodes: Nodes):
    (primary,), (heir, other) = make_cluster(nodes, 1, 2, repl_ack_mode="quorum")
    wait_voters([primary, heir, other])
    assert primary_of([primary]).call("SET", KEY, "kept") == "OK"
    wait_until(lambda: primary.call("WAIT", 2, 100) == 2 and heir.call("DBSIZE") == 2, "it has all")
    primary.kill()
    other.kill()
    assert heir.call("CLUSTER", "FAILOVER", "TAKEOVER") == "OK"
    assert primary_of([heir]).call("GET", KEY) == b"kept"
    wait_voters([heir])


def test_takeover_promotes_a_replica_that_is_no_voter_yet(nodes: Nodes):
    (primary,), _ = make_cluster(nodes, 1, 0, repl_ack_mode="quorum", repl_diskless_sync_delay=600)
    primary_of([primary])
    replica = nodes.banyan(**{**MEMBER, "repl-ack-mode": "quorum"})
    replica.call("CLUSTER", "MEET", primary.host, primary.port)
    wait_until(lambda: replica.call("CLUSTER", "REPLICATE", my_id(primary)), "they have met", 20)
    wait_until(lambda: "is reachable. If the shard" in replica.error_of("CLUSTER", "FAILOVER"),
               "it knows the voter")
    primary.kill()
    wait_until(lambda: "use CLUSTER FAILOVER TAKEOVER" in
               replica.error_of("CLUSTER", "FAILOVER", "FORCE"), "it names the remedy")
    assert replica.call("CLUSTER", "FAILOVER", "TAKEOVER") == "OK"
    primary_of([replica])


def test_only_one_voter_of_a_written_list_gets_slots_and_the_other_follows_it(nodes: Nodes):
    ports = [free_port() for _ in range(2)]
    quorum = {**MEMBER, "repl-ack-mode": "quorum",
              "repl-voters": [f"127.0.0.1:{port}" for port in ports]}
    first, second = (Node(server_path(), nodes.folder / f"voter{at}", quorum, at) for at in ports)
    nodes.nodes += [first, second]
    first.launch()
    second.launch()
    wait_until(lambda: field(first, "self") and field(second, "self"), "they know their names", 20)
    assert first.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383) == "OK"
    assert "has slots" in second.error_of("CLUSTER", "ADDSLOTS", 1)
    assert "just refused" in second.error_of("CLUSTER", "MEET", first.host, first.port)
    second.call("CLUSTER", "MEET", first.host, first.port)
    assert primary_of([first, second]) is first
