#!/usr/bin/env python3
"""The load that trains the profile-guided build of the server.

usage: training.py SERVER

The compiler optimises for the paths that run here, so the load covers the common commands in the
common set-ups: alone, with a replica and the append-only file, with two threads, and in a cluster.
An instrumented server writes its counters when it exits, so each server is shut down in order.
"""
import os
import shlex
import subprocess
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server, follow, free_port, wait_for
from requests import WORKLOADS

SHARE = 0.04  # of the requests that requests.py sends
KEYS = 50_000  # so that a command finds its key about as often as it does not


def send_workloads(server: Server) -> None:
    for words, depth, count in WORKLOADS.values():
        subprocess.run(["redis-benchmark", "-p", str(server.port), "-q", "-P", str(depth),
                        "-n", str(int(count * SHARE)), "-r", str(KEYS), *shlex.split(words)],
                       check=True, stdout=subprocess.DEVNULL, timeout=300)


def shut_down(server: Server) -> None:
    server.process.terminate()
    if server.process.wait(timeout=60) != 0:
        raise SystemExit(f"the server exited with status {server.process.returncode}")


def train_alone(command: str) -> None:
    with Server(command) as server:
        send_workloads(server)
        shut_down(server)


def train_replicated(command: str) -> None:
    with Server(f"{command} --appendonly yes --repl-diskless-sync-delay 0") as primary:
        with Server(command) as replica:
            follow(replica, primary)
            send_workloads(primary)
            shut_down(replica)
        with Server(command) as replica:  # this one loads a snapshot with all the data
            follow(replica, primary)
            shut_down(replica)
        shut_down(primary)


def train_cluster(command: str) -> None:
    # The bus port is usually 10000 above the client port, which a free port need not allow.
    with Server(f"{command} --cluster-enabled yes --cluster-port {free_port()}") as server:
        client = Client(server.port)
        client.call(b"CLUSTER", b"ADDSLOTSRANGE", b"0", b"16383")
        wait_for(lambda: b"state:ok" in client.call(b"CLUSTER", b"INFO"), "the cluster is up")
        send_workloads(server)
        shut_down(server)


def main() -> None:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    program = shlex.quote(sys.argv[1])
    train_alone(f"{program} --threads 1")
    train_alone(f"{program} --threads 2")
    train_replicated(f"{program} --threads 1")
    train_cluster(f"{program} --threads 1")


if __name__ == "__main__":
    main()
