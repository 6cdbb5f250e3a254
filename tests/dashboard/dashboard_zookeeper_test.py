"""Several dashboards share a ZooKeeper, where Codis's clients for Java find the proxies."""
import json
import re
import subprocess

from dashboard.dashboard_operations_test import carry_out, jobs, wait_roles
from dashboard.dashboard_store_test import pair, store
from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Nodes
from lib.proxy import start_proxy, url_of
from lib.wait import wait_until
from lib.zookeeper import JAVA, ZooKeeper, start_zookeeper


def start_pages(nodes: Nodes, *words: str) -> tuple[ZooKeeper, Dashboard, Dashboard]:
    """The leader, then the other one."""
    keeper = start_zookeeper(nodes)
    pages = [start_dashboard(nodes, *words, "--store", keeper.url) for _ in range(2)]
    wait_until(lambda: sum(store(page)["leads"] for page in pages) == 1
               and all(store(page)["leader"] for page in pages), "one leads", 20)
    return keeper, *sorted(pages, key=lambda page: not store(page)["leads"])


def test_another_dashboard_takes_over(nodes: Nodes):
    primary, replica = pair(nodes)
    _, leader, other = start_pages(nodes, url_of(primary))
    wait_roles(other, primary, replica)
    wait_roles(leader, primary, replica)
    carry_out(other, "/api/promote", node=replica.address)
    leader.kill()
    wait_until(lambda: store(other)["leads"], "the other one leads", 20)
    wait_until(lambda: [job["state"] for job in jobs(other)] == ["done"], "the job has ended", 30)
    assert replica.call("ROLE")[0] == b"master"
    leader.start()
    wait_until(lambda: jobs(leader) == jobs(other) and not store(leader)["leads"], "it follows")


def test_a_frozen_leader_writes_nothing_later(nodes: Nodes):
    _, leader, other = start_pages(nodes, url_of(nodes.banyan()))
    leader.pause()
    wait_until(lambda: store(other)["leads"], "the other one leads", 20)
    other.post("/api/proxies/add", proxy="127.0.0.1:1")
    leader.resume()
    wait_until(lambda: not store(leader)["leads"], "it knows")
    wait_until(lambda: leader.fetch("/api/proxies/add", body={"proxy": "127.0.0.1:2"})[0] == 200,
               "it passes changes on")
    wait_until(lambda: all(len(json.loads(page.fetch("/api/proxies")[1])["silent"]) == 2
                           for page in (leader, other)), "both have both")


def test_changes_go_on_when_zookeeper_was_restarted(nodes: Nodes):
    keeper, leader, other = start_pages(nodes, url_of(nodes.banyan()))
    keeper.kill()
    wait_until(lambda: "ZooKeeper" in (store(leader)["trouble"] or ""), "it says what is wrong")
    assert leader.fetch("/api/proxies/add", body={"proxy": "127.0.0.1:1"})[0] == 503
    keeper.start()
    wait_until(lambda: other.fetch("/api/proxies/add", body={"proxy": "127.0.0.1:1"})[0] == 200,
               "changes are taken again", 20)


def ask(keeper: ZooKeeper, *words: str) -> str:
    return subprocess.run(
        ["java", *JAVA, "org.apache.zookeeper.ZooKeeperMain", "-server", keeper.address, *words],
        capture_output=True, text=True, timeout=30).stdout


def shown_proxies(keeper: ZooKeeper) -> set[str]:
    """As clients for Java see them."""
    names = re.findall(r"proxy-[\w.:]+", ask(keeper, "ls", "/jodis/test"))
    records = [re.search(r"\{.*\}", ask(keeper, "get", f"/jodis/test/{name}")) for name in names]
    found = [json.loads(record[0]) for record in records if record]  # others have gone meanwhile
    assert all(each["state"] == "online" for each in found)
    return {each["addr"] for each in found}


def test_clients_of_codis_find_the_proxies(nodes: Nodes):
    server = nodes.banyan()
    proxies = [start_proxy(nodes, url_of(server)) for _ in range(2)]
    addresses = {proxy.address for proxy in proxies}
    keeper, *_ = start_pages(nodes, url_of(server), "--proxies", ",".join(addresses))
    wait_until(lambda: shown_proxies(keeper) == addresses, "both are shown", 20)
    # Of a proxy of Codis, and of another program that names nodes as the dashboard does.
    for name, others in (("proxy-0a1b", "127.0.0.1:1"), ("proxy-127.0.0.1:2", "127.0.0.1:3")):
        ask(keeper, "create", f"/jodis/test/{name}", f'{{"addr":"{others}","state":"online"}}')
    remaining = {proxies[1].address, "127.0.0.1:1", "127.0.0.1:3"}
    proxies[0].kill()
    wait_until(lambda: shown_proxies(keeper) == remaining, "one has gone", 20)


test_clients_of_codis_find_the_proxies.limit_s = 120
