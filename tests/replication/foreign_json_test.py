"""JSON writes that Redis or Valkey has logged, and replicas that run those servers."""
import json

from lib.fake import FakePrimary, Talk, fake_replica
from lib.nodes import Node, Nodes
from lib.resp import encode
from lib.wait import wait_until
from replication.failed_write_test import snapshot_of
from storage.rdb_file_test import END, text

DOCUMENT = {"n": 1, "s": "x", "b": True, "l": [1, 2, 3], "r": [0.5, 1.5], "o": {"p": {"id": 1}},
            "rows": [{"id": 1, "v": 0}, {"id": 2}]}
LATER = 4_000_000_000_000
CREATION = encode("JSON.SET", "k", "$", json.dumps(DOCUMENT)) + encode("PEXPIREAT", "k", LATER)
AFTER = encode("SET", "after", 1)
COMMON = ["SET .n 5", "SET $.new {}", "SET $['o'].p.id 2", "SET $.rows[?(@.id==1)].v 7",
          "MSET $.n 2 k $.l[0] 3", "NUMINCRBY $..id 0.1", "NUMMULTBY $.r[*] 2", "TOGGLE b",
          'STRAPPEND $.s "y"', "ARRAPPEND $.l 4", "ARRINSERT $.l -1 5", "ARRPOP $.l",
          "ARRTRIM $.l 1 9", "DEL $.l[0,1]", "CLEAR $.o", "DEL $.new"]
DIFFERENT = {
    "valkey": ["SET $ 1", "DEL $.*", "CLEAR $.s", "CLEAR $.b", "ARRTRIM $.l -2 -1",
               "DEL $.o[?(@.id==1)]", "DEL $.rows[?(@.v!=0)]", "SET $.rows[*].v 1",
               "NUMINCRBY $.l[0,0] 1", "NUMMULTBY $.n 9007199254740993", "DEL $.*[-9]",
               "SET $.a/b 1", r'STRAPPEND $.s "\u0000"', "MSET $.o {} k $.o.p 1", "MERGE $.n 2"],
    "redis": ["NUMINCRBY $.r[0] 0.0001", r'DEL $[?(@=~"\\w")]']}


def words_of(line: str) -> list[str]:
    verb, *rest = line.split()
    return [f"JSON.{verb}", "k", *rest]


def answer_as(product: str, talk: Talk) -> None:
    while (words := talk.command())[:1] != [b"PSYNC"]:
        is_unknown = product == "redis" and b"version" in words
        talk.send(b"-ERR Unrecognized REPLCONF option: version\r\n" if is_unknown else b"+OK\r\n")


def follow(replica: Node, product: str, stream: bytes) -> str:
    """Returns why the replica has stopped, or an empty string if it has applied everything."""
    replica.call("REPLICAOF", "NO", "ONE")
    replica.call("FLUSHALL")
    snapshot = snapshot_of(replica)

    def primary(talk: Talk, _: int) -> None:
        answer_as(product, talk)
        talk.send(snapshot + CREATION + stream + AFTER)
        talk.wait_closed()

    def failure() -> str:
        return replica.info("replication").get("replica_failed_write", "")

    with FakePrimary(primary, 1) as fake:
        replica.call("REPLICAOF", "127.0.0.1", fake.port)
        wait_until(lambda: replica.client().pipeline([("EXISTS", "after")]) == [1] or failure(),
                   "the stream ends")
        return failure()


def test_common_writes_of_both_servers_are_applied(nodes: Nodes):
    replica, model = nodes.banyan(threads=2), nodes.banyan()
    for words in [["JSON.SET", "k", "$", json.dumps(DOCUMENT)], *map(words_of, COMMON)]:
        model.call(*words)
    stream = b"".join(encode(*words_of(line)) for line in COMMON)
    for product in DIFFERENT:
        assert follow(replica, product, stream) == ""
        assert replica.call("JSON.GET", "k") == model.call("JSON.GET", "k")


def test_a_write_with_another_result_stops_only_the_replica_of_that_server(nodes: Nodes):
    for product, other in (("valkey", "redis"), ("redis", "valkey")):
        for line in DIFFERENT[product]:
            replica, words = nodes.banyan(), words_of(line)
            if "=~" not in line:
                assert follow(replica, other, encode(*words)) == "", line
            assert f"'{words[0]}'" in follow(replica, product, encode(*words)), line
            assert json.loads(replica.call("JSON.GET", "k")) == DOCUMENT, line
            replica.kill()


def test_a_filter_that_doubles_would_decide_differently_stops_the_replica(nodes: Nodes):
    creation = encode(*words_of(f"SET $.l [{2**63 + 1},{2**63 + 2}]"))
    for product in DIFFERENT:
        replica = nodes.banyan()
        deletion = encode(*words_of(f"DEL $.l[?(@=={2**63 + 1})]"))
        assert "may round the numbers" in follow(replica, product, creation + deletion)
        replica.kill()
    assert follow(nodes.banyan(), "redis", creation + encode(*words_of("DEL $.l[?(@>1.5)]"))) == ""


def test_a_filter_with_the_expressions_of_redis_8_10_stops_the_replica(nodes: Nodes):
    deletion = encode("JSON.DEL", "k", "$.l[?@ in [1,2]]")
    assert "may evaluate the expressions" in follow(nodes.banyan(), "redis", deletion)


def test_a_transaction_may_set_the_root_if_it_also_sets_the_expiry(nodes: Nodes):
    replica = nodes.banyan(threads=2)
    for key, is_refused in (("k", False), ("other", True)):
        block = (encode("MULTI") + encode("JSON.SET", "k", "$", 1) +
                 encode("PEXPIREAT", key, LATER + 1) + encode("EXEC"))
        assert ("removes the expiry" in follow(replica, "valkey", block)) == is_refused
        assert replica.call("PEXPIRETIME", "k") == LATER + (not is_refused)


def test_a_chained_replica_does_not_take_banyan_for_valkey(nodes: Nodes):
    middle, last = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    snapshot, talks = snapshot_of(middle), []

    def redis(talk: Talk, _: int) -> None:
        answer_as("redis", talk)
        talks.append(talk)
        talk.send(snapshot)
        talk.wait_closed()

    with FakePrimary(redis, 1) as fake:
        middle.follow(fake)
        last.follow(middle)
        talks[0].send(CREATION + encode(*words_of("ARRTRIM $.l -2 -1")))
        wait_until(lambda: last.call("JSON.GET", "k", ".l") == b"[2,3]", "the write arrives")
        assert "cannot apply" not in last.log()


def with_file_of_valkey(nodes: Nodes, line: str) -> Node:
    node = nodes.banyan()
    node.kill()
    node.settings["appendonly"] = "yes"
    base = b"REDIS0011\xfa" + text(b"valkey-ver") + text(b"8.1.0") + END
    (node.folder / "appendonly.aof").write_bytes(base + CREATION + encode(*words_of(line)))
    return node


def test_an_append_only_file_of_valkey_gives_its_data_or_is_refused(nodes: Nodes):
    assert "'JSON.CLEAR'" in "".join(with_file_of_valkey(nodes, "CLEAR $.s").start_in_vain())
    node = with_file_of_valkey(nodes, "SET $ {}").start()
    node.call("JSON.SET", "k", "$.a/b", 1)  # our own records keep our rules
    assert node.restart().call("JSON.GET", "k") == b'{"a/b":1}'
    assert node.call("TTL", "k") == -1


def test_the_operator_can_admit_replicas_that_have_a_json_module(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0)
    primary.call("JSON.SET", "k", "$", "{}")
    kinds = {"redis": ("capa", "eof"), "valkey": ("version", "9.1.0")}

    def is_admitted(kind: str) -> bool:
        with fake_replica(primary.port, ("REPLCONF", *kinds[kind])) as link:
            while not (line := link.read_line().strip()):
                pass
        assert b"FULLRESYNC" in line or b"JSON documents" in line
        assert len(line) < 250, "Redis reads only short replies"
        return b"FULLRESYNC" in line

    assert list(filter(is_admitted, kinds)) == []
    primary.call("CONFIG", "SET", "replicas-have-modules", "json")
    assert list(filter(is_admitted, kinds)) == ["redis"]
    primary.call("CONFIG", "SET", "rdb-format", "valkey")
    assert list(filter(is_admitted, kinds)) == ["redis", "valkey"]


def test_a_replica_without_the_module_is_dropped_before_it_gets_a_document(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync="no", replicas_have_modules="bf")
    with fake_replica(primary.port, ("REPLCONF", "capa", "psync2")) as link:
        wait_until(lambda: "online" in primary.info("replication").get("slave0", ""), "it follows")
        primary.call("JSON.SET", "k", "$", 1)
        while received := link.socket.recv(1 << 16):
            assert b"JSON.SET" not in received


def test_an_edit_that_valkey_would_misread_is_logged_as_the_whole_document(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", rdb_format="valkey")
    node.call("JSON.SET", "k", "$", '{"s":""}')
    for name, path, value in (("SET", "$.a/b", 1), ("SET", '$["\n"]', 2), ("SET", r'$["\\"]', 3),
                              ("STRAPPEND", "$.s", r'"\u0000"')):
        node.call(f"JSON.{name}", "k", path, value)
        logged = b"".join(file.read_bytes() for file in node.folder.glob("*/*.incr.aof"))
        assert encode("JSON.SET", "k", "$", node.call("JSON.GET", "k")) in logged, path
