"""Changes of a description that could cost keys or writes."""
import signal
import time

from deploy.deploy_test import HOSTS, Shop
from devkit.described import started_in
from lib.nodes import Nodes
from lib.resp import ReplyError, info
from lib.wait import wait_until

CACHE = {"maxmemory-policy": "allkeys-lru"}


def fill(shop: Shop, unit, keys, size):
    with shop.connect(unit.machine.name, int(unit.name.partition("@")[2])) as client:
        for key in keys:
            client.call("SET", key, "x" * size)


def primaries(shop: Shop):
    return sorted((unit for unit in shop.servers() if shop.call(unit, "ROLE")[0] == b"master"),
                  key=lambda unit: unit.name)


def count_keys(shop: Shop):
    return sum(shop.call(unit, "DBSIZE") for unit in primaries(shop))


def counted_memory(shop: Shop, unit):
    figures = shop.call(unit, "INFO")
    return int(figures["used_memory"]) - int(figures["mem_not_counted_for_evict"])


def tags_of(shop: Shop, unit):
    """Hash tags of different slots that this primary owns, in the order of the slots."""
    port = int(unit.name.partition("@")[2])
    ranges = [(first, last) for first, last, owner, *_ in shop.call(unit, "CLUSTER", "SLOTS")
              if owner[1] == port]
    with shop.connect(unit.machine.name, port) as client:
        slots = {client.call("CLUSTER", "KEYSLOT", number): number for number in range(600)}
    return [f"{{{slots[slot]}}}" for slot in sorted(slots)
            if any(first <= slot <= last for first, last in ranges)]


def test_less_memory_evicts_only_with_consent(nodes: Nodes):
    with Shop(nodes, copies=2, memory="64mb", settings=CACHE) as shop:
        shop.roll_out()
        fill(shop, shop.primary(), range(200), 100_000)
        said = shop.roll_out(memory="40mb")
        assert "At risk" not in said and "No key was evicted." in said
        shop.edit(memory="8mb").install()
        assert "would evict keys, because it needs about 2" in shop.run("apply", "--dry-run")
        assert "needs --allow-eviction" in shop.run("apply", "--yes", code=1)
        assert "needs --allow-eviction" in shop.run("restart", "--with", "false", code=1)
        for unit in shop.servers():
            unit.stop()
            unit.start(shop.programs)
            wait_until(lambda: shop.call(unit, "DBSIZE") == 200, "it has all keys", 30)
            assert shop.call(unit, "CONFIG", "GET", "maxmemory")[1] == b"%d" % (40 << 20)
        said = shop.run("apply", "--allow-eviction")
        assert count_keys(shop) < 100 and f"has evicted {200 - count_keys(shop)} keys" in said
        assert shop.apply().startswith("Nothing differs")


def test_the_disk_counts_as_room_for_the_data_and_for_arriving_slots(nodes: Nodes):
    with Shop(nodes, mode="cluster", copies=1, shards=3, memory="16mb", disk="256mb") as shop:
        shop.roll_out()
        for unit in primaries(shop):
            fill(shop, unit, tags_of(shop, unit)[:150], 300_000)
        assert "At risk" not in shop.roll_out(shards=4) and count_keys(shop) == 450
        shop.edit(disk=None).install()
        assert "would refuse writes" in shop.run("apply", "--yes", code=1)
        assert "At risk" not in shop.roll_out(disk="128mb")
        assert shop.call(primaries(shop)[0], "CONFIG", "GET", "data-disk-size")[1] == b"134217728"


def test_a_policy_that_evicts_needs_consent_on_a_full_server(nodes: Nodes):
    with Shop(nodes, copies=2, memory="16mb") as shop:
        shop.roll_out()
        fill(shop, shop.primary(), range(80), 100_000)
        shop.edit(memory="8mb")
        assert "would refuse writes" in shop.run("apply", code=1)
        shop.run("apply", "--allow-eviction")
        shop.edit(settings=CACHE)
        assert "would evict keys" in shop.run("apply", code=1)
        assert "At risk" not in shop.roll_out(memory="32mb") and count_keys(shop) == 80


def test_shrinking_measures_the_slots_that_move(nodes: Nodes):
    with Shop(nodes, mode="cluster", copies=1, shards=4, memory="36mb", settings=CACHE) as shop:
        shop.roll_out()
        for unit in primaries(shop):
            fill(shop, unit, tags_of(shop, unit)[:100], 150_000)
        last = primaries(shop)[3]
        tags = tags_of(shop, last)
        # The samples of this slot are unlikely to include its large key.
        fill(shop, last, [f"{tags[0]}{number}" for number in range(500)], 10)
        without_large = counted_memory(shop, last)
        fill(shop, last, [f"{tags[0]}large"], 10_000_000)
        before = count_keys(shop)
        shop.edit(shards=3).install()
        said = shop.run("apply", "--yes", code=1)
        assert "with the slots that it receives" in said and "needs --allow-eviction" in said
        assert count_keys(shop) == before and len(primaries(shop)) == 4
        # All the data of the last shard would still be too much for any one of the others.
        shop.call(last, "DEL", f"{tags[0]}large")
        wait_until(lambda: counted_memory(shop, last) < without_large + 3_000_000, "it is freed")
        assert "No key was evicted." in shop.apply()
        wait_until(lambda: len(shop.servers()) == 3, "the last shard has ended")
        assert count_keys(shop) == before - 1


def test_slots_stay_where_they_were_put_unless_a_shard_joins_or_leaves(nodes: Nodes):
    def counts():
        ranges = shop.call(shop.servers()[0], "CLUSTER", "SLOTS")
        return [sum(last - first + 1 for first, last, owner, *_ in ranges
                    if owner[1] == shop.port + shard) for shard in range(4)]

    with Shop(nodes, mode="cluster", copies=1, balance="load") as shop:
        assert "--description" in shop.roll_out()
        source, target, _ = primaries(shop)
        assert shop.call(source, "CONFIG", "GET", "cluster-slot-stats-enabled")[1] == b"yes"
        shop.call(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 3999,
                  "NODE", shop.call(target, "CLUSTER", "MYID"))
        wait_until(lambda: counts() == [1462, 9461, 5461, 0], "the slots have moved", 30)
        assert "Moving" not in shop.roll_out(users={"reports": "~* +@read"})
        shop.roll_out(shards=4)
        wait_until(lambda: counts() == [1462, 5365, 5461, 4096], lambda: str(counts()), 30)
        assert "only the operator" in shop.edit(shards="3-6").run("apply", code=1)


def test_other_copies_only_add_or_only_remove_servers(nodes: Nodes):
    with Shop(nodes, mode="cluster", copies=2, machines=HOSTS[:4]) as shop:
        shop.roll_out()
        first = set(shop.servers())
        said = shop.roll_out(copies=3)
        assert said.count("  Join ") == 3 and "Remove" not in said and first < set(shop.servers())
        assert shop.apply().startswith("Nothing differs")
        said = shop.roll_out(copies=2)
        assert said.count("  Remove ") == 3 and "Join" not in said


def test_a_shard_is_removed_only_when_its_keys_are_saved_elsewhere(nodes: Nodes):
    with Shop(nodes, mode="cluster", copies=1, shards=4, settings={"appendonly": "no"}) as shop:
        shop.roll_out()
        *stayers, last = primaries(shop)
        fill(shop, last, tags_of(shop, last), 10)
        before = count_keys(shop)
        for unit in stayers:
            shop.call(unit, "CONFIG", "SET", "rdb-key-save-delay", 1_000_000)
        shop.edit(shards=3).install()
        wait_until(lambda: "has not saved the keys" in
                   shop.run("apply", "--yes", "--timeout", "2", code=1), "it waits", 40)
        assert len(shop.servers()) == 4
        for unit in stayers:
            shop.call(unit, "CONFIG", "SET", "rdb-key-save-delay", 0)
        shop.apply()
        wait_until(lambda: len(shop.servers()) == 3, "the last shard has ended")
        for unit in stayers:
            unit.stop(signal.SIGKILL)
        for unit in stayers:
            unit.start(shop.programs)
        wait_until(lambda: count_keys(shop) == before, "all keys are loaded", 30)


def test_a_shard_returns_right_after_it_was_removed(nodes: Nodes):
    with Shop(nodes, mode="cluster", copies=2, shards=4) as shop:
        shop.roll_out()
        shop.roll_out(shards=3)
        wait_until(lambda: len(shop.servers()) == 6, "the servers of the shard have ended")
        shop.edit(shards=4).install()
        shop.run("apply", "--timeout", "25")  # the others ban its servers for a minute
        assert b"cluster_size:4\r" in shop.call(shop.servers()[0], "CLUSTER", "INFO")


def test_a_group_takes_writes_while_its_sentinels_move(nodes: Nodes):
    settings = {"min-replicas-to-write": 1, "primary-lease": 3000}
    with Shop(nodes, proxies=1, settings=settings) as shop:
        shop.roll_out()
        with shop.writer() as writer:
            wait_until(lambda: writer.acknowledged, "a first write")
            shop.edit(sentinelPort=shop.port + 4).install()
            plan = shop.run("apply", code=1)
            assert plan.count("Remove the Sentinel") == 3 and "needs --yes" in plan, plan
            said = shop.apply()
        assert writer.errors == [] and writer.lost() == [] and "to take writes" not in said
        assert "At a restart: Give banyan-proxy" in said
        with shop.connect(HOSTS[0], shop.port + 4) as sentinel:
            assert info(sentinel, "sentinel")["master0"].endswith("slaves=2,sentinels=3")


def test_a_server_without_slots_redirects_its_clients_before_it_ends(nodes: Nodes):
    with Shop(nodes, mode="cluster", copies=1) as shop:
        shop.roll_out()
        source, target, _ = primaries(shop)
        key = tags_of(shop, source)[0]
        slots = next(each[:2] for each in shop.call(source, "CLUSTER", "SLOTS")
                     if each[2][1] == shop.port)

        def is_redirected():
            try:
                return client.call("GET", key) and False
            except ReplyError as error:
                return "MOVED" in str(error)
        with shop.connect(source.machine.name, shop.port) as client:
            began = time.monotonic()
            shop.call(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *slots, "NODE",
                      shop.call(target, "CLUSTER", "MYID"))
            wait_until(is_redirected, "the slots have moved", 30)
            source.stop()
            assert time.monotonic() - began >= 1.5
        assert len([unit for unit in started_in(shop.folder) if unit.pid()]) == 2


for test in (test_less_memory_evicts_only_with_consent,
             test_a_policy_that_evicts_needs_consent_on_a_full_server,
             test_shrinking_measures_the_slots_that_move,
             test_other_copies_only_add_or_only_remove_servers,
             test_a_shard_returns_right_after_it_was_removed,
             test_a_group_takes_writes_while_its_sentinels_move,
             test_a_server_without_slots_redirects_its_clients_before_it_ends):
    test.limit_s = 180


test_the_disk_counts_as_room_for_the_data_and_for_arriving_slots.needs_disk = True
