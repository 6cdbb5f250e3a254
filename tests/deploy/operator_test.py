"""banyan-operator with a stand-in for the API server. The proofs use a real Kubernetes."""
import json
import queue
import subprocess
import threading
import time
import urllib.request
from contextlib import ExitStack, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from lib.nodes import Nodes, server_path
from lib.ports import free_ports
from lib.wait import wait_until

LEASE = "/apis/coordination.k8s.io/v1/namespaces/own/leases"


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, status: int, body: dict, **headers):
        text = json.dumps(body).encode()
        self.send_response(status)
        for name, value in {"Content_Length": len(text), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(text)

    def stream(self, plural: str):
        events = self.server.watches[plural] = queue.Queue()
        self.send_response(200)
        self.send_header("Connection", "close")
        self.end_headers()
        with suppress(OSError):
            while event := events.get():
                line = json.dumps(event).encode() + b"\n"
                self.wfile.write(line[:9])
                self.wfile.write(line[9:])

    def do_GET(self):
        api, (path, _, query) = self.server, self.path.partition("?")
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
        name = path.removesuffix("/status").rpartition("/")[2]
        api.requests.append((time.monotonic(), self.command, self.path, self.client_address))
        if self.headers["Authorization"] != "Bearer right":
            self.answer(401, {"message": "the token has expired"})
        elif api.is_busy:
            self.answer(429, {"message": "too many requests"}, Retry_After=3)
        elif "watch=1" in query:
            self.stream(name) if api.allows_watches else self.answer(403, {"message": "no watch"})
        elif path.startswith(LEASE):
            self.answer(*api.use_lease(body))
        elif query:
            self.answer(200, {"metadata": {"resourceVersion": "1"},
                              "items": list(api.resources.values()) if name == "banyans" else []})
        elif "/banyans/" in path and name in api.resources:
            api.resources[name].update({"status": body["status"]} if body else {})
            self.answer(200, api.resources[name])
            if body:
                api.announce("MODIFIED", api.resources[name])
        else:
            self.answer(200 if body else 404, {})

    do_PATCH = do_POST = do_GET

    def log_message(self, *_):
        pass


class Api(ThreadingHTTPServer):
    """It has resources and a Lease, and no other objects."""
    request_queue_size = 128

    def __init__(self, nodes: Nodes):
        super().__init__(("127.0.0.1", 0), Handler)
        self.folder, self.closing, self.lock = nodes.folder, ExitStack(), threading.Lock()
        self.resources, self.watches, self.requests, self.lease = {}, {}, [], {}
        self.is_busy, self.allows_watches = False, True
        (self.folder / "token").write_text("right")

    def handle_error(self, *_):
        pass

    def use_lease(self, body: dict):
        with self.lock:
            version = self.lease.get("metadata", {}).get("resourceVersion", "")
            if not body:
                return 200 if self.lease else 404, self.lease
            if body["metadata"]["resourceVersion"] != version:
                return 409, {"message": "the object has been modified"}
            self.lease = {"metadata": {"resourceVersion": version + "1"}, "spec": body["spec"]}
            return 200, self.lease

    def announce(self, kind: str, resource: dict):
        if "banyans" in self.watches:
            self.watches["banyans"].put({"type": kind, "object": resource})

    def put(self, name: str, mode: str):
        """A resource with this wrong mode, which the operator then names in the status."""
        kind = "MODIFIED" if name in self.resources else "ADDED"
        self.resources.setdefault(name, {"metadata": {
            "name": name, "namespace": "shop", "uid": name, "resourceVersion": "2"}})
        self.resources[name]["spec"] = {"mode": mode}
        self.announce(kind, self.resources[name])

    def wait_reported(self, name: str):
        its = self.resources[name]
        wait_until(lambda: its["spec"]["mode"] in its.get("status", {}).get("message", ""),
                   f"the status of {name} names its mistake", 40)


class Operator:
    def __init__(self, api: Api, *words: str):
        self.port = free_ports(1)
        self.path = api.folder / f"operator{self.port}.log"
        with self.path.open("w") as output:
            self.process = api.closing.enter_context(subprocess.Popen(
                [server_path().with_name("banyan-operator"), "--image", "banyan", "--token-file",
                 api.folder / "token", "--server", f"http://127.0.0.1:{api.server_port}",
                 "--metrics", f"127.0.0.1:{self.port}", *words], stderr=output))
        api.closing.callback(self.process.kill)

    def wait_logged(self, words: str):
        wait_until(lambda: words in self.path.read_text(), f"it logs '{words}'", 40)

    def page(self, path: str) -> str:
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}{path}", timeout=20) as reply:
                return reply.read().decode()
        except urllib.error.HTTPError as error:
            return f"{error.code} {error.read().decode()}"

    def metric(self, name: str) -> float:
        return sum(float(line.split()[-1]) for line in self.page("/metrics").splitlines()
                   if line.startswith(f"banyan_operator_{name}"))

    def wait_passes(self, count: int):
        goal = self.metric("passes_total") + count
        wait_until(lambda: self.metric("passes_total") >= goal, f"{count} passes", 60, 0.2)


@contextmanager
def served(nodes: Nodes):
    with Api(nodes) as api, api.closing:
        threading.Thread(target=api.serve_forever, daemon=True).start()
        api.closing.callback(api.shutdown)
        api.closing.callback(lambda: [events.put(None) for events in api.watches.values()])
        yield api


def test_it_logs_in_finds_a_resource_and_reports_its_mistake(nodes: Nodes):
    with served(nodes) as api:
        (nodes.folder / "token").write_text("stale")
        api.put("cache", "pyramid")
        operator = Operator(api)
        operator.wait_logged("the token has expired")
        assert operator.page("/health").startswith("503") and operator.page("/alive") == "OK\n"
        (nodes.folder / "token").write_text("right")
        api.wait_reported("cache")
        assert operator.page("/health") == "OK\n"
        api.announce("DELETED", api.resources.pop("cache"))
        operator.wait_logged("shop/cache: The resource has been deleted")
        operator.process.terminate()
        assert operator.process.wait(30) == 0


def test_resources_at_rest_cause_no_requests_and_changes_arrive_through_watches(nodes: Nodes):
    with served(nodes) as api:
        operator = Operator(api)
        wait_until(lambda: len(api.watches) == 10, "all kinds are watched", 30)
        for number in range(20):
            api.put(f"cache{number}", "pyramid")
        for name in api.resources:
            api.wait_reported(name)

        def is_quiet():
            before = len(api.requests)
            operator.wait_passes(40)
            return all("watch=1" in each[2] for each in api.requests[before:])
        wait_until(is_quiet, "passes go by without a request", 40)
        assert len({each[3] for each in api.requests}) < len(api.requests) / 2, "connections last"
        api.put("cache7", "sphere")
        api.wait_reported("cache7")
        # A watch whose version is too old may have missed a change.
        api.resources["cache8"]["spec"] = {"mode": "cube"}
        for event in ({"type": "ERROR", "object": {"code": 410}}, None):
            api.watches["banyans"].put(event)
        api.wait_reported("cache8")
        wait_until(lambda: operator.metric("watching") == 10, "it watches again", 30)


def test_it_polls_with_the_permissions_of_an_earlier_version(nodes: Nodes):
    with served(nodes) as api:
        api.allows_watches = False
        operator = Operator(api)
        operator.wait_logged("The watch of banyans has failed, so they are polled")
        for mode in ("pyramid", "sphere"):
            api.put("cache", mode)
            api.wait_reported("cache")


def test_it_waits_as_long_as_the_api_server_asks_and_leaves_the_status_alone(nodes: Nodes):
    with served(nodes) as api:
        api.allows_watches = False
        api.put("cache", "pyramid")
        operator = Operator(api, "--namespace", "shop", "--resource", "cache")
        api.wait_reported("cache")
        status, api.is_busy = api.resources["cache"]["status"], True
        wait_until(lambda: operator.metric("api_throttled_total") > 0, "it is throttled", 30)
        first = len(api.requests)

        def times():
            return [each[0] for each in api.requests[first:] if each[2].endswith("/cache")]
        wait_until(lambda: len(times()) >= 3, "it asks again", 50)
        assert all(later - earlier >= 3 for earlier, later in zip(times(), times()[1:])), times()
        api.is_busy = False
        operator.wait_passes(2)
        assert api.resources["cache"]["status"] is status


def test_only_the_leader_acts_and_its_successor_takes_over(nodes: Nodes):
    with served(nodes) as api:
        api.allows_watches = False
        first = Operator(api, "--lease", "own/operator")
        first.wait_logged("This operator is the leader")
        second = Operator(api, "--lease", "own/operator")
        second.wait_logged("Another operator is the leader")
        api.put("cache", "pyramid")
        api.wait_reported("cache")
        assert [first.metric("leader"), second.metric("leader"),
                second.metric("passes_total")] == [1, 0, 0]
        first.process.terminate()
        assert first.process.wait(30) == 0
        api.put("cache", "sphere")
        api.wait_reported("cache")
        assert second.metric("leader") == 1
