"""The settings, users and lists of commands of Redis 8.8 and Valkey 9.1, and `banyan takeover`."""
import re
from pathlib import Path

from lib import peers
from lib.digest import content
from lib.generate import read_table, tokens_in
from lib.load import fill_current
from lib.nodes import Node, Nodes, server_path
from lib.resp import Client
from lib.wait import wait_until
from programs.takeover_test import Old

LACKING = Path(__file__).with_name("lacking.txt")
LISTS = {"bind", "client-output-buffer-limit", "oom-score-adj-values",
         "latency-tracking-info-percentiles"}  # of several words


def settings_of(node: Node) -> dict[str, bytes]:
    flat = node.call("CONFIG", "GET", "*")
    return {name.decode(): value for name, value in zip(flat[::2], flat[1::2])}


def lacking(ours: Node, theirs: Node) -> set[str]:
    """Their commands, options and settings that Banyan does not have."""
    found = {f"setting {name}" for name in settings_of(theirs)
             if not ours.call("CONFIG", "GET", name)}
    table = read_table(ours.client())
    for name, command in read_table(theirs.client()).items():
        name = name.lower()  # Redis spells the commands of vector sets in capitals
        if name not in table:
            found.add(f"command {name}")
        else:
            found |= {f"option {name} {token.decode()}" for token in
                      tokens_in(command.arguments) - tokens_in(table[name].arguments)}
    return found


@peers.needs("redis", "valkey")
def test_what_banyan_lacks_is_listed(nodes: Nodes):
    ours = peers.start(nodes, "banyan")
    found = lacking(ours, peers.start(nodes, "redis")) | lacking(ours, peers.start(nodes, "valkey"))
    listed = {line for line in LACKING.read_text().splitlines() if line and line[0] != "#"}
    assert found == listed, "\n".join(["not in lacking.txt:", *sorted(found - listed),
                                       "no longer lacking:", *sorted(listed - found)])


@peers.with_each()
def check_commands_are_in_the_same_acl_categories(nodes: Nodes, peer: str):
    ours, theirs = peers.start(nodes, "banyan"), peers.start(nodes, peer)
    common = set(ours.call("COMMAND", "LIST")) & set(theirs.call("COMMAND", "LIST"))
    # All subcommands of these are in the category, so the rights are the same.
    only_ours = {b"stream": {b"xgroup", b"xinfo"}, b"scripting": {b"script", b"function"}}
    for category in theirs.call("ACL", "CAT"):
        found, wanted = (set(node.call("ACL", "CAT", category)) & common for node in (ours, theirs))
        assert found == wanted | only_ours.get(category, set()), (category, found ^ wanted)


@peers.with_each()
def check_a_file_with_every_setting_and_its_users_starts_our_server(nodes: Nodes, peer: str):
    node = peers.start(nodes, peer)
    users = node.folder / "users.acl"
    users.write_text("")
    node.stop()
    node.settings["aclfile"] = users
    node.start()
    rules = {"redis": ["-@array", "-arop", "-cluster|migration"], "valkey": ["db=1", "-commandlog"]}
    node.call("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "-msetex", *rules[peer])
    node.call("ACL", "SAVE")
    users.write_text("# Our users\n" + users.read_text().replace("user app", "user\u00a0app"))
    lines = [f"{name} {value.decode()}" if name in LISTS else f"{name} {value.decode()!r}"
             for name, value in settings_of(node).items() if value]
    node.stop()
    node.config = node.folder / "all.conf"
    node.config.write_text("\n".join(lines) + "\n")
    node.program = str(server_path())
    client = node.start().client()
    client.call("AUTH", "app", "secret")
    client.call("SELECT", 1)
    assert client.call("SET", "k", "v") == "OK"
    assert b"no permissions" in node.call("ACL", "DRYRUN", "app", "MSETEX", 1, "k", "v")
    assert (node.call("ACL", "DRYRUN", "app", "SELECT", 2) == "OK") == (peer == "redis")


@peers.with_each()
def check_takeover_there_and_back(nodes: Nodes, peer: str):
    old = Old(nodes, program=peers.server(peer))
    fill_current(old.redis, peer)
    old.redis.call("ACL", "SETUSER", "made-at-run-time", "on", ">secret", "~*", "+get")
    expected = content(old.redis.client())
    try:
        for words, is_ours in ((["--yes"], True), (["--back", "--yes"], False)):
            old.take_over(*words)
            assert ("banyan_version" in old.redis.info("server")) == is_ours
            assert content(old.redis.client()) == expected
            login = ("AUTH", "made-at-run-time", "secret")
            assert old.redis.client().pipeline([login, ("GET", "none")]) == ["OK", None]
    finally:
        old.end()


def test_the_way_back_is_refused_if_the_old_server_cannot_hold_the_data(nodes: Nodes):
    old = Old(nodes)
    try:
        old.take_over("--yes")
        old.redis.call("HSETEX", "session", "EX", 3600, "FIELDS", 1, "f", "v")  # since Redis 8.0
        said = old.take_over("--back", "--yes", status=1)
        assert "with all data" not in said and "banyan_version" in old.redis.info("server"), said
        assert old.redis.call("HGET", "session", "f") == b"v"
    finally:
        old.end()


def test_the_way_back_brings_writes_that_the_old_server_has_skipped_and_forgotten(nodes: Nodes):
    old = Old(nodes, "appendonly yes")
    try:
        old.take_over("--yes")
        old.redis.call("HSET", "h", "f", "old")
        old.redis.call("HSETEX", "h", "EX", 3600, "FIELDS", 1, "f", "new")
        old.redis.call("HPERSIST", "h", "FIELDS", 1, "f")
        old.redis.call("SET", "last", 1)
        wait_until(lambda: old.redis.call("ROLE")[2], "Redis follows")
        with Client(int(old.redis.call("ROLE")[2][0][1])) as redis:
            wait_until(lambda: redis.pipeline([("GET", "last")]) == [b"1"], "Redis is in step")
            redis.call("CONFIG", "RESETSTAT")  # as a restart does
        assert "with all data" in old.take_over("--back", "--yes")
        assert "banyan_version" not in old.redis.info("server")
        assert old.redis.call("HGET", "h", "f") == b"new"
    finally:
        old.end()


@peers.with_each()
def check_functions_whose_names_differ_only_in_case(nodes: Nodes, peer: str):
    library = "#!lua name=l\n" + "".join(
        f"redis.register_function('{name}', function() return '{name}' end)\n"
        for name in ("getUser", "getuser", "other"))
    theirs, ours = nodes.start(peers.server(peer), {"repl-diskless-sync-delay": 0}), nodes.banyan()
    theirs.call("FUNCTION", "LOAD", library)
    ours.follow(theirs)
    nodes.wait_in_step(theirs, ours)
    ours.call("REPLICAOF", "NO", "ONE")
    assert ours.call("FUNCTION", "LOAD", "REPLACE", library) == b"l"
    assert [ours.call("FCALL", name, 0) for name in ("getUser", "getuser", "other")] == [
        b"getuser", b"getuser", b"other"]
    assert ours.call("FUNCTION", "STATS")[-1] == theirs.call("FUNCTION", "STATS")[-1]
    second = "#!lua name=m\nredis.register_function('GETUSER', function() end)"
    assert "already exists" in str(ours.client().pipeline([("FUNCTION", "LOAD", second)])[0])
    ours.call("FUNCTION", "DELETE", "l")
    assert ours.info("memory")["number_of_functions"] == "0"


@peers.with_each()
def check_every_word_of_a_setting_is_accepted(nodes: Nodes, peer: str):
    theirs, ours = nodes.start(peers.server(peer), {}), nodes.banyan()
    listed = theirs.call("CONFIG", "GET", "*")
    tried = set()
    for name, value in zip(listed[::2], listed[1::2]):
        if not value[:1].isalpha():
            continue
        refusal, _ = theirs.client().pipeline([("CONFIG", "SET", name, "no-such-word"),
                                               ("CONFIG", "SET", name, value)])
        for word in re.findall(r"[\w-]+", str(refusal).partition("one of the following:")[2]):
            ours.call("CONFIG", "SET", name, word)
            tried.add(word)
    assert tried & {"flushdb", "flush-before-load"}, tried


@peers.needs("redis")
def test_a_takeover_skips_modules_and_keeps_defragmentation_on(nodes: Nodes):
    old = Old(nodes, program=peers.server("redis"))
    for_modules = "loadmodule /none.so\nsearch-timeout 500\nother.size 1\n"
    old.file.write_text(old.file.read_text() + for_modules)
    old.redis.call("VADD", "vectors", "VALUES", 2, 1, 2, "a")
    old.redis.call("ARINSERT", "an-array", "a")
    try:
        assert "activedefrag" not in old.take_over("--yes")
        assert old.redis.call("CONFIG", "GET", "activedefrag")[1] == b"yes"
        assert old.redis.call("VCARD", "vectors") == 1
        assert old.redis.call("ARGET", "an-array", 0) == b"a"
    finally:
        old.end()


@peers.needs("redis")
def test_the_way_back_is_refused_before_redis_meets_a_library_or_user_that_it_refuses(nodes: Nodes):
    old = Old(nodes, program=peers.server("redis"))
    try:
        old.take_over("--yes")
        old.redis.call("FUNCTION", "LOAD",
                       "#!lua name=shop\nserver.register_function('f', function() end)")
        assert "the library shop" in old.take_over("--back", "--yes", status=1)
        old.redis.call("FUNCTION", "DELETE", "shop")
        old.redis.call("ACL", "SETUSER", "tenant", "db=1")
        assert "the user tenant" in old.take_over("--back", "--yes", status=1)
        assert old.redis.info("stats")["sync_full"] == "0" and old.redis.is_running()
        old.redis.call("ACL", "DELUSER", "tenant")
        old.take_over("--back", "--yes")
        assert old.redis.call("ACL", "USERS") == [b"default"]
    finally:
        old.end()


@peers.with_each()
def check_elements_with_disputed_lengths_pass_in_both_directions(nodes: Nodes, peer: str):
    """The servers disagree about the length field that follows such an element of a listpack."""
    limits = {"hash_max_listpack_value": 1 << 22, "zset_max_listpack_value": 1 << 22,
              "set_max_listpack_value": 1 << 22, "list_max_listpack_size": -5}
    ours, theirs = nodes.banyan(**limits), peers.start(nodes, peer, **limits)
    reads = {"list": ("LRANGE", "list", 0, -1), "edited": ("LRANGE", "edited", 0, -1),
             "hash": ("HMGET", "hash", "a", "z"), "set": ("SCARD", "set"),
             "ranks": ("ZREVRANGE", "ranks", 0, -1), "log": ("XREVRANGE", "log", "+", "-")}

    def copy(source: Node, target: Node, key: str) -> None:
        target.call("RESTORE", key, 0, source.call("DUMP", key), "REPLACE")
        assert target.call(*reads[key]) == source.call(*reads[key]), key

    for text in (b"x" * size for size in (16_377, 16_378, 16_379, 2_097_146)):
        for node in (ours, theirs):
            node.client().pipeline([
                ("FLUSHALL",), ("RPUSH", "list", "a", text, 7), ("RPUSH", "edited", "a", "b", "c"),
                ("LSET", "edited", 1, text), ("LINSERT", "edited", "BEFORE", "c", text),
                ("HSET", "hash", "a", text, "z", 1), ("SADD", "set", "a", text, "z"),
                ("ZADD", "ranks", 1, "a", 2, text, 3, "z"), ("XADD", "log", "1-1", "a", text),
                ("XADD", "log", "2-1", "a", "z")])
        copy(theirs, ours, "log")
        for key in sorted(set(reads) - {"log"}):  # a stream has no form that suits every server
            written_here = ours.call("DUMP", key)
            copy(theirs, ours, key)
            copy(ours, theirs, key)
            theirs.call("RESTORE", key, 0, written_here, "REPLACE")
            assert theirs.call(*reads[key]) == ours.call(*reads[key]), key
