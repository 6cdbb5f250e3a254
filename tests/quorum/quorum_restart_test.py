"""A voter restarts at a bad moment: nothing that was confirmed is lost."""
import subprocess

from lib.fake import FakePrimary, Talk
from lib.nodes import Node, Nodes, Skip, server_path
from lib.wait import wait_until
from quorum.quorum_test import Group


def test_a_candidate_keeps_its_data_when_the_voter_with_more_restarts_without_any(nodes: Nodes):
    group = Group(nodes, **{"repl-diskless-sync-delay": 0, "repl-backlog-size": 16384})
    leader = group.wait_leader()
    group.wait_complete()
    _, heir, third = group.nodes
    third.kill()
    assert leader.call("SET", "k", "certain") == "OK"
    heir.pause()
    leader.call("CONFIG", "SET", "repl-diskless-sync-delay", 60, "repl-ack-timeout", 100)
    leader.call("CLIENT", "KILL", "TYPE", "replica")
    with leader.client() as client:
        client.pipeline([("MULTI",), *[("SET", "large", "x" * 100_000)] * 20])
        client.send("EXEC")
        wait_until(lambda: int(leader.info("replication")["repl_backlog_first_byte_offset"]) >
                   100_000, "the heir needs a snapshot")
    heir.resume()
    heir.call("REPLICAOF", "NO", "ONE")
    wait_until(lambda: heir.info("replication")["quorum_state"] == "fetching", "it waits for it")
    leader.kill()
    leader.start()
    wait_until(lambda: heir.info("replication")["quorum_state"] == "asking", "it asks again")
    third.start()
    assert group.wait_leader().call("GET", "k") == b"certain"


def test_writes_outlast_a_time_without_quorum_mode_that_the_other_voters_missed(nodes: Nodes):
    group = Group(nodes, appendonly="yes", appendfsync="always", **{"repl-diskless-sync-delay": 0})
    leader, *others = group.nodes
    assert group.wait_leader().call("SET", "before", "certain") == "OK"
    group.wait_complete()
    for node in (*others, leader):
        node.stop()
    leader.start("--repl-ack-mode", "async")
    assert leader.call("SET", "meanwhile", "alone") == "OK"
    leader.restart()
    assert "has run without quorum mode" in leader.log()
    for node in others:
        node.start()
    assert group.wait_leader().call("MGET", "before", "meanwhile") == [b"certain", b"alone"]
    wait_until(lambda: all(node.call("GET", "meanwhile") == b"alone" for node in others),
               "the other voters have the write")


def rank_epoch(node: Node) -> int:
    return node.call("QUORUM", "STATE")[3]


def test_data_belong_to_an_epoch_from_its_marker_on_also_after_a_restart(nodes: Nodes):
    group = Group(nodes, appendonly="yes", appendfsync="always", **{"repl-diskless-sync-delay": 0})
    assert group.wait_leader().call("SET", "k", "old") == "OK"
    group.wait_complete()
    voter = group.nodes[1]
    for node in (group.nodes[0], group.nodes[2]):
        node.kill()
    epoch = rank_epoch(voter)
    later = "e90c0001%012x" % (epoch + 1) + "a" * 20

    def lead(talk: Talk, number: int) -> None:
        """The voter lacks a write of the old epoch. The second link breaks before the marker."""
        talk.until_psync()
        talk.send(f"+CONTINUE {later}\r\n".encode())
        if number == 2:
            talk.send(f"PING epoch:{epoch + 1}\r\n".encode())
        talk.send(f"SET k {number}\r\n".encode())
        if number != 1:
            talk.wait_closed()

    def restart_with(value: bytes, expected: int) -> None:
        voter.call("REPLICAOF", "127.0.0.1", primary.port)
        wait_until(lambda: voter.call("GET", "k") == value, "the write has arrived")
        assert rank_epoch(voter) == expected
        voter.restart()
        assert voter.call("GET", "k") == value
        assert rank_epoch(voter) == expected

    with FakePrimary(lead, tries=3) as primary:
        restart_with(b"0", epoch)
        restart_with(b"2", epoch + 1)
    assert voter.info("replication")["master_replid"] == later


def test_the_model_holds_and_notices_broken_rules(nodes: Nodes):
    """./dev model searches at full size."""
    program = server_path().with_name("banyan-voting-model")
    if not program.exists():
        raise Skip("banyan-voting-model is not built")
    for words in (["--writes", "1", "--crashes", "1"], ["--mutant", "all"]):
        done = subprocess.run([program, *words], capture_output=True, text=True, timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
