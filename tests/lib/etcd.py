"""An etcd under test."""
import base64
import http.client
import json
import shutil
import socket
import subprocess
from contextlib import closing
from pathlib import Path

from .nodes import Node, Nodes, Skip
from .ports import free_port
from .tls import Certificates


def encoded(text: str) -> str:
    """Keys and values travel in base64."""
    return base64.b64encode(text.encode()).decode()


class Etcd(Node):
    """A Node for its life: it starts, stops, pauses and is killed; its data stay. With `tls`, its
    clients speak TLS, and it presents the certificate called "server"."""

    def __init__(self, program: str, folder: Path, words: list[str], tls: Certificates | None):
        super().__init__(program, folder, {}, tls=tls)
        self.words = words
        self.token = ""  # for ask()
        self.peer_port = free_port()
        self.closed = socket.socket()  # which never listens
        self.closed.bind((self.host, 0))

    def launch(self, *more: str) -> None:
        clients = f"{'https' if self.tls else 'http'}://{self.address}"
        peers = f"http://{self.host}:{self.peer_port}"
        if self.tls:
            more += ("--cert-file", self.tls.path("server.crt"),
                     "--key-file", self.tls.path("server.key"))
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen(
                [self.program, "--name", "a", "--data-dir", str(self.folder / "data"),
                 "--listen-client-urls", clients, "--advertise-client-urls", clients,
                 "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers,
                 "--initial-cluster", f"a={peers}", "--unsafe-no-fsync", *self.words, *more],
                cwd=self.folder, stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)

    def _open(self, timeout_s: float) -> http.client.HTTPConnection:
        if self.tls:
            return http.client.HTTPSConnection(self.host, self.port, timeout=timeout_s,
                                               context=self.tls.context())
        return http.client.HTTPConnection(self.host, self.port, timeout=timeout_s)

    def _answers(self) -> bool:
        assert self.process.poll() is None, self.log()
        with closing(self._open(2)) as connection:
            connection.request("GET", "/health")
            return b'"true"' in connection.getresponse().read()

    @property
    def url(self) -> str:
        """For banyan-dashboard. The first server of this etcd is down."""
        return f"etcd://{self.closed_address},{self.address}/test"

    @property
    def closed_address(self) -> str:
        """It refuses connections."""
        return f"{self.host}:{self.closed.getsockname()[1]}"

    def ask(self, method: str, **fields) -> dict:
        """Calls a method of the JSON gateway, such as "kv/put", which must succeed."""
        with closing(self._open(30)) as connection:
            connection.request("POST", f"/v3/{method}", json.dumps(fields),
                               {"Authorization": self.token} if self.token else {})
            response = connection.getresponse()
            body = response.read()
        assert response.status == 200, body
        return json.loads(body)

    def put(self, key: str, value: str, lease_s: int = 0) -> None:
        lease = self.ask("lease/grant", TTL=lease_s)["ID"] if lease_s else 0
        self.ask("kv/put", key=encoded(key), value=encoded(value), lease=lease)


def start_etcd(nodes: Nodes, *words: str, tls: Certificates | None = None) -> Etcd:
    """`words`: further options of etcd."""
    program = shutil.which("etcd")
    if program is None:
        raise Skip("etcd is not installed (Debian's etcd-server)")
    made = Etcd(program, nodes.folder / f"etcd{len(nodes.nodes) + 1}", list(words), tls)
    nodes.nodes.append(made)
    made.start()
    return made
