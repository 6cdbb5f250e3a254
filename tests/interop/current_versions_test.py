"""Beside the current versions of Redis and Valkey."""
from lib import peers
from lib.nodes import Nodes


def check_follows_banyan(nodes: Nodes, program, field: str, version: str) -> None:
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.start(program, {})
    assert replica.info("server")[field].startswith(version)
    primary.call("HSET", "in-the-snapshot", "field", "value")
    replica.follow(primary)
    primary.call("RPUSH", "in-the-stream", "a", "b")
    nodes.wait_in_step(primary, replica)
    assert replica.call("HGET", "in-the-snapshot", "field") == b"value"
    assert replica.call("LRANGE", "in-the-stream", 0, -1) == [b"a", b"b"]


@peers.needs("redis")
def test_redis_8_follows_banyan(nodes: Nodes):
    check_follows_banyan(nodes, peers.program("redis", "redis-server"), "redis_version", "8.8.")


@peers.needs("valkey")
def test_valkey_9_follows_banyan(nodes: Nodes):
    check_follows_banyan(nodes, peers.program("valkey", "valkey-server"), "valkey_version", "9.1.")
