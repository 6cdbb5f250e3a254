"""Keys that only one of several active sites may write (active-home, ACTIVE HOME)."""
from lib.clocks import WrongClock
from lib.nodes import Node, Nodes
from lib.resp import ReplyError
from lib.sites import Sites
from lib.wait import wait_until

REFUSAL = "HOMESITE lock:a is written at fra"


def homes_of(node: Node) -> str:
    return node.call("CONFIG", "GET", "active-home")[1].decode()


def test_a_script_cannot_write_a_key_of_another_site_after_one_of_its_own(nodes: Nodes):
    ams, _ = Sites(nodes, threads=2, active_home=["lock:*", "fra"]).nodes
    both = "redis.call('INCR', 'tries') return redis.call('SET', 'lock:a', 1, 'NX')"
    ams.call("FUNCTION", "LOAD",
             f"#!lua name=l\nredis.register_function('take', function() {both} end)")
    assert REFUSAL in ams.error_of("EVAL", both, 0)
    assert REFUSAL in ams.error_of("FCALL", "take", 0)
    assert ams.call("MGET", "tries", "lock:a") == [b"2", None]
    assert ams.call("EVAL", "redis.call('INCR', 'tries') return redis.call('EXISTS', 'lock:a')",
                    0) == 0


def test_a_transaction_is_refused_if_a_home_moves_while_it_is_queued(nodes: Nodes):
    ams, _ = Sites(nodes).nodes
    with ams.client() as client:
        client.pipeline([("MULTI",), ("INCR", "tries"), ("SET", "lock:a", 1)])
        ams.call("ACTIVE", "HOME", "lock:*", "fra")
        [reply] = client.pipeline([("EXEC",)])
        assert isinstance(reply, ReplyError) and str(reply).startswith("EXECABORT")
        assert REFUSAL in str(reply)
    assert ams.call("DBSIZE") == 0


def test_a_move_reaches_all_nodes_and_survives_restarts(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"), appendonly="yes", repl_diskless_sync_delay=0,
                  active_home=["lock:*", "rom"])
    ams, fra, rom = sites.nodes
    replica = nodes.banyan(active_site="ams", active_home=["lock:*", "rom"])
    replica.follow(ams)
    rom.kill()
    assert fra.call("ACTIVE", "HOME", "lock:*", "fra") == "OK"
    assert fra.call("SET", "lock:a", 1, "NX") == "OK"
    rom.start()
    for node in (ams, rom, replica):
        wait_until(lambda: homes_of(node) == "lock:* fra", "the move is known")
    sites.cut()
    ams.call("BGREWRITEAOF")
    wait_until(lambda: ams.info("persistence")["aof_base_size"] != "0"
               and ams.info("persistence")["aof_rewrite_in_progress"] == "0", "it is rewritten")
    for node in (ams, rom):
        node.restart()
        assert node.error_of("SET", "lock:a", 2) == REFUSAL
    sites.mend()
    rom.call("ACTIVE", "HOME", "lock:*", "")
    wait_until(lambda: homes_of(ams) == "", "the keys have no home")
    assert ams.call("SET", "lock:a", 2) == "OK"


def test_the_new_home_has_the_locks_of_the_old_one_before_it_grants_any(nodes: Nodes):
    sites = Sites(nodes, active_home=["lock:*", "fra"])
    ams, fra = sites.nodes
    sites.cut()
    fra.client().pipeline([("SET", "filler", "x" * 100_000)] * 50 + [("SET", "lock:a", "old")])
    fra.call("ACTIVE", "HOME", "lock:*", "ams")
    assert fra.error_of("SET", "lock:b", 1).startswith("HOMESITE")
    sites.mend()
    wait_until(lambda: ams.error_of("SET", "lock:a", "new", "NX") != REFUSAL, "ams is the home")
    sites.wait_equal()
    assert fra.call("GET", "lock:a") == b"old"


def test_a_move_counts_as_unsent_until_the_other_site_has_it(nodes: Nodes):
    sites = Sites(nodes, active_home=["lock:*", "fra"])
    ams, fra = sites.nodes
    sites.cut()
    for shadowed in ("lock:7", "lock:?"):
        assert "takes precedence" in fra.error_of("ACTIVE", "HOME", shadowed, "ams")
    with fra.client() as client:
        assert client.pipeline([("ACTIVE", "HOME", "lock:*", "ams"),
                                ("WAITSITES", 1, 100)]) == ["OK", 0]

    def is_sent() -> bool:
        return "unsent_bytes=0," in " ".join(fra.info("active").values())
    assert not is_sent()
    sites.mend()
    wait_until(is_sent, "the move is sent")
    assert ams.call("SET", "lock:a", 1) == "OK"


def test_a_lock_lasts_at_its_home_when_the_clock_of_another_site_is_ahead(nodes: Nodes):
    sites = Sites(nodes, appendonly="yes", active_home=["lock:*", "ams"])
    ams, fra = sites.nodes
    clock = WrongClock(nodes.folder)
    fra.environment = clock.environment
    fra.restart()
    ams.call("SET", "lock:a", "first", "NX", "EX", 500)
    sites.wait_equal()
    clock.run_at(1.0, calendar_s=600)
    wait_until(lambda: fra.call("GET", "lock:a") is None, "it is hidden in fra", 30)
    ams.call("SET", "brief", 1, "PX", 300)
    wait_until(lambda: ams.call("DBSIZE") <= 1, "a key has expired by both clocks", 30)
    assert ams.call("SET", "lock:a", "second", "NX", "EX", 500) is None
    clock.run_at(1.0)
    sites.wait_equal()
    assert fra.call("GET", "lock:a") == b"first"


def test_a_home_that_is_no_site_is_logged(nodes: Nodes):
    ams = nodes.banyan(active_site="ams", active_peer=["fra", "-", "0"])
    ams.call("CONFIG", "SET", "active-home", "job:* frx")
    wait_until(lambda: "The home of job:* is frx" in ams.log(), "the server warns")
