"""What the disks of cluster nodes keep when slots move or data are replaced."""
from lib.cluster import join, wait_ok
from lib.nodes import Nodes
from lib.wait import wait_until

OPTIONS = {"cluster_enabled": "yes", "cluster_node_timeout": 2000, "repl_diskless_sync_delay": 0}


def test_only_a_replica_with_persistence_needs_a_disk_to_drop_writes(nodes: Nodes):
    primary = nodes.banyan(**OPTIONS, save="")
    replicas = []
    for name, save in (("cache", ""), ("store", "3600 1")):
        folder = nodes.folder / name
        folder.mkdir()
        replicas.append(nodes.banyan(**OPTIONS, save=save, replica_priority=0, dir=folder,
                                     cluster_config_file=f"{folder}.conf"))
    cache, store = replicas
    join([primary], replicas)
    primary.call("SET", "old", 1)
    nodes.wait_in_step(primary, *replicas)
    for name in ("cache", "store"):
        (nodes.folder / name).rename(nodes.folder / f"{name}-gone")
    primary.kill()
    wait_ok([primary.start()])
    primary.call("SET", "new", 1)
    wait_until(lambda: cache.call("KEYS", "*") == [b"new"], "the cache follows", 30)
    assert (cache.info()["dropped_writes"], cache.info()["dropped_writes_file"]) == ("1", "")
    assert "copies the primary anyway" in cache.log()
    wait_until(lambda: "cannot save" in store.info().get("reads_refusal", ""), "it refuses", 30)
    assert store.call("KEYS", "*") == [b"old"]
