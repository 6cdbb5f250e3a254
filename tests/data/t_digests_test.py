"""T-digests give the same answers on replicas, after restarts and through the proxy."""
import random

from lib.aof import SETTINGS, wait_rewritten
from lib.cluster import make_cluster
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy
from lib.wait import wait_until

KEYS = ("{t}a", "{t}b", "{t}all")
QUERIES = [("TDIGEST.QUANTILE", 0.001, 0.3, 0.5, 0.99), ("TDIGEST.CDF", 0.1, 1, 3),
           ("TDIGEST.RANK", 0.5), ("TDIGEST.BYREVRANK", 40), ("TDIGEST.TRIMMED_MEAN", 0.1, 0.9),
           ("TDIGEST.INFO",), ("DUMP",)]


def answers(node: Node) -> list:
    return [node.call(name, key, *rest) for key in KEYS for name, *rest in QUERIES]


def create(node: Node) -> None:
    for key, compression in zip(KEYS, (10, 100, 30)):
        node.call("TDIGEST.CREATE", key, "COMPRESSION", compression)


def write_and_query(node: Node, draw: random.Random, rounds: int) -> None:
    for _ in range(rounds):
        key = draw.choice(KEYS)
        node.call("TDIGEST.ADD", key, *(draw.expovariate(1) for _ in range(draw.randint(1, 40))))
        node.call("TDIGEST.QUANTILE", key, 0.5)
        if draw.random() < 0.05:
            node.call("TDIGEST.MERGE", KEYS[2], 2, *KEYS[:2])


def test_a_late_replica_and_a_restarted_server_answer_identically(nodes: Nodes):
    draw = random.Random(1)
    for preamble in ("yes", "no"):
        primary = nodes.banyan(threads=2, aof_use_rdb_preamble=preamble, **SETTINGS)
        replica = nodes.banyan()
        create(primary)
        write_and_query(primary, draw, 100)
        replica.call("REPLICAOF", *primary.address.split(":"))
        primary.call("BGREWRITEAOF")
        write_and_query(primary, draw, 100)
        replica.wait_link_up()
        wait_rewritten(primary)
        write_and_query(primary, draw, 100)
        nodes.wait_in_step(primary, replica)
        expected = answers(primary)
        assert answers(replica) == expected
        assert answers(primary.restart()) == expected


def test_the_proxy_finds_the_shard_of_a_merge(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0)
    proxy, model = start_proxy(nodes, f"redis+cluster://{primaries[0].address}"), nodes.banyan()
    for node in (proxy, model):
        create(node)
        write_and_query(node, random.Random(2), 100)
    assert answers(proxy) == answers(model)
    assert proxy.error_of("TDIGEST.MERGE", KEYS[2], 1, "elsewhere").startswith("CROSSSLOT")


def test_a_merge_needs_permission_to_read_its_sources(nodes: Nodes):
    node = nodes.banyan()
    create(node)
    node.call("ACL", "SETUSER", "default", "resetkeys", "~{t}all", "%R~{t}a", "-@all", "+@tdigest")
    assert node.call("TDIGEST.MERGE", "{t}all", 1, "{t}a", "OVERRIDE") == "OK"
    assert node.error_of("TDIGEST.MERGE", "{t}all", 2, "{t}a", "{t}b").startswith("NOPERM")
    assert node.error_of("TDIGEST.MERGE", "{t}a", 1, "{t}all").startswith("NOPERM")
    assert node.error_of("DEL", "{t}all").startswith("NOPERM")


def first_reply_to(primary: Node, *capabilities: str) -> str:
    """Returns the beginning of the answer to a replica that announces these capabilities."""
    with primary.client() as link:
        link.call("REPLCONF", "listening-port", 1)
        link.call("REPLCONF", *(word for name in ("psync2", *capabilities)
                                for word in ("capa", name)))
        link.send("PSYNC", "?", -1)
        return link.read_line()[1:].decode().split()[0]


def test_a_replica_needs_the_capability_or_the_setting(nodes: Nodes):
    for creation in (("TDIGEST.CREATE", "key"), ("BF.ADD", "key", "item")):
        primary = nodes.banyan(repl_diskless_sync="no")
        primary.call(*creation)
        for modules, expected in (("none", "NOMASTERLINK"), ("timeseries", "NOMASTERLINK"),
                                  ("bf", "FULLRESYNC")):
            primary.call("CONFIG", "SET", "replicas-have-modules", modules)
            assert first_reply_to(primary) == expected, (creation, modules)
        wait_until(lambda: primary.info("replication")["connected_slaves"] == "0", "all have left")


def test_the_setting_does_not_cover_top_k_lists(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync="no", replicas_have_modules="bf")
    primary.call("TOPK.RESERVE", "key", 3)
    assert first_reply_to(primary) == "NOMASTERLINK"
    wait_until(lambda: "has top-k lists" in primary.log(), "the log says why")
    assert first_reply_to(primary, "history", "filters", "banyan-indexes-2") == "FULLRESYNC"
