"""The part `holds` of dashboard.py: how long each action of the data browser holds a server.

The slow log has the duration of single commands. It includes a script or a transaction as a whole,
but neither the time to write a reply nor the sum of a pipeline."""
import json
import os
from collections.abc import Callable, Iterator

from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Node, Nodes
from lib.proxy import url_of
from lib.resp import Client
from lib.wait import wait_until

MEGABYTE = 1 << 20
BAR_US = 5000
LOGGED_US = 100
NO_ACTIONS = ("INFO", "LATENCY", "SLOWLOG", "CONFIG")  # polls, and this benchmark's own commands
Action = tuple[str, Callable[[], object]]
ADD = {"hash": lambda n, value: ("HSET", "value", n, value),
       "list": lambda n, value: ("RPUSH", "value", value),
       "set": lambda n, value: ("SADD", "value", value),
       "zset": lambda n, value: ("ZADD", "value", n, value),
       "stream": lambda n, value: ("XADD", "value", "*", "body", value)}


def shapes(megabytes: int) -> dict[str, list[int]]:
    """Returns the lengths of the elements for each way to fill a collection."""
    total = megabytes * MEGABYTE
    return {"100 B each": [100] * (total // 100), "1 MB each": [MEGABYTE] * megabytes,
            "one element": [total], "one among 1000": [100] * 50 + [total] + [100] * 949}


def fill(client: Client, kind: str, lengths: list[int]) -> None:
    if kind == "string":
        client.call("SET", "value", os.urandom(lengths[0]))
        return
    step = 2000 if lengths[0] < MEGABYTE else 1
    for first in range(0, len(lengths), step):
        client.pipeline([ADD[kind](first + i, os.urandom(length))
                         for i, length in enumerate(lengths[first:first + step])])


def value_actions(page: Dashboard, kind: str) -> Iterator[Action]:
    """An action that the dashboard refuses with 409 counts too, since it has asked the server."""
    def ask(path: str, **fields) -> dict:
        careful = {} if path.endswith("expire") else {"careful": 1}  # as the page sends it
        status, body = page.fetch(path, body={"key": "value", **careful, **fields})
        assert status in (200, 409), (path, status, body[:200])
        return json.loads(body) if body.startswith(b"{") else {}

    seen: dict = {}
    yield "open", lambda: seen.update(ask("/api/data/read"))
    yield "more", lambda: ask("/api/data/read", **{"from": seen["next"]})
    yield "describe", lambda: page.post("/api/data/describe", keys=["value"])
    first = seen["elements"][0] if seen["elements"] else {"name": "0", "version": "unknown"}
    name = "0" if first.get("is_cut") and kind in ("set", "zset") else first["name"]
    if kind == "stream" and not seen["elements"]:
        name = "1-1"
    element = {"type": kind, "name": name, "version": first["version"]}
    new = "1" if kind == "zset" else "v" * (MEGABYTE if kind == "string" else 100)
    if kind == "stream":
        yield "edit", lambda: ask("/api/data/edit", type=kind, fields=["body", new])
    else:
        yield "conflict", lambda: ask("/api/data/edit", **element | {"version": "old"}, value=new)
        yield "edit", lambda: ask("/api/data/edit", **element, value=new)
    if kind != "string":
        yield "remove", lambda: ask("/api/data/edit", **element)
    yield "export", lambda: ask("/api/export/key")
    yield "expire", lambda: ask("/api/data/expire", type=kind, ttl_ms=3_600_000)
    yield "delete", lambda: ask("/api/data/delete", type=kind,
                                version=ask("/api/data/read")["version"])


def keyspace_actions(page: Dashboard) -> Iterator[Action]:
    """All requests of a walk are alike, so each action is followed for a part of the keys."""
    def wait_for(path: str, is_over: Callable[[dict], bool], **fields) -> dict:
        wait_until(lambda: is_over(page.post(path, **fields)), path, 7200, 0.5)
        reply = page.post(path, **fields)
        assert not reply["error"], reply
        return reply

    def count() -> None:
        page.post("/api/data/count", memory=1)
        wait_for("/api/data/tree", lambda tree: not tree["is_running"] or tree["percent"] >= 5)

    def search() -> None:
        number = page.post("/api/data/search", pattern="*nowhere*")
        wait_for("/api/data/found", lambda found: not found["is_running"] or found["percent"] >= 5,
                 **number)
        page.post("/api/data/stop", **number)

    def delete() -> None:
        number = page.post("/api/data/deletion/preview", prefix="shop:7:",
                           keys_max=50_000)["deletion"]
        status = "/api/data/deletion/status"
        keys = wait_for(status, lambda each: each["state"] != "counting")["keys"]
        page.post("/api/data/deletion/start", deletion=number, keys=keys)
        assert wait_for(status, lambda each: each["state"] != "deleting")["deleted"] == keys > 0

    yield from (("search", search), ("delete by prefix", delete), ("count", count))


def longest_command(client: Client, action: Callable[[], object]) -> tuple[int, str]:
    """Returns its microseconds and its name, or 0 if no command took LOGGED_US."""
    client.call("SLOWLOG", "RESET")
    action()
    client.call("CONFIG", "SET", "slowlog-log-slower-than", -1)
    entries = client.call("SLOWLOG", "GET", -1)
    client.call("CONFIG", "SET", "slowlog-log-slower-than", LOGGED_US)
    commands = [(entry[2], entry[3][0].decode().upper()) for entry in entries]
    return max((each for each in commands if each[1] not in NO_ACTIONS), default=(0, ""))


def report(client: Client, what: str, actions: Iterator[Action]) -> int:
    """Prints one line, and returns the number of actions above the bar."""
    results = [(name, *longest_command(client, action)) for name, action in actions]
    print(f"  {what}: " + ", ".join(
        f"{name} {us / 1000:.1f}" + (f" (!{command})" if us > BAR_US else "")
        for name, us, command in results), flush=True)
    return sum(us > BAR_US for _, us, _ in results)


def measure_server(nodes: Nodes, server: Node, megabytes: int, keys: int) -> int:
    client = server.client(timeout_s=300)
    for prefix in range(10):
        client.call("DEBUG", "POPULATE", keys // 10, f"shop:{prefix}", 8)
    client.call("CONFIG", "SET", "slowlog-log-slower-than", LOGGED_US, "slowlog-max-len", 10**6)
    page = start_dashboard(nodes, url_of(server))
    wait_until(lambda: page.deployment()["totals"]["keys"], "the server is found")
    values = [("string", "1 MB", [MEGABYTE]), ("string", f"{megabytes} MB", [megabytes * MEGABYTE])]
    values += [(kind, shape, each) for kind in ADD for shape, each in shapes(megabytes).items()]
    above = 0
    for kind, shape, lengths in values:
        client.call("DEL", "value")
        fill(client, kind, lengths)
        above += report(client, f"{kind}, {shape}", value_actions(page, kind))
    above += report(client, f"{keys} keys", keyspace_actions(page))
    page.kill()
    server.kill()
    return above


def measure_holds(nodes: Nodes, megabytes: int, keys: int) -> None:
    for name, start in (("Banyan", nodes.banyan), ("Redis", nodes.redis)):
        print(f"{name}: the longest command of each action, in ms", flush=True)
        above = measure_server(nodes, start(enable_debug_command="yes"), megabytes, keys)
        print(f"{name}: {above} actions held the server for more than {BAR_US // 1000} ms")
