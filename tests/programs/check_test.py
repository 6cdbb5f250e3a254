"""banyan-check: what it says of files, of ours and of Redis's, and what it leaves of them."""
import json
import random
import shutil
import subprocess
from pathlib import Path

from lib.aof import folder, wait_rewritten
from lib.cluster import make_cluster, slot_of
from lib.digest import first_difference
from lib.json_examples import large_text, use_documents
from lib.load import fill, fill_filters
from lib.nodes import Node, Nodes, Skip, server_path
from lib.resp import encode
from lib.wait import wait_until
from sentinel.lease_test import Group


def program(name: str = "banyan-check") -> Path:
    path = server_path().parent / name
    if not path.exists():
        raise Skip(f"{name} is not built")
    return path


def run(*words, answer: str = "") -> tuple[int, str]:
    done = subprocess.run([str(word) for word in words], input=answer.encode(),
                          capture_output=True, timeout=60)
    return done.returncode, (done.stdout + done.stderr).decode(errors="replace")


def redis_tool(name: str) -> str:
    if path := shutil.which(name):
        return path
    raise Skip(f"{name} is not installed")


def test_it_answers_as_the_programs_of_redis_do(nodes: Nodes):
    """The same exit code, and the same place, for a file that is cut or damaged anywhere."""
    theirs, ours = redis_tool("redis-check-aof"), program("redis-check-aof")
    redis = nodes.redis(appendonly="yes", aof_timestamp_enabled="yes")
    fill(redis)
    client = redis.client()
    client.call("MULTI")
    client.call("SET", "a", 1)
    client.call("EXEC")
    redis.stop()
    folder = redis.folder / "appendonlydir"
    manifest, last = folder / "appendonly.aof.manifest", folder / "appendonly.aof.1.incr.aof"
    whole = last.read_bytes()[:20_000] + encode("MULTI") + encode("SET", "b", 2) + encode("EXEC")
    rng = random.Random(1)
    cuts = [whole[:rng.randrange(len(whole))] for _ in range(25)]
    for text in [whole, whole + b"!!!", whole[:-5], *cuts]:
        last.write_bytes(text)
        (code, expected), (got, said) = run(theirs, manifest), run(ours, manifest)
        assert got == code, said
        for word in ("ok_up_to=", "All AOF files and manifest are valid", "is not valid"):
            places = [[line.split(word)[1].split(",")[0] for line in text.splitlines()
                       if word in line] for text in (expected, said)]
            assert places[0] == places[1], said


def test_a_path_of_any_length_is_only_a_file_that_is_not_there(nodes: Nodes):
    """CVE-2025-27151: the checker of Redis copied it onto its stack."""
    for length in (255, 4095, 4096, 5000, 100_000):
        for path in ("x" * length, "x/" * (length // 2), "./" * (length // 2) + "appendonly.aof"):
            code, said = run(program("redis-check-aof"), path)
            reasons = ("No such file or directory", "File name too long")
            assert code == 1 and said.rstrip().endswith(reasons), (length, code, said[-200:])


def test_what_is_fixed_can_be_loaded_and_nothing_is_thrown_away(nodes: Nodes):
    redis = nodes.redis(appendonly="yes", aof_load_truncated="no")
    redis.call("SET", "a", 1)
    redis.kill()
    folder = redis.folder / "appendonlydir"
    manifest, last = folder / "appendonly.aof.manifest", folder / "appendonly.aof.1.incr.aof"
    whole = last.read_bytes()
    last.write_bytes(whole + encode("SET", "a", 2)[:-3])
    code, said = run(program(), "aof", "--fix", manifest, answer="n\n")
    assert code == 1 and "Aborting..." in said
    code, said = run(program(), "aof", "--fix", manifest, answer="y\n")
    assert code == 0 and "Successfully truncated AOF" in said, said
    assert last.read_bytes() == whole
    assert Path(f"{last}.cut.1").read_bytes() == encode("SET", "a", 2)[:-3]
    redis.start()
    assert redis.call("GET", "a") == b"1"


def test_the_data_of_a_second_can_be_had_back(nodes: Nodes):
    redis = nodes.redis(appendonly="yes")
    redis.stop()
    folder, then = redis.folder / "appendonlydir", redis.folder / "then"
    base = next(folder.glob("*.base.rdb"))
    code, said = run(program(), "rdb", base)
    made = int(said.split("ctime = '")[1].split("'")[0])
    text = b"".join(b"#TS:%d\r\n" % (made + k) + encode("SET", "a", k) for k in range(1, 5))
    (folder / "appendonly.aof.1.incr.aof").write_bytes(text)
    manifest = folder / "appendonly.aof.manifest"
    code, said = run(program(), "aof", "--until", made + 2, "--to", then, manifest)
    assert code == 0, said
    redis.settings["appenddirname"] = "then"
    redis.start()
    assert redis.call("GET", "a") == b"2"
    assert (folder / "appendonly.aof.1.incr.aof").read_bytes() == text


def test_documents_are_checked_and_printed_exactly(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", rdbchecksum="no", rdbcompression="no")
    use_documents(node.client(), "small")
    node.call("JSON.SET", "large", "$", large_text(300))
    node.call("SAVE")
    texts = {key: node.call("JSON.GET", key).decode() for key in ("small", "large")}
    node.stop()
    assert run(program(), "aof", folder(node) / "appendonly.aof.manifest")[0] == 0
    file = node.folder / "dump.rdb"
    code, said = run(program(), "rdb", "--json", file)
    assert code == 0 and {item["key"]: item["value"] for item in json.loads(said)} == texts
    assert run(program(), "rdb", file)[0] == 0
    file.write_bytes(file.read_bytes().replace(b'"title":', b'"title";'))
    code, said = run(program(), "rdb", file)
    assert code == 1 and "large" in said and "invalid JSON" in said, said


def test_an_rdb_file_as_json_holds_what_the_node_holds(nodes: Nodes):
    node = nodes.banyan()
    fill(node)
    node.call("SET", "not text", b"\xff\x00")
    with node.client() as client:
        fill_filters(client, "filter:")
    library = "#!lua name=one\nredis.register_function('f', function() return 1 end)"
    node.call("FUNCTION", "LOAD", library)
    node.call("SAVE")
    code, said = run(program(), "rdb", "--json", node.folder / "dump.rdb")
    assert code == 0, said[-500:]
    items = json.loads(said)
    assert [item for item in items if "key" not in item] == [{"type": "library", "value": library}]
    keys = [item for item in items if "key" in item]
    assert len([key for key in keys if key["db"] == 0]) == node.call("DBSIZE")
    assert {"hex": "ff00"} in [key["value"] for key in keys]
    values = {key["key"]: key["value"] for key in keys if str(key["key"]).startswith("filter:")}
    assert values["filter:bloom"]["items"] == values["filter:cuckoo"]["items"] == 2000
    assert values["filter:sketch"]["count"] == sum(range(2000))
    assert len(values["filter:top"]["items"]) == 10
    assert run(program("redis-check-rdb"), node.folder / "dump.rdb")[0] == 0


def test_a_changed_byte_of_an_rdb_file_is_never_loaded_as_if_nothing_were(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes")
    client = node.client()
    client.call("SET", "text", "some value", "EX", 100_000)
    client.call("RPUSH", "list", "a", "b", 3)
    client.call("HSET", "hash", "field", "value")
    client.call("ZADD", "zset", 1.5, "member")
    client.call("XADD", "stream", "1-1", "field", "value")
    client.call("SAVE")
    path, digest = node.folder / "dump.rdb", client.call("DEBUG", "DIGEST")
    whole = path.read_bytes()
    for at in range(len(whole)):
        path.write_bytes(whole[:at] + bytes([whole[at] ^ 1 << at % 8]) + whole[at + 1:])
        before = len(node.log())
        error = node.error_of("DEBUG", "RELOAD", "NOSAVE")
        said = node.log()[before:]
        assert error == "no error but 'OK'" or "at byte " in said, f"byte {at}: {error}, {said}"
        assert client.call("DEBUG", "DIGEST") == digest, f"byte {at}: {error}, {said}"
    node.kill()
    said = " ".join(node.start_in_vain())
    assert "dump.rdb" in said and "byte" in said, said


def test_what_can_be_read_of_a_damaged_rdb_file_is_saved(nodes: Nodes):
    node, other = nodes.banyan(), nodes.banyan()
    fill(node)
    node.call("SAVE")
    path = node.folder / "dump.rdb"
    whole = path.read_bytes()
    path.write_bytes(whole[:-3] + b"???")
    assert run(program(), "rdb", path)[0] == 1
    code, said = run(program(), "rdb", "--fix", path, answer="y\n")
    assert code == 0, said
    assert Path(f"{path}.damaged.1").read_bytes() == whole[:-3] + b"???"
    other.stop()
    shutil.copy(path, other.folder / "dump.rdb")
    other.start()
    assert first_difference(node.client(), other.client()) == ""


def replica_with_keys(nodes: Nodes, **settings) -> tuple[Node, Node]:
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan(**settings)
    primary.call("MSET", *(word for number in range(1000) for word in (f"key:{number}", number)))
    replica.follow(primary)
    return primary, replica


def damage_and_repair(path: Path) -> None:
    path.write_bytes(path.read_bytes()[:3000])
    code, said = run(program(), "rdb", "--fix", path, answer="y\n")
    assert code == 0, said


def check_return_after_repair(nodes: Nodes, primary: Node, replica: Node, path: Path) -> None:
    damage_and_repair(path)
    replica.start("--replicaof", "127.0.0.1", str(primary.port))
    replica.wait_link_up()
    nodes.wait_in_step(primary, replica)
    assert first_difference(primary.client(), replica.client()) == ""
    assert primary.info("stats")["sync_full"] == "2"


def test_a_replica_with_a_repaired_snapshot_copies_its_primary_again(nodes: Nodes):
    primary, replica = replica_with_keys(nodes)
    replica.call("SAVE")
    replica.kill()
    check_return_after_repair(nodes, primary, replica, replica.folder / "dump.rdb")


def test_a_replica_with_a_repaired_base_copies_its_primary_again(nodes: Nodes):
    primary, replica = replica_with_keys(nodes, appendonly="yes")

    def bases() -> list[Path]:
        return list((replica.folder / "appendonlydir").glob("*.base.rdb"))
    wait_until(lambda: [path.stat().st_size > 3000 for path in bases()] == [True], "it has a base")
    with primary.client(timeout_s=60) as client:
        client.call("SET", "in the increment", 1)
        assert client.call("WAITAOF", 0, 1, 0)[1] == 1
    replica.kill()
    check_return_after_repair(nodes, primary, replica, bases()[0])


def write_base_and_increment(node: Node) -> Path:
    node.call("MSET", *(word for number in range(1000) for word in (f"{{b}}{number}", number)))
    node.call("BGREWRITEAOF")
    wait_rewritten(node)
    node.call("SET", "{b}in the increment", 1)
    return max(folder(node).glob("*.base.rdb"), key=lambda path: int(path.name.split(".")[2]))


def test_a_snapshot_with_all_writes_wins_over_a_repaired_base(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", save=["3600", "1"])
    base = write_base_and_increment(node)
    node.stop()
    damage_and_repair(base)
    assert node.start().call("DBSIZE") == 1001


def test_a_file_that_is_truncated_to_a_time_wins_over_a_later_snapshot(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", aof_timestamp_enabled="yes")
    node.call("SET", "prices", "good")
    second = int(node.call("TIME")[0])
    wait_until(lambda: int(node.call("TIME")[0]) > second, "the next second has begun")
    node.call("SET", "prices", "spoilt")
    node.call("SAVE")
    node.kill()
    manifest = folder(node) / "appendonly.aof.manifest"
    assert run(program(), "aof", "--truncate-to-timestamp", str(second), manifest)[0] == 0
    for starts in (1, 2):
        assert node.start().call("GET", "prices") == b"good"
        assert node.call("INCR", "starts") == starts
        node.kill()


def test_writes_after_the_repair_of_a_base_survive_further_restarts(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    base = write_base_and_increment(node)
    node.call("SAVE")
    node.call("SET", "after the snapshot", 1)
    node.stop()
    snapshot = (node.folder / "dump.rdb").read_bytes()
    damage_and_repair(base)
    keys = node.start().call("DBSIZE")
    assert 1 < keys < 1000 and node.call("GET", "{b}in the increment") == b"1"
    assert "keys may be missing" in node.log() and base.exists()
    assert [path.read_bytes() for path in node.folder.glob("dump.rdb.kept-*")] == [snapshot]
    for more in range(1, 4):
        node.call("SET", f"after {more}", 1)
        node.kill()
        assert node.start().call("DBSIZE") == keys + more
    assert node.log().count("keys may be missing") == 1
    assert run(program(), "aof", folder(node) / "appendonly.aof.manifest")[0] == 0


def test_a_repaired_primary_of_a_cluster_steps_down_for_its_replica(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, appendonly="yes", cluster_node_timeout=3000)
    primary, replica = primaries[0], replicas[0]
    assert slot_of("{b}") < 5461
    base = write_base_and_increment(primary)
    nodes.wait_in_step(primary, replica)
    wait_rewritten(replica)  # until then, its file lacks the data of the full synchronisation
    replica.stop()
    primary.stop()
    damage_and_repair(base)
    primary.start()
    replica.start()
    wait_until(lambda: primary.info("replication").get("master_link_status") == "up",
               "the repaired node follows its former replica", 40)
    assert primary.call("DBSIZE") == replica.call("DBSIZE") == 1001


def test_a_repaired_primary_with_sentinels_steps_down_for_a_replica(nodes: Nodes):
    group = Group(nodes, down_ms=60000)
    primary = group.data[0]
    primary.call("MSET", *(word for number in range(1000) for word in (f"key:{number}", number)))
    keys = primary.call("DBSIZE")
    wait_until(lambda: all(node.call("DBSIZE") == keys for node in group.data), "all have them", 30)
    for node in group.sentinels:
        node.pause()
    primary.call("SAVE")
    primary.kill()
    damage_and_repair(primary.folder / "dump.rdb")
    primary.start()
    for node in group.sentinels:
        node.resume()
    wait_until(lambda: primary.info("replication").get("master_link_status") == "up",
               "the repaired server follows a former replica", 40)
    assert [node.call("DBSIZE") for node in group.data] == [keys] * 3
