"""What every command of ./dev shares: paths, running programs, counting test cases."""
import contextlib
import json
import os
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import IO

from . import crashes

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / "build"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "banyan"
CPUS = len(os.sched_getaffinity(0))
GRACE_S = 15  # for a test that was told to end
TIMED_OUT = 124  # the exit code of a program that was ended at its limit, as timeout(1) has it


class DevError(Exception):
    """Ends the command with one line on stderr and exit code 1."""


@dataclass(frozen=True)
class Failure:
    name: str
    output: str = field(default="", compare=False)  # that shows why
    case: str = ""  # by which its job runs it alone (Job.only); empty if the job is one test
    may_be_flaky: bool = False  # it has real clocks, sockets or processes, and nothing crashed
    command: str = ""  # that repeats it; empty if it did not run


@dataclass
class Tally:
    """Runs of test cases by outcome. `failures` has the failed ones for the end of the report."""
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    failures: list[Failure] = field(default_factory=list)
    # The tests that ran, with their seconds. A test has the same name in every build, against every
    # server and with every seed, so these are the distinct tests.
    tests: dict[str, float] = field(default_factory=dict, compare=False)
    remarks: list[str] = field(default_factory=list, compare=False)  # why it failed or was skipped
    cpu_seconds: float = field(default=0, compare=False)

    def add(self, other: "Tally") -> None:
        self.passed += other.passed
        self.failed += other.failed
        self.skipped += other.skipped
        self.failures += other.failures
        self.remarks += other.remarks
        self.cpu_seconds += other.cpu_seconds
        for name, seconds in other.tests.items():
            self.tests[name] = max(seconds, self.tests.get(name, 0))

    def line(self) -> str:
        return f"{self.passed} passed, {self.failed} failed, {self.skipped} skipped"

    def save(self, path: Path) -> None:
        path.write_text(json.dumps(asdict(self)))

    @classmethod
    def load(cls, path: Path) -> "Tally":
        fields = json.loads(path.read_text())
        return cls(**fields | {"failures": [Failure(**each) for each in fields["failures"]]})


def failure(name: str, why: str = "", case: str = "", may_be_flaky: bool = False) -> Tally:
    return Tally(failed=1, failures=[Failure(name, why.rstrip(), case, may_be_flaky)],
                 remarks=[why.rstrip()] if why else [])


def verdict(name: str, holds: bool) -> Tally:
    """The tally of a single test."""
    tally = Tally(passed=1) if holds else failure(name)
    tally.tests[name] = 0
    return tally


_listener = threading.local()


@contextlib.contextmanager
def overheard() -> Iterator[list[str]]:
    """Collects what this thread says, which is printed all the same."""
    said: list[str] = []
    _listener.said = said
    try:
        yield said
    finally:
        del _listener.said


def say(text: str) -> None:
    getattr(_listener, "said", []).append(text)
    show(text)


def show(text: str) -> None:
    """Prints a line. If the output is closed (./dev up | head), the work goes on without it."""
    try:
        print(text + "\n", end="", flush=True)  # in one piece: other threads print too
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def run(args: list, timeout_s: float | None = None, quiet: bool = False, **more) -> int:
    """Runs a program in the root, returns its exit code; `quiet` shows output only on failure."""
    args = [str(arg) for arg in args]
    try:
        if not quiet:
            return subprocess.run(args, cwd=ROOT, timeout=timeout_s, **more).returncode
        done = subprocess.run(args, cwd=ROOT, timeout=timeout_s, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace", **more)
    except subprocess.TimeoutExpired as late:
        if late.stdout:
            say(text_of(late.stdout)[-8000:])
        say(f"timed out after {timeout_s:.0f} s: {' '.join(args)}")
        return TIMED_OUT
    except FileNotFoundError:
        raise DevError(f"{args[0]} is not installed: run ./dev setup") from None
    if done.returncode != 0:
        say(f"{done.stdout[-8000:]}\nexit code {done.returncode}: {' '.join(args)}")
    return done.returncode


def text_of(output: bytes | str) -> str:
    return output if isinstance(output, str) else output.decode(errors="replace")


@dataclass
class Ended:
    """What watch() knows of a program that has ended."""
    code: int
    output: str
    cpu_seconds: float


_children: set[int] = set()  # the process groups of watch()


def watch(args: list, limit_s: float, env: dict[str, str] | None = None) -> Ended:
    """Runs a test program in a process group of its own. At the limit the program gets SIGTERM and
    some time to report, and at the end whatever is left of the group is killed."""
    with tempfile.TemporaryFile() as output:
        child = subprocess.Popen([str(arg) for arg in args], cwd=ROOT, env=env, process_group=0,
                                 stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
        ended = watch_group(child.pid, limit_s, output, lambda: reap(child.pid))
    child.returncode = ended.code
    return ended


def reap(pid: int) -> tuple[int, float]:
    """The exit code of a child, and the processor time of it and of all that it has waited for."""
    _, status, usage = os.wait4(pid, 0)
    return os.waitstatus_to_exitcode(status), usage.ru_utime + usage.ru_stime


def watch_group(pid: int, limit_s: float, output: IO[bytes],
                reap_it: Callable[[], tuple[int, float]]) -> Ended:
    """The work of watch(), for a process that already leads a group and writes to `output`."""
    _children.add(pid)
    is_late = not _ends_in_time(pid, limit_s)
    if is_late:
        os.kill(pid, signal.SIGTERM)
        _ends_within(pid, GRACE_S)
    os.killpg(pid, signal.SIGKILL)  # the process is not reaped yet: the number is still its
    _children.discard(pid)
    code, cpu_seconds = reap_it()
    output.seek(0)
    text = (f"no end after {limit_s:g} s\n" if is_late else "") + text_of(output.read())
    return Ended(TIMED_OUT if is_late else code, text, cpu_seconds)


def _ends_in_time(pid: int, limit_s: float) -> bool:
    """The time in which the child waits for a processor does not count, because a job of the lowest
    priority can be starved by the other tests for half an hour."""
    granted_s, rest_s = 0.0, limit_s
    while not _ends_within(pid, rest_s):
        rest_s = _starved_seconds(pid) - granted_s
        if rest_s < limit_s / 100:
            return False
        granted_s += rest_s
    return True


def _starved_seconds(pid: int) -> float:
    try:
        return int(Path(f"/proc/{pid}/schedstat").read_text().split()[1]) / 1e9
    except OSError:  # the kernel keeps no such statistics
        return 0


def _ends_within(pid: int, seconds: float) -> bool:
    """Waits for the end of a child without reaping it."""
    try:
        descriptor = os.pidfd_open(pid)
    except ProcessLookupError:
        return True
    try:
        return bool(select.select([descriptor], [], [], seconds)[0])
    finally:
        os.close(descriptor)


def end_children() -> None:
    """For an interrupted run: the programs of watch() do not get the terminal's signals."""
    children = list(_children)
    for pid in children:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGTERM)
    for pid in children:
        _ends_within(pid, GRACE_S)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(pid, signal.SIGKILL)


def count_crash(tally: Tally, name: str, ended: Ended) -> None:
    """After a crash of the test program or of one that it started, the tally has a failure that
    shows the crash, and none that may be flaky."""
    if -ended.code not in crashes.FATAL_SIGNALS and not crashes.find(ended.output):
        return
    tally.failures = [replace(each, may_be_flaky=False) for each in tally.failures]
    if not any(each.output == ended.output.rstrip() or crashes.find(each.output)
               for each in tally.failures):
        tally.add(failure(f"{name} (a crash)", ended.output))


def run_counted(args: list, name: str, limit_s: float, env: dict[str, str] | None = None) -> Tally:
    """Runs a runner that leaves its counts in the file it is given as --tally."""
    with tempfile.TemporaryDirectory(prefix="banyan-tally-") as folder:
        path = Path(folder) / "tally.json"
        ended = watch([*args, "--tally", path], limit_s, env)
        tally = Tally.load(path) if path.exists() else Tally()
    if (ended.code != 0 or tally == Tally()) and not tally.failed:
        tally.add(failure(f"{name} (exit code {ended.code})", ended.output, may_be_flaky=True))
    count_crash(tally, name, ended)
    tally.remarks = [ended.output.rstrip()] if ended.output else []
    tally.cpu_seconds = ended.cpu_seconds
    return tally


def git(*words: str) -> list[str]:
    """The lines that git prints; none when it fails, as for a branch that a clone lacks."""
    if not shutil.which("git"):
        return []
    done = subprocess.run(["git", "-c", "core.quotePath=false", *words], cwd=ROOT,
                          capture_output=True, text=True)
    return done.stdout.splitlines() if done.returncode == 0 else []


def tracked_files(*patterns: str) -> list[Path]:
    """Files that git tracks or would track, matching the patterns; deleted ones left out."""
    listed = subprocess.run(
        ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *patterns],
        cwd=ROOT, capture_output=True, check=True)
    names = sorted({name for name in listed.stdout.decode().split("\0") if name})
    return [ROOT / name for name in names if (ROOT / name).is_file()]


class Stopwatch:
    def __init__(self):
        self.start = time.monotonic()

    def seconds(self) -> float:
        return time.monotonic() - self.start

    def __str__(self) -> str:
        return f"{self.seconds():.1f} s"


class Progress:
    """Says how far long work has come, but not more often than twice a minute."""
    EVERY_S = 30

    def __init__(self) -> None:
        self.silence = Stopwatch()

    def report(self, text: str) -> None:
        if self.silence.seconds() >= self.EVERY_S:
            show(f"...   {text}")
            self.silence = Stopwatch()


def fail_hard(message: str) -> None:
    print(f"dev: {message}", file=sys.stderr)
    sys.exit(1)
