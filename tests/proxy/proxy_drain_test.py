"""A proxy that drains: what its checks report, and the notice that makes clients leave."""
import os
import signal
import socket
import subprocess

from lib.haproxy import start_haproxy
from lib.javascript import node_scripts
from lib.nodes import ROOT, Nodes
from lib.ports import free_ports
from lib.prometheus import fetch
from lib.proxy import Proxy, proxy_path, start_proxy, url_of
from lib.resp import Client, encode
from lib.twemproxy import start_ours
from lib.wait import wait_until
from proxy.proxy_blocking_test import wait_blocked
from proxy.proxy_succession_test import error_of, replace

BALANCER = """defaults
  mode tcp
  maxconn 200
  timeout connect 4s
  timeout client 60s
  timeout server 60s
listen proxies
  bind ADDRESS
  option httpchk GET /health
  default-server check inter 200ms fall 2 rise 1
"""
ASK = ("CLIENT", "MAINT_NOTIFICATIONS", "ON")


def asking(proxy: Proxy, *kind: str) -> Client:
    client = proxy.client(protocol=3, timeout_s=30)
    assert client.call(*ASK, *(("moving-endpoint-type", *kind) if kind else ())) == "OK"
    return client


def has_notice(client: Client) -> bool:
    client.call("PING")
    return any(push.plain()[0] == b"MOVING" for push in client.pushes)


def test_each_client_that_has_asked_gets_one_notice(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()), "--workers", "2", "--drain-to", "front")
    by_ip, by_name, bare = asking(proxy, "internal-ip"), asking(proxy, "external-fqdn"), \
        asking(proxy, "none")
    plain, off, reset = proxy.client(protocol=3), asking(proxy), asking(proxy)
    off.call("CLIENT", "MAINT_NOTIFICATIONS", "OFF")
    reset.call("RESET")
    reset.call("HELLO", 3)
    proxy.call("PROXY", "DRAIN")
    word, number, seconds, address = by_ip.read_push()
    assert (word, seconds, address) == (b"MOVING", 10, b"front:%d" % proxy.port)
    assert by_name.read_push() == [word, number, seconds, address]
    assert bare.read_push() == [word, number, seconds, None]
    assert asking(proxy).read_push()[1] > number, "a client that comes back is told again"
    assert not any(map(has_notice, (by_ip, plain, off, reset)))
    proxy.call("PROXY", "RESUME")
    proxy.call("PROXY", "DRAIN")
    assert by_ip.read_push()[1] > number


def test_a_client_is_not_told_while_it_has_state_that_it_would_lose(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--drain-to", "192.0.2.1:7000")
    watching, blocked, subscriber, idle = (asking(proxy) for _ in range(4))
    watching.call("WATCH", "key")
    blocked.send("BLPOP", "jobs", 0)
    subscriber.send("SUBSCRIBE", "news")
    subscriber.read_push()
    wait_blocked(server, 1)
    proxy.call("PROXY", "DRAIN")
    assert idle.read_push()[3] == b"192.0.2.1:7000"
    assert not (has_notice(watching) or has_notice(subscriber) or blocked.has_data())
    watching.call("UNWATCH")
    server.call("RPUSH", "jobs", "job")
    assert blocked.answer() == [b"jobs", b"job"]
    assert watching.read_push()[0] == blocked.read_push()[0] == b"MOVING"


def pushes_until_the_end(client: Client) -> list[list]:
    pushes = []
    while client.buffer or client.socket.recv(1, socket.MSG_PEEK):
        pushes.append(client.read_push())
    return pushes


def test_only_a_client_whose_library_restores_its_state_is_told_to_move(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan(user=["app", "on", ">pw", "~*", "+@all"])))
    settings = [("SELECT", 3), ("AUTH", "app", "pw"), ("CLIENT", "SETNAME", "shop"),
                ("CLIENT", "DURABILITY", "quorum")]

    def connect(*commands: tuple) -> Client:
        client = proxy.client(protocol=3, timeout_s=30)
        for words in commands:
            client.call(*words)
        return client
    for is_replaced in (False, True):
        library = ("CLIENT", "SETINFO", "LIB-NAME", "library")
        movers = [connect(*settings, ASK, library), connect(settings[0], ASK, settings[0])]
        others = [connect(ASK, library, words) for words in settings]
        others.append(connect(("HIMPORT", "PREPARE", "users", "name"), ASK))
        caching, plain = connect(("CLIENT", "TRACKING", "ON"), ASK), connect(settings[0])
        if is_replaced:
            replace(proxy)
            assert proxy.process.wait(30) == 0
            assert caching.read_push() == [b"invalidate", None]
        proxy.call("PROXY", "DRAIN")
        assert [pushes_until_the_end(client) for client in others] == [[]] * len(others)
        assert pushes_until_the_end(caching) == [[b"invalidate", None]]
        assert all(map(has_notice, movers)) and not has_notice(plain)
        proxy.call("PROXY", "RESUME")


def test_a_slow_reader_gets_the_replies_to_all_writes_that_ran(nodes: Nodes):
    server = nodes.banyan()
    server.call("SET", "page", "x" * 1_000_000)
    proxy = start_proxy(nodes, url_of(server), "--drain", "600000")
    slow, witness = proxy.client(timeout_s=30), proxy.client()
    slow.send_raw(encode("INCR", "n") + encode("GET", "page") + encode("INCR", "n"))
    wait_until(lambda: server.call("GET", "n") == b"2", "both writes have run")
    witness.call("PING")
    os.kill(proxy.pid, signal.SIGTERM)
    assert witness.is_closed_by_peer(30)
    slow.send("INCR", "n")
    assert [slow.answer(), len(slow.answer()), slow.answer()] == [1, 1_000_000, 2]
    assert slow.is_closed_by_peer(30) and proxy.process.wait(30) == 0
    assert server.call("GET", "n") == b"2"


def test_a_predecessor_delivers_its_replies_when_the_successor_is_stopped(nodes: Nodes):
    server = nodes.banyan()
    server.call("SET", "page", "x" * 20_000_000)
    proxy = start_proxy(nodes, url_of(server), "--drain", "600000")
    slow = proxy.client(timeout_s=30)
    slow.send_raw(encode("GET", "page") + encode("INCR", "n"))
    wait_until(lambda: server.call("GET", "n") == b"1", "the write has run")
    successor = replace(proxy)
    os.kill(successor, signal.SIGTERM)
    wait_until(lambda: not os.path.exists(f"/proc/{successor}/exe"), "the successor has exited")
    os.kill(proxy.pid, signal.SIGTERM)  # as a service manager does
    assert [len(slow.answer()), slow.answer()] == [20_000_000, 1]
    assert slow.is_closed_by_peer(30)
    proxy.process.wait(30)


def test_the_end_waits_for_a_transaction_and_takes_a_blocking_command_back(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--drain", "600000")
    writer, blocked = proxy.client(), proxy.client()
    assert writer.pipeline([("MULTI",), ("RPUSH", "jobs", "job")]) == ["OK", "QUEUED"]
    blocked.send("BLPOP", "jobs", 0)
    wait_blocked(server, 1)
    os.kill(proxy.pid, signal.SIGTERM)
    assert blocked.is_closed_by_peer(30)
    assert writer.call("EXEC") == [1]
    assert proxy.process.wait(30) == 0
    assert server.call("LLEN", "jobs") == 1


def test_no_address_is_made_up(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    needy, content = asking(proxy, "internal-ip"), asking(proxy)
    proxy.call("PROXY", "DRAIN")
    assert content.read_push()[3] is None
    assert not has_notice(needy)
    assert "1 of the clients cannot be told to move" in proxy.log()


def test_the_wish_moves_to_a_new_process_and_needs_no_permission(nodes: Nodes):
    users = nodes.folder / "users.acl"
    users.write_text("user default on nopass ~* &* +@all\nuser app on >secret ~* +get\n")
    proxy = start_proxy(nodes, url_of(nodes.banyan()), "--acl-file", str(users))
    client = proxy.client(timeout_s=30)
    client.call("HELLO", 3, "AUTH", "app", "secret")
    client.call(*ASK)
    replace(proxy)
    assert proxy.process.wait(20) == 0
    proxy.call("PROXY", "DRAIN")
    assert client.read_push()[0] == b"MOVING"


def test_wrong_requests_and_options_are_refused(nodes: Nodes):
    url = url_of(nodes.banyan())
    proxy = start_proxy(nodes, url)
    assert "needs RESP3" in proxy.error_of(*ASK)
    client = proxy.client(protocol=3)
    assert "must be internal-ip" in error_of(client, *ASK, "moving-endpoint-type", "nearby")
    assert "syntax error" in error_of(client, *ASK, "moving-endpoint-type")
    assert "syntax error" in error_of(client, "CLIENT", "MAINT_NOTIFICATIONS", "MAYBE")

    def refusal(*words: str) -> str:
        done = subprocess.run([proxy_path(), "--listen", str(free_ports(1)), url, *words],
                              capture_output=True, text=True, timeout=30)
        assert done.returncode != 0
        return done.stderr
    for address in ("[::1]:6379", "fd00::1", "6379", "front:0", "front:", ":6379"):
        assert "expected HOST or HOST:PORT" in refusal("--drain-to", address), address
    assert "several addresses" in refusal("--listen", str(free_ports(1)), url, "--drain-to", "a:1")


def test_sigterm_waits_for_the_clients_that_it_has_told(nodes: Nodes):
    port = free_ports(1)
    proxy = start_proxy(nodes, url_of(nodes.banyan()), "--drain", "600000", "--metrics", str(port))
    told, other = asking(proxy, "none"), proxy.client()
    os.kill(proxy.pid, signal.SIGTERM)
    assert told.read_push()[0] == b"MOVING"
    assert fetch(port, "/health").status == 503
    assert "shutting down" in error_of(other, "PROXY", "RESUME")
    assert told.call("INCR", "n") == 1
    told.close()
    assert proxy.process.wait(30) == 0


def test_the_check_of_lvs_tells_a_drain_from_a_death(nodes: Nodes):
    def status(script: str, *words) -> int:
        return subprocess.run([ROOT / "packaging/vip" / script, *map(str, words)],
                              capture_output=True).returncode
    server, port = nodes.banyan(), free_ports(1)
    pools = start_ours(nodes, "a:\n  listen: PORT1\n  redis: true\n"
                       f"  servers:\n   - {server.address}:1\n", "--metrics", str(port))
    checks = [("127.0.0.1", pools.statistics_port), ("--metrics", "127.0.0.1", port)]
    with pools.client() as client:
        for verb, expected in (("RESUME", 0), ("DRAIN", 2), ("RESUME", 0), ("DRAIN", 2)):
            client.call("PROXY", verb)
            for words in checks:
                wait_until(lambda: status("lvs-check-proxy", *words) == expected, verb)
                wait_until(lambda: status("check-proxy", *words) == 0, "the address stays")
    pools.close()
    assert [status("lvs-check-proxy", *words) for words in checks] == [1, 1]


def test_node_redis_leaves_without_an_error(nodes: Nodes):
    scripts, server, front = node_scripts(nodes.folder), nodes.banyan(), free_ports(1)
    pages = [free_ports(1), free_ports(1)]
    first, second = (start_proxy(nodes, url_of(server), "--metrics", str(page), "--drain", "60000",
                                 "--drain-to", f"127.0.0.1:{front}") for page in pages)
    start_haproxy(nodes, BALANCER + f"  bind 127.0.0.1:{front}\n" + "".join(
        f"  server p{page} {proxy.address} port {page}\n"
        for proxy, page in zip((first, second), pages)))

    def clients_of(proxy: Proxy) -> int:
        return proxy.call("CLIENT", "LIST").count(b"lib-name=node-redis")

    def wait_counting() -> None:
        keys = ("single", "pipelined", "without-address")
        before = [int(count or 0) for count in server.call("MGET", *keys)]
        wait_until(lambda: all(int(count or 0) > old + 100 for count, old
                               in zip(server.call("MGET", *keys), before)), "all count", 60)

    with subprocess.Popen(["node", scripts / "node_redis_moving.mjs", str(front)], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT) as application:
        try:
            wait_counting()
            first.call("PROXY", "DRAIN")
            wait_until(lambda: (clients_of(first), clients_of(second)) == (0, 4), "all move", 60)
            wait_counting()
            first.call("PROXY", "RESUME")
            os.kill(second.pid, signal.SIGTERM)
            assert second.process.wait(60) == 0
            assert clients_of(first) == 4
            wait_counting()
            said = application.communicate("", 30)[0]
        finally:
            application.kill()
    assert (application.returncode, said) == (0, ""), said


test_node_redis_leaves_without_an_error.limit_s = 240
