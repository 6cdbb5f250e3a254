"""How long each job of ./dev test took the last time. The record is in the user's cache, so that it
serves every clone."""
import json
import os
from dataclasses import astuple, dataclass
from pathlib import Path

from .common import CACHE

FILE = CACHE / "durations.json"


@dataclass(frozen=True)
class Duration:
    seconds: float
    cpu_seconds: float  # of the job and all that it started; 0 where that is not measured


def load(path: Path = FILE) -> dict[str, Duration]:
    """A record that is missing or damaged only makes the next run slower."""
    try:
        return {name: Duration(*map(float, pair))
                for name, pair in json.loads(path.read_text()).items()}
    except (OSError, ValueError, TypeError, AttributeError):
        return {}


def save(measured: dict[str, Duration], path: Path = FILE) -> None:
    """Adds to the record. Another run may do the same, so the file is replaced in one step."""
    merged = {name: astuple(duration) for name, duration in (load(path) | measured).items()}
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_suffix(f".{os.getpid()}")
    draft.write_text(json.dumps(merged, indent=0, sort_keys=True))
    draft.replace(path)
