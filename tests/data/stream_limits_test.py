"""What MAXCOUNT and MAXSIZE keep out of the reply of XREADGROUP stays undelivered everywhere."""
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.sites import Sites
from lib.wait import wait_until

KEYS = ("{s}a", "{s}b")


def read_three_of_four(node: Node) -> None:
    for key in KEYS:
        for number in (1, 2):
            node.call("XADD", key, "*", "f", number)
        node.call("XGROUP", "CREATE", key, "g", 0)
    for limit, counts in ((("MAXSIZE", 1), [1]), (("MAXCOUNT", 2, "BLOCK", 0), [1, 1])):
        reply = node.call("XREADGROUP", "GROUP", "g", "ann", *limit, "STREAMS", *KEYS, ">", ">")
        assert [len(entries) for _, entries in reply] == counts


def has_three_pending(node: Node) -> bool:
    return all(node.call("EXISTS", key) and node.call("XINFO", "GROUPS", key) for key in KEYS) \
        and [node.call("XPENDING", key, "g")[0] for key in KEYS] == [2, 1]


def test_a_replica_has_what_was_delivered_through_the_proxy(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    read_three_of_four(start_proxy(nodes, url_of(primary)))
    nodes.wait_in_step(primary, replica)
    assert has_three_pending(primary) and has_three_pending(replica)


def test_another_site_has_the_same_pending_entries(nodes: Nodes):
    ams, fra = Sites(nodes).nodes
    read_three_of_four(ams)
    wait_until(lambda: has_three_pending(fra), "the deliveries arrive")
