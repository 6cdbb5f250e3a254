"""The charts, the topology and the view Latency of the dashboard's page, in a browser."""
import threading
from concurrent.futures import ThreadPoolExecutor

from lib.dashboard import BROWSER_LIMIT_S, start_dashboard, use_browser
from lib.nodes import Node, Nodes
from lib.proxy import url_of


def test_charts_and_the_topology_in_a_browser(nodes: Nodes):
    use_browser(start_dashboard(nodes, url_of(nodes.banyan())), "overview")


test_charts_and_the_topology_in_a_browser.limit_s = BROWSER_LIMIT_S


def test_latency_and_sorted_nodes_in_a_browser(nodes: Nodes):
    use_browser(start_dashboard(nodes, url_of(nodes.banyan())), "latency")


test_latency_and_sorted_nodes_in_a_browser.limit_s = BROWSER_LIMIT_S


def read_greeting(server: Node, is_over: threading.Event) -> None:
    with server.client() as client:
        while not is_over.wait(0.01):
            client.pipeline([("GET", "greeting")] * 100)


def test_real_figures_below_a_path_prefix_in_a_browser(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    primary.call("CONFIG", "SET", "slowlog-log-slower-than", 0)
    primary.call("SET", "greeting", "hello")
    primary.call("CONFIG", "SET", "slowlog-log-slower-than", -1)
    page = start_dashboard(nodes, url_of(primary))
    is_over = threading.Event()
    with ThreadPoolExecutor() as pool:
        reading = pool.submit(read_greeting, primary, is_over)
        try:
            use_browser(page, "live")
        finally:
            is_over.set()
        reading.result()


test_real_figures_below_a_path_prefix_in_a_browser.limit_s = BROWSER_LIMIT_S


def test_a_page_that_was_opened_early_follows_the_groups_in_a_browser(nodes: Nodes):
    page = start_dashboard(nodes, url_of(nodes.banyan()))
    page.wait_for_primary()
    use_browser(page, "early")


test_a_page_that_was_opened_early_follows_the_groups_in_a_browser.limit_s = BROWSER_LIMIT_S


def test_zoom_lines_problems_and_a_phone_in_a_browser(nodes: Nodes):
    use_browser(start_dashboard(nodes, url_of(nodes.banyan())), "zoom")


test_zoom_lines_problems_and_a_phone_in_a_browser.limit_s = BROWSER_LIMIT_S


def test_a_logout_ends_the_access_of_a_browser(nodes: Nodes):
    users, audit = nodes.folder / "users", nodes.folder / "audit"
    users.write_text("ann operate secret\n")
    page = start_dashboard(nodes, url_of(nodes.banyan()), "--users-file", str(users),
                           "--audit-file", str(audit))
    use_browser(page, "logout")
    assert '"user":"ann","from":"127.0.0.1","action":"log out"' in audit.read_text()
    for _ in range(12):
        assert page.fetch("/api/user", "logged-out", "logged-out")[0] == 401
    assert page.fetch("/api/user", "secret", "ann")[0] == 200, "the address is not locked"


test_a_logout_ends_the_access_of_a_browser.limit_s = BROWSER_LIMIT_S
