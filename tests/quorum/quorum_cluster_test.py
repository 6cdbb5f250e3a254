"""A shard of a cluster with repl-ack-mode quorum."""
from lib.cluster import join, my_id, table
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.wait import wait_until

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
