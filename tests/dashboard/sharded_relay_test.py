"""A relay behind sharded groups, while slots move and roles change."""
from dashboard.dashboard_operations_test import carry_out, wait_job
from dashboard.sharded_control_test import start_replicated
from dashboard.sharded_test import NO_DELAY, start_groups
from lib.nodes import Nodes
from lib.relay import Relay, slot_of
from relay.copies import Churn, url, wait_equal, wait_passed
from relay.exact_test import verify


def test_one_relay_follows_sharded_groups(nodes: Nodes):
    groups, target = [nodes.banyan(**NO_DELAY) for _ in range(2)], nodes.banyan()
    page, proxy = start_groups(nodes, *groups)
    low = [tag for tag in map(str, range(100)) if slot_of(tag.encode(), 1024) < 512][:2]
    with Relay(nodes, url(groups[0]), url(target), "--slots", "1024") as relay:
        for tag, goal in ((low[0], groups[1]), (low[0], groups[0])):
            with Churn(proxy.client(timeout_s=20), (*low, "z")) as churn:
                churn.wait(200)
                wait_job(page, carry_out(page, "/api/slots/move", to=goal.address,
                                         slots=str(slot_of(tag.encode(), 1024))))
                churn.wait(50)
            wait_equal(relay, target, *groups)
        assert verify(url(groups[0]), target, "--slots", "1024")[0] == 0
    assert not target.call("EXISTS", "banyan:slots")


test_one_relay_follows_sharded_groups.limit_s = 200


def test_a_relay_follows_a_planned_failover_in_a_group_without_sentinels(nodes: Nodes):
    old, new, page, proxy = start_replicated(nodes, "127.0.0.1")
    target = nodes.banyan()
    with Relay(nodes, url(old), url(target), "--slots", "1024") as relay:
        wait_passed(relay, proxy, target)
        wait_job(page, carry_out(page, "/api/promote", node=new.address))
        wait_passed(relay, proxy, target)
        wait_equal(relay, target, new)
    assert relay.log().count("a snapshot begins") == 1, relay.log()


test_a_relay_follows_a_planned_failover_in_a_group_without_sentinels.limit_s = 200
