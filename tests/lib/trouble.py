"""Faults of machines that go on running: lost packets, names that cannot be resolved,
a processor that others keep busy, disks that take their time. Only for root, on Linux."""
import ctypes
import os
import socket
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path

from .nodes import Skip

NEW_NETWORK, NEW_MOUNTS = 0x40000000, 0x00020000  # of <linux/sched.h>
SYNC = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>
static int slow(const char* name, int file) {
  if (access(getenv("SLOW_DISK"), F_OK) == 0) sleep(3);
  while (access("hung-disk", F_OK) == 0) usleep(20000);
  return ((int (*)(int))dlsym(RTLD_NEXT, name))(file);
}
int fsync(int file) { return slow("fsync", file); }
int fdatasync(int file) { return slow("fdatasync", file); }
"""


def slow_syncs(folder: Path, switch: str) -> dict[str, str]:
    """The environment of servers whose syncs take three seconds more while the file `switch` is
    there, and do not end while their directory has a file `hung-disk`."""
    source, library = folder / "sync.c", folder / "sync.so"
    source.write_text(SYNC)
    run("gcc", "-shared", "-fPIC", "-o", library, source, "-ldl")
    return {"LD_PRELOAD": str(library), "SLOW_DISK": switch}


def run(*words) -> None:
    try:
        subprocess.run([str(word) for word in words], check=True, capture_output=True, text=True)
    except FileNotFoundError as error:
        raise Skip(f"there is no {error.filename}") from error
    except subprocess.CalledProcessError as error:
        raise Skip(f"{words[0]}: {error.stderr.strip()}") from error


class Machine:
    """From here on this process and all that it starts have a network, names and disks of their
    own. Make it first in a test, which has a process of its own."""

    def __init__(self, folder: Path):
        if ctypes.CDLL(None, use_errno=True).unshare(NEW_NETWORK | NEW_MOUNTS):
            raise Skip(f"unshare: {os.strerror(ctypes.get_errno())}")
        run("ip", "link", "set", "lo", "up")
        run("mount", "--make-rprivate", "/")
        self.names, servers = folder / "hosts", folder / "resolv.conf"
        self.names.write_text("127.0.0.1 localhost\n")
        servers.write_text("nameserver 127.0.0.1\noptions timeout:5 attempts:2\n")
        run("mount", "--bind", self.names, "/etc/hosts")
        run("mount", "--bind", servers, "/etc/resolv.conf")
        self.name_server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.name_server.bind(("127.0.0.1", 53))  # and never answers
        self.slow_disk = folder / "slow-disk"
        os.environ |= slow_syncs(folder, str(self.slow_disk))

    def add_name(self, name: str) -> None:
        self.names.write_text(self.names.read_text() + f"127.0.0.1 {name}\n")

    @contextmanager
    def lost_packets(self, percent: float):
        """Of all that is sent."""
        # The kernel's random number of 32 bits decides: 0 lets a packet pass, 2 drops it.
        lost = int(percent / 100 * 2**32)
        program = f"4,32 0 0 {2**32 - 0x1000 + 56},37 0 1 {lost},6 0 0 0,6 0 0 2"
        run("tc", "qdisc", "add", "dev", "lo", "clsact")
        run("tc", "filter", "add", "dev", "lo", "egress", "bpf", "da", "bytecode", program)
        yield
        run("tc", "qdisc", "del", "dev", "lo", "clsact")

    @contextmanager
    def silent_names(self):
        """No name resolves, and each lookup takes ten seconds."""
        known = self.names.read_text()
        self.names.write_text("")
        yield
        self.names.write_text(known)

    @contextmanager
    def slow_syncs(self):
        """Each fsync takes three seconds more."""
        self.slow_disk.touch()
        yield
        self.slow_disk.unlink()


@contextmanager
def starved(processes: list[int], others: int = 8):
    """They share one processor with so many others that never rest."""
    everywhere = os.sched_getaffinity(0)
    one = {min(everywhere)}
    busy = [subprocess.Popen([sys.executable, "-c", "while True: pass"],
                             preexec_fn=lambda: os.sched_setaffinity(0, one))
            for _ in range(others)]

    def move(to: set[int]) -> None:
        for process in processes:
            for thread in os.listdir(f"/proc/{process}/task"):
                os.sched_setaffinity(int(thread), to)
    try:
        move(one)
        yield
    finally:
        for each in busy:
            each.kill()
            each.wait()
        move(everywhere)


def rest(seconds: float) -> None:
    """Lets a trouble last: there is nothing to wait for but time."""
    time.sleep(seconds)
