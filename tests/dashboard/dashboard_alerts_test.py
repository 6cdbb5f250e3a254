"""banyan-dashboard sends alerts when a primary is lost, and when the deployment recovers."""
import json
import subprocess

from dashboard.dashboard_store_test import pair, store
from lib.dashboard import Dashboard, dashboard_path, start_dashboard
from lib.etcd import start_etcd
from lib.nodes import Nodes
from lib.proxy import url_of
from lib.wait import wait_until
from lib.webhook import Webhook

AT_RISK = "Serving, but 127.0.0.1 must not fail."


def wait_message(hook: Webhook, **wanted) -> None:
    wait_until(lambda: hook.messages and wanted.items() <= hook.messages[-1].items(),
               lambda: f"a message with {wanted} arrives: {hook.messages}", 60)


def problems(page: Dashboard) -> str:
    return "\n".join(each["text"] for each in page.deployment()["problems"])


def test_an_incident_is_told_once_although_the_leading_dashboard_dies(nodes: Nodes):
    primary, replica = pair(nodes)
    with Webhook() as hook:
        words = ["--store", start_etcd(nodes).url, "--alert-webhook", hook.url, "--name", "shop"]
        pages = [start_dashboard(nodes, url_of(primary), *words) for _ in range(2)]
        for page in pages:
            page.wait_headline(AT_RISK)
        primary.kill()
        wait_message(hook, severity="critical", lost_primaries=[primary.address])
        assert hook.messages[-1]["text"].startswith("[CRITICAL] shop: Group 1: ")
        leader = wait_until(lambda: next((page for page in pages if store(page)["leads"]), None),
                            "one leads")
        pages.remove(leader)
        # Writes reach the store in order, so this one shows that the message is recorded.
        for action in ("add", "remove"):
            wait_until(lambda: leader.fetch(f"/api/proxies/{action}",
                                            body={"proxy": replica.address})[0] == 200, action)
        leader.kill()
        wait_until(lambda: store(pages[0])["leads"], "the other one leads", 60)
        primary.start()
        wait_message(hook, headline=AT_RISK, lost_primaries=[])
        told = [(each["severity"], each["headline"]) for each in hook.messages]
        assert all(one != other for one, other in zip(told, told[1:])), told
        assert len({each["incident_began"] for each in hook.messages}) == 1


test_an_incident_is_told_once_although_the_leading_dashboard_dies.limit_s = 180


def test_a_receiver_that_refuses_is_shown_without_its_secret_and_tried_again(nodes: Nodes):
    server = nodes.banyan()
    with Webhook() as hook:
        page = start_dashboard(nodes, url_of(server), "--alert-webhook", hook.url)
        page.wait_headline(AT_RISK)
        page.post("/api/alerts/test")
        assert any("This is a test" in each["text"] for each in hook.messages)
        hook.status = 404
        status, body = page.fetch("/api/alerts/test", body={})
        assert status == 502 and b"HTTP status 404" in body, body
        server.kill()
        page.wait_headline("No server can be reached.")
        wait_until(lambda: "Alerts do not reach the webhook" in problems(page), "it is shown")
        assert "HTTP status 404" in page.log()
        assert "secret-path" not in page.log() + json.dumps(page.deployment())
        hook.status = 200
        wait_message(hook, severity="critical", headline="No server can be reached.")
        wait_until(lambda: "Alerts do not" not in problems(page), "the problem ends")


def test_a_wrong_receiver_stops_the_start(nodes: Nodes):
    done = subprocess.run([dashboard_path(), "redis://127.0.0.1:1", "--alert-webhook",
                           "hooks.example/secret-path"], cwd=nodes.folder, capture_output=True,
                          text=True, timeout=30)
    assert done.returncode == 2 and "--alert-webhook: expected a URL" in done.stderr, done
    assert "secret-path" not in done.stderr
