"""Vector sets in whole servers: files, replicas, backups, slot moves and active sites."""
from backup.ledger import url
from cluster.slot_migration_test import move, wait_over
from lib import peers
from lib.backup import Destination
from lib.cluster import make_cluster, slot_of
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy
from lib.sites import Sites
from lib.vectors import element, fill_set, recall_of_set
from lib.wait import wait_until
from relay.shards_test import PATIENT

COUNT = 1000
DEBUG = {"enable_debug_command": "yes"}


def digest(node: Node, key: str = "set") -> list:
    return node.call("DEBUG", "DIGEST-VALUE", key)


def test_recall_holds_with_filters_and_after_replacements(nodes: Nodes):
    node = nodes.banyan()
    fill_set(node, range(COUNT))
    memory = node.call("MEMORY", "USAGE", "set")
    for first in range(COUNT, 4 * COUNT, 100):
        fill_set(node, range(first, first + 100))
        node.call("EVAL", "for n = ARGV[1], ARGV[1] + 99 do redis.call('VREM', KEYS[1], n) end",
                  1, "set", first - COUNT)
    assert node.call("VCARD", "set") == COUNT and node.call("MEMORY", "USAGE", "set") < 1.3 * memory
    assert recall_of_set(node) > 0.95
    for share in (200, 10, 2):
        assert recall_of_set(node, "set", "FILTER", f".number % {share} == 0") > 0.95


def test_a_long_search_lets_others_run_and_answers_for_its_beginning(nodes: Nodes):
    def query(terms: int) -> tuple:
        return ("VSIM", "set", "ELE", 1, "FILTER",
                " or ".join(f".number == {7 - 1000 * n}" for n in range(terms)))
    for threads in (1, 2):
        node = nodes.banyan(threads=threads)
        fill_set(node, range(COUNT))
        with node.client(timeout_s=60) as client, node.client() as leaver:
            assert client.pipeline([("MULTI",), query(200), ("EXEC",)])[2] == [[b"7"]]
            for each in (client, leaver):
                each.send(*query(20_000))
            client.send("PING")
            wait_until(lambda: node.info("clients")["blocked_clients"] == "2", "both are searching")
            leaver.close()
            node.call("VSETATTR", "set", COUNT - 1, '{"number":7}')
            node.call("VREM", "set", 7)
            node.call("DEL", "set")
            assert client.answer() == [b"7"] and client.answer() == "PONG"


def test_a_snapshot_has_the_set_of_its_moment(nodes: Nodes):
    primary = nodes.banyan(threads=2, repl_diskless_sync_delay=0, **DEBUG)
    fill_set(primary, range(COUNT))
    before = digest(primary)
    with primary.client() as client:
        client.pipeline([("BGSAVE",), *[("VREM", "set", n) for n in range(0, COUNT, 3)],
                         *[element(n) for n in range(COUNT, COUNT + 100)],
                         ("VSETATTR", "set", 1, ""), ("UNLINK", "set")])
    wait_until(lambda: primary.info("persistence")["rdb_bgsave_in_progress"] == "0", "it is saved")
    primary.kill()
    assert digest(primary.start()) == before and recall_of_set(primary) > 0.95


def test_updates_reach_replicas_files_and_backups(nodes: Nodes):
    primary = nodes.banyan(appendonly="yes", aof_use_rdb_preamble="no", repl_diskless_sync_delay=0,
                           **DEBUG)
    replica, restored = nodes.banyan(**DEBUG), nodes.banyan(**DEBUG)
    fill_set(primary, range(COUNT))
    replica.follow(primary)
    primary.call("BGREWRITEAOF")
    wait_until(lambda: primary.info("persistence")["aof_rewrite_in_progress"] == "0", "it is over")
    assert primary.call(*element(-5)[:4], 7) == 0
    primary.call("COPY", "set", "copy")
    expected = digest(primary)
    nodes.wait_in_step(primary, replica)
    destination = Destination(nodes)
    destination.succeed("create", url(primary))
    destination.succeed("restore", "--into", url(restored))
    for node in (primary.restart(), replica, restored):
        assert digest(node) == digest(node, "copy") == expected
        assert recall_of_set(node, "copy") > 0.95


def test_a_set_moves_with_its_slot_behind_a_proxy(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0, cluster_allow_replica_migration="no", **PATIENT)
    proxy = start_proxy(nodes, f"redis+cluster://{primaries[0].address}")
    fill_set(proxy, range(COUNT))
    source, target = primaries if slot_of("set") < 8192 else reversed(primaries)
    move(source, target, slot_of("set"), slot_of("set"))
    fill_set(proxy, range(COUNT, COUNT + 100))
    wait_over(source)
    assert proxy.call("VCARD", "set") == COUNT + 100 and recall_of_set(proxy) > 0.95
    assert target.call("VCARD", "set") == COUNT + 100


def test_sites_merge_by_element(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    fill_set(ams, range(200))
    sites.wait_equal()
    sites.cut()
    fill_set(ams, range(200, 400))
    fill_set(fra, range(400, 600))
    ams.call("VREM", "set", 1)
    fra.call("VSETATTR", "set", 2, "{}")
    ams.call("VADD", "other", "VALUES", 2, 1, 2, "flat")
    fra.call("VADD", "other", "VALUES", 3, 1, 2, 3, "deep")
    sites.mend()
    sites.wait_equal()
    assert ams.call("VCARD", "set") == 599 and ams.call("VGETATTR", "set", 2) == b"{}"
    assert ams.call("VRANGE", "other", "-", "+") == [b"deep"]
    assert any(b"flat" in command for command in sites.set_aside())
    ams.call("RENAME", "set", "renamed")
    sites.wait_equal()
    assert recall_of_set(fra, "renamed") > 0.95


@peers.needs("redis")
def test_redis_reads_the_dump_of_a_site_but_cannot_follow_it(nodes: Nodes):
    sites = Sites(nodes)
    ams, fra = sites.nodes
    fill_set(ams, range(60), "first")
    ams.call("RENAME", "first", "set")
    sites.wait_equal()
    assert fra.call("VLINKS", "set", 5)[-1] == []
    redis = peers.start(nodes, "redis")
    redis.call("RESTORE", "set", 0, fra.call("DUMP", "set"))
    assert len(redis.call("VSIM", "set", "ELE", 5, "COUNT", 100)) == 60
    redis.call("REPLICAOF", fra.host, fra.port)
    wait_until(lambda: "vector sets and is an active site" in fra.log(), "it is refused")
