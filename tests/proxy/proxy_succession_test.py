"""banyan-proxy: a new process takes the place of one that has clients."""
import os
import re
import select
import shutil
import signal
import subprocess
import threading
import time
from pathlib import Path

from lib.nodes import Nodes
from lib.ports import free_ports
from lib.proxy import Proxy, proxy_path, start_proxy, url_of
from lib.resp import Client, ReplyError
from lib.tls import Certificates
from lib.wait import wait_until
from server.service_test import Supervisor

WAIT_MAX_S = 5  # longer is a hang; a quiet machine needs 0.05


def error_of(client: Client, *words) -> str:
    try:
        return f"no error but {client.call(*words)!r}"
    except ReplyError as error:
        return str(error)


class Load:
    """Clients that each stay with one connection, and never see an error."""

    def __init__(self, proxy: Proxy, count: int):
        self.proxy, self.is_open = proxy, True
        self.rounds, self.longest_s = [0] * count, [0.0] * count
        self.threads = [threading.Thread(target=self.run, args=(i,)) for i in range(count)]
        for thread in self.threads:
            thread.start()

    def run(self, number: int) -> None:
        key = f"n{number}"
        with self.proxy.client() as client:
            while self.is_open:
                begun = time.monotonic()
                if number % 2:
                    assert client.call("INCR", key) == self.rounds[number] + 1
                    self.rounds[number] += 1
                else:
                    first = self.rounds[number] + 1
                    assert client.pipeline([("INCR", key)] * 50) == list(range(first, first + 50))
                    self.rounds[number] += 50
                self.longest_s[number] = max(self.longest_s[number], time.monotonic() - begun)

    def wait(self) -> None:
        goals = [rounds + 100 for rounds in self.rounds]
        wait_until(lambda: all(now >= goal for now, goal in zip(self.rounds, goals)),
                   "all clients go on", 20)

    def stop(self) -> None:
        self.is_open = False
        for thread in self.threads:
            thread.join()


def replace(proxy: Proxy) -> int:
    """Returns the successor's process, which is no child of ours."""
    before = int(proxy.info("server")["process_id"])

    # For a moment both processes accept clients, so a further question could reach the old one.
    def successor() -> int | None:
        if (answering := int(proxy.info("server")["process_id"])) != before:
            return answering
        os.kill(before, signal.SIGUSR1)  # without effect while the last replacement is under way
        return None

    return wait_until(successor, "the successor serves", 30, every_s=0.1)


def test_clients_notice_nothing_of_a_new_process(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--workers", "2")
    last = proxy.pid
    load = Load(proxy, 6)
    subscriber, idle, three = proxy.client(), proxy.client(), proxy.client(protocol=3)
    block, waiting = proxy.client(), proxy.client()
    try:
        subscriber.call("SUBSCRIBE", "news")
        idle.call("SELECT", 3)
        idle.call("CLIENT", "SETNAME", "sleeper")
        three.call("SET", "k", "v")
        half = b"*2\r\n$4\r\nECHO\r\n$5\r\nhe"
        for _ in range(3):
            load.wait()
            block.call("MULTI")
            block.call("SET", "in", "block")
            waiting.send("BLPOP", "queue", 0)
            three.send_raw(half)
            wait_until(lambda: server.info("clients")["blocked_clients"] == "1", "it waits")
            before, last = last, replace(proxy)
            load.wait()
            assert block.call("EXEC") == ["OK"]
            server.call("RPUSH", "queue", "job")
            assert waiting.answer() == [b"queue", b"job"]
            three.send_raw(b"llo\r\n")
            assert three.answer() == b"hello" and three.call("GET", "none") is None
            assert idle.call("CLIENT", "GETNAME") == b"sleeper"
            assert b" db=3 " in idle.call("CLIENT", "LIST")
            wait_until(lambda: not Path(f"/proc/{before}/exe").exists(),
                       "the old process has ended, and its subscription with it", 20)
            wait_until(lambda: proxy.call("PUBLISH", "news", "rain") == 1, "it is subscribed")
            assert subscriber.answer() == [b"message", b"news", b"rain"]
        load.stop()
        assert proxy.process.wait(20) == 0  # the first one
        assert sum(load.rounds) == sum(int(server.call("GET", f"n{i}")) for i in range(6))
        assert max(load.longest_s) < WAIT_MAX_S, load.longest_s
    finally:
        load.stop()
        if last != proxy.pid:
            os.kill(last, signal.SIGKILL)


def test_the_supervisor_knows_the_successor_before_the_old_process_exits(nodes: Nodes):
    server, supervisor = nodes.banyan(), Supervisor(nodes.folder)
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})  # the race needs a shared processor
    last = start_proxy(nodes, url_of(server)).pid
    supervisor.hears(f"MAINPID={last}")
    try:
        for _ in range(30):
            old = os.pidfd_open(last)
            # A signal is ignored while the last replacement is under way.
            ready = wait_until(lambda: os.kill(last, signal.SIGUSR1) or
                               select.select([old, supervisor.socket], [], [], 1)[0],
                               "a successor starts", 30)
            last = int(supervisor.socket.recv(4096).partition(b"MAINPID=")[2])
            assert supervisor.socket in ready, "systemd would have ended the service"
            assert select.select([old], [], [], 20)[0], "the old process stays"
            os.close(old)
    finally:
        os.kill(last, signal.SIGKILL)


def test_users_keep_their_rights_and_places(nodes: Nodes):
    server = nodes.banyan()
    users = nodes.folder / "users.acl"
    users.write_text("user default on nopass +@all ~* &*\n"
                     "user app on >secret +get +ping +acl ~app:*\n")
    proxy = start_proxy(nodes, url_of(server), "--acl-file", str(users), "--max-clients", "3")
    app, other = proxy.client(), proxy.client()
    assert app.call("AUTH", "app", "secret") == "OK"
    other.call("HIMPORT", "PREPARE", "person", "name")
    last = replace(proxy)
    try:
        wait_until(lambda: proxy.process.poll() == 0, "both clients have left the first process")
        assert other.call("HIMPORT", "SET", "ann", "person", "Ann") == "OK"
        assert app.call("ACL", "WHOAMI") == b"app" and app.call("GET", "app:1") is None
        assert error_of(app, "GET", "k").startswith("NOPERM")
        assert other.call("ACL", "WHOAMI") == b"default"
        with proxy.client() as third:
            assert third.call("PING") == "PONG"
            assert proxy.error_of("PING").startswith("ERR max number of clients reached")
    finally:
        os.kill(last, signal.SIGKILL)


def test_a_successor_that_does_not_start_changes_nothing(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server))
    program = nodes.folder / "proxy"
    proxy.stop()
    program.write_bytes(open(proxy.program, "rb").read())
    program.chmod(0o755)
    proxy.program = str(program)
    proxy.start()
    with proxy.client() as client:
        program.unlink()
        os.kill(proxy.pid, signal.SIGUSR1)
        wait_until(lambda: "cannot start a successor" in proxy.log(), "it says so")
        program.write_text("#!/bin/sh\nexit 1\n")
        program.chmod(0o755)
        os.kill(proxy.pid, signal.SIGUSR1)
        wait_until(lambda: "did not start; this process continues" in proxy.log(), "it says so")
        assert client.call("SET", "k", "v") == "OK" and proxy.call("GET", "k") == b"v"


def test_the_socket_file_stays(nodes: Nodes):
    path = nodes.folder / "socket"
    url = url_of(nodes.banyan())
    proxy = start_proxy(nodes, url, "--listen", str(path), url)
    last = replace(proxy)
    try:
        assert proxy.process.wait(20) == 0
        assert path.exists() and proxy.call("SET", "k", "v") == "OK"
    finally:
        os.kill(last, signal.SIGTERM)
    wait_until(lambda: not path.exists(), "the last process removes it")


def test_encrypted_clients_stay_with_their_process(nodes: Nodes):
    certificates = Certificates(nodes.folder / "tls")
    port = free_ports(1)
    files = [word for name, value in certificates.settings().items()
             for word in ("--" + name.replace("_", "-"), value)]
    proxy = start_proxy(nodes, url_of(nodes.banyan()), "--tls-listen", str(port), *files)
    last = proxy.pid
    waiting = proxy.client()
    try:
        with Client(port, tls=certificates.context()) as client:
            waiting.call("MULTI")
            last = replace(proxy)
            wait_until(waiting.is_closed_by_peer, "others may stay for a minute", 90, every_s=1)
            assert client.pipeline([("SET", "k", "v"), ("GET", "k")]) == ["OK", b"v"]
            before, last = last, replace(proxy)
            wait_until(lambda: not Path(f"/proc/{before}").exists(), "the second process ends")
            assert client.call("GET", "k") == b"v" and proxy.process.poll() is None
        assert proxy.process.wait(20) == 0
    finally:
        os.kill(last, signal.SIGKILL)


test_encrypted_clients_stay_with_their_process.limit_s = 150
test_clients_notice_nothing_of_a_new_process.limit_s = 120


def test_the_successor_is_the_program_that_the_path_names_now(nodes: Nodes):
    server, current = nodes.banyan(), nodes.folder / "current"
    releases = [nodes.folder / name for name in ("old", "new")]
    for release in releases:
        release.mkdir()
        for program in ("banyan-proxy", "banyan"):
            shutil.copy(proxy_path().with_name(program), release)
    for command in ("../current/banyan-proxy", "../current/banyan proxy"):
        proxy = Proxy(nodes.folder / f"proxy{len(nodes.nodes)}", [url_of(server)])
        nodes.nodes.append(proxy)
        proxy.program = proxy.folder / "start"
        proxy.program.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        proxy.program.chmod(0o755)
        for number, release in enumerate(releases * 2):
            current.unlink(missing_ok=True)
            current.symlink_to(release)
            process = replace(proxy) if number else proxy.start().pid
            assert Path(f"/proc/{process}/exe").resolve() == release.resolve() / "banyan-proxy"


def test_a_signal_during_a_handover_is_obeyed_afterwards(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    slow = proxy.client()
    slow.call("MULTI")
    second = replace(proxy)
    os.kill(second, signal.SIGUSR1)
    wait_until(lambda: "will be replaced when" in proxy.log(), "the signal is noted")
    slow.call("EXEC")
    wait_until(lambda: int(proxy.info("server")["process_id"]) not in (proxy.pid, second),
               "a third process serves", 30)
    assert slow.call("PING") == "PONG"


def test_idle_clients_are_probed(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()))
    client = proxy.client()
    client.call("PING")
    ports = f"sport = :{proxy.port} and dport = :{client.socket.getsockname()[1]}"
    wait_until(lambda: re.search(r"keepalive,(1min|\d+sec),", subprocess.check_output(
        ["ss", "-Htno", ports], text=True)), "a probe is due within a minute")
