"""banyan-operator with a stand-in for the API server. The proofs use a real Kubernetes."""
import json
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from lib.nodes import Nodes, server_path
from lib.wait import wait_until

RESOURCE = {"metadata": {"name": "cache", "namespace": "shop", "uid": "1", "generation": 1},
            "spec": {"mode": "pyramid"}}


class Api(BaseHTTPRequestHandler):
    def answer(self, status: int, body: dict):
        if self.headers["Authorization"] != "Bearer right":
            status, body = 401, {"message": "the token has expired"}
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self):
        if self.path.endswith("/banyans"):
            self.answer(200, {"items": self.server.resources})
        elif self.path.endswith("/shop/banyans/cache") and self.server.resources:
            self.answer(200, RESOURCE)
        else:
            self.answer(404, {})

    def do_PATCH(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if "/banyans/cache/status" in self.path:
            self.server.status = body
        self.answer(200, {})

    do_POST = do_PATCH

    def log_message(self, *_):
        pass


def test_it_logs_in_finds_a_resource_and_reports_its_mistake(nodes: Nodes):
    token, log = nodes.folder / "token", nodes.folder / "operator.log"
    token.write_text("stale")
    api = ThreadingHTTPServer(("127.0.0.1", 0), Api)
    api.resources, api.status = [RESOURCE], ""
    threading.Thread(target=api.serve_forever, daemon=True).start()
    with log.open("w") as output:
        operator = subprocess.Popen(
            [server_path().with_name("banyan-operator"), "--image", "banyan", "--token-file", token,
             "--server", f"http://127.0.0.1:{api.server_port}"], stderr=output)
    try:
        wait_until(lambda: "the token has expired" in log.read_text(), "it names the refusal", 30)
        token.write_text("right")
        assert "pyramid" in wait_until(lambda: api.status, "it writes the status", 30), api.status
        api.resources = []
        wait_until(lambda: "shop/cache: The resource has been deleted" in log.read_text(),
                   "it notices the deletion", 30)
    finally:
        operator.terminate()
        api.shutdown()
    assert operator.wait(30) == 0
