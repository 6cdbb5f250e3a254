"""The dashboard serves HTTPS, reaches servers, Sentinels and proxies with TLS, and logs in to
Sentinels."""
import json
import signal
import ssl
import subprocess
from pathlib import Path

from dashboard.dashboard_operations_test import carry_out, wait_job, wait_roles
from dashboard.sharded_test import SLOTS, skip_first_wait, slot_map, slot_of
from lib.cluster import make_cluster
from lib.dashboard import Dashboard, dashboard_path, start_dashboard
from lib.etcd import start_etcd
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.proxy import start_proxy, url_of
from lib.tls import Certificates
from lib.wait import wait_until

HERE = ["IP:127.0.0.1"]


def certificates(nodes: Nodes, folder: str = "tls") -> Certificates:
    made = Certificates(nodes.folder / folder)
    made.make("server", "server", hosts=HERE)
    return made


def trusting(tls: Certificates) -> list[str]:
    return ["--tls-ca-cert-file", tls.path("authority.crt")]


def presenting(tls: Certificates, prefix: str = "--tls") -> list[str]:
    return [f"{prefix}-cert-file", tls.path("server.crt"), f"{prefix}-key-file",
            tls.path("server.key")]


def admin(nodes: Nodes) -> list[str]:
    file = nodes.folder / "password"
    file.write_text("secret\n")
    return ["--password-file", str(file)]


def start_encrypted(nodes: Nodes, *words: str) -> Dashboard:
    """A dashboard for the servers of nodes.tls, which do not ask for a client certificate."""
    return start_dashboard(nodes, *words, *trusting(nodes.tls))


def test_the_page_is_served_with_https_and_takes_up_a_new_certificate(nodes: Nodes):
    tls, plain = certificates(nodes), free_port()
    page = start_dashboard(nodes, url_of(nodes.banyan()), *presenting(tls), "--listen",
                           f"127.0.0.1:{plain}", tls=tls)
    assert page.fetch("/page.js")[0] == 200 and page.fetch("/", Host="evil.example")[0] == 403
    assert page.fetch("/api/user", body={"long": "x" * (3 << 20)})[0] == 404, "it was read"
    beside = Dashboard(page.folder, [])
    beside.port = plain
    assert beside.fetch("/api/user")[0] == 200
    assert Path(f"{beside.state_file}.lock").exists(), "the store is named after the plain port"

    def is_presented(certificate: str) -> bool:
        return ssl.get_server_certificate((page.host, page.port)) == certificate
    tls.make("server", "renewed", hosts=HERE)
    renewed = Path(tls.path("server.crt")).read_text()
    assert not is_presented(renewed)
    page.process.send_signal(signal.SIGHUP)
    wait_until(lambda: is_presented(renewed), "the new certificate is presented")
    Path(tls.path("server.key")).write_text("damaged")
    page.process.send_signal(signal.SIGHUP)
    wait_until(lambda: "old ones stay in use: Cannot load the private key" in page.log(),
               page.log)
    assert is_presented(renewed)


def test_changes_are_forwarded_to_the_leader_with_https(nodes: Nodes):
    tls, server, etcd = certificates(nodes), nodes.banyan(), start_etcd(nodes)
    words = [url_of(server), "--store", etcd.url, *admin(nodes), *presenting(tls)]

    def leader_of(page: Dashboard) -> str:
        return json.loads(page.fetch("/api/store", "secret")[1])["leader"]

    def change(page: Dashboard) -> tuple[int, bytes]:
        wait_until(lambda: leader_of(page) == leader.address, "it knows the leader", 30)
        return page.fetch("/api/proxies/add", "secret", body={"proxy": server.address})
    leader = start_dashboard(nodes, *words, tls=tls)
    assert change(leader)[0] == 200
    assert change(start_dashboard(nodes, *words, *trusting(tls), tls=tls))[0] == 200
    status, body = change(start_dashboard(nodes, *words, *trusting(certificates(nodes, "other")),
                                          tls=tls))
    assert status == 503 and b"certificate" in body, body
    assert "The TLS handshake with 127.0.0.1 failed" in leader.log()


def test_data_and_operations_of_a_cluster_with_tls(nodes: Nodes):
    nodes.tls = certificates(nodes)
    primaries, replicas = make_cluster(nodes, 2, 2, tls_auth_clients="no")
    page = start_encrypted(nodes, f"rediss+cluster://{primaries[0].address}")
    wait_roles(page, *primaries, *replicas)
    primaries[0].call("SET", "hello", "over TLS")  # in slot 866
    wait_until(lambda: b"over TLS" in page.fetch("/api/data/read", body={"key": "hello"})[1],
               "the key is read")
    wait_job(page, carry_out(page, "/api/slots/move", slots="866", to=primaries[1].address))
    assert primaries[1].call("GET", "hello") == b"over TLS"


def test_slots_move_between_groups_and_proxies_are_seen_with_tls(nodes: Nodes):
    nodes.tls = tls = certificates(nodes)
    groups = [nodes.banyan(repl_diskless_sync_delay=0, tls_auth_clients="no") for _ in range(2)]
    urls, secure = [f"rediss://{each.address}" for each in groups], f"127.0.0.1:{free_port()}"
    page = start_encrypted(nodes, "--slots", str(SLOTS), *urls, "--proxies", secure,
                           "--tls-proxies")
    wait_until(lambda: slot_map(page), "the slots are assigned", 20)
    wait_until(lambda: all(group["slots"] for group in page.deployment()["groups"]), "seen")
    skip_first_wait(*groups)
    proxy = start_proxy(nodes, urls[0], "--slots", str(SLOTS), "--tls-listen", secure,
                        "--tls-auth-clients", "no", *presenting(tls), *trusting(tls))
    wait_until(lambda: json.loads(page.fetch("/api/proxies")[1])["running"] == [secure],
               "the proxy is seen")
    proxy.call("SET", "hello", "moved")
    target = groups[slot_of("hello") < SLOTS // 2]
    wait_job(page, carry_out(page, "/api/slots/move", slots=str(slot_of("hello")),
                             to=target.address))
    assert target.call("GET", "hello") == b"moved"
    third = nodes.banyan(tls_auth_clients="no")
    page.post("/api/groups/add", url=f"rediss://{third.address}")
    assert third.address in slot_map(page)


def test_sentinels_with_tls_and_a_password_promote_a_replica(nodes: Nodes):
    nodes.tls = certificates(nodes)
    primary, replica = (nodes.banyan(repl_diskless_sync_delay=0, tls_auth_clients="no")
                        for _ in range(2))
    replica.follow(primary)
    sentinel = Node(server_path(), nodes.folder / "sentinel", {}, tls=nodes.tls)
    sentinel.config = sentinel.folder / "sentinel.conf"
    sentinel.config.write_text(f"sentinel monitor g 127.0.0.1 {primary.port} 1\n"
                               "requirepass hush\ntls-auth-clients no\n")
    nodes.nodes.append(sentinel)
    sentinel.start("--sentinel")
    url = f"rediss+sentinel://{sentinel.address}/g"
    wait_problem(start_encrypted(nodes, url), "NOAUTH")
    (nodes.folder / "hush").write_text("hush\n")
    url += f"?sentinel-password-file={nodes.folder / 'hush'}"
    page = start_encrypted(nodes, url)
    wait_roles(page, sentinel, primary, replica)
    wait_until(lambda: page.fetch("/api/promote", body={"node": replica.address})[0] == 200,
               "the promotion is offered", 30)
    wait_job(page, carry_out(page, "/api/promote", node=replica.address))
    assert replica.call("ROLE")[0] == b"master"


def wait_problem(page: Dashboard, cause: str) -> None:
    def errors() -> str:
        return str([node["error"] for node in page.deployment()["nodes"]])
    wait_until(lambda: cause in errors(), lambda: f"it reports {cause}: {errors()}", 20)


def test_wrong_certificates_are_explained(nodes: Nodes):
    nodes.tls = tls = Certificates(nodes.folder / "tls")  # not issued for 127.0.0.1
    other, server = certificates(nodes, "other"), nodes.banyan()

    def start(*words: str) -> Dashboard:
        return start_dashboard(nodes, f"rediss://{server.address}", *words)
    lenient = [*trusting(tls), "--tls-skip-name-check"]
    wait_problem(start(*trusting(other)), "certificate verify failed")
    wait_problem(start(*trusting(tls)), "IP address mismatch")
    wait_problem(start(*lenient), "client certificate")
    wait_problem(start(*lenient, *presenting(other)), "client certificate")
    for own in (presenting(tls), [*presenting(other), *presenting(tls, "--tls-client")]):
        page = start(*lenient, *own)
        wait_roles(page, server)
        assert json.loads(page.fetch("/api/user")[1])["role"] == "look"


def test_wrong_tls_options_are_refused(nodes: Nodes):
    tls, other = certificates(nodes), certificates(nodes, "other")
    https = ["--tls-listen", f"127.0.0.1:{free_port()}", "redis://127.0.0.1:1"]
    for error, words in {
        "--tls-listen needs --tls-cert-file": https,
        "must be used together": [*https, *presenting(tls)[:2]],
        "Cannot load the private key": [*https, *presenting(tls)[:2], *presenting(other)[2:]],
        "Cannot load the certificate no": [*https, *presenting(tls), "--tls-cert-file", "no"],
        "add --password-file": [*https, *presenting(tls), "--tls-listen", "0.0.0.0:1"],
        "would not be used": ["redis://127.0.0.1:1", *trusting(tls)],
        "needs --tls-ca-cert-file": ["rediss://127.0.0.1:1", "--tls-skip-name-check"],
        "all URLs or none": ["rediss://127.0.0.1:1", "redis://127.0.0.1:2"],
    }.items():
        done = subprocess.run([dashboard_path(), *words], cwd=nodes.folder, capture_output=True,
                              text=True, timeout=20)
        assert done.returncode != 0 and error in done.stderr, done
