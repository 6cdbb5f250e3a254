"""Draws plans from a seed, so that every pair of rows that can meet does so early."""
import itertools
import random
from collections.abc import Iterable, Iterator
from dataclasses import replace

from . import setups
from .data import DATA
from .faults import FAULTS, TARGETS
from .operations import OPERATIONS
from .plan import Event, Plan, Round
from .returns import RETURNS
from .routes import ROUTES
from .rows import Choices, Row, Table
from .ways import WAYS

Pair = tuple[str, str]
SETUP: list[Table[Row]] = [setups.LAYOUTS, setups.SITE_COUNTS, setups.MIXTURES, *setups.OPTIONS,
                           ROUTES, WAYS, DATA]
FAULT: list[Table[Row]] = [FAULTS, TARGETS, RETURNS]
TABLES = [*SETUP, *FAULT, OPERATIONS]
NO_FAULTS = "no-faults"  # a word of --only: nothing happens to the deployments
CANDIDATES = 3  # for each round; the one that covers the most new pairs is taken
MISHAPS = "kill freeze cut one-way-cut wrong-clock as-it-was a-primary " \
    "short-timeouts direct no-memory-limit default-backlog plain-text no-passwords addresses " \
    "no-relay no-backups 4-threads"
# The rows of ./dev history quorum and ./dev history sites.
SELECTIONS = {
    "quorum": f"quorum one-site banyan-only aof-always linearizable-reads lists a-replica "
              f"a-machine {MISHAPS}",
    "sites": "servers three-sites with-redis-7 aof-everysec stock-clients commands "
             f"conflicting-writes counters lists hashes {MISHAPS}",
}


def rows_of(tables: list[Table[Row]], chosen: Iterable[str]) -> tuple[str, ...]:
    """In the order of the tables."""
    return tuple(name for table in tables for name in table.rows if name in chosen)


def allowed_rows(only: list[str], otherwise: Iterable[str] = ()) -> set[str]:
    """A table of which `only` names rows keeps just these, and failing that those that `otherwise`
    names. Faults and operations count as one table."""
    names = {name for table in TABLES for name in table.rows}
    if unknown := set(only) - names - {NO_FAULTS}:
        raise ValueError(f"there is no row {', '.join(sorted(unknown))}; --list shows the rows")
    groups = [set(table.rows) for table in [*SETUP, TARGETS, RETURNS]]
    groups.append({*FAULTS.rows, *OPERATIONS.rows, NO_FAULTS})
    return {name for group in groups
            for name in group & set(only) or group & set(otherwise) or group} - {NO_FAULTS}


def check_plan(plan: Plan) -> None:
    """Raises ValueError for a plan that could not have been drawn."""
    choices = Choices(TABLES, allowed_rows([]))
    events = [event for events in plan.rounds for event in events]
    allowed_rows([*plan.setup, *(row for event in events for row in event.rows)])
    for rows in [plan.setup + event.rows for event in events] or [plan.setup]:
        complete = choices.complete(set(), rows, random.Random(0))
        if complete is None:
            raise ValueError(f"these rows exclude each other: {' '.join(rows)}")
        if lacking := complete - set(rows):
            raise ValueError(f"it lacks rows, for example {' '.join(sorted(lacking))}")
    if not plan.rate > 0 or not plan.rounds or not all(
            event.delay_s >= 0 and event.length_s >= 0 and
            len(rows_of([FAULTS, OPERATIONS], event.rows)) == 1 for event in events):
        raise ValueError("it needs a positive rate and a round, and in each event one fault or "
                         "operation and no negative time")


class Draw:
    def __init__(self, seed: int, allowed: set[str], rounds: int = 3, rate: float = 40,
                 wanted: Iterable[str] = ()) -> None:
        """Raises ValueError if one of the `wanted` rows can be in no plan."""
        self.chance, self.rounds, self.rate = random.Random(seed), rounds, rate
        self.choices = Choices(TABLES, allowed)
        if not self.choices.complete(set(), [], self.chance):
            raise ValueError("no deployment has these rows together")
        self.possible = self.possible_pairs()
        if idle := set(wanted) - {NO_FAULTS} - set(itertools.chain(*self.possible)):
            raise ValueError(f"no deployment has {', '.join(sorted(idle))} together with the other "
                             "rows that are named")
        self.events = rows_of([FAULTS, OPERATIONS], set(itertools.chain(*self.possible)))
        self.planned: set[Pair] = set()

    def pairs_in(self, names: Iterable[str]) -> set[Pair]:
        table_of = self.choices.table_of
        return {(one, other) for one, other in itertools.combinations(sorted(set(names)), 2)
                if table_of[one] is not table_of[other]}

    def possible_pairs(self) -> set[Pair]:
        found: set[Pair] = set()
        for pair in sorted(self.pairs_in(self.choices.allowed)):
            if pair not in found and (rows := self.choices.complete(set(), pair, random.Random(0))):
                found |= self.pairs_in(rows)
        return found

    def pairs_of(self, setup: tuple[str, ...], rounds: Iterable[Round]) -> set[Pair]:
        """A fault meets the setup, and the operation of its round."""
        pairs = self.pairs_in(setup)
        for events in rounds:
            operations = [row for event in events for row in event.rows if row in OPERATIONS.rows]
            for event in events:
                pairs |= self.pairs_in([*setup, *event.rows, *operations])
        return pairs

    def add_one(self, chosen: set[str], names: Iterable[str]) -> set[str]:
        """With one of these rows and what it needs, if any of them fits."""
        for name in self.choices.shuffled(sorted(set(names) - chosen), self.chance):
            if more := self.choices.complete(chosen, [name], self.chance):
                return more
        return chosen

    def fault_event(self, chosen: set[str], delay_s: float, is_mild: bool = False) -> Event:
        chance = self.chance
        is_lasting = is_mild or chance.random() < 0.6
        length_s = chance.uniform(*(4, 7) if is_lasting else chance.choice([(0, 0), (0.1, 1.8)]))
        return Event(rows_of(FAULT, chosen), round(delay_s, 2), round(length_s, 2), is_lasting,
                     chance.randrange(1 << 30))

    def round(self, setup: set[str], given: set[str]) -> Round:
        """`given` has the setup, and perhaps rows that the round must have."""
        chance, chosen = self.chance, given
        if chosen == setup:
            chosen = self.add_one(chosen, chance.choice([FAULTS.rows] * 3 + [OPERATIONS.rows]))
        if chosen == setup:
            chosen = self.add_one(chosen, [*FAULTS.rows, *OPERATIONS.rows])
        if chance.random() < 0.2:
            chosen = self.add_one(chosen, [*FAULTS.rows, *OPERATIONS.rows])
        events = [self.fault_event(chosen, chance.uniform(0, 0.5))] if FAULTS.among(chosen) else []
        if operation := rows_of([OPERATIONS], chosen):
            events.append(Event(operation, round(chance.uniform(0, 0.7), 2), 0, False,
                                chance.randrange(1 << 30)))
        elif events and chance.random() < 0.35:
            events += self.companion(setup, events[0])
        return tuple(events)

    def companion(self, setup: set[str], first: Event) -> list[Event]:
        """A second, mild fault, which goes on while the deployment recovers from the first. Half
        of them strike the same members."""
        same_target = rows_of([TARGETS], first.rows) if self.chance.random() < 0.5 else ()
        mild = [name for name, fault in FAULTS.rows.items()
                if fault.is_mild and name not in first.rows]
        for name in self.choices.shuffled(mild, self.chance):
            if chosen := self.choices.complete(setup, [name, *same_target], self.chance):
                event = self.fault_event(chosen, self.chance.uniform(0, 0.5), is_mild=True)
                return [replace(event, length_s=round(event.length_s + first.length_s, 2),
                                seed=first.seed if same_target else event.seed)]
        return []

    def plan(self) -> Plan:
        """It begins with a pair that no earlier plan has."""
        chance = self.chance
        missing = sorted(self.possible - self.planned)
        # Every other plan follows the weights alone, or rare rows would take most of the time.
        pair = chance.choice(missing) if missing and chance.random() < 0.5 else ()
        chosen = self.choices.complete(set(), pair, chance)
        assert chosen
        if self.events and self.add_one(chosen, self.events) == chosen and \
                chosen.isdisjoint(self.events):  # no allowed event can happen to this deployment
            chosen = self.add_one(set(), self.events)
        for table in (WAYS, WAYS, DATA, DATA):
            chosen = self.add_one(chosen, table.rows)
        names = rows_of(SETUP, chosen)
        setup, rounds = set(names), []
        for number in range(self.rounds):
            candidates = [self.round(setup, setup if number else chosen) for _ in range(CANDIDATES)]
            rounds.append(max(candidates, key=lambda events: len(
                self.pairs_of(names, [events]) - self.planned) / max(len(events), 1)))
            self.planned |= self.pairs_of(names, rounds[-1:])
        return Plan(names, tuple(rounds if any(rounds) else rounds[:1]), chance.randrange(1 << 30),
                    self.rate)

    def __iter__(self) -> Iterator[Plan]:
        while True:
            yield self.plan()
