#!/usr/bin/env python3
"""Three active sites, each on a machine of its own, that die, freeze, lose each other and have
clocks that run wrong, with redis-py and ioredis on each and a redis-server behind one: whether all
agree, and every acknowledged increment is counted once. That is judged every ten minutes."""
import argparse
import math
import random
import signal
import subprocess
import sys
import time
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS), str(TESTS.parent / "tools")]

from interop.interop_clients_test import node_scripts
from lib.mishaps import Mishaps
from lib.net import PORT, Resident
from lib.nodes import Node, Nodes, end_of, redis_path, server_path
from lib.sites import is_at_rest
from lib.wait import wait_until

NAMES = ("ams", "fra", "rom")
ROUND_MINUTES = 10


def start_sites(nodes: Nodes, mishaps: Mishaps) -> Node:
    """Returns the redis-server."""
    common = {"save": "", "bind": "0.0.0.0", "protected-mode": "no", "enable-debug-command": "yes"}
    machines = mishaps.network.machines
    peers = [word for name, machine in zip(NAMES, machines)
             for word in (name, machine.address, str(PORT))]
    for name, machine in zip(NAMES, machines):
        site = Resident(machine, str(server_path()), nodes.folder / name, {
            **common, "active-site": name, "active-peer": peers, "threads": 2, "appendonly": "yes",
            "auto-aof-rewrite-min-size": "4mb", "repl-diskless-sync-delay": 0})
        site.environment = machine.environment
        mishaps.servers.append(site)
    redis = Resident(mishaps.network.switch, str(redis_path()), nodes.folder / "redis",
                     {**common, "replicaof": [machines[0].address, str(PORT)]})
    for node in [*mishaps.servers, redis]:
        nodes.nodes.append(node)
        node.start()
    return redis


def content(node: Node) -> dict[bytes, object]:
    """The digest of a score depends on the version of Redis."""
    found = {key: node.call("DEBUG", "DIGEST-VALUE", key) for key in node.call("KEYS", "*")}
    scores = node.call("ZRANGE", "scores", 0, -1, "WITHSCORES")
    return {**found, b"scores": (scores[::2], [float(score) for score in scores[1::2]])}


def judge(redis: Node, mishaps: Mishaps, scripts: Path, seconds: float) -> None:
    programs = {"redis-py": ["/usr/bin/python3", str(scripts / "redis_py_site.py")],
                "ioredis": ["node", str(scripts / "ioredis_site.mjs")]}
    before = {name: int(redis.call("GET", f"sum:{name}") or 0) for name in programs}
    clients = [(name, subprocess.Popen([*program, site.host, str(PORT)], text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE))
               for name, program in programs.items() for site in mishaps.servers]
    end = time.monotonic() + seconds
    try:
        while time.monotonic() < end:
            time.sleep(mishaps.chance.random() * 2)
            for site in mishaps.servers:
                assert site.is_running(), f"{site.folder.name} has ended:\n{end_of(site.log())}"
            mishaps.strike()
    finally:
        counts = [(name, *map(int, client.communicate()[0].split())) for name, client in clients]

    def differing() -> list[bytes]:
        contents = [content(node) for node in [*mishaps.servers, redis]]
        return [key for key in {key for each in contents for key in each}
                if any(each.get(key) != contents[0].get(key) for each in contents)]
    wait_until(lambda: all(map(is_at_rest, mishaps.servers)), "the sites are at rest", 120)
    try:
        wait_until(lambda: not differing(), "all have the same data")
    except AssertionError:
        raise AssertionError(f"these keys differ: {differing()}") from None
    for name in programs:
        sent, acknowledged = (sum(each[at] for each in counts if each[0] == name) for at in (1, 2))
        counted = int(redis.call("GET", f"sum:{name}")) - before[name]
        print(f"{name}: {sent} increments sent, {acknowledged} acknowledged, {counted} counted")
        assert 0 < acknowledged <= counted <= sent
    print(dict(sorted(mishaps.counts.items())), flush=True)


def main() -> None:
    arguments = argparse.ArgumentParser(prog="./dev history sites", description=__doc__)
    arguments.add_argument("--minutes", type=float, default=5)
    arguments.add_argument("--seed", type=int, default=int(time.time()))
    options = arguments.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("it was told to end"))
    nodes = Nodes()
    try:
        scripts = node_scripts(nodes)
        mishaps = Mishaps(nodes, random.Random(options.seed))
        with mishaps.network.switch.inside():
            redis = start_sites(nodes, mishaps)
            rounds = math.ceil(options.minutes / ROUND_MINUTES)
            for _ in range(rounds):
                judge(redis, mishaps, scripts, options.minutes * 60 / rounds)
    except AssertionError:
        print(nodes.logs())
        raise
    finally:
        nodes.close()


if __name__ == "__main__":
    main()
