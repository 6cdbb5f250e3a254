"""banyan-proxy sends identical reads that arrive together as one request."""
import socket
import struct

from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.resp import Client, encode
from lib.wait import wait_until
from proxy.proxy_routes_test import reads


def at_once(proxy: Node, requests: list[tuple[Client, list[tuple]]]) -> list[list]:
    """The proxy finds all requests in one turn."""
    for client, _ in requests:
        client.call("PING")
    proxy.pause()
    for client, commands in requests:
        client.send_raw(b"".join(encode(*command) for command in commands))
    proxy.resume()
    return [[client.read().plain() for _ in commands] for client, commands in requests]


def test_identical_reads_are_sent_once(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    server.call("MSET", "a", 1, "b", 2)
    server.call("SADD", "set", *range(1000))
    clients = [proxy.client() for _ in range(20)]
    assert at_once(proxy, [(each, [("GET", "ab"[at % 2])]) for at, each in enumerate(clients)]) == \
        [[b"1"], [b"2"]] * 10
    assert reads(server) == 2
    drawn = at_once(proxy, [(client, [("SRANDMEMBER", "set")]) for client in clients])
    assert len({member for member, in drawn}) > 1


def test_a_large_reply_is_not_copied_for_all_clients_at_once(nodes: Nodes):
    server, value = nodes.banyan(), b"x" * 500_000
    proxy = start_proxy(nodes, url_of(server))
    server.call("SET", "large", value)
    clients = [proxy.client() for _ in range(20)]
    assert at_once(proxy, [(each, [("GET", "large")]) for each in clients]) == [[value]] * 20
    assert reads(server) == 20


def test_reads_of_other_users_and_databases_or_after_a_write_are_not_merged(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    server.call("SET", "k", "old")
    server.call("ACL", "SETUSER", "ann", "on", ">x", "~other", "+@all")
    reader, ann, elsewhere, writer = (proxy.client() for _ in range(4))
    ann.call("AUTH", "ann", "x")
    elsewhere.call("SELECT", 1)
    read = ("GET", "k")
    [value], [denied], missing, own = at_once(proxy, [
        (reader, [read]), (ann, [read]), (elsewhere, [read]),
        (writer, [("SET", "k", "new"), read])])
    assert value in (b"old", b"new") and str(denied).startswith("NOPERM")
    assert (missing, own) == ([None], ["OK", b"new"])


def test_a_read_does_not_join_one_that_has_been_sent(nodes: Nodes):
    server = nodes.banyan()
    link = nodes.cutter(server)
    proxy = start_proxy(nodes, f"redis://127.0.0.1:{link.port}")
    early, late = proxy.client(), proxy.client()
    early.call("SET", "k", "old")
    link.stall("down")
    early.send("GET", "k")
    wait_until(lambda: reads(server) == 1, "the server has answered")
    server.call("SET", "k", "new")
    late.send("GET", "k")
    wait_until(lambda: reads(server) == 2, "the second read is sent too")
    link.resume()
    assert (early.answer(), late.answer()) == (b"old", b"new")


def test_a_merged_read_outlives_some_of_its_clients(nodes: Nodes):
    server = nodes.banyan()
    link = nodes.cutter(server)
    proxy = start_proxy(nodes, f"redis://127.0.0.1:{link.port}")
    clients = [proxy.client() for _ in range(3)]
    for client in clients:
        client.call("SET", "k", "v")
    link.stall("down")
    proxy.pause()
    for client in clients:
        client.send("GET", "k")
    proxy.resume()
    wait_until(lambda: reads(server) == 1, "the server has answered")
    clients[1].send("ECHO", "next")
    for client in clients[::2]:  # a reset, because after a plain close they are still answered
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        client.close()
    assert proxy.call("PING") == "PONG"
    link.resume()
    assert (clients[1].answer(), clients[1].answer(), reads(server)) == (b"v", b"next", 1)
