#!/usr/bin/env python3
"""What active defragmentation gives back, how long it lets clients wait, and what it costs when
there is nothing to do.

usage: defragmentation.py [--only cache,hash,idle] NAME=CMD [NAME=CMD ...]

cache             The values of a full cache grow from 100 to 2,400 bytes.
hash, set, zset   Three quarters of a collection of a million elements are removed.
idle              A million keys and no waste: the processor time with `activedefrag` off and on.

The waits are those of the prober of pauses.py. They are measured with defragmentation off, which
shows the noise of the machine, and then until it has finished.
"""
import argparse
import os
import sys
import time
from functools import partial
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from eviction import info
from load import Client, Server
from pauses import during, resident_mib

IDLE_S = 10
CALLS = {"hash": (b"'HSET', 'big', item, 1", b"'HDEL', 'big', item"),
         "set": (b"'SADD', 'big', item", b"'SREM', 'big', item"),
         "zset": (b"'ZADD', 'big', i, item", b"'ZREM', 'big', item")}


def repeat(client: Client, count: int, size: int, statement: bytes) -> None:
    """Runs a Lua statement with a number `i` and a distinct string `item` of about that size."""
    script = b"local text = string.rep('x', %d) for i = ARGV[1], ARGV[1] + 499 do " \
        b"local item = i .. text %s end" % (size, statement)
    for first in range(0, count, 500):
        reply = client.call(b"EVAL", script, b"0", b"%d" % first)
        assert not reply.startswith(b"-"), reply


def fragment(client: Client, kind: str, limit_mib: int) -> None:
    if kind in CALLS:
        add, remove = CALLS[kind]
        repeat(client, 1_000_000, 200, b"redis.call(%s)" % add)
        repeat(client, 1_000_000, 200, b"if i %% 4 > 0 then redis.call(%s) end" % remove)
        return
    client.call(b"CONFIG", b"SET", b"maxmemory", b"%dmb" % limit_mib, b"maxmemory-policy",
                b"allkeys-random")
    for size in (100, 500, 1100, 2400):
        repeat(client, (limit_mib << 20) * 2 // 3 // size, size,
               b"redis.call('SET', #text .. ':' .. i, item)")


def defragment(client: Client) -> None:
    """Returns when none has run for six seconds, so that the kernel has the freed pages."""
    assert client.call(b"CONFIG", b"SET", b"activedefrag", b"yes") == b"+OK\r\n"
    began = ran = time.monotonic()
    while time.monotonic() < min(ran + 6, began + 300):
        time.sleep(0.25)
        if info(client, "active_defrag_running"):
            ran = time.monotonic()


def processor_ms(server: Server) -> float:
    tasks = Path(f"/proc/{server.process.pid}/task").glob("*/schedstat")
    return sum(int(path.read_text().split()[0]) for path in tasks) / 1e6


def measure_idle(name: str, server: Server, client: Client) -> None:
    repeat(client, 1_000_000, 20, b"redis.call('SET', i, item)")
    for setting in ("no", "yes") * 2:
        client.call(b"CONFIG", b"SET", b"activedefrag", setting.encode())
        before = processor_ms(server)
        time.sleep(IDLE_S)
        spent = (processor_ms(server) - before) / IDLE_S
        print(f"{name:8} idle, activedefrag {setting:3}: {spent:.2f} ms a second", flush=True)


def measure_pass(name: str, server: Server, client: Client, kind: str, limit_mib: int) -> None:
    empty = resident_mib(server)
    fragment(client, kind, limit_mib)
    during(server, name, f"{kind}: off", partial(time.sleep, 6))
    before = resident_mib(server)
    during(server, name, f"{kind}: on", partial(defragment, client))
    print(f"{name:8} {kind}: resident {before} MiB, then {resident_mib(server)} MiB; "
          f"{info(client, 'used_memory') >> 20} MiB are in use, and the empty server had {empty}",
          flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", default="cache,hash,set,zset,idle")
    parser.add_argument("--limit", type=int, default=200, help="maxmemory of the cache, in MiB")
    parser.add_argument("servers", nargs="+", metavar="NAME=CMD")
    options = parser.parse_args()
    for kind in options.only.split(","):
        for name, command in (each.split("=", 1) for each in options.servers):
            with Server(f"{command} --activedefrag no") as server:
                if kind == "idle":
                    measure_idle(name, server, Client(server.port))
                else:
                    measure_pass(name, server, Client(server.port), kind, options.limit)


if __name__ == "__main__":
    main()
