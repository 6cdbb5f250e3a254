"""banyan-dashboard watches a server, a Sentinel group and a cluster that lose their primaries."""
import json
import socket
import subprocess

from lib.cluster import cluster_info, make_cluster
from lib.dashboard import (BROWSER_LIMIT_S, Dashboard, dashboard_path, need_page_tools,
                           start_browser, start_dashboard, use_browser)
from lib.nodes import ROOT, Node, Nodes, Skip
from lib.proxy import url_of
from lib.switches import start_sentinel
from lib.wait import wait_until

MACHINES = 3


def machine(number: int) -> str:
    """Addresses of this host that look like several machines."""
    return f"127.0.1.{number % MACHINES + 1}"


def cluster_on_machines(nodes: Nodes) -> tuple[list[Node], list[Node]]:
    """No machine has a primary and its replica."""
    primaries, replicas = make_cluster(nodes)
    for number in range(MACHINES):
        primaries[number].call("CONFIG", "SET", "cluster-announce-ip", machine(number))
        replicas[number].call("CONFIG", "SET", "cluster-announce-ip", machine(number + 1))
    return primaries, replicas


def check_replicas(primary: Node, replica: Node, nodes: Nodes) -> None:
    replica.follow(primary)
    primary.call("SET", "k", "v")
    page = start_dashboard(nodes, url_of(replica))
    page.wait_headline("Serving, but 127.0.0.1 must not fail.")
    wait_until(lambda: [node["keys"] for node in page.deployment()["nodes"]] == [1, 1], "all told")
    roles = {node["address"]: node["role"] for node in page.deployment()["nodes"]}
    assert roles == {primary.address: "primary", replica.address: "replica"}
    primary.kill()
    wait_until(lambda: f"{primary.address} is silent" in page.activity(), "the failure is told")
    page.wait_headline("Group 1: no primary is available.")
    primary.start()
    wait_until(lambda: f"{primary.address} is back" in page.activity(), "the return is told")
    page.wait_headline("Serving, but 127.0.0.1 must not fail.")


def test_a_primary_and_its_replica(nodes: Nodes):
    check_replicas(nodes.banyan(), nodes.banyan(), nodes)


def test_a_primary_and_its_replica_of_redis(nodes: Nodes):
    check_replicas(nodes.redis(), nodes.redis(), nodes)


def test_a_sentinel_group_fails_over(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    sentinels = [start_sentinel(nodes, primary) for _ in range(3)]
    page = start_dashboard(nodes, f"redis+sentinel://{sentinels[0].address}/g")
    wait_until(lambda: len(page.deployment()["nodes"]) == 5, "all nodes are found", 30)
    page.wait_headline("Serving, but 127.0.0.1 must not fail.")
    primary.kill()
    wait_until(lambda: f"g: {replica.address} is the new primary" in page.activity(),
               "the failover is told", 50)
    assert page.deployment()["groups"][0]["primary"] == replica.address


test_a_sentinel_group_fails_over.limit_s = 120


def test_one_address_of_any_kind_is_enough(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan(availability_zone="b")
    replica.follow(primary)
    sentinel = start_sentinel(nodes, primary)
    member = nodes.banyan(cluster_enabled="yes")
    member.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
    pages = [start_dashboard(nodes, url_of(given)) for given in (sentinel, replica, member)]

    def seen(page: Dashboard) -> tuple:
        told = page.deployment()
        return told["kind"], [(group["name"], group["slots"]) for group in told["groups"]], {
            node["address"]: (node["role"], node["zone"]) for node in told["nodes"]}
    group = ("sentinels", [("g", [])], {sentinel.address: ("sentinel", ""),
                                        primary.address: ("primary", ""),
                                        replica.address: ("replica", "b")})
    cluster = ("cluster", [("Group 1", [[0, 16383]])], {member.address: ("primary", "")})
    for page, wanted in zip(pages, (group, group, cluster)):
        wait_until(lambda: seen(page) == wanted, lambda: f"all is found: {seen(page)}", 30)


def test_a_cluster_fails_over(nodes: Nodes):
    primaries, replicas = cluster_on_machines(nodes)
    page = start_dashboard(nodes, f"redis+cluster://{primaries[0].address}")
    addresses = {f"{machine(number)}:{node.port}" for number, node in enumerate(primaries)} | {
        f"{machine(number + 1)}:{node.port}" for number, node in enumerate(replicas)}
    wait_until(lambda: {node["address"] for node in page.deployment()["nodes"]} == addresses,
               "each node has the address that it announces", 20)
    page.wait_headline("Serving; any one machine may fail.")
    places = [group["nodes"] for group in page.deployment()["groups"]]
    assert [len(each) for each in places] == [2, 2, 2]
    primaries[1].kill()
    wait_until(lambda: f":{replicas[1].port} is the new primary" in page.activity(),
               "the failover is told", 40)
    primaries[1].start("--cluster-announce-ip", machine(1))
    page.wait_headline(f"Serving, but {machine(2)} must not fail.")  # it has two of three primaries
    primaries[1].wait_link_up()
    primaries[1].call("CLUSTER", "FAILOVER")
    page.wait_headline("Serving; any one machine may fail.")
    assert [group["nodes"] for group in page.deployment()["groups"]] == places

    def is_unassigned() -> bool:  # a message that was under way may assign the slot again
        knowing = [node for node in primaries + replicas
                   if cluster_info(node)["cluster_slots_assigned"] == "16384"]
        for node in knowing:
            node.call("CLUSTER", "DELSLOTS", 17)
        return not knowing and page.deployment()["headline"] == \
            "No slot is served. Slot 17 has no owner."
    wait_until(is_unassigned, lambda: page.deployment()["headline"], 30)


test_a_cluster_fails_over.limit_s = 120


def events(page: Dashboard, count: int) -> list[tuple[str, dict]]:
    """The first events of a stream."""
    with socket.create_connection((page.host, page.port), timeout=20) as stream:
        stream.sendall(b"GET /api/events HTTP/1.1\r\nHost: localhost\r\n\r\n")
        text = b""
        while text.count(b"\n\n") < count:
            got = stream.recv(65536)
            assert got, "the stream has ended"
            text = (text + got).replace(b"\n\n:\n\n", b"\n\n")  # without heartbeats
    body = text.partition(b"\r\n\r\n")[2].decode()
    lines = [each.partition("\n") for each in body.split("\n\n")[:count]]
    return [(name.removeprefix("event: "), json.loads(data.removeprefix("data: ")))
            for name, _, data in lines]


def test_changes_are_sent_to_browsers(nodes: Nodes):
    server = nodes.banyan()
    page = start_dashboard(nodes, url_of(server))
    page.wait_headline("Serving, but 127.0.0.1 must not fail.")
    with server.client() as client:
        client.call("SET", "k", "v")
        (whole, deployment), (history, _), _, (change, later) = events(page, 4)
    assert (whole, history, change) == ("whole", "history", "change")
    assert deployment["nodes"][0]["address"] == server.address == later["nodes"][0]["address"]


def test_a_password_and_the_name_of_the_host(nodes: Nodes):
    server = nodes.banyan()
    page = start_dashboard(nodes, url_of(server))
    assert page.fetch("/api/deployment", Host="evil.example")[0] == 403
    assert page.fetch("/api/deployment", Host="127.0.0.1.example:8080")[0] == 403
    assert page.fetch("/api/deployment", Host="localhost:1")[0] == 200
    secret = nodes.folder / "password"
    secret.write_text("a b:ü\n")
    locked = start_dashboard(nodes, url_of(server), "--password-file", str(secret))
    assert locked.fetch("/")[0] == 401 == locked.fetch("/api/events", "wrong")[0]
    assert locked.fetch("/api/deployment", "a b:ü", Host="board.example")[0] == 200


def test_users_have_roles_and_wrong_passwords_an_end(nodes: Nodes):
    users, audit = nodes.folder / "users", nodes.folder / "audit"
    users.write_text("# name role password\nann look a b\nbob operate secret\n")
    page = start_dashboard(nodes, url_of(nodes.banyan()), "--users-file", str(users),
                           "--audit-file", str(audit))
    assert json.loads(page.fetch("/api/user", "a b", "ann")[1]) == {"name": "ann", "role": "look"}
    assert page.fetch("/api/user", "secret", "ann")[0] == 401
    for number in range(9):
        assert page.fetch("/", f"wrong{number}", "bob")[0] == 401
    assert page.fetch("/", "secret", "bob")[0] == 429
    entry = json.loads(audit.read_text())
    assert (entry["user"], entry["from"], entry["action"]) == ("bob", "127.0.0.1", "locked out")


def test_other_sites_cannot_change_anything(nodes: Nodes):
    page = start_dashboard(nodes, url_of(nodes.banyan()))
    sent = {"Content-Type": "text/plain"}  # as a form of another site has it
    assert page.fetch("/api/user", body={}, **sent)[0] == 400
    assert page.fetch("/api/user", body={})[0] == 404
    too_long = {"Content-Length": str(5 << 20)}
    assert page.fetch("/api/user", body={}, **too_long)[0] == 413


def refusal(*words: str) -> str:
    done = subprocess.run([dashboard_path(), *words], capture_output=True, text=True, timeout=10)
    assert done.returncode == 2
    return done.stderr.splitlines()[0]


def test_wrong_arguments_are_refused(nodes: Nodes):
    if not dashboard_path().exists():
        raise Skip("banyan-dashboard is not built")
    assert "add --password-file" in refusal("--listen", "0.0.0.0:8080", "redis://127.0.0.1")
    assert "the URL of a server is required" in refusal()
    assert "cannot be used together" in refusal("--password-file", "a", "--users-file", "b",
                                                "redis://a")
    assert "different kinds" in refusal("redis://a", "redis+cluster://b")
    assert "expected HOST:PORT" in refusal("--listen", "x", "redis://a")


def test_the_program_has_the_page(nodes: Nodes):
    page = start_dashboard(nodes, url_of(nodes.banyan()))
    for path, name in (("nodes", "index.html"), ("page.js", "page.js"), ("page.css", "page.css")):
        status, body = page.fetch(f"/{path}")
        assert status == 200
        assert body == (ROOT / "web/dist" / name).read_bytes(), name


def test_the_page_is_what_its_source_makes(nodes: Nodes):
    need_page_tools()
    subprocess.run(["node", "build.mjs", nodes.folder], cwd=ROOT / "web", check=True, timeout=60)
    for file in (ROOT / "web/dist").iterdir():
        assert file.read_bytes() == (nodes.folder / file.name).read_bytes(), \
            f"{file} is old: `npm run build` in web/"


test_the_page_is_what_its_source_makes.limit_s = BROWSER_LIMIT_S  # npm may have to install


def test_states_that_are_rare_in_a_browser(nodes: Nodes):
    use_browser(start_dashboard(nodes, url_of(nodes.banyan())), "states")


test_states_that_are_rare_in_a_browser.limit_s = BROWSER_LIMIT_S


def test_the_page_in_a_browser(nodes: Nodes):
    primaries, replicas = cluster_on_machines(nodes)
    page = start_dashboard(nodes, f"redis+cluster://{primaries[0].address}")
    page.wait_headline("Serving; any one machine may fail.")
    browser = start_browser(page, "watch")
    try:
        assert (said := browser.stdout.readline()) == "kill\n", said + browser.stdout.read()
        replicas[0].kill()
        primaries[1].kill()
        rest = browser.communicate(timeout=BROWSER_LIMIT_S)[0]
        assert browser.returncode == 0, rest
    finally:
        browser.kill()


test_the_page_in_a_browser.limit_s = BROWSER_LIMIT_S
