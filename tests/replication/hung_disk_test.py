"""A disk that neither fails nor answers: its primary is replaced, or serves what it can."""
import os

from lib.cluster import make_cluster, slot_of
from lib.nodes import Node, Nodes, Skip, redis_path, server_path
from lib.ports import free_port
from lib.trouble import slow_syncs
from lib.wait import wait_until
from quorum.quorum_cluster_test import wait_voters

ALWAYS = {"appendonly": "yes", "appendfsync": "always", "repl_diskless_sync_delay": 0}
SILENT = "MISCONF The disk of the append-only file does not answer"


def control_disks(nodes: Nodes) -> None:
    """Of the servers that start from now on, by files in the directory of each."""
    os.environ.update(slow_syncs(nodes.folder, "slow-disk"))


def leads(node: Node) -> bool:
    return node.info("replication")["role"] == "master"


def watched_pair(nodes: Nodes, sentinel_program, down_after_ms: int) -> tuple[Node, Node, Node]:
    control_disks(nodes)
    primary, replica = nodes.banyan(**ALWAYS), nodes.banyan(**ALWAYS)
    replica.follow(primary)
    port = free_port()
    sentinel = Node(sentinel_program, nodes.folder / "sentinel", {}, port)
    sentinel.config = sentinel.folder / "sentinel.conf"
    sentinel.config.write_text(f"sentinel monitor g 127.0.0.1 {primary.port} 1\n"
                               f"sentinel down-after-milliseconds g {down_after_ms}\n"
                               f"sentinel known-replica g 127.0.0.1 {replica.port}\n")
    nodes.nodes.append(sentinel)
    sentinel.start("--sentinel")
    wait_until(lambda: b"ok" in sentinel.call("SENTINEL", "REPLICAS", "g")[0], "it has an INFO")
    return primary, replica, sentinel


def check_replacement(nodes: Nodes, sentinel_program) -> None:
    primary, replica, _ = watched_pair(nodes, sentinel_program, 1000)
    primary.call("SET", "k", 1)
    (primary.folder / "hung-disk").touch()
    writer = primary.client()
    writer.send("SET", "k", 2)
    wait_until(lambda: leads(replica), "the replica is promoted", 30)
    assert not writer.has_data() or writer.socket.recv(100) == b""
    assert replica.call("INCR", "k") == 3


def test_our_sentinel_replaces_a_primary_whose_disk_hangs(nodes: Nodes):
    check_replacement(nodes, server_path())


def test_a_sentinel_of_redis_replaces_a_primary_whose_disk_hangs(nodes: Nodes):
    if not redis_path():
        raise Skip("redis-server is not installed")
    check_replacement(nodes, redis_path())


def test_syncs_that_end_within_the_timeout_cause_no_error_and_no_failover(nodes: Nodes):
    primary, _, sentinel = watched_pair(nodes, server_path(), 3200)
    (primary.folder / "slow-disk").touch()
    client = primary.client(timeout_s=20)
    assert [client.call("INCR", "n") for _ in range(2)] == [1, 2]
    assert "Replies have waited" in primary.log()
    assert "+sdown" not in sentinel.log()


def test_a_cluster_replaces_a_primary_whose_disk_hangs(nodes: Nodes):
    control_disks(nodes)
    primaries, (replica,) = make_cluster(nodes, replicas=1, **ALWAYS)
    primary, key = primaries[0], "b"
    assert slot_of(key) < 5000
    (primary.folder / "hung-disk").touch()
    primary.client().send("SET", key, 1)
    wait_until(lambda: replica.error_of("SET", key, 2) == "no error but 'OK'", "it takes over", 30)
    wait_until(lambda: not leads(primary), "the old primary knows it")
    (primary.folder / "hung-disk").unlink()
    primary.wait_link_up()


def test_the_voters_replace_primaries_whose_disks_hang_together(nodes: Nodes):
    control_disks(nodes)
    primaries, replicas = make_cluster(nodes, 3, 5, repl_ack_mode="quorum",
                                       cluster_node_timeout=3000, **ALWAYS)
    heirs = {"b": replicas[0::3], "c": replicas[1::3]}  # by a key of their shard
    for primary, key in zip(primaries, heirs):
        wait_voters([primary, *heirs[key]])
        wait_until(lambda: primary.call("SET", key, "kept"), "the shard takes writes", 20)
    for primary, key in zip(primaries, heirs):
        (primary.folder / "hung-disk").touch()
        primary.client().send("SET", f"{{{key}}}waits", 1)
    for key, shard in heirs.items():
        assert wait_until(lambda: [node.call("GETSET", key, "kept") for node in shard
                                   if leads(node)], "a replica takes writes", 60) == [b"kept"]
    for primary in primaries[:2]:
        (primary.folder / "hung-disk").unlink()
        wait_until(lambda: not leads(primary), "the old primary knows it", 20)
        primary.wait_link_up()


test_the_voters_replace_primaries_whose_disks_hang_together.limit_s = 180


def test_a_write_that_waits_for_the_disk_is_not_acknowledged_once_it_is_lost(nodes: Nodes):
    control_disks(nodes)
    old, new = nodes.banyan(dropped_writes_max_size=0, **ALWAYS), nodes.banyan(**ALWAYS)
    (old.folder / "hung-disk").touch()
    writer = old.client()
    writer.send("SET", "k", 1)
    wait_until(lambda: old.offset() > 0, "the write has run")
    old.follow(new)
    wait_until(writer.has_data, "the client is let go")
    assert writer.socket.recv(100) == b""


def test_a_primary_without_replicas_serves_reads_and_refuses_writes(nodes: Nodes):
    control_disks(nodes)
    node = nodes.banyan(threads=2, **ALWAYS)
    node.call("SET", "old", 1)
    (node.folder / "hung-disk").touch()
    writer = node.client()
    writer.send("SET", "k", 1)
    wait_until(lambda: node.info("server")["serves_writes"] == "0", "it reports the disk")
    assert node.call("PING") == "PONG"
    assert node.client(timeout_s=20).call("GET", "old") == b"1"
    assert node.error_of("SET", "other", 1).startswith(SILENT)
    assert node.info("server")["serves_reads"] == "1"
    assert not writer.has_data()
    (node.folder / "hung-disk").unlink()
    assert writer.answer() == "OK"
    assert node.call("SET", "other", 1) == "OK"
