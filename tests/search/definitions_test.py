"""The definitions of indexes in backups, on active sites, and in what Redis and Valkey write."""
import struct
import time

from active.active_topology_test import name_peer
from backup.ledger import url
from backup.log_test import QUICK
from lib import peers
from lib.backup import Destination, Recorder
from lib.cluster import make_cluster
from lib.nodes import Node, Nodes
from lib.resp import encode
from lib.search import CREATE, fill, found, index_info, item, wait_built
from lib.sites import Sites, is_at_rest
from lib.wait import wait_until
from relay.shards_test import PATIENT
from replication.foreign_json_test import follow
from storage.rdb_file_test import module, stopped, write_file


def test_a_backup_restores_the_indexes_of_its_base_and_its_log(nodes: Nodes):
    source, destination = peers.start(nodes, "banyan"), Destination(nodes)
    source.call(*CREATE)
    fill(source, 20)
    recorder = Recorder(destination, url(source), *QUICK)
    recorder.wait_stored()
    source.call("FT.ALIASADD", "later", "items")
    source.call(*item(20))
    recorder.wait_stored()
    assert recorder.stop() == 0
    primaries, _ = make_cluster(nodes, 2, 0, **PATIENT)
    destination.succeed("restore", "--into", url(primaries[0]))
    for node in (destination.restored(), *primaries):
        assert found(node) == list(range(21))
        assert node.call("FT.SEARCH", "later", "word20", "NOCONTENT") == [1, b"item:20"]


def test_a_restore_reports_what_an_index_costs_or_meets(nodes: Nodes):
    source, destination = peers.start(nodes, "banyan"), Destination(nodes)
    source.call(*CREATE)
    for number in range(2000):
        source.call("HSET", f"item:{number}", "text", " ".join(f"w{number}x{n}" for n in range(50)))
    destination.succeed("create", url(source))
    small = nodes.banyan(maxmemory_policy="allkeys-lru")
    small.call("CONFIG", "SET", "maxmemory", int(small.info("memory")["used_memory"]) + 4_000_000)
    assert "maxmemory" in destination.fail("restore", "--into", url(small))

    target = nodes.banyan()
    target.call("ACL", "SETUSER", "default", "-ft.create")
    assert "the index" in destination.fail("restore", "--dry-run", "--into", url(target))
    target.call("ACL", "SETUSER", "default", "+@all")
    target.call("FT.CREATE", "items", "PREFIX", 1, "other:", "SCHEMA", "a", "TAG")
    assert "the index" in destination.fail("restore", "--into", url(target))
    destination.succeed("restore", "--replace", "--into", url(target))
    assert found(target) == list(range(2000))


def test_dropping_an_index_deletes_no_key_of_another_home(nodes: Nodes):
    sites = Sites(nodes, active_home=["item:1", "fra"])
    ams, fra = sites.nodes
    fra.call(*CREATE)
    fill(fra, 3)
    sites.wait_equal()
    assert ams.error_of("FT.DROPINDEX", "items", "DD").startswith("HOMESITE")
    assert found(ams) == [0, 1, 2]


def test_wait_covers_a_drop_that_begins_before_the_index_is_built(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0, enable_debug_command="yes")
    replica = nodes.banyan()
    fill(primary, 20_000)
    primary.call("DEBUG", "SET-ACTIVE-INDEXING", 0)
    primary.call(*CREATE)
    replica.follow(primary)
    wait_until(lambda: primary.call("WAIT", 1, 100) == 1, "the replica is online")
    replica.pause()
    with primary.client() as client:
        client.call("FT.DROPINDEX", "items", "DD")
        assert client.call("WAIT", 1, 100) == 0
        replica.resume()
        assert client.call("WAIT", 1, 20_000) == 1
    assert replica.call("DBSIZE") == 0


def test_sites_agree_on_definitions_and_find_merged_keys(nodes: Nodes):
    for settings in ({}, {"active_backlog_size": "16kb", "active_backlog_disk_size": 0}):
        nodes.folder = nodes.folder / "next"
        sites = Sites(nodes, **settings)
        ams, fra = sites.nodes
        sites.cut()
        ams.call(*CREATE)
        ams.call("FT.CREATE", "both", "SCHEMA", "a", "TAG")
        fra.call("FT.CREATE", "both", "SCHEMA", "b", "TAG")
        ams.call("HSET", "item:0", "kind", "k0")
        fra.call("HSET", "item:0", "number", 7)
        for _ in range(3):
            ams.call("SET", "filler", "x" * 40_000)
        if settings:
            wait_until(lambda: "a full copy will be needed" in ams.log(), "it overflows", 30)
        sites.mend()
        sites.wait_equal()
        assert ams.call("FT._CATALOG") == fra.call("FT._CATALOG")
        for node in sites.nodes:
            assert node.call("FT.SEARCH", "items", "@kind:{k0} @number:[7 7]")[0] == 1
        fra.call("FT.DROPINDEX", "items")
        sites.wait_equal()
        assert len(ams.call("FT._LIST")) == 1


def fields_of(node: Node, index: str = "items") -> list[tuple[str, str]]:
    return [(field[3].decode(), field[5]) for field in index_info(node, index)["attributes"]]


def change_in_turn(*changes: tuple[Node, str]) -> None:
    """Makes each change in a later millisecond than the one before."""
    for node, command in changes:
        node.call(*command.split())
        done = time.time()
        wait_until(lambda: time.time() > done + 0.005, "the clock advances")


def lost_definitions(sites: Sites) -> set[tuple[bytes, bytes]]:
    return {(line[2], line[3]) for node in sites.nodes
            for line in node.call("ACTIVE", "CONFLICTS", 100)}


def change_during_a_cut(nodes: Nodes, **settings) -> None:
    sites = Sites(nodes, ("ams", "fra", "rom"), appendonly="yes", **settings)
    ams, fra, rom = sites.nodes
    for name in ("items", "dropped", "revived"):
        ams.call("FT.CREATE", name, "PREFIX", 1, "item:", "SCHEMA", "kind", "TAG")
    ams.call("HSET", "item:1", "kind", "k", "width", 1, "depth", 2, "size", 3)
    sites.wait_equal()
    sites.cut()
    change_in_turn((fra, "FT.ALTER items SCHEMA ADD width NUMERIC size TAG"),
                   (rom, "FT.ALTER items SCHEMA ADD size NUMERIC"),
                   (ams, "FT.ALTER items SCHEMA ADD depth NUMERIC"),
                   (ams, "FT.ALTER dropped SCHEMA ADD late TAG"),
                   (rom, "FT.ALIASADD alias dropped"),
                   (fra, "FT.DROPINDEX dropped"),
                   (fra, "FT.DROPINDEX revived"),
                   (rom, "FT.ALTER revived SCHEMA ADD late TAG"),
                   (rom, "FT.CREATE twice PREFIX 1 first: SCHEMA a TAG"),
                   (ams, "FT.CREATE twice PREFIX 1 second: SCHEMA b TAG"))
    for node in sites.nodes if settings else ():
        for _ in range(3):
            node.call("SET", "filler", "x" * 40_000)
        wait_until(lambda: "a full copy will be needed" in node.log(), "it overflows", 30)
    sites.mend()
    sites.wait_equal()
    assert lost_definitions(sites) >= {(b"items", b"size"), (b"alias", b""), (b"twice", b"")}
    assert b"dropped" in {name for name, _ in lost_definitions(sites)}
    assert (b"items", b"width") not in lost_definitions(sites)
    rom.stop()
    rom.start()
    sites.wait_equal()
    for node in sites.nodes:
        assert node.call("FT._CATALOG") == ams.call("FT._CATALOG")
        assert len(node.call("FT._LIST")) == 3
        assert fields_of(node) == [("kind", "TAG"), ("width", "NUMERIC"), ("size", "NUMERIC"),
                                   ("depth", "NUMERIC")]
        assert fields_of(node, "revived") == [("kind", "TAG"), ("late", "TAG")]
        assert fields_of(node, "twice") == [("b", "TAG")]
        assert node.call("FT.SEARCH", "items", "@width:[1 1] @depth:[2 2] @size:[3 3]")[0] == 1


def test_the_later_definition_wins_and_added_fields_are_united(nodes: Nodes):
    change_during_a_cut(nodes)


def test_definitions_merge_in_full_copies_too(nodes: Nodes):
    change_during_a_cut(nodes, active_backlog_size="16kb", active_backlog_disk_size=0)


def test_all_shards_of_two_sites_unite_the_fields(nodes: Nodes):
    ams, _ = make_cluster(nodes, 3, 0, active_site="ams", active_peer=["fra", "-", "0"], **PATIENT)
    fra, _ = make_cluster(nodes, 2, 0, active_site="fra", active_peer=["ams", "-", "0"], **PATIENT)
    for site in (ams, fra):
        site[0].call("FT.CREATE", "items", "SCHEMA", "kind", "TAG")
    change_in_turn((ams[1], "FT.ALTER items SCHEMA ADD width NUMERIC size TAG"),
                   (fra[1], "FT.ALTER items SCHEMA ADD size NUMERIC"))
    name_peer(ams, "fra", fra[0])
    name_peer(fra, "ams", ams[0])
    wait_until(lambda: all(is_at_rest(node) for node in ams + fra)
               and len({node.call("FT._CATALOG") for node in ams + fra}) == 1,
               "all shards have one catalog", 60)
    assert sorted(fields_of(fra[0])) == [("kind", "TAG"), ("size", "NUMERIC"), ("width", "NUMERIC")]
    assert any(line[3] == b"size" for node in ams for line in node.call("ACTIVE", "CONFLICTS"))


def test_definitions_that_follow_each_other_are_no_conflict(nodes: Nodes):
    sites = Sites(nodes)
    for number, command in enumerate(2 * ["FT.CREATE i SCHEMA a TAG", "FT.ALTER i SCHEMA ADD b TAG",
                                          "FT.ALIASADD j i", "FT.ALTER j SCHEMA ADD c TAG",
                                          "FT.DROPINDEX i"]):
        sites.nodes[number % 2].call(*command.split())
        sites.wait_equal()
    assert lost_definitions(sites) == set()


def test_the_stream_of_redis_defines_indexes(nodes: Nodes):
    replica = nodes.banyan(threads=2)
    stream = (encode(*item(1)) + 2 * encode("_FT._CREATEIFNX", *CREATE[1:]) +
              encode("_FT._DROPINDEXIFX", "unknown", "_FORCEKEEPDOCS") + encode(*item(2)))
    assert follow(replica, "redis", stream) == ""
    wait_built(replica)
    assert found(replica) == [1, 2]


def operands(*values: int | float | bytes) -> bytes:
    """Encodes the data of a module, and their end."""
    def length(number: int) -> bytes:
        return b"\x81" + number.to_bytes(8, "big")
    return b"".join(b"\x05" + length(len(value)) + value if isinstance(value, bytes) else
                    b"\x04" + struct.pack("<d", value) if isinstance(value, float) else
                    b"\x02" + length(value) for value in values) + b"\x00"


def check_file(node: Node, items: bytes) -> None:
    write_file(node, items)
    node.start().call("HSET", "item:1", "kind", "a;b")
    node.call("HSET", "other:2", "kind", "b")
    assert node.call("FT.SEARCH", "items", "@kind:{b}", "NOCONTENT") == [1, b"item:1"]
    assert index_info(node)["attributes"][1][7::2] == ["HNSW", "FLOAT32", 2, "COSINE", 12, 100, 20]


def test_the_snapshot_of_redis_defines_indexes(nodes: Nodes):
    def file_with(field_type: int) -> bytes:
        field = (b"kind\0", 0, field_type, 0, 0, 0, b";")
        vector = (b"v\0", 0, 16, 0, 0, 8, 2, 1, 0, 0, 2, 2, 0, 12, 100, 20, 0.5)
        rule = (b"HASH\0", 1, b"item:\0", 0, 0, 0, 0, 1.0, 0, 0)
        return (b"\xf7" + module("scdtype00") + b"\x02\x01" + operands() +
                b"\xf7" + module("ft_index0")[:-1] + bytes([25]) + b"\x02\x01" +
                operands(1, b"items\0", 0, 2, *field, *vector, *rule, 0, 0))

    node = stopped(nodes)
    write_file(node, file_with(64))
    assert "the type of one of its fields" in "".join(node.start_in_vain())
    check_file(node, file_with(8))


def test_the_snapshot_of_valkey_defines_indexes(nodes: Nodes):
    def part(number: int, content: bytes) -> bytes:
        return bytes([number * 8 + 2, len(content)]) + content

    field = part(1, b"kind") + part(2, b"kind") + part(3, part(3, part(1, b";")))
    graph = b"\x08\x02\x18\x03\x20\x01" + part(6, b"\x08\x0c\x10\x64\x18\x14")
    vector = part(1, b"v") + part(2, b"v") + part(3, part(1, graph))
    index = part(1, b"items") + part(2, b"item:") + part(6, field) + part(6, vector)
    check_file(stopped(nodes),
               b"\xf7" + module("Vk-Search") + b"\x02\x02" + operands(0, 1, part(3, index)))
