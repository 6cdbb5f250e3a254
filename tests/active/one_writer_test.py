"""If the clients of only one site write a key, every site ends with what a plain server has.

In each story, only ams writes during the first outage. In the second, each site writes its own
keys. With BANYAN_SOAK, each test plays more stories, with random seeds."""
from collections.abc import Callable
from functools import partial

from active.outages import WITH_LOG, WITH_SNAPSHOT, Story, seeds
from lib.nodes import Nodes

TWO, THREE = ("ams", "fra"), ("ams", "fra", "rom")
Outage = Callable[[Story], None]


def play(nodes: Nodes, names: tuple[str, ...], *outages: Outage, **settings) -> None:
    for seed in seeds(in_soak=6):
        print(f"BANYAN_SEED={seed}")
        story = Story(nodes, f"{seed} {names} {settings}", names, **settings)
        for writers, outage in zip((names[:1], names[1:]), outages):
            story.add_writers(writers)
            outage(story)
            story.check_like_plain()
            assert story.sites.set_aside() == [], "a value is set aside without a second writer"
        for node in nodes.nodes:
            node.kill()


def cut_off(name: str | None, *troubles: tuple) -> Outage:
    """Each trouble is a method of the story with its arguments."""
    return lambda story: story.outage(
        name, *(partial(method, story, *arguments) for method, *arguments in troubles))


def test_while_the_sites_are_linked(nodes: Nodes):
    play(nodes, TWO, cut_off(None), cut_off(None))


def test_after_a_cut(nodes: Nodes):
    play(nodes, TWO, cut_off("fra"), cut_off("fra"))


def test_after_cuts_between_three_sites(nodes: Nodes):
    play(nodes, THREE, cut_off("ams"), cut_off("rom"))


def test_after_kills_with_append_only_files(nodes: Nodes):
    play(nodes, TWO, cut_off("fra", (Story.restart, "fra", True)),
         cut_off("fra", (Story.restart, "ams", True), (Story.restart, "fra", False)), **WITH_LOG)


def test_after_restarts_from_snapshots(nodes: Nodes):
    play(nodes, TWO, cut_off("fra", (Story.restart, "fra", False)),
         cut_off("fra", (Story.restart, "ams", False)), **WITH_SNAPSHOT)


def test_after_sites_have_started_empty(nodes: Nodes):
    play(nodes, THREE, cut_off("fra", (Story.lose_data, "fra")),
         cut_off("fra", (Story.lose_data, "ams")))


def test_after_sites_have_started_from_old_snapshots(nodes: Nodes):
    def outage(story: Story, name: str) -> None:
        story.write()
        story.wait_delivered()
        story[name].call("SAVE")
        story.outage("fra", partial(story.lose_data, name, keeps_snapshot=True))
    play(nodes, THREE, partial(outage, name="fra"), partial(outage, name="ams"))


def test_after_failovers(nodes: Nodes):
    def outage(story: Story, name: str) -> None:
        for each in set(story.names) - set(story.replicas):
            story.add_replica(each)
        story.outage("fra", partial(story.fail_over, name))
    play(nodes, TWO, partial(outage, name="fra"), partial(outage, name="ams"))


def test_after_the_journal_of_the_writer_has_overflowed(nodes: Nodes):
    play(nodes, TWO, *[cut_off("fra", (Story.overflow, "ams"))] * 2)


def test_after_the_journal_of_the_idle_site_has_overflowed(nodes: Nodes):
    play(nodes, TWO, cut_off("fra", (Story.overflow, "fra")))


def test_after_both_journals_have_overflowed(nodes: Nodes):
    play(nodes, TWO, *[cut_off("fra", (Story.overflow, "ams", "fra"))] * 2)


def test_after_random_troubles_of_three_sites(nodes: Nodes):
    def outage(story: Story) -> None:
        choices = [(Story.restart, name, kills) for name in THREE for kills in (True, False)]
        choices += [(Story.overflow, name) for name in THREE] * 2
        cut_off(story.rng.choice(THREE), *story.rng.sample(choices, 3))(story)
    play(nodes, THREE, outage, outage, **WITH_LOG)
