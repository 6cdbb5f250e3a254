"""New logins and reloads of a proxy find the servers that it knows, and subscribers hear all of
them."""
import re
import signal

from dashboard.dashboard_operations_test import carry_out, wait_job
from dashboard.sharded_test import slot_of, start_groups
from lib.cluster import make_cluster, wait_ok
from lib.nodes import Node, Nodes
from lib.ports import free_ports
from lib.prometheus import fetch
from lib.proxy import start_proxy
from lib.resp import Client
from lib.wait import wait_until

USER = ["reports", "on", ">pw", "~*", "&*", "+@all"]
KEYS = [f"key{number * 37}" for number in range(40)]


def reload(proxy: Node) -> None:
    proxy.process.send_signal(signal.SIGUSR1)
    assert proxy.process.wait(30) == 0


def check_is_served(proxy: Node) -> None:
    """With the first login, with others on each worker, and after a reload."""
    def check() -> None:
        for login in ((), ("AUTH", "reports", "pw"), ("AUTH", "reports", "pw"), ("HELLO", 3)):
            with Client(proxy.port, timeout_s=30) as client:
                if login:
                    client.call(*login)
                assert client.call("MGET", *KEYS) == [key.encode() for key in KEYS]
    check()
    reload(proxy)
    check()


def store_keys(proxy: Node) -> None:
    """When this returns, both workers have found the servers."""
    proxy.call("MSET", *(word for key in KEYS for word in (key, key)))
    with Client(proxy.port, timeout_s=30) as one, Client(proxy.port, timeout_s=30) as other:
        for client in (one, other):
            client.call("MGET", *KEYS)


def test_the_node_of_the_url_may_leave_its_cluster(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0, user=USER)
    seed = nodes.banyan(cluster_enabled="yes", user=USER)
    seed.call("CLUSTER", "MEET", "127.0.0.1", primaries[0].port)
    wait_ok([seed])
    proxy = start_proxy(nodes, f"redis+cluster://{seed.address}", "--workers", "2")
    store_keys(proxy)
    seed.kill()
    check_is_served(proxy)


def test_the_node_of_the_url_may_fail_before_the_first_client_arrives(nodes: Nodes):
    (primary,), (seed,) = make_cluster(nodes, 1, 1, user=USER, threads=1)
    for key in KEYS:
        primary.call("SET", key, key)
    seed.call("CONFIG", "RESETSTAT")
    proxy = start_proxy(nodes, f"redis+cluster://{seed.address}", "--workers", "3")
    wait_until(lambda: re.search(rb"cluster\|slots:calls=[3-9]", seed.call("INFO", "commandstats")),
               "each worker has asked for the slots")
    seed.call("PING")  # by now it has sent its replies
    seed.kill()
    check_is_served(proxy)


def test_the_server_of_the_url_may_be_replaced_in_its_sharded_group(nodes: Nodes):
    first, second, heir = (nodes.banyan(user=USER, repl_diskless_sync_delay=0) for _ in range(3))
    heir.follow(first)
    _, proxy = start_groups(nodes, first, second)
    store_keys(proxy)
    wait_until(lambda: all(heir.address.encode() in node.call("HGET", "banyan:slots", "map")
                           for node in (second, heir)), "the map has the heir", 30)
    store_keys(proxy)
    wait_until(lambda: heir.call("DBSIZE") == first.call("DBSIZE"), "the heir has the keys")
    first.kill()
    heir.call("REPLICAOF", "NO", "ONE")
    wait_until(lambda: store_keys(proxy) is None, "the proxy follows the failover", 30)
    check_is_served(proxy)


def test_the_sentinel_of_the_url_may_be_gone(nodes: Nodes):
    primary = nodes.banyan(user=USER)
    sentinel = Node(primary.program, nodes.folder / "sentinel", {})
    sentinel.config = sentinel.folder / "sentinel.conf"
    sentinel.config.write_text(f"sentinel monitor shop 127.0.0.1 {primary.port} 1\n")
    nodes.nodes.append(sentinel)
    sentinel.start("--sentinel")
    proxy = start_proxy(nodes, f"redis+sentinel://{sentinel.address}/shop")
    store_keys(proxy)
    sentinel.kill()
    check_is_served(proxy)


def test_a_standby_knows_all_sentinels_although_only_its_clients_can_log_in(nodes: Nodes):
    primary, sentinels, page = nodes.banyan(requirepass="pw"), [], free_ports(1)
    for name in ("first", "second"):
        sentinels.append(sentinel := Node(primary.program, nodes.folder / name, {}))
        sentinel.config = sentinel.folder / "sentinel.conf"
        sentinel.config.write_text(f"sentinel monitor shop 127.0.0.1 {primary.port} 1\n"
                                   "sentinel auth-pass shop pw\n")
        nodes.nodes.append(sentinel)
        sentinel.start("--sentinel")
    proxy = start_proxy(nodes, f"redis+sentinel://{sentinels[0].address}/shop", "--workers", "2",
                        "--metrics", str(page))
    wait_until(lambda: proxy.info("server")["proxy_knows_all_servers"] == "1", "it knows", 30)
    assert fetch(page, "/health").status == 200
    sentinels[0].kill()
    with Client(proxy.port, timeout_s=30) as client:
        refusals = client.pipeline([("GET", "k"), ("SELECT", 1), ("WATCH", "k")])
        assert [str(reply).split()[0] for reply in refusals] == ["NOAUTH"] * 3
        assert client.pipeline([("AUTH", "pw"), ("SET", "k", 1)]) == ["OK", "OK"]


def test_a_standby_says_that_it_cannot_learn_the_nodes_of_a_cluster(nodes: Nodes):
    (seed, _), _ = make_cluster(nodes, 2, 0, user=USER)
    seed.call("CONFIG", "SET", "requirepass", "secret")
    page = free_ports(1)
    proxy = start_proxy(nodes, f"redis+cluster://{seed.address}", "--metrics", str(page))
    wait_until(lambda: "knows only the Sentinels or nodes in its URL" in proxy.log(), "it warns")
    health = fetch(page, "/health")
    assert health.status == 200 and "knows only" in health.body
    assert proxy.info("server")["proxy_knows_all_servers"] == "0"
    assert proxy.error_of("GET", "k").startswith("NOAUTH")
    proxy.call("AUTH", "reports", "pw")
    wait_until(lambda: "now knows all its servers" in proxy.log(), "it has learned them")
    assert "knows only" not in fetch(page, "/health").body


def messages_until_end(listener: Client, proxy: Node) -> list[tuple[bytes, bytes]]:
    """The channel and text of the messages that have been published so far. Each server publishes
    an end of its own, since there is no order between them."""
    for key in KEYS:
        proxy.call("EVAL", "return redis.call('PUBLISH', 'end', '')", 1, key)
    messages, ends = [], 0
    while ends < len(KEYS):
        channel, text = listener.answer()[-2:]
        ends += channel == b"end"
        messages += [(channel, text)] * (channel != b"end")
    return sorted(messages)


def test_subscribers_hear_the_events_of_all_nodes_of_a_cluster_and_each_message_once(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 3, 0, notify_keyspace_events="E$")
    proxy = start_proxy(nodes, f"redis+cluster://{primaries[0].address}")
    by_name, by_pattern = proxy.client(), proxy.client()
    by_name.call("SUBSCRIBE", "__keyevent@0__:set")
    by_pattern.call("PSUBSCRIBE", "*")
    proxy.call("PUBLISH", "news", "rain")
    store_keys(proxy)
    events = sorted((b"__keyevent@0__:set", key.encode()) for key in KEYS)
    assert sorted(tuple(by_name.answer()[-2:]) for _ in KEYS) == events
    assert sorted(tuple(by_pattern.answer()[-2:]) for _ in range(len(KEYS) + 1)) == \
        [*events, (b"news", b"rain")]
    assert messages_until_end(by_pattern, proxy) == []


def test_subscribers_hear_scripts_and_transactions_of_all_sharded_groups(nodes: Nodes):
    _, proxy = start_groups(nodes, nodes.banyan(), nodes.banyan())
    assert {slot_of(key) // 512 for key in KEYS} == {0, 1}
    listener, client = proxy.client(), proxy.client()
    listener.pipeline([("SUBSCRIBE", "done"), ("SUBSCRIBE", "end")])
    for key in KEYS:
        assert client.call("EVAL", "return redis.call('PUBLISH', 'done', KEYS[1])", 1, key) == 1
        transaction = [("MULTI",), ("SET", key, 1), ("PUBLISH", "done", key), ("EXEC",)]
        assert client.pipeline(transaction)[-1] == ["OK", 1]
        assert client.call("PUBLISH", "done", key) == 1
    assert messages_until_end(listener, proxy) == \
        sorted((b"done", key.encode()) for key in KEYS * 3)
    assert client.call("PUBSUB", "NUMSUB", "done") == [b"done", 1]


def test_a_slot_move_makes_no_events(nodes: Nodes):
    groups = [nodes.banyan(notify_keyspace_events="EA", repl_diskless_sync_delay=0)
              for _ in range(2)]
    page, proxy = start_groups(nodes, *groups)
    store_keys(proxy)
    listener = proxy.client()
    listener.pipeline([("PSUBSCRIBE", "__keyevent@0__:*"), ("SUBSCRIBE", "end")])
    before = groups[1].call("EXISTS", *KEYS)
    wait_job(page, carry_out(page, "/api/slots/move", slots="0-255", to=groups[1].address))
    assert before < groups[1].call("EXISTS", *KEYS) < len(KEYS)
    proxy.call("DEL", *KEYS)
    assert messages_until_end(listener, proxy) == \
        sorted((b"__keyevent@0__:del", key.encode()) for key in KEYS)


def test_a_slot_move_in_a_cluster_deletes_nothing_for_subscribers(nodes: Nodes):
    (first, second), _ = make_cluster(nodes, 2, 0, notify_keyspace_events="Eg",
                                      cluster_allow_replica_migration="no")
    proxy = start_proxy(nodes, f"redis+cluster://{first.address}")
    store_keys(proxy)
    listener = proxy.client()
    listener.pipeline([("SUBSCRIBE", "__keyevent@0__:del"), ("SUBSCRIBE", "end")])
    assert first.call("DBSIZE") > 0
    first.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 8191, "NODE",
               second.call("CLUSTER", "MYID"))
    wait_until(lambda: first.call("DBSIZE") == 0, "the old copies are gone", 30)
    assert messages_until_end(listener, proxy) == []


def test_a_subscription_does_not_fail_with_a_group_that_is_frozen(nodes: Nodes):
    first, second = nodes.banyan(), nodes.banyan()
    _, proxy = start_groups(nodes, first, second)
    store_keys(proxy)
    second.pause()
    listener = proxy.client()
    assert listener.call("SUBSCRIBE", "news") == [b"subscribe", b"news", 1]
    assert proxy.call("PUBLISH", "news", "rain") == 1
    assert listener.answer() == [b"message", b"news", b"rain"]
    assert not re.search("timed out", proxy.log())
