"""A site that has lost data, or whose journal has overflowed, returns to the others."""
import shutil
import subprocess

from lib import prometheus
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.sites import Sites
from lib.wait import wait_until

WAITING = "LOADING This site may lack data, and is catching up with ams."
SMALL = {"active_backlog_size": "16kb", "active_backlog_disk_size": 0}
LIBRARY = "#!lua name={0}\nredis.register_function('{0}', function() return {1} end)"


def run(node: Node, commands: str) -> list:
    return [node.call(*command.split()) for command in commands.split(";")]


def overflow(node: Node) -> None:
    for _ in range(3):
        node.call("SET", f"filler:{node.port}", "x" * 40_000)
    wait_until(lambda: int(node.info("active")["active_fresh_bytes"]) < 40_000,
               "the journal has dropped the earlier writes", 30)


def test_a_site_serves_nothing_until_it_has_caught_up(nodes: Nodes):
    sites = Sites(nodes, active_catch_up_timeout=0)
    ams, fra = sites.nodes
    ams.call("SET", "k", 1)
    sites.wait_equal()
    sites.cut()
    fra.kill()
    page = fra.settings["metrics-port"] = free_port()
    fra.launch()
    wait_until(lambda: fra.error_of("PING") == WAITING, "the site waits")
    for words in (("GET", "k"), ("DBSIZE",), ("FLUSHALL",), ("EVAL", "return 1", 0),
                  ("EVAL_RO", "return redis.call('GET', 'k')", 0)):
        assert WAITING in fra.error_of(*words), words
    assert prometheus.fetch(page, "/health").status == 503
    sites.mend()
    assert fra.wait_ready().call("GET", "k") == b"1"
    assert prometheus.fetch(page, "/health").status == 200
    ams.kill()
    fra.kill()
    fra.launch()
    wait_until(lambda: fra.error_of("PING") == WAITING, "the site waits")
    fra.call("ACTIVE", "FORGET", "ams")
    assert fra.wait_ready().call("DBSIZE") == 0


def test_a_site_with_complete_files_waits_for_the_renewals_that_it_has_missed(nodes: Nodes):
    sites = Sites(nodes, appendonly="yes", active_catch_up_timeout=0)
    ams, fra = sites.nodes
    run(fra, "HSET session cart apples; PEXPIRE session 3000")
    deadline_ms = fra.call("PEXPIRETIME", "session")
    wait_until(lambda: ams.call("PEXPIRETIME", "session") == deadline_ms, "both sites have it")
    sites.cut()
    ams.client().pipeline([("SET", "page", "x" * 1_000_000)] * 10 + [("EXPIRE", "session", 900)])
    fra.stop()
    wait_until(lambda: int(ams.call("TIME")[0]) * 1000 > deadline_ms, "its first lifetime is over")
    door = sites.doors["fra", "ams"]
    door.piece = 4096  # the renewal comes long after the first answer
    sites.mend()
    fra.launch()
    wait_until(lambda: "LOADING" not in fra.error_of("HSET", "session", "seen", "now"),
               "the site takes a write", 60, every_s=0.001)
    sites.wait_equal()
    assert ams.call("HGET", "session", "cart") == b"apples"


def test_writes_after_a_loss_count_once_even_after_a_second_restart(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"))
    ams, fra, _ = sites.nodes
    run(fra, "RPUSH jobs done open; SAVE; LPOP jobs; RPUSH jobs later; SETBIT seen 1 1; INCR n")
    sites.wait_equal()
    sites.cut("fra")
    fra.kill()
    fra.start("--active-catch-up-timeout", "1")
    run(fra, "LPOP jobs; RPUSH jobs new; SETBIT seen 2 1; INCR n; XADD x 1-1 at fra; SAVE")
    run(ams, "INCR n; XADD x 2-1 at ams")
    for _ in range(2):
        sites.mend()
        sites.wait_equal()
        assert run(ams, "LRANGE jobs 0 -1; BITCOUNT seen; GET n; XLEN x") == [
            [b"open", b"later", b"new"], 2, b"3", 2]
        fra.kill()
        fra.start()
    assert sites.set_aside() == []


def test_a_site_that_started_empty_removes_only_what_it_has_written(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    run(ams, "SADD s old; XADD x 1-1 at ams; SET n 100")
    sites.wait_equal()
    sites.cut()
    fra.kill()
    fra.start("--active-catch-up-timeout", "1")
    run(fra, "FLUSHALL; SADD s new; EXPIRE s 900; XADD x 2-1 at fra; XADD x MAXLEN 1 3-1 at fra;"
             "SET n 0 NX")
    sites.mend()
    sites.wait_equal()
    assert run(ams, "SCARD s; TTL s; XLEN x; GET n") == [2, -1, 2, b"0"]
    assert sites.set_aside() == [(b"SET", b"n", b"100")]


def test_keys_with_a_home_stay_closed_while_data_are_known_to_be_lost(nodes: Nodes):
    sites = Sites(nodes, active_home=["lock:*", "fra"], appendonly="yes")
    ams, fra = sites.nodes
    fra.call("MSET", "lock:a", "held", "large", "x" * 3_000_000)
    sites.wait_equal()
    fra.kill()
    shutil.rmtree(fra.folder / "appendonlydir")
    ams.call("CONFIG", "SET", "client-output-buffer-limit", "normal 1mb 0 0")  # no copy gets out
    fra.launch()
    wait_until(lambda: "+peer-exchange" in fra.log(), "the site learns of its loss", 30)
    sites.cut()
    fra.restart()
    assert "has lost data" in fra.error_of("SET", "lock:a", "second", "NX")
    assert fra.call("SET", "other", 1) == "OK" and fra.info("active")["active_lost_data"] == "1"
    ams.call("CONFIG", "SET", "client-output-buffer-limit", "normal 0 0 0")
    sites.mend()
    wait_until(lambda: "LOADING" not in fra.error_of("DEL", "lock:none"), "the keys are open", 30)
    assert fra.call("SET", "lock:a", "second", "NX") is None


def test_serving_a_copy_keeps_the_journal_for_a_third_site(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"))
    ams, fra, rom = sites.nodes
    ams.call("SADD", "s", "old")
    sites.wait_equal()
    sites.cut("rom")
    ams.call("SADD", "s", "new")
    rom.call("DEL", "s")
    ams.client().pipeline([("SET", key % 50, "x" * 20_000) for key in range(600)])
    fra.kill()
    assert fra.start().call("SCARD", "s") == 2
    sites.mend()
    sites.wait_equal()
    assert fra.call("SMEMBERS", "s") == [b"new"] and "+peer-exchange" not in rom.log()


def test_one_full_journal_loses_no_write_of_the_sites_that_stayed_linked(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"), **SMALL)
    ams = sites.nodes[0]
    sites.cut("ams")
    for node in sites.nodes:
        run(node, "INCR n; RPUSH l x; APPEND t x")
    overflow(ams)
    sites.mend()
    sites.wait_equal()
    assert run(ams, "GET n; LLEN l; GET t") == [b"3", 3, b"xxx"] and sites.set_aside() == []


def test_the_last_resort_waits_for_its_file_and_keeps_functions(nodes: Nodes):
    sites = Sites(nodes, save="3600 1", enable_protected_configs="yes", **SMALL)
    sites.cut()
    for number, node in enumerate(sites.nodes):
        (node.folder / "gone").mkdir()
        node.call("CONFIG", "SET", "dir", str(node.folder / "gone"))
        shutil.rmtree(node.folder / "gone")
        node.call("FUNCTION", "LOAD", LIBRARY.format(f"f{number}", number))
        node.call("HSET", "both", number, 1)
        overflow(node)
    sites.mend()
    wait_until(lambda: any("cannot be saved" in node.log() for node in sites.nodes),
               "a site reports that it cannot write the file", 30)
    for node in sites.nodes:
        node.call("CONFIG", "SET", "dir", str(node.folder))
    assert wait_until(sites.set_aside, "the file is written")[1][1:] == (b"both", b"0", b"1")
    sites.wait_equal()
    for node in sites.nodes:
        assert run(node, "HKEYS both; FCALL f0 0; FCALL f1 0") == [[b"1"], 0, 1]


def test_a_second_primary_with_the_name_of_a_site_is_told_so(nodes: Nodes):
    sites = Sites(nodes, ("ams", "fra", "rom"))
    namesake = nodes.banyan(**sites.nodes[1].settings)
    wait_until(lambda: sites.nodes[1].call("INCR", "n") and "name of its own" in namesake.log(),
               "it is found", 30)
    wait_until(lambda: namesake.info("active")["active_state"] == "refused", "it says so", 30)
    sites.wait_equal()


def test_the_doctor_warns_of_a_site_without_an_append_only_file(nodes: Nodes):
    ams, fra = Sites(nodes).nodes
    fra.call("CONFIG", "SET", "appendonly", "yes")
    for node in (ams, fra):
        said = subprocess.run([server_path().with_name("banyan"), "doctor", node.address],
                              capture_output=True, text=True, timeout=60).stdout
        assert ("[site_not_durable]" in " ".join(said.split())) == (node is ams), said
