"""What each deployment promises. The table is the one in the manual."""
import re
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

from .plan import Plan

PAGE = Path(__file__).resolve().parents[2] / "docs/availability/promises.md"


class Loss(Enum):
    """The acknowledged writes that the failure of a primary may take, in the words of the table."""
    nothing = "none"
    unsaved = "those that were only in its memory"
    lease = "those that no replica had received, until its lease expires"
    unreplicated = "those that no replica had received"


@dataclass(frozen=True)
class Promise:
    loss: Loss
    has_failover: bool
    served_s: float  # both are counted from the end of the failure timeout
    whole_s: float


def seconds(cell: str) -> float:
    found = re.fullmatch(r"(\d+) s( more)?", cell)
    if not found:
        raise ValueError(f"{PAGE.name}: \"{cell}\" is no number of seconds")
    return float(found[1])


def table(text: str) -> dict[str, list[str]]:
    """The cells of each line, by the names of the rows that it stands for."""
    lines = [[cell.strip() for cell in line.strip("|").split("|")]
             for line in text.splitlines() if line.startswith("|")]
    return {name: cells[1:] for cells in lines for name in re.findall(r"`([\w-]+)`", cells[0])}


def promise_for(plan: Plan) -> Promise:
    """One line describes the deployment. Others, whose times say "more", add to it."""
    lines = [cells for name, cells in table(PAGE.read_text()).items() if plan.has(name)]
    (loss, failover, _, _), = [cells for cells in lines if not cells[2].endswith("more")]
    return Promise(Loss(loss), {"yes": True, "no": False}[failover],
                   sum(seconds(cells[2]) for cells in lines),
                   sum(seconds(cells[3]) for cells in lines))
