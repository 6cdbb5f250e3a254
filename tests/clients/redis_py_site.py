"""redis-py on one of several active sites, until its input ends. It then prints how many increments
of "sum:redis-py" it has sent, and how many were acknowledged."""
import random
import select
import sys

import redis

client = redis.Redis(sys.argv[1], int(sys.argv[2]), socket_timeout=3)
sent = acknowledged = 0
while not select.select([sys.stdin], [], [], 0.02)[0]:
    name = random.randrange(20)
    try:
        client.ping()
        sent += 1
        client.incr("sum:redis-py")
        acknowledged += 1
        pipe = client.pipeline(transaction=False)
        pipe.set(f"session:{name}", sent).delete(f"session:{random.randrange(20)}")
        pipe.hincrby("cart", name).hdel("cart", random.randrange(20)).sadd("likes", name)
        pipe.srem("likes", random.randrange(20)).rpush("jobs", sent).lpop("jobs")
        pipe.xadd("events", {"of": name}, maxlen=50, approximate=False).execute()
    except redis.RedisError:
        pass  # the site is dead or frozen
print(sent, acknowledged)
