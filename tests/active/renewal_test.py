"""The end of a lifetime in one active site never deletes what another site has renewed."""
from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.wait import wait_until

FILLS = [("SET", "string", "old"), ("HSET", "hash", "old", 1), ("SADD", "set", "old"),
         ("ZADD", "zset", 1, "old"), ("RPUSH", "list", "old", "older"), ("BF.ADD", "filter", "old"),
         ("XADD", "stream", "1-1", "f", "old")]
KEYS = [words[1] for words in FILLS]


def cut_and_renew(sites: Sites) -> tuple[Node, Node]:
    """Gives shared keys a long lifetime in the first site, and lets them expire in the second."""
    ams, fra = sites.nodes[:2]
    ams.client().pipeline(FILLS)
    sites.wait_equal()
    sites.cut()
    ams.client().pipeline([("EXPIRE", key, 900) for key in KEYS])
    fra.client().pipeline([("PEXPIRE", key, 20) for key in KEYS])
    wait_until(lambda: fra.call("DBSIZE") == 0, "the expired keys are deleted", 30)
    return ams, fra


def test_writes_to_expired_copies_join_the_renewed_keys(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = cut_and_renew(sites)
    replica = nodes.banyan()
    replica.follow(fra)
    fra.client().pipeline([("APPEND", "string", "new"), ("HINCRBY", "hash", "old", 2),
                           ("SADD", "set", "new"), ("ZINCRBY", "zset", 2, "old"),
                           ("RPUSH", "list", "new", "newer"), ("LPOP", "list"),
                           ("XADD", "stream", "2-1", "f", "new")])
    sites.mend()
    sites.wait_equal()
    reads = [("GET", "string"), ("HGET", "hash", "old"), ("SCARD", "set"),
             ("ZSCORE", "zset", "old"), ("LRANGE", "list", 0, -1), ("BF.EXISTS", "filter", "old"),
             ("XLEN", "stream")]
    right = [b"oldnew", b"3", 2, b"3", [b"old", b"older", b"newer"], 1, 2]
    assert ams.client().pipeline(reads) == right
    wait_until(lambda: replica.client().pipeline(reads) == right, "the replica has them too", 30)
    assert all(0 < fra.call("TTL", key) <= 900 for key in KEYS)
    assert ams.call("ACTIVE", "CONFLICTS") == fra.call("ACTIVE", "CONFLICTS") == []


def test_renewed_keys_return_after_restarts_of_both_sites(nodes: Nodes):
    sites = Sites(nodes, appendonly="yes", appendfsync="always")
    for node in cut_and_renew(sites):
        node.kill()
        node.start("--active-catch-up-timeout", "1")
    sites.mend()
    sites.wait_equal()
    fra = sites.nodes[1]
    assert fra.call("EXISTS", *KEYS) == len(KEYS)
    fra.kill()
    fra.start()
    sites.wait_equal()
    assert fra.call("LRANGE", "list", 0, -1) == [b"old", b"older"]


def test_a_deletion_counts_although_the_expired_copy_is_gone(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = cut_and_renew(sites)
    assert fra.call("DEL", *KEYS[1:]) == 0
    sites.mend()
    sites.wait_equal()
    assert ams.call("KEYS", "*") == [KEYS[0].encode()]


def test_a_site_that_restarts_during_an_outage_still_frees_expired_keys(nodes: Nodes):
    sites = Sites(nodes, appendonly="yes", appendfsync="always")
    ams, fra = cut_and_renew(sites)
    ams.kill()
    fra.kill()
    fra.start("--active-catch-up-timeout", "1")
    wait_until(lambda: fra.error_of("SET", "k", 1, "PX", 20).startswith("no "), "it serves", 30)
    wait_until(lambda: fra.call("DBSIZE") == 0, "the key is deleted", 30)


def test_a_site_that_catches_up_leaves_expired_data_to_the_site_that_wrote_them(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = cut_and_renew(sites)
    fields = [("HSETEX", f"cache{n % 10}", "PX", 100, "FIELDS", 1, n, "x" * 1000)
              for n in range(20_000)]
    fra.client().pipeline(fields)
    wait_until(lambda: fra.call("DBSIZE") == 0, "the fields are deleted", 60)
    sites.mend()
    sites.wait_equal()
    # Until its next tick, a site does not know that the link is back.
    assert int(ams.info()["expired_subkeys"]) < len(fields) // 2
    assert fra.call("DBSIZE") == len(KEYS)


def test_expired_data_that_no_other_site_had_stay_away(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    sites.cut()
    ams.client().pipeline([("SADD", "rights", "read"), ("EXPIRE", "rights", 900)])
    fra.client().pipeline([("SADD", "rights", "admin"), ("PEXPIRE", "rights", 20),
                           ("INCRBY", "hits", 100), ("PEXPIRE", "hits", 20)])
    wait_until(lambda: fra.call("EXISTS", "rights", "hits") == 0, "the keys have expired")
    ams.call("INCR", "hits")
    sites.mend()
    sites.wait_equal()
    assert fra.client().pipeline([("SMEMBERS", "rights"), ("GET", "hits")]) == [[b"read"], b"1"]
