"""What a node tells monitoring over HTTP: /metrics and /health."""
import http.client
import json
import re
import socket

from lib.nodes import ROOT, Node, Nodes, server_path
from lib.ports import free_port
from lib.prometheus import fetch, metrics
from lib.resp import Client, ReplyError
from lib.wait import wait_until

BOARD = ROOT / "docs/grafana-board.json"


def monitored(nodes: Nodes, **settings) -> tuple[Node, int]:
    port = free_port()
    return nodes.banyan(metrics_port=port, **settings), port


def health(port: int, path: str = "/health") -> tuple[int, str]:
    page = fetch(port, path)
    return page.status, page.body.strip()


def test_figures_of_info_have_the_names_of_redis_exporter(nodes: Nodes):
    node, port = monitored(nodes, threads=2, appendonly="yes", maxmemory="1gb",
                           maxmemory_policy="noeviction")
    with Client(node.port) as client:
        client.pipeline([("SET", "a", 1), ("SET", "b", 2, "EX", 1000), ("GET", "a"), ("GET", "x"),
                         ("SELECT", 3), ("SET", "c", 3), ("LPUSH", "c", 1), ("NONSENSE",)])
        client.call("CONFIG", "SET", "slowlog-log-slower-than", 0)
        page = metrics(port)
        info = node.info()
    assert page["redis_up"].one() == 1
    assert page["redis_memory_max_bytes"].one() == 1 << 30 == page["redis_config_maxmemory"].one()
    assert page["redis_keyspace_hits_total"].one() == 1 == page["redis_keyspace_misses_total"].one()
    assert page["redis_connected_clients"].one() == 1
    assert page["redis_aof_last_write_status"].one() == 1
    assert page["redis_db_keys"].one(db="db0") == 2 and page["redis_db_keys"].one(db="db15") == 0
    assert page["redis_db_keys_expiring"].one(db="db0") == 1
    assert 900 < page["redis_db_avg_ttl_seconds"].one(db="db0") <= 1000
    assert page["redis_commands_total"].one(cmd="set") == 3
    assert page["redis_commands_failed_calls_total"].one(cmd="lpush") == 1
    assert page["redis_errors_total"].one(err="WRONGTYPE") == 1
    calls = page["redis_commands_latencies_usec"].samples["_count", (("cmd", "set"),)]
    assert calls == 3 and page["redis_latency_percentiles_usec"].one(cmd="get", quantile="50") > 0
    facts = dict(next(iter(page["redis_instance_info"].samples))[1])
    assert facts["role"] == "master" and facts["run_id"] == info["run_id"]
    assert page["redis_config_client_output_buffer_limit_bytes"].one(
        **{"class": "pubsub", "limit": "hard"}) == 32 << 20
    assert sum(page["banyan_worker_commands_total"].samples.values()) >= 8
    assert {"0", "1"} == {dict(has)["worker"] for _, has in page["banyan_worker_clients"].samples}


def names_of_the_board() -> set[str]:
    board = json.loads(BOARD.read_text())
    asked = [target["expr"] for panel in board["panels"] for target in panel.get("targets", [])]
    asked += [variable["definition"] for variable in board["templating"]["list"]
              if variable["type"] == "query"]
    assert len(asked) > 20
    return set(re.findall(r"\b(?:redis|banyan)_\w+", " ".join(asked)))


def test_every_name_that_the_board_asks_for_is_served(nodes: Nodes):
    primary, port = monitored(nodes, appendonly="yes")
    replica, other = monitored(nodes)
    member, third = monitored(nodes, cluster_enabled="yes")
    replica.follow(primary)
    for node in (primary, member):
        node.error_of("NONSENSE")
    served = set()
    for at in (port, other, third):
        for name, family in metrics(at).items():
            served |= {name + part for part, _ in family.samples}
    missing = names_of_the_board() - served
    assert not missing, missing


def test_a_replica_and_its_primary_tell_of_each_other(nodes: Nodes):
    primary, port = monitored(nodes)
    replica, other = monitored(nodes)
    replica.follow(primary)
    primary.call("SET", "k", "v")
    nodes.wait_in_step(primary, replica)
    place = {"slave_ip": "127.0.0.1", "slave_port": str(replica.port), "slave_state": "online"}
    wait_until(lambda: metrics(port)["banyan_replica_lag_milliseconds"].one(**place) == 0,
               "the replica has acknowledged the write")
    replica.pause()
    primary.call("SET", "k", "w")
    wait_until(lambda: metrics(port)["banyan_replica_lag_milliseconds"].one(**place) > 100,
               "the write grows old")
    replica.resume()
    link = {"master_host": "127.0.0.1", "master_port": str(primary.port)}
    assert metrics(other)["redis_master_link_up"].one(**link) == 1
    assert metrics(other)["redis_slave_info"].one(**link, read_only="1") == 1


def test_a_sentinel_shows_its_groups(nodes: Nodes):
    primary, port = nodes.banyan(), free_port()
    folder = nodes.folder / "sentinel"
    sentinel = Node(server_path(), folder, {"metrics-port": port})
    nodes.nodes.append(sentinel)
    folder.mkdir(exist_ok=True)
    sentinel.config = folder / "sentinel.conf"
    sentinel.config.write_text(f"sentinel monitor mine 127.0.0.1 {primary.port} 2\n")
    sentinel.launch("--sentinel")
    at = {"master_name": "mine", "master_address": primary.address}
    wait_until(lambda: metrics(port)["redis_sentinel_master_status"].one(**at) == 1, "it is up")
    page = metrics(port)
    assert page["redis_sentinel_masters"].one() == 1
    assert page["redis_sentinel_master_sentinels"].one(**at) == 1
    assert page["redis_sentinel_master_ckquorum_status"].one(master_name="mine") == 0
    assert page["redis_sentinel_master_setting_ckquorum"].one(**at) == 2
    assert health(port) == (200, "OK")


def test_health_is_what_clients_would_meet(nodes: Nodes):
    node, port = monitored(nodes, enable_debug_command="yes")
    assert health(port) == (200, "OK")
    node.call("CONFIG", "SET", "min-replicas-to-write", 1)
    assert health(port) == (503, "NOREPLICAS Not enough good replicas to write.")
    node.call("CONFIG", "SET", "min-replicas-to-write", 0)
    node.call("SET", "k", 1)
    node.call("REPLICAOF", "127.0.0.1", free_port())
    assert health(port) == (200, "OK"), "it may serve old data"
    node.call("CONFIG", "SET", "replica-serve-stale-data", "no")
    status, why = health(port)
    assert status == 503 and why.startswith("MASTERDOWN Link with MASTER is down")
    node.call("REPLICAOF", "NO", "ONE")
    node.populate(1000)
    node.call("SAVE")
    node.stop()
    node.launch("--key-load-delay", "1000000")
    wait_until(lambda: health(port)[0] == 503, "it loads")
    assert health(port)[1].startswith("LOADING ")
    assert metrics(port)["redis_loading_dump_file"].one() == 1
    node.call("CONFIG", "SET", "key-load-delay", 0)
    wait_until(lambda: health(port) == (200, "OK"), "it is loaded")


def test_a_full_primary_keeps_its_clients_but_says_that_it_takes_no_writes(nodes: Nodes):
    node, port = monitored(nodes)
    assert health(port, "/health/writes") == (200, "OK")
    node.call("CONFIG", "SET", "maxmemory", 1)
    refusal = node.error_of("SET", "k", 1)
    assert health(port) == health(port, "/health/reads") == (200, "OK")
    assert health(port, "/health/writes") == (503, refusal)
    info = node.info("server")
    assert (info["serves_reads"], info["serves_writes"]) == ("1", "0")
    assert info["writes_refusal"] == refusal
    assert metrics(port)["banyan_serves"].one(requests="writes") == 0
    assert metrics(port)["banyan_refusal_info"].one(requests="writes", err="OOM") == 1


def test_a_replica_is_alive_but_not_ready_until_it_has_had_its_data(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0)
    primary.call("SET", "k", 1)
    link = nodes.cutter(primary)
    link.stall()
    replica, port = monitored(nodes)
    replica.call("REPLICAOF", "127.0.0.1", link.port)
    status, why = health(port)
    assert status == 503 and why.startswith("LOADING This replica has not received"), why
    assert health(port, "/alive") == (200, "OK")
    link.resume()
    wait_until(lambda: health(port) == (200, "OK"), "it has the data")
    assert replica.call("GET", "k") == b"1"
    primary.kill()
    wait_until(lambda: replica.info("replication")["master_link_status"] == "down", "it is alone")
    assert health(port) == (200, "OK"), "it may serve old data"


def test_a_cluster_without_all_slots_is_not_healthy(nodes: Nodes):
    node, port = monitored(nodes, cluster_enabled="yes")
    assert health(port) == (503, "CLUSTERDOWN The cluster is down")
    assert metrics(port)["redis_cluster_state"].one() == 0
    node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
    wait_until(lambda: health(port) == (200, "OK"), "the cluster works")
    page = metrics(port)
    assert page["redis_cluster_slots_assigned"].one() == 16384
    assert page["banyan_cluster_slots_moving"].one(direction="out") == 0


def test_requests_get_what_http_says(nodes: Nodes):
    _, port = monitored(nodes)
    whole, head = fetch(port, "/health"), fetch(port, "/health", "HEAD")
    assert head.status == 200 and head.body == "" and head.headers["content-length"] == "3"
    assert whole.headers["cache-control"] == "no-store"
    assert fetch(port, "/").status == 404
    refused = fetch(port, "/metrics", "POST")
    assert refused.status == 405 and refused.headers["allow"] == "GET, HEAD"
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
    for path in ("/health", "/metrics", "/none", "/health"):  # one connection for all
        connection.request("GET", path)
        kept = connection.sock
        connection.getresponse().read()
        assert kept is not None and connection.sock is kept
    connection.close()
    with socket.create_connection(("127.0.0.1", port), 20) as raw:
        raw.sendall(b"GET /" + b"a" * 10_000)
        assert raw.recv(100).startswith(b"HTTP/1.1 414 URI Too Long\r\n")
    with socket.create_connection(("127.0.0.1", port), 20) as raw:
        raw.sendall(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\nPOST /a HTTP/1.0\r\nContent-Length: "
                    b"100000\r\n\r\n" + b"x" * 100_000)
        answers = b"".join(iter(lambda: raw.recv(4096), b""))
        assert answers.count(b"HTTP/1.1 ") == 2 and b"\r\n\r\nOK\nHTTP/1.1 405 " in answers


def test_many_idle_connections_do_not_keep_monitoring_out(nodes: Nodes):
    node, port = monitored(nodes)
    idle = [socket.create_connection(("127.0.0.1", port)) for _ in range(100)]
    assert health(port) == (200, "OK")
    assert node.call("PING") == "PONG"
    for each in idle:
        each.close()


def test_the_port_can_be_changed_and_closed_while_the_node_runs(nodes: Nodes):
    node, port = monitored(nodes)
    other = free_port()
    node.call("CONFIG", "SET", "metrics-port", other)
    assert health(other) == (200, "OK")
    try:
        health(port)
        raise AssertionError("the old port is open")
    except ConnectionRefusedError:
        pass
    assert "Unable to listen on the metrics port" in node.error_of(
        "CONFIG", "SET", "metrics-port", node.port)
    assert health(other) == (200, "OK"), "a port that cannot be had leaves the old one"
    node.call("CONFIG", "SET", "metrics-port", 0)
    try:
        health(other)
        raise AssertionError("it is open")
    except ConnectionRefusedError:
        pass


def test_metrics_do_not_wait_for_a_password(nodes: Nodes):
    node, port = monitored(nodes, requirepass="secret")
    assert health(port) == (200, "OK")
    try:
        node.call("GET", "k")
        raise AssertionError("no password was asked for")
    except ReplyError:
        assert metrics(port)["redis_errors_total"].one(err="NOAUTH") >= 1
