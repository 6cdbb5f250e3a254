"""The data of Redis 8.8 and Valkey 9.1, both ways: replicas, files, payloads and the relay."""
from lib import foreign, peers
from lib.digest import all_keys, content, first_difference
from lib.fake import FakePrimary, Talk
from lib.load import fill_current
from lib.nodes import Node, Nodes, server_path
from lib.relay import Relay
from lib.wait import wait_until
from programs.check_test import program, run

FORMAT = {"redis": "auto", "valkey": "valkey"}  # the value of rdb-format for the way back


def assert_whole(copy: Node, expected: list[tuple], peer: str) -> None:
    """A primary holds what fill_current() wrote, the parts that no read shows included."""
    assert content(copy.client()) == expected
    assert copy.call("FCALL", "answer", 0) == 42
    if peer == "redis":
        first = copy.call("XRANGE", "jobs", "-", "+")[0][0]
        assert copy.call("XADD", "jobs", "IDMP", "shop", 0, "*", "order", "again") == first


def start_instead(node: Node, other) -> None:
    node.stop()
    node.program = str(other)
    node.start()


@peers.with_each()
def check_a_chain_of_replicas_gets_snapshots_and_streams(nodes: Nodes, peer: str):
    first, ours, last = (peers.start(nodes, each) for each in (peer, "banyan", peer))
    for follows_first in (False, True):
        for node in (first, ours, last):
            node.call("REPLICAOF", "NO", "ONE")
            node.call("FLUSHALL")
            node.call("FUNCTION", "FLUSH")
        if not follows_first:
            fill_current(first, peer)
        ours.follow(first)
        last.follow(ours)
        if follows_first:
            fill_current(first, peer)
        nodes.wait_in_step(first, ours, last)
        for node in (last, ours):
            assert node.info("stats")["unexpected_error_replies"] == "0"
            node.call("REPLICAOF", "NO", "ONE")
            assert_whole(node, content(first.client()), peer)


@peers.with_each()
def check_the_writes_of_banyan_reach_its_replica(nodes: Nodes, peer: str):
    ours, theirs = peers.start(nodes, "banyan"), peers.start(nodes, peer)
    theirs.follow(ours)
    fill_current(ours, peer)
    ours.call("RESTORE", "restored", 0, ours.call("DUMP", "fields3"))
    ours.call("RPUSH", "list", "a", "b", "a")
    ours.call("LREM", "list", -2**63, "a")
    nodes.wait_in_step(ours, theirs)
    theirs.call("REPLICAOF", "NO", "ONE")
    assert_whole(theirs, content(ours.client()), peer)


@peers.with_each()
def check_an_rdb_file_goes_there_and_back(nodes: Nodes, peer: str):
    node = peers.start(nodes, peer, save="3600 1")
    fill_current(node, peer)
    expected = content(node.client())
    start_instead(node, server_path())
    assert run(program(), "rdb", node.folder / "dump.rdb")[0] == 0
    assert_whole(node, expected, peer)
    node.call("CONFIG", "SET", "rdb-format", FORMAT[peer])
    start_instead(node, peers.server(peer))
    assert_whole(node, expected, peer)


@peers.with_each()
def check_an_append_only_directory_goes_there_and_back(nodes: Nodes, peer: str):
    for preamble in ("yes", "no"):
        node = peers.start(nodes, peer, appendonly="yes", aof_use_rdb_preamble=preamble)
        fill_current(node, peer)
        expected = content(node.client())
        for other in (server_path(), peers.server(peer)):
            start_instead(node, other)  # with the commands that were appended
            assert_whole(node, expected, peer)
        for other in (server_path(), peers.server(peer)):
            if node.program == str(server_path()):
                node.call("CONFIG", "SET", "rdb-format", FORMAT[peer])
            node.call("BGREWRITEAOF")
            wait_until(lambda: node.info("persistence")["aof_rewrite_in_progress"] == "0"
                       and node.info("persistence")["aof_rewrite_scheduled"] == "0", "a rewrite")
            start_instead(node, other)
            assert_whole(node, expected, peer)


@peers.with_each()
def check_keys_migrate_there_and_back(nodes: Nodes, peer: str):
    theirs, ours = peers.start(nodes, peer), peers.start(nodes, "banyan")
    fill_current(theirs, peer)
    expected = content(theirs.client(), with_expiry=False)
    keys = [key for key in all_keys(theirs.client()) if key]
    for source, target in ((theirs, ours), (ours, theirs)):
        target.call("FUNCTION", "RESTORE", source.call("FUNCTION", "DUMP"), "FLUSH")
        moved = source.call("MIGRATE", target.host, target.port, "", 0, 20_000, "KEYS", *keys)
        assert moved == "OK"
        assert (source.call("EXISTS", *keys), target.call("EXISTS", *keys)) == (0, len(keys))
    assert content(theirs.client(), with_expiry=False) == expected
    assert theirs.call("FCALL", "answer", 0) == 42


@peers.with_each()
def check_the_relay_copies_there_and_back(nodes: Nodes, peer: str):
    first, ours, last = (peers.start(nodes, each) for each in (peer, "banyan", peer))
    fill_current(first, peer)
    for source, target in ((first, ours), (ours, last)):
        with Relay(nodes, f"redis://{source.address}", f"redis://{target.address}") as relay:
            wait_until(lambda: target.call("EXISTS", "fields700"), "the snapshot arrives", 30)
            source.call("MSETEX", 2, "one", 1, "two", 2, "EX", 3600)
            source.call("RESTORE", "restored", 0, source.call("DUMP", "fields3"), "REPLACE")
            source.call("SET", "end", target.port)
            wait_until(lambda: target.call("GET", "end") == b"%d" % target.port, "the end", 30)
            assert relay.stop() == 0, relay.log()
        rows = content(target.client())
        assert [row for row in content(source.client())
                if row not in rows and b"relay" not in row[1]] == []


@peers.needs("valkey")
def test_a_replica_that_is_let_in_again_does_not_skip_what_it_was_refused_for(nodes: Nodes):
    ours, theirs = peers.start(nodes, "banyan"), peers.start(nodes, "valkey")
    ours.call("SET", "k", 1)
    theirs.follow(ours)
    wait_until(lambda: theirs.client().pipeline([("GET", "k")]) == [b"1"],
               "the replica has the data", 30)
    for order in range(2):
        ours.call("XADD", "s", "IDMP", "shop", order, "*", "order", order)
    wait_until(lambda: "is refused" in ours.log(), "the replica is refused")
    ours.call("CONFIG", "SET", "rdb-format", "valkey")
    ours.call("SET", "k", 2)
    wait_until(lambda: theirs.client().pipeline([("GET", "k")]) == [b"2"], "it follows again", 30)
    assert theirs.call("XLEN", "s") == 2


@peers.needs("redis")
def test_the_relay_passes_on_what_only_a_primary_may_say(nodes: Nodes):
    source, target = peers.start(nodes, "redis"), peers.start(nodes, "banyan")
    source.call("SET", "k", "old")
    with Relay(nodes, f"redis://{source.address}", f"redis://{target.address}") as relay:
        wait_until(lambda: target.call("EXISTS", "k"), "the snapshot arrives", 30)
        for i in range(500):
            source.call("XADD", "s", "IDMPAUTO", "shop", "MAXLEN", "~", 300, "LIMIT", 100, "*",
                        "order", i // 2)
            source.call("XADD", "t", "IDMP", "shop", i, "*", "order", i)
        source.call("XTRIM", "t", "MAXLEN", "~", 100, "LIMIT", 200)
        source.call("SET", "k", "new", "IFEQ", "old", "XX")
        wait_until(lambda: target.call("GET", "k") == b"new", "the last write arrives", 30)
        assert relay.stop() == 0 and "failed" not in relay.log(), relay.log()
    for key in ("s", "t"):
        assert target.call("XRANGE", key, "-", "+") == source.call("XRANGE", key, "-", "+")
    again = ("XADD", "s", "IDMPAUTO", "shop", "*", "order", 249)
    assert target.call(*again) == source.call(*again)


def test_the_relay_names_a_command_that_fails_on_its_target(nodes: Nodes):
    source, target = peers.start(nodes, "banyan"), peers.start(nodes, "banyan")
    source.call("SET", "first", 1)
    target.call("SET", "taken", "text")
    with Relay(nodes, f"redis://{source.address}", f"redis://{target.address}") as relay:
        wait_until(lambda: target.call("EXISTS", "first"), "the snapshot arrives", 30)
        source.call("RPUSH", "taken", 1)
        wait_until(lambda: 'RPUSH "taken": WRONGTYPE' in relay.log(), "the log names it", 30)


def test_types_that_banyan_lacks_are_named_and_nothing_changes(nodes: Nodes):
    ours, snapshot = peers.start(nodes, "banyan"), foreign.snapshot_with(b"a-stranger")
    ours.call("SET", "mine", "kept")
    assert foreign.NAME in ours.error_of("RESTORE", "k", 0, foreign.PAYLOAD)

    def send_snapshot(talk: Talk, _: int) -> None:
        talk.until_psync()
        talk.send(b"+FULLRESYNC %s 0\r\n$%d\r\n%s" % (b"a" * 40, len(snapshot), snapshot))
        talk.wait_closed()
    with FakePrimary(send_snapshot, 1) as theirs:
        ours.call("REPLICAOF", "127.0.0.1", theirs.port)
        wait_until(lambda: "master_sync_error" in ours.info("replication"), "it is refused")
    assert ours.call("GET", "mine") == b"kept"
    ours.stop()
    (ours.folder / "dump.rdb").write_bytes(snapshot)
    checked = run(program(), "rdb", ours.folder / "dump.rdb")[1]
    for said in (" ".join(ours.start_in_vain()), checked):
        assert all(word in said for word in (foreign.NAME, "a-stranger")), said


def test_a_file_with_such_a_type_is_called_intact_unless_it_is_damaged(nodes: Nodes):
    file, saved = nodes.folder / "dump.rdb", foreign.snapshot_with(b"a-stranger")
    file.write_bytes(saved)
    for words in (["rdb"], ["rdb", "--fix"], ["aof"]):
        status, said = run(program(), *words, file)
        assert status == 1 and "is intact" in said and "--fix" not in said, said
        assert "ERROR" not in said and file.read_bytes() == saved, said
    file.write_bytes(saved.replace(b"a-stranger", b"a-strangle"))
    status, said = run(program(), "rdb", file)
    assert status == 1 and "CRC error" in said and "is intact" not in said, said


def test_a_file_of_a_later_version_loads_unless_it_has_an_unknown_record(nodes: Nodes):
    node = nodes.banyan()
    node.stop()
    file, end = node.folder / "dump.rdb", b"\xff" + bytes(8)
    for magic, version in ((b"REDIS0015", 15), (b"VALKEY081", 81), (b"REDIS0016", 16),
                           (b"VALKEY082", 82)):
        file.write_bytes(magic + b"\x00\x03old\x01v" + end)
        assert node.start().call("GET", "old") == b"v"
        assert (f"has the RDB version {version}" in node.log()) == (version in (16, 82))
        node.kill()
    file.write_bytes(b"REDIS0016\x3c\x03new\x01v" + end)
    assert 'the key "new" of the value type 60' in " ".join(node.start_in_vain())


@peers.needs("redis")
def test_an_entry_is_known_by_its_content_after_a_move(nodes: Nodes):
    theirs, ours = peers.start(nodes, "redis"), peers.start(nodes, "banyan")
    entries = [("f", "v"), ("field", ""), ("a", "long" * 100, "second", "x"), ("a", 1, "a", 1)]
    ids = [theirs.call("XADD", "s", "IDMPAUTO", "p", "*", *entry) for entry in entries]
    ours.call("RESTORE", "s", 0, theirs.call("DUMP", "s"))
    assert [ours.call("XADD", "s", "IDMPAUTO", "p", "*", *entry) for entry in entries] == ids


def test_redis_7_follows_once_the_format_allows_it(nodes: Nodes):
    ours, old = peers.start(nodes, "banyan"), nodes.redis()
    ours.call("XADD", "s", "IDMP", "producer", "first", "*", "f", "v")
    old.call("REPLICAOF", ours.host, ours.port)
    wait_until(lambda: "rdb-format" in old.log(), "the replica is told why it is refused")
    ours.call("CONFIG", "SET", "rdb-format", "redis-7")
    old.wait_link_up()
    assert "rdb-format" in ours.error_of("XADD", "s", "IDMP", "producer", "next", "*", "f", "v")
    assert first_difference(ours.client(), old.client()) == ""


@peers.needs("redis", "valkey")
def test_an_expiry_of_a_field_that_only_valkey_allows_is_lowered(nodes: Nodes):
    valkey, restored = (peers.start(nodes, each, appendonly="yes") for each in ("valkey", "banyan"))
    replica, relayed, redis = (peers.start(nodes, each) for each in ("banyan", "banyan", "redis"))
    valkey.call("HSET", "h", "a", 1, "b", 1, "c", 1)
    replica.follow(valkey)
    redis.follow(restored)
    year_9999 = 253402300799
    with Relay(nodes, f"redis://{valkey.address}", f"redis://{relayed.address}"):
        wait_until(lambda: relayed.call("EXISTS", "h"), "the snapshot arrives", 30)
        valkey.call("HEXPIREAT", "h", year_9999, "FIELDS", 1, "a")
        valkey.call("HPEXPIREAT", "h", 9 * 10**18, "NX", "FIELDS", 1, "b")
        valkey.call("HGETEX", "h", "EXAT", year_9999, "FIELDS", 1, "c")
        valkey.call("HSETEX", "h", "EXAT", year_9999, "FIELDS", 1, "d", 1)
        valkey.call("HINCRBYFLOAT", "h", "d", 0.5)
        valkey.call("SET", "end", 1)
        wait_until(lambda: relayed.call("EXISTS", "end"), "the last write arrives", 30)
    restored.call("RESTORE", "h", 0, valkey.call("DUMP", "h"))
    nodes.wait_in_step(valkey, replica)
    nodes.wait_in_step(restored, redis)
    assert replica.info("stats")["unexpected_error_replies"] == "0"

    def assert_lowered(node: Node) -> None:
        assert node.call("HPEXPIRETIME", "h", "FIELDS", 4, *"abcd") == [2**46 - 1] * 4
        assert node.call("HGET", "h", "d") == b"1.5"

    for node in (replica, relayed, restored, redis):
        assert_lowered(node)
    for node in (valkey, restored):
        start_instead(node, server_path())
        assert_lowered(node)
