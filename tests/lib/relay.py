"""banyan-relay behind servers under test."""
import binascii
import json
import os
import signal
import subprocess
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .nodes import Nodes, Skip, server_path


def relay_path() -> Path:
    """BANYAN_RELAY, or the program beside our server."""
    return Path(os.environ.get("BANYAN_RELAY", server_path().parent / "banyan-relay"))


def slot_of(key: bytes, slots: int) -> int:
    """In a cluster, or in sharded groups with 1024 slots."""
    tag, end, _ = key.partition(b"{")[2].partition(b"}")
    hashed = tag if tag and end else key
    return zlib.crc32(hashed) % slots if slots == 1024 else binascii.crc_hqx(hashed, 0) % slots


class Relay:
    """A relay that can be stopped, killed and started again with the same words."""

    def __init__(self, nodes: Nodes, *words: str):
        if not relay_path().exists():
            raise Skip("banyan-relay is not built")
        self.words = words
        self.log_path = nodes.folder / f"relay{len(list(nodes.folder.glob('relay*.log')))}.log"
        self.process: subprocess.Popen | None = None

    def __enter__(self) -> "Relay":
        return self.start()

    def __exit__(self, *_) -> None:
        self.kill()

    def start(self) -> "Relay":
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen([relay_path(), *self.words], stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL)
        return self

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def stop(self) -> int:
        self.process.terminate()
        return self.process.wait(20)

    def log(self) -> str:
        return self.log_path.read_text()

    @contextmanager
    def frozen(self) -> Iterator[None]:
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)


def changes_in(lines: list[str]) -> list[dict]:
    """What lines say, without those that came twice and what a later snapshot replaces."""
    changes: list[dict] = []
    last = -1
    for line in lines:
        change = json.loads(line)
        if change.get("snapshot") == "begin":
            changes, last = [], -1
        if "offset" in change:
            if change["offset"] <= last:
                continue
            last = change["offset"]
        changes.append(change)
    return changes


def strings_after(changes: list[dict]) -> dict[tuple[int, str], str]:
    """The strings that these changes lead to, by database and key."""
    data: dict[tuple[int, str], str] = {}

    def run(database: int, words: list[str]) -> None:
        name, key = words[0].lower(), (database, words[1])
        if name == "set":
            data[key] = words[2]
        elif name == "incr":
            data[key] = str(int(data.get(key, "0")) + 1)
        else:
            raise AssertionError(f"not expected: {words}")
    for change in changes:
        if "key" in change:
            data[change["db"], change["key"]] = change["value"]
        for part in change.get("transaction", [change] if "command" in change else []):
            run(part["db"], part["command"])
    return data


def values_after(changes: list[dict]) -> dict[tuple[int, str], dict]:
    """What keys hold after these changes, as lines of --values or of a snapshot say it."""
    data: dict[tuple[int, str], dict] = {}
    for change in changes:
        if "command" in change:
            name = change["command"][0].lower()
            assert name in ("flushall", "flushdb"), f"not expected: {change}"
            data = {place: held for place, held in data.items()
                    if name == "flushdb" and place[0] != change["db"]}
        elif "key" in change:
            place = change["db"], json.dumps(change["key"])
            data.pop(place, None)
            if change["type"] == "none":
                assert change["value"] is None, change
                continue
            held = {name: change.get(name) for name in ("type", "value", "expires_at")}
            if change["type"] in ("set", "hash"):  # their order says nothing
                held["value"] = sorted(held["value"], key=json.dumps)
            data[place] = held
    return data
