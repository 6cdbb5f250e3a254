"""What befalls the append-only file, and what must hold then: a prefix of whole commands that has
everything promised, or a refusal that says where and why."""
import os
import random
import select
import time

from lib.aof import (SETTINGS, Disk, fill_disk, folder, free_disk, increments, wait_rewritten,
                     wait_write_status)
from lib.load import Writer
from lib.nodes import Node, Nodes
from lib.resp import encode
from lib.wait import wait_until

IS_SOAK = bool(os.environ.get("BANYAN_SOAK"))
KILLS = 200 if IS_SOAK else 8
POWER_CUTS = 30 if IS_SOAK else 2


def test_a_node_killed_again_and_again_while_it_rewrites_loses_nothing(nodes: Nodes):
    rng = random.Random(13)
    node = nodes.banyan(threads=3, auto_aof_rewrite_min_size="2kb", auto_aof_rewrite_percentage=20,
                        **SETTINGS)
    checked = 0
    with Writer(node) as writer:
        for kill in range(KILLS):
            begun = len(writer.acknowledged)
            wait_until(lambda: len(writer.acknowledged) > begun + rng.randrange(400), "it writes")
            node.kill()
            node.start("--appendfsync", rng.choice(["always", "everysec"]))
            known = list(writer.acknowledged)
            assert writer.missing(node, known[checked:]) == [], f"after kill {kill + 1}"
            checked = max(0, len(known) - 100)
    assert writer.missing(node, writer.acknowledged) == []
    wait_rewritten(node)
    # The last writes may start one more rewrite.
    wait_until(lambda: len(list(folder(node).iterdir())) == 3,
               "nothing is left of what was interrupted")


test_a_node_killed_again_and_again_while_it_rewrites_loses_nothing.limit_s = 600 if IS_SOAK else 60


def lost_by_power_cuts(nodes: Nodes, policy: str, age_s: float) -> int:
    """How many writes are gone that were acknowledged at least so long before."""
    rng, lost = random.Random(policy), 0
    for cut in range(POWER_CUTS):
        with Disk(nodes.folder / f"cut{cut}") as disk:
            node = nodes.banyan(appendfsync=policy, auto_aof_rewrite_min_size="20kb",
                                auto_aof_rewrite_percentage=20, dir=str(disk.path), **SETTINGS)
            times = []
            with Writer(node) as writer:
                end = time.monotonic() + rng.uniform(0.3, 3)
                while time.monotonic() < end:
                    times.append((time.monotonic(), len(writer.acknowledged)))
                    time.sleep(0.01)
                known = len(writer.acknowledged)
                cut_at = time.monotonic()
                disk.cut_power()
                node.kill()
            if age_s > 0:
                known = max((count for at, count in times if at < cut_at - age_s), default=0)
            disk.restore()
            node.start()
            lost += len(writer.missing(node, writer.acknowledged[:known]))
            node.kill()
    return lost


def test_a_power_cut_loses_no_acknowledged_write_with_always(nodes: Nodes):
    assert lost_by_power_cuts(nodes, "always", 0) == 0


def test_a_power_cut_loses_little_more_than_a_second_with_everysec(nodes: Nodes):
    assert lost_by_power_cuts(nodes, "everysec", 1.5) == 0


for test in (test_a_power_cut_loses_no_acknowledged_write_with_always,
             test_a_power_cut_loses_little_more_than_a_second_with_everysec):
    test.limit_s = 600 if IS_SOAK else 60


def test_a_file_cut_anywhere_holds_whole_transactions_only(nodes: Nodes):
    node = nodes.banyan(**SETTINGS)
    client = node.client()
    for number in range(5):
        client.pipeline([("MULTI",), ("SET", "a", number), ("LPUSH", "list", number),
                         ("SET", "b", number), ("EXEC",)])
    node.kill()
    last = increments(node)[-1]
    whole = last.read_bytes()
    cuts = range(len(whole)) if IS_SOAK else random.Random(1).sample(range(len(whole)), 12)
    for cut in cuts:
        last.write_bytes(whole[:cut])
        node.start()
        a, b, length = node.call("GET", "a"), node.call("GET", "b"), node.call("LLEN", "list")
        assert a == b and length == (0 if a is None else int(a) + 1), (cut, a, b, length)
        node.kill()


test_a_file_cut_anywhere_holds_whole_transactions_only.limit_s = 600 if IS_SOAK else 60


def test_nothing_tells_of_a_write_before_it_is_in_the_file(nodes: Nodes):
    """Neither the reply, nor messages, nor clients that are served, nor readers, on any worker."""
    node = nodes.banyan(threads=4, appendfsync="always", **SETTINGS)
    writer, subscriber, served, reader = (node.client() for _ in range(4))
    subscriber.call("SUBSCRIBE", "news")
    served.send("BLPOP", "list", 0)
    reader.call("GET", "seen")
    writer.call("DEBUG", "AOF-FLUSH-SLEEP", 300_000)
    for word in (["MULTI"], ["SET", "seen", "marker"], ["RPUSH", "list", "element"],
                 ["PUBLISH", "news", "message"]):
        writer.call(*word)
    writer.send("EXEC")
    waiting = [each.socket for each in (writer, subscriber, served)]
    while not select.select(waiting, [], [], 0)[0]:
        reader.send("GET", "seen")
        if reader.answer() is not None:
            break
    assert b"marker" in increments(node)[-1].read_bytes()
    assert subscriber.read().plain()[2] == b"message"
    assert served.answer() == [b"list", b"element"]


def test_a_disk_that_fills_up_and_gets_room_again_and_again(nodes: Nodes):
    node = nodes.banyan(threads=2, **SETTINGS)
    for round in range(100 if IS_SOAK else 8):
        fill_disk(node)
        client = node.client()
        client.send("SET", f"late{round}", "x" * 1000)  # more than the base file has
        wait_write_status(node, "err")
        free_disk(node)
        assert client.answer() == "OK"
        wait_write_status(node, "ok")
        assert node.call("SET", f"then{round}", 1) == "OK"
    node.kill()
    node.start()
    assert node.call("DBSIZE") == 2 * (round + 1)


def holds(node: Node, text: str) -> bool:
    return any(text.encode() in path.read_bytes() for path in folder(node).iterdir())


def test_the_file_stays_on_whatever_is_administered(nodes: Nodes):
    node = nodes.banyan(threads=2, **SETTINGS)
    for number, words in enumerate([
            ["DEBUG", "RELOAD"], ["DEBUG", "LOADAOF"], ["BGSAVE"], ["BGREWRITEAOF"], ["FLUSHALL"],
            ["SWAPDB", 0, 1], ["CONFIG", "SET", "appendfsync", "always"],
            ["CONFIG", "SET", "appendonly", "no"], ["CONFIG", "SET", "appendonly", "yes"],
            ["DEBUG", "CHANGE-REPL-ID"], ["REPLICAOF", "127.0.0.1", 1],
            ["REPLICAOF", "NO", "ONE"]]):
        node.call(*words)
        enabled = node.info("persistence")["aof_enabled"] == "1"
        assert enabled == (node.call("CONFIG", "GET", "appendonly")[1] == b"yes"), words
        if not enabled or node.info("replication")["role"] == "slave":
            continue
        wait_rewritten(node)
        node.call("SET", "marker", f"marker-{number}")
        assert holds(node, f"marker-{number}"), words
    node.kill()
    node.start()
    assert node.call("GET", "marker") == f"marker-{number}".encode()


def test_a_replica_with_a_full_disk_reports_it_and_catches_up(nodes: Nodes):
    primary, replica = nodes.banyan(**SETTINGS), nodes.banyan(**SETTINGS)
    replica.follow(primary)
    wait_rewritten(replica)
    fill_disk(replica)
    primary.call("SET", "a", "x" * 1000)
    wait_write_status(replica, "err")
    nodes.wait_in_step(primary, replica)
    free_disk(replica)
    wait_write_status(replica, "ok")
    replica.kill()
    replica.start()
    assert replica.call("STRLEN", "a") == 1000


def test_a_rewrite_while_a_write_waits_for_the_disk_repeats_no_write(nodes: Nodes):
    node = nodes.banyan(**SETTINGS)
    for _ in range(10):
        node.call("SET", "filler", "x" * 5000)  # so that a new base is smaller than the increment
    files = sorted(folder(node).iterdir())
    fill_disk(node)
    waiting = node.client()
    waiting.send("RPUSH", "list", "first")
    wait_write_status(node, "err")
    node.call("BGREWRITEAOF")
    wait_until(lambda: "present increment cannot be completed" in node.log(), "the rewrite fails")
    wait_until(lambda: sorted(folder(node).iterdir()) == files, "it leaves no files")
    free_disk(node)
    assert waiting.answer() == 1
    wait_write_status(node, "ok")
    node.call("RPUSH", "list", "second")
    node.restart()
    assert node.call("LRANGE", "list", 0, -1) == [b"first", b"second"]


def test_a_client_that_sends_many_writes_at_once_gets_no_reply_too_early(nodes: Nodes):
    node = nodes.banyan(appendfsync="always", **SETTINGS)
    client = node.client()
    client.send_raw(b"".join(encode("SET", f"k{k}", k) for k in range(20_000)))
    replies = 0
    while replies < 10_000:
        client.answer()
        replies += 1
    node.kill()
    node.start()
    assert node.call("DBSIZE") >= replies
