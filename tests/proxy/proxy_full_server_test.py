"""A server whose memory is full refuses new subscriptions, but those that exist survive."""
import os
import signal

from client.client_test import Driver, wait_subscriber
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.wait import wait_until
from proxy.proxy_succession_test import replace


def wait_subscribed(server: Node) -> None:
    wait_until(lambda: server.call("PUBSUB", "NUMSUB", "news")[1] == 1 and
               server.call("PUBSUB", "NUMPAT") == 1, "the proxy has subscribed", 20)


def test_subscribers_survive_a_reconnection_to_a_full_server(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--workers", "1")
    by_name, by_pattern = proxy.client(), proxy.client()
    by_name.call("SUBSCRIBE", "news")
    by_pattern.call("PSUBSCRIBE", "n*")
    server.call("CONFIG", "SET", "maxmemory", 1)
    for text in (b"first", b"second"):
        assert server.call("CLIENT", "KILL", "TYPE", "pubsub") == 1
        wait_subscribed(server)
        server.call("PUBLISH", "news", text)
        assert by_name.answer()[-1] == by_pattern.answer()[-1] == text
    assert server.error_of("SUBSCRIBE", "news").startswith("OOM")


def test_subscribers_of_a_full_server_move_to_a_new_proxy_process(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--workers", "1")
    client = proxy.client()
    client.call("SUBSCRIBE", "news")
    server.call("CONFIG", "SET", "maxmemory", 1)
    before = server.call("CLIENT", "LIST", "TYPE", "pubsub").split()[0]
    successor = replace(proxy)
    try:
        wait_until(lambda: server.call("CLIENT", "LIST", "TYPE", "pubsub").split()[:1]
                   not in ([], [before]), "only the new process subscribes", 20)
        server.call("PUBLISH", "news", "heard")
        assert client.answer()[-1] == b"heard"
    finally:
        os.kill(successor, signal.SIGKILL)


def test_the_library_subscribes_again_on_a_full_server(nodes: Nodes):
    server = nodes.banyan()
    with Driver(url_of(server), "ask") as driver:
        assert driver.ask("listen names news") == "OK"
        wait_subscriber(driver, [server])
        server.call("PUBLISH", "news", "first")
        assert driver.ask("hear") == "news first"
        server.call("CONFIG", "SET", "maxmemory", 1)
        server.call("CLIENT", "KILL", "TYPE", "pubsub")
        wait_subscriber(driver, [server])
        server.call("PUBLISH", "news", "second")
        assert [driver.ask("hear"), driver.ask("hear")] == ["gap", "news second"]
