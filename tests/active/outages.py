"""Active sites under random writes, and the troubles that a story can put them through."""
import os
import random
import shutil
from collections.abc import Callable, Iterable
from pathlib import Path

from active.plain_twin import PlainTwin, now_ms
from active.random_writes import FAMILIES, RandomWrites
from lib.nodes import Node, Nodes, server_path
from lib.sites import Sites, is_at_rest
from lib.wait import wait_until

WAIT_S = 60
WITH_LOG = {"appendonly": "yes", "appendfsync": "always"}
WITH_SNAPSHOT = {"save": "3600 1000000"}
SMALL_JOURNAL = ("active-backlog-size", "16kb", "active-backlog-disk-size", "0")


def seeds(in_soak: int) -> list[int]:
    """BANYAN_SEED repeats a story."""
    if "BANYAN_SOAK" in os.environ and "BANYAN_SEED" not in os.environ:
        return [random.randrange(1 << 30) for _ in range(in_soak)]
    return [int(os.environ.get("BANYAN_SEED", 1))]


def read_all(node: Node, keys: list[str]) -> bool:
    """Returns true if no key is left that has expired."""
    with node.client() as client:
        client.pipeline([("HKEYS", key) for key in keys])
        return client.call("DBSIZE") == len(client.call("KEYS", "*"))


class Story:
    """Each site is the only writer of the keys that begin with its name."""

    def __init__(self, nodes: Nodes, seed: str, names: tuple[str, ...], **settings):
        self.nodes, self.rng, self.names = nodes, random.Random(seed), names
        self.sites = Sites(nodes, names, active_catch_up_timeout=200, shutdown_timeout=1,
                           repl_diskless_sync_delay=0, **settings)
        self.twin = PlainTwin(nodes.banyan(enable_debug_command="yes"))
        # A site of 0.5.0 keeps expired data for a site whose version it has not recorded yet.
        wait_until(lambda: all(f"+peer-online {other}" in self[name].log()
                               for name, other in self.sites.doors), "the sites have met", WAIT_S)
        self.writes: dict[str, RandomWrites] = {}
        self.replicas: dict[str, Node] = {}
        self.isolated: str | None = None
        self.lacking: set[str] = set()  # these have lost data, so their clients wait

    def __getitem__(self, name: str) -> Node:
        return self.sites.nodes[self.names.index(name)]

    def add_writers(self, names: Iterable[str]) -> None:
        for name in names:
            self.writes[name] = RandomWrites(self.rng, name, list(FAMILIES))

    def write(self, renews: float = 0.1) -> None:
        for name, writes in self.writes.items():
            if name not in self.lacking:
                soon_ms = self.twin.pending_ms()
                self.twin.send(self[name], writes.draw(self.twin.present(), soon_ms, renews),
                               set(writes.family_of))

    def write_first(self) -> None:
        """The writes before an outage."""
        self.write()

    # ---- Links.

    def linked_with(self, name: str, isolated: str | None) -> list[str]:
        return [other for other in self.names if other != name and isolated not in (name, other)]

    def peer_states(self, name: str) -> dict[str, dict[str, str]]:
        peers = [dict(each.split("=") for each in text.split(","))
                 for field, text in self[name].info("active").items()
                 if field.startswith("active_peer")]
        return {peer["name"]: peer for peer in peers}

    def wait_delivered(self) -> None:
        """Until the sites that are linked have each other's writes."""
        def has_delivered(name: str) -> bool:
            peers = self.peer_states(name)
            return all((peers[other]["state"], peers[other]["unsent_bytes"]) == ("online", "0")
                       for other in self.linked_with(name, self.isolated))
        wait_until(lambda: all(map(has_delivered, self.names)), "the writes have arrived", WAIT_S)

    def cut(self, name: str) -> None:
        self.sites.cut(name)
        self.isolated = name
        self.twin.note(f"{name} is cut off")

    def mend(self) -> None:
        if name := self.isolated:
            wait_until(lambda: all(peer["state"] == "down"
                                   for peer in self.peer_states(name).values()),
                       f"{name} has found no way round the cut", WAIT_S)
            self.twin.note("the links return")
        self.sites.mend()
        self.isolated = None

    def let_expire(self) -> None:
        """Passes the next deadline. In most sites, clients read all keys until the expired ones
        are deleted. The other sites delete them when they come across them."""
        self.twin.pass_deadline()
        keys = [key for writes in self.writes.values() for key in writes.family_of]
        for node in self.sites.nodes:
            if self.rng.random() < 0.7:
                wait_until(lambda: read_all(node, keys), "the expired keys are deleted", WAIT_S)

    def share_keys(self) -> int:
        """Returns the lifetime of the keys. A busy machine needs a longer one, because half of it
        must be left for the renewals."""
        for doublings in range(6):
            lifetime_ms = (400 + 200 * len(self.names)) << doublings
            self.twin.add_deadline(lifetime_ms)
            self.write_first()
            self.wait_delivered()
            if any(ms > now_ms() + lifetime_ms // 2 for ms in self.twin.pending_ms()):
                return lifetime_ms
            self.twin.pass_deadline()
        raise AssertionError(f"the sites cannot share some keys within {lifetime_ms // 2} ms")

    def outage(self, isolated: str | None, *troubles: Callable[[], None]) -> None:
        """The sites share keys that expire soon. During the cut, the writers renew some of them,
        and two deadlines pass. Each trouble comes after the first or the second, in their order."""
        lifetime_ms = self.share_keys()
        if isolated:
            self.cut(isolated)
        self.twin.add_deadline(lifetime_ms + 500)
        self.write(renews=0.7)
        early = self.rng.randint(0, len(troubles))
        for some in (troubles[:early], troubles[early:]):
            self.let_expire()
            for trouble in some:
                trouble()
            self.write()
        self.mend()
        self.write()
        self.settle()

    # ---- Troubles.

    def restart(self, name: str, kills: bool, program: str | None = None) -> None:
        """The site must have files that keep all its writes."""
        node = self[name]
        node.kill() if kills else node.stop()
        node.program = program or node.program
        node.start()
        self.twin.note(f"{name} {'is killed' if kills else 'stops'} and starts from its files"
                       + (f" as {Path(program).parent}" if program else ""))

    def lose_data(self, name: str, keeps_snapshot: bool = False) -> None:
        """Another site must have all its writes, or be able to get them."""
        self.wait_delivered()
        node = self[name]
        node.kill()
        shutil.rmtree(node.folder / "appendonlydir", ignore_errors=True)
        if not keeps_snapshot:
            (node.folder / "dump.rdb").unlink(missing_ok=True)
        node.start()
        self.lacking.add(name)
        self.twin.note(f"{name} starts {'from an old snapshot' if keeps_snapshot else 'empty'}")

    def add_replica(self, name: str) -> None:
        """It announces a closed door, because the other sites would otherwise avoid the cut."""
        door = self.nodes.cutter(self[name])
        door.refuse()
        self.replicas[name] = self.nodes.start(
            server_path(), self[name].settings | {"replica-announce-port": door.port})
        self.replicas[name].follow(self[name])

    def fail_over(self, name: str) -> None:
        successor = self.replicas.pop(name)
        self.nodes.wait_in_step(self[name], successor, within_s=WAIT_S)
        self[name].kill()
        successor.call("REPLICAOF", "NO", "ONE")
        self.sites.nodes[self.names.index(name)] = successor.wait_ready()
        for (_, target), door in self.sites.doors.items():
            if target == name:
                door.target = (successor.host, successor.port)
        self.twin.note(f"{name} fails over")

    def overflow(self, *names: str) -> None:
        limits = self[names[0]].call("CONFIG", "GET", *SMALL_JOURNAL[::2])
        for name in names:
            self[name].call("CONFIG", "SET", *SMALL_JOURNAL)
            key = f"{name}:filler"
            self.twin.send(self[name], [("SET", key, "x" * 40_000)] * 3, {key})
        for name in names:
            wait_until(lambda: int(self[name].info("active")["active_fresh_bytes"]) < 40_000,
                       "the journal has dropped the earlier writes", WAIT_S)
            self[name].call("CONFIG", "SET", *limits)
            self.twin.note(f"the journal of {name} overflows")

    # ---- Checks.

    def settle(self) -> None:
        while self.twin.deadlines_ms:
            self.twin.pass_deadline()
        wait_until(lambda: all(map(is_at_rest, self.sites.nodes)),
                   lambda: f"the sites are at rest: {list(map(self.peer_states, self.names))}",
                   WAIT_S)
        for name, replica in self.replicas.items():
            self.nodes.wait_in_step(self[name], replica, within_s=WAIT_S)
        self.lacking.clear()

    def check_like_plain(self, prefix: str = "") -> None:
        servers = {name: self[name] for name in self.names}
        servers |= {f"the replica of {name}": node for name, node in self.replicas.items()}
        wrong = self.twin.differences(servers, self.twin.plain, prefix)
        wrong += [each for each in self.twin.wrong_replies if each[1].startswith(prefix)]
        assert not wrong, f"the sites differ from a plain server:{self.twin.report(wrong)}"
