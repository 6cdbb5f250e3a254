"""Files of a node that others mount, link, protect, rename or limit."""
import os
import signal
import socket
import subprocess
from pathlib import Path

from lib.nodes import Node, Nodes, Skip, server_path
from lib.ports import free_port
from lib.trouble import slow_syncs
from lib.wait import wait_until


def configured(nodes: Nodes, *lines: str, mode: int = 0o600) -> Node:
    """A node that is not started yet, with a configuration file of these lines."""
    node = Node(server_path(), nodes.folder / f"node{len(nodes.nodes) + 1}", {"save": ""})
    nodes.nodes.append(node)
    node.config = node.folder / "redis.conf"
    node.config.write_text("".join(f"{line}\n" for line in lines))
    node.config.chmod(mode)
    return node


def sentinel(nodes: Nodes, folder: Path) -> Node:
    """One that is not started yet, with its file in `folder`."""
    port = free_port()
    node = Node(server_path(), nodes.folder / f"sentinel{port}", {}, port)
    nodes.nodes.append(node)
    folder.mkdir(exist_ok=True)
    node.config = folder / "sentinel.conf"
    node.config.write_text("sentinel monitor g 127.0.0.1 1 1\n")
    node.config.chmod(0o600)
    return node


def mode(path: Path) -> int:
    return path.stat().st_mode & 0o777


def in_place_of_mounts(node: Node, mounts: str) -> None:
    """The node will start in a mount namespace of its own, behind these commands."""
    unshare = ["unshare", "-m"] if os.getuid() == 0 else ["unshare", "-rm"]
    if subprocess.run([*unshare, "sh", "-c", mounts], capture_output=True).returncode != 0:
        raise Skip("mounts need privileges")
    starter = node.folder / "banyan-server"
    starter.write_text(f'#!/bin/sh\nexec {" ".join(unshare)} sh -c \'{mounts} && exec '
                       f'"$0" "$@"\' {server_path()} "$@"\n')
    starter.chmod(0o755)
    node.program = str(starter)


def test_a_file_that_is_a_mount_of_its_own_is_rewritten(nodes: Nodes):
    """As `docker run -v ./sentinel.conf:/etc/sentinel.conf` has it: no rename can replace it."""
    node = sentinel(nodes, nodes.folder / "conf")
    in_place_of_mounts(node, f"mount --bind {node.config} {node.config}")
    node.start("--sentinel")
    assert node.call("SENTINEL", "MYID").decode() in node.config.read_text()
    wait_until(lambda: os.listdir(node.config.parent) == ["sentinel.conf"], "nothing is left over")
    node.call("SENTINEL", "SET", "g", "quorum", 7)
    assert "sentinel monitor g 127.0.0.1 1 7" in node.config.read_text()
    node.stop()
    node.start("--sentinel")
    assert mode(node.config) == 0o600


def test_a_file_in_a_folder_that_is_not_writable_is_rewritten(nodes: Nodes):
    """As `docker run --read-only` with one file that may be written."""
    node = configured(nodes, "timeout 1")
    folder, real = nodes.folder / "conf", nodes.folder / "real.conf"
    folder.mkdir()
    node.config.rename(real)
    node.config = folder / "redis.conf"
    node.config.touch()
    in_place_of_mounts(node, f"mount --bind {folder} {folder} && "
                             f"mount -o remount,bind,ro {folder} && "
                             f"mount --bind {real} {node.config}")
    node.start()
    for seconds in (5, 9000, 6):  # longer than before, and shorter
        node.call("CONFIG", "SET", "timeout", seconds, "masterauth", "x" * seconds)
        assert node.call("CONFIG", "REWRITE") == "OK"
        assert f"timeout {seconds}\n" in real.read_text()
        assert "interrupted" not in real.read_text()


def test_a_cluster_keeps_its_state_in_a_file_that_nothing_can_lie_beside(nodes: Nodes):
    node, other = configured(nodes), configured(nodes)
    folder, real = nodes.folder / "conf", nodes.folder / "real.conf"
    folder.mkdir()
    file = folder / "nodes.conf"
    file.touch()
    real.touch()
    for each in (node, other):
        each.settings |= {"cluster-enabled": "yes", "cluster-config-file": str(file)}
        in_place_of_mounts(each, f"mount --bind {folder} {folder} && "
                                 f"mount -o remount,bind,ro {folder} && mount --bind {real} {file}")
    myself = node.start().call("CLUSTER", "MYID")
    assert node.call("CLUSTER", "ADDSLOTSRANGE", 0, 100) == "OK"
    assert "is used by another node" in other.start_in_vain()[-1]
    assert node.restart().call("CLUSTER", "MYID") == myself
    assert "connected 0-100" in real.read_text()


def test_a_cluster_node_saves_its_last_changes_before_it_ends(nodes: Nodes):
    node = configured(nodes, "cluster-enabled yes")
    node.environment = slow_syncs(nodes.folder, "slow-disk")
    node.start()
    (node.folder / "hung-disk").touch()
    for slot in (0, 1):  # the second change comes while the first is being written
        assert node.call("CLUSTER", "ADDSLOTS", slot) == "OK"
    node.client().send("SHUTDOWN")
    wait_until(lambda: "ready to exit" in node.log(), "the node ends")
    (node.folder / "hung-disk").unlink()
    wait_until(lambda: not node.is_running(), "the process has ended", 30)
    assert "connected 0-1\n" in (node.folder / "nodes.conf").read_text()


def test_a_password_stays_in_a_file_that_only_its_owner_reads(nodes: Nodes):
    node = configured(nodes, "masterauth secret").start()
    node.call("CONFIG", "SET", "timeout", 5)
    assert node.call("CONFIG", "REWRITE") == "OK"
    assert "timeout 5" in node.config.read_text() and mode(node.config) == 0o600
    watcher = sentinel(nodes, nodes.folder / "conf").start("--sentinel")
    assert "myid" in watcher.config.read_text() and mode(watcher.config) == 0o600


def test_a_linked_configuration_stays_linked(nodes: Nodes):
    node = configured(nodes, "timeout 1")
    real = node.config.rename(nodes.folder / "real.conf")
    node.config.symlink_to(real)
    node.start().call("CONFIG", "SET", "timeout", 5)
    assert node.call("CONFIG", "REWRITE") == "OK"
    assert node.config.is_symlink()
    assert "timeout 5" in real.read_text()


def test_a_snapshot_keeps_its_symlink_and_permissions(nodes: Nodes):
    node = configured(nodes)
    real = nodes.folder / "volume/real.rdb"
    real.parent.mkdir()
    (node.folder / "dump.rdb").symlink_to(real)
    node.start_in_vain()  # what cannot be reached is not taken for none
    (node.folder / "dump.rdb").unlink()
    node.start()
    node.call("SAVE")
    assert mode(node.folder / "dump.rdb") & 0o007 == 0, "data are not for everyone"
    (node.folder / "dump.rdb").rename(real)
    real.chmod(0o600)
    (node.folder / "dump.rdb").symlink_to(real)
    node.call("SET", "k", "v")
    node.call("SAVE")
    assert (node.folder / "dump.rdb").is_symlink() and mode(real) == 0o600
    node.restart()
    assert node.call("GET", "k") == b"v"


def test_the_log_goes_on_when_its_file_was_moved_or_removed(nodes: Nodes):
    log = nodes.folder / "its.log"
    node = nodes.banyan(logfile=log)
    log.rename(nodes.folder / "its.log.1")
    node.call("BGSAVE")
    wait_until(lambda: log.exists() and "save has finished" in log.read_text(), "a new file")
    log.unlink()
    os.kill(node.pid, signal.SIGHUP)  # as other programs want it
    node.call("SAVE")
    wait_until(lambda: log.exists() and "Saved the snapshot" in log.read_text(), "one more")


def test_there_are_as_many_workers_as_the_process_may_use_cores(nodes: Nodes):
    if os.cpu_count() < 2:
        raise Skip("one core")
    node = configured(nodes)
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    node.start()
    assert node.info()["workers"] == "1"


def test_a_busy_supervisor_still_hears_that_a_node_is_ready(nodes: Nodes):
    path = str(nodes.folder / "notify")
    supervisor = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    supervisor.bind(path)
    other = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    other.setblocking(False)
    sent = 0
    try:
        while True:
            other.sendto(b"STATUS=another service", path)
            sent += 1
    except BlockingIOError:
        pass
    os.environ["NOTIFY_SOCKET"] = path
    node = nodes.banyan(supervised="systemd")
    assert node.call("PING") == "PONG", "it serves meanwhile"
    supervisor.settimeout(20)
    for _ in range(sent):
        assert supervisor.recv(4096) == b"STATUS=another service"
    heard = ""
    while "READY=1" not in heard:
        heard += supervisor.recv(4096).decode()
    assert heard.startswith("STATUS=Banyan is loading"), "in their order"
