"""./dev soak: searches for rare faults by running tests many times. No failure is excused here."""
import argparse
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace

from . import durations, flaky, parts, platforms, quick, suite, summary
from .common import CPUS, DevError, Tally, say
from .flaky import FlakyTest, Record
from .schedule import Job, Lane, Schedule, total_of

FLAKY_RUNS = 50
BUSY_LOOP = "import os, sys\nparent = int(sys.argv[1])\nwhile os.getppid() == parent: pass"


def soak_command(words: list[str]) -> int:
    parser = suite.parser("soak", "Repeats tests until one fails or the time is over.")
    parser.add_argument("--minutes", type=float, default=10, help="how long it goes on")
    parser.add_argument("--flaky", action="store_true",
                        help="run the flaky tests that are waiting, under load, and say how often "
                             "each fails")
    parser.add_argument("--times", type=int, default=FLAKY_RUNS,
                        help=f"how often --flaky runs each; fewer than {FLAKY_RUNS} forget none")
    options = parser.parse_args(words)
    if options.times < 1:
        parser.error("--times must be at least 1")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the tests are ended too
    return soak_flaky(options) if options.flaky else soak_in_rounds(options)


def soak_in_rounds(options: argparse.Namespace) -> int:
    """Tests that have a bigger size for this see BANYAN_SOAK in their environment. Parts that were
    named run with all their seeds, and otherwise each round takes the next share of them."""
    os.environ["BANYAN_SOAK"] = "1"
    chosen = suite.select(options)
    chosen.parts = [part for part in chosen.parts if not part.name.startswith(("check:", "build:"))]
    end, rounds = None, 0
    while end is None or time.monotonic() < end:
        rounds += 1
        if not (jobs := suite.jobs_of(chosen, options, share=rounds % parts.SHARES)):
            raise DevError("there is no such test to repeat")
        say(f"== round {rounds}")
        began = time.monotonic()
        outcomes = Schedule(jobs, durations.load()).run()
        if (total := total_of(outcomes)).failed:
            say("\n".join([*summary.lines_for(total.failures), f"soak: round {rounds} has failed"]))
            return 1
        building_s = sum(each.duration.seconds for each in outcomes
                         if each.duration and each.job.part.startswith("build:"))
        end = end or began + building_s + options.minutes * 60
    say(f"soak: {rounds} rounds without a failure")
    return 0


def soak_flaky(options: argparse.Namespace) -> int:
    record = Record(code=flaky.fingerprint_of_code())
    tests = [test for test in record.waiting() if options.filter in test.title and
             (not options.names or any(name in test.part for name in options.names))]
    if not tests and (options.filter or options.names):
        raise DevError("no such flaky test is waiting: ./dev soak --flaky --list")
    if not tests:
        say(record.announcement())
        return 0
    if options.list:
        say("\n".join(test.title for test in tests))
        return 0
    needs = parts.Builds()
    jobs = {test: job_of(test, needs) for test in tests}
    if (built := total_of(Schedule(needs.jobs(), {}).run())).failed:
        raise DevError("\n".join(summary.lines_for(built.failures)))
    with busy_processors():
        return 0 if try_flaky(jobs, record, options.times) else 1


def job_of(test: FlakyTest, needs: parts.Builds) -> Job | None:
    """None if this checkout has no such test."""
    size = parts.Size(test.is_full)
    is_quick = test.part.startswith(quick.PREFIX)
    for part in quick.all_parts() if is_quick else parts.all_parts([]) + platforms.PARTS:
        for job in part.jobs(size, needs) if part.name == test.part else []:
            if job.name == test.job:
                return job.only(test.case)
    return None


def run_copies(job: Job, times: int) -> list[Tally]:
    """The other lane has the lowest priority, and would hardly run beside the busy loops."""
    lane = Lane.waiting if job.lane is Lane.computing else job.lane
    copies = [replace(job, after=(), lane=lane) for _ in range(times)]
    return [each.tally for each in Schedule(copies, durations.load()).run()]


def try_flaky(jobs: dict[FlakyTest, Job | None], record: Record, times: int) -> bool:
    """Runs each test so many times, several at once, and returns whether none has failed. A test
    that passes every time is forgotten only if the code has changed since its last failure:
    otherwise its fault is rare, and still there."""
    failed_with, lines, has_failed = record.waiting(), [], False
    for test, job in jobs.items():
        tallies = run_copies(job, times) if job else []
        if all(tally == Tally() for tally in tallies):
            lines.append(f"{test.title}: this checkout has no such test; if it is gone for good, "
                         f"remove {record.folder_of(test)}")
            continue
        failed = [tally for tally in tallies if tally.failed]
        for tally in failed:
            record.keep(test, "\n\n".join(each.output for each in tally.failures))
        if failed:
            has_failed, fate = True, f"the output is in {record.folder_of(test)}"
        elif sum(bool(tally.passed) for tally in tallies) < FLAKY_RUNS:
            fate = f"it stays, because it has passed fewer than {FLAKY_RUNS} times"
        elif failed_with[test] == record.code:
            fate = "it stays, because nothing has changed since it failed"
        else:
            record.forget(test)
            fate = "it is forgotten"
        lines.append(f"{test.title}: {len(failed)} of {times} runs failed; {fate}")
    say("\n".join(lines))
    return not has_failed


@contextmanager
def busy_processors() -> Iterator[None]:
    """One process for each processor competes with the tests. They end with this one."""
    with ExitStack() as stack:
        for _ in range(CPUS):
            loop = subprocess.Popen([sys.executable, "-c", BUSY_LOOP, str(os.getpid())])
            stack.enter_context(loop)
            stack.callback(loop.kill)
        yield
