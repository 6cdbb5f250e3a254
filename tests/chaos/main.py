#!/usr/bin/env python3
"""Draws deployments, workloads and events from one seed, runs them with real programs in network
namespaces, and checks the promises of docs/availability/promises.md.
docs/internals/testing/chaos.md explains the tool."""
import argparse
import contextlib
import itertools
import os
import signal
import sys
import textwrap
import time
from collections.abc import Iterable, Sequence
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:1] = [str(TESTS), str(TESTS.parent / "tools")]

from chaos import known, sandbox
from chaos.campaign import Campaign
from chaos.draw import NO_FAULTS, SELECTIONS, TABLES, Draw, allowed_rows, check_plan
from chaos.plan import Plan
from chaos.programs import DAEMONS, Programs

NEEDED = ("banyan", *DAEMONS)


def positive(text: str) -> float:
    if not 0 < float(text) < float("inf"):
        raise argparse.ArgumentTypeError(f"{text} is not a positive number")
    return float(text)


def count(text: str) -> int:
    return int(positive(str(int(text))))


def read_options(words: list[str]) -> argparse.Namespace:
    selected = words[0] if words[:1] and words[0] in SELECTIONS else ""
    parser = argparse.ArgumentParser(
        prog=f"./dev history {selected}" if selected else "./dev chaos", description=__doc__)
    add = parser.add_argument
    add("--seed", type=int, default=int(time.time()), help="the default is the time")
    add("--minutes", type=positive, help="for how long new trials begin (5)")
    add("--trials", type=count, help="end after so many deployments")
    add("--only", action="append", default=[], metavar="WORDS",
        help=f"rows, separated by commas, to which their tables are limited; or {NO_FAULTS}")
    add("--bin", type=Path, default=TESTS.parent / "build/checked/bin", metavar="DIR",
        help="the programs to test; the default is this checkout, with assertions on")
    add("--previous", type=Path, metavar="DIR", help="the programs of the previous release")
    add("--replay", type=Path, metavar="FILE", help="run this plan, which a failed trial has left")
    add("--rounds", type=count, default=20 if selected else 3,
        help="of events, for each deployment (%(default)s)")
    add("--rate", type=positive, default=100 if selected else 40,
        help="requests per second of each client (%(default)s)")
    add("--jobs", type=count, default=3 * len(os.sched_getaffinity(0)),
        help="the most trials at once (three for each processor)")
    add("--record", type=Path, default=TESTS.parent / "build/chaos", metavar="DIR",
        help="where failed trials are kept (build/chaos)")
    add("--known", type=Path, default=known.FILE, metavar="FILE",
        help="the list of known failures; with /dev/null every failure counts")
    add("--no-shrink", action="store_true", help="do not look for shorter plans that fail")
    add("--list", action="store_true", help="print the tables and stop")
    parser.set_defaults(selection=SELECTIONS.get(selected, "").split())
    return parser.parse_args(words[bool(selected):])


def list_rows() -> None:
    for table in TABLES:
        print(textwrap.fill(table.names(), 100, initial_indent=f"{table.name + ':':<17}",
                            subsequent_indent=" " * 17, break_on_hyphens=False))


def programs_of(options: argparse.Namespace) -> Programs:
    programs = Programs(options.bin.resolve(), options.previous and options.previous.resolve())
    needed = [*map(programs.own, NEEDED), *([programs.previous / "banyan-server"]
                                            if programs.previous else [])]
    for path in needed:
        if not os.access(path, os.X_OK):
            raise ValueError(f"there is no program {path}")
    if obstacle := sandbox.obstacle():
        raise ValueError(obstacle)
    return programs


def require_rows(names: Sequence[str], programs: Programs) -> None:
    for row, need in programs.lacking().items():
        if row in names:
            raise ValueError(f"the row {row} needs {need}")


def read_plan(path: Path) -> Plan:
    try:
        plan = Plan.load(path / "plan.json" if path.is_dir() else path)
        check_plan(plan)
        return plan
    except (ValueError, KeyError, TypeError) as error:
        raise ValueError(f"{path} is not a valid plan: {error}") from error


def new_folder(parent: Path, name: str) -> Path:
    """What an earlier run has left under the same name stays."""
    parent.mkdir(parents=True, exist_ok=True)
    for number in itertools.count(1):
        folder = parent / (name if number == 1 else f"{name}-{number}")
        with contextlib.suppress(FileExistsError):
            folder.mkdir()
            break
    return folder


def run(options: argparse.Namespace) -> int:
    only = " ".join(options.only).replace(",", " ").split()
    allowed, failures = allowed_rows(only, options.selection), known.read(options.known)
    programs = programs_of(options)
    lacking = programs.lacking()
    plans: Iterable[Plan]
    if options.replay:
        plan = read_plan(options.replay)
        require_rows(plan.setup, programs)
        plans = [plan] * (options.trials or 1)
    else:
        require_rows(only, programs)
        draw = Draw(options.seed, allowed - lacking.keys(), options.rounds, options.rate, only)
        plans = itertools.islice(draw, options.trials)
    folder = new_folder(options.record.resolve(), "replay" if options.replay else str(options.seed))
    if not options.replay:
        print(f"seed {options.seed}")
        for row in sorted(allowed & lacking.keys()):
            print(f"not run: the row {row}, which needs {lacking[row]}")
    print(f"failed trials are kept in {folder}", flush=True)
    campaign = Campaign(programs, folder, failures, not options.no_shrink and not options.replay)
    minutes = options.minutes or (float("inf") if options.trials or options.replay else 5)
    campaign.run(plans, options.jobs, time.monotonic() + minutes * 60)
    if not options.replay:
        campaign.report_pairs(draw)
    campaign.report()
    with contextlib.suppress(OSError):
        folder.rmdir()  # if it is empty
    if campaign.is_interrupted:
        raise KeyboardInterrupt
    return 1 if campaign.new or not campaign.played else 0


def main(words: list[str]) -> int:
    options = read_options(words)
    if options.list:
        list_rows()
        return 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        return run(options)
    except (ValueError, OSError) as error:
        print(f"chaos: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        print("chaos: interrupted; the trials that were under way are not judged", file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
