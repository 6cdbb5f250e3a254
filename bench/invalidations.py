#!/usr/bin/env python3
"""How long a change takes until every client with a cached copy of the key has heard of it.

usage: invalidations.py [--clients 1000] [--rounds N] NAME=CMD [NAME=CMD ...]

All clients read a key with CLIENT TRACKING; another one changes it. The time runs from its request
until the last message has arrived. The servers take turns. Prints the median and the longest, and
the median of the server's processor time, which other programs on the machine change less.
With banyan-bare-server as one of them, it shows the kernel's share.
"""
import argparse
import os
import select
import statistics
import sys
import time
from contextlib import ExitStack

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server, run_first
from requests import processor_seconds


class Audience:
    """Clients that have the key in their caches."""

    def __init__(self, server: Server, count: int):
        self.server = server
        self.writer = Client(server.port)
        self.clients = {}
        self.arrivals = select.epoll()
        for _ in range(count):
            client = Client(server.port)
            client.call(b"HELLO", b"3")
            client.call(b"CLIENT", b"TRACKING", b"ON")
            self.clients[client.socket.fileno()] = client
            # Each arrival is told once, so that counting them takes next to no time.
            self.arrivals.register(client.socket, select.EPOLLIN | select.EPOLLONESHOT)

    def measure(self) -> tuple[float, float]:
        """Milliseconds: until all have heard, and of processor time."""
        for descriptor, client in self.clients.items():
            client.call(b"GET", b"key")
            self.arrivals.modify(descriptor, select.EPOLLIN | select.EPOLLONESHOT)
        used = processor_seconds(self.server.process.pid)
        began, missing = time.perf_counter(), len(self.clients)
        self.writer.call(b"SET", b"key", b"value")
        while missing > 0:
            arrived = self.arrivals.poll(10, len(self.clients))
            if not arrived:
                raise SystemExit(f"{missing} clients have heard of no change")
            missing -= len(arrived)
        took = time.perf_counter() - began
        used = processor_seconds(self.server.process.pid) - used
        for client in self.clients.values():
            client.socket.recv(1 << 16)
        return took * 1000, used * 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clients", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=30)
    parser.add_argument("servers", nargs="+", metavar="NAME=CMD")
    options = parser.parse_args()
    with ExitStack() as stack:
        audiences = {}
        for name, command in (server.split("=", 1) for server in options.servers):
            server = stack.enter_context(Server(command))
            audiences[name] = Audience(server, options.clients)
            run_first(server.process, os.getpid())
        times: dict[str, list[tuple[float, float]]] = {name: [] for name in audiences}
        for _ in range(options.rounds):
            for name, audience in audiences.items():
                times[name].append(audience.measure())
    for name, pairs in times.items():
        took, used = zip(*pairs)
        print(f"{name:10} median {statistics.median(took):6.2f} ms, longest {max(took):6.2f} ms, "
              f"processor time {statistics.median(used):6.2f} ms")


if __name__ == "__main__":
    main()
