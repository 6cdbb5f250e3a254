"""Groups without cluster mode that share the keys by slots, behind banyan-proxy: the dashboard
assigns the slots and moves them while clients go on."""
import json
import os
import re
import threading
import time
import zlib
from collections.abc import Callable

from dashboard.dashboard_operations_test import carry_out, jobs, wait_job
from lib.dashboard import Dashboard, start_dashboard
from lib.etcd import start_etcd
from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.proxy import Proxy, start_proxy, url_of
from lib.resp import Client, ReplyError
from lib.wait import wait_until

SLOTS = 1024
MAP = "banyan:slots"
NO_DELAY = {"repl-diskless-sync-delay": 0}  # before a snapshot


def slot_of(key: str) -> int:
    """As Codis has it; of a key without braces."""
    return zlib.crc32(key.encode()) % SLOTS


def slot_map(page: Dashboard) -> str:
    return json.loads(page.fetch("/api/slots/map")[1])["map"] or ""


def skip_first_wait(*groups: Node) -> None:
    """The first move would wait 4 s for proxies of an earlier map, which tests do not have."""
    for group in groups:
        wait_until(lambda group=group: group.call("HEXISTS", MAP, "map"), "it has the map")
        group.call("HDEL", MAP, "client unknown")


def start_groups(nodes: Nodes, *groups: Node, store: str = "") -> tuple[Dashboard, Proxy]:
    """One dashboard, and one proxy that knows the first group alone."""
    page = start_dashboard(nodes, "--slots", str(SLOTS), *(url_of(group) for group in groups),
                           *(("--store", store) if store else ()))
    wait_until(lambda: slot_map(page), "the slots are assigned", 20)
    wait_until(lambda: [bool(group["slots"]) for group in page.deployment()["groups"]].count(True)
               and len(page.deployment()["groups"]) == len(groups), "seen")
    skip_first_wait(*groups)
    return page, start_proxy(nodes, url_of(groups[0]), "--slots", str(SLOTS))


class Counting:
    """Clients that count in some keys, each number once."""

    def __init__(self, *proxies: Proxy, keys: int = 200, tag: str = "", pause_s: float = 0):
        self.keys = [f"{{{tag}}}" * bool(tag) + f"count{number}" for number in range(keys)]
        self.pause_s, self.lost = pause_s, 0
        self.known = dict.fromkeys(self.keys, 0)
        self.wrong: list[str] = []
        self.errors: list[str] = []
        self.longest_s = 0.0
        self.is_over = False
        self.threads = [threading.Thread(target=self.run, args=(proxy, number, len(proxies)),
                                         daemon=True)
                        for number, proxy in enumerate(proxies)]
        for thread in self.threads:
            thread.start()

    def run(self, proxy: Proxy, first: int, step: int) -> None:
        client = proxy.client(timeout_s=20)
        while not self.is_over:
            for key in self.keys[first::step]:
                begun = time.monotonic()
                try:
                    number = client.call("INCR", key)
                    if number != self.known[key] + 1:
                        self.wrong.append(f"{key}: {number} after {self.known[key]}")
                    self.lost += max(self.known[key] + 1 - number, 0)
                    self.known[key] = number
                except ReplyError as error:
                    self.errors.append(str(error))
                self.longest_s = max(self.longest_s, time.monotonic() - begun)
                time.sleep(self.pause_s)

    def stop(self) -> None:
        self.is_over = True
        for thread in self.threads:
            thread.join()

    def end(self) -> None:
        self.stop()
        assert not self.wrong and not self.errors, (self.wrong[:5], self.errors[:5])


def check_place(keys: list[str], first: Node, second: Node, border: int) -> None:
    """Each key is on one server: the slots below the border are on the first."""
    for key in keys:
        owner, other = (first, second) if slot_of(key) < border else (second, first)
        assert owner.call("EXISTS", key) == 1, key
        wait_until(lambda other=other, key=key: other.call("EXISTS", key) == 0, f"{key} has left")


def test_groups_share_the_keys(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    keys = [f"key{number}" for number in range(300)]
    with proxy.client() as client:
        client.call("MSET", *(word for key in keys for word in (key, key)))
        assert client.call("MGET", *keys) == [key.encode() for key in keys]
        assert "ERR" in proxy.error_of("SELECT", "1")
    check_place(keys, first, second, 512)


def test_slots_move_between_groups_under_load(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    other_proxy = start_proxy(nodes, url_of(second), "--slots", str(SLOTS))
    with proxy.client() as client:
        for number in range(2000):
            client.call("SET", f"key{number}", number)
        client.call("RPUSH", "list", *range(1000))
    counting = Counting(proxy, other_proxy)
    for target, border in ((second, 256), (first, 512)):
        job = wait_job(page, carry_out(page, "/api/slots/move", slots="256-511",
                                       to=target.address))
        print(job["text"], f"the longest request took {1000 * counting.longest_s:.0f} ms")
        wait_until(lambda border=border: f"0-{border - 1}" in slot_map(page), "the map says so")
    counting.end()
    check_place([*counting.keys, *(f"key{number}" for number in range(2000))], first, second, 512)
    with proxy.client() as client:
        assert [client.call("GET", f"key{number}") for number in range(2000)] == [
            str(number).encode() for number in range(2000)]
        assert client.call("LLEN", "list") == 1000
    assert [job["state"] for job in jobs(page)] == ["done", "done"]


test_slots_move_between_groups_under_load.limit_s = 120


def test_a_large_key_that_differs_in_one_element_is_copied_again(nodes: Nodes):
    """It is spoiled at the target while the copy waits for its last key."""
    first, second = nodes.banyan(**NO_DELAY), nodes.banyan(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    tag = next(key for key in map(str, range(1000)) if slot_of(key) < 100)
    keys = [f"{{{tag}}}{number}" for number in range(40)]
    for key in keys:
        proxy.call("RPUSH", key, *(os.urandom(40) for _ in range(1000)))
    contents = {key: proxy.call("LRANGE", key, 0, -1) for key in keys}
    first.call("CONFIG", "SET", "rdb-key-save-delay", 50_000)
    job = carry_out(page, "/api/slots/move", slots=str(slot_of(tag)), to=second.address)
    arrived = wait_until(lambda: second.call("KEYS", "{*"), "the first keys arrive", 30)
    # The script does nothing if a slow test has let the copy end.
    spoiled = second.call("EVAL", "return redis.call('DBSIZE') < 40 and "
                          "redis.call('LSET', KEYS[1], 500, 'spoiled')", 1, arrived[0])
    wait_job(page, job)
    assert {key: second.call("LRANGE", key, 0, -1) for key in keys} == contents, spoiled


def test_a_move_ends_if_the_source_refuses_a_snapshot(nodes: Nodes):
    first, second = nodes.redis(repl_diskless_sync="no"), nodes.banyan(**NO_DELAY)
    page, _ = start_groups(nodes, first, second)
    (first.folder / "dump.rdb").mkdir()  # no snapshot can take its place
    first.call("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
    carry_out(page, "/api/slots/move", slots="0", to=second.address)
    job = wait_until(lambda: [each for each in jobs(page) if each["ended"]], "it ends", 50)[0]
    assert job["state"] == "failed" and "cannot deliver a snapshot" in job["text"], job
    assert int(first.info("stats")["sync_full"]) == 3


def test_slots_leave_a_server_without_newer_commands(nodes: Nodes):
    """As Redis 3.2 has neither UNLINK nor CLIENT UNBLOCK."""
    first, second = nodes.redis(**NO_DELAY), nodes.banyan(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    first.call("ACL", "SETUSER", "default", "-unlink", "-client|unblock")
    keys = [key for key in (f"key{number}" for number in range(3000)) if slot_of(key) < 100]
    with proxy.client() as client:
        client.call("MSET", *(word for key in keys[1:] for word in (key, key)))
        client.send("BLPOP", keys[0], 0)
        wait_until(lambda: b"cmd=blpop" in first.call("CLIENT", "LIST"), "it waits")
        wait_job(page, carry_out(page, "/api/slots/move", slots="0-99", to=second.address))
        proxy.call("RPUSH", keys[0], "x")
        assert client.answer() == [keys[0].encode(), b"x"]
        check_place(keys[1:], first, second, 0)


def test_slots_stay_with_the_new_owner_that_etcd_has(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second, store=start_etcd(nodes).url)
    keys = [f"key{number}" for number in range(2000)]
    with proxy.client() as client:
        client.call("MSET", *(word for key in keys for word in (key, key)))
        for target, border in ((second, 256), (first, 512)) * 2:
            wait_job(page, carry_out(page, "/api/slots/move", slots="256-511", to=target.address))
            check_place(keys, first, second, border)
            wait_until(lambda: "left" not in slot_map(page), "nothing is left behind")
            assert client.call("MGET", *keys) == [key.encode() for key in keys]


test_slots_stay_with_the_new_owner_that_etcd_has.limit_s = 120


def test_an_old_state_file_does_not_bring_slots_back(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    keys = [f"key{number}" for number in range(500)]
    with proxy.client() as client:
        client.call("MSET", *(word for key in keys for word in (key, key)))
        old = page.state_file.read_text()
        wait_job(page, carry_out(page, "/api/slots/move", slots="0-99", to=second.address))
        wait_until(lambda: "left" not in slot_map(page), "nothing is left behind")
        page.kill()
        page.state_file.write_text(old)
        page.start()
        wait_until(lambda: "100-511" in slot_map(page), "it has the map of the servers", 20)
        wait_until(lambda: any(group["primary"] == second.address
                               for group in page.deployment()["groups"]), "it sees the target")
        wait_job(page, carry_out(page, "/api/slots/move", slots="100-199", to=second.address))
        wait_until(lambda: "200-511" in slot_map(page), "a move goes on from there")
        assert client.call("MGET", *keys) == [key.encode() for key in keys]


def test_messages_reach_the_clients_of_all_proxies(nodes: Nodes):
    """Also those that have subscribed before there is a map of the slots."""
    first, second = nodes.banyan(), nodes.redis()
    proxies = [start_proxy(nodes, url_of(group), "--slots", str(SLOTS))
               for group in (first, second)]
    with proxies[0].client(timeout_s=30) as one, proxies[1].client(timeout_s=30) as other:
        other.send("SUBSCRIBE", "news")
        start_dashboard(nodes, "--slots", str(SLOTS), url_of(first), url_of(second))
        assert other.answer()[0] == b"subscribe"
        assert one.call("PUBLISH", "news", "now") == 1
        assert other.answer()[2] == b"now"


def test_replicas_serve_no_longer_than_their_primary_confirms_the_map(nodes: Nodes):
    primary, replica = nodes.banyan(**NO_DELAY), nodes.banyan(**NO_DELAY)
    replica.follow(primary)
    url = url_of(primary, replica)
    page = start_dashboard(nodes, "--slots", str(SLOTS), url)
    wait_until(lambda: slot_map(page), "the slots are assigned", 20)
    proxy = start_proxy(nodes, url, "--slots", str(SLOTS), "--reads", "prefer-replica",
                        "--max-lag", "0", "--timeout", "1000")

    def reads() -> int:
        found = re.search(rb"cmdstat_get:calls=(\d+)", replica.call("INFO", "commandstats"))
        return int(found[1]) if found else 0

    with proxy.client() as client:
        client.call("SET", "key", "value")
        nodes.wait_in_step(primary, replica)
        wait_until(lambda: client.call("GET", "key") == b"value" and reads(), "the replica serves")
        primary.kill()
        wait_until(lambda: "no server" in proxy.error_of("GET", "key"), "it serves no more", 20)
        before = reads()
        assert "no server" in proxy.error_of("GET", "key")
        assert reads() == before


def start_pairs(nodes: Nodes) -> list[tuple[Node, Node]]:
    """Two groups, each a primary with its replica, which the same Sentinels watch as g0 and g1."""
    pairs = []
    for make in (nodes.banyan, nodes.redis):
        primary, replica = make(**NO_DELAY), make(**NO_DELAY)
        replica.follow(primary)
        pairs.append((primary, replica))
    return pairs


def start_sentinels(nodes: Nodes, pairs: list[tuple[Node, Node]]) -> list[Node]:
    sentinels = []
    for _ in range(3):
        port = free_port()
        node = Node(server_path(), nodes.folder / f"sentinel{port}", {}, port)
        node.config = node.folder / "sentinel.conf"
        node.config.write_text(f"port {port}\n" + "".join(
            f"sentinel monitor g{number} 127.0.0.1 {primary.port} 2\n"
            f"sentinel down-after-milliseconds g{number} 1000\n"
            f"sentinel failover-timeout g{number} 4000\n"
            for number, (primary, _) in enumerate(pairs)))
        nodes.nodes.append(node)
        sentinels.append(node.start("--sentinel"))
    for number in range(2):
        wait_until(lambda number=number: all(
            (fields := dict(zip(*[iter(node.call("SENTINEL", "MASTER", f"g{number}"))] * 2)))
            and (fields[b"num-slaves"], fields[b"num-other-sentinels"]) == (b"1", b"2")
            for node in sentinels), "the Sentinels know all", 30)
    return sentinels


def check_fault(nodes: Nodes, fault: Callable[[Dashboard, Proxy, list[tuple[Node, Node]]], None],
                is_failover: bool = False) -> None:
    """It comes in the midst of a move. Afterwards the move ends, and no count is lost; but a
    failover may lose the last write of a client. All that had two copies is there in any case."""
    pairs = start_pairs(nodes)
    sentinel = start_sentinels(nodes, pairs)[0]
    urls = [f"redis+sentinel://{sentinel.address}/g{number}" for number in range(2)]
    page = start_dashboard(nodes, "--slots", str(SLOTS), *urls)
    wait_until(lambda: slot_map(page), "the slots are assigned", 30)
    skip_first_wait(*(primary for primary, _ in pairs))
    proxies = [start_proxy(nodes, urls[0], "--slots", str(SLOTS)) for _ in range(3)]
    with proxies[0].client() as client:
        for number in range(1000):
            client.call("SET", f"key{number}", number)
    for primary, replica in pairs:
        nodes.wait_in_step(primary, replica)
    counting = Counting(*proxies[:2], pause_s=0.001)
    number = carry_out(page, "/api/slots/move", slots="0-511",
                       to=pairs[1][0].address)
    wait_until(lambda: re.search(r"\b0-\d", slot_map(page).partition("group g1")[2]),
               "a step has ended", 30)
    fault(page, proxies[2], pairs)
    wait_until(lambda: jobs(page)[number - 1]["state"] != "running", "the move has ended", 60)
    print(jobs(page)[number - 1]["text"], f"longest request: {counting.longest_s:.2f} s")
    assert jobs(page)[number - 1]["state"] == "done"
    if is_failover:
        counting.stop()
        assert counting.lost <= len(counting.threads), counting.wrong
        counting.errors, counting.wrong = [], []
    counting.end()
    with proxies[0].client() as client:
        assert [client.call("GET", f"key{number}") for number in range(1000)] == [
            str(number).encode() for number in range(1000)]


def test_a_frozen_proxy_delays_no_move_and_serves_no_old_data(nodes: Nodes):
    frozen: list[tuple[Proxy, Client]] = []
    keys = [f"late{number}" for number in range(100)]

    def freeze(_: Dashboard, proxy: Proxy, __: list) -> None:
        client = proxy.client()
        assert [client.call("INCR", key) for key in keys] == [1] * len(keys)
        proxy.pause()
        frozen.append((proxy, client))
        for key in keys:
            client.send("INCR", key)
    check_fault(nodes, freeze)
    with next(node for node in nodes.nodes if isinstance(node, Proxy)).client() as other:
        assert [other.call("INCR", key) for key in keys] == [2] * len(keys)
        frozen[0][0].resume()
        assert [frozen[0][1].answer() for _ in keys] == [3] * len(keys)
        assert [other.call("INCR", key) for key in keys] == [4] * len(keys)


def test_a_move_goes_on_when_the_dashboard_is_killed(nodes: Nodes):
    def restart(page: Dashboard, _: Proxy, __: list) -> None:
        page.kill()
        page.start()
    check_fault(nodes, restart)


def test_a_move_goes_on_when_the_primary_of_the_target_is_killed(nodes: Nodes):
    check_fault(nodes, lambda _, __, pairs: pairs[1][0].kill(), is_failover=True)


def test_a_move_goes_on_when_the_primary_of_the_source_is_killed(nodes: Nodes):
    check_fault(nodes, lambda _, __, pairs: pairs[0][0].kill(), is_failover=True)


for test in (test_a_move_goes_on_when_the_primary_of_the_target_is_killed,
             test_a_move_goes_on_when_the_primary_of_the_source_is_killed,
             test_a_frozen_proxy_delays_no_move_and_serves_no_old_data,
             test_a_move_goes_on_when_the_dashboard_is_killed):
    test.limit_s = 150


def test_a_dump_of_codis_is_taken_over(nodes: Nodes):
    """Slots stay where they are, however odd; the keys are there already."""
    first, second = nodes.redis(), nodes.redis()
    keys = [f"key{number}" for number in range(200)]
    for key in keys:
        (second if slot_of(key) % 3 == 0 else first).call("SET", key, key)
    dump = {f"/codis3/shop/slots/slot-{slot:04}":
            {"id": slot, "group_id": 5 if slot % 3 == 0 else 2, "action": {}}
            for slot in range(SLOTS)}
    for number, server in ((2, first), (5, second)):
        dump[f"/codis3/shop/group/group-{number:04}"] = {
            "id": number, "servers": [{"server": server.address, "datacenter": "", "action": {}}],
            "promoting": {}, "out_of_sync": False}
    file = nodes.folder / "dump.json"
    file.write_text(json.dumps(dump, indent=4))
    page = start_dashboard(nodes, "--import", str(file))
    wait_until(lambda: slot_map(page), "the slots are assigned", 20)
    with start_proxy(nodes, url_of(second), "--slots", str(SLOTS)).client() as client:
        assert client.call("MGET", *keys) == [key.encode() for key in keys]


def test_the_servers_of_twemproxy_are_shown(nodes: Nodes):
    servers = [nodes.redis(), nodes.banyan()]
    file = nodes.folder / "nutcracker.yml"
    file.write_text("shop:\n  listen: 127.0.0.1:22121\n  redis: true\n  servers:\n"
                    + "".join(f"   - {server.address}:1\n" for server in servers))
    page = start_dashboard(nodes, "--import", str(file))
    wait_until(lambda: {node["address"] for node in page.deployment()["nodes"]
                        if node["state"] == "up"} == {server.address for server in servers},
               "both are shown", 20)


def test_waiting_clients_and_transactions_follow_a_slot(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    key = next(f"list{number}" for number in range(1000) if slot_of(f"list{number}") < 10)
    got: list[list[bytes]] = []
    waiting = threading.Thread(
        target=lambda: got.append(proxy.client(timeout_s=60).call("BLPOP", key, 0)))
    waiting.start()
    with proxy.client() as client, proxy.client() as subscriber:
        subscriber.call("SUBSCRIBE", "news")
        client.call("SET", f"{{{key}}}", 1)
        client.call("WATCH", f"{{{key}}}")
        wait_until(lambda: b"cmd=blpop" in first.call("CLIENT", "LIST"), "it waits")
        wait_job(page, carry_out(page, "/api/slots/move", slots="0-9", to=second.address))
        client.call("MULTI")
        client.call("SET", f"{{{key}}}", 2)
        assert client.call("EXEC") is None, "what it watched has moved"
        assert client.call("GET", f"{{{key}}}") == b"1"
        client.call("RPUSH", key, "element")
        waiting.join(10)
        assert got == [[key.encode(), b"element"]]
        assert client.call("PUBLISH", "news", "now") == 1
        assert subscriber.answer()[2] == b"now"
