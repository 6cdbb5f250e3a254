"""The disk of one host: a file system in memory that can be slow, hang, fill up or lose power."""
import errno
import mmap
import os
import struct
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from lib.own_network import libc

SLOW_SYNC_US = 300_000
NUMBER, SYNCED = struct.Struct("q"), struct.Struct("qq")  # as in disk.c
DELAY_AT, HUNG_AT, LYING_AT, SYNCED_AT, FILES = 0, 8, 16, 24, 16381


def compile_library(folder: Path) -> Path:
    library = folder / "disk.so"
    subprocess.run(["gcc", "-O1", "-shared", "-fPIC", "-o", library,
                    Path(__file__).with_name("disk.c")], check=True)
    return library


def mount_memory(folder: Path, size_mb: int) -> None:
    if libc.mount(b"disk", bytes(folder), b"tmpfs", 0, f"size={size_mb}m".encode()) != 0:
        raise RuntimeError(f"no file system could be mounted on {folder}")


class Disk:
    def __init__(self, folder: Path, size_mb: int) -> None:
        self.folder, self.state_file = folder, folder.with_name(folder.name + ".disk")
        folder.mkdir()
        mount_memory(folder, size_mb)
        self.state_file.write_bytes(bytes(SYNCED_AT + FILES * SYNCED.size))
        with self.state_file.open("r+b") as file:
            self.state = mmap.mmap(file.fileno(), 0)

    @contextmanager
    def setting(self, place: int, value: int) -> Iterator[None]:
        NUMBER.pack_into(self.state, place, value)
        yield
        NUMBER.pack_into(self.state, place, 0)

    @contextmanager
    def slow(self) -> Iterator[None]:
        with self.setting(DELAY_AT, SLOW_SYNC_US):
            yield

    @contextmanager
    def hung(self) -> Iterator[None]:
        with self.setting(HUNG_AT, 1):
            yield

    @contextmanager
    def lying(self) -> Iterator[None]:
        with self.setting(LYING_AT, 1):
            yield

    def spoils_reads(self) -> bool:
        return any(NUMBER.unpack_from(self.state, place)[0] for place in (HUNG_AT, LYING_AT))

    @contextmanager
    def full(self) -> Iterator[None]:
        with (self.folder / "filling").open("wb") as filling:
            (self.folder / "filling").unlink()
            size, step = 0, 64 << 20
            while step >= mmap.PAGESIZE:
                try:
                    os.posix_fallocate(filling.fileno(), size, step)
                    size += step
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
                    step //= 2
            yield

    def append_only_files(self) -> Iterator[tuple[Path, os.stat_result, int]]:
        for path in self.folder.glob("appendonlydir/*.incr.aof"):
            status = path.stat()
            yield path, status, SYNCED_AT + status.st_ino % FILES * SYNCED.size

    def synchronise(self) -> None:
        """What is there when a server starts counts as written."""
        for _, status, place in self.append_only_files():
            SYNCED.pack_into(self.state, place, status.st_ino, status.st_size)

    def lose_power(self) -> None:
        """An append-only file loses what was not synchronised. Servers synchronise all other
        files before they give them their names."""
        for path, status, place in self.append_only_files():
            inode, size = SYNCED.unpack_from(self.state, place)
            os.truncate(path, min(size, status.st_size) if inode == status.st_ino else 0)
