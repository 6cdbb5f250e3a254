"""The short run of ./dev test. It uses the release build and the packages of ./dev up, and needs
neither root nor git."""
from dataclasses import replace
from fnmatch import fnmatch
from functools import cache

from . import graph, parts, process_tests
from .common import ROOT, DevError
from .parts import Builds, Part, Size
from .process_tests import ProcessTest
from .schedule import Job
from .selection import Selection

PREFIX = "quick"  # of the names of its parts
PRESET = "release"
CHOICE = ROOT / "tests/quick.txt"
PROGRAMS = ["banyan-installed", "banyan-client-driver"]
# The workers of a simulated node interleave only in a build with assertions.
WORLD_TESTS = "sim_test"
LEFT_OUT = ("most process tests; the tests with Redis, Valkey, other clients and a browser; the "
            "simulations; assertions, sanitizers and fuzzing; the linters (./dev test --full runs "
            "them)")


@cache
def chosen_tests() -> list[ProcessTest]:
    lines = [line.split() for line in CHOICE.read_text().splitlines() if line[:1].isalpha()]
    rows = [(ROOT / f"tests/{file}_test.py", f"test_{pattern}") for file, pattern in lines]
    tests = process_tests.discover(sorted({path for path, _ in rows}))
    chosen: dict[str, ProcessTest] = {}
    for path, pattern in rows:
        found = [test for test in tests if test.path == str(path) and fnmatch(test.name, pattern)]
        if not found:
            raise DevError(f"{CHOICE.relative_to(ROOT)} names {pattern}, which {path.name} lacks")
        chosen |= {test.title: test for test in found}
    return list(chosen.values())


def process_jobs(size: Size, needs: Builds) -> list[Job]:
    env = {"BANYAN_SERVER": str(parts.server(PRESET))} | size.environment()
    return [process_tests.job_of(test, f"{PREFIX}-processes", env,
                                 needs.need(PRESET, "programs", PROGRAMS))
            for test in chosen_tests() if size.takes(test)]


def all_parts() -> list[Part]:
    programs = [name for name in graph.load(PRESET).unit_tests() if name != WORLD_TESTS]
    if not programs:
        raise DevError("CMake has not found GoogleTest with GoogleMock. Install them, and run "
                       f"cmake build/{PRESET}")
    return [*(parts.unit_part(PREFIX, program) for program in programs),
            parts.transcript_part(f"{PREFIX}-transcripts", PRESET, ["banyan", "proxy"]),
            Part(f"{PREFIX}-processes", process_jobs)]


def short_run() -> Selection:
    return Selection(all_parts(), not_run=[LEFT_OUT])


def rest_of(usual: Selection) -> Selection:
    """Leaves out the process tests of the short run. Its unit tests and transcripts run again,
    with assertions and sanitizers."""
    done = {test.title for test in chosen_tests()}
    assert usual.process_tests is not None
    not_run = [*usual.not_run, f"the {len(done)} process tests that ./dev test runs"]
    return replace(usual, process_tests=usual.process_tests - done, not_run=not_run)
