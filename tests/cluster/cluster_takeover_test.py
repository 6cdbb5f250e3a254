"""What a replica knows when it takes its primary's place: data, shard, half moved slots."""
import re

from cluster.cluster_test import redis_cli
from lib.aof import wait_rewritten
from lib.cluster import ClusterClient, join, make_cluster, my_id, slot_of, table, wait_ok
from lib.nodes import Node, Nodes
from lib.resp import Client
from lib.wait import wait_until

MOVING = next(f"m{n}" for n in range(100) if slot_of(f"m{n}") < 5000)  # of the first primary
SLOT = slot_of(MOVING)
KEYS = [f"{{{MOVING}}}{n}" for n in range(20)]


def wait_leads(node: Node) -> None:
    wait_until(lambda: node.call("ROLE")[0] == b"master", "the replica leads", 20)


def open_slots(node: Node) -> list[str]:
    """Of this node, as CLUSTER NODES tells them."""
    return re.findall(r"\[.*?\]", " ".join(table(node)[my_id(node)]))


def start_move(source: Node, target: Node) -> None:
    """Half of the keys are at the target."""
    for key in KEYS:
        source.call("SET", key, key)
    assert target.call("CLUSTER", "SETSLOT", SLOT, "IMPORTING", my_id(source)) == "OK"
    assert source.call("CLUSTER", "SETSLOT", SLOT, "MIGRATING", my_id(target)) == "OK"
    source.call("MIGRATE", "127.0.0.1", target.port, "", 0, 5000, "KEYS", *KEYS[::2])


def check_all_reachable(*members: Node) -> None:
    client = ClusterClient(*members)
    for key in KEYS:
        assert client.call("GET", key) == key.encode(), key
    client.call("SET", f"{{{MOVING}}}new", "x")  # where the slot goes
    assert client.call("GET", f"{{{MOVING}}}new") == b"x"
    client.close()


def finish_move(members: list[Node], owner: Node) -> None:
    """redis-cli mends it: all keys are at one node, and nothing is open."""
    place = f"127.0.0.1:{owner.port}"
    redis_cli("--cluster", "fix", place, "--cluster-fix-with-unreachable-masters")
    wait_ok(members)
    wait_until(lambda: not any(open_slots(node) for node in members), "nothing is open")
    check_all_reachable(*members)


def test_a_replica_that_was_in_step_for_a_moment_takes_over(nodes: Nodes):
    primaries, (replica,) = make_cluster(nodes, replicas=1, appendonly="yes")
    key = next(f"a{n}" for n in range(100) if slot_of(f"a{n}") < 5000)
    primaries[0].call("SET", key, "x")
    nodes.wait_in_step(primaries[0], replica)
    replica.kill()
    replica.start()
    with Client(replica.port) as client:
        wait_until(lambda: client.call("ROLE")[3] == b"connected", "it is in step", every_s=0)
        primaries[0].kill()
    wait_leads(replica)
    wait_until(lambda: replica.call("GET", key) == b"x", "it serves the key")


def test_a_replica_says_why_it_does_not_take_over(nodes: Nodes):
    primaries, (replica,) = make_cluster(nodes, replicas=1, appendonly="yes")
    primaries[0].call("SET", MOVING, "x")
    nodes.wait_in_step(primaries[0], replica)
    wait_rewritten(replica)  # until then, the data of the synchronization are not on its disk
    replica.kill()
    primaries[0].kill()
    replica.start()
    wait_until(lambda: "unable to failover at present: it has not reached its primary"
               in replica.log(), "it says so", 20)
    assert replica.log().count("unable to failover") == 1
    replica.call("CLUSTER", "FAILOVER", "FORCE")
    wait_leads(replica)


def test_the_heir_of_a_source_goes_on_with_a_half_moved_slot(nodes: Nodes):
    primaries, replicas = make_cluster(nodes)
    source, target = primaries[:2]
    start_move(source, target)
    assert open_slots(replicas[0]) == [f"[{SLOT}->-{my_id(target)}]"]
    nodes.wait_in_step(source, replicas[0])
    source.kill()
    wait_leads(replicas[0])
    alive = primaries[1:] + replicas
    wait_ok(alive)
    assert open_slots(replicas[0]) == [f"[{SLOT}->-{my_id(target)}]"]
    wait_until(lambda: open_slots(target) == [f"[{SLOT}-<-{my_id(replicas[0])}]"],
               "the target knows from where the rest comes")
    check_all_reachable(*alive)
    finish_move(alive, replicas[0])


def test_the_heir_of_a_target_goes_on_with_a_half_moved_slot(nodes: Nodes):
    primaries, replicas = make_cluster(nodes)
    source, target = primaries[:2]
    start_move(source, target)
    nodes.wait_in_step(target, replicas[1])
    target.kill()
    wait_leads(replicas[1])
    alive = [primaries[0], primaries[2], *replicas]
    wait_ok(alive)
    assert open_slots(replicas[1]) == [f"[{SLOT}-<-{my_id(source)}]"]
    wait_until(lambda: open_slots(source) == [f"[{SLOT}->-{my_id(replicas[1])}]"],
               "the source sends clients to the new leader")
    check_all_reachable(*alive)
    finish_move(alive, source)


def test_a_replica_that_comes_later_knows_the_half_moved_slots(nodes: Nodes):
    """With all data, it gets what it needs to go on with the move."""
    primaries, replicas = make_cluster(nodes, replicas=1)
    start_move(*primaries[:2])
    replicas[0].call("CLUSTER", "REPLICATE", my_id(primaries[1]))
    replicas[0].wait_link_up()
    wait_until(lambda: open_slots(replicas[0]) == [f"[{SLOT}-<-{my_id(primaries[0])}]"],
               "it knows what its primary imports")
    replicas[0].call("CLUSTER", "REPLICATE", my_id(primaries[2]))
    wait_until(lambda: open_slots(replicas[0]) == [], "its new primary moves nothing")


def test_a_replica_of_redis_hears_nothing_of_moves(nodes: Nodes):
    """Our primary has a replica of each make."""
    options = {"cluster_enabled": "yes", "cluster_node_timeout": 1500}
    ours = [nodes.banyan(repl_diskless_sync_delay=0, **options) for _ in range(4)]
    stock = nodes.redis(**options)
    source, target, _, replica = ours
    join(ours[:3], [replica])
    stock.call("CLUSTER", "MEET", "127.0.0.1", source.port)
    wait_until(lambda: stock.call("CLUSTER", "REPLICATE", my_id(source)) == "OK", "it follows")
    stock.wait_link_up()
    start_move(source, target)
    nodes.wait_in_step(source, stock, replica)
    assert open_slots(replica) and not open_slots(stock)
    assert "CRITICAL" not in stock.log() and "unknown" not in stock.log().lower(), stock.log()
    source.call("CLUSTER", "SETSLOT", SLOT, "STABLE")
    assert open_slots(replica) == []


def test_a_shard_has_one_id(nodes: Nodes):
    """Also when its replica leads, and when a node goes to another shard."""
    primaries, replicas = make_cluster(nodes, replicas=2)
    members = primaries + replicas

    def shard(node: Node) -> bytes:
        return node.call("CLUSTER", "MYSHARDID")

    def wait_agreed() -> None:
        def agrees(node: Node) -> bool:
            lines = (node.folder / "nodes.conf").read_text().splitlines()[:-1]
            ids = {line.split()[0]: re.search("shard-id=(\\w+)", line)[1] for line in lines}
            follows = {line.split()[0]: line.split()[3] for line in lines}
            return all(ids[each] == ids.get(of, ids[each]) for each, of in follows.items()) and \
                all(ids[my_id(each)] == shard(each).decode() for each in members)
        wait_until(lambda: all(agrees(node) for node in members), "all write the same ids")

    wait_agreed()
    assert shard(replicas[0]) == shard(primaries[0]) != shard(replicas[1])
    first = shard(primaries[0])
    replicas[0].call("CLUSTER", "FAILOVER")
    wait_leads(replicas[0])
    wait_until(lambda: primaries[0].call("ROLE")[0] == b"slave", "the old one follows")
    wait_agreed()
    assert shard(replicas[0]) == shard(primaries[0]) == first
    replicas[1].call("CLUSTER", "REPLICATE", my_id(primaries[2]))
    wait_agreed()
    assert shard(replicas[1]) == shard(primaries[2])


def test_tools_read_shards_and_links_as_redis_tells_them(nodes: Nodes):
    primaries, (replica,) = make_cluster(nodes, replicas=1)
    wait_until(lambda: len(primaries[1].call("CLUSTER", "LINKS")) == 6, "all links are open")
    links = [dict(zip(link[::2], link[1::2])) for link in primaries[1].call("CLUSTER", "LINKS")]
    assert [link[b"direction"] for link in links] == [b"to", b"from"] * 3
    assert all(to[b"node"] == back[b"node"] for to, back in zip(links[::2], links[1::2]))

    def shard_of(node: Node) -> dict:
        """The shard as another one sees it: its slots, and the health of each member."""
        for _, slots, _, members in primaries[1].call("CLUSTER", "SHARDS"):
            known = [dict(zip(each[::2], each[1::2])) for each in members]
            health = {each[b"id"].decode(): each[b"health"] for each in known}
            if my_id(node) in health:
                return {"slots": slots, "health": health}
        raise AssertionError("no shard has this node")

    old = my_id(primaries[0])
    replica.call("CONFIG", "SET", "cluster-replica-no-failover", "yes")
    primaries[0].kill()
    wait_until(lambda: shard_of(replica)["health"][old] == b"fail", "it has failed")
    assert shard_of(replica)["slots"] == [0, 5460]
    replica.call("CONFIG", "SET", "cluster-replica-no-failover", "no")
    wait_leads(replica)
    wait_until(lambda: shard_of(replica) == {
        "slots": [0, 5460], "health": {my_id(replica): b"online", old: b"fail"}},
        "both are members of the shard, which has its slots")


def test_clients_are_not_sent_to_a_replica_that_gets_its_data(nodes: Nodes):
    primaries, (replica,) = make_cluster(nodes, replicas=1, enable_debug_command="yes",
                                         key_load_delay=100_000)

    def shown() -> bool:
        ranges = primaries[1].call("CLUSTER", "SLOTS")
        return any(place[2].decode() == my_id(replica) for each in ranges for place in each[2:])

    wait_until(shown, "it is listed")
    for key in KEYS:
        primaries[0].call("SET", key, key)
    primaries[0].call("DEBUG", "CHANGE-REPL-ID")
    primaries[0].call("CLIENT", "KILL", "TYPE", "replica")
    wait_until(lambda: not shown(), "it is not listed while it waits for all data")
    wait_until(shown, "it is listed again", 20)


for slow in (test_the_heir_of_a_source_goes_on_with_a_half_moved_slot,
             test_the_heir_of_a_target_goes_on_with_a_half_moved_slot):
    slow.limit_s = 90


def take_half_moved_slot(nodes: Nodes) -> list[Node]:
    """Returns the source, which has heard of it, and the target."""
    (source, target), _ = make_cluster(nodes, 2, 0, cluster_node_timeout=5000)
    start_move(source, target)
    target.call("CLUSTER", "SETSLOT", SLOT, "NODE", my_id(target))
    wait_until(lambda: str(SLOT) in table(source)[my_id(target)][7:], "the source knows")
    return [source, target]


def test_a_source_keeps_the_keys_of_a_half_moved_slot_for_the_tool(nodes: Nodes):
    """These are the steps of `redis-cli --cluster fix` if the target has most of the keys."""
    source, target = take_half_moved_slot(nodes)
    source.call("CLUSTER", "SETSLOT", SLOT, "IMPORTING", my_id(target))
    source.call("CLUSTER", "DELSLOTS", SLOT)
    source.call("CLUSTER", "SETSLOT", SLOT, "NODE", my_id(target))
    assert source.call("MIGRATE", target.host, target.port, "", 0, 5000, "KEYS", *KEYS) == "OK"
    check_all_reachable(source, target)


def test_a_source_shows_these_keys_to_a_tool_that_comes_later(nodes: Nodes):
    source, target = take_half_moved_slot(nodes)
    assert f"[{SLOT}-<-{my_id(target)}]" in table(source)[my_id(source)]
    assert source.call("MIGRATE", target.host, target.port, "", 0, 5000, "KEYS", *KEYS) == "OK"
    source.call("CLUSTER", "SETSLOT", SLOT, "STABLE")
    check_all_reachable(source, target)
