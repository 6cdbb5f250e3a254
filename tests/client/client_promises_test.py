"""What a client can rely on beyond its connection: reads behind its own writes on replicas
(CLIENT READ-AFTER), replicas that do not lag (replica-max-lag), writes that are on enough nodes or
on the disk when they are answered (CLIENT DURABILITY)."""
import time

from lib.nodes import Node, Nodes
from lib.resp import ReplyError
from lib.wait import wait_until


def make_group(nodes: Nodes, replicas: int = 1, **settings) -> list[Node]:
    """A primary and its replicas, which have acknowledged."""
    options = {"repl_diskless_sync_delay": 0, "threads": 2, **settings}
    group = [nodes.banyan(**options) for _ in range(replicas + 1)]
    for replica in group[1:]:
        replica.follow(group[0])
    nodes.wait_in_step(*group)
    wait_until(lambda: group[0].call("WAIT", replicas, 100) == replicas, "all acknowledge")
    return group


def error_of(client, *words) -> str:
    try:
        return f"no error but {client.call(*words)!r}"
    except ReplyError as error:
        return str(error)


def test_a_replica_answers_when_it_has_the_write(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan(threads=2)
    link = nodes.cutter(primary)
    replica.follow(link)
    writer, reader = primary.client(), replica.client()
    for number in range(200):
        writer.call("SET", "k", number)
        assert reader.call("CLIENT", "READ-AFTER", writer.call("CLIENT", "POSITION")) == "OK"
        assert reader.call("GET", "k") == str(number).encode()

    link.stall()
    writer.call("SET", "k", "late")
    position = writer.call("CLIENT", "POSITION")
    began = time.monotonic()
    answer = error_of(reader, "CLIENT", "READ-AFTER", position, 200)
    assert time.monotonic() - began >= 0.2
    assert answer.startswith(f"BEHIND 127.0.0.1:{link.port} "), answer
    reader.send("CLIENT", "READ-AFTER", position, 20_000)
    link.resume()
    assert reader.read().plain() == "OK"
    assert reader.call("GET", "k") == b"late"
    # After a failover, positions of the old primary hold for the new one.
    replica.call("REPLICAOF", "NO", "ONE")
    assert replica.call("CLIENT", "READ-AFTER", position) == "OK"
    writer.call("SET", "k", "lost")
    lost = writer.call("CLIENT", "POSITION")
    assert replica.error_of("CLIENT", "READ-AFTER", lost).startswith("UNCERTAIN ")


def test_a_replica_that_lags_refuses_reads(nodes: Nodes):
    settings = {"replica_max_lag": 1000, "repl_diskless_sync_delay": 0}
    primary, replica = nodes.banyan(**settings), nodes.banyan(**settings)
    link = nodes.cutter(primary)
    replica.follow(link)
    primary.call("SET", "k", 1)
    wait_until(lambda: replica.error_of("GET", "k") == "no error but b'1'", "it serves")
    link.stall()
    wait_until(lambda: replica.error_of("GET", "k").startswith(f"BEHIND 127.0.0.1:{link.port} "),
               "it refuses reads")
    assert replica.call("PING") == "PONG"
    assert int(dict(word.split("=") for word in primary.info("replication")["slave0"].split(","))
               ["lag_ms"]) > 0
    replica.call("CONFIG", "SET", "replica-max-lag", 0)
    wait_until(lambda: replica.error_of("GET", "k") == "no error but b'1'", "it serves any data")
    replica.call("CONFIG", "SET", "replica-max-lag", 1000)
    link.resume()
    wait_until(lambda: replica.error_of("GET", "k") == "no error but b'1'", "it is in step again")


def test_the_greatest_lag_can_be_set_while_servers_run(nodes: Nodes):
    primary, replica = (nodes.banyan(repl_diskless_sync_delay=0) for _ in range(2))
    replica.follow(primary)
    for node in primary, replica:
        assert node.call("CONFIG", "SET", "replica-max-lag", 1500) == "OK"
    wait_until(lambda: int(replica.info("replication")["slave_repl_offset"]) > 0, "a mark comes")
    end = time.monotonic() + 4
    while time.monotonic() < end:
        assert replica.call("GET", "k") is None, "it is in step"
        time.sleep(0.05)


def test_a_write_is_answered_when_a_majority_has_it(nodes: Nodes):
    primary, one, other = make_group(nodes, replicas=2)
    client = primary.client()
    assert client.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 500) == "OK"
    for number in range(100):
        assert client.call("SET", "k", number) == "OK"
        offset = int(client.call("CLIENT", "POSITION").split(b":")[1])
        assert max(one.offset(), other.offset()) >= offset
    one.pause()
    assert client.call("INCR", "n") == 1, "the other is enough"
    other.pause()
    assert error_of(client, "INCR", "n").startswith("UNCERTAIN ")
    assert client.call("GET", "n") == b"2", "reads do not wait"
    assert primary.call("SET", "else", 1) == "OK", "other clients do not wait"
    one.resume()
    wait_until(lambda: error_of(client, "INCR", "n").startswith("no error"), "it is confirmed")
    client.send("MULTI"), client.send("SET", "a", 1), client.send("GET", "a"), client.send("EXEC")
    assert [client.read().plain() for _ in range(4)] == ["OK", "QUEUED", "QUEUED", ["OK", b"1"]]
    other.resume()
    one.kill(), other.kill()
    wait_until(lambda: error_of(client, "SET", "a", 2).startswith("NOREPLICAS "), "it is refused")
    assert error_of(client, "SET", "b", 1).startswith("NOREPLICAS ")
    assert client.call("GET", "b") is None, "it was not run"
    assert client.call("CLIENT", "DURABILITY", "ASYNC") == "OK"
    assert client.call("SET", "a", 2) == "OK"


def test_a_write_is_answered_when_it_is_on_the_disk(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    client = node.client()
    assert client.call("CLIENT", "DURABILITY", "FSYNC") == "OK"
    assert client.call("SET", "k", 1) == "OK"
    assert client.call("WAITAOF", 1, 0, 1) == [1, 0]
    assert client.call("EVAL", "return redis.call('INCR', 'k')", 0) == 2
    node.call("CONFIG", "SET", "appendfsync", "no")
    assert "needs an append-only file" in error_of(client, "SET", "k", 3)
