"""A Sentinel group and a cluster of Redis 8.8 or Valkey 9.1 move to Banyan node by node, and back,
under load. Each node keeps its port and its files."""
import itertools
import subprocess
import threading
from collections import Counter
from collections.abc import Callable

from chaos.data import DATA
from lib import peers
from lib.cluster import ClusterClient, join, my_id, slot_of, table, wait_ok
from lib.load import fill_current
from lib.nodes import Node, Nodes, server_path
from lib.resp import Client, ReplyError
from lib.wait import wait_until
from sentinel.sentinel_test import SWITCH, port_told_by, sentinel, wait_known

from interop.current_versions_test import FORMAT

TYPES = "lists counters strings hashes sets sorted-sets streams expiring-fields".split()
TYPES_OF_REDIS = ["idempotent-streams", "bounded-counters"]
MOVED_SLOTS = 100
# Two hash tags in each shard. Those of the first shard are in the slots that move.
TAGS = [next(str(n) for n in itertools.count() if first <= slot_of(str(n)) < first + 20)
        for first in (0, 50, 6000, 7000, 12000, 13000)]


class Load:
    """Writes marks to keys of every type, in a thread. `write(words, copies)` sends one command,
    and tells whether that many replicas have confirmed it."""

    def __init__(self, peer: str, write: Callable[[tuple, int], bool]):
        names = TYPES + TYPES_OF_REDIS * (peer == "redis")
        self.keys = {f"{name}:{{{tag}}}": DATA.rows[name] for name in names for tag in TAGS}
        self.write = write
        self.copies = 0  # a write counts once WAIT has confirmed that many
        self.acknowledged: list[tuple[str, str]] = []
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self) -> None:
        for number, key in enumerate(itertools.cycle(self.keys)):
            mark, pause_s = self.keys[key].mark(number), 0.002
            try:
                if self.write(self.keys[key].write(key, mark), self.copies):
                    self.acknowledged.append((key, mark))
            except (ReplyError, OSError):
                pause_s = 0.02
            if self.is_over.wait(pause_s):
                return

    def go_on(self) -> None:
        """Until each key has been written once more."""
        wanted = len(self.acknowledged) + len(self.keys)
        wait_until(lambda: len(self.acknowledged) > wanted, "writes are acknowledged", SWITCH)

    def assert_nothing_lost(self, call: Callable) -> None:
        self.is_over.set()
        self.thread.join()
        for key, data in self.keys.items():
            marks = Counter(mark for written, mark in self.acknowledged if written == key)
            assert marks and not marks - data.read(call, key, list(marks)), key


def state(node: Node) -> dict[str, str]:
    return node.info("replication")


def with_file(nodes: Nodes, peer: str, *lines: str) -> Node:
    node = peers.start(nodes, peer)
    node.stop()
    node.settings, node.config = {}, node.folder / "server.conf"
    node.config.write_text("\n".join(["repl-diskless-sync-delay 0", *lines, ""]))
    return node.start()


def replace(node: Node, peer: str, to_banyan: bool) -> None:
    """A replica starts as the other program, with the files that it has written."""
    node.call("CONFIG", "REWRITE")
    if not to_banyan:
        node.call("CONFIG", "SET", "rdb-format", FORMAT[peer])
    node.stop()
    node.program = str(server_path() if to_banyan else peers.server(peer))
    node.start()
    node.wait_link_up()


def candidates(watcher: Node) -> list[int]:
    """The ports of the replicas that this Sentinel would promote."""
    known = [dict(zip(flat[::2], flat[1::2])) for flat in watcher.call("SENTINEL", "REPLICAS", "g")]
    return [int(each[b"port"]) for each in known if each[b"slave-priority"] != b"0"]


class Group:
    def __init__(self, nodes: Nodes, peer: str):
        self.servers = [with_file(nodes, peer) for _ in range(3)]
        fill_current(self.servers[0], peer)
        for node in self.servers[1:]:
            node.follow(self.servers[0])
        self.sentinels = [sentinel(nodes, peers.server(peer), self.servers[0]) for _ in range(3)]
        self.client: Client | None = None
        self.wait_whole()

    def primary(self) -> Node:
        return {node.port: node for node in self.servers}[port_told_by(self.sentinels[0])]

    def write(self, words: tuple, copies: int) -> bool:
        try:
            self.client = self.client or self.primary().client(timeout_s=SWITCH)
            self.client.call(*words)
            return self.client.call("WAIT", copies, 500) >= copies
        except (ReplyError, OSError):
            self.client = None
            raise

    def wait_whole(self) -> None:
        def is_whole() -> bool:
            primary = self.primary()
            return len({port_told_by(node) for node in self.sentinels}) == 1 and all(
                (state(node).get("master_port"), state(node).get("master_link_status"))
                == (str(primary.port), "up") for node in self.servers if node is not primary)
        wait_until(is_whole, "all follow one primary", SWITCH)
        wait_known(self.sentinels, 2)

    def fail_over(self, load: Load, successor: Node) -> None:
        """The primary is killed. Only writes that both replicas have confirmed are promised."""
        old = self.primary()
        for node in self.servers:
            node.call("CONFIG", "SET", "replica-priority", 100 if node is successor else 0)
        wait_until(lambda: all(candidates(node) == [successor.port] for node in self.sentinels),
                   "the Sentinels know the priorities", SWITCH)
        load.copies = 2
        load.go_on()
        old.kill()
        wait_until(lambda: self.primary() is successor, "the Sentinels promote it", SWITCH)
        old.start("--replicaof", successor.host, str(successor.port))
        self.wait_whole()
        load.copies = 0
        load.go_on()


def move_group(group: Group, load: Load, peer: str, to_banyan: bool) -> None:
    old = group.primary()
    replicas = [node for node in group.servers if node is not old]
    for step, watcher in enumerate(group.sentinels):
        if step == 1:
            group.fail_over(load, replicas[0])  # among servers and Sentinels of both programs
        replace([*replicas, old][step], peer, to_banyan)
        watcher.stop()
        watcher.program = str(server_path() if to_banyan else peers.server(peer))
        watcher.start("--sentinel")
        watcher.call("SENTINEL", "DEBUG", "info-period", 500, "publish-period", 300)
        group.wait_whole()
        load.go_on()
    assert all(("banyan_version" in node.info("server")) == to_banyan
               for node in group.servers + group.sentinels)


@peers.with_each(limit_s=240)
def check_a_sentinel_group_moves_to_banyan_and_back(nodes: Nodes, peer: str):
    group = Group(nodes, peer)
    load = Load(peer, group.write)
    for to_banyan in (True, False):
        move_group(group, load, peer, to_banyan)
    load.assert_nothing_lost(group.primary().call)
    assert group.primary().call("FCALL", "answer", 0) == 42


def cli(peer: str, *words: object) -> str:
    done = subprocess.run([peers.program(peer, f"{peer}-cli"), "--cluster", *map(str, words),
                           "--cluster-yes"], text=True, stdin=subprocess.DEVNULL, timeout=100,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout[-2000:]
    return done.stdout


class Cluster:
    def __init__(self, nodes: Nodes, peer: str):
        self.peer = peer
        self.members = [with_file(nodes, peer, "cluster-enabled yes", "cluster-node-timeout 3000")
                        for _ in range(6)]
        join(self.members[:3], self.members[3:])
        self.client = ClusterClient(*self.members)

    def write(self, words: tuple, copies: int) -> bool:
        self.client.call(*words)
        return self.client.last.call("WAIT", copies, 500) >= copies

    def shard(self, number: int) -> list[Node]:
        """The primary and the replica."""
        return sorted(self.members[number::3], key=lambda node: state(node)["role"])

    def wait_whole(self) -> None:
        for number in range(3):
            wait_until(lambda: state(self.shard(number)[1]).get("master_link_status") == "up",
                       "each shard has a replica", SWITCH)
        wait_ok(self.members)

        def view(node: Node) -> list:
            return sorted((name, words[1].removeprefix("myself,"), words[2], words[7:])
                          for name, words in table(node).items())
        wait_until(lambda: all(view(node) == view(self.members[0]) and "fail" not in str(view(node))
                               for node in self.members), "all have one view", SWITCH)

    def switch(self, number: int, load: Load, is_crash: bool) -> None:
        old, new = self.shard(number)
        if is_crash:
            load.copies = 1
            load.go_on()
            old.kill()
            wait_until(lambda: state(new)["role"] == "master", "the replica takes over", SWITCH)
            old.start()
        else:
            new.call("CLUSTER", "FAILOVER")
            wait_until(lambda: state(new)["role"] == "master", "the replica takes over", SWITCH)
        self.wait_whole()
        load.copies = 0

    def reshard(self, source: int, target: int) -> None:
        ids = [my_id(self.shard(number)[0]) for number in (source, target)]
        cli(self.peer, "reshard", self.members[0].address, "--cluster-from", ids[0],
            "--cluster-to", ids[1], "--cluster-slots", MOVED_SLOTS)
        self.wait_whole()


@peers.with_each(limit_s=240)
def check_a_cluster_moves_to_banyan_and_back(nodes: Nodes, peer: str):
    cluster = Cluster(nodes, peer)
    load = Load(peer, cluster.write)
    for to_banyan in (True, False):
        for number in range(3):
            replace(cluster.shard(number)[1], peer, to_banyan)
            cluster.wait_whole()
        for number in range(3):
            if number < 2:  # first between primaries of one program, then between the two programs
                cluster.reshard(*((0, 1) if number == 0 else (1, 0)))
            cluster.switch(number, load, is_crash=number == 1)
            replace(cluster.shard(number)[1], peer, to_banyan)
            cluster.wait_whole()
            load.go_on()
        assert all(("banyan_version" in node.info("server")) == to_banyan
                   for node in cluster.members)
    load.assert_nothing_lost(ClusterClient(*cluster.members).call)
