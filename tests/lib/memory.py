"""Loads that fill a server's memory with values of each type, and figures about that memory."""
import os
import re
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from .nodes import Node
from .resp import ReplyError

MEGABYTE = 1024 * 1024
Command = tuple[Any, ...]


def pieces(size: int) -> list[bytes]:
    """About so many bytes that cannot be compressed, as elements of a collection."""
    return [os.urandom(min(size, 1000)) for _ in range(max(size // 1000, 1))]


def numbered(size: int) -> list[Any]:
    return [word for pair in enumerate(pieces(size)) for word in pair]


# The command that gives a new key a value of about so many bytes.
WRITERS: dict[str, Callable[[str, int], Command]] = {
    "string": lambda key, size: ("SET", key, os.urandom(size)),
    "list": lambda key, size: ("RPUSH", key, *pieces(size)),
    "set": lambda key, size: ("SADD", key, *pieces(size)),
    "hash": lambda key, size: ("HSET", key, *numbered(size)),
    "zset": lambda key, size: ("ZADD", key, *numbered(size)),
    "stream": lambda key, size: ("XADD", key, "*", *numbered(size)),
    "array": lambda key, size: ("ARINSERT", key, *pieces(size)),
}


def run_all(node: Node, commands: Iterable[Command], at_once: int = 20) -> None:
    waiting = list(commands)
    with node.client(timeout_s=60) as client:
        for first in range(0, len(waiting), at_once):
            for reply in client.pipeline(waiting[first:first + at_once]):
                assert not isinstance(reply, ReplyError), reply


def figure(node: Node, name: str) -> int:
    return int(node.info()[name])


def heap_bytes(node: Node) -> int:
    """The resident memory of the process, without its program and libraries."""
    found = re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{node.pid}/status").read_text())
    assert found
    return int(found[1]) * 1024
