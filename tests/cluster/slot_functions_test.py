"""Functions go with the slots that move to a node which lacks them."""

from cluster.slot_migration_test import move, wait_over
from lib.cluster import make_cluster, my_id, table, wait_ok
from lib.nodes import Nodes
from lib.wait import wait_until


def test_the_target_gets_the_functions_that_it_lacks(nodes: Nodes):
    """A node that joins by CLUSTER MEET has none; redis-cli --cluster add-node copies them."""
    primaries, _ = make_cluster(nodes, 2, 0)
    source, target = primaries
    for node, number, name in ((source, 1, "ours"), (source, 1, "common"), (target, 2, "common")):
        node.call("FUNCTION", "LOAD", f"#!lua name={name}\nredis.register_function('f_{name}', "
                                      f"function() return {number} end)")
    move(source, target, 0, 100)
    wait_over(source)
    assert target.call("FCALL", "f_ours", 0) == 1
    assert target.call("FCALL", "f_common", 0) == 2, "it keeps its own"


def test_a_new_node_gets_the_functions_with_a_slot_that_moves_key_by_key(nodes: Nodes):
    (source,), _ = make_cluster(nodes, 1, 0)
    target = nodes.banyan(cluster_enabled="yes")
    target.call("CLUSTER", "MEET", source.host, source.port)
    wait_ok([source, target])
    source_id, target_id = my_id(source), my_id(target)
    wait_until(lambda: target_id in table(source) and source_id in table(target), "they meet", 30)
    for node, number, name in ((source, 1, "ours"), (source, 1, "common"), (target, 2, "common")):
        node.call("FUNCTION", "LOAD", f"#!lua name={name}\nredis.register_function('f_{name}', "
                                      f"function() return {number} end)")
    with target.client() as client:
        client.call("CONFIG", "SET", "requirepass", "secret")
        assert source.call("CLUSTER", "SETSLOT", 1, "MIGRATING", target_id) == "OK"
        assert "Could not copy the functions" in source.log()
        source.call("CONFIG", "SET", "masterauth", "secret")
        source.call("CLUSTER", "SETSLOT", 2, "MIGRATING", target_id)
        assert client.call("FCALL", "f_ours", 0) == 1
        assert client.call("FCALL", "f_common", 0) == 2, "it keeps its own"
