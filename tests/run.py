#!/usr/bin/env python3
"""Runs the tests that drive whole servers: every function test_*(nodes) of the given files.

Each test runs in a process of its own with a time limit, in a network namespace of its own where
that is allowed, with a fresh Nodes (tests/lib/nodes.py) as argument, and prints one line. A test
that raises Skip is counted as skipped. A test that needs more than the usual time says so:
test_x.limit_s = 120. A crash of one of our programs fails the test, unless it says
test_x.crashes_on_purpose = True. Unlike ./dev test, this program never runs a failed test again.
"""
import argparse
import json
import os
import signal
import subprocess
import sys
import traceback
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import asdict
from functools import cache, partial
from pathlib import Path
from types import ModuleType

TESTS = Path(__file__).resolve().parent
sys.path[:0] = [str(TESTS), str(TESTS.parent / "tools")]

from devkit import crashes, durations, forks, process_tests
from devkit.common import DevError, Tally
from devkit.schedule import Schedule, total_of
from lib import own_disk, own_network, uses
from lib.assertions import load
from lib.nodes import Nodes, Skip

LIMIT_S = 60
ON_DISK = ("storage", "packages")  # the areas whose tests are about files


class OutOfTime(BaseException):
    """No Exception, so that a test's own handlers of errors do not swallow it."""


def describe(files: list[Path]) -> list[process_tests.ProcessTest]:
    found = []
    for path in map(Path.resolve, files):
        for name, test in vars(load(path)).items():
            if name.startswith("test_") and callable(test):
                found.append(process_tests.ProcessTest(
                    str(path), name, getattr(test, "limit_s", LIMIT_S), getattr(test, "peers", []),
                    uses.programs(test), uses.modules(path),
                    getattr(test, "crashes_on_purpose", False)))
    return found


@cache
def module_of(path: Path, text: bytes) -> ModuleType:
    """With the text among the arguments, a file is loaded again when it has been edited."""
    return load(path)


def prepare(path: str, name: str) -> forks.Work:
    """In the fork server, so that a file is loaded once for all its tests."""
    file = Path(path)
    try:
        return partial(run_one, file, getattr(module_of(file, file.read_bytes()), name))
    except Exception:  # an edit has broken the file; the child reports the same error
        return lambda: run_one(file, getattr(load(file), name))


def run_one(path: Path, test: Callable[[Nodes], None]) -> int:
    """In the child: runs one test here and now."""
    if not path.stem.endswith("_proof"):  # proofs install packages
        own_network.enter()
    nodes = Nodes()
    needs_disk = path.parent.name in ON_DISK or hasattr(test, "needs_disk")
    with nullcontext() if needs_disk else own_disk.in_memory(nodes.folder):
        return run_with(nodes, test)


def run_with(nodes: Nodes, test: Callable[[Nodes], None]) -> int:
    # A test that is told to end at its limit still reports and cleans up.
    signal.signal(signal.SIGTERM, lambda *_: (_ for _ in ()).throw(OutOfTime("out of time")))
    try:
        test(nodes)
        return 0
    except Skip as reason:
        print(reason)
        return process_tests.SKIPPED
    except BaseException:  # an interrupt too must not leave servers behind
        traceback.print_exc()
        print(nodes.logs())
        return 1
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        crashes.print_reports(nodes.folder)
        nodes.close()


def with_stalls(longest_ms: int) -> dict[str, str]:
    """The environment in which a test and its servers are held up now and then."""
    library = TESTS.parent / "build/stalls.so"
    library.parent.mkdir(exist_ok=True)
    subprocess.run(["gcc", "-O2", "-shared", "-fPIC", "-o", library, TESTS / "lib/stalls.c"],
                   check=True)
    return {"LD_PRELOAD": str(library), "STALLS_MS": str(longest_ms)}


def run_all(tests: list[process_tests.ProcessTest], jobs: int | None, env: dict[str, str]) -> Tally:
    schedule = Schedule([process_tests.job_of(test, "processes", env) for test in tests],
                        durations.load(), waiting_max=jobs)
    return total_of(schedule.run())


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("files", nargs="*", type=Path, help="default: tests/*/*_test.py")
    arguments.add_argument("--filter", default="", help="only tests with this in FILE.NAME")
    arguments.add_argument("--jobs", type=int,
                           help="tests at once; default: as many as the processors can serve")
    arguments.add_argument("--server", help="our server program")
    arguments.add_argument("--previous", type=Path, metavar="DIR",
                           help="the programs of an earlier version, for the tests of upgrades")
    arguments.add_argument("--repeat", type=int, default=1, help="run each test so many times")
    arguments.add_argument("--stalls", type=int, metavar="MS",
                           help="hold tests and servers up at random, for up to so long each time")
    arguments.add_argument("--list", action="store_true", help="print the names and stop")
    arguments.add_argument("--tally", type=Path, help="leave the counts in this file")
    arguments.add_argument("--serve", action="store_true", help=argparse.SUPPRESS)
    arguments.add_argument("--describe", action="store_true", help=argparse.SUPPRESS)
    options = arguments.parse_args()
    if options.server:
        os.environ["BANYAN_SERVER"] = str(Path(options.server).resolve())
    if options.previous:
        os.environ["BANYAN_PREVIOUS"] = str(options.previous.resolve())
    if options.serve:
        crashes.watch_children()
        forks.serve(prepare)
        return 0
    if options.describe:
        print(json.dumps([asdict(test) for test in describe(options.files)]))
        return 0
    tests = process_tests.discover(options.files or sorted(TESTS.glob("*/*_test.py")),
                                   options.filter)
    if options.list:
        print("\n".join(test.title for test in tests))
        return 0
    total = run_all(tests * options.repeat, options.jobs,
                    with_stalls(options.stalls) if options.stalls else {})
    if options.tally:
        total.save(options.tally)
    else:
        print(total.line())
    return 1 if total.failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except DevError as error:
        sys.exit(str(error))
