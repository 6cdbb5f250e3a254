"""A server refuses writes only while something really takes its memory, and says what that is."""
import os
import subprocess
from collections.abc import Iterable
from pathlib import Path

from lib.memory import MEGABYTE, WRITERS, Command, figure, run_all
from lib.nodes import Node, Nodes, Skip, server_path
from lib.resp import ReplyError
from lib.sites import Sites
from lib.wait import wait_until

PLAIN = {"save": "", "repl_diskless_sync_delay": 0, "enable_debug_command": "yes"}
BUDGET = 100 * MEGABYTE


def is_accepted(node: Node, commands: Iterable[Command]) -> bool:
    with node.client(timeout_s=60) as client:
        errors = [each for each in client.pipeline(list(commands)) if isinstance(each, ReplyError)]
    assert all(str(each).startswith("OOM") for each in errors), errors
    return not errors


def fill(node: Node, kind: str = "string", size: int = 700) -> None:
    for batch in range(2000):
        if not is_accepted(node, (WRITERS[kind](f"{batch}:{each}", size) for each in range(200))):
            return
    raise AssertionError("the server never refuses a write")


def holders_of(node: Node, limit: str) -> dict[str, int]:
    state = node.info("memory")
    assert state["memory_full_limit"] == limit
    items = (item.split("=") for item in state["memory_full_holders"].split(","))
    return {name: int(size) for name, size in items}


def diagnosis_of(node: Node) -> str:
    done = subprocess.run([server_path().with_name("banyan"), "doctor", str(node.port)], text=True,
                          capture_output=True, timeout=50)
    return done.stdout


def check_deletions_make_room(nodes: Nodes, kind: str, **settings) -> None:
    """The later values have another size, so they do not fit into the places of the deleted."""
    node = nodes.banyan(memory_budget=BUDGET, **PLAIN, **settings)
    fill(node, kind)
    run_all(node, [("DEL", key) for key in node.call("KEYS", "*[02468]")], at_once=1000)
    for batch in range(40):
        wait_until(lambda: is_accepted(node, (WRITERS["string"](f"new:{batch}:{each}", 3000)
                                              for each in range(100))), "it has room again", 60)
    assert node.memory_peak_bytes() <= BUDGET


def test_deletions_make_room_without_activedefrag(nodes: Nodes):
    check_deletions_make_room(nodes, "string", activedefrag="no")
    check_deletions_make_room(nodes, "hash", activedefrag="no", threads=2)


def test_deletions_make_room_if_maxmemory_is_above_the_budget(nodes: Nodes):
    check_deletions_make_room(nodes, "string", maxmemory="1gb", active_defrag_threshold_lower=1000)


def test_a_restart_within_a_small_budget_wastes_no_huge_pages(nodes: Nodes):
    def huge_kb(node: Node) -> int:
        rollup = Path(f"/proc/{node.pid}/smaps_rollup").read_text()
        return int(rollup.split("AnonHugePages:")[1].split()[0])

    node = nodes.banyan(threads=4, **PLAIN)
    node.call("DEBUG", "POPULATE", 20_000, "key", 2000)
    node.call("SAVE")
    if huge_kb(node.restart()) < 20_000:
        raise Skip("the kernel gives no huge pages")
    node.stop()
    node.start("--memory-budget", str(BUDGET))
    assert node.call("DBSIZE") == 20_000
    assert huge_kb(node) <= 8192  # the allocator takes a few before the program begins


def test_replicas_with_compression_take_no_room_from_the_data(nodes: Nodes):
    primary = nodes.banyan(**PLAIN)
    primary.call("DEBUG", "POPULATE", 2000, "key", 1000)
    primary.call("CONFIG", "SET", "maxmemory", figure(primary, "used_memory") + 2 * MEGABYTE)
    replicas = [nodes.banyan(repl_compression="yes", **PLAIN) for _ in range(3)]
    for replica in replicas:
        replica.follow(primary)
    assert is_accepted(primary, [("SET", "key", "value")])
    assert figure(primary, "mem_clients_slaves") > 3 * MEGABYTE
    for replica in replicas:
        replica.stop()
    wait_until(lambda: figure(primary, "mem_not_counted_for_evict") < 2 * MEGABYTE,
               "the compressors are freed")


def test_a_replica_that_is_promoted_while_it_frees_its_old_data_evicts_nothing(nodes: Nodes):
    primary = nodes.banyan(**PLAIN)
    replica = nodes.banyan(maxmemory_policy="allkeys-random", dropped_writes_max_size=0, **PLAIN)
    primary.call("DEBUG", "POPULATE", 1000, "new")
    replica.call("DEBUG", "POPULATE", 1_000_000, "old")
    with replica.client(timeout_s=60) as client:
        client.pipeline([("REPLICAOF", primary.host, primary.port),
                         ("CONFIG", "SET", "maxmemory", 10 * MEGABYTE)])
        while client.call("DBSIZE") != 1000:  # any pause would give it time to free them
            pass
        assert client.pipeline([("REPLICAOF", "NO", "ONE"), ("SET", "key", 1), ("DBSIZE",)]) == \
            ["OK", "OK", 1001]
    wait_until(lambda: figure(replica, "mem_lazyfree_pending") == 0, "the old data are freed", 60)


def test_the_journal_for_a_site_that_is_away_leaves_room_for_writes(nodes: Nodes):
    sites = Sites(nodes, memory_budget=BUDGET)
    here = sites.nodes[0]
    if figure(here, "dir_disk_size") == 0:
        raise Skip("the folder of the test is not on a disk")
    sites.cut()
    for _ in range(120):
        wait_until(lambda: is_accepted(here, (("SET", each, os.urandom(10_000))
                                              for each in range(100))), "it has room", 30)
    assert figure(here, "mem_active_site") < BUDGET * 2 // 3
    sites.mend()
    sites.wait_equal()


def test_a_replica_judges_a_snapshot_by_what_the_allocator_takes_for_it(nodes: Nodes):
    """These values take a quarter and a half more than their length."""
    for size, keys in ((4200, 17_500), (16_500, 3900)):
        primary = nodes.banyan(**PLAIN)
        replica = nodes.banyan(memory_budget=BUDGET, dropped_writes_max_size=0, **PLAIN)
        primary.call("DEBUG", "POPULATE", keys, "new", size)
        replica.call("DEBUG", "POPULATE", 2000, "old", 5000)
        replica.call("REPLICAOF", primary.host, primary.port)
        wait_until(lambda: "its data alone need more" in replica.log(), "it refuses", 60)
        assert replica.call("DBSIZE") == 2000 and replica.memory_peak_bytes() <= BUDGET
        replica.stop()


def test_a_replica_holds_what_fills_a_primary_with_the_same_budget(nodes: Nodes):
    primary, replica = (nodes.banyan(memory_budget=BUDGET, dropped_writes_max_size=0, **PLAIN)
                        for _ in range(2))
    fill(primary, size=4200)
    replica.call("DEBUG", "POPULATE", 2000, "old", 5000)
    replica.follow(primary, within_s=60)
    assert replica.call("DBSIZE") == primary.call("DBSIZE")
    assert replica.memory_peak_bytes() <= BUDGET


def test_a_server_at_its_budget_says_what_takes_the_memory(nodes: Nodes):
    node = nodes.banyan(**PLAIN)
    node.call("DEBUG", "POPULATE", 30_000, "key", 1000)
    assert "memory_full_holders" not in node.info("memory")
    node.call("CONFIG", "SET", "memory-budget", 35 * MEGABYTE)
    wait_until(lambda: node.info()["serves_writes"] == "0", "it is full")
    holders = holders_of(node, "memory-budget")
    assert next(iter(holders)) == "data" and 28 * MEGABYTE < holders["data"] < 40 * MEGABYTE
    assert abs(sum(holders.values()) - figure(node, "used_memory_rss")) < 3 * MEGABYTE, holders
    said = diagnosis_of(node)
    assert "With a memory-budget of 35.0 MiB, it uses" in said and "for keys and values" in said
    assert "raise memory-budget" in said, said


def test_a_server_at_maxmemory_names_the_client_or_the_index_that_fills_it(nodes: Nodes):
    node = nodes.banyan(maxmemory=10 * MEGABYTE, **PLAIN)
    with node.client() as client:
        client.pipeline([("MULTI",), *(("ECHO", bytes(10_000)) for _ in range(800))])
        fill(node)
        holders = holders_of(node, "maxmemory")  # although the writer's buffers are gone
        assert next(iter(holders)) == "clients"
        assert abs(sum(holders.values()) - 10 * MEGABYTE) < MEGABYTE, holders
        assert f"-p {node.port} CLIENT LIST" in diagnosis_of(node)
    wait_until(lambda: "memory_full_holders" not in node.info("memory"), "it has room", 60)
    node.call("FLUSHALL", "SYNC")
    node.call("FT.CREATE", "words", "SCHEMA", "text", "TEXT")
    run_all(node, (("HSET", number, "text", " ".join(os.urandom(4).hex() for _ in range(20)))
                   for number in range(2000)))
    node.call("CONFIG", "SET", "maxmemory", 2 * MEGABYTE)
    assert next(iter(holders_of(node, "maxmemory"))) == "indexes"
    assert "FT._LIST" in diagnosis_of(node)


for each in [test for name, test in list(globals().items()) if name.startswith("test_")]:
    each.limit_s = 180
