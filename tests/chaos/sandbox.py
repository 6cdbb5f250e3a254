"""Runs one plan in network, mount and PID namespaces of its own (trial.py)."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

from lib.javascript import node_scripts

from .findings import Result
from .plan import Plan
from .programs import Programs

TESTS = Path(__file__).resolve().parents[1]
# setpriv ends the namespaces if this process is killed.
NAMESPACES = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--fork",
              "--kill-child", "--mount-proc"]
ROUND_LIMIT_S = 400  # only to end what hangs; every wait of a trial has a shorter limit
LONGEST_STALL_S = 0.8  # a machine that stalls for longer makes servers miss their timeouts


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
                              text=True, stdin=subprocess.DEVNULL,
                              timeout=ROUND_LIMIT_S * (len(plan.rounds) + 1))
    except subprocess.TimeoutExpired as error:
        return Result(error=f"the trial did not end within {error.timeout:.0f} s")
    finally:
        shutil.rmtree(folder / "scripts", ignore_errors=True)
        shutil.rmtree(folder / "work", ignore_errors=True)
        (folder / "work.disk").unlink(missing_ok=True)
    if not (folder / "result.json").exists():
        return Result(error=f"the trial ended with {done.returncode}: {done.stderr[-2000:]}")
    return Result.load(folder / "result.json")


def run(plan: Plan, programs: Programs, folder: Path) -> Result:
    """Findings count only from a trial that the machine ran without stalling, or from the third."""
    for _ in range(3):
        result = run_once(plan, programs, folder)
        if not result.findings or result.stall_s <= LONGEST_STALL_S:
            break
    return result
