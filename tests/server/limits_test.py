"""What a client may cost others, however much it sends at once: memory for replies that it does not
read, and the time of a worker."""
import re
import time
from pathlib import Path

from lib.nodes import Node, Nodes
from lib.resp import ReplyError, encode
from lib.wait import wait_until

MB = 1 << 20
CLOSED = "exceed client-output-buffer-limit"


def errors(reply: bytes, code: str) -> int:
    """How often the node has answered with this error, by its reply to INFO errorstats."""
    stats = reply.decode()
    lines = [line for line in stats.splitlines() if line.startswith(f"errorstat_{code}:")]
    return int(lines[0].partition("count=")[2]) if lines else 0


def limited(nodes: Nodes, **settings) -> Node:
    node = nodes.banyan(client_output_buffer_limit=["normal", "8mb", "0", "0"], **settings)
    node.call("SET", "big", "x" * MB)
    return node


def costs_no_more_than_its_limit(node: Node, requests: bytes) -> None:
    before, closed = node.memory_peak_bytes(), node.log().count(CLOSED)
    client = node.client()
    client.send_raw(requests)
    wait_until(lambda: node.log().count(CLOSED) > closed, "the client is closed")
    assert node.memory_peak_bytes() - before < 12 * MB, requests[:40]
    wait_until(lambda: int(node.info("stats")["client_output_buffer_limit_disconnections"])
               == closed + 1, "it is counted")


def test_unread_replies_end_with_the_limit_not_with_the_batch(nodes: Nodes):
    costs_no_more_than_its_limit(limited(nodes), encode("GET", "big") * 1000)


def test_the_limit_is_seen_in_the_middle_of_one_command(nodes: Nodes):
    node = limited(nodes)
    text = "x" * 10_000
    for command in (("HSET", "hash", "f", text), ("SADD", "set", text), ("ZADD", "zset", 1, text),
                    ("RPUSH", "list", "g"), ("XADD", "stream", "1-1", "f", "x" * 9 * MB)):
        node.call(*command)
    for command in (("MGET", *["big"] * 1000), ("HMGET", "hash", *["f"] * 20_000),
                    ("HRANDFIELD", "hash", -100_000_000, "WITHVALUES"),
                    ("SRANDMEMBER", "set", -100_000_000), ("ZRANDMEMBER", "zset", -100_000_000),
                    ("SORT", "list", "BY", "nosort", *["GET", "bi*"] * 100),
                    ("XRANGE", "stream", "-", "+")):
        costs_no_more_than_its_limit(node, encode(*command) + encode("SET", "behind", 1))
    assert node.call("EXISTS", "behind") == 0, "a client that is closed runs no more commands"


def test_what_a_command_took_is_gone_everywhere_though_its_reply_was_too_long(nodes: Nodes):
    node, replica = limited(nodes), nodes.banyan()
    replica.follow(node)
    for _ in range(20):
        node.call("RPUSH", "list", "x" * MB)
        node.call("RPUSH", "other", "x" * MB)
    costs_no_more_than_its_limit(node, encode("LPOP", "list", 15))
    costs_no_more_than_its_limit(node, b"".join(encode(*words) for words in (
        ("MULTI",), ("LPOP", "other", 15), ("INCR", "n"), ("EXEC",))))
    nodes.wait_in_step(node, replica)
    for each in (node, replica):
        assert [each.call("LLEN", "list"), each.call("LLEN", "other")] == [5, 5]
        assert each.call("GET", "n") == b"1"


def test_replies_that_a_client_does_not_want_have_no_limit_and_take_no_memory(nodes: Nodes):
    node = limited(nodes)
    before = node.memory_peak_bytes()
    client = node.client()
    client.send("CLIENT", "REPLY", "OFF")
    client.send("MGET", *["big"] * 1000)
    assert client.call("CLIENT", "REPLY", "ON") == "OK"
    assert node.memory_peak_bytes() - before < 12 * MB and CLOSED not in node.log()


def test_clients_that_read_are_neither_idle_nor_over_a_soft_limit(nodes: Nodes):
    node = nodes.banyan(timeout=1, client_output_buffer_limit=["pubsub", "0", "1mb", "1"])
    node.client().call("SETRANGE", "big", 30 * MB, "x")
    reader, subscriber, waiter, pacer = (node.client() for _ in range(4))
    reader.send("GET", "big")
    subscriber.call("SUBSCRIBE", "c")
    waiter.send("BLPOP", "none", 2.2)
    begun, taken = time.monotonic(), 0
    # Both limits are a second, and are looked at each second.
    while (passed_s := time.monotonic() - begun) < 2.6:
        due = int(passed_s * 10 * MB)
        reader.read_exactly(due - taken)
        taken = due
        assert node.client().call("PUBLISH", "c", "x" * 2 * MB) == 1
        assert subscriber.answer()[2] == b"x" * 2 * MB
        pacer.call("BLPOP", "pause", 0.05)  # the pace of a client that keeps up
    reader.read_exactly(30 * MB - taken)
    assert waiter.answer() is None and waiter.call("PING") == "PONG"
    assert CLOSED not in node.log()
    # One that takes nothing is over the limit, though nothing more is written to it.
    node.client().call("CONFIG", "SET", "client-output-buffer-limit", "normal 0 1mb 1")
    stuck = node.client()
    stuck.send("GET", "big")
    wait_until(lambda: CLOSED in node.log(), "a client that does not read is closed")


def test_a_reply_beyond_the_limit_is_not_sent_though_the_socket_has_room(nodes: Nodes):
    node = nodes.banyan(client_output_buffer_limit=["normal", "100000", "0", "0"])
    node.call("SET", "small", "x" * 90_000)
    node.call("SET", "big", "x" * 110_000)
    client = node.client()
    assert len(client.call("GET", "small")) == 90_000
    client.send("GET", "big")
    assert client.socket.recv(1) == b"" and CLOSED in node.log()


def test_a_transaction_is_done_but_not_answered_beyond_the_limit(nodes: Nodes):
    node = limited(nodes)
    commands = [("MULTI",), ("INCR", "n"), *[("GET", "big")] * 1000, ("INCR", "n"), ("EXEC",)]
    costs_no_more_than_its_limit(node, b"".join(encode(*command) for command in commands))
    assert node.call("GET", "n") == b"2"


def test_a_transaction_that_the_main_worker_runs_has_the_limit_too(nodes: Nodes):
    node = limited(nodes, threads=2)
    commands = [("MULTI",), ("CONFIG", "SET", "timeout", 0), *[("GET", "big")] * 100, ("EXEC",)]
    for times, client in enumerate((node.client(), node.client()), 1):  # one on each worker
        before = node.memory_peak_bytes()
        client.send_raw(b"".join(encode(*command) for command in commands))
        wait_until(lambda: node.log().count(CLOSED) == times, "it is over its limit")
        client.close()
        assert node.memory_peak_bytes() - before < 12 * MB


def test_a_subscriber_that_does_not_read_costs_no_more_than_its_limit(nodes: Nodes):
    node = nodes.banyan(client_output_buffer_limit=["pubsub", "8mb", "0", "0"])
    subscriber, publisher = node.client(), node.client()
    subscriber.call("SUBSCRIBE", "c")
    # All of it is there at once when the publisher is no longer held back.
    publisher.send("BLPOP", "go", 0)
    publisher.send_raw(encode("PUBLISH", "c", "x" * 10_000) * 5000)
    wait_until(lambda: b"qbuf=5" in node.call("CLIENT", "LIST"), "all has arrived")
    before = node.memory_peak_bytes()
    node.call("RPUSH", "go", "now")
    publisher.answer()
    for _ in range(5000):
        publisher.answer()
    assert publisher.call("PUBLISH", "c", "more") == 0, "it has been closed"
    assert node.memory_peak_bytes() - before < 12 * MB
    assert node.info("stats")["client_output_buffer_limit_disconnections"] == "1"


def test_strangers_with_long_pipelines_let_others_go_first(nodes: Nodes):
    node = nodes.banyan(requirepass="secret", threads=1)
    known, strangers = node.client(), [node.client() for _ in range(100)]
    known.call("AUTH", "secret")
    assert errors(known.call("INFO", "errorstats"), "NOAUTH") < 100
    node.pause()
    for stranger in strangers:
        stranger.send_raw(encode("GET", "k") * 2000)
    # INFO runs in a later turn of the worker, however late the test reads the first reply.
    known.send_raw(encode("BLPOP", "none", 0.001) + encode("INFO", "errorstats"))
    node.resume()
    known.answer()
    assert errors(known.answer(), "NOAUTH") < 100 * 2000 / 4, "it waited for what they had sent"


def test_a_stranger_that_reads_gets_an_answer_to_each_command(nodes: Nodes):
    node = nodes.banyan(requirepass="secret")
    replies = node.client().pipeline([("GET", "k")] * 5000 + [("AUTH", "secret"), ("GET", "k")])
    assert replies[:5000] == [ReplyError("NOAUTH Authentication required.")] * 5000
    assert replies[5000:] == ["OK", None]


def test_watching_many_keys_takes_time_for_each_and_no_more(nodes: Nodes):
    node = nodes.banyan()
    client = node.client(timeout_s=60)
    client.pipeline([("WATCH", *range(50_000)), ("WATCH", *range(50_000)), ("UNWATCH",)])
    cpu_s = float(node.info("cpu")["used_cpu_user"])
    assert cpu_s < 1, f"{cpu_s} s: is each searched for among all?"


def test_the_kernel_has_room_for_all_clients_before_they_come(nodes: Nodes):
    """Its table of descriptors grew as they came, and stopped the server for up to 150 ms."""
    node = nodes.banyan(maxclients=900)
    status = Path(f"/proc/{node.pid}/status").read_text()
    assert int(re.search(r"FDSize:\s*(\d+)", status)[1]) >= 900
