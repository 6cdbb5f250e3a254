"""The record of flaky tests: those that failed, and passed when they were run again.

Each has a folder in the user's cache, so that it outlives the clone. The folder holds the output of
every failure, and test.json, which says how to run the test and with which code it failed last.
"""
import hashlib
import json
import os
import re
import shutil
import tempfile
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from .common import CACHE, ROOT, git

FOLDER = CACHE / "flaky"


@dataclass(frozen=True)
class FlakyTest:
    part: str
    job: str
    case: str      # of the job; empty if the job is one test
    is_full: bool  # whether it ran with all its seeds

    @property
    def title(self) -> str:
        return f"{self.job} {self.case}".strip()


def fingerprint_of_code() -> str:
    """It changes with every edit of a file that git tracks, and not when the edit is committed."""
    state = hashlib.sha256()
    for name in git("ls-files"):
        if (path := ROOT / name).is_file():
            state.update(name.encode() + hashlib.sha256(path.read_bytes()).digest())
    return state.hexdigest()


class Record:
    def __init__(self, folder: Path = FOLDER, code: str = "") -> None:
        """`code` is the fingerprint of what this run tests. Only keep() needs it."""
        self.folder, self.code = folder, code

    def folder_of(self, test: FlakyTest) -> Path:
        return self.folder / re.sub(r"[^\w.-]+", "-", test.title)

    def waiting(self) -> dict[FlakyTest, str]:
        """The tests, each with the code with which it failed last. A folder without a readable
        test.json is passed over, and left as it is."""
        tests = {}
        for path in sorted(self.folder.glob("*/test.json")):
            try:
                fields = json.loads(path.read_text())
                tests[FlakyTest(**fields["test"])] = fields["code"]
            except (OSError, ValueError, TypeError, KeyError):
                continue
        return tests

    def announcement(self) -> str:
        if not (count := len(self.waiting())):
            return "No flaky tests are waiting."
        return (f"{count} flaky {'test is' if count == 1 else 'tests are'} waiting in "
                f"{self.folder}; ./dev soak --flaky runs {'it' if count == 1 else 'them'}.")

    def keep(self, test: FlakyTest, output: str) -> Path:
        """Returns the file that has the output. Another run may keep the same test meanwhile."""
        folder = self.folder_of(test)
        folder.mkdir(parents=True, exist_ok=True)
        descriptor, name = tempfile.mkstemp(".txt", time.strftime("%Y%m%d-%H%M%S-"), folder)
        commit = "".join(git("describe", "--always", "--dirty"))
        with open(descriptor, "w", errors="replace") as file:
            file.write(f"{test.title} failed at commit {commit}:\n{output}\n")
        draft = folder / f"test.{os.getpid()}"
        draft.write_text(json.dumps({"test": asdict(test), "code": self.code}))
        draft.replace(folder / "test.json")
        return Path(name)

    def forget(self, test: FlakyTest) -> None:
        shutil.rmtree(self.folder_of(test), ignore_errors=True)
