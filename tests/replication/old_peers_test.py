"""Peers that run a Banyan older than the previous release are refused by name."""
import os
import socket
import subprocess

from lib import cluster
from lib.fake import FakePrimary, Talk, fake_replica
from lib.nodes import Nodes
from lib.ports import free_port
from lib.proxy import proxy_path, url_of
from lib.resp import ReplyError, encode
from lib.wait import wait_until

TOO_OLD = "runs a version of Banyan before 0.5.0, which is too old; upgrade in steps"


def test_an_old_replica_is_refused_even_by_an_empty_primary(nodes: Nodes):
    primary = nodes.banyan()
    announced = ("REPLCONF", "capa", "history", "capa", "filters", "capa", "banyan-json")
    with fake_replica(primary.port, announced) as link:
        line = link.read_line().decode()
    assert line.startswith("-NOMASTERLINK Can't SYNC: the replica 127.0.0.1:") and TOO_OLD in line
    wait_until(lambda: f"is refused: it {TOO_OLD}" in primary.log(), "the log says why")
    assert "refused_replica0" in primary.info("replication")


def test_an_old_voter_is_named_and_not_asked_in_the_short_form(nodes: Nodes):
    def lack_the_subcommand(talk: Talk, _: int) -> None:
        for _ in range(2):
            assert talk.command()[:2] == [b"QUORUM", b"GROUP"]
            talk.send(b"-ERR unknown subcommand 'GROUP'. Try QUORUM HELP.\r\n")

    with FakePrimary(lack_the_subcommand, 1) as old:
        voter = f"127.0.0.1:{old.port}"
        node = nodes.banyan(repl_ack_mode="quorum", repl_voters=voter)
        wait_until(lambda: old.served == 1, "it is asked twice")
        assert f"The link to the voter {voter} fails: it {TOO_OLD}" in node.log()


def test_the_old_source_of_a_slot_migration_is_refused(nodes: Nodes):
    (source, target), _ = cluster.make_cluster(nodes, 2, 0)
    slot = cluster.slot_of("b")
    with target.client() as link:  # The test plays the source.
        link.call("CLUSTER", "SYNCSLOTS", "IMPORT", "0" * 40, cluster.my_id(source), slot, slot)
        try:
            reply = link.call("CLUSTER", "SYNCSLOTS", "DIGEST")
        except ReplyError as error:
            reply = str(error)
    assert f"the source {source.address} {TOO_OLD}" in reply


def test_a_proxy_disconnects_the_clients_of_an_old_predecessor(nodes: Nodes):
    link, its_link = socket.socketpair(type=socket.SOCK_SEQPACKET)  # The test is the predecessor.
    client, its_client = socket.socketpair()
    its_link.setblocking(False)
    log = nodes.folder / "proxy.log"
    with link, its_link, client, log.open("w") as output:
        proxy = subprocess.Popen(
            [proxy_path(), "--listen", str(free_port()), url_of(nodes.banyan())], stderr=output,
            pass_fds=[its_link.fileno()],
            env={**os.environ, "BANYAN_PREDECESSOR": str(its_link.fileno())})
        try:
            link.settimeout(20)
            link.send(b"L1000")
            assert link.recv(16) == b"R", "the successor serves"
            facts = encode("", 1, 0, "", "", "", 2, 0, "", "", "10", "default", "")
            with its_client:
                socket.send_fds(link, [b"C" + facts], [its_client.fileno()])
            client.settimeout(20)
            assert client.recv(1) == b""
            assert f"process {os.getpid()} {TOO_OLD}" in log.read_text()
        finally:
            proxy.kill()
            proxy.wait()
