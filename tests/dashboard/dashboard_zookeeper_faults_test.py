"""Dashboards whose ZooKeeper is restored, has a quota, or wants a login."""
import re

from dashboard.store_steps import (PATIENCE_S, change, check_restore, login, start_page,
                                   wait_leads, wait_refusal, wait_trouble)
from lib.nodes import Nodes
from lib.wait import wait_until
from lib.zookeeper import start_zookeeper


def test_it_leads_after_a_restore(nodes: Nodes):
    keeper = start_zookeeper(nodes)
    check_restore(nodes, keeper, keeper.url)


def test_names_may_be_paths_and_parents_of_each_other(nodes: Nodes):
    keeper, server = start_zookeeper(nodes), nodes.banyan()
    for url in (keeper.url + "/apps/shop", keeper.url):
        change(start_page(nodes, server, url), "add", server.port)


def test_it_replaces_a_leader_that_was_copied_as_an_ordinary_node(nodes: Nodes):
    keeper = start_zookeeper(nodes)
    assert "Created /banyan/test/leader" in keeper.run(
        "create /banyan", "create /banyan/test", "create /banyan/test/leader gone:1")
    wait_leads(start_page(nodes, nodes.banyan(), keeper.url))


def test_its_nodes_belong_to_its_login(nodes: Nodes):
    keeper, server = start_zookeeper(nodes), nodes.banyan()
    page = start_page(nodes, server, keeper.url, "--proxies", server.address,
                      *login(nodes, "ann", "hush"))
    wait_leads(page)
    proxy = f"/jodis/test/proxy-{server.address}"
    wait_until(lambda: "online" in keeper.run(f"get {proxy}"), "all may read it", PATIENCE_S)
    said = keeper.run("get /banyan/test", "set /banyan/test/leader x", f"delete {proxy}")
    assert len(re.findall("Insufficient permission|Authentication is not valid", said)) == 3, said
    wait_trouble(start_page(nodes, server, keeper.url, *login(nodes, "ann", "hush2")), "NoAuth")
    wait_leads(start_page(nodes, server, keeper.url + "2", *login(nodes, "bob")))
    keeper.kill()
    keeper.start(within_s=PATIENCE_S)
    change(page, "add", server.port)


def test_all_dashboards_say_that_they_may_not_write(nodes: Nodes):
    keeper, server = start_zookeeper(nodes), nodes.banyan()
    pages = [start_page(nodes, server, keeper.url) for _ in range(2)]
    wait_leads(*pages)
    keeper.run("setAcl /banyan/test world:anyone:cdra")
    wait_refusal(pages[0], "NoAuth")
    for page in pages:
        wait_trouble(page, "cannot write /banyan/test: access is denied")
    keeper.run("setAcl /banyan/test world:anyone:cdrwa")
    wait_leads(*pages)
    assert [page.log().count("NoAuth") for page in pages] == [1, 1]


def test_a_quota_is_reported(nodes: Nodes):
    keeper, server = start_zookeeper(nodes, "enforceQuota=true"), nodes.banyan()
    page = start_page(nodes, server, keeper.url)
    wait_leads(page)
    keeper.run("setquota -B 1 /banyan/test")
    wait_refusal(page, "QuotaExceeded")
    wait_trouble(page, "QuotaExceeded")
    keeper.run("delquota /banyan/test")
    change(page, "add", server.port)
    wait_leads(page)


def test_a_zookeeper_that_requires_a_login_says_so(nodes: Nodes):
    keeper = start_zookeeper(nodes, "enforce.auth.enabled=true", "enforce.auth.schemes=digest")
    server = nodes.banyan()
    wait_trouble(start_page(nodes, server, keeper.url), "requires authentication")
    wait_leads(start_page(nodes, server, keeper.url, *login(nodes, "ann")))


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 180
