"""Transcripts that go another way through banyan-proxy, and why: tests/commands/through_proxy.txt.

    # what differs, as in a row of a table in docs/reference/differences.md
    client.test CLIENT PAUSE ends by itself.
    tracking.test *

Behind a line `= ring cluster`, this holds only when the proxy stands before these."""
import hashlib
from functools import cache
from pathlib import Path

from .cluster import slot_of
from .resp import Client, ReplyError

TESTS = Path(__file__).resolve().parents[1]
LIST = TESTS / "commands/through_proxy.txt"
PAGE = TESTS.parent / "docs/reference/differences.md"
KINDS = ["server", "ring", "cluster"]


@cache
def known(behind: str) -> dict[tuple[str, str], str]:
    """By file and title (* for all of the file): what differs before this kind of servers."""
    found, reason, kinds = {}, "", KINDS
    for line in LIST.read_text().splitlines():
        if line.startswith("# "):
            reason = line[2:]
        elif line.startswith("= "):
            kinds = line[2:].split()
        elif line and behind in kinds:
            name, title = line.split(" ", 1)
            found[name, title] = reason
    return found


def is_known(behind: str, name: str, title: str) -> bool:
    return (name, title) in known(behind) or (name, "*") in known(behind)


def untold() -> list[str]:
    """Differences without a row in the page."""
    page = PAGE.read_text()
    reasons = {reason for kind in KINDS for reason in known(kind).values()}
    return [reason for reason in sorted(reasons) if f"| {reason} |" not in page]


def keys_of(words: list[bytes], port: int) -> list[bytes]:
    """As the server at `port` finds them."""
    with Client(port) as client:
        try:
            return client.call("COMMAND", "GETKEYS", *words)
        except ReplyError:  # it has none
            return []


def place_of(key: bytes, behind: str) -> int:
    """The slot of a cluster, or the server of a ring of two: modula:md5."""
    if behind == "ring":
        return hashlib.md5(key).digest()[0] % 2
    begin = key.find(b"{")
    end = key.find(b"}", begin + 1)
    return slot_of(key[begin + 1:end] if begin >= 0 and end > begin + 1 else key)


def are_apart(commands: list[list[bytes]], behind: str, port: int) -> bool:
    """Whether the last command, with its transaction if it is in one, has keys in several places.
    The commands are those of one connection."""
    begin = len(commands) - 1
    for at in range(len(commands) - 2, -1, -1):
        name = commands[at][0].lower()
        if name in (b"exec", b"discard", b"unwatch"):
            break
        if name in (b"multi", b"watch"):
            begin = at
    if commands[-1][0].lower().startswith(b"sort") and any(b"*" in word for word in commands[-1]):
        return True  # a pattern stands for any keys
    keys = [key for words in commands[begin:] for key in keys_of(words, port)]
    return len({place_of(key, behind) for key in keys}) > 1
