"""Filters (BF, CF, CMS, TOPK) in files and on replicas. A Redis without them is refused."""
from lib.aof import SETTINGS, wait_rewritten
from lib.digest import first_difference
from lib.load import fill_filters
from lib.nodes import Node, Nodes
from lib.wait import wait_until


def digest(node: Node) -> str:
    return node.call("DEBUG", "DIGEST")


def use_all(node: Node, number: int) -> None:
    node.call("BF.ADD", "bloom", f"new{number}")
    node.call("CF.ADD", "cuckoo", f"new{number}")
    node.call("CF.DEL", "cuckoo", f"item{number}")
    node.call("CMS.INCRBY", "sketch", f"new{number}", 3)
    node.call("TOPK.ADD", "top", f"new{number % 20}", f"new{number}")


def test_filters_are_in_snapshots_files_and_on_replicas(nodes: Nodes):
    for preamble in ("yes", "no"):
        node = nodes.banyan(threads=2, aof_use_rdb_preamble=preamble, **SETTINGS)
        replica = nodes.banyan(enable_debug_command="yes")
        with node.client() as client:
            fill_filters(client, "")
        replica.follow(node)
        for number in range(200):
            use_all(node, number)
        nodes.wait_in_step(node, replica)
        assert digest(replica) == digest(node)
        node.call("BGREWRITEAOF")
        wait_rewritten(node)
        for number in range(200, 250):
            use_all(node, number)
        before = digest(node)
        node.kill()
        node.start()
        assert digest(node) == before
        assert node.call("BF.EXISTS", "bloom", "new249") == 1
        node.call("DEBUG", "RELOAD")
        assert digest(node) == before
        payload = node.call("DUMP", "bloom")
        assert node.call("RESTORE", "again", 0, payload) == "OK"
        assert node.call("DUMP", "again") == payload
        node.stop()


def is_refused(node: Node) -> bool:
    return "Can't SYNC: this server has filters" in node.log()


def test_redis_is_refused_while_there_are_filters_and_follows_without_them(nodes: Nodes):
    primary = nodes.banyan(threads=2, repl_diskless_sync_delay=0)
    replica = nodes.redis()
    primary.call("SET", "text", "before")
    primary.call("BF.ADD", "{x}bloom", "item")
    replica.call("REPLICAOF", *primary.address.split(":"))
    wait_until(lambda: is_refused(replica), "the log of the replica says why", 20)
    assert replica.info("replication")["master_link_status"] == "down"
    primary.call("DEL", "{x}bloom")
    replica.wait_link_up()
    nodes.wait_in_step(primary, replica)
    assert first_difference(primary.client(), replica.client()) == ""

    length = len(replica.log())
    primary.call("CF.ADD", "cuckoo", "item")
    primary.call("SET", "text", "after")
    wait_until(lambda: "Can't SYNC" in replica.log()[length:], "it is refused again", 20)
    assert replica.call("GET", "text") == b"before", "it keeps its data"
    assert "unknown command" not in replica.log()
    assert primary.info("replication")["refused_replica0"] == f"ip=127.0.0.1,port={replica.port}"
    primary.call("SET", "cuckoo", "text")
    replica.wait_link_up()
    nodes.wait_in_step(primary, replica)
    assert first_difference(primary.client(), replica.client()) == ""
    assert int(primary.info("stats")["sync_full"]) == 2, "it would skip commands of the log"
    assert primary.log().count("is refused: this server has filters") <= 2, "once for each lockout"
    wait_until(lambda: "refused_replica0" not in primary.info("replication"), "it counts again")
