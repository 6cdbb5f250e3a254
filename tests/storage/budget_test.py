"""memory-budget: data in transit go to disk, and the process stays within its budget."""
import contextlib
import os
import resource
import threading
from collections.abc import Iterator

from lib import cluster, heavy
from lib.fake import fake_replica
from lib.memory import MEGABYTE, WRITERS, figure, heap_bytes, run_all
from lib.nodes import Node, Nodes, Skip
from lib.resp import ReplyError
from lib.switches import start_sentinel
from lib.wait import wait_until

DATA_MB = 80
PLAIN = {"save": "", "repl_diskless_sync_delay": 0, "enable_debug_command": "yes",
         "client_output_buffer_limit": ["replica", "0", "0", "0"]}


def write(node: Node, size: int = 2000, kind: str = "string", tag: str = "") -> None:
    """Gives each key a new value."""
    for first in range(0, DATA_MB * MEGABYTE // size, 500):
        keys = [f"{tag}key:{number}"
                for number in range(first, min(first + 500, DATA_MB * MEGABYTE // size))]
        run_all(node, [command for key in keys for command in
                       [("DEL", key)] * (kind != "string") + [WRITERS[kind](key, size)]])


def confine(model: Node, *others: Node) -> int:
    """Sets a budget of a third more than `model` takes now, and returns it."""
    if figure(model, "dir_disk_size") == 0:
        raise Skip("the folder of the test is not on a disk")
    budget = heap_bytes(model) * 4 // 3
    for node in (model, *others):
        node.call("CONFIG", "SET", "memory-budget", budget)
    return budget


@contextlib.contextmanager
def staying_within(budget: int, *nodes: Node) -> Iterator[None]:
    peaks, done = [0] * len(nodes), threading.Event()

    def watch() -> None:
        while not done.wait(0.01):
            peaks[:] = [max(peak, heap_bytes(node)) for peak, node in zip(peaks, nodes)]
    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield
    finally:
        done.set()
        watcher.join()
    assert 0 < max(peaks) <= budget, peaks


def assert_same(nodes: Nodes, primary: Node, replica: Node) -> None:
    replica.wait_link_up(90)
    nodes.wait_in_step(primary, replica, within_s=90)
    assert replica.call("DEBUG", "DIGEST") == primary.call("DEBUG", "DIGEST")


def stall_sync(primary: Node, replica: Node) -> None:
    replica.call("CONFIG", "SET", "key-load-delay", 1_000_000)
    replica.call("REPLICAOF", primary.host, primary.port)
    wait_until(lambda: replica.info()["async_loading"] == "1", "the snapshot has begun")


def check_stalled_sync(nodes: Nodes, size: int, kind: str) -> None:
    primary, replica = nodes.banyan(threads=2, **PLAIN), nodes.banyan(**PLAIN)
    write(primary, size, kind)
    with staying_within(confine(primary), primary):
        stall_sync(primary, replica)
        write(primary, size, kind)
        assert figure(primary, "transit_disk_bytes") > DATA_MB * MEGABYTE
        replica.call("CONFIG", "SET", "key-load-delay", 0)
        nodes.wait_in_step(primary, replica, within_s=90)
    assert_same(nodes, primary, replica)
    assert figure(primary, "sync_full") == 1
    wait_until(lambda: figure(primary, "transit_disk_bytes") == 0, "the files are closed")
    assert not list(primary.folder.glob("temp-*"))


def test_a_stalled_replica_costs_its_primary_no_second_copy(nodes: Nodes):
    check_stalled_sync(nodes, 2000, "string")


def test_the_old_values_of_large_keys_go_to_disk_too(nodes: Nodes):
    check_stalled_sync(nodes, MEGABYTE, "set")


def test_a_stalled_replica_costs_a_small_primary_neither_keys_nor_writes(nodes: Nodes):
    primary, replica = nodes.banyan(maxmemory_policy="allkeys-lru", **PLAIN), nodes.banyan(**PLAIN)
    replica.follow(primary)
    write(primary, 10_000)
    confine(primary)
    limit = figure(primary, "used_memory") * 11 // 10
    primary.call("CONFIG", "SET", "maxmemory", limit,
                 "memory-budget", limit * 13 // 10 + 32 * MEGABYTE)
    replica.pause()
    for _ in range(2):
        write(primary, 10_000)
    replica.resume()
    assert_same(nodes, primary, replica)
    assert (figure(primary, "evicted_keys"), figure(primary, "sync_full")) == (0, 1)


def check_sync_ends(primary: Node, reason: str) -> None:
    with staying_within(confine(primary), primary), fake_replica(primary.port) as replica:
        replica.read_line()
        write(primary)
    assert figure(primary, "connected_slaves") == 0 and figure(primary, "transit_write_pauses") > 0
    assert any("must restart its synchronisation" in line and reason in line
               for line in primary.log().splitlines())


def test_a_stalled_sync_ends_with_the_reason_if_the_disk_is_full(nodes: Nodes):
    primary = nodes.banyan(**PLAIN)
    write(primary)
    resource.prlimit(primary.pid, resource.RLIMIT_FSIZE, (MEGABYTE, MEGABYTE))
    check_sync_ends(primary, "File too large")


def test_a_stalled_sync_ends_with_the_reason_if_the_disk_hangs(nodes: Nodes):
    primary = nodes.banyan(**PLAIN)
    write(primary)
    os.mkfifo(primary.folder / f"temp-spool-{primary.pid}-1")  # opening it never ends
    check_sync_ends(primary, "not even to the disk")


def strangers(nodes: Nodes, **settings) -> tuple[Node, Node, int]:
    """A primary, a server with other data, and the budget of both."""
    primary, replica = nodes.banyan(**PLAIN), nodes.banyan(**PLAIN | settings)
    write(primary)
    write(replica, tag="old:")
    replica.call("CONFIG", "SET", "dropped-writes-max-size", 0)
    return primary, replica, confine(primary, replica)


def begin_reload(primary: Node, replica: Node) -> None:
    replica.call("CONFIG", "SET", "key-load-delay", 1_000_000)
    replica.call("REPLICAOF", primary.host, primary.port)
    wait_until(lambda: replica.info("persistence")["loading"] == "1", "the old data are gone", 60)


def test_a_replica_without_room_for_two_copies_loads_from_disk(nodes: Nodes):
    primary, replica, budget = strangers(nodes)
    with staying_within(budget, replica):
        begin_reload(primary, replica)
        assert replica.error_of("GET", "old:key:1").startswith("LOADING")
        assert replica.error_of("REPLICAOF", "NO", "ONE").startswith("LOADING")
        primary.call("SET", "meanwhile", 1)
        replica.call("CONFIG", "SET", "key-load-delay", 0)
        replica.wait_link_up(60)
    assert_same(nodes, primary, replica)
    assert figure(primary, "sync_full") == 1


def test_a_replica_checks_a_large_value_without_keeping_it(nodes: Nodes):
    primary, replica = nodes.banyan(**PLAIN), nodes.banyan(**PLAIN, dropped_writes_max_size=0)
    for node in (primary, replica):
        heavy.fill(node, heavy.KINDS["hash"], DATA_MB)
    with staying_within(confine(primary, replica), replica):
        replica.follow(primary, 60)
    assert "stored on disk and checked" in replica.log()
    assert_same(nodes, primary, replica)


def test_a_replica_with_room_serves_its_old_data_meanwhile(nodes: Nodes):
    primary, replica, budget = strangers(nodes)
    replica.call("CONFIG", "SET", "memory-budget", 3 * budget)
    stall_sync(primary, replica)
    assert replica.call("EXISTS", "old:key:1") == 1
    replica.call("CONFIG", "SET", "key-load-delay", 0)
    assert_same(nodes, primary, replica)
    assert figure(replica, "transit_disk_written_bytes") == 0


def test_the_load_from_disk_outlasts_the_primary(nodes: Nodes):
    primary, replica, _ = strangers(nodes)
    digest = primary.call("DEBUG", "DIGEST")
    begin_reload(primary, replica)
    primary.kill()
    replica.call("CONFIG", "SET", "key-load-delay", 0)
    wait_until(lambda: replica.info("persistence")["loading"] == "0", "the load ends", 60)
    replica.call("REPLICAOF", "NO", "ONE")
    assert replica.call("DEBUG", "DIGEST") == digest


def test_a_snapshot_beyond_the_whole_budget_leaves_the_old_data(nodes: Nodes):
    primary, replica, _ = strangers(nodes)
    primary.call("CONFIG", "SET", "memory-budget", 0)
    write(primary, tag="more:")
    digest = replica.call("DEBUG", "DIGEST")
    replica.call("REPLICAOF", primary.host, primary.port)
    wait_until(lambda: "alone need more than the memory-budget" in replica.log(), "it refuses", 60)
    assert replica.call("DEBUG", "DIGEST") == digest


def test_sentinels_promote_a_replica_when_its_load_has_ended(nodes: Nodes):
    primary, replica, _ = strangers(nodes)
    digest = primary.call("DEBUG", "DIGEST")
    begin_reload(primary, replica)
    sentinel = start_sentinel(nodes, primary)
    sentinel.call("SENTINEL", "SET", "g", "quorum", 1, "down-after-milliseconds", 1000,
                  "failover-timeout", 180_000)
    wait_until(lambda: "+slave slave" in sentinel.log(), "the Sentinel knows the replica", 30)
    primary.kill()
    wait_until(lambda: "no-good-slave" in sentinel.log(), "it passes the replica over", 30)
    replica.call("CONFIG", "SET", "key-load-delay", 0)
    wait_until(lambda: replica.info()["role"] == "master", "it promotes the replica", 60)
    assert replica.call("DEBUG", "DIGEST") == digest


def test_a_replica_that_ends_during_that_load_still_has_its_files(nodes: Nodes):
    for end, settings in ((Node.kill, {"appendonly": "yes"}), (Node.stop, {"save": "3600 1"})):
        primary, replica, _ = strangers(nodes, auto_aof_rewrite_percentage=0, **settings)
        digest = replica.call("DEBUG", "DIGEST")
        replica.call("SAVE")
        begin_reload(primary, replica)
        end(replica)
        assert replica.start().call("DEBUG", "DIGEST") == digest


def test_a_broken_transfer_or_a_full_disk_leaves_the_old_data(nodes: Nodes):
    primary, replica, _ = strangers(nodes)
    digest, cutter = replica.call("DEBUG", "DIGEST"), nodes.cutter(primary)
    cutter.cut_after(DATA_MB * MEGABYTE // 2)
    replica.call("REPLICAOF", "127.0.0.1", cutter.port)
    wait_until(lambda: "broke during the transfer" in replica.log(), "the transfer breaks", 60)
    resource.prlimit(replica.pid, resource.RLIMIT_FSIZE, (MEGABYTE, MEGABYTE))
    wait_until(lambda: "within memory-budget, and" in replica.log(), "the disk refuses", 60)
    assert replica.call("DEBUG", "DIGEST") == digest


def test_a_slow_snapshot_and_a_slow_rewrite_stay_within_the_budget(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", auto_aof_rewrite_percentage=0, **PLAIN)
    write(node)
    with staying_within(confine(node), node):
        for command, field in (("BGSAVE", "rdb_bgsave"), ("BGREWRITEAOF", "aof_rewrite")):
            node.call("CONFIG", "SET", "rdb-key-save-delay", 10_000)
            node.call(command)
            write(node)
            node.call("CONFIG", "SET", "rdb-key-save-delay", 0)
            wait_until(lambda: node.info()[field + "_in_progress"] == "0", "it has ended", 60)
    digest = node.call("DEBUG", "DIGEST")
    assert node.info()["rdb_last_bgsave_status"] == node.info()["aof_last_bgrewrite_status"] == "ok"
    assert node.restart().call("DEBUG", "DIGEST") == digest


def move_slot(source: Node, target: Node, tags: str = "b") -> None:
    ranges = [cluster.slot_of(tag) for tag in tags for _ in range(2)]
    source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *ranges, "NODE", cluster.my_id(target))


def last_move(node: Node) -> dict[bytes, bytes]:
    words = node.call("CLUSTER", "GETSLOTMIGRATIONS")[0]
    return dict(zip(words[::2], words[1::2]))


def test_a_slot_move_under_overwrites_stays_within_the_budget(nodes: Nodes):
    (source, target), _ = cluster.make_cluster(nodes, 2, 0, cluster_node_timeout=60_000, **PLAIN)
    write(source, tag="{b}")
    # An overwrite saves its key at once. These keys are left, so the move outlasts the writer.
    run_all(source, [("SET", f"{{c}}{number}", 1) for number in range(20_000)])
    with staying_within(confine(source), source, target):
        source.call("CONFIG", "SET", "rdb-key-save-delay", 10_000)
        move_slot(source, target, "bc")
        write(source, tag="{b}")
        digest = source.call("DEBUG", "DIGEST")
        source.call("CONFIG", "SET", "rdb-key-save-delay", 0)
        wait_until(lambda: last_move(source)[b"state"] == b"success", "the slot has moved", 90)
    assert target.call("DEBUG", "DIGEST") == digest
    assert figure(source, "transit_disk_written_bytes") > DATA_MB * MEGABYTE // 2


def test_a_slot_move_stops_before_it_overfills_its_target(nodes: Nodes):
    (source, target), _ = cluster.make_cluster(nodes, 2, 0, cluster_node_timeout=60_000, **PLAIN)
    write(source, tag="{b}")
    keys = source.call("DBSIZE")
    for setting in ("maxmemory", "memory-budget"):
        target.call("CONFIG", "SET", "maxmemory", 0)
        target.call("CONFIG", "SET", setting, 50 * MEGABYTE)
        move_slot(source, target)
        wait_until(lambda: last_move(source)[b"state"] == b"failed", "the move has ended", 60)
        message = last_move(source)[b"message"].decode()
        assert f"no room for the slots within its {setting}" in message
        assert not isinstance(target.client().pipeline([("SET", "a", 1)])[0], ReplyError)
        wait_until(lambda: target.call("DBSIZE") == 1, "the target has removed its copies", 60)
    assert figure(target, "used_memory_peak") < 50 * MEGABYTE and source.call("DBSIZE") == keys


def test_writes_are_refused_at_the_end_of_the_budget_also_without_maxmemory(nodes: Nodes):
    budget = 100 * MEGABYTE
    node = nodes.banyan(memory_budget=budget, **PLAIN)
    with staying_within(budget, node), node.client() as client:
        for number in range(1000):
            replies = client.pipeline([WRITERS["string"](f"{number}:{each}", 2000)
                                       for each in range(100)])
            if isinstance(replies[-1], ReplyError):
                break
    assert str(replies[-1]).startswith("OOM") and figure(node, "used_memory") > budget // 2
    run_all(node, [("DEL", key) for key in node.call("KEYS", "*[02468]")], at_once=1000)
    with node.client() as client:
        wait_until(lambda: client.pipeline([("SET", "a", 1)]) == ["OK"], "it has room again", 60)


def test_a_full_cache_has_room_for_large_replies_and_scripts(nodes: Nodes):
    node = nodes.banyan(threads=1, maxmemory_auto="yes", memory_budget="200mb",
                        maxmemory_policy="volatile-lru", **PLAIN)
    run_all(node, [WRITERS["list"]("list", MEGABYTE)] * 18)
    run_all(node, (("SET", number, bytes(4000), "EX", 9999) for number in range(32_000)), 200)
    assert figure(node, "evicted_keys") > 0
    length = node.call("LLEN", "list")
    assert len(node.call("LRANGE", "list", 0, -1)) == length
    assert node.call("EVAL", "return #redis.call('LRANGE', KEYS[1], 0, -1)", 1, "list") == length


def test_three_quarters_of_the_budget_are_for_the_data(nodes: Nodes):
    node = nodes.banyan(maxmemory_auto="yes", memory_budget="4gb")
    if min(figure(node, "total_system_memory"), figure(node, "dir_disk_room") // 4) < 4 << 30:
        raise Skip("the machine is too small")
    assert 3 << 30 <= figure(node, "maxmemory") < 3.1 * 2**30
    node.call("CONFIG", "SET", "memory-budget", "1gb")
    assert figure(node, "memory_budget") == 1 << 30 and figure(node, "maxmemory") < 800 * MEGABYTE


for each in [test for name, test in list(globals().items()) if name.startswith("test_")]:
    each.limit_s = 180
