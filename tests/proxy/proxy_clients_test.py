"""Clients of others that know one server only, through banyan-proxy before a cluster: while slots
move, the proxy is replaced and a primary dies."""
import os
import signal

from interop.interop_clients_test import Script, node_scripts, running, wait_on
from lib.cluster import make_cluster
from lib.nodes import Nodes
from lib.proxy import start_proxy
from proxy.proxy_succession_test import replace
from cluster.slot_migration_test import move, wait_over

ROUNDS = 30


def check_silence(scripts: list[Script], event: str) -> None:
    for script in scripts:
        assert not script.errors(), f"{script.name} failed while {event}: {script.errors()}"


def test_clients_of_node_use_a_proxy_like_one_server(nodes: Nodes):
    folder = node_scripts(nodes.folder)
    primaries, _ = make_cluster(nodes)
    proxy = start_proxy(nodes, "redis+cluster://" + ",".join(node.address for node in primaries))
    last = proxy.pid
    commands = [["node", folder / "ioredis_plain.mjs"],
                *(["node", folder / "node_redis_plain.mjs", protocol] for protocol in (2, 3))]
    try:
        with running(nodes.folder, commands, [proxy.port]) as scripts:
            wait_on(scripts, ROUNDS)
            move(primaries[0], primaries[1], 0, 2000)
            wait_over(primaries[0])
            wait_on(scripts, ROUNDS)
            check_silence(scripts, "slots moved")
            last = replace(proxy)
            wait_on(scripts, ROUNDS)
            check_silence(scripts, "the proxy was replaced")
            primaries[1].kill()
            wait_on(scripts, ROUNDS)
            for script in scripts:  # at most the write that was under way
                errors = script.errors().splitlines()
                assert len(errors) <= 1 and "WRONG" not in str(errors), (script.name, errors)
    finally:
        if last != proxy.pid:
            os.kill(last, signal.SIGKILL)


test_clients_of_node_use_a_proxy_like_one_server.limit_s = 180
