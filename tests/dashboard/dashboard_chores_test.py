"""banyan-dashboard adds servers to a cluster, removes replicas, and backs up."""
import json
import shutil

from cluster.cluster_disk_test import KEY, start_saved
from cluster.kept_keys_test import break_saves, mend_saves
from cluster.slot_migration_test import move, wait_over
from dashboard.dashboard_operations_test import (carry_out, jobs, start_cluster_page, wait_job,
                                                 wait_roles)
from lib.cluster import make_cluster, table
from lib.dashboard import BROWSER_LIMIT_S, Dashboard, start_dashboard, use_browser
from lib.nodes import Node, Nodes
from lib.proxy import url_of
from lib.switches import master, start_sentinel
from lib.wait import wait_until


def refusal(page: Dashboard, path: str, **fields) -> str:
    status, body = page.fetch(path, body=fields)
    assert status == 409, body
    return json.loads(body)["error"]


def remove(page: Dashboard, node: Node) -> None:
    wait_job(page, carry_out(page, "/api/nodes/remove", node=node.address))
    wait_until(lambda: not node.is_running(), "its process has ended")
    wait_until(lambda: node.address not in [each["address"] for each in page.deployment()["nodes"]],
               "it is not shown any more")


def start_pair(nodes: Nodes, primary: Node, replica: Node) -> Dashboard:
    primary.call("CONFIG", "SET", "repl-diskless-sync-delay", 0)
    replica.follow(primary)
    page = start_dashboard(nodes, url_of(primary), "--audit-file", str(nodes.folder / "audit"))
    wait_roles(page, primary, replica)
    return page


def check_backup_and_removal(nodes: Nodes, primary: Node, replica: Node) -> None:
    page = start_pair(nodes, primary, replica)
    primary.call("SET", "k", "in the backup")
    nodes.wait_in_step(primary, replica)
    assert replica.address in wait_job(page, carry_out(page, "/api/backup"))["text"]
    assert b"in the backup" in (replica.folder / "dump.rdb").read_bytes()
    assert refusal(page, "/api/nodes/remove", node=primary.address).endswith("is a primary")
    why = refusal(page, "/api/nodes/add", node=replica.address)
    assert why == "these servers are not a cluster"
    remove(page, replica)
    log = (nodes.folder / "audit").read_text()
    assert '"back up"' in log and '"remove node"' in log
    page.restart()
    assert [job["state"] for job in jobs(page)] == ["done", "done"]


def test_a_replica_backs_up_and_is_removed(nodes: Nodes):
    check_backup_and_removal(nodes, nodes.banyan(), nodes.banyan())


def test_a_replica_of_redis_backs_up_and_is_removed(nodes: Nodes):
    check_backup_and_removal(nodes, nodes.redis(), nodes.redis())


def test_a_backup_that_fails_says_so_and_the_last_copy_stays(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    page = start_pair(nodes, primary, replica)
    (replica.folder / "dump.rdb").unlink(missing_ok=True)
    (replica.folder / "dump.rdb/in the way").mkdir(parents=True)
    assert replica.address in wait_job(page, carry_out(page, "/api/backup"), "failed")["text"]
    shutil.rmtree(replica.folder / "dump.rdb")
    primary.kill()
    page.wait_headline("Group 1: no primary is available.")
    assert "the last copy" in refusal(page, "/api/nodes/remove", node=replica.address)


def test_sentinels_forget_a_replica_that_is_removed(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0)
    leaver, stayer = nodes.banyan(), nodes.banyan()
    leaver.follow(primary)
    stayer.follow(primary)
    sentinels = [start_sentinel(nodes, primary) for _ in range(2)]
    page = start_dashboard(nodes, f"redis+sentinel://{sentinels[0].address}/g")
    wait_roles(page, primary, leaver, stayer, *sentinels)
    remove(page, leaver)
    for each in map(master, sentinels):
        assert (each[b"num-slaves"], each[b"num-other-sentinels"]) == (b"1", b"1")


def test_a_replica_that_may_not_synchronise_is_left_as_it_was(nodes: Nodes):
    primary, new = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan(masterauth="wrong",
                                                                          masteruser="copy")
    primary.call("ACL", "SETUSER", "copy", "on", ">right", "+ping")
    page = start_dashboard(nodes, url_of(primary))
    wait_roles(page, primary)
    fields = {"node": new.address, "primary": primary.address}
    for reason in ("WRONGPASS", "NOPERM"):
        job = wait_job(page, carry_out(page, "/api/replicas/add", **fields), "failed")
        assert reason in job["text"] and job["text"].endswith("as it was before."), job
        assert new.call("ROLE")[0] == b"master"
        new.call("CONFIG", "SET", "masterauth", "right")
    primary.call("ACL", "SETUSER", "copy", "+psync", "+replconf")
    wait_job(page, carry_out(page, "/api/replicas/add", **fields))
    assert new.info("replication")["master_link_status"] == "up"
    assert "master_link_error" not in new.info("replication")


def empty_node(nodes: Nodes) -> Node:
    return nodes.banyan(cluster_enabled="yes", cluster_node_timeout=1000)


def test_an_emptied_shard_stays_until_its_keys_are_saved_elsewhere(nodes: Nodes):
    source, target = start_saved(nodes, cluster_allow_replica_migration="no")
    page = start_cluster_page(nodes, target)
    break_saves(target)
    move(source, target, 0, 8191)
    wait_over(source)
    wait_until(lambda: "moved keys are saved" in
               refusal(page, "/api/nodes/remove", node=source.address), "it says why", 30)
    mend_saves(target)
    wait_until(lambda: page.fetch("/api/nodes/remove", body={"node": source.address})[0] == 200,
               "the target has saved them", 30)
    assert KEY.encode() in (target.folder / "dump.rdb").read_bytes()


def test_a_replica_joins_a_cluster_and_leaves(nodes: Nodes):
    primaries, _ = make_cluster(nodes, replicas=0)
    page, new = start_cluster_page(nodes, primaries[0]), empty_node(nodes)
    assert "cluster-enabled" in refusal(page, "/api/nodes/add", node=nodes.banyan().address)
    assert "already" in refusal(page, "/api/nodes/add", node=primaries[1].address)
    new.call("CLUSTER", "ADDSLOTS", 1)
    assert "owns slots" in refusal(page, "/api/nodes/add", node=new.address)
    new.call("CLUSTER", "DELSLOTS", 1)
    new.call("CONFIG", "SET", "masterauth", "wrong")
    fields = {"node": new.address, "primary": primaries[1].address}
    job = wait_job(page, carry_out(page, "/api/replicas/add", **fields), "failed")
    assert "AUTH" in job["text"]
    assert [len(table(node)) for node in (new, *primaries)] == [1, 3, 3, 3]
    new.call("CONFIG", "SET", "masterauth", "")
    wait_until(lambda: page.fetch("/api/replicas/add", body=fields)[0] == 200,
               "the dashboard has forgotten it", 30)
    wait_job(page, carry_out(page, "/api/replicas/add", **fields))
    assert new.call("ROLE")[2] == primaries[1].port
    assert "is a primary" in refusal(page, "/api/nodes/remove", node=primaries[2].address)
    remove(page, new)
    assert [len(table(node)) for node in primaries] == [3, 3, 3]


def test_a_node_joins_backs_up_and_leaves_in_a_browser(nodes: Nodes):
    primaries, _ = make_cluster(nodes, replicas=0)
    use_browser(start_cluster_page(nodes, primaries[0]), "chores", given=empty_node(nodes).address)
    assert all((node.folder / "dump.rdb").exists() for node in primaries)


test_a_node_joins_backs_up_and_leaves_in_a_browser.limit_s = BROWSER_LIMIT_S
