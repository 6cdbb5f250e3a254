"""A site that needs a full copy gets large slots in parts, while the other site serves clients."""
from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.wait import wait_until

MEMBERS = 150_000
ADD_MEMBERS = "for i = ARGV[1], ARGV[1] + 9999 do redis.call('ZADD', KEYS[1], i, 'user:' .. i) end"


def sites_with_a_board(nodes: Nodes, **settings) -> Sites:
    """Only ams has the data, and nothing of them is in its journal."""
    sites = Sites(nodes, **settings)
    ams = sites.nodes[0]
    sites.cut()
    wait_until(lambda: ams.info("active")["active_state"] == "down", "ams misses fra")
    ams.call("ACTIVE", "FORGET", "fra")
    for first in range(0, MEMBERS, 10_000):
        ams.call("EVAL", ADD_MEMBERS, 1, "board", first)
    ams.call("EXPIREAT", "board", 4_000_000_000)
    ams.client().pipeline([("SELECT", 1), ("HSET", "{board}small", "f", 1)])
    ams.call("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end)")
    wait_until(lambda: ams.info("active")["active_fresh_bytes"] == "0", "nothing is kept")
    return sites


def digest(node: Node) -> str:
    return node.call("DEBUG", "DIGEST")


def test_a_large_key_arrives_with_the_writes_that_are_made_meanwhile(nodes: Nodes):
    sites = sites_with_a_board(nodes, appendonly="yes", active_compression="yes")
    ams, fra = sites.nodes
    replica = nodes.banyan(**fra.settings, replicaof=[fra.host, str(fra.port)])
    nodes.wait_in_step(fra, replica)
    sites.doors["fra", "ams"].cut_after(200_000)  # the first attempt breaks off
    sites.doors["fra", "ams"].refuse(False)
    sites.doors["ams", "fra"].resume()
    wait_until(lambda: ams.call("ZINCRBY", "board", 1, "late") and fra.call("ZCARD", "board"),
               "the key has arrived", 90)
    sites.wait_equal()
    assert fra.call("ZCARD", "board") == MEMBERS + 1 and fra.call("FCALL", "f", 0) is None
    assert fra.call("EXPIRETIME", "board") == 4_000_000_000
    nodes.wait_in_step(fra, replica)
    fra.restart()
    assert digest(replica) == digest(fra) == digest(ams)


def test_what_the_copying_site_has_added_to_a_large_key_stays(nodes: Nodes):
    sites = sites_with_a_board(nodes)
    ams, fra = sites.nodes
    fra.call("ZADD", "board", 1, "local")
    sites.mend()
    sites.wait_equal()
    assert ams.call("ZCARD", "board") == MEMBERS + 1


def test_a_slot_with_very_many_keys_is_sent_in_parts(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    for first in range(0, 35_000, 5000):
        ams.call("MSET", *[word for key in range(5000) for word in (f"{{jobs}}{first + key}", 1)])
    sites.wait_equal()
    fra.kill()
    fra.restart()
    sites.wait_equal()
    assert fra.call("DBSIZE") == 35_000


def test_a_large_key_arrives_although_its_source_fails_over_in_the_middle(nodes: Nodes):
    sites = sites_with_a_board(nodes, repl_diskless_sync_delay=0)
    ams, fra = sites.nodes
    replica = nodes.banyan(**ams.settings, replicaof=[ams.host, str(ams.port)])
    nodes.wait_in_step(ams, replica)
    sites.doors["fra", "ams"].cut_after(200_000)
    sites.doors["fra", "ams"].refuse(False)
    sites.doors["ams", "fra"].resume()
    wait_until(lambda: "+peer-exchange" in fra.log(), "the copy has begun", 30)
    ams.kill()
    replica.call("REPLICAOF", "NO", "ONE")
    replica.call("ZADD", "board", 1, "late")
    fra.call("CONFIG", "SET", "active-peer", f"ams 127.0.0.1 {replica.port}")
    sites.nodes[0] = replica
    sites.wait_equal()
    assert fra.call("ZCARD", "board") == MEMBERS + 1
