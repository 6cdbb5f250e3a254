"""Tells a test that the change has broken from one that is flaky, by running it again alone.

Only a failure that may be flaky is repeated (Failure.may_be_flaky). The run passes in spite of a
few flaky tests, and keeps each in the record of flaky.py, because each reports a fault.
Known flaky tests are not simply ignored, since they would then miss real regressions.
"""
from dataclasses import dataclass, field, replace
from pathlib import Path

from .common import Failure, Tally, failure, say
from .flaky import FlakyTest, Record
from .schedule import Job, Outcome, Schedule, total_of

REPETITIONS_MAX = 2
FLAKY_MAX = 10  # in one run


@dataclass
class Verdict:
    total: Tally  # flaky tests count as passed
    flaky: list[tuple[Failure, Path]] = field(default_factory=list)  # with their kept output


def suspects(outcomes: list[Outcome]) -> list[tuple[Job, str, list[Failure]]]:
    """The cases to run again, with their jobs. One transcript may have several failures."""
    found = []
    for outcome in outcomes:
        by_case: dict[str, list[Failure]] = {}
        for each in outcome.tally.failures:
            by_case.setdefault(each.case, []).append(each)
        found += [(outcome.job, case, failures) for case, failures in by_case.items()
                  if all(each.may_be_flaky for each in failures)]
    return found


def run_again(job: Job) -> tuple[bool, list[Failure]]:
    """Whether the job has passed at last, and its failures before that. Being skipped is not
    passing."""
    failures: list[Failure] = []
    for _ in range(REPETITIONS_MAX):
        tally = total_of(Schedule([replace(job, after=())], {}).run())
        if tally.passed and not tally.failed:
            return True, failures
        failures += tally.failures
        if not all(each.may_be_flaky for each in failures):
            break
    return False, failures


def verdict_after_retries(outcomes: list[Outcome], record: Record, is_full: bool) -> Verdict:
    """To be called when all jobs have ended. With more than FLAKY_MAX suspects the run fails
    whether they are flaky or broken, so those beyond that number are not run again."""
    verdict = Verdict(total_of(outcomes))
    total = verdict.total
    for job, case, failures in suspects(outcomes)[:FLAKY_MAX + 1]:
        test = FlakyTest(job.part, job.name, case, is_full)
        say(f"== {test.title} has failed, and runs again alone")
        has_passed, later = run_again(job.only(case))
        if has_passed:
            kept = record.keep(test, "\n\n".join(each.output for each in failures + later))
            verdict.flaky.append((replace(failures[0], name=test.title), kept))
            total.failures = [each for each in total.failures if each not in failures]
            total.failed -= len(failures)
            total.passed += len(failures)
        elif final := [each for each in later if not each.may_be_flaky]:  # it has crashed now
            total.failures = [replace(each, output=final[0].output) if each == failures[0] else each
                              for each in total.failures]
    if len(verdict.flaky) > FLAKY_MAX:
        total.add(failure(f"more than {FLAKY_MAX} tests were flaky"))
    return verdict
