"""banyan-dashboard, which watches servers under test."""
import base64
import http.client
import json
import os
import shutil
import subprocess
from pathlib import Path

from devkit import npm

from .nodes import ROOT, Node, Nodes, Skip, server_path
from .own_network import on_the_machines_network
from .tls import Certificates
from .wait import wait_until

BROWSER_LIMIT_S = 300  # of a test: some seconds, but many times that on a busy machine


def dashboard_path() -> Path:
    """BANYAN_DASHBOARD, or the program beside our server."""
    return Path(os.environ.get("BANYAN_DASHBOARD", server_path().parent / "banyan-dashboard"))


class Dashboard(Node):
    """A Node for its life: it starts, stops and is killed. With `tls`, it serves only HTTPS, and
    `words` must name its certificate."""

    def __init__(self, folder: Path, words: list[str], tls: Certificates | None = None):
        super().__init__(dashboard_path(), folder, {}, tls=tls)
        self.words = words
        self.admin_password = ""  # for requests that have none of their own

    @property
    def state_file(self) -> Path:
        """Where it keeps its operations, if it is not told another place."""
        return self.folder / f"dashboard-{self.port}.state"

    def launch(self, *more: str) -> None:
        listen = "--tls-listen" if self.tls else "--listen"
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen(
                [self.program, listen, self.address, *self.words, *more], cwd=self.folder,
                stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)

    def _answers(self) -> bool:
        assert self.process.poll() is None, self.log()
        try:
            return self.fetch("/")[0] in (200, 401)
        except ConnectionError:
            return False

    def open_http(self) -> http.client.HTTPConnection:
        if self.tls:
            return http.client.HTTPSConnection(self.host, self.port, timeout=10,
                                               context=self.tls.context(None))
        return http.client.HTTPConnection(self.host, self.port, timeout=10)

    def fetch(self, path: str, password: str = "", user: str = "admin", body: dict | None = None,
              **headers: str) -> tuple[int, bytes]:
        """The status and the body of the answer. With a body, a POST."""
        if password := password or self.admin_password:
            login = base64.b64encode(f"{user}:{password}".encode()).decode()
            headers["Authorization"] = f"Basic {login}"
        connection = self.open_http()
        try:
            if body is None:
                connection.request("GET", path, headers=headers)
            else:
                headers.setdefault("Content-Type", "application/json")
                connection.request("POST", path, json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def post(self, path: str, /, **fields) -> dict:
        status, body = self.fetch(path, body=fields)
        assert status == 200, (status, body)
        return json.loads(body)

    def deployment(self) -> dict:
        return json.loads(self.fetch("/api/deployment")[1])

    def activity(self) -> str:
        return "\n".join(entry["text"] for entry in json.loads(self.fetch("/api/activity")[1]))

    def wait_for_primary(self) -> None:
        wait_until(lambda: any(group["primary"] for group in self.deployment()["groups"]),
                   "the dashboard to find a primary", 30)

    def wait_headline(self, text: str, within_s: float = 30) -> None:
        seen: list[dict] = [{}]

        def is_told() -> bool:
            seen[0] = self.deployment()
            return seen[0]["headline"] == text
        try:
            wait_until(is_told, text, within_s)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{json.dumps(seen[0], indent=1)[:6000]}") from error


def start_dashboard(nodes: Nodes, *words: str, tls: Certificates | None = None) -> Dashboard:
    """`words`: the URLs of the servers, and options."""
    if not dashboard_path().exists():
        raise Skip("banyan-dashboard is not built")
    made = Dashboard(nodes.folder / f"dashboard{len(nodes.nodes) + 1}", list(words), tls)
    nodes.nodes.append(made)
    made.start()
    return made


def need_page_tools(*more: str) -> None:
    """Installs what web/package-lock.json names, if that is not there."""
    for program in ("npm", *more):
        if not shutil.which(program):
            raise Skip(f"{program} is not installed: ./dev setup")
    with on_the_machines_network():
        npm.install_page_tools()


def start_browser(page: Dashboard, script: str, login: str = "") -> subprocess.Popen:
    """Runs a script of web/browser/, which leaves pictures in the folder BANYAN_PICTURES, if set.

    `login`: as in "admin:secret@"."""
    need_page_tools("chromium-headless-shell")
    pictures = os.environ.get("BANYAN_PICTURES", "")
    return subprocess.Popen(
        ["node", ROOT / f"web/browser/{script}.mjs", f"http://{login}{page.address}", pictures],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def use_browser(page: Dashboard, script: str, login: str = "", given: str = "") -> None:
    browser = start_browser(page, script, login)
    try:
        said = browser.communicate(given, timeout=BROWSER_LIMIT_S - 20)[0]
        assert browser.returncode == 0, said
    finally:
        browser.kill()
