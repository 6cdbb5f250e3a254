"""Runs one plan in network, mount and PID namespaces of its own (trial.py)."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

from lib.javascript import node_scripts

from .findings import Result
from .known import Known, name_of
from .plan import Plan
from .programs import Programs
from .setups import QUORUMS

TESTS = Path(__file__).resolve().parents[1]
# setpriv ends the namespaces if this process is killed.
NAMESPACES = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--fork",
              "--kill-child", "--mount-proc"]
IN_QUORUM = ("safety/lost", "safety/half", "safety/order")
ROUND_LIMIT_S = 400  # only to end what hangs; every wait of a trial has a shorter limit


def obstacle() -> str:
    """Why no trial can run here; empty if they can."""
    for program in ("setpriv", "unshare", "ip", "tc", "gcc", "openssl"):
        if not shutil.which(program):
            return f"the program {program} is missing (./dev setup installs it)"
    done = subprocess.run([*NAMESPACES, "ip", "link", "add", "switch", "type", "bridge"],
                          capture_output=True, text=True)
    return f"it needs root, for its namespaces ({done.stderr.strip()})" if done.returncode else ""


def run_once(plan: Plan, programs: Programs, folder: Path) -> Result:
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    plan.save(folder / "plan.json")
    if plan.has("stock-clients"):
        node_scripts(folder)
    words = [*NAMESPACES, sys.executable, "-m", "chaos.trial", folder, programs.folder,
             *filter(None, [programs.previous])]
    environment = os.environ | {"PYTHONPATH": f"{TESTS}:{TESTS.parent / 'tools'}"}
    try:
        done = subprocess.run(list(map(str, words)), env=environment, capture_output=True,
                              text=True, stdin=subprocess.DEVNULL, process_group=0,
                              timeout=ROUND_LIMIT_S * (len(plan.rounds) + 1))
    except subprocess.TimeoutExpired as error:
        return Result(error=f"the trial did not end within {error.timeout:.0f} s")
    finally:
        shutil.rmtree(folder / "scripts", ignore_errors=True)
    if not (folder / "result.json").exists():
        return Result(error=f"the trial ended with {done.returncode}: {done.stderr[-2000:]}")
    return Result.load(folder / "result.json")


def run(plan: Plan, programs: Programs, folder: Path, failures: list[Known]) -> Result:
    """A machine that is too busy makes deadlines pass and primaries change. A trial in which that
    may have caused a new finding is run again, at most twice. Nothing excuses a crash, a repeated
    write, or a lost one in quorum mode."""
    excused: list[str] = []
    while True:
        result = run_once(plan, programs, folder)
        result.excused = excused
        new = [each for each in result.findings if not name_of(failures, plan, each)]
        certain = ("safety/crash", "safety/repeated", *IN_QUORUM * plan.has(*QUORUMS.split()))
        if not new or not result.was_starved or len(excused) == 2 or \
                any(each.kind in certain for each in new):
            return result
        excused.append(f"{new[0].kind} in round {new[0].round}: {new[0].text}")
        folder.rename(folder.with_name(f"{folder.name}-busy-{len(excused)}"))  # it may be a race
