"""A cluster under an uneven load, which its dashboard evens out."""
import json
import signal
import subprocess
import time
import urllib.request
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from .cluster import PRIMARIES, Cluster
from .common import DevError, say

from lib.ports import free_port
from lib.zipf import ZipfClient

LIMIT_S, EVEN, BAR = 120, 1.25, 24


def decisions_at(port: int) -> list[dict[str, Any]]:
    with suppress(OSError), urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            f"http://127.0.0.1:{port}/api/slots/balancer", timeout=5) as answer:
        return list(json.load(answer)["decisions"])
    return []


def show_second(client: ZipfClient, ports: list[int]) -> float:
    """Returns the requests of the busiest shard as a multiple of the mean."""
    before = Counter(dict(client.served))
    time.sleep(1)
    counts = [client.served[port] - before[port] for port in ports]
    total = max(sum(counts), 1)
    say("  ".join(f"{count:>6} {'█' * round(BAR * count / total):<{BAR}}" for count in counts))
    return max(counts) * len(counts) / total


def watch(client: ZipfClient, ports: list[int], page: int) -> tuple[float, float]:
    """Returns the skew at the beginning and at the end."""
    first, said = show_second(client, ports), set()
    for _ in range(LIMIT_S):
        skew, decisions = show_second(client, ports), decisions_at(page)
        for each in decisions:
            for text in (each["reason"], each["action"], each["effect"]):
                if text and (each["time"], text) not in said:
                    said.add((each["time"], text))
                    say(f"  The balancer: {text}")
        if decisions and decisions[-1]["state"] == "done" and skew < EVEN:
            return first, skew
    raise DevError(f"the load has not become even within {LIMIT_S} s")


def balance(cluster: Cluster, program: Path, base: int) -> None:
    """Sends most requests to one of three shards, until the balancer has moved its hot slots."""
    cluster.start(program, base)
    for member in cluster.members:
        member.ask(lambda client: client.call("CONFIG", "SET", "cluster-slot-stats-enabled", "yes"))
    page, folder = free_port(), cluster.members[0].folder.parent
    with open(folder / "dashboard.log", "w") as log:
        dashboard = subprocess.Popen(
            [program.parent / "banyan-dashboard", "--listen", f"127.0.0.1:{page}",
             "--balance", "load", "--balance-after", "6s", "--balance-busy", "1",
             f"redis+cluster://127.0.0.1:{base}"], cwd=folder, stdout=log, stderr=log)
    try:
        say("Requests a second for each shard. The balancer waits for 6 s instead of 3 minutes.")
        with ZipfClient(*cluster.members) as client:
            first, last = watch(client, [each.port for each in cluster.members[:PRIMARIES]], page)
    finally:
        dashboard.send_signal(signal.SIGKILL)
        dashboard.wait()
    say(f"\nThe busiest shard had {first:.2f} times the mean, and now has {last:.2f}. The client "
        f"had {len(client.errors)} errors, and {len(client.wrong_keys())} keys lost a write.")


DEMOS: dict[str, Callable] = {"balance": balance}
