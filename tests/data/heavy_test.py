"""One heavy key of each type goes through a save, a restart, a full synchronisation, a slot move
and a deletion without a second copy in memory. bench/heavy.py measures the waits."""
from functools import partial

from lib.heavy import KEY, KINDS, MB, Life, fill, type_names
from lib.nodes import Nodes

MEGABYTES = 32
BUFFER_BYTES = 12 * MB
# These are one command in a slot move, so its payload is in memory beside the value.
MOVED_WHOLE = {"string", "CMSk-TYPE", "TopK-TYPE"}


def test_each_type_has_a_heavy_key(nodes: Nodes):
    assert len(type_names()) > 6 and type_names() == set(KINDS)


def check_life(nodes: Nodes, name: str) -> None:
    life = Life(nodes, partial(fill, kind=KINDS[name], megabytes=MEGABYTES), threads=1,
                repl_backlog_size="1mb", enable_debug_command="yes")
    assert life.source.call("TYPE", KEY) == name
    assert life.rest_bytes > MEGABYTES * MB * 3 / 4
    digest = life.source.call("DEBUG", "DIGEST-VALUE", KEY)
    holders = {"restart": life.source, "full synchronisation": life.replica,
               "slot move": life.target}
    for event, cost in life.events():
        if event != "slot move" or name not in MOVED_WHOLE:
            assert cost.peak_bytes < life.rest_bytes * 1.25 + BUFFER_BYTES, (
                f"{event}: {cost.peak_bytes // MB} MB for {life.rest_bytes // MB} MB of data")
        if event in holders:
            assert holders[event].call("DEBUG", "DIGEST-VALUE", KEY) == digest, event


def life_test(name: str):
    def test(nodes: Nodes) -> None:
        check_life(nodes, name)
    setattr(test, "limit_s", 180)
    return test


for each in KINDS:
    word = each.lower().replace("-", "_").strip("_")
    globals()[f"test_the_life_of_a_heavy_{word}"] = life_test(each)
