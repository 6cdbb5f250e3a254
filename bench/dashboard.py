#!/usr/bin/env python3
"""What the dashboard costs, and how soon another one leads.

leader   the leading one of two is killed, and frozen, five times each, with etcd and ZooKeeper
page     100 primaries with two replicas each: how soon they are drawn
nodes    a cluster of 30 nodes: the CPU that the polls cost them; it needs an idle machine
keys     ten million keys are counted while a client asks the same server
holds    the longest command of each action of the data browser, by the slow logs of Banyan and
         Redis, with values of 100 MB and ten million keys; it needs 3 GB and an idle machine"""
import argparse
import gc
import random
import statistics
import sys
import time
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in ("tests", "tools")]

from dashboard.dashboard_store_test import store
from lib.cluster import join
from lib.dashboard import start_browser, start_dashboard
from lib.etcd import start_etcd
from lib.nodes import Node, Nodes
from lib.proxy import url_of
from lib.wait import wait_until
from lib.zookeeper import start_zookeeper

from dashboard_holds import measure_holds


def leader(nodes: Nodes) -> None:
    server = nodes.banyan()
    for kept in (start_etcd(nodes), start_zookeeper(nodes)):
        pages = [start_dashboard(nodes, url_of(server), "--store", kept.url) for _ in range(2)]
        times = []
        for is_killed in (True, False) * 5:
            wait_until(lambda: sum(store(page)["leads"] for page in pages) == 1, "one leads", 20)
            time.sleep(1 + random.random())
            other, leading = sorted(pages, key=lambda page: store(page)["leads"])
            (leading.kill if is_killed else leading.pause)()
            begun = time.monotonic()
            wait_until(lambda: store(other)["leads"], "the other one leads", 20)
            times.append(time.monotonic() - begun)
            (leading.start if is_killed else leading.resume)()
        print(f"{kept.url.partition(':')[0]}: after {min(times):.1f} to {max(times):.1f} s")


def cpu_percent(servers: list[Node], seconds: float) -> list[float]:
    def used() -> list[int]:
        return [sum(int(task.read_text().split()[0])
                    for task in Path(f"/proc/{each.pid}/task").glob("*/schedstat"))
                for each in servers]
    before = used()
    time.sleep(seconds)
    return [(now - then) / seconds / 1e7 for now, then in zip(used(), before)]


def drawing(nodes: Nodes) -> None:
    servers = [nodes.banyan(threads=1, repl_diskless_sync_delay=0) for _ in range(300)]
    for number, replica in enumerate(servers[100:]):
        replica.call("REPLICAOF", "127.0.0.1", servers[number // 2].port)
    page = start_dashboard(nodes, *map(url_of, servers[:100]))
    wait_until(lambda: [node["state"] for node in page.deployment()["nodes"]] == ["up"] * 300,
               "all are found", 120, 0.5)
    print(start_browser(page, "timing").communicate(timeout=120)[0], end="")


def many_nodes(nodes: Nodes) -> None:
    servers = [nodes.banyan(cluster_enabled="yes", cluster_node_timeout=120_000, threads=1,
                            repl_diskless_sync_delay=0) for _ in range(30)]
    join(servers[:15], servers[15:])
    page = start_dashboard(nodes, url_of(servers[0]))
    wait_until(lambda: [node["state"] for node in page.deployment()["nodes"]] == ["up"] * 30,
               "all are found", 60, 0.2)
    rounds = []
    for _ in range(2):
        *watched, own = cpu_percent([*servers, page], 6)
        page.pause()
        rounds.append([a - b for a, b in zip(watched, cpu_percent(servers, 6))])
        page.resume()
        time.sleep(2)
    costs = sorted(statistics.mean(each) for each in zip(*rounds))
    print(f"CPU of a node with the dashboard, less that without, in % of a core: median "
          f"{costs[15]:.3f}, the highest {costs[-1]:.3f}; the dashboard itself {own:.1f}")


def many_keys(nodes: Nodes) -> None:
    """Seconds with and without the count alternate, so that the machine treats both alike."""
    server = nodes.banyan(enable_debug_command="yes")
    client = server.client(timeout_s=120)
    for prefix in range(10):
        client.call("DEBUG", "POPULATE", 1_000_000, f"shop:{prefix}", 8)
    page = start_dashboard(nodes, url_of(server))
    wait_until(lambda: page.deployment()["totals"]["keys"], "it is found")
    begun = time.monotonic()
    assert page.post("/api/data/read", key="shop:7:123456")["size"] == 8
    print(f"a key by its name: {(time.monotonic() - begun) * 1000:.0f} ms", flush=True)
    gc.disable()
    page.post("/api/data/count")
    times: dict[bool, list[float]] = {True: [], False: []}
    for number, counts in enumerate((True, False) * 17):
        if number == 4:  # by now the dashboard has seen that the server is busy
            times = {True: [], False: []}
            before, started = page.post("/api/data/tree")["keys"], time.monotonic()
        (page.resume if counts else page.pause)()
        end = time.monotonic() + 0.5
        while (begun := time.monotonic()) < end:
            client.call("GET", f"shop:3:{random.randrange(1_000_000)}")
            times[counts].append(time.monotonic() - begun)
        page.resume()
    rate = (page.post("/api/data/tree")["keys"] - before) * 2 / (time.monotonic() - started)
    print(f"{rate:.0f} keys/s beside the client")
    for counts, each in times.items():
        cuts = statistics.quantiles(each, n=1000)
        print(f"{'with' if counts else 'without'} the count: {len(each)} requests, p50 "
              f"{cuts[499] * 1e6:.0f}, p99 {cuts[989] * 1e6:.0f}, p99.9 {cuts[998] * 1e6:.0f} µs",
              flush=True)
    before, begun = page.post("/api/data/tree")["keys"], time.monotonic()
    wait_until(lambda: not page.post("/api/data/tree")["is_running"], "all are counted", 900, 1)
    tree = page.post("/api/data/tree", prefix="shop:")
    print(f"{(tree['keys'] - before) / (time.monotonic() - begun):.0f} keys/s alone; counted: "
          f"{[each['keys'] for each in tree['prefixes']]}")


def main() -> None:
    parts = {"leader": leader, "page": drawing, "nodes": many_nodes, "keys": many_keys,
             "holds": lambda nodes: measure_holds(nodes, given.megabytes, given.keys)}
    arguments = argparse.ArgumentParser(description=__doc__,
                                        formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("part", choices=parts)
    arguments.add_argument("--megabytes", type=int, default=100, help="of each value, for holds")
    arguments.add_argument("--keys", type=int, default=10_000_000, help="for holds")
    given = arguments.parse_args()
    part = parts[given.part]
    nodes = Nodes()
    try:
        part(nodes)
    finally:
        nodes.close()


if __name__ == "__main__":
    main()
