"""Clients of redis-py with a user and a database, one of them with a cache, that work through the
proxy at the port in the argument until the standard input ends. Each copies the key `version` to
`seen:NAME`, and appends numbered entries to a list. It prints those that were acknowledged."""
import sys
import threading

import redis
from redis.cache import CacheConfig

is_over = threading.Event()
acknowledged = []


def work(name, **options):
    client = redis.Redis(host="127.0.0.1", port=int(sys.argv[1]), db=3, username="app",
                         password="secret", protocol=3, socket_timeout=30, **options)
    number = 0
    while not is_over.wait(0.01):
        number += 1
        try:
            client.set(f"seen:{name}", client.get("version") or 0)
            client.rpush("writes", f"{name}:{number}")
            acknowledged.append(f"{name}:{number}")
        except redis.RedisError:
            continue


threads = [threading.Thread(target=work, args=("redis-py",)),
           threading.Thread(target=work, args=("redis-py-caching",),
                            kwargs={"cache_config": CacheConfig()})]
for thread in threads:
    thread.start()
sys.stdin.read()
is_over.set()
for thread in threads:
    thread.join()
print("\n".join(acknowledged))
