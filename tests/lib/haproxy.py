"""Debian's HAProxy, with packaging/vip/haproxy.cfg or with a file of a test."""
import re
import shutil
import subprocess

from .nodes import ROOT, Node, Nodes, Skip


class Haproxy(Node):
    """`text` is its file, in which ADDRESS stands for the address at which it listens."""
    text = ""

    def launch(self, *more: str) -> None:
        file = self.folder / "haproxy.cfg"
        file.write_text(self.text.replace("ADDRESS", self.address))
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen([self.program, "-db", "-f", file], stdout=log,
                                            stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)


def start_haproxy(nodes: Nodes, text: str) -> Haproxy:
    if not (program := shutil.which("haproxy")):
        raise Skip("haproxy is not installed")
    balancer = Haproxy(program, nodes.folder / f"haproxy{len(nodes.nodes) + 1}", {})
    balancer.text = text
    nodes.nodes.append(balancer)
    balancer.start()
    return balancer


def supplied_file(servers: list[Node], password: str = "") -> str:
    """The packaged file for three servers, without the lines that need root or syslog."""
    text = (ROOT / "packaging/vip/haproxy.cfg").read_text()
    text = re.sub(r"^  (user|group|log) .*\n", "", text, flags=re.MULTILINE)
    text = text.replace("10.0.0.10:6379", "ADDRESS").replace("maxconn 8000", "maxconn 200")
    for number, server in enumerate(servers):
        text = text.replace(f"10.0.0.{21 + number}:6379", server.address)
    return text.replace("# tcp-check", "tcp-check").replace("PASSWORD", password) if password \
        else text
