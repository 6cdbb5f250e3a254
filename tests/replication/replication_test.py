"""Our primary with replicas of ours: syncs, cuts, promotions, stuck replicas, lying primaries."""
import time

from lib.digest import first_difference
from lib.fake import fake_replica
from lib.load import Writer, fill
from lib.nodes import Node, Nodes
from lib.resp import ReplyError
from lib.wait import wait_until

SETTINGS = {"repl_diskless_sync_delay": 0, "enable_debug_command": "yes", "threads": 2,
            "repl_ping_replica_period": 3600}


def make(nodes: Nodes, **more) -> Node:
    return nodes.banyan(**{**SETTINGS, **more})


def assert_same(nodes: Nodes, primary: Node, *replicas: Node) -> None:
    nodes.wait_in_step(primary, *replicas)
    for replica in replicas:
        assert replica.call("DEBUG", "DIGEST") == primary.call("DEBUG", "DIGEST"), \
            first_difference(primary.client(), replica.client())


def syncs(primary: Node) -> tuple[int, int]:
    """How many full and partial syncs a primary has given."""
    stats = primary.info("stats")
    return int(stats["sync_full"]), int(stats["sync_partial_ok"])


def test_two_replicas_sync_under_load_and_continue_after_cuts(nodes: Nodes):
    primary = make(nodes, threads=4, repl_backlog_size="50mb")
    replicas = [make(nodes), make(nodes, threads=4)]
    fill(primary)
    with primary.client(timeout_s=30) as client:
        client.pipeline([("SET", f"old{i}", "x" * 200) for i in range(50000)])
    links = [nodes.cutter(primary) for _ in replicas]
    # A pace that cannot write a whole backlog in the second that a link needs to come back.
    with Writer(primary, value_bytes=200, every_s=0.001) as _, \
            Writer(primary, value_bytes=3000, every_s=0.001) as _:
        for link, replica in zip(links, replicas):
            replica.call("REPLICAOF", "127.0.0.1", link.port)
        for replica in replicas:
            replica.wait_link_up()
        full = syncs(primary)[0]
        for turn in range(3):
            partial = syncs(primary)[1]
            for link in links:
                link.cut_after(10000 + turn)
            wait_until(lambda: syncs(primary)[1] >= partial + 2, "both continue", 20)
    assert_same(nodes, primary, *replicas)
    assert syncs(primary)[0] == full == 2
    for replica in replicas:
        # Both writers write the same names: a name holds the value of one of them.
        assert replica.call("DBSIZE") == primary.call("DBSIZE")


def test_a_replica_restarted_from_its_file_continues(nodes: Nodes):
    primary, replica = make(nodes), make(nodes, save="3600 1")
    fill(primary)
    replica.follow(primary)
    nodes.wait_in_step(primary, replica)
    replica.settings["replicaof"] = ["127.0.0.1", str(primary.port)]
    assert replica.stop() == 0
    primary.call("SET", "while", "down")
    replica.start().wait_link_up()
    nodes.wait_in_step(primary, replica)
    assert replica.call("GET", "while") == b"down"
    assert syncs(primary) == (1, 1)
    replica.kill()
    primary.call("SET", "while", "killed")
    replica.start().wait_link_up()
    assert_same(nodes, primary, replica)
    assert syncs(primary)[1] == 2, "an older file of the same history is continued, too"


def test_replicas_continue_with_a_primary_restarted_from_its_file(nodes: Nodes):
    primary, replica = make(nodes, save="3600 1"), make(nodes)
    fill(primary)
    replica.follow(primary)
    nodes.wait_in_step(primary, replica)
    assert primary.stop() == 0
    primary.start()
    primary.call("SET", "after", "restart")
    wait_until(lambda: replica.call("GET", "after") == b"restart", "the replica is back", 20)
    assert_same(nodes, primary, replica)
    assert syncs(primary) == (0, 1)


def test_wait_counts_replicas(nodes: Nodes):
    primary, replicas = make(nodes), [make(nodes), make(nodes)]
    for replica in replicas:
        replica.follow(primary)
    client = primary.client()
    client.call("SET", "k", 1)
    assert client.call("WAIT", 2, 10000) == 2
    assert all(replica.call("GET", "k") == b"1" for replica in replicas)
    replicas[0].pause()
    client.call("SET", "k", 2)
    assert client.call("WAIT", 1, 10000) == 1
    started = time.monotonic()
    assert client.call("WAIT", 2, 300) == 1
    assert 0.29 < time.monotonic() - started < 5
    client.send("WAIT", 2, 0)
    assert not client.has_data(within_s=0.2)
    replicas[0].resume()
    assert client.answer() == 2
    assert "WAIT cannot be used" in replicas[0].error_of("WAIT", 1, 1)


def test_a_replica_takes_no_writes(nodes: Nodes):
    primary, replica = make(nodes), make(nodes)
    replica.follow(primary)
    assert replica.error_of("SET", "k", 1) == \
        "READONLY You can't write against a read only replica."
    assert replica.call("GET", "k") is None
    replica.call("CONFIG", "SET", "replica-read-only", "no")
    assert replica.call("SET", "own", 1) == "OK"
    assert primary.call("GET", "own") is None
    replica.call("CONFIG", "SET", "replica-read-only", "yes")
    assert replica.error_of("DEL", "own").startswith("READONLY")


def test_a_promoted_replica_is_followed_partially(nodes: Nodes):
    first, second, third = make(nodes), make(nodes), make(nodes)
    fill(first)
    second.follow(first)
    third.follow(first)
    with Writer(first) as writer:
        wait_until(lambda: len(writer.acknowledged) > 200, "writes")
    nodes.wait_in_step(first, second, third)
    second.call("REPLICAOF", "NO", "ONE")
    assert second.info("replication")["role"] == "master"
    second.call("SET", "promoted", "yes")
    third.follow(second)
    first.follow(second)
    assert_same(nodes, second, first, third)
    assert syncs(second) == (0, 2) and syncs(first)[0] == 2
    assert first.call("GET", "promoted") == b"yes"
    assert writer.missing(third, writer.acknowledged) == []


def test_a_chain_survives_cuts_and_a_new_history(nodes: Nodes):
    first, middle, last = make(nodes), make(nodes), make(nodes)
    fill(first)
    link = nodes.cutter(first)
    middle.follow(link)
    last.follow(middle)
    with Writer(first) as writer:
        for _ in range(2):
            count = len(writer.acknowledged)
            link.cut()
            wait_until(lambda: len(writer.acknowledged) > count + 100, "writes")
    wait_until(lambda: syncs(first)[1] >= 1, "it continues", 20)
    assert_same(nodes, first, middle, last)
    assert syncs(first)[0] == syncs(middle)[0] == 1
    other = make(nodes)
    other.call("SET", "another", "history")
    middle.follow(other)
    wait_until(lambda: last.call("GET", "another") == b"history", "the end of the chain syncs", 20)
    assert_same(nodes, other, middle, last)


def test_min_replicas_to_write(nodes: Nodes):
    primary, replica = make(nodes, min_replicas_to_write=1, min_replicas_max_lag=2), make(nodes)
    refused = "NOREPLICAS Not enough good replicas to write."
    assert primary.error_of("SET", "k", 1) == refused
    assert primary.call("GET", "k") is None
    replica.follow(primary)
    wait_until(lambda: primary.call("SET", "k", 1) == "OK", "one good replica")
    assert primary.info("replication")["min_slaves_good_slaves"] == "1"
    replica.pause()
    wait_until(lambda: primary.error_of("SET", "k", 2) == refused, "its acks are too old")
    replica.resume()
    wait_until(lambda: primary.call("SET", "k", 3) == "OK", "it is good again")
    replica.kill()
    wait_until(lambda: primary.error_of("SET", "k", 4) == refused, "it is gone")


def test_a_replica_that_came_back_counts_once(nodes: Nodes):
    """Its old link is dead, but the primary does not know it yet."""
    primary, replica = make(nodes, min_replicas_to_write=1), make(nodes)
    link = nodes.cutter(primary)
    replica.follow(link)
    client = primary.client()
    wait_until(lambda: client.call("SET", "k", 1) == "OK", "it is good")
    assert client.call("WAIT", 1, 10000) == 1
    link.stall()
    replica.follow(primary)
    assert client.call("WAIT", 1, 10000) == 1
    assert primary.info("replication")["connected_slaves"] == "2"
    assert client.call("WAIT", 2, 200) == 1
    assert primary.info("replication")["min_slaves_good_slaves"] == "1"
    client.call("CONFIG", "SET", "min-replicas-to-write", 2)
    wait_until(lambda: primary.error_of("SET", "k", 2).startswith("NOREPLICAS"), "one is not two")
    wait_until(lambda: primary.info("replication")["connected_slaves"] == "1", "it is cut off", 20)


def test_replicas_of_one_name_count_each(nodes: Nodes):
    """As behind an address that they share."""
    primary = make(nodes)
    replicas = [make(nodes, replica_announce_port=7000) for _ in range(2)]
    for replica in replicas:
        replica.follow(primary)
    client = primary.client()
    client.call("SET", "k", 1)
    assert client.call("WAIT", 2, 10000) == 2


def test_a_role_that_a_transaction_changes_is_in_the_rewritten_file(nodes: Nodes):
    """What Sentinels send to a node that is to follow another, or to be a primary."""
    primary = make(nodes)
    for threads in (1, 3):
        node = make(nodes, threads=threads)
        node.config = node.folder / "redis.conf"
        node.config.write_text("# a file\n")
        node.restart()
        clients = [node.client() for _ in range(threads)]
        for client in clients:
            for where in (("127.0.0.1", primary.port), ("NO", "ONE")):
                client.call("MULTI")
                client.call("REPLICAOF", *where)
                client.call("CONFIG", "REWRITE")
                assert client.call("EXEC") == ["OK", "OK"]
                said = f"replicaof 127.0.0.1 {primary.port}\n" in node.config.read_text()
                assert said == (where[0] != "NO")


def test_stale_data_is_not_served_where_so_configured(nodes: Nodes):
    primary, replica = make(nodes), make(nodes, replica_serve_stale_data="no")
    primary.call("SET", "k", 1)
    replica.follow(primary)
    nodes.wait_in_step(primary, replica)
    assert replica.call("GET", "k") == b"1"
    primary.kill()
    stale = "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
    wait_until(lambda: replica.error_of("GET", "k") == stale, "the link is down")
    assert replica.info("replication")["master_link_status"] == "down"
    assert replica.error_of("SET", "k", 2).startswith(("MASTERDOWN", "READONLY"))
    replica.call("CONFIG", "SET", "replica-serve-stale-data", "yes")
    assert replica.call("GET", "k") == b"1"
    replica.call("CONFIG", "SET", "replica-serve-stale-data", "no")
    primary.start()
    replica.wait_link_up()
    assert replica.call("GET", "k") is None, "the primary came back without its data"


def test_links_are_listed_and_killed_as_clients(nodes: Nodes):
    primary, replica = make(nodes), make(nodes)
    replica.follow(primary)
    primary.call("SET", "k", 1)
    nodes.wait_in_step(primary, replica)

    def link(node: Node, kind: str) -> dict[str, str]:
        """The only link of this kind, as CLIENT LIST shows it."""
        line, = node.call("CLIENT", "LIST", "TYPE", kind).decode().splitlines()
        assert line.split(" age=")[0] in node.call("CLIENT", "LIST").decode()
        return dict(field.split("=", 1) for field in line.split(" "))

    feed, upstream = link(primary, "replica"), link(replica, "master")
    assert (feed["flags"], upstream["flags"], upstream["cmd"]) == ("S", "M", "set")
    assert (feed["addr"], feed["laddr"]) == (upstream["laddr"], upstream["addr"])
    for node, kind in ((primary, "replica"), (replica, "master")):
        number = link(node, kind)["id"]
        before = syncs(primary)
        assert node.call("CLIENT", "KILL", "ID", number) == 1
        wait_until(lambda: node.call("CLIENT", "LIST", "ID", number) == b"", "it is gone")
        wait_until(lambda: syncs(primary) != before, "the replica asks again")
        wait_until(lambda: replica.info("replication")["master_link_status"] == "up", "it is back")
        nodes.wait_in_step(primary, replica)


def test_a_primary_that_is_not_reached_is_no_client(nodes: Nodes):
    replica = make(nodes)
    replica.call("REPLICAOF", "no.such.host.invalid", 1)
    assert replica.call("CLIENT", "LIST", "TYPE", "master") == b""
    assert replica.call("CLIENT", "KILL", "TYPE", "master") == 0


def test_a_transaction_finds_the_link_gone_that_it_killed(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan(threads=1)
    replica.follow(primary)
    client = replica.client()
    for words in (["MULTI"], ["CLIENT", "KILL", "TYPE", "master"], ["ROLE"]):
        client.call(*words)
    killed, role = client.call("EXEC")
    assert killed == 1 and role[3] != b"connected", role
    replica.wait_link_up()
    nodes.wait_in_step(primary, replica)


def test_a_stuck_replica_is_cut_off(nodes: Nodes):
    """It reads nothing any more: what it has not taken costs memory up to the limit, no more."""
    primary = make(nodes, client_output_buffer_limit=["replica", "8mb", "4mb", "1"])
    replica = make(nodes)
    replica.follow(primary)
    nodes.wait_in_step(primary, replica)
    replica.pause()
    before = int(primary.info("memory")["used_memory"])
    client = primary.client()

    def is_cut_off() -> bool:
        client.pipeline([("SET", "k", "x" * 100_000)] * 10)
        return primary.info("replication")["connected_slaves"] == "0"

    wait_until(is_cut_off, "it is cut off", 20)
    assert "exceed client-output-buffer-limit" in primary.log()
    wait_until(lambda: int(primary.info("memory")["used_memory"]) < before + 12_000_000,
               "what was kept for it is freed")
    replica.resume()
    wait_until(lambda: syncs(primary)[0] == 2, "it asks again", 20)
    replica.wait_link_up()
    assert_same(nodes, primary, replica)


def test_a_replica_stuck_in_its_full_sync_is_cut_off(nodes: Nodes):
    primary = make(nodes, repl_timeout=2)
    with primary.client(timeout_s=30) as client:
        client.pipeline([("SET", f"k{i}", "x" * 10000) for i in range(3000)])
    stuck = fake_replica(primary.port)
    wait_until(lambda: "wait_bgsave" in primary.info("replication")["slave0"], "it syncs")
    wait_until(lambda: primary.info("replication")["connected_slaves"] == "0", "it is cut off", 20)
    stuck.close()
    replica = make(nodes)
    replica.follow(primary)
    assert_same(nodes, primary, replica)


def test_a_stuck_replica_does_not_cost_others_their_full_sync(nodes: Nodes):
    """The others of its snapshot get nothing until it is cut off: that must be in time."""
    primary = make(nodes, repl_timeout=4, repl_diskless_sync_delay=60,
                   repl_diskless_sync_max_replicas=2)
    with primary.client(timeout_s=30) as client:
        client.pipeline([("SET", f"k{i}", "x" * 10000) for i in range(3000)])
    replica, stuck = make(nodes, repl_timeout=4), fake_replica(primary.port)
    replica.follow(primary)
    assert "no part of its snapshot within repl-timeout" not in replica.log()
    assert syncs(primary)[0] == 2
    assert_same(nodes, primary, replica)
    stuck.close()


def test_a_replica_that_has_gone_counts_for_no_write(nodes: Nodes):
    primary, replica = nodes.banyan(min_replicas_to_write=1), nodes.banyan()
    replica.follow(primary)
    wait_until(lambda: primary.error_of("SET", "k", "v") == "no error but 'OK'", "it counts")
    replica.kill()
    with primary.client() as client:
        wait_until(lambda: "connected_slaves:0" in client.call("INFO", "replication").decode(),
                   "its link has ended")
        try:
            client.call("SET", "k", "v")
        except ReplyError as error:
            assert "NOREPLICAS" in str(error)
        else:
            raise AssertionError("a write that no replica can have was taken")


def test_a_replica_names_its_primary_to_clients_that_follow_redirections(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    replica.wait_link_up()
    client = replica.client()
    assert client.pipeline([("READONLY",), ("READWRITE",)]) == ["OK", "OK"]
    client.call("CLIENT", "CAPA", "REDIRECT", "what-comes-later")
    where = f"REDIRECT 127.0.0.1:{primary.port}"
    assert [str(reply) for reply in client.pipeline([("GET", "a"), ("SET", "a", 1)])] == [where] * 2
    client.call("READONLY")
    assert client.call("GET", "a") is None
    assert str(client.pipeline([("SET", "a", 1)])[0]) == where
    primary.client().call("CLIENT", "CAPA", "REDIRECT")
    assert primary.call("SET", "a", 1) == "OK"


def test_a_transaction_that_spans_a_change_of_role_is_redirected(nodes: Nodes):
    node, other = nodes.banyan(), nodes.banyan()
    client = node.client()
    client.pipeline([("CLIENT", "CAPA", "REDIRECT"), ("RESET",), ("MULTI",), ("SET", "a", 1)])
    node.follow(other)
    assert str(client.pipeline([("EXEC",)])[0]) == f"REDIRECT 127.0.0.1:{other.port}"
    assert "without MULTI" in str(client.pipeline([("EXEC",)])[0])


def test_a_replica_reports_its_role_while_it_loads_its_files(nodes: Nodes):
    primary = make(nodes)
    for replica in (make(nodes), nodes.redis(enable_debug_command="yes")):
        replica.populate(1000)
        replica.call("SAVE")
        replica.stop()
        replica.launch("--replicaof", "127.0.0.1", str(primary.port), "--key-load-delay", "20000",
                       "--loading-process-events-interval-bytes", "1024")
        wait_until(lambda node=replica: node.info("persistence")["loading"] == "1", "it loads")
        info = replica.info("replication")
        assert [info[name] for name in ("role", "master_port", "master_link_status")] == \
            ["slave", str(primary.port), "down"]
        assert replica.call("ROLE") == [b"slave", b"127.0.0.1", primary.port, b"connect", -1]
        assert b"replica" in replica.call("HELLO")
        assert replica.info("persistence")["loading"] == "1"
        replica.call("CONFIG", "SET", "key-load-delay", 0)
        replica.wait_link_up()
