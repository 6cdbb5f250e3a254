"""Active sites whose configuration changes, or is wrong, and their snapshots."""
from lib.nodes import Node, Nodes, server_path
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
    sites.wait_equal()
    assert fra.call("KEYS", "*") == [b"a"] and sites.set_aside() == [(b"SET", b"b", b"1")]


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


def test_stream_ids_do_not_collide_while_the_sites_have_different_lists(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes

    def add_site(node: Node) -> None:
        peers = node.call("CONFIG", "GET", "active-peer")[1].decode()
        node.call("CONFIG", "SET", "active-peer", f"{peers} aaa - 0")

    def add_entries(key: str) -> list[bytes]:
        return [node.call("XADD", key, "5-*", "n", n) for node in (ams, fra) for n in range(50)]

    sites.cut()
    assert add_entries("before")[::50] == [b"5-0", b"5-1"]
    add_site(ams)  # it is now the second of its list, as fra is of the old one
    assert len(set(add_entries("unnoticed"))) == 100
    sites.mend()
    wait_until(lambda: all("a different list of sites" in node.log() for node in (ams, fra)),
               "the sites refuse each other", 30)
    assert len(set(add_entries("noticed"))) == 100
    add_site(fra)
    for node in (ams, fra):
        wait_until(lambda: node.call("XLEN", "unnoticed") == node.call("XLEN", "noticed") == 100,
                   "all entries have arrived", 30)


def test_a_link_that_has_never_worked_is_logged_with_its_cause(nodes: Nodes):
    ams = nodes.banyan(active_site="ams", active_peer=["fra", "127.0.0.1", "1"])
    wait_until(lambda: "-peer-down fra: " in ams.log(), "the failure is logged")
