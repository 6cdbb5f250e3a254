"""`banyan` and `banyan doctor`: what people type first, and when something is wrong."""
import os
import subprocess

from lib.cluster import make_cluster
from lib.nodes import Nodes, server_path
from lib.proxy import start_proxy
from lib.sites import Sites
from lib.switches import start_sentinel
from lib.wait import wait_until
from quorum.quorum_cluster_test import wait_voters
from quorum.quorum_test import Group


def banyan(*words, status: int | None = 0, **more: str) -> str:
    """Runs the command, and returns what it printed."""
    done = subprocess.run([server_path().with_name("banyan"), *map(str, words)], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=50,
                          env=os.environ | more)
    assert status in (None, done.returncode), f"status {done.returncode}: {done.stdout}"
    return done.stdout


def test_the_front_door_finds_the_programs_beside_it(nodes: Nodes):
    said = banyan()
    assert "doctor" in said and "  server " in said and "  check " in said
    assert "v=" in banyan("server", "--version")
    assert "Usage" in banyan("check", status=1)
    assert "there is no command 'serve'" in banyan("serve", status=2)
    assert "no command '../bin/x'" in banyan("../bin/x", status=2)
    joined = nodes.folder / "banyan-later"
    joined.write_text("#!/bin/sh\necho later \"$@\"\n")
    joined.chmod(0o755)
    copy = nodes.folder / "banyan"
    copy.write_bytes(server_path().with_name("banyan").read_bytes())
    copy.chmod(0o755)
    done = subprocess.run([copy, "later", "a b"], capture_output=True, text=True)
    assert done.stdout == "later a b\n"
    done = subprocess.run([copy, "check", "rdb"], capture_output=True, text=True)
    assert done.returncode == 2, done
    assert f"banyan-check is not installed in {copy.parent}\n" in done.stderr, done


def test_doctor_names_what_is_wrong_and_the_line_that_mends_it(nodes: Nodes):
    primary = nodes.banyan(protected_mode="no", bind="*", maxmemory="900gb", appendonly="yes")
    replica = nodes.banyan()
    replica.follow(primary)
    wait_until(lambda: primary.info("replication")["connected_slaves"] == "1", "a replica")
    said = banyan("doctor", primary.port, status=1)
    mend = f"redis-cli -p {primary.port} CONFIG SET"
    assert f"{mend} requirepass ..." in said, said
    assert f"{mend} maxmemory " in said, said
    assert f"If 127.0.0.1 failed, no replica could take over from {primary.address}" in said, said
    primary.call("CONFIG", "SET", "requirepass", "secret", "maxmemory", "1gb")
    assert "REDISCLI_AUTH=..." in banyan("doctor", primary.port, status=1)
    said = banyan("doctor", primary.port, status=1, REDISCLI_AUTH="secret")
    assert "requirepass" not in said and "maxmemory" not in said, said
    primary.stop()
    wait_until(lambda: replica.info("replication")["master_link_status"] == "down", "the link ends")
    said = banyan("doctor", replica.port, primary.address, status=1)
    assert f"{replica.address} is disconnected from its primary" in said, said
    assert f"No answer from {primary.address}" in said, said


def test_doctor_reads_the_file_of_a_server(nodes: Nodes):
    node = nodes.banyan()
    node.stop()
    file = nodes.folder / "banyan.conf"
    file.write_text(f"port {node.port}\nrequirepass 'a b'\ndir {node.folder}\nmaxclients 20\n")
    assert f"banyan server {file}" in banyan("doctor", file, status=1)
    node.config, node.settings = file, {}
    node.start()
    said = banyan("doctor", file, status=None)
    assert "primary with 0 replicas" in said, said
    file.write_text("port many\n")
    said = banyan("doctor", file, node.port, status=2, REDISCLI_AUTH="a b")
    assert "port many" in said and "primary with 0 replicas" in said, said
    assert "is not a valid server" in banyan("doctor", "here", status=2)


def test_doctor_tells_that_a_quorum_cannot_be_reached(nodes: Nodes):
    primary = nodes.banyan()
    sentinel = start_sentinel(nodes, primary)
    said = banyan("doctor", sentinel.port, status=1)
    assert "2 Sentinels must agree before g is replaced, but there are fewer" in said, said
    assert f"sentinel monitor g 127.0.0.1 {primary.port} 2" in said, said
    assert f"{primary.address} has no replica that could take over" in said, said


def test_doctor_names_a_replica_that_a_sentinel_counts_as_down(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    sentinel = start_sentinel(nodes, primary)
    sentinel.call("SENTINEL", "SET", "g", "down-after-milliseconds", 1000)
    wait_until(lambda: sentinel.call("SENTINEL", "REPLICAS", "g"), "it knows the replica", 20)
    replica.kill()
    wait_until(lambda: "s_down" in str(sentinel.call("SENTINEL", "REPLICAS", "g")), "it is down")
    assert f"{replica.address} is down" in banyan("doctor", sentinel.port, status=1)


def test_doctor_tells_that_writes_wait_for_a_replica(nodes: Nodes):
    primary = nodes.banyan(primary_max_lag=600_000, repl_diskless_sync_delay=0)
    wait_until(lambda: primary.info()["primary_max_lag_state"] == "delaying", "it has no replica")
    assert "[writes_delayed]" in banyan("doctor", primary.port, status=1)
    nodes.banyan().follow(primary)
    primary.call("SET", "k", "v")
    assert "[writes_delayed]" not in banyan("doctor", primary.port, status=None)


def test_doctor_compares_the_lag_bound_and_the_roles_of_a_replica(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    for node in (primary, replica):
        node.call("ACL", "SETROLE", "reader", "~*", "+get")
        node.call("ACL", "SETUSER", "app", "on", ">secret", "role=reader")
    for code, change in (("[max_lag_differs]", ("CONFIG", "SET", "primary-max-lag", 600_000)),
                         ("[users_differ]", ("ACL", "SETROLE", "reader", "+mget"))):
        primary.call(*change)
        assert code in banyan("doctor", primary.port, status=1)
        replica.call(*change)
        assert code not in banyan("doctor", primary.port, status=None)


def test_doctor_tells_what_voters_lack(nodes: Nodes):
    group = Group(nodes, appendonly="yes", appendfsync="always")
    leader = group.wait_leader()
    last = group.nodes[2]
    wait_until(lambda: all(node.info("replication")["quorum_complete"] == "1"
                           for node in group.nodes), "all voters are complete", 20)
    said = banyan("doctor", "127.0.0.1", leader.port, status=None)
    assert "[voter" not in said and "[few_voters]" not in said, said
    last.call("CONFIG", "SET", "appendfsync", "everysec")
    said = banyan("doctor", leader.port, status=1)
    assert (f"redis-cli -h 127.0.0.1 -p {last.port} CONFIG SET appendonly yes appendfsync always"
            in said), said
    last.stop()
    last.settings["repl-voters"] = [node.address for node in group.nodes[1:]]
    last.start()
    said = banyan("doctor", leader.port, status=1)
    assert f"The repl-voters of {last.address} differ" in said, said
    last.kill()
    said = banyan("doctor", leader.port, status=1)
    assert "2 of 3 voters answer, and 2 are required" in said, said
    assert f"{last.address} is down" in said, said


def test_doctor_asks_the_voters_that_a_cluster_names(nodes: Nodes):
    (primary,), replicas = make_cluster(nodes, 1, 2, repl_ack_mode="quorum", appendonly="yes",
                                        appendfsync="always", cluster_node_timeout=5000)
    wait_voters([primary, *replicas])
    said = banyan("doctor", "127.0.0.1", primary.port, status=None)
    assert "[voter" not in said and "[few_voters]" not in said, said
    replicas[0].kill()
    said = banyan("doctor", "127.0.0.1", primary.port, status=1)
    assert "2 of 3 voters answer" in said and f"{replicas[0].address} is down" in said, said


def test_the_doctor_reports_a_site_without_a_link(nodes: Nodes):
    sites = Sites(nodes)
    ams, finding = sites.nodes[0], "has no link to the site fra"
    assert finding not in banyan("doctor", ams.address, status=None)
    sites.cut()
    wait_until(lambda: ams.info("active")["active_state"] == "down", "the link is down", 30)
    assert finding in banyan("doctor", ams.address, status=1)


def test_the_doctor_quotes_why_a_replica_cannot_connect(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan(masterauth="wrong")
    primary.call("CONFIG", "SET", "requirepass", "right")
    replica.call("REPLICAOF", "127.0.0.1", primary.port)
    wait_until(lambda: "master_link_error" in replica.info("replication"), "the login fails")
    assert "rejected the login" in banyan("doctor", replica.address, status=1)


def test_the_doctor_finds_the_sentinels_of_a_server_that_it_reaches_by_its_socket(nodes: Nodes):
    socket = nodes.folder / "s.sock"
    primary = nodes.banyan(unixsocket=socket)
    sentinel = start_sentinel(nodes, primary)
    wait_until(lambda: primary.info()["pubsub_channels"] == "1", "the Sentinel has subscribed")
    primary.call("CONFIG", "SET", "requirepass", "secret")  # the Sentinel has none
    said = banyan("doctor", socket, status=1, REDISCLI_AUTH="secret")
    assert f"{sentinel.address} knows 1, including itself. [quorum_too_high]" in said, said


def test_the_doctor_does_not_judge_what_it_cannot_see(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan(replica_announce_ip="127.0.0.2", bind="*")
    replica.follow(primary)
    assert "Unknown" not in banyan("doctor", primary.port, status=None)
    replica.call("CONFIG", "SET", "requirepass", "another")
    said = banyan("doctor", primary.port, status=None)
    assert f"Unknown: 127.0.0.2:{replica.port} refuses the login from here." in said, said
    assert "Nothing is wrong" not in said, said
    assert all(line.lstrip(" -").startswith("Unknown: ") for line in said.splitlines()
               if line.endswith("]"))


def test_the_doctor_takes_all_parts_of_a_url(nodes: Nodes):
    primary = nodes.banyan()
    sentinel = start_sentinel(nodes, primary)
    said = banyan("doctor", f"redis://{primary.address}", status=None)
    assert f"{primary.address}: Banyan" in said, said
    said = banyan("doctor", f"redis+sentinel://127.0.0.1:1,{sentinel.address}/g", status=1)
    assert f"{primary.address} has no replica" in said, said
    for url in (f"redis+sentinel://{sentinel.address}/typo", f"redis+cluster://{primary.address}"):
        assert "[question_refused]" in banyan("doctor", url, status=1), url


def test_the_doctor_examines_what_is_behind_a_proxy(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan(replica_priority=0)
    replica.follow(primary)
    sentinel = start_sentinel(nodes, primary)
    proxy = start_proxy(nodes, f"redis+sentinel://127.0.0.1:1,{sentinel.address}/g", "--timeout",
                        "1000")
    said = banyan("doctor", proxy.address, status=1)
    assert ", proxy\n" in said and f"{replica.address} has replica-priority 0" in said, said
    assert "[proxy_failing]" not in said, said
    primary.kill()
    said = wait_until(lambda: (text := banyan("doctor", proxy.address, status=1)).count(
        f"  {primary.address} is down.") and text, "the Sentinel confirms it", 40)
    assert f"  - Requests through the proxy {proxy.address} fail." in said, said


def test_the_doctor_examines_the_other_services(nodes: Nodes):
    server, file = nodes.banyan(), nodes.folder / "backup@shop.conf"
    text = f"source redis://{server.address}\nto {nodes.folder}/backups\n"
    file.write_text(f"{text}key-file {nodes.folder}/absent\n")
    said = banyan("doctor", file, status=1)
    assert f"banyan-backup@shop does not run, so no backups are taken. Its key-file " \
        f"{nodes.folder}/absent does not exist. [backup_down]" in said, said
    file.write_text(text)
    with subprocess.Popen([server_path().with_name("banyan"), "backup", file],
                          stderr=subprocess.DEVNULL) as program:
        try:
            wait_until(lambda: "backup_age_seconds" in server.info(), "it has reported", 30)
            said = banyan("doctor", file, status=None)
            assert "banyan-backup@shop: running" in said and "[backup" not in said, said
        finally:
            program.kill()


def test_the_error_of_a_full_server_is_an_outage(nodes: Nodes):
    server = nodes.banyan()
    with server.client() as client:
        client.call("CONFIG", "SET", "maxclients", 1)
        said = banyan("doctor", server.port, status=1)
    assert f"{server.address} refuses new connections. It reports: " in said, said
