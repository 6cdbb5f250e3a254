"""The packages from npm that tests use. ./dev test installs them once, before these tests."""
import fcntl
import shutil
from pathlib import Path

from .common import BUILD, ROOT, DevError, Tally, run
from .schedule import Job, Lane

PROGRAM, JOB = "npm", "install:npm"
CLIENTS, PAGE = BUILD / "clients", ROOT / "web"


def install(wanted: Path, folder: Path, *words: str) -> None:
    """Runs npm in the folder, unless it already has what the file `wanted` names."""
    made = folder / "node_modules/made-of"
    with open(wanted) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests/run.py and ./dev chaos leave this to their tests
        if made.exists() and made.read_text() == wanted.read_text():
            return
        if wanted.parent != folder:
            folder.mkdir(parents=True, exist_ok=True)
            shutil.copy(wanted, folder)
        if run(["env", "-C", folder, PROGRAM, *words, "--no-audit", "--no-fund"], timeout_s=900,
               quiet=True) != 0:
            raise DevError(f"npm could not install what {wanted} names")
        shutil.copy(wanted, made)


def install_clients() -> None:
    install(ROOT / "tests/clients/package.json", CLIENTS, "install", "--no-package-lock")


def install_page_tools() -> None:
    install(PAGE / "package-lock.json", PAGE, "ci", "--ignore-scripts")


def job() -> Job:
    """If it fails, the tests that wait for it do not run. Without npm they skip themselves."""
    def work() -> Tally:
        if shutil.which(PROGRAM):
            install_clients()
            install_page_tools()
        return Tally()
    return Job(JOB, work, lane=Lane.waiting, command="./dev test interop")
