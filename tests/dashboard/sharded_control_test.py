"""Sharded groups: the map of the slots neither depends on the writes that a group accepts nor shows
to clients, and it follows the primary of each group."""
import json
import re

from dashboard.dashboard_operations_test import carry_out, wait_job, wait_roles
from dashboard.sharded_test import (MAP, NO_DELAY, SLOTS, slot_map, slot_of, start_groups,
                                    start_pairs, start_sentinels)
from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Node, Nodes
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import Client
from lib.wait import wait_until

PERMIT = "banyan-relay:slots"
KEYS = [key for key in (f"key{number}" for number in range(2000)) if slot_of(key) < 10]
WITHIN_S = 60


def fill(server: Node) -> None:
    server.call("CONFIG", "SET", "maxmemory", 1)
    wait_until(lambda: "OOM" in server.error_of("SET", "{more}", 1), "it is full", WITHIN_S)
    server.call("DEL", "{more}")


def check_full_group(nodes: Nodes, full: Node) -> None:
    spare = nodes.banyan(**NO_DELAY)
    page, proxy = start_groups(nodes, full, spare)
    proxy.call("MSET", *(word for key in KEYS for word in (key, key)))
    fill(full)
    late = start_proxy(nodes, url_of(full), "--slots", str(SLOTS))  # it has never had a lease
    assert late.call("GET", KEYS[0]) == KEYS[0].encode()
    assert late.call("DEL", KEYS[0]) == 1
    assert "OOM" in late.error_of("SET", KEYS[0], 1)
    wait_job(page, carry_out(page, "/api/slots/move", slots="0-9", to=spare.address))
    late.call("SET", KEYS[0], KEYS[0])
    assert proxy.call("MGET", *KEYS) == [key.encode() for key in KEYS]
    wait_until(lambda: full.call("EXISTS", *KEYS) == 0, "the old copies are gone", WITHIN_S)


def test_a_full_banyan_serves_and_gives_slots_away(nodes: Nodes):
    check_full_group(nodes, nodes.banyan(**NO_DELAY))


def test_a_full_redis_serves_and_gives_slots_away(nodes: Nodes):
    check_full_group(nodes, nodes.redis(**NO_DELAY))


def test_a_user_without_scripts_reads_a_full_group_but_no_former_owner(nodes: Nodes):
    full, spare = nodes.redis(**NO_DELAY), nodes.banyan(**NO_DELAY)
    for server in (full, spare):
        server.call("ACL", "SETUSER", "shop", "on", ">secret", "~key*", f"~{MAP}", "+get", "+del",
                    "+hset", "+hget", "+ping")
    page, proxy = start_groups(nodes, full, spare)
    proxy.call("MSET", *(word for key in KEYS for word in (key, key)))
    fill(full)
    with proxy.client(timeout_s=WITHIN_S) as client:
        client.call("AUTH", "shop", "secret")
        assert client.call("DEL", KEYS[0]) == 1
        # No move waits for this user, so the owner can change between two of its questions.
        spare.call("SET", KEYS[1], "new")
        page.kill()
        assert client.call("GET", KEYS[1]) == KEYS[1].encode()
        give_all_slots(full, spare)
        assert client.call("GET", KEYS[1]) == b"new"


def give_all_slots(source: Node, target: Node) -> None:
    """Writes the last map of a move to the source."""
    version = int(source.call("HGET", MAP, "version")) + 1
    text = (f"version {version} slots {SLOTS}\ngroup {source.address} {url_of(source)} \n"
            f"group {target.address} {url_of(target)} 0-{SLOTS - 1}\n")
    source.call("EVAL", "#!lua flags=allow-oom\nredis.call('HSET', KEYS[1], unpack(ARGV))", 1, MAP,
                "version", version, "map", text)


def test_a_group_without_enough_replicas_serves_reads_and_says_why_slots_stay(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    proxy.call("SET", KEYS[0], "value")
    first.call("CONFIG", "SET", "min-replicas-to-write", 1)
    late = start_proxy(nodes, url_of(first), "--slots", str(SLOTS))
    assert late.call("GET", KEYS[0]) == b"value"
    number = carry_out(page, "/api/slots/move", slots="0-9", to=second.address)
    assert "NOREPLICAS" in wait_job(page, number, "failed")["text"]
    assert "NOREPLICAS" in json.loads(page.fetch("/api/slots/map")[1])["trouble"]


def scan(client: Client) -> list[bytes]:
    cursor, found = client.call("SCAN", 0)
    while cursor != b"0":
        cursor, more = client.call("SCAN", cursor)
        found += more
    return found


def test_clients_neither_see_nor_change_control_keys(nodes: Nodes):
    groups = nodes.banyan(), nodes.redis()
    page, proxy = start_groups(nodes, *groups)
    page.kill()  # it would write a lost map again
    for server in groups:
        server.call("SET", PERMIT, "permit")
    with proxy.client() as client:
        for keys in ([], [b"banyan-relay:other"]):
            for key in keys:
                client.call("SET", key, MAP)
            assert client.call("KEYS", "*") == scan(client) == keys
            assert client.call("DBSIZE") == len(keys)
            assert {client.call("RANDOMKEY") for _ in range(20)} == set(keys or [None])
        for key in (MAP, PERMIT):
            for words in (("DEL", "a", key), ("EXPIRE", key, 1), ("HGETALL", key), ("WATCH", key),
                          ("RENAME", f"{{{key}}}", key), ("EVAL", "return 1", 1, key),
                          ("BLPOP", key, 1), ("SORT", f"{{{key}}}", "STORE", key)):
                assert "reserved" in proxy.error_of(*words), words
        assert "reserved" in proxy.error_of("SWAPDB", 0, 1)
        for flush in (("FLUSHALL",), ("FLUSHDB", "ASYNC")):
            client.call("MSET", "a", 1, "b", 2)
            client.call(*flush)
            assert [server.call("KEYS", "*") for server in groups] == [[MAP.encode()]] * 2
        assert "syntax" in proxy.error_of("FLUSHALL", "SOON")


def test_sort_takes_only_patterns_that_stay_in_the_slot_of_its_key(nodes: Nodes):
    _, proxy = start_groups(nodes, nodes.banyan(), nodes.banyan())
    with proxy.client() as client:
        for tag in ("{a}", "{b}", "{}"):
            client.call("MSET", f"{tag}x", 2, f"{tag}y", 1)
            client.call("RPUSH", tag, "x", "y")
            by = (tag, "BY", f"{tag}*")
            assert client.call("SORT", *by) == [b"y", b"x"]
            assert client.call("SORT_RO", *by, "GET", f"{tag}*") == [b"1", b"2"]
            client.call("MULTI")
            client.call("SORT", *by, "STORE", f"{tag}sorted")
            assert client.call("EXEC") == [2]
    for option in ("BY", "GET"):
        for pattern in ("*", "a*", "{b}*", "{a*}", "*{a}"):
            assert "CROSSSLOT" in proxy.error_of("SORT", "{a}", option, pattern), pattern


def wait_served(proxy: Proxy, primary: Node, value: str) -> None:
    wait_until(lambda: proxy.call("SET", KEYS[0], value)
               and primary.call("GET", KEYS[0]) == value.encode(), "it is served", WITHIN_S)


def start_replicated(nodes: Nodes, host: str) -> tuple[Node, Node, Dashboard, Proxy]:
    """The only group is named by its primary alone."""
    old, new = nodes.banyan(**NO_DELAY), nodes.banyan(**NO_DELAY)
    new.follow(old)
    url = f"redis://{host}:{old.port}"
    page = start_dashboard(nodes, "--slots", str(SLOTS), url)
    wait_until(lambda: new.address in slot_map(page), "the map has the replica", WITHIN_S)
    proxy = start_proxy(nodes, url, "--slots", str(SLOTS), "--timeout", "1000")
    wait_served(proxy, old, "first")
    return old, new, page, proxy


def test_proxies_follow_a_promotion(nodes: Nodes):
    old, new, page, proxy = start_replicated(nodes, "localhost")
    wait_job(page, carry_out(page, "/api/promote", node=new.address))
    wait_served(proxy, new, "running")
    wait_served(start_proxy(nodes, url_of(old), "--slots", str(SLOTS)), new, "started")
    page.kill()
    spare = nodes.banyan()
    page.words = ["--slots", str(SLOTS), url_of(new), url_of(spare)]
    page.start()
    wait_until(lambda: spare.address in slot_map(page), "the new group is added", WITHIN_S)
    assert re.findall(r"group (\S+)", slot_map(page)) == [f"localhost:{old.port}", spare.address]


def test_proxies_do_not_return_to_a_replaced_primary(nodes: Nodes):
    old, new, page, proxy = start_replicated(nodes, "127.0.0.1")
    old.kill()
    new.call("REPLICAOF", "NO", "ONE")
    wait_served(proxy, new, "running")
    wait_until(lambda: f" {url_of(new)} " in slot_map(page), "the old one is dropped", WITHIN_S)
    old.start()
    wait_until(lambda: old.call("HGET", MAP, "map") == slot_map(page).encode(), "told", WITHIN_S)
    assert start_proxy(nodes, url_of(old), "--slots", str(SLOTS)).call("GET", KEYS[0]) == b"running"


def test_sentinels_are_found_for_groups_that_are_named_by_their_primaries(nodes: Nodes):
    pairs = start_pairs(nodes)
    sentinels = start_sentinels(nodes, pairs)
    (old, new), (other, _) = pairs
    page, proxy = start_groups(nodes, old, other)
    wait_roles(page, *sentinels, new)
    wait_until(lambda: new.address.encode() in other.call("HGET", MAP, "map"), "listed", WITHIN_S)
    wait_served(proxy, old, "first")
    old.kill()
    wait_served(proxy, new, "second")
    wait_until(lambda: new.address in [group["primary"] for group in page.deployment()["groups"]],
               "the dashboard has seen the failover", WITHIN_S)
    wait_job(page, carry_out(page, "/api/slots/move", slots="0-9", to=other.address))
    assert other.call("GET", KEYS[0]) == b"second"


for name, test in list(globals().items()):
    if name.startswith("test_"):
        test.limit_s = 180


def test_groups_that_are_set_up_again_get_a_map_that_a_running_proxy_follows(nodes: Nodes):
    groups = [nodes.banyan(**NO_DELAY), nodes.banyan(**NO_DELAY)]
    page, proxy = start_groups(nodes, *groups)
    late = start_proxy(nodes, url_of(groups[0]), "--slots", str(SLOTS))
    wait_job(page, carry_out(page, "/api/slots/move", slots="0-9", to=groups[1].address))
    assert proxy.call("SET", KEYS[0], 1) == late.call("SET", KEYS[0], 1) == "OK"
    late.pause()  # so that the new dashboard cannot learn of its map
    page.kill()
    for group in groups:
        group.kill()
        group.start()
    busy = proxy.client(timeout_s=WITHIN_S)  # its writes must wait for the new map
    busy.send("MSET", *(word for number in range(20) for word in (f"early{number}", 1)))
    wait_until(lambda: all(group.call("EXISTS", MAP) for group in groups), "the proxy reports")
    assert [group.call("DBSIZE") for group in groups] == [1, 1]
    _, fresh = start_groups(nodes, *groups)
    late.resume()
    for each in (proxy, late, fresh):
        wait_until(lambda each=each: each.call("GET", KEYS[0]) is None, "it serves", WITHIN_S)
    assert [each.call("INCR", KEYS[1]) for each in (proxy, late, fresh)] == [1, 2, 3]
    assert groups[0].call("GET", KEYS[1]) == b"3"
