"""What an old primary had and its new one has not is kept in a file: nothing disappears without a
word."""
import shutil
import subprocess
from pathlib import Path

from lib.dropped import wait_saved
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
    assert f"{writes} writes that the primary does not have are kept in {path.name}" in node.log()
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
    wait_until(lambda: len(list(old.folder.glob("dropped-writes-*"))) == 16, "the oldest are gone")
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


def test_writes_that_the_log_does_not_hold_are_kept_in_a_snapshot(nodes: Nodes):
    old, new = nodes.banyan(repl_backlog_size=16384, **FAST), nodes.banyan(**FAST)
    part(nodes, old, new)
    for _ in range(10):
        old.call("SET", "large", "x" * 100_000)
    old.follow(new)
    path = wait_saved(old, "large")
    assert path.suffix == ".rdb" and old.call("EXISTS", "large") == 0
    old.stop()
    old.start()
    assert old.info("replication")["dropped_writes_file"] == path.name
    path.unlink()
    wait_until(lambda: not old.info("replication")["dropped_writes_file"], "it is not reported")


def test_only_data_that_no_other_server_has_are_saved(nodes: Nodes):
    first, second, replica = (nodes.banyan(**FAST) for _ in range(3))
    first.call("SET", "k", "v")
    second.call("SET", "own", "1")
    replica.follow(first)
    replica.follow(second)
    assert not list(replica.folder.glob("dropped-writes-*")), "it was in step with the first"
    second.follow(first)
    assert wait_saved(second, "own").suffix == ".rdb"


def test_a_replica_that_has_only_missed_pings_and_restarts_saves_nothing(nodes: Nodes):
    primary, replica = nodes.banyan(save=["3600", "1"], **FAST), nodes.banyan(**FAST)
    replica.follow(primary)
    primary.call("SET", "k", "v")
    primary.call("SAVE")
    primary.call("PUBLISH", "channel", "the snapshot lacks this")
    nodes.wait_in_step(primary, replica)
    replica.pause()
    primary.kill()
    for number in range(3):
        primary.start()
        primary.call("SET", "later", number)
        primary.stop()
    primary.start()
    replica.resume()
    wait_until(lambda: replica.call("GET", "later") == b"2", "it has copied the primary", 30)
    assert not list(replica.folder.glob("dropped-writes-*")), replica.log()


def test_a_node_that_cannot_save_keeps_its_data_until_it_is_told_not_to_save(nodes: Nodes):
    primary, node = nodes.banyan(**FAST), nodes.banyan(save="", enable_protected_configs="yes")
    node.call("SET", "own", "1")
    gone = node.folder / "gone"
    gone.mkdir()
    node.call("CONFIG", "SET", "dir", str(gone))
    gone.rmdir()
    node.call("CONFIG", "SET", "save", "3600 1")
    node.call("REPLICAOF", primary.host, primary.port)
    wait_until(lambda: "cannot save them" in node.info("replication").get("master_sync_error", ""),
               "it gives the reason", 30)
    assert node.call("GET", "own") == b"1"
    assert "cannot save them" in node.info("all")["reads_refusal"]
    node.call("CONFIG", "SET", "dropped-writes-max-size", 0)
    node.wait_link_up(within_s=60)
    assert (node.call("DBSIZE"), node.info("all")["serves_reads"]) == (0, "1")


def test_older_files_make_room_but_the_newest_stays(nodes: Nodes):
    primary, node = nodes.banyan(**FAST), nodes.banyan(dropped_writes_max_size=10)
    older = node.folder / "dropped-writes-1000000000-aaaaaaaa-1.resp"
    older.write_text("x")
    node.call("SET", "own", "1")
    node.follow(primary)
    path = wait_saved(node, "own")
    wait_until(lambda: not older.exists(), "the older file is deleted")
    assert path.stat().st_size > 10
