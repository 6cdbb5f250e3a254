#!/usr/bin/env python3
"""Data larger than memory: Banyan with data-disk-size beside Kvrocks, memcached's extstore and fio.
Each server has a control group of its own, so this needs root. The values have 1 KiB, cannot be
compressed, and are loaded by key_load.cc. --banyan-only adds the rows that have no peer."""
import argparse
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests"))

from lib.container import own_group
from lib.ports import free_port
from lib.resp import Client, info
from lib.wait import wait_until

MB = 1 << 20
HOT_KEYS = 10_000


@dataclass
class Server:
    process: subprocess.Popen[bytes]
    port: int
    protocol: str
    folder: Path

    def call(self, *words: object) -> object:
        with Client(self.port, timeout_s=600) as client:
            return client.call(*words)

    def figure(self, name: str) -> float:
        with Client(self.port) as client:
            return float(info(client).get(name, 0))


class Bench:
    def __init__(self, options: argparse.Namespace, folder: Path) -> None:
        self.options, self.folder = options, folder
        self.keys, self.memory, self.seconds = options.keys, options.memory * MB, options.seconds

    def words_of(self, name: str, port: int, folder: Path) -> list[object]:
        disk_mb = self.keys * 1100 * 2 // MB
        if name == "kvrocks":
            return [self.options.kvrocks, "--port", port, "--dir", folder, "--workers", 2,
                    "--rocksdb.block_cache_size", self.memory // 3 // MB,
                    "--rocksdb.write_buffer_size", 16, "--rocksdb.write_options.disable_wal", "yes"]
        if name == "memcached":
            return ["memcached", "-u", "root", "-p", port, "-t", 2,
                    "-m", self.memory * 4 // 5 // MB,
                    "-o", f"ext_path={folder}/values:{disk_mb}M,ext_threads=16,"
                          "ext_item_age=1,ext_max_sleep=5000"]
        limit = self.options.limit * MB or int((self.memory - 32 * MB) / 1.3)
        return [self.options.bin / "banyan-server", "--port", port, "--dir", folder, "--save", "",
                "--maxmemory", limit, "--data-disk-size", f"{disk_mb}mb",
                "--repl-diskless-sync-delay", 0, *self.options.settings]

    @contextmanager
    def server(self, name: str, folder_name: str = "") -> Iterator[Server]:
        parent, limit_file = own_group()
        port, folder = free_port(), self.folder / (folder_name or name)
        group = parent / f"bench-{os.getpid()}-{port}"
        folder.mkdir(exist_ok=True)
        group.mkdir()
        (group / limit_file).write_text(str(self.memory))
        enter = ["sh", "-c", f"echo $$ >{group}/cgroup.procs && exec \"$@\"", "-"]
        with (folder / "log").open("a") as log:
            process = subprocess.Popen([*enter, *map(str, self.words_of(name, port, folder))],
                                       stdout=log, stderr=log)
        try:
            wait_until(lambda: socket.create_connection(("127.0.0.1", port)).close() is None,
                       f"{name} listens", 60)
            yield Server(process, port, "memcached" if name == "memcached" else "resp", folder)
        finally:
            if process.poll() is not None:
                print(f"{name} has ended with status {process.returncode}")
            process.kill()
            process.wait()
            wait_until(lambda: group.rmdir() is None, "the control group is empty")

    def start_load(self, server: Server, order: str, connections: int, *, keys: int = 0,
                   batch: int = 1, writes: float = 0, seconds: float = 0,
                   rate: float = 0) -> subprocess.Popen[bytes]:
        words = [self.options.bin / "banyan-key-load", server.port, server.protocol, order, 0,
                 keys or self.keys, connections, batch, writes, seconds or self.seconds, rate]
        return subprocess.Popen(list(map(str, words)), stdout=subprocess.PIPE)

    @staticmethod
    def report(what: str, load: subprocess.Popen[bytes]) -> float:
        figures = load.communicate()[0].split()
        if not figures:
            print(f"  {what:<38} failed", flush=True)
            return 0
        rate, median, p99 = map(float, figures)
        print(f"  {what:<38}{rate:>9.0f} /s  median {median:>6.0f} µs  p99 {p99:>6.0f} µs",
              flush=True)
        return rate

    def fio(self) -> None:
        print("fio")
        for what, options in (("writes of 1 MiB", "--rw=write --bs=1m"),
                              ("1 reader", "--rw=randread --time_based"),
                              ("64 readers", "--rw=randread --time_based --numjobs=64")):
            said = subprocess.run(
                ["fio", "--name=disk", f"--filename={self.folder}/fio", "--direct=1", "--thread",
                 f"--size={self.keys * 1024}", "--ioengine=psync", "--group_reporting",
                 "--output-format=json", *options.split(),
                 *([f"--runtime={self.seconds}"] if "read" in what else [])],
                check=True, capture_output=True).stdout
            found = json.loads(said)["jobs"][0]["read" if "read" in what else "write"]
            median = found["clat_ns"]["percentile"]["50.000000"] / 1000
            print(f"  {what:<38}{found['iops']:>9.0f} /s  median {median:>6.0f} µs", flush=True)
        (self.folder / "fio").unlink()

    def compare(self, name: str) -> None:
        print(name)
        with self.server(name) as server:
            pace = 50_000 if name == "memcached" else 0  # it drops values if its disk lags
            self.report("loading, in batches of 32",
                        self.start_load(server, "fill", 4, batch=32, rate=pace))
            self.report("cold GET, 1 client", self.start_load(server, "uniform", 1))
            cold = self.report("cold GET, 64 clients", self.start_load(server, "uniform", 64))
            self.report("cold GET, a pipeline of 64",
                        self.start_load(server, "uniform", 1, batch=64))
            self.start_load(server, "uniform", 16, keys=HOT_KEYS, batch=16).communicate()
            self.report("hot GET, 1 client", self.start_load(server, "uniform", 1, keys=HOT_KEYS))
            misses = self.start_load(server, "uniform", 32, rate=cold / 2)
            self.report("the same beside misses at half the rate",
                        self.start_load(server, "uniform", 1, keys=HOT_KEYS))
            misses.communicate()
            hits = self.start_load(server, "uniform", 32, keys=HOT_KEYS, rate=cold / 2)
            self.report("the same beside as many hits",
                        self.start_load(server, "uniform", 1, keys=HOT_KEYS))
            hits.communicate()
            self.start_load(server, "zipf", 16, batch=16, seconds=3 * self.seconds).communicate()
            for writes in (0.05, 0.5):
                self.report(f"Zipf, {writes:.0%} writes, 64 clients",
                            self.start_load(server, "zipf", 64, writes=writes))
            self.report("Zipf, 5% writes, 16 pipelines of 16",
                        self.start_load(server, "zipf", 16, batch=16, writes=0.05))
        shutil.rmtree(server.folder)

    def share_of_misses(self, server: Server, seconds: float) -> float:
        misses, hits = server.figure("data_disk_misses"), server.figure("keyspace_hits")
        self.start_load(server, "zipf", 64, writes=0.05, seconds=seconds).communicate()
        misses = server.figure("data_disk_misses") - misses
        return misses / (server.figure("keyspace_hits") - hits)

    def follow_life(self) -> None:
        print("banyan")
        with self.server("banyan") as primary, self.server("banyan", "replica") as replica:
            empty = primary.figure("used_memory")
            self.start_load(primary, "fill", 4, batch=32).communicate()
            cold = primary.figure("data_disk_values")
            rest = primary.figure("used_memory") - empty - (self.keys - cold) * 1300
            print(f"  bytes of memory for a cold key: about {rest / cold:.0f}")
            began = time.monotonic()
            replica.call("REPLICAOF", "127.0.0.1", primary.port)
            wait_until(lambda: replica.call("DBSIZE") == self.keys, "the replica has a copy", 900)
            print(f"  full synchronisation: {time.monotonic() - began:.1f} s", flush=True)
            self.share_of_misses(primary, 8 * self.seconds)
            before = self.share_of_misses(primary, 10)
            replica.call("REPLICAOF", "NO", "ONE")
            after = self.share_of_misses(replica, 10)
            print(f"  misses: {before:.1%} before a failover, {after:.1%} after it", flush=True)
            written = primary.figure("data_disk_written_bytes")
            compacted = primary.figure("data_disk_compacted_bytes")
            while primary.figure("data_disk_written_bytes") - written < 3 * 1024 * self.keys:
                self.start_load(primary, "uniform", 4, batch=32, writes=1).communicate()
            written = primary.figure("data_disk_written_bytes") - written
            compacted = primary.figure("data_disk_compacted_bytes") - compacted
            print(f"  write amplification: {written / (written - compacted):.2f}", flush=True)
            began = time.monotonic()
            primary.call("SAVE")
            print(f"  SAVE: {time.monotonic() - began:.1f} s", flush=True)
        began = time.monotonic()
        with self.server("banyan") as primary:
            wait_until(lambda: primary.figure("loading") == 0, "the data are loaded", 900)
            print(f"  start: {time.monotonic() - began:.1f} s")
            self.report("cold GET afterwards", self.start_load(primary, "uniform", 64))


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("names", nargs="*", default=["fio", "banyan", "kvrocks", "memcached"])
    arguments.add_argument("--bin", type=Path, default=ROOT / "build/release/bin")
    arguments.add_argument("--kvrocks", default="kvrocks", help="its program")
    arguments.add_argument("--keys", type=int, default=4_000_000)
    arguments.add_argument("--memory", type=int, default=1024, help="of each server, in MiB")
    arguments.add_argument("--limit", type=int, default=0,
                           help="Banyan's maxmemory in MiB; the default follows the manual")
    arguments.add_argument("--seconds", type=int, default=5, help="for each row")
    arguments.add_argument("--settings", type=str.split, default=[], help="of Banyan, as options")
    arguments.add_argument("--banyan-only", action="store_true")
    options = arguments.parse_args()
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        bench = Bench(options, Path(folder))
        if options.banyan_only:
            return bench.follow_life()
        for name in options.names:
            bench.fio() if name == "fio" else bench.compare(name)


if __name__ == "__main__":
    main()
