"""Commands whose keys are on several servers, or that concern all servers: through banyan-proxy and
with the client library, before rings and clusters."""
import time
from collections.abc import Callable
from contextlib import ExitStack

from client.client_test import Driver
from lib.cluster import make_cluster, slot_of
from lib.nodes import Node, Nodes, server_path
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import ReplyError
from lib.wait import wait_until
from sentinel.sentinel_test import sentinel, wait_known

Ask = Callable[[str], str]  # a command; its reply as the driver writes it


def text_of(reply) -> str:
    if isinstance(reply, list):
        return "[" + " ".join(map(text_of, reply)) + "]"
    if isinstance(reply, ReplyError):
        return f"error {reply}"
    return "(nil)" if reply is None else reply.decode() if isinstance(reply, bytes) else str(reply)


def through(proxy: Proxy) -> Ask:
    client = proxy.client()
    return lambda command: text_of(client.pipeline([tuple(command.split())])[0])


def check_keys(ask: Ask) -> int:
    """A command does all of its work, or says that the keys are in several places. Returns how many
    of 36 did so."""
    ask("sadd a x")
    ask("rpush list 3 1 2")
    ask("geoadd places 13.36 38.11 Palermo")
    refused = 0
    for i in range(12):
        for command in (f"rename from to{i}", f"sort list limit 0 3 store to{i}",
                        f"georadius places 13 38 200 km store to{i}"):
            ask("set from x")
            ask(f"del to{i}")
            is_refused = "CROSSSLOT" in ask(command)
            assert ask(f"exists to{i}") == str(int(not is_refused)), command
            refused += is_refused
        ask(f"sadd a{i} y")
        assert "CROSSSLOT" in (union := ask(f"sunion a a{i}")) or len(union) == len("[x y]")
        ask(f"del m{i} n{i}")
        is_refused = "CROSSSLOT" in ask(f"msetnx m{i} 1 n{i} 2")
        assert ask(f"mget m{i} n{i}") == ("[(nil) (nil)]" if is_refused else "[1 2]")
    return refused


def check_patterns(ask: Ask) -> None:
    """SORT looks at keys that no word names, where they are sure to be on its server."""
    for key in ("{t}w_1 9", "{t}w_2 8", "w_1 9"):
        ask(f"set {key}")
    ask("rpush {t}list 1 2")
    assert ask("sort {t}list by {t}w_*") == "[2 1]"
    assert ask("sort {t}list get # get {t}w_*") == "[1 9 2 8]"
    assert ask("sort {t}list by nosort") == "[1 2]"
    for command in ("sort {t}list by w_*", "sort_ro {t}list get w_*"):
        assert "CROSSSLOT" in ask(command)


def check_all(ask: Ask, servers: list[Node]) -> None:
    for i in range(40):
        ask(f"set key{i} x")
    found = {ask("randomkey") for _ in range(60)}
    holders = [server for server in servers
               if {key.decode() for key in server.call("KEYS", "*")} & found]
    assert holders == servers
    with ExitStack() as stack:
        for server in servers:
            stack.enter_context(server.client()).call("SUBSCRIBE", "news")
        assert ask("pubsub channels news") == "[news]"
    began = [server.call("LASTSAVE") for server in servers]
    wait_until(lambda: time.time() >= max(began) + 1, "another second")
    assert ask("save") == "OK"
    assert all(server.call("LASTSAVE") > then for server, then in zip(servers, began))


def check_ring(ask: Ask, servers: list[Node]) -> None:
    assert 0 < check_keys(ask) < 36
    check_patterns(ask)
    check_all(ask, servers)
    assert ask("swapdb 0 1") == "OK"
    assert ask("dbsize") == "0" and ask("randomkey") == "(nil)"
    for server in servers:
        server.call("ACL", "SETUSER", "default", "-randomkey")
        assert "NOPERM" in ask("randomkey")
        server.call("ACL", "SETUSER", "default", "+randomkey")
    assert ask("set one x") == "OK" and {ask("randomkey") for _ in range(10)} == {"one"}


def test_a_ring_behind_the_proxy(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(2)]
    proxy = start_proxy(nodes, *map(url_of, servers), "--ring", "rendezvous")
    check_ring(through(proxy), servers)


def test_a_ring_and_the_library(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(2)]
    urls = ",".join(f"{url_of(server)}*1" for server in servers)
    with Driver(f"ring:jedis,{urls}", "ask") as driver:
        check_ring(driver.ask, servers)
        check_pipelines(driver.ask)


def check_pipelines(ask: Ask) -> None:
    """What holds for a command holds for it in pipelines and transactions, too."""
    refused = 0
    for i in range(12):
        ask("set from x")
        answers = ask(f"together set k 1 , rename from to{i} , get k")
        assert answers.startswith("OK ") and answers.endswith(" 1"), answers
        is_refused = "CROSSSLOT" in answers
        assert ask(f"exists to{i}") == str(int(not is_refused))
        ask("set from x")
        assert ("one slot" in ask(f"atomic set from y , rename from to{i}")) == is_refused
        assert ("one slot" in ask(f"watching from , set to{i} z")) == is_refused
        refused += is_refused
    assert 0 < refused < 12
    assert ask("watching from , set from z") == "done" and ask("get from") == "z"


def test_a_cluster(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0)
    url = f"redis+cluster://{primaries[0].address}"
    ask = through(start_proxy(nodes, url))
    assert check_keys(ask) == 36
    check_all(ask, primaries)
    began = time.monotonic()
    assert ask("select 1") == "error ERR SELECT is not allowed in cluster mode"
    assert "WRONGPASS" in ask("auth nobody wrong")
    assert time.monotonic() < began + 5
    assert ask("select 0") == "OK" and ask("set a 1") == "OK"
    with Driver(url, "ask") as driver:
        assert check_keys(driver.ask) == 36
        check_all(driver.ask, primaries)
    began = time.monotonic()
    with Driver(url.replace("//", "//nobody:wrong@"), "ask") as driver:
        assert "WRONGPASS" in driver.ask("get a")
    assert time.monotonic() < began + 10


def test_what_a_transaction_reads_and_watches_has_to_be_on_its_server(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0)
    here, *others = [next(f"k{i}" for i in range(100)
                          if slot_of(f"k{i}") // 8192 == half and i >= least)
                     for half, least in ((0, 0), (0, 50), (1, 0))]
    near, far = others
    with Driver(f"redis+cluster://{primaries[0].address}", "ask") as driver:
        for key in (here, near, far):
            assert driver.ask(f"set {key} 1") == "OK"
        for command in (f"get {near}", f"watch {near}", "unwatch", "ping"):
            answer = driver.ask(f"watching {here} , now {command} , incr {here}")
            assert answer == "done", (command, answer)
        assert driver.ask(f"get {here}") == "5"
        for command in (f"get {far}", f"watch {far}"):
            assert "on one server" in driver.ask(f"watching {here} , now {command}"), command
        assert "one slot" in driver.ask(f"watching {here} , incr {near}")


def test_commands_that_would_change_a_shared_connection(nodes: Nodes):
    server = nodes.banyan()
    with Driver(url_of(server), "ask") as driver:
        for command in ("subscribe x", "psubscribe x*", "ssubscribe x", "unsubscribe", "select 1",
                        "client durability quorum", "client no-touch on", "client no-evict on",
                        "client reply off", "client tracking on", "client setname x",
                        "script debug yes", "monitor", "multi", "quit", "reset"):
            assert "would change the state of a connection" in driver.ask(command), command
            assert driver.ask("set a 1") == "OK"
            error = driver.ask(f"together set a 2 , {command}")
            assert "would change the state of a connection" in error
            assert "cannot contain" in driver.ask(f"atomic set a 3 , {command}")
            assert driver.ask("get a") == "2"
        assert "cannot contain" in driver.ask("watching a , select 1")
        assert "cannot contain" in driver.ask("watching a , now select 1")
        assert "cannot contain" in driver.ask("watching a , watch b")


def test_replicas_that_lag_send_reads_to_the_primary(nodes: Nodes):
    settings = {"replica_max_lag": 600, "repl_diskless_sync_delay": 0}
    primary, replica = nodes.banyan(**settings), nodes.banyan(**settings)
    link = nodes.cutter(primary)
    replica.follow(link)
    primary.call("SET", "k", "1")
    wait_until(lambda: replica.error_of("GET", "k") == "no error but b'1'", "it serves")
    url = url_of(primary, replica)
    proxy = start_proxy(nodes, url, "--reads", "prefer-replica")
    with Driver(url, "ask") as driver:
        assert driver.ask("replica get k") == "1" == text_of(proxy.call("GET", "k"))
        link.stall()
        primary.call("SET", "k", "2")
        wait_until(lambda: "BEHIND" in replica.error_of("GET", "k"), "it lags")
        for _ in range(20):
            assert driver.ask("replica get k") == driver.ask("nearest get k") == "2"
            assert proxy.call("GET", "k") == b"2"


def test_a_member_of_a_ring_may_be_a_sentinel_group(nodes: Nodes):
    settings = {"repl_diskless_sync_delay": 0}
    alone, primary, replica = nodes.banyan(), nodes.banyan(**settings), nodes.banyan(**settings)
    replica.follow(primary)
    watchers = [sentinel(nodes, server_path(), primary, "sentinel down-after-milliseconds g 500")
                for _ in range(2)]
    wait_known(watchers, 1)
    with Driver(f"ring:jedis,redis+sentinel://{watchers[0].address}/g*1,{url_of(alone)}*1",
                "ask") as driver:
        for i in range(40):
            assert driver.ask(f"set key{i} {i}") == "OK"
        assert alone.call("DBSIZE") + primary.call("DBSIZE") == 40
        assert min(alone.call("DBSIZE"), primary.call("DBSIZE")) > 5
        nodes.wait_in_step(primary, replica)
        primary.kill()
        assert [driver.ask(f"get key{i}") for i in range(40)] == [str(i) for i in range(40)]
        assert replica.info("replication")["role"] == "master"
