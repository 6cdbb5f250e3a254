"""A connection through the proxy keeps the state that its client has set, or it is closed."""
import os
import signal
import subprocess
from contextlib import ExitStack

from lib import peers
from lib.haproxy import start_haproxy
from lib.javascript import SCRIPTS, node_scripts
from lib.nodes import Nodes
from lib.ports import free_ports
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import info
from lib.twemproxy import start_ours
from lib.wait import wait_until
from proxy.nutcracker_test import file_of
from proxy.proxy_drain_test import BALANCER
from proxy.proxy_succession_test import replace

APP = ["app", "on", ">secret", "~*", "&*", "+@all"]
LIBRARIES = ("redis-py", "redis-py-caching", "ioredis", "node-redis", "node-redis-caching")


def test_a_subscriber_keeps_its_channels_when_it_logs_in_again(nodes: Nodes):
    server = nodes.banyan(user=APP)
    server.call("ACL", "SETUSER", "deaf", "on", ">pw", "resetchannels", "+@all")
    proxy = start_proxy(nodes, url_of(server))
    client = proxy.client(protocol=3)
    client.send("SUBSCRIBE", "news")
    client.read_push()
    client.call("AUTH", "app", "secret")
    wait_until(lambda: b"user=app" in server.call("CLIENT", "LIST", "TYPE", "pubsub") and
               server.call("PUBLISH", "news", "text") > 0, "it is subscribed as that user")
    assert client.read_push() == [b"message", b"news", b"text"]
    client.call("AUTH", "deaf", "pw")
    assert client.is_closed_by_peer(30)


def test_a_new_default_database_does_not_move_a_client_that_has_selected(nodes: Nodes):
    server = nodes.banyan()
    pools = start_ours(nodes, file_of([server], "  redis_db: 1\n"))
    try:
        chosen, plain = pools.client(), pools.client()
        chosen.call("SELECT", 1)
        plain.call("PING")
        pools.file.write_text(pools.file.read_text().replace("redis_db: 1", "redis_db: 2"))
        wait_until(lambda: plain.call("INCR", "plain") and "db2" in server.info("keyspace"),
                   "the proxy has read its file")
        assert chosen.call("EXISTS", "chosen") == 0 and chosen.call("SET", "chosen", 1) == "OK"
        assert server.info("keyspace")["db2"].startswith("keys=1,")
    finally:
        pools.close()


def test_a_client_is_closed_if_a_new_process_does_not_know_its_user(nodes: Nodes):
    users, options = nodes.folder / "users.acl", nodes.folder / "options"
    users.write_text("user default on nopass ~* +@all\nuser reader on >pw ~* +get\n")
    url = url_of(nodes.banyan())

    class ProxyWithFile(Proxy):
        def launch(self, *_: str) -> None:
            options.write_text(f"listen {self.port} {url}\nacl-file {users}\n")
            self.process = subprocess.Popen([self.program, options], stderr=subprocess.DEVNULL)
    proxy = ProxyWithFile(nodes.folder / "proxy", [])
    nodes.nodes.append(proxy)
    proxy.start()
    reader, other = proxy.client(), proxy.client()
    reader.call("AUTH", "reader", "pw")
    other.pipeline([("SELECT", 3), ("SET", "k", "v")])
    options.write_text(f"listen {proxy.port} {url}\n")
    replace(proxy)
    assert reader.is_closed_by_peer(30)
    assert other.call("GET", "k") == b"v"


@peers.needs("redis-py")
def test_libraries_keep_their_database_and_read_nothing_stale(nodes: Nodes):
    server, front = nodes.banyan(user=APP, appendonly="yes", appendfsync="always"), free_ports(1)
    pages = [free_ports(1), free_ports(1)]
    first, second = (start_proxy(nodes, url_of(server), "--metrics", str(page), "--drain", "10000",
                                 "--timeout", "500", "--drain-to", f"127.0.0.1:{front}")
                     for page in pages)
    start_haproxy(nodes, BALANCER + f"  bind 127.0.0.1:{front}\n" + "".join(
        f"  server p{page} {proxy.address} port {page}\n"
        for proxy, page in zip((first, second), pages)) + f"  server b {second.address} backup\n")

    def in_database(*words):
        with server.client() as client:
            return client.pipeline([("SELECT", 3), words])[1]

    def check_all_see_a_change() -> None:
        version = str(in_database("INCR", "version")).encode()
        wait_until(lambda: all(in_database("GET", f"seen:{name}") == version for name in LIBRARIES),
                   f"all libraries have read version {version!r}", 60)

    commands = [[peers.program("redis-py", "python"), SCRIPTS / "redis_py_state.py"],
                ["node", node_scripts(nodes.folder) / "state.mjs"]]
    with ExitStack() as stack:
        applications = []
        for words in commands:
            applications.append(stack.enter_context(subprocess.Popen(
                [*words, str(front)], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE)))
            stack.callback(applications[-1].kill)
        check_all_see_a_change()
        first.call("PROXY", "DRAIN")
        wait_until(lambda: first.call("CLIENT", "LIST").count(b"resp=3") == 0, "all leave", 60)
        check_all_see_a_change()
        first.call("PROXY", "RESUME")
        os.kill(second.pid, signal.SIGTERM)
        assert second.process.wait(60) == 0
        check_all_see_a_change()
        successor = replace(first)
        assert first.process.wait(60) == 0
        check_all_see_a_change()
        # The libraries connect again in an outage, when nobody can answer their handshakes.
        server.kill()
        second.start()
        os.kill(successor, signal.SIGTERM)
        wait_until(lambda: not os.path.exists(f"/proc/{successor}/exe"), "it has exited", 90)
        with second.client() as watcher:
            wait_until(lambda: int(info(watcher, "stats")["total_connections_received"]) > 20,
                       "the libraries have tried several times", 60)
        server.start()
        check_all_see_a_change()
        said = "".join(each.communicate("", 60)[0] for each in applications)
    assert [each.returncode for each in applications] == [0, 0]
    assert list(server.info("keyspace")) == ["db3"]
    written = [entry.decode() for entry in in_database("LRANGE", "writes", 0, -1)]
    assert len(written) == len(set(written)), "a write has run twice"
    assert said and set(said.split()) <= set(written), "an acknowledged write is missing"


test_libraries_keep_their_database_and_read_nothing_stale.limit_s = 300
