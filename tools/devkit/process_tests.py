"""The tests that drive whole programs (tests/AREA/*_test.py), as jobs: each runs in a process of
its own, which tests/run.py provides."""
import json
import os
import subprocess
import sys
import threading
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from . import peers
from .common import CACHE, ROOT, DevError, Stopwatch, Tally, count_crash, failure
from .forks import ForkServer
from .schedule import LEAST_SHARE, Job, Lane

RUNNER = ROOT / "tests/run.py"
SKIPPED = 75  # the exit code of a test that cannot run here
# The time limit only ends a test that hangs, so a test gets several times what it asks for.
PATIENCE = 3
# The browser keeps a processor busy. Nobody waits for its processes, so their time is missing from
# the measured time of a test.
BROWSER = "chromium-headless-shell"
# Many tests start Python or Node.js, which would otherwise compile the same libraries each time.
VARIABLES = {"PYTHONUNBUFFERED": "1", "PYTHONDONTWRITEBYTECODE": "",
             "PYTHONPYCACHEPREFIX": str(CACHE / "python"),
             "NODE_COMPILE_CACHE": str(CACHE / "node")}
_servers: dict[frozenset[tuple[str, str]], ForkServer] = {}
_servers_lock = threading.Lock()


@dataclass(frozen=True)
class ProcessTest:
    path: str
    name: str
    limit_s: float
    peers: list[str]     # of peers.PACKAGES
    programs: list[str]  # that it starts: ours, besides the server, the browser and npm
    modules: list[str]   # the Python files that it imports, its own among them
    crashes_on_purpose: bool

    @property
    def title(self) -> str:
        return f"{Path(self.path).stem}.{self.name}"

    @property
    def area(self) -> str:
        return Path(self.path).parent.name


def discover(files: list[Path], wanted: str = "") -> list[ProcessTest]:
    """The tests of these files with `wanted` in their titles. Another process imports the files."""
    if not files:
        return []
    done = subprocess.run([sys.executable, RUNNER, "--describe", *files], capture_output=True,
                          text=True, env=os.environ | VARIABLES)
    if done.returncode != 0:
        raise DevError(f"the tests cannot be imported:\n{done.stderr[-3000:]}")
    tests = [ProcessTest(**each) for each in json.loads(done.stdout)]
    return [test for test in tests if wanted in test.title]


def fork_server(env: dict[str, str]) -> ForkServer:
    """There is one for each environment, because tests read variables while they are imported."""
    key = frozenset(env.items())
    with _servers_lock:
        if key not in _servers:
            _servers[key] = ForkServer([sys.executable, str(RUNNER), "--serve"], env)
        return _servers[key]


def run_test(test: ProcessTest, env: dict[str, str]) -> Tally:
    if lacking := [peer for peer in test.peers if not peers.provide(peer)]:
        return Tally(skipped=1, remarks=[peers.how_to_get(lacking[0])])
    stopwatch = Stopwatch()
    server = fork_server(os.environ | env | VARIABLES)
    ended = server.watch([test.path, test.name], test.limit_s * PATIENCE)
    if ended.code == SKIPPED and not test.peers:
        tally = Tally(skipped=1, remarks=[ended.output.strip()])
    elif ended.code == SKIPPED:
        tally = failure(test.title, f"It must not be skipped, since its peers are installed: "
                                    f"{ended.output}")
    elif ended.code:
        tally = failure(test.title, ended.output, may_be_flaky=True)
    else:
        tally = Tally(passed=1)
    if not test.crashes_on_purpose:
        count_crash(tally, test.title, ended)
    if tally.failed:
        tally.passed = tally.skipped = 0
    if not tally.skipped:
        tally.tests[test.title] = stopwatch.seconds()
    tally.cpu_seconds = ended.cpu_seconds
    return tally


def job_of(test: ProcessTest, part: str, env: dict[str, str], after: tuple[str, ...] = ()) -> Job:
    """A test that has not been measured yet is taken for a long one if it has a long limit."""
    return Job(test.title, partial(run_test, test, env), part, Lane.waiting, after,
               cpus=0.5, least_cpus=1 if BROWSER in test.programs else LEAST_SHARE,
               guess_s=test.limit_s / 20, command=f"./dev test {part} --filter {test.title}")
