"""A node as a service of the system: in the background, supervised, short of means, crashed."""
import os
import resource
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from lib.nodes import Node, Nodes, Skip, server_path
from lib.resp import Client, ReplyError
from lib.wait import wait_until

# What Debian's redis.conf says, but for the folders.
DEBIAN = """
bind 127.0.0.1 -::1
protected-mode yes
tcp-backlog 511
daemonize yes
pidfile {folder}/redis-server.pid
loglevel notice
logfile {folder}/redis-server.log
databases 16
always-show-logo no
set-proc-title yes
proc-title-template "{{title}} {{listen-addr}} {{server-mode}}"
dir {folder}
disable-thp yes
appendonly no
jemalloc-bg-thread yes
"""


def made(nodes: Nodes, settings: dict | None = None) -> Node:
    """A node that is not started yet."""
    node = Node(server_path(), nodes.folder / f"node{len(nodes.nodes) + 1}",
                {"save": "", **(settings or {})})
    nodes.nodes.append(node)
    return node


class Supervisor:
    """Listens as systemd does."""

    def __init__(self, folder: Path):
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(str(folder / "notify"))
        self.socket.settimeout(20)
        os.environ["NOTIFY_SOCKET"] = str(folder / "notify")
        self.heard = ""

    def hears(self, state: str) -> None:
        while state not in self.heard.splitlines():
            self.heard += self.socket.recv(4096).decode() + "\n"


def test_a_node_serves_in_the_background_and_its_pid_file_names_it(nodes: Nodes):
    node = made(nodes)
    node.config = node.folder / "redis.conf"
    node.config.write_text(DEBIAN.format(folder=node.folder))
    node.launch()
    assert node.process.wait(20) == 0, "its parent process goes on"
    file = node.folder / "redis-server.pid"
    wait_until(lambda: file.exists() and file.read_text().endswith("\n"), "the pid file")
    pid = int(file.read_text())
    try:
        assert pid != node.pid
        wait_until(lambda: "Ready to accept" in (node.folder / "redis-server.log").read_text(),
                   "it serves")
        assert int(node.info("server")["process_id"]) == pid
        assert os.getsid(pid) == pid, "it has no terminal"
        assert node.log() == "", "nothing is written where it was started"
        second = made(nodes)
        second.settings["pidfile"] = str(file)
        second.port = node.port
        second.start_in_vain()
        assert int(file.read_text()) == pid, "one that cannot serve leaves the file alone"
    finally:
        os.kill(pid, signal.SIGTERM)
    wait_until(lambda: not file.exists(), "the pid file goes with it")


def test_why_a_node_does_not_start_in_the_background_is_in_its_log(nodes: Nodes):
    log = nodes.folder / "its.log"
    node = made(nodes, {"daemonize": "yes", "logfile": str(log), "active-expire-effort": "5"})
    node.launch("--dir", "/none")
    assert node.process.wait(20) == 0
    wait_until(lambda: log.exists() and "Cannot change to the directory '/none'" in log.read_text(),
               "the reason")
    assert "'active-expire-effort 5' has no effect" in log.read_text()


def test_a_supervisor_hears_when_a_node_is_ready_and_when_it_stops(nodes: Nodes):
    supervisor = Supervisor(nodes.folder)
    node = made(nodes, {"daemonize": "yes", "supervised": "systemd"})
    node.launch()
    supervisor.hears("READY=1")
    assert "STATUS=Ready to accept connections" in supervisor.heard
    assert node.is_running(), "what is supervised stays in the foreground"
    assert node.call("PING") == "PONG"
    node.process.terminate()
    supervisor.hears("STOPPING=1")
    assert node.process.wait(20) == 0


def test_a_supervisor_is_asked_for_patience_while_data_are_loaded(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes")
    node.populate(1000)
    node.call("SAVE")
    node.stop()
    supervisor = Supervisor(nodes.folder)
    node.launch("--supervised", "auto", "--key-load-delay", "1000000")
    supervisor.hears("EXTEND_TIMEOUT_USEC=30000000")
    assert "READY=1" not in supervisor.heard
    node.call("CONFIG", "SET", "key-load-delay", 0)
    supervisor.hears("READY=1")


def test_upstart_sees_a_node_stop_when_it_is_ready(nodes: Nodes):
    os.environ["UPSTART_JOB"] = "redis"
    node = made(nodes, {"supervised": "upstart"})
    node.launch()
    state = Path(f"/proc/{node.pid}/stat")
    wait_until(lambda: state.read_text().rsplit(")", 1)[1].split()[0] == "T", "it has stopped")
    node.resume()
    wait_until(lambda: node.call("PING") == "PONG", "it serves")


def socket_of_the_log() -> str:
    """With systemd's files installed, /dev/log is a link to where nothing may be yet."""
    path = Path("/dev/log").resolve()
    path.parent.mkdir(parents=True, exist_ok=True)
    return str(path)


def test_lines_of_the_log_reach_the_systems_log(nodes: Nodes):
    if Path("/dev/log").exists() or os.getuid() != 0:
        raise Skip("/dev/log is in use, or not to be made")
    log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    path = socket_of_the_log()
    log.bind(path)
    log.settimeout(20)
    try:
        made(nodes, {"syslog-enabled": "yes", "syslog-ident": "mine",
                     "syslog-facility": "local3"}).start()
        line = ""
        while "Ready to accept" not in line:
            line = log.recv(4096).decode()
        assert line.startswith(f"<{19 * 8 + 5}>") and " mine[" in line, line
    finally:
        os.unlink(path)


def test_clients_never_take_the_descriptors_that_a_save_needs(nodes: Nodes):
    resource.setrlimit(resource.RLIMIT_NOFILE, (200, 200))
    node = nodes.banyan(threads=1, maxclients=500)
    assert "so maxclients is lowered to 168." in node.log()
    assert node.call("CONFIG", "GET", "maxclients") == [b"maxclients", b"168"]
    assert "try with 168" in node.error_of("CONFIG", "SET", "maxclients", 169)
    client = node.client()
    wait_until(lambda: b"connected_clients:1\r" in client.call("INFO", "clients"), "it is alone")
    crowd = [socket.create_connection(("127.0.0.1", node.port)) for _ in range(175)]
    wait_until(lambda: b"connected_clients:168" in client.call("INFO", "clients"),
               "the node is full")
    assert client.call("BGSAVE") == "Background saving started"
    wait_until(lambda: b"rdb_bgsave_in_progress:0" in client.call("INFO", "persistence"), "it ends")
    assert b"rdb_last_bgsave_status:ok" in client.call("INFO", "persistence")
    assert client.call("SET", "k", "v") == "OK"
    for each in crowd:
        each.close()


def test_a_limit_of_descriptors_is_raised_as_far_as_allowed(nodes: Nodes):
    resource.setrlimit(resource.RLIMIT_NOFILE, (100, 1000))
    node = nodes.banyan(threads=1, maxclients=500)
    assert "Raised the limit on open files to 692 from 100." in node.log()
    node.call("CONFIG", "SET", "maxclients", 600)
    assert resource.prlimit(node.pid, resource.RLIMIT_NOFILE)[0] == 792


def test_files_of_a_save_that_was_killed_go_at_the_next_start(nodes: Nodes):
    slow = {"enable-debug-command": "yes", "rdb-key-save-delay": 1_000_000}
    killed, other = made(nodes, slow).start(), made(nodes, slow)
    other.settings["dir"] = str(killed.folder)
    other.settings["dbfilename"] = "other.rdb"
    other.start()
    for node in (killed, other):
        node.populate(100)
        node.call("BGSAVE")
    killed.kill()
    (killed.folder / "temp-12345.rdb").write_text("a redis-server's")
    assert len(list(killed.folder.glob("temp-*-*.rdb"))) == 2
    killed.start()
    left = [file.name for file in killed.folder.glob("temp-*.rdb")]
    assert sorted(left) == sorted(["temp-12345.rdb", f"temp-{other.pid}-1.rdb"]), left
    other.call("CONFIG", "SET", "rdb-key-save-delay", 0)
    wait_until(lambda: other.info("persistence")["rdb_bgsave_in_progress"] == "0", "it ends")
    assert (killed.folder / "other.rdb").exists(), "the save of the one that lives was not harmed"


def crash_report(node: Node, *command: str) -> str:
    """What the log has when a command has ended the node."""
    client = node.client(timeout_s=20)
    client.call("CLIENT", "SETNAME", "culprit")
    try:
        client.call(*command)
        raise AssertionError("it lives")
    except (ConnectionError, EOFError, OSError):
        pass
    node.process.wait(20)
    return node.log()


def test_a_crash_leaves_a_report_in_the_log(nodes: Nodes):
    for command, sign, ended_by in (("SEGFAULT", "crashed by signal: 11", signal.SIGSEGV),
                                    ("ASSERT", "=== ASSERTION FAILED ===", signal.SIGABRT),
                                    ("PANIC", "crashed by signal: 6", signal.SIGABRT)):
        node = nodes.banyan(enable_debug_command="yes", threads=2)
        report = crash_report(node, "DEBUG", command, "a-secret")
        for part in ("REDIS BUG REPORT START", sign, "------ STACK TRACE ------",
                     "banyan-server +0x", "Dispatcher3run", "------ RUNNING COMMAND ------",
                     "name=culprit", 'argv[0]: "DEBUG"', "argv[2]: (8 bytes)",
                     "------ SERVER INFO ------", "used_memory:",
                     "------ CONNECTED CLIENTS ------", "REDIS BUG REPORT END"):
            assert part in report, f"{command}: no {part}"
        assert "a-secret" not in report
        assert node.process.returncode == -ended_by


def test_a_crash_of_any_thread_by_any_signal_is_reported(nodes: Nodes):
    node = nodes.banyan()
    os.kill(node.pid, signal.SIGABRT)
    assert node.process.wait(20) == -signal.SIGABRT
    assert "crashed by signal: 6" in node.log() and "BUG REPORT END" in node.log()


def test_reports_can_be_switched_off(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes", crash_log_enabled="no")
    assert "BUG REPORT" not in crash_report(node, "DEBUG", "SEGFAULT")
    node.start("--crash-log-enabled", "yes", "--use-exit-on-panic", "yes")
    assert "BUG REPORT END" in crash_report(node, "DEBUG", "PANIC")
    assert node.process.returncode == 1


def test_out_of_memory_says_how_much_was_asked_for_and_is_used(nodes: Nodes):
    resource.setrlimit(resource.RLIMIT_AS, (1 << 30, 1 << 30))
    node = nodes.banyan(threads=1)
    client = node.client(timeout_s=20)
    try:
        for i in range(10):
            client.call("SETRANGE", f"k{i}", 400_000_000, "x")
        raise AssertionError("there was enough memory")
    except (ConnectionError, EOFError, OSError):
        pass
    node.process.wait(20)
    assert "Out of memory: cannot allocate 4" in node.log(), node.log()[-3000:]
    assert "used_memory_dataset:" in node.log()


for crashing in (test_a_crash_leaves_a_report_in_the_log, test_reports_can_be_switched_off,
                 test_a_crash_of_any_thread_by_any_signal_is_reported,
                 test_out_of_memory_says_how_much_was_asked_for_and_is_used):
    crashing.crashes_on_purpose = True


def test_a_replica_that_wants_only_functions_gets_no_keys(nodes: Nodes):
    node = nodes.banyan()
    node.call("SET", "a-key", "a-value")
    with Client(node.port, timeout_s=20) as client:
        for words in (("capa", "eof"), ("rdb-only", "1"), ("rdb-filter-only", "functions")):
            assert client.call("REPLCONF", *words) == "OK"
        client.send("SYNC")
        received = b""
        while received.count(received[received.find(b"$EOF:") + 5:][:40] or b"?") < 2:
            received += client.socket.recv(65536)
    assert b"REDIS00" in received and b"a-key" not in received
    if shutil.which("redis-cli"):
        file = nodes.folder / "functions.rdb"
        subprocess.run(["redis-cli", "-p", str(node.port), "--functions-rdb", str(file)],
                       check=True, capture_output=True, timeout=20)
        assert b"REDIS00" in file.read_bytes() and b"a-key" not in file.read_bytes()


def crc64(data: bytes) -> int:
    """The checksum of DUMP and RDB."""
    crc = 0
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x95AC9329AC4BC9B5 if crc & 1 else 0)
    return crc


def test_a_refused_payload_is_in_the_log(nodes: Nodes):
    node = nodes.banyan()
    node.call("RPUSH", "k", "a", "b")
    payload = bytearray(node.call("DUMP", "k"))
    payload[6] ^= 0x55
    payload[-8:] = crc64(payload[:-8]).to_bytes(8, "little")
    try:
        node.call("RESTORE", "other", 0, bytes(payload))
        raise AssertionError("it was taken")
    except ReplyError as error:
        assert str(error) == "ERR Bad data format"
    assert "integrity check failed" in node.log()
