"""How a source is recognised, and what happens when it moves, stops or loses its data."""
import ctypes
import itertools
import json
import os
import re
import select
import shutil
import socket
import socketserver
import subprocess
import threading
from contextlib import closing, suppress
from pathlib import Path

from backup.backup_test import new_key
from backup.ledger import url
from backup.log_test import QUICK
from dashboard.sharded_test import NO_DELAY, start_groups
from lib import foreign, peers, prometheus
from lib.backup import Destination, Recorder
from lib.cluster import ClusterClient, make_cluster
from lib.nodes import Node, Nodes, Skip, server_path
from lib.wait import wait_until
from relay.shards_test import PATIENT

# What version 0.2.0 wrote with `banyan backup run`, and the last snapshot of its source.
RELEASED = Path(__file__).with_name("released")


def write_keys(client, count: int) -> None:
    for number in range(count):
        client.call("SET", f"key{number}", number)


def test_other_data_at_the_same_address_are_refused_if_only_the_ids_count(nodes: Nodes):
    destination, source = Destination(nodes), nodes.banyan(save="")
    destination.environment["BANYAN_BACKUP_IDS_ONLY"] = "yes"
    source.call("SET", "precious", 1)
    for _ in range(2):
        destination.succeed("create", url(source))
    source.kill()
    source.start().call("SET", "other", 1)
    assert "--new-source" in destination.fail("create", url(source))
    assert destination.restored().call("KEYS", "*") == [b"precious"]
    destination.succeed("create", url(source), "--new-source")


def go_to_machine(name: str) -> None:
    """The programs that this test starts from now on have that host name."""
    new_names = 0x04000000
    if ctypes.CDLL(None, use_errno=True).unshare(new_names) != 0:
        raise Skip(f"unshare: {os.strerror(ctypes.get_errno())}")
    socket.sethostname(name)


def replace_data(server: Node, key: str) -> None:
    server.kill()
    server.start().call("SET", key, 1)


def test_a_local_address_on_another_machine_is_another_source(nodes: Nodes):
    source = nodes.banyan(save="", repl_diskless_sync_delay=0)
    for number, address in enumerate((url(source), f"redis://localhost:{source.port}")):
        destination = Destination(nodes, nodes.folder / f"backups{number}")
        go_to_machine("orders")
        replace_data(source, "order")
        destination.succeed("create", address)
        go_to_machine("sessions")
        replace_data(source, "session")
        for _ in range(2):
            said = destination.fail("create", address, "--keep", "0s")
            assert "another machine (orders)" in said and "--new-source" in said, said
        assert b"order" in destination.snapshot()
        go_to_machine("orders")
        replace_data(source, "order")
        destination.succeed("create", address)
        go_to_machine("sessions")
        replace_data(source, "session")
        destination.succeed("create", address, "--new-source")
        go_to_machine("orders")
        replace_data(source, "order")
        assert "another machine (sessions)" in destination.fail("create", address)


def test_a_source_keeps_its_destination_when_its_machine_gets_another_name(nodes: Nodes):
    source, destination = nodes.banyan(save="3600 1"), Destination(nodes)
    source.call("SET", "key", 1)
    go_to_machine("first")
    destination.succeed("create", url(source))
    go_to_machine("second")
    destination.succeed("create", url(source.restart()))
    source.kill()
    (source.folder / "dump.rdb").unlink()
    destination.succeed("create", url(source.start()))


def test_the_machine_of_an_earlier_version_is_known_by_its_writer(nodes: Nodes):
    source, destination = nodes.banyan(save=""), Destination(nodes)
    go_to_machine("orders")
    destination.succeed("create", url(source))
    record, = (destination.folder / "writers").iterdir()
    members = json.loads(record.read_text())
    del members["accepted_host"], members["accepted_machine"]
    record.write_text(json.dumps(members))
    replace_data(source, "key")
    go_to_machine("sessions")
    assert "another machine (orders)" in destination.fail("create", url(source))
    go_to_machine("orders")
    destination.succeed("create", url(source))


def test_a_released_destination_is_restored_and_continued_at_another_address(nodes: Nodes):
    shutil.copytree(RELEASED, nodes.folder, dirs_exist_ok=True)
    destination = Destination(nodes)
    destination.succeed("verify", "--replay")
    assert destination.restored().call("LRANGE", "list", 0, -1) == [b"base", b"log"]
    assert "--new-source" in destination.fail("create", url(nodes.banyan()))
    source = Node(server_path(), nodes.folder / "source", {"save": ""})
    nodes.nodes.append(source)
    recorder = Recorder(destination, url(source.start()), *QUICK)
    source.call("RPUSH", "list", "later")
    recorder.wait_stored()
    assert recorder.stop() == 0 and "cannot be continued" not in recorder.log()
    assert destination.restored().call("LRANGE", "list", 0, -1) == [b"base", b"log", b"later"]
    destination.succeed("verify", "--replay")


def test_a_shard_that_returns_empty_is_a_break(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 3, 0, **PATIENT)
    destination = Destination(nodes)
    recorder = Recorder(destination, url(primaries[0]), *QUICK)
    recorder.wait_stored()
    with closing(ClusterClient(*primaries)) as client:
        write_keys(client, 90)
    recorder.wait_stored()
    primaries[1].kill()
    primaries[1].start()
    recorder.wait_stored()
    assert "Break in the history" in destination.succeed("list")
    assert prometheus.metrics(recorder.port)["banyan_backup_source_lost_data"].one() == 1
    destination.succeed("request")
    assert "is kept" in destination.fail("prune", "--keep", "0s")
    until = re.search(r"--until (\S+)", destination.fail("restore", "--into", url(primaries[0])))[1]
    assert destination.restored("--until", "latest").call("DBSIZE") < 90
    destination.succeed("restore", "--into", url(primaries[0]), "--until", until, "--keep-existing")
    recorder.wait_stored()
    assert destination.restored().call("DBSIZE") == 90
    recorder.wait_logged("is stored", 4)
    primaries[0].call("FLUSHALL")
    recorder.wait_stored()
    assert destination.restored().call("DBSIZE") < 90, "the break stays closed"


test_a_shard_that_returns_empty_is_a_break.limit_s = 150


def test_empty_backups_do_not_replace_the_last_full_one(nodes: Nodes):
    source, destination = peers.start(nodes, "banyan"), Destination(nodes)
    write_keys(source, 50)
    for _ in range(3):
        destination.succeed("create", url(source), "--keep", "0s")
        source.kill()
        source.start().call("SET", "prompt", 1)
    assert [backup["keys"] for backup in destination.listing()["backups"]] == [50, 1, 1]
    assert "1 of its 50 keys" in destination.fail("restore", "--dir", nodes.folder / "new")
    destination.succeed("create", url(source), "--keep", "0s", "--new-source")
    assert len(destination.states()) == 1 and b"prompt" in destination.snapshot()


def test_a_break_is_found_with_a_public_key(nodes: Nodes):
    source, public = peers.start(nodes, "banyan"), nodes.folder / "public"
    public.write_bytes(subprocess.check_output(["age-keygen", "-y", new_key(nodes)]))
    destination = Destination(nodes, "", "--key-file", public)
    recorder = Recorder(destination, url(source), *QUICK)
    recorder.wait_stored()
    write_keys(source, 50)
    recorder.wait_stored()
    assert recorder.stop() == 0
    destination.succeed("create", url(source.restart()))
    assert "0 of its 50 keys" in destination.succeed("list")


def test_a_cluster_is_recorded_through_a_load_balancer(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 4, 0, threads=1, **PATIENT)
    turns = itertools.cycle(primaries)

    def forward(near: socket.socket, *_) -> None:
        with suppress(OSError), socket.create_connection(("127.0.0.1", next(turns).port)) as far:
            while data := (ready := select.select([near, far], [], [])[0][0]).recv(1 << 16):
                (far if ready is near else near).sendall(data)
    balancer = socketserver.ThreadingTCPServer(("127.0.0.1", 0), forward)
    balancer.daemon_threads = True
    threading.Thread(target=balancer.serve_forever, daemon=True).start()
    with closing(ClusterClient(*primaries)) as client:
        write_keys(client, 100)
    destination = Destination(nodes)
    destination.succeed("create", url(primaries[0]))
    destination.succeed("create", f"redis://127.0.0.1:{balancer.server_address[1]}")
    assert {base["server"] for base in destination.listing()["backups"][1]["bases"]} == \
        {each.address for each in primaries}
    assert destination.restored().call("DBSIZE") == 100


def test_a_hidden_slot_map_is_not_taken_for_none(nodes: Nodes):
    groups, destination = [nodes.banyan(**NO_DELAY) for _ in range(2)], Destination(nodes)
    groups[0].call("ACL", "SETUSER", "narrow", "on", ">secret", "+@all", "~key*")
    narrow = f"redis://narrow:secret@{groups[0].address}"
    recorder = Recorder(destination, narrow, *QUICK)
    recorder.wait_health()
    start_groups(nodes, *groups)
    recorder.wait_health("several sharded groups")
    assert "several sharded groups" in destination.fail("restore", "--into", narrow)
    other = Destination(nodes, nodes.folder / "other")
    Recorder(other, narrow).wait_health("several sharded groups")
    assert not other.states()


def shut_down_while_recorded(nodes: Nodes, peer: str) -> None:
    source, destination = peers.start(nodes, peer, shutdown_timeout=600), Destination(nodes)
    recorder = Recorder(destination, url(source), *QUICK)
    recorder.wait_stored()
    replica = peers.start(nodes, peer)
    replica.follow(source)
    source.call("SET", "k", "first")
    wait_until(lambda: replica.call("GET", "k"), "the replica is online", 30)
    replica.pause()
    source.call("SET", "k", "second")
    source.process.terminate()
    wait_until(lambda: source.info()["connected_slaves"] == "1", "the program has let go", 30)
    source.call("SHUTDOWN", "ABORT")
    replica.kill()
    recorder.wait_stored()
    wait_until(lambda: "port=0,state=online" in str(source.info()), "the program is back", 30)
    source.call("SET", "k", "the last write")
    assert source.stop() == 0 and recorder.stop() == 0
    assert b"the last write" in destination.snapshot() and "new snapshot" not in recorder.log()


def test_a_shutdown_does_not_wait_for_the_backup_program(nodes: Nodes):
    shut_down_while_recorded(nodes, "banyan")


@peers.with_each()
def check_a_shutdown_does_not_wait_for_the_backup_program(nodes: Nodes, peer: str):
    shut_down_while_recorded(nodes, peer)


@peers.needs("redis")
def test_a_backup_warns_of_what_cannot_be_restored(nodes: Nodes):
    source, destination = peers.start(nodes, "redis", rdbchecksum="no"), Destination(nodes)
    link = nodes.cutter(source)  # which makes a vector set look like a value of an unknown module
    link.swap = {foreign.module_id("vectorset"): foreign.module_id(foreign.NAME), b"VADD": b"LADD"}
    address = f"redis://127.0.0.1:{link.port}"
    source.call("VADD", "set", "VALUES", 1, 1, "x")
    warnings = destination.attempt("create", address).stderr
    assert f"type {foreign.NAME} cannot be restored" in warnings
    recorder = Recorder(destination, address, *QUICK)
    recorder.wait_stored()
    source.call("VADD", "set", "VALUES", 1, 1, "y")
    recorder.wait_logged('"LADD" cannot be restored')
