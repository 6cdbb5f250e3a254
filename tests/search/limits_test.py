"""Indexes and queries keep to the limits of their server, and operators can see them."""
import signal
import subprocess
from pathlib import Path

from backup.target_test import backup_of
from lib.cluster import make_cluster, my_id, slot_of
from lib.nodes import Node, Nodes, server_path
from lib.proxy import start_proxy, url_of
from lib.search import CREATE, fill, index_info, item
from lib.sites import Sites
from lib.wait import wait_until
from relay.copies import url

COUNT = ("FT.SEARCH", "items", "*", "LIMIT", 0, 0)


def answer(node: Node, *words: object) -> object:
    """An error is returned too."""
    with node.client(timeout_s=120) as client:
        return client.pipeline([words])[0]


def doctor(node: Node) -> tuple[int, str]:
    done = subprocess.run([Path(server_path()).with_name("banyan"), "doctor", node.address],
                          capture_output=True, text=True, timeout=100)
    return done.returncode, done.stdout


def limit_to(node: Node, room: int) -> None:
    node.call("CONFIG", "SET", "maxmemory", int(node.info("memory")["used_memory"]) + room,
              "maxmemory-policy", "allkeys-lru")


def test_other_clients_run_while_the_keys_of_an_index_are_deleted(nodes: Nodes):
    for threads in (1, 3):
        primary = nodes.banyan(threads=threads, repl_diskless_sync_delay=0, appendonly="yes")
        replica = nodes.banyan()
        replica.follow(primary)
        primary.call(*CREATE)
        fill(primary, 6000)
        primary.call("SET", "other", 1)
        with primary.client() as dropper:
            dropper.send("FT.DROPINDEX", "items", "DD")
            wait_until(lambda: primary.call("DBSIZE") < 6001, "the deletion begins", 60, 0)
        wait_until(lambda: replica.call("FT._LIST") == [] and replica.call("DBSIZE") == 1,
                   "the deletion ends without its client", 60)
        assert primary.call("KEYS", "*") == [b"other"]
        wait_until(lambda: sum(file.read_bytes().count(b"MULTI")
                               for file in primary.folder.glob("*/*.incr.aof")) > 5,
                   "the log has a transaction for each slice")
        primary.call(*CREATE)
        fill(primary, 6000)
        with primary.client(timeout_s=60) as client:
            replies = client.pipeline([("MULTI",), ("FT.DROPINDEX", "items", "DD"), ("DBSIZE",),
                                       ("EXEC",)])
        assert replies[-1] == ["OK", 1]


def test_a_cluster_and_active_sites_delete_the_keys_of_a_large_index(nodes: Nodes):
    shards, _ = make_cluster(nodes, 2, 0)
    proxy = start_proxy(nodes, "redis+cluster://" + shards[0].address)
    sites = Sites(nodes)
    for door, servers in ((proxy, shards), (sites.nodes[0], sites.nodes)):
        door.call(*CREATE)
        fill(door, 4000)
        assert answer(servers[0], "FT.DROPINDEX", "items", "DD") == "OK"
        wait_until(lambda: [(each.call("DBSIZE"), each.call("FT._CATALOG").count(b"INDEX"))
                            for each in servers] == [(0, 0)] * 2, "all keys have gone", 60)


def test_cursors_share_one_account_and_evict_nothing(nodes: Nodes):
    node = nodes.banyan()
    node.call(*CREATE)
    fill(node, 12_000)
    limit_to(node, 2 << 20)
    replies = [answer(node, "FT.AGGREGATE", "items", "*", "LOAD", "*", "WITHCURSOR", "COUNT", 5)
               for _ in range(8)]
    assert isinstance(replies[0], list) and "OOM Other queries and open cursors" in str(replies[-1])
    node.call("SET", "write", 1)
    info = node.info("search")
    assert 2 << 20 < int(info["search_used_memory_queries"]) < 4 << 20
    assert node.call("DBSIZE") == 12_001 and info["search_total_num_docs_in_indexes"] == "12000"
    assert answer(node, "FT.AGGREGATE", "items", "*", "GROUPBY", 1, "@kind")[0] == 3
    for reply in replies[:int(info["search_global_total"])]:
        node.call("FT.CURSOR", "DEL", "items", reply[1])
    wait_until(lambda: node.info("search")["search_used_memory_queries"] == "0", "all is free")


def test_an_index_that_does_not_fit_is_built_when_there_is_room(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    if "jemalloc" not in node.info("memory")["mem_allocator"]:
        return  # other allocators do not count by thread
    fill(node, 20_000)
    limit_to(node, 1 << 20)
    node.call(*CREATE)
    wait_until(lambda: "OOM The index 'items' does not fit" in str(answer(node, *COUNT)),
               "the build fails", 60)
    assert index_info(node)["Index Errors"][-1] == b"OOM failure"
    code, text = doctor(node)
    assert code == 1 and "The index items does not fit" in text
    assert node.call("DBSIZE") == 20_000 and node.info("server")["serves_reads"] == "1"
    node.call(*item(20_000))
    limit_to(node, 40 << 20)
    wait_until(lambda: answer(node, *COUNT) == [20_001], "the index is built", 60)


def fill_with_unique_words(node: Node, count: int) -> None:
    words = (" ".join(f"{field}x{n}" for field in "abcd") for n in range(count))
    with node.client(timeout_s=120) as client:
        client.pipeline([("HSET", f"k{n}", "t", text, "u", text.replace("x", "y"))
                         for n, text in enumerate(words)])


def outcome_of_build(node: Node, name: str) -> str:
    def is_over():
        info = index_info(node, name)
        return info["indexing"] == 0 or info["Index Errors"][-1] == b"OOM failure"
    wait_until(is_over, "the build ends", 60)
    return str(answer(node, "FT.SEARCH", name, "*", "LIMIT", 0, 0))


def test_a_build_counts_memory_that_is_being_freed_only_once(nodes: Nodes):
    node = nodes.banyan(threads=1)
    if "jemalloc" not in node.info("memory")["mem_allocator"]:
        return  # other allocators do not count by thread

    def used():
        return int(node.info("memory")["used_memory"])

    def replace(removal, *fields):
        limit_to(node, 1 << 20)
        with node.client(timeout_s=60) as client:
            client.pipeline([("MULTI",), removal, ("FT.CREATE", "new", "SCHEMA", *fields),
                             ("EXEC",)])
        outcome = outcome_of_build(node, "new")
        node.call("CONFIG", "SET", "maxmemory", 0)
        node.call("FT.DROPINDEX", "new")
        wait_until(lambda: used() < data + (2 << 20), "only the keys are left", 60)
        return outcome

    def add_index():
        node.call("FT.CREATE", "old", "SCHEMA", "t", "TEXT")
        assert outcome_of_build(node, "old") == "[50000]"
        return "FT.DROPINDEX", "old"

    def add_set():
        for start in range(0, 500_000, 10_000):
            node.call("SADD", "set", *(f"m{n:043}" for n in range(start, start + 10_000)))
        return "UNLINK", "set"

    fill_with_unique_words(node, 50_000)
    data = used()
    for add in (add_index, add_set):
        assert replace(add(), "t", "TEXT") == "[50000]"
        assert "does not fit" in replace(add(), "t", "TEXT", "u", "TEXT"), add.__name__
    assert node.call("DBSIZE") == 50_000


def test_a_server_is_not_ready_until_it_can_search(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes", threads=1)
    fill(node, 20_000)
    with node.client(timeout_s=60) as client:
        _, info = client.pipeline([("MULTI",), CREATE, ("INFO",), ("EXEC",)])[-1]
        assert b"serves_reads:1" in info and b"state=building" in info
        _, info = client.pipeline([("DEBUG", "RELOAD"), ("INFO",)])
        assert b"reads_refusal:INDEXING" in info and b"search_indexes_unready:1" in info
    wait_until(lambda: node.info("server")["serves_reads"] == "1", "the server is ready", 100)
    assert index_info(node)["indexing"] == 0 and answer(node, *COUNT) == [20_000]


def test_an_open_slot_is_a_finding_if_there_are_indexes(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0)
    slot = slot_of("{b}")
    target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(target))
    assert f"slot {slot}" not in doctor(source)[1]
    source.call(*CREATE)
    code, text = doctor(source)
    assert code == 1 and f"moves slot {slot} key by key" in text and "--cluster fix" in text, text


def test_searches_through_the_proxy_share_a_few_connections(nodes: Nodes):
    first, second = nodes.banyan(maxclients=40), nodes.banyan(maxclients=40)
    for servers in ([url_of(first)], [url_of(first), url_of(second)]):
        proxy = start_proxy(nodes, *servers, "--workers", "1")
        answer(proxy, *CREATE)
        clients = [proxy.client(timeout_s=60) for _ in range(100)]
        first.process.send_signal(signal.SIGSTOP)
        for client in clients:
            client.send(*COUNT)
        first.process.send_signal(signal.SIGCONT)
        assert [client.answer() for client in clients] == [[0]] * 100
        proxy.kill()
    assert first.info("stats")["rejected_connections"] == "0"


def test_numbers_keep_their_digits(nodes: Nodes):
    shards, _ = make_cluster(nodes, 2, 0)
    numbers = [b"9007199254740993", b"0.1234567890123456"]
    shards[0].call("FT.CREATE", "i", "ON", "JSON", "SCHEMA", "$.a", "AS", "a", "NUMERIC")
    shards[0].call("JSON.SET", "{b}", "$", b'{"a":%s,"b":%s}' % tuple(numbers))
    assert shards[1].call("FT.SEARCH", "i", "*", "RETURN", 2, "a", "$.b")[2][1::2] == numbers
    assert shards[1].call("FT.AGGREGATE", "i", "*", "GROUPBY", 1, "@a")[1] == [b"a", numbers[0]]


def test_a_restore_keeps_newer_keys_and_aliases_in_its_indexes(nodes: Nodes):
    skipping = (*CREATE[:2], "SKIPINITIALSCAN", *CREATE[2:])
    node, destination = backup_of(nodes, skipping, item(0))
    fill(node, 5000)
    node.call("FT.ALIASADD", "shop", "items")
    catalog = node.call("FT._CATALOG")
    destination.succeed("restore", "--into", url(node), "--replace")
    assert node.call("FT._CATALOG") == catalog
    node.call("FT.ALTER", "items", "SCHEMA", "ADD", "more", "TAG")
    destination.succeed("restore", "--into", url(node), "--replace")
    assert node.call("FT.SEARCH", "shop", "*", "LIMIT", 0, 0) == [5000]
    assert len(index_info(node)["attributes"]) == 3


def test_a_restore_spares_the_index_behind_an_alias_of_its_target(nodes: Nodes):
    _, destination = backup_of(nodes, CREATE, ("FT.ALIASADD", "shop", "items"), item(0))
    first, second = nodes.banyan(), nodes.banyan()
    for node, alias in ((first, "items"), (second, "shop")):
        node.call("FT.CREATE", "own", "SCHEMA", "kind", "TAG")
        node.call("FT.ALIASADD", alias, "own")
    destination.succeed("restore", "--into", url(first), "--replace")
    assert first.call("FT._LIST") == [b"items", b"own"]
    assert "shop" in destination.fail("restore", "--into", url(second))
    assert second.call("FT.ALIASLIST", "own") == [b"shop"]


def test_an_index_of_all_keys_spares_the_slot_map_when_it_deletes_them(nodes: Nodes):
    node = nodes.banyan()
    node.call("HSET", "banyan:slots", "version", 1)
    fill(node, 3)
    node.call("FT.CREATE", "all", "SCHEMA", "kind", "TAG")
    node.call("FT.DROPINDEX", "all", "DD")
    assert node.call("KEYS", "*") == [b"banyan:slots"]
