"""The disk with the cold values is slow, hangs, fills up or lies. No value is wrong or missing."""
from lib.cluster import make_cluster
from lib.data_disk import (MB, SETTINGS, check, control_disks, fault, figure, fill, in_pipelines,
                           push_out, start, status, value)
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.resp import encode
from lib.wait import wait_until


def leads(node: Node) -> bool:
    return node.info("replication")["role"] == "master"


def lose(server: Node, *keys) -> None:
    """The disk reports that it has written these keys, but has not."""
    push_out(server)
    fill(server, keys)
    fault(server, "lost-writes").touch()
    push_out(server)
    fault(server, "lost-writes").unlink()


def test_a_lost_value_is_an_error_until_its_key_is_replaced(nodes: Nodes):
    control_disks(nodes)
    server = start(nodes)
    fill(server, ["whole"])
    lose(server, "lost", "lost too")
    client = server.client()
    for words in (("GET", "lost"), ("APPEND", "lost", "x"), ("MGET", "whole", "lost"),
                  ("EVAL", "return redis.call('DEL', KEYS[1])", 2, "whole", "lost")):
        assert server.error_of(*words).startswith('IOERR The value of the key "lost"')
    aborted = client.pipeline([("MULTI",), ("DEL", "whole"), ("GET", "lost"), ("EXEC",)])[-1]
    assert str(aborted).startswith("EXECABORT") and "IOERR" in str(aborted)
    check(server, ["whole"])
    assert server.error_of("SAVE") and not (server.folder / "dump.rdb").exists()
    wait_until(lambda: status(server) == "damaged", "the server says so")
    assert 'The value of the key "lost' in server.log()

    assert client.pipeline([("SET", "lost", "new"), ("DEL", "lost too")]) == ["OK", 1]
    wait_until(lambda: status(server) == "ok", "the server is well again")
    assert server.call("SAVE") == "OK"


def test_a_lost_key_can_be_deleted_after_it_has_made_a_snapshot_fail(nodes: Nodes):
    control_disks(nodes)
    server = start(nodes, save="3600 1")
    lose(server, "lost")
    server.call("BGSAVE")
    wait_until(lambda: server.info("persistence")["rdb_last_bgsave_status"] == "err" and
               server.info("server")["serves_reads"] == "0", "the snapshot has failed")
    assert server.error_of("SET", "other", 1).startswith("MISCONF")
    assert server.call("DEL", "lost") == 1
    assert server.call("SAVE") == "OK"


def test_a_read_that_fails_for_a_while_loses_nothing(nodes: Nodes):
    control_disks(nodes)
    server = start(nodes)
    fault(server, "no-direct-io").touch()
    fill(server, ["key"])
    push_out(server)
    fault(server, "failing-reads").touch()
    assert "Input/output error" in server.error_of("GET", "key")
    wait_until(lambda: status(server) == "damaged", "the server says so")
    fault(server, "failing-reads").unlink()
    wait_until(lambda: status(server) == "ok", "the server has read it again")
    check(server, ["key"])


def test_a_script_that_meets_a_lost_value_unprepared_ends_the_server(nodes: Nodes):
    control_disks(nodes)
    server = start(nodes)
    lose(server, "lost")
    server.client().send("EVAL", "redis.call('SET', 'half', 1) return redis.call('GET', 'lost')", 0)
    assert server.process.wait(20) == 1
    assert 'The value of the key "lost" cannot be read' in server.log()


def test_a_full_disk_makes_the_policy_apply_until_it_has_room(nodes: Nodes):
    control_disks(nodes)
    server = start(nodes, maxmemory="8mb")
    fill(server, range(3000))
    fault(server, "failing-writes").touch()
    replies = in_pipelines(server.client(timeout_s=60),
                           [("SET", key, value(key)) for key in range(3000, 6000)])
    assert str(replies[-1]).startswith("OOM") and status(server) == "unwritable"
    stored = [key for key, reply in enumerate(["OK"] * 3000 + replies) if reply == "OK"]
    check(server, stored)
    wait_until(lambda: "No space left on device" in server.log(), "the log has the cause")

    fault(server, "failing-writes").unlink()
    wait_until(lambda: status(server) == "ok", "the disk is used again")
    fill(server, range(6000, 9000))
    check(server, [*stored, *range(6000, 9000)])


def test_writes_that_only_shrink_values_stay_near_the_limit_on_a_full_disk(nodes: Nodes):
    control_disks(nodes)
    server, keys = start(nodes, maxmemory="8mb"), range(8000)
    client = server.client(timeout_s=60)
    in_pipelines(client, [("HSET", key, "small", 1, "large", value(key)) for key in keys])
    fault(server, "failing-writes").touch()
    replies = in_pipelines(client, [("HDEL", key, "small") for key in keys])
    assert int(server.info("memory")["used_memory"]) < 13 * MB
    refused = next(key for key in keys if str(replies[key]).startswith("OOM"))
    assert client.pipeline([("HGET", refused, "small"), ("DEL", refused)]) == [b"1", 1]


def test_writes_that_only_shrink_values_stay_near_the_limit_beside_small_keys(nodes: Nodes):
    server, keys = start(nodes, maxmemory="8mb"), range(8000)
    client = server.client(timeout_s=60)
    in_pipelines(client, [("HSET", key, "small", 1, "large", value(key)) for key in keys])
    in_pipelines(client, [("SET", f"small{key}", "x" * 200) for key in range(40_000)])
    wait_until(lambda: status(server) == "few-values", "the small keys fill the memory")
    in_pipelines(client, [("HDEL", key, "small") for key in keys])
    assert int(server.info("memory")["used_memory_peak"]) < 16 * MB


def test_many_readers_wait_for_their_turn_and_evict_nothing(nodes: Nodes):
    server, keys = start(nodes, maxmemory_policy="allkeys-lru"), range(200)
    in_pipelines(server.client(timeout_s=60), [("SET", key, value(key) * 100) for key in keys])
    readers = [server.client(timeout_s=60) for _ in keys]
    server.pause()
    for key, reader in zip(keys, readers):
        reader.send_raw(encode("STRLEN", key) + encode("APPEND", key, "x"))
    readers.pop(100).close()
    server.resume()
    assert {(reader.read_reply().plain(), reader.read_reply().plain())
            for reader in readers} == {(400_000, 400_001)}
    assert server.call("DBSIZE") == len(keys)
    assert int(server.info("memory")["used_memory_peak"]) < 30 * MB


def test_deletions_return_room_to_a_full_disk(nodes: Nodes):
    control_disks(nodes)
    server = start(nodes, maxmemory="8mb", data_disk_size="128mb")
    fill(server, range(12_000))
    fault(server, "failing-writes").touch()
    client = server.client(timeout_s=60)
    in_pipelines(client, [("SET", f"more{key}", value(key)) for key in range(2000)])
    assert status(server) == "unwritable"
    full = figure(server, "file_bytes")
    in_pipelines(client, [("DEL", key) for key in range(12_000) if key % 8 in (1, 2, 3)])
    wait_until(lambda: figure(server, "file_bytes") < full, "a file has been closed", 30)
    in_pipelines(client, [("DEL", key) for key in range(12_000) if key % 4])
    fault(server, "failing-writes").unlink()
    wait_until(lambda: figure(server, "file_bytes") < full / 2, "the others have too", 60)
    check(server, range(0, 12_000, 4))


def test_writers_wait_for_a_slow_disk_and_readers_do_not(nodes: Nodes):
    control_disks(nodes)
    server = start(nodes, maxmemory="8mb")
    server.call("SET", "small", 1)
    writers = [server.client(timeout_s=60) for _ in range(100)]
    fault(server, "hung-writes").touch()
    for number, writer in enumerate(writers):
        writer.send_raw(b"".join(encode("SETRANGE", f"{number} {key}", 20_000, "x")
                                 for key in range(10)))
    wait_until(lambda: figure(server, "write_pauses") > 0, "the writers are held")
    assert server.call("GET", "small") == b"1"
    assert int(server.info("memory")["used_memory"]) < 10 * MB
    fault(server, "hung-writes").unlink()
    assert {writer.read_reply().plain() for writer in writers for _ in range(10)} == {20_001}


def test_a_hanging_disk_holds_only_those_who_need_it_and_not_for_ever(nodes: Nodes):
    control_disks(nodes)
    server = start(nodes, threads=1)
    fault(server, "no-direct-io").touch()
    fill(server, ["cold"])
    push_out(server)
    fault(server, "hung-reads").touch()
    reader = server.client(timeout_s=60)
    reader.send("APPEND", "cold", "x")
    assert server.client().pipeline([("SET", "hot", 1), ("GET", "hot"), ("PING",)]) == \
        ["OK", b"1", "PONG"]
    assert str(reader.read_reply().plain()).startswith("IOERR The value is on a disk that does not")
    assert status(server) == "hanging"
    fault(server, "hung-reads").unlink()
    wait_until(lambda: status(server) == "ok", "the disk answers")
    assert reader.call("GET", "cold") == value("cold")


def test_a_sentinel_replaces_a_primary_with_a_lost_value_which_then_gets_it_back(nodes: Nodes):
    control_disks(nodes)
    primary, replica = start(nodes), start(nodes)
    replica.follow(primary)
    sentinel = Node(server_path(), nodes.folder / "sentinel", {}, free_port())
    sentinel.config = sentinel.folder / "sentinel.conf"
    sentinel.config.write_text(f"sentinel monitor g 127.0.0.1 {primary.port} 1\n"
                               f"sentinel down-after-milliseconds g 2000\n"
                               f"sentinel known-replica g 127.0.0.1 {replica.port}\n")
    nodes.nodes.append(sentinel)
    sentinel.start("--sentinel")
    wait_until(lambda: b"ok" in sentinel.call("SENTINEL", "REPLICAS", "g")[0], "it has an INFO")
    lose(primary, "lost")
    assert primary.error_of("GET", "lost").startswith("IOERR")
    wait_until(lambda: leads(replica), "the replica is promoted", 30)
    check(replica, ["lost"])
    wait_until(lambda: not leads(primary) and status(primary) == "ok" and
               primary.info("replication")["master_link_status"] == "up", "it has a new copy", 60)
    check(primary, ["lost"])


def test_a_cluster_replaces_a_primary_whose_cold_values_hang(nodes: Nodes):
    control_disks(nodes)
    (primary, *_), (replica,) = make_cluster(nodes, replicas=1, **SETTINGS)
    fault(primary, "no-direct-io").touch()
    fill(primary, ["b"])
    nodes.wait_in_step(primary, replica)
    push_out(primary)
    fault(primary, "hung-reads").touch()
    primary.client().send("GET", "b")
    wait_until(lambda: leads(replica), "the replica is promoted", 30)
    fault(primary, "hung-reads").unlink()
    wait_until(lambda: replica.client().pipeline([("GET", "b")]) == [value("b")], "it serves")
