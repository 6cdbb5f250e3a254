"""Dashboards whose etcd is restored, is full, wants a login or speaks TLS."""
import socket

from dashboard.dashboard_store_test import store
from dashboard.store_steps import (PASSWORD, PATIENCE_S, change, check_restore, login, start_page,
                                   wait_leads, wait_refusal, wait_trouble)
from lib.etcd import Etcd, encoded, start_etcd
from lib.nodes import Nodes, Skip
from lib.tls import Certificates
from lib.trouble import Machine
from lib.wait import wait_until


def test_it_leads_after_a_restore_to_an_earlier_revision(nodes: Nodes):
    etcd = start_etcd(nodes)
    check_restore(nodes, etcd, etcd.url)


def test_it_leads_although_one_address_of_its_etcd_is_silent(nodes: Nodes):
    """A socket whose listen queue is full answers no further connection."""
    machine = Machine(nodes.folder)
    machine.names.write_text("127.0.0.1 localhost\n::1 etcd\n127.0.0.1 etcd\n")
    etcd = start_etcd(nodes)
    if [each[4][0] for each in socket.getaddrinfo("etcd", 1, type=socket.SOCK_STREAM)] \
            != ["::1", "127.0.0.1"]:
        raise Skip("the resolver does not put the IPv6 address first")
    with socket.create_server(("::1", etcd.port), family=socket.AF_INET6, backlog=0), \
            socket.create_connection(("::1", etcd.port)):
        wait_leads(start_page(nodes, nodes.banyan(), etcd.url.replace("127.0.0.1", "etcd")))


def test_it_reads_a_restored_etcd_whose_revision_is_later(nodes: Nodes):
    etcd = start_etcd(nodes)
    check_restore(nodes, etcd, etcd.url, lambda: [etcd.put("/other", "") for _ in range(100)])


def test_it_replaces_a_leader_that_was_copied_without_its_lease(nodes: Nodes):
    etcd = start_etcd(nodes)
    etcd.put("/test/leader", etcd.closed_address)
    wait_leads(start_page(nodes, nodes.banyan(), etcd.url))


def test_all_dashboards_say_that_etcd_is_full(nodes: Nodes):
    etcd, server = start_etcd(nodes), nodes.banyan()
    pages = [start_page(nodes, server, etcd.url) for _ in range(2)]
    wait_leads(*pages)
    alarm = {"memberID": etcd.ask("maintenance/status")["header"]["member_id"], "alarm": "NOSPACE"}
    etcd.ask("maintenance/alarm", action="ACTIVATE", **alarm)
    wait_refusal(pages[0], "database space exceeded")
    for page in pages:
        wait_trouble(page, "database space exceeded")
    etcd.ask("maintenance/alarm", action="DEACTIVATE", **alarm)
    wait_leads(*pages)
    change(pages[1], "add", server.port)
    assert [page.log().count("database space exceeded") for page in pages] == [1, 1]


def permit(etcd: Etcd, user: str, permission: str) -> None:
    etcd.ask("auth/role/grant", name=user, perm={
        "permType": permission, "key": encoded("/test/"), "range_end": encoded("/test0")})


def require_logins(etcd: Etcd, *users: str) -> None:
    for user in ("root", *users):
        etcd.ask("auth/user/add", name=user, password=PASSWORD)
        etcd.ask("auth/role/add", name=user)
        etcd.ask("auth/user/grant", user=user, role=user)
        permit(etcd, user, "READWRITE")
    etcd.ask("auth/enable")
    etcd.token = etcd.ask("auth/authenticate", name="root", password=PASSWORD)["token"]


def test_it_logs_in_whenever_etcd_wants_that(nodes: Nodes):
    etcd, server = start_etcd(nodes, "--bcrypt-cost", "4"), nodes.banyan()
    page = start_page(nodes, server, etcd.url, *login(nodes, "ann"))
    wait_leads(page)
    require_logins(etcd, "ann")
    change(page, "add", server.port)
    etcd.ask("auth/user/changepw", name="ann", password="another")  # which revokes the token
    wait_trouble(page, "authentication failed")
    etcd.ask("auth/user/changepw", name="ann", password=PASSWORD)
    wait_leads(page)
    wait_trouble(start_page(nodes, server, etcd.url), "user name is empty")


def test_a_leader_that_may_not_write_gives_way(nodes: Nodes):
    etcd, server = start_etcd(nodes, "--bcrypt-cost", "4"), nodes.banyan()
    require_logins(etcd, "ann", "bob")
    first = start_page(nodes, server, etcd.url, *login(nodes, "ann"))
    wait_leads(first)
    permit(etcd, "ann", "READ")
    wait_refusal(first, "permission denied")
    wait_trouble(first, "permission denied")
    second = start_page(nodes, server, etcd.url.replace("//", "//bob:hush%2F%25%221@"))
    wait_leads(second)
    wait_until(lambda: store(first)["leader"] == second.address, "it follows", PATIENCE_S)


def make_certificates(nodes: Nodes, folder: str) -> Certificates:
    made = Certificates(nodes.folder / folder)
    made.make("server", "server", hosts=["IP:127.0.0.1"])
    return made


def test_tls_checks_the_authority_and_the_host_name(nodes: Nodes):
    ours, others = make_certificates(nodes, "ours"), make_certificates(nodes, "others")
    etcd, server = start_etcd(nodes, tls=ours), nodes.banyan()

    def start(host: str, trusted: Certificates):
        return start_page(nodes, server, f"etcds://{host}:{etcd.port}/test",
                          "--store-ca-cert-file", trusted.path("authority.crt"))
    for host, trusted, cause in (("127.0.0.1", others, "certificate problem"),
                                 ("localhost", ours, "subject name")):
        page = start(host, trusted)
        wait_trouble(page, cause)
        page.stop()
    wait_leads(start("127.0.0.1", ours))


def test_tls_with_a_client_certificate(nodes: Nodes):
    tls = make_certificates(nodes, "ours")
    tls.make("client", "client")
    authority = tls.path("authority.crt")
    etcd = start_etcd(nodes, "--client-cert-auth", "--trusted-ca-file", authority, tls=tls)
    page = start_page(nodes, nodes.banyan(), f"etcds://{etcd.address}/test",
                      "--store-ca-cert-file", authority)
    wait_trouble(page, "bad certificate", "certificate required")
    page.stop()
    assert "missing.key" in " ".join(page.start_in_vain(
        "--store-cert-file", tls.path("client.crt"), "--store-key-file", "missing.key"))
    page.start("--store-cert-file", tls.path("client.crt"),
               "--store-key-file", tls.path("client.key"))
    wait_leads(page)


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 180
