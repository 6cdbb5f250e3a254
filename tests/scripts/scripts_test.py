"""Scripts and functions on whole servers: long ones, replicas, files, several workers."""
import hashlib
import threading

from lib.cluster import make_cluster
from lib.digest import digest
from lib.nodes import Node, Nodes
from lib.resp import Client, ReplyError, encode
from lib.wait import wait_until

READ = ("GET", "held")
# If a script has locked the partition of READ's key, which is a matter of chance, READ may wait
# for the end of the script instead of getting BUSY (docs/scripts.md, "Limits").
WITHOUT_LOCK = ("PING",)
FOR_EVER = "while true do end"
SEARCH = "return string.find(('a'):rep(99), ('a?'):rep(99) .. ('a'):rep(99))"  # takes as long
LIBRARY = """#!lua name=counters
redis.register_function('bump', function(keys, args)
  return redis.call('INCRBY', keys[1], args[1])
end)"""


def begin(node: Node, script: str, *keys: str) -> Client:
    """Starts a script, and returns when the server says that it is busy."""
    client = node.client()
    client.send("EVAL", script, len(keys), *keys)
    probe = WITHOUT_LOCK if keys else READ
    wait_until(lambda: is_busy(node, probe), "the script keeps the server busy")
    return client


def is_busy(node: Node, probe: tuple[str, ...] = READ) -> bool:
    """As a new client finds it: some workers may have nothing to do with the script."""
    clients = [node.client() for _ in range(4)]
    try:
        return any(error_of(client, *probe).startswith("BUSY") for client in clients)
    finally:
        for client in clients:
            client.close()


def error_of(client: Client, *words) -> str:
    try:
        client.call(*words)
    except ReplyError as error:
        return str(error)
    return ""


def check_ends(nodes: Nodes, threads: int) -> None:
    node = nodes.banyan(threads=threads, busy_reply_threshold=50)
    # One that may use any key, and is alone on the node.
    for without_end in (FOR_EVER, SEARCH):
        client = begin(node, "local k = 'h' .. 'eld' redis.call('GET', k) " + without_end)
        assert node.client().call("SCRIPT", "KILL") == "OK"
        assert "Script killed by user" in error_of(client, "PING")
        assert client.answer() == "PONG"

    client = begin(node, "redis.call('SET', 'he' .. 'ld', 1) " + FOR_EVER)
    other = node.client()
    assert error_of(other, "SCRIPT", "KILL").startswith("UNKILLABLE")
    assert error_of(other, "FUNCTION", "KILL").startswith("UNKILLABLE")
    assert error_of(other, "SHUTDOWN").startswith("BUSY")
    other.send("SHUTDOWN", "NOSAVE")
    assert node.process.wait(20) == 0


def test_a_script_without_end_can_be_ended(nodes: Nodes):
    check_ends(nodes, 1)


def test_a_script_without_end_can_be_ended_beside_other_workers(nodes: Nodes):
    check_ends(nodes, 4)


def test_a_backup_may_report_during_a_long_script(nodes: Nodes):
    for threads in (1, 4):
        node = nodes.banyan(threads=threads, busy_reply_threshold=50)
        client = begin(node, "local k = 'h' .. 'eld' redis.call('GET', k) " + FOR_EVER)
        for _ in range(threads):
            assert node.call("REPLCONF", "BACKUP", 60, 3600, 1) == "OK"
        assert node.call("SCRIPT", "KILL") == "OK"
        assert "Script killed by user" in error_of(client, "PING")


def test_watches_and_subscriptions_outlast_a_long_script(nodes: Nodes):
    for threads in (1, 4):
        node = nodes.banyan(threads=threads, busy_reply_threshold=50)
        watcher, listener, resetting, leaving, monitor = (node.client() for _ in range(5))
        watcher.pipeline([("WATCH", "held"), ("MULTI",), ("SET", "k", 1)])
        for each in (listener, resetting, leaving):
            each.pipeline([("HELLO", 3), ("WATCH", "held")])
            each.send("SUBSCRIBE", "news")
            each.read_push()
        monitor.call("MONITOR")
        client = begin(node, "redis.call('GET', 'h' .. 'eld') "
                             "redis.call('PUBLISH', 'news', 'early') " + FOR_EVER)
        watcher.send("EXEC")
        resetting.send("RESET")
        leaving.close()
        assert listener.call("AUTH", "default", "any") == "OK"
        assert node.call("SCRIPT", "KILL") == "OK"
        assert "Script killed by user" in error_of(client, "PING")
        assert watcher.answer() == ["OK"] and resetting.answer() == "RESET"
        assert listener.read_push() == [b"message", b"news", b"early"]
        wait_until(lambda: node.call("PUBSUB", "NUMSUB", "news")[1] == 1, "one subscriber is left")
        assert node.info("clients")["watching_clients"] == "1"


def test_a_script_that_has_published_can_be_ended_while_others_wait_to_publish(nodes: Nodes):
    node = nodes.banyan(threads=4, busy_reply_threshold=50)
    node.client().call("SUBSCRIBE", "news")
    publishers = [node.client() for _ in range(16)]
    client = node.client()
    client.send("EVAL", "redis.call('PUBLISH', 'news', KEYS[1]) " + FOR_EVER, 1, "key")
    wait_until(lambda: node.error_of("FUNCTION", "STATS").startswith("BUSY"), "it is busy")
    for publisher in publishers:
        publisher.send("PUBLISH", "news", "late")
    wait_until(lambda: sum(each.has_data() for each in publishers) >= 13, "all workers answer")
    assert node.call("SCRIPT", "KILL") == "OK"
    assert "Script killed by user" in error_of(client, "PING")


def test_the_command_after_the_end_of_a_long_script_runs(nodes: Nodes):
    """The workers that answered BUSY may not have noticed the end when the command arrives."""
    node = nodes.banyan(threads=4, busy_reply_threshold=1)
    runner, others = node.client(), [node.client() for _ in range(4)]
    for turn in range(400):
        other = others[turn % len(others)]
        runner.send("EVAL", "local k = 'h' .. 'eld' redis.call('GET', k) " + FOR_EVER, 0)
        wait_until(lambda: error_of(other, "SCRIPT", "KILL") == "", "the script can be ended")
        assert "Script killed by user" in error_of(runner, "PING")
        assert other.call("CONFIG", "SET", "busy-reply-threshold", 1) == "OK"
        assert runner.answer() == "PONG"


def test_a_script_may_outlast_a_full_sync_of_its_replica(nodes: Nodes):
    """CVE-2026-23631: the script went on with data that the sync had replaced."""
    for threads in (1, 4):
        primary, replica = nodes.banyan(), nodes.banyan(threads=threads, busy_reply_threshold=50)
        primary.call("SET", "key", "old")
        replica.follow(primary)
        nodes.wait_in_step(primary, replica)
        client = begin(replica, "while redis.call('GET', KEYS[1]) == 'old' do end return 'new'",
                       "key")
        primary.kill()
        primary.restart()  # with another history
        primary.call("SET", "key", "new")
        assert is_busy(replica, WITHOUT_LOCK)
        assert replica.client().call("SCRIPT", "KILL") == "OK"
        assert "Script killed by user" in error_of(client, "PING")
        wait_until(lambda: replica.call("GET", "key") == b"new", "the replica has the new data", 30)


def test_workers_draw_different_random_numbers(nodes: Nodes):
    node = nodes.banyan(threads=4)
    clients = [node.client() for _ in range(4)]
    assert len({client.call("EVAL", "return math.random(1e9)", 0) for client in clients}) == 4


def test_memory_of_a_running_script_evicts_no_keys(nodes: Nodes):
    node = nodes.banyan(threads=4, maxmemory="30mb", maxmemory_policy="allkeys-lru",
                        busy_reply_threshold=50)
    node.call("MSET", *(word for number in range(1000) for word in (f"key{number}", "v")))
    clients = [node.client() for _ in range(4)]
    hog = ("local t = {} for i = 1, 50 do t[i] = ('x'):rep(1e6) .. i end "
           "local begun = os.clock() while os.clock() - begun < 0.3 do end")
    for client in clients[:2]:  # the main worker, which evicts every 100 ms, has at most one
        client.call("EVAL", hog, 0)
    assert node.call("DBSIZE") == 1000


def test_the_replies_that_a_script_has_read_do_not_outlive_it(nodes: Nodes):
    node = nodes.banyan(threads=4)
    node.call("RPUSH", "long", *(f"{number:01000}" for number in range(8000)))
    clients = [node.client() for _ in range(4)]
    before = int(node.info("memory")["used_memory"])
    for client in clients:
        assert client.call("EVAL", "return #redis.call('LRANGE', KEYS[1], 0, -1)", 1,
                           "long") == 8000
    wait_until(lambda: int(node.info("memory")["used_memory"]) < before + 4_000_000,
               "the memory is free again")


def test_a_script_that_is_in_use_outlives_newer_ones(nodes: Nodes):
    node = nodes.banyan()
    texts = ["return 'by text'", "return 'by digest'", "return 'unused'"]
    names = [hashlib.sha1(text.encode()).hexdigest() for text in texts]
    client = node.client()
    client.pipeline([("EVAL", text, 0) for text in texts])
    client.pipeline([("EVAL", f"return {number}", 0) for number in range(400)])
    client.pipeline([("EVAL", texts[0], 0), ("EVALSHA", names[1], 0)])
    client.pipeline([("EVAL", f"return {number}", 0) for number in range(400, 800)])
    wait_until(lambda: node.info("memory")["number_of_cached_scripts"] == "500", "old ones go")
    assert client.call("SCRIPT", "EXISTS", *names) == [1, 1, 0]
    assert error_of(client, "EVALSHA", names[2], 0).startswith("NOSCRIPT")


def test_all_workers_share_the_variables_of_a_library(nodes: Nodes):
    node = nodes.banyan(threads=4)
    node.call("FUNCTION", "LOAD", "#!lua name=tickets\nlocal n = 0 redis.register_function("
              "'take', function() n = n + 1 return tonumber(redis.call('ECHO', n)) end)")
    clients = [node.client() for _ in range(8)]
    for client in clients * 50:
        client.send("FCALL", "take", 0)
    assert sorted(client.answer() for client in clients * 50) == list(range(1, 401))


def test_a_function_can_be_ended_on_any_worker(nodes: Nodes):
    node = nodes.banyan(threads=4, busy_reply_threshold=50)
    node.call("FUNCTION", "LOAD",
              f"#!lua name=loops\nredis.register_function('spin', function() {FOR_EVER} end)")
    for client in [node.client() for _ in range(4)]:
        client.send("FCALL", "spin", 0)
        wait_until(lambda: is_busy(node), "the function keeps the server busy")
        assert node.client().call("FUNCTION", "KILL") == "OK"
        assert "Script killed by user" in error_of(client, "PING")


def test_a_stored_library_that_does_not_compile_is_kept_but_disabled(nodes: Nodes):
    """The previous version accepted `goto`. The library passes through a file of commands, a full
    sync and a snapshot."""
    old = LIBRARY.replace("  return", "goto done ::done:: return")
    node = nodes.banyan(appendonly="yes")
    assert "Error compiling function" in node.error_of("FUNCTION", "LOAD", old)
    node.stop()
    (increment,) = (node.folder / "appendonlydir").glob("*.incr.aof")
    increment.write_bytes(encode("FUNCTION", "LOAD", old) + encode("SET", "n", 5))
    node.start()
    replica = nodes.banyan()
    replica.follow(node)
    replica.call("REPLICAOF", "NO", "ONE")
    replica.call("SAVE")
    replica.restart()
    for each in (node, replica):
        wait_until(lambda: "Library 'counters' is disabled" in each.log(), "the log warns")
        assert "Library 'counters' is disabled" in each.error_of("FCALL", "bump", 1, "n", 1)
        assert each.call("FUNCTION", "LIST", "WITHCODE")[0][-1] == old.encode()
        each.call("FUNCTION", "LOAD", "REPLACE", LIBRARY)
        assert each.call("FCALL", "bump", 1, "n", 1) == 6


def test_a_library_keeps_its_variables_when_another_one_comes(nodes: Nodes):
    client = nodes.banyan().client()
    counter = "local n = 0 redis.register_function('{0}', function() n = n + 1 return n end)"
    client.call("FUNCTION", "LOAD", "#!lua name=first\n" + counter.format("a"))
    assert client.call("FCALL", "a", 0) == 1
    client.call("FUNCTION", "LOAD", "#!lua name=second\n" + counter.format("b"))
    assert client.call("FCALL", "a", 0) == 2
    client.call("FUNCTION", "LOAD", "REPLACE", "#!lua name=first\n" + counter.format("a"))
    assert client.call("FCALL", "a", 0) == 1


def test_workers_run_scripts_with_different_keys_at_once(nodes: Nodes):
    """Each script adds to its own counter, reads it back, and must never see another's change."""
    node = nodes.banyan(threads=4)
    script = ("local key = KEYS[1] local before = redis.call('GET', key) or 0 "
              "local after = redis.call('INCRBY', key, ARGV[1]) "
              "return after - before - ARGV[1]")
    wrong: list[int] = []

    def run(number: int) -> None:
        with node.client() as client:
            for round_ in range(300):
                difference = client.call("EVAL", script, 1, f"k{round_ % 5}", number)
                if difference != 0:
                    wrong.append(difference)

    threads = [threading.Thread(target=run, args=(number,)) for number in range(1, 9)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert not wrong
    assert sum(int(node.call("GET", f"k{n}")) for n in range(5)) == 300 * sum(range(1, 9))


def test_replicas_and_files_get_the_effects_as_one_block(nodes: Nodes):
    primary = nodes.banyan(appendonly="yes")
    replica, redis = nodes.banyan(), nodes.redis()
    replica.follow(primary)
    redis.follow(primary)
    primary.call("FUNCTION", "LOAD", LIBRARY)
    for number in range(50):
        primary.call("EVAL", "for i = 1, 5 do redis.call('SET', KEYS[1] .. i, math.random()) "
                     "redis.call('EXPIRE', KEYS[1] .. i, 1000) end "
                     "redis.call('SADD', 'all', KEYS[1]) redis.call('SPOP', 'all')",
                     1, f"k{number}")
        primary.call("FCALL", "bump", 1, "n", number)
    try:
        primary.call("EVAL", "redis.call('SET', 'half', 1) error('in the middle')", 0)
    except ReplyError as error:
        assert "in the middle" in str(error)
    nodes.wait_in_step(primary, replica, redis)
    assert digest(primary.client()) == digest(replica.client()) == digest(redis.client())
    for node in (replica, redis):
        assert LIBRARY.encode() in str(node.call("FUNCTION", "LIST", "WITHCODE")).replace(
            "\\n", "\n").encode()
    before = digest(primary.client())
    primary.kill()
    primary.restart()
    assert digest(primary.client()) == before
    assert primary.call("FCALL", "bump", 1, "n", 1) == sum(range(50)) + 1


def test_functions_are_in_snapshots_and_full_syncs(nodes: Nodes):
    primary = nodes.redis()
    primary.call("FUNCTION", "LOAD", LIBRARY)
    replica = nodes.banyan()
    replica.follow(primary)
    wait_until(lambda: len(replica.call("FUNCTION", "LIST")) == 1, "the replica has the library")
    replica.call("REPLICAOF", "NO", "ONE")
    assert replica.call("FCALL", "bump", 1, "n", 3) == 3
    replica.call("SAVE")
    replica.restart()
    assert replica.call("FCALL", "bump", 1, "n", 3) == 6
    last = nodes.redis()
    last.follow(replica)
    last.call("REPLICAOF", "NO", "ONE")
    assert last.call("FCALL", "bump", 1, "n", 3) == 9


def test_functions_are_in_a_rewritten_file_of_commands(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", aof_use_rdb_preamble="no")
    node.call("FUNCTION", "LOAD", LIBRARY)
    node.call("BGREWRITEAOF")
    folder = node.folder / "appendonlydir"
    wait_until(lambda: node.info("persistence")["aof_rewrite_in_progress"] == "0"
               and list(folder.glob("*.2.base.*")), "the new base is there")
    node.restart()
    assert node.call("FCALL", "bump", 1, "n", 2) == 2


def test_old_scripts_of_eval_are_forgotten(nodes: Nodes):
    node = nodes.banyan()
    kept = node.call("SCRIPT", "LOAD", "return 'kept'")
    for number in range(1200):
        node.call("EVAL", f"return {number}", 0)
    wait_until(lambda: int(node.info("memory")["number_of_cached_scripts"]) <= 501, "they are few")
    assert node.call("EVALSHA", kept, 0) == b"kept"
    assert node.call("EVAL", "return 7", 0) == 7


def test_a_replica_in_a_cluster_redirects_scripts_that_may_write(nodes: Nodes):
    (primary,), (replica,) = make_cluster(nodes, 1, 1)
    primary.call("FUNCTION", "LOAD", LIBRARY)
    nodes.wait_in_step(primary, replica)
    with replica.client() as client:
        client.call("READONLY")
        assert client.call("EVAL", "#!lua flags=no-writes\nreturn 1", 1, "key") == 1
        assert error_of(client, "EVAL", "#!lua\nreturn 1", 1, "key").startswith("MOVED")
        assert error_of(client, "FCALL", "bump", 1, "key", 1).startswith("MOVED")
