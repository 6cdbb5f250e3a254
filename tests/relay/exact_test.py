"""A target server becomes equal to its source, whatever has happened to it or to the relay."""
import json
import subprocess

from lib import peers, prometheus
from lib.load import fill, fill_types
from lib.nodes import Node, Nodes
from lib.ports import free_port
from lib.relay import Relay, relay_path
from lib.wait import wait_until
from relay.copies import Churn, rows_of, url, wait_equal, wait_passed

KEY = "banyan-relay:1"


def pair(nodes: Nodes, peer: str = "banyan") -> tuple[Node, Node]:
    return peers.start(nodes, peer), peers.start(nodes, peer)


def outlive(source: Node, milliseconds: int) -> None:
    """Until a key that was given this lifetime before would have expired."""
    source.call("SET", "clock", 1, "PX", milliseconds)
    wait_until(lambda: not source.call("EXISTS", "clock"), "the time has passed", 30)


@peers.with_each(limit_s=150)
def check_random_writes_arrive_through_delays_and_kills(nodes: Nodes, peer: str, *words, **how):
    source, target = pair(nodes, peer)
    with Relay(nodes, url(source), url(target), *words) as relay:
        wait_passed(relay, source, target, "a:mark")
        for turn in range(4):
            with Churn(source.client()) as churn:
                churn.wait(100)
                if turn % 2:
                    relay.kill()
                with relay.frozen():
                    churn.wait()
                if turn % 2:
                    relay.start()
                churn.wait(20 * turn)
            wait_equal(relay, target, source, **how)
    assert relay.log().count("a snapshot begins") == 1, relay.log()


def test_random_writes_arrive_through_delays_and_kills(nodes: Nodes):
    check_random_writes_arrive_through_delays_and_kills(nodes, "banyan")


def test_random_writes_that_cross_a_filter(nodes: Nodes):
    check_random_writes_arrive_through_delays_and_kills(
        nodes, "banyan", "--key", "a:*", wanted=lambda _, key: key.startswith(b"a:"))


test_random_writes_arrive_through_delays_and_kills.limit_s = 150
test_random_writes_that_cross_a_filter.limit_s = 150


def test_what_expires_on_the_target_before_its_renewal_arrives_comes_back(nodes: Nodes):
    source, target = pair(nodes)
    with Relay(nodes, url(source), url(target)) as relay, source.client() as client:
        wait_passed(relay, source, target)
        with relay.frozen():
            client.pipeline([
                ("MULTI",), ("HSET", "session", "a", 1), ("PEXPIRE", "session", 50),
                ("HINCRBY", "session", "b", 2), ("COPY", "session", "copy"), ("PERSIST", "copy"),
                ("EXPIRE", "session", 3600), ("HSET", "fields", "a", 5, "b", 1),
                ("HPEXPIRE", "fields", 50, "FIELDS", 1, "a"), ("HINCRBY", "fields", "a", 1),
                ("HEXPIRE", "fields", 3600, "FIELDS", 1, "a"), ("EXEC",)])
            outlive(source, 60)
        wait_equal(relay, target, source)
    assert target.call("HGET", "copy", "a") == b"1" and target.call("HGET", "fields", "a") == b"6"


def test_keys_are_read_again_from_a_full_source(nodes: Nodes):
    source, target = pair(nodes)
    with Relay(nodes, url(source), url(target), "--key", "a:*") as relay:
        wait_passed(relay, source, target, "a:mark")
        source.call("SET", "draft", 1)
        source.call("CONFIG", "SET", "maxmemory", 1)
        source.call("RENAME", "draft", "a:done")
        wait_until(lambda: target.call("GET", "a:done") == b"1", relay.log, 30)


def test_nothing_is_read_again_while_nothing_expires(nodes: Nodes):
    source, target = pair(nodes)
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        for number in range(50):
            source.call("INCR", f"n{number}")
        wait_equal(relay, target, source)
    assert "cmdstat_dump" not in source.info("commandstats")
    assert int(target.info("commandstats")["cmdstat_exists"].split(",")[0][6:]) < 10


def test_a_filter_of_databases_sees_keys_come_and_go(nodes: Nodes):
    source, target = pair(nodes)
    only_first = {"wanted": lambda database, _: database == 0}
    with Relay(nodes, url(source), url(target), "--database", "0") as relay, \
            source.client() as client:
        wait_passed(relay, source, target)
        client.pipeline([("MSET", "goes", 1, "stays", 2), ("MOVE", "goes", 1), ("SELECT", 1),
                         ("RPUSH", "comes", 1, 2), ("MOVE", "comes", 0), ("SET", "other", 3),
                         ("COPY", "other", "copied", "DB", 0)])
        wait_equal(relay, target, source, **only_first)
        client.call("SWAPDB", 0, 1)
        wait_equal(relay, target, source, **only_first)
    assert target.call("MGET", "other", "stays") == [b"3", None]


def test_a_flush_stays_within_the_filter_and_a_wider_one_needs_a_snapshot(nodes: Nodes):
    source, target = pair(nodes)
    target.call("SET", "own", 1)
    with Relay(nodes, url(source), url(target), "--key", "a:*") as relay:
        wait_passed(relay, source, target, "a:old")
        source.client().pipeline([("FLUSHALL",), ("MSET", "a:new", 1, "b:new", 1)])
        wait_until(lambda: [row[1] for row in rows_of(target)] == [b"a:new", b"own"], relay.log, 30)
        assert relay.stop() == 0
    with Relay(nodes, url(source), url(target)) as relay:
        wait_until(lambda: target.call("EXISTS", "b:new"), relay.log, 30)


def test_a_target_that_is_the_source_or_its_primary_is_refused(nodes: Nodes):
    primary, replica = nodes.redis(repl_diskless_sync_delay=0), nodes.banyan()
    primary.call("SET", "k", 1)
    for source in (primary, replica):
        with Relay(nodes, url(source), url(primary), "--flush") as relay:
            assert relay.process.wait(30) == 1 and "the source itself" in relay.log(), relay.log()
        replica.follow(primary)
    assert "cmdstat_exec" not in primary.info("commandstats")


def test_a_reader_gets_the_value_of_a_key_that_was_made_from_one_it_lacks(nodes: Nodes):
    source, file = peers.start(nodes, "banyan"), nodes.folder / "changes.json"
    with Relay(nodes, url(source), str(file), "--key", "user:*") as relay:
        wait_until(lambda: '"end"' in file.read_text(), relay.log, 30)
        source.call("SET", "draft", "new")
        source.call("RENAME", "draft", "user:1")
        wait_until(lambda: '"value"' in file.read_text(), relay.log, 30)
    command, value = map(json.loads, file.read_text().splitlines()[2:])
    assert command["command"] == ["RENAME", "draft", "user:1"]
    assert value == {"db": 0, "key": "user:1", "type": "string", "value": "new"}


def test_a_command_that_fails_on_the_target_has_its_key_copied(nodes: Nodes):
    source, target = pair(nodes)
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        target.call("SET", "list", "in the way")
        source.call("RPUSH", "list", "a")
        wait_equal(relay, target, source)
    assert 'RPUSH "list": WRONGTYPE' in relay.log(), relay.log()


def test_it_waits_for_a_target_with_too_few_databases(nodes: Nodes):
    source, target = peers.start(nodes, "banyan"), nodes.banyan(databases=2)
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        source.client().pipeline([("SELECT", 5), ("SET", "fifth", 1)])
        wait_until(lambda: "refuses database 5" in relay.log(), relay.log, 30)
    assert not target.call("EXISTS", "fifth")


def test_a_target_that_has_lost_data_gets_them_again(nodes: Nodes):
    source, target = pair(nodes)
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        target.call("SAVE")
        for _ in range(20):
            source.call("INCR", "n")
        wait_equal(relay, target, source)
        target.kill()
        target.start()
        wait_equal(relay, target, source)
        assert relay.log().count("a snapshot begins") == 1, relay.log()
        target.call("FLUSHALL")
        wait_equal(relay, target, source)


def test_two_relays_of_one_name_apply_each_change_once(nodes: Nodes):
    source, target = pair(nodes)
    with Relay(nodes, url(source), url(target)) as first:
        wait_passed(first, source, target)
        with Relay(nodes, url(source), url(target)) as second:
            wait_until(lambda: "resuming after" in second.log(), second.log, 30)
            with first.frozen():
                for _ in range(100):
                    source.call("INCR", "n")
                wait_passed(second, source, target)
            wait_until(lambda: "another relay has written" in first.log(), first.log, 30)
        source.call("INCR", "n")
        wait_passed(first, source, target)
    assert target.call("GET", "n") == b"101"


def test_flush_spares_the_keys_of_another_relay(nodes: Nodes):
    (one, other), target = pair(nodes), nodes.banyan()
    target.call("SET", "old", 1)
    with Relay(nodes, url(one), url(target), "--name", "one", "--flush") as first:
        wait_passed(first, one, target, "of-one")
        with Relay(nodes, url(other), url(target), "--name", "other", "--flush") as second:
            wait_passed(second, other, target, "of-other")
    assert rows_of(target) == rows_of(one, other)
    assert '"banyan-relay:one"' in second.log() and "lost data" not in first.log()


def test_positions_of_the_earlier_format_are_taken_over(nodes: Nodes):
    source, target = pair(nodes)
    with Relay(nodes, url(source), url(target)) as relay:
        wait_passed(relay, source, target)
        assert relay.stop() == 0
        target.call("SET", KEY, b" ".join(target.call("GET", KEY).split()[:3]))
        source.call("INCR", "n")
        relay.start()
        wait_equal(relay, target, source)
    assert relay.log().count("a snapshot begins") == 1, relay.log()


def test_a_reader_starts_afresh_if_it_may_have_changes_that_the_new_primary_lacks(nodes: Nodes):
    (old, new), file = pair(nodes), nodes.folder / "changes.json"
    new.follow(old)
    for source, ends_well, snapshots in ((old, True, 1), (new, False, 1), (old, True, 2)):
        with Relay(nodes, url(source), str(file)) as relay:
            mark = f"turn {snapshots} {ends_well}"
            source.call("SET", "mark", mark)
            wait_until(lambda: mark in file.read_text() and
                       (nodes.folder / "changes.json.position").exists(), relay.log, 30)
            assert not ends_well or relay.stop() == 0, relay.log()
        assert file.read_text().count('"begin"') == snapshots, relay.log()
        other = new if source is old else old
        nodes.wait_in_step(source, other)
        other.call("REPLICAOF", "NO", "ONE")
        source.follow(other)


def test_health_and_metrics_show_the_lag_and_why_the_relay_is_stuck(nodes: Nodes):
    (source, target), port = pair(nodes), free_port()

    def figure(name: str) -> float:
        return prometheus.metrics(port)[f"banyan_relay_{name}"].one()

    def health() -> tuple[int, str]:
        page = prometheus.fetch(port, "/health")
        return page.status, page.body
    with Relay(nodes, url(source), url(target), "--metrics", str(port)) as relay:
        wait_until(lambda: health()[0] == 200, relay.log, 30)
        target.call("CONFIG", "SET", "maxmemory", 1)
        source.call("SET", "k", "x" * 1000)
        wait_until(lambda: health()[0] == 503 and "OOM" in health()[1], relay.log, 30)
        wait_until(lambda: figure("lag_seconds") > 0.5 and figure("lag_bytes") > 1000, "lag", 30)
        assert figure("stuck") == 1 and prometheus.fetch(port, "/alive").status == 200
        target.call("CONFIG", "SET", "maxmemory", 0)
        wait_until(lambda: health()[0] == 200 and figure("lag_bytes") == 0, relay.log, 30)
        assert figure("changes_total") == 1
    assert relay.log().count("OOM") == 1, relay.log()


def test_a_source_that_forbids_reading_is_reported(nodes: Nodes):
    (source, target), port = pair(nodes), free_port()
    source.call("ACL", "SETUSER", "relay", "on", ">secret", "+psync", "+replconf", "+ping")
    with Relay(nodes, f"redis://relay:secret@{source.address}", url(target), "--metrics",
               str(port)) as relay:
        wait_passed(relay, source, target)
        source.call("SET", "session", 1, "EX", 3600)
        source.call("INCR", "n")
        wait_until(lambda: "NOPERM" in prometheus.fetch(port, "/health").body, relay.log, 30)
        wait_equal(relay, target, source)
        assert relay.stop() == 0
        relay.start()
        wait_until(lambda: "an earlier run" in prometheus.fetch(port, "/health").body,
                   relay.log, 30)
        target.call("DEL", KEY)
        wait_until(lambda: prometheus.fetch(port, "/health").status == 200, relay.log, 30)


def verify(source: str, target: Node, *words: str) -> tuple[int, list[str]]:
    done = subprocess.run([relay_path(), source, url(target), "--verify", *words],
                          capture_output=True, text=True, timeout=120)
    return done.returncode, (done.stdout + done.stderr).splitlines()


def test_verify_names_the_keys_that_differ_while_both_are_in_use(nodes: Nodes):
    source, target = peers.start(nodes, "banyan"), nodes.redis()
    fill(source)
    fill_types(source)
    source.call("RPUSH", "large", *range(5000))
    source.call("MSET", "gone", 1, "expiry", 1)
    with Relay(nodes, url(source), url(target)) as relay, \
            Churn(source.client(), with_fields=False):
        wait_passed(relay, source, target)
        status, lines = verify(url(source), target)
        assert status == 0 and lines[-1].endswith("and 0 differ."), lines
        with target.client() as client:
            client.pipeline([("LSET", "large", 4000, "x"), ("DEL", "gone"),
                             ("EXPIRE", "expiry", 999), ("SELECT", 7), ("SET", b"more\xff", 1)])
        status, lines = verify(url(source), target)
        assert status == 1 and [line for line in lines[:-1] if "too often" not in line] == [
            '"expiry" in database 0 has a different expiry time on the target',
            '"gone" in database 0 is missing on the target',
            '"large" in database 0 has a different value on the target',
            '"more\\xff" in database 7 is only on the target'], lines
        assert verify(url(source), target, "--key", "mark")[0] == 0
    target.call("ACL", "SETUSER", "default", "-dump")
    status, lines = verify(url(source), target)
    assert status == 2 and "target: NOPERM" in lines[-1], lines


test_verify_names_the_keys_that_differ_while_both_are_in_use.limit_s = 200
