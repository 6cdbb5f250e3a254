"""Of several dashboards, the leading one dies or freezes in the midst of an operation; or their
etcd does. Afterwards the operation has ended, every slot has one owner and no key is lost."""
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from dashboard.dashboard_operations_test import carry_out, fill, jobs, owns, wait_job, wait_roles
from dashboard.dashboard_store_test import pair, start_several, store
from lib.cluster import make_cluster
from lib.dashboard import Dashboard
from lib.etcd import Etcd
from lib.nodes import Nodes
from lib.proxy import url_of
from lib.wait import wait_until

KEYS = 2000
Fault = Callable[[Dashboard, Etcd], None]  # of the dashboard that leads, or of the etcd


def restart(etcd: Etcd) -> None:
    etcd.kill()
    etcd.start()


def wait_successor(others: list[Dashboard]) -> Dashboard:
    return wait_until(lambda: next((page for page in others if store(page)["leads"]), None),
                      "another dashboard leads", 20)


def wait_shared_job(page: Dashboard, number: int) -> dict:
    """Of a dashboard that may not have heard of it yet."""
    wait_until(lambda: len(jobs(page)) == number, "it knows the job")
    return wait_job(page, number)


def check_one_leads(pages: list[Dashboard]) -> None:
    wait_until(lambda: [store(page)["leads"] for page in pages].count(True) == 1
               and len({store(page)["leader"] for page in pages}) == 1, "all know one leader")


def check_slot_move(nodes: Nodes, fault: Fault) -> tuple[Dashboard, list[Dashboard]]:
    """The fault comes when a part of the slots has moved."""
    primaries, _ = make_cluster(nodes)
    fill(primaries, KEYS)
    leader, others = start_several(nodes, f"redis+cluster://{primaries[0].address}")
    for page in (leader, *others):
        page.wait_headline("Serving, but 127.0.0.1 must not fail.")
    number = carry_out(others[0], "/api/slots/move", slots="0-4999", to=primaries[1].address)
    wait_until(lambda: owns(primaries[1], 0), "the first slots have moved")
    fault(leader, next(node for node in nodes.nodes if isinstance(node, Etcd)))
    job = wait_shared_job(others[0], number)
    assert job["text"].startswith("5000 of 5000 slots have moved"), job
    for slot in (0, 2500, 4999):
        assert [owns(node, slot) for node in primaries] == [False, True, False]
    assert sum(node.call("DBSIZE") for node in primaries) == KEYS
    return leader, others


def test_a_move_goes_on_when_the_leader_is_killed(nodes: Nodes):
    def kill(leader: Dashboard, _: Etcd) -> None:
        leader.kill()
    leader, others = check_slot_move(nodes, kill)
    leader.start()
    check_one_leads([leader, *others])
    assert jobs(leader) == jobs(others[0])


def test_a_move_goes_on_when_the_leader_is_frozen(nodes: Nodes):
    def freeze(leader: Dashboard, _: Etcd) -> None:
        leader.pause()
    leader, others = check_slot_move(nodes, freeze)
    leader.resume()
    check_one_leads([leader, *others])
    wait_until(lambda: jobs(leader) == jobs(others[0]), "the old leader has the records of the new")


def test_a_move_goes_on_when_etcd_restarts(nodes: Nodes):
    leader, others = check_slot_move(nodes, lambda _, etcd: restart(etcd))
    check_one_leads([leader, *others])


def check_promotion(nodes: Nodes, fault: Fault) -> None:
    """The fault comes as soon as the promotion is accepted."""
    primary, replica = pair(nodes)
    primary.call("SET", "k", "v")
    leader, others = start_several(nodes, url_of(primary))
    for page in (leader, *others):
        wait_roles(page, primary, replica)
    number = carry_out(others[0], "/api/promote", node=replica.address)
    fault(leader, next(node for node in nodes.nodes if isinstance(node, Etcd)))
    wait_shared_job(others[0], number)
    assert [node.call("ROLE")[0] for node in (primary, replica)] == [b"slave", b"master"]
    assert replica.call("GET", "k") == b"v"


def test_a_promotion_ends_when_the_leader_is_killed(nodes: Nodes):
    check_promotion(nodes, lambda leader, _: leader.kill())


def test_a_promotion_ends_when_the_leader_is_frozen(nodes: Nodes):
    check_promotion(nodes, lambda leader, _: leader.pause())


def test_a_promotion_ends_when_etcd_restarts(nodes: Nodes):
    check_promotion(nodes, lambda _, etcd: restart(etcd))


def test_an_order_waits_for_the_next_leader(nodes: Nodes):
    leader, (other,) = start_several(nodes, url_of(nodes.banyan()))
    leader.kill()
    other.post("/api/proxies/add", proxy=leader.address)


def test_a_leader_that_was_replaced_writes_nothing(nodes: Nodes):
    """It freezes, another one takes its key, and an order is the first thing that it reads then."""
    primary, replica = pair(nodes)
    leader, _ = start_several(nodes, url_of(primary), 1)
    wait_roles(leader, primary, replica)
    order = {"node": replica.address}
    order["plan"] = leader.post("/api/promote", **order)["plan"]
    leader.pause()
    etcd = next(node for node in nodes.nodes if isinstance(node, Etcd))
    etcd.put("/test/leader", etcd.closed_address, lease_s=600)
    with ThreadPoolExecutor() as pool:
        answer = pool.submit(leader.fetch, "/api/promote", body=order)
        wait_until(lambda: has_unread(leader.port), "the order waits for the frozen process")
        leader.resume()
        status, why = answer.result()
    assert status == 503 and b"another dashboard is the leader" in why, why
    wait_until(lambda: store(leader)["leader"] == etcd.closed_address, "it knows the new leader")
    assert jobs(leader) == [] and replica.call("ROLE")[0] == b"slave"


def has_unread(port: int) -> bool:
    """Whether a connection to this port has bytes that its process has not read."""
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return any(int(row[1].partition(":")[2], 16) == port and row[3] == "01"
               and int(row[4].partition(":")[2], 16) > 0 for row in rows)


def test_one_leads_after_the_other(nodes: Nodes):
    """How soon: bench/dashboard.py leader."""
    leader, others = start_several(nodes, url_of(nodes.banyan()), 3)
    fault = leader.kill
    for _ in range(2):
        fault()
        successor = wait_successor(others)
        others.remove(successor)
        fault = successor.pause


test_a_move_goes_on_when_the_leader_is_killed.limit_s = 120
test_a_move_goes_on_when_the_leader_is_frozen.limit_s = 120
test_a_move_goes_on_when_etcd_restarts.limit_s = 120
