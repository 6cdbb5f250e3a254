"""What ./dev needs of Debian: the sections of tools/packages.txt, installed by tools/install."""
import re
import shutil
import subprocess

from . import peers
from .common import ROOT, DevError, run

# Debian has older versions of these programs, so tools/install cannot provide them.
OLDEST = {"g++": (16, 0), "cmake": (4, 4), "node": (26, 0)}


def setup_command(_: list[str]) -> None:
    install_for_tests()
    peers.install_all()


def install_for_tests() -> None:
    try:
        install("run", "test")
    except DevError:
        raise DevError("packages are missing. The whole suite needs those of Debian 12, such as "
                       "Clang 22; ./dev test without arguments does not") from None
    if shutil.which("node"):  # otherwise its tests are skipped
        require("node")


def version_of(program: str) -> tuple[int, ...]:
    """The result is empty if the program is missing."""
    if not shutil.which(program):
        return ()
    option = "-dumpfullversion" if program == "g++" else "--version"
    said = subprocess.run([program, option], capture_output=True, text=True).stdout
    found = re.search(r"(\d+)\.(\d+)", said)
    return tuple(map(int, found.groups())) if found else ()


def require(*programs: str) -> None:
    for program in programs:
        if (version := version_of(program)) < OLDEST[program]:
            raise DevError(f"{program} {'.'.join(map(str, OLDEST[program]))} or later must be on "
                           f"the PATH, which has {'.'.join(map(str, version)) or 'none'}; see "
                           "docs/start/platforms.md")


def section(name: str) -> list[str]:
    text = (ROOT / "tools/packages.txt").read_text().partition(f"\n[{name}]")[2].partition("\n[")[0]
    return [line for line in text.splitlines()[1:] if line]


def install(*sections: str) -> None:
    """Nothing is said or done when everything is there."""
    if run([ROOT / "tools/install", *sections]) != 0:
        raise DevError("packages are missing")
