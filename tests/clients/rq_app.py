"""RQ with its defaults, as tests/lib/applications.py runs it. The worker imports this file."""
import os
import sys
import time

from redis import Redis
from rq import Queue


def record(number: int) -> int:
    with open(os.environ["RUNS_FILE"], "a") as runs:
        runs.write(f"{number}\n")
    return -number


def check(queue: Queue) -> None:
    deadline = time.monotonic() + 120
    for number in range(1, 6):
        job = queue.enqueue("rq_app.record", number)
        while (status := job.get_status()) != "finished":
            assert time.monotonic() < deadline, f"job {number} is {status}"
            time.sleep(0.1)
        assert job.return_value() == -number


def produce(queue: Queue) -> None:
    for number in map(int, sys.stdin):
        try:
            queue.enqueue("rq_app.record", number)
            print(f"acknowledged {number}", flush=True)
        except Exception as error:
            print(f"failed {number} {error!r}", flush=True)


if __name__ == "__main__":
    mode = {"check": check, "produce": produce}[sys.argv[1]]
    mode(Queue(connection=Redis.from_url(os.environ["REDIS_URL"])))
