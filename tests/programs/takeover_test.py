"""`banyan takeover`: our server in the place of a running Redis, and the way back."""
import os
import re
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from programs.doctor_test import banyan
from lib import peers
from lib.digest import content
from lib.load import Writer, fill, fill_types
from lib.machine import fenced
from lib.nodes import Node, Nodes, Skip, redis_path
from lib.resp import Client
from lib.wait import wait_until


class Old:
    """A Redis that runs with a file as people write it, and what is taken over from it."""

    def __init__(self, nodes: Nodes, *lines: str, program: Path | None = None):
        if not program and not redis_path():
            raise Skip("redis-server is not installed")
        self.nodes, self.folder = nodes, nodes.folder / "redis"
        self.folder.mkdir()
        self.redis = Node(program or redis_path(), self.folder, {})
        self.file = self.folder / "redis.conf"
        self.file.write_text("\n".join([f"port {self.redis.port}", f"dir {self.folder}",
                                        'save ""', "repl-diskless-sync-delay 0", *lines, ""]))
        self.redis.config = self.file
        nodes.nodes.append(self.redis)
        self.redis.start()
        self.data, self.ours = nodes.folder / "ours", nodes.folder / "banyan.conf"

    def take_over(self, *words: str, status: int = 0, **more: str) -> str:
        return banyan("takeover", *words, self.file, "--to", self.ours, "--data", self.data,
                      status=status, **more)

    def end(self) -> None:
        """Our server runs in the background: it is no child of this test."""
        pid = next((int(path.name) for path in Path("/proc").iterdir() if path.name.isdigit()
                    and folder_of(path) == str(self.data)), 0)
        if pid:
            os.kill(pid, signal.SIGKILL)
            wait_until(lambda: not Path(f"/proc/{pid}/exe").exists(), "our server has ended")


def folder_of(process: Path) -> str:
    try:
        return os.readlink(process / "cwd")
    except OSError:
        return ""


def lasting(node: Node) -> list[tuple]:
    """All data but those of a Writer."""
    return [row for row in content(node.client())
            if row[1] != b"count" and not re.fullmatch(rb"w\d+", row[1])]


def test_redis_is_taken_over_and_gets_its_place_back_without_losing_a_write(nodes: Nodes):
    old = Old(nodes, "maxmemory 500mb", "requirepass secret", "masterauth secret")
    port = old.redis.port
    text = old.file.read_text()
    client = old.redis.client()
    client.call("AUTH", "secret")
    client.call("CONFIG", "SET", "requirepass", "", "maxmemory", "400mb")
    fill(old.redis)
    fill_types(old.redis)
    said = old.take_over()
    assert "maxmemory 419430400" in said or "maxmemory 400mb" in said, said
    assert "Nothing has been changed" in said and "secret" not in said, said
    assert old.file.read_text() == text and not old.ours.exists() and not old.data.exists()
    before = lasting(old.redis)
    with Writer(old.redis) as writer:
        try:
            wait_until(lambda: len(writer.acknowledged) > 200, "writes")
            for words, is_ours in ((["--yes"], True), (["--back", "--yes"], False),
                                   (["--yes"], True)):
                old.take_over(*words)
                assert ("banyan_version" in old.redis.info("server")) == is_ours
                done = len(writer.acknowledged)
                wait_until(lambda: len(writer.acknowledged) > done + 100, "writes go on")
            writer.stop()
            assert writer.missing(old.redis, writer.acknowledged) == []
            assert lasting(old.redis) == before
            assert old.redis.call("CONFIG", "GET", "maxmemory")[1] == b"419430400"
            assert (old.folder / "redis.conf.before-takeover").read_text() == text
            assert f"port {port}" in old.ours.read_text()
        finally:
            old.end()


@peers.needs("valkey")
def test_the_commands_of_the_manual_take_over_valkey_and_give_it_back(nodes: Nodes):
    old = Old(nodes, program=peers.server("valkey"))
    fill(old.redis)
    fill_types(old.redis)
    before = lasting(old.redis)
    try:
        for commands, is_ours in zip(fenced("migration.md", "One server"), (True, False),
                                     strict=True):
            for line in commands.splitlines():
                words = line.partition("#")[0].split()
                words.remove("/etc/redis/redis.conf")
                assert words[:2] == ["banyan", "takeover"], line
                old.take_over(*words[2:])
            assert ("banyan_version" in old.redis.info("server")) == is_ours
            assert lasting(old.redis) == before
        assert "valkey_version" in old.redis.info("server")
    finally:
        old.end()


def test_users_settings_and_renamed_commands_pass_in_both_directions(nodes: Nodes):
    users = nodes.folder / "redis.acl"
    users.write_text("user default on -@all +ping +info nopass\nuser admin on >top ~* &* +@all\n"
                     "user app on >old ~* +@all\nuser gone on >old ~* +@all\n")
    old = Old(nodes, f"aclfile {users}", 'rename-command FLUSHALL ""', "rename-command DEL REMOVE")

    def told(user: str, password: str, *commands: tuple) -> list[str]:
        replies = old.redis.client().pipeline([("AUTH", user, password), *commands])
        return [str(reply).split(" ")[0] for reply in replies]

    assert "REDISCLI_AUTH" in old.take_over("--user", "admin", "--yes", status=1)
    try:
        old.take_over("--user", "admin", "--yes", REDISCLI_AUTH="top")
        assert told("app", "old", ("FLUSHALL",), ("DEL", "k"), ("REMOVE", "k")) == [
            "OK", "ERR", "ERR", "0"]
        told("admin", "top", ("ACL", "SETUSER", "app", "resetpass", ">new"),
             ("ACL", "DELUSER", "gone"), ("CONFIG", "SET", "maxmemory", "300mb"),
             ("ACL", "SETUSER", "admin", "resetpass", ">other"))
        said = old.take_over("--back", "--user", "admin", "--yes", REDISCLI_AUTH="other")
        assert [line for line in said.splitlines() if line.startswith("Note")] == [
            "Note: maxmemory was changed in Redis to Banyan's value"]
        assert "Banyan is now its replica" in said
        assert "banyan_version" not in old.redis.info("server")
        assert [told(*login) for login in (("app", "new"), ("app", "old"), ("gone", "old"))] == [
            ["OK"], ["WRONGPASS"], ["WRONGPASS"]]
        assert "gone" not in users.read_text() and "maxmemory 300mb" in old.file.read_text()
    finally:
        old.end()


def test_the_data_are_saved_before_redis_gives_up_its_place(nodes: Nodes):
    old = Old(nodes, "save 3600 1")
    old.redis.call("SET", "k", "saved-value")
    said = banyan("takeover", old.file, "--to", old.ours, "--data", old.folder, "--yes", status=1)
    assert "another folder" in said and not old.ours.exists(), said
    try:
        old.take_over("--yes")
        assert b"saved-value" in (old.data / "dump.rdb").read_bytes()
    finally:
        old.end()


def test_redis_goes_on_when_the_takeover_fails_half_way(nodes: Nodes):
    old = Old(nodes)
    old.redis.call("SET", "k", "v")
    old.ours.write_text("# mine\nport 1\n")
    old.data.write_text("a file where the folder should be")
    said = old.take_over("--yes", status=1)
    assert f"Redis serves port {old.redis.port} as before" in said, said
    assert old.ours.read_text() == "# mine\nport 1\n"
    old.data.unlink()
    # No port is free for Redis to go to: all was ready, and is taken back.
    old.redis.call("CONFIG", "SET", "requirepass", "")
    old.redis.call("ACL", "SETUSER", "default", "-config|set")
    said = old.take_over("--yes", status=1)
    old.redis.call("SET", "k", "still")
    assert "port" in said and old.redis.info("replication")["role"] == "master", said
    assert old.ours.read_text() == "# mine\nport 1\n"
    wait_until(lambda: old.redis.info("replication")["connected_slaves"] == "0", "ours has ended")


def test_what_cannot_be_taken_over_is_named_before_anything_changes(nodes: Nodes):
    old = Old(nodes)
    other = nodes.redis(repl_diskless_sync_delay=0)
    old.redis.follow(other)
    assert "is a replica of" in old.take_over("--yes", status=1)
    old.redis.call("REPLICAOF", "NO", "ONE")
    subscriber = old.redis.client()
    subscriber.call("SUBSCRIBE", "__sentinel__:hello")
    assert "Sentinels watch" in old.take_over("--yes", status=1)
    subscriber.close()
    old.file.write_text(old.file.read_text() + "no-such-setting yes\n")
    assert "no-such-setting" in old.take_over("--yes", status=1)
    assert "The configuration file of Redis is required" in banyan("takeover", "--yes", status=2)
    assert not old.ours.exists() and not old.data.exists()
    shutil.rmtree(old.data, ignore_errors=True)


def test_the_append_only_file_has_the_data_before_a_server_gets_the_port(nodes: Nodes):
    old = Old(nodes, "rdb-key-save-delay 1000", "appendonly yes", "aof-use-rdb-preamble yes")
    old.redis.client().pipeline([("SET", f"k{i}", "v") for i in range(700)])
    try:
        old.take_over("--yes")
        old.end()
        assert nodes.banyan(dir=old.data, appendonly="yes").call("DBSIZE") == 700
    finally:
        old.end()


def test_redis_has_written_the_files_that_banyan_had_when_it_gets_the_port_back(nodes: Nodes):
    old = Old(nodes, "repl-diskless-load swapdb")
    old.redis.call("SET", "k", "saved-value")
    try:
        old.take_over("--yes")
        old.redis.call("CONFIG", "SET", "save", "3600 1")
        (old.folder / "dump.rdb").mkdir()
        assert "cannot write its snapshot" in old.take_over("--back", "--yes", status=1)
        assert "banyan_version" in old.redis.info("server")
        (old.folder / "dump.rdb").rmdir()
        old.take_over("--back", "--yes")
        assert b"saved-value" in (old.folder / "dump.rdb").read_bytes()
    finally:
        old.end()


def test_data_that_exceed_maxmemory_move_only_if_keys_may_be_evicted(nodes: Nodes):
    # Redis holds these as a few compact blocks. The lower threshold applies only to the copy.
    old = Old(nodes, "zset-max-listpack-entries 128")
    members = [word for i in range(120) for word in (i, i)]
    old.redis.client().pipeline([("ZADD", f"z{i}", *members) for i in range(3000)])
    limit = int(old.redis.info("memory")["used_memory"]) + 2_000_000
    old.redis.call("CONFIG", "SET", "zset-max-listpack-entries", 0, "maxmemory", limit)
    try:
        said = old.take_over("--yes", "--allow-eviction", status=1)
        assert f"maxmemory is {limit}" in said and "refuse writes" in said, said
        old.redis.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
        said = old.take_over("--yes", status=1)
        assert "--allow-eviction" in said and "as before" in said, said
        assert old.redis.call("DBSIZE") == 3000
        said = old.take_over("--yes", "--allow-eviction")
        assert "evicts keys" in said and "all data" not in said, said
    finally:
        old.end()


def test_the_server_that_follows_refuses_the_writes_of_its_socket(nodes: Nodes):
    path = nodes.folder / "r.sock"
    old = Old(nodes, "replica-read-only no", f"unixsocket {path}")

    def write_to(place: Path) -> bytes:
        with socket.socket(socket.AF_UNIX) as client:
            client.settimeout(20)
            client.connect(str(place))
            client.sendall(b"SET k v\r\n")
            return client.makefile("rb").readline().split()[0]

    try:
        assert f"{path} stays with Redis" in old.take_over("--yes")
        assert [write_to(path), write_to(old.data / "banyan.sock")] == [b"-READONLY", b"+OK"]
        assert f"must connect to {path} again" in old.take_over("--back", "--yes")
        assert [write_to(path), write_to(old.data / "banyan.sock")] == [b"+OK", b"-READONLY"]
        assert old.redis.call("CONFIG", "GET", "replica-read-only")[1] == b"no"
    finally:
        old.end()


def test_the_way_back_is_open_if_an_included_file_sets_the_port(nodes: Nodes):
    included = nodes.folder / "included.conf"
    included.write_text("")
    old = Old(nodes, f"include {included}")
    text = f"port {old.redis.port}\nmaxmemory 50mb\n"
    included.write_text(text)
    try:
        old.take_over("--yes")
        old.take_over("--back", "--yes")
        old.redis.stop()
        old.redis.start()
        assert old.redis.info("memory")["maxmemory"] == "0" and included.read_text() == text
    finally:
        old.end()


# The first word of a module's context is the function that finds the others by name.
EMPTY_MODULE = """
int RedisModule_OnLoad(int (**context)(const char*, void*), void* words, int count) {
  void (*set_name)(void*, const char*, int, int);
  int (*add_command)(void*, const char*, void*, const char*, int, int, int);
  (*context)("RedisModule_SetModuleAttribs", &set_name);
  (*context)("RedisModule_CreateCommand", &add_command);
  set_name(context, "empty", 1, 1);
  return add_command(context, "empty.unused", RedisModule_OnLoad, "", 0, 0, 0);
}"""


def test_redis_can_restart_if_an_included_file_loads_a_module(nodes: Nodes):
    module, included = nodes.folder / "empty.so", nodes.folder / "included.conf"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-o", module, "-"], input=EMPTY_MODULE,
                   text=True, check=True)
    included.write_text(f"loadmodule {module}\n")
    old = Old(nodes, f"include {included}")
    try:
        old.redis.call("ACL", "SETUSER", "app", "+@all", "-empty.unused")
        assert "the rules of the user app" in old.take_over(status=1)
        old.redis.call("ACL", "DELUSER", "app")
        assert "could not be checked" not in old.take_over("--yes")
        old.take_over("--back", "--yes")
        old.redis.stop()
        assert len(old.redis.start().call("MODULE", "LIST")) == 1
    finally:
        old.end()


def test_a_redis_with_a_json_module_may_follow_until_it_loses_the_module(nodes: Nodes):
    module = nodes.folder / "rejson.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-o", module, "-"], text=True, check=True,
                   input=EMPTY_MODULE.replace('"empty"', '"ReJSON"'))
    old = Old(nodes, f"loadmodule {module}", "enable-module-command yes")
    try:
        said = old.take_over("--yes")
        assert "does not load" not in said and "replicas-have-modules json" in old.ours.read_text()
        old.take_over("--back")
        with Client(int(re.findall(r"its replica on port (\d+)", said)[0])) as redis:
            redis.call("MODULE", "UNLOAD", "ReJSON")
        assert "lacks the module json" in old.take_over("--back", "--yes", status=1)
    finally:
        old.end()


def test_a_redis_with_time_series_may_follow_until_it_loses_the_module(nodes: Nodes):
    module = nodes.folder / "redistimeseries.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-o", module, "-"], text=True, check=True,
                   input=EMPTY_MODULE.replace('"empty"', '"timeseries"'))
    old = Old(nodes, f"loadmodule {module}", "enable-module-command yes")
    try:
        said = old.take_over("--yes")
        assert "does not load" not in said
        assert old.redis.call("CONFIG", "GET", "replicas-have-modules")[1] == b"timeseries"
        with Client(int(re.findall(r"its replica on port (\d+)", said)[0])) as redis:
            redis.call("MODULE", "UNLOAD", "timeseries")
        assert "lacks the module timeseries" in old.take_over("--back", "--yes", status=1)
    finally:
        old.end()


def test_there_is_no_way_back_with_documents_to_a_redis_without_the_module(nodes: Nodes):
    old = Old(nodes)
    try:
        old.take_over("--yes")
        old.redis.call("JSON.SET", "k", "$", "[1]")
        wait_until(lambda: "refused_replica0" in old.redis.info("replication"), "Redis is refused")
        assert "data it cannot hold" in old.take_over("--back", "--yes", status=1)
        assert old.redis.call("JSON.GET", "k") == b"[1]"
    finally:
        old.end()


def test_redis_can_restart_if_an_included_file_defines_a_user(nodes: Nodes):
    included = nodes.folder / "included.conf"
    included.write_text("user shared on >secret ~* +@all\n")
    old = Old(nodes, f"include {included}", "user own on >secret ~* +@all")
    try:
        old.take_over("--yes")
        assert "includes: shared." in old.take_over("--back", "--yes")
        old.redis.stop()
        old.redis.start()
        assert old.redis.call("ACL", "USERS") == [b"default", b"own", b"shared"]
    finally:
        old.end()
