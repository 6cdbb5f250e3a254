"""Active sites whose configuration changes, or is wrong, and their snapshots."""
from lib.nodes import Nodes, server_path
from lib.sites import Sites
from lib.wait import wait_until
from sentinel.sentinel_test import fields, sentinel, wait_known


def test_the_sentinels_of_two_sites_do_not_meet_though_their_groups_have_one_name(nodes: Nodes):
    ams, fra = Sites(nodes).nodes
    listener = ams.client()
    listener.call("SUBSCRIBE", "__sentinel__:hello", "news")
    listener.answer()
    theirs = [sentinel(nodes, server_path(), fra) for _ in "ab"]
    wait_known(theirs, 0)
    fra.call("PUBLISH", "news", "other messages pass")
    assert listener.answer() == [b"message", b"news", b"other messages pass"]
    ours = [sentinel(nodes, server_path(), ams) for _ in "ab"]
    wait_known(ours, 0)
    assert ams.call("PUBLISH", "news", "again") == 1
    assert fields(theirs[0], "MASTER", "g")[b"num-other-sentinels"] == b"1"


def test_a_site_that_knows_only_its_own_name_says_so(nodes: Nodes):
    other = nodes.banyan(active_site="ams")
    assert other.info("active")["active_state"] == "online"
    ams = nodes.banyan(active_site="ams", active_peer=["ams", "127.0.0.1", str(other.port)])
    assert ams.info("active")["active_state"] == "alone"
    assert "Each site needs a name of its own" in ams.log()


def test_a_server_that_was_no_site_for_a_while_is_not_linked_as_if_it_had_been(nodes: Nodes):
    sites = Sites(nodes, appendonly="yes")
    ams, fra = sites.nodes
    ams.call("SET", "a", 1)
    sites.wait_equal()
    as_site = dict(fra.settings)
    fra.settings = {name: value for name, value in as_site.items() if "active" not in name}
    fra.restart().call("RENAME", "a", "b")
    fra.settings = as_site
    fra.restart()
    wait_until(lambda: "empty one of them" in fra.log(), "the sites refuse each other", 30)
    assert (ams.call("KEYS", "*"), fra.call("KEYS", "*")) == ([b"a"], [b"b"])
    fra.call("FLUSHALL")
    sites.wait_equal()
    assert fra.call("KEYS", "*") == [b"a"]


def test_a_snapshot_during_a_cut_has_the_journal_without_a_second_copy_in_memory(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    sites.cut()
    with ams.client() as client:
        for _ in range(60):
            client.pipeline([("SET", "page", "x" * 20_000), ("INCR", "pages")] * 50)
    before = ams.memory_peak_bytes()
    ams.call("SAVE")
    assert ams.memory_peak_bytes() < before + 30_000_000
    ams.kill()
    ams.start()
    fra.call("INCR", "pages")
    sites.mend()
    sites.wait_equal()
    assert fra.call("GET", "pages") == b"3001" and "+peer-exchange" not in fra.log()


def test_what_a_site_deletes_after_a_restart_from_an_old_snapshot_stays_deleted(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    ams.client().pipeline([("SET", "session", "eve"), ("SADD", "admins", "eve", "bob")])
    sites.wait_equal()
    fra.call("SAVE")
    ams.call("SADD", "admins", "ann")
    sites.wait_equal()
    sites.cut()
    fra.kill()
    fra.start()
    assert (fra.call("DEL", "session"), fra.call("SREM", "admins", "eve")) == (1, 1)
    sites.mend()
    sites.wait_equal()
    assert ams.call("EXISTS", "session") == 0
    assert sorted(ams.call("SMEMBERS", "admins")) == [b"ann", b"bob"]
