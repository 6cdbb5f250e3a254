"""The end of a primary's process is seen at once, whatever cluster-node-timeout is; and only that
is: a primary that hangs for a moment, or is restarted at once, keeps its role.

`./dev soak processes --filter cluster_death` measures 20 deaths."""
import os
import statistics
import time

from lib.cluster import (ClusterClient, RedirectionLoop, cluster_info, join, make_cluster, my_id,
                         slot_of, table, wait_ok)
from lib.nodes import Node, Nodes, Skip
from lib.resp import ReplyError
from lib.wait import wait_until

IS_SOAK = bool(os.environ.get("BANYAN_SOAK"))
DEATHS = 20 if IS_SOAK else 3
OUTAGE_MAX_S = 0.4 if IS_SOAK else 1.5  # the machine may be busy with other tests
DELAYS_MS = [step / 2 for step in range(40)] if IS_SOAK else (0, 2, 4, 6, 8, 10, 15)
TIMEOUT_MS = 15_000


def key_of(primary: Node) -> str:
    first = next(word for word in table(primary)[my_id(primary)][7:] if word[0].isdigit())
    slot = int(first.split("-")[0])
    return next(f"k{n}" for n in range(1_000_000) if slot_of(f"k{n}") == slot)


def kill_and_wait(victim: Node, heir: Node) -> float:
    """For how long no server takes writes for the slots of the victim."""
    key = key_of(victim)
    client = heir.client()

    def takes_writes() -> bool:
        try:
            return client.call("SET", key, "new") == "OK"
        except ReplyError:
            return False

    victim.kill()
    began = time.monotonic()
    wait_until(takes_writes, "the replica takes writes", 40, 0.002)
    return time.monotonic() - began


def test_a_dead_primary_is_replaced_at_once(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, cluster_node_timeout=TIMEOUT_MS)
    members = primaries + replicas
    outages = []
    for number in range(DEATHS):
        pairs = list(zip(primaries, replicas))
        old, new = pairs[number % 3]
        nodes.wait_in_step(old, new)
        outages.append(kill_and_wait(old, new))
        old.start()
        wait_until(lambda: old.info("replication")["role"] == "slave", "it follows", 20)
        old.wait_link_up()
        wait_until(lambda: not any("fail" in words[1] for node in members
                                   for words in table(node).values()), "all are well", 20)
        primaries[number % 3], replicas[number % 3] = new, old
    assert statistics.median(outages) <= OUTAGE_MAX_S, outages
    print(f"median {statistics.median(outages):.3f} s, longest {max(outages):.3f} s")


test_a_dead_primary_is_replaced_at_once.limit_s = 180


def test_a_primary_that_hangs_or_is_restarted_at_once_keeps_its_role(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, cluster_node_timeout=4000)
    epoch = cluster_info(primaries[1])["cluster_current_epoch"]
    began = time.monotonic()
    primaries[0].pause()
    wait_until(lambda: time.monotonic() - began > 1, "a second has passed")
    primaries[0].resume()
    key = key_of(primaries[0])
    killed = time.monotonic()
    primaries[0].kill()
    primaries[0].start()
    if time.monotonic() - killed > 0.19:
        raise Skip("this machine is too slow to restart a server at once")
    wait_until(lambda: primaries[0].error_of("SET", key, 1).startswith("no error"),
               "it serves again", 20)
    wait_ok(primaries + replicas)
    assert {cluster_info(node)["cluster_current_epoch"] for node in primaries + replicas} == {epoch}


def test_a_dead_primary_is_replaced_at_once_beside_servers_of_redis(nodes: Nodes):
    """Four of five voters are ours, so three are left to agree. A replica of Redis is told, too."""
    options = {"cluster_enabled": "yes", "cluster_node_timeout": TIMEOUT_MS}
    ours = [nodes.banyan(repl_diskless_sync_delay=0, **options) for _ in range(5)]
    theirs = [nodes.redis(repl_diskless_sync_delay=0, **options) for _ in range(2)]
    primaries, replicas = [*ours[:4], theirs[0]], [ours[4], theirs[1]]
    join(primaries, replicas)
    for old, new, limit_s in ((primaries[0], replicas[0], 1.5), (primaries[1], replicas[1], 5)):
        old.call("SET", key_of(old), "old")
        nodes.wait_in_step(old, new)
        assert kill_and_wait(old, new) < limit_s
    wait_ok([*primaries[2:], *replicas])


def is_served(client: ClusterClient, key: str) -> bool:
    try:
        return client.call("GET", key) == b"v"
    except RedirectionLoop:  # a new owner sends clients back until a majority has heard of it
        return False


def test_keys_stay_when_the_target_of_a_slot_migration_dies_at_the_handover(nodes: Nodes):
    """All were on two nodes before, so none may be lost, nor stay without an owner."""
    primaries, replicas = make_cluster(nodes)
    source, first_slot = primaries[0], 0
    keys = [str(number) for number in range(1500) if slot_of(str(number)) < 5000]
    with source.client() as client:
        for key in keys:
            client.call("SET", key, "v")
        assert client.call("WAIT", 1, 5000) == 1
    target, heir = primaries[1], replicas[1]
    for delay_ms in DELAYS_MS:
        log = source.log_path.open()
        log.seek(0, os.SEEK_END)
        source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first_slot, first_slot + 299,
                    "NODE", my_id(target))
        wait_until(lambda: "have the same digest" in log.read(), "the handover begins", 20, 0.0005)
        time.sleep(delay_ms / 1000)
        target.kill()
        wait_until(lambda: heir.call("ROLE")[0] == b"master", "the replica leads", 20)
        client = ClusterClient(source, heir, primaries[2])
        for key in keys:
            wait_until(lambda: is_served(client, key), f"{key} is there, {delay_ms} ms")
        client.close()
        source.call("CLUSTER", "CANCELSLOTMIGRATIONS")
        target.start()
        wait_until(lambda: target.call("ROLE")[0] == b"slave", "the old target follows", 20)
        nodes.wait_in_step(heir, target)
        target, heir, first_slot = heir, target, first_slot + 300


test_keys_stay_when_the_target_of_a_slot_migration_dies_at_the_handover.limit_s = 120
