"""The commands of docs/guides/active-sites.md run as they are written, and the sites merge their
writes as the page describes."""
from guides.reader import Machine, Reader
from lib.machine import fenced
from lib.nodes import Nodes

PAGE = "guides/active-sites.md"


def assert_holds(machine: Machine, site: str, expected: str) -> None:
    """The colour, the visits and the members of the cart."""
    done = machine.shell(f"{site} MGET colour visits; {site} SMEMBERS cart:7 | sort")
    assert done.stdout.split() == expected.split(), f"{done}{machine.reader.logs()}"


def test_two_sites_merge_the_writes_of_an_outage(nodes: Nodes):
    reader = Reader(nodes)
    variables, functions = fenced(PAGE, "Before you begin")
    *names, configure, wait_for_link = fenced(PAGE, "Configure the sites")
    first, second = machines = [Machine(reader, number, variables) for number in (1, 2)]
    for machine, name in zip(machines, names, strict=True):
        machine.run("systemctl start banyan")  # as the package does
        machine.follow(functions, name, configure)
    first.follow(wait_for_link, *fenced(PAGE, "Write in both sites"))

    first.follow(*fenced(PAGE, "Interrupt the link"))
    assert_holds(second, "ams", "red 11")
    assert_holds(second, "fra", "blue 15 apples pears")

    first.follow(*fenced(PAGE, "Restore the link"), *fenced(PAGE, "Check the sites"))
    for site in "ams", "fra":
        assert_holds(second, site, "blue 16 pears")


test_two_sites_merge_the_writes_of_an_outage.limit_s = 300  # type: ignore[attr-defined]
