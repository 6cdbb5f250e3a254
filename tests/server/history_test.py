"""Everything that clients and replicas observe of a node has one serial order."""
from history import judge
from lib.nodes import Nodes


def test_one_order_explains_all_answers_of_four_workers(nodes: Nodes):
    said = judge(nodes.banyan(threads=4), seconds=15, seed=1, troubles="block,rename,silence")
    assert not said, said
