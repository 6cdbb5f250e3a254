"""Machines with a server each, which die, freeze, lose each other and have wrong clocks."""
import random
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from .clocks import WrongClock
from .net import Network
from .nodes import Node, Nodes

LONGEST_S = 4.0  # of a trouble


class Mishaps:
    """Set `servers`, one for each machine, before the first strike."""

    def __init__(self, nodes: Nodes, chance: random.Random, machines: int = 3):
        self.chance, self.counts = chance, Counter[str]()
        self.network = Network(machines)
        self.servers: list[Node] = []
        self.clocks = []
        for machine in self.network.machines:
            folder = nodes.folder / machine.address
            folder.mkdir()
            self.clocks.append(WrongClock(folder))
            machine.environment = self.clocks[-1].environment

    @contextmanager
    def killed(self, at: int) -> Iterator[None]:
        self.servers[at].kill()
        yield
        with self.network.machines[at].inside():
            self.servers[at].launch()

    @contextmanager
    def frozen(self, at: int) -> Iterator[None]:
        self.servers[at].pause()
        yield
        self.servers[at].resume()

    @contextmanager
    def cut(self, at: int) -> Iterator[None]:
        """Off from all others, or one way between two."""
        machines = self.network.machines
        other = self.chance.choice(machines[:at] + machines[at + 1:])
        match self.chance.randrange(3):
            case 0:
                self.network.cut_off(machines[at])
            case 1:
                self.network.cut(machines[at], other)
            case 2:
                self.network.cut(other, machines[at])
        yield
        self.network.mend()

    @contextmanager
    def mistimed(self, at: int) -> Iterator[None]:
        """The clock goes on running wrong afterwards, until it is changed again."""
        self.clocks[at].run_at(self.chance.uniform(0.8, 1.25),
                               self.chance.choice([0, 0, -1, 1]) * self.chance.uniform(1, 100_000))
        yield

    def strike(self, likely: int | None = None) -> str:
        """One or two bad things at a time, more often to the `likely` machine, and their end."""
        told = []
        length_s = self.chance.random() * LONGEST_S
        with ExitStack() as troubles:
            places = self.chance.sample(range(len(self.servers)), self.chance.choice([1, 1, 2]))
            if likely is not None and self.chance.random() < 0.6:
                places = [likely, *(at for at in places if at != likely)][:len(places)]
            for at in places:
                kind = self.chance.choice([self.killed, self.frozen, self.cut, self.mistimed])
                troubles.enter_context(kind(at))
                self.counts[kind.__name__] += 1
                told.append(f"{kind.__name__} {at}")
            time.sleep(length_s)
        return f"{' and '.join(told)} for {length_s:.1f} s"
