"""An active site hides expired data, and deletes them when no renewal can arrive any more, or when
another site is away."""
from lib.nodes import Nodes
from lib.sites import Sites
from lib.wait import wait_until


def test_a_late_renewal_finds_keys_and_fields_also_after_a_restart(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    ams.client().pipeline([("MSET", "renewed", 1, "over", 1), ("HSET", "h", "f", 1, "g", 1)])
    sites.wait_equal()
    sites.cut()
    ams.client().pipeline([("EXPIRE", "renewed", 900), ("HEXPIRE", "h", 900, "FIELDS", 1, "f")])
    fra.call("DEBUG", "SET-ACTIVE-EXPIRE", 0)
    fra.client().pipeline([("PEXPIRE", "renewed", 50), ("PEXPIRE", "over", 50),
                           ("HPEXPIRE", "h", 50, "FIELDS", 1, "f")])
    wait_until(lambda: fra.call("HGET", "h", "f") is None, "the data are hidden")
    assert fra.client().pipeline([
        ("GET", "renewed"), ("EXPIRE", "renewed", 5), ("SCAN", 0, "COUNT", 99999), ("HLEN", "h"),
        ("HRANDFIELD", "h"), ("DBSIZE",), ("SAVE",)]) == [None, 0, [b"0", [b"h"]], 1, b"g", 3, "OK"]
    fra.kill()
    fra.start("--active-catch-up-timeout", "1")
    sites.mend()
    wait_until(lambda: fra.call("DBSIZE") == 2, "the key that nobody has renewed is deleted", 30)
    sites.wait_equal()
    assert (fra.call("GET", "renewed"), fra.call("HGET", "h", "f")) == (b"1", b"1")


def test_a_write_to_a_hidden_key_keeps_what_another_site_has_renewed(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    ams.call("SADD", "cart", "old")
    sites.wait_equal()
    sites.cut()
    fra.client().pipeline([("SADD", "cart", "of fra"), ("EXPIRE", "cart", 900)])
    ams.call("PEXPIRE", "cart", 50)
    wait_until(lambda: ams.call("EXISTS", "cart") == 0, "the key is hidden")
    ams.call("SADD", "cart", "of ams")
    sites.mend()
    sites.wait_equal()
    assert sorted(fra.call("SMEMBERS", "cart")) == [b"of ams", b"of fra", b"old"]


def test_hidden_data_make_room_under_every_policy(nodes: Nodes):
    sites = Sites(nodes)
    sites.cut()
    for node, policy in zip(sites.nodes, ("noeviction", "allkeys-random")):
        client = node.client()
        client.call("DEBUG", "SET-ACTIVE-EXPIRE", 0)
        client.pipeline([("SET", f"old:{key}", "x" * 10_000, "PX", 20) for key in range(1500)])
        wait_until(lambda: node.call("KEYS", "*") == [], "the keys are hidden")
        assert node.call("DBSIZE") == 1500
        memory = node.info("memory")
        node.call("CONFIG", "SET", "maxmemory-policy", policy, "maxmemory",
                  int(memory["used_memory"]) - int(memory["mem_not_counted_for_evict"]))
        for key in range(500):
            client.call("SET", key, "x" * 10_000)
        assert len(node.call("KEYS", "*")) == 500 and node.call("DBSIZE") < 1900


def test_expiry_does_not_wait_for_a_forgotten_site_or_for_a_direct_link(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"))
    ams, fra, rom = sites.nodes
    sites.cut("rom")
    for pair in (("fra", "rom"), ("rom", "fra")):
        sites.doors[pair].resume()
    for node in (fra, rom):
        node.call("DEBUG", "SET-ACTIVE-EXPIRE", 0)
    ams.call("SET", "k", 1, "PX", 50)
    wait_until(lambda: ams.call("DBSIZE") == 0, "the clock of rom arrives through fra", 30)
    rom.kill()
    ams.call("SET", "k", 1, "PX", 50)
    ams.call("ACTIVE", "FORGET", "rom")
    wait_until(lambda: ams.call("DBSIZE") == 0, "the key is deleted", 30)


def test_a_write_takes_a_hidden_field_for_a_missing_one(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    sites.cut()
    ams.call("HSETEX", "h", "PX", 20, "FIELDS", 3, "a", 1, "b", 1, "c", 1)
    wait_until(lambda: ams.call("HLEN", "h") == 0, "the fields are hidden")
    assert (ams.call("HDEL", "h", "a"), ams.call("HSET", "h", "b", 2)) == (0, 1)
    ams.call("HSETEX", "h", "KEEPTTL", "FIELDS", 1, "c", 3)
    sites.mend()
    sites.wait_equal()
    assert fra.call("HMGET", "h", "a", "b", "c") == [None, b"2", b"3"]
