"""Arrays in files, in the replication stream and through the proxy, also beside Redis 8.8."""
import shutil

from lib import peers
from lib.aof import wait_rewritten
from lib.digest import first_difference
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.sites import Sites
from lib.wait import wait_until

SETTINGS = {"repl_diskless_sync_delay": 0, "enable_debug_command": "yes"}
LAST = 2 ** 64 - 2
TEXTS = [b"", b"\0\xff", b"seven..", b"eight...", b"x" * 70_000, b"0", b"-0", b"007", b"3.0",
         b"-0.0", b"3.14", b"0.1", b"1e3", b"123456789.125", b"%d" % (2 ** 61 - 1), b"%d" % 2 ** 61,
         b"%d" % -2 ** 63, *(repr(n / 7).encode() for n in range(3000))]


def fill(node: Node) -> None:
    with node.client() as client:
        client.call("ARSET", "texts", 4090, *TEXTS)
        client.call("ARMSET", "sparse", *(word for n in range(64) for word in (2 ** n, n)), LAST, 1)
        client.call("ARSEEK", "sparse", LAST + 1)
        client.call("ARRING", "ring", 5, *range(13))
        for first in range(0, 60_000, 5000):
            client.call("ARINSERT", "large", *(f"the element {first + n}" for n in range(5000)))
        client.call("EXPIRE", "large", 3600)


def change(node: Node) -> None:
    for words in (("ARRING", "ring", 3, "x"), ("ARDELRANGE", "large", 50_000, 100, 0, 0),
                  ("ARDEL", "sparse", 1, LAST), ("ARINSERT", "new", 1.5), ("ARSEEK", "texts", 9),
                  ("ARSET", "texts", "+05", "an index that is no plain integer")):
        node.call(*words)


def assert_same(one: Node, other: Node) -> None:
    assert one.call("DBSIZE") >= 4
    with one.client() as first, other.client() as second:
        assert first_difference(first, second) == ""


@peers.needs("redis")
def test_files_payloads_and_streams_go_to_and_from_redis(nodes: Nodes):
    for names in (("banyan", "redis"), ("redis", "banyan")):
        source, replica, reader = (peers.start(nodes, name, **SETTINGS)
                                   for name in (*names, names[1]))
        fill(source)
        replica.follow(source)
        assert_same(source, replica)
        change(source)
        nodes.wait_in_step(source, replica)
        assert_same(source, replica)
        source.call("SAVE")
        reader.kill()
        shutil.copy(source.folder / "dump.rdb", reader.folder)
        assert_same(source, reader.start())
        for key in ("texts", "sparse", "ring"):
            reader.call("RESTORE", key, 0, source.call("DUMP", key), "REPLACE")
        assert_same(source, reader)
        assert reader.call("ARGETRANGE", "texts", 4090, 4089 + len(TEXTS)) == TEXTS


@peers.needs("valkey")
def test_a_replica_without_arrays_is_refused(nodes: Nodes):
    ours, theirs = (peers.start(nodes, name, **SETTINGS) for name in ("banyan", "valkey"))
    theirs.follow(ours)
    ours.call("ARSET", "array", 0, "x")
    wait_until(lambda: "this server has arrays" in ours.log(), "it is refused")
    wait_until(lambda: theirs.info("replication")["master_link_status"] == "down", "it notices")


def test_a_rewritten_append_only_file_holds_the_elements_and_the_cursors(nodes: Nodes):
    for preamble in ("yes", "no"):
        node = nodes.banyan(appendonly="yes", aof_use_rdb_preamble=preamble, **SETTINGS)
        fill(node)
        node.call("BGREWRITEAOF")
        wait_rewritten(node)
        change(node)
        digest = node.call("DEBUG", "DIGEST")
        assert node.restart().call("DEBUG", "DIGEST") == digest
        assert node.call("ARNEXT", "large") == 60_000


def test_a_snapshot_has_the_array_of_its_moment(nodes: Nodes):
    node = nodes.banyan(**SETTINGS)
    fill(node)
    digest = node.call("DEBUG", "DIGEST")
    with node.client() as client:
        client.pipeline([("BGSAVE",), *(("ARSET", "large", n, "changed after the moment")
                                        for n in range(0, 60_000, 50)),
                         ("ARDELRANGE", "large", 10, 40_000), ("ARRING", "large", 7, "x")])
    wait_until(lambda: node.info("persistence")["rdb_bgsave_in_progress"] == "0", "the save ends")
    assert node.call("ARCOUNT", "large") == 7
    node.kill()
    assert node.start().call("DEBUG", "DIGEST") == digest


def test_the_proxy_sends_each_array_to_its_server(nodes: Nodes):
    servers = [nodes.banyan() for _ in range(3)]
    proxy = start_proxy(nodes, *map(url_of, servers), "--ring", "modula:md5")
    for n in range(12):
        assert proxy.call("ARSET", f"key{n}", LAST, n) == 1
        assert proxy.call("ARSCAN", f"key{n}", 0, LAST) == [[b"%d" % LAST, b"%d" % n]]
    assert all(server.call("DBSIZE") for server in servers)


def test_active_sites_copy_an_array_from_its_home(nodes: Nodes):
    ams, fra = Sites(nodes, active_home=["ring*", "ams"]).nodes
    assert "needs a home" in ams.error_of("ARSET", "other", 0, "x")
    assert "HOMESITE" in fra.error_of("ARRING", "ring", 3, "x")
    ams.call("ARRING", "ring", 3, *"abcd")
    ams.call("ARDEL", "ring", 1)
    wait_until(lambda: fra.call("ARLASTITEMS", "ring", 2) == [b"c", b"d"]
               and fra.call("ARCOUNT", "ring") == 2, "the writes arrive")
