"""banyan-dashboard deletes exactly the keys that the preview of a prefix has counted."""
import json

from dashboard.dashboard_data_test import start
from dashboard.dashboard_operations_test import carry_out, wait_job
from dashboard.sharded_test import MAP, NO_DELAY, slot_of, start_groups
from lib import cluster
from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Node, Nodes
from lib.proxy import url_of
from lib.wait import wait_until

PATH = "/api/data/deletion"


def store(server: Node, keys: list) -> None:
    with server.client() as client:
        client.pipeline([("SET", key, "v") for key in keys])


def status(page: Dashboard) -> dict:
    return page.post(f"{PATH}/status")


def after(page: Dashboard, state: str) -> dict:
    wait_until(lambda: status(page)["state"] != state, lambda: f"it ends: {status(page)}", 50)
    return status(page)


def preview(page: Dashboard, prefix: str, **fields) -> dict:
    page.post(f"{PATH}/preview", prefix=prefix, **fields)
    return after(page, "counting")


def confirm(page: Dashboard, counted: dict) -> None:
    page.post(f"{PATH}/start", deletion=counted["deletion"], keys=counted["keys"])


def test_exactly_the_counted_keys_are_deleted(nodes: Nodes):
    server, audit = nodes.banyan(), nodes.folder / "audit"
    doomed = [b"a*[\\:%03d" % n for n in range(300)] + [b"a*[\\:\xff"]
    store(server, [*doomed, "ab[\\:1", "a*"])
    page = start_dashboard(nodes, url_of(server), "--audit-file", str(audit))
    wait_until(lambda: page.deployment()["groups"], "the group is found")
    assert page.fetch(f"{PATH}/preview", body={"prefix": ""})[0] == 400
    replaced = preview(page, "a", db=2)
    assert replaced["keys"] == 0
    counted = preview(page, "a*[\\:")
    assert (counted["state"], counted["keys"], counted["is_partial"]) == ("ready", 301, False)
    assert counted["examples"] == [key.decode() for key in doomed[:10]]
    assert counted["bytes"] == sum(server.call("MEMORY", "USAGE", key) for key in doomed)
    for number, keys in ((replaced["deletion"], 301), (counted["deletion"], 300)):
        assert page.fetch(f"{PATH}/start", body={"deletion": number, "keys": keys})[0] == 409
    server.call("DEL", doomed[0])
    server.call("SET", "a*[\\:later", "v")
    confirm(page, counted)
    done = after(page, "deleting")
    assert (done["state"], done["deleted"], done["missing"]) == ("done", 300, 1)
    assert sorted(server.call("KEYS", "*")) == [b"a*", b"a*[\\:later", b"ab[\\:1"]
    again = {"deletion": counted["deletion"], "keys": 301}
    assert page.fetch(f"{PATH}/start", body=again)[0] == 409
    begun, ended = map(json.loads, audit.read_text().splitlines())
    assert (begun["action"], begun["prefix"], begun["keys"]) == ("delete prefix", "a*[\\:", 301)
    assert (ended["action"], ended["state"], ended["deleted"]) == ("deletion ended", "done", 300)


def test_a_deletion_can_be_stopped_and_reports_errors(nodes: Nodes):
    server = nodes.redis()
    store(server, [f"k{n}" for n in range(500)])
    page = start(nodes, server)
    counted = preview(page, "k")
    server.call("CLIENT", "PAUSE", 60_000, "WRITE")
    confirm(page, counted)
    wait_until(lambda: server.info("clients")["blocked_clients"] == "1", "a request waits")
    assert page.fetch(f"{PATH}/preview", body={"prefix": "k"})[0] == 409
    page.post(f"{PATH}/stop", deletion=counted["deletion"])
    server.call("CLIENT", "UNPAUSE")
    stopped = after(page, "deleting")
    assert stopped["state"] == "stopped"
    assert 400 <= server.call("DBSIZE") == 500 - stopped["deleted"]

    server.call("ACL", "SETUSER", "default", "-unlink")
    confirm(page, preview(page, "k"))
    failed = after(page, "deleting")
    assert failed["state"] == "failed" and "'unlink'" in failed["error"]
    server.call("ACL", "SETUSER", "default", "-scan")
    failed = preview(page, "k")
    assert failed["state"] == "failed" and "'scan'" in failed["error"]


def test_a_preview_that_reaches_its_limit_covers_only_the_counted_keys(nodes: Nodes):
    server = nodes.banyan()
    store(server, [f"k{n}" for n in range(500)])
    page = start(nodes, server)
    counted = preview(page, "k", keys_max=150)
    assert (counted["state"], counted["keys"], counted["is_partial"]) == ("ready", 150, True)
    confirm(page, counted)
    assert (after(page, "deleting")["deleted"], server.call("DBSIZE")) == (150, 350)


def test_a_deletion_in_a_cluster_survives_failovers(nodes: Nodes):
    primaries, replicas = cluster.make_cluster(nodes)
    page = start(nodes, primaries[0], "redis+cluster", 3)
    page.wait_headline("Serving, but 127.0.0.1 must not fail.")
    client = cluster.ClusterClient(*primaries)
    for n in range(300):
        client.call("SET", f"k{n}", "v")
    client.close()
    for primary, replica in zip(primaries, replicas):
        nodes.wait_in_step(primary, replica)
    lost = primaries[0].call("KEYS", "*")
    counted = preview(page, "k")
    assert counted["keys"] == 300
    primaries[2].call("CLIENT", "PAUSE", 60_000, "WRITE")  # its slots come last
    confirm(page, counted)
    wait_until(lambda: primaries[0].call("DBSIZE") == primaries[1].call("DBSIZE") == 0, "deleted")
    replicas[0].call("CLUSTER", "FAILOVER")
    wait_until(lambda: any(group["primary"] == replicas[0].address
                           for group in page.deployment()["groups"]), "the failover is seen", 30)
    store(replicas[0], lost)  # as if the replica had missed the deletions
    primaries[2].kill()
    done = after(page, "deleting")
    assert (done["state"], done["deleted"], done["error"]) == ("done", 300, "")
    assert [each.call("DBSIZE") for each in (replicas[0], primaries[1], replicas[2])] == [0, 0, 0]


def test_a_deletion_in_sharded_groups_follows_the_slot_map(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    keys = [f"banyan:{n}" for n in range(200)]
    proxy.call("MSET", *(word for key in keys for word in (key, "v")))
    counted = preview(page, "banyan")
    assert counted["keys"] == 200, "the slot map is not counted"
    moved = next(key for key in keys if first.call("EXISTS", key))
    wait_job(page, carry_out(page, "/api/slots/move", slots=str(slot_of(moved)), to=second.address))
    wait_until(lambda: not first.call("EXISTS", moved) and b"left" not in first.call(
        "HGET", MAP, "map"), "the move has cleaned up", 20)
    version = int(first.call("HGET", MAP, "version"))
    first.call("HSET", MAP, "version", version + 1)  # as if another dashboard had closed a slot
    before = first.call("DBSIZE")
    confirm(page, counted)
    wait_until(lambda: "is being moved" in status(page)["error"], "it waits for the move")
    new = next(key for key in map(str, range(999)) if slot_of(key) < slot_of(moved))
    long = {"key": new, "type": "string", "value": "v" * 200_000}  # is saved without a script
    assert page.fetch("/api/data/edit", body=long)[0] == 409
    assert first.call("DBSIZE") == before
    first.call("HSET", MAP, "version", version)
    page.post("/api/data/edit", **long)
    assert after(page, "deleting")["deleted"] == 200
    assert proxy.call("EXISTS", *keys) == 0
    assert first.call("EXISTS", MAP) == second.call("EXISTS", MAP) == 1
    assert page.fetch(f"{PATH}/preview", body={"prefix": "a", "db": 1})[0] == 400
