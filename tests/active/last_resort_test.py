"""Sites that each have data that the other never had: rebuilt ones, and forgotten ones."""
import shutil

from active.rejoin_test import LIBRARY, run
from backup.ledger import url
from lib.aof import wait_rewritten
from lib.backup import Destination
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.sites import Sites
from lib.wait import wait_until
from programs.check_test import damage_and_repair

OLD_VALUES = [(b"SET", b"balance", b"100"), (b"SET", b"token", b"valid")]


def forget(node: Node, *names: str) -> None:
    for name in names:
        wait_until(lambda: "no error" in node.error_of("ACTIVE", "FORGET", name),
                   f"{name} is forgotten", 30)


def wait_nothing_kept(node: Node) -> None:
    wait_until(lambda: node.info("active")["active_fresh_bytes"] == "0", "nothing is kept", 30)


def back_up_and_lose(nodes: Nodes, sites: Sites, lost: Node) -> Destination:
    """The sites change both keys after the backup, and then one of them loses its disk."""
    run(lost, "MSET balance 100 token valid same 1")
    sites.wait_equal()
    backups = Destination(nodes)
    backups.succeed("create", url(lost))
    run(lost, "INCRBY balance 50; DEL token")
    sites.wait_equal()
    lost.kill()
    shutil.rmtree(lost.folder / "appendonlydir")
    return backups


def test_a_site_from_a_backup_serves_only_the_newer_data(nodes: Nodes):
    sites = Sites(nodes, appendonly="yes", active_catch_up_timeout=0)
    ams, fra = sites.nodes
    backups = back_up_and_lose(nodes, sites, ams)
    fra.kill()
    fra.launch()
    backups.succeed("restore", "--dir", ams.folder)
    assert ams.start().call("MGET", "balance", "token", "same") == [b"150", None, b"1"]
    sites.wait_equal()
    assert sorted(sites.set_aside()) == OLD_VALUES and "last resort" not in fra.log()


def test_the_writes_of_a_rebuilt_site_that_was_cut_off_reach_the_others(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"), appendonly="yes")
    ams, _, rom = sites.nodes
    backups = back_up_and_lose(nodes, sites, ams)
    sites.cut("ams")
    backups.succeed("restore", "--dir", ams.folder)
    run(ams.start("--active-catch-up-timeout", "1"), "SET order 1; INCR balance; DEL same")
    sites.mend()
    for _ in range(2):
        sites.wait_equal()
        assert rom.call("MGET", "balance", "token", "same", "order") == [b"151", None, None, b"1"]
        ams.restart()
    assert rom.info("active")["active_lost_data"] == "0"


def test_a_restore_over_the_network_does_not_overwrite_an_unreachable_site(nodes: Nodes):
    sites = Sites(nodes, appendonly="yes")
    ams, fra = sites.nodes
    backups = back_up_and_lose(nodes, sites, ams)
    sites.cut()
    ams.start("--active-catch-up-timeout", "1")
    for door in (ams, start_proxy(nodes, url_of(ams))):
        assert "ACTIVE FORGET fra" in backups.fail("restore", "--into", url(door))
    assert ams.call("DBSIZE") == 0
    forget(ams, "fra")
    backups.succeed("restore", "--into", url(ams))
    wait_nothing_kept(ams)
    sites.mend()
    sites.wait_equal()
    assert fra.call("MGET", "balance", "token") == [b"150", None]
    assert sorted(sites.set_aside()) == OLD_VALUES
    sites.cut()
    backups.succeed("restore", "--into", url(ams), "--key", "token")


def test_a_site_with_a_repaired_base_gets_its_lost_keys_back(nodes: Nodes):
    sites = Sites(nodes, appendonly="yes", appendfsync="always")
    ams, fra = sites.nodes
    ams.call("MSET", *(word for number in range(1000) for word in (f"key:{number}", number)))
    sites.wait_equal()
    wait_rewritten(fra)
    fra.call("BGREWRITEAOF")
    wait_rewritten(fra)
    ams.call("SET", "in the increment", 1)
    sites.wait_equal()
    sites.cut()
    fra.call("SET", "unsent", 1)
    fra.kill()
    (base,) = (fra.folder / "appendonlydir").glob("*.base.rdb")
    damage_and_repair(base)
    sites.mend()
    fra.start()
    sites.wait_equal()
    assert fra.call("DBSIZE") == 1001 and sites.set_aside() == [(b"SET", b"unsent", b"1")]


def check_sites_that_forgot_each_other(nodes: Nodes, *sides: tuple[str, ...]) -> None:
    names = tuple(name for side in sides for name in side)
    sites = Sites(nodes, names, appendonly="yes")
    by_name = dict(zip(names, sites.nodes))
    sites.nodes[0].call("SET", "before", 1)
    sites.wait_equal()
    for (one, other), door in sites.doors.items():
        door.refuse(not any(one in side and other in side for side in sides))
    for side in sides:
        for name in side:
            forget(by_name[name], *(other for other in names if other not in side))
        by_name[side[0]].call("MSET", f"order:{side[0]}", 1, "both", side[0])
        by_name[side[0]].call("FUNCTION", "LOAD", LIBRARY.format(side[0], 7))
    for node in sites.nodes:
        wait_nothing_kept(node)
    sites.mend()
    sites.wait_equal()
    for node in sites.nodes:
        for side in sides:
            assert run(node, f"GET order:{side[0]}; FCALL {side[0]} 0") == [b"1", 7]
    values = {sites.nodes[0].call("GET", "both")} | {words[2] for words in sites.set_aside()}
    assert values == {side[0].encode() for side in sides}


def test_two_sites_that_forgot_each_other_link_again(nodes: Nodes):
    check_sites_that_forgot_each_other(nodes, ("ams",), ("fra",))


def test_three_sites_that_all_forgot_each_other_link_again(nodes: Nodes):
    check_sites_that_forgot_each_other(nodes, ("ams",), ("fra",), ("rom",))


def test_two_pairs_of_sites_that_forgot_each_other_link_again(nodes: Nodes):
    check_sites_that_forgot_each_other(nodes, ("ams", "rom"), ("fra", "par"))
