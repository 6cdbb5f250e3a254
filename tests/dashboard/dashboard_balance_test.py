"""banyan-dashboard balances slots by their load, and reports how far each move is."""
import json
import threading

from dashboard.dashboard_chores_test import refusal
from dashboard.dashboard_operations_test import (carry_out, jobs, owns, start_cluster_page,
                                                 wait_job)
from dashboard.sharded_test import start_groups
from lib.cluster import SLOTS, make_cluster, slot_of
from lib.dashboard import BROWSER_LIMIT_S, use_browser
from lib.nodes import Node, Nodes
from lib.wait import wait_until

# Each of these keys has a slot of its own at the first of three primaries.
KEYS = [key for key in map(str, range(300)) if slot_of(key) < SLOTS // 3][:60]


class Reading:
    """Reads these keys without a pause, and ignores redirections."""

    def __init__(self, node: Node, keys: list[str]):
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run, args=(node, keys))

    def run(self, node: Node, keys: list[str]) -> None:
        with node.client() as client:
            while not self.ended.wait(0.005):
                client.pipeline([("GET", key) for key in keys])

    def __enter__(self) -> None:
        self.thread.start()

    def __exit__(self, *_) -> None:
        self.ended.set()
        self.thread.join()


def start_skewed_cluster(nodes: Nodes, **settings) -> list[Node]:
    primaries, _ = make_cluster(nodes, replicas=0, **settings)
    for key in KEYS:
        wait_until(lambda: primaries[0].call("SET", key, "v" * 1000), "the key is written")
    return primaries


def test_keys_are_balanced_and_what_is_not_measured_is_refused(nodes: Nodes):
    primaries = start_skewed_cluster(nodes)
    page = start_cluster_page(nodes, primaries[0])
    assert page.fetch("/api/slots/balance", body={"by": "weight"})[0] == 400
    assert "cluster-slot-stats-enabled" in refusal(page, "/api/slots/balance", by="memory")
    plan = page.post("/api/slots/balance", by="keys")
    assert sorted((each["before"], each["after"]) for each in plan["loads"]) == [
        (0, 20), (0, 20), (60, 20)]
    wait_job(page, page.post("/api/slots/balance", by="keys", plan=plan["plan"])["job"])
    wait_until(lambda: [node.call("DBSIZE") for node in primaries] == [20] * 3, "they are even")
    assert "No move" in refusal(page, "/api/slots/balance", by="keys", plan=plan["plan"])


def test_a_balance_is_confirmed_although_the_load_has_changed(nodes: Nodes):
    primaries = start_skewed_cluster(nodes, cluster_slot_stats_enabled="yes")
    page = start_cluster_page(nodes, primaries[0])
    with primaries[0].client() as client:  # what was read before the preview must not count
        client.pipeline([("GET", KEYS[2])] * 20_000)
    with Reading(primaries[0], [KEYS[0]] * 8 + [KEYS[1]]):
        plan = page.post("/api/slots/balance", by="network")
    assert plan["effects"][0].startswith(f"Slot {slot_of(KEYS[0])} alone has"), plan
    with Reading(primaries[0], KEYS[10:]):
        wait_job(page, page.post("/api/slots/balance", by="network", plan=plan["plan"])["job"])
    assert [key for key in KEYS if not owns(primaries[0], slot_of(key))] == [KEYS[1]]


def test_sharded_groups_are_balanced_by_the_last_count(nodes: Nodes):
    groups = [nodes.banyan(repl_diskless_sync_delay=0) for _ in range(2)]
    page, proxy = start_groups(nodes, *groups)
    proxy.call("MSET", *(word for key in KEYS for word in (key, "v" * 100)))
    wait_job(page, carry_out(page, "/api/slots/move", slots="512-1023", to=groups[0].address))
    assert "count" in refusal(page, "/api/slots/balance", by="keys")
    wait_until(lambda: groups[1].call("EXISTS", *KEYS) == 0, "the moved keys are deleted")
    page.post("/api/data/count")
    wait_until(lambda: json.loads(page.fetch("/api/slots")[1])["metrics"], "the keys are counted")
    number = carry_out(page, "/api/slots/balance", by="keys")
    page.post("/api/jobs/pause", job=number)
    route, = wait_job(page, number, "paused")["routes"]
    assert (route["from"], route["to"]) == (groups[0].address, groups[1].address)
    assert route["bytes_sent"] > 0 and 0 < route["percent"] < 100, route
    page.restart()
    assert jobs(page)[-1]["routes"] == [route]
    wait_until(lambda: len([each for each in page.deployment()["groups"] if each["slots"]]) == 2,
               "the dashboard has the map")
    page.post("/api/jobs/continue", job=number)
    assert wait_job(page, number)["routes"] == []
    assert abs(groups[1].call("EXISTS", *KEYS) - 30) <= 1


def test_a_balance_in_a_browser(nodes: Nodes):
    primaries = start_skewed_cluster(nodes, cluster_slot_stats_enabled="yes")
    with Reading(primaries[0], KEYS[:12] + KEYS[:3] * 2):
        use_browser(start_cluster_page(nodes, primaries[0]), "balance")


test_a_balance_in_a_browser.limit_s = BROWSER_LIMIT_S
