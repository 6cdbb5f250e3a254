"""banyan-relay copies the definitions of search indexes, and keeps those of its target."""
from lib.cluster import make_cluster
from lib.nodes import Node, Nodes
from lib.relay import Relay
from lib.search import CREATE, fill, found, index_info, wait_built
from lib.wait import wait_until
from relay.copies import url, wait_equal, wait_passed

OWN = ("FT.CREATE", "own", "PREFIX", 1, "item:", "SCHEMA", "kind", "TAG")


def source_with_index(nodes: Nodes) -> Node:
    source = nodes.banyan(repl_diskless_sync_delay=0)
    source.call(*CREATE)
    source.call("FT.ALIASADD", "shop", "items")
    fill(source, 20)
    return source


def in_database(node: Node, database: int, *words: object) -> object:
    with node.client() as client:
        return client.pipeline([("SELECT", database), words])[1]


def test_definitions_follow_the_source_also_after_a_restart(nodes: Nodes):
    source, target = source_with_index(nodes), nodes.banyan()
    in_database(source, 3, *OWN)
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        assert found(target) == list(range(20))
        assert target.call("FT.ALIASLIST", "items") == [b"shop"]
        assert in_database(target, 3, "FT._LIST") == [b"own"]
        assert relay.stop() == 0
        source.call("FT.ALTER", "items", "SCHEMA", "ADD", "more", "TAG")
        source.call("FT.ALIASDEL", "shop")
        in_database(source, 3, "FT.DROPINDEX", "own")
        wait_passed(relay.start(), source, target, "second")
        assert index_info(target)["attributes"] == index_info(source)["attributes"]
        assert target.call("FT.ALIASLIST", "items") == in_database(target, 3, "FT._LIST") == []
        with source.client() as client:
            client.pipeline([("MULTI",), ("FLUSHALL",), OWN, ("EXEC",)])
        wait_passed(relay, source, target, "third")
        assert target.call("FT._LIST") == [b"own"]
        assert "removes the search indexes of the target" in relay.log()
        assert "differs" not in relay.log() and source.info("stats")["sync_full"] == "1"


def test_the_target_keeps_its_own_indexes(nodes: Nodes):
    for options in ([], ["--flush"]):
        source, target = source_with_index(nodes), nodes.banyan()
        target.call("FT.CREATE", "items", "SCHEMA", "text", "TAG")
        target.call("FT.ALIASADD", "mine", "items")
        target.call(*OWN)
        in_database(target, 5, *OWN)
        target.call("SET", "surplus", 1)
        with Relay(nodes, url(source), url(target), *options) as relay:
            wait_passed(relay, source, target)
            assert "the target's index \"items\" is replaced" in relay.log(), relay.log()
        wait_built(target)
        assert target.call("EXISTS", "surplus") == (not options)
        assert target.call("FT.SEARCH", "mine", "common", "LIMIT", 0, 0) == [20]
        assert target.call("FT._LIST") == [b"items", b"own"]
        assert in_database(target, 5, "FT._LIST") == [b"own"]


def test_a_target_that_refuses_definitions_gets_the_keys(nodes: Nodes):
    limited = nodes.banyan()
    limited.call(*OWN)
    limited.call("ACL", "SETUSER", "relay", "on", ">secret", "~*", "+@all", "-ft.create")
    for target, login in ((limited, "relay:secret@"), (nodes.redis(), "")):
        source = source_with_index(nodes)
        with Relay(nodes, url(source), f"redis://{login}{target.address}", "--flush") as relay:
            wait_passed(relay, source, target)
            source.call("FT.DROPINDEX", "items")
            wait_passed(relay, source, target, "second")
            wait_equal(relay, target, source)
            assert "definitions of search indexes are not copied" in relay.log()
            assert target is not limited or "--flush removes 1 search index" in relay.log()


def test_an_index_in_a_database_that_the_target_lacks_stops_nothing(nodes: Nodes):
    source, target = source_with_index(nodes), nodes.banyan(databases=1)
    in_database(source, 3, *OWN)
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        in_database(source, 3, "FT.DROPINDEX", "own")
        wait_passed(relay, source, target, "second")
        assert "indexes of database 3 are not copied" in relay.log()
    assert found(target) == list(range(20)) and target.call("FT._LIST") == [b"items"]


def test_equal_names_do_not_reach_other_indexes_of_the_target(nodes: Nodes):
    source, target = source_with_index(nodes), nodes.banyan()
    source.call(*OWN)
    target.call("FT.CREATE", "shop", "SCHEMA", "a", "TAG")
    target.call("FT.ALIASADD", "items", "shop")
    target.call(*OWN, "text", "NUMERIC")
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        source.call("FT.ALIASDEL", "shop")
        wait_passed(relay, source, target, "second")
        assert 'alias "items" is replaced' in relay.log() and '"own" is replaced' in relay.log()
    assert [len(index_info(target, name)["attributes"])
            for name in ("items", "own", "shop")] == [3, 1, 1]


def test_a_cluster_defines_each_index_once(nodes: Nodes):
    (first, _), _ = make_cluster(nodes, 2, 0)
    target = nodes.banyan()
    with Relay(nodes, url(first, "redis+cluster"), url(target)) as relay:
        wait_until(lambda: relay.log().count("the snapshot is complete") == 2, relay.log, 30)
        first.call(*CREATE)
        first.call("FT.ALTER", "items", "SCHEMA", "ADD", "more", "TAG")
        wait_until(lambda: target.call("FT._LIST") and len(index_info(target)["attributes"]) == 4,
                   relay.log, 30)
        first.call("FT.DROPINDEX", "items")
        wait_until(lambda: target.call("FT._LIST") == [], relay.log, 30)
        assert target.info("commandstats")["cmdstat_ft.create"].startswith("calls=2,")


def test_definitions_do_not_come_back_through_a_relay_in_the_other_direction(nodes: Nodes):
    left, right = (nodes.banyan(repl_diskless_sync_delay=0) for _ in "lr")
    with (Relay(nodes, url(left), url(right), "--key", "l*", "--name", "l") as forth,
          Relay(nodes, url(right), url(left), "--key", "r*", "--name", "r") as back):
        def pass_marks(number: int) -> None:
            wait_passed(forth, left, right, f"l{number}")
            wait_passed(back, right, left, f"r{number}")

        pass_marks(1)
        left.call(*CREATE)
        left.call("FT.DROPINDEX", "items")
        pass_marks(2)
        assert left.info("commandstats")["cmdstat_ft.create"].startswith("calls=1,")
        assert right.info("commandstats")["cmdstat_ft.create"].startswith("calls=1,")


def test_only_the_source_drops_a_temporary_index(nodes: Nodes):
    source, target = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    source.call("FT.CREATE", "t", "TEMPORARY", 1000, "SCHEMA", "a", "TAG")
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
    assert target.call("FT._LIST") == [b"t"] and b"TEMPORARY" in source.call("FT._CATALOG")
    assert b"TEMPORARY" not in target.call("FT._CATALOG")
