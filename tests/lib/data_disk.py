"""Servers that keep values on disk, data for them, and faults of that disk."""
import hashlib
import os
from pathlib import Path

from .nodes import Node, Nodes
from .resp import Client
from .trouble import run

MB = 1024 * 1024
SETTINGS = {"maxmemory": "16mb", "data_disk_size": "256mb", "save": "",
            "repl_diskless_sync_delay": 0, "enable_debug_command": "yes"}
EAGER = {"data_disk_size": "1gb", "data_disk_eager": "yes"}  # before each command, all values move
VALUE_BYTES = 4000
# The servers read and write no other file at an offset. They call pread for each read only if their
# files were made with the fault no-direct-io.
FAULTS = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>
static int is(const char* fault) { return access(fault, F_OK) == 0; }
int fcntl(int file, int command, ...) {
  va_list more;
  va_start(more, command);
  const long argument = va_arg(more, long);
  va_end(more);
  if (command == F_SETFL && (argument & O_DIRECT) && is("no-direct-io")) return errno = EINVAL, -1;
  return syscall(SYS_fcntl, file, command, argument);
}
ssize_t pread(int file, void* to, size_t size, off_t at) {
  while (is("hung-reads")) usleep(10000);
  if (is("failing-reads")) return errno = EIO, -1;
  return syscall(SYS_pread64, file, to, size, at);
}
ssize_t pwrite(int file, const void* from, size_t size, off_t at) {
  while (is("hung-writes")) usleep(10000);
  if (is("failing-writes")) return errno = ENOSPC, -1;
  return is("lost-writes") ? (ssize_t)size : syscall(SYS_pwrite64, file, from, size, at);
}
"""


def control_disks(nodes: Nodes) -> None:
    """Servers that start later have each fault while their directory has a file of its name."""
    source, library = nodes.folder / "faults.c", nodes.folder / "faults.so"
    source.write_text(FAULTS)
    run("gcc", "-shared", "-fPIC", "-o", library, source)
    os.environ["LD_PRELOAD"] = str(library)


def fault(node: Node, name: str) -> Path:
    return node.folder / name


def start(nodes: Nodes, **settings) -> Node:
    return nodes.banyan(**{**SETTINGS, **settings})


def figure(node: Node, name: str) -> int:
    return int(node.info("disk")[f"data_disk_{name}"])


def status(node: Node) -> str:
    return node.info("disk")["data_disk_status"]


def value(key, version: int = 0) -> bytes:
    return hashlib.shake_128(f"{key} {version}".encode()).digest(VALUE_BYTES)


def in_pipelines(client: Client, commands: list[tuple]) -> list:
    return [reply for first in range(0, len(commands), 100)
            for reply in client.pipeline(commands[first:first + 100])]


def fill(node: Node, keys, version: int = 0) -> None:
    with node.client(timeout_s=60) as client:
        replies = in_pipelines(client, [("SET", key, value(key, version)) for key in keys])
    assert set(map(str, replies)) == {"OK"}


def check(node: Node, keys, version: int = 0) -> None:
    with node.client(timeout_s=60) as client:
        replies = in_pipelines(client, [("GET", key) for key in keys])
    wrong = [(key, str(reply)[:80]) for key, reply in zip(keys, replies)
             if reply != value(key, version)]
    assert not wrong, (len(wrong), wrong[:3], wrong[-1])


def push_out(node: Node) -> None:
    """Moves all values to the disk, whatever their size."""
    node.call("CONFIG", "SET", "data-disk-eager", "yes")
    node.call("CONFIG", "SET", "data-disk-eager", "no")
