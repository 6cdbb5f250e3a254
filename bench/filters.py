#!/usr/bin/env python3
"""False positives and memory of Bloom and cuckoo filters that hold as many items as they were
reserved for.

usage: filters.py [--items 1000000] NAME=CMD [NAME=CMD ...]

The theoretical size is n ln(1/p) / ln(2)^2 bits for a Bloom filter with the rate p that was asked
for. A cuckoo filter has no such option: its fingerprints of one byte take n bytes, and give
2 b / 255 false positives in full buckets of b.
"""
import argparse
import math
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server, request

AT_ONCE = 10_000
FILTERS = ["BF.RESERVE f 0.01 {n} NONSCALING", "BF.RESERVE f 0.001 {n} NONSCALING",
           "BF.RESERVE f 0.01 {n}", "BF.RESERVE f 0.001 {n}", "CF.RESERVE f {n}",
           "CF.RESERVE f {n} BUCKETSIZE 4 MAXITERATIONS 500"]


def count_ones(client: Client, command: str, items: range) -> int:
    """Sends the command with these items, and counts those that it answers with 1."""
    ones = 0
    with client.socket.makefile("rb") as replies:
        for first in range(0, len(items), AT_ONCE):
            words = [b"item:%d" % number for number in items[first:first + AT_ONCE]]
            client.socket.sendall(request(*command.encode().split(), *words))
            ones += sum(replies.readline() == b":1\r\n" for _ in range(len(words) + 1))
    return ones


def measure(client: Client, reserve: str, items: int) -> str:
    words = reserve.split()
    if words[0] == "BF.RESERVE":
        rate = float(words[2])
        size = items * -math.log(rate) / math.log(2) ** 2 / 8
    else:
        rate, size = 2 * (int(words[4]) if "BUCKETSIZE" in words else 2) / 255, items
    client.call(b"DEL", b"f")
    client.call(*reserve.encode().split())
    count_ones(client, f"{reserve[:2]}.INSERT f ITEMS", range(items))
    if count_ones(client, f"{reserve[:2]}.MEXISTS f", range(0, items, 100)) < items // 100:
        raise SystemExit(f"{reserve}: items are missing")
    wrong = count_ones(client, f"{reserve[:2]}.MEXISTS f", range(items, 2 * items)) / items
    memory = int(client.call(b"MEMORY", b"USAGE", b"f")[1:])
    return (f"false positives {wrong:.3%} ({wrong / rate:.2f} x), "
            f"{memory / items:.2f} bytes an item ({memory / size:.2f} x)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--items", type=int, default=1_000_000)
    parser.add_argument("servers", nargs="+", metavar="NAME=CMD")
    options = parser.parse_args()
    for name, command in (server.split("=", 1) for server in options.servers):
        with Server(command) as server:
            for reserve in (each.format(n=options.items) for each in FILTERS):
                found = measure(Client(server.port), reserve, options.items)
                print(f"{name:10} {reserve:52} {found}", flush=True)


if __name__ == "__main__":
    main()
