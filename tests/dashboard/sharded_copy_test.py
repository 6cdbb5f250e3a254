"""What a move of slots between groups must not lose, and groups that come and go."""
import json
import os

from dashboard.dashboard_operations_test import carry_out, jobs, wait_job, wait_roles
from dashboard.dashboard_steps import Deployment, Laggard, told
from lib.dashboard import BROWSER_LIMIT_S, start_dashboard, use_browser
from lib.nodes import Nodes
from lib.proxy import url_of
from lib.resp import Client
from lib.wait import wait_until
from dashboard.sharded_test import MAP, NO_DELAY, SLOTS, slot_map, slot_of, start_groups

TAG = next(tag for tag in map(str, range(100)) if slot_of(tag) < SLOTS // 2)
SLOT = str(slot_of(TAG))
# A name, what makes the key, and what reads it.
VALUES = [("banyan", ("SET", "tree"), ("GET",)),
          ("banyan:users", ("HSET", "a", b"\xff", "b", 2), ("HMGET", "a", "b")),
          ("list", ("RPUSH", *range(300)), ("LRANGE", 0, -1)),
          ("set", ("SADD", "a", "b", 3), ("SMISMEMBER", "a", "b", 3)),
          ("zset", ("ZADD", 0.1, "a", "-inf", "b", 1e30, "c"), ("ZRANGE", 0, -1)),
          ("stream", ("XADD", "1-1", "a", "b"), ("XRANGE", "-", "+")),
          ("long", ("SET", "x" * 100_000), ("GET",))]


def test_keys_of_all_types_and_names_move_and_are_found_equal(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)

    def read(client: Client) -> list:
        return [client.call(verb, f"{name}{{{TAG}}}", *more) for name, _, (verb, *more) in VALUES]
    with proxy.client() as client:
        for name, (verb, *more), _ in VALUES:
            client.call(verb, f"{name}{{{TAG}}}", *more)
        before = read(client)
        for source, target in ((first, second), (second, first)):
            source.call("CONFIG", "RESETSTAT")
            wait_job(page, carry_out(page, "/api/slots/move", slots=SLOT, to=target.address))
            assert read(client) == before
            dumps = source.info("commandstats")["cmdstat_dump"]
            assert dumps.startswith(f"calls={len(VALUES)},"), "each is compared, none copied twice"


def test_slots_change_their_group_only_when_the_target_has_saved_their_keys(nodes: Nodes):
    for appendonly, files in (("no", "dump.rdb"), ("yes", "appendonlydir/*.aof")):
        first, second = (nodes.banyan(**NO_DELAY, save="3600 1", appendonly=appendonly)
                         for _ in range(2))
        page, proxy = start_groups(nodes, first, second)
        proxy.call("SET", f"{{{TAG}}}old", "value")
        wait_job(page, carry_out(page, "/api/slots/move", slots=SLOT, to=second.address))
        second.kill()
        assert any(b"}old" in path.read_bytes() for path in second.folder.glob(files))


def test_a_replica_that_never_leads_does_not_secure_a_move(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.banyan(**NO_DELAY)
    successor, reader = nodes.banyan(), nodes.banyan(replica_priority=0)
    for replica in (successor, reader):
        replica.follow(second)
    page, proxy = start_groups(nodes, first, second)
    proxy.call("SET", f"{{{TAG}}}old", "value")
    successor.pause()
    number = carry_out(page, "/api/slots/move", slots=SLOT, to=second.address)
    wait_until(lambda: "waiting for the replicas" in jobs(page)[0]["text"] and
               reader.call("EXISTS", f"{{{TAG}}}old"), "the move waits", 30)
    assert first.call("EXISTS", f"{{{TAG}}}old") and not jobs(page)[0]["ended"]
    successor.resume()
    wait_job(page, number)
    assert successor.call("GET", f"{{{TAG}}}old") == b"value"


def test_the_target_gets_the_functions_that_it_lacks(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.banyan(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    for node, name, number in ((first, "new", 1), (first, "both", 2), (second, "both", 3)):
        node.call("FUNCTION", "LOAD", f"#!lua name={name}\n"
                  f"redis.register_function('{name}', function() return {number} end)")
    wait_job(page, carry_out(page, "/api/slots/move", slots=SLOT, to=second.address))
    assert [proxy.call("FCALL", name, 1, TAG) for name in ("new", "both")] == [1, 3]


def test_a_key_that_is_prolonged_does_not_expire_at_the_target(nodes: Nodes):
    """The dashboard is held up, so that the target hears of it too late. And what the target has
    is spoilt in other ways, before the source changes it."""
    first, second = nodes.redis(**NO_DELAY), nodes.banyan(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    session, count, gone = (f"{{{TAG}}}{name}" for name in ("session", "count", "gone"))
    proxy.call("HSET", session, "user", "ann")
    proxy.call("MSET", count, 5, gone, "x")
    laggard = Laggard(first)
    number = carry_out(page, "/api/slots/move", slots=SLOT, to=second.address)
    wait_until(lambda: "hurried" in told(first, "map"), "all is copied", 20)
    page.pause()
    first.call("EVAL", "redis.call('PEXPIRE', KEYS[1], 100) redis.call('PERSIST', KEYS[1]) "
               "redis.call('SET', KEYS[2], 1, 'PX', 100)", 2, session, "clock")
    second.call("MSET", count, 7, gone, "y")
    first.call("INCR", count)
    first.call("APPEND", gone, "x")
    wait_until(lambda: not first.call("EXISTS", "clock"), "the first expiry has passed")
    page.resume()
    laggard.end()
    wait_job(page, number)
    assert proxy.call("HGET", session, "user") == b"ann" and proxy.call("TTL", session) == -1
    assert proxy.call("MGET", count, gone) == [b"6", b"xx"]


def test_a_target_that_evicts_gets_no_slots(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    keys = [f"{{{TAG}}}{number}" for number in range(400)]
    proxy.call("MSET", *(word for key in keys for word in (key, os.urandom(10_000))))
    second.call("CONFIG", "SET", "maxmemory-policy", "volatile-random",
                "maxmemory", int(second.info("memory")["used_memory"]) + 2_000_000)
    with proxy.client() as client:
        for key in keys:
            client.call("EXPIRE", key, 1000)
    number = carry_out(page, "/api/slots/move", slots=SLOT, to=second.address)
    wait_until(lambda: "evicting keys" in jobs(page)[0]["text"] or jobs(page)[0]["ended"],
               "told", 30)
    assert proxy.call("EXISTS", *keys) == len(keys)
    second.call("CONFIG", "SET", "maxmemory", 0)
    wait_job(page, number)
    assert second.call("EXISTS", *keys) == len(keys)


def test_the_dashboard_writes_nothing_that_a_move_would_lose(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    edit = {"key": TAG, "type": "string", "value": "new"}

    def console(node: str, *words: str) -> bytes:
        return page.fetch("/api/command", body={"node": node, "words": words})[1]
    assert b"would not see" in console(second.address, "SET", TAG, "v")
    assert page.fetch("/api/data/edit", body={"key": MAP, "type": "hash", "name": "a",
                                              "value": "b"})[0] == 409
    version = told(first, "version")
    page.pause()  # as if another dashboard had closed the slot
    first.call("HSET", MAP, "version", int(version) + 1)
    page.resume()
    assert page.fetch("/api/data/edit", body=edit)[0] == 409
    first.call("HSET", MAP, "version", version)
    laggard = Laggard(first)
    number = carry_out(page, "/api/slots/move", slots=SLOT, to=second.address)
    wait_until(lambda: "hurried" in told(first, "map"), "all is copied", 20)
    assert b"is being moved" in console(first.address, "SET", TAG, "v")
    page.post("/api/data/edit", **edit)
    page.post("/api/data/count")
    wait_until(lambda: not page.post("/api/data/tree")["is_running"], "it has counted")
    assert page.post("/api/data/tree")["names"] == [TAG], "without its copy, and the map"
    assert json.loads(page.fetch("/api/slots")[1])["slots"] == [[slot_of(TAG), 1]]
    laggard.end()
    wait_job(page, number)
    assert proxy.call("GET", TAG) == b"new"


def test_clients_go_on_when_the_store_is_lost_while_slots_are_closed(nodes: Nodes):
    deployment = Deployment(nodes, "etcd")
    try:
        deployment.move("closing", "store")
        deployment.move("deciding", "leader")
    finally:
        deployment.counting.stop()


test_clients_go_on_when_the_store_is_lost_while_slots_are_closed.limit_s = 180


def test_a_group_joins_gets_its_share_and_leaves(nodes: Nodes):
    first, second, used = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY), nodes.redis()
    page, proxy = start_groups(nodes, first)
    keys = [f"key{number}" for number in range(200)]
    proxy.call("MSET", *(word for key in keys for word in (key, key)))
    used.call("SET", "of", "others")
    for url, why in ((url_of(used), b"not empty"), (url_of(first), b"already"),
                     (f"redis://:pw@{second.address}", b"without a password"),
                     (f"rediss://{second.address}", b"without TLS")):
        assert why in page.fetch("/api/groups/add", body={"url": url})[1]
    page.post("/api/groups/add", url=url_of(second))
    page.restart()  # without the URL of that group
    wait_until(lambda: len(page.deployment()["groups"]) == 2, "both groups are shown")
    second.call("HDEL", MAP, "client unknown")
    wait_job(page, carry_out(page, "/api/slots/balance"))
    assert f"{url_of(second)} 512-1023" in slot_map(page)
    assert proxy.call("MGET", *keys) == [key.encode() for key in keys]
    assert page.fetch("/api/slots/balance", body={})[0] == 409
    assert b"owns slots" in page.fetch("/api/groups/remove", body={"group": second.address})[1]
    wait_job(page, carry_out(page, "/api/jobs/undo", job=1))
    wait_until(lambda: page.fetch("/api/groups/remove", body={"group": second.address})[0] == 200,
               "it is removed")
    wait_until(lambda: len(page.deployment()["nodes"]) == 1, "it is not shown any more")
    second.kill()
    assert proxy.call("MGET", *keys) == [key.encode() for key in keys]


test_a_group_joins_gets_its_share_and_leaves.limit_s = 120


def test_only_an_empty_server_becomes_a_replica(nodes: Nodes):
    primary, new = nodes.redis(**NO_DELAY), nodes.banyan()
    primary.call("SET", "k", "v")
    page = start_dashboard(nodes, url_of(primary))
    wait_roles(page, primary)
    fields = {"node": new.address, "primary": primary.address}
    plan = page.post("/api/replicas/add", **fields)["plan"]
    new.call("SET", "the", "only copy")
    assert b"not empty" in page.fetch("/api/replicas/add", body=fields | {"plan": plan})[1]
    new.call("FLUSHALL")
    assert wait_job(page, carry_out(page, "/api/replicas/add", **fields))["actions"] == []
    wait_until(lambda: new.call("GET", "k") == b"v", "it has the data")
    page.restart()
    assert jobs(page)[0]["state"] == "done"


def test_servers_join_in_a_browser(nodes: Nodes):
    first, second, replica = (nodes.banyan(**NO_DELAY, availability_zone=zone)
                              for zone in ("north", "south", "south"))
    page, proxy = start_groups(nodes, first)
    use_browser(page, "groups", given=f"{second.address} {replica.address} {proxy.address}")


test_servers_join_in_a_browser.limit_s = BROWSER_LIMIT_S
