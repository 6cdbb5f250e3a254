"""Runs the jobs of a test run side by side, each as soon as what it needs is done.

There are two lanes. Jobs that only *compute* (builds, linters, most unit tests, simulations) run at
the lowest priority, one for each processor. Jobs with real sockets and clocks mostly *wait*, and
have deadlines: they run at normal priority, as many at once as the processors can serve, judged by
the processor time that each took the last time. The first lane thus uses the time that the second
leaves.
Within a lane, a job that others need starts first, and then the slowest.
"""
import os
import queue
import shlex
import threading
import traceback
from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import Enum
from functools import partial

from .common import (CPUS, DevError, Progress, Stopwatch, Tally, end_children, failure, overheard,
                     say)
from .durations import Duration

LEAST_SHARE = 0.15  # of a processor: every test is busy while it starts its servers


class Lane(Enum):
    computing = "computing"
    waiting = "waiting"
    last = "last"  # alone, when the other lanes are done


@dataclass
class Job:
    name: str
    run: Callable[[], Tally]
    part: str = ""               # of ./dev test --list; its own name, if empty
    lane: Lane = Lane.computing
    after: tuple[str, ...] = ()  # the jobs that must have succeeded; they stand before it
    cpus: float = 1              # that it keeps busy; for a waiting job, until that is measured
    least_cpus: float = LEAST_SHARE  # that a waiting job is given, whatever was measured
    guess_s: float = 0           # how long it takes, until that has been measured
    command: str = ""            # that runs it; ./dev test with its part, if empty
    run_case: Callable[[str], Tally] | None = None  # for a job of several tests: one of them

    def __post_init__(self) -> None:
        self.part = self.part or self.name
        self.command = self.command or f"./dev test {self.part}"

    def only(self, case: str) -> "Job":
        """The job of one failed test (Failure.case)."""
        if not case:
            return self
        assert self.run_case, self.name
        return replace(self, name=f"{self.name} {case}", run=partial(self.run_case, case))

    def command_for(self, case: str) -> str:
        return f"{self.command} --filter {shlex.quote(case)}" if case else self.command


@dataclass
class Outcome:
    job: Job
    tally: Tally
    duration: Duration | None  # None: it did not run, because a job that it needs has failed


class Schedule:
    def __init__(self, jobs: list[Job], known: dict[str, Duration], cpus: int = CPUS,
                 waiting_max: int | None = None) -> None:
        """`waiting_max` fixes the number of jobs in the waiting lane, whatever their shares."""
        self.known, self.cpus, self.waiting_max = known, cpus, waiting_max
        needed = {name for job in jobs for name in job.after}
        assert needed <= {job.name for job in jobs}, needed
        self.pending = [job for job in jobs if job.name in needed]
        self.pending += sorted((job for job in jobs if job.name not in needed),
                               key=self.expected_seconds, reverse=True)
        self.running: list[Job] = []
        self.succeeded: dict[str, bool] = {}
        self.finished: queue.Queue[Outcome] = queue.Queue()

    def expected_seconds(self, job: Job) -> float:
        return self.known[job.name].seconds if job.name in self.known else job.guess_s

    def share(self, job: Job) -> float:
        """How many processors the job takes from its lane."""
        if job.lane is not Lane.waiting:
            return self.cpus if job.lane is Lane.last else min(job.cpus, self.cpus)
        if self.waiting_max:
            return self.cpus / self.waiting_max
        last = self.known.get(job.name)
        used = min(last.cpu_seconds / last.seconds, 1.0) if last and last.cpu_seconds else job.cpus
        return min(max(used, job.least_cpus), self.cpus)

    def run(self) -> list[Outcome]:
        outcomes, count, progress = [], len(self.pending), Progress()
        try:
            while self.pending or self.running:
                self.start_what_fits()
                outcome = self.finished.get()
                self.running.remove(outcome.job)
                self.succeeded[outcome.job.name] = not outcome.tally.failed
                outcomes.append(outcome)
                progress.report(f"{len(outcomes)} of {count} jobs have ended")
        finally:
            end_children()  # there are none unless the run was interrupted
        return outcomes

    def start_what_fits(self) -> None:
        for lane in Lane:
            if lane is Lane.last and self.running:
                return
            used = sum(self.share(job) for job in self.running if job.lane is lane)
            ready = [job for job in self.pending
                     if job.lane is lane and all(name in self.succeeded for name in job.after)]
            for job in ready:
                used += self.share(job)
                if used > self.cpus + 1e-6:
                    break  # smaller jobs do not pass it, or it might wait until the end
                self.pending.remove(job)
                self.running.append(job)
                threading.Thread(target=lambda job=job: self.finished.put(self.carry_out(job)),
                                 daemon=True).start()

    def carry_out(self, job: Job) -> Outcome:
        if broken := [name for name in job.after if not self.succeeded[name]]:
            return Outcome(job, failure(f"{job.part} (not run: {broken[0]} failed)"), None)
        if job.lane is Lane.computing:
            os.nice(19)  # on Linux this holds for the thread, and for what it starts
        return run_job(job)


def total_of(outcomes: list[Outcome]) -> Tally:
    """The counts of all jobs. Their remarks have been printed, and are left out."""
    total = Tally()
    for outcome in outcomes:
        total.add(outcome.tally)
    total.failures = sorted(dict.fromkeys(total.failures), key=lambda each: each.name)
    total.remarks = []
    return total


def run_job(job: Job) -> Outcome:
    """Runs the job and reports it on one line. Whatever goes wrong counts as a failure."""
    watch = Stopwatch()
    with overheard() as said:
        try:
            tally = job.run()
        except DevError as error:
            tally = failure(job.name, str(error))
        except Exception:
            tally = failure(job.name, traceback.format_exc())
    # Builds and linters print their findings themselves, and return only a verdict.
    tally.failures = [replace(each, output="\n".join([*said, each.output]).strip(),
                              command=each.command or job.command_for(each.case))
                      for each in tally.failures]
    ran, skipped = tally.passed + tally.failed, tally.skipped
    verdict = "FAIL" if tally.failed else "skip" if skipped and not ran else "ok"
    counts = f" {tally.line()}" if ran + skipped > 1 else ""
    took = f"{watch}, processor {tally.cpu_seconds:.1f} s" if tally.cpu_seconds else watch
    if verdict == "skip" and tally.remarks:
        say(f"skip  {job.name}: {' '.join(tally.remarks)}")
    else:
        say("\n".join([f"{verdict:<5} {job.name}{counts} ({took})", *tally.remarks]))
    return Outcome(job, tally, Duration(watch.seconds(), tally.cpu_seconds))
