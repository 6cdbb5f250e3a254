#!/usr/bin/env python3
"""How soon the dashboard's alerts arrive, and whether it sends any without a reason.

Both parts use a primary, two replicas and three Sentinels on three addresses of this machine.

delay   the primary is killed five times and frozen five times
calm    redis-benchmark keeps the primary busy for --minutes, and the alerts are counted"""
import argparse
import random
import subprocess
import sys
import time
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in ("tests", "tools")]

from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Node, Nodes
from lib.switches import start_sentinel
from lib.wait import wait_until
from lib.webhook import Webhook

FINE = "Serving; any one machine may fail."


def start_group(nodes: Nodes, hook: Webhook) -> tuple[Dashboard, list[Node]]:
    servers = [nodes.banyan(replica_announce_ip=f"127.0.0.{number}", repl_diskless_sync_delay=0)
               for number in (1, 2, 3)]
    for replica in servers[1:]:
        replica.follow(servers[0])
    sentinels = [start_sentinel(nodes, servers[0], f"sentinel announce-ip 127.0.0.{number}")
                 for number in (1, 2, 3)]
    page = start_dashboard(nodes, f"redis+sentinel://{sentinels[0].address}/g",
                           "--alert-webhook", hook.url)
    page.wait_headline(FINE, 60)
    return page, servers


def delay(nodes: Nodes, hook: Webhook, _: float) -> None:
    page, servers = start_group(nodes, hook)
    for how in ("killed", "frozen"):
        delays, counts = [], []
        for _round in range(5):
            time.sleep(2 + random.random())
            port = int(page.deployment()["groups"][0]["primary"].rpartition(":")[2])
            primary = next(server for server in servers if server.port == port)
            hook.messages.clear()
            (primary.kill if how == "killed" else primary.pause)()
            begun = time.monotonic()
            wait_until(lambda: hook.messages, "an alert arrives", 30, 0.01)
            delays.append(time.monotonic() - begun)
            wait_until(lambda: not page.deployment()["groups"][0]["primary"].endswith(f":{port}"),
                       "a replica takes over", 60)
            (primary.start if how == "killed" else primary.resume)()
            wait_until(lambda: hook.messages[-1]["status"] == "resolved", "it is resolved", 90)
            counts.append(len(hook.messages))
        print(f"{how}: after {min(delays):.1f} to {max(delays):.1f} s; "
              f"{min(counts)} to {max(counts)} messages, including the recovery")


def calm(nodes: Nodes, hook: Webhook, minutes: float) -> None:
    _, servers = start_group(nodes, hook)
    end = time.monotonic() + minutes * 60
    while time.monotonic() < end:
        subprocess.run(["redis-benchmark", "-p", str(servers[0].port), "-t", "set,get", "-r",
                        "100000", "-n", "100000", "-c", "10"], check=True, capture_output=True)
    print(f"{len(hook.messages)} alerts in {minutes:g} minutes and "
          f"{servers[0].info('stats')['total_commands_processed']} commands", *hook.messages)


def main() -> None:
    parts = {"delay": delay, "calm": calm}
    arguments = argparse.ArgumentParser(description=__doc__,
                                        formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("part", choices=parts)
    arguments.add_argument("--minutes", type=float, default=20)
    given = arguments.parse_args()
    nodes = Nodes()
    try:
        with Webhook() as hook:
            parts[given.part](nodes, hook, given.minutes)
    finally:
        nodes.close()


if __name__ == "__main__":
    main()
