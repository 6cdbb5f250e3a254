"""The balancer in the leading dashboard, with real servers."""
import json
import os
import signal
from pathlib import Path

from dashboard.dashboard_balance_test import KEYS, Reading
from dashboard.dashboard_operations_test import jobs
from lib.cluster import make_cluster, slot_of
from lib.dashboard import BROWSER_LIMIT_S, Dashboard, start_dashboard, use_browser
from lib.nodes import Node, Nodes
from lib.wait import wait_until
from lib.zipf import ZipfClient

MEASURED = {"cluster_slot_stats_enabled": "yes", "cluster_node_timeout": 30_000}
MEGABYTE = 1 << 20


def start_balancer(nodes: Nodes, node: Node, mode: str = "load", busy: int = 50) -> Dashboard:
    """By default only the memory can make a shard busy."""
    return start_dashboard(nodes, f"redis+cluster://{node.address}", "--balance", mode,
                           "--balance-after", "4s", "--balance-busy", str(busy))


def report(page: Dashboard) -> dict:
    return json.loads(page.fetch("/api/slots/balancer")[1])


def wait_decision(page: Dashboard, state: str) -> dict:
    wait_until(lambda: any(each["state"] == state for each in report(page)["decisions"]),
               lambda: f"a decision is {state}: {report(page)}", 90)
    return next(each for each in report(page)["decisions"] if each["state"] == state)


def problems(page: Dashboard, code: str) -> list[dict]:
    return [each for each in page.deployment()["problems"] if each["code"] == code]


def wait_problem(page: Dashboard, code: str) -> dict:
    wait_until(lambda: problems(page, code), lambda: f"{code} is found: {report(page)}", 90)
    return problems(page, code)[0]


def start_full_shard(nodes: Nodes, keys: list[str] = KEYS, replicas: int = 0, **settings):
    """The first of three shards uses more than half of its memory, and the others are empty."""
    primaries, others = make_cluster(nodes, replicas=replicas, maxmemory="48mb",
                                     **MEASURED | settings)
    for key in keys:
        wait_until(lambda: primaries[0].call("SET", key, os.urandom(24 * MEGABYTE // len(keys))),
                   "the key is written")
    return primaries + others


def test_a_skew_of_memory_is_mended_and_its_effect_is_listed(nodes: Nodes):
    primaries = start_full_shard(nodes)
    page = start_balancer(nodes, primaries[0])
    decision = wait_decision(page, "done")
    assert decision["reason"].startswith(f"{primaries[0].address} has 2."), decision
    assert "times the mean memory" in decision["effect"]
    sizes = [node.call("DBSIZE") for node in primaries]
    assert sum(sizes) == len(KEYS) and max(sizes) <= 1.25 * len(KEYS) / 3, sizes
    assert {job["user"] for job in jobs(page)} == {"balancer"}
    page.restart()
    assert report(page)["decisions"][0] == decision


def test_killing_the_balancer_in_the_middle_of_a_move_loses_no_write(nodes: Nodes):
    primaries, _ = make_cluster(nodes, replicas=0, **MEASURED)
    with ZipfClient(*primaries) as client:
        page = start_balancer(nodes, primaries[0], busy=0)
        wait_until(lambda: jobs(page), lambda: f"a move begins: {report(page)}", 90)
        page.stop(signal.SIGKILL)
        page.start()
        wait_until(lambda: jobs(page)[0]["state"] != "running", "the move ends", 60)
        wait_until(lambda: all(d["state"] != "running" for d in report(page)["decisions"][:1]),
                   "the old decision is closed", 60)
    assert jobs(page)[0]["state"] == "done"
    assert client.errors == [] and client.wrong_keys() == []


def test_the_balancer_rests_while_a_replica_is_down(nodes: Nodes):
    *servers, replica = start_full_shard(nodes, replicas=1)
    replica.stop(signal.SIGKILL)
    page = start_balancer(nodes, servers[0])
    resting = f"Resting. {replica.address} does not answer, or refuses the login."
    wait_until(lambda: report(page)["activity"] == resting, lambda: str(report(page)), 30)
    assert report(page)["decisions"] == []
    replica.start()
    wait_decision(page, "done")


def test_a_dry_run_in_a_browser(nodes: Nodes):
    primaries = start_full_shard(nodes)
    page = start_balancer(nodes, primaries[0], "dry-run")
    assert wait_decision(page, "proposed")["action"].startswith("Move ")
    use_browser(page, "balancer")
    assert jobs(page) == [] and primaries[0].call("DBSIZE") == len(KEYS)


def test_a_large_key_and_a_pinned_application_are_named(nodes: Nodes):
    primaries = start_full_shard(nodes, [KEYS[0]])
    page = start_balancer(nodes, primaries[0])
    assert f"The key '{KEYS[0]}' takes more memory" in wait_problem(page, "slot_too_heavy")["text"]
    primaries[0].call("DEL", KEYS[0])
    wait_until(lambda: not problems(page, "slot_too_heavy"), "the finding ends", 30)
    for number in range(50):
        primaries[0].call("SET", f"{{{KEYS[1]}}}job:{number}", os.urandom(MEGABYTE // 2))
    assert f"pinned application '{KEYS[1]}'" in wait_problem(page, "slot_too_heavy")["text"]
    assert jobs(page) == []


def test_a_hot_key_is_named(nodes: Nodes):
    primaries, _ = make_cluster(nodes, replicas=0, **MEASURED)
    wait_until(lambda: primaries[0].call("SET", KEYS[0], "v" * 20_000), "the key is written")
    with Reading(primaries[0], [KEYS[0]] * 20):
        problem = wait_problem(start_balancer(nodes, primaries[0], busy=1), "slot_too_heavy")
    assert f"The key '{KEYS[0]}'" in problem["text"]
    assert f"Slot {slot_of(KEYS[0])} " in problem["evidence"]


def test_it_says_why_it_cannot_move_and_how_many_shards_are_needed(nodes: Nodes):
    primaries = start_full_shard(nodes, cluster_slot_stats_enabled="no")
    page = start_balancer(nodes, primaries[0])
    assert "cluster-slot-stats-enabled yes" in wait_problem(page, "skew_remains")["evidence"]
    for node in primaries:
        node.call("CONFIG", "SET", "maxmemory", int(int(node.info()["used_memory"]) / 0.9))
    assert wait_problem(page, "shards_needed")["evidence"] == "This load needs 5 shards."


def test_the_description_turns_the_balancer_on_and_off(nodes: Nodes):
    primaries = start_full_shard(nodes)
    file = Path(nodes.folder, "shop.yaml")
    keys = "name: shop\nmode: cluster\nmachines: [a, b, c]\nbalanceAfter: 4s\nbalanceBusy: 50\n"
    file.write_text(keys + "balance: dry-run\n")
    page = start_dashboard(nodes, f"redis+cluster://{primaries[0].address}",
                           "--description", str(file))
    wait_decision(page, "proposed")
    file.write_text(keys)
    wait_until(lambda: report(page)["mode"] == "off", "the balancer ends", 30)


for test in [each for name, each in dict(globals()).items() if name.startswith("test_")]:
    test.limit_s = BROWSER_LIMIT_S
