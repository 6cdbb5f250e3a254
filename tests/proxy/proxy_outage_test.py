"""banyan-proxy: clients see one healthy server while those behind it freeze, restart and change."""
import signal
from hashlib import sha1

from lib.cluster import make_cluster, my_id, slot_of
from lib.nodes import Node, Nodes
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import encode
from lib.twemproxy import start_ours
from lib.wait import wait_until
from proxy.nutcracker_test import file_of
from proxy.proxy_blocking_test import wait_blocked
from proxy.proxy_failover_test import PATIENT, wait_logged
from proxy.proxy_routes_test import reads, wait_all_read_at


def group(nodes: Nodes, *options: str) -> tuple[Node, Node, Proxy]:
    """A primary, its replica and a proxy. Only take_over() causes a failover."""
    (primary,), (replica,) = make_cluster(nodes, 1, 1, cluster_node_timeout=60_000)
    proxy = start_proxy(nodes, f"redis+cluster://{primary.address}", *PATIENT, *options)
    proxy.call("SET", "k", "old")
    nodes.wait_in_step(primary, replica)
    return primary, replica, proxy


def take_over(replica: Node) -> None:
    replica.call("CLUSTER", "FAILOVER", "TAKEOVER")


def test_a_request_that_was_held_back_overtakes_none_that_is_repeated(nodes: Nodes):
    primary, replica, proxy = group(nodes, "--repeat-writes")
    reader, writer = proxy.client(timeout_s=30), proxy.client(timeout_s=30)
    primary.pause()
    reader.send("GET", "k")
    writer.send("RPUSH", "list", "first")
    wait_logged(proxy, primary, "is unreachable")
    reader.send("SET", "k", "new")
    writer.send("RPUSH", "list", "second")
    take_over(replica)
    assert [reader.answer(), reader.answer()] == [b"old", "OK"]
    assert [writer.answer(), writer.answer()] == [1, 2]


NAMES = {b"name%d" % number for number in range(1000)}


class Iterations:
    """Iterations over NAMES, each of which has had its first page."""

    def __init__(self, proxy: Proxy, *more: tuple):
        pairs = [word for name in NAMES for word in (name, 1)]
        proxy.call("HSET", "{b}h", *pairs)
        proxy.call("SADD", "{b}s", *NAMES)
        proxy.call("ZADD", "{b}z", *reversed(pairs))
        proxy.call("MSET", *pairs)
        commands = (("HSCAN", "{b}h"), ("SSCAN", "{b}s"), ("ZSCAN", "{b}z"), *more)
        self.pages = {each: proxy.call(*each, 0, "COUNT", 200) for each in commands}

    def finish(self, call) -> None:
        for command, (cursor, page) in self.pages.items():
            found = set(page)
            assert cursor != b"0"
            while cursor != b"0":
                assert int(cursor) < 2**53
                cursor, page = call(*command, cursor, "COUNT", 200)
                found.update(page)
            assert NAMES <= found, (command, len(NAMES - found))


def ring(nodes: Nodes, *options: str) -> tuple[list[Node], Proxy]:
    servers = [nodes.banyan(), nodes.banyan()]
    return servers, start_proxy(nodes, *map(url_of, servers), "--ring", "modula:md5", *options)


def test_iterations_miss_nothing_after_a_failover(nodes: Nodes):
    primary, replica, proxy = group(nodes)
    iterations = Iterations(proxy, ("SCAN",))
    nodes.wait_in_step(primary, replica)
    primary.kill()
    take_over(replica)
    iterations.finish(proxy.call)


def test_iterations_miss_nothing_after_their_keys_have_moved(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0, cluster_node_timeout=60_000)
    proxy = start_proxy(nodes, f"redis+cluster://{source.address}")
    iterations = Iterations(proxy)
    target.call("CLUSTER", "SETSLOT", slot_of("b"), "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot_of("b"), "MIGRATING", my_id(target))
    source.call("MIGRATE", target.host, target.port, "", 0, 9000, "KEYS", "{b}h", "{b}s", "{b}z")
    iterations.finish(proxy.call)


def test_iterations_miss_nothing_after_a_restart_and_through_another_proxy(nodes: Nodes):
    servers, proxy = ring(nodes)
    iterations = Iterations(proxy, ("SCAN",))
    for server in servers:
        server.call("SAVE")
        server.restart()
    other = start_proxy(nodes, *proxy.words)
    wait_until(lambda: proxy.call("DBSIZE") == len(NAMES) + 3, "the servers are back")
    turns = [proxy, other]

    def call_in_turns(*words):
        turns.reverse()
        return turns[0].call(*words)
    iterations.finish(call_in_turns)


def test_iterations_continue_in_transactions_and_behind_a_second_proxy(nodes: Nodes):
    _, proxy = ring(nodes)
    with proxy.client() as client:
        Iterations(proxy).finish(
            lambda *words: client.pipeline([("MULTI",), words, ("EXEC",)])[-1][0])
    outer = start_proxy(nodes, url_of(proxy, start_proxy(nodes, *proxy.words)))
    for command in (("SSCAN", "{b}s"), ("SCAN",)):
        cursor, found = 0, set()
        while cursor != b"0":
            cursor, page = outer.call(*command, cursor, "COUNT", 200)
            found.update(page)
        assert NAMES <= found


def read_from_replica(nodes: Nodes, lag: str) -> tuple[Node, Node, Proxy]:
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan(save="")
    primary.call("SET", "k", "v")
    replica.follow(primary)
    proxy = start_proxy(nodes, url_of(primary, replica), *PATIENT, "--reads", "prefer-replica",
                        "--max-lag", lag)
    wait_all_read_at(replica, lambda: proxy.call("GET", "k"), b"v")
    return primary, replica, proxy


def check_restart_of_replica(nodes: Nodes, lag: str) -> None:
    primary, replica, proxy = read_from_replica(nodes, lag)
    replica.kill()
    for file in replica.folder.glob("*.rdb"):
        file.unlink()
    replica.start()

    def was_asked_twice() -> bool:
        assert proxy.call("GET", "k") == b"v"
        return not replica.info("commandstats").get("cmdstat_role", "calls=1,").startswith(
            "calls=1,")
    wait_until(was_asked_twice, "the proxy knows the role")
    assert reads(replica) == 0
    replica.follow(primary)
    wait_all_read_at(replica, lambda: proxy.call("GET", "k"), b"v")


def test_a_replica_that_restarts_as_an_empty_primary_is_not_read(nodes: Nodes):
    check_restart_of_replica(nodes, "60000")


def test_a_replica_proves_its_role_also_if_any_lag_is_allowed(nodes: Nodes):
    check_restart_of_replica(nodes, "0")


def test_a_read_leaves_a_frozen_replica(nodes: Nodes):
    _, replica, proxy = read_from_replica(nodes, "1000")
    with proxy.client(timeout_s=20) as client:
        replica.pause()
        assert client.call("GET", "k") == b"v"


def test_a_successor_applies_its_users_to_the_clients_that_it_takes_over(nodes: Nodes):
    users = nodes.folder / "users.acl"
    users.write_text("user default off\nuser a on >p ~* &* +@all\n")
    proxy = start_proxy(nodes, url_of(nodes.banyan()), "--acl-file", str(users))
    stranger, loser, keeper = (proxy.client() for _ in range(3))
    assert str(stranger.pipeline([("GET", "k")])[0]).startswith("NO")
    for client, channel in ((loser, "lost"), (keeper, "kept")):
        client.call("AUTH", "a", "p")
        client.call("SUBSCRIBE", channel)
    users.write_text("user default off\nuser a on >p ~* resetchannels &kept +@all\n")
    proxy.process.send_signal(signal.SIGUSR1)
    wait_until(lambda: proxy.process.poll() is not None, "all clients have moved")
    assert loser.is_closed_by_peer()
    assert keeper.call("PING") == [b"pong", b""]
    assert stranger.call("AUTH", "a", "p") == "OK"


def test_commands_that_change_nothing_are_repeated(nodes: Nodes):
    primary, replica, proxy = group(nodes)
    commands = ("TIME", "LASTSAVE", "ROLE", "PUBSUB CHANNELS", "COMMAND", "COMMAND COUNT",
                "SCRIPT EXISTS 0", "SCRIPT LOAD return", "FUNCTION LIST", "CONFIG GET port",
                "ACL WHOAMI")
    clients = [proxy.client(timeout_s=30) for _ in commands]
    reader = proxy.client(timeout_s=30)
    assert reader.pipeline([("MULTI",), ("GET", "k")]) == ["OK", "QUEUED"]
    primary.pause()
    reader.send("EXEC")
    for client, command in zip(clients, commands):
        client.send(*command.split())
    wait_logged(proxy, primary, "is unreachable")
    take_over(replica)
    assert reader.answer() == [b"old"]
    for client in clients:
        client.answer()  # raises an error reply


def test_subscribing_does_not_wait_for_a_dead_server_of_a_ring(nodes: Nodes):
    (living, dead), proxy = ring(nodes, *PATIENT)
    dead.kill()
    with proxy.client() as client:
        assert client.call("PSUBSCRIBE", "n*") == [b"psubscribe", b"n*", 1]
        assert living.call("PUBLISH", "news", "x") == 1
        assert client.answer() == [b"pmessage", b"n*", b"news", b"x"]
        dead.start()
        wait_until(lambda: dead.call("PUBLISH", "news", "y") == 1, "it is subscribed there, too")
        assert client.answer() == [b"pmessage", b"n*", b"news", b"y"]


def test_subscribing_at_a_frozen_server_ends_with_the_timeout(nodes: Nodes):
    servers, proxy = ring(nodes, "--timeout", "200")
    servers[1].pause()
    with proxy.client(timeout_s=8) as client:
        assert "timed out waiting for the server to confirm the subscription" in str(
            client.pipeline([("PSUBSCRIBE", "*")])[0])


def test_a_write_that_is_in_transit_on_an_abandoned_connection_never_runs(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--timeout", "1500")
    with proxy.client() as client:
        client.call("SET", "k", "first")
        abandoned = next(line.split()[0] for line in server.call("CLIENT", "LIST").splitlines()
                         if b"cmd=set" in line)
        server.pause()
        # The frozen server's socket has no room for all of this, so the proxy's kernel keeps the
        # rest, as it does when packets are lost.
        reply = client.pipeline([("SET", "k", "x" * 1_000_000)])[0]
        assert str(reply).startswith("UNCERTAIN no reply from")
        server.resume()
        wait_until(lambda: abandoned not in server.call("CLIENT", "LIST").split(),
                   "the server has closed that connection")
        assert client.call("STRLEN", "k") == len("first")


def test_all_clients_follow_an_ejection_and_a_return(nodes: Nodes):
    stays, leaves = servers = [nodes.banyan(), nodes.banyan()]
    proxy = start_ours(nodes, file_of(servers, "  hash: md5\n  auto_eject_hosts: true\n"
                                      "  server_failure_limit: 1\n  server_retry_timeout: 100\n"))
    try:
        writer, listener, waiter, cache = (proxy.client() for _ in range(4))
        writer.pipeline([("SET", f"k{number}", 1) for number in range(100)])
        key, queue = leaves.call("KEYS", "*")[:2]
        writer.call("DEL", key, queue)
        listener.call("SUBSCRIBE", key)

        def check_served_by(server: Node) -> None:
            wait_until(lambda: server.call("PUBSUB", "CHANNELS") == [key], "the channel has moved")
            wait_blocked(server, 1)
            assert writer.pipeline([("PUBLISH", key, "m"), ("RPUSH", queue, "x")]) == [1, 1]
            assert [listener.answer(), waiter.answer()] == [[b"message", key, b"m"], [queue, b"x"]]

        waiter.send("BLPOP", queue, 0)
        wait_blocked(leaves, 1)
        leaves.kill()
        check_served_by(stays)
        writer.call("SET", key, "old")
        cache.pipeline([("HELLO", 3), ("CLIENT", "TRACKING", "ON")])
        assert cache.call("GET", key) == b"old"
        waiter.send("BLPOP", queue, 0)
        wait_blocked(stays, 1)
        leaves.start()
        check_served_by(leaves)
        assert cache.read_push() == [b"invalidate", None]
    finally:
        proxy.close()


def test_a_frozen_first_server_of_a_ring_stalls_no_command_without_keys(nodes: Nodes):
    servers, proxy = ring(nodes, *PATIENT)
    proxy.call("DBSIZE")
    servers[0].pause()
    with proxy.client() as client:
        assert len(client.call("TIME")) == 2
        assert client.call("EVAL", "return 1", 0) == 1
        assert client.call("SELECT", 1) == client.call("AUTH", "default", "any") == "OK"
        client.call("HELLO", 3)


def test_a_script_exists_for_as_long_as_it_can_be_run(nodes: Nodes):
    servers, proxy = ring(nodes)
    digest = proxy.call("SCRIPT", "LOAD", "return 1")
    assert "compiling" in proxy.error_of("SCRIPT", "LOAD", "wrong")
    digests = (sha1(b"wrong").hexdigest(), digest, "0" * 40)
    servers[1].call("SCRIPT", "FLUSH")  # as a restart or a failover does
    assert proxy.call("SCRIPT", "EXISTS", *digests) == [0, 1, 0]
    proxy.call("SCRIPT", "FLUSH")
    assert proxy.call("SCRIPT", "EXISTS", *digests) == [0, 0, 0]


def test_no_failure_has_the_code_of_a_wrong_request(nodes: Nodes):
    servers, proxy = ring(nodes, "--timeout", "1000")  # which places keys whatever the ports are
    pairs = [word for number in range(20) for word in (f"key{number}", 1)]
    assert proxy.call("MSET", *pairs) == "OK"
    assert all(server.call("DBSIZE") > 0 for server in servers)
    servers[0].call("CONFIG", "SET", "maxmemory", 1)
    assert proxy.error_of("MSET", *pairs).startswith("UNCERTAIN 1 of 2 servers failed, the others")
    client = proxy.client(timeout_s=30)
    for server in servers:
        server.kill()
    wait_until(lambda: proxy.error_of("MSET", *pairs).startswith("TRYAGAIN 2 of 2"), "it knows")
    for words in (("GET", "key"), ("INCR", "key"), ("SCAN", 0), ("DBSIZE",), ("SELECT", 1),
                  ("EVAL", "return 1", 1, "key"), ("WATCH", "key"), ("CLIENT", "LIST"),
                  ("SUBSCRIBE", "news")):
        asked = proxy.client(timeout_s=30) if words[0] in ("SELECT", "WATCH") else client
        reply = asked.pipeline([words])[0]
        assert str(reply).startswith("TRYAGAIN ") or words[0] == "SUBSCRIBE" and \
            reply[0] == b"subscribe", (words, reply)
    assert proxy.error_of("SCRIPT", "DEBUG", "YES").startswith("ERR ")


def test_a_connection_ends_if_an_outage_keeps_it_from_setting_its_state(nodes: Nodes):
    server = nodes.banyan(user=["app", "on", ">secret", "~*", "+@all"])
    proxy = start_proxy(nodes, url_of(server), "--timeout", "500")
    client = proxy.client()
    refused = client.pipeline([("SELECT", 99), ("CLIENT", "DURABILITY", "odd"), ("PING",)])
    assert [str(reply)[:4] for reply in refused] == ["ERR ", "ERR ", "PONG"]
    cases = [(proxy.client(timeout_s=30), ("SELECT", 3)),
             (proxy.client(timeout_s=30), ("AUTH", "app", "secret")),
             (proxy.client(timeout_s=30), ("CLIENT", "DURABILITY", "quorum")),
             (proxy.client(timeout_s=30), ("WATCH", "k")),
             (proxy.client(timeout_s=30, protocol=3), ("CLIENT", "TRACKING", "ON"))]
    server.kill()
    for client, words in cases:
        client.send_raw(encode(*words) + encode("PING"))
    for client, words in cases:
        assert client.read_line().startswith(b"-TRYAGAIN "), words
        assert not client.buffer and client.socket.recv(1) == b"", words
    server.start()
    client = proxy.client()
    wait_until(lambda: proxy.call("SELECT", 3), "the server is back")
    assert client.pipeline([("SELECT", 3), ("SET", "k", 1)]) == ["OK", "OK"]
    assert list(server.info("keyspace")) == ["db3"]
