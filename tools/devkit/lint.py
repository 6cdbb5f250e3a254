"""The linters: clang-tidy, flake8 and mypy. ./dev check and ./dev test run clang-tidy on new and
changed code, ./dev lint on everything. ./dev test --full also lets a GCC for ARM parse all files,
which finds most of what would break the build on other platforms.

Most of clang-tidy's time goes into headers, so it reads the wanted files of each batch
(cmake/batches.cmake) together. The user's cache folder remembers the files that were fine; a file
is read again when it, one of its headers or the rules have changed in more than comments.
"""
import hashlib
import json
import re
import shlex
import tempfile
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path

from cpp_text import without_prose

from . import builds, graph, peers
from .common import BUILD, CACHE, ROOT, DevError, Tally, failure, run, say, verdict, watch
from .schedule import Job, Schedule

CLANG_TIDY = "clang-tidy-22"
LIMIT_S = 1800  # for one unit; only to end what hangs
MARKS = CACHE / "lint"
CROSS_COMPILER = "cross-compiler"  # of peers.PACKAGES


def first_includes(source: Path) -> str:
    """The #include lines with which a source begins, as a file in another folder can use them."""
    lines = []
    for line in source.read_text().splitlines():
        if header := re.match(r'#include (<.*?>|"(.*?)")', line):
            is_beside = header[2] is not None and (source.parent / header[2]).is_file()
            lines.append(f'#include "{source.parent / header[2]}"' if is_beside else header[0])
        elif line and not line.startswith("//"):
            break
    return "".join(f"{line}\n" for line in lines)


@dataclass(frozen=True)
class Unit:
    """A batch, or a source that is compiled alone."""
    path: Path
    options: tuple[str, ...]  # of the compiler

    def sources(self) -> tuple[Path, ...]:
        return graph.included(self.path) if self.is_batch() else (self.path,)

    def is_batch(self) -> bool:
        return "batches" in self.path.parts

    def text_with(self, sources: list[Path]) -> str:
        """The batch without its other sources. One that precedes a wanted source leaves its headers
        behind. So a source sees the same headers as in the build, and the verdict on it does not
        depend on which of its neighbours are known to be fine."""
        waiting = set(sources)

        def replace(line: re.Match[str]) -> str:
            if (source := ROOT / line[1]) in waiting:
                waiting.remove(source)
                return line[0]
            return first_includes(source) if waiting else ""
        return re.sub(r'#include "(.*)"\n', replace, self.path.read_text())


@dataclass(frozen=True)
class Reader:
    """A program that judges C++ files."""
    name: str  # of its check
    rules: Callable[[], str]
    command: Callable[[str, tuple[str, ...]], list[str]]  # for a file and the options of its unit
    peer: str = ""


def tidy_command(file: str, options: tuple[str, ...]) -> list[str]:
    return [CLANG_TIDY, "--quiet", f"--config-file={ROOT / '.clang-tidy'}", file, "--", *options]


def cross_command(file: str, options: tuple[str, ...]) -> list[str]:
    """It has the newest fmt. The headers of the other libraries are those of this machine."""
    prefix = peers.prefix(CROSS_COMPILER)
    folders = [prefix / "include", "/usr/include", *Path("/usr/include").glob("*-linux-gnu")]
    return [f"{prefix}/bin/aarch64-conda-linux-gnu-g++", "-fsyntax-only", "-w", file,
            *(each for each in options if not each.startswith(("-W", "-fsanitize", "-stdlib"))),
            *(f"-idirafter{folder}" for folder in folders)]


TIDY = Reader("tidy", lambda: (ROOT / ".clang-tidy").read_text(), tidy_command)
PORTABLE = Reader("portable", lambda: str(peers.PACKAGES[CROSS_COMPILER]), cross_command,
                  CROSS_COMPILER)
READERS = {reader.name: reader for reader in (TIDY, PORTABLE)}


def units() -> list[Unit]:
    builds.reconfigure_if_stale(graph.PRESET)
    commands = json.loads((BUILD / graph.PRESET / "compile_commands.json").read_text())
    return [Unit(Path(each["file"]), tuple(shlex.split(each["command"])[1:-4]))  # -o X -c Y
            for each in commands if not each["file"].endswith("_headers.cc")]


@cache
def digest(path: Path) -> bytes:
    return hashlib.sha256(without_prose(path.read_text()).encode()).digest()


def mark(source: Path, reader: Reader = TIDY) -> Path:
    """The empty file in the cache that says: this source, with these headers, was fine."""
    state = hashlib.sha256(reader.rules().encode())
    for path in sorted(graph.files_of(source)):
        state.update(digest(path))
    return MARKS / state.hexdigest()


def sources_for(files: Iterable[Path], known: list[Path]) -> set[Path]:
    """The known sources that make clang-tidy read these files. A header is read through its own
    source, or else through one that includes it."""
    wanted = {source for path in files if (source := path.with_suffix(".cc")) in known}
    for path in files:
        if not any(path in graph.files_of(source) for source in wanted):
            reader = next((source for source in known if path in graph.files_of(source)), None)
            if reader is None:
                raise DevError(f"clang-tidy cannot read {path.relative_to(ROOT)}: nothing that is "
                               "built includes it (./dev setup installs what benchmarks need)")
            wanted.add(reader)
    return wanted


def read(reader: Reader, unit: Unit, sources: list[Path]) -> Tally:
    if reader.peer and not peers.provide(reader.peer):
        return Tally(skipped=1, remarks=[peers.how_to_get(reader.peer)])
    part = f"check:{reader.name}"
    marks = [mark(source, reader) for source in sources]  # now: a file may be edited meanwhile
    with tempfile.NamedTemporaryFile("w", suffix=".cc", dir=unit.path.parent if unit.is_batch()
                                     else None) as batch:
        if unit.is_batch():
            batch.write(unit.text_with(sources))
            batch.flush()
        file = batch.name if unit.is_batch() else str(unit.path)
        ended = watch(reader.command(file, unit.options), LIMIT_S)
    if ended.code == 0:
        MARKS.mkdir(parents=True, exist_ok=True)
        for path in marks:
            path.touch()
    tally = failure(f"{part} {sources[0].relative_to(ROOT)}", ended.output[-8000:]) if ended.code \
        else verdict(part, True)
    tally.cpu_seconds = ended.cpu_seconds
    return tally


def jobs_for(files: list[Path] | None, reader: Reader = TIDY) -> list[Job]:
    """Jobs that read these C++ files, or all, as far as they are not known to be fine."""
    if files == []:
        return []
    all_units = units()
    known = [source for unit in all_units for source in unit.sources()]
    wanted = set(known) if files is None else sources_for(files, known)
    jobs, part = [], f"check:{reader.name}"
    for unit in all_units:
        unread = [each for each in unit.sources()
                  if each in wanted and not mark(each, reader).exists()]
        if unread:
            more = f" and {len(unread) - 1} more" if unread[1:] else ""
            jobs.append(Job(f"{part} {unread[0].relative_to(ROOT)}{more}",
                            partial(read, reader, unit, unread), part, guess_s=10 + 2 * len(unread),
                            command=f"./dev check {reader.name}"))
    return jobs or [Job(f"{part} (all {len(wanted)} files are known to be fine)",
                        partial(verdict, part, True), part)]


def cpp_files(names: list[str]) -> list[Path]:
    paths = (ROOT / name for name in names if name.endswith((".cc", ".h")))
    return [path for path in paths if path.exists()]


def flake8() -> bool:
    return run(["flake8", "dev", "bench", "examples", "sim", "tests", "tools"], quiet=True) == 0


def mypy() -> bool:
    return run(["mypy", "--cache-dir", BUILD / "mypy"], quiet=True) == 0


def lint_command(words: list[str]) -> int:
    files = [(ROOT / word).resolve() for word in words]
    if missing := [word for word, path in zip(words, files) if not path.is_file()]:
        raise DevError(f"there is no file {' '.join(missing)}")
    results = [not each.tally.failed for each in Schedule(jobs_for(files or None), {}).run()]
    results += [] if files else [flake8(), mypy()]
    say("lint: " + ("fine" if all(results) else "with findings"))
    return 0 if all(results) else 1
