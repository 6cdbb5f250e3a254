"""A file system for one test. On the machine's disk, an fsync or a line of the log waits for what
compilers and other tests have written, at times for longer than a server's timeout."""
import ctypes
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

NEW_MOUNTS = 0x20000  # CLONE_NEWNS
ALL_PRIVATE = 0x4000 | 0x40000  # MS_REC | MS_PRIVATE
DETACH = 2  # MNT_DETACH
libc = ctypes.CDLL(None, use_errno=True)


@contextmanager
def in_memory(folder: Path) -> Iterator[None]:
    """To be entered before any thread is started. Only this process and its children see the file
    system. Without the privileges for it, the folder stays on the disk."""
    is_mounted = (libc.unshare(NEW_MOUNTS) == 0
                  and libc.mount(None, b"/", None, ALL_PRIVATE, None) == 0
                  and libc.mount(b"test", bytes(folder), b"tmpfs", 0, b"mode=700") == 0)
    try:
        yield
    finally:
        if is_mounted:
            libc.umount2(bytes(folder), DETACH)
            with suppress(OSError):
                folder.rmdir()


def mount_small_disk(folder: Path, size: int) -> bool:
    """Mounts a new file system of `size` bytes, which only this thread and its children see.
    Returns False without the privileges or the programs for that."""
    image = folder.with_suffix(".image")
    folder.mkdir()
    with image.open("wb") as file:
        file.truncate(size)
    steps = (["mkfs.ext4", "-q", "-m", "0", "-N", "256", "-O", "^has_journal", str(image)],
             ["mount", "-o", "loop", str(image), str(folder)])
    try:
        return (libc.unshare(NEW_MOUNTS) == 0
                and libc.mount(None, b"/", None, ALL_PRIVATE, None) == 0
                and all(not subprocess.run(step, capture_output=True).returncode for step in steps))
    except FileNotFoundError:
        return False
