"""`banyan takeover`: our server in the place of a running Redis, and the way back."""
import os
import re
import shutil
import signal
from pathlib import Path

from programs.doctor_test import banyan
from lib.digest import content
from lib.load import Writer, fill, fill_types
from lib.nodes import Node, Nodes, Skip, redis_path
from lib.wait import wait_until


class Old:
    """A Redis that runs with a file as people write it, and what is taken over from it."""

    def __init__(self, nodes: Nodes, *lines: str):
        if not redis_path():
            raise Skip("redis-server is not installed")
        self.nodes, self.folder = nodes, nodes.folder / "redis"
        self.folder.mkdir()
        self.redis = Node(redis_path(), self.folder, {})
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
    old.file.write_text(old.file.read_text() + "loadmodule /none.so\n")
    assert "loadmodule" in old.take_over("--yes", status=1)
    assert "Which Redis?" in banyan("takeover", "--yes", status=2)
    assert not old.ours.exists() and not old.data.exists()
    shutil.rmtree(old.data, ignore_errors=True)
