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


def position_after(client, *words) -> bytes:
    client.call(*words)
    return client.call("CLIENT", "POSITION")


def has(node: Node, position: bytes, within_ms: int = 5000) -> bool:
    return node.error_of("CLIENT", "READ-AFTER", position, within_ms) == "no error but 'OK'"


def promote(nodes: Nodes, new: Node, old: Node) -> None:
    nodes.wait_in_step(old, new)
    new.call("REPLICAOF", "NO", "ONE")
    old.follow(new)


def test_a_position_covers_a_transaction_and_a_retry_that_changed_nothing(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    link = nodes.cutter(primary)
    replica.follow(link)
    link.stall()
    replies = primary.client().pipeline([("MULTI",), ("CLIENT", "POSITION"), ("SET", "k", 1),
                                         ("CLIENT", "POSITION"), ("EXEC",)])[-1]
    positions = [replies[0], replies[2], position_after(primary.client(), "SETNX", "k", 1)]
    assert not any(has(replica, each, 0) for each in positions)
    link.resume()
    assert all(has(replica, each) for each in positions)


def test_positions_outlive_failovers_and_reach_replicas_that_join_later(nodes: Nodes):
    one, other, late = (nodes.banyan(repl_diskless_sync_delay=0, threads=2) for _ in range(3))
    positions = [position_after(one.client(), "SET", "before any replica", 1)]
    other.follow(one)
    asks_late = one.client()
    asks_late.call("SET", "k", 1)
    for new, old in [(other, one), (one, other)] * 2:
        positions.append(position_after(old.client(), "INCR", "n"))
        promote(nodes, new, old)
    positions.append(asks_late.call("CLIENT", "POSITION"))
    late.follow(one)
    assert all(has(node, each) for node in (one, other, late) for each in positions)


def test_positions_outlive_restarts_as_far_as_the_files_have_their_writes(nodes: Nodes):
    for settings in {"appendonly": "yes"}, {"save": ["3600", "1"]}:
        primary, replica = make_group(nodes, **settings)
        positions = []
        for _ in range(3):
            positions.append(position_after(primary.client(), "INCR", "n"))
            primary.restart()
        assert all(has(primary, each) for each in positions), settings
    unsaved = position_after(primary.client(), "INCR", "n")
    primary.kill()
    primary.start().call("SET", "longer than what was lost", 1)
    assert has(primary, positions[0]) and not has(primary, unsaved)


def test_a_replica_that_lagged_at_a_failover_learns_where_the_old_history_ended(nodes: Nodes):
    old, new = make_group(nodes)
    slow, link = nodes.banyan(), nodes.cutter(old)
    slow.follow(link)
    link.stall()
    position = position_after(old.client(), "SET", "k", 1)
    promote(nodes, new, old)
    slow.follow(new)
    assert new.info("stats")["sync_full"] == "0"
    assert has(slow, position)


def test_the_position_of_a_lost_write_is_confirmed_nowhere_until_it_is_repeated(nodes: Nodes):
    old, new = make_group(nodes)
    new.call("REPLICAOF", "NO", "ONE")
    client = old.client()
    client.call("SET", "k", 1)
    old.follow(new)
    lost = client.call("CLIENT", "POSITION")
    assert not has(new, lost, 0) and not has(old, lost, 0)
    promote(nodes, old, new)
    assert has(new, position_after(client, "SET", "k", 1)), "at the same offset"
    assert not has(old, lost, 0)


def test_no_way_in_reads_data_of_unknown_age(nodes: Nodes):
    primary, replica = make_group(nodes, replica_max_lag=60_000)
    primary.call("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function{function_name='f', "
                 "callback=function(k) return redis.call('GET', k[1]) end, flags={'no-writes'}}")
    primary.call("SET", "k", 1)
    nodes.wait_in_step(primary, replica)
    assert replica.call("GET", "k") == b"1", "its snapshot was new"
    replica.call("SAVE")
    replica.kill()
    primary.pause()
    replica.start("--replicaof", "127.0.0.1", str(primary.port))
    get = "return redis.call('GET', KEYS[1])"
    ways = [("GET", "k"), ("EVAL", get, 1, "k"), ("EVAL_RO", get, 1, "k"), ("FCALL", "f", 1, "k"),
            ("EVAL", "#!lua flags=no-writes,allow-stale\n" + get, 1, "k")]
    for words in ways:
        assert replica.error_of(*words).startswith("BEHIND "), words
    replies = replica.client().pipeline([("MULTI",), ways[1], ("EXEC",)])
    assert "BEHIND " in str(replies[2]), replies
    assert replica.info("server")["reads_refusal"].startswith("BEHIND ")
    primary.resume()
    wait_until(lambda: all(replica.error_of(*words) == "no error but b'1'" for words in ways),
               "it serves, long before the next regular mark", 5)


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
    assert client.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 5000) == "OK"
    for number in range(100):
        assert client.call("SET", "k", number) == "OK"
        offset = int(client.call("CLIENT", "POSITION").split(b":")[1])
        assert max(one.offset(), other.offset()) >= offset
    one.pause()
    assert client.call("INCR", "n") == 1, "the other is enough"
    other.pause()
    client.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 500)
    assert error_of(client, "INCR", "n").startswith("UNCERTAIN ")
    assert client.call("GET", "n") == b"2", "reads do not wait"
    assert primary.call("SET", "else", 1) == "OK", "other clients do not wait"
    one.resume()
    client.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 5000)
    wait_until(lambda: error_of(client, "INCR", "n").startswith("no error"), "it is confirmed")
    client.send("MULTI"), client.send("SET", "a", 1), client.send("GET", "a"), client.send("EXEC")
    assert [client.read().plain() for _ in range(4)] == ["OK", "QUEUED", "QUEUED", ["OK", b"1"]]
    other.resume()
    client.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 500)
    one.kill(), other.kill()
    wait_until(lambda: error_of(client, "SET", "a", 2).startswith("NOREPLICAS "), "it is refused")
    assert error_of(client, "SET", "b", 1).startswith("NOREPLICAS ")
    assert client.call("GET", "b") is None, "it was not run"
    assert client.call("CLIENT", "DURABILITY", "ASYNC") == "OK"
    assert client.call("SET", "a", 2) == "OK"


def test_an_aborted_transaction_is_not_reported_as_one_that_has_run(nodes: Nodes):
    primary, replica = make_group(nodes)
    client = primary.client()
    client.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 50)
    assert client.pipeline([("MULTI",), ("SET", "a", 1)]) == ["OK", "QUEUED"]
    assert error_of(client, "NOSUCH").startswith("ERR unknown command")
    replica.pause()
    primary.call("SET", "unconfirmed", 1)
    assert error_of(client, "EXEC").startswith("EXECABORT ")


def test_no_way_in_confirms_a_write_that_no_replica_has(nodes: Nodes):
    primary, replica = make_group(nodes)
    client = primary.client()
    client.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 50)
    replica.pause()
    primary.call("SADD", "s", "x")
    once = ("EVAL", "if redis.call('SCARD', 's') == 0 then redis.call('SADD', 's', 'x') end", 0)
    for words in ("SADD", "s", "x"), once, ("RENAME", "gone", "s"):
        assert error_of(client, *words).startswith("UNCERTAIN "), words
    for queued in [once], [("SET", "k", 1), ("WAIT", 0, 0)]:
        replies = client.pipeline([("MULTI",), *queued, ("EXEC",)])
        assert str(replies[-1]).startswith("UNCERTAIN "), replies
    assert client.call("EVAL_RO", "return redis.call('SCARD', 's')", 0) == 1, "reads do not wait"
    assert client.call("BLPOP", "jobs", 0.01) is None

    def take_job() -> str:
        client.send("BLPOP", "jobs", 0)
        wait_until(lambda: primary.info("clients")["total_blocking_keys"] == "1", "it waits")
        primary.call("RPUSH", "jobs", "j")
        return str(client.read().plain())

    assert "UNCERTAIN " in take_job()
    replica.resume()
    client.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 20_000)
    assert client.call("SADD", "s", "x") == 0
    assert take_job() == "[b'jobs', b'j']"


def test_a_write_is_answered_when_it_is_on_the_disk(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    client = node.client()
    assert client.call("CLIENT", "DURABILITY", "FSYNC") == "OK"
    assert client.call("SET", "k", 1) == "OK"
    assert client.call("WAITAOF", 1, 0, 1) == [1, 0]
    assert client.call("EVAL", "return redis.call('INCR', 'k')", 0) == 2
    node.call("CONFIG", "SET", "appendfsync", "no")
    assert "needs 'appendonly yes'" in error_of(client, "SET", "k", 3)
