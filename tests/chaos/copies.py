"""Whether all copies of the data are equal: replicas, sites, and what the relays have passed on."""
import json
import re
from typing import Any

from lib.relay import slot_of

from .deployment import Deployment, Group, Site
from .member import Command, Member, raise_errors
from .patience import require
from .wholeness import last_words

Content = dict[bytes, tuple[str, Any, bool]]  # the type and value of each key, and if it expires
OWN_KEYS = (b"banyan:", b"banyan-relay:")  # in which the dashboard and the relays keep their state
TAIL = 200  # of a large list, so many elements are compared
READS: dict[str, Command] = {
    "string": ("GET",), "list": ("LRANGE", 0, -1), "set": ("SMEMBERS",), "hash": ("HGETALL",),
    "zset": ("ZRANGE", 0, -1, "WITHSCORES"), "stream": ("XRANGE", "-", "+"),
    "ReJSON-RL": ("JSON.GET",), "vectorset": ("VRANGE", "-", "+")}


def read_of(key: bytes, kind: str) -> Command:
    if key.startswith(b"large-keys"):
        return ("LRANGE", key, -TAIL, -1)
    if key.startswith(b"heavy-documents"):
        return ("JSON.GET", key, "$['count','list','members']")
    name, *rest = READS.get(kind, ("DUMP",))
    return (name, key, *rest)


def comparable(kind: str, value: Any) -> Any:
    if kind == "set":
        return sorted(value)
    if kind == "hash":
        return sorted(zip(value[::2], value[1::2]))
    return (value[::2], list(map(float, value[1::2]))) if kind == "zset" else value


def content(member: Member, is_cluster: bool) -> Content:
    """A cluster node may still be deleting keys of slots that have left. They do not count."""
    names = raise_errors(member.pipeline([("READONLY",)] * is_cluster + [("KEYS", "*")], 5))[-1]
    found: Content = {key: ("string", b"", False) for key in names if key.startswith(b"ballast:")}
    keys = [key for key in names if key not in found and not key.startswith(OWN_KEYS)]
    kinds = member.pipeline([("TYPE", key) for key in keys])
    typed = [(key, kind) for key, kind in zip(keys, kinds)
             if not str(kind).startswith("MOVED") and kind != "none"]
    raise_errors([kind for _, kind in typed])
    replies = raise_errors(member.pipeline(
        [command for key, kind in typed for command in (read_of(key, kind), ("PTTL", key))], 5))
    for (key, kind), value, left in zip(typed, replies[::2], replies[1::2]):
        found[key] = (kind, comparable(kind, value), left >= 0)
    return found


def families(keys: list[bytes]) -> str:
    """As in "3 keys (lists, queue-of-ams)"."""
    names = sorted({key.decode().partition(":")[0] for key in keys})
    return f"{len(keys)} key{'s' * (len(keys) > 1)} ({', '.join(names)})"


def require_equal(original: Content, copy: Content, what: str) -> None:
    if original == copy:
        return
    both = original.keys() & copy.keys()
    differences = {
        "lacks": [key for key in original if key not in copy],
        "has in excess": [key for key in copy if key not in original],
        "has other values of": [key for key in both if original[key][:2] != copy[key][:2]],
        "differs in the expiry of": [key for key in both if original[key][2] != copy[key][2]]}
    require(False, what + " " + " and ".join(f"{text} {families(keys)}"
                                             for text, keys in differences.items() if keys))


def require_equal_replicas(deployment: Deployment, site: Site) -> Content:
    """Returns all that the site has."""
    whole: Content = {}
    for group in site.groups:
        primary = group.primary()
        its = content(primary, deployment.is_cluster)
        for replica in group.servers:
            if replica is not primary:
                product = "" if replica.is_banyan else f" ({replica.program.name})"
                require_equal(its, content(replica, deployment.is_cluster),
                              f"compared with its primary {primary}, {replica}{product}")
        twice = list(its.keys() & whole.keys())
        require(not twice, f"{families(twice)} are in two groups of {site.name}")
        whole |= its
    return whole


def require_equal_copies(deployment: Deployment) -> Content:
    first, *others = [require_equal_replicas(deployment, site) for site in deployment.sites]
    for site, its in zip(deployment.sites[1:], others):
        require_equal(first, its, f"compared with {deployment.sites[0].name}, the site {site.name}")
    return first


def require_sent(group: Group) -> None:
    """All other sites have what this group has written."""
    state = group.primary().info("active")
    unsent = [text for text in state.values() if re.search("unsent_bytes=[1-9]", text)]
    require(not unsent, f"{group.name} has not sent all its writes: {unsent}")


def require_relays_begun(deployment: Deployment) -> None:
    """Each relay empties its target when it begins, so the data are written only after that."""
    for group in deployment.sites[0].groups:
        relay = group.relay or deployment.sites[0].groups[0].relay
        if relay and deployment.relay_target:
            require("port=0,state=online" in " ".join(group.primary().info("replication").values()),
                    f"{relay} does not follow the primary of {group.name}: {last_words(relay)}")


def passed_on(deployment: Deployment, relay: Member) -> dict[bytes, Any]:
    """The last value of each key, as a reader of the relay's file would keep it."""
    values: dict[bytes, Any] = {}
    path = relay.folder / "changes.json"
    for text in path.read_bytes().split(b"\n")[:-1] if path.exists() else []:
        line = json.loads(text)
        if "slots" in line:
            values = {key: value for key, value in values.items() if not any(
                first <= slot_of(key, deployment.slots.count) <= last
                for first, last in line["slots"])}
        elif line.get("snapshot") == "begin" or "FLUSHALL" in line.get("command", [])[:1]:
            values.clear()
        elif line.get("type") == "none":
            values.pop(line["key"].encode(), None)
        elif "key" in line:
            values[line["key"].encode()] = line["value"]
    return values


def as_relayed(relayed: Any, kind: str, value: Any, expires: bool) -> tuple[str, Any, bool]:
    """Lists and documents are compared, and of other types only that their keys exist."""
    if kind == "list":
        value = [each.encode() for each in relayed]
    return kind, relayed.encode() if kind == "ReJSON-RL" else value, expires


def require_relayed(deployment: Deployment, original: Content) -> None:
    if deployment.relay_target:
        target = content(deployment.relay_target, False)
        if deployment.plan.has("relay-onto-old-keys"):  # it keeps those that the source lacks
            target = {key: value for key, value in target.items() if key in original}
        require_equal(original, target, "the relay's target")
    elif relays := deployment.sites[0].relays():
        lines = {key: value for relay in relays
                 for key, value in passed_on(deployment, relay).items()
                 if not key.startswith(OWN_KEYS)}
        copy = {key: as_relayed(value, *original.get(key, ("", None, False)))
                for key, value in lines.items()}
        require_equal(original, copy, "the relay's file")
