"""Writes that a majority of voters confirms (repl-ack-mode quorum)."""
import os
import re
import subprocess
import threading
import time
from pathlib import Path

from lib.nodes import ROOT, Node, Nodes, Skip, server_path
from lib.ports import free_port
from lib.resp import ReplyError
from lib.switches import start_sentinel
from lib.trouble import slow_syncs
from lib.wait import wait_until


class Group:
    """Voters on this machine, the first of them configured as primary. `also` is named in
    repl-voters, too."""

    def __init__(self, nodes: Nodes, count: int = 3, also: Node | None = None,
                 name: str = "voter", **settings):
        if not server_path().exists():
            raise Skip(f"{server_path().name} is not built")
        ports = [free_port() for _ in range(count)]
        voters = [f"127.0.0.1:{port}" for port in ports] + ([also.address] if also else [])
        self.nodes = []
        for at, port in enumerate(ports):
            mine = {"save": "", "repl-ack-mode": "quorum", "repl-voters": voters, **settings}
            if at:
                mine["replicaof"] = ["127.0.0.1", str(ports[0])]
            node = Node(server_path(), nodes.folder / f"{name}{at}", mine, port)
            nodes.nodes.append(node)
            self.nodes.append(node)
            node.start()

    def states(self) -> list[str]:
        return [node.info("replication")["quorum_state"] if node.is_running() else "dead"
                for node in self.nodes]

    def wait_leader(self, within_s: float = 20.0) -> Node:
        """The voter that leads and has a majority."""
        found: list[Node] = []

        def leads() -> bool:
            found[:] = [node for node in self.nodes if node.is_running()
                        and node.info("replication").get("quorum_majority") == "1"]
            return len(found) == 1
        wait_until(leads, "a voter leads", within_s)
        return found[0]

    def wait_complete(self) -> None:
        wait_until(lambda: all(node.info("replication")["quorum_complete"] == "1"
                               for node in self.nodes), "all are complete", 20)


def test_a_write_is_answered_when_a_majority_has_it(nodes: Nodes):
    group = Group(nodes)
    leader = group.wait_leader()
    assert leader is group.nodes[0]
    assert leader.call("SET", "greeting", "hello") == "OK"
    assert leader.call("GET", "greeting") == b"hello"
    others = group.nodes[1:]
    assert any(node.call("GET", "greeting") == b"hello" for node in others)


def test_another_voter_has_all_that_was_confirmed(nodes: Nodes):
    group = Group(nodes)
    leader = group.wait_leader()
    for number in range(200):
        assert leader.call("SET", f"key:{number}", number) == "OK"
    group.wait_complete()  # or the election needs all three
    leader.kill()
    heir = group.nodes[1]
    assert heir.call("REPLICAOF", "NO", "ONE") == "OK"
    assert group.wait_leader() is heir
    assert heir.call("DBSIZE") == 200
    assert heir.call("SET", "later", "yes") == "OK"
    # Its configuration still says that it is the primary, but another voter leads.
    leader.restart()
    leader.wait_link_up()
    assert leader.info("replication")["master_port"] == str(heir.port)
    wait_until(lambda: leader.call("GET", "later") == b"yes", "the old leader has the new data")


def test_without_a_majority_no_write_is_confirmed(nodes: Nodes):
    group = Group(nodes)
    leader = group.wait_leader()
    assert leader.call("SET", "x", 1) == "OK"
    for node in group.nodes[1:]:
        node.pause()
    client = leader.client()
    for _ in range(100):
        try:
            assert client.call("SET", "x", 2) != "OK"
        except ReplyError as error:
            assert str(error).startswith(("UNCERTAIN", "NOREPLICAS")), error
            if str(error).startswith("NOREPLICAS"):
                break
            client = leader.client()
    else:
        raise AssertionError("writes are never refused")
    assert leader.call("PING") == "PONG"
    for node in group.nodes[1:]:
        node.resume()
    assert group.wait_leader() is leader
    assert leader.call("SET", "x", 3) == "OK"


def test_a_group_that_lost_power_has_what_was_confirmed(nodes: Nodes):
    group = Group(nodes, appendonly="yes", appendfsync="always")
    leader = group.wait_leader()
    for number in range(50):
        assert leader.call("SET", f"key:{number}", number) == "OK"
    group.wait_complete()
    for node in group.nodes:
        node.kill()
    for node in group.nodes[:2]:  # two are enough: their disks are complete
        node.restart()
    assert group.wait_leader().call("DBSIZE") == 50


def test_an_idle_leader_keeps_its_majority(nodes: Nodes):
    leader = Group(nodes).wait_leader()
    end = time.monotonic() + 4
    while time.monotonic() < end:
        assert leader.info("replication")["quorum_majority"] == "1"
        time.sleep(0.05)
    assert leader.call("SET", "x", 1) == "OK"


def test_idle_voters_rest(nodes: Nodes):
    group = Group(nodes, appendonly="yes", appendfsync="always")
    assert group.wait_leader().call("SET", "x", 1) == "OK"

    def writes(node: Node) -> int:
        """Of any kind, also those that wake a thread."""
        return int(re.search(r"syscw: (\d+)", Path(f"/proc/{node.pid}/io").read_text())[1])

    def rests(node: Node) -> bool:
        before, since = writes(node), time.monotonic()
        time.sleep(1)
        return writes(node) - before < 100 * (time.monotonic() - since)
    wait_until(lambda: all(rests(node) for node in group.nodes), "they sync nothing", 15)


def test_the_role_changes_while_clients_hear_messages(nodes: Nodes):
    group = Group(nodes, **{"linearizable-reads": "yes", "threads": 4,
                            "repl-diskless-sync-delay": 0})
    group.wait_leader()
    is_over = threading.Event()

    def publish(node: Node) -> None:
        while not is_over.is_set():
            try:
                with node.client(timeout_s=2) as hearer, node.client(timeout_s=2) as client:
                    hearer.call("SUBSCRIBE", "news")
                    while not is_over.is_set():
                        client.pipeline([("PUBLISH", "news", "x")])
                        hearer.read()
            except OSError:
                time.sleep(0.01)
    publishers = [threading.Thread(target=publish, args=[node]) for node in group.nodes * 3]
    for publisher in publishers:
        publisher.start()
    try:
        for number in range(30):
            heir = group.nodes[number % 3]
            # An heir that has not yet heard of the last leader asks for the same epoch, and loses.
            wait_until(lambda: heir.call("REPLICAOF", "NO", "ONE") == "OK" and
                       heir.call("SET", "x", number) == "OK", "it leads", 20)
    finally:
        is_over.set()
        for publisher in publishers:
            publisher.join()
    assert "dead" not in group.states()


def test_a_leader_that_was_replaced_confirms_nothing(nodes: Nodes):
    """Its disk is slow, so it hears of its successor before it can answer."""
    os.environ |= slow_syncs(nodes.folder, "slow-disk")  # in the folder of each server
    group = Group(nodes, appendonly="yes", appendfsync="always", threads=4)
    leader = group.wait_leader()
    clients = [leader.client(timeout_s=20) for _ in range(12)]
    for number, client in enumerate(clients):
        assert client.call("SET", f"key:{number}", "kept") == "OK"
    group.wait_complete()
    leader.pause()
    heir = group.nodes[1]
    heir.call("REPLICAOF", "NO", "ONE")
    wait_until(lambda: heir.call("SET", "other", 1) == "OK", "it leads")
    (leader.folder / "slow-disk").touch()
    for number, client in enumerate(clients):
        client.send("SET", f"key:{number}", "lost")
    leader.resume()
    for client in clients:
        try:
            assert client.answer() != "OK"
        except (ReplyError, ConnectionError):
            pass
    assert heir.call("GET", "key:0") == b"kept"


def test_a_replaced_leader_that_cannot_store_its_promise_answers_reads(nodes: Nodes):
    group = Group(nodes, appendonly="yes", appendfsync="always")
    leader, heir = group.wait_leader(), group.nodes[1]
    group.wait_complete()
    file = leader.folder / "voter.conf"
    file.unlink()
    file.mkdir()
    leader.call("CONFIG", "SET", "appendfsync", "everysec")  # which the file must say
    wait_until(lambda: "Cannot persist the vote" in leader.log(), "it cannot be written")
    heir.call("REPLICAOF", "NO", "ONE")
    wait_until(lambda: heir.call("SET", "x", 1) == "OK", "it leads")
    leader.call("REPLICAOF", "127.0.0.1", heir.port)
    wait_until(lambda: leader.call("GET", "x") == b"1", "it has the new data")


def set_voters(voters: list[str], *nodes: Node) -> None:
    """As soon as the last change has reached a majority."""
    for node in nodes:
        wait_until(lambda: "OK" in node.error_of("CONFIG", "SET", "repl-voters", " ".join(voters)),
                   f"{node.address} takes the new list")


def wait_members(voters: list[str], *nodes: Node) -> None:
    wait_until(lambda: all(set(node.info("replication")["quorum_members"].split()) == set(voters)
                           for node in nodes), "the new list is in force")


def test_voters_are_removed_one_by_one(nodes: Nodes):
    group = Group(nodes, 5)
    leader, first, second, third, fourth = group.nodes
    names = [f"127.0.0.1:{node.port}" for node in group.nodes]
    group.wait_leader()
    group.wait_complete()
    assert "one voter at a time" in leader.error_of("CONFIG", "SET", "repl-voters",
                                                    " ".join(names[:3]))
    set_voters(names[:4], leader)
    set_voters(names[:4], first, second, third)
    set_voters(names[:3], leader, first, second)
    wait_members(names[:3], leader, first, second)
    third.kill()
    fourth.kill()
    assert leader.call("SET", "x", 1) == "OK", "all of the three are left"
    leader.kill()
    assert first.call("REPLICAOF", "NO", "ONE") == "OK"
    assert group.wait_leader() is first, "two of three"
    assert first.call("GET", "x") == b"1"


def test_a_group_grows_from_one_voter(nodes: Nodes):
    group = Group(nodes, 1)
    leader = group.wait_leader()
    assert leader.call("SET", "first", "1") == "OK"
    port = free_port()
    both = [f"127.0.0.1:{leader.port}", f"127.0.0.1:{port}"]
    second = Node(server_path(), nodes.folder / "second",
                  {"save": "", "repl-ack-mode": "quorum", "repl-voters": both,
                   "replicaof": ["127.0.0.1", str(leader.port)]}, port)
    nodes.nodes.append(second)
    second.start()
    set_voters(both, leader)
    wait_members(both, leader)
    wait_until(lambda: second.info("replication")["quorum_complete"] == "1", "it has all")
    group.wait_leader()
    assert leader.call("SET", "later", "1") == "OK"
    assert second.call("MGET", "first", "later") == [b"1", b"1"]
    second.pause()
    assert leader.error_of("SET", "alone", "1").startswith("UNCERTAIN")
    second.resume()


def test_failover_hands_the_role_to_a_voter_only(nodes: Nodes):
    group = Group(nodes, **{"repl-diskless-sync-delay": 0})
    leader, heir = group.wait_leader(), group.nodes[1]
    outsider = nodes.banyan()
    outsider.follow(leader)
    group.wait_complete()
    assert leader.call("SET", "x", "kept") == "OK"
    assert "not a voter" in leader.error_of("FAILOVER", "TO", "127.0.0.1", outsider.port)
    wait_until(lambda: leader.call("FAILOVER", "TO", "127.0.0.1", heir.port), "it is online")
    wait_until(lambda: heir.call("SET", "later", 1) == "OK", "it leads", 20)
    assert heir.call("GET", "x") == b"kept"
    wait_until(lambda: leader.call("GET", "later") == b"1", "the old leader follows", 20)


def test_an_election_ends_a_handover_whose_target_does_not_answer(nodes: Nodes):
    group = Group(nodes, **{"repl-diskless-sync-delay": 0})
    leader, (target, third) = group.wait_leader(), group.nodes[1:]
    group.wait_complete()
    wait_until(lambda: str(leader.info("replication")).count("state=online") == 2, "both follow")
    target.pause()
    leader.call("SET", "x", "kept")
    leader.call("FAILOVER", "TO", "127.0.0.1", target.port)
    third.call("REPLICAOF", "NO", "ONE")
    wait_until(lambda: third.call("SET", "later", 1) == "OK", "the third voter leads", 30)
    assert leader.info("replication")["master_failover_state"] == "no-failover"
    wait_until(lambda: leader.call("MGET", "x", "later") == [b"kept", b"1"], "it follows", 20)


def test_sentinel_promotes_a_voter_only(nodes: Nodes):
    group = Group(nodes, **{"repl-diskless-sync-delay": 0})
    leader = group.wait_leader()
    nodes.banyan(replica_priority=1).follow(leader)
    group.wait_complete()
    sentinel = start_sentinel(nodes, leader)
    wait_until(lambda: sum(b"ok" in replica for replica in sentinel.call(
        "SENTINEL", "REPLICAS", "g")) == 3, "it knows that all replicas are linked", 30)
    wait_until(lambda: sentinel.call("SENTINEL", "FAILOVER", "g"), "it takes the order")

    def named() -> int:
        return int(sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "g")[1])
    wait_until(lambda: named() != leader.port, "another node is the primary", 20)
    assert named() in [node.port for node in group.nodes]


def test_a_redis_among_the_voters_follows_and_does_not_count(nodes: Nodes):
    redis = nodes.redis()
    group = Group(nodes, 2, also=redis, **{"repl-diskless-sync-delay": 0})
    leader = group.wait_leader()
    assert f"{redis.address} is in repl-voters, but does not vote" in leader.log()
    redis.follow(leader)
    assert leader.call("SET", "x", 1) == "OK"
    wait_until(lambda: redis.call("GET", "x") == b"1", "it follows")
    group.nodes[1].kill()
    assert leader.call("CONFIG", "SET", "repl-ack-timeout", 1500) == "OK"  # Redis confirms in 1 s
    assert leader.error_of("SET", "x", 2).startswith(("UNCERTAIN", "NOREPLICAS"))


def test_replicas_that_have_gone_still_count_for_client_durability(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0)
    early = primary.client()
    early.call("CLIENT", "DURABILITY", "QUORUM")
    replicas = [nodes.banyan() for _ in range(3)]
    for replica in replicas:
        replica.follow(primary)
    with primary.client() as client:
        client.call("CLIENT", "DURABILITY", "QUORUM", "NODES", 6)  # which needs all three
        wait_until(lambda: client.call("SET", "x", 1) == "OK", "all replicas confirm")
    for replica in replicas[1:]:
        replica.kill()
    wait_until(lambda: primary.info("replication")["connected_slaves"] == "1", "two have gone")
    late = primary.client()
    late.call("CLIENT", "DURABILITY", "QUORUM")
    for client in early, late:
        try:
            raise AssertionError(f"{client.call('SET', 'x', 2)} with two nodes of four")
        except ReplyError as error:
            assert str(error).startswith(("NOREPLICAS", "UNCERTAIN")), error
    late.call("CLIENT", "DURABILITY", "QUORUM", "NODES", 2)
    wait_until(lambda: late.call("SET", "x", 3) == "OK", "the client knows the group better")


def test_the_demo_of_a_split_loses_nothing(nodes: Nodes):
    if not server_path().exists():
        raise Skip(f"{server_path().name} is not built")
    done = subprocess.run([ROOT / "dev", "demo", "split", "--quorum", "--server", server_path()],
                          env=os.environ | {"BANYAN_VAR": str(nodes.folder)}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0 and "; 0 writes were lost" in done.stdout, done.stdout


test_the_demo_of_a_split_loses_nothing.limit_s = 120


def test_a_linearizable_read_needs_a_majority_though_all_writes_are_certain(nodes: Nodes):
    group = Group(nodes, **{"linearizable-reads": "yes", "repl-ping-replica-period": 3600,
                            "repl-diskless-sync-delay": 0})
    leader = group.wait_leader()
    group.wait_complete()
    with leader.client() as client:
        assert client.call("SET", "k", "v") == "OK"
        for node in group.nodes[1:]:
            node.pause()
        try:
            answer = client.call("GET", "k")
        except (ReplyError, OSError):
            return
    raise AssertionError(f"it answers {answer!r}, though another voter may lead")
