"""The commands of Redis 8 between active sites."""
from lib.digest import first_difference
from lib.load import fill_current
from lib.nodes import Nodes
from lib.sites import Sites


def test_their_effects_reach_the_other_site_by_the_journal_and_by_a_copy(nodes: Nodes):
    for names, backlog in ((("ams", "fra"), "64mb"), (("lis", "mad"), "16kb")):
        sites = Sites(nodes, names, active_backlog_size=backlog)
        here, there = sites.nodes
        sites.cut()
        here.call("MSETEX", 2, "a", 1, "b", 2, "EX", 3600)
        here.call("DELEX", "a", "IFEQ", 1)
        here.call("SET", "b", 3, "IFNE", 1, "KEEPTTL")
        here.call("BITOP", "ONE", "bits", "b", "a")
        here.call("XGROUP", "CREATE", "s", "g", 0, "MKSTREAM")
        ids = [here.call("XADD", "s", "IDMP", "p", n, "*", "n", n) for n in range(3)]
        here.call("XREADGROUP", "GROUP", "g", "ann", "CLAIM", 0, "STREAMS", "s", ">")
        assert here.call("XACKDEL", "s", "g", "ACKED", "IDS", 1, ids[0]) == [1]
        assert here.call("XNACK", "s", "g", "FAIL", "IDS", 1, ids[1]) == 1
        fill_current(here, "valkey")
        sites.mend()
        sites.wait_equal()
        assert there.call("MGET", "a", "b", "bits") == [None, b"3", b"3"]
        assert first_difference(here.client(), there.client()) == ""
        assert there.call("XADD", "s", "IDMP", "p", 2, "*", "n", "again") == ids[2]


def test_bounded_increments_of_both_sites_add_up(nodes: Nodes):
    sites = Sites(nodes)
    sites.cut()
    for node, step in zip(sites.nodes, (3, 4)):
        assert node.call("INCREX", "n", "BYINT", step, "UBOUND", 100, "EX", 3600) == [step, step]
    sites.mend()
    sites.wait_equal()
    assert [node.call("GET", "n") for node in sites.nodes] == [b"7", b"7"]
    assert sites.nodes[0].call("TTL", "n") > 3000
