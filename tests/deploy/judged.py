"""A described deployment with the dashboard, the doctor, deploy and the operator around it.

The operator gets it as a paused resource from a stand-in for the API server."""
import base64
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from deploy.deploy_test import HOSTS, RESTART, Shop
from devkit.described import started_in
from lib.cutter import Cutter
from lib.dashboard import start_dashboard
from lib.nodes import ROOT, Nodes, Skip, server_path
from lib.wait import wait_until
from programs.doctor_test import banyan

POD_PORT, POD_SENTINEL_PORT = 6379, 26379
PRINTED = re.compile(
    r"^\s*(?:Warning: )?(- )?(?:Unknown: )?(?!Note: )(\S.*?\.)(?: .*)? \[(\w+)]$", re.M)


def findings_in(text: str) -> set[tuple[str, str, bool]]:
    """The code and the text of each finding, and whether it is the cause of an incident."""
    return {(code, sentence, not dash) for dash, sentence, code in PRINTED.findall(text)}


def remedy_in(text: str, code: str) -> list[str]:
    """The lines below the first finding with this code."""
    below = re.search(rf"\[{code}]\n((?: {{6}}.*\n)+)", text)
    assert below, f"{code} has no remedy: {text}"
    return [line.strip() for line in below[1].splitlines()]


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
        if not shutil.which("redis-cli"):
            raise Skip("the remedies need redis-cli")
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
        self.sentinels = [unit for unit in started_in(self.folder)
                          if unit.kind == "banyan-sentinel"]
        file = self.folder / "passwords/banyan"
        seeds = ",".join(map(address_of, self.sentinels or self.all))
        (self.folder / "admin").write_text("secret\n")
        self.page = start_dashboard(
            self.nodes, f"redis+cluster://banyan@{seeds}?password-file={file}" if self.is_cluster
            else f"redis+sentinel://banyan@{seeds}/g?password-file={file}&sentinel-user=banyan"
                 f"&sentinel-password-file={file}",
            "--password-file", str(self.folder / "admin"))
        self.page.admin_password = "secret"
        self.start_operator()
        self.wait_shown(lambda shown: shown["headline"].startswith("Serving"), "it serves")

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
        shown = self.page.deployment()
        causes = [each["cause"] for each in shown["incidents"]]
        return {(each["code"], each["text"], place in causes)
                for place, each in enumerate(shown["problems"]) if each["level"] != "fine"}

    def of_operator(self):
        healthy, = (each for each in self.resource["status"]["conditions"]
                    if each["type"] == "Healthy")
        found = findings_in(healthy["message"])
        assert (healthy["status"] == "True") == (not found), self.resource["status"]
        return found

    def doctor(self, asked=None) -> str:
        asked = asked or next(unit for unit in [*self.sentinels, *self.all] if unit.pid())
        return banyan("doctor", address_of(asked), status=None, REDISCLI_AUTH=self.password())

    def of_doctor(self):
        return findings_in(self.doctor())

    def of_deploy(self):
        return findings_in(subprocess.run(self.words("apply", "--dry-run", "--timeout", "1"),
                                          capture_output=True, text=True).stdout)

    def expect(self, state: str, codes: str):
        """All four must report one incident with these codes, of which the first is its cause."""
        seen = {}

        def all_agree():
            seen["dashboard"] = wanted = self.of_dashboard()
            if {code for code, *_ in wanted} != set(codes.split()) or \
                    [code for code, _, is_cause in wanted if is_cause] != codes.split()[:1]:
                return False
            for ask in (self.of_operator, self.of_doctor, self.of_deploy):
                seen[ask.__name__] = ask()
                if seen[ask.__name__] != wanted:
                    return False
            return True
        wait_until(all_agree, lambda: f"{state}: all four report [{codes}]: {seen}", 60, 0.25)

    def wait_shown(self, holds, what: str):
        """Returns the state of the dashboard for which `holds` is true."""
        shown = {}
        wait_until(lambda: shown.update(self.page.deployment()) or holds(shown),
                   lambda: f"{what}: {shown['headline']} {shown['problems']}", 60, 0.25)
        return shown

    def run_lines(self, lines: list[str]):
        """As an operator would. A script stands in for `ssh root@HOST systemctl restart UNIT`."""
        tools = self.folder / "tools"
        tools.mkdir(exist_ok=True)
        (tools / "restart.py").write_text(
            RESTART.format(root=ROOT, folder=self.folder, programs=self.programs))
        (tools / "ssh").write_text('#!/bin/sh\n[ "$2 $3" = "systemctl restart" ] && '
                                   'HOST=${1#root@} '
                                   f'UNIT=$4 {sys.executable} -B {tools}/restart.py')
        (tools / "ssh").chmod(0o755)
        script = "\n".join(lines)
        done = subprocess.run(
            ["bash", "-e", "-o", "pipefail", "-c", script], capture_output=True, text=True,
            timeout=60, env=os.environ | {"PATH": f"{tools}:{self.programs}:{os.environ['PATH']}"})
        assert done.returncode == 0 and not re.search("^[A-Z]{3,} ", done.stdout, re.M), done

    def mend(self, code: str, asked=None):
        """Carries out the remedy that the doctor prints for this finding."""
        self.run_lines(remedy_in(self.doctor(asked), code))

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
            if not unit.pid():
                unit.start(self.programs)
            wait_until(lambda: self.call(unit, "PING"), "it is back", 30)

    def go_through(self, table):
        """Each state must end through its remedy, unless that needs another machine."""
        self.expect("at the start", "")
        for state, codes, *changes in table:
            with ExitStack() as stack:
                for change in changes:
                    stack.enter_context(change)
                self.expect(state, codes)
                if codes not in ("", "critical_zone"):
                    self.mend(codes.split()[0])
                    self.expect(f"the remedy for: {state}", "")
            self.expect(f"after {state}", "")


def address_of(unit) -> str:
    return f"{unit.machine.name}:{unit.name.partition('@')[2]}"
