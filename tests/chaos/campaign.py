"""Many trials side by side, and the report about them."""
import itertools
import shutil
import textwrap
import threading
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from . import known, sandbox
from .draw import Draw, Pair
from .findings import Finding, Result
from .load import Load
from .plan import Plan
from .programs import Programs
from .shrink import shrink

BUSY = 0.6       # of the processors; while more is used, no further trial begins
PAIRS_TOLD = 15  # all that were not covered are in a file


@dataclass
class Campaign:
    programs: Programs
    folder: Path
    failures: list[known.Known]
    shrinks: bool = True
    began: float = field(default_factory=time.monotonic)
    counts: Counter[str] = field(default_factory=Counter)  # of trials, by their verdicts
    is_interrupted: bool = False
    writes: int = 0
    repeats: int = 0
    known_seen: Counter[str] = field(default_factory=Counter)
    new: list[str] = field(default_factory=list)
    shrunk: set[tuple[str, str]] = field(default_factory=set)  # the kinds, and the deployments
    played: list[tuple[Plan, int]] = field(default_factory=list)  # and how many of their rounds
    lock: threading.Lock = field(default_factory=threading.Lock)

    def run(self, plans: Iterable[Plan], jobs: int, end: float) -> None:
        """No trial begins after `end`. An interrupt makes it return at once."""
        numbered: Iterator[tuple[int, Plan]] = enumerate(plans, 1)
        door, load, running = threading.Lock(), Load(counts_nice=False), set[int]()

        def work() -> None:
            while True:
                with door:  # one trial begins at a time, when the processors have room for it
                    number, plan = next(numbered, (0, None))
                    while plan and running and time.monotonic() < end:
                        time.sleep(1)
                        if load.over(2) < BUSY:
                            break
                    if not plan or time.monotonic() > end or self.is_interrupted:
                        return
                    running.add(number)
                try:
                    self.try_plan(number, plan)
                except Exception as error:
                    self.record(number, plan, Result(error=repr(error)), 0)
                running.remove(number)
        workers = [threading.Thread(target=work, daemon=True) for _ in range(jobs)]
        for worker in workers:
            worker.start()
        try:
            for worker in workers:
                worker.join()
        except KeyboardInterrupt:
            with self.lock:
                self.is_interrupted = True

    def try_plan(self, number: int, plan: Plan) -> None:
        folder, began = self.folder / str(number), time.monotonic()
        result = sandbox.run(plan, self.programs, folder, self.failures)
        new = self.record(number, plan, result, time.monotonic() - began)
        if not result.findings and not result.error:
            shutil.rmtree(folder)
        elif new and self.shrinks and new[0].round:
            if (sort := (new[0].kind, plan.setup[0])) not in self.shrunk:
                self.shrunk.add(sort)
                self.shrink(plan, new[0], folder)

    def record(self, number: int, plan: Plan, result: Result, seconds: float) -> list[Finding]:
        """Returns the findings that are not known."""
        names = [known.name_of(self.failures, plan, each) for each in result.findings]
        new = [each for each, name in zip(result.findings, names) if not name]
        verdict = "ERROR" if result.error else "FAIL" if new else "known" if names else "ok"
        lines = [f"{verdict:<5} {number} ({seconds:.0f} s) {plan}"]
        lines += [f"  {f'known as {name}, ' if name else ''}{each.kind} in round {each.round}: "
                  f"{each.text}" for each, name in zip(result.findings, names)]
        lines += [f"  run again after this, on a busy machine: {text}" for text in result.excused]
        lines += [textwrap.indent(result.error, "  ")] * bool(result.error)
        with self.lock:
            if self.is_interrupted:
                return []
            print("\n".join(lines), flush=True)
            self.counts[verdict] += 1
            self.writes += result.writes
            self.repeats += bool(result.excused)
            self.known_seen.update(set(filter(None, names)))
            self.played += [(plan, result.rounds)] * (not result.error)
            if new or result.error:
                self.new.append(f"{self.folder / str(number)}: " + (
                    "the tool failed" if result.error else ", ".join(each.kind for each in new)))
        return new

    def shrink(self, plan: Plan, finding: Finding, folder: Path) -> None:
        def fails(shorter: Plan) -> bool:
            result = sandbox.run_once(shorter, self.programs, folder / "attempt")
            is_same = any(each.kind == finding.kind for each in result.findings)
            if is_same:
                shutil.rmtree(folder / "shrunk", ignore_errors=True)
                (folder / "attempt").rename(folder / "shrunk")
            shutil.rmtree(folder / "attempt", ignore_errors=True)
            return is_same
        shortest = shrink(plan, finding.round, fails)
        shortest.save(folder / "shortest.json")
        print(f"shrunk {folder.name} from {plan.events()} events to {shortest.events()}: "
              f"{shortest}", flush=True)

    def report_pairs(self, draw: Draw) -> None:
        covered: set[Pair] = set()
        for plan, rounds in self.played:
            covered |= draw.pairs_of(plan.setup, plan.rounds[:rounds])
        missing = [" + ".join(pair) for pair in sorted(draw.possible - covered)]
        print(f"{len(draw.possible) - len(missing)} of {len(draw.possible)} possible pairs of rows "
              "were covered.")
        if missing:
            path = self.folder / "pairs-not-covered.txt"
            path.write_text("\n".join(missing) + "\n")
            told = ", ".join(itertools.islice(missing, PAIRS_TOLD))
            print(textwrap.fill(f"Not covered: {told}", 100, break_on_hyphens=False))
            if len(missing) > PAIRS_TOLD:
                print(f"and {len(missing) - PAIRS_TOLD} more, which are in {path}")

    def report(self) -> None:
        for name, count in sorted(self.known_seen.items()):
            print(f"known failure, seen {count} time{'s' * (count > 1)}: {name}")
        for line in self.new:
            print(f"failed: {line}")
        if self.repeats:
            print(f"trials that failed on a machine that was too busy, and were run again: "
                  f"{self.repeats}")
        hours, total = (time.monotonic() - self.began) / 3600, self.counts.total()
        print(f"{total} deployments in {hours * 60:.1f} minutes ({total / hours:.0f} an hour) with "
              f"{self.writes} acknowledged writes: {self.counts['ok']} held, "
              f"{self.counts['known']} failed as known, {self.counts['FAIL']} failed otherwise, "
              f"{self.counts['ERROR']} could not be judged")
