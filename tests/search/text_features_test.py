"""Synonyms, suggestions, FT.HYBRID, Chinese, shapes and temporary indexes in whole deployments."""
import subprocess
from pathlib import Path

from backup.ledger import url
from lib.backup import Destination
from lib.cluster import ClusterClient, make_cluster
from lib.nodes import Node, Nodes, server_path
from lib.proxy import start_proxy, url_of
from lib.relay import Relay
from lib.sites import Sites
from lib.wait import wait_until
from relay.copies import wait_passed
from relay.shards_test import PATIENT
from search.definitions_test import operands
from storage.rdb_file_test import module, stopped, write_file

SCHEMA = ("FT.CREATE", "cars", "PREFIX", 1, "car:", "SCHEMA", "t", "TEXT", "g", "TAG", "v",
          "VECTOR", "FLAT", 6, "TYPE", "UINT8", "DIM", 1, "DISTANCE_METRIC", "L2")
HYBRID = ("FT.HYBRID", "cars", "SEARCH", "auto", "SCORER", "DISMAX", "VSIM", "@v", "$v", "KNN", 2,
          "K", 3, "COMBINE", "RRF", 4, "WINDOW", 3, "CONSTANT", 0, "SORTBY", 4, "@__score", "DESC",
          "@__key", "ASC", "PARAMS", 2, "v", "h")


def stock(door) -> None:
    """The text of a later car repeats its word more often, and the vector of car 7 is `h`."""
    door.call(*SCHEMA)
    door.call("FT.SYNUPDATE", "cars", "vehicles", "car", "auto")
    door.call("FT.DICTADD", "brands", "volvo", "saab")
    door.call("FT.DICTDEL", "brands", "saab")
    for number in range(10):
        door.call("HSET", f"car:{number}", "t", "car " * (number + 1), "g", f"g{number % 2}",
                  "v", "abcdxfAhkz"[number])
    door.call("FT.SUGADD", "typed", "Volvo", 2, "PAYLOAD", "se")


def check(door: Node) -> None:
    assert door.call("FT.SEARCH", "cars", "auto", "LIMIT", 0, 0) == [10]
    assert door.call("FT.DICTDUMP", "brands") == [b"volvo"]
    assert door.call("FT.TAGVALS", "cars", "g") == [b"g0", b"g1"]
    assert door.call("FT.SPELLCHECK", "cars", "cat")[0][2][0][1] == b"car"
    assert door.call("FT.PROFILE", "cars", "SEARCH", "QUERY", "car", "LIMIT", 0, 0)[0] == [10]
    assert len(door.call("FT.AGGREGATE", "cars", "*", "GROUPBY", 0, "REDUCE", "COLLECT", 4,
                         "FIELDS", 1, "@g", "DISTINCT")[1][1]) == 2
    assert door.call("FT.SUGGET", "typed", "vol", "WITHPAYLOADS") == [b"Volvo", b"se"]
    rows = door.call(*HYBRID)[3]  # the text ranks 9, 8 and 7, and the vector 7, and then 5 and 8
    assert [row[1] for row in rows] == [b"car:7", b"car:9", b"car:8", b"car:5"]


def test_everything_is_in_files_on_replicas_and_in_copies(nodes: Nodes):
    source = nodes.banyan(appendonly="yes", repl_diskless_sync_delay=0)
    early, late, relayed, restored = (nodes.banyan(threads=2) for _ in range(4))
    early.follow(source)
    stock(source)
    late.follow(source)
    assert source.call("WAIT", 2, 0) == 2
    with Relay(nodes, url(source), url(relayed)) as relay:
        wait_passed(relay, source, relayed)
    destination = Destination(nodes)
    destination.succeed("create", url(source))
    destination.succeed("restore", "--into", url(restored))
    source.stop()
    for node in (source.start(), early, late, relayed, restored):
        check(node)


def test_shards_answer_like_one_server(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 3, 0, **PATIENT)
    ring = [nodes.banyan() for _ in range(2)]
    for words in ([f"redis+cluster://{primaries[0].address}"],
                  [*map(url_of, ring), "--ring", "rendezvous"]):
        proxy = start_proxy(nodes, *words)
        stock(proxy)
        check(proxy)
        assert "TEMPORARY" in proxy.error_of("FT.CREATE", "t", "TEMPORARY", 1, "SCHEMA", "a", "TAG")
        assert proxy.call("FT.ADD", "cars", "car:new", 1, "FIELDS", "t", "van") == "OK"
        assert proxy.call("FT.GET", "cars", "car:new") == [b"t", b"van"]
    assert primaries[1].call("FT.SYNDUMP", "cars")[::2] == [b"auto", b"car"]
    assert ClusterClient(*primaries).call("FT.SUGLEN", "typed") == 1


def test_sites_unite_words_and_suggestions(nodes: Nodes):
    sites = Sites(nodes, bf_error_rate="0.0001")
    ams, fra = sites.nodes
    stock(ams)
    ams.call("FT.SUGADD", "last", "one", 1)
    sites.wait_equal()
    check(fra)
    sites.cut()
    for node, word in ((ams, "van"), (fra, "bus")):
        node.call("FT.SYNUPDATE", "cars", "vehicles", word)
        node.call("FT.SUGADD", "typed", word, 1)
        node.call("FT.SUGADD", "count", "a", 2, "INCR")
        node.call("FT.ADD", "cars", f"car:{word}", 1, "FIELDS", "t", word)
        node.call("BF.ADD", "seen", word)
    ams.call("FT.SUGDEL", "last", "one")
    fra.call("FT.SUGADD", "last", "two", 1)
    sites.mend()
    sites.wait_equal()
    for node in sites.nodes:
        assert node.call("FT.SEARCH", "cars", "van", "LIMIT", 0, 0) == [12]
        assert node.call("FT.SUGLEN", "typed") == 3
        assert node.call("FT.SUGGET", "count", "", "WITHSCORES")[1].startswith(b"2.828")
        assert node.call("FT.SUGGET", "last", "") == [b"two"]
        assert node.call("BF.MEXISTS", "seen", "van", "bus") == [1, 1]


def test_a_filter_keeps_the_shape_that_the_settings_of_its_primary_gave_it(nodes: Nodes):
    primary = nodes.banyan(bf_error_rate="0.0001", bf_expansion_factor=4, cf_bucket_size=8)
    replica = nodes.banyan(bf_initial_size=7, cf_initial_size=64)
    replica.follow(primary)
    writes = (("BF.ADD", "a", 1), ("BF.RESERVE", "b", 0.1, 5), ("BF.INSERT", "c", "ITEMS", 1),
              ("CF.ADD", "d", 1), ("CF.RESERVE", "e", 100))
    for words in writes:
        primary.call(*words)
    assert primary.call("BF.INFO", "b", "EXPANSION") == [4]
    assert b"ratio:5e-05" in primary.call("BF.DEBUG", "a")[1]
    assert primary.call("CF.DEBUG", "d").startswith(b"bktsize:8 ")
    primary.call("CONFIG", "SET", "bf-error-rate", 0.01, "bf-expansion-factor", 2)
    primary.call("BF.ADD", "f", 1)
    wait_until(lambda: replica.call("EXISTS", "f") == 1, "the replica has all filters")
    assert [replica.call("DUMP", key) for key in "abcdef"] == [
        primary.call("DUMP", key) for key in "abcdef"]


def test_chinese_and_shapes_load_their_libraries_when_they_are_needed(nodes: Nodes):
    node = nodes.banyan()
    maps = Path(f"/proc/{node.pid}/maps")
    stock(node)
    assert "libicu" not in maps.read_text() and "libgeos" not in maps.read_text()
    node.call("FT.CREATE", "cn", "LANGUAGE", "chinese", "PREFIX", 1, "c:", "SCHEMA", "t", "TEXT",
              "s", "GEOSHAPE", "FLAT")
    node.call("HSET", "c:1", "t", "我们在北京学习中文", "s", "POINT(1 1)")
    node.call("HSET", "c:2", "t", "私は東京に住んでいます", "s", "POINT(5 5)")
    assert node.call("FT.SEARCH", "cn", "北京", "RETURN", 1, "t", "HIGHLIGHT")[1:] == [
        b"c:1", [b"t", "我们在<b>北京</b>学习中文".encode()]]
    assert node.call("FT.SEARCH", "cn", "東京", "NOCONTENT") == [1, b"c:2"]
    assert node.call("FT.SEARCH", "cn", "@s:[WITHIN $p]", "NOCONTENT", "DIALECT", 3, "PARAMS", 2,
                     "p", "POLYGON((0 0, 0 3, 3 3, 3 0, 0 0))") == [1, b"c:1"]


def test_an_idle_temporary_index_takes_its_keys_with_it(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    with primary.client() as client:
        client.pipeline([("FT.CREATE", name, "TEMPORARY", seconds, "PREFIX", 1, name, "SCHEMA", "t",
                          "TEXT") for name, seconds in (("short", 1), ("long", 1000))] +
                        [("HSET", key, "t", "word") for key in ("short:1", "long:1")])
    wait_until(lambda: replica.call("FT._LIST") == [b"long"] and replica.call("KEYS", "*") == [
        b"long:1"], "the first index and its key are gone", 30)


def test_a_temporary_index_stays_once_its_server_is_a_shard(nodes: Nodes):
    *ring, alone = [nodes.banyan() for _ in range(3)]
    proxy = start_proxy(nodes, *map(url_of, ring), "--ring", "rendezvous")
    ring[0].call("FT.CREATE", "t", "TEMPORARY", 3, "SCHEMA", "a", "TAG")
    assert proxy.call("FT.SEARCH", "t", "*") == [0]
    alone.call("FT.CREATE", "t", "TEMPORARY", 4, "SCHEMA", "a", "TAG")
    wait_until(lambda: alone.call("FT._LIST") == [], "a later index has expired", 30)
    assert [node.call("FT._LIST") for node in ring] == [[b"t"], [b"t"]]
    assert "TEMPORARY" in ring[1].error_of("FT.CREATE", "u", "TEMPORARY", 3, "SCHEMA", "a", "TAG")


def test_a_large_polygon_across_the_date_line_is_spherical(nodes: Nodes):
    node = nodes.banyan()
    node.call("FT.CREATE", "i", "SCHEMA", "at", "GEOSHAPE")
    for name, point in (("fiji", "180 0"), ("india", "80 20"), ("ghana", "0 5")):
        node.call("HSET", name, "at", f"POINT({point})")
    pacific = "POLYGON((120 -40,-120 -40,-120 40,120 40,120 -40))"
    for relation, names in (("WITHIN", [b"fiji"]), ("DISJOINT", [b"ghana", b"india"])):
        assert sorted(node.call("FT.SEARCH", "i", f"@at:[{relation} $p]", "NOCONTENT", "DIALECT", 3,
                                "PARAMS", 2, "p", pacific)[1:]) == names


def test_a_restore_into_a_cluster_makes_a_temporary_index_permanent(nodes: Nodes):
    source, destination = nodes.banyan(), Destination(nodes)
    source.call("FT.CREATE", "t", "TEMPORARY", 1000, "SCHEMA", "a", "TAG")
    source.call("HSET", "doc", "a", "x")
    destination.succeed("create", url(source))
    primaries, _ = make_cluster(nodes, 3, 0, **PATIENT)
    destination.succeed("restore", "--into", f"redis+cluster://{primaries[0].address}")
    assert primaries[1].call("FT.SEARCH", "t", "*", "NOCONTENT") == [1, b"doc"]


def test_a_partial_update_keeps_what_another_site_has_written(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    ams.call("FT.CREATE", "i", "SCHEMA", "t", "TEXT")
    ams.call("FT.ADD", "i", "doc", 1, "FIELDS", "t", "old", "gone", "x")
    sites.wait_equal()
    sites.cut()
    ams.call("HSET", "doc", "t", "new")
    ams.call("HDEL", "doc", "gone")
    fra.call("FT.ADD", "i", "doc", 1, "REPLACE", "PARTIAL", "FIELDS", "z", 3)
    sites.mend()
    sites.wait_equal()
    assert fra.call("HMGET", "doc", "t", "gone", "z") == [b"new", None, b"3"]


def test_the_new_commands_open_no_way_around_older_rules(nodes: Nodes):
    node = nodes.banyan()
    temporary = ("FT.CREATE", "t", "TEMPORARY", 9, "SCHEMA", "a", "TAG")
    for rules, words in (("%R~* +@all", temporary), ("~* +@all -del", temporary),
                         ("~* +ft.create", temporary),
                         ("~* +@search", ("FT.CONFIG", "SET", "TIMEOUT", 1)),
                         ("~* +@all -hset", ("FT.ADD", "i", "key", 1, "FIELDS", "a", "b"))):
        node.call("ACL", "SETUSER", "app", "reset", "on", "nopass", *rules.split())
        with node.client() as client:
            _, refused, _ = client.pipeline([("AUTH", "app", "any"), words,
                                             ("FT.CREATE", "i", "SCHEMA", "a", "TAG")])
        assert str(refused).startswith("NOPERM"), rules
        assert node.call("FT._LIST") == [b"i"] and node.call("FT.DROPINDEX", "i") == "OK", rules


def test_a_part_of_a_query_needs_the_right_to_the_query(nodes: Nodes):
    node = nodes.banyan()
    node.call("FT.CREATE", "i", "SCHEMA", "t", "TEXT")
    node.call("HSET", "doc", "t", "hello secret")
    part = ("FT._PART", b"\x01\x80\x80\x01\x00\x01\x01", "FT.SEARCH", "i", "hello")
    assert b"secret" in node.call(*part)
    node.call("ACL", "SETUSER", "default", "-ft.search")
    assert b"NOPERM" in node.call(*part)


def test_what_is_left_of_a_dictionary_is_in_the_form_of_earlier_releases(nodes: Nodes):
    node = nodes.banyan()
    node.call("FT.DICTADD", "d", "a")
    earlier = node.call("FT._CATALOG")
    node.call("FT.DICTDEL", "d", "a")
    later = node.call("FT._CATALOG")
    assert b"WORD" in earlier and b"WORD" not in later
    other = nodes.banyan()
    for catalog in (later, earlier):
        other.call("FT._MERGE", catalog)
    assert other.call("FT.DICTDUMP", "d") == []


def test_the_server_and_the_check_agree_on_a_snapshot_of_redis(nodes: Nodes):
    def file_with(language: int) -> bytes:
        rule = (b"HASH\0", 1, b"car:\0", 0, 0, 0, 0, 1.0, language, 0)
        synonyms = (2, b"car\0", 1, b"1\0", b"auto\0", 1, b"1\0")
        return (b"\xf7" + module("ft_index0")[:-1] + bytes([28]) + b"\x02\x01" +
                operands(1, b"cars\0", 0x153, 1, b"t\0", 0, 1, 8, 0, 0, 1.0, *rule, *synonyms, 0, 0)
                + b"\xf7" + module("scdtype00") + b"\x02\x02" +
                operands(2, b"brands\0", 1, b"volvo\0", 1.0, b"emptied\0", 0))

    def verdict() -> subprocess.CompletedProcess:
        return subprocess.run([server_path().parent / "banyan-check", "rdb",
                               Path(node.folder) / "dump.rdb"], capture_output=True, text=True)

    node = stopped(nodes)
    write_file(node, file_with(99))
    assert "its language" in "".join(node.start_in_vain())
    assert verdict().returncode != 0 and "its language" in verdict().stdout + verdict().stderr
    write_file(node, file_with(0))
    assert verdict().returncode == 0
    node.start().call("HSET", "car:1", "t", "auto")
    assert node.call("FT.SEARCH", "cars", "car", "NOCONTENT") == [1, b"car:1"]
    assert node.call("FT.DICTDUMP", "brands") == [b"volvo"]
