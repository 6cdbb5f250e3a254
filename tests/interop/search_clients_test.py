"""redis-om, LangChain's vector store, and LangGraph's checkpointer and store, and RedisVL."""
import subprocess

from devkit.peers import is_installed, prefix
from lib.cluster import make_cluster
from lib.javascript import SCRIPTS, node_scripts
from lib.nodes import Node, Nodes, Skip
from lib.proxy import start_proxy
from lib.wait import wait_until


def use(nodes: Nodes, node: Node, step: str) -> None:
    for name in ("search_libraries.mjs", "vector_libraries.mjs"):
        done = subprocess.run(["node", node_scripts(nodes.folder) / name, str(node.port), step],
                              capture_output=True, text=True, timeout=50)
        assert done.returncode == 0, done.stderr


def test_the_libraries_find_their_data_on_a_promoted_replica(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    use(nodes, primary, "write")
    nodes.wait_in_step(primary, replica)
    primary.kill()
    replica.call("REPLICAOF", "NO", "ONE")
    use(nodes, replica, "read")


def test_redisvl_finds_its_data_on_a_promoted_replica(nodes: Nodes):
    if not is_installed("vectors"):
        raise Skip("./dev bench vectors installs RedisVL")

    def run(node: Node, step: str) -> None:
        done = subprocess.run([prefix("vectors") / "bin/python", "-P", SCRIPTS / "redisvl_app.py",
                               str(node.port), step], capture_output=True, text=True, timeout=50)
        assert done.returncode == 0, done.stderr
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    run(primary, "write")
    replica.follow(primary)
    nodes.wait_in_step(primary, replica)
    primary.kill()
    replica.call("REPLICAOF", "NO", "ONE")
    run(replica, "read")


def test_the_libraries_work_through_the_proxy_of_a_cluster_that_fails_over(nodes: Nodes):
    primaries, replicas = make_cluster(nodes, 3, 1, cluster_node_timeout=10_000)
    proxy = start_proxy(nodes, f"redis+cluster://{primaries[1].address}")
    use(nodes, proxy, "write")
    replicas[0].call("CLUSTER", "FAILOVER")
    wait_until(lambda: replicas[0].call("ROLE")[0] == b"master", "the replica takes over", 30)
    use(nodes, proxy, "read")
