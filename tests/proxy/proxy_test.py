"""banyan-proxy in front of one server, a ring, a cluster, and a Sentinel group."""
import json
import subprocess
import threading
import time
from pathlib import Path

from devkit.group import Group
from lib.cluster import make_cluster, my_id, slot_of
from lib.nodes import ROOT, Nodes, Skip, server_path
from lib.ports import free_ports
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import Client, ReplyError
from lib.wait import wait_until
from proxy.proxy_blocking_test import wait_blocked
from proxy.proxy_succession_test import replace
from sentinel.sentinel_test import port_told_by, sentinel, wait_known
from cluster.slot_migration_test import move, wait_over

PYTHON = "/usr/bin/python3"  # with the packages of Debian


def need_redis_py() -> None:
    if subprocess.run([PYTHON, "-c", "import redis"], capture_output=True).returncode != 0:
        raise Skip("python3-redis is not installed")


def check_redis_py(proxy: Proxy) -> None:
    need_redis_py()
    done = subprocess.run([PYTHON, ROOT / "tests/clients/redis_py_plain.py", str(proxy.port)],
                          capture_output=True, text=True, timeout=50)
    assert done.returncode == 0, done.stderr[-3000:]


def test_redis_py_before_one_server(nodes: Nodes):
    check_redis_py(start_proxy(nodes, url_of(nodes.banyan()), "--workers", "2"))


def test_redis_py_before_a_ring(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(3)]
    check_redis_py(start_proxy(nodes, *map(url_of, servers), "--ring", "ketama:md5"))
    assert all(server.call("DBSIZE") > 10 for server in servers)


def test_redis_py_before_a_cluster(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 3, 0)
    url = "redis+cluster://" + ",".join(node.address for node in primaries)
    check_redis_py(start_proxy(nodes, url, "--workers", "2"))


class Writers:
    """Clients that write numbers to keys of their own in pipelines, and read them back."""

    def __init__(self, proxy: Proxy, count: int):
        self.proxy, self.rounds, self.errors = proxy, [0] * count, [0] * count
        self.wrong: list[str] = []
        self.stale = 0  # an earlier value of the same key: what a lost primary had not passed on
        self.last_error = ""
        self.is_over = False
        self.threads = [threading.Thread(target=self._run, args=(i,)) for i in range(count)]
        for thread in self.threads:
            thread.start()

    def _run(self, number: int) -> None:
        keys = [f"w{number}:{i}" for i in range(20)]
        with Client(self.proxy.port, timeout_s=30) as client:
            while not self.is_over:
                value = self.rounds[number]
                # The later SET counts, whichever way the two have gone.
                commands = [words for key in keys for words in
                            (("SET", key, f"old {value}"), ("SET", key, f"{key} new {value}"),
                             ("GET", key))]
                replies = client.pipeline(commands)
                for i, key in enumerate(keys):
                    group = replies[3 * i:3 * i + 3]
                    if refused := [str(each) for each in group if isinstance(each, ReplyError)]:
                        self.errors[number] += 1
                        self.last_error = refused[0]
                    elif group in (["OK", "OK", f"{key} new {earlier}".encode()]
                                   for earlier in range(value)):
                        self.stale += 1
                    elif group != ["OK", "OK", f"{key} new {value}".encode()]:
                        self.wrong.append(f"{key}: {group}, round {value}")
                self.rounds[number] += 1

    def wait_rounds(self, more: int) -> None:
        goal = [rounds + more for rounds in self.rounds]
        wait_until(lambda: all(now >= then for now, then in zip(self.rounds, goal)),
                   "the writers go on", 40)

    def end(self) -> None:
        self.is_over = True
        for thread in self.threads:
            thread.join()


def test_slots_move_and_nobody_notices(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 3, 0)
    proxy = start_proxy(nodes, f"redis+cluster://{primaries[0].address}", "--workers", "2")
    writers = Writers(proxy, 4)
    try:
        writers.wait_rounds(20)
        for first in (0, 1000, 2000, 3000):
            move(primaries[0], primaries[1], first, first + 999)
            wait_over(primaries[0])
            writers.wait_rounds(5)
    finally:
        writers.end()
    assert not writers.wrong and writers.stale == sum(writers.errors) == 0, (
        writers.wrong[:3], writers.errors, writers.last_error)


def test_a_sentinel_group_loses_its_primary(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    group = Group(nodes.folder)
    group.configure(free_ports(3), down_after_ms=1000)
    try:
        group.start(server_path())
        sentinels = ",".join(sentinel.address for sentinel in group.sentinels)
        proxy = start_proxy(nodes, f"redis+sentinel://{sentinels}/mymaster")
        writers = Writers(proxy, 4)
        try:
            writers.wait_rounds(20)
            group.nodes[0].stop(how=9)
            writers.wait_rounds(20)
        finally:
            writers.end()
        assert not writers.wrong and writers.stale <= 4 * 20, (writers.wrong[:3], writers.stale)
        # Only what was under way at that moment may have failed.
        assert sum(writers.errors) <= 4 * 20, (writers.errors, writers.last_error)
    finally:
        for member in reversed(group.members):
            member.stop(how=9)


def error_of(call) -> str:
    try:
        return f"no error but {call()!r}"
    except ReplyError as error:
        return str(error)


def test_a_silent_server_costs_its_own_requests_only(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(2)]
    proxy = start_proxy(nodes, *map(url_of, servers), "--ring", "modula", "--timeout", "500")
    keys: dict[int, str] = {}
    for number in range(50):
        proxy.call("SET", f"k{number}", number)
        keys.setdefault(0 if servers[0].call("EXISTS", f"k{number}") else 1, f"k{number}")
    client = proxy.client()
    servers[0].pause()
    replies = client.pipeline([("GET", keys[0]), ("GET", keys[1]), ("ECHO", "x")])
    assert str(replies[0]).startswith(f"UNCERTAIN no reply from {servers[0].address} in 500 ms"), \
        replies
    assert replies[1:] == [keys[1][1:].encode(), b"x"]
    servers[0].resume()
    # The late reply is dropped.
    assert client.call("GET", keys[0]) == keys[0][1:].encode()
    servers[1].kill()
    started = time.monotonic()
    assert servers[1].address in error_of(lambda: client.call("GET", keys[1]))
    assert time.monotonic() - started < 0.4
    assert "1 of 2" in error_of(lambda: client.call("MGET", keys[0], keys[1]))


def test_transactions(nodes: Nodes):
    first, second = nodes.banyan(), nodes.banyan()
    ring = start_proxy(nodes, url_of(first), url_of(second), "--ring", "modula:md5")
    client = ring.client()
    assert client.call("MULTI") == "OK"
    assert client.call("INCR", "{a}n") == client.call("INCR", "{a}n") == "QUEUED"
    assert client.call("EXEC") == [1, 2]
    client.call("MULTI")
    assert error_of(lambda: client.call("GET")).startswith("ERR wrong number of arguments")
    assert error_of(lambda: client.call("EXEC")).startswith("EXECABORT")
    client.call("MULTI")
    errors = [error_of(lambda key=key: client.call("GET", key)) for key in "abcdefgh"]
    assert any(error.startswith("CROSSSLOT") for error in errors), errors
    assert client.call("DISCARD") == "OK"
    client.call("WATCH", "{a}n")
    ring.call("INCR", "{a}n")
    client.call("MULTI")
    client.call("SET", "{a}n", 0)
    assert client.call("EXEC") is None
    assert client.call("GET", "{a}n") == b"3"
    assert error_of(lambda: client.call("RENAME", "{a}n", "b0")).startswith("CROSSSLOT") or \
        error_of(lambda: client.call("RENAME", "{a}n", "b1")).startswith("CROSSSLOT")


def resident_kb(pid: int) -> int:
    status = Path(f"/proc/{pid}/status").read_text()
    return int(status.split("VmRSS:")[1].split()[0])


def test_idle_clients_are_cheap(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    clients = [Client(proxy.port) for _ in range(200)]
    for client in clients:
        client.call("SET", "k", "v" * 1000)
    before = resident_kb(proxy.pid)
    try:
        for _ in range(800):
            clients.append(Client(proxy.port))
            clients[-1].call("SET", "k", "v" * 1000)
        wait_until(lambda: b"connected_clients:1001" in proxy.call("INFO"), "all are counted")
        per_client = (resident_kb(proxy.pid) - before) * 1024 / 800
        assert per_client < 2048, per_client
    finally:
        for client in clients:
            client.close()


def test_scripts_survive_a_restart(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--workers", "2")
    digest = proxy.call("SCRIPT", "LOAD", "return redis.call('INCR', KEYS[1])")
    server.call("SCRIPT", "FLUSH")
    wait_until(lambda: proxy.call("EVALSHA", digest, 1, "n") == 1, "the script is there again")
    assert error_of(lambda: proxy.call("EVALSHA", "0" * 40, 0)).startswith("NOSCRIPT")


def test_redis_py_goes_on_through_moves_a_new_proxy_and_a_failover(nodes: Nodes):
    need_redis_py()
    primaries, replicas = make_cluster(nodes)
    url = "redis+cluster://" + ",".join(node.address for node in primaries)
    proxy = start_proxy(nodes, url, "--workers", "2")
    load = subprocess.Popen([PYTHON, ROOT / "tests/clients/redis_py_load.py", str(proxy.port), "3"],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def wait_rounds() -> None:
        goals = [int(proxy.call("GET", f"rounds:{i}") or 0) + 10 for i in range(3)]
        wait_until(lambda: all(int(proxy.call("GET", f"rounds:{i}") or 0) >= goal
                               for i, goal in enumerate(goals)), "redis-py goes on", 40)
    try:
        wait_rounds()
        for first in range(0, 5000, 1000):
            move(primaries[0], primaries[1], first, first + 999)
            wait_over(primaries[0])
        wait_rounds()
        replace(proxy)
        wait_until(lambda: not proxy.is_running(), "all clients have left the old process", 40)
        wait_rounds()
        primaries[1].kill()
        wait_rounds()
        found = json.loads(load.communicate(timeout=40)[0])
    finally:
        load.kill()
        load.wait()
    # What was under way when the primary died may fail, and since its sockets end one after the
    # other, what came next: twice for each thread.
    assert found["wrong"] == 0 and found["failed"] <= 6, found


def test_a_slot_that_moves_key_by_key(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0)
    client = start_proxy(nodes, f"redis+cluster://{primaries[0].address}").client()
    client.call("MSET", "{a}1", "one", "{a}2", "two")
    slot = slot_of("a")
    other, owner = sorted(primaries, key=lambda node: node.call("CLUSTER", "COUNTKEYSINSLOT", slot))
    other.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(owner))
    owner.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(other))
    owner.call("MIGRATE", other.host, other.port, "{a}1", 0, 5000)
    assert client.pipeline([("GET", "{a}1"), ("GET", "{a}2")]) == [b"one", b"two"]  # ASK
    client.send("MGET", "{a}1", "{a}2")  # TRYAGAIN, until both are in one place
    assert not client.has_data(0.1)
    owner.call("MIGRATE", other.host, other.port, "{a}2", 0, 5000)
    assert client.answer() == [b"one", b"two"]
    for node in (other, owner):
        node.call("CLUSTER", "SETSLOT", slot, "NODE", my_id(other))
    assert client.call("MGET", "{a}1", "{a}2") == [b"one", b"two"]  # MOVED


def test_commands_for_all_servers(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(3)]
    client = start_proxy(nodes, *map(url_of, servers), "--ring", "modula:md5").client()
    keys = [f"k{number}" for number in range(100)]
    assert client.call("MSET", *(word for key in keys for word in (key, key))) == "OK"
    assert client.call("DBSIZE") == 100 and all(server.call("DBSIZE") > 10 for server in servers)
    assert client.call("EXISTS", *keys, "none") == client.call("TOUCH", *keys) == 100
    assert client.call("MGET", *keys, "none") == [*(key.encode() for key in keys), None]
    assert client.call("UNLINK", *keys[:10]) == client.call("DEL", *keys[10:20]) == 10
    assert len(client.call("KEYS", "*")) == 80
    cursor, found = b"0", set()
    while True:
        cursor, page = client.call("SCAN", cursor, "COUNT", 7)
        found |= set(page)
        if cursor == b"0":
            break
    assert found == {key.encode() for key in keys[20:]}
    digest = client.call("SCRIPT", "LOAD", "return 1")
    assert client.call("SCRIPT", "EXISTS", digest, "0" * 40) == [1, 0]
    client.call("SELECT", 3)
    assert client.call("DBSIZE") == 0 and client.call("SET", "k1", "of 3") == "OK"
    client.call("SELECT", 0)
    assert client.call("GET", "k1") is None and client.call("FLUSHALL") == "OK"
    assert [server.call("DBSIZE") for server in servers] == [0, 0, 0]


def test_a_client_that_leaves_takes_nothing_from_a_queue(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    waiting = proxy.client()
    waiting.send("BLPOP", "queue", 0)
    wait_until(lambda: b"flags=b" in proxy.call("CLIENT", "LIST"), "it waits")
    wait_blocked(server, 1)
    assert proxy.call("SET", "other", 1) == "OK"
    waiting.close()
    wait_until(lambda: b"flags=b" not in proxy.call("CLIENT", "LIST"), "it has gone")
    wait_blocked(server, 0)
    proxy.call("RPUSH", "queue", "job")
    assert proxy.call("LPOP", "queue") == b"job"


def check_channels(proxy: Proxy) -> None:
    first, second = proxy.client(), proxy.client()
    for client in (first, second):
        client.send("SUBSCRIBE", "news", "sport")
        assert [client.answer()[2], client.answer()[2]] == [1, 2]
    second.send("PSUBSCRIBE", "we*")
    assert second.answer() == [b"psubscribe", b"we*", 3]
    first.send("SSUBSCRIBE", "orders")
    assert first.answer() == [b"ssubscribe", b"orders", 1]
    for channel in ("news", "sport", "weather"):
        proxy.call("PUBLISH", channel, "x")
    proxy.call("SPUBLISH", "orders", "y")
    assert sorted(first.answer()[1] for _ in range(3)) == [b"news", b"orders", b"sport"]
    assert sorted(second.answer()[1] for _ in range(3)) == [b"news", b"sport", b"we*"]
    first.send("UNSUBSCRIBE")
    assert {first.answer()[1], first.answer()[1]} == {b"news", b"sport"}
    first.close()
    proxy.call("PUBLISH", "news", "again")
    assert second.answer() == [b"message", b"news", b"again"]


def test_channels(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(2)]
    check_channels(start_proxy(nodes, url_of(servers[0])))
    check_channels(start_proxy(nodes, *map(url_of, servers)))
    primaries, _ = make_cluster(nodes, 2, 0)
    check_channels(start_proxy(nodes, f"redis+cluster://{primaries[0].address}"))


def test_subscribers_leave_a_frozen_primary(nodes: Nodes):
    primary, replica = (nodes.banyan(repl_diskless_sync_delay=0) for _ in range(2))
    replica.follow(primary)
    watchers = [sentinel(nodes, server_path(), primary, "sentinel down-after-milliseconds g 1000")
                for _ in range(3)]
    wait_known(watchers, 1)
    hosts = ",".join(node.address for node in watchers)
    subscriber = start_proxy(nodes, f"redis+sentinel://{hosts}/g").client()
    subscriber.call("SUBSCRIBE", "news")
    primary.pause()
    wait_until(lambda: port_told_by(watchers[0]) == replica.port, "the replica takes over", 60)
    wait_until(lambda: replica.call("PUBLISH", "news", "x") == 1, "the proxy listens there", 30)
    assert subscriber.answer() == [b"message", b"news", b"x"]


def test_a_subscriber_that_does_not_read_ends(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    slow, quick = proxy.client(), proxy.client()
    for client in (slow, quick):
        client.send("SUBSCRIBE", "news")
        client.answer()
    text = b"x" * 1_000_000
    for _ in range(50):
        proxy.call("PUBLISH", "news", text)
        assert quick.answer() == [b"message", b"news", text]
    assert b"sub=1" in proxy.call("CLIENT", "LIST") and \
        proxy.call("CLIENT", "LIST").count(b"sub=1 ") == 1


def test_passwords(nodes: Nodes):
    server = nodes.banyan()
    server.call("ACL", "SETUSER", "ann", "on", ">first", "~*", "+@all", "&open")
    open_to_users = start_proxy(nodes, url_of(server))
    ann = open_to_users.client()
    assert error_of(lambda: ann.call("AUTH", "ann", "wrong")).startswith("WRONGPASS")
    assert ann.call("AUTH", "ann", "first") == "OK" and ann.call("ACL", "WHOAMI") == b"ann"
    assert error_of(lambda: ann.call("SUBSCRIBE", "secret")).startswith("NOPERM")
    assert ann.call("PING") == "PONG"
    server.call("ACL", "SETUSER", "ann", "resetpass", ">second")
    later = open_to_users.client()
    assert error_of(lambda: later.call("AUTH", "ann", "first")).startswith("WRONGPASS")
    assert (b"proto", 3) in later.call("HELLO", 3, "AUTH", "ann", "second")
    assert later.call("ACL", "WHOAMI") == b"ann"
    server.call("CONFIG", "SET", "requirepass", "inside")
    url = f"redis://:inside@{server.address}"
    client = start_proxy(nodes, url, "--password", "outside").client()
    assert error_of(lambda: client.call("GET", "k")).startswith("NOAUTH")
    assert error_of(lambda: client.call("AUTH", "inside")).startswith("WRONGPASS")
    assert client.call("AUTH", "outside") == client.call("SET", "k", 1) == "OK"


test_slots_move_and_nobody_notices.limit_s = 180
test_redis_py_goes_on_through_moves_a_new_proxy_and_a_failover.limit_s = 180
test_a_sentinel_group_loses_its_primary.limit_s = 180
test_subscribers_leave_a_frozen_primary.limit_s = 180
