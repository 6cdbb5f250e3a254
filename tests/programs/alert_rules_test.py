"""The Prometheus alert rules in docs/, evaluated by promtool on invented and on real metrics."""
import json
import re
import shutil
import subprocess

from lib.backup import Destination, Recorder
from lib.cluster import make_cluster
from lib.nodes import ROOT, Node, Nodes, Skip
from lib.ports import free_port
from lib.prometheus import fetch, metrics
from lib.proxy import start_proxy, url_of
from lib.relay import Relay
from lib.sites import Sites
from lib.switches import start_sentinel
from lib.tls import Certificates
from lib.wait import wait_until
from quorum.quorum_test import Group

RULES = ROOT / "docs/prometheus-alerts.yml"
PRIMARY = {'redis_instance_info{role="master"}': 1}
NO_EVICTION = {'redis_instance_info{maxmemory_policy="noeviction"}': 1}
REFUSAL = {'banyan_refusal_info{requests="writes",err="OOM"}': 1}
LINK = 'redis_master_link_up{master_host="db1",master_port="6379"}'
LAG = 'banyan_replica_lag_milliseconds{slave_ip="db2",slave_port="6379",slave_state="online"}'
REQUESTS = {'banyan_proxy_server_requests_total{server="s"}': "0+1000x180"}
CERTIFICATE = 'banyan_certificate_expires_in_seconds{certificate="server"}'
GROWING = "0+1x180"

# The values of series in each minute of three hours: a constant, or promtool's notation.
Series = dict[str, float | str]


def voters(count: int, *complete: int) -> Series:
    return {f'banyan_quorum_{name}{{quorum_group="g",voter="{number}"}}': value
            for number, each in enumerate(complete)
            for name, value in (("voters", count), ("complete", each))}


def pair(series: str, bad: float | str, good: float | str, **others: float | str) -> list[Series]:
    return [{series: bad, **others}, {series: good, **others}]


# For each alert, series that make it fire and no other, and then series that raise no alert.
CASES: dict[str, list[Series]] = {
    "TargetDown": [{"up": 0}, {"up": "1x179 0"}, {"up": 1, 'up{job="other"}': 0}],
    "CertificateExpiring": pair(CERTIFICATE, 29 * 86400, 31 * 86400),
    "CertificateExpired": pair(CERTIFICATE, 0, 31 * 86400),
    "PrimaryRefusesWrites": [REFUSAL | PRIMARY, REFUSAL | {'redis_instance_info{role="slave"}': 1}],
    "ServerRefusesReads": pair('banyan_refusal_info{requests="reads",err="LOADING"}', 1,
                               "_x175 1x5"),
    "ReplicaDisconnected": pair(LINK, 0, 1),
    "ReplicaLost": [{LAG: "0x160"} | PRIMARY,
                    {LAG: "0x160", 'redis_instance_info{role="slave"}': 1},
                    {LAG.replace("6379", "0"): "0x160"} | PRIMARY,
                    {LAG: "0x160 stale", LAG.replace("db2", "db3"): "_x163 0x20"} | PRIMARY],
    "ReplicaLagging": pair(LAG, 11000, 1000),
    "MaxLagRefusesWrites": pair("banyan_max_lag_refused_seconds_total", "0+5x180", GROWING),
    "MemoryNearlyFull": [
        {"redis_memory_used_bytes": 95, "redis_memory_max_bytes": 100} | NO_EVICTION,
        {"redis_memory_used_bytes": 85, "redis_memory_max_bytes": 100} | NO_EVICTION,
        {"redis_memory_used_bytes": 95, "redis_memory_max_bytes": 0} | NO_EVICTION,
        {"redis_memory_used_bytes": 95, "redis_memory_max_bytes": 100} | PRIMARY,
        {"redis_memory_used_bytes": 95, "redis_memory_max_bytes": 100, "redis_data_disk_ok": 1}
        | NO_EVICTION],
    "DataDiskNearlyFull": [
        {"redis_data_disk_value_bytes": used, "redis_data_disk_capacity_bytes": room} | policy
        for used, room, policy in ((95, 100, NO_EVICTION), (85, 100, NO_EVICTION),
                                   (95, 0, NO_EVICTION), (95, 100, PRIMARY))],
    "IndexFailed": pair("redis_search_indexes_failed", 1, 0),
    "IndexRejectsKeys": pair("redis_search_errors_indexing_failures", GROWING, 7),
    "PersistenceFailing": pair("redis_aof_last_write_status", 0, 1, redis_rdb_last_bgsave_status=1),
    "ConnectionsRejected": pair("redis_rejected_connections_total", GROWING, 7),
    "WritesDropped": pair("banyan_dropped_writes_files", 1, 0),
    "SentinelPrimaryDown": pair('redis_sentinel_master_status{master_name="g"}', 0, 1),
    "SentinelQuorumUnreachable": pair('redis_sentinel_master_ckquorum_status{master_name="g"}',
                                      0, 1),
    "SentinelNoReplica": pair('redis_sentinel_master_ok_slaves{master_name="g"}', 0, 1),
    "SentinelTilted": pair("redis_sentinel_tilt", 1, 0),
    "ClusterDown": pair("redis_cluster_state", 0, 1),
    "ClusterSlotsUnserved": pair("redis_cluster_slots_ok", 16000, 16384, redis_cluster_state=1),
    "ClusterMoveUnfinished": pair("banyan_cluster_slots_moving", 5, "0x120 5x60"),
    "QuorumNoMajority": [{'banyan_quorum_majority{quorum_group="g"}': 0,
                          'banyan_quorum_majority{quorum_group="h"}': 1},
                         {'banyan_quorum_majority{quorum_group="g"}': 0,
                          'banyan_quorum_majority{quorum_group="g",voter="leader"}': 1}],
    "QuorumNoSpareVoter": [voters(3, 1, 1), voters(3, 1, 1, 1), voters(5, 1, 1, 1, 1),
                           voters(1, 1)],
    "QuorumVoterIncomplete": [voters(5, 1, 1, 1, 1, 0), voters(5, 1, 1, 1, 1, 1)],
    "SiteOffline": pair('banyan_site_online{site="fra"}', 0, 1),
    "SiteLagging": pair('banyan_site_lag_milliseconds{site="fra"}', 61000, 2000),
    "ProxyCannotReachServer": pair('banyan_proxy_server_unsent_total{server="s"}', GROWING, 7),
    "ProxyRequestsTimingOut": pair('banyan_proxy_server_timeouts_total{server="s"}', "0+20x180",
                                   GROWING, **REQUESTS),
    "ProxyServerEjected": pair('banyan_proxy_servers_ejected_total{pool="p"}', "0x177 1x3", 1),
    "ProxyClientsEvicted": pair("banyan_proxy_evicted_clients_total", GROWING, 7),
    "RelayStuck": [{"banyan_relay_stuck": 1, "banyan_relay_healthy": 0}, {"banyan_relay_stuck": 0}],
    "RelayUnhealthy": pair("banyan_relay_healthy", 0, "1x170 0x10", banyan_relay_stuck=0),
    "RelayLagging": pair("banyan_relay_lag_seconds", 61, 1),
    "BackupOverdue": pair("banyan_backup_age_seconds", 101, 99, banyan_backup_age_max_seconds=100),
    "BackupLogBehind": pair("banyan_backup_log_age_seconds", 121, 3),
    "BackupUnhealthy": pair("banyan_backup_healthy", 0, 1),
}


def promtool(*words: object) -> None:
    if not shutil.which("promtool"):
        raise Skip("promtool is not installed: ./dev setup")
    done = subprocess.run(["promtool", *map(str, words)], capture_output=True, text=True,
                          timeout=100)
    assert done.returncode == 0, done.stdout + done.stderr


def rule_texts() -> dict[str, str]:
    """The text of each rule, by the name of its alert without the prefix."""
    return dict(rule.split("\n", 1) for rule in RULES.read_text().split("- alert: Banyan")[1:])


def labelled(series: Series, name: str) -> Series:
    """The same series as those of one target, and of quorum groups that no other case has."""
    result = {}
    for selector, values in series.items():
        metric, _, own = selector.removesuffix("}").partition("{")
        own = own.replace('quorum_group="', f'quorum_group="{name} ')
        result[f'{metric}{{instance="{name}",{own}}}'] = values
    return result


def scenario(name: str, series: Series, *firing: str) -> dict:
    """A test for promtool: after three hours, exactly these alerts fire, each of them once, and
    they have the labels that their summaries use."""
    inputs = [{"series": selector.replace("{", "{" if "job=" in selector else '{job="banyan",', 1),
               "values": values if isinstance(values, str) else f"{values:f}+0x180"}
              for selector, values in series.items()]

    def expect(matchers: str, alerts: tuple[str, ...]) -> dict:
        return {"expr": f'count by (alertname) (ALERTS{{alertstate="firing"{matchers}}})',
                "eval_time": "3h", "exp_samples": [
                    {"labels": f'{{alertname="Banyan{each}"}}', "value": 1} for each in alerts]}
    checks, texts = [expect("", firing)], rule_texts()
    for alert in firing:
        used = re.findall(r"\$labels\.(\w+)", texts[alert])
        checks.append(expect(f',alertname="Banyan{alert}"'
                             + "".join(f',{label}!=""' for label in used), (alert,)))
    return {"name": name, "interval": "1m", "input_series": inputs, "promql_expr_test": checks}


def evaluate(nodes: Nodes, *scenarios: dict) -> None:
    file = nodes.folder / "scenarios.json"
    file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "1m",
                                "tests": scenarios}))
    promtool("test", "rules", file)


def test_each_rule_fires_when_it_should_and_only_then(nodes: Nodes):
    promtool("check", "rules", "--lint-fatal", RULES)
    assert {*CASES, "NothingScraped"} == set(rule_texts())
    assert all("summary:" in text and "severity:" in text for text in rule_texts().values())
    bad: Series = {}
    good: Series = {}
    for alert, (firing, *quiet) in CASES.items():
        bad |= labelled(firing, alert)
        for number, series in enumerate(quiet):
            good |= labelled(series, f"{alert} {number}")
    evaluate(nodes, scenario("bad", bad, *CASES), scenario("good", good),
             scenario("other jobs", {'up{job="other"}': 1}, "NothingScraped"))


def scrape(ports: list[int]) -> Series:
    """The present values of the metrics that the rules use."""
    used = used_metrics()
    found: Series = {"up{}": 1}
    for port in ports:
        for name, family in metrics(port).items():
            for (_, labels), value in family.samples.items() if name in used else ():
                pairs = [f'{label}="{text}"' for label, text in (*labels, ("instance", port))]
                found[f"{name}{{{','.join(pairs)}}}"] = value
    return found


def used_metrics() -> set[str]:
    return set(re.findall(r"\b(?:redis|banyan)_\w+", RULES.read_text()))


def serve_metrics(*servers: Node) -> list[int]:
    ports = [free_port() for _ in servers]
    for server, port in zip(servers, ports):
        server.call("CONFIG", "SET", "metrics-port", port)
    return ports


def is_healthy(port: int) -> bool:
    return fetch(port, "/health").status == 200


def test_the_rules_fit_the_metrics_of_real_programs(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan(data_disk_size="64mb")
    primary.call("FT.CREATE", "books", "SCHEMA", "title", "TEXT")
    replica.follow(primary)
    of_sentinel, of_proxy, of_relay = free_port(), free_port(), free_port()
    sentinel = start_sentinel(nodes, primary, f"metrics-port {of_sentinel}")
    sentinel.call("SENTINEL", "SET", "g", "quorum", 1)
    shards, _ = make_cluster(nodes, 1, 0)
    group, sites = Group(nodes), Sites(nodes)
    authority = Certificates(nodes.folder / "tls").path("authority.crt")
    start_proxy(nodes, url_of(primary), "--metrics", str(of_proxy), "--tls-ca-cert-file", authority)
    recorder = Recorder(Destination(nodes), url_of(primary))
    of_primary, *ports = serve_metrics(primary, replica, *shards, *group.nodes, *sites.nodes)
    ports += [of_primary, of_sentinel, of_proxy, of_relay, recorder.port]
    with Relay(nodes, url_of(primary), str(nodes.folder / "changes"), "--metrics", str(of_relay)):
        leader = group.wait_leader()
        group.wait_complete()
        for port in ports:
            wait_until(lambda: is_healthy(port), f"the program on {port} is healthy", 60)
        wait_until(lambda: metrics(of_sentinel)["redis_sentinel_master_ok_slaves"].one() > 0,
                   "the Sentinel knows the replica", 30)
        healthy = scrape(ports)

        primary.call("CONFIG", "SET", "maxmemory", 1, "maxmemory-policy", "noeviction")
        for voter in group.nodes:
            if voter is not leader:
                ports.remove(int(voter.call("CONFIG", "GET", "metrics-port")[1]))
                voter.kill()
        wait_until(lambda: leader.info("replication").get("quorum_majority") != "1",
                   "the leader has lost its majority", 30)
        broken = scrape(ports)
    assert used_metrics() == {selector.partition("{")[0] for selector in healthy | broken} - {"up"}
    # Whether the leader has stepped down, and so what else it reports, depends on timing.
    broken = {selector: value for selector, value in broken.items()
              if selector.startswith(("up", "banyan_quorum")) or f'"{of_primary}"' in selector}
    evaluate(nodes, scenario("healthy", healthy),
             scenario("broken", broken, "PrimaryRefusesWrites", "MemoryNearlyFull",
                      "QuorumNoMajority", "QuorumNoSpareVoter"))


test_each_rule_fires_when_it_should_and_only_then.limit_s = 120
test_the_rules_fit_the_metrics_of_real_programs.limit_s = 180
test_the_rules_fit_the_metrics_of_real_programs.needs_disk = True
