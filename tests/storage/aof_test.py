"""The append-only file: what a node was told and has acknowledged is there when it comes back."""
import resource
import shutil

from lib.aof import (SETTINGS, fill_disk, folder, free_disk, increments, wait_rewritten,
                     wait_write_status)
from lib.digest import first_difference
from lib.load import Writer, fill, fill_types
from lib.nodes import Node, Nodes
from lib.resp import encode
from lib.wait import wait_until


def test_a_killed_node_has_every_write_that_it_acknowledged(nodes: Nodes):
    for policy in ("always", "everysec", "no"):
        for threads in (1, 3):
            node = nodes.banyan(appendfsync=policy, threads=threads, **SETTINGS)
            for _ in range(3):
                with Writer(node) as writer:
                    wait_until(lambda: len(writer.acknowledged) > 300, "writes are under way")
                    node.kill()
                node.start()
                assert writer.missing(node, writer.acknowledged) == [], policy
            node.stop()


def test_a_rewrite_under_load_loses_nothing_and_leaves_two_files(nodes: Nodes):
    node = nodes.banyan(threads=2, **SETTINGS)
    fill(node)
    with Writer(node) as writer:
        for _ in range(3):
            before = len(writer.acknowledged)
            assert node.call("BGREWRITEAOF").startswith("Background append only file rewriting")
            wait_until(lambda: len(writer.acknowledged) > before + 100, "writes go on")
            wait_rewritten(node)
        node.kill()
    assert len(list(folder(node).iterdir())) == 3, "base, increment, manifest"
    node.start()
    assert writer.missing(node, writer.acknowledged) == []


def test_restarts_do_not_put_off_the_automatic_rewrite(nodes: Nodes):
    node = nodes.banyan(auto_aof_rewrite_min_size=250_000, **SETTINGS)
    node.client().pipeline([("SET", "key", "x" * 100_000)] * 2)
    node.kill()
    node.start()
    node.call("SET", "key", "x" * 100_000)
    wait_until(lambda: node.info("persistence")["aof_rewrites"] == "1", "a rewrite has begun")


def carry_over(source: Node, target: Node) -> None:
    """Both end first: Redis writes late when its disk is busy."""
    source.stop()
    target.stop()
    shutil.rmtree(folder(target), ignore_errors=True)
    shutil.copytree(folder(source), folder(target))
    source.start()
    target.start()


def test_redis_loads_our_files_and_we_load_those_of_redis(nodes: Nodes):
    for preamble in ("yes", "no"):
        settings = {**SETTINGS, "aof_use_rdb_preamble": preamble}
        for first, second in ((nodes.banyan, nodes.redis), (nodes.redis, nodes.banyan)):
            writing, reading = first(**settings), second(**settings)
            fill(writing)
            fill_types(writing)
            writing.call("BGREWRITEAOF")
            wait_rewritten(writing)
            fill(writing, seed=2)
            fill_types(writing, seed=2)
            client = writing.client()
            for words in (["MULTI"], ["INCR", "counter"], ["LPUSH", "in:a:transaction", 1, 2, 3],
                          ["EXEC"]):
                client.call(*words)
            carry_over(writing, reading)
            assert first_difference(writing.client(), reading.client()) == ""
            reading.call("SET", "behind", "it")
            carry_over(reading, writing)
            assert writing.call("GET", "behind") == b"it", "and back again"
            assert first_difference(writing.client(), reading.client()) == ""
            writing.stop()
            reading.stop()


def test_the_end_of_a_file_that_was_cut_is_left_out(nodes: Nodes):
    node = nodes.banyan(**SETTINGS)
    client = node.client()
    for k in range(10):
        client.call("SET", f"key{k}", "x" * 100)
    node.kill()
    last = increments(node)[-1]
    whole = last.read_bytes()
    for tail in (whole[:-20], whole + b"\0" * 5000, whole + whole[150:300]):
        last.write_bytes(tail)
        node.start()
        assert node.call("DBSIZE") == (9 if tail == whole[:-20] else 10)
        assert "as aof-load-truncated allows" in node.log()
        node.call("SET", "key9", "again")
        node.kill()
        node.start()
        assert node.call("GET", "key9") == b"again", "what came behind the cut is there"
        node.kill()


def test_a_damaged_file_is_refused_with_its_name_and_the_place(nodes: Nodes):
    node = nodes.banyan(**SETTINGS)
    for k in range(10):
        node.call("SET", f"key{k}", "x" * 100)
    node.kill()
    last = increments(node)[-1]
    whole = bytearray(last.read_bytes())
    whole[len(whole) // 2] ^= 4
    last.write_bytes(whole)
    said = " ".join(node.start_in_vain())
    assert f"The append-only file {last.name} (at byte " in said and ") is corrupt" in said, said


def test_a_node_that_comes_back_needs_no_full_sync(nodes: Nodes):
    settings = {**SETTINGS, "repl_backlog_size": "1mb", "repl_ping_replica_period": 3600}
    primary, replica = nodes.banyan(**settings), nodes.banyan(**settings)
    replica.follow(primary)
    for k in range(100):
        primary.call("SET", f"key{k}", k)
    nodes.wait_in_step(primary, replica)
    wait_rewritten(replica)  # until then its files hold what it had before
    # As a replica.
    replica.kill()
    primary.call("SET", "meanwhile", 1)
    replica.start("--replicaof", f"127.0.0.1 {primary.port}")
    replica.wait_link_up()
    nodes.wait_in_step(primary, replica)
    assert primary.info("stats")["sync_full"] == "1"
    assert replica.call("GET", "meanwhile") == b"1"
    # As a primary; its replica was a little behind.
    replica.pause()
    primary.call("SET", "unseen", 1)
    primary.kill()
    primary.start()
    replica.resume()
    replica.wait_link_up()
    nodes.wait_in_step(primary, replica)
    assert primary.info("stats")["sync_full"] == "0"
    assert replica.call("GET", "unseen") == b"1"
    assert replica.call("DEBUG", "DIGEST") == primary.call("DEBUG", "DIGEST")


def test_the_single_file_of_older_versions_becomes_the_base(nodes: Nodes):
    node = nodes.banyan(**SETTINGS)
    node.stop()
    shutil.rmtree(folder(node))
    (node.folder / "appendonly.aof").write_bytes(encode("SELECT", 3) + encode("SET", "a", "old"))
    node.start()
    client = node.client()
    client.call("SELECT", 3)
    assert client.call("GET", "a") == b"old"
    assert not (node.folder / "appendonly.aof").exists()
    assert "which has the old single-file layout, into the directory" in node.log()


def test_it_is_switched_on_and_off_while_the_node_serves(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes")
    fill(node)
    node.call("CONFIG", "SET", "appendonly", "yes")
    wait_rewritten(node)
    with Writer(node) as writer:
        wait_until(lambda: len(writer.acknowledged) > 100, "writes are under way")
        node.kill()
    node.start("--appendonly", "yes")
    assert writer.missing(node, writer.acknowledged) == []
    node.call("CONFIG", "SET", "appendonly", "no")
    size = increments(node)[-1].stat().st_size
    node.call("SET", "not", "logged")
    assert node.info("persistence")["aof_enabled"] == "0"
    assert increments(node)[-1].stat().st_size == size


def test_switched_on_twice_at_once_it_writes_the_file_that_it_will_read(nodes: Nodes):
    node = nodes.banyan()
    switches = [("CONFIG", "SET", "appendonly", word) for word in ("yes", "no", "yes")]
    replies = node.client().pipeline([("MULTI",), *switches, ("EXEC",)])
    assert replies[-1] == ["OK"] * 3
    wait_rewritten(node)
    node.call("SET", "a", 1)
    node.kill()
    node.start("--appendonly", "yes")
    assert node.call("GET", "a") == b"1"


def test_flushall_ends_no_rewrite(nodes: Nodes):
    node = nodes.banyan(rdb_key_save_delay=1000, **SETTINGS)
    node.populate(5000)
    node.call("BGREWRITEAOF")
    node.call("FLUSHALL")
    node.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    wait_rewritten(node)
    assert node.info("persistence")["aof_rewrites"] == "1"
    node.kill()
    node.start()
    assert node.call("DBSIZE") == 0


def test_it_stays_on_when_it_cannot_move_to_another_directory(nodes: Nodes):
    node = nodes.banyan(enable_protected_configs="yes", **SETTINGS)
    other = node.folder / "other"
    (other / "appendonlydir").mkdir(parents=True)
    (other / "appendonlydir/appendonly.aof.manifest").write_text("rubbish\n")
    assert "has a malformed line" in node.error_of("CONFIG", "SET", "dir", other)
    wait_rewritten(node)
    node.call("SET", "a", 1)
    node.kill()
    node.start()
    assert node.call("GET", "a") == b"1"


def test_the_file_of_a_replica_says_which_database_its_commands_are_for(nodes: Nodes):
    """The stream selects it once, perhaps long before the file begins."""
    primary = nodes.banyan(repl_diskless_sync_delay=0)
    for preamble in ("yes", "no"):
        replica = nodes.banyan(aof_use_rdb_preamble=preamble, **SETTINGS)
        replica.follow(primary)
        client = primary.client()
        client.pipeline([("SELECT", 9), ("SET", "in9", 1), ("SELECT", 3), ("SET", "in3", 1)])
        nodes.wait_in_step(primary, replica)
        wait_rewritten(replica)  # the data that came with the link
        replica.call("BGREWRITEAOF")
        wait_rewritten(replica)
        client.call("SET", "behind", preamble)
        nodes.wait_in_step(primary, replica)
        redis = nodes.redis(**SETTINGS)
        carry_over(replica, redis)
        for node in (replica, redis):
            reader = node.client()
            reader.call("SELECT", 3)
            assert reader.call("GET", "behind") == preamble.encode(), node.program


def test_a_base_that_is_cut_is_refused(nodes: Nodes):
    """It was on the disk before anything else, so that this is no interrupted write."""
    node = nodes.banyan(aof_use_rdb_preamble="no", **SETTINGS)
    node.call("SET", "a", "x" * 100)
    node.call("BGREWRITEAOF")
    wait_rewritten(node)
    node.kill()
    base = next(folder(node).glob("*.base.aof"))
    base.write_bytes(base.read_bytes()[:80])
    assert "is truncated, but later files depend on it" in " ".join(node.start_in_vain())


def test_data_of_an_rdb_file_are_not_lost_when_appendonly_is_new(nodes: Nodes):
    node = nodes.banyan(save="3600 1")
    node.call("SET", "a", "saved")
    node.stop()
    node.start("--appendonly", "yes")
    assert node.call("GET", "a") == b"saved"
    node.call("SET", "b", "written")
    node.kill()
    (node.folder / "dump.rdb").unlink()
    node.start("--appendonly", "yes")
    assert node.call("MGET", "a", "b") == [b"saved", b"written"]


def test_debug_loadaof_of_a_damaged_file_leaves_the_data_as_they_are(nodes: Nodes):
    node = nodes.banyan(**SETTINGS)
    node.call("SET", "a", "first")
    node.call("SET", "b", "second")
    file = increments(node)[-1]
    file.write_bytes(file.read_bytes().replace(b"first", b"worst"))
    assert "check server logs" in node.error_of("DEBUG", "LOADAOF")
    assert node.call("MGET", "a", "b") == [b"first", b"second"]


def test_waitaof_waits_for_the_disk_here_and_there(nodes: Nodes):
    primary, replica = nodes.banyan(threads=2, **SETTINGS), nodes.banyan(**SETTINGS)
    client = primary.client()
    client.call("SET", "a", 1)
    assert client.call("WAITAOF", 1, 0, 5000) == [1, 0]
    replica.follow(primary)
    client.call("SET", "a", 2)
    assert client.call("WAITAOF", 1, 1, 10_000) == [1, 1]


def test_a_full_disk_refuses_writes_and_no_reply_says_ok_too_early(nodes: Nodes):
    for policy in ("always", "everysec", "no"):
        node = nodes.banyan(appendfsync=policy, threads=2, **SETTINGS)
        node.call("SET", "seen", "x" * 200_000)
        fill_disk(node)
        writer = node.client()
        writer.send("SET", "late", 1)
        wait_write_status(node, "err")
        refused = node.error_of("SET", "other", 1)
        assert refused.startswith("MISCONF Errors writing to the AOF file: "), refused
        assert node.call("STRLEN", "seen") == 200_000, "others still read"
        # Neither does a change of role let go what waits for the disk.
        node.call("REPLICAOF", "127.0.0.1", 1)
        node.call("REPLICAOF", "NO", "ONE")
        assert not writer.has_data(), policy
        free_disk(node)
        assert writer.answer() == "OK"
        wait_write_status(node, "ok")
        node.call("SET", "other", 1)
        node.kill()
        node.start()
        assert node.call("MGET", "late", "other") == [b"1", b"1"], policy
        node.stop()


def test_a_rewrite_that_finds_no_room_leaves_the_old_files_and_no_others(nodes: Nodes):
    node = nodes.banyan(**SETTINGS)
    node.call("SET", "big", "x" * 200_000)
    before = sorted(folder(node).iterdir())
    node.populate(5000)
    for _ in range(4):
        resource.prlimit(node.pid, resource.RLIMIT_FSIZE, (50_000, resource.RLIM_INFINITY))
        failures = int(node.info("persistence")["aof_rewrites_consecutive_failures"])
        node.call("BGREWRITEAOF")
        wait_until(lambda: int(node.info("persistence")["aof_rewrites_consecutive_failures"]) >
                   failures, "the rewrite has failed")
        free_disk(node)
        node.call("INCR", "counter")
    assert node.info("persistence")["aof_last_bgrewrite_status"] == "err"
    wait_until(lambda: sorted(folder(node).iterdir()) == before, "nothing of it takes room")
    node.call("BGREWRITEAOF")
    wait_rewritten(node)
    assert len(list(folder(node).iterdir())) == 3
    node.kill()
    node.start()
    assert node.call("GET", "counter") == b"4"


def test_a_base_of_commands_holds_what_one_of_rdb_does(nodes: Nodes):
    node = nodes.banyan(aof_use_rdb_preamble="no", **SETTINGS)
    redis = nodes.redis(**SETTINGS)
    fill(node)
    node.call("BGREWRITEAOF")
    wait_rewritten(node)
    assert [path.name for path in folder(node).glob("*.base.*")][0].endswith(".base.aof")
    fill(node, seed=2)
    redis.stop()
    shutil.rmtree(folder(redis))
    shutil.copytree(folder(node), folder(redis))
    redis.start()
    assert first_difference(node.client(), redis.client()) == ""
    node.kill()
    node.start()
    assert first_difference(node.client(), redis.client()) == ""


def test_a_rewrite_without_the_file_writes_a_base_alone(nodes: Nodes):
    for preamble in ("yes", "no"):
        node = nodes.banyan(enable_debug_command="yes", aof_use_rdb_preamble=preamble)
        fill(node)
        digest = node.call("DEBUG", "DIGEST")
        node.call("BGREWRITEAOF")
        wait_rewritten(node)
        assert len(list(folder(node).iterdir())) == 2, "base, manifest"
        assert node.call("DEBUG", "LOADAOF") == "OK"
        assert node.call("DEBUG", "DIGEST") == digest


def test_debug_loadaof_brings_back_the_same_data(nodes: Nodes):
    node = nodes.banyan(threads=2, **SETTINGS)
    fill(node)
    digest = node.call("DEBUG", "DIGEST")
    assert node.call("DEBUG", "LOADAOF") == "OK"
    assert node.call("DEBUG", "DIGEST") == digest
    node.call("SET", "behind", 1)
    node.kill()
    node.start()
    assert node.call("GET", "behind") == b"1"


def test_a_pipeline_that_is_never_read_dry_leaks_no_reply_before_the_disk(nodes: Nodes):
    """Many commands in one read, run in parts, with more replies than the socket takes."""
    node = nodes.banyan(appendfsync="always", **SETTINGS)
    node.call("SET", "big", "x" * 200_000)
    fill_disk(node)
    client = node.client()
    client.send_raw(encode("SET", "late", 1) + encode("GET", "late") * 5000)
    wait_write_status(node, "err")
    assert not client.has_data(0.1)
    free_disk(node)
    assert client.answer() == "OK"
    assert all(client.answer() == b"1" for _ in range(5000))
