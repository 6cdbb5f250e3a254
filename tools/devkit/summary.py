"""The end of a test run: each flaky or failed test, with the few lines of its output that say why
and the command that repeats it. Logs of continuous integration are often cut to their last lines,
so the more tests there are, the fewer lines each of them gets."""
import re
from collections.abc import Sequence
from pathlib import Path

from . import crashes
from .common import Failure

LINES_MAX = 95
CAUSE_LINES_MAX, COLUMNS_MAX = 12, 400
TRACEBACK = "Traceback (most recent call last):\n"
FRAME = re.compile(r'  File "(.*)", line (\d+).*\n(?:    (.*)\n)?(?:  [ \[].*\n)*')
COMPILER_ERROR = re.compile(r"^\S+:\d+(:\d+)?: (fatal )?error: ", re.MULTILINE)


def exception_in(output: str) -> list[str]:
    """The message of the test's last exception, and the innermost line of the test that led to it.
    The logs of the servers follow the traceback, each below a line that begins with dashes."""
    before, _, trace = output.partition(TRACEBACK)
    trace = trace.partition("\n--- ")[0].rpartition(TRACEBACK)[2]
    if not (frames := list(FRAME.finditer(trace))):
        return []
    place = ([frame for frame in frames if frame[1].endswith("_test.py")] or frames)[-1]
    message = trace[frames[-1].end():].splitlines()
    limit = re.findall(r"\Ano end after .*", before)
    return [*message[:1], f"{Path(place[1]).name}:{place[2]}: {place[3] or ''}", *limit,
            *message[1:]]


def cause_in(output: str) -> list[str]:
    """The lines that say why a test has failed, the most telling first."""
    error = COMPILER_ERROR.search(output)
    lines = (crashes.find(output).splitlines() or exception_in(output)
             or output[error.start() if error else 0:].splitlines())
    return [line[:COLUMNS_MAX] for line in lines if line.strip()]


def lines_for(failures: Sequence[Failure], flaky: Sequence[tuple[Failure, Path]] = ()) -> list[str]:
    entries = [(f"flaky: {each.name}", each.output, [f"output: {kept}"]) for each, kept in flaky]
    entries += [(f"failed: {each.name}", each.output, [f"again: {each.command}"])
                for each in failures if each.command]
    others = [f"failed: {each.name}" for each in failures if not each.command]
    room = (LINES_MAX - len(others)) // max(len(entries), 1) - 2
    lines = []
    for title, output, last in entries:
        cause = cause_in(output)[:min(max(room, 1), CAUSE_LINES_MAX)]
        lines += [title, *(f"    {line}" for line in cause + last)]
    return lines + others
