"""Long words of commands: they are received where they will stay, not copied."""
from lib.nodes import Node, Nodes
from lib.resp import encode
from lib.wait import wait_until

MB = 1 << 20
BIG = b"v" * 24 * MB


def grows_by_one_value(node: Node, *commands: tuple, values: int = 1) -> None:
    """These commands leave so many big values, and take no more memory on the way."""
    node.call("FLUSHALL")
    before = node.memory_peak_bytes()
    for command in commands:
        node.client(timeout_s=30).call(*command)
    grown = (node.memory_peak_bytes() - before) / len(BIG)
    assert grown < values + 0.35, f"{commands[0][0]}: {grown:.2f} times the value"


def test_a_big_value_takes_its_size_while_it_arrives(nodes: Nodes):
    for command in (("SET", "k", BIG), ("SETEX", "k", 100, BIG), ("GETSET", "k", BIG),
                    ("APPEND", "k", BIG), ("SETNX", "k", BIG)):
        node = nodes.banyan(save="")
        grows_by_one_value(node, command)
        assert node.call("STRLEN", "k") == len(BIG)
        assert node.call("GETRANGE", "k", -9, -1) == BIG[-9:]
        node.stop()
    node = nodes.banyan(save="")
    grows_by_one_value(node, ("MSET", "a", BIG, "b", "small", "c", BIG), values=2)
    assert [node.call("STRLEN", key) for key in "abc"] == [len(BIG), 5, len(BIG)]


def test_a_big_value_in_a_transaction_takes_its_size(nodes: Nodes):
    node = nodes.banyan(save="")
    before = node.memory_peak_bytes()
    client = node.client(timeout_s=30)
    client.pipeline([("MULTI",), ("SET", "k", BIG), ("STRLEN", "k"), ("DEL", "k"), ("EXEC",)])
    assert node.memory_peak_bytes() - before < 1.35 * len(BIG)


def test_big_words_reach_replicas_and_the_append_only_file_as_they_are(nodes: Nodes):
    node, replica = nodes.banyan(threads=2, appendonly="yes"), nodes.banyan()
    replica.follow(node)
    value, other = b"v" * MB, b"w" * MB
    client = node.client()
    client.call("MSET", "a", value, "b", other, "a", other)  # a word that no key keeps
    client.call("SET", "c", value, "EX", 1000)
    client.call("HSET", "h", "f", value)
    client.call("RPUSH", "l", value, other)
    client.pipeline([("MULTI",), ("SET", "d", value), ("SET", "d", other), ("EXEC",)])
    client.call("CLIENT", "PAUSE", 100, "WRITE")
    client.call("SET", "e", value)  # waits for the end of the pause
    client.send_raw(encode("SET", "f", other)[:-MB // 2])
    wait_until(lambda: b"qbuf=5" in node.call("CLIENT", "LIST"), "half of it has arrived")
    client.send_raw(encode("SET", "f", other)[-MB // 2:])
    assert client.answer() == "OK"
    nodes.wait_in_step(node, replica)
    expected = [other, other, value, other, value, other]
    assert replica.call("MGET", *"abcdef") == expected
    assert replica.call("HGET", "h", "f") == value and replica.call("LRANGE", "l", 0, -1) == [
        value, other]
    node.kill()
    node.restart()
    assert node.call("MGET", *"abcdef") == expected
