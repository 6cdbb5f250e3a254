#!/usr/bin/env python3
"""What clients notice while a third of all keys moves from one group to another behind proxies.

Requests are sent at a fixed rate, whether replies come or not, over four connections to two
proxies: half of them read keys, half count, and each reply is checked. A request's time runs from
when it was due. "Late" is the part of this program: it waits for a processor, and twice a second
for the dashboard.

Programs are those of BANYAN_SERVER, BANYAN_PROXY and BANYAN_DASHBOARD, or of the release build."""
import argparse
import collections
import gc
import random
import select
import socket
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests"))

from dashboard.dashboard_operations_test import carry_out, jobs
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from dashboard.sharded_test import NO_DELAY, SLOTS, slot_map, start_groups


class Load:
    def __init__(self, servers: list[Node], keys: int, rate: int):
        self.keys, self.rate = keys, rate
        self.lines = [socket.create_connection((each.host, each.port)) for each in servers]
        for line in self.lines:
            line.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.owed: dict = {line: collections.deque() for line in self.lines}  # when due, the reply
        self.rest = dict.fromkeys(self.lines, b"")
        self.counts: collections.Counter = collections.Counter()
        self.times: list[float] = []
        self.wrong = 0

    def send(self, turn: int, due: float) -> None:
        """What is due in one millisecond."""
        line, requests = self.lines[turn % len(self.lines)], []
        for _ in range(self.rate // 2000):
            counter = b"count:%d:%d" % (turn % len(self.lines), random.randrange(1000))
            self.counts[counter] += 1
            key = random.randrange(self.keys)
            requests.append(b"INCR %s\r\nSTRLEN key:%d\r\n" % (counter, key))
            self.owed[line] += (due, b":%d" % self.counts[counter]), (due, b":100")
        line.sendall(b"".join(requests))

    def receive(self, within_s: float) -> None:
        for line in select.select(self.lines, [], [], within_s)[0]:
            *replies, self.rest[line] = (self.rest[line] + line.recv(1 << 16)).split(b"\r\n")
            now = time.monotonic()
            for reply in replies:
                due, wanted = self.owed[line].popleft()
                self.times.append(now - due)
                self.wrong += reply != wanted

    def run(self, name: str, is_over: Callable[[], bool]) -> float:
        """Returns the 99th percentile."""
        self.times, turn, late, begun = [], 0, 0.0, time.monotonic()
        while turn % 500 or not is_over():
            due = begun + turn / 1000
            while (left := due - time.monotonic()) > 0:
                self.receive(left)
            late = max(late, -left)
            self.send(turn, due)
            turn += 1
        while any(self.owed.values()):
            self.receive(1)
        times = sorted(self.times)
        print(f"{name}: {turn / 1000:.1f} s, {len(times) / (time.monotonic() - begun):.0f} "
              f"requests/s, {self.wrong} wrong, p99 {times[len(times) * 99 // 100] * 1000:.2f} ms, "
              f"longest {times[-1] * 1000:.1f} ms; late by at most {late * 1000:.1f} ms",
              flush=True)
        return times[len(times) * 99 // 100]


def after(seconds: float) -> Callable[[], bool]:
    end = time.monotonic() + seconds
    return lambda: time.monotonic() > end


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--keys", type=int, default=3_000_000)
    arguments.add_argument("--rate", type=int, default=10_000, help="requests a second")
    arguments.add_argument("--before", type=float, default=3, help="seconds without a move")
    arguments.add_argument("--redis", action="store_true", help="the groups are of redis-server")
    options = arguments.parse_args()
    nodes = Nodes()
    try:
        start = nodes.redis if options.redis else nodes.banyan
        first, second = (start(**NO_DELAY, enable_debug_command="yes") for _ in range(2))
        first.populate(options.keys)
        page, proxy = start_groups(nodes, first, second)
        proxies = [proxy, start_proxy(nodes, url_of(second), "--slots", str(SLOTS))]
        for each in proxies:
            each.call("GET", "key:0")
        gc.disable()
        load = Load(proxies * 2, options.keys, options.rate)
        load.run("before", after(options.before))
        carry_out(page, "/api/slots/move", slots=f"0-{SLOTS // 3}", to=second.address)
        load.run("move", lambda: jobs(page)[0]["state"] != "running")
        print(jobs(page)[0]["text"])
        load.run("deleting what was left", lambda: "left" not in slot_map(page))
    finally:
        nodes.close()


if __name__ == "__main__":
    main()
