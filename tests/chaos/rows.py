"""The dimensions from which plans are drawn. Each is a table, and a feature is one row of it.

A row says which other rows it needs and which it cannot be combined with. `complete` turns a few
rows into a combination that satisfies all of these conditions."""
import random
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Generic, TypeVar


@dataclass(frozen=True)
class Row:
    name: str
    needs: tuple[str, ...] = ()  # of the rows that each entry names, one must be chosen too
    excludes: str = ""           # the names of rows, separated by spaces
    weight: float = 1            # how often it is drawn, compared with the others of its table


R = TypeVar("R", bound=Row, covariant=True)


class Table(Generic[R]):
    def __init__(self, name: str, rows: Sequence[R], least: int = 1, most: int = 1) -> None:
        """A combination has between `least` and `most` of these rows."""
        self.name, self.least, self.most = name, least, most
        self.rows = {row.name: row for row in rows}

    def among(self, names: Iterable[str]) -> list[R]:
        return [self.rows[name] for name in names if name in self.rows]

    def names(self) -> str:
        return " ".join(self.rows)


class Choices:
    """The rows that a run may use."""

    def __init__(self, tables: Sequence[Table[Row]], allowed: Iterable[str]) -> None:
        self.tables = tables
        self.table_of = {name: table for table in tables for name in table.rows}
        self.row = {name: table.rows[name] for name, table in self.table_of.items()}
        assert len(self.row) == sum(len(table.rows) for table in tables), "a name is used twice"
        self.allowed = set(allowed)
        self.enemies: dict[str, set[str]] = {name: set() for name in self.row}
        for name, row in self.row.items():
            assert set(" ".join(row.needs).split()) <= self.row.keys(), row
            for other in row.excludes.split():
                self.enemies[name].add(other)
                self.enemies[other].add(name)

    def fits(self, name: str, chosen: set[str]) -> bool:
        table = self.table_of[name]
        return name in self.allowed and name not in chosen and not self.enemies[name] & chosen \
            and len(chosen & table.rows.keys()) < table.most

    def open_needs(self, chosen: set[str]) -> Iterator[list[str]]:
        """For each condition that is not met yet, the rows that would meet it. The needs of the
        chosen rows come first, so that a contradiction shows before the other tables are filled."""
        of_rows = [need.split() for name in sorted(chosen) for need in self.row[name].needs]
        of_tables = [list(table.rows) for table in self.tables if table.least]
        for needs in (of_rows, of_tables):
            yield from sorted(([name for name in names if self.fits(name, chosen)]
                               for names in needs if chosen.isdisjoint(names)), key=len)

    def shuffled(self, names: Iterable[str], chance: random.Random) -> list[str]:
        """Heavier rows tend to come first."""
        return sorted(names, key=lambda name: chance.expovariate(self.row[name].weight))

    def complete(self, chosen: set[str], more: Iterable[str],
                 chance: random.Random) -> set[str] | None:
        """A valid combination with the chosen rows and `more`, or None if there is none."""
        for name in more:
            if name not in chosen and not self.fits(name, chosen):
                return None
            chosen = chosen | {name}
        needs = list(self.open_needs(chosen))
        if not needs:
            return chosen
        for name in self.shuffled(needs[0], chance) if all(needs) else []:
            if found := self.complete(chosen, [name], chance):
                return found
        return None
