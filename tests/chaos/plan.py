"""A plan: one deployment, its workload, and what happens to it. It is plain data, kept as JSON.

Plans are drawn from tables, so a feature adds one row and meets all others. They run with the real
programs, because a simulation cannot run Redis, other client libraries or an earlier version.
"""
import json
from dataclasses import asdict, dataclass
from pathlib import Path


@dataclass(frozen=True)
class Event:
    """An operation, or a fault with its target and the way in which the target returns."""
    rows: tuple[str, ...]
    delay_s: float = 0.0     # from the beginning of its round
    length_s: float = 0.0    # of a fault
    is_lasting: bool = False  # the fault goes on until clients are served in spite of it
    seed: int = 0            # for what its rows leave open, such as which of the replicas

    def __str__(self) -> str:
        length = f" ({'at least ' * self.is_lasting}{self.length_s:g} s)" if self.length_s else ""
        return " ".join(self.rows) + length


Round = tuple[Event, ...]  # these overlap; the outcome is checked before the next round begins


@dataclass(frozen=True)
class Plan:
    setup: tuple[str, ...]  # the rows of the deployment, its options and its workload
    rounds: tuple[Round, ...]
    seed: int = 0
    rate: float = 40        # requests per second of each client

    def has(self, *names: str) -> bool:
        return any(name in self.setup for name in names)

    def events(self) -> int:
        return sum(map(len, self.rounds))

    def __str__(self) -> str:
        rounds = (" + ".join(map(str, events)) or "nothing happens" for events in self.rounds)
        return " ".join(self.setup) + "".join(f"\n  round {number}: {text}"
                                              for number, text in enumerate(rounds, 1))

    def save(self, path: Path) -> None:
        path.write_text(json.dumps(asdict(self), indent=1) + "\n")

    @staticmethod
    def load(path: Path) -> "Plan":
        fields = json.loads(path.read_text())
        rounds = tuple(tuple(Event(**event | {"rows": tuple(event["rows"])}) for event in events)
                       for events in fields["rounds"])
        return Plan(**fields | {"setup": tuple(fields["setup"]), "rounds": rounds})
