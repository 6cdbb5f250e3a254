"""A network namespace for one test. Its loopback interface and its ports are its own, so tests that
run at the same time cannot meet, and none can reach a server of the machine by mistake."""
import ctypes
import fcntl
import os
import socket
import struct
from collections.abc import Iterator
from contextlib import contextmanager

NEW_NETWORK = 0x40000000  # CLONE_NEWNET
SET_INTERFACE_FLAGS, INTERFACE_UP = 0x8914, 1  # SIOCSIFFLAGS, IFF_UP
libc = ctypes.CDLL(None, use_errno=True)
_machine: int | None = None  # the namespace that enter() has left


def current() -> int:
    """A descriptor of this thread's namespace, which the caller closes."""
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


@contextmanager
def visiting(namespace: int) -> Iterator[None]:
    """This thread is there: what it starts runs there, and its new sockets belong there."""
    home = current()
    assert libc.setns(namespace, NEW_NETWORK) == 0
    try:
        yield
    finally:
        assert libc.setns(home, NEW_NETWORK) == 0
        os.close(home)


def enter() -> None:
    """To be called before any thread is started. Without the privileges for it, the process stays
    on the machine's loopback interface, where lib/ports.py keeps tests apart."""
    global _machine
    machine = current()
    if libc.unshare(NEW_NETWORK) != 0:
        os.close(machine)
        return
    _machine = machine
    with socket.socket() as handle:
        fcntl.ioctl(handle, SET_INTERFACE_FLAGS, struct.pack("16sH22x", b"lo", INTERFACE_UP))


@contextmanager
def on_the_machines_network() -> Iterator[None]:
    """For a test that has to download packages."""
    if _machine is None:
        yield
    else:
        with visiting(_machine):
            yield
