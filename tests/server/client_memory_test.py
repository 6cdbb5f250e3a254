"""maxmemory-clients, what CLIENT LIST and INFO say of clients' memory, and what clients that have
not authenticated may take."""
import socket
import time

from lib.nodes import Node, Nodes
from lib.resp import Client, ReplyError, encode
from lib.wait import wait_until

MB = 1 << 20


def clients_of(node: Node | Client) -> dict[str, dict[str, str]]:
    """The lines of CLIENT LIST, by the names of the clients."""
    rows = node.call("CLIENT", "LIST").decode().splitlines()
    fields = [dict(word.partition("=")[::2] for word in row.split(" ")) for row in rows]
    return {each["name"]: each for each in fields}


def hoarder(node: Node, name: str, size: int) -> Client:
    """A client with half a command of that size."""
    client = node.client()
    client.call("CLIENT", "SETNAME", name)
    client.send_raw(b"*2\r\n$%d\r\n" % (2 * size) + b"x" * size)
    wait_until(lambda: int(clients_of(node)[name]["qbuf"]) >= size, "all of it has arrived")
    return client


def test_clients_that_use_most_are_closed_first_whichever_worker_they_have(nodes: Nodes):
    node = nodes.banyan(threads=4)
    sizes = [1, 6, 2, 5, 3, 4]
    kept = [hoarder(node, f"c{size}", size * MB) for size in sizes]
    node.call("CONFIG", "SET", "maxmemory-clients", 11 * MB)
    assert {"c1", "c2", "c3", "c4"} == {name for name in clients_of(node) if name}
    assert node.info("stats")["evicted_clients"] == "2"
    assert node.log().index("maxmemory-clients allows: id=") < node.log().index(" name=c6 ")
    assert node.log().index(" name=c6 ") < node.log().index(" name=c5 ")
    kept[0].send_raw(b"x" * MB)  # by growing, too
    wait_until(lambda: "c4" not in clients_of(node), "the largest makes room")
    node.call("CONFIG", "SET", "maxmemory-clients", 0)
    kept.append(hoarder(node, "any", 20 * MB))


def test_protected_clients_replicas_and_primaries_are_never_closed(nodes: Nodes):
    primary, replica = nodes.banyan(threads=2, maxmemory="20mb", maxmemory_clients="10%"), \
        nodes.banyan(maxmemory_clients="128kb")
    replica.follow(primary)
    safe, admin = primary.client(), primary.client()
    admin.call("CLIENT", "NO-EVICT", "ON")  # over the limit, any other client may be closed
    safe.call("CLIENT", "SETNAME", "safe")
    safe.call("CLIENT", "NO-EVICT", "ON")
    safe.send_raw(b"*2\r\n$%d\r\n" % (9 * MB) + b"x" * 3 * MB)
    wait_until(lambda: "none of the remaining clients may be evicted" in primary.log(),
               "there is nothing to close but the protected client")
    admin.call("SET", "big", "x" * MB)
    wait_until(lambda: replica.call("STRLEN", "big") == MB, "the replica has it", 30)
    assert replica.info("replication")["master_link_status"] == "up"
    assert clients_of(admin)["safe"]["flags"] == "e"
    safe.send_raw(b"x" * 6 * MB + b"\r\n$1\r\nk\r\n")
    assert isinstance(safe.read_reply().plain(), ReplyError), "its command was run"


def test_every_kind_of_memory_counts(nodes: Nodes):
    node = nodes.banyan(maxmemory_clients="1mb", threads=2)
    node.call("SET", "big", "x" * 300_000)
    ways = {
        "unread replies": encode("GET", "big") * 100,
        "a transaction": encode("MULTI") + encode("SET", "k", "x" * 200_000) * 8,
        "watched keys": b"".join(encode("WATCH", "k" * 1000 + str(i)) for i in range(1000)),
        "subscriptions": b"".join(encode("PSUBSCRIBE", "c" * 1000 + str(i)) for i in range(1000)),
        "one argument": encode("SET", "k", "x" * 2 * MB),
    }
    for number, (way, requests) in enumerate(ways.items(), 1):
        client = Client(node.port)
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        try:
            client.send_raw(requests)
        except OSError:
            pass  # closed while it sends
        wait_until(lambda: int(node.info("stats")["evicted_clients"]) == number,
                   f"a client is closed for {way}")
        client.close()
    assert node.call("EXISTS", "k") == 0, "what was too large did not run"


def test_figures_of_memory_are_what_clients_make_the_node_hold(nodes: Nodes):
    node = nodes.banyan()
    before = int(node.info("memory")["mem_clients_normal"])
    client = hoarder(node, "queue", 3 * MB)
    line = clients_of(node)["queue"]
    assert 3 * MB <= int(line["tot-mem"]) < 4 * MB and int(line["qbuf"]) < 3 * MB + 100
    assert 3 * MB <= int(node.info("memory")["mem_clients_normal"]) - before < 4 * MB
    client.close()
    node.call("SET", "big", "x" * 8 * MB)
    reader = node.client()
    reader.call("CLIENT", "SETNAME", "reader")
    reader.send("GET", "big")
    wait_until(lambda: int(clients_of(node)["reader"]["omem"]) > 0, "its socket is full")
    line = clients_of(node)["reader"]
    assert MB < int(line["omem"]) <= int(line["tot-mem"]) < 9 * MB
    assert int(line["tot-mem"]) >= 8 * MB, "memory is given back in one piece"


def test_a_client_over_its_query_buffer_limit_is_counted(nodes: Nodes):
    node = nodes.banyan(client_query_buffer_limit="1mb")
    client = node.client()
    client.send_raw(b"*2\r\n$%d\r\n" % (9 * MB) + b"x" * 1_100_000)
    wait_until(lambda: node.info("stats")["client_query_buffer_limit_disconnections"] == "1",
               "it is closed")
    assert "input exceeds client-query-buffer-limit: id=" in node.log()


# Memory exhaustion without a password: CVE-2021-32675 (input) and CVE-2025-21605 (output).
def test_strangers_take_little_whatever_they_send(nodes: Nodes):
    node = nodes.banyan(requirepass="secret", threads=2)
    before = node.memory_peak_bytes()
    parts = [
        b"*10\r\n" + b"$16384\r\n%s\r\n" % (b"x" * 16384) * 2 + b"$7000\r\n" + b"x" * 6999,
        b"x" * 65_000,  # an inline command without its end
        encode("GET", "k") * 1000,  # and no reply is read
    ]
    crowd = []
    for part in parts * 100:
        stranger = socket.create_connection(("127.0.0.1", node.port))
        stranger.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        stranger.sendall(part)
        crowd.append(stranger)
    with Client(node.port) as client:
        client.call("AUTH", "secret")
        wait_until(lambda: client.call("INFO", "clients").count(b"connected_clients:") == 1, "done")
        held = int(client.call("INFO", "memory").split(b"mem_clients_normal:")[1].split()[0])
    assert held < 300 * 80 * 1024, held
    assert node.memory_peak_bytes() - before < 300 * 100 * 1024
    for stranger in crowd:
        stranger.close()


def test_a_stranger_cannot_announce_more_than_a_login_needs(nodes: Nodes):
    node = nodes.banyan(requirepass="secret")
    for request, answer in (
            (b"*11\r\n", b"-ERR Protocol error: unauthenticated multibulk length\r\n"),
            (b"*1\r\n$16385\r\n", b"-ERR Protocol error: unauthenticated bulk length\r\n"),
            (b"*3\r\n" + b"$16384\r\n%s\r\n" % (b"x" * 16384) * 2 + b"$9000\r\n",
             b"-ERR Protocol error: unauthenticated bulk length\r\n")):
        with Client(node.port) as client:
            client.send_raw(request)
            assert client.socket.recv(200) == answer
            assert client.socket.recv(200) == b"", "the connection is closed"
    with Client(node.port) as client:
        client.send("AUTH", "u" * 16384, "p" * 16384)
        assert str(client.read_reply().value).startswith("WRONGPASS")
        assert client.call("AUTH", "secret") == "OK"
        assert client.call("SET", "k", "x" * MB) == "OK"


# A count that is only claimed takes no memory: CVE-2025-46686.
def test_memory_grows_with_what_a_client_sends_not_with_what_it_announces(nodes: Nodes):
    node = nodes.banyan()
    before = node.memory_peak_bytes()
    crowd = [node.client() for _ in range(200)]
    for client in crowd:
        client.send_raw(b"*1000000\r\n$400000000\r\n" + b"x" * 100)
    wait_until(lambda: node.call("CLIENT", "LIST").count(b" qbuf=12") == 200, "all has arrived")
    assert node.memory_peak_bytes() - before < 30 * MB


# CVE-2025-48367: a connection that cannot be accepted keeps nobody else out.
def test_connections_that_end_before_they_are_accepted_harm_no_others(nodes: Nodes):
    node = nodes.banyan()
    client = node.client()
    node.pause()
    for _ in range(50):
        gone = socket.create_connection(("127.0.0.1", node.port))
        gone.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        gone.close()  # with a reset
    late = Client(node.port)
    node.resume()
    assert late.call("PING") == client.call("PING") == "PONG"
    late.close()


# CVE-2026-23479: a client that waited was closed for its memory, and used once more.
def test_clients_that_wait_for_a_key_are_closed_for_their_memory(nodes: Nodes):
    for threads in (1, 4):
        node = nodes.banyan(threads=threads)
        large, served, next_one = (node.client() for _ in range(3))
        for _ in range(50):
            node.call("RPUSH", "values", "y" * MB)
        for number, (client, key) in enumerate([(large, "x" * 3 * MB), (served, "a"),
                                                (next_one, "a")], start=1):
            client.send("BLMPOP", 0, 2, "list", key, "LEFT", "COUNT", 50)
            wait_until(lambda: node.info("clients")["blocked_clients"] == str(number), "it waits")
        node.call("CONFIG", "SET", "maxmemory-clients", 2 * MB)
        assert large.is_closed_by_peer(10), "its command is too large"
        node.call("RENAME", "values", "list")
        wait_until(lambda: node.info("stats")["evicted_clients"] == "2", "the reply is too large")
        assert node.call("RPUSH", "list", "z") == 1
        assert next_one.answer() == [b"list", [b"z"]]
        assert node.call("EXISTS", "list") == 0


def test_idle_clients_are_closed_and_their_connections_probed(nodes: Nodes):
    node = nodes.banyan(timeout=1, tcp_keepalive=7)
    idle, began = node.client(), time.monotonic()
    idle.call("PING")
    assert idle.socket.recv(1) == b""
    assert time.monotonic() - began > 0.9
    assert node.call("CONFIG", "GET", "tcp-keepalive") == [b"tcp-keepalive", b"7"]
