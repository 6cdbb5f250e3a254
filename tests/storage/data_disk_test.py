"""data-disk-size: a server holds more data than fit into its memory, and clients cannot tell."""
import random
import socket

from lib.aof import increments, wait_rewritten
from lib.cluster import ClusterClient, make_cluster, my_id
from lib.data_disk import (MB, SETTINGS, VALUE_BYTES, check, figure, fill, in_pipelines, push_out,
                           start, status, value)
from lib.nodes import Nodes
from lib.resp import encode
from lib.wait import wait_until

KEYS = range(15_000)  # 60 MB


def test_values_beyond_the_memory_are_kept_saved_and_loaded(nodes: Nodes):
    server = start(nodes, threads=2)
    fill(server, KEYS)
    assert figure(server, "values") > 11_000 and status(server) == "ok"
    assert int(server.info("memory")["used_memory_peak"]) < 20 * MB
    check(server, KEYS)
    assert figure(server, "blocking_reads") < 10

    assert server.call("SAVE") == "OK"
    server.restart()
    assert int(server.info("memory")["used_memory"]) < 17 * MB
    fill(server, range(15_000, 17_000))
    check(server, range(17_000))
    assert not list(server.folder.glob("temp*"))


def test_an_append_only_file_beyond_the_memory_is_loaded_and_rewritten(nodes: Nodes):
    server = start(nodes, appendonly="yes", auto_aof_rewrite_percentage=0)
    fill(server, KEYS)
    server.restart()
    assert int(server.info("memory")["used_memory_peak"]) < 24 * MB
    server.call("BGREWRITEAOF")
    fill(server, KEYS[::3], 1)
    wait_until(lambda: server.info("persistence")["aof_rewrites"] == "1" and
               server.info("persistence")["aof_rewrite_in_progress"] == "0", "the rewrite ends", 60)
    server.restart()
    check(server, KEYS[::3], 1)
    check(server, KEYS[1::3])


def test_a_snapshot_has_the_values_of_its_beginning(nodes: Nodes):
    server = start(nodes, rdb_key_save_delay=100)
    fill(server, KEYS)
    server.call("BGSAVE")
    fill(server, KEYS[::2], 1)
    server.call("DEL", *KEYS[1::4])
    server.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    wait_until(lambda: server.info("persistence")["rdb_bgsave_in_progress"] == "0", "it ends", 60)
    server.kill()
    server.start()
    check(server, KEYS)


def test_each_type_comes_back_with_its_encoding(nodes: Nodes):
    server = start(nodes)
    long, members = "x" * 100, [f"member {number}" for number in range(600)]
    client = server.client()
    client.pipeline([
        ("SET", "text", long, "EX", 1000), ("APPEND", "appended", 1), ("APPEND", "appended", 2),
        ("RPUSH", "list", *members[:9]), ("RPUSH", "quicklist", *members * 9),
        ("SADD", "intset", 5, 3), ("SADD", "set", "a"), ("SADD", "set", 5, 3),
        ("SADD", "shrunk set", long, 1), ("SREM", "shrunk set", long),
        ("HSET", "hash", "b", 1, "a", 2), ("HSET", "big hash", *members),
        ("HSET", "shrunk hash", "f", long), ("HSET", "shrunk hash", "f", 1),
        ("ZADD", "zset", 1.5, "a"), ("ZADD", "skiplist", 1, long, 2, "b"),
        ("ZREM", "skiplist", long),
        ("JSON.SET", "document", "$", '{"a":[1,2.5,"x"],"b":null}')])
    keys = sorted(client.call("KEYS", "*"))

    def describe():
        return (client.pipeline([(*words, key) for key in keys for words in (
            ("OBJECT", "ENCODING"), ("TYPE",), ("PEXPIRETIME",), ("DEBUG", "DIGEST-VALUE"))]),
            client.call("SMEMBERS", "set"), client.call("HKEYS", "hash"),
            client.call("DEBUG", "DIGEST"))

    before = describe()
    cursor, first_fields = client.call("HSCAN", "big hash", 0, "COUNT", 50)
    client.call("CONFIG", "SET", "hash-max-listpack-entries", 1, "set-max-intset-entries", 1)
    push_out(server)
    assert figure(server, "values") == len(keys)
    assert describe() == before
    while cursor != b"0":
        cursor, fields = client.call("HSCAN", "big hash", cursor, "COUNT", 50)
        first_fields += fields
    assert set(first_fields) == {member.encode() for member in members}


def test_some_commands_need_no_disk(nodes: Nodes):
    server = start(nodes)
    fill(server, range(10))
    push_out(server)
    assert server.client().pipeline([
        ("EXISTS", 0), ("TYPE", 0), ("EXPIRE", 0, 100), ("TTL", 0), ("PERSIST", 0), ("WATCH", 0),
        ("SET", 1, "x", "NX"), ("SET", 2, "x", "KEEPTTL"), ("MSET", 3, "x"), ("DEL", 4),
        ("UNLINK", 5), ("TOUCH", 5, 6)
    ]) == [1, "string", 1, 100, 1, "OK", None, "OK", "OK", 1, 1, 1]
    assert (figure(server, "read_bytes"), figure(server, "values")) == (0, 6)


def test_a_pipeline_a_transaction_and_a_script_wait_once(nodes: Nodes):
    server = start(nodes, threads=4)
    fill(server, range(40))
    script = "return redis.call('APPEND', KEYS[1], redis.call('GET', KEYS[2]))"
    transaction = [("MULTI",), ("STRLEN", 32), ("SELECT", 1), ("STRLEN", 34), ("SELECT", 0)]
    server.call("MOVE", 34, 1)
    for commands, last_reply in (
            ([("GET", key) for key in range(20)], value(19)),
            ([("MGET", *range(20, 30))], [value(key) for key in range(20, 30)]),
            ([("EVAL", script, 2, 30, 31)], 2 * VALUE_BYTES),
            ([("SET", 35, "x", "IFEQ", value(35))], "OK"),
            ([*transaction, ("EXEC",)], [VALUE_BYTES, "OK", VALUE_BYTES, "OK"]),
            ([*transaction, ("CONFIG", "SET", "hz", 10), ("EXEC",)],
             [VALUE_BYTES, "OK", VALUE_BYTES, "OK", "OK"])):
        push_out(server)
        waits = figure(server, "waits")
        assert server.client().pipeline(commands)[-1] == last_reply
        assert (figure(server, "waits"), figure(server, "blocking_reads")) == (waits + 1, 0)

    push_out(server)
    assert server.call("EVAL", "return redis.call('GET', '39')", 0) == value(39)
    assert figure(server, "blocking_reads") == 1


def test_sort_waits_for_the_keys_of_its_patterns_without_blocking(nodes: Nodes):
    server = start(nodes)
    fill(server, range(300))
    server.call("RPUSH", "numbers", *range(300))
    push_out(server)
    assert server.call("SORT", "numbers", "BY", "*", "ALPHA", "GET", "*") == sorted(
        value(key) for key in range(300))
    assert (figure(server, "waits"), figure(server, "blocking_reads")) == (2, 0)


def test_the_commands_of_a_client_that_has_finished_sending_still_run(nodes: Nodes):
    server = start(nodes)
    fill(server, range(200))
    push_out(server)
    with socket.create_connection(("127.0.0.1", server.port)) as sender:
        sender.sendall(b"".join(encode("APPEND", key, "x") for key in range(200)))
        sender.shutdown(socket.SHUT_WR)
        wait_until(lambda: server.call("STRLEN", 199) == VALUE_BYTES + 1, "the last one has run")


def test_moving_a_value_is_no_change_of_its_key(nodes: Nodes):
    server = start(nodes, notify_keyspace_events="KEA")
    fill(server, ["key"])
    watcher, listener = server.client(), server.client()
    watcher.call("WATCH", "key")
    listener.call("PSUBSCRIBE", "*")
    changes = server.info("persistence")["rdb_changes_since_last_save"]
    push_out(server)
    for _ in range(2):
        check(server, ["key"])
    assert (figure(server, "values"), figure(server, "promotions")) == (0, 1)
    assert watcher.pipeline([("MULTI",), ("PING",), ("EXEC",)])[-1] == ["PONG"]
    assert listener.call("PING") == [b"pong", b""]
    assert server.info("persistence")["rdb_changes_since_last_save"] == changes


def test_values_in_use_stay_in_memory_through_a_scan(nodes: Nodes):
    server = start(nodes)
    fill(server, KEYS)
    hot = range(500)

    def misses_of_hot_keys():
        before = figure(server, "misses")
        check(server, hot)
        return figure(server, "misses") - before

    wait_until(lambda: misses_of_hot_keys() == 0, "the hot values are in memory", 30)
    misses, written = figure(server, "misses"), figure(server, "written_bytes")
    for _ in range(2):
        check(server, KEYS[500:])
    assert figure(server, "misses") > misses + 20_000
    assert figure(server, "written_bytes") < written + 2 * MB
    assert misses_of_hot_keys() < len(hot) / 4


def test_overwritten_values_give_their_room_back(nodes: Nodes):
    server = start(nodes, data_disk_size="64mb", maxmemory="8mb")
    draw, versions = random.Random(1), dict.fromkeys(range(9000), 0)
    fill(server, versions)
    for version in range(1, 13):
        keys = draw.sample(range(9000), 3000)
        fill(server, keys, version)
        versions.update(dict.fromkeys(keys, version))
        assert figure(server, "file_bytes") <= 64 * MB
    assert 0 < figure(server, "compacted_bytes") < figure(server, "written_bytes") / 2
    for version in range(13):
        check(server, [key for key in versions if versions[key] == version], version)
    server.call("FLUSHALL")
    wait_until(lambda: figure(server, "file_bytes") < MB, "the files are closed")
    assert figure(server, "value_bytes") == 0


def test_the_files_shrink_to_a_share_that_is_lowered(nodes: Nodes):
    server = start(nodes, data_disk_size="300mb")
    fill(server, range(24_000))
    server.call("DEL", *range(0, 24_000, 2))
    assert figure(server, "file_bytes") > 64 * MB
    server.call("CONFIG", "SET", "data-disk-size", "64mb")
    wait_until(lambda: figure(server, "file_bytes") < 60 * MB, "the files are compacted", 30)
    fill(server, range(1, 8000, 2), 1)
    check(server, range(1, 8000, 2), 1)
    check(server, range(8001, 24_000, 2))


def test_a_value_that_fills_all_buffers_is_written_at_once(nodes: Nodes):
    """If each waited for the buffers to be closed as idle, this would take three minutes."""
    server = start(nodes)
    with server.client(timeout_s=30) as client:
        for key in range(100):
            assert client.call("SET", key, value(key) * 250) == "OK"
        assert all(client.call("GET", key) == value(key) * 250 for key in range(100))


def test_the_policy_applies_only_when_the_disk_is_full_too(nodes: Nodes):
    server = start(nodes, data_disk_size="64mb", maxmemory="8mb")
    client = server.client(timeout_s=60)
    replies = in_pipelines(client, [("SET", key, value(key)) for key in range(16_000)])
    stored = [key for key, reply in enumerate(replies) if reply == "OK"]
    assert stored[:13_500] == list(range(13_500)) and str(replies[-1]).startswith("OOM")
    assert status(server) == "full"
    check(server, stored)

    server.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
    fill(server, range(20_000, 35_000))
    assert server.call("DBSIZE") > 13_000
    wait_until(lambda: int(server.info("memory")["used_memory"]) < 8 * MB,
               "compaction has freed the 2 MB into which it reads")

    server.call("CONFIG", "SET", "maxmemory-policy", "noeviction", "data-disk-size", "128mb")
    fill(server, range(40_000, 45_000))


def test_the_policy_applies_when_the_keys_fill_the_memory(nodes: Nodes):
    server = start(nodes, maxmemory="8mb")
    client = server.client(timeout_s=60)
    replies = in_pipelines(client, [("SET", key, "x" * 200) for key in range(40_000)])
    assert replies[15_000] == "OK" and str(replies[-1]).startswith("OOM")
    assert status(server) == "few-values"
    server.call("FLUSHALL", "SYNC")
    wait_until(lambda: status(server) == "ok", "the server has noticed")
    fill(server, range(5000))


def test_values_stay_readable_when_the_setting_is_turned_off(nodes: Nodes):
    server = start(nodes, data_disk_size=0, maxmemory=0)
    assert server.info("disk") == {}
    fill(server, range(5000))
    assert "at least" in server.error_of("CONFIG", "SET", "data-disk-size", "1mb")
    server.call("CONFIG", "SET", "data-disk-size", "1gb", "maxmemory", "8mb",
                "maxmemory-policy", "allkeys-lru")
    wait_until(lambda: int(server.info("memory")["used_memory"]) < 8 * MB, "the values have moved")
    server.call("CONFIG", "SET", "data-disk-size", 0, "maxmemory", 0)
    wait_until(lambda: check(server, range(5000)) or figure(server, "file_bytes") == 0,
               "all values are back, and the files are closed", 60)


def test_an_active_site_refuses_the_setting(nodes: Nodes):
    site = nodes.banyan(active_site="a")
    assert "active site" in site.error_of("CONFIG", "SET", "data-disk-size", "1gb")


def test_an_index_gets_its_values_back_and_keeps_them(nodes: Nodes):
    server = start(nodes, threads=2)
    client = server.client()
    client.pipeline([("HSET", f"{kind}:{number}", "text", "word " * 100)
                     for kind in ("doc", "other") for number in range(300)])
    push_out(server)
    client.call("FT.CREATE", "index", "PREFIX", 1, "doc:", "SCHEMA", "text", "TEXT")

    def found():
        return client.call("FT.SEARCH", "index", "word", "LIMIT", 0, 0)[0]

    wait_until(lambda: found() == 300, "the index is complete")
    client.call("RENAME", "other:0", "doc:new")
    push_out(server)
    assert (found(), figure(server, "values")) == (301, 299)

    fill(server, KEYS[:8000])
    server.call("SAVE")
    server.restart()
    client = server.client()
    wait_until(lambda: client.pipeline([("FT.SEARCH", "index", "word", "LIMIT", 0, 0)]) == [[301]],
               "the index is complete again")
    assert figure(server, "blocking_reads") == 0


def test_an_index_that_cannot_fit_evicts_no_key(nodes: Nodes):
    server = start(nodes, maxmemory_policy="allkeys-lru")
    in_pipelines(server.client(timeout_s=60),
                 [("HSET", key, "tag", key % 50, "large", value(key)) for key in range(20_000)])
    server.call("FT.CREATE", "i", "SCHEMA", "tag", "TAG")
    wait_until(lambda: "does not fit" in server.log(), "the build fails", 30)
    fill(server, range(20_000, 21_000))
    assert server.call("DBSIZE") == 21_000


def test_an_index_that_cannot_fit_does_not_keep_its_values_in_a_load(nodes: Nodes):
    server, replica = (start(nodes, memory_budget="56mb") for _ in range(2))
    in_pipelines(server.client(timeout_s=60),
                 [("HSET", f"d:{key}", "t", "word", "more", value(key)) for key in range(20_000)])
    server.call("FT.CREATE", "index", "PREFIX", 1, "d:", "SCHEMA", "t", "TEXT")
    wait_until(lambda: server.info("search")["search_indexes_failed"] == "1", "it fails", 60)
    replica.follow(server)
    assert server.call("SAVE") == "OK"
    server.restart()
    for node in server, replica:
        wait_until(lambda: node.info("search")["search_indexes_failed"] == "1", "it fails", 60)
        assert int(node.info("memory")["used_memory_peak"]) < 45 * MB
        assert node.call("HGET", "d:7", "more") == value(7)


def test_a_replica_copies_and_changes_cold_values_without_blocking(nodes: Nodes):
    primary, replica = start(nodes, threads=2), start(nodes, threads=2)
    fill(primary, KEYS)
    replica.follow(primary, 60)
    client = primary.client(timeout_s=60)
    in_pipelines(client, [("APPEND", key, "x") for key in KEYS[::2]])
    in_pipelines(client, [command for key in KEYS[1:2000:2] for command in (
        ("MULTI",), ("SETRANGE", key, 0, "y"), ("APPEND", key + 2, "z"), ("EXEC",))])
    nodes.wait_in_step(primary, replica)
    assert figure(replica, "blocking_reads") < 100
    assert int(replica.info("memory")["used_memory_peak"]) < 24 * MB
    assert replica.call("DEBUG", "DIGEST") == primary.call("DEBUG", "DIGEST")


def test_a_replica_keeps_in_memory_what_its_primary_reads(nodes: Nodes):
    primary, replica = start(nodes), start(nodes)
    replica.follow(primary)
    fill(primary, KEYS)
    nodes.wait_in_step(primary, replica)
    hot = range(1000)

    def is_warm():
        check(primary, hot)
        with replica.client() as client:
            client.call("CLIENT", "NO-TOUCH", "ON")
            misses = figure(replica, "misses")
            in_pipelines(client, [("STRLEN", key) for key in hot])
        return figure(replica, "misses") < misses + 50

    wait_until(is_warm, "the replica has the hot values in memory", 40)


def test_cold_values_move_to_another_shard(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0, **SETTINGS, cluster_node_timeout=None)
    keys = [f"{{b}}{number}" for number in range(10_000)]
    fill(source, keys)
    slot = source.call("CLUSTER", "KEYSLOT", "b")
    source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", my_id(target))
    wait_until(lambda: target.client().pipeline([("EXISTS", keys[0])]) == [1],
               "the target serves the slot", 60)
    check(target, keys)
    assert ClusterClient(source).call("GET", keys[0]) == value(keys[0])
    wait_until(lambda: figure(source, "values") == 0, "the source has dropped its stubs", 30)


def test_migrate_takes_cold_values(nodes: Nodes):
    source, target = start(nodes), start(nodes)
    fill(source, range(100))
    push_out(source)
    keys = range(100)
    assert source.call("MIGRATE", "127.0.0.1", target.port, "", 0, 5000, "KEYS", *keys) == "OK"
    check(target, range(100))
    assert (source.call("DBSIZE"), figure(source, "blocking_reads")) == (0, 0)


def test_search_reads_the_slot_map_of_a_server_with_values_on_disk(nodes: Nodes):
    server = start(nodes)
    server.call("HSET", "banyan:slots", "version", 3, "map", value("map"))
    server.call("HSET", "other", "field", value("other"))
    push_out(server)
    assert figure(server, "values") == 1
    assert "not supported on a shard" in server.error_of(
        "FT.CREATE", "brief", "TEMPORARY", 60, "PREFIX", 1, "doc:", "SCHEMA", "title", "TEXT")


def test_a_write_of_redis_is_replayed_on_a_document_on_disk(nodes: Nodes):
    server = start(nodes, appendonly="yes")
    keys = range(100)  # 20 MB
    for key in keys:
        server.call("JSON.SET", key, "$", '{"count":1,"text":"%s"}' % ("x" * 200_000))
    server.call("BGREWRITEAOF")
    wait_rewritten(server)
    server.stop()
    with increments(server)[-1].open("ab") as file:
        file.writelines(encode("JSON.NUMINCRBY", key, "$.count", 2) for key in keys)
    server.start()
    assert {server.call("JSON.GET", key, "$.count") for key in keys} == {b"[3]"}
