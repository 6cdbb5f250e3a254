"""banyan-proxy: requests, scripts and subscriptions while servers freeze, fail and refuse."""
from lib.cluster import make_cluster, my_id, slot_of
from lib.nodes import Node, Nodes, server_path
from lib.proxy import Proxy, start_proxy, url_of
from lib.wait import wait_until
from proxy.proxy_blocking_test import wait_blocked
from sentinel.sentinel_test import sentinel, wait_known

PATIENT = ("--timeout", "50000")
SET = "return redis.call('SET', KEYS[1], ARGV[1])"


def pair(nodes: Nodes) -> tuple[Node, Node]:
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    primary.call("SET", "k", "old")
    replica.follow(primary)
    return primary, replica


def wait_logged(proxy: Proxy, server: Node, text: str) -> None:
    wait_until(lambda: f"server {server.address} {text}" in proxy.log(), text, 30)


def test_all_clients_follow_the_heir_of_a_frozen_cluster_node(nodes: Nodes):
    (primary,), (replica,) = make_cluster(nodes, 1, 1, cluster_node_timeout=20_000)
    proxy = start_proxy(nodes, f"redis+cluster://{primary.address}", *PATIENT)
    reader, writer, waiter, listener = (proxy.client(timeout_s=30) for _ in range(4))
    listener.call("SUBSCRIBE", "news")
    waiter.send("BLPOP", "jobs", 0)
    wait_blocked(primary, 1)
    primary.pause()
    reader.send("GET", "k")
    wait_logged(proxy, primary, "is unreachable")
    writer.send("RPUSH", "jobs", "x")  # it is held back, so its outcome is never in doubt
    replica.call("CLUSTER", "FAILOVER", "TAKEOVER")
    assert [reader.answer(), writer.answer(), waiter.answer()] == [None, 1, [b"jobs", b"x"]]
    wait_until(lambda: replica.call("PUBLISH", "news", "x") == 1, "the subscription has moved")
    assert listener.answer() == [b"message", b"news", b"x"]
    wait_logged(proxy, primary, f"is replaced as the primary by {replica.address}")
    assert proxy.info("stats")["primaries_replaced"] == "1"


def test_a_lost_server_is_logged_and_counted_once(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--workers", "2")
    server.kill()
    for _ in range(4):
        assert server.address in proxy.error_of("GET", "k")
    assert proxy.log().count("is unreachable") == 1 and proxy.info("stats")["servers_lost"] == "1"
    server.start()
    wait_until(lambda: proxy.call("SET", "k", 1), "it is used again")
    wait_logged(proxy, server, "is reachable again")


def test_sentinels_that_the_url_does_not_name_are_learned(nodes: Nodes):
    primary, replica = pair(nodes)
    named, other = (sentinel(nodes, server_path(), primary) for _ in range(2))
    wait_known([named, other], 1)
    other.call("SENTINEL", "SET", "g", "down-after-milliseconds", 60_000)
    proxy = start_proxy(nodes, f"redis+sentinel://{named.address}/g", *PATIENT)
    assert proxy.call("GET", "k") == b"old"
    named.kill()
    primary.pause()
    wait_until(lambda: other.call("SENTINEL", "FAILOVER", "g"), "it knows a good replica")
    wait_logged(proxy, primary, "is replaced")
    wait_until(lambda: proxy.call("SET", "k", "new"), "it takes a write")
    assert replica.call("GET", "k") == b"new"


def test_sentinels_that_count_their_epochs_anew_are_followed(nodes: Nodes):
    primary, replica = pair(nodes)
    watcher = sentinel(nodes, server_path(), primary, "sentinel config-epoch g 5000")
    proxy = start_proxy(nodes, f"redis+sentinel://{watcher.address}/g")
    assert proxy.call("SET", "k", 1) == "OK"
    watcher.kill()
    watcher.config.write_text(f"sentinel monitor g 127.0.0.1 {primary.port} 1\n")
    watcher.start("--sentinel")
    wait_until(lambda: watcher.call("SENTINEL", "FAILOVER", "g"), "it knows a good replica", 30)
    wait_until(lambda: proxy.call("SET", "k", "new") and replica.call("GET", "k") == b"new"
               and primary.call("ROLE")[0] == b"slave" and proxy.call("SET", "k", 2),
               "the proxy writes to the new primary", 30)


def test_a_refused_login_keeps_no_connection_to_a_sentinel_with_a_password(nodes: Nodes):
    watcher = sentinel(nodes, server_path(), nodes.banyan(), "requirepass secret")
    proxy = start_proxy(nodes, f"redis+sentinel://{watcher.address}/g",
                        "--sentinel-password", "secret")
    assert proxy.call("SET", "k", 1) == "OK"
    for number in range(5):
        assert proxy.error_of("AUTH", "app", number).startswith("WRONGPASS")
    admin = watcher.client()
    admin.call("AUTH", "secret")
    wait_until(lambda: len(admin.call("CLIENT", "LIST").splitlines()) == 3,
               "only the questions and the subscription of one login are left")


def test_a_write_with_an_unknown_outcome_is_repeated_only_on_request(nodes: Nodes):
    server = nodes.banyan()
    link = nodes.cutter(server)
    for key, options in (("once", []), ("twice", ["--repeat-writes"])):
        client = start_proxy(nodes, f"redis://127.0.0.1:{link.port}", *options).client()
        link.cut_after(1)
        (reply,) = client.pipeline([("INCR", key)])
        assert reply == 2 if options else str(reply).startswith("UNCERTAIN 127.0.0.1"), reply
    assert server.call("MGET", "once", "twice") == [b"1", b"2"]


def test_no_request_overtakes_a_script_that_the_server_lacks(nodes: Nodes):
    server = nodes.banyan()
    client = start_proxy(nodes, url_of(server)).client()
    script = ("EVALSHA", client.call("SCRIPT", "LOAD", SET), 1, "k", "first")
    client.call(*script)
    server.restart()
    wait_until(lambda: client.call("SET", "k", 0), "the server is back")
    assert client.pipeline([script, ("GETSET", "k", "second")]) == ["OK", b"first"]
    server.call("SCRIPT", "FLUSH")
    client.pipeline([script, ("SET", "k", "third")])
    assert server.call("GET", "k") == b"third"
    for _ in range(2):
        server.call("SCRIPT", "FLUSH")
        assert client.call(*script) == "OK"


def test_a_script_follows_its_key_to_an_importing_node(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0, cluster_node_timeout=20_000)
    target.call("CLUSTER", "SETSLOT", slot_of("b"), "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot_of("b"), "MIGRATING", my_id(target))
    client = start_proxy(nodes, f"redis+cluster://{source.address}").client()
    script = ("EVALSHA", client.call("SCRIPT", "LOAD", SET), 1, "b", "v")
    target.call("SCRIPT", "FLUSH")
    assert client.call(*script) == "OK"
    assert client.pipeline([("MULTI",), script, ("EXEC",)])[-1] == ["OK"]
    *_, ran, later = target.client().pipeline([("ASKING",), ("ASKING",), script, script])
    assert ran == "OK" and str(later).startswith("MOVED"), (ran, later)


def test_replicas_answer_scripts_but_no_reads_under_watch(nodes: Nodes):
    primary, replica = pair(nodes)
    client = start_proxy(nodes, url_of(primary, replica), "--reads", "replica",
                         "--max-lag", "0").client()
    digest = client.call("SCRIPT", "LOAD", "return redis.call('GET', KEYS[1])")
    replica.call("CONFIG", "SET", "replica-read-only", "no")
    replica.call("SET", "k", "of the replica")
    reads = [("GET", "k"), ("EVALSHA_RO", digest, 1, "k")]
    assert client.pipeline(reads) == [b"of the replica"] * 2
    assert client.pipeline([("WATCH", "k"), *reads]) == ["OK", b"old", b"old"]


def test_the_primary_answers_for_a_replica_that_is_frozen_or_refuses(nodes: Nodes):
    primary, replica = pair(nodes)
    proxy = start_proxy(nodes, url_of(primary, replica), "--reads", "prefer-replica",
                        "--max-lag", "0", *PATIENT)
    client = proxy.client(timeout_s=30)
    client.call("SET", "another", 1)
    replica.pause()
    assert client.call("GET", "k") == b"old"
    replica.resume()
    replica.call("CONFIG", "SET", "replica-serve-stale-data", "no")
    replica.call("REPLICAOF", "127.0.0.1", nodes.banyan(requirepass="unknown").port)

    def has_refused() -> bool:
        assert client.pipeline([("GET", "k")]) == [b"old"]
        return "rejected_calls=0" not in replica.info("commandstats")["cmdstat_get"]
    wait_until(has_refused, "the replica has been asked", 30)


def test_a_watch_that_outlives_its_primary_fails_as_a_changed_key_does(nodes: Nodes):
    primary, replica = pair(nodes)
    client = start_proxy(nodes, url_of(primary, replica), *PATIENT).client(timeout_s=30)
    commit = [("MULTI",), ("SET", "k", "new"), ("EXEC",)]
    client.call("WATCH", "k")
    replica.call("REPLICAOF", "NO", "ONE")
    primary.call("REPLICAOF", replica.host, replica.port)
    assert client.pipeline(commit)[-1] is None
    wait_until(lambda: client.pipeline([("WATCH", "k"), *commit])[-1] == ["OK"], "it commits")
    assert replica.call("GET", "k") == b"new"


def test_a_user_who_may_not_ask_for_roles_finds_the_primary(nodes: Nodes):
    primary, replica = pair(nodes)
    for server in (primary, replica):
        server.call("ACL", "SETUSER", "app", "on", ">word", "~*", "+@all", "-@dangerous")
    watcher = sentinel(nodes, server_path(), primary)
    for url in (f"redis+sentinel://{watcher.address}/g", url_of(replica, primary)):
        client = start_proxy(nodes, url).client(timeout_s=30)
        assert client.pipeline([("AUTH", "app", "word"), ("SET", "k", url)]) == ["OK", "OK"]
