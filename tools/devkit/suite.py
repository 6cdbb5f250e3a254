"""./dev test and ./dev soak: choose parts (selection.py), run their jobs (schedule.py), and report.

The last line of the output counts the runs of test cases over all parts, and the different tests
among them: "N passed, M failed, K skipped (D distinct tests)".
"""
import argparse
import os
import re
import signal
import time

from . import changes, durations, packages, parts, programs, selection
from .common import DevError, Stopwatch, Tally, failure, say
from .parts import Part, Size
from .schedule import Job, Outcome, Schedule, total_of
from .selection import Selection

SLOWEST_TOLD = 10
# Names under which parts are known, too.
SECOND_NAMES = {"voting": "quorum_mode", "service": "proxy_program", "site": "dashboard_program",
                "program": "relay", "server": "node"}


def read_options(name: str, words: list[str]) -> argparse.Namespace:
    options = programs.parser(name, "Builds and runs tests. Without arguments it runs every test "
                                    "once. docs/testing.md describes the parts.")
    options.add_argument("names", nargs="*", help="only parts with one of these in their name")
    size = options.add_mutually_exclusive_group()
    size.add_argument("--changed", action="store_true",
                      help="only the tests that uncommitted and unpushed changes can affect")
    size.add_argument("--all", action="store_true",
                      help="every sanitizer, all seeds, fuzz targets, mutants and package proofs")
    options.add_argument("--since", metavar="COMMIT", help="count as changed what differs from it")
    options.add_argument("--filter", default="", help="only test cases with this in their name")
    options.add_argument("--rewrite", nargs="?", const="banyan-1", metavar="TARGET",
                         help="put replies into the transcripts: ./dev test transcripts --rewrite")
    options.add_argument("--seeds", type=seed_range, help="of each simulated world: 1..1000")
    options.add_argument("--list", action="store_true", help="print the parts and stop")
    options.add_argument("--minutes", type=float, default=10, help="how long soak goes on")
    return options.parse_args(words)


def seed_range(text: str) -> str:
    if not re.fullmatch(r"\d+(\.\.\d+)?", text):
        raise argparse.ArgumentTypeError(f"{text} is neither a number nor a range such as 1..1000")
    return text


def is_named(part: Part, names: list[str], takes_all: bool) -> bool:
    """What only --all runs takes long, so a word that happens to be in its name does not choose
    it. The unit tests without sanitizers are the exception."""
    is_extra = not selection.is_threaded(part) if part.name.startswith("tsan:") else \
        not part.program and part.name.startswith(selection.ONLY_IN_ALL)

    def matches(name: str) -> bool:
        kind, colon, rest = name.partition(":")
        if part.name == kind + colon + SECOND_NAMES.get(rest, rest):
            return True
        return name in part.name and (takes_all or not is_extra)
    return any(map(matches, names))


def select(options: argparse.Namespace) -> Selection:
    if options.since:
        change = changes.since(options.since)
    else:
        change = changes.unpushed() if options.changed else changes.unverified()
    candidates = parts.all_parts(None if options.all else change.files)
    if options.names:
        candidates = [part for part in candidates if is_named(part, options.names, options.all)]
        if not candidates:
            raise DevError(f"no part is called {' or '.join(options.names)}: ./dev test --list")
    if options.changed:
        say(f"{len(change.files)} files have changed since {change.since}")
        return selection.affected(candidates, change) if change.files else Selection()
    if options.all or options.names or options.list:
        return Selection(candidates)
    return selection.usual(candidates, change)


def jobs_of(chosen: Selection, options: argparse.Namespace) -> list[Job]:
    size = Size(options.all or bool(options.names), options.seeds, options.filter, options.rewrite,
                chosen.process_tests, chosen.worlds, chosen.targets)
    needs, jobs = parts.Builds(), []
    for part in chosen.parts:
        its = part.jobs(size, needs)
        if not its and part.name == "check:tidy":
            chosen.not_run.append("check:tidy, because no C++ file has changed (./dev lint reads "
                                  "all)")
        jobs += its
    return needs.jobs() + jobs


def run_jobs(jobs: list[Job], options: argparse.Namespace) -> list[Outcome]:
    outcomes = Schedule(jobs, durations.load()).run()
    if not options.filter:  # a filter shortens jobs and leaves their names
        durations.save({each.job.name: each.duration for each in outcomes
                        if each.duration and each.tally.passed and not each.tally.failed})
    return outcomes


def slowest(seconds: dict[str, float]) -> str:
    ranked = sorted(seconds.items(), key=lambda item: -item[1])[:SLOWEST_TOLD]
    return "\n".join(f"{took:8.1f} s  {name}" for name, took in ranked)


def report_durations(outcomes: list[Outcome], total: Tally) -> None:
    by_part: dict[str, float] = {}
    tests = dict(total.tests)
    for each in outcomes:
        if each.duration:
            by_part[each.job.part] = by_part.get(each.job.part, 0) + each.duration.seconds
            if each.job.name in tests:  # the job is one test
                tests[each.job.name] = each.duration.seconds
    if len(by_part) > 1:
        say(f"The slowest parts, as the sum of their jobs:\n{slowest(by_part)}")
    if len(tests) > 1:
        say(f"The slowest tests:\n{slowest(tests)}")


def test_command(words: list[str]) -> int:
    options = read_options("test", words)
    watch = Stopwatch()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the tests are ended too
    try:
        packages.install_for_tests()
        chosen = select(options)
        if options.list:
            say("\n".join(listing(chosen)))
            return 0
        outcomes = run_jobs(jobs_of(chosen, options), options)
        total = total_of(outcomes)
        report_durations(outcomes, total)
        for sentence in chosen.not_run:
            say(f"not run: {sentence}")
        if options.filter and not total.tests:
            raise DevError(f"no test has {options.filter} in its name")
    except DevError as error:
        say(str(error))
        total = failure("dev test")
    for name in total.failures:
        say(f"failed: {name}")
    say(f"in {watch}")
    say(f"{total.line()} ({len(total.tests)} distinct tests)")
    return 1 if total.failed else 0


def listing(chosen: Selection) -> list[str]:
    if chosen.process_tests is None:
        return [part.name for part in chosen.parts]
    return [part.name for part in chosen.parts if part.name not in ("processes", "interop")] + \
        sorted(chosen.process_tests)


def soak_command(words: list[str]) -> int:
    """Repeats the chosen parts until one fails or the time is up. Tests that have a bigger size for
    this see BANYAN_SOAK in their environment."""
    os.environ["BANYAN_SOAK"] = "1"
    options = read_options("soak", words)
    chosen = select(options)
    chosen.parts = [part for part in chosen.parts if not part.name.startswith(("check:", "build:"))]
    jobs = jobs_of(chosen, options)
    if not jobs:
        raise DevError("there is no such test to repeat")
    end, rounds = None, 0
    while end is None or time.monotonic() < end:
        rounds += 1
        say(f"== round {rounds}")
        began = time.monotonic()
        outcomes = Schedule(jobs, durations.load()).run()
        if (total := total_of(outcomes)).failed:
            say(f"failed in round {rounds}: {', '.join(total.failures)}")
            return 1
        building_s = sum(each.duration.seconds for each in outcomes
                         if each.duration and each.job.part.startswith("build:"))
        end = end or began + building_s + options.minutes * 60
    say(f"soak: {rounds} rounds without a failure")
    return 0
