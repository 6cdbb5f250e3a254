"""repl-compression: the snapshot and the stream are compressed with zstd."""
import json
import os
import random

from lib import peers
from lib.fake import fake_replica
from lib.load import Writer, fill_types
from lib.memory import MEGABYTE, figure, run_all
from lib.nodes import Node, Nodes

FAST = {"save": "", "repl_diskless_sync_delay": 0, "enable_debug_command": "yes"}


def assert_same(nodes: Nodes, primary: Node, replica: Node) -> None:
    nodes.wait_in_step(primary, replica, within_s=60)
    assert replica.call("DEBUG", "DIGEST") == primary.call("DEBUG", "DIGEST")


def write_documents(node: Node, first: int) -> None:
    draw = random.Random(first)
    run_all(node, [("SET", f"order:{number}", json.dumps({
        "id": number, "customer": draw.randrange(10**6), "status": draw.choice(["open", "paid"]),
        "items": [{"article": draw.randrange(5000), "quantity": draw.randint(1, 9),
                   "price": draw.randrange(10**4) / 100} for _ in range(3)]}))
        for number in range(first, first + 10_000)], at_once=1)


def test_compression_halves_the_snapshot_and_the_stream_of_json_texts(nodes: Nodes):
    primary = nodes.banyan(**FAST)
    plain, packed = nodes.banyan(**FAST), nodes.banyan(repl_compression="yes", **FAST)
    write_documents(primary, 0)
    before = [0, 0]
    for step in (lambda: [each.follow(primary) for each in (plain, packed)],
                 lambda: write_documents(primary, 10_000)):
        step()
        nodes.wait_in_step(primary, plain, packed)
        received = [figure(each, "total_net_repl_input_bytes") for each in (plain, packed)]
        assert 0 < 2 * (received[1] - before[1]) < received[0] - before[0], (received, before)
        before = received
    assert_same(nodes, primary, packed)


def test_a_compressed_link_resumes_after_cuts_and_changes_of_the_setting(nodes: Nodes):
    primary, replica = nodes.banyan(repl_backlog_size="64mb", **FAST), nodes.banyan(**FAST)
    fill_types(primary)
    primary.call("SET", "zeros", bytes(20 * MEGABYTE))
    cutter = nodes.cutter(primary)
    replica.call("CONFIG", "SET", "repl-compression", "yes")
    replica.follow(cutter)
    with Writer(primary):
        for wanted in ("no", "yes"):
            replica.call("CONFIG", "SET", "repl-compression", wanted)
            cutter.cut_after(MEGABYTE // 3)
            run_all(primary, [("SET", key, os.urandom(MEGABYTE // 10)) for key in range(20)])
            replica.wait_link_up()
    assert_same(nodes, primary, replica)
    assert figure(primary, "sync_full") == 1 < figure(primary, "sync_partial_ok")


@peers.with_each()
def check_another_product_ignores_the_request_for_compression(nodes: Nodes, peer: str):
    primary, replica = peers.start(nodes, peer), nodes.banyan(repl_compression="yes")
    primary.call("SET", "k", "v")
    replica.follow(primary)
    assert replica.call("GET", "k") == b"v"
    assert "does not accept REPLCONF banyan-compression" in replica.log()


def test_the_word_with_which_valkey_asks_for_its_own_format_is_ignored(nodes: Nodes):
    primary = nodes.banyan(**FAST)
    with fake_replica(primary.port, ("REPLCONF", "capa", "lz4", "capa", "zstd")) as link:
        assert link.read_line().strip().startswith(b"+FULLRESYNC")
