#!/usr/bin/env python3
"""Stores each line of its input as an order, and goes on when the primary dies.

usage: seq 100000 | failover.py [GROUP SENTINEL_HOST:PORT ...]

The defaults are those of ./dev up. The program needs redis-py.
"""
import sys
import time

from redis import Redis, RedisError
from redis.sentinel import Sentinel

DEFAULTS = ["mymaster", "127.0.0.1:16400", "127.0.0.1:16401", "127.0.0.1:16402"]
ORDERS = "example:orders"
PATIENCE_S = 60


def store(client: Redis, order: str) -> None:
    """Returns when the primary and a replica have the order.

    After an error, we cannot know whether the write has run. We can repeat it only because a second
    ZADD does not add a second order. WAIT refers to the writes of its own connection, so both
    commands are sent in one pipeline.
    """
    deadline = time.monotonic() + PATIENCE_S
    while True:
        try:
            pipeline = client.pipeline(transaction=False)
            pipeline.zadd(ORDERS, {order: time.time()})
            pipeline.wait(1, 1000)
            if pipeline.execute()[1] >= 1:
                return
            problem = "no replica has confirmed the write"
        except RedisError as error:
            problem = str(error)
        if time.monotonic() > deadline:
            sys.exit(f"giving up on {order}: {problem}")
        print(f"retrying {order}: {problem}", file=sys.stderr)
        client.connection_pool.disconnect()  # The next connection asks the Sentinels again.
        time.sleep(0.1)


def main() -> None:
    group, *addresses = sys.argv[1:] or DEFAULTS
    sentinels = [(host, int(port)) for host, port in (each.rsplit(":", 1) for each in addresses)]
    # A machine that loses power closes no connection, so every request needs a timeout.
    client = Sentinel(sentinels, socket_timeout=2).master_for(group)
    for line in sys.stdin:
        store(client, line.strip())
        print("stored", line.strip(), flush=True)


if __name__ == "__main__":
    main()
