"""./dev check, fmt and lint: what can be said about the source without testing it."""
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial
from pathlib import Path

from . import builds, changes, lint, pages
from .common import CPUS, ROOT, DevError, Tally, run, say, tracked_files, verdict
from .schedule import Job, Lane, Schedule, total_of

CLANG_FORMAT = "clang-format-22"


def cpp_files() -> list:
    folders = ("src", "sim", "fuzz", "bench", "tests", "tools", "examples")
    return tracked_files(*[f"{folder}/*{suffix}" for folder in folders for suffix in (".cc", ".h")])


def in_batches(command: list, files: list, size: int = 16) -> bool:
    """Runs the command over the files on all processors; true when every batch succeeded."""
    batches = [files[at:at + size] for at in range(0, len(files), size)]
    with ThreadPoolExecutor(CPUS) as pool:
        codes = list(pool.map(lambda batch: run([*command, *batch], quiet=True), batches))
    return not any(codes)


def formatted() -> bool:
    """Starting the formatter takes ten times as long as reading a file: each gets many of them."""
    files = cpp_files()
    with ThreadPoolExecutor(CPUS) as pool:
        found = pool.map(misformatted, [files[at::CPUS] for at in range(CPUS)])
    wrong = sorted({name for names in found for name in names})
    if wrong:
        say("not formatted (./dev fmt does it): " + " ".join(wrong))
    return not wrong


def misformatted(files: list[Path]) -> set[str]:
    try:
        done = subprocess.run([CLANG_FORMAT, "--dry-run", "-Werror", *files], text=True,
                              stderr=subprocess.PIPE)
    except FileNotFoundError:
        raise DevError(f"{CLANG_FORMAT} is not installed: run ./dev setup") from None
    wrong = {str(path.relative_to(ROOT)) for path in files if f"{path}:" in done.stderr}
    return wrong if done.returncode == 0 or wrong else {done.stderr.strip()}


def script(name: str, *arguments: str) -> bool:
    return run([sys.executable, f"tools/{name}.py", *arguments], quiet=True) == 0


def tools_tests() -> bool:
    return run([sys.executable, "-m", "unittest", "discover", "-s", "tools/tests", "-p",
                "*_test.py"], quiet=True) == 0


CHECKS: dict[str, Callable[[], bool]] = {
    "format": formatted,
    "layers": partial(script, "check_layers"),
    "sizes": partial(script, "check_sizes"),
    "headers": partial(script, "check_headers"),
    "docs": partial(script, "check_docs"),
    "flake8": lint.flake8,
    "mypy": lint.mypy,
    "tools": tools_tests,
    "pages": pages.are_fresh,
}
NAMES = [*CHECKS, *lint.READERS]


def run_check(name: str) -> Tally:
    tally = verdict(f"check:{name}", CHECKS[name]())
    if name == "tools":  # these are tests with real processes and time limits
        tally.failures = [replace(each, may_be_flaky=True) for each in tally.failures]
    return tally


def check_jobs(names: list[str], changed: list[str] | None, after: tuple[str, ...]) -> list[Job]:
    """`changed`: the files for clang-tidy; None for all. `after` builds what writes the pages."""
    jobs = [Job(f"check:{name}", partial(run_check, name), after=after if name == "pages" else (),
                lane=Lane.waiting if name == "tools" else Lane.computing,
                guess_s=100 if name == "headers" else 10, command=f"./dev check {name}")
            for name in names if name in CHECKS]
    if lint.TIDY.name in names:
        jobs += lint.jobs_for(None if changed is None else lint.cpp_files(changed))
    if lint.PORTABLE.name in names:  # few runs have it, so it cannot rely on an earlier one
        jobs += lint.jobs_for(None, lint.PORTABLE)
    return jobs


def check_command(words: list[str]) -> int:
    if unknown := set(words) - set(NAMES):
        raise DevError(f"no check {' '.join(sorted(unknown))}; there are {', '.join(NAMES)}")
    names = words or [name for name in NAMES if name != lint.PORTABLE.name]
    change = changes.unverified()
    jobs = [builds.job(pages.PRESET, "renderer", [pages.RENDERER])] if "pages" in names else []
    jobs += check_jobs(names, change.files, tuple(job.name for job in jobs))
    total = total_of(Schedule(jobs, {}).run())
    if "tidy" in names and not lint.cpp_files(change.files):
        say(f"not run: check:tidy, because no C++ file has changed since {change.since}")
    say(total.line())
    return 1 if total.failed else 0


def format_command(_: list[str]) -> int:
    return 0 if in_batches([CLANG_FORMAT, "-i"], cpp_files()) else 1
