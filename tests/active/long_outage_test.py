"""Sites merge by the same rules after a short outage, after a long one, and after a restart."""
import shutil
from pathlib import Path

from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.wait import wait_until

LIBRARY = "#!lua\tname=l\nredis.register_function('f',function()return({})end)"
# Each merge rule in docs/reference/active-sites.md: the writes before the outage, those of ams,
# the later ones of fra, and a command with its answer. The word k stands for a key of that row.
ROWS = [
    ("", "SET k a", "SET k b", "GET k", b"b"),
    ("", "INCR k", "INCRBY k 5", "GET k", b"6"),
    ("", "INCRBYFLOAT k 0.5", "INCRBYFLOAT k 2", "GET k", b"2.5"),
    ("", "HINCRBY k f 1", "HINCRBY k f 2", "HGET k f", b"3"),
    ("", "ZINCRBY k 1 m", "ZINCRBY k 2 m", "ZSCORE k m", b"3"),
    ("SET k 7", "SET k 100", "INCR k", "GET k", b"101"),
    ("SET k 7", "DEL k", "INCR k", "GET k", b"1"),
    ("SET k x", "APPEND k a", "APPEND k b", "STRLEN k", 3),
    ("", "SETBIT k 1 1", "SETBIT k 2 1", "BITCOUNT k", 2),
    ("", "PFADD k a", "PFADD k b", "PFCOUNT k", 2),
    ("", "BF.ADD k a", "BF.ADD k b", "BF.MEXISTS k a b", [1, 1]),
    ("HSET k f 0", "HDEL k f", "HSET k f 1", "HGET k f", b"1"),
    ("SADD k x", "SREM k x", "SADD k x", "SMEMBERS k", [b"x"]),
    ("HSET k f 0", "DEL k", "HSET k g 1", "HKEYS k", [b"g"]),
    ("", "ZADD k 2 x", "ZADD k 1 x", "ZSCORE k x", b"1"),
    ("RPUSH k x", "RPUSH k a; LPUSH k c", "RPUSH k b", "LRANGE k 0 -1", [b"c", b"x", b"a", b"b"]),
    ("RPUSH k x y", "LPOP k", "LPOP k", "LRANGE k 0 -1", [b"y"]),
    ("ZADD k 1 x 2 y", "ZPOPMIN k", "ZPOPMIN k", "ZRANGE k 0 -1", [b"y"]),
    ("RPUSH k x y", "LTRIM k 0 0", "RPUSH k b", "LRANGE k 0 -1", [b"x", b"b"]),
    ("RPUSH k x y", "LREM k 0 x", "RPUSH k x", "LRANGE k 0 -1", [b"y", b"x"]),
    ("XADD k 1-1 f x", "XTRIM k MAXLEN 0", "XADD k 2-1 f b", "XRANGE k - +",
     [[b"2-1", [b"f", b"b"]]]),
    ("SELECT 1; SET k x; SET old x", "SELECT 1; FLUSHDB", "SELECT 1; SET k b",
     "SELECT 1; MGET k old", [b"b", None]),
    ("", "XADD k 5-1 f a", "XADD k 5-1 f b", "XRANGE k - +", [[b"5-1", [b"f", b"b"]]]),
    ("", "XADD k * f a", "XADD k * f b", "XLEN k", 2),
    ("XGROUP CREATE k g 0 MKSTREAM", "XADD k 9-1 f a; XREADGROUP GROUP g c NOACK STREAMS k >",
     "XADD k 2-1 f b", "XPENDING k g", [1, b"2-1", b"2-1", [[b"active:late", b"1"]]]),
    ("XADD k 1-1 f x; XADD k 2-1 f y; XGROUP CREATE k g 0",
     "XREADGROUP GROUP g a STREAMS k >; XACK k g 1-1", "XREADGROUP GROUP g b STREAMS k >",
     "XPENDING k g", [1, b"2-1", b"2-1", [[b"b", b"1"]]]),
    ("XADD k 1-1 f x; XGROUP CREATE k g 0", "XGROUP DESTROY k g",
     "XREADGROUP GROUP g b STREAMS k >", "XINFO GROUPS k", []),
    ("XADD k 1-1 f x; XGROUP CREATE k g 0", "XGROUP DESTROY k g",
     "XGROUP DESTROY k g; XGROUP CREATE k g 0", "XPENDING k g", [0, None, None, None]),
    ("SET k x", "EXPIREAT k 4000000050", "EXPIREAT k 4000000010", "EXPIRETIME k", 4000000050),
    ("SET k x EXAT 4000000000", "PERSIST k", "EXPIREAT k 4000000010", "EXPIRETIME k", -1),
    ("SET k x", "PEXPIRE k 1", "EXPIREAT k 4000000010", "GET k", b"x"),
    ("HSET k f x", "HEXPIREAT k 4000000050 FIELDS 1 f", "HEXPIREAT k 4000000010 FIELDS 1 f",
     "HEXPIRETIME k FIELDS 1 f", [4000000050]),
    ("SET k 5", "PEXPIRE k 1", "INCR k", "GET k", None),
    ("SET k 5 EXAT 4000000000", "DEL k", "INCR k", "EXPIRETIME k", 4000000000),
    ("", "RPUSH from:ams a; RENAME from:ams k", "RPUSH from:fra b; RENAME from:fra k",
     "LRANGE k 0 -1", [b"b"]),
    ("", "FUNCTION LOAD " + LIBRARY.format(1), "FUNCTION LOAD " + LIBRARY.format(2),
     "FCALL f 0", 2),
    ("", "SET k text", "HSET k f 1", "GET k", b"text"),
]


def run(node: Node, row: int, text: str):
    """Returns the last answer."""
    client = node.client()
    answers = [client.call(*[f"row:{row}" if word == "k" else word for word in command.split(" ")])
               for command in text.split("; ") if command]
    client.close()
    return answers[-1] if answers else None


def fill(node: Node, megabytes: int) -> None:
    client = node.client()
    for _ in range(megabytes):
        client.pipeline([("SET", f"filler:{key}", "x" * 2000) for key in range(500)])


def disk_bytes(node: Node) -> int:
    return int(node.info("active")["active_disk_bytes"])


def rewrite_and_restart(node: Node) -> None:
    node.call("BGREWRITEAOF")
    wait_until(lambda: node.info("persistence")["aof_rewrites"] != "0"
               and node.info("persistence")["aof_rewrite_in_progress"] == "0", "it is rewritten")
    fill(node, 1)
    node.kill()
    node.restart()


def check_table(nodes: Nodes, names: tuple[str, ...], is_long: bool, restarts: bool) -> None:
    sites = Sites(nodes, names, active_backlog_size="64kb" if is_long else "1gb",
                  appendonly="yes" if restarts else "no")
    ams, fra = sites.nodes[:2]
    for row, writes in enumerate(ROWS):
        run(ams, row, writes[0])
    sites.wait_equal()
    sites.cut()
    for column, node in enumerate((ams, fra), 1):
        for row, writes in enumerate(ROWS):
            run(node, row, writes[column])
        written_at = node.call("TIME")
        wait_until(lambda: int(node.call("TIME")[0]) > int(written_at[0]) + 1, "it is later")
    for node in sites.nodes:
        if is_long:
            fill(node, 2)
            wait_until(lambda: disk_bytes(node) > 1_000_000, "the journal is on disk")
        if restarts:
            rewrite_and_restart(node)
    sites.mend()
    sites.wait_equal()
    for node in sites.nodes:
        for row, (*writes, question, answer) in enumerate(ROWS):
            assert run(node, row, question) == answer, (writes, run(node, row, question))
        assert "+peer-exchange" not in node.log()
        wait_until(lambda: disk_bytes(node) == 0, "the disk is free again")


def test_two_sites_after_a_short_outage(nodes: Nodes):
    check_table(nodes, ("ams", "fra"), False, False)


def test_three_sites_after_a_short_outage(nodes: Nodes):
    check_table(nodes, ("ams", "fra", "rom"), False, False)


def test_two_sites_after_a_long_outage(nodes: Nodes):
    check_table(nodes, ("ams", "fra"), True, False)


def test_three_sites_after_a_long_outage(nodes: Nodes):
    check_table(nodes, ("ams", "fra", "rom"), True, False)


def test_two_sites_after_a_restart_in_a_long_outage(nodes: Nodes):
    check_table(nodes, ("ams", "fra"), True, True)


def test_three_sites_after_a_restart_in_a_long_outage(nodes: Nodes):
    check_table(nodes, ("ams", "fra", "rom"), True, True)


def outage_with_a_list(nodes: Nodes, **settings) -> Sites:
    sites = Sites(nodes, active_backlog_size="1mb", **settings)
    ams, fra = sites.nodes
    ams.call("RPUSH", "jobs", "done", "open")
    sites.wait_equal()
    sites.cut()
    ams.call("LPOP", "jobs")
    fra.call("RPUSH", "jobs", "new")
    return sites


def fill_disk(node: Node, megabytes: int) -> None:
    """Waits for the disk in between, so that the result does not depend on its speed."""
    for done in range(0, megabytes, 10):
        fill(node, 10)
        wait_until(lambda: disk_bytes(node) > done * 900_000, "the journal is on disk", 60)


def site_memory(node: Node) -> int:
    return int(node.info("memory")["mem_active_site"])


def test_a_long_journal_is_saved_and_loaded_with_little_memory(nodes: Nodes):
    sites = outage_with_a_list(nodes)
    ams, fra = sites.nodes
    fill_disk(ams, 150)
    wait_until(lambda: site_memory(ams) < 20_000_000, "only the open volumes are in memory")
    ams.call("SAVE")
    ams.kill()
    ams.restart()
    assert disk_bytes(ams) > 100_000_000
    assert [path.name for path in ams.folder.glob("temp*")] == []
    sites.mend()
    sites.wait_equal()
    assert fra.call("LRANGE", "jobs", 0, -1) == [b"open", b"new"]


def test_a_new_replica_gets_the_journal_and_merges_after_a_failover(nodes: Nodes):
    sites = outage_with_a_list(nodes)
    ams, fra = sites.nodes
    fill_disk(ams, 50)
    replica = nodes.banyan(**{**ams.settings, "replicaof": [ams.host, str(ams.port)]})
    nodes.wait_in_step(ams, replica)
    wait_until(lambda: disk_bytes(replica) > 30_000_000, "the replica uses its disk")
    ams.call("FAILOVER")
    wait_until(lambda: replica.info("replication")["role"] == "master", "the replica leads")
    sites.mend()
    wait_until(lambda: fra.call("LRANGE", "jobs", 0, -1) == replica.call("LRANGE", "jobs", 0, -1)
               == [b"open", b"new"], "both have merged", 60)
    assert "+peer-exchange" not in fra.log() + replica.log()


def test_beyond_the_disk_size_the_journal_is_dropped_and_a_site_copies(nodes: Nodes):
    sites = outage_with_a_list(nodes, active_backlog_disk_size="4mb")
    ams, fra = sites.nodes
    fill(ams, 8)
    wait_until(lambda: "a full copy will be needed" in ams.log(), "ams warns")
    wait_until(lambda: disk_bytes(ams) < 3_000_000, "the rest is dropped too")
    sites.mend()
    sites.wait_equal()
    assert "+peer-exchange" in fra.log() and fra.call("DBSIZE") == 501


def test_without_a_disk_the_memory_is_still_limited(nodes: Nodes):
    sites = outage_with_a_list(nodes, enable_protected_configs="yes")
    ams, fra = sites.nodes
    replica = nodes.banyan(**{**ams.settings, "replicaof": [ams.host, str(ams.port)],
                              "repl-diskless-load": "swapdb"})
    nodes.wait_in_step(ams, replica)

    def lose_disk(node: Node) -> None:
        folder = Path(node.folder) / "gone"
        folder.mkdir()
        node.call("CONFIG", "SET", "dir", str(folder))
        shutil.rmtree(folder)

    lose_disk(replica)
    fill_disk(ams, 210)
    nodes.wait_in_step(ams, replica)
    assert "cannot be written to disk" in replica.log() and "has no room" in replica.log()
    wait_until(lambda: site_memory(replica) < 175_000_000, "the replica drops old writes")
    lose_disk(ams)
    fill(ams, 80)
    wait_until(lambda: "a full copy will be needed" in ams.log(), "ams gives up")
    wait_until(lambda: site_memory(ams) + site_memory(replica) < 40_000_000, "both drop the rest")
    sites.mend()
    sites.wait_equal()
    assert fra.call("DBSIZE") == 501
