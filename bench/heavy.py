#!/usr/bin/env python3
"""What one heavy key of each type, or many small keys, cost through the events of a server's life.

A cell has the seconds that the event takes, the longest wait of a PING in ms, and the highest
resident memory of a server over that of the data at rest, after 16 MB for buffers. The last column
divides the time of the slot move by that of the full synchronisation.

The program is that of BANYAN_SERVER, or of the release build."""
import argparse
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests"))

from lib.cluster import slot_of
from lib.heavy import KINDS, MB, Life, fill
from lib.nodes import Node, Nodes

SMALL_KEYS = {
    "small strings": (8000, "redis.call('SET', key, text)"),
    "small hashes": (1400, "for f = 1, 10 do redis.call('HSET', key, f, text) end"),
}


def fill_small(node: Node, name: str, megabytes: int) -> None:
    keys_per_mb, add = SMALL_KEYS[name]
    script = (f"math.randomseed(ARGV[1]) for i = 1, 1000 do local key = KEYS[1] .. i "
              f"local text = ('%010d'):format(math.random(1e9)):rep(6) {add} end")
    tags = [tag for tag in range(100_000) if 0 < slot_of(str(tag)) < 8192]
    with node.client() as client:
        for tag in tags[:megabytes * keys_per_mb // 1000]:
            client.call("EVAL", script, 1, f"{{{tag}}}", tag)


def print_row(name: str, add_data: Callable[[Node], None]) -> None:
    nodes = Nodes()
    try:
        life = Life(nodes, add_data, threads=1)
        costs = dict(life.events())
    finally:
        nodes.close()
    cells = [f"{cost.seconds:.2f} / {cost.wait_s * 1000:.0f} / "
             f"{max(1, (cost.peak_bytes - 16 * MB) / life.rest_bytes):.2f}"
             for cost in costs.values()]
    ratio = costs["slot move"].seconds / costs["full synchronisation"].seconds
    print(f"| {name} | {life.rest_bytes / MB:.0f} | {' | '.join(cells)} | {ratio:.1f} |",
          flush=True)


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--megabytes", type=int, default=256)
    arguments.add_argument("--only", default=",".join([*KINDS, *SMALL_KEYS]))
    options = arguments.parse_args()
    print("| | MB | Save | Restart | Full synchronisation | Slot move | Deletion | Ratio |")
    print("|---|---|---|---|---|---|---|---|")
    for name in options.only.split(","):
        if name in KINDS:
            print_row(name, partial(fill, kind=KINDS[name], megabytes=options.megabytes))
        else:
            print_row(name, partial(fill_small, name=name, megabytes=options.megabytes))


if __name__ == "__main__":
    main()
