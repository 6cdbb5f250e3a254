"""A plain server that gets the same commands as the sites, and the comparison with it."""
import re
import time
from collections import defaultdict
from typing import Any

from active.random_writes import FAR_MS, FIELDS, Command
from lib.nodes import Node
from lib.resp import Client
from lib.wait import wait_until

State = dict[str, Any]  # the aspects of one key, such as its value and its lifetime
MARGIN_MS = 150
READS = {"string": "GET K", "list": "LRANGE K 0 -1", "set": "SMEMBERS K", "hash": "HGETALL K",
         "zset": "ZRANGE K 0 -1 WITHSCORES", "stream": "XINFO STREAM K FULL COUNT 0",
         "vectorset": "VRANGE K - +", "ReJSON-RL": "JSON.GET K"}


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def pairs(flat: list) -> dict[str, Any]:
    return {name.decode() if isinstance(name, bytes) else name: value
            for name, value in zip(flat[::2], flat[1::2])}


def stream_state(stream: dict[str, Any]) -> State:
    """All but the times of deliveries and the layout in memory."""
    groups = {group["name"]: group for group in map(pairs, stream["groups"])}
    state = {name: stream[name] for name in (
        "entries", "last-generated-id", "entries-added", "max-deleted-entry-id")}
    state["groups"] = list(groups)
    for aspect in ("last-delivered-id", "entries-read", "lag"):
        state[aspect] = {name: group[aspect] for name, group in groups.items()}
    ids = {entry[0] for entry in stream["entries"]}
    state["pending entries"] = {name: [row[:2] for row in group["pending"] if row[0] in ids]
                                for name, group in groups.items()}
    state["consumers"] = {name: [pairs(each)["name"] for each in group["consumers"]]
                          for name, group in groups.items()}
    for aspect, column in (("all pending IDs", 1), ("delivery counts", 3)):
        state[aspect] = {name: [(row[0], row[column]) for row in group["pending"]]
                         for name, group in groups.items()}
    return state


def value_state(client: Client, key: str, kind: str, value: Any) -> State:
    match kind:
        case "set":
            return {"value": sorted(value)}
        case "hash" if value:
            fields = sorted(value[::2])
            moments = client.call("HPEXPIRETIME", key, "FIELDS", len(fields), *fields)
            return {"value": sorted(pairs(value).items()),
                    "lifetimes of fields": list(zip(fields, moments))}
        case "stream":
            return stream_state(pairs(value))
        case "vectorset":
            return {"value": [(name, *client.pipeline([("VEMB", key, name, "RAW"),
                                                       ("VGETATTR", key, name)]))
                              for name in value]}
    return {"value": value}


def states_of(node: Node) -> dict[str, State]:
    with Client(node.port, timeout_s=60) as client:
        keys = sorted(key.decode() for key in client.call("KEYS", "*"))
        kinds = client.pipeline([("TYPE", key) for key in keys])
        moments = client.pipeline([("PEXPIRETIME", key) for key in keys])
        values = client.pipeline([
            tuple(key if word == "K" else word for word in READS.get(kind, "DUMP K").split())
            for key, kind in zip(keys, kinds)])
        return {key: {"type": kind, **value_state(client, key, kind, value), "lifetime": moment}
                for key, kind, value, moment in zip(keys, kinds, values, moments)
                if kind != "none" and (kind, value) != ("hash", [])}


def short(value: object, length: int = 300) -> str:
    text = str(value)
    return text if len(text) <= length else f"{text[:length // 2]}...{text[-length // 2:]}"


class PlainTwin:
    """Deadlines fall only between two batches of commands, so both servers see the same keys."""

    def __init__(self, plain: Node):
        self.plain = plain
        self.deadlines_ms: list[int] = []
        self.history: list[tuple[Command, str]] = []  # an event has no command
        self.wrong_replies: list[tuple[str, str, str]] = []  # as in differences()

    def note(self, event: str) -> None:
        self.history.append(((), f"[{event}]"))

    def record(self, commands: list[Command], label: str = "") -> None:
        self.history += [(words, label + " ".join(short(word, 60) for word in words))
                         for words in commands]

    def add_deadline(self, in_ms: int) -> None:
        self.deadlines_ms.append(max([now_ms() + in_ms, *(ms + 1 for ms in self.deadlines_ms)]))

    def pending_ms(self) -> list[int]:
        """The deadlines to come. It first waits for those that are too near for a batch."""
        while self.deadlines_ms and self.deadlines_ms[0] < now_ms() + MARGIN_MS:
            self.pass_deadline()
        return list(self.deadlines_ms)

    def pass_deadline(self) -> None:
        if self.deadlines_ms:
            deadline_ms = self.deadlines_ms.pop(0)
            wait_until(lambda: now_ms() > deadline_ms + 5, "the deadline has passed", 60)
            self.note(f"{deadline_ms} passes")

    def present(self) -> set[str]:
        return {key.decode() for key in self.plain.call("KEYS", "*")}

    def without_races(self, site: Node, commands: list[Command], keys: set[str]) -> list[Command]:
        """As in Redis, a hash keeps its lifetime and type until its expired fields are deleted,
        which a server does when it likes. The plain server does it now. If the site has not, the
        commands that would show this are left out."""
        with Client(site.port, timeout_s=60) as one, Client(self.plain.port, timeout_s=60) as two:
            two.pipeline([("HMGET", key, *FIELDS) for key in keys])
            kinds = one.pipeline([("TYPE", key) for key in keys])
            hashes = [key for key, kind in zip(keys, kinds) if kind == "hash"]
            digests = [each.call("DEBUG", "DIGEST-VALUE", "", *hashes)[1:] for each in (one, two)]
            lingering = {key for key, its, right in zip(hashes, *digests) if its != right}
            emptied = {key for key in lingering if two.call("EXISTS", key) == 0}
        return [words for words in commands if not (
            lingering if words[0] in ("HDEL", "HGETDEL", "RENAME", "COPY") else emptied
        ).intersection(words)]

    def send(self, site: Node, commands: list[Command], keys: set[str]) -> None:
        """`keys` has all keys that the commands may write."""
        commands = self.without_races(site, commands, keys)
        with Client(site.port, timeout_s=60) as one, Client(self.plain.port, timeout_s=60) as two:
            replies = one.pipeline(commands)
            commands = [("SREM", words[1], "", *(each.decode() for each in reply))
                        if words[0] == "SPOP" and isinstance(reply, list) else words
                        for words, reply in zip(commands, replies)]
            right_replies = two.pipeline(commands)
        self.record(commands)
        if self.deadlines_ms and now_ms() >= self.deadlines_ms[0]:
            # The machine has stalled, and the deadline may have divided the two batches
            # differently. The same deletion makes both servers equal again.
            self.pending_ms()
            return self._delete(site, keys)
        for words, reply, right in zip(commands, replies, right_replies):
            if words[0] == "SREM" and isinstance(reply, list):
                reply = len(reply)
            if reply != right:
                self.wrong_replies.append((f"reply to {words[0]}", next(filter(
                    keys.__contains__, words)), f"{short(reply)} instead of {short(right)}"))

    def _delete(self, site: Node, keys: set[str]) -> None:
        for node in (site, self.plain):
            node.call("DEL", *sorted(keys))
        self.note("after a stall, the client deletes all its keys")

    def differences(self, sites: dict[str, Node], model: Node, prefix: str = "",
                    ignored: tuple[str, ...] = ()) -> list[tuple[str, str, str]]:
        """The kind, the key and a description of each difference from `model`."""
        assert not self.deadlines_ms, "the comparison would race with the clock"
        found, right_states = [], states_of(model)
        for name, site in sites.items():
            states = states_of(site)
            for key in sorted(each for each in {*states, *right_states} if each.startswith(prefix)):
                state, right = (each.get(key, {"type": "none"}) for each in (states, right_states))
                aspects = (each for each in right if each not in ignored)
                if aspect := next((each for each in aspects if state[each] != right[each]), None):
                    kind = right["type"] if key in right_states else "a key that has ended"
                    found.append((f"{aspect} of {kind}", key, f"{name} has {short(state[aspect])}"
                                  f" instead of {short(right[aspect])}"))
        return found

    def history_of(self, key: str) -> list[str]:
        """The events, and the commands for the key and for those from which it has data."""
        keys, lines = {key}, []
        for words, line in reversed(self.history):
            if not words or keys.intersection(words):
                keys.update(word for word in words if re.fullmatch(r"[\w-]+:[\w-]+", word))
                lines.append(line)
        return lines[::-1]

    def report(self, differences: list[tuple[str, str, str]]) -> str:
        """Of each kind of difference, the one with the shortest history."""
        by_kind = defaultdict(list)
        for kind, key, text in differences:
            lines = self.history_of(key)
            by_kind[kind].append((len(lines), key, text, "; ".join(lines)))
        return "".join(
            "\n* {} ({} times), as in {}: {}\n  {}".format(kind, len(cases), *min(cases)[1:])
            for kind, cases in sorted(by_kind.items())).replace(str(FAR_MS)[:-2], "far+")
