"""The promises of client_promises_test.py for clients that have no connection of their own to a
server: those of banyan-proxy, and the client library."""
import os
import signal

from client.client_promises_test import error_of, make_group
from client.client_test import Driver, reads
from lib.nodes import Nodes
from lib.ports import free_port
from lib.proxy import start_proxy, url_of
from lib.resp import ReplyError
from lib.wait import wait_until
from proxy.proxy_routes_test import make_group as make_pair
from proxy.proxy_succession_test import replace

REPLICAS = ("--reads", "prefer-replica", "--max-lag", "60000")


def test_a_client_of_the_proxy_asks_for_certain_writes(nodes: Nodes):
    primary, replica = make_group(nodes)
    proxy = start_proxy(nodes, url_of(primary, replica), "--workers", "1")
    with proxy.client() as one, proxy.client() as two, proxy.client() as plain:
        assert one.pipeline([("SET", "k", 0), ("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 60000),
                             ("SET", "k", 1)]) == ["OK"] * 3
        assert replica.call("GET", "k") == b"1"
        assert two.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 60000) == "OK"
        replica.pause()
        one.send("SET", "one", 1), two.send("SET", "two", 1)
        wait_until(lambda: plain.call("EXISTS", "one", "two") == 2, "neither holds up the other")
        assert plain.call("SET", "k", 2) == "OK"
        replica.resume()
        assert one.read().plain() == two.read().plain() == "OK"

        assert one.call("CLIENT", "DURABILITY", "QUORUM", "TIMEOUT", 100) == "OK"
        assert error_of(one, "CLIENT", "DURABILITY", "MAYBE") == "ERR syntax error"
        assert one.call("SELECT", 1) == "OK"
        replica.pause()
        assert error_of(one, "SET", "k", 3).startswith("UNCERTAIN ")
        block = one.pipeline([("MULTI",), ("SET", "k", 4), ("EXEC",)])
        assert str(block[2]).startswith("UNCERTAIN "), block
        assert error_of(one, "SETNX", "k", 4).startswith("UNCERTAIN "), "it changes nothing"
        one.send("BLPOP", "jobs", 0)
        wait_until(lambda: primary.info("clients")["total_blocking_keys"] == "1", "it waits")
        plain.pipeline([("SELECT", 1), ("RPUSH", "jobs", "j")])
        assert str(one.read().plain()).startswith("UNCERTAIN ")
        assert one.call("CLIENT", "DURABILITY", "ASYNC") == one.call("SET", "k", 5) == "OK"
        assert two.call("RESET") == "RESET" and two.call("SET", "k", 6) == "OK"
        replica.resume()


def test_certain_writes_outlive_the_process_of_the_proxy(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    with proxy.client() as client:
        assert client.call("CLIENT", "DURABILITY", "QUORUM") == "OK"
        successor = replace(proxy)
        try:
            wait_until(lambda: not proxy.is_running(), "the client has moved")
            assert error_of(client, "SET", "k", 1).startswith("NOREPLICAS ")
        finally:
            os.kill(successor, signal.SIGKILL)


def test_the_library_asks_for_certain_writes(nodes: Nodes):
    primary, replica = make_group(nodes)
    with Driver(url_of(primary, replica), "--quorum-of", "2", "ask") as driver:
        assert driver.ask("set k 1") == "OK"
        assert replica.call("GET", "k") == b"1"
        replica.pause()
        assert "UNCERTAIN" in driver.ask("set k 2")
        replica.kill()
        wait_until(lambda: primary.info("replication")["connected_slaves"] == "0", "it is gone")
        primary.call("CLIENT", "KILL", "TYPE", "normal")
        assert driver.ask("get k") == "2"  # on a new connection
        assert "NOREPLICAS" in driver.ask("set k 3")
    with Driver(url_of(primary), "--quorum-of", "1", "ask") as driver:
        assert "must be between 2 and 1000" in driver.ask("set k 4")
    assert primary.call("GET", "k") == b"2"


def test_a_position_travels_between_proxies_and_the_library(nodes: Nodes):
    primary, replica, link = make_pair(nodes)
    primary.call("CONFIG", "SET", "repl-ping-replica-period", 3600)  # a ping moves the position
    url = url_of(primary, replica)
    first, second = (start_proxy(nodes, url, *REPLICAS, "--read-own-writes") for _ in range(2))
    with (first.client() as writer, second.client() as reader,
          Driver(url, "--zone", ":60000", "--own-writes", "ask") as driver):
        primary.call("RPUSH", "k", "old", "new")
        primary.call("SET", "v", "old")
        for read in (lambda: reader.call("GET", "v"), lambda: driver.ask("replica get v")):
            count = reads(replica)
            wait_until(lambda: read() and reads(replica) > count, "it reads from the replica")
        nodes.wait_in_step(primary, replica)
        link.stall()
        writer.call("SET", "v", "new")
        wait_until(lambda: reader.call("GET", "v") == b"old" and
                   driver.ask("replica get v") == "old", "both read from the replica")
        before = writer.call("CLIENT", "POSITION")
        _, position = writer.pipeline([("BLPOP", "k", 0), ("CLIENT", "POSITION")])
        assert position != before, "it is behind a write that took another connection"
        assert driver.ask("client position") == position.decode()
        assert replica.error_of("CLIENT", "READ-AFTER", position, 0).startswith("BEHIND ")
        assert reader.pipeline([("CLIENT", "READ-AFTER", position), ("GET", "v")]) == ["OK", b"new"]
        assert reader.call("GET", "v") == b"new"
        assert driver.ask(f"client read-after {position.decode()}") == "OK"
        assert driver.ask("replica get v") == "new"
        assert error_of(reader, "CLIENT", "READ-AFTER", "a" * 40 + ":5").startswith("UNCERTAIN ")
        link.resume()
        assert replica.call("CLIENT", "READ-AFTER", position, 20_000) == "OK"


def test_the_position_of_a_write_that_may_be_lost_is_confirmed_nowhere(nodes: Nodes):
    def restart(old, new):
        old.kill()
        old.start()
        return old

    def replace_after_its_death(old, new):
        new.call("REPLICAOF", "NO", "ONE")
        old.kill()
        return new

    def demote(old, new):
        new.call("REPLICAOF", "NO", "ONE")
        old.follow(new)
        return new

    for lose in (restart, replace_after_its_death, demote):
        old, new = make_group(nodes)
        url = url_of(old, new)
        proxy = start_proxy(nodes, url, "--workers", "1")
        with proxy.client() as writer, proxy.client() as idle, Driver(url, "ask") as driver:
            assert writer.call("SET", "k", 0) == driver.ask("set k 0") == "OK"
            # It misses the next writes. As a primary it would attract the clients while the old one
            # restarts.
            new.call("REPLICAOF", "127.0.0.1", free_port())
            assert writer.call("SET", "k", 1) == driver.ask("set k 1") == "OK"
            primary = lose(old, new)
            for position in (writer.call("CLIENT", "POSITION"), driver.ask("client position")):
                refusal = primary.error_of("CLIENT", "READ-AFTER", position, 0)
                assert refusal.startswith("UNCERTAIN "), (lose.__name__, refusal)
            assert primary.call("CLIENT", "READ-AFTER", idle.call("CLIENT", "POSITION"), 0) == "OK"
            wait_until(lambda: writer.call("SET", "k", 2) and confirms(primary, writer),
                       "a new write has a position")


def confirms(server, writer):
    try:
        return server.call("CLIENT", "READ-AFTER", writer.call("CLIENT", "POSITION"), 0) == "OK"
    except ReplyError:
        return False


def test_positions_that_would_promise_nothing_are_refused(nodes: Nodes):
    primary, other = nodes.banyan(), nodes.banyan()
    position = primary.call("CLIENT", "POSITION")
    assert "--read-own-writes" in start_proxy(nodes, url_of(primary, other), *REPLICAS).error_of(
        "CLIENT", "READ-AFTER", position)
    ring = start_proxy(nodes, url_of(primary), url_of(other))
    for words in (("POSITION",), ("READ-AFTER", position)):
        assert "applies to one group" in ring.error_of("CLIENT", *words)
