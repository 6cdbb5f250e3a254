"""Outages in which the cause cannot be mended: the remedy that is printed must end them."""
import json
import signal
import socket
from contextlib import ExitStack

from deploy.deploy_test import HOSTS
from deploy.judged import Judged, address_of, remedy_in
from deploy.lost_machines_test import KEYS, on_all_primaries
from lib.dashboard import BROWSER_LIMIT_S, use_browser
from lib.nodes import Nodes
from lib.wait import wait_until

QUICK = {"cluster-node-timeout": 2000}


def kill(units):
    for unit in units:
        unit.stop(signal.SIGKILL)


def is_serving(shown):
    return shown["headline"].startswith("Serving")


def codes_in(shown):
    return {each["code"] for each in shown["problems"]}


def shard_of(shop: Judged, unit):
    return [each for each in shop.all if each.name == unit.name]


def test_a_cluster_that_has_lost_most_of_its_primaries(nodes: Nodes):
    with Judged(nodes, mode="cluster", copies=2, settings=QUICK) as shop:
        shop.start()
        shop.expect("at the start", "")
        *lost, left = shop.primaries()
        on_all_primaries(shop, *[("SET", key, 1) for key in KEYS])

        def is_charted():
            history = shop.page.post("/api/history", range_s=300)
            return (len(KEYS), 0) in zip(history["keys"][:-2], history["unserved_percent"])
        wait_until(is_charted, "the keys are in the chart", 60, 0.25)
        wait_until(lambda: sum(shop.call(unit, "DBSIZE") for unit in shop.all) == 2 * len(KEYS),
                   "the replicas have them")
        kill(lost)
        shown = shop.wait_shown(lambda shown: shown["headline"].startswith("No slot is served.")
                                and len(shown["incidents"]) == 2, "the outage")
        assert all(f"{address_of(unit)} is down." in shown["headline"] for unit in lost), shown
        assert shown["totals"]["keys"] is None and shown["totals"]["unserved_percent"] == 100
        assert [group["outage"] for group in shown["groups"]] == ["all"] * 3
        wait_until(lambda: "An outage has begun. " in shop.page.activity(), "it is an event")
        said = shop.doctor(left)
        assert "Outage: No slot is served." in said and "TAKEOVER" in said, said
        shop.mend("no_primary", left)
        shop.wait_shown(is_serving, "the cluster serves again")
        wait_until(lambda: "The outage is over, after " in shop.page.activity(), "that is an event")
        history = shop.page.post("/api/history", range_s=300)
        samples = list(zip(history["keys"], history["unserved_percent"]))
        during = [keys for keys, unserved in samples[samples.index((len(KEYS), 0)):]
                  if unserved == 100]
        assert None in during and set(during) <= {None, len(KEYS)}, during


def test_a_shard_without_any_copy(nodes: Nodes):
    with Judged(nodes, mode="cluster", copies=2, settings=QUICK) as shop:
        shop.start()
        shop.expect("at the start", "")
        first, left, _ = shop.primaries()
        kill(shard_of(shop, first))
        shown = shop.wait_shown(lambda shown: "no_primary" in codes_in(shown) and sum(
            each["code"] == "node_down" for each in shown["problems"]) == 2, "the outage")
        subject, = (each["subject"] for each in shown["problems"] if each["code"] == "no_primary")
        plan = shop.page.post("/api/remedy", code="no_primary", subject=subject)
        assert plan["confirm"]["count"] in (5461, 5462), plan
        request = {"code": "no_primary", "subject": subject, "plan": plan["plan"]}
        assert shop.page.fetch("/api/remedy", body=request)[0] == 400, "the loss needs consent"
        shop.mend("no_primary", left)
        shop.wait_shown(is_serving, "the slots are served again")


def test_a_shard_that_has_lost_most_of_its_voters(nodes: Nodes):
    with Judged(nodes, mode="cluster", durability="quorum", settings=QUICK) as shop:
        shop.start()
        shop.expect("at the start", "")
        primary = shop.primaries()[0]
        left, other = (unit for unit in shard_of(shop, primary) if unit != primary)
        kill([primary, other])
        shop.wait_shown(lambda shown: "no_primary" in codes_in(shown), "the outage")
        shop.mend("no_primary", left)
        shop.wait_shown(is_serving, "the shard serves again")


def test_a_group_that_has_lost_its_primary_and_most_sentinels(nodes: Nodes):
    with Judged(nodes) as shop:
        shop.start()
        shop.expect("at the start", "")
        left = shop.replicas()[0]
        lost = [unit for unit in (*shop.sentinels, *shop.all) if unit.machine != left.machine]
        kill(lost)
        shown = shop.wait_shown(lambda shown: "no_primary" in codes_in(shown) and [
            shown["problems"][each["cause"]]["code"] for each in shown["incidents"]
        ] == ["machine_down"] * 2, "two machines are the causes")
        assert shown["headline"] == "g: no primary is available."
        shop.mend("no_primary")
        shop.wait_shown(is_serving, "the replica serves")
        assert shop.call(left, "SET", "k", "v") == "OK"
        for unit in lost:
            unit.start(shop.programs)
        shop.wait_shown(lambda shown: codes_in(shown) == {"lease_differs"}, "its lease is missed")
        shop.mend("lease_differs")
        shop.expect("the lease is back", "")


def fill_up(shop: Judged, stack: ExitStack, unit):
    """Opens connections until the server refuses one, and keeps them."""
    shop.call(unit, "CONFIG", "SET", "maxclients", 30)
    host, port = address_of(unit).split(":")

    def is_full():
        for _ in range(5):
            stack.enter_context(socket.create_connection((host, int(port))))
        return "clients_full" in codes_in(shop.page.deployment()) and \
            f"{address_of(unit)} refuses new connections." in shop.doctor()
    wait_until(is_full, "the dashboard and the doctor report it", 60, 0.5)


def test_servers_at_maxclients(nodes: Nodes):
    with Judged(nodes) as shop, ExitStack() as leaked:
        shop.start()
        shop.expect("at the start", "")
        for unit, level, words in ((shop.replicas()[0], "warn", "systemctl restart banyan@"),
                                   (shop.primaries()[0], "bad", "SENTINEL FAILOVER")):
            fill_up(shop, leaked, unit)
            shop.wait_shown(lambda shown: shown["level"] == level, "it matters that much")
            assert "[clients_full]" in shop.doctor(unit)
            lines = remedy_in(shop.doctor(), "clients_full")
            assert words in lines[-1], lines
            shop.run_lines(lines)
            shop.expect("the connections are closed", "")


def test_the_button_ends_when_the_finding_has_gone(nodes: Nodes):
    with Judged(nodes) as shop:
        shop.start()
        shop.expect("at the start", "")
        for unit in shop.sentinels:
            shop.call(unit, "SENTINEL", "SET", "g", "quorum", 4)
        shop.expect("four must agree", "quorum_too_high critical_machine")
        assert shop.page.fetch("/api/remedy", body={"code": "node_down", "subject": "g"})[0] == 409
        request = {"code": "quorum_too_high", "subject": "g"}
        plan = shop.page.post("/api/remedy", **request)
        assert plan["commands"] == [f"{host}:26379> SENTINEL SET g quorum 2" for host in HOSTS[:3]]
        shop.page.post("/api/remedy", **request, plan=plan["plan"])

        def is_done():
            job, = json.loads(shop.page.fetch("/api/jobs")[1])
            assert job["state"] in ("running", "done"), job
            return job["state"] == "done"
        wait_until(is_done, "the job ends", 60)
        assert "quorum_too_high" not in shop.doctor()


def test_an_outage_in_a_browser(nodes: Nodes):
    with Judged(nodes, mode="cluster", copies=2, settings=QUICK) as shop:
        shop.start()
        shop.expect("at the start", "")
        kill([unit for unit in shop.all if unit.machine.name == HOSTS[0]] +
             [unit for unit in shop.primaries() if unit.machine.name == HOSTS[1]])
        shop.wait_shown(lambda shown: shown["headline"].startswith("No slot") and
                        sum(each["state"] == "down" for each in shown["nodes"]) == 3, "the outage")
        wait_until(lambda: "An outage has begun." in shop.page.activity(), "it is an event")
        use_browser(shop.page, "outage", "admin:secret@")


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = BROWSER_LIMIT_S
