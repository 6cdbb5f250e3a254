"""./dev test: chooses parts (selection.py), runs their jobs (schedule.py), runs failed tests again
(retry.py), and reports (summary.py).

The last line of the output counts the runs of test cases over all parts, and the different tests
among them: "N passed, M failed, K skipped (D distinct tests)".
"""
import argparse
import re
import signal

from . import (changes, durations, packages, parts, platforms, programs, quick, retry, selection,
               summary)
from .common import DevError, Stopwatch, Tally, failure, say
from .flaky import Record, fingerprint_of_code
from .parts import Part, Size
from .retry import Verdict
from .schedule import Job, Outcome, Schedule, total_of
from .selection import Selection

SLOWEST_TOLD = 10
PROCESS_PARTS = ("processes", "interop")
# Names under which parts are known, too.
SECOND_NAMES = {"voting": "quorum_mode", "service": "proxy_program", "site": "dashboard_program",
                "program": "relay", "server": "node"}


def parser(name: str, about: str) -> argparse.ArgumentParser:
    """The options that choose tests, for ./dev test and ./dev soak."""
    options = programs.parser(name, f"{about} docs/internals/testing.md describes the parts.")
    options.add_argument("names", nargs="*", help="only parts with one of these in their name")
    size = options.add_mutually_exclusive_group()
    size.add_argument("--changed", action="store_true",
                      help="only the tests that uncommitted and unpushed changes can affect")
    size.add_argument("--full", action="store_true",
                      help="every test once, with assertions, sanitizers and the linters")
    size.add_argument("--rest", action="store_true",
                      help="what continuous integration runs after the short run")
    size.add_argument("--long", action="store_true",
                      help="the long process tests, which --rest leaves out")
    size.add_argument("--all", action="store_true",
                      help="every sanitizer, all seeds, fuzz targets, mutants, package proofs, "
                           "ARM and the newest compilers")
    options.add_argument("--since", metavar="COMMIT", help="count as changed what differs from it")
    options.add_argument("--filter", default="", help="only test cases with this in their name")
    options.add_argument("--rewrite", nargs="?", const="banyan-1", metavar="TARGET",
                         help="put replies into the transcripts: ./dev test transcripts --rewrite")
    options.add_argument("--seeds", type=seed_range, help="of each simulated world: 1..1000")
    options.add_argument("--list", action="store_true", help="print the parts and stop")
    return options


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


def named(candidates: list[Part], options: argparse.Namespace) -> list[Part]:
    if found := [part for part in candidates if is_named(part, options.names, options.all)]:
        return found
    raise DevError(f"no part is called {' or '.join(options.names)}: ./dev test --list")


def names_quick_parts(options: argparse.Namespace) -> bool:
    return bool(options.names) and all(name.startswith(quick.PREFIX) for name in options.names)


def is_short(options: argparse.Namespace) -> bool:
    """An option that picks tests picks among all of them."""
    return not (is_narrowed(options) or options.full or options.rest or options.all or options.list)


def select(options: argparse.Namespace) -> Selection:
    if names_quick_parts(options):
        return Selection(named(quick.all_parts(), options))
    if any(name.startswith(quick.PREFIX) for name in options.names):
        raise DevError("the parts of the short run cannot be named together with others")
    if options.since:
        change = changes.since(options.since)
    else:
        change = changes.unpushed() if options.changed else changes.unverified()
    candidates = parts.all_parts(None if options.all else change.files) + platforms.PARTS
    if options.names:
        candidates = named(candidates, options)
    if options.changed:
        count = len(change.files) + len(change.reworded)
        say(f"{count} files have changed since {change.since}")
        return selection.affected(candidates, change) if count else Selection()
    if options.long:
        return Selection([part for part in candidates if part.name in PROCESS_PARTS],
                         {test.title for test in selection.long_tests()})
    if options.all or options.names or options.list:
        return Selection(candidates)
    if options.rest:
        return quick.rest_of(selection.usual(candidates, change))
    return selection.full(candidates)


def is_full(options: argparse.Namespace) -> bool:
    return options.all or bool(options.names) and not names_quick_parts(options)


def is_narrowed(options: argparse.Namespace) -> bool:
    return any([options.names, options.changed, options.long, options.since, options.filter,
                options.seeds, options.rewrite])


def is_whole(options: argparse.Namespace) -> bool:
    """Whether the run checks all that is new, so that later runs need not check it again."""
    return not is_narrowed(options) and not is_short(options)


def jobs_of(chosen: Selection, options: argparse.Namespace, share: int = 0) -> list[Job]:
    size = Size(is_full(options), options.seeds, options.filter, options.rewrite,
                chosen.process_tests, chosen.worlds, chosen.targets, share,
                parts.FEW_MUTATIONS if options.rest or options.changed else parts.MUTATIONS)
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
            by_part[each.job.part] = by_part.get(each.job.part, 0) + each.duration.cpu_seconds
            if each.job.name in tests:  # the job is one test
                tests[each.job.name] = each.duration.seconds
    if len(by_part) > 1:
        say(f"The parts that took the most processor time:\n{slowest(by_part)}")
    if len(tests) > 1:
        say(f"The slowest tests:\n{slowest(tests)}")


def judge(jobs: list[Job], options: argparse.Namespace, record: Record) -> Verdict:
    outcomes = run_jobs(jobs, options)
    if options.no_retry:
        verdict = Verdict(total_of(outcomes))
    else:
        verdict = retry.verdict_after_retries(outcomes, record, is_full(options))
    report_durations(outcomes, verdict.total)
    return verdict


def conclude(verdict: Verdict, watch: Stopwatch) -> int:
    """Prints the end of the report, and returns the exit code."""
    total = verdict.total
    say("\n".join([*summary.lines_for(total.failures, verdict.flaky), f"in {watch}",
                   f"{total.line()} ({len(total.tests)} distinct tests)"]))
    return 1 if total.failed else 0


def read_options(words: list[str]) -> argparse.Namespace:
    options = parser("test", "Builds and runs tests. Without arguments it makes the short run.")
    options.add_argument("--no-retry", action="store_true",
                         help="do not run a failed test again to see whether it is flaky")
    options.add_argument("--minutes", help=argparse.SUPPRESS)  # only ./dev soak uses it
    return options.parse_args(words)


def test_command(words: list[str]) -> int:
    options = read_options(words)
    watch = Stopwatch()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the tests are ended too
    try:
        if not options.list:
            say(Record().announcement())
        if is_short(options) or names_quick_parts(options):
            packages.install("run")
        else:
            packages.install_for_tests()
        chosen = quick.short_run() if is_short(options) else select(options)
        if options.list:
            say("\n".join(listing(chosen)))
            return 0
        commit = changes.committed_head()
        verdict = judge(jobs_of(chosen, options), options, Record(code=fingerprint_of_code()))
        for sentence in chosen.not_run:
            say(f"not run: {sentence}")
        if options.filter and not verdict.total.tests and not verdict.total.failed:
            raise DevError(f"no test has {options.filter} in its name")
        if is_whole(options) and not verdict.total.failed:
            changes.record_pass(commit)
    except DevError as error:
        say(str(error))
        verdict = Verdict(failure("dev test"))
    return conclude(verdict, watch)


def listing(chosen: Selection) -> list[str]:
    if chosen.process_tests is None:
        return [part.name for part in chosen.parts]
    return [part.name for part in chosen.parts if part.name not in PROCESS_PARTS] + \
        sorted(chosen.process_tests)


def durations_command(_: list[str]) -> None:
    candidates = [*selection.full(parts.all_parts([])).parts, *quick.all_parts()]
    names = [job.name for part in candidates if part.name != "check:portable"
             for job in part.jobs(Size(), parts.Builds())]
    say(f"{durations.COMMITTED.name} has the durations of {durations.commit(names)} jobs")
