"""Every kind of link shows in INFO why it fails, logs that once, and recovers (docs/info.md)."""
import re

from lib.cluster import make_cluster
from lib.fake import FakePrimary, Talk
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.proxy import start_proxy, url_of
from lib.sites import Sites
from lib.tls import Certificates
from lib.wait import wait_until
from sentinel.sentinel_test import fields, sentinel
from sentinel.verdicts_test import rights_of_the_manual, watched_pair

LINE = re.compile(r"link_error(?P<number>\d+):kind=(?P<kind>\w+),peer=(?P<peer>[^,]+),"
                  r"name=(?P<name>[^,]*),age_s=(?P<age>\d+),text=(?P<text>[ -~]{1,300})")
LONG_DENIAL = b"-DENIED in protected mode, " + b"and so on " * 500 + b"\r\n"
HTTP = b"HTTP/1.1 400 Bad Request\r\n\r\n"
PATIENCE_S = 30


def failing(node: Node, password: str = "") -> list[dict[str, str]]:
    with node.client() as client:
        if password:
            client.call("AUTH", password)
        lines = client.call("INFO").decode().split("\r\n")
    links = [LINE.fullmatch(line).groupdict() for line in lines if line.startswith("link_error")]
    assert [int(link["number"]) for link in links] == list(range(len(links)))
    return links


def wait_failing(node: Node, kind: str, peer: str, text: str, age_s: int = 0) -> dict[str, str]:
    """`text` is a pattern for the beginning of the cause."""
    def find() -> dict[str, str] | None:
        return next((link for link in failing(node) if (link["kind"], link["peer"]) == (kind, peer)
                     and re.match(text, link["text"]) and int(link["age"]) >= age_s), None)
    return wait_until(find, lambda: f"{peer} fails with {text}: {failing(node)}", PATIENCE_S)


def wait_working(node: Node) -> None:
    wait_until(lambda: not failing(node), lambda: f"all links work: {failing(node)}", PATIENCE_S)


def answering(*replies: bytes) -> FakePrimary:
    """A peer that gives these answers to the first commands of each connection."""
    def script(talk: Talk, _: int) -> None:
        for reply in replies:
            talk.command()
            talk.send(reply)
    return FakePrimary(script, 10_000)


def encrypted(nodes: Nodes, **settings) -> Node:
    nodes.tls = Certificates(nodes.folder / "certificates")
    node = nodes.banyan(**settings)
    nodes.tls = None
    return node


def test_a_replica_names_each_cause_once(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0)
    admin = primary.client()
    admin.call("ACL", "SETUSER", "copier", "on", ">right", "+ping", "+replconf")
    admin.call("CONFIG", "SET", "requirepass", "secret")
    replica = nodes.banyan(replicaof=[primary.host, str(primary.port)])
    wait_failing(replica, "replica", primary.address, "NOAUTH")
    replica.call("CONFIG", "SET", "masteruser", "copier", "masterauth", "wrong")
    age_s = int(wait_failing(replica, "replica", primary.address, "WRONGPASS")["age"])
    wait_failing(replica, "replica", primary.address, "WRONGPASS", age_s + 3)
    assert replica.log().count("WRONGPASS") == 1, replica.log()
    replica.call("CONFIG", "SET", "masterauth", "right")
    wait_failing(replica, "replica", primary.address, "NOPERM .*'psync'", age_s + 3)
    admin.call("ACL", "SETUSER", "copier", "+psync")
    replica.wait_link_up()
    assert not failing(replica) and "# Links" not in replica.call("INFO").decode()
    primary.kill()
    wait_failing(replica, "replica", primary.address, ".*Connection refused")
    replica.call("REPLICAOF", "NO", "ONE")
    assert not failing(replica)


def test_a_replica_shows_a_long_error_at_any_step(nodes: Nodes):
    replica = nodes.banyan(masterauth="secret")
    accepted = [b"+PONG\r\n", *[b"+OK\r\n"] * 4]
    for replies in ([LONG_DENIAL], [*accepted[:1], LONG_DENIAL], [*accepted, *[LONG_DENIAL] * 2]):
        with answering(*replies) as peer:
            replica.call("REPLICAOF", "127.0.0.1", peer.port)
            wait_failing(replica, "replica", f"127.0.0.1:{peer.port}", "DENIED in protected mode")


def test_a_password_that_the_peer_quotes_is_not_shown(nodes: Nodes):
    primary = nodes.banyan(rename_command=["AUTH", "LOGIN"])
    replica = nodes.banyan(masterauth="hunter2", replicaof=[primary.host, str(primary.port)])
    wait_failing(replica, "replica", primary.address, "ERR unknown command")
    assert "hunter2" not in replica.call("INFO").decode() + replica.log()


def test_peers_that_speak_tls_or_http_or_turn_clients_away(nodes: Nodes):
    secure, full = encrypted(nodes), nodes.banyan(maxclients=1)
    wait_until(lambda: full.client().call("PING"), "a client has the only place")
    with answering(HTTP) as web, answering(LONG_DENIAL) as protected:
        for port, text in ((secure.port, ".*agree on TLS"), (web.port, ".*HTTP/1.1 400"),
                           (full.port, ".*max number of clients"), (protected.port, "DENIED")):
            peer = Node(server_path(), nodes.folder, {}, port)  # only its address is used
            clients = {"replica": nodes.banyan(replicaof=[peer.host, str(port)]),
                       "sentinel": sentinel(nodes, server_path(), peer),
                       "proxy": start_proxy(nodes, url_of(peer)),
                       "site": nodes.banyan(active_site="ams",
                                            active_peer=["fra", peer.host, str(port)])}
            assert clients["proxy"].error_of("GET", "k")
            for kind, node in clients.items():
                wait_failing(node, kind, peer.address, text)
                node.kill()


test_peers_that_speak_tls_or_http_or_turn_clients_away.limit_s = 180


def test_a_sentinel_names_a_refused_login_once(nodes: Nodes):
    primary = nodes.banyan(requirepass="new")
    watcher = sentinel(nodes, server_path(), primary)
    assert wait_failing(watcher, "sentinel", primary.address, "NOAUTH")["name"] == "g"
    watcher.call("SENTINEL", "SET", "g", "auth-pass", "old")
    age_s = int(wait_failing(watcher, "sentinel", primary.address, "WRONGPASS")["age"])
    wait_failing(watcher, "sentinel", primary.address, "WRONGPASS", age_s + 4)
    assert watcher.log().count("WRONGPASS") == 1, watcher.log()
    assert fields(watcher, "MASTER", "g")[b"last-error"].startswith(b"WRONGPASS")
    watcher.call("SENTINEL", "SET", "g", "auth-pass", "new")
    wait_working(watcher)
    assert b"last-error" not in fields(watcher, "MASTER", "g")
    primary.pause()
    wait_failing(watcher, "sentinel", primary.address, "timed out")
    primary.kill()
    wait_failing(watcher, "sentinel", primary.address, "Connection refused")


def test_a_sentinel_names_missing_permissions_before_a_failover(nodes: Nodes):
    primary, replica, (watcher, other) = watched_pair(nodes, *rights_of_the_manual())
    watcher.call("SENTINEL", "DEBUG", "min-link-reconnect-period", 1000)
    wait_working(watcher)
    for command in ("slaveof", "config|rewrite", "client|kill", "client|setname", "multi", "exec",
                    "failover", "publish", "subscribe", "info", "ping"):
        replica.call("ACL", "SETUSER", "watcher", "-" + command)
        replica.call("CLIENT", "KILL", "USER", "watcher")
        wait_failing(watcher, "sentinel", replica.address, f"NOPERM .*'{re.escape(command)}'")
        replica.call("ACL", "SETUSER", "watcher", "+" + command)
        wait_working(watcher)
    assert replica.info("replication")["master_port"] == str(primary.port)
    other.kill()
    wait_failing(watcher, "sentinel", other.address, "Connection refused")


test_a_sentinel_names_missing_permissions_before_a_failover.limit_s = 180


def test_a_site_names_each_cause_once(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    door = f"127.0.0.1:{sites.doors['ams', 'fra'].port}"
    wait_working(ams)
    admin = fra.client()
    admin.call("CONFIG", "SET", "requirepass", "secret")
    admin.call("CLIENT", "KILL", "TYPE", "normal")
    assert wait_failing(ams, "site", door, "NOAUTH")["name"] == "fra"
    ams.call("CONFIG", "SET", "active-auth", "wrong")
    age_s = int(wait_failing(ams, "site", door, "WRONGPASS")["age"])
    wait_failing(ams, "site", door, "WRONGPASS", age_s + 5)
    assert ams.log().count("WRONGPASS") == 1, ams.log()
    ams.call("CONFIG", "SET", "active-auth", "secret")
    wait_working(ams)


def test_an_idle_proxy_names_each_cause_once(nodes: Nodes):
    server = nodes.banyan(requirepass="new")
    proxy = start_proxy(nodes, f"redis://:old@{server.address}", "--workers", "2")
    assert proxy.error_of("GET", "k")
    wait_failing(proxy, "proxy", server.address, "WRONGPASS", 2)
    assert proxy.log().count("WRONGPASS") == 1, proxy.log()
    server.kill()
    wait_failing(proxy, "proxy", server.address, "Connection refused", 2)
    server.settings["requirepass"] = "old"
    server.start()
    wait_working(proxy)
    assert proxy.error_of("AUTH", "of a client").startswith("WRONGPASS")
    assert not failing(proxy)


def test_a_proxy_needs_no_password_if_its_clients_log_in(nodes: Nodes):
    server = nodes.banyan(requirepass="secret")
    proxy = start_proxy(nodes, url_of(server))
    assert proxy.error_of("GET", "k").startswith("NOAUTH")
    wait_failing(proxy, "proxy", server.address, "NOAUTH")
    assert not failing(proxy, "secret")
    assert proxy.error_of("GET", "k").startswith("NOAUTH")
    assert not failing(proxy)


def test_a_proxy_names_a_sentinel_that_does_not_know_the_group(nodes: Nodes):
    primary = nodes.banyan()
    watcher = sentinel(nodes, server_path(), primary)
    proxy = start_proxy(nodes, f"redis+sentinel://{watcher.address}/other")
    assert wait_failing(proxy, "proxy", watcher.address, "ERR No such master")["name"] == "other"
    watcher.call("SENTINEL", "MONITOR", "other", primary.host, primary.port, 1)
    wait_working(proxy)


def test_the_bus_names_a_frozen_and_a_dead_node(nodes: Nodes):
    (first, second), _ = make_cluster(nodes, 2, 0)
    wait_working(first)
    second.pause()
    wait_failing(first, "bus", second.address, "timed out")
    second.kill()
    age_s = int(wait_failing(first, "bus", second.address, "Connection refused")["age"])
    wait_failing(first, "bus", second.address, "Connection refused", age_s + 2)
    assert first.log().count("fails: Connection refused") == 1, first.log()
    second.start()
    wait_working(first)


def test_the_bus_names_peers_that_it_cannot_understand(nodes: Nodes):
    node = nodes.banyan(cluster_enabled="yes", cluster_node_timeout=60_000)
    secure = encrypted(nodes, cluster_enabled="yes", cluster_node_timeout=60_000)
    node.call("CLUSTER", "MEET", secure.host, secure.port)
    wait_failing(node, "bus", secure.address, ".*agree on TLS")
    port = free_port()
    with FakePrimary(lambda talk, _: (talk.send(HTTP), talk.wait_closed()), 10_000) as web:
        node.call("CLUSTER", "MEET", "127.0.0.1", port, web.port)
        wait_failing(node, "bus", f"127.0.0.1:{port}", "the message does not begin with")


def test_a_voter_logs_once_why_it_cannot_reach_another(nodes: Nodes):
    own, dead = free_port(), f"127.0.0.1:{free_port()}"
    voter = Node(server_path(), nodes.folder / "voter",
                 {"repl-ack-mode": "quorum", "repl-voters": [f"127.0.0.1:{own}", dead]}, own)
    nodes.nodes.append(voter)
    voter.start()
    line = f"The link to the voter {dead} fails: Connection refused"
    wait_until(lambda: line in voter.log(), "the log names the cause", PATIENCE_S)
    wait_until(lambda: int(voter.info("server")["uptime_in_seconds"]) >= 4, "it has tried again")
    assert voter.log().count(line) == 1
