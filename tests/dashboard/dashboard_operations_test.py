"""banyan-dashboard operates: it promotes replicas of servers, of a Sentinel group, of a cluster."""
import json
from functools import partial

from lib.cluster import SLOTS, join, make_cluster, slot_of
from lib.dashboard import BROWSER_LIMIT_S, Dashboard, start_dashboard, use_browser
from lib.nodes import Node, Nodes
from lib.proxy import url_of
from lib.switches import start_sentinel
from lib.wait import wait_until


def jobs(page: Dashboard) -> list[dict]:
    return json.loads(page.fetch("/api/jobs")[1])


def wait_job(page: Dashboard, number: int, state: str = "done") -> dict:
    wait_until(lambda: jobs(page)[number - 1]["state"] != "running", f"the job is {state}", 40)
    job = jobs(page)[number - 1]
    assert job["state"] == state, job
    return job


def carry_out(page: Dashboard, path: str, **fields) -> int:
    """As the page does: the plan, then what it says. Returns the number of the job."""
    plan = page.post(path, **fields)
    return page.post(path, **fields, plan=plan["plan"])["job"]


def wait_roles(page: Dashboard, *nodes: Node) -> None:
    def are_known() -> bool:
        seen = {node["address"]: node for node in page.deployment()["nodes"]}
        return all(seen.get(node.address, {}).get("state") == "up" for node in nodes)
    wait_until(are_known, "the dashboard knows the servers", 30)


def check_promotion(primary: Node, replica: Node, nodes: Nodes) -> None:
    replica.follow(primary)
    wait_until(lambda: "state=online" in primary.info("replication")["slave0"],
               "the primary knows that its replica has the data")
    audit = nodes.folder / "audit"
    page = start_dashboard(nodes, url_of(primary), "--audit-file", str(audit))
    wait_roles(page, primary, replica)
    assert page.fetch("/api/promote", body={"node": primary.address})[0] == 409
    old = page.post("/api/promote", node=replica.address)["plan"]
    wait_job(page, carry_out(page, "/api/promote", node=replica.address))
    assert replica.call("ROLE")[0] == b"master"
    wait_until(lambda: primary.call("ROLE")[0] == b"slave", "the old primary follows")
    wait_until(lambda: page.fetch("/api/promote", body={"node": primary.address})[0] == 200,
               "the way back is offered")
    status, told = page.fetch("/api/promote", body={"node": primary.address, "plan": old})
    assert status == 409 and json.loads(told)["plan"] != old
    wait_job(page, carry_out(page, "/api/jobs/undo", job=1))
    assert primary.call("ROLE")[0] == b"master"
    begun, ended, undone, _ = [json.loads(line) for line in audit.read_text().splitlines()]
    assert undone["action"] == "undo"
    assert begun["user"] == "local" and "FAILOVER" in begun["commands"][0]
    assert (begun["action"], ended["state"]) == ("promote", "done")


def test_a_replica_is_promoted(nodes: Nodes):
    check_promotion(nodes.banyan(), nodes.banyan(), nodes)


def test_a_replica_of_redis_is_promoted(nodes: Nodes):
    check_promotion(nodes.redis(), nodes.redis(), nodes)


def test_a_promotion_is_written_to_the_configuration_files(nodes: Nodes):
    """The server without a file is no obstacle."""
    primary, replica = nodes.banyan(), nodes.banyan()
    primary.config = primary.folder / "server.conf"
    primary.config.touch()
    primary.restart()
    replica.follow(primary)
    wait_until(lambda: "state=online" in primary.info("replication")["slave0"], "it has the data")
    page = start_dashboard(nodes, url_of(primary))
    wait_roles(page, primary, replica)
    wait_job(page, carry_out(page, "/api/promote", node=replica.address))
    assert f"replicaof 127.0.0.1 {replica.port}" in primary.config.read_text()
    primary.call("ACL", "SETUSER", "default", "-config|rewrite")
    wait_until(lambda: page.fetch("/api/promote", body={"node": primary.address})[0] == 200,
               "the way back is offered")
    job = wait_job(page, carry_out(page, "/api/promote", node=primary.address), "failed")
    assert f"a restart would undo that. CONFIG REWRITE failed on {primary.address}" in job["text"]


def test_a_replica_takes_the_place_of_a_dead_primary(nodes: Nodes):
    primary, replica, other = nodes.banyan(), nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    other.follow(primary)
    page = start_dashboard(nodes, url_of(primary))
    wait_roles(page, primary, replica, other)
    primary.kill()
    page.wait_headline("Group 1: no primary is available.")
    plan = page.post("/api/promote", node=replica.address)
    assert "are lost" in plan["effects"][0]
    wait_job(page, carry_out(page, "/api/promote", node=replica.address))
    wait_until(lambda: replica.call("ROLE")[2] != [], "the other one follows")


def test_sentinels_promote_when_asked(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    sentinels = [start_sentinel(nodes, primary) for _ in range(3)]
    page = start_dashboard(nodes, f"redis+sentinel://{sentinels[0].address}/g")
    wait_roles(page, primary, replica, *sentinels)
    wait_job(page, carry_out(page, "/api/promote", node=replica.address))
    assert replica.call("ROLE")[0] == b"master"


def test_the_role_look_changes_nothing(nodes: Nodes):
    users = nodes.folder / "users"
    users.write_text("ann look a\n")
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    page = start_dashboard(nodes, url_of(primary), "--users-file", str(users))
    wait_until(lambda: replica.address in page.fetch("/api/deployment", "a", "ann")[1].decode(),
               "the replica is found")
    status, why = page.fetch("/api/promote", "a", "ann", {"node": replica.address})
    assert status == 403 and b"the role operate" in why
    for role, paths in (("operate", "backup nodes/add nodes/remove"),
                        ("edit", "stream/claim stream/acknowledge"),
                        ("read", "data/series stream/groups export/tree export/found export/key")):
        for path in paths.split():
            assert f"the role {role}" in page.fetch(f"/api/{path}", "a", "ann", {})[1].decode()


def test_slots_move_between_groups(nodes: Nodes):
    primaries, _ = make_cluster(nodes)
    page = start_cluster_page(nodes, primaries[0])
    fill(primaries)
    keys = json.loads(page.fetch("/api/slots")[1])["slots"]
    assert sum(slot[1] for slot in keys) == 200
    error = page.fetch("/api/slots/move", body={"slots": "0-16384", "to": primaries[1].address})
    assert error[0] == 400 and b"0-16384" in error[1]
    fields = {"slots": "0-99, 16000 50-120", "to": primaries[1].address}
    effects = page.post("/api/slots/move", **fields)["effects"]
    counts = [effect.partition(" of the slots move from ")[0] for effect in effects[:2]]
    assert sorted(counts) == ["1", "121"]
    job = wait_job(page, carry_out(page, "/api/slots/move", **fields))
    assert job["text"].startswith("122 of 122 slots have moved")
    assert all(owns(primaries[1], slot) for slot in (0, 120, 16000))
    assert owns(primaries[0], 121)


def test_a_move_is_planned_with_the_owners_that_the_last_move_has_left(nodes: Nodes):
    primaries, _ = make_cluster(nodes)
    page = start_cluster_page(nodes, primaries[0])
    for target in (primaries[1], primaries[2], primaries[0]) * 2:
        wait_job(page, carry_out(page, "/api/slots/move", slots="5", to=target.address))
        assert owns(target, 5)


def test_a_cancelled_move_leaves_the_slots_where_they_are(nodes: Nodes):
    primaries, _ = make_cluster(nodes, cluster_node_timeout=30_000)
    page = start_cluster_page(nodes, primaries[0])
    fields = {"slots": "0-99", "to": primaries[1].address}
    plan = page.post("/api/slots/move", **fields)["plan"]
    primaries[1].pause()  # so that the move does not end by itself
    number = page.post("/api/slots/move", **fields, plan=plan)["job"]
    page.post("/api/jobs/cancel", job=number)
    wait_job(page, number, "cancelled")
    primaries[1].resume()
    assert owns(primaries[0], 0) and owns(primaries[0], 99)
    assert page.fetch("/api/jobs/cancel", body={"job": number})[0] == 409


test_a_cancelled_move_leaves_the_slots_where_they_are.limit_s = 100


def test_a_move_of_slots_pauses_goes_on_and_is_undone(nodes: Nodes):
    primaries, replicas = make_cluster(nodes)
    page = start_cluster_page(nodes, primaries[0])
    fill(primaries)
    fields = {"slots": "0-4999", "to": primaries[1].address}
    number = carry_out(page, "/api/slots/move", **fields)
    page.post("/api/jobs/pause", job=number)
    paused = wait_job(page, number, "paused")
    assert paused["actions"] == ["continue", "cancel"] and 0 < paused["percent"] < 100
    assert owns(primaries[1], 0) and owns(primaries[0], 4999)
    assert b"must finish" in page.fetch("/api/nodes/remove", body={"node": replicas[0].address})[1]
    page.post("/api/jobs/continue", job=number)
    wait_job(page, number)
    assert owns(primaries[1], 4999)
    assert page.fetch("/api/jobs/pause", body={"job": number})[0] == 409
    undo = {"job": number}
    wait_until(lambda: "Move 5000 slots" in page.fetch("/api/jobs/undo", body=undo)[1].decode(),
               "the way back is offered")
    wait_job(page, carry_out(page, "/api/jobs/undo", **undo))
    assert owns(primaries[0], 0) and owns(primaries[0], 4999)
    assert sum(node.call("DBSIZE") for node in primaries) == 200


test_a_move_of_slots_pauses_goes_on_and_is_undone.limit_s = 120


def test_a_move_whose_target_dies_is_undone(nodes: Nodes):
    primaries, replicas = make_cluster(nodes)
    page = start_cluster_page(nodes, primaries[0])
    fill(primaries)
    number = carry_out(page, "/api/slots/move", slots="0-4999", to=primaries[1].address)
    page.post("/api/jobs/pause", job=number)
    wait_job(page, number, "paused")
    nodes.wait_in_step(primaries[1], replicas[1])
    primaries[1].kill()
    page.post("/api/jobs/continue", job=number)
    job = wait_job(page, number, "failed")
    moved = int(job["text"].partition(" of 5000 slots have moved")[0])
    assert 500 <= moved < 5000 and moved % 500 == 0, job
    wait_until(lambda: page.fetch("/api/jobs/undo", body={"job": number})[0] == 200,
               "the way back is offered", 40)
    assert f"Move {moved} slots" in page.post("/api/jobs/undo", job=number)["title"]
    wait_job(page, carry_out(page, "/api/jobs/undo", job=number))
    assert owns(primaries[0], 0) and owns(primaries[0], 4999)
    keys = [key for key in map(str, range(200)) if slot_of(key) < 5000]
    assert [primaries[0].call("GET", key) for key in keys] == [b"v"] * len(keys)


test_a_move_whose_target_dies_is_undone.limit_s = 150


def fill(primaries: list[Node], keys: int = 200) -> None:
    for key in map(str, range(keys)):
        owner = primaries[slot_of(key) * len(primaries) // SLOTS]
        # A node may still think that the cluster is down.
        wait_until(partial(owner.call, "SET", key, "v"), "the key is written")


def owns(node: Node, slot: int) -> bool:
    """As the node itself sees it."""
    mine = next(line for line in node.call("CLUSTER", "NODES").decode().splitlines()
                if "myself" in line).split()[8:]
    ranges = [range_.partition("-") for range_ in mine if not range_.startswith("[")]
    return any(int(first) <= slot <= int(last or first) for first, _, last in ranges)


def test_slots_of_redis_are_left_to_its_tool(nodes: Nodes):
    primaries = [nodes.redis(**{"cluster-enabled": "yes"}) for _ in range(3)]
    join(primaries, [])
    page = start_cluster_page(nodes, primaries[0])
    status, why = page.fetch("/api/slots/move", body={"slots": "0", "to": primaries[1].address})
    assert status == 409 and b"redis-cli --cluster reshard" in why


def start_cluster_page(nodes: Nodes, node: Node) -> Dashboard:
    page = start_dashboard(nodes, f"redis+cluster://{node.address}")
    page.wait_headline("Serving, but 127.0.0.1 must not fail.")
    return page


def test_a_promotion_in_a_browser(nodes: Nodes):
    primaries, _ = make_cluster(nodes)
    use_browser(start_cluster_page(nodes, primaries[0]), "operate")


test_a_promotion_in_a_browser.limit_s = BROWSER_LIMIT_S


def test_a_move_of_slots_in_a_browser(nodes: Nodes):
    primaries, _ = make_cluster(nodes)
    fill(primaries)
    use_browser(start_cluster_page(nodes, primaries[0]), "slots")


test_a_move_of_slots_in_a_browser.limit_s = BROWSER_LIMIT_S
