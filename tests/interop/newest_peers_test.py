"""What Redis 8.10 and Valkey 9.2 have added, as their sources describe it: the logging of their
commands, roles, compressed files, and settings."""
import itertools
import shutil
import subprocess
from pathlib import Path

from lib.digest import content, first_difference
from lib.load import fill_types
from lib.nodes import Node, Nodes, Skip, server_path
from lib.proxy import start_proxy, url_of
from lib.resp import ReplyError
from lib.sites import Sites
from lib.wait import wait_until

FAR_MS = 4_102_444_800_000
ENDS = ("LEFT", "RIGHT")


def run_all(node: Node, commands: list[tuple]) -> None:
    assert [each for each in node.client().pipeline(commands) if isinstance(each, ReplyError)] == []


def new_writes() -> list[tuple]:
    commands: list[tuple] = []
    for number, (is_same, start, end, count, order) in enumerate(
            itertools.product((False, True), ENDS, ENDS, (1, 3, 4, 9), ("OBO", "BULK"))):
        source = f"list{number}"
        target = source if is_same else f"target{number}"
        commands += [("RPUSH", source, "a", 2, "c", "d"), ("PEXPIREAT", source, FAR_MS),
                     ("BLMOVEM", source, target, start, end, 0, "COUNT", count, order)]
    return commands + [
        ("HSET", "h", "old", 1), ("PEXPIREAT", "h", FAR_MS), ("HIMPORT", "PREPARE", "f", "b", "a"),
        ("HIMPORT", "SET", "h", "f", 1, 2), ("HIMPORT", "SET", "g", "f", 3, 4),
        ("SELECT", 1), ("SADD", "k", "old"), ("SELECT", 0), ("SET", "k", "new"), ("SET", "j", 1),
        ("MOVE", "k", 1, "REPLACE"), ("MOVE", "j", 1, "REPLACE"),
        ("RPUSH", "tiny", "1e-320", 0), ("SORT", "tiny", "STORE", "sorted")]


def test_redis_7_can_apply_the_new_writes(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.redis()
    replica.follow(primary)
    run_all(primary, new_writes())
    nodes.wait_in_step(primary, replica)
    assert first_difference(primary.client(), replica.client()) == ""
    assert replica.info("stats")["unexpected_error_replies"] == "0"


def test_active_sites_get_the_results_of_the_new_writes(nodes: Nodes):
    sites, single = Sites(nodes), nodes.banyan()
    for node in (sites.nodes[0], single):
        run_all(node, new_writes())
    sites.wait_equal()
    assert first_difference(sites.nodes[1].client(), single.client()) == ""


def test_a_block_that_is_moved_keeps_what_another_site_has_pushed_meanwhile(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    ams.call("RPUSH", "jobs", 1, 2, 3)
    sites.wait_equal()
    sites.cut()
    ams.call("LMOVEM", "jobs", "running", "LEFT", "RIGHT", "EXACTLY", 2, "BULK")
    fra.call("LPUSH", "jobs", 0)
    sites.mend()
    sites.wait_equal()
    assert fra.call("LRANGE", "jobs", 0, -1) == [b"0", b"3"]
    assert fra.call("LRANGE", "running", 0, -1) == [b"1", b"2"]


def test_a_full_server_refuses_subscribers_but_not_sentinels(nodes: Nodes):
    node = nodes.banyan()
    proxy = start_proxy(nodes, url_of(node))
    earlier = proxy.client()
    earlier.call("SUBSCRIBE", "old")
    node.call("CONFIG", "SET", "maxmemory", 1)
    for each in (node, proxy):
        assert each.error_of("SUBSCRIBE", "news").startswith("OOM")
    assert node.client().call("SUBSCRIBE", "__sentinel__:hello")[2] == 1
    assert node.call("PUBLISH", "old", "still heard") == 1
    assert earlier.answer()[2] == b"still heard"


# ---- Roles.

ROLES = "user ann on >secret role=reader\nrole reader ~r:* &news +get +subscribe\n"


def readable_keys(node: Node) -> list[str]:
    with node.client() as client:
        client.call("AUTH", "ann", "secret")
        return [key for key in ("r:1", "w:1")
                if not isinstance(client.pipeline([("GET", key)])[0], ReplyError)]


def check_roles_are_kept(node: Node, *save: str) -> None:
    assert readable_keys(node) == ["r:1"]
    listener = node.client()
    listener.call("AUTH", "ann", "secret")
    listener.call("SUBSCRIBE", "news")
    run_all(node, [("ACL", "SETROLE", "reader", "resetchannels", "(~w:* +get)"),
                   ("ACL", "SETROLE", "spare"), ("ACL", "SETROLE", "gone"),
                   ("ACL", "DELROLE", "gone"), save])
    assert listener.is_closed_by_peer()
    before = node.call("ACL", "LIST")
    node.restart()
    assert node.call("ACL", "LIST") == before
    assert readable_keys(node) == ["r:1", "w:1"]


def test_an_acl_file_keeps_roles(nodes: Nodes):
    path = nodes.folder / "users.acl"
    path.write_text(ROLES)
    node = nodes.banyan(aclfile=path)
    check_roles_are_kept(node, "ACL", "SAVE")
    path.write_text("user ann on >secret role=reader\nrole spare on\n")
    error = node.error_of("ACL", "LOAD")
    assert ":1: The role does not exist" in error and ":2: A role has permissions only" in error
    assert readable_keys(node) == ["r:1", "w:1"]
    path.write_text(ROLES)
    node.call("ACL", "LOAD")
    assert (node.call("ACL", "ROLES"), readable_keys(node)) == ([b"reader"], ["r:1"])


def test_a_configuration_file_keeps_roles(nodes: Nodes):
    node = nodes.banyan()
    node.stop()
    node.config = node.folder / "banyan.conf"
    node.config.write_text(ROLES)
    check_roles_are_kept(node.start(), "CONFIG", "REWRITE")


def test_the_users_of_a_proxy_have_roles(nodes: Nodes):
    path = nodes.folder / "users.acl"
    path.write_text(ROLES)
    proxy = start_proxy(nodes, url_of(nodes.banyan()), "--acl-file", str(path))
    assert (proxy.call("ACL", "ROLES"), readable_keys(proxy)) == ([b"reader"], ["r:1"])


# ---- Compressed files.

def compressed(snapshot: bytes, tool: str) -> bytes:
    if not shutil.which(tool):
        raise Skip(f"{tool} is not installed")
    frame = subprocess.run([tool, "-c"], input=snapshot[:-8] + b"not used", check=True,
                           capture_output=True).stdout
    return b"VCS\1%c\0\1" % {"lz4": 1, "zstd": 2}[tool] + frame


def checks(kind: str, path: Path) -> bool:
    return subprocess.run([server_path().with_name("banyan-check"), kind, path],
                          capture_output=True).returncode == 0


def stopped_with_data(node: Node, *save: str) -> list[tuple]:
    fill_types(node)
    node.call("SET", "zeros", bytes(3_000_000))
    node.call(*save)
    wait_until(lambda: node.info("persistence")["aof_rewrite_in_progress"] == "0", "it is saved")
    node.call("CONFIG", "SET", "save", "")
    data = content(node.client())
    node.stop()
    return data


def test_a_compressed_snapshot_loads_unless_it_is_damaged(nodes: Nodes):
    node = nodes.banyan(rdbcompression="no")
    data, path = stopped_with_data(node, "SAVE"), node.folder / "dump.rdb"
    snapshot = path.read_bytes()
    shortened = snapshot[:snapshot.index(bytes(3_000_000)) + 1000]  # it ends within a value
    for tool in ("lz4", "zstd"):
        whole = compressed(snapshot, tool)
        for damaged, reason in ((whole[:-2], "truncated"),
                                (whole[:-1] + bytes([whole[-1] ^ 1]), "cannot be decompressed"),
                                (whole[:4] + b"\7" + whole[5:], "codec 7"),
                                (compressed(shortened, tool), "end before the RDB")):
            path.write_bytes(damaged)
            assert not checks("rdb", path)
            assert reason in "".join(node.start_in_vain())
        path.write_bytes(whole)
        assert checks("rdb", path)
        assert content(node.start().client()) == data
        node.kill()


def test_the_base_of_an_append_only_file_may_be_compressed(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    stopped_with_data(node, "BGREWRITEAOF")
    node.start().call("SET", "later", 1)
    data = content(node.client())
    node.stop()
    [base], [manifest] = (list(node.folder.glob(f"*/*.{end}")) for end in ("rdb", "manifest"))
    base.write_bytes(compressed(base.read_bytes(), "lz4"))
    assert checks("aof", manifest)
    assert content(node.start().client()) == data


# ---- Settings.

def test_new_settings_are_kept_and_named_or_refused(nodes: Nodes):
    node = nodes.banyan(rdbcompression="zstd", repl_compression="lz4", hotkeys_top_k=16,
                        priority_subnets=["10.0.0.0/8", "::1/128"], maxmemory_scripts="10%",
                        cluster_replica_no_failover="if-empty")
    assert "'priority-subnets 10.0.0.0/8 ::1/128' has no effect" in node.log()
    assert node.call("CONFIG", "GET", "rdbcompression")[1] == b"zstd"
    assert node.call("CONFIG", "GET", "repl-compression")[1] == b"lz4"
    node.call("CONFIG", "SET", "repl-compression", 0)
    assert node.call("CONFIG", "GET", "repl-compression")[1] == b"no"
    assert "is not supported" in node.error_of("CONFIG", "SET", "tls-alt-cert-file", "a.pem")
    node.stop()
    assert "is not supported" in "".join(node.start_in_vain("--preload-file", "rdb:/a.rdb"))
