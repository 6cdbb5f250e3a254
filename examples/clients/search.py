#!/usr/bin/env python3
"""Stores a few products, and finds them by each word of its input, also after the primary has died.

usage: echo espresso | search.py [GROUP SENTINEL_HOST:PORT ...]

The defaults are those of ./dev up. The program needs redis-py.
"""
import json
import sys
import time
from typing import Any

from redis import Redis, RedisError
from redis.sentinel import Sentinel

DEFAULTS = ["mymaster", "127.0.0.1:16400", "127.0.0.1:16401", "127.0.0.1:16402"]
PRODUCTS = {"Dark roasted coffee": [9, 1, 0], "Green tea": [2, 1, 8], "Bitter chocolate": [8, 3, 0]}
SCHEMA = ("ON JSON PREFIX 1 product: SCHEMA $.name AS name TEXT "
          "$.taste AS taste VECTOR HNSW 6 TYPE UINT8 DIM 3 DISTANCE_METRIC L2")
TASTE = bytes([8, 1, 1])  # An embedding model would compute this from the word.
PATIENCE_S = 60


def store(client: Redis) -> None:
    pipeline = client.pipeline(transaction=False)
    if "products" not in client.execute_command("FT._LIST"):
        pipeline.execute_command("FT.CREATE", "products", *SCHEMA.split())
    pipeline.execute_command("FT.SYNUPDATE", "products", "beans", "coffee", "espresso")
    for number, (name, taste) in enumerate(PRODUCTS.items(), 1):
        document = json.dumps({"name": name, "taste": taste})
        pipeline.execute_command("JSON.SET", f"product:{number}", "$", document)
    if pipeline.wait(1, 10_000).execute()[-1] < 1:
        sys.exit("no replica has confirmed the products")


def ask(client: Redis, *command: object) -> Any:
    """A query changes nothing, so it can be repeated after any error."""
    deadline = time.monotonic() + PATIENCE_S
    while True:
        try:
            return client.execute_command(*command)
        except RedisError as error:
            if time.monotonic() > deadline:
                sys.exit(f"giving up: {error}")
            client.connection_pool.disconnect()  # The next connection asks the Sentinels again.
            time.sleep(0.1)


def names(rows: list[list[str]]) -> str:
    return ", ".join(row[row.index("name") + 1] for row in rows)


def main() -> None:
    group, *addresses = sys.argv[1:] or DEFAULTS
    sentinels = [(host, int(port)) for host, port in (each.rsplit(":", 1) for each in addresses)]
    client = Sentinel(sentinels, socket_timeout=15, decode_responses=True).master_for(group)
    store(client)
    for word in map(str.strip, sys.stdin):
        parameters = ("PARAMS", 4, "word", word, "v", TASTE)
        by_text = ask(client, "FT.SEARCH", "products", "$word", "RETURN", 1, "name",
                      *parameters, "DIALECT", 2)
        by_taste = ask(client, "FT.SEARCH", "products", "*=>[KNN 2 @taste $v]", "RETURN", 1, "name",
                       *parameters, "DIALECT", 2)
        by_both = ask(client, "FT.HYBRID", "products", "SEARCH", "$word", "VSIM", "@taste", "$v",
                      "LOAD", 1, "@name", "LIMIT", 0, 1, *parameters)
        print(f"text: {names(by_text[2::2])}; vector: {names(by_taste[2::2])}; "
              f"hybrid: {names(by_both[3])}", flush=True)


if __name__ == "__main__":
    main()
