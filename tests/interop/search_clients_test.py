"""redis-om and LangGraph's checkpointer, as npm has them."""
import subprocess

from lib.cluster import make_cluster
from lib.javascript import node_scripts
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy
from lib.wait import wait_until


def use(nodes: Nodes, node: Node, step: str) -> None:
    script = node_scripts(nodes.folder) / "search_libraries.mjs"
    done = subprocess.run(["node", script, str(node.port), step], capture_output=True, text=True,
                          timeout=50)
    assert done.returncode == 0, done.stderr


def test_the_libraries_find_their_data_on_a_promoted_replica(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    use(nodes, primary, "write")
    nodes.wait_in_step(primary, replica)
    primary.kill()
    replica.call("REPLICAOF", "NO", "ONE")
    use(nodes, replica, "read")


def test_the_libraries_work_through_the_proxy_of_a_cluster_that_fails_over(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 3, 1, cluster_node_timeout=10_000)
    proxy = start_proxy(nodes, f"redis+cluster://{primaries[1].address}")
    use(nodes, proxy, "write")
    replicas[0].call("CLUSTER", "FAILOVER")
    wait_until(lambda: replicas[0].call("ROLE")[0] == b"master", "the replica takes over", 30)
    use(nodes, proxy, "read")
