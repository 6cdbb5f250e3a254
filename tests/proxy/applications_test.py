"""banyan-proxy: unchanged applications behave as the table in docs/proxy/applications.md says."""
import re

from dashboard.sharded_test import SLOTS, slot_map
from lib.applications import CHECKED_JOBS, Application, applications
from lib.cluster import make_cluster
from lib.dashboard import start_dashboard
from lib.nodes import ROOT, Nodes
from lib.proxy import start_proxy, url_of
from lib.switches import start_data, start_sentinel
from lib.wait import wait_until

PAGE = ROOT / "docs/proxy/applications.md"
PIN = ("--pin", "app")
WITHIN_S = 120
ERROR = re.compile(r"CROSSSLOT|\bERR\b|Error|ERROR|CRITICAL|Traceback")


def documented() -> dict[str, dict[str, str]]:
    """The cells of the table of results, by deployment and application."""
    table = re.search(r"^\| Deployment .*\n(\|.*\n)+", PAGE.read_text(), re.MULTILINE)[0]
    head, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")]
                      for line in table.replace("`", "").splitlines())
    return {row[0]: dict(zip(head[1:], row[1:], strict=True)) for row in rows}


class Trial:
    """An application that runs its check, beside its worker if it has one."""

    def __init__(self, application: Application):
        self.application = application
        self.programs = [application.start_script("check")]
        if application.worker:
            self.programs.append(application.start_worker())

    def result(self) -> str | None:
        """What has happened, in the words of the table. None while that is still open."""
        statuses = [program.process.poll() for program in self.programs]
        output = "".join(program.log() for program in self.programs)
        errors = [line for line in output.splitlines() if ERROR.search(line)]
        others = [line for line in errors if "heartbeat: CROSSSLOT" not in line]
        if any("CROSSSLOT" in line for line in others):
            return ("set_many " if "get_many works" in output else "") + "fails with CROSSSLOT"
        if statuses[0] or any(status is not None for status in statuses[1:]):
            return f"exits with {statuses}"
        if self.application.worker and set(self.application.runs()) != CHECKED_JOBS:
            return None
        if errors and not others:
            return "heartbeat fails with CROSSSLOT"
        if statuses[0] is None:
            return None
        return f"logs {others[0]}" if others else "works"

    def finish(self) -> str:
        result = wait_until(self.result, f"{self.application.name} works or fails", WITHIN_S)
        for program in self.programs:
            program.kill()  # a BullMQ worker that gets errors retries without a pause
        return result


def check(nodes: Nodes, deployment: str, *words: str) -> None:
    proxy = start_proxy(nodes, *words)
    wait_until(lambda: proxy.call("MGET", *range(20)), "the proxy reaches the servers", WITHIN_S)
    trials = {each.name: Trial(each) for each in applications(nodes, proxy)}
    results = {name: trial.finish() for name, trial in trials.items()}
    expected = documented()[deployment]
    assert results == expected, f"{deployment}: {results}, but {PAGE.name} says {expected}"


def ring(nodes: Nodes) -> list[str]:
    """With ketama, the ports of the servers would decide which keys are together. The default hash
    would put keys that differ only at the end on the same one of three servers."""
    return [*(url_of(nodes.banyan()) for _ in range(3)), "--ring", "modula:md5"]


def cluster(nodes: Nodes) -> str:
    primaries, _ = make_cluster(nodes, replicas=0, cluster_node_timeout=None)
    return f"redis+cluster://{primaries[0].address}"


def test_the_table_has_only_deployments_that_are_tested(nodes: Nodes):
    assert list(documented()) == ["Sentinel group", "Ring", "Ring with --pin", "Cluster",
                                  "Cluster with --non-atomic", "Cluster with --pin",
                                  "Sharded groups with --pin"]


def test_applications_with_a_sentinel_group(nodes: Nodes):
    sentinel = start_sentinel(nodes, start_data(nodes)[0])
    check(nodes, "Sentinel group", f"redis+sentinel://{sentinel.address}/g")


def test_applications_with_a_ring(nodes: Nodes):
    check(nodes, "Ring", *ring(nodes))


def test_applications_with_a_pinned_ring(nodes: Nodes):
    check(nodes, "Ring with --pin", *ring(nodes), *PIN)


def test_applications_with_a_cluster(nodes: Nodes):
    check(nodes, "Cluster", cluster(nodes))


def test_applications_with_a_non_atomic_cluster(nodes: Nodes):
    check(nodes, "Cluster with --non-atomic", cluster(nodes), "--non-atomic")


def test_applications_with_a_pinned_cluster(nodes: Nodes):
    check(nodes, "Cluster with --pin", cluster(nodes), *PIN)


def test_applications_with_pinned_sharded_groups(nodes: Nodes):
    urls = [url_of(nodes.banyan()) for _ in range(2)]
    dashboard = start_dashboard(nodes, "--slots", str(SLOTS), *urls)
    wait_until(lambda: slot_map(dashboard), "the slots are assigned", WITHIN_S)
    check(nodes, "Sharded groups with --pin", urls[0], "--slots", str(SLOTS), *PIN)


test_applications_with_a_sentinel_group.limit_s = 300
test_applications_with_a_ring.limit_s = 300
test_applications_with_a_pinned_ring.limit_s = 300
test_applications_with_a_cluster.limit_s = 300
test_applications_with_a_non_atomic_cluster.limit_s = 300
test_applications_with_a_pinned_cluster.limit_s = 300
test_applications_with_pinned_sharded_groups.limit_s = 300
