"""The dependency graph of the build: which sources and headers go into which program.

Ninja's build file says which units make up a program, and the #include lines say which files make
up a unit. Both are known as soon as a preset is configured, before anything is compiled.
"""
import re
from functools import cache
from pathlib import Path

from . import builds
from .common import BUILD, ROOT

INCLUDE = re.compile(r'^#include (?:"([^"]+)"|<(banyan/[^>]+)>)', re.MULTILINE)
# "build OUTPUT: RULE INPUTS | MORE INPUTS || what only has to come first"
RULE = re.compile(r"build (\S+)[^:]*: \S+ (.*?)(?: \|\| .*)?$")
PRESET = "lint"  # the one that has every program: unit tests and fuzz targets too


@cache
def included(path: Path) -> tuple[Path, ...]:
    """The project's own files that this one includes."""
    bases = (ROOT / "src", ROOT, ROOT / "src/library", path.parent)
    found = (next((base / name for base in bases if (base / name).is_file()), None)
             for name in map("".join, INCLUDE.findall(path.read_text())))
    return tuple(each for each in found if each)


def files_of(*units: Path) -> set[Path]:
    """The units, their sources and all their headers."""
    files, waiting = set(units), list(units)
    while waiting:
        new = set(included(waiting.pop())) - files
        files |= new
        waiting += new
    return files


@cache
def sources_in(folder: Path, stem: str) -> frozenset[Path]:
    return frozenset(path for path in folder.glob(f"{stem}.cc") if not path.stem.endswith("_test"))


@cache
def folders_used_by(source: Path) -> set[Path]:
    """The folders whose headers the source includes, those that their sources include, and so on.
    A folder of sim counts with the sources of the included headers only."""
    files, waiting = {source}, [source]
    while waiting:
        path = waiting.pop()
        is_library = str(path).startswith(f"{ROOT}/src/")
        new = {*included(path), *sources_in(path.parent, "*" if is_library else path.stem)}
        waiting += new - files
        files |= new
    return {path.parent for path in files}


class Graph:
    def __init__(self, build_file: Path) -> None:
        self.known_files: dict[str, set[Path]] = {}
        self.inputs: dict[str, list[str]] = {}
        for line in build_file.read_text().splitlines():
            if rule := RULE.match(line.replace("$ ", "\0")):
                self.inputs[rule[1]] = [name.replace("\0", " ") for name in rule[2].split()]

    def units(self, program: str) -> set[Path]:
        """What is compiled for the program, also in the libraries that it links."""
        seen: set[str] = set()
        waiting = [f"bin/{program}"]
        while waiting:
            new = set(self.inputs.get(waiting.pop(), ())) - seen
            seen |= new
            waiting += new
        return {Path(name) for name in seen if name.endswith(".cc")}

    def files(self, program: str) -> set[Path]:
        if program not in self.known_files:
            self.known_files[program] = files_of(*self.units(program))
        return self.known_files[program]

    def own_units(self, program: str) -> list[Path]:
        """What is compiled into the program itself, and not into a library."""
        return [Path(self.inputs[name][0]) for name in self.inputs[f"bin/{program}"]
                if name.endswith(".o")]

    def own_folders(self, program: str) -> set[Path]:
        """The folders of these units. For a program of unit tests, the folders that it tests."""
        return {source.parent for unit in self.own_units(program)
                for source in (unit, *included(unit))
                if source.suffix == ".cc" and "batches" not in source.parts}

    def programs(self) -> list[str]:
        return sorted(name.removeprefix("bin/") for name in self.inputs if name.startswith("bin/"))

    def unit_tests(self) -> list[str]:
        return [name for name in self.programs() if name.endswith("_test")]


@cache
def load(preset: str = PRESET) -> Graph:
    builds.reconfigure_if_stale(preset)
    return Graph(BUILD / preset / "build.ninja")
