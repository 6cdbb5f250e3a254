#!/usr/bin/env python3
"""Measures `banyan backup create` beside `redis-cli --rdb`, in turns on one server, and then the
verification and a restore of that backup. The peak memory is that of each program.

The values are half random bytes and half text. With --zeros they consist of zeros, which together
with --uncompressed gives a large snapshot for little disk. --alone leaves redis-cli and the restore
out, and --s3 stores the backup in a SeaweedFS on loopback."""
import argparse
import os
import subprocess
import sys
import time
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parent.parent / name) for name in ("tests", "tools")]
from lib.backup import Destination  # noqa: E402
from lib.nodes import Node, Nodes  # noqa: E402
from lib.seaweedfs import S3Server  # noqa: E402

BATCH = 1000


def fill(server: Node, gigabytes: float, value_bytes: int, has_zeros: bool) -> None:
    text = b'{"state":"paid","items":[1,2,3],"note":"leave it at the door"}' * value_bytes
    client = server.client(timeout_s=60)
    for first in range(0, int(gigabytes * 1e9 / value_bytes), BATCH):
        client.pipeline([
            ("SETRANGE", f"order:{number}", value_bytes - 1, b"\0") if has_zeros else
            ("SET", f"order:{number}", os.urandom(value_bytes // 2) + text[:value_bytes // 2])
            for number in range(first, first + BATCH)])


def measure(*words: object) -> tuple[float, float]:
    """Returns the seconds and the peak megabytes."""
    began = time.monotonic()
    with subprocess.Popen(list(map(str, words)), stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    assert status == 0, words
    return time.monotonic() - began, usage.ru_maxrss / 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, help="the folder with banyan-backup")
    parser.add_argument("--server", type=Path, help="another server program")
    parser.add_argument("--gigabytes", type=float, default=2)
    parser.add_argument("--value-bytes", type=int, default=1000)
    for flag in ("--zeros", "--uncompressed", "--alone", "--s3"):
        parser.add_argument(flag, action="store_true")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("options", nargs="*", help="of banyan-backup, after --")
    chosen = parser.parse_args()
    backup = chosen.programs.resolve() / "banyan-backup"
    nodes = Nodes()
    try:
        server = nodes.start(chosen.server or backup.with_name("banyan-server"), {
            "repl-diskless-sync-delay": 0,
            "rdbcompression": "no" if chosen.uncompressed else "yes"})
        destination = S3Server(nodes).destination() if chosen.s3 else Destination(nodes)
        where = [destination.place, *destination.options, *chosen.options]
        fill(server, chosen.gigabytes, chosen.value_bytes, chosen.zeros)
        for _ in range(chosen.rounds):
            seconds, megabytes = measure(backup, "create", f"redis://{server.address}",
                                         "--to", *where)
            print(f"create {seconds:.1f} s, {megabytes:.0f} MB")
            if not chosen.alone:
                plain = nodes.folder / "plain.rdb"
                plain_s, _ = measure("redis-cli", "-p", server.port, "--rdb", plain)
                plain.unlink()
                print(f"redis-cli {plain_s:.1f} s, ratio {seconds / plain_s:.2f}")
        server.kill()
        print("verify all: {:.1f} s, {:.0f} MB".format(*measure(backup, "verify", *where)))
        if not chosen.alone:
            print("restore: {:.1f} s, {:.0f} MB".format(
                *measure(backup, "restore", *where, "--dir", nodes.folder / "restored")))
    finally:
        nodes.close()


if __name__ == "__main__":
    main()
