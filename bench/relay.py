#!/usr/bin/env python3
"""What banyan-relay needs for each change that it writes to a file, and how late the changes come.

usage: relay.py [--rate N] [--seconds N] [--backlog] SERVER_COMMAND RELAY_PROGRAM

Writes keys of three bytes in groups of a hundredth of a second. The first of each group holds the
time at which it was sent; it has come when its line can be read from the file.

With --backlog, the relay is stopped while a million changes are made, and then passes them on to a
file or to a second server as fast as it can.
"""
import argparse
import os
import signal
import statistics
import subprocess
import threading
import time
from collections.abc import Callable

from load import Client, Server, request


def processor_s(process: subprocess.Popen) -> float:
    with open(f"/proc/{process.pid}/stat") as file:
        return sum(map(int, file.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")


class Reader(threading.Thread):
    def __init__(self, path: str):
        super().__init__(daemon=True)
        self.path, self.is_over = path, False
        self.waits_s: list[float] = []
        self.start()

    def run(self) -> None:
        rest = b""
        with open(self.path, "rb") as file:
            while not self.is_over:
                if not (data := file.read()):
                    time.sleep(0.0005)
                    continue
                now = time.time()
                lines, end, rest = (rest + data).rpartition(b"\n")
                self.waits_s += [now - float(each[:each.index(b'"')])
                                 for each in (lines + end).split(b'"sent","')[1:]]


BACKLOG = 1_000_000
WORK: dict[str, Callable[[int], tuple[bytes, ...]]] = {
    "SET": lambda n: (b"SET", b"k%d" % n, b"abc"),
    "INCR": lambda n: (b"INCR", b"k%d" % (n % 10_000)),
    "INCR, EXPIRE of 10,000 keys": lambda n: (b"EXPIRE", b"k%d" % (n // 2 % 10_000), b"999")
    if n % 2 else (b"INCR", b"k%d" % (n // 2 % 10_000)),
    "INCR, EXPIRE of new keys": lambda n: (b"EXPIRE", b"k%d" % (n // 2), b"999")
    if n % 2 else (b"INCR", b"k%d" % (n // 2)),
}


def measure_backlog(command: str, program: str, work: str, way: str) -> None:
    roomy = f"{command} --client-output-buffer-limit 'replica 0 0 0' --repl-diskless-sync-delay 0"
    with Server(roomy) as source, Server(command) as target:
        path = os.path.join(source.directory.name, "changes.json")
        words = {"server": [f"redis://127.0.0.1:{target.port}"], "file": [path],
                 "values": [path, "--values"]}[way]
        relay = subprocess.Popen([program, f"redis://127.0.0.1:{source.port}", *words],
                                 stderr=subprocess.DEVNULL)
        client, copy = Client(source.port), Client(target.port)

        def wait_for(mark: bytes) -> None:
            while mark not in (copy.call(b"GET", b"mark") if way == "server" else end_of(path)):
                time.sleep(0.01)
        client.call(b"SET", b"mark", b"first")
        wait_for(b"first")
        relay.send_signal(signal.SIGSTOP)
        for first in range(0, BACKLOG, 1000):
            client.pipeline(b"".join(request(*WORK[work](first + n)) for n in range(1000)), 1000)
        client.call(b"SET", b"mark", b"last")
        before, begun = processor_s(relay), time.time()
        relay.send_signal(signal.SIGCONT)
        wait_for(b"last")
        used_s, took_s = processor_s(relay) - before, time.time() - begun
        relay.kill()
        relay.wait()
    print(f"{work:28} to {way:6} {1e6 * used_s / BACKLOG:5.2f} µs of the relay for each change, "
          f"{BACKLOG / took_s:7.0f} changes a second", flush=True)


def end_of(path: str) -> bytes:
    if not os.path.exists(path):
        return b""
    with open(path, "rb") as file:
        file.seek(max(os.path.getsize(path) - 300, 0))
        return file.read()


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("server")
    arguments.add_argument("relay")
    arguments.add_argument("--rate", type=int, default=100_000, help="changes per second")
    arguments.add_argument("--seconds", type=float, default=10)
    arguments.add_argument("--backlog", action="store_true")
    options = arguments.parse_args()
    if options.backlog:
        for work, way in [("SET", "file"), ("SET", "values"), *((each, "server") for each in WORK)]:
            measure_backlog(options.server, options.relay, work, way)
        return
    with Server(options.server) as server:
        path = os.path.join(server.directory.name, "changes.json")
        relay = subprocess.Popen([options.relay, f"redis://127.0.0.1:{server.port}", path],
                                 stderr=subprocess.DEVNULL)
        while not os.path.exists(path) or b'"end"' not in open(path, "rb").read():
            time.sleep(0.05)
        reader, client = Reader(path), Client(server.port)
        count = options.rate // 100
        rest = b"".join(request(b"SET", b"k%d" % key, b"abc") for key in range(count - 1))
        before, begun, groups = processor_s(relay), time.time(), 0
        while (now := time.time()) < begun + options.seconds:
            time.sleep(max(0.0, begun + groups / 100 - now))
            client.pipeline(request(b"SET", b"sent", b"%.6f" % time.time()) + rest, count)
            groups += 1
        rate = groups * count / (time.time() - begun)
        time.sleep(1)
        reader.is_over = True
        reader.join()
        used_s = processor_s(relay) - before
        relay.terminate()
        relay.wait()
    waits_ms = sorted(1000 * wait for wait in reader.waits_s)
    print(f"{rate:.0f} changes a second, {1e6 * used_s / groups / count:.2f} µs of processor time "
          f"for each; in the file after {statistics.median(waits_ms):.1f} ms, 99 % after "
          f"{waits_ms[len(waits_ms) * 99 // 100]:.1f} ms, all after {waits_ms[-1]:.1f} ms "
          f"({len(waits_ms)} of {groups} measured)")


if __name__ == "__main__":
    main()
