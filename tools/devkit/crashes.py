"""Notices that a program of ours has crashed during a test: by a fatal signal, a failed CHECK or a
sanitizer's report. That fails the run even if the test has passed, and the test is not repeated.

The process of the test prints what it sees (watch_children, print_reports), and the runner looks
for the signs in that output (find).
"""
import contextlib
import os
import re
import signal
import subprocess
from pathlib import Path

FATAL_SIGNALS = (signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGABRT)
# Redis's reports resemble ours, but they name Redis, and their lines have a date.
SIGNS = re.compile("|".join((
    r"anyan\S*( \S+)? crashed by signal",
    r"CHECK failed: .*:\d+\)",
    r":M # === ASSERTION FAILED",
    r"ERROR: \w+Sanitizer",
    r"WARNING: ThreadSanitizer",
    r": runtime error: ",
    r"safety/crash",  # a finding of ./dev chaos
)))
REPORT_CHARACTERS = 4000


def find(text: str) -> str:
    """The text from the line with the first sign of a crash on. It is empty without a sign."""
    sign = SIGNS.search(text)
    return text[text.rfind("\n", 0, sign.start()) + 1:][:REPORT_CHARACTERS] if sign else ""


def print_reports(folder: Path) -> None:
    """Searches the logs in the folder of a test. They also cover servers that the test has not
    started itself."""
    for parent, _, names in os.walk(folder):
        for path in (Path(parent, name) for name in names if name.endswith(".log")):
            with contextlib.suppress(OSError):
                if path.is_file() and (report := find(path.read_text(errors="replace"))):
                    print(f"--- {path.relative_to(folder)} reports a crash\n{report}", flush=True)


def our_program_in(words: object) -> str | None:
    """The program need not be the first word: `ip netns exec` may start it, for example."""
    paths = [Path(str(word)) for word in (words if isinstance(words, (list, tuple)) else [words])]
    return next((path.name for path in paths
                 if path.name.startswith("banyan") and os.path.isfile(path)
                 and os.access(path, os.X_OK)), None)


class WatchedProcess(subprocess.Popen):
    """Says when it learns that a fatal signal has ended a program of ours. Only the server writes
    a report of its own, and a test may start the program again without asking how it ended."""

    def __setattr__(self, name: str, value: object) -> None:
        super().__setattr__(name, value)
        if name == "returncode" and isinstance(value, int) and -value in FATAL_SIGNALS:
            if program := our_program_in(self.args):
                os.write(2, f"{program} crashed by signal {-value}, pid {self.pid}\n".encode())


def watch_children() -> None:
    """From here on, this covers every process that the module subprocess starts."""
    subprocess.Popen = WatchedProcess  # type: ignore[misc, assignment]
