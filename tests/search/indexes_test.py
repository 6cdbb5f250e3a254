"""Search on one server and its replicas."""
import threading

from lib.nodes import Node, Nodes
from lib.resp import ReplyError
from lib.search import ALL, CREATE, fill, found, index_info, item, numbers_in, wait_built
from lib.wait import wait_until


def with_items(node: Node, count: int) -> Node:
    node.call(*CREATE)
    fill(node, count)
    return node


def used_memory(node: Node) -> int:
    return int(node.info("memory")["used_memory"])


def test_every_way_of_changing_a_key_reaches_the_index(nodes: Nodes):
    for threads in (1, 3):
        node = with_items(nodes.banyan(threads=threads), 8)
        client, payload = node.client(), node.call("DUMP", "item:0")
        for words, wanted in (
                (("RENAME", "item:0", "item:10"), [1, 2, 3, 4, 5, 6, 7, 10]),
                (("RENAME", "item:1", "elsewhere"), [2, 3, 4, 5, 6, 7, 10]),
                (("COPY", "elsewhere", "item:11"), [2, 3, 4, 5, 6, 7, 10, 11]),
                (("MOVE", "item:2", 1), [3, 4, 5, 6, 7, 10, 11]),
                (("SET", "item:3", "text"), [4, 5, 6, 7, 10, 11]),
                (("RESTORE", "item:3", 0, payload, "REPLACE"), [3, 4, 5, 6, 7, 10, 11]),
                (("HDEL", "item:4", "text", "kind", "number"), [3, 5, 6, 7, 10, 11]),
                (("UNLINK", "item:5", "item:6"), [3, 7, 10, 11])):
            assert numbers_in(client.pipeline([words, ALL])[1]) == wanted, words
        client.pipeline([("SWAPDB", 0, 1), ("SELECT", 1)])
        client.call("HPEXPIRE", "item:7", 1, "FIELDS", 1, "kind")
        wait_until(lambda: client.call("HEXISTS", "item:7", "kind") == 0, "the field expires")
        assert client.call("FT.SEARCH", "items", "@kind:{k1}", "NOCONTENT") == [1, b"item:11"]


def test_scripts_and_transactions_find_their_own_writes(nodes: Nodes):
    node = with_items(nodes.banyan(threads=2), 2)
    replies = node.client().pipeline([("MULTI",), item(2), ALL, ("DEL", "item:0"), ALL, ("EXEC",)])
    assert [numbers_in(reply) for reply in replies[-1][1::2]] == [[0, 1, 2], [1, 2]]
    script = "redis.call('DEL', KEYS[1]) return redis.call(unpack(ARGV))"
    assert numbers_in(node.call("EVAL", script, 1, "item:1", *ALL)) == [2]


def test_clients_of_several_workers_find_what_they_wrote(nodes: Nodes):
    node, missed = with_items(nodes.banyan(threads=4), 0), []

    def write_and_find(first: int) -> None:
        with node.client() as client:
            for number in range(first, 1200, 4):
                _, reply = client.pipeline(
                    [item(number), ("FT.SEARCH", "items", f"word{number}", "NOCONTENT")])
                if reply != [1, b"item:%d" % number]:
                    missed.append(reply)

    threads = [threading.Thread(target=write_and_find, args=(first,)) for first in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert not missed and found(node) == list(range(1200))


def test_definitions_are_in_files_and_on_replicas(nodes: Nodes):
    for preamble in ("yes", "no"):
        primary = with_items(nodes.banyan(appendonly="yes", aof_use_rdb_preamble=preamble,
                                          repl_diskless_sync_delay=0), 50)
        replica = nodes.banyan(threads=3)
        replica.follow(primary)
        primary.call("FT.ALIASADD", "alias", "items")
        primary.call("FT.CREATE", "gone", "SCHEMA", "text", "TEXT")
        primary.call("FT.DROPINDEX", "gone")
        primary.call(*item(50))
        nodes.wait_in_step(primary, replica)
        assert replica.error_of("FT.DROPINDEX", "items").startswith("READONLY")

        def check(node: Node) -> None:
            assert numbers_in(node.call(ALL[0], "alias", *ALL[2:])) == list(range(51))
            assert len(node.call("FT._LIST")) == 1

        check(replica)
        replica.call("SAVE")
        check(replica.restart())
        check(primary.restart())
        primary.call("BGREWRITEAOF")
        wait_until(lambda: primary.info("persistence")["aof_rewrites"] == "1" and
                   primary.info("persistence")["aof_rewrite_in_progress"] == "0", "it is rewritten")
        check(primary.restart())


def test_a_replica_without_search_keeps_the_keys(nodes: Nodes):
    primary, replica = with_items(nodes.banyan(repl_diskless_sync_delay=0), 5), nodes.redis()
    replica.follow(primary)
    primary.call("FT.ALIASADD", "alias", "items")
    primary.call("FT.DROPINDEX", "items", "DD")
    primary.call("SET", "after", 1)
    wait_until(lambda: replica.call("KEYS", "*") == [b"after"], "the replica follows")


def test_after_a_start_an_answer_is_complete_or_an_error(nodes: Nodes):
    node = with_items(nodes.banyan(), 60_000)
    node.call("SAVE")
    client = node.restart().client(timeout_s=60)
    hasty, = client.pipeline([("FT.SEARCH", "items", "common", "LIMIT", 0, 0, "TIMEOUT", 1)])
    assert hasty == [60_000] or isinstance(hasty, ReplyError), hasty
    assert client.call("FT.SEARCH", "items", "common", "LIMIT", 0, 0, "TIMEOUT", 0) == [60_000]


def test_a_long_query_lets_others_run_and_ends_at_its_timeout(nodes: Nodes):
    node = nodes.banyan()
    fill(node, 60_000)
    node.call(*CREATE)
    wait_built(node)
    steps = [word for _ in range(30) for word in ("APPLY", "upper(@text)", "AS", "text")]
    query = ("FT.AGGREGATE", "items", "*", "LOAD", 1, "@text", *steps, "GROUPBY", 0,
             "REDUCE", "COUNT_DISTINCT", 1, "@text", "AS", "n")
    slow = node.client(timeout_s=60)
    slow.send(*query, "TIMEOUT", 0)
    wait_until(lambda: node.info("clients")["blocked_clients"] == "1" or slow.has_data(),
               "the query runs")
    assert not slow.has_data(), "INFO was answered only after the query"
    assert slow.answer() == [1, [b"n", b"60000"]]
    assert "Timeout" in node.error_of(*query, "TIMEOUT", 1)


def test_a_cursor_returns_each_row_once(nodes: Nodes):
    node = with_items(nodes.banyan(threads=2), 25)
    (_, *rows), cursor = node.call("FT.AGGREGATE", "items", "*", "LOAD", 1, "@number",
                                   "WITHCURSOR", "COUNT", 10)
    node.call("DEL", "item:24")
    for _ in range(2):
        (_, *more), cursor = node.client().call("FT.CURSOR", "READ", "items", cursor)
        rows += more
    assert cursor == 0 and sorted(int(row[1]) for row in rows) == list(range(25))


def test_an_index_takes_memory_and_gives_it_back(nodes: Nodes):
    node = nodes.banyan(maxmemory_policy="allkeys-random")
    empty = used_memory(node)
    fill(node, 40_000)
    plain = used_memory(node)
    node.call(*CREATE)
    wait_built(node)
    full = used_memory(node)
    assert full > plain + 1_000_000
    node.call("CONFIG", "SET", "maxmemory", plain)
    wait_until(lambda: used_memory(node) <= plain, "keys are evicted", 30)
    node.call("CONFIG", "SET", "maxmemory", 0)
    keys = node.call("KEYS", "item:*")
    assert 3000 < len(keys) < 40_000 and found(node) == numbers_in([len(keys), *keys])
    node.call("DEL", *keys)
    assert int(index_info(node)["num_docs"]) == 0
    wait_until(lambda: used_memory(node) < empty + (full - empty) / 3, "the memory is free")


def test_a_user_searches_only_indexes_whose_keys_it_may_read(nodes: Nodes):
    node = with_items(nodes.banyan(), 3)
    cursor = node.call("FT.AGGREGATE", "items", "*", "WITHCURSOR", "COUNT", 1)[1]

    def refusals(keys: str, *commands: tuple) -> list[bool]:
        node.call("ACL", "SETUSER", "app", "reset", "on", ">secret", "+@search", keys)
        replies = node.client().pipeline([("AUTH", "app", "secret"), *commands])[1:]
        return [isinstance(reply, ReplyError) for reply in replies]

    commands = (ALL, ("FT.AGGREGATE", "items", "*"), ("FT.DROPINDEX", "items", "DD"),
                ("FT.CURSOR", "READ", "items", cursor))
    for keys in ("~other:*", "~item:1*", "%W~other:*"):
        assert refusals(keys, *commands) == [True] * 4, keys
    assert refusals("%R~item:*", *commands) == [False, False, True, True]
    assert refusals("~item:*", *commands) == [False, False, False, True]
