"""Machines with a proxy and Debian's keepalived each, set up as packaging/vip describes."""
import re
import shutil
import signal
import subprocess
from contextlib import ExitStack, closing
from pathlib import Path

from .net import Machine, Network
from .nodes import ROOT, Skip

VIP, PORT = "10.7.0.100", 6380


def keepalived_file(folder: Path, name: str, addresses: dict[str, str]) -> Path:
    """The packaged file with the addresses of this network, and the check where it looks for it."""
    if not shutil.which("keepalived"):
        raise Skip("keepalived is not installed")
    check = folder / "check-proxy"
    shutil.copy(ROOT / "packaging/vip/check-proxy", check)
    text = (ROOT / "packaging/vip" / name).read_text()
    text = text.replace("/usr/share/banyan/vip/check-proxy", str(check))
    file = folder / name
    file.write_text(re.sub(r"10\.0\.0\.\d+", lambda found: addresses.get(found[0], found[0]), text))
    return file


class Host:
    """One machine of the pair. `servers`: the lines of the proxy's pool that name them."""

    def __init__(self, folder: Path, machine: Machine, other: Machine, program: Path, servers: str):
        self.machine, self.folder, self.program = machine, folder / machine.address, program
        self.folder.mkdir()
        folder.chmod(0o755)  # the check runs as an unprivileged user
        config = keepalived_file(self.folder, "keepalived.conf", {
            "10.0.0.10": VIP, "10.0.0.11": machine.address, "10.0.0.12": other.address})
        pool = f"a:\n  listen: 0.0.0.0:{PORT}\n  redis: true\n{servers}"
        (self.folder / "n.yml").write_text(pool)
        self.start_proxy()
        self.keepalived = self.start("keepalived", "--vrrp", "--dont-fork", "--log-console", "-f",
                                     config, "-p", "k.pid", "-r", "vrrp.pid")

    def start(self, *words: str | Path) -> subprocess.Popen:
        with self.machine.inside(), open(self.folder / "log", "a") as log:
            return subprocess.Popen(words, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log,
                                    stderr=subprocess.STDOUT)

    def start_proxy(self) -> None:
        self.proxy = self.start(self.program, "-c", "n.yml")

    def has_address(self) -> bool:
        with self.machine.inside():
            shown = subprocess.run(["ip", "-4", "address", "show", "dev", "eth0"],
                                   capture_output=True, text=True)
        return VIP in shown.stdout

    def is_healthy(self) -> bool:
        """As keepalived last found the proxy."""
        log = (self.folder / "log").read_text()
        return log.rfind("VRRP_Script(proxy) succeeded") > log.rfind("VRRP_Script(proxy) failed")

    def close(self) -> None:
        self.keepalived.send_signal(signal.SIGTERM)  # it ends its children
        self.keepalived.wait(10)
        self.proxy.kill()
        self.proxy.wait()


def start_pair(stack: ExitStack, folder: Path, network: Network, program: Path,
               servers: str) -> list[Host]:
    """On the two machines of `network`, until `stack` closes."""
    return [stack.enter_context(closing(Host(folder, machine, other, program, servers)))
            for machine, other in (network.machines, network.machines[::-1])]
