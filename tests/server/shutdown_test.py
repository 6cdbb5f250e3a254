"""How a node ends: by signals and by SHUTDOWN, what it saves, and which replicas it waits for."""
import os
import resource
import shutil
import signal
from pathlib import Path

from lib.fake import fake_replica
from lib.nodes import Node, Nodes
from lib.resp import Client
from lib.wait import wait_until

SAVES = {"save": "3600 1", "enable_debug_command": "yes"}


def test_signals_save_where_saving_is_on(nodes: Nodes):
    node = nodes.banyan(**SAVES)
    for number, end in enumerate((signal.SIGTERM, signal.SIGINT)):
        node.call("SET", f"k{number}", "v")
        node.process.send_signal(end)
        assert node.process.wait(20) == 0
        node.start()
        assert node.call("DBSIZE") == number + 1
    other = nodes.banyan()
    other.call("SET", "k", "v")
    assert other.stop() == 0
    assert not (other.folder / "dump.rdb").exists()


def test_a_node_with_many_keys_ends_at_once(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes")
    with node.client(timeout_s=60) as client:
        client.call("DEBUG", "POPULATE", "1000000", "key", "200")
        client.call("SAVE")
    node.kill()
    node.start()  # what is loaded lies in memory as it was saved, which is in no order
    ticks = Path(f"/proc/{node.pid}/stat").read_text().rsplit(")")[1].split()[11:13]
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    node.process.terminate()
    assert node.process.wait(20) == 0
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    spent = sum(after[:2]) - sum(before[:2]) - sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
    assert spent < 0.06, f"{spent:.2f} s of work to free a million keys one by one"


def test_a_terminal_that_closes_ends_no_node(nodes: Nodes):
    node = nodes.banyan()
    node.process.send_signal(signal.SIGHUP)
    node.process.send_signal(signal.SIGTERM)
    assert node.process.wait(20) == 0, "SIGTERM did, in good order"


def end_by(node: Node, *words) -> int:
    """SHUTDOWN: the connection closes without a reply."""
    client = node.client()
    client.send("SHUTDOWN", *words)
    assert client.socket.recv(100) == b""
    return node.process.wait(20)


def test_shutdown_saves_as_told(nodes: Nodes):
    node = nodes.banyan(**SAVES)
    node.call("SET", "first", 1)
    assert end_by(node) == 0
    node.start().call("SET", "second", 2)
    assert end_by(node, "NOSAVE") == 0
    assert node.start().call("KEYS", "*") == [b"first"]
    node.call("CONFIG", "SET", "save", "")
    node.call("SET", "third", 3)
    assert end_by(node, "SAVE", "NOW") == 0
    assert node.start().call("DBSIZE") == 2
    for words in (("SAVE", "NOSAVE"), ("SOON",), ("ABORT", "NOW")):
        assert node.error_of("SHUTDOWN", *words) == "ERR syntax error"
    assert node.error_of("SHUTDOWN", "ABORT") == "ERR No shutdown in progress."


def pause_once_counted(replica: Node, primary: Node) -> None:
    """A replica's link is up before its primary has the first acknowledgement."""
    wait_until(lambda: primary.call("WAIT", 1, 100) == 1, "the primary counts its replica")
    replica.pause()


def test_shutdown_waits_for_replicas_and_can_be_aborted(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    pause_once_counted(replica, primary)
    primary.call("SET", "k", "v")
    client = primary.client(timeout_s=20)
    client.send("SHUTDOWN")
    wait_until(lambda: "Delaying the shutdown" in primary.log(), "it waits")
    writer = primary.client(timeout_s=20)
    writer.send("SET", "k", "late")
    assert not writer.has_data(within_s=0.2), "no new writes meanwhile"
    assert primary.call("SHUTDOWN", "ABORT") == "OK"
    assert str(client.read_reply().plain()) == "ERR Errors trying to SHUTDOWN. Check logs."
    assert writer.answer() == "OK"
    client.send("SHUTDOWN")
    wait_until(lambda: primary.log().count("Delaying the shutdown") == 2, "it waits again")
    replica.resume()
    assert primary.process.wait(20) == 0
    assert replica.call("GET", "k") == b"late", "nothing was lost"
    primary.start()
    replica.wait_link_up()
    pause_once_counted(replica, primary)
    primary.call("SET", "k", "lost")
    assert end_by(primary, "NOW") == 0
    assert "At shutdown, 0 of 1 replicas are in sync" in primary.log()


def test_shutdown_waits_for_a_replica_that_has_just_received_its_snapshot(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0, shutdown_timeout=60)
    replica = primary.client()
    replica.call("REPLCONF", "capa", "eof")
    replica.send("PSYNC", "?", -1)
    wait_until(lambda: "has been streamed to replica" in primary.log(), "the snapshot is sent")
    primary.call("SET", "k", "v")
    client = primary.client()
    client.send("SHUTDOWN")
    wait_until(lambda: "Delaying the shutdown" in primary.log(), "it waits")
    assert primary.info("server")["serves_writes"] == "0"
    replica.send("REPLCONF", "ACK", primary.offset())
    assert primary.process.wait(20) == 0


def test_a_node_that_cannot_save_does_not_end_unless_forced(nodes: Nodes):
    data = nodes.folder / "data"
    data.mkdir()
    node = nodes.banyan(dir=str(data), **SAVES)
    node.call("SET", "k", "v")
    shutil.rmtree(data)
    assert node.error_of("SHUTDOWN") == "ERR Errors trying to SHUTDOWN. Check logs."
    node.process.terminate()
    wait_until(lambda: node.log().count("The shutdown is cancelled") == 2,
               "the signal is refused, too")
    assert node.client(timeout_s=20).call("SET", "k", "w") == "OK", "it goes on as before"
    assert end_by(node, "FORCE") == 0


def test_a_full_sync_under_way_does_not_keep_a_node_from_its_end(nodes: Nodes):
    """The replica reads nothing; the data is saved all the same."""
    node = nodes.banyan(repl_diskless_sync_delay=0, shutdown_timeout=1, **SAVES)
    node.populate(200_000)
    stuck = fake_replica(node.port)
    wait_until(lambda: "wait_bgsave" in node.info("replication").get("slave0", ""), "it syncs")
    node.process.terminate()
    assert node.process.wait(20) == 0
    stuck.close()
    assert node.start().call("DBSIZE") == 200_000


def test_a_save_under_way_does_not_keep_a_node_from_its_end(nodes: Nodes):
    node = nodes.banyan(**SAVES)
    node.populate(300_000)
    node.call("BGSAVE")
    node.call("SET", "after", "the cut")
    assert end_by(node) == 0
    assert node.start().call("GET", "after") == b"the cut"
    assert [each.name for each in node.folder.glob("temp*")] == []


def test_a_node_that_ends_while_it_loads_keeps_its_file(nodes: Nodes):
    """It has none of its data yet: saving that would be the end of them."""
    node = nodes.banyan(**SAVES)
    node.populate(1000)
    assert node.stop() == 0
    saved = (node.folder / "dump.rdb").read_bytes()
    for end in (node.stop, lambda: end_by(node), lambda: end_by(node, "SAVE")):
        node.launch("--key-load-delay", "1000000")
        wait_until(lambda: node.info("persistence")["loading"] == "1", "it loads")
        assert end() == 0
        assert (node.folder / "dump.rdb").read_bytes() == saved


def test_a_replica_ends_though_its_append_only_file_is_not_written_yet(nodes: Nodes):
    primary = nodes.banyan(repl_diskless_sync_delay=0)
    primary.call("SET", "k", "v")
    replica = nodes.banyan(appendonly="yes", rdb_key_save_delay=2_000_000)
    replica.follow(primary)
    wait_until(lambda: replica.info("persistence")["aof_rewrite_in_progress"] == "1", "it writes")
    replica.process.terminate()
    assert replica.process.wait(20) == 0


def is_acknowledged(client: Client) -> bool:
    """Whether a write was, by a node that ends."""
    try:
        return client.socket.recv(100) == b"+OK\r\n"
    except ConnectionError:
        return False


def test_what_is_acknowledged_while_a_node_ends_is_saved(nodes: Nodes):
    """Clients of all workers write while the main one saves."""
    node = nodes.banyan(threads=4, **SAVES)
    node.populate(1_000_000)
    clients = [node.client(timeout_s=30) for _ in range(8)]
    node.process.terminate()
    wait_until(lambda: "Saving a last snapshot" in node.log(), "it saves")
    for number, client in enumerate(clients):
        client.send("SET", f"late:{number}", "v")
    acknowledged = [f"late:{number}" for number, client in enumerate(clients)
                    if is_acknowledged(client)]
    assert node.process.wait(30) == 0
    node.start(within_s=60)
    assert node.call("EXISTS", *acknowledged, "key:1") == len(acknowledged) + 1


def test_a_second_signal_ends_the_wait_for_replicas(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0, shutdown_timeout=60), nodes.banyan()
    replica.follow(primary)
    pause_once_counted(replica, primary)
    primary.call("SET", "k", "v")
    primary.process.send_signal(signal.SIGINT)
    wait_until(lambda: "Delaying the shutdown" in primary.log(), "it waits")
    primary.process.send_signal(signal.SIGINT)
    assert primary.process.wait(20) == 1


def test_a_second_interrupt_ends_a_node_that_still_saves(nodes: Nodes):
    node = nodes.banyan(rdb_key_save_delay=1_000_000, **SAVES)
    node.populate(1000)
    node.process.send_signal(signal.SIGINT)
    wait_until(lambda: list(node.folder.glob("temp-*.rdb")), "it saves")
    assert node.call("EXISTS", "key:1") == 1, "reads are answered meanwhile"
    node.process.send_signal(signal.SIGINT)
    assert node.process.wait(20) == 1
    assert not list(node.folder.glob("*.rdb"))


def test_a_signal_waits_for_a_node_with_paused_ticks(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes")
    node.call("DEBUG", "PAUSE-CRON", 1)
    node.process.terminate()
    wait_until(lambda: "Beginning to shut down" in node.log(), "it has heard")
    assert node.call("SHUTDOWN", "ABORT") == "OK"
    assert "SHUTDOWN ABORT has cancelled the shutdown" in node.log()
    node.process.terminate()
    node.client().send("DEBUG", "PAUSE-CRON", 0)  # the node may end before it has replied
    assert node.process.wait(20) == 0


def test_a_signal_waits_for_the_first_append_only_file_but_not_for_ever(nodes: Nodes):
    node = nodes.banyan(rdb_key_save_delay=1_000_000, shutdown_timeout=1)
    node.client().pipeline([("SET", number, number) for number in range(200)])
    node.call("CONFIG", "SET", "appendonly", "yes")
    node.process.terminate()
    wait_until(lambda: "the shutdown is cancelled" in node.log(), "it gives up")
    assert node.call("SET", "later", 1) == "OK"
    node.call("CONFIG", "SET", "shutdown-timeout", 60)
    node.process.terminate()
    wait_until(lambda: node.log().count("Delaying the shutdown") == 2, "it waits again")
    node.client().send("CONFIG", "SET", "rdb-key-save-delay", 0)
    assert node.process.wait(60) == 0
    assert node.start("--appendonly", "yes").call("DBSIZE") == 201
