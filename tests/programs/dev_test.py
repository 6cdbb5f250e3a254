"""./dev up, status, down and demo: a group with its Sentinels. Tried with the reference server, and
with ours where it is built."""
import os
import re
import signal
import subprocess
from pathlib import Path

from lib.dashboard import Dashboard
from lib.nodes import ROOT, Node, Nodes, Skip, redis_path, server_path
from lib.ports import free_ports
from lib.proxy import proxy_path
from lib.resp import Client, info
from lib.wait import wait_until


def dev(nodes: Nodes, *words) -> tuple[int, str]:
    done = subprocess.run([ROOT / "dev", *map(str, words)], capture_output=True, text=True,
                          env=os.environ | {"BANYAN_VAR": str(nodes.folder)}, timeout=200)
    return done.returncode, done.stdout + done.stderr


def check_life(nodes: Nodes, server: str) -> None:
    base = free_ports(3)
    try:
        code, output = dev(nodes, "up", "--server", server, "--port-base", base)
        assert code == 0 and output.count(" up ") == 2, output
        with Client(base) as primary, Client(base + 1) as replica:
            primary.call("SET", "greeting", "hello")
            assert primary.call("WAIT", 2, 10000) == 2
            assert replica.call("GET", "greeting") == b"hello"
        again = dev(nodes, "up", "--server", server, "--port-base", base)
        assert again[0] == 0 and pids(again[1]) == pids(output), again[1]
        assert dev(nodes, "status")[0] == 0
    finally:
        code, output = dev(nodes, "down")
    assert code == 0 and len(re.findall(r"\d: stopped", output)) == 6, output
    assert dev(nodes, "status")[0] == 1


def test_dev_up_runs_a_description_and_follows_its_changes(nodes: Nodes):
    if not server_path().with_name("banyan-deploy").exists():
        raise Skip("banyan-deploy is not built")
    file, port = nodes.folder / "shop.yaml", free_ports(2)
    text = f"name: shop\nmachines: [a, b, c]\nport: {port}\nsentinelPort: {port + 1}\ncopies: 2\n"
    try:
        for more in ("", "settings: {timeout: 900}\n"):
            file.write_text(text + more)
            code, output = dev(nodes, "up", "--file", file, "--server", server_path())
            assert code == 0 and "The servers are as described." in output, output
        assert "Setting timeout" in output and "Join" not in output, output
        code, output = dev(nodes, "status")
        assert code == 0 and output.count("running") == 5, output
    finally:
        code, output = dev(nodes, "down")
    assert code == 0 and output.count("stopped") == 5, output


test_dev_up_runs_a_description_and_follows_its_changes.limit_s = 120


def pids(output: str) -> list[str]:
    return [line.split()[2] for line in output.splitlines() if line.startswith("node")]


def needs_reference() -> None:
    if not redis_path():
        raise Skip("redis-server is not installed")


def check_demos(nodes: Nodes, server: str) -> None:
    code, output = dev(nodes, "demo", "failover", "--server", server)
    assert code == 0 and "Without a primary for " in output, output
    code, output = dev(nodes, "demo", "split", "--server", server)
    assert code == 0 and "NOREPLICAS" in output and "now writes to port" in output, output
    assert "The majority was without a primary for " in output, output


def test_a_group_goes_on_with_the_data_of_versions_that_named_its_folders_otherwise(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    old = Node(server_path(), nodes.folder / "primary", {"save": "3600 1"})
    nodes.nodes.append(old)
    old.start().call("SET", "greeting", "hello")
    (old.folder / "pid").write_text(str(old.pid))
    (old.folder / "port").write_text(str(old.port))
    base = free_ports(3)
    try:
        code, output = dev(nodes, "up", "--server", server_path(), "--port-base", base)
        assert code == 0 and f"{old.folder} is {nodes.folder / 'node1'} from" in output, output
        with Client(base) as primary:
            assert primary.call("GET", "greeting") == b"hello"
    finally:
        dev(nodes, "down")


def test_the_demos_of_our_servers_end_well(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    check_demos(nodes, str(server_path()))


def test_a_filter_keeps_requests_for_absent_ids_from_the_database(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    code, output = dev(nodes, "demo", "penetration", "--server", server_path())
    assert code == 0 and "100.0 % reached the database without the filter" in output, output


def test_the_demo_of_a_restore_undoes_the_accident(nodes: Nodes):
    if not server_path().with_name("banyan-backup").exists():
        raise Skip("banyan-backup is not built")
    code, output = dev(nodes, "demo", "restore", "--server", server_path())
    assert code == 0 and re.search(r"[1-9]\d* of \d+ keys are back", output), output


def test_the_demo_of_the_balancer_ends_even(nodes: Nodes):
    if not server_path().with_name("banyan-dashboard").exists():
        raise Skip("banyan-dashboard is not built")
    code, output = dev(nodes, "demo", "balance", "--server", server_path())
    assert code == 0 and "had 0 errors, and 0 keys lost a write" in output, output


test_the_demo_of_the_balancer_ends_even.limit_s = 240


def test_the_demo_of_two_sites_counts_every_hit(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    code, output = dev(nodes, "demo", "sites", "--server", server_path())
    assert code == 0 and re.search(r"(\d+) together\. The sites have \1 and \1\.", output), output


def test_the_demos_of_a_cluster_end_well(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    for demo in (("failover", "--cluster"), ("reshard",)):
        code, output = dev(nodes, "demo", *demo, "--server", str(server_path()))
        assert code == 0 and " writes were acknowledged, 0 of them are lost." in output, output


def test_a_group_goes_on_with_the_primary_it_had(nodes: Nodes):
    """Also on other ports."""
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    for base in (free_ports(3), free_ports(3)):
        try:
            code, output = dev(nodes, "up", "--server", server_path(), "--port-base", base)
            assert code == 0, output
            with Client(base + 10000) as sentinel:
                named = int(sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")[1])
                if named == base:
                    assert sentinel.call("SENTINEL", "FAILOVER", "mymaster") == "OK"
                    wait_until(lambda: int(sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME",
                                                         "mymaster")[1]) != base, "it switches", 30)
                    named = int(sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")[1])
                    first = named - base
            assert named - base == first, (named, base, first)
        finally:
            dev(nodes, "down")


test_the_demos_of_our_servers_end_well.limit_s = 240
test_the_demos_of_a_cluster_end_well.limit_s = 240
test_a_group_goes_on_with_the_primary_it_had.limit_s = 240


def test_three_reference_servers_live_and_end(nodes: Nodes):
    needs_reference()
    check_life(nodes, redis_path())


def programs(nodes: Nodes) -> Path:
    """Our server, with our proxy beside it."""
    if not (server_path().exists() and proxy_path().exists()):
        raise Skip("banyan-server or banyan-proxy is not built")
    folder = nodes.folder / "programs"
    folder.mkdir()
    for program in (server_path(), proxy_path()):
        (folder / program.name).symlink_to(program.absolute())
    return folder / server_path().name


def test_two_proxies_live_before_a_group_and_a_cluster(nodes: Nodes):
    server = programs(nodes)
    group, cluster = free_ports(5), free_ports(8)
    up = ("up", "--proxy", "--server", server, "--port-base")
    try:
        code, output = dev(nodes, *up, group)
        assert code == 0 and output.count("serves clients at") == 2, output
        with Client(group + 3) as first, Client(group + 4) as second:
            first.call("SET", "greeting", "hello")
            assert second.call("GET", "greeting") == b"hello"
        os.kill(int((nodes.folder / "proxy1/pid").read_text()), signal.SIGKILL)
        code, output = dev(nodes, *up, group)
        assert code == 0 and output.count("serves clients at") == 2, output
        code, output = dev(nodes, *up, cluster, "--cluster")
        assert code == 0 and output.count("serves clients at") == 4, output
        with Client(cluster + 6) as first, Client(cluster + 7) as second:
            first.call("MSET", "a", 1, "b", 2)
            assert second.call("MGET", "a", "b") == [b"1", b"2"]
    finally:
        code, output = dev(nodes, "down")
    assert code == 0 and output.count("stopped") == 16, output


def test_the_demo_of_the_proxies_ends_well(nodes: Nodes):
    code, output = dev(nodes, "demo", "proxy", "--server", programs(nodes))
    assert code == 0 and "A proxy was killed: longest wait " in output, output
    assert " writes were acknowledged, 0 of them are lost." in output, output
    if "network namespaces need privileges" not in output:
        assert "a client of the virtual address" in output, output


test_two_proxies_live_before_a_group_and_a_cluster.limit_s = 120


def test_a_cluster_lives_and_ends(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    base = free_ports(6)
    up = ("up", "--cluster", "--server", server_path(), "--port-base", base)
    try:
        code, output = dev(nodes, *up)
        assert code == 0 and output.count(" ok ") == 6, output
        assert dev(nodes, "status")[0] == 0
        page = Dashboard(nodes.folder, [])
        page.port = int(re.findall(r"The dashboard: http://127.0.0.1:(\d+)/", output)[0])
        wait_until(lambda: len(page.deployment()["nodes"]) == 6, "the dashboard shows them", 30)
        os.kill(int((nodes.folder / "cluster1/pid").read_text()), signal.SIGKILL)
        code, output = dev(nodes, *up)
        assert code == 0 and output.count(" ok ") == 6, output
    finally:
        code, output = dev(nodes, "down")
    assert code == 0 and output.count("stopped") == 7, output


def test_two_sites_live_and_end(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    base = free_ports(2)
    up = ("up", "--sites", "--server", server_path(), "--port-base", base)
    try:
        code, output = dev(nodes, *up)
        assert code == 0 and output.count(" online ") == 2, output
        with Client(base) as ams, Client(base + 1) as fra:
            ams.call("INCR", "visits")
            fra.call("INCR", "visits")
            wait_until(lambda: ams.call("GET", "visits") == fra.call("GET", "visits") == b"2",
                       "both count both")
        assert dev(nodes, "status")[0] == 0
        os.kill(int((nodes.folder / "ams/pid").read_text()), signal.SIGKILL)
        assert dev(nodes, "status")[0] == 1
        code, output = dev(nodes, *up)
        assert code == 0 and output.count(" online ") == 2, output
    finally:
        code, output = dev(nodes, "down")
    assert code == 0 and output.count("stopped") == 2, output


def test_three_nodes_live_and_end(nodes: Nodes):
    if not server_path().exists():
        raise Skip("banyan-server is not built")
    check_life(nodes, str(server_path()))


def is_rewritten(node: Client) -> bool:
    told = info(node, "persistence")
    return told["aof_rewrite_in_progress"] == told["aof_rewrite_scheduled"] == "0"


def test_a_replica_is_replaced_by_a_reference_server_and_back(nodes: Nodes):
    if not server_path().exists() or not redis_path():
        raise Skip("needs banyan-server and redis-server")
    base = free_ports(3)
    try:
        for server, is_ours in ((server_path(), True), (redis_path(), False),
                                (server_path(), True)):
            code, output = dev(nodes, "up", "--server", server, "--port-base", base)
            assert code == 0 and output.count(" up ") == 2, output
            with Client(base) as primary, Client(base + 2) as replica:
                assert ("banyan_version" in info(replica, "server")) == is_ours
                number = primary.call("INCR", "turns")
                assert primary.call("WAIT", 2, 10000) == 2
                assert replica.call("GET", "turns") == str(number).encode()
                # A redis-server does not end before it has written its first append-only file.
                wait_until(lambda: is_rewritten(replica), "its append-only file is there")
            last = int(pids(output)[2])
            os.kill(last, signal.SIGTERM)
            wait_until(lambda: dev(nodes, "status")[1].count("not running") == 1, "it ends")
    finally:
        dev(nodes, "down")


test_a_replica_is_replaced_by_a_reference_server_and_back.limit_s = 120


def test_each_mistake_gets_one_sentence(nodes: Nodes):
    needs_reference()
    stranger = nodes.redis()
    server = ["--server", redis_path()]

    def refused(*words) -> str:
        code, output = dev(nodes, "up", *server, *words)
        assert code == 1 and len(output.splitlines()) == 1, output
        return output

    assert f"another program has port {stranger.port}" in refused("--port-base", stranger.port)
    assert "is no port" in refused("--port-base", 55535)
    assert "No such file" in refused("--port-base", free_ports(3), "--server", "/none")
    base = free_ports(3)
    try:
        assert dev(nodes, "up", *server, "--port-base", base)[0] == 0
        assert f"run already, from port {base}" in refused("--port-base", base + 10)
        again = dev(nodes, "up")
        assert again[0] == 0 and again[1].startswith("The nodes run already"), again[1]
    finally:
        dev(nodes, "down")


def test_a_node_that_ended_comes_back_where_the_others_look_for_it(nodes: Nodes):
    needs_reference()
    base = free_ports(3)
    try:
        first = dev(nodes, "up", "--server", redis_path(), "--port-base", base)[1]
        os.kill(int(pids(first)[0]), signal.SIGKILL)
        wait_until(lambda: "not running" in dev(nodes, "status")[1], "the primary has ended")
        code, output = dev(nodes, "up", "--server", redis_path())
        assert code == 0 and pids(output)[1:] == pids(first)[1:], output
    finally:
        dev(nodes, "down")


def test_up_goes_on_when_its_output_is_closed(nodes: Nodes):
    needs_reference()
    base = free_ports(3)
    try:
        words = [ROOT / "dev", "up", "--server", redis_path(), "--port-base", str(base)]
        started = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                   env=os.environ | {"BANYAN_VAR": str(nodes.folder)})
        started.stdout.close()
        assert started.stderr.read() == "" and started.wait(60) == 0
        assert dev(nodes, "status")[0] == 0
    finally:
        dev(nodes, "down")
