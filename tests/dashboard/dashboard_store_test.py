"""banyan-dashboard remembers its operations, in a file or in an etcd that several share."""
import json

from dashboard.dashboard_operations_test import (carry_out, jobs, owns, start_cluster_page,
                                                 wait_job, wait_roles)
from lib.cluster import make_cluster
from lib.dashboard import Dashboard, start_dashboard
from lib.etcd import start_etcd
from lib.nodes import Node, Nodes
from lib.proxy import url_of
from lib.wait import wait_until


def pair(nodes: Nodes) -> tuple[Node, Node]:
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    return primary, replica


def store(page: Dashboard) -> dict:
    return json.loads(page.fetch("/api/store")[1])


def start_several(nodes: Nodes, url: str, count: int = 2) -> tuple[Dashboard, list[Dashboard]]:
    """With one etcd, the last one of `nodes`: the one that leads, and the others."""
    kept = ["--store", start_etcd(nodes).url]
    pages = [start_dashboard(nodes, url, *kept) for _ in range(count)]
    wait_until(lambda: all(store(page)["leader"] for page in pages), "all know the leader")
    leader = wait_until(lambda: next((page for page in pages if store(page)["leads"]), None),
                        "one leads")
    pages.remove(leader)
    return leader, pages


def test_jobs_and_activity_last_over_a_crash(nodes: Nodes):
    primary, replica = pair(nodes)
    page = start_dashboard(nodes, url_of(primary))
    wait_roles(page, primary, replica)
    wait_job(page, carry_out(page, "/api/promote", node=replica.address))
    wait_until(lambda: "is the new primary" in page.activity(), "the change is told")
    before = jobs(page), page.activity()
    wait_until(lambda: all(text in page.state_file.read_text() for text in
                           ("is the new primary", '"state":"done"')), "both are on the disk")
    page.kill()
    page.start()
    assert (jobs(page), page.activity()) == before
    wait_roles(page, primary, replica)
    wait_job(page, carry_out(page, "/api/jobs/undo", job=1))
    assert [job["number"] for job in jobs(page)] == [1, 2]


def test_a_move_that_was_only_recorded_is_not_taken_for_an_earlier_one(nodes: Nodes):
    (source, target, *_), _ = make_cluster(nodes)
    page = start_cluster_page(nodes, source)
    wait_job(page, carry_out(page, "/api/slots/move", slots="0", to=target.address))
    wait_until(lambda: page.fetch("/api/jobs/undo", body={"job": 1})[0] == 200, "it can be undone")
    wait_job(page, carry_out(page, "/api/jobs/undo", job=1))
    page.stop()
    assert owns(source, 0)
    text = page.state_file.read_text()
    record = next(line for line in text.splitlines() if line.startswith("jobs/1 "))
    begun = json.loads(record.removeprefix("jobs/1 ")) | {"ended": 0, "state": "running"}
    page.state_file.write_text(text.replace(record, f"jobs/1 {json.dumps(begun)}"))
    page.start()
    wait_job(page, 1)
    assert owns(target, 0)


def test_a_broken_file_is_named_and_stays(nodes: Nodes):
    server = nodes.banyan()
    page = start_dashboard(nodes, url_of(server))
    page.stop()
    for text in ("banyan-dashboard 1\njobs/1 {\"a\nend\n", "banyan-dashboard 1\n", "rubbish\n"):
        page.state_file.write_text(text)
        said = " ".join(page.start_in_vain())
        assert page.state_file.name in said and ("line" in said or "is truncated" in said), said
        assert page.state_file.read_text() == text


def test_two_dashboards_do_not_share_a_file(nodes: Nodes):
    url = url_of(nodes.banyan())
    first = start_dashboard(nodes, url)
    second = Dashboard(nodes.folder / "second", [url, "--store", str(first.state_file)])
    assert "another dashboard is using this file" in " ".join(second.start_in_vain())


def test_any_dashboard_takes_orders_and_shows_them(nodes: Nodes):
    primary, replica = pair(nodes)
    leader, (other, third) = start_several(nodes, url_of(primary), 3)
    wait_roles(leader, primary, replica)
    number = carry_out(other, "/api/promote", node=replica.address)
    wait_job(leader, number)
    for page in (other, third):
        wait_until(lambda: jobs(page) == jobs(leader), "all show the job")
        assert store(page)["leader"] == leader.address


def test_without_etcd_the_page_shows_and_changes_are_refused(nodes: Nodes):
    primary, replica = pair(nodes)
    leader, (other,) = start_several(nodes, url_of(primary))
    etcd = nodes.nodes[2]
    wait_roles(leader, primary, replica)
    wait_roles(other, primary, replica)
    plan = leader.post("/api/promote", node=replica.address)["plan"]
    etcd.kill()
    for page in (leader, other):
        status, why = page.fetch("/api/promote", body={"node": replica.address, "plan": plan})
        assert status == 503 and b"etcd" in why, why
    replica.kill()
    for page in (leader, other):
        wait_until(lambda: f"{replica.address} is silent" in page.activity(), "it still watches")
    assert primary.call("ROLE")[0] == b"master"
    replica.start()
    etcd.start()
    wait_until(lambda: store(leader)["leader"] and not store(leader)["trouble"], "one leads again")
    wait_roles(leader, primary, replica)
    assert jobs(leader) == []


def test_clients_find_proxies(nodes: Nodes):
    given, added, dead = [nodes.banyan() for _ in range(3)]  # they answer PING, as proxies do
    dead.kill()
    page = start_dashboard(nodes, url_of(given), "--proxies", f"{given.address},{dead.address}")

    def proxies() -> dict:
        return json.loads(page.fetch("/api/proxies")[1])
    silent = [dead.address]
    wait_until(lambda: proxies() == {"running": [given.address], "silent": silent}, "one runs")
    page.post("/api/proxies/add", proxy=added.address)
    both = sorted([given.address, added.address])
    wait_until(lambda: proxies()["running"] == both, "two run")
    page.restart()
    wait_until(lambda: proxies()["running"] == both, "both are still known")
    added.kill()
    wait_until(lambda: proxies()["running"] == [given.address], "one runs")
    page.post("/api/proxies/remove", proxy=added.address)
    wait_until(lambda: proxies()["silent"] == silent, "it is forgotten")
