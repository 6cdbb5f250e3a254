"""A bare system that runs, and gets the packages of ./dev package --prove: $BANYAN_PACKAGES has
them, and its subfolder `previous` the ones before."""
import os
import re
import shutil
from pathlib import Path

from .bare import Bare
from .nodes import ROOT, Nodes
from .resp import Client
from .wait import wait_until

PACKAGES = Path(os.environ.get("BANYAN_PACKAGES", "build/packages")).resolve()


class Machine(Bare):
    """A running system, on which the packages can be installed."""

    def prepare(self, *more: str) -> None:
        """Once it runs, nothing can be downloaded: what it will install is there before."""
        shutil.copytree(PACKAGES, self.root / "packages")
        self.run("apt-get update -q && apt-get install -yq --download-only /packages/banyan_*.deb "
                 + " ".join(more))

    def prepare_previous(self) -> None:
        """An earlier release may depend on other libraries."""
        self.run("apt-get install -yq --download-only /packages/previous/banyan_*.deb")

    def install(self, folder: str = "/packages") -> str:
        return self.shell(f"apt-get install -yq {folder}/banyan_*.deb")

    def call(self, port: int, *words):
        with self.space.inside(), Client(port) as client:
            return client.call(*words)

    def answers(self, port: int) -> None:
        wait_until(lambda: self.call(port, "PING") == "PONG", f"port {port} answers", 20)


def running(nodes: Nodes, *more: str, version: int = 12) -> Machine:
    machine = Machine(nodes.folder / "machine", version=version)
    machine.prepare(*more)
    if version == 12:
        machine.prepare_previous()
    machine.boot()
    return machine


class At:
    """What a Writer writes to."""

    def __init__(self, port: int):
        self.port = port


def fenced(page: str, heading: str) -> list[str]:
    """The blocks of a section of a page in docs, without their fences."""
    text = (ROOT / "docs" / page).read_text()
    return re.findall(r"^```\w*\n(.*?)^```", text.split(f"## {heading}\n")[1].split("\n## ")[0],
                      re.MULTILINE | re.DOTALL)
