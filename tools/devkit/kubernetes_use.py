"""What the demo and the proofs do with a resource on Kubernetes, as a user would."""
import base64
import json
import time
from collections.abc import Callable
from pathlib import Path

from . import image
from .common import DevError
from .group import wait_until
from .kubernetes import Json, Kubernetes

from lib.counting import CountingWriter
from lib.resp import Client

CORE = "/api/v1/namespaces/default"
NEXT_IMAGE = "localhost/banyan:next"


def load_images(kubernetes: Kubernetes, packages: Path) -> None:
    """The image of ./dev package, also under a second name that stands for a later version."""
    kubernetes.load_image(packages / "banyan-image.tar")
    kubernetes.run("ctr", "--namespace=k8s.io", "images", "tag", image.default_name(), NEXT_IMAGE)


def install_operator(kubernetes: Kubernetes, packages: Path) -> None:
    load_images(kubernetes, packages)
    kubernetes.kubectl("apply -f", packages / "banyan-operator.yaml")
    kubernetes.kubectl("wait --for=condition=Established crd/banyans.banyan.example.org")


class Banyan:
    """One resource in the namespace default. `on_message` is told each new status."""

    def __init__(self, kubernetes: Kubernetes, name: str,
                 on_message: Callable[[str], None] = lambda _: None) -> None:
        self.kubernetes, self.name, self.on_message = kubernetes, name, on_message
        self.message = self.known_password = ""

    def create(self, **spec: Json) -> "Banyan":
        self.kubernetes.apply({"apiVersion": "banyan.example.org/v1", "kind": "Banyan",
                               "metadata": {"name": self.name}, "spec": spec})
        return self

    def change(self, **spec: Json) -> "Banyan":
        self.kubernetes.kubectl(f"patch banyan {self.name} --type=merge --patch",
                                json.dumps({"spec": spec}))
        return self

    def condition(self, kind: str) -> Json:
        """An empty one while the operator has not seen the last change."""
        resource = self.kubernetes.get(
            f"/apis/banyan.example.org/v1/namespaces/default/banyans/{self.name}")
        status = resource.get("status", {})
        if status.get("message", "") != self.message:
            self.message = status["message"]
            self.on_message(self.message)
        is_current = status.get("observedGeneration") == resource["metadata"]["generation"]
        return next((each for each in status.get("conditions", [])
                     if each["type"] == kind and is_current), {})

    def wait(self, holds: Callable[[], object], what: str, within_s: float = 400) -> None:
        try:
            wait_until(holds, f"{self.name}: {what}", within_s, 0.3)
        except DevError as late:
            raise DevError(f"{late}\nIts status is: {self.message}") from None

    def wait_ready(self) -> "Banyan":
        self.wait(lambda: self.condition("Ready").get("status") == "True", "it is as described")
        return self

    def pods(self, part: str = "") -> dict[str, Json]:
        selector = f"banyan.example.org/name={self.name}" + \
            (f",banyan.example.org/part={part}" if part else "")
        return {pod["metadata"]["name"]: pod for pod in
                self.kubernetes.get(f"{CORE}/pods?labelSelector={selector}")["items"]}

    def wait_replaced(self, before: dict[str, Json]) -> None:
        """Until none of these pods is left, and a status from after that says that all is well."""
        uids = {pod["metadata"]["uid"] for pod in before.values()}

        def are_new() -> bool:
            pods = self.pods().values()
            return all(pod["metadata"]["uid"] not in uids and any(
                each["type"] == "Ready" and each["status"] == "True"
                for each in pod["status"].get("conditions", [])) for pod in pods) and \
                len(pods) >= len(before) and bool(self.condition("Ready"))
        self.wait(are_new, "new pods are ready")
        self.wait_ready()

    def password(self, secret: str = "passwords", key: str = "password") -> str:
        data = self.kubernetes.get(f"{CORE}/secrets/{self.name}-{secret}")["data"]
        return base64.b64decode(data[key]).decode()

    def address(self, suffix: str = "") -> str:
        return str(self.kubernetes.get(f"{CORE}/services/{self.name}{suffix}")["spec"]["clusterIP"])

    def connect(self, host: str, *login: str, port: int = 6379, timeout_s: float = 20) -> Client:
        with self.kubernetes.inside():
            client = Client(port, host, timeout_s=timeout_s)
        try:
            client.call("AUTH", *login)
        except BaseException:
            client.close()
            raise
        return client

    def writer(self, kind: type[CountingWriter] = CountingWriter) -> CountingWriter:
        """It writes through the Service, and logs in with `known_password`."""
        host, self.known_password = self.address(), self.password()

        def connect() -> Client:
            return self.connect(host, self.known_password)

        def answers() -> bool:
            with connect():
                return True
        self.wait(answers, "the Service answers", 60)
        return kind(connect)

    def drain(self, pod: str) -> None:
        """Drains the only node of one pod. The node then takes pods again, or none could return."""
        before = self.pods()[pod]
        self.kubernetes.kubectl(
            f"drain node1 --timeout=200s --pod-selector=statefulset.kubernetes.io/pod-name={pod}")
        self.kubernetes.kubectl("uncordon node1")
        self.wait_replaced({pod: before})


def timed(what: str, work: Callable[[], object]) -> str:
    began = time.monotonic()
    work()
    return f"{what}: {time.monotonic() - began:.0f} s"
