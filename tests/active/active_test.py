"""Sites that all take writes (active-site). src/protocols/active has the tests of what merges."""
import random
from contextlib import ExitStack

from lib.load import Writer
from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.wait import wait_until

# An outage that outlasts the backlog then ends in a full copy.
NO_DISK = {"active_backlog_disk_size": 0}


def state_of(node: Node) -> str:
    return node.info("active")["active_state"]


def test_both_sites_take_writes_and_agree_after_a_cut(nodes: Nodes):
    sites = Sites(nodes, threads=2)
    ams, fra = sites.nodes
    ams.call("HSET", "cart", "apples", 1)
    ams.call("RPUSH", "jobs", "a", "b")
    sites.wait_equal()
    listener = ams.client()
    listener.call("SUBSCRIBE", "__active__:+conflict")
    sites.cut()
    ams.call("SET", "title", "first")
    set_at = ams.call("TIME")
    for _ in range(10):
        ams.call("INCR", "visits")
        fra.call("EVAL", "return redis.call('incrby', KEYS[1], 2)", 1, "visits")
    ams.call("DEL", "cart")
    fra.call("HSET", "cart", "pears", 2)
    assert ams.call("BLPOP", "jobs", 1) == [b"jobs", b"a"]
    fra.call("RPUSH", "jobs", "c")
    fra.call("COPY", "jobs", "jobs", "DB", 1)

    def microseconds(time: list[bytes]) -> int:
        return int(time[0]) * 1_000_000 + int(time[1])
    wait_until(lambda: microseconds(fra.call("TIME")) > microseconds(set_at) + 5000, "it is later")
    fra.call("SET", "title", "second")
    sites.mend()
    sites.wait_equal()
    assert ams.call("GET", "visits") == b"30"
    assert ams.call("HGETALL", "cart") == [b"pears", b"2"], "what ams had not seen stays"
    assert ams.call("LRANGE", "jobs", 0, -1) == [b"b", b"c"]
    assert ams.call("GET", "title") == b"second"
    assert ams.call("ACTIVE", "CONFLICTS") == [[b"value", 0, b"title", b"", b"first", b"ams"]]
    assert listener.answer()[2] == b'value 0 "title" "" "first" ams'


def test_waiting_clients_and_subscribers_hear_of_the_other_site(nodes: Nodes):
    ams, fra = Sites(nodes).nodes
    waiter, listener = fra.client(), fra.client()
    listener.call("SUBSCRIBE", "news")
    waiter.send("BLPOP", "jobs", 0)
    ams.call("RPUSH", "jobs", "a")
    ams.call("PUBLISH", "news", "hello")
    assert waiter.answer() == [b"jobs", b"a"]
    assert listener.answer() == [b"message", b"news", b"hello"]
    wait_until(lambda: ams.call("EXISTS", "jobs") == 0, "the job is gone on both sites")


def test_a_site_goes_on_from_its_files(nodes: Nodes):
    """With writes that the other one lacks, from the base of the file and from behind it."""
    sites = Sites(nodes, appendonly="yes", aof_use_rdb_preamble="no")
    ams, fra = sites.nodes
    sites.cut()
    for node in sites.nodes:
        node.call("INCR", "count")
    ams.call("BGREWRITEAOF")
    wait_until(lambda: ams.info("persistence")["aof_rewrites"] == "1"
               and ams.info("persistence")["aof_rewrite_in_progress"] == "0", "it is rewritten")
    ams.call("INCR", "count")
    ams.kill()
    ams.restart()
    ams.call("INCR", "count")
    sites.mend()
    sites.wait_equal()
    assert fra.call("GET", "count") == b"4"
    assert "+peer-exchange" not in ams.log() + fra.log()


def test_a_site_that_lost_everything_copies_the_other(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    ams.call("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end)")
    for key in range(40):
        ams.call("SET", f"key:{key}", random.randbytes(100_000))
    ams.call("SET", "count", 10)
    sites.wait_equal()
    sites.cut()
    ams.kill()
    ams.restart()
    ams.call("INCR", "count")
    door = sites.doors["ams", "fra"]
    before = door.passed["down"]
    door.cut_after(2_500_000)
    door.refuse(False)
    sites.doors["fra", "ams"].resume()
    wait_until(lambda: door.passed["down"] >= before + 2_500_000, "a part has passed")
    fra.call("DEL", *[f"key:{key}" for key in range(0, 40, 2)])
    sites.wait_equal()
    assert ams.call("DBSIZE") == 21 and ams.call("GET", "count") == b"11"
    assert ams.call("FCALL", "f", 0) is None


def test_a_cut_may_outlast_the_backlog_of_both(nodes: Nodes):
    sites = Sites(nodes, active_backlog_size="16kb", **NO_DISK)
    ams, fra = sites.nodes
    ams.call("MSET", "count", 100, "gone:ams", 1, "gone:fra", 1)
    sites.wait_equal()
    sites.cut()
    for node, name in zip(sites.nodes, ("ams", "fra")):
        node.call("DEL", f"gone:{name}")
        for key in range(100):
            node.call("INCRBY", "count", 1 if node is ams else 2)
            node.call("SET", f"{name}:{key}", "x" * 1000)
        wait_until(lambda: node.info("active")["active_traced_keys"] != "0", "the journal is full")
    sites.mend()
    sites.wait_equal()
    assert fra.call("GET", "count") == b"300" and fra.call("DBSIZE") == 201
    assert sites.set_aside() == [(b"SET", b"count", b"200")]
    wait_until(lambda: ams.info("active")["active_traced_keys"] == "0", "nothing is kept")


def test_a_copy_in_many_pieces_ends_while_both_write(nodes: Nodes):
    sites = Sites(nodes, active_backlog_size="256kb", **NO_DISK)
    sites.cut()
    for node in sites.nodes:
        node.client().pipeline([("SET", f"{node.port}:{key}", "x" * 4000) for key in range(300)])
    sites.mend()
    wait_until(lambda: all([node.call("SET", "hot", 1) and state_of(node) == "online"
                            for node in sites.nodes]), "both follow each other", 30)
    sites.wait_equal()
    assert sites.nodes[0].call("DBSIZE") == 601


def test_writes_and_copies_may_be_compressed(nodes: Nodes):
    sites = Sites(nodes, active_compression="yes", active_backlog_size="256kb", **NO_DISK)
    ams, fra = sites.nodes
    assert ams.client().pipeline([("SET", "sent", "ab" * 50_000), ("WAITSITES", 1, 5000)])[1] == 1
    sites.cut()
    ams.call("SET", "copied", "cd" * 500_000)
    wait_until(lambda: ams.info("active")["active_traced_keys"] != "0", "the journal is full")
    sites.mend()
    sites.wait_equal()
    assert fra.call("MGET", "sent", "copied") == [b"ab" * 50_000, b"cd" * 500_000]
    assert sites.doors["fra", "ams"].passed["down"] < 100_000


def test_a_merge_has_room_for_the_backlogs_of_both_sites(nodes: Nodes):
    sites = Sites(nodes, active_backlog_size="100mb", **NO_DISK)
    ams, fra = sites.nodes
    ams.call("RPUSH", "jobs", "done", "open")
    sites.wait_equal()
    sites.cut()
    ams.call("LPOP", "jobs")
    for node in sites.nodes:
        node.client().pipeline([("SET", "filler", "x" * 1_000_000)] * 90)
    fra.call("RPUSH", "jobs", "new")
    sites.doors["ams", "fra"].resume()
    wait_until(lambda: ams.call("LRANGE", "jobs", 0, -1) == [b"open", b"new"], "one has merged", 60)
    assert ams.client().pipeline([("DEL", "filler"), ("WAITSITES", 1, 300)]) == [1, 0]
    assert ams.info("active")["active_traced_keys"] == "0"
    sites.mend()
    sites.wait_equal()
    assert fra.call("LRANGE", "jobs", 0, -1) == [b"open", b"new"]


def test_of_three_sites_the_one_that_was_cut_off_copies(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"), active_backlog_size="16kb", **NO_DISK)
    ams, _, rom = sites.nodes
    sites.cut("rom")
    for _ in range(50):
        assert ams.client().pipeline([("INCR", "count"), ("SET", "a", "x" * 1500),
                                      ("WAITSITES", 1, 5000)])[2] == 1
        rom.client().pipeline([("INCR", "count"), ("SET", "r", "x" * 9000)])
    for node in sites.nodes:
        wait_until(lambda: node.info("active")["active_traced_keys"] != "0", "the journal is full")
    sites.mend()
    sites.wait_equal()
    assert ams.call("GET", "count") == b"50" and ams.call("EXISTS", "a", "r") == 2
    assert sites.set_aside() == [(b"SET", b"count", b"50")] and "dropped-writes" in rom.log()


def test_sites_that_stay_connected_need_no_copy_however_small_the_backlog(nodes: Nodes):
    sites = Sites(nodes, active_backlog_size="16kb", **NO_DISK)
    ams, fra = sites.nodes
    for door in sites.doors.values():
        door.stall()
    for node in sites.nodes:
        node.client().pipeline([("SET", node.port, "x" * 1000)] * 100)
    assert ams.client().pipeline([("SET", "last", 1), ("WAITSITES", 1, 300)])[1] == 0
    sites.mend()
    sites.wait_equal()
    assert "+peer-exchange" not in ams.log() + fra.log()


def cut_with_little_memory(nodes: Nodes, backlog: str, **settings) -> None:
    sites = Sites(nodes, threads=2, active_backlog_size=backlog, **settings)
    ams, fra = sites.nodes
    ams.call("MSET", *[word for key in range(100) for word in (f"key:{key}", 1)])
    sites.wait_equal()
    for node in sites.nodes:
        limit = int(node.info("memory")["used_memory"]) + 6_000_000
        node.call("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", "allkeys-lru")
    sites.cut()

    def counter(node: Node) -> str:
        return f"count:{node.port}" if settings == NO_DISK else "count"
    for node in sites.nodes:
        client = node.client()
        for _ in range(20):
            client.pipeline([("SET", "hot", "x" * 4100)] * 250 + [("INCR", counter(node))] * 1000)
    sites.mend()
    # Both sites have written the same, so their data are equal before the merge, too.
    wait_until(lambda: b"20000" not in {node.call("GET", "count") for node in sites.nodes},
               "the merge has begun on both sites", 60)
    sites.wait_equal()
    counters = set(map(counter, sites.nodes))
    assert [node.info("stats")["evicted_keys"] for node in sites.nodes] == ["0", "0"]
    assert fra.call("DBSIZE") == 101 + len(counters)
    assert sum(map(int, fra.call("MGET", *counters))) == 40000


def test_the_journal_evicts_nothing(nodes: Nodes):
    cut_with_little_memory(nodes, "1gb")


def test_traces_and_copies_evict_nothing(nodes: Nodes):
    cut_with_little_memory(nodes, "1mb", **NO_DISK)


def test_a_journal_on_disk_evicts_nothing(nodes: Nodes):
    cut_with_little_memory(nodes, "1mb")


def test_a_large_key_in_a_copy_evicts_nothing(nodes: Nodes):
    sites = Sites(nodes, threads=2, active_backlog_size="1mb", **NO_DISK)
    ams = sites.nodes[0]
    for database in range(1, Writer.DATABASES):  # the first key makes the tables of all slots
        ams.client().pipeline([("SELECT", database), ("SET", "first", 1)])
    for at in range(30):
        ams.call("HSET", "large", at, "x" * 400_000)
        assert ams.call("WAITSITES", 1, 10_000) == 1
    sites.wait_equal()
    sites.cut()
    for node in sites.nodes:
        limit = int(node.info("memory")["used_memory"]) + 6_000_000
        node.call("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", "allkeys-lru")
        node.call("HSET", "large", node.port, 1)
        node.client().pipeline([("SET", "hot", "x" * 100_000)] * 20)
        wait_until(lambda: node.info("active")["active_traced_keys"] != "0", "the journal is full")

    def evicted() -> int:
        return sum(int(node.info()["evicted_keys"]) for node in sites.nodes)

    with ExitStack() as stack:
        # Each node has two writers, so that one thread takes writes while the other sends the copy.
        writers = [stack.enter_context(Writer(node, every_s=0.001)) for node in 2 * sites.nodes]
        sites.mend()
        wait_until(lambda: evicted() or ams.call("HEXISTS", "large", sites.nodes[1].port),
                   "both have the later value", 30)
    assert evicted() == 0, [node.info()["evicted_keys"] for node in sites.nodes]
    assert all(writer.acknowledged and not writer.failed for writer in writers)


def test_maxmemory_limits_the_keys_of_a_site(nodes: Nodes):
    ams = Sites(nodes).nodes[0]
    ams.call("SET", "first", 1)  # makes the tables of all slots
    ams.call("CONFIG", "SET", "maxmemory", int(ams.info("memory")["used_memory"]) + 5_000_000)
    client = ams.client()
    for batch in range(40):
        client.pipeline([*(("SET", f"{batch}:{key}", "x" * 4000) for key in range(100)),
                         ("WAITSITES", 1, 10_000)])
    assert 400 < ams.call("DBSIZE") < 2000


def test_of_concurrent_libraries_one_stays(nodes: Nodes):
    sites = Sites(nodes)
    sites.wait_equal()
    sites.cut()
    for number, node in enumerate(sites.nodes):
        node.call("FUNCTION", "LOAD", "#!lua name=l\n"
                  f"redis.register_function('f', function() return {number} end)")
    sites.mend()
    sites.wait_equal()
    assert len({node.call("FCALL", "f", 0) for node in sites.nodes}) == 1


def test_keys_with_a_home_are_written_there(nodes: Nodes):
    ams, fra = Sites(nodes, active_home=["lock:*", "fra"]).nodes
    assert ams.error_of("SET", "lock:a", 1) == "HOMESITE lock:a is written at fra"
    assert fra.call("SET", "lock:a", 1, "NX", "EX", 100) == "OK"
    assert fra.info("active")["active_locks_without_home"] == "0"
    fra.call("SET", "other", 1, "NX", "EX", 100)
    assert fra.info("active")["active_locks_without_home"] == "1"
    assert "No site" in ams.error_of("ACTIVE", "HOME", "lock:*", "rom")
    assert ams.call("ACTIVE", "HOME", "lock:*", "ams") == "OK"
    assert ams.call("SET", "lock:b", 1) == "OK"
    assert ams.error_of("SWAPDB", 0, 1) == "ERR SWAPDB is not allowed on an active site"


def test_clients_may_wait_for_the_other_site_or_be_refused(nodes: Nodes):
    sites = Sites(nodes)
    ams, _ = sites.nodes
    with ams.client() as client:
        client.call("SET", "k", 1)
        assert client.call("WAITSITES", 1, 30_000) == 1
        sites.cut()
        client.call("SET", "k", 2)
        assert client.call("WAITSITES", 1, 50) == 0
    ams.call("CONFIG", "SET", "active-max-lag", 50)
    wait_until(lambda: ams.error_of("DEL", "none").startswith("SITELAG"), "writes are refused")
    assert ams.error_of("FT.CREATE", "index", "SCHEMA", "t", "TEXT").startswith("SITELAG")
    sites.mend()
    wait_until(lambda: "no error" in ams.error_of("DEL", "none"), "writes are taken again")


def test_a_site_needs_one_right_and_says_why_it_is_refused(nodes: Nodes):
    fra = nodes.banyan(active_site="fra", active_peer=["ams", "-", "0"])
    fra.call("ACL", "SETUSER", "site", "on", ">secret", "+active")
    fra.call("SET", "k", "v")
    ams = nodes.banyan(active_site="ams", active_peer=["rom", "127.0.0.1", str(fra.port)],
                       active_user="site", active_auth="wrong")
    wait_until(lambda: "-peer-refused rom: WRONGPASS" in ams.log(), "the password is refused")
    ams.call("CONFIG", "SET", "active-auth", "secret", "active-peer", f"x 127.0.0.1 {fra.port}")
    wait_until(lambda: "at this address is called fra" in ams.log(), "the name is refused")
    ams.call("CONFIG", "SET", "active-peer", f"fra 127.0.0.1 {fra.port}")
    wait_until(lambda: ams.call("GET", "k") == b"v", "the write arrives")


def test_sites_with_data_of_their_own_keep_those_of_both(nodes: Nodes):
    ams, fra = (nodes.banyan(active_site=name) for name in ("ams", "fra"))
    for node, other, name in ((ams, fra, "fra"), (fra, ams, "ams")):
        node.call("SET", f"not:{name}", 1)
        wait_until(lambda: node.info("active")["active_fresh_bytes"] == "0", "it is at rest")
        node.call("CONFIG", "SET", "active-peer", f"{name} 127.0.0.1 {other.port}")
    for node in (ams, fra):
        wait_until(lambda: state_of(node) == "online", "they are connected", 30)
        wait_until(lambda: sorted(node.call("KEYS", "*")) == [b"not:ams", b"not:fra"],
                   "the site has both keys")


def test_verify_names_the_keys_that_differ(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    ams.call("MSET", *[word for key in range(3000) for word in (f"key:{key}", key)])
    ams.call("HSET", "cart", "apples", 1)
    sites.wait_equal()
    assert ams.call("ACTIVE", "VERIFY") == []
    fra.call("DEBUG", "POPULATE", 2, "only here")  # that is not in the log
    assert sorted(fra.call("ACTIVE", "VERIFY")) == [[0, b"only here:0"], [0, b"only here:1"]]
    assert ams.call("ACTIVE", "VERIFY") == []


def test_a_forgotten_site_returns_by_a_copy(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    ams.call("MSET", "gone", 1, "kept", 1)
    sites.wait_equal()
    assert "is connected" in ams.error_of("ACTIVE", "FORGET", "fra")
    assert "No other site" in ams.error_of("ACTIVE", "FORGET", "rom")
    sites.cut()
    fra.call("SET", "late", 1)
    ams.call("DEL", "gone")
    wait_until(lambda: state_of(ams) == "down", "ams misses fra")
    assert ams.call("ACTIVE", "FORGET", "fra") == "OK"
    wait_until(lambda: ams.info("active")["active_fresh_bytes"] == "0", "nothing is kept")
    sites.mend()
    sites.wait_equal()
    assert sorted(ams.call("KEYS", "*")) == [b"kept", b"late"]


def test_writes_reach_a_site_through_another_one(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"))
    ams, fra, rom = sites.nodes
    sites.cut()
    for site, count in ((ams, 1), (fra, 20), (rom, 300)):
        site.call("INCRBY", "visits", count)
    for pair, door in sites.doors.items():
        if "fra" in pair:
            door.resume()
    for site in sites.nodes:
        wait_until(lambda: site.call("GET", "visits") == b"321", "all are counted")
        wait_until(lambda: site.info("active")["active_fresh_bytes"] == "0", "nothing is kept")
    ams.kill()
    fra.call("INCRBY", "visits", 4000)
    wait_until(lambda: rom.call("GET", "visits") == b"4321", "two sites go on")
