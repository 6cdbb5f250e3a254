"""Our program in the place of /usr/bin/redis-server, with Debian's own redis.conf, systemd unit and
logrotate file."""
import os
import platform
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path

from lib.net import Space, ip
from lib.nodes import Nodes, Skip, server_path
from lib.resp import Client, info
from lib.wait import wait_until

UNIT = Path("/lib/systemd/system/redis-server.service")
ROTATION = Path("/etc/logrotate.d/redis-server")
LAUNCHER = Path(__file__).parents[1] / "lib/unit.py"


class Service:
    """The unit's service, on a machine of its own: there port 6379 is free."""

    def __init__(self, nodes: Nodes):
        self.space, self.heard = Space(), ""
        with self.space.inside():
            ip("link set lo up")
            self.supervisor = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
            self.supervisor.bind("\0notify")
            self.supervisor.settimeout(0.2)
            self.log = nodes.folder / "launcher.log"
            with open(self.log, "wb") as log:
                self.process = subprocess.Popen(
                    [sys.executable, str(LAUNCHER), str(UNIT), str(server_path()),
                     str(nodes.folder)],
                    env=os.environ | {"NOTIFY_SOCKET": "@notify"}, stdout=log, stderr=log)

    def hears(self, state: str) -> None:
        until = time.monotonic() + 20
        while state not in self.heard.splitlines():
            try:
                self.heard += self.supervisor.recv(4096).decode() + "\n"
            except TimeoutError:
                assert self.process.poll() is None and time.monotonic() < until, \
                    f"ended: {self.process.poll()}, said: {self.log.read_text()}"

    def file(self, path: str) -> Path:
        """As the service sees it."""
        return Path(f"/proc/{self.process.pid}/root{path}")

    def client(self) -> Client:
        with self.space.inside():
            return Client(6379, timeout_s=20)


def test_debians_unit_and_configuration_run_our_program(nodes: Nodes):
    if os.getuid() != 0 or not UNIT.exists() or not shutil.which("systemd-analyze"):
        raise Skip("needs root, and Debian's redis-server and systemd")
    if platform.machine() != "x86_64":
        raise Skip("the filter of system calls is for x86_64")
    service = Service(nodes)
    try:
        service.hears("READY=1")
        pid = service.process.pid
        assert service.file("/run/redis/redis-server.pid").read_text() == f"{pid}\n"
        log = service.file("/var/log/redis/redis-server.log")
        assert "Ready to accept connections tcp" in log.read_text()
        client = service.client()
        assert info(client, "server")["process_supervised"] == "systemd"
        assert info(client, "server")["config_file"] == "/etc/redis/redis.conf"
        client.call("SET", "k", "v" * 100_000)
        for settings in (("appendonly", "yes"), ("watchdog-period", 200), ("maxmemory", "1gb"),
                         ("maxclients", 5000)):
            assert client.call("CONFIG", "SET", *settings) == "OK"
        wait_until(lambda: info(client, "persistence")["aof_rewrite_in_progress"] == "0", "a base")
        assert client.call("CONFIG", "REWRITE") == client.call("SAVE") == "OK"
        assert "appendonly yes" in service.file("/etc/redis/redis.conf").read_text()
        client.call("BGSAVE")
        client.call("REPLICAOF", "localhost", 1)  # asks the resolver
        wait_until(lambda: "to the primary localhost:1" in log.read_text(), "it tries")
        client.call("REPLICAOF", "NO", "ONE")
        wait_until(lambda: info(client, "persistence")["rdb_bgsave_in_progress"] == "0", "saved")
        dump = service.file("/var/lib/redis/dump.rdb").stat()
        assert dump.st_mode & 0o777 == 0o640 and dump.st_uid != 0
        service.process.terminate()
        service.hears("STOPPING=1")
        assert service.process.wait(20) == 0
    finally:
        service.process.kill()
        service.process.wait()


def test_the_log_goes_on_in_a_new_file_after_debians_logrotate(nodes: Nodes):
    if os.getuid() != 0 or not ROTATION.exists() or not shutil.which("logrotate"):
        raise Skip("needs root, logrotate, and Debian's redis-server")
    folder = nodes.folder / "log"
    folder.mkdir(mode=0o750)
    log = folder / "redis-server.log"
    node = nodes.banyan(logfile=str(log), enable_debug_command="yes")
    node.call("DEBUG", "LOG", "the first")
    script = (f"mount --bind {folder} /var/log/redis && "
              f"logrotate --force --state {nodes.folder}/state {ROTATION}")
    for times in (1, 2):
        subprocess.run(["unshare", "--mount", "sh", "-c", script], check=True, timeout=30)
        node.call("DEBUG", "LOG", f"after {times}")
        assert log.read_text().count("DEBUG LOG: ") == 1 and f"after {times}" in log.read_text()
    assert "after 1" in (folder / "redis-server.log.1").read_text()
    assert (folder / "redis-server.log.2.gz").exists()


def test_the_watchdog_shows_what_keeps_a_worker_busy(nodes: Nodes):
    node = nodes.banyan(threads=2, enable_debug_command="yes")
    node.call("CONFIG", "SET", "watchdog-period", 1)  # counts as 200
    clients = [node.client() for _ in range(2)]  # one on each worker
    for client in clients:
        assert client.call("BLPOP", "none", 0.5) is None  # no report while workers are idle
    assert "WATCHDOG" not in node.log()
    for number, client in enumerate(clients, 1):
        client.call("CLIENT", "SETNAME", "slow")
        client.call("DEBUG", "SLEEP", 0.6)
        wait_until(lambda: node.log().count("--- WATCHDOG TIMER EXPIRED ---") == number, "told")
        assert f"'debug' of client id={client.call('CLIENT', 'ID')}" in node.log()
    assert "Dispatcher::run(" in node.log()
    node.call("CONFIG", "SET", "watchdog-period", 0)
    node.call("DEBUG", "SLEEP", 0.5)
    assert node.log().count("--- WATCHDOG TIMER EXPIRED ---") == 2
