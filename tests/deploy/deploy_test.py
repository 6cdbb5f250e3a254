"""banyan deploy with real programs. The machines are loopback addresses, as in ./dev up --file."""
import contextlib
import json
import signal
import subprocess
import sys

from devkit.described import Described, Unit, started_in
from lib.counting import CountingWriter
from lib.nodes import ROOT, Nodes, Skip, server_path
from lib.ports import free_ports
from lib.resp import Client, ReplyError, info
from lib.search import SearchingWriter, fill_with_texts, is_rewritten
from lib.tls import Certificates
from lib.wait import wait_until

HOSTS = [f"127.0.2.{number}" for number in range(1, 6)]
RESTART = """import os, sys; sys.path[:0] = ['{root}/tools', '{root}/tests']
from pathlib import Path
from devkit.described import Unit
unit = Unit(Path('{folder}', os.environ['HOST']), os.environ['UNIT'])
unit.stop()
unit.start(Path('{programs}'))
"""


class Shop(Described):
    def __init__(self, nodes: Nodes, **keys):
        super().__init__(nodes.folder / "shop.yaml", nodes.folder / "shop", server_path().parent)
        if not all((self.programs / name).exists() for name in ("banyan-deploy", "banyan-proxy")):
            raise Skip("banyan-deploy is not built")
        self.port, self.tls = free_ports(8), None
        self.keys = {"name": "shop", "machines": HOSTS[:3], "port": self.port,
                     "sentinelPort": self.port + 5, "proxyPort": self.port + 6}
        self.edit(**keys)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        for unit in started_in(self.folder):
            log = (unit.folder / "server.log").read_text(errors="replace")
            if kind or "CHECK failed" in log or "BUG REPORT" in log:
                print(f"--- {unit.name} on {unit.machine.name}\n{log[-1500:]}")
            unit.stop(signal.SIGKILL)

    def edit(self, **keys):
        self.keys = {key: value for key, value in (self.keys | keys).items() if value is not None}
        self.file.write_text("".join(f"{key}: {json.dumps(value)}\n"
                                     for key, value in self.keys.items()))
        return self

    def run(self, command, *more, code=0):
        done = subprocess.run(self.words(command, *more), text=True, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == code, done.stdout
        return done.stdout

    def apply(self):
        return self.run("apply", "--yes", "--timeout", "90")

    def roll_out(self, **keys):
        self.edit(**keys).install()
        return self.apply()

    def restart(self):
        script = self.folder / "restart.py"
        script.write_text(RESTART.format(root=ROOT, folder=self.folder, programs=self.programs))
        return self.run("restart", "--timeout", "90", "--with", f"{sys.executable} -B {script}")

    def password(self, user="default"):
        return (self.folder / "passwords" / user).read_text().split()[0]

    def connect(self, host, port, user="default", password=None):
        client = Client(port, host, timeout_s=20, tls=self.tls.context(None) if self.tls else None)
        with contextlib.ExitStack() as closing:
            closing.callback(client.close)
            client.call("AUTH", user, password or self.password(user))
            closing.pop_all()
        return client

    def servers(self):
        return [unit for unit in started_in(self.folder) if unit.kind == "banyan" and unit.pid()]

    def call(self, unit: Unit, *words, password=None):
        """With a password as the user default, and otherwise as the internal user."""
        with self.connect(unit.machine.name, int(unit.name.partition("@")[2]),
                          "default" if password else "banyan", password) as client:
            return info(client, "all") if words == ("INFO",) else client.call(*words)

    def primary(self):
        return next(unit for unit in self.servers() if self.call(unit, "ROLE")[0] == b"master")

    def writer(self, kind=CountingWriter):
        """Through the first proxy that runs."""
        def connect():
            with contextlib.suppress(ConnectionError):
                return self.connect(HOSTS[0], self.port + 6)
            return self.connect(HOSTS[1], self.port + 6)
        wait_until(lambda: connect().close() is None, "a proxy answers", 30)
        return kind(connect, every_s=0.02)


def check_writes(writer: CountingWriter):
    assert writer.errors == [], writer.errors
    assert writer.acknowledged and writer.lost() == []


def check_login_is_needed(shop: Shop):
    with Client(shop.port + 6, HOSTS[0], timeout_s=20) as client:
        assert "NOAUTH" in str(client.pipeline([("GET", "w1")])[0])


def test_a_cluster_grows_and_shrinks_under_load(nodes: Nodes):
    with Shop(nodes, mode="cluster", copies=2, proxies=1,
              users={"default": "~w* +get +set +cluster|slots"}) as shop:
        shop.install()
        assert "Divide the slots" in shop.run("apply", "--dry-run")
        assert shop.call(shop.servers()[0], "CLUSTER", "SLOTS") == []
        shop.apply()
        with shop.writer() as writer:
            assert "Moving" in shop.roll_out(shards=4)
            assert sorted(sum(last - first + 1 for first, last, owner, *_ in
                              shop.call(shop.servers()[0], "CLUSTER", "SLOTS")
                              if owner[1] == shop.port + shard) for shard in range(4)) == [4096] * 4
            shop.edit(shards=3)
            assert "needs --yes" in shop.run("apply", code=1) and len(shop.servers()) == 8
            shop.apply()
            wait_until(lambda: len(shop.servers()) == 6, "the servers of the shard have ended")
        check_writes(writer)
        check_login_is_needed(shop)
        assert b"cluster_known_nodes:6\r" in shop.call(shop.servers()[0], "CLUSTER", "INFO")
        assert (said := shop.apply()).startswith("Nothing differs"), said
        shop.edit(machines=HOSTS[3:], proxies=0).install()
        assert "all described servers are new and empty" in shop.run("apply", "--yes", code=1)


test_a_cluster_grows_and_shrinks_under_load.limit_s = 180


def test_a_quorum_group_leaves_a_lost_machine_and_a_living_one(nodes: Nodes):
    with Shop(nodes, durability="quorum", proxies=2,
              users={"default": "~w* +get +set"}) as shop:
        shop.roll_out()
        with shop.writer() as writer:
            wait_until(lambda: writer.acknowledged, "a first write")
            for unit in started_in(shop.folder):
                if unit.machine.name == HOSTS[2]:
                    unit.stop(signal.SIGKILL)
            refusal = shop.run("apply", "--timeout", "1", code=1)
            assert "nothing was changed" in refusal and f"{HOSTS[2]}:{shop.port}" in refusal
            shop.roll_out(machines=[*HOSTS[:2], HOSTS[3]])
            shop.roll_out(machines=[*HOSTS[:2], HOSTS[4]])
            wait_until(lambda: not any(unit.pid() for unit in started_in(shop.folder)
                                       if unit.machine.name == HOSTS[3]), "its programs have ended")
        assert writer.lost() == []
        check_login_is_needed(shop)
        assert sorted(shop.call(shop.primary(), "INFO")["quorum_members"].split()) == \
            [f"{host}:{shop.port}" for host in [*HOSTS[:2], HOSTS[4]]]
        with shop.connect(HOSTS[0], shop.port + 5) as sentinel:
            assert info(sentinel, "sentinel")["master0"].endswith("slaves=2,sentinels=3")


test_a_quorum_group_leaves_a_lost_machine_and_a_living_one.limit_s = 180


def test_a_rolling_restart_keeps_what_apply_has_changed(nodes: Nodes):
    with Shop(nodes, copies=2, proxies=2, users={"old": "+ping"},
              settings={"timeout": 900}) as shop:
        shop.roll_out()
        for unit in shop.servers():
            shop.call(unit, "ACL", "SETUSER", "mine", "on", ">mine", "+ping")
        first = shop.password()
        (shop.folder / "passwords/default").write_text(f"second\r\n{first}\r\n")
        shop.edit(users={"app": "~app:* +@read"}, settings={"maxmemory-policy": "allkeys-lru"})
        shop.apply()  # without installing anything
        assert [shop.call(unit, "PING", password=first) for unit in shop.servers()] == ["PONG"] * 2
        (shop.folder / "passwords/default").write_text("second\n")
        shop.apply()
        before = {unit: unit.pid() for unit in started_in(shop.folder)}
        with shop.writer() as writer:
            said = shop.restart()
        check_writes(writer)
        assert said.index("Restarting") < said.index("Handing the role")
        assert all(unit.pid() not in (None, pid) for unit, pid in before.items())
        for unit in shop.servers():
            assert shop.call(unit, "ACL", "USERS") == [b"app", b"banyan", b"default", b"mine"]
            assert shop.call(unit, "CONFIG", "GET", "timeout", "maxmemory-policy") == \
                [b"timeout", b"0", b"maxmemory-policy", b"allkeys-lru"]
            with contextlib.suppress(ReplyError):
                assert not shop.call(unit, "PING", password=first)
        secrets = (shop.password("banyan"), "second")
        assert not [path for path in shop.folder.glob("*/etc/*") if path.suffix != ".password" and
                    any(secret in path.read_text().replace("seconds", "") for secret in secrets)]


test_a_rolling_restart_keeps_what_apply_has_changed.limit_s = 180


def end_primaries_behind_a_proxy(shop: Shop):
    shop.roll_out()
    with shop.writer() as writer:
        writer.every_s = 0.001
        for _ in range(4):
            primary = shop.primary()
            primary.stop()
            primary.start(shop.programs)
            shop.apply()
    check_writes(writer)


def test_a_primary_that_is_told_to_end_costs_the_clients_of_a_proxy_no_error(nodes: Nodes):
    with Shop(nodes, mode="cluster", copies=2, proxies=1) as shop:
        end_primaries_behind_a_proxy(shop)


def test_a_leader_that_is_told_to_end_costs_the_clients_of_a_proxy_no_error(nodes: Nodes):
    with Shop(nodes, mode="cluster", durability="quorum", proxies=1) as shop:
        end_primaries_behind_a_proxy(shop)


test_a_primary_that_is_told_to_end_costs_the_clients_of_a_proxy_no_error.limit_s = 120
test_a_leader_that_is_told_to_end_costs_the_clients_of_a_proxy_no_error.limit_s = 120


def test_a_rolling_restart_fails_no_search(nodes: Nodes):
    # A query that had to wait for the whole index would run out of time.
    with Shop(nodes, copies=2, proxies=2, settings={"search-timeout": 500}) as shop:
        shop.roll_out()
        with shop.connect(shop.primary().machine.name, shop.port) as client:
            fill_with_texts(client, 4000)
            assert client.call("WAIT", 1, 15_000) == 1
        for unit in shop.servers():
            with shop.connect(unit.machine.name, shop.port, "banyan") as client:
                wait_until(lambda client=client: is_rewritten(client), "the file is rewritten", 60)
        with shop.writer(SearchingWriter) as searcher:
            shop.restart()
        check_writes(searcher)
        assert all(shop.call(unit, "INFO")["serves_reads"] == "1" for unit in shop.servers())


def test_a_deployment_with_tls_and_backups_takes_a_setting_at_its_restart(nodes: Nodes):
    if not (server_path().parent / "banyan-backup").exists():
        raise Skip("banyan-backup is not built")
    certificates = Certificates(nodes.folder / "tls")
    with Shop(nodes, mode="cluster", copies=1, proxies=1, backup={"to": str(nodes.folder / "b")},
              tls=dict(zip(("cert", "key", "ca"), certificates.settings().values()))) as shop:
        shop.tls = certificates
        assert "Warning: If 127.0.2.1 failed" in shop.roll_out()
        with shop.writer() as writer:
            wait_until(lambda: all("backup_age_seconds" in shop.call(unit, "INFO")
                                   for unit in shop.servers()), "a backup is reported", 60)
            wait_until(lambda: writer.acknowledged or writer.errors, "a write has ended", 30)
        check_writes(writer)
        assert "needs render, install and restart" in shop.roll_out(settings={"threads": 2})
        assert "needs render" not in shop.restart()
        assert shop.call(shop.primary(), "CONFIG", "GET", "threads")[1] == b"2"
        wait_until(lambda: writer.lost() == [], "the writes are there", 30)


test_a_deployment_with_tls_and_backups_takes_a_setting_at_its_restart.limit_s = 180


def test_servers_of_others_and_their_keys_are_left_alone(nodes: Nodes):
    with Shop(nodes, copies=2) as shop:
        shop.roll_out()
        primary = shop.primary()
        guest = nodes.banyan(masterauth=shop.password(),
                             replicaof=[primary.machine.name, str(shop.port)])
        guest.wait_link_up()
        wait_until(lambda: f"{guest.address} cannot be reached" in shop.apply(), "it is named", 30)
        assert (said := shop.apply()).startswith("Nothing differs") and guest.is_running(), said
        # The third server has been used alone before it is to join.
        shop.edit(copies=3).install()
        third = Unit(shop.folder / HOSTS[2], f"banyan@{shop.port}")
        wait_until(lambda: shop.call(third, "CONFIG", "SET", "primary-lease", 0) and
                   shop.call(third, "SET", "mine", 1), "it takes a write", 30)
        assert "has keys of its own" in shop.run("apply", "--timeout", "3", code=1)
        assert shop.call(third, "GET", "mine") == b"1"
        assert "'durability' cannot be changed" in \
            shop.edit(durability="quorum").run("render", "--out", str(shop.folder), code=1)
        (shop.folder / "passwords/default").unlink()
        assert "its password is in use" in shop.edit(durability=None).run("apply", code=1)
        shop.file.write_text("name: shop\nmachines: [a, b, c]\ncopys: 3\n")
        assert "shop.yaml: line 3: copys: there is no such key. Did you mean copies?" in \
            shop.run("apply", code=1)


test_servers_of_others_and_their_keys_are_left_alone.limit_s = 120


def test_every_example_can_be_rendered(nodes: Nodes):
    examples = sorted(ROOT.glob("examples/*.yaml"))
    assert len(examples) == 4
    for example in examples:
        shop = Shop(nodes)
        shop.file, shop.folder = example, nodes.folder / example.stem
        assert "127.0.1.3: banyan@70" in shop.run("render", "--out", str(shop.folder))
        assert (shop.folder / "passwords/default").stat().st_mode & 0o077 == 0
