"""JSON documents between active sites."""
import json
import random
import time

from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.wait import wait_until

LARGE = json.dumps({"count": 0, "title": "", "gone": [], "list": list(range(300)),
                    "members": {f"m{number}": number for number in range(100)}})


def agreed(members: list[Node]) -> dict:
    """The texts are compared, so the order of the members counts."""
    texts = {node.call("JSON.GET", "d") for node in members}
    assert len(texts) == 1, texts
    return json.loads(texts.pop())


def add_to(node: Node, name: str) -> None:
    node.call("JSON.NUMINCRBY", "d", "$.count", 1)
    node.call("JSON.ARRAPPEND", "d", "$.list", json.dumps(name))
    node.call("JSON.MERGE", "d", "$.members", json.dumps({name: 1}))


def check_additions(document: dict, names: list[str]) -> None:
    assert document["count"] == len(names)
    assert sorted(document["list"][300:]) == sorted(list(document["members"])[100:]) == names


def test_three_sites_and_a_replica_agree_after_a_cut_and_restarts(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"), appendonly="yes", repl_diskless_sync_delay=0,
                  active_catch_up_timeout=0)
    ams, fra, rom = sites.nodes
    replica = nodes.banyan(active_site="ams", active_peer=ams.settings["active-peer"])
    replica.follow(ams)
    ams.call("JSON.SET", "d", "$", LARGE)
    ams.call("EXPIRE", "d", 3600)
    sites.wait_equal()
    sites.cut()
    names = ["a", 'b"\\', "é\n"]
    for node, name in zip(sites.nodes, names):
        add_to(node, name)
        node.call("JSON.SET", "d", "$.title", node.port)
    ams.call("JSON.DEL", "d", "$.gone")
    fra.call("JSON.ARRAPPEND", "d", "$.gone", 7)
    fra.kill()
    sites.mend()
    fra.start()
    sites.wait_equal()
    rom.restart()
    nodes.wait_in_step(ams, replica)
    document = agreed([*sites.nodes, replica])
    check_additions(document, names)
    assert "gone" not in document and all(node.call("TTL", "d") > 3000 for node in sites.nodes)
    conflicts = ams.call("ACTIVE", "CONFLICTS", 100)
    assert [b"value", 0, b"d", b'$["gone"]', b"JSON.ARRAPPEND 7", b"fra"] in conflicts
    assert {int(each[4]) for each in conflicts if each[3] == b'$["title"]'} == \
        {node.port for node in sites.nodes} - {document["title"]}
    assert ams.info("stats")["sync_full"] == "1"


def test_edits_are_replayed_after_a_full_copy(nodes: Nodes):
    sites = Sites(nodes, active_backlog_size="16kb", active_backlog_disk_size=0)
    ams, fra = sites.nodes
    ams.call("JSON.SET", "d", "$", LARGE)
    sites.wait_equal()
    sites.cut()
    add_to(ams, "a")
    add_to(fra, "b")
    for _ in range(3):
        ams.call("SET", "filler", "x" * 40_000)
    wait_until(lambda: "a full copy will be needed" in ams.log(), "the journal overflows", 30)
    sites.mend()
    sites.wait_equal()
    check_additions(agreed(sites.nodes), ["a", "b"])
    assert sites.set_aside() == []


def test_concurrent_increments_of_many_matches_all_count(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    ams.call("JSON.SET", "d", "$", json.dumps({"few": [0] * 2000, "many": [0] * 300_000}))
    sites.wait_equal()
    sites.cut()
    ams.call("JSON.NUMINCRBY", "d", "$.few[*]", 1)
    fra.call("JSON.NUMINCRBY", "d", "$.few[*]", 2)
    assert "changes too many" in ams.error_of("JSON.NUMINCRBY", "d", "$.many[*]", 1)
    sites.mend()
    sites.wait_equal()
    assert agreed(sites.nodes) == {"few": [3] * 2000, "many": [0] * 300_000}


def test_appends_to_a_large_document_do_not_repeat_it_at_every_tick(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    size = 4 << 20
    padding = random.Random(1).randbytes(size // 2).hex()
    ams.call("JSON.SET", "d", "$", json.dumps({"list": [], "padding": padding}))
    sites.wait_equal()

    def logged() -> int:
        return int(ams.info("replication")["master_repl_offset"])
    with ams.client() as first, fra.client() as second:
        before, began, count = logged(), time.monotonic(), 0
        while time.monotonic() < began + 3:
            for client in (first, second):
                client.send("JSON.ARRAPPEND", "d", "$.list", count := count + 1)
            for client in (first, second):
                client.read()
    copies, seconds = (logged() - before) / size, time.monotonic() - began
    # A repair is logged once in its own site and twice in the other, and each needs 2 s of calm.
    assert 0.5 < copies < 3 * (seconds / 2 + 1), (copies, seconds)
    sites.wait_equal()
    assert sorted(agreed(sites.nodes)["list"]) == list(range(1, count + 1))
