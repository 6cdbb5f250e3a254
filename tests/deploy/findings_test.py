"""The dashboard, the doctor, deploy and the operator report the same findings.

Each test sets up a deployment, and takes it through a table of states. The operator gets it as a
paused resource from a stand-in for the API server."""
import base64
import json
import re
import signal
import socket
import subprocess
import threading
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from deploy.deploy_test import HOSTS, Shop
from devkit.described import started_in
from lib.cutter import Cutter
from lib.dashboard import start_dashboard
from lib.nodes import Nodes, Skip, server_path
from lib.wait import wait_until
from programs.doctor_test import banyan

POD_PORT, POD_SENTINEL_PORT = 6379, 26379
PRINTED = re.compile(r"^\s*(?:Warning: )?(?:Unknown: )?(?!Note: )(\S.*?\.)(?: .*)? \[(\w+)]$", re.M)


def findings_in(text: str) -> set[tuple[str, str]]:
    return {(code, sentence) for sentence, code in PRINTED.findall(text)}


class Api(BaseHTTPRequestHandler):
    def do_GET(self):
        name = self.path.partition("?")[0].partition("/namespaces/shop/")[2]
        found = self.server.objects.get(name)
        self.answer(found or {"items": []}, 404 if "/" in name and not found else 200)

    def do_PATCH(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.objects["banyans/shop"]["status"] = body["status"]
        self.answer({})

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer({})

    def answer(self, body: dict, status: int = 200):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


class Judged(Shop):
    """A deployment with the four programs around it."""

    def __init__(self, nodes: Nodes, **keys):
        for port in (POD_PORT, POD_SENTINEL_PORT):
            try:
                socket.create_server((HOSTS[0], port)).close()
            except OSError as error:
                raise Skip(f"the operator expects its servers at port {port}") from error
        self.is_cluster = keys.get("mode") == "cluster"
        self.spec = keys if self.is_cluster else keys | {"groupName": "g"}
        ports = {} if self.is_cluster else {"port": POD_PORT, "sentinelPort": POD_SENTINEL_PORT}
        super().__init__(nodes, **self.spec, **ports)
        self.nodes, self.closing = nodes, ExitStack()

    def __exit__(self, *cause):
        self.closing.close()
        super().__exit__(*cause)

    def start(self):
        self.install()
        self.apply()
        self.all = self.servers()
        self.sentinels = [unit for unit in started_in(self.folder) if unit.kind != "banyan"]
        file = self.folder / "passwords/banyan"
        seeds = ",".join(map(address_of, self.sentinels or self.all))
        self.page = start_dashboard(
            self.nodes, f"redis+cluster://banyan@{seeds}?password-file={file}" if self.is_cluster
            else f"redis+sentinel://banyan@{seeds}/g?password-file={file}&sentinel-user=banyan"
                 f"&sentinel-password-file={file}")
        self.start_operator()

    def pods(self):
        """All pods of a cluster have the same port, so each gets an address that leads to it."""
        counts: dict[str, int] = {}
        for number, unit in enumerate([*self.all, *self.sentinels], 1):
            host, port = address_of(unit).split(":")
            name, ip = "server" if unit in self.all else "sentinel", host
            if self.is_cluster:
                name, ip = f"shard{int(port) - self.port}", f"127.0.3.{number}"
                self.closing.callback(Cutter(int(port), host, (ip, POD_PORT)).close)
            counts[name] = counts.get(name, -1) + 1
            yield {"metadata": {"name": f"shop-{name}-{counts[name]}"},
                   "spec": {"nodeName": host}, "status": {"podIP": ip}}

    def start_operator(self):
        def secret(user: str):
            return {"metadata": {"ownerReferences": [{"uid": "1"}]},
                    "data": {"password": base64.b64encode(self.password(user).encode()).decode()}}
        self.resource = {"metadata": {"name": "shop", "namespace": "shop", "uid": "1"},
                         "spec": self.spec | {"paused": True}}
        api = ThreadingHTTPServer(("127.0.0.1", 0), Api)
        api.objects = {"banyans/shop": self.resource, "pods": {"items": list(self.pods())},
                       "secrets/shop-passwords": secret("default"),
                       "secrets/shop-internal": secret("banyan")}
        threading.Thread(target=api.serve_forever, daemon=True).start()
        self.closing.callback(api.shutdown)
        (self.folder / "token").write_text("token")
        operator = self.closing.enter_context(subprocess.Popen(
            [server_path().with_name("banyan-operator"), "--image", "banyan", "--token-file",
             self.folder / "token", "--server", f"http://127.0.0.1:{api.server_port}",
             "--namespace", "shop", "--resource", "shop"]))
        self.closing.callback(operator.kill)

    def of_dashboard(self):
        return {(each["code"], each["text"]) for each in self.page.deployment()["problems"]
                if each["level"] != "fine"}

    def of_operator(self):
        healthy, = (each for each in self.resource["status"]["conditions"]
                    if each["type"] == "Healthy")
        found = findings_in(healthy["message"])
        assert (healthy["status"] == "True") == (not found), self.resource["status"]
        return found

    def of_doctor(self):
        asked = next(unit for unit in [*self.sentinels, *self.all] if unit.pid())
        return findings_in(banyan("doctor", address_of(asked), status=None,
                                  REDISCLI_AUTH=self.password()))

    def of_deploy(self):
        return findings_in(subprocess.run(self.words("apply", "--dry-run", "--timeout", "1"),
                                          capture_output=True, text=True).stdout)

    def expect(self, state: str, codes: str):
        seen = {}

        def all_agree():
            seen["dashboard"] = wanted = self.of_dashboard()
            if {code for code, _ in wanted} != set(codes.split()):
                return False
            for ask in (self.of_operator, self.of_doctor, self.of_deploy):
                seen[ask.__name__] = ask()
                if seen[ask.__name__] != wanted:
                    return False
            return True
        wait_until(all_agree, lambda: f"{state}: all four report [{codes}]: {seen}", 60, 0.25)

    def primaries(self):
        return [unit for unit in self.all if self.call(unit, "ROLE")[0] == b"master"]

    def replicas(self):
        return [unit for unit in self.all if self.call(unit, "ROLE")[0] != b"master"]

    @contextmanager
    def told(self, units, words: str, wrong, right):
        for unit in units:
            self.call(unit, *words.split(), wrong)
        yield
        for unit in units:
            self.call(unit, *words.split(), right)

    @contextmanager
    def dead(self, units):
        for unit in units:
            unit.stop(signal.SIGKILL)
        yield
        for unit in units:
            unit.start(self.programs)
            wait_until(lambda: self.call(unit, "PING"), "it is back", 30)

    def go_through(self, table):
        self.expect("at the start", "")
        for state, codes, *changes in table:
            with ExitStack() as stack:
                for change in changes:
                    stack.enter_context(change)
                self.expect(state, codes)
            self.expect(f"after {state}", "")


def address_of(unit) -> str:
    return f"{unit.machine.name}:{unit.name.partition('@')[2]}"


def test_the_settings_of_a_group(nodes: Nodes):
    with Judged(nodes) as shop:
        shop.start()
        primary, replicas, told = shop.primaries(), shop.replicas(), shop.told
        priority, needed = "CONFIG SET replica-priority", "CONFIG SET min-replicas-to-write"
        shop.go_through([
            ("one replica is never promoted", "", told(replicas[:1], priority, 0, 100)),
            ("no replica is promoted", "no_successor critical_machine",
             told(replicas, priority, 0, 100)),
            ("one replica is needed", "", told(shop.all, needed, 1, 0)),
            ("both replicas are needed", "critical_machine", told(shop.all, needed, 2, 0)),
            ("three replicas are needed", "writes_refused", told(primary, needed, 3, 0)),
            ("a replica has other rights", "users_differ critical_machine",
             told(replicas[:1], "ACL SETUSER default", "-set", "+@all")),
            ("a replica is too small", "memory_full critical_machine",
             told(replicas[:1], "CONFIG SET maxmemory", "100kb", 0)),
            ("a replica has an old password", "login_refused",
             told(replicas[:1], "CONFIG SET masteruser", "gone", "banyan")),
            ("two machines share a zone", "critical_zone",
             told([*primary, replicas[0]], "CONFIG SET availability-zone", "a", ""),
             told(replicas[1:], "CONFIG SET availability-zone", "b", ""))])
        shop.call(primary[0], "REPLCONF", "BACKUP", 600, 90000, 600)
        shop.expect("the backups have stopped", "backups_behind")


def test_the_sentinels_of_a_group(nodes: Nodes):
    with Judged(nodes) as shop:
        shop.start()
        primary, told = shop.primaries()[0], shop.told
        others = [unit for unit in shop.sentinels if unit.machine != primary.machine]
        shop.go_through([
            ("all must agree", "critical_machine",
             told(shop.sentinels, "SENTINEL SET g quorum", 3, 2)),
            ("four must agree", "quorum_too_high critical_machine",
             told(shop.sentinels, "SENTINEL SET g quorum", 4, 2)),
            ("one cannot log in", "link_failing critical_machine",
             told(others[:1], "SENTINEL SET g auth-user", "banyan", "banyan"),
             told(others[:1], "SENTINEL SET g auth-pass", "wrong", shop.password("banyan"))),
            ("one is dead", "node_down critical_machine", shop.dead(others[:1]))])
        shop.call(shop.sentinels[-1], "SENTINEL", "REMOVE", "g")
        shop.expect("one has forgotten the group", "question_refused critical_machine")


def test_the_failures_of_a_group(nodes: Nodes):
    with Judged(nodes) as shop:
        shop.start()
        primary, replicas = shop.primaries(), shop.replicas()
        shop.go_through([
            ("one replica is dead", "node_down", shop.dead(replicas[:1])),
            ("both replicas are dead", "node_down no_successor critical_machine",
             shop.dead(replicas))])
        for replica in replicas:
            shop.call(replica, "CONFIG", "SET", "replica-priority", 0)
        shop.expect("no replica is promoted", "no_successor critical_machine")
        wait_until(lambda: all(each[each.index(b"slave-priority") + 1] == b"0"
                               for unit in shop.sentinels
                               for each in shop.call(unit, "SENTINEL", "REPLICAS", "g")),
                   "the Sentinels know that", 30)
        primary[0].stop(signal.SIGKILL)
        shop.expect("the primary is dead", "no_primary node_down replica_stale")


def test_a_group_of_voters(nodes: Nodes):
    with Judged(nodes, durability="quorum") as shop:
        shop.start()
        replica = shop.replicas()[:1]
        said = banyan("doctor", replica[0].file("conf"), shop.sentinels[0].file("conf"),
                      status=None)
        assert "No answer" not in said and "Unknown" not in said, said
        shop.go_through([
            ("a voter does not wait for its disk", "voter_not_durable",
             shop.told(replica, "CONFIG SET appendfsync", "everysec", "always")),
            ("a voter is dead", "node_down voters_missing critical_machine", shop.dead(replica))])


def test_a_cluster(nodes: Nodes):
    with Judged(nodes, mode="cluster", copies=2) as shop:
        shop.start()
        replica = shop.replicas()[:1]
        shop.go_through([
            ("a replica is never promoted", "no_successor critical_machine",
             shop.told(replica, "CONFIG SET cluster-replica-no-failover", "yes", "no")),
            ("a replica has other rights", "users_differ critical_machine",
             shop.told(replica, "ACL SETUSER default", "-set", "+@all")),
            ("a replica is dead", "node_down no_successor critical_machine", shop.dead(replica))])
        shop.call(replica[0], "CLUSTER", "FAILOVER")
        shop.expect("two primaries share a machine", "critical_machine")


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 400
