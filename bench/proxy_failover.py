#!/usr/bin/env python3
"""How long after the servers' own failover the clients of banyan-proxy are served again.

The primary of a Sentinel group or of a cluster's shard is killed or frozen, while a client reads,
one waits in BLPOP and one has subscribed. The time runs from the first write that the new primary
accepts directly. Prints the median and the longest time of each client, in milliseconds."""
import argparse
import statistics
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests"), str(ROOT / "tools")]

from lib.cluster import make_cluster
from lib.nodes import Node, Nodes, server_path
from lib.proxy import start_proxy
from lib.wait import wait_until
from sentinel.sentinel_test import sentinel, wait_known

KEY, QUEUE = "{b}key", "{b}queue"  # of the first shard


def deploy(nodes: Nodes, kind: str) -> tuple[Node, Node, str]:
    if kind == "cluster":
        primaries, replicas = make_cluster(nodes, 3, 1)
        return primaries[0], replicas[0], f"redis+cluster://{primaries[0].address}"
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    watchers = [sentinel(nodes, server_path(), primary, "sentinel down-after-milliseconds g 1000")
                for _ in range(3)]
    wait_known(watchers, 1)
    return primary, replica, f"redis+sentinel://{','.join(each.address for each in watchers)}/g"


def measure(nodes: Nodes, kind: str, fault: str) -> dict[str, float]:
    primary, replica, url = deploy(nodes, kind)
    proxy = start_proxy(nodes, url, "--timeout", "60000")
    clients = {name: proxy.client() for name in ("read", "blocked", "subscriber")}
    clients["subscriber"].call("SUBSCRIBE", "news")
    clients["blocked"].send("BLPOP", QUEUE, 0)
    wait_until(lambda: primary.info("clients")["blocked_clients"] == "1", "the client waits")
    {"kill": primary.kill, "freeze": primary.pause}[fault]()
    clients["read"].send("GET", KEY)
    wait_until(lambda: replica.call("RPUSH", QUEUE, "x"), "the replica leads", 60, every_s=0.002)
    began, times = time.monotonic(), dict[str, float]()

    def are_served() -> bool:
        replica.call("PUBLISH", "news", "x")
        for name, client in clients.items():
            if name not in times and client.has_data():
                times[name] = (time.monotonic() - began) * 1000
                assert client.read().kind != "-", f"the {name} client got an error"
        return len(times) == len(clients)
    wait_until(are_served, "all are served", 60, every_s=0.002)
    return times


def main() -> None:
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--rounds", type=int, default=10)
    count = options.parse_args().rounds
    for kind in ("sentinel", "cluster"):
        for fault in ("kill", "freeze"):
            rounds = []
            for _ in range(count):
                nodes = Nodes()
                try:
                    rounds.append(measure(nodes, kind, fault))
                finally:
                    nodes.close()
            print(f"{kind:8} {fault:6}", ", ".join(
                f"{name} {statistics.median(each[name] for each in rounds):.0f} "
                f"({max(each[name] for each in rounds):.0f})" for name in sorted(rounds[0])),
                flush=True)


if __name__ == "__main__":
    main()
