"""How long each job of ./dev test takes, which decides the order of the jobs and how many run at
once. Each run records that in the user's cache, where it serves every clone. A new machine begins
with the record in the repository."""
import json
import os
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from .common import CACHE, ROOT

FILE = CACHE / "durations.json"
COMMITTED = ROOT / "tests/durations.json"


@dataclass(frozen=True)
class Duration:
    seconds: float
    cpu_seconds: float  # of the job and all that it started; 0 where that is not measured


def read(path: Path) -> dict[str, Duration]:
    """A record that is missing or damaged only makes the next run slower."""
    try:
        return {name: Duration(*map(float, pair))
                for name, pair in json.loads(path.read_text()).items()}
    except (OSError, ValueError, TypeError, AttributeError):
        return {}


def write(record: dict[str, Duration], path: Path) -> None:
    """Another run may do the same, so the file is replaced in one step."""
    lines = (f"{json.dumps(name)}: [{max(each.seconds, 0.01):.3g}, {each.cpu_seconds:.2g}]"
             for name, each in sorted(record.items()))
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_suffix(f".{os.getpid()}")
    draft.write_text("{\n" + ",\n".join(lines) + "\n}\n")
    draft.replace(path)


def load() -> dict[str, Duration]:
    return read(COMMITTED) | read(FILE)


def save(measured: dict[str, Duration], path: Path = FILE) -> None:
    """Adds to the record."""
    write(read(path) | measured, path)


def commit(jobs: Iterable[str]) -> int:
    """Replaces the repository's record by what is known of these jobs, and returns their number."""
    known = load()
    record = {name: known[name] for name in jobs if name in known}
    write(record, COMMITTED)
    return len(record)
