"""The failures that are known and not yet mended. known_failures.txt describes its format."""
import re
from dataclasses import dataclass
from pathlib import Path

from .draw import TABLES
from .findings import KINDS, Finding
from .plan import Plan

FILE = Path(__file__).with_name("known_failures.txt")


@dataclass(frozen=True)
class Known:
    name: str
    kinds: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]  # of each entry, the plan has one row
    pattern: re.Pattern[str]

    def explains(self, plan: Plan, finding: Finding) -> bool:
        events = plan.rounds[finding.round - 1] if finding.round else ()
        rows = {*plan.setup, *(row for event in events for row in event.rows)}
        return finding.kind in self.kinds and all(rows.intersection(each) for each in self.rows) \
            and bool(self.pattern.search(finding.text))


def parse(line: str) -> Known:
    name, kinds, rows, pattern = (part.strip() for part in line.split(";", 3))
    words = {*kinds.split(), *rows.replace("|", " ").split()}
    if unknown := words - KINDS - {row for table in TABLES for row in table.rows}:
        raise ValueError(f"there is no kind or row {', '.join(sorted(unknown))}")
    return Known(name, tuple(kinds.split()), tuple(tuple(each.split("|")) for each in rows.split()),
                 re.compile(pattern))


def read(path: Path) -> list[Known]:
    found = []
    for number, line in enumerate(path.read_text().splitlines(), 1):
        if line.strip() and not line.startswith("#"):
            try:
                found.append(parse(line))
            except (ValueError, re.error) as error:
                raise ValueError(f"{path}, line {number}: expected NAME; KINDS; ROWS; PATTERN "
                                 f"({error})") from error
    return found


def name_of(known: list[Known], plan: Plan, finding: Finding) -> str | None:
    return next((each.name for each in known if each.explains(plan, finding)), None)
