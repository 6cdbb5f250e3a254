"""One heavy key of each type, and what the events of a server's life cost with it."""
import re
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from lib.cluster import cluster_info, make_cluster, my_id, slot_of, table
from lib.nodes import Node, Nodes
from lib.resp import ReplyError
from lib.wait import wait_until

KEY = "{b}heavy"  # in a slot of the first of two shards
MB = 1 << 20
TIMEOUT_MS = 9000  # a primary that has restarted waits for a third of this


@dataclass(frozen=True)
class Kind:
    """`add` is Lua that adds the element number `i` to `key`, with `text` of 60 bytes."""
    elements_per_mb: int
    add: str
    create: Callable[[int], tuple[object, ...]] | None = None  # gets the megabytes


def call(*words: str) -> str:
    return f"redis.call({', '.join([repr(words[0]), 'key', *words[1:]])})"


VECTOR = ("local v = {} for d = 1, 64 do v[d] = math.random() - 0.5 end "
          + call("VADD", "'FP32'", "struct.pack('<' .. ('f'):rep(64), unpack(v))", "i", "'NOQUANT'",
                 "'EF'", "12"))
# By the names that TYPE gives.
KINDS = {
    "string": Kind(16, call("APPEND", "text:rep(1092)")),
    "list": Kind(16_000, call("RPUSH", "text")),
    "set": Kind(14_000, call("SADD", "text")),
    "zset": Kind(9000, call("ZADD", "math.random()", "text")),
    "hash": Kind(13_000, call("HSET", "i", "text")),
    "stream": Kind(8000, call("XADD", "'*'", "'field'", "text .. text")),
    "MBbloom--": Kind(300, call("BF.ADD", "text"),
                      lambda mb: ("BF.RESERVE", KEY, 0.01, mb * 760_000)),
    "MBbloomCF": Kind(3000, call("CF.ADD", "text"), lambda mb: ("CF.RESERVE", KEY, mb * MB)),
    "CMSk-TYPE": Kind(300, call("CMS.INCRBY", "text", "1"),
                      lambda mb: ("CMS.INITBYDIM", KEY, mb * MB // 16, 4)),
    "TopK-TYPE": Kind(300, call("TOPK.ADD", "text"),
                      lambda mb: ("TOPK.RESERVE", KEY, 10, mb * MB // 32, 4, 0.9)),
    "ReJSON-RL": Kind(11_000,
                      call("JSON.ARRAPPEND", "'$.rows'", "cjson.encode({id = i, n = text})"),
                      lambda mb: ("JSON.SET", KEY, "$", '{"rows":[]}')),
    "vectorset": Kind(1700, VECTOR),
    "trietype0": Kind(13_000, call("FT.SUGADD", "text", "math.random()")),
    "array": Kind(14_000, call("ARINSERT", "text")),
    "TSDB-TYPE": Kind(130_000, call("TS.ADD", "i * 10", "math.random()")),
}


def type_names() -> set[str]:
    """Returns the names of the types whose values can be heavy. A t-digest has at most 2 MB."""
    source = Path(__file__).resolve().parents[2] / "src/data/values/type.h"
    pattern = r'(?:return \{|\.name = |describe_filter\()"([^"]+)"'
    return set(re.findall(pattern, source.read_text())) - {"TDIS-TYPE"}


def fill(node: Node, kind: Kind, megabytes: int) -> None:
    script = (f"local key = KEYS[1] math.randomseed(ARGV[1]) for i = ARGV[1], ARGV[2] do "
              f"local text = ('v%09d'):format(i) .. ('%010d'):format(math.random(1e9)):rep(5) "
              f"{kind.add} end")
    with node.client() as client:
        if kind.create:
            client.call(*kind.create(megabytes))
        step = max(kind.elements_per_mb // 8, 1)
        for first in range(0, megabytes * kind.elements_per_mb, step):
            client.call("EVAL", script, 1, KEY, first, first + step - 1)


def resident_bytes(node: Node) -> int:
    found = re.search(r"VmRSS:\s+(\d+) kB", Path(f"/proc/{node.pid}/status").read_text())
    assert found
    return int(found[1]) * 1024


def computed_s(node: Node) -> float:
    return int(Path(f"/proc/{node.pid}/task/{node.pid}/schedstat").read_text().split()[0]) / 1e9


@dataclass
class Cost:
    seconds: float
    wait_s: float  # the longest for a PING, as far as the main thread was computing meanwhile
    peak_bytes: int  # the highest resident memory of a node, less that of the idle server


class Life:
    """Two shards and a spare node. `add_data` fills slots of the first shard."""

    def __init__(self, nodes: Nodes, add_data: Callable[[Node], None], **settings: object):
        (self.source, self.target), _ = make_cluster(nodes, 2, 0, cluster_node_timeout=TIMEOUT_MS,
                                                     **settings)
        self.replica = nodes.banyan(cluster_enabled="yes", cluster_node_timeout=TIMEOUT_MS,
                                    **settings)
        for node in (self.source, self.target):
            self.replica.call("CLUSTER", "MEET", node.host, node.port)
        self.members = [self.source, self.target, self.replica]
        wait_until(lambda: all({my_id(each) for each in self.members} <= set(table(node))
                               for node in self.members), "the nodes meet", 30)
        self.idle_bytes = resident_bytes(self.source)
        add_data(self.source)
        self.source.call("MEMORY", "PURGE")
        self.rest_bytes = resident_bytes(self.source) - self.idle_bytes
        self.keys = self.source.call("DBSIZE")

    def cost(self, event: Callable[[], None], *watched: Node) -> Cost:
        waits, is_over = [0.0], threading.Event()

        def ping(node: Node) -> None:
            with node.client() as client:
                while not is_over.wait(0.002):
                    began, computed = time.monotonic(), computed_s(node)
                    try:
                        client.call("PING")
                    except ReplyError:  # LOADING
                        pass
                    waits.append(min(time.monotonic() - began, computed_s(node) - computed))

        threads = [threading.Thread(target=ping, args=(node,)) for node in watched]
        for node, thread in zip(watched, threads):
            Path(f"/proc/{node.pid}/clear_refs").write_text("5")
            thread.start()
        began = time.monotonic()
        try:
            event()
        finally:
            seconds = time.monotonic() - began
            is_over.set()
            for thread in threads:
                thread.join()
        peak = max(node.memory_peak_bytes() for node in watched or [self.source])
        return Cost(seconds, max(waits), peak - self.idle_bytes)

    def save(self) -> None:
        self.source.call("BGSAVE")
        wait_until(lambda: self.source.info("persistence")["rdb_bgsave_in_progress"] == "0",
                   "the save ends", 600)

    def restart(self) -> None:
        self.source.kill()
        self.source.start()
        wait_until(lambda: self.source.call("DBSIZE") == self.keys, "it has loaded", 600)

    def synchronise(self) -> None:
        self.replica.call("CLUSTER", "REPLICATE", my_id(self.source))
        wait_until(lambda: self.replica.info("replication").get("master_link_status") == "up",
                   "the replica has its copy", 600)

    def move(self) -> None:
        self.source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 1, 8191,
                         "NODE", my_id(self.target))
        wait_until(lambda: self.move_state() in (b"success", b"failed"), "the move ends", 600)
        assert self.move_state() == b"success", self.source.call("CLUSTER", "GETSLOTMIGRATIONS")

    def move_state(self) -> bytes:
        fields = self.source.call("CLUSTER", "GETSLOTMIGRATIONS")[0]
        state: bytes = fields[fields.index(b"state") + 1]
        return state

    def delete(self) -> None:
        self.target.call("FLUSHALL", "ASYNC") if self.keys > 1 else self.target.call("UNLINK", KEY)
        wait_until(lambda: self.target.info("memory")["lazyfree_pending_objects"] == "0",
                   "the memory is free", 600)

    def events(self) -> Iterator[tuple[str, Cost]]:
        assert 0 < slot_of(KEY) < 8192
        yield "save", self.cost(self.save, self.source)
        yield "restart", self.cost(self.restart)
        wait_until(lambda: all(cluster_info(node)["cluster_state"] == "ok"
                               for node in self.members), "all serve again", 60)
        yield "full synchronisation", self.cost(self.synchronise, self.source, self.replica)
        yield "slot move", self.cost(self.move, *self.members)
        yield "deletion", self.cost(self.delete, self.target)
