"""Who is a voter: changes of the list, other groups, backups; and groups that lack a leader."""
import shutil

from lib.aof import wait_rewritten
from lib.nodes import Node, Nodes
from lib.wait import wait_until
from quorum.quorum_test import Group, set_voters

QUICK = {"repl-diskless-sync-delay": 0}
DISKS = {**QUICK, "appendonly": "yes", "appendfsync": "always"}


def field(node: Node, name: str) -> str:
    return node.info("replication").get(f"quorum_{name}", "")


def members(node: Node) -> list[str]:
    return field(node, "members").split()


def bound_group(nodes: Nodes, count: int = 3, **settings) -> Group:
    group = Group(nodes, count, **settings)
    group.wait_leader()
    group.wait_complete()
    wait_until(lambda: all(field(node, "group") for node in group.nodes), "the group has an id")
    return group


def test_a_change_reaches_all_voters_and_outlasts_their_configuration_files(nodes: Nodes):
    group = bound_group(nodes, **DISKS)
    leader, second, removed = group.nodes
    two = [leader.address, second.address]
    assert "hand its role" in leader.error_of("CONFIG", "SET", "repl-voters",
                                              f"{second.address} {removed.address}")
    removed.kill()
    set_voters(two, second)
    wait_until(lambda: leader.call("CONFIG", "GET", "repl-voters")[1].decode().split() == two,
               "the leader has the change")
    wait_until(lambda: "former" in (second.folder / "voter-group.conf").read_text(), "it is stored")
    leader.kill()
    second.restart()
    assert members(second) == two and not field(second, "members_wanted")
    removed.start()
    removed.call("REPLICAOF", "NO", "ONE")
    wait_until(lambda: members(removed) == two, "it learns that it was removed")
    assert field(removed, "self") == "" and field(removed, "state") == "following"


def test_the_remaining_voters_go_on_without_one_that_is_gone_when_all_are_told(nodes: Nodes):
    group = bound_group(nodes, **QUICK)
    first, second, gone = group.nodes
    gone.kill()
    second.kill()
    first.restart()
    second.start()
    set_voters([first.address, second.address], first, second)
    assert members(group.wait_leader()) == [first.address, second.address]


def test_voters_of_two_groups_exchange_no_data(nodes: Nodes):
    ours = bound_group(nodes, 2, **QUICK)
    theirs = bound_group(nodes, 1, name="other", **QUICK).nodes[0]
    leader, voter = ours.nodes
    assert leader.call("SET", "k", "ours") == "OK"
    leader.pause()  # or it would call the voter back
    voter.call("REPLICAOF", theirs.host, theirs.port)
    wait_until(lambda: "before it follows another group" in voter.log(), "it is refused")
    assert voter.call("GET", "k") == b"ours"
    leader.resume()


def test_a_link_to_a_server_that_is_no_voter_is_not_kept(nodes: Nodes):
    """The name of the voter may lead elsewhere by now."""
    stranger = nodes.banyan()
    Group(nodes, 2, also=stranger, **QUICK)

    def links() -> set[str]:
        return {line.split()[0] for line in stranger.call("CLIENT", "LIST").decode().splitlines()
                if "cmd=quorum" in line}
    first = wait_until(links, "the voters ask it")
    wait_until(lambda: (now := links()) and now - first and first - now, "they connect anew")


def test_a_voter_with_older_files_than_it_confirmed_is_not_complete(nodes: Nodes):
    group = bound_group(nodes, **DISKS)
    leader, restored, behind = group.nodes
    files, backup = restored.folder / "appendonlydir", nodes.folder / "backup"
    wait_rewritten(restored)
    shutil.copytree(files, backup)
    behind.kill()
    assert leader.call("SET", "k", "certain") == "OK"
    end = leader.offset()
    wait_until(lambda: int((restored.folder / "voter.mark").read_text().split()[1]) >= end,
               "the mark has moved")
    leader.kill()
    restored.kill()
    shutil.rmtree(files)
    shutil.copytree(backup, files)
    restored.start()
    behind.start()
    assert field(restored, "complete") == "0" and field(behind, "complete") == "1"
    behind.call("REPLICAOF", "NO", "ONE")
    leader.start()
    assert group.wait_leader().call("GET", "k") == b"certain"


def test_a_leader_without_a_majority_steps_down_and_comes_back_with_it(nodes: Nodes):
    group = bound_group(nodes, 2, **QUICK)
    leader, other = group.nodes
    other.pause()
    wait_until(lambda: leader.error_of("PING").startswith("STALE"), "Sentinels see it", 20)
    other.resume()
    assert group.wait_leader() is leader


def test_a_leader_from_which_the_voters_cannot_replicate_is_replaced(nodes: Nodes):
    group = bound_group(nodes, **QUICK, **{"linearizable-reads": "yes", "repl-ack-timeout": 5000})
    leader, *others = group.nodes
    assert leader.call("SET", "k", "kept") == "OK"
    leader.call("ACL", "SETUSER", "default", "-psync", "-sync")
    leader.call("CLIENT", "KILL", "TYPE", "replica")
    seen = wait_until(lambda: (info := leader.info())["serves_reads"] == "0" and info,
                      "it reports that it serves no reads", 30)
    assert seen["quorum_state"] == "leading", "it says so before it steps down"
    successor = wait_until(lambda: next((node for node in others
                                         if field(node, "majority") == "1"), None),
                           "another voter leads", 60)
    assert wait_until(lambda: successor.call("GET", "k"), "it serves") == b"kept"


test_a_leader_from_which_the_voters_cannot_replicate_is_replaced.limit_s = 120


def test_voters_that_follow_each_other_elect_a_leader(nodes: Nodes):
    group = bound_group(nodes, 2, **QUICK)
    leader, other = group.nodes
    leader.call("REPLICAOF", other.host, other.port)
    assert group.wait_leader(30).call("SET", "k", 1) == "OK"
