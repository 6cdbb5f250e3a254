"""The compiler, CMake and Node.js, of which the project needs later versions than Debian has. Where
the PATH lacks one, micromamba installs it in the user's cache, and ./dev puts it on its own PATH.
"""
import os
import platform
import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass

from . import peers
from .common import CACHE, DevError

FOLDER = CACHE / "toolchain"  # a script for each installed program
MACHINE = platform.machine()


@dataclass(frozen=True)
class Tool:
    oldest: tuple[int, int]
    programs: dict[str, list[str]]  # by name: the file in the peer's bin, and its first arguments


# conda-forge's compiler must be told to use the system's libraries, and where Debian keeps them.
SYSTEM = ["--sysroot=/", f"-idirafter/usr/include/{MACHINE}-linux-gnu",
          f"-B/usr/lib/{MACHINE}-linux-gnu", f"-Wl,-rpath-link,/usr/lib/{MACHINE}-linux-gnu"]
TOOLS = {  # by the name of the program, which is also that of its peer
    "g++": Tool((16, 0), {name: [f"{MACHINE}-conda-linux-gnu-g++", *SYSTEM]
                          for name in ("g++", "c++")}),
    "cmake": Tool((4, 4), {name: [name] for name in ("cmake", "cpack", "ctest")}),
    "node": Tool((26, 0), {name: [name] for name in ("node", "npm")}),
}


def extend_path() -> None:
    os.environ["PATH"] = f"{FOLDER}:{os.environ.get('PATH', os.defpath)}"


def version_of(program: str) -> tuple[int, ...]:
    """The result is empty if the program is missing."""
    if not shutil.which(program):
        return ()
    option = "-dumpfullversion" if program == "g++" else "--version"
    said = subprocess.run([program, option], capture_output=True, text=True).stdout
    found = re.search(r"(\d+)\.(\d+)", said)
    return tuple(map(int, found.groups())) if found else ()


def write_scripts(tool: str) -> None:
    FOLDER.mkdir(parents=True, exist_ok=True)
    for name, (file, *arguments) in TOOLS[tool].programs.items():
        command = shlex.join([str(peers.prefix(tool) / "bin" / file), *arguments])
        (FOLDER / name).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        (FOLDER / name).chmod(0o755)


def require(*tools: str) -> None:
    """Installs those that are missing or too old, or says what the user must do."""
    for tool in tools:
        oldest = TOOLS[tool].oldest
        if version_of(tool) < oldest and peers.provide(tool):
            write_scripts(tool)
        if (version := version_of(tool)) < oldest:
            raise DevError(f"Banyan needs {tool} {'.'.join(map(str, oldest))} or later, but the "
                           f"PATH has {'.'.join(map(str, version)) or 'none'}. Install it, or put "
                           "micromamba on the PATH, with which ./dev installs it; see "
                           "docs/start/platforms.md")
