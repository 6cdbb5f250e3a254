"""Large strings are sent from where they are stored, so they must outlast any change of the key."""
import os
import threading

from lib.nodes import Node, Nodes
from lib.ports import free_port
from lib.proxy import start_proxy, url_of
from lib.resp import Client
from lib.tls import Certificates
from lib.wait import wait_until

SIZE = 16 << 20  # more than the sockets hold
CHANGES = [("SETRANGE", "k", SIZE - 3, "new"), ("SETBIT", "k", 8 * SIZE - 1, 1), ("DEL", "k"),
           ("APPEND", "k", "x" * SIZE), ("SET", "k", "short"), ("FLUSHALL", "ASYNC"),
           ("DEBUG", "RELOAD")]


def used_bytes(node: Node) -> int:
    return int(node.info("memory")["used_memory"])


def waiting_replies(node: Node) -> int:
    rows = node.call("CLIENT", "LIST").decode().splitlines()
    return sum("cmd=get " in row and " omem=0 " not in row for row in rows)


def test_a_reply_that_waits_keeps_the_value_that_was_read(nodes: Nodes):
    node = nodes.banyan(threads=2, enable_debug_command="yes")
    value = os.urandom(SIZE - 1) + b"\0"
    for change in CHANGES:
        node.call("SET", "k", value)
        with node.client(timeout_s=60) as reader:
            reader.send("GET", "k")
            wait_until(lambda: waiting_replies(node) == 1, "the reply waits")
            node.call(*change)
            assert reader.answer() == value, change[0]


def test_a_value_that_is_being_sent_still_counts_as_data(nodes: Nodes):
    node = nodes.banyan()
    node.call("SET", "k", os.urandom(SIZE))
    with node.client() as first, node.client() as second:
        for reader in (first, second):
            reader.send("GET", "k")
        wait_until(lambda: waiting_replies(node) == 2, "both replies wait")
        memory = node.info("memory")
        assert int(memory["mem_clients_normal"]) >= 2 * SIZE
        assert SIZE <= int(memory["used_memory_dataset"]) < int(memory["used_memory"]) < 2 * SIZE


def check_reads_between_writes(client: Client) -> None:
    """In each request the key changes after a read, before the reply can have been sent."""
    value = os.urandom(1 << 20)
    changed = b"new" + value[3:]
    steps = [("GET", "k"), ("SETRANGE", "k", 0, "new"), ("GETRANGE", "k", 1, -1), ("GETDEL", "k")]
    replies = [value, len(value), changed[1:], changed]
    script = """return {redis.call('GET', KEYS[1]), redis.call('SETRANGE', KEYS[1], 0, 'new'),
                        redis.call('GETRANGE', KEYS[1], 1, -1), redis.call('GETDEL', KEYS[1])}"""
    ways = {"pipeline": lambda: client.pipeline(steps),
            "transaction": lambda: client.pipeline([("MULTI",), *steps, ("EXEC",)])[-1],
            "script": lambda: client.call("EVAL", script, 1, "k")}
    for name, run in ways.items():
        client.call("SET", "k", value)
        is_right = run() == replies  # a failed comparison would print megabytes
        assert is_right, name


def test_a_read_keeps_its_value_in_pipelines_transactions_and_scripts(nodes: Nodes):
    certificates, tls_port = Certificates(nodes.folder / "tls"), free_port()
    node = nodes.banyan(**certificates.settings(), tls_port=tls_port, threads=2)
    proxy = start_proxy(nodes, url_of(node))
    for port, tls in ((node.port, None), (tls_port, certificates.context()), (proxy.port, None)):
        with Client(port, timeout_s=60, tls=tls) as client:
            check_reads_between_writes(client)


def test_waiting_replies_share_one_copy_which_the_last_of_them_frees(nodes: Nodes):
    node = nodes.banyan(threads=2)
    node.call("SET", "k", b"v" * SIZE)
    with_value = used_bytes(node)
    readers = [node.client() for _ in range(8)]
    for reader in readers:
        reader.send("GET", "k")
    wait_until(lambda: waiting_replies(node) == len(readers), "all replies wait")
    assert used_bytes(node) < with_value + SIZE // 2
    node.call("DEL", "k")
    for reader in readers:
        reader.close()
    wait_until(lambda: used_bytes(node) < with_value - SIZE // 2, "the value is freed")


def test_a_value_may_be_in_more_replies_than_it_can_count(nodes: Nodes):
    node = nodes.banyan()
    value = b"v" * 4097
    node.call("SET", "k", value)
    with node.client(timeout_s=120) as client:
        client.send("MGET", *["k"] * 65_536)  # would bring the count of holders back to 1
        wait_until(lambda: b"cmd=mget" in node.call("CLIENT", "LIST"), "the reply waits", 60)
        node.call("SETRANGE", "k", 0, "w" * len(value))
        assert client.read_line().startswith(b"*65536")
        for _ in range(5000):  # more than the sockets held
            assert client.answer() == value


def test_readers_see_whole_values_beside_writers_and_snapshots(nodes: Nodes):
    node = nodes.banyan(threads=4)
    size, torn = 100_000, []
    node.call("SET", "k", bytes(size))

    def read() -> None:
        with node.client(timeout_s=60) as client:
            for _ in range(60):
                first, second = client.call("MGET", "k", "k")
                if first != second or first != first[:1] * size:
                    torn.append(first[:1])
            torn.append(None)

    readers = [threading.Thread(target=read) for _ in range(3)]
    for reader in readers:
        reader.start()
    with node.client(timeout_s=60) as writer:
        for number in range(1, 200):
            writer.call("SETRANGE", "k", 0, bytes([number]) * size)
            if number % 20 == 0 and node.info("persistence")["rdb_bgsave_in_progress"] == "0":
                writer.call("BGSAVE")
    for reader in readers:
        reader.join()
    assert torn == [None] * len(readers)
