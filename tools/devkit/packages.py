"""What ./dev needs of Debian: the sections of tools/packages.txt, installed by tools/install."""
import shutil

from . import peers, toolchain
from .common import ROOT, DevError, run


def setup_command(_: list[str]) -> None:
    install_for_tests()
    peers.install_all()


def install_for_tests() -> None:
    try:
        install("run", "test")
    except DevError:
        raise DevError("packages are missing. The whole suite needs those of Debian 12, such as "
                       "Clang 22; ./dev test without arguments does not") from None
    if shutil.which("node") or peers.can_install():  # otherwise its tests are skipped
        toolchain.require("node")


def section(name: str) -> list[str]:
    text = (ROOT / "tools/packages.txt").read_text().partition(f"\n[{name}]")[2].partition("\n[")[0]
    return [line for line in text.splitlines()[1:] if line]


def install(*sections: str) -> None:
    """Nothing is said or done when everything is there."""
    if run([ROOT / "tools/install", *sections]) != 0:
        raise DevError("packages are missing")
