"""The dashboard and the doctor see what a new client would meet, while open connections work."""
import os
import signal
import subprocess
import time

from deploy.judged import remedy_in
from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Nodes
from lib.ports import free_ports
from lib.prometheus import metrics
from lib.proxy import start_proxy, url_of
from lib.switches import start_sentinel
from lib.tls import Certificates
from lib.wait import wait_until
from programs.doctor_test import banyan

DAY_S = 86_400


def causes_in(page: Dashboard) -> list[str]:
    shown = page.deployment()
    return [shown["problems"][each["cause"]]["code"] for each in shown["incidents"]]


def test_an_expired_certificate_is_an_outage_until_it_is_renewed(nodes: Nodes):
    certificates, port = Certificates(nodes.folder / "tls"), free_ports(1)
    certificates.make("server", "server", hosts=["IP:127.0.0.1"])
    server = nodes.banyan(tls_port=port, tls_auth_clients="no", **certificates.settings())
    page = start_dashboard(nodes, f"rediss://127.0.0.1:{port}", "--tls-ca-cert-file",
                           certificates.path("authority.crt"))
    page.wait_for_primary()
    assert causes_in(page) == []
    certificates.make_ending("server", time.time() - 1)
    server.process.send_signal(signal.SIGHUP)
    page.wait_headline(f"127.0.0.1:{port} accepts no new connections.", 60)
    assert causes_in(page) == ["certificate_expired"]
    certificates.make("server", "server", hosts=["IP:127.0.0.1"])
    server.process.send_signal(signal.SIGHUP)
    wait_until(lambda: causes_in(page) == [], "all is well again", 30)


def test_each_program_warns_before_its_certificate_expires(nodes: Nodes):
    certificates = Certificates(nodes.folder / "tls")
    certificates.make("server", "server", days=20)
    pages, files = [free_ports(1) for _ in range(3)], certificates.settings()
    server = nodes.banyan(tls_port=free_ports(1), metrics_port=pages[0], **files)
    sentinel = start_sentinel(nodes, server, f"metrics-port {pages[1]}",
                              f"tls-port {free_ports(1)}",
                              *(f"{name.replace('_', '-')} {path}" for name, path in files.items()))
    proxy = start_proxy(nodes, url_of(server), "--metrics", str(pages[2]), "--tls-listen",
                        str(free_ports(1)), *(word for name, path in files.items()
                                              for word in (f"--{name.replace('_', '-')}", path)))

    def days_left(port: int) -> int:
        left = metrics(port)["banyan_certificate_expires_in_seconds"].one(certificate="server")
        return round(left / DAY_S)
    assert [days_left(port) for port in pages] == [20] * 3
    for node, title in ((server, ""), (sentinel, "Sentinel "), (proxy, "the proxy ")):
        said = banyan("doctor", f"redis://{node.address}", status=1)
        assert f"A certificate of {title}{node.address} expires within 30 days." in said, said
    certificates.make("server", "server", days=90)
    for node in (server, sentinel, proxy):
        node.process.send_signal(signal.SIGHUP)
    wait_until(lambda: [days_left(port) for port in pages] == [90] * 3, "all have the new one")
    assert "certificate" not in banyan("doctor", proxy.address, status=None)


def test_a_password_that_was_changed_only_on_the_primary_is_named(nodes: Nodes):
    primary, replica = (nodes.banyan(repl_diskless_sync_delay=0) for _ in range(2))
    replica.follow(primary)
    for server in (replica, primary):
        server.call("CONFIG", "SET", "requirepass", "old", "masterauth", "old")
    page = start_dashboard(nodes, f"redis://:old@{primary.address}")
    wait_until(lambda: [each["state"] for each in page.deployment()["nodes"]] == ["up"] * 2,
               "the dashboard is connected to both", 30)
    with primary.client() as client:
        client.call("AUTH", "old")
        client.call("CONFIG", "SET", "requirepass", "new")
    wait_until(lambda: "password_differs" in causes_in(page), "the dashboard names it", 30)
    for asked, password in ((primary, "new"), (replica, "old")):
        said = banyan("doctor", asked.address, status=1, REDISCLI_AUTH=password)
        assert f"changed only on the primary {primary.address}." in said, said


def test_the_remedy_for_a_script_works_whether_or_not_it_has_written(nodes: Nodes):
    server = nodes.banyan(busy_reply_threshold=50)
    for first, survives in (("", True), ("redis.call('SET', 'k', 1) ", False)):
        with server.client(timeout_s=60) as client:
            client.send("EVAL", first + "while true do end", 0)
            wait_until(lambda: "[node_refuses]" in banyan("doctor", server.address, status=None),
                       "the doctor sees the script", 30)
            lines = remedy_in(banyan("doctor", server.address, status=1), "node_refuses")
            subprocess.run(["bash", "-c", "\n".join(lines)], timeout=30, env=os.environ)
            if survives:
                wait_until(lambda: server.call("PING") == "PONG", "the script has ended")
    assert server.process.wait(30) == 0


test_an_expired_certificate_is_an_outage_until_it_is_renewed.limit_s = 150
