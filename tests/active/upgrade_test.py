"""Sites are upgraded and rolled back one at a time, under writes in all sites and during cuts.

`tests/run.py --previous DIR` names the programs of the previous release. Besides its own keys, each
site writes keys that all sites share, whether or not its copy has expired, and counts."""
import itertools
import os
import threading
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

from active.outages import WAIT_S, WITH_LOG, Story, read_all, seeds
from active.random_writes import FAMILIES, SMALL_FAMILIES, RandomWrites
from lib.nodes import Nodes, Skip, server_path
from lib.resp import Client
from lib.wait import wait_until

TWO, THREE = ("ams", "fra"), ("ams", "fra", "rom")
# Sites do not merge these aspects of a stream that several of them write, and ACTIVE VERIFY does
# not compare them.
NOT_MERGED = ("last-generated-id", "entries-added", "max-deleted-entry-id", "entries-read", "lag",
              "consumers", "all pending IDs", "delivery counts")


class Upgrade(Story):
    def __init__(self, nodes: Nodes, seed: str, names: tuple[str, ...], previous: Path):
        super().__init__(nodes, seed, names, program=previous, **WITH_LOG)
        self.previous = previous
        self.writes = {name: RandomWrites(self.rng, f"own-{name}", list(FAMILIES))
                       for name in names}
        self.shared = RandomWrites(self.rng, "shared", SMALL_FAMILIES)
        self.sent: Counter[str] = Counter()
        self.acknowledged: Counter[str] = Counter()

    def count(self) -> None:
        """The site's own counter tells afterwards whether a transaction without a reply has run."""
        for name in self.names:
            with suppress(OSError), Client(self[name].port, timeout_s=WAIT_S) as client:
                self.sent[name] += 1
                replies = client.pipeline([("MULTI",), ("INCR", f"count:{name}"), ("INCR", "count"),
                                           ("HINCRBY", "counts", "all", 1), ("EXEC",)])
                self.acknowledged[name] += isinstance(replies[-1], list)

    def write(self, renews: float = 0.1) -> None:
        super().write(renews)
        for name in self.rng.sample(self.names, len(self.names)):
            with self[name].client() as client:
                present = {key.decode() for key in client.call("KEYS", "shared:*")}
                commands = self.shared.draw(present, self.twin.pending_ms(), renews / 2)
                client.pipeline(commands)
            self.twin.record(commands, f"{name}: ")
        self.count()

    def replace(self, name: str, program: Path) -> None:
        is_over = threading.Event()

        def keep_counting() -> None:
            while not is_over.wait(0.005):
                self.count()
        clients = threading.Thread(target=keep_counting)
        clients.start()
        try:
            self.restart(name, kills=self.rng.random() < 0.3, program=str(program))
        finally:
            is_over.set()
            clients.join()

    def step(self, isolated: str | None, upgrades: str = "", rolls_back: str = "") -> None:
        """An outage, during which some sites change their version."""
        changes = [partial(self.replace, name, program)
                   for names, program in ((upgrades, server_path()), (rolls_back, self.previous))
                   for name in names.split()]
        self.outage(isolated, *changes)
        self.check_agreement()
        self.check_counters()
        self.check_like_plain("own-")

    def check_agreement(self) -> None:
        first, *others = self.names
        wrong = self.twin.differences({name: self[name] for name in others}, self[first],
                                      ignored=NOT_MERGED)
        assert not wrong, f"the sites differ from {first}:{self.twin.report(wrong)}"
        for name, other in self.sites.doors:
            (keys,) = wait_until(lambda: [self[name].call("ACTIVE", "VERIFY", other)],
                                 f"{name} compares its data with {other}", WAIT_S)
            assert keys == [], f"ACTIVE VERIFY {other} in {name} lists {keys}"

    def check_counters(self) -> None:
        for node in self.sites.nodes:
            counts = {name: int(node.call("GET", f"count:{name}")) for name in self.names}
            for name, count in counts.items():
                assert self.acknowledged[name] <= count <= self.sent[name]
            assert int(node.call("GET", "count")) == sum(counts.values())
            assert int(node.call("HGET", "counts", "all")) == sum(counts.values())


def previous_server() -> Path:
    if "BANYAN_PREVIOUS" not in os.environ:
        raise Skip("it needs tests/run.py --previous DIR, with the server of the previous release")
    return Path(os.environ["BANYAN_PREVIOUS"]) / "banyan-server"


def play(nodes: Nodes, names: tuple[str, ...], *steps: Callable[[Upgrade], None]) -> None:
    previous = previous_server()
    for seed in seeds(in_soak=4):
        print(f"BANYAN_SEED={seed}")
        story = Upgrade(nodes, f"{seed} {names} {len(steps)}", names, previous)
        for each in steps:
            each(story)
        for node in nodes.nodes:
            node.kill()


def step(isolated: str | None, **changes: str) -> Callable[[Upgrade], None]:
    return partial(Upgrade.step, isolated=isolated, **changes)


def test_linked_sites_are_upgraded_and_rolled_back(nodes: Nodes):
    play(nodes, THREE, step(None, upgrades="ams fra rom"), step(None, rolls_back="fra rom ams"))


def test_both_sites_are_upgraded_during_one_cut_and_rolled_back_during_another(nodes: Nodes):
    play(nodes, TWO, step("fra", upgrades="ams fra"), step("fra", rolls_back="ams fra"))


def test_each_site_is_upgraded_during_a_cut_of_its_own(nodes: Nodes):
    play(nodes, TWO, step("fra", upgrades="fra"), step("fra"), step("fra", upgrades="ams"))


def test_each_site_is_rolled_back_during_a_cut_of_its_own(nodes: Nodes):
    play(nodes, TWO, step(None, upgrades="ams fra"), step("fra", rolls_back="fra"),
         step("fra", rolls_back="ams"), step("fra", upgrades="fra ams"))


def test_three_sites_change_their_version_on_both_sides_of_cuts(nodes: Nodes):
    play(nodes, THREE, step("rom", upgrades="ams"), step("fra", upgrades="fra rom"),
         step("ams", rolls_back="rom"))


def test_a_site_is_rolled_back_after_both_have_freed_renewed_keys(nodes: Nodes):
    """Each site parks the lists that the other has renewed, and its clients push to them."""
    story = Upgrade(nodes, "parked lists", TWO, previous_server())
    story.step(None, upgrades="ams fra")
    pushes = {"RPUSH": [b"a", b"b", b"c"], "LPUSH": [b"c", b"a", b"b"]}
    keys = {name: [f"{push}:{name}" for push in pushes] for name in TWO}
    for key in keys["ams"] + keys["fra"]:
        story["ams"].call("RPUSH", key, "a", "b")
        story["ams"].call("EXPIRE", key, 6)
    story.wait_delivered()
    story.cut("fra")
    for name in TWO:
        assert [story[name].call("PERSIST", key) for key in keys[name]] == [1, 1]
    for name, other in (TWO, TWO[::-1]):
        wait_until(lambda: not story[name].call("EXISTS", *keys[other]) and
                   read_all(story[name], []), "the copies are freed", WAIT_S)
        for push, key in zip(pushes, keys[other]):
            assert story[name].call(push, key, "c") == 1
    story.replace("fra", story.previous)
    story.mend()
    story.settle()
    for name, (push, expected), owner in itertools.product(TWO, pushes.items(), TWO):
        assert story[name].call("LRANGE", f"{push}:{owner}", 0, -1) == expected
