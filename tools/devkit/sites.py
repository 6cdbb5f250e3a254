"""Two sites that both take writes: for trying them, and while the link between them is cut."""
import threading
import time
from collections.abc import Callable
from pathlib import Path

from .common import DevError, say
from .group import Group, Member, absent, wait_until

from lib.cutter import Cutter
from lib.ports import is_free
from lib.resp import Client, info

NAMES = ("ams", "fra")
CUT_S = 3
# What each site does during the cut, and how both then look at the key.
Words = tuple[str | int, ...]
STORIES: list[tuple[str, list[Words], list[Words], Words]] = [
    ("increments add up", [("INCR", "visits")], [("INCRBY", "visits", 5)], ("GET", "visits")),
    ("what ams had not seen stays", [("DEL", "cart")], [("HSET", "cart", "pears", 2)],
     ("HGETALL", "cart")),
    ("the later value stays", [("SET", "title", "first")], [("SET", "title", "second")],
     ("GET", "title")),
    ("both likes count", [("SADD", "likes", 7)], [("SADD", "likes", 8)],
     ("SMEMBERS", "likes")),
    ("scores add up", [("ZINCRBY", "scores", 5, "red")], [("ZINCRBY", "scores", 7, "red")],
     ("ZSCORE", "scores", "red")),
]


class Sites:
    """A server for each site, on this machine."""

    def __init__(self, folder: Path):
        self.members = [Member(folder / name) for name in NAMES]

    def start(self, program: Path, base: int) -> None:
        """Starts those that do not run, with the ports that they had."""
        is_new = not all(member.file.exists() for member in self.members)
        for at, member in enumerate(self.members if is_new else []):
            if not is_free(base + at):
                raise DevError(f"another program has port {base + at}; --port-base takes others")
            member.configure(base + at, [
                "appendonly yes", f"active-site {NAMES[at]}",
                f"active-peer {NAMES[1 - at]} 127.0.0.1 {base + 1 - at}"])
        for member in self.members:
            if member.pid() is None:
                member.start(program)
        wait_until(lambda: all(told and told["active_state"] == "online" for told in self.states()),
                   "the sites are connected", 30)

    def states(self) -> list[dict[str, str] | None]:
        return [member.ask(lambda client: info(client, "active")) for member in self.members]

    def report(self) -> bool:
        """Prints a line for each site. Whether they are connected."""
        say(f"{'':<9} {'port':>5} {'pid':>7}  {'state':<10} conflicts")
        states = self.states()
        for member, told in zip(self.members, states):
            say(f"{member.name:<9} {member.port:>5} {member.pid():>7}  {told['active_state']:<10} "
                f"{told['active_conflicts_value']}" if told else absent(member))
        return all(told and told["active_state"] == "online" for told in states)


def shown(reply) -> str:
    if isinstance(reply, list):
        return " ".join(shown(each) for each in reply) or "nothing"
    return reply.decode() if isinstance(reply, bytes) else str(reply)


def are_equal(clients: list[Client]) -> bool:
    states = [info(client, "active") for client in clients]
    return (all(state.get("active_state") == "online" and state["active_fresh_bytes"] == "0"
                for state in states)
            and len({client.call("DEBUG", "DIGEST") for client in clients}) == 1)


class Load(threading.Thread):
    """Counts hits on one site, as fast as that answers."""

    def __init__(self, port: int):
        super().__init__(daemon=True)
        self.client, self.hits, self.ends = Client(port, timeout_s=5), 0, False
        self.start()

    def run(self) -> None:
        while not self.ends:
            self.hits += len(self.client.pipeline([("INCR", "hits")] * 10))

    def finish(self) -> int:
        self.ends = True
        self.join()
        return self.hits


def sites(group: Group, program: Path, base: int) -> None:
    """Cuts the link of two sites, and lets both change the same keys."""
    doors = [Cutter(base), Cutter(base + 1)]  # all that one site has of the other passes here
    try:
        for at, member in enumerate(group.nodes[:2]):
            other = 1 - at
            member.configure(base + at, [
                'save ""', "enable-debug-command yes", f"active-site {NAMES[at]}",
                f"active-peer {NAMES[other]} 127.0.0.1 {doors[other].port}"])
            member.start(program)
        tell_story(group.nodes[:2], doors)
    finally:
        for door in doors:
            door.close()


def tell_story(members: list[Member], doors: list[Cutter]) -> None:
    clients = [Client(member.port, timeout_s=5) for member in members]
    wait_until(lambda: are_equal(clients), "both sites are connected", 30)
    clients[0].call("SET", "visits", 100)
    clients[0].call("HSET", "cart", "apples", 1)
    wait_until(lambda: are_equal(clients), "both sites have the same data", 30)
    say(f"Both sites have visits = 100 and a cart with an apple. The link is cut for {CUT_S} s.\n")
    loads = [Load(member.port) for member in members]
    for door in doors:
        door.refuse()
        door.cut()
    rows: list[tuple[str, list[list[Words]], Words, list[str]]] = []
    for why, of_ams, of_fra, look in STORIES:
        writes = [of_ams, of_fra]
        for client, commands in zip(clients, writes):
            for words in commands:
                client.call(*words)
            time.sleep(0.02)  # the second site is later
        rows.append((why, writes, look, [shown(client.call(*look)) for client in clients]))
    time.sleep(CUT_S)
    hits = [load.finish() for load in loads]
    for door in doors:
        door.resume()
    healed = time.monotonic()
    wait_until(lambda: are_equal(clients), "the sites agree", 60)
    took = time.monotonic() - healed
    say(f"{'ams writes':<24}{'fra writes':<24}{'ams had':<14}{'fra had':<20}{'both have':<18}since")
    for why, writes, look, had in rows:
        told = [" ".join(map(str, each[0])) for each in writes]
        both = {shown(client.call(*look)) for client in clients}
        say(f"{told[0]:<24}{told[1]:<24}{had[0]:<14}{had[1]:<20}{' / '.join(both):<18}{why}")
    counted = " and ".join(shown(client.call("GET", "hits")) for client in clients)
    say(f"\nMeanwhile clients counted {hits[0]} hits in ams and {hits[1]} in fra, "
        f"{sum(hits)} together. The sites have {counted}.")
    say(f"The sites agreed {took:.1f} s after the link was mended.")


DEMOS: dict[str, Callable] = {"sites": sites}
