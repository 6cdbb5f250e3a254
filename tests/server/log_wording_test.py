"""The log contains the phrases that the manual promises to programs that read it."""
import re

from lib.nodes import ROOT, Node, Nodes
from lib.wait import wait_until


def phrases_for(event: str) -> list[str]:
    """The phrases in that row of the table under "Log messages"."""
    page = (ROOT / "docs/reference/differences.md").read_text()
    row = re.search(rf"^\| {re.escape(event)} \|(.*)\|$", page, re.MULTILINE)
    assert row, f"the page has no row '{event}'"
    phrases = re.findall(r"`([^`]+)`", row[1])
    assert phrases, f"the row '{event}' has no phrase"
    return phrases


def check_logged(node: Node, event: str, since: int = 0) -> None:
    for phrase in phrases_for(event):
        wait_until(lambda: phrase in node.log()[since:], f"the log contains '{phrase}'")


def test_a_start_logs_its_phrases(nodes: Nodes):
    node = nodes.banyan()
    check_logged(node, "Start")
    # Redis's test suite recognises a started server by this pattern.
    assert re.search(rf" PID: {node.pid}\b.*Server initialized", node.log(), re.DOTALL), node.log()


def test_synchronisations_log_their_phrases(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    primary.call("SET", "before", 1)
    replica.follow(primary)
    check_logged(replica, "Full synchronisation, on the replica")
    primary.call("SET", "after", 1)
    nodes.wait_in_step(primary, replica)

    since = len(replica.log())
    assert replica.call("CLIENT", "KILL", "TYPE", "master") == 1
    check_logged(replica, "Partial synchronisation, on the replica", since)
    assert primary.info("stats")["sync_full"] == "1"


def test_a_shutdown_logs_its_phrases(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    since = len(primary.log())
    assert primary.stop() == 0
    check_logged(primary, "Shutdown of a primary with replicas", since)
