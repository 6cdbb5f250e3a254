"""A replica that has taken writes from clients is promoted."""
import itertools

from lib.aof import wait_rewritten
from lib.nodes import Node, Nodes
from lib.wait import wait_until

WRITES = ([("RPUSH", "draft", "line")],
          [("MULTI",), ("RPUSH", "draft", "line"), ("EXEC",)],
          [("EVAL", "redis.call('RPUSH', KEYS[1], 'line')", 1, "draft")])


def writable_replica(nodes: Nodes, **settings) -> tuple[Node, Node]:
    primary = nodes.banyan(repl_diskless_sync_delay=0)
    replica = nodes.banyan(repl_diskless_sync_delay=0, **settings)
    primary.call("SET", "copied", 1)
    replica.follow(primary)
    replica.call("CONFIG", "SET", "replica-read-only", "no")
    return primary, replica


def test_its_append_only_file_has_every_acknowledged_write(nodes: Nodes):
    for commands in WRITES:
        _, replica = writable_replica(nodes, appendonly="yes", appendfsync="always")
        wait_rewritten(replica)
        replica.client().pipeline(commands)
        replica.call("CONFIG", "SET", "rdb-key-save-delay", 100_000)
        replica.call("REPLICAOF", "NO", "ONE")
        replica.call("RENAME", "draft", "report")
        replica.kill()
        assert replica.start().call("LRANGE", "report", 0, -1) == [b"line"], commands
        assert replica.call("GET", "copied") == b"1"


def test_its_snapshot_and_its_replicas_get_the_writes(nodes: Nodes):
    primary, replica = writable_replica(nodes, save=["3600", "1"])
    replica.call("SET", "local", 1)
    replica.call("REPLICAOF", "NO", "ONE")
    primary.follow(replica)
    assert primary.call("MGET", "copied", "local") == [b"1", b"1"]
    wait_until(lambda: b"local" in (replica.folder / "dump.rdb").read_bytes(), "it has saved", 30)


def test_a_restart_before_the_promotion_does_not_hide_the_writes(nodes: Nodes):
    for appendonly, starts_as_replica in itertools.product(("no", "yes"), (True, False)):
        primary, replica = writable_replica(nodes, appendonly=appendonly)
        wait_rewritten(replica)
        replica.call("SET", "local", 1)
        replica.call("CONFIG", "RESETSTAT")
        replica.call("BGREWRITEAOF" if appendonly == "yes" else "SAVE")
        wait_rewritten(replica)
        replica.kill()
        if starts_as_replica:
            replica.start("--replicaof", "127.0.0.1", str(primary.port)).wait_link_up()
            replica.call("REPLICAOF", "NO", "ONE")
        else:
            replica.start()
        primary.follow(replica)
        assert primary.call("MGET", "copied", "local") == [b"1", b"1"], \
            (appendonly, starts_as_replica)


def test_without_such_writes_the_former_primary_resumes(nodes: Nodes):
    primary, replica = writable_replica(nodes)
    primary.call("EVAL", "redis.call('SET', KEYS[1], 1)", 1, "later")
    assert replica.call("DEL", "absent") == 0
    primary.call("FAILOVER")
    primary.wait_link_up()
    assert replica.info("stats")["sync_full"] == "0"
