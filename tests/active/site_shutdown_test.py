"""A site that shuts down waits until the other sites have its writes."""
from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.wait import wait_until

DELAYING = "Delaying the shutdown until the other sites have caught up"


def behind(nodes: Nodes, timeout_s: int = 600) -> tuple[Sites, Node, Node]:
    """The link stays online, but ams does not get the last write of fra."""
    sites = Sites(nodes, shutdown_timeout=timeout_s)
    ams, fra = sites.nodes
    sites.doors["ams", "fra"].stall("down")
    fra.call("SET", "last", "x" * 3_000_000)
    return sites, ams, fra


def test_a_signal_ends_a_site_only_when_the_other_has_all_writes(nodes: Nodes):
    sites, ams, fra = behind(nodes)
    fra.process.terminate()
    wait_until(lambda: DELAYING in fra.log(), "the shutdown waits")
    assert fra.call("EXISTS", "last") == 1 and ams.call("EXISTS", "last") == 0
    sites.mend()
    assert fra.process.wait(30) == 0 and ams.call("STRLEN", "last") == 3_000_000
    assert "At shutdown, 1 of 1 other sites are in sync." in fra.log()


def test_the_wait_can_be_aborted_or_skipped(nodes: Nodes):
    _, _, fra = behind(nodes)
    waiting = fra.client()
    waiting.send("SHUTDOWN", "FORCE")
    wait_until(lambda: DELAYING in fra.log(), "the shutdown waits")
    assert fra.call("SHUTDOWN", "ABORT") == "OK" and fra.call("SET", "more", 1) == "OK"
    fra.client().send("SHUTDOWN", "NOW")
    assert fra.process.wait(30) == 0 and fra.log().count(DELAYING) == 1
    assert "Lagging site ams has not acknowledged the last 3000" in fra.log()


def test_the_wait_ends_at_the_timeout(nodes: Nodes):
    _, _, fra = behind(nodes, timeout_s=1)
    assert fra.stop() == 0 and DELAYING in fra.log()
    assert "At shutdown, 0 of 1 other sites are in sync." in fra.log()


def test_nobody_waits_for_a_site_that_is_down_or_forgotten(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"), shutdown_timeout=600)
    ams, fra, rom = sites.nodes
    rom.kill()
    wait_until(lambda: "no error" in fra.error_of("ACTIVE", "FORGET", "rom"), "rom is forgotten")
    fra.call("SET", "k", 1)
    assert fra.stop() == 0 and ams.call("GET", "k") == b"1"
    assert "Lagging site" not in fra.log()
    assert ams.stop() == 0 and "Lagging site rom" in ams.log()
