"""Two banyan-proxies in front of the servers of ./dev up."""
from pathlib import Path

from . import builds
from .common import ROOT, DevError, say
from .group import NAME, Group, Member

from lib.ports import is_free

PROXY = ROOT / "build/release/bin/banyan-proxy"


class Proxy(Member):
    """`url` names its servers; not needed for one that runs."""

    def __init__(self, folder: Path, url: str = ""):
        super().__init__(folder)
        self.url = url

    def words(self, program: Path) -> list[str]:
        return [str(program), "--listen", self.address, self.url]


def find_program(server: Path | None) -> Path:
    """The proxy beside another server program; without one, ours is built."""
    if server and (beside := server.absolute().parent / PROXY.name).exists():
        return beside
    builds.build("release", [PROXY.name])
    return PROXY


def url_of(group: Group) -> str:
    return f"redis+sentinel://{','.join(each.address for each in group.sentinels)}/{NAME}"


def in_front(folder: Path, kind: str = "") -> list[Proxy]:
    """Of the group, or with the kind "cluster-" of the cluster."""
    return [Proxy(folder / f"{kind}proxy{number}") for number in (1, 2)]


def start_proxies(proxies: list[Proxy], program: Path, url: str, base: int) -> None:
    """Starts those that do not run, on the ports from `base` on."""
    for number, proxy in enumerate(proxies):
        if proxy.pid() is None:
            if not is_free(base + number):
                raise DevError(f"another program has port {base + number}: {proxy.name} needs it")
            proxy.url = url
            proxy.configure(base + number, [])
            proxy.start(program)


def report_proxies(proxies: list[Proxy]) -> None:
    for proxy in proxies:
        if pid := proxy.pid():
            say(f"{proxy.name:<9} {proxy.port:>5} {pid:>7}  serves clients at {proxy.address}")
