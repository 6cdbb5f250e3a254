"""An S3 server under test: SeaweedFS, on loopback."""
import json
import subprocess

from . import peers
from .backup import Destination
from .nodes import Node, Nodes
from .ports import free_port

BUCKET = "backups"
KEYS = {"writer": ["Admin", "Read", "Write", "List"], "reader": ["Read", "List"]}


def secret_of(user: str) -> str:
    return f"secret/of+{user}"


class S3Server(Node):
    """A Node for its life: it starts, stops, pauses and is killed; its data stay."""

    def __init__(self, nodes: Nodes) -> None:
        super().__init__(peers.program("seaweedfs", "weed"), nodes.folder / "s3", {})
        self.nodes = nodes
        self.ports = {"s3.port": self.port, "s3.port.iceberg": 0} | {
            name: free_port() for name in (
                "s3.port.grpc", "master.port", "master.port.grpc", "volume.port",
                "volume.port.grpc", "filer.port", "filer.port.grpc")}
        (self.folder / "data").mkdir()
        (self.folder / "users.json").write_text(json.dumps({"identities": [
            {"name": user, "credentials": [{"accessKey": user, "secretKey": secret_of(user)}],
             "actions": actions} for user, actions in KEYS.items()]}))
        for user in KEYS:
            (self.folder / user).write_text(
                f"[default]\naws_access_key_id = {user}\n"
                f"aws_secret_access_key = {secret_of(user)}\n")
        nodes.nodes.append(self)
        self.start(within_s=120)

    @property
    def endpoint(self) -> str:
        return f"http://{self.address}"

    def launch(self, *more: str) -> None:
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen(
                [self.program, "-logtostderr", "server", "-dir=data", f"-ip={self.host}",
                 f"-ip.bind={self.host}", "-s3", "-s3.config=users.json", "-volume.max=100",
                 "-master.volumeSizeLimitMB=2000", "-volume.minFreeSpace=0",
                 "-master.telemetry=false", "-master.electionTimeout=300ms",
                 "-master.heartbeatInterval=100ms",
                 "-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock",
                 *(f"-{name}={port}" for name, port in self.ports.items()), *more],
                cwd=self.folder, stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)

    def curl(self, method: str, path: str, *words: str) -> tuple[int, str]:
        """Sends a request that curl signs."""
        done = subprocess.run(
            ["curl", "--silent", "--noproxy", "*", "--max-time", "10", "--request", method,
             "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"writer:{secret_of('writer')}",
             "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "--write-out", "%{http_code}",
             *words, f"{self.endpoint}/{BUCKET}{path}"], capture_output=True, text=True)
        return int(done.stdout[-3:]), done.stdout[:-3]

    def _answers(self) -> bool:
        assert self.is_running(), self.log()[-3000:]
        return self.curl("PUT", "")[0] in (200, 409) and \
            self.curl("PUT", "/probe", "--data", "x" * 5000)[0] == 200

    def destination(self, *options: object, prefix: str = "shop", user: str = "writer"
                    ) -> Destination:
        return Destination(self.nodes, f"s3://{BUCKET}/{prefix}", "--s3-endpoint", self.endpoint,
                           "--s3-credentials", self.folder / user, *options)
