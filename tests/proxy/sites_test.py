"""banyan-proxy with --site: keys that have a home are served there, from any active site."""
import re
import subprocess
from collections import Counter

from lib.applications import applications
from lib.nodes import Node, Nodes
from lib.proxy import proxy_path, start_proxy, url_of
from lib.resp import ReplyError
from lib.sites import Sites
from lib.wait import wait_until

NAMES = ("ams", "fra", "rom")
JOBS = 1000


def proxy_in(nodes: Nodes, sites: Sites, name: str, *more: str) -> Node:
    words = []
    for other, node in zip(NAMES, sites.nodes):
        if other == name:
            words.insert(0, url_of(node))
        else:
            words += ["--site", other, url_of(sites.distances.get(other, node))]
    return start_proxy(nodes, *words, *more)


def wait_until_blocked(node: Node) -> None:
    wait_until(lambda: b"cmd=blpop" in node.call("CLIENT", "LIST"), "the command waits there")


def test_keys_with_a_home_go_there_and_others_stay(nodes: Nodes):
    sites = Sites(nodes, active_home=["lock:*", "fra", "ids:*", "ams"])
    ams, fra = sites.nodes
    sites.cut()
    client = proxy_in(nodes, sites, "ams").client()
    assert client.pipeline([("SET", "lock:a", 1, "NX"), ("SET", "lock:a", 2, "NX"),
                            ("SET", "cart", 1), ("INCR", "ids:a"), ("GET", "lock:a")]) == \
        ["OK", None, "OK", 1, b"1"]
    assert client.call("EVAL", "return redis.call('INCR', KEYS[1])", 1, "lock:a") == 2
    replies = client.pipeline([("WATCH", "lock:a"), ("MULTI",), ("INCR", "lock:a"), ("EXEC",),
                               ("MULTI",), ("INCR", "tries"), ("INCR", "lock:a"), ("EXEC",)])
    assert replies[3::4] == [[3], [1, 4]]
    client.send("BLPOP", "lock:queue", 0)
    wait_until_blocked(fra)
    fra.call("RPUSH", "lock:queue", "job")
    assert client.answer() == [b"lock:queue", b"job"]
    assert sorted(client.call("KEYS", "*")) == sorted(ams.call("KEYS", "*")) == [b"cart", b"ids:a"]
    assert sorted(fra.call("KEYS", "*")) == [b"lock:a", b"tries"]
    [refusal] = client.pipeline([("MSET", "lock:a", 1, "ids:a", 1)])
    assert str(refusal) == "HOMESITE ids:a is written at ams"


def test_a_home_that_the_proxy_does_not_know_is_refused_at_once(nodes: Nodes):
    sites = Sites(nodes, NAMES, active_home=["lock:*", "rom"])
    ams, fra, _ = sites.nodes
    proxy = start_proxy(nodes, url_of(ams), "--site", "fra", url_of(fra))
    assert proxy.error_of("SET", "lock:a", 1) == "HOMESITE lock:a is written at rom"


def test_a_server_that_is_no_site_is_named(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()), "--site", "fra", url_of(nodes.banyan()))
    assert "ACTIVE HOMES has failed: ERR This server has no active-site" in \
        proxy.error_of("GET", "key")


def test_no_number_is_given_twice_while_a_home_moves(nodes: Nodes):
    sites = Sites(nodes, one_way_s=0.01, active_home=["ids:*", "ams"])
    clients = [proxy_in(nodes, sites, name).client() for name in NAMES[:2]]
    waiter = proxy_in(nodes, sites, "ams").client()
    numbers = []
    for move in range(4):
        old, new = sites.nodes[move % 2], NAMES[1 - move % 2]
        wait_until(lambda: old.call("ACTIVE", "HOMES")[2].decode() != new, "the old home knows")
        waiter.send("BLPOP", "ids:queue", 0)
        for turn in range(20):
            for client in clients:
                client.send("INCR", "ids:next")
            if turn == 10:
                old.call("ACTIVE", "HOME", "ids:*", new)
            numbers += [client.answer() for client in clients]
        clients[0].call("RPUSH", "ids:queue", move)
        assert waiter.answer() == [b"ids:queue", b"%d" % move]
    assert not any(isinstance(each, ReplyError) for each in numbers), numbers
    assert sorted(numbers) == list(range(1, 161))


def check_lost_home(nodes: Nodes, lose) -> None:
    sites = Sites(nodes, active_home=["jobs", "fra"])
    ams, fra = sites.nodes
    proxy = proxy_in(nodes, sites, "ams")
    waiter = proxy.client()
    waiter.send("BLPOP", "jobs", 0)
    wait_until_blocked(fra)
    lose(fra)
    assert proxy.call("SET", "cart", 1) == "OK"
    ams.call("ACTIVE", "HOME", "jobs", "ams")
    wait_until_blocked(ams)
    assert proxy.call("RPUSH", "jobs", "a") == 1
    assert waiter.answer() == [b"jobs", b"a"]
    fra.kill()


def test_waiting_commands_leave_a_frozen_home_when_it_is_moved(nodes: Nodes):
    check_lost_home(nodes, Node.pause)


def test_waiting_commands_leave_a_dead_home_when_it_is_moved(nodes: Nodes):
    check_lost_home(nodes, Node.kill)


def test_the_option_is_refused_where_it_cannot_work(nodes: Nodes):
    site = ("--site", "fra", "redis://127.0.0.1:2")
    for words, error in (
            (("redis+cluster://127.0.0.1:1", *site), "cannot be clusters"),
            (("redis://127.0.0.1:1", *site, *site), "is given twice"),
            (("redis://:secret@127.0.0.1:1", *site), "password and database must be those"),
            (("redis://127.0.0.1:1", *site, "--prefix", "a", "redis://127.0.0.1:3"), "--prefix")):
        done = subprocess.run([proxy_path(), "--listen", "1", *words], capture_output=True,
                              text=True, timeout=30)
        assert done.returncode != 0 and error in done.stderr, done.stderr


def check_queue(nodes: Nodes, name: str, patterns: tuple[str, ...]) -> None:
    """Each site has a worker, and producers. The home of the queue is 80 ms away from one."""
    sites = Sites(nodes, one_way_s=0.04,
                  active_home=[word for pattern in patterns for word in (pattern, "fra")])
    queues = [next(each for each in applications(nodes, proxy_in(nodes, sites, site), site)
                   if each.name == name) for site in NAMES[:2]]
    far, near = queues
    # The worker that is far away starts alone, or it might never get a job.
    workers = [far.start_worker()]
    producers = [queue.start_script("produce") for queue in (far, far, far, far, near)]
    shares = [range(at, JOBS // 5, 4) for at in range(4)] + [range(JOBS // 5, JOBS)]
    for producer, numbers in zip(producers, shares):
        producer.process.stdin.write("".join(f"{number}\n" for number in numbers).encode())
    wait_until(far.runs, "the far worker runs a job", 120)
    workers.append(near.start_worker())

    def acknowledged() -> set[str]:
        return set(re.findall(r"acknowledged (\d+)", "".join(each.log() for each in producers)))

    wait_until(lambda: len(acknowledged()) == JOBS and len({*far.runs(), *near.runs()}) == JOBS,
               lambda: f"all jobs have run, not {len(far.runs())} and {len(near.runs())}", 180)
    assert near.runs() and all(worker.is_running() for worker in workers)
    assert Counter(far.runs() + near.runs()) == Counter(range(JOBS))
    assert not any("HOMESITE" in each.log() for each in workers + producers)
    for node in sites.nodes:
        assert node.call("ACTIVE", "CONFLICTS") == []


def test_bullmq_runs_each_job_once_with_workers_in_both_sites(nodes: Nodes):
    check_queue(nodes, "BullMQ", ("bull:*",))


def test_celery_runs_each_job_once_with_workers_in_both_sites(nodes: Nodes):
    check_queue(nodes, "Celery", ("*celery*", "_kombu*", "unacked*"))


def test_the_longest_pattern_that_matches_names_the_home(nodes: Nodes):
    sites = Sites(nodes, active_home=["lock:*", "fra"])
    ams, fra = sites.nodes
    fra.call("ACTIVE", "HOME", "lock:eu:*", "ams")
    wait_until(lambda: b"lock:eu:*" in ams.call("ACTIVE", "HOMES"), "ams knows of the move")
    sites.cut()
    assert fra.error_of("SET", "lock:eu:1", 1) == "HOMESITE lock:eu:1 is written at ams"
    assert ams.error_of("SET", "lock:us:1", 1) == "HOMESITE lock:us:1 is written at fra"
    for name in NAMES[:2]:
        proxy = proxy_in(nodes, sites, name)
        for key in ("lock:eu:1", "lock:us:1"):
            proxy.call("INCR", key)
    assert ams.call("MGET", "lock:eu:1", "lock:us:1") == [b"2", None]
    assert fra.call("MGET", "lock:eu:1", "lock:us:1") == [None, b"2"]


def test_a_command_with_keys_of_two_sites_waits_for_the_earlier_writes(nodes: Nodes):
    sites = Sites(nodes, active_home=["lock:*", "fra"])
    ams, fra = sites.nodes
    client = proxy_in(nodes, sites, "ams").client()
    for commands in ([("DEL", "lock:a", "cart")],
                     [("MULTI",), ("DEL", "lock:a"), ("DEL", "cart"), ("EXEC",)],
                     [("WATCH", "lock:a"), ("MULTI",), ("DEL", "cart"), ("EXEC",)],
                     [("EVAL", "return redis.call('DEL', KEYS[2])", 2, "lock:a", "cart")]):
        ams.call("CONFIG", "RESETSTAT")
        sites.cut()
        for command in [("SET", "cart", "secret"), *commands, ("SET", "lock:a", "later")]:
            client.send(*command)
        wait_until(
            lambda: int(ams.info("commandstats")["cmdstat_active|homes"].split(",")[0][6:]) > 5,
            "the proxy waits")
        sites.mend()
        replies = [client.answer() for _ in range(len(commands) + 2)]
        sites.wait_equal()
        assert fra.call("MGET", "cart", "lock:a") == [None, b"later"], replies


def test_a_command_that_waits_in_vain_for_its_home_says_why(nodes: Nodes):
    sites = Sites(nodes, active_home=["lock:*", "fra"])
    proxy = proxy_in(nodes, sites, "ams", "--timeout", "2000")
    sites.cut()
    proxy.call("SET", "cart", 1)
    assert "fra has not received the earlier writes" in proxy.error_of("DEL", "lock:a", "cart")
    assert proxy.call("DEL", "lock:a", "untouched") == 0


def test_a_command_with_keys_of_two_sites_keeps_its_place_among_the_others(nodes: Nodes):
    sites = Sites(nodes, one_way_s=0.05, active_home=["far:*", "fra", "near:*", "ams"])
    # The proxy is close to both sites, so its commands are faster than their writes.
    ams, fra = sites.nodes
    client = start_proxy(nodes, url_of(ams), "--site", "fra", url_of(fra),
                         "--timeout", "20000").client(timeout_s=30)
    cases = [
        ([("SET", "near:a", 1), ("MGET", "far:a", "near:a")], [None, b"1"]),
        ([("SET", "far:b", 2), ("MGET", "near:b", "far:b")], [None, b"2"]),
        ([("RPUSH", "far:ids", 1), ("SET", "w1", 3), ("SORT_RO", "far:ids", "GET", "w*")], [b"3"]),
        ([("RPUSH", "far:jobs", "j"), ("LMOVE", "far:jobs", "working", "LEFT", "LEFT"),
          ("LREM", "working", 1, "j")], 1),
        ([("MSET", "k", 2, "far:c", 1), ("DEL", "k")], 1)]
    for is_pipeline in (False, True):
        for commands, expected in cases:
            replies = client.pipeline(commands) if is_pipeline else \
                [client.call(*command) for command in commands]
            assert replies[-1] == expected, commands
        sites.wait_equal()
        assert ams.call("EXISTS", "working", "k") == 0
        ams.call("FLUSHALL")
        sites.wait_equal()
