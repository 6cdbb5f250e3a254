"""Celery with its defaults, as tests/lib/applications.py runs it. The worker imports this file."""
import os
import sys

from celery import Celery

app = Celery("celery_app", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


@app.task
def record(number: int) -> int:
    with open(os.environ["RUNS_FILE"], "a") as runs:
        runs.write(f"{number}\n")
    return -number


def check() -> None:
    for number in range(1, 6):
        assert record.delay(number).get() == -number


def produce() -> None:
    for number in map(int, sys.stdin):
        try:
            record.delay(number)
            print(f"acknowledged {number}", flush=True)
        except Exception as error:
            print(f"failed {number} {error!r}", flush=True)


if __name__ == "__main__":
    {"check": check, "produce": produce}[sys.argv[1]]()
