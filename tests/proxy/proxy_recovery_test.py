"""banyan-proxy: it finds its way back after failures that mislead it or close no connection."""
from contextlib import suppress

from cluster.cluster_net_test import cluster, leads
from lib.cluster import SLOTS, cluster_info, make_cluster, my_id, slot_of
from lib.nodes import Node, Nodes, server_path
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import ReplyError
from lib.wait import wait_until
from proxy.proxy_succession_test import replace
from sentinel.sentinel_test import sentinel, wait_known


def takes_a_write(proxy: Proxy, value: str = "v") -> bool:
    with suppress(ReplyError):
        return proxy.call("SET", "k", value) == "OK"
    return False


def watched_group(nodes: Nodes, count: int) -> tuple[Node, Node, list[Node], Proxy]:
    """A primary, its replica, Sentinels that begin no failover, and a proxy."""
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    watchers = [sentinel(nodes, server_path(), primary, "sentinel down-after-milliseconds g 60000")
                for _ in range(count)]
    wait_known(watchers, 1)
    url = f"redis+sentinel://{','.join(each.address for each in watchers)}/g"
    proxy = start_proxy(nodes, url, "--timeout", "500")
    wait_until(lambda: takes_a_write(proxy), "the proxy has found the primary")
    return primary, replica, watchers, proxy


def test_a_replica_that_seemed_to_have_taken_over_is_left_again(nodes: Nodes):
    primary, replica, _, proxy = watched_group(nodes, 1)
    primary.kill()
    replica.call("REPLICAOF", "NO", "ONE")
    wait_until(lambda: takes_a_write(proxy), "the proxy uses the replica")
    primary.start()
    replica.call("REPLICAOF", primary.host, primary.port)
    wait_until(lambda: takes_a_write(proxy, "back"), "the proxy believes the Sentinel again")
    assert primary.call("GET", "k") == b"back"


def test_one_frozen_sentinel_does_not_keep_the_others_from_being_heard(nodes: Nodes):
    primary, _, watchers, proxy = watched_group(nodes, 2)
    watchers[0].pause()
    primary.call("CLIENT", "KILL", "TYPE", "normal")
    wait_until(lambda: takes_a_write(proxy), "the other Sentinel has confirmed the primary")
    watchers[0].resume()


def test_a_silent_connection_is_replaced_although_requests_keep_coming(nodes: Nodes):
    link = nodes.cutter(nodes.banyan())
    proxy = start_proxy(nodes, f"redis://127.0.0.1:{link.port}", "--timeout", "200")
    wait_until(lambda: takes_a_write(proxy), "it is connected")
    link.drop()
    before = link.accepted
    with proxy.client() as client:
        def has_connected_anew() -> bool:
            with suppress(ReplyError):
                client.call("GET", "k")
            return link.accepted > before + 2
        wait_until(has_connected_anew, "it gives up one connection after the other")


def test_a_subscription_leaves_a_server_that_has_vanished(nodes: Nodes):
    server = nodes.banyan()
    link = nodes.cutter(server)
    proxy = start_proxy(nodes, f"redis://127.0.0.1:{link.port}")
    with proxy.client() as client:
        client.call("SUBSCRIBE", "news")
        link.drop()
        before = link.accepted
        wait_until(lambda: link.accepted > before, "it connects anew", 30)


def test_a_transaction_finds_its_script_on_a_server_that_lacks_it(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    with proxy.client() as client:
        digest = client.call("SCRIPT", "LOAD", "return redis.call('INCR', KEYS[1])")
        for first in ([], [("WATCH", "w")]):
            server.call("SCRIPT", "FLUSH")
            replies = client.pipeline([*first, ("MULTI",), ("SET", "n", 1),
                                       ("EVALSHA", digest, 1, "n"), ("EXEC",)])
            assert replies[-1] == ["OK", 2], replies


def test_a_successor_knows_the_scripts(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    with proxy.client() as client:
        digests = [client.call("SCRIPT", "LOAD", f"return {size} --" + "x" * size)
                   for size in (1, 500_000)]
        successor = replace(proxy)
        wait_until(lambda: b"process_id:%d" % successor in client.call("INFO", "server"),
                   "the client has moved")
        server.call("SCRIPT", "FLUSH")
        assert [client.call("EVALSHA", each, 0) for each in digests] == [1, 500_000]


def test_watching_a_key_that_moves_fails_the_transaction(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0)
    key, slot = "b", slot_of("b")
    proxy = start_proxy(nodes, f"redis+cluster://{source.address}")
    target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(target))
    with proxy.client() as client:
        def commit():
            assert client.call("WATCH", key) == "OK"
            return client.pipeline([("MULTI",), ("SET", key, 1), ("EXEC",)])[-1]
        assert commit() is None
        for node in (target, source):
            node.call("CLUSTER", "SETSLOT", slot, "NODE", my_id(target))
        assert commit() == ["OK"]


def test_a_proxy_leaves_a_primary_that_only_the_other_nodes_have_lost(nodes: Nodes):
    with cluster(nodes, "oooo") as (network, members):
        old, *others = members
        proxy = start_proxy(nodes, f"redis+cluster://{old.address}", "--workers", "1")
        key = next(f"x{n}" for n in range(100) if slot_of(f"x{n}") < SLOTS // 3)
        with proxy.client() as client:
            assert client.call("SET", key, "old") == "OK"
            network.cut_off(old.machine)
            wait_until(lambda: leads(others[-1]), "its replica leads")
            wait_until(lambda: cluster_info(old)["cluster_state"] == "fail", "it knows it is alone")
            assert old.error_of("SET", key, "lost") == "CLUSTERDOWN The cluster is down"
            wait_until(lambda: client.call("SET", key, "new") == "OK", "the proxy finds it")
        assert others[-1].call("GET", key) == b"new"
