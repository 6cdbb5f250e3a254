"""The programs in examples/clients do what their comments say."""
import shutil
import subprocess

from lib.javascript import node_scripts
from lib.nodes import ROOT, Nodes, Skip, server_path
from lib.wait import wait_until
from sentinel.sentinel_test import port_told_by, sentinel, wait_known

EXAMPLES = ROOT / "examples/clients"
ORDERS = [str(number) for number in range(600)]


def start_group(nodes: Nodes):
    primary, *replicas = [nodes.banyan() for _ in range(3)]
    for replica in replicas:
        replica.follow(primary)
    sentinels = [sentinel(nodes, primary.program, primary) for _ in range(3)]
    wait_known(sentinels, 2)
    return primary, replicas, sentinels


def survives_a_failover(nodes: Nodes, *command):
    primary, replicas, sentinels = start_group(nodes)
    with subprocess.Popen([*command, "g", *(each.address for each in sentinels)], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as program:
        try:
            print(*ORDERS[:500], sep="\n", file=program.stdin, flush=True)
            wait_until(lambda: primary.call("ZCARD", "example:orders") > 10, "orders arrive", 60)
            primary.kill()
            printed, _ = program.communicate("\n".join(ORDERS[500:]) + "\n", timeout=120)
        finally:
            program.kill()
    assert program.returncode == 0
    assert printed.splitlines() == [f"stored {order}" for order in ORDERS]
    wait_until(lambda: port_told_by(sentinels[0]) != primary.port, "the successor is named")
    successor, = [each for each in replicas if each.port == port_told_by(sentinels[0])]
    stored = successor.call("ZRANGE", "example:orders", 0, -1)
    assert sorted(each.decode() for each in stored) == sorted(ORDERS)


def test_the_python_example_loses_no_order_in_a_failover(nodes: Nodes):
    survives_a_failover(nodes, "/usr/bin/python3", EXAMPLES / "failover.py")


def test_the_node_example_loses_no_order_in_a_failover(nodes: Nodes):
    script = shutil.copy(EXAMPLES / "failover.mjs", node_scripts(nodes.folder) / "example.mjs")
    survives_a_failover(nodes, "node", script)


def test_the_search_example_finds_its_products_after_a_failover(nodes: Nodes):
    primary, _, sentinels = start_group(nodes)
    command = ["/usr/bin/python3", EXAMPLES / "search.py", "g", *(s.address for s in sentinels)]
    answer = "text: {0}; vector: Dark roasted coffee, Bitter chocolate; hybrid: {0}\n"
    with subprocess.Popen(command, text=True, stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as program:
        try:
            print("tea", file=program.stdin, flush=True)
            assert program.stdout.readline() == answer.format("Green tea")
            primary.kill()
            printed, _ = program.communicate("espresso\n", timeout=120)
        finally:
            program.kill()
    assert printed == answer.format("Dark roasted coffee")


def test_the_cpp_example_keeps_unknown_ids_from_the_database(nodes: Nodes):
    program = server_path().parent / "banyan-filtered-cache"
    if not program.exists():
        raise Skip("banyan-filtered-cache is not built")
    server = nodes.banyan()
    for _ in range(2):
        printed = subprocess.check_output([program, f"redis://{server.address}"], text=True)
        assert printed.splitlines() == ["1000 requests for one product: found 1000, queries 1",
                                        "1000 requests for unknown ids: found 0, queries 0"]
