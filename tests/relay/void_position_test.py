"""A relay notices when the target is not what its position says: after a failback, and when the
target has keys that the source has deleted."""
import itertools
import urllib.error
import urllib.request

from lib.digest import content
from lib.nodes import Node, Nodes
from lib.ports import free_port
from lib.proxy import url_of
from lib.relay import Relay
from lib.wait import wait_until

NUMBERS = itertools.count()


def start(nodes: Nodes, **settings) -> Node:
    return nodes.banyan(repl_diskless_sync_delay=0, **settings)


def wait_copied(source: Node, target: Node, key: str = "mark") -> None:
    mark = b"%d" % next(NUMBERS)
    source.call("SET", key, mark)
    wait_until(lambda: target.call("GET", key) == mark, "the target has the mark", 30)


def wait_equal(source: Node, target: Node, but: tuple[bytes, ...] = ()) -> None:
    def data(node: Node) -> list[tuple]:
        return [row for row in content(node.client())
                if not row[1].startswith(b"banyan-relay:") and row[1] not in but]
    wait_copied(source, target)
    wait_until(lambda: data(source) == data(target), lambda: f"{data(source)} == {data(target)}")


def health(port: int) -> tuple[int, str]:
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/health", timeout=10) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def test_the_writes_that_came_from_the_target_are_not_applied_to_it_again(nodes: Nodes):
    main, standby = start(nodes), start(nodes)
    for source, target in [(main, standby), (standby, main)] * 2 + [(main, standby)]:
        with Relay(nodes, url_of(source), url_of(target)) as relay:
            wait_copied(source, target)
            source.client().pipeline([("INCRBY", "balance", 100), ("RPUSH", "orders", "a", "b")])
            wait_equal(source, target)
            assert relay.stop() == 0
    assert standby.call("GET", "balance") == b"500"
    assert "has copied from the target to the source" in relay.log()


def test_a_relay_stops_while_another_copies_in_the_opposite_direction(nodes: Nodes):
    main, standby, port = start(nodes), start(nodes), free_port()
    with Relay(nodes, url_of(main), url_of(standby), "--metrics", str(port)):
        wait_copied(main, standby)
        with Relay(nodes, url_of(standby), url_of(main)):
            wait_until(lambda: "copying from the target to the source" in health(port)[1],
                       "it stops")
            standby.call("INCR", "balance")
            wait_equal(standby, main)
            assert health(port)[0] == 503 and standby.call("GET", "balance") == b"1"


def test_relays_may_copy_different_keys_in_opposite_directions(nodes: Nodes):
    east, west = start(nodes), start(nodes)
    with Relay(nodes, url_of(east), url_of(west), "--key", "east:*") as forth, \
            Relay(nodes, url_of(west), url_of(east), "--key", "west:*") as back:
        for _ in range(5):
            wait_copied(east, west, "east:mark")
            wait_copied(west, east, "west:mark")
    assert [relay.log().count("a snapshot begins") for relay in (forth, back)] == [1, 1]


def test_a_relay_in_a_chain_resumes(nodes: Nodes):
    first, second, third = start(nodes), start(nodes), start(nodes)
    with Relay(nodes, url_of(first), url_of(second)), \
            Relay(nodes, url_of(second), url_of(third)) as relay:
        wait_copied(first, third)
        assert relay.stop() == 0
        first.call("INCR", "count")
        wait_copied(first, second)
        relay.start()
        wait_equal(first, third)
    assert relay.log().count("a snapshot begins") == 1


def test_a_key_that_only_the_target_has_is_not_built_upon(nodes: Nodes):
    source, target = start(nodes), start(nodes)
    old = [("SET", "n", 5), ("RPUSH", "jobs", "done"), ("SET", "owner", "ann"),
           ("SADD", "tags", "x"), ("HSET", "cart", "a", 1), ("RPUSH", "moved", "done"),
           ("SET", "late", 7), ("SET", "kept", 1), ("SET", "copy", 1), ("SET", "renamed", 1),
           ("SET", "second", 1)]
    target.client().pipeline(old + [("SELECT", 2), ("SET", "n", 5)])
    with Relay(nodes, url_of(source), url_of(target)) as relay:
        wait_copied(source, target)
        source.client().pipeline([
            ("INCR", "n"), ("RPUSH", "jobs", "a", "b"), ("SETNX", "owner", "bob"),
            ("SADD", "new", "y"), ("SUNIONSTORE", "union", "new", "tags"), ("HSET", "cart", "b", 2),
            ("LMOVE", "jobs", "moved", "LEFT", "LEFT"), ("COPY", "n", "copy"),
            ("MSETNX", "first", 2, "second", 2), ("RENAMENX", "first", "renamed"),
            ("SELECT", 2), ("INCR", "n")])
        wait_equal(source, target, but=(b"tags", b"late", b"kept"))
        assert relay.stop() == 0
        source.call("INCR", "late")
        relay.start()
        wait_equal(source, target, but=(b"tags", b"kept"))
        assert target.call("GET", "kept") == b"1"
    assert relay.log().count("a snapshot begins") == 1


def test_the_first_copy_to_an_empty_target_searches_nothing(nodes: Nodes):
    source, target = start(nodes), start(nodes)
    source.call("SET", "n", 1)
    with Relay(nodes, url_of(source), url_of(target)):
        wait_copied(source, target)
        source.call("INCR", "n")
        wait_copied(source, target)
    assert "cmdstat_scan" not in target.info("commandstats")
    assert "cmdstat_dump" not in source.info("commandstats")


def test_a_relay_that_may_not_list_the_keys_of_the_target_is_not_healthy(nodes: Nodes):
    source, target, port = start(nodes), start(nodes), free_port()
    target.call("SET", "n", 100)
    target.call("ACL", "SETUSER", "default", "-scan")
    with Relay(nodes, url_of(source), url_of(target), "--metrics", str(port)):
        wait_copied(source, target)
        wait_until(lambda: "the two may differ" in health(port)[1], "it says so")
        assert health(port)[0] == 503
