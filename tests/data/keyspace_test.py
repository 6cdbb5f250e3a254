"""Many keys, many databases, many that expire: what they cost in time and memory, and give back."""
from lib.nodes import Node, Nodes
from lib.resp import Client, encode
from lib.wait import wait_until

MB = 1 << 20


def send_all(client: Client, commands: list[tuple], at_once: int = 5000) -> None:
    """Without looking at the replies: for many commands that cannot fail."""
    for first in range(0, len(commands), at_once):
        part = commands[first:first + at_once]
        client.send_raw(b"".join(encode(*command) for command in part) + encode("ECHO", "end"))
        while client.read().plain() != b"end":
            pass


def resident_bytes(node: Node) -> int:
    with open(f"/proc/{node.pid}/statm", encoding="ascii") as file:
        return int(file.read().split()[1]) * 4096


def cpu_s(node: Node) -> float:
    cpu = node.info("cpu")
    return float(cpu["used_cpu_user"]) + float(cpu["used_cpu_sys"])


def test_many_keys_that_expire_at_once_are_soon_gone(nodes: Nodes):
    node = nodes.banyan()
    client = node.client(timeout_s=60)
    send_all(client, [("SET", f"session{n}", "x", "PX", 200) for n in range(150_000)])
    wait_until(lambda: client.call("DBSIZE") == 0, "all have expired", 5)
    assert int(node.info("stats")["expired_keys"]) == 150_000


def test_many_fields_that_expire_at_once_are_soon_gone(nodes: Nodes):
    node = nodes.banyan()
    client = node.client(timeout_s=60)
    fields = [f"f{n}" for n in range(500)]
    with_values = [word for field in fields for word in (field, "x")]
    for number in range(100):
        client.call("HSET", f"h{number}", "stays", "x", *with_values)
        client.call("HPEXPIRE", f"h{number}", 200, "FIELDS", len(fields), *fields)
    wait_until(lambda: int(node.info("stats")["expired_subkeys"]) == 50_000, "all have expired", 5)
    assert client.call("HLEN", "h7") == 1


def test_events_of_few_expired_keys_among_many_come_at_once(nodes: Nodes):
    node = nodes.banyan(notify_keyspace_events="Ex")
    client, subscriber = node.client(timeout_s=60), node.client(timeout_s=1)
    send_all(client, [("SET", f"long{n}", "x", "EX", 1000 + n) for n in range(50_000)])
    subscriber.call("SUBSCRIBE", "__keyevent@3__:expired", "__keyevent@0__:expired")
    subscriber.read()
    client.pipeline([("SET", "a", "x", "PX", 50), ("SELECT", 3), ("SET", "b", "x", "PX", 50)])
    assert {subscriber.read().plain()[2] for _ in range(2)} == {b"a", b"b"}


def test_memory_of_deleted_keys_goes_back_to_the_system(nodes: Nodes):
    node = nodes.banyan()
    client = node.client(timeout_s=60)
    before = resident_bytes(node)
    for flush in (("FLUSHALL", "ASYNC"), ("FLUSHDB", "SYNC"), None):
        send_all(client, [("SET", f"k{n}", "x" * 900) for n in range(60_000)])
        assert resident_bytes(node) - before > 50 * MB
        if flush:
            client.call(*flush)
        else:
            send_all(client, [("DEL", f"k{n}") for n in range(60_000)])
        wait_until(lambda: resident_bytes(node) - before < 20 * MB, f"{flush} gives it back", 14)


def test_databases_without_keys_cost_nothing(nodes: Nodes):
    node = nodes.banyan(databases=20_000)
    assert resident_bytes(node) < 40 * MB
    client = node.client()
    client.pipeline([("SELECT", 19_999), ("SET", "k", "x", "PX", 100), ("SELECT", 0)])
    wait_until(lambda: b"db19999" not in client.call("INFO", "keyspace"), "the key expires")
    before = cpu_s(node)
    for _ in range(100):
        client.call("INFO")
        client.call("FLUSHALL")
    assert cpu_s(node) - before < 0.5


def test_watched_keys_cost_info_and_flushes_nothing(nodes: Nodes):
    node = nodes.banyan()
    watching = node.client(timeout_s=60)
    for first in range(0, 100_000, 1000):
        watching.call("WATCH", *range(first, first + 1000))
    client = node.client()
    before = cpu_s(node)
    for _ in range(100):
        client.call("INFO", "everything")
        client.pipeline([("SET", "other", "x"), ("FLUSHALL", "SYNC"), ("CLIENT", "LIST", "ID", 1)])
        client.call("SET", "5", "x") if _ == 0 else None
    assert cpu_s(node) - before < 1
    assert watching.pipeline([("MULTI",), ("PING",), ("EXEC",)])[-1] is None


def test_values_take_no_more_room_than_they_need(nodes: Nodes):
    count = 2000
    shapes = {
        "a far bit": (1400, lambda k: [("SETBIT", k, 10_000, 1)]),
        "an appended string": (3700, lambda k: [("APPEND", k, "x" * 1000)] * 3),
        "a part set": (5600, lambda k: [("SETRANGE", k, 4900, "x" * 100)]),
        "a list of short items": (13_700, lambda k: [("RPUSH", k, *["v" * 20] * 600)]),
        "a list from its head": (13_700, lambda k: [("LPUSH", k, *["v" * 20] * 600)]),
        "a counter with a long name": (1060, lambda k: [("INCR", k.ljust(1006, "y"))]),
    }
    node = nodes.banyan()
    client = node.client(timeout_s=60)
    for name, (bytes_max, commands) in shapes.items():
        client.call("FLUSHALL", "SYNC")
        before = int(node.info("memory")["used_memory"])
        send_all(client, [each for n in range(count) for each in commands(f"k{n:05}")], 500)
        each = (int(node.info("memory")["used_memory"]) - before) / count
        assert each < bytes_max, f"{name} takes {each:.0f} bytes"


def test_migrate_keeps_a_key_whose_database_the_target_refuses(nodes: Nodes):
    source, target = nodes.banyan(), nodes.banyan(databases=2)
    source.call("SET", "a", 1)
    refusal = source.error_of("MIGRATE", "127.0.0.1", target.port, "a", 9, 5000)
    assert refusal.startswith("ERR Target instance replied with error: ERR DB index"), refusal
    assert source.call("GET", "a") == b"1", "the copy is in another database"
    assert source.call("MIGRATE", "127.0.0.1", target.port, "a", 1, 5000, "REPLACE") == "OK"
    assert source.call("GET", "a") is None
