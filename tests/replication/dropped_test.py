"""What an old primary had and its new one has not is kept in a file: nothing disappears without a
word."""
import shutil
import subprocess
from pathlib import Path

from lib.nodes import Node, Nodes, Skip, server_path
from lib.ports import free_port
from lib.wait import wait_until

FAST = {"repl_diskless_sync_delay": 0}


def part(nodes: Nodes, primary: Node, replica: Node) -> None:
    """The replica leads now, and lacks what the old primary took in the end."""
    link = nodes.cutter(primary)
    replica.follow(link)
    primary.call("SET", "common", "1")
    with primary.client() as client:
        client.call("SELECT", 3)
        client.call("SET", "common", "3")
    nodes.wait_in_step(primary, replica)
    # So that the primary, too, knows what the replica has.
    wait_until(lambda: f"offset={primary.offset()}" in primary.info("replication")["slave0"],
               "the replica has acknowledged all", 20)
    link.refuse()
    wait_until(lambda: primary.info("replication")["connected_slaves"] == "0", "it is alone", 20)
    write_alone(primary)
    replica.call("REPLICAOF", "NO", "ONE")
    replica.call("SET", "only", "new")


def write_alone(primary: Node) -> None:
    """Five writes, in two databases."""
    with primary.client() as client:
        client.call("SELECT", 3)
        client.call("SET", "late", "3")
        client.call("MULTI")
        client.call("INCR", "count")
        client.call("RPUSH", "list", "a", "b")
        client.call("EXEC")
        client.call("SELECT", 0)
        client.call("SET", "late", "0")
        client.call("DEL", "common")


def kept_file(node: Node, writes: int) -> Path:
    wait_until(lambda: int(node.info("replication")["dropped_writes"]) == writes,
               f"{writes} writes are kept", 20)
    path = node.folder / node.info("replication")["dropped_writes_file"]
    assert f"{writes} writes that the master does not have are kept in {path.name}" in node.log()
    return path


def run_again(path: Path, node: Node) -> None:
    """With redis-cli --pipe; then what was written alone is there."""
    if not shutil.which("redis-cli"):
        raise Skip("redis-cli is not installed")
    said = subprocess.run(["redis-cli", "-p", str(node.port), "--pipe"], capture_output=True,
                          text=True, check=True, stdin=path.open("rb"), timeout=20).stdout
    assert "errors: 0" in said, said
    with node.client() as client:
        assert (client.call("GET", "late"), client.call("EXISTS", "common")) == (b"0", 0)
        client.call("SELECT", 3)
        assert client.call("MGET", "late", "count", "common") == [b"3", b"1", b"3"]
        assert client.call("LRANGE", "list", 0, -1) == [b"a", b"b"]


def test_an_old_primary_keeps_what_its_new_one_never_had(nodes: Nodes):
    old, new = nodes.banyan(threads=2, **FAST), nodes.banyan(**FAST)
    part(nodes, old, new)
    old.follow(new)
    assert old.call("MGET", "late", "only") == [None, b"new"]
    path = kept_file(old, 5)
    run_again(path, new)


def test_an_old_primary_that_restarted_from_its_aof_keeps_them_too(nodes: Nodes):
    old = nodes.banyan(appendonly="yes", appendfsync="always", **FAST)
    new = nodes.banyan(**FAST)
    part(nodes, old, new)
    old.kill()
    old.start()
    old.call("SET", "later", "still")  # as a primary again, without replicas
    old.follow(new)
    path = kept_file(old, 6)
    run_again(path, new)
    assert new.call("GET", "later") == b"still"


def test_of_a_new_primary_that_says_nothing_acknowledgements_are_believed(nodes: Nodes):
    old, new = nodes.banyan(**FAST), nodes.redis(**FAST)
    part(nodes, old, new)
    old.follow(new)
    run_again(kept_file(old, 5), new)


def test_a_node_without_lost_writes_resyncs_partially_after_a_restart(nodes: Nodes):
    old = nodes.banyan(appendonly="yes", appendfsync="always", repl_ping_replica_period=3600,
                       **FAST)
    new = nodes.banyan(**FAST)
    new.follow(old)
    old.call("SET", "k", "v")
    nodes.wait_in_step(old, new)
    old.kill()
    new.call("REPLICAOF", "NO", "ONE")
    new.call("SET", "k", "after")
    old.start()
    old.follow(new)
    nodes.wait_in_step(new, old)
    assert old.call("GET", "k") == b"after"
    assert new.info("stats")["sync_partial_ok"] == "1", "no snapshot was needed"
    assert old.info("replication")["dropped_writes"] == "0"
    assert not list(old.folder.glob("dropped-writes-*"))


def test_only_the_newest_files_are_kept(nodes: Nodes):
    old, new = nodes.banyan(**FAST), nodes.banyan(**FAST)
    for number in range(20):
        (old.folder / f"dropped-writes-1{number:09}-aaaaaaaa-1.resp").write_text("")
    part(nodes, old, new)
    old.follow(new)
    path = kept_file(old, 5)
    names = sorted(each.name for each in old.folder.glob("dropped-writes-*"))
    assert len(names) == 16 and path.name == names[-1] and "000000005" in names[0], names


def test_sentinels_tell_of_it(nodes: Nodes):
    old, new = nodes.banyan(**FAST), nodes.banyan(**FAST)
    port = free_port()
    watcher = Node(server_path(), nodes.folder / "sentinel", {}, port)
    watcher.config = watcher.folder / "sentinel.conf"
    watcher.config.write_text(f"port {port}\nsentinel monitor g 127.0.0.1 {old.port} 1\n")
    nodes.nodes.append(watcher)
    watcher.start("--sentinel")
    watcher.call("SENTINEL", "DEBUG", "info-period", 100)
    listener = watcher.client(timeout_s=20)
    listener.call("SUBSCRIBE", "+dropped-writes")
    part(nodes, old, new)
    old.follow(new)
    path = kept_file(old, 5)
    said = listener.read().plain()[2].decode()
    assert said == f"master g 127.0.0.1 {old.port} 5 {path.name}", said


def test_only_what_clients_wrote_can_be_a_lost_write(nodes: Nodes):
    """Keys expire on an old primary, and messages are published there: nothing is lost with these,
    and to run the deletions again would delete what is alive."""
    old, new = nodes.banyan(appendonly="yes", **FAST), nodes.banyan(**FAST)
    link = nodes.cutter(old)
    new.follow(link)
    for key in ("seen", "unseen"):
        old.call("SET", key, "1", "PX", 500)
    nodes.wait_in_step(old, new)
    link.refuse()
    wait_until(lambda: old.info("replication")["connected_slaves"] == "0", "it is alone", 20)
    new.call("REPLICAOF", "NO", "ONE")
    for key in ("seen", "unseen"):
        new.call("SET", key, "alive")
    wait_until(lambda: old.call("GET", "seen") is None, "a client finds it expired")
    wait_until(lambda: old.call("DBSIZE") == 0, "the others expire by themselves")
    old.call("PUBLISH", "__sentinel__:hello", "text")
    old.kill()  # from its file it cannot know more of them
    old.start()
    old.follow(new)
    nodes.wait_in_step(new, old)
    assert old.info("replication")["dropped_writes"] == "0", old.log()
    assert not list(old.folder.glob("dropped-writes-*"))
    assert old.call("MGET", "seen", "unseen") == [b"alive", b"alive"]


def test_a_loss_that_no_file_can_keep_is_told_of_and_nothing_else(nodes: Nodes):
    primary, fresh = nodes.banyan(**FAST), nodes.banyan(appendonly="yes", **FAST)
    primary.call("SET", "k", "v")
    fresh.follow(primary)
    assert "will be lost" not in fresh.log()
    alone = nodes.banyan(appendonly="yes", **FAST)
    alone.call("SET", "own", "1")
    alone.follow(primary)
    assert alone.log().count("The 1 keys of this server will be replaced") == 1, alone.log()
