"""Each part of a deployment is killed at each step of a move of slots and of a promotion, with each
kind of store. It takes some minutes: tests/run.py tests/dashboard/dashboard_steps.py

Afterwards all servers have one map, each key is at its owner alone, and no count is lost, but for
the last one of each client at a primary that was killed: its replica is told behind the client."""
import threading
import time
from collections.abc import Callable

from dashboard.dashboard_operations_test import carry_out, jobs
from dashboard.dashboard_store_test import store
from lib.dashboard import Dashboard, start_dashboard
from lib.etcd import start_etcd
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy
from lib.wait import wait_until
from lib.zookeeper import start_zookeeper
from dashboard.sharded_test import (MAP, SLOTS, Counting, skip_first_wait, slot_map, slot_of,
                                    start_pairs, start_sentinels)

MOVE_STEPS = ("asked", "copying", "hurrying", "closing", "draining", "confirming", "deciding",
              "moved")
PROMOTION_STEPS = ("asked", "waiting", "promoted")
STORES = {"file": None, "etcd": start_etcd, "zookeeper": start_zookeeper}
TAG = next(tag for tag in map(str, range(100)) if slot_of(tag) < SLOTS // 2)
KEYS = [f"{{{TAG}}}key{number}" for number in range(300)]


def told(server: Node, field: str) -> str:
    return (server.call("HGET", MAP, field) or b"").decode()


class Laggard:
    """Stands for a proxy that lives, and follows an old map: a move waits for it."""

    def __init__(self, server: Node):
        self.server, self.version, self.ended = server, "0", threading.Event()
        self.tell(0)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def tell(self, count: int) -> None:
        self.server.call("HSET", MAP, "client laggard", f"{self.version} {count}")

    def run(self) -> None:
        try:
            for count in range(1, 10_000):
                if self.ended.wait(0.02):
                    break
                self.tell(count)
            self.server.call("HDEL", MAP, "client laggard")
        except OSError:
            pass  # it was killed

    def end(self) -> None:
        self.ended.set()
        self.thread.join()


class Deployment:
    """Two groups with Sentinels, three proxies, and clients that count in one slot."""

    def __init__(self, nodes: Nodes, kind: str):
        self.nodes, self.pairs = nodes, start_pairs(nodes)
        self.sentinels = start_sentinels(nodes, self.pairs)
        watchers = ",".join(each.address for each in self.sentinels)
        urls = [f"redis+sentinel://{watchers}/g{number}" for number in range(2)]
        starter = STORES[kind]
        self.store = starter(nodes) if starter else None
        kept = ("--store", self.store.url) if self.store else ()
        self.pages = [start_dashboard(nodes, "--slots", str(SLOTS), *urls, *kept)
                      for _ in range(2 if self.store else 1)]
        wait_until(lambda: all(map(slot_map, self.pages)), "the slots are assigned", 30)
        skip_first_wait(*(pair[0] for pair in self.pairs))
        self.proxies = [start_proxy(nodes, urls[0], "--slots", str(SLOTS)) for _ in range(3)]
        self.proxies[0].call("MSET", *(word for key in KEYS for word in (key, key)))
        self.counting = Counting(*self.proxies[:2], keys=4, tag=TAG, pause_s=0.005)
        self.owner, self.losses_max = 0, 0

    def leader(self) -> Dashboard:
        return wait_until(lambda: next((page for page in self.pages if page.is_running()
                                        and store(page)["leads"]), None), "one leads", 30)

    def group(self, number: int) -> tuple[Node, Node]:
        """The primary and its replica, when all agree on them."""
        def agreed() -> tuple[Node, Node] | None:
            primary, replica = sorted(self.pairs[number], key=lambda each: each.call("ROLE")[0])
            named = {int(each.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", f"g{number}")[1])
                     for each in self.sentinels}
            seen = {node["address"]: (node["role"], node["state"], node["linked"])
                    for node in self.leader().deployment()["nodes"]}
            is_seen = (seen[primary.address], seen[replica.address]) == (
                ("primary", "up", False), ("replica", "up", True))
            is_well = all(b"slave" in each.call("SENTINEL", "REPLICAS", f"g{number}")[0]
                          for each in self.sentinels)
            return (primary, replica) if named == {primary.port} and is_seen and is_well else None
        return wait_until(agreed, f"g{number} is whole", 90, 0.1)

    def wait_clients(self, what: str) -> float:
        begun, before = time.monotonic(), dict(self.counting.known)
        wait_until(lambda: all(self.counting.known[key] > count + 1 for key, count in
                               before.items()), f"clients go on {what}", 60)
        return time.monotonic() - begun

    def kill(self, victim: Node, release: Callable[[], None]) -> None:
        """Clients must go on without it; then it comes back."""
        victim.kill()
        release()
        if victim in self.pages and len(self.pages) == 1:
            victim.start()
        print(f" clients go on after {self.wait_clients('without it'):.1f} s", end="")
        for number, pair in enumerate(self.pairs):
            if victim in pair:
                self.losses_max += len(self.counting.threads)
                other = pair[pair[0] is victim]
                wait_until(lambda: other.call("ROLE")[0] == b"master", f"g{number} has a primary",
                           60, 0.1)
                victim.start("--replicaof", other.host, str(other.port))
        if not victim.is_running():
            victim.start()

    def victim(self, name: str, primaries: dict[str, Node]) -> Node:
        return {"leader": self.leader(), "store": self.store, "proxy": self.proxies[2],
                **primaries}[name]

    def wait_end(self, number: int) -> dict:
        def ended() -> dict | None:
            return next((job for job in jobs(self.leader())
                         if job["number"] == number and job["ended"]), None)
        return wait_until(ended, lambda: f"the job ends: {jobs(self.leader())[-1]}", 90, 0.1)

    def check(self) -> None:
        primaries = [self.group(number)[0] for number in range(2)]
        wait_until(lambda: all(told(each, "map") == slot_map(self.leader()) for each in primaries)
                   and not any(word in slot_map(self.leader()) for word in
                               ("left", "closed", "hurried")), "all have one map", 30, 0.1)
        assert [each.call("EXISTS", *KEYS) for each in primaries] == [
            len(KEYS) * (number == self.owner) for number in range(2)]
        self.wait_clients("afterwards")
        for proxy in self.proxies:
            assert wait_until(lambda: proxy.call("MGET", *KEYS), "it serves", 30) == [
                key.encode() for key in KEYS]
        assert self.counting.lost <= self.losses_max, self.counting.wrong
        assert self.losses_max or not self.counting.errors, self.counting.errors
        print(f"; counts lost so far: {self.counting.lost}")

    def move(self, step: str, name: str) -> None:
        (source, source_copy), (target, target_copy) = map(self.group, (self.owner, 1 - self.owner))
        victim = self.victim(name, {"source": source, "target": target})
        source.call("CONFIG", "SET", "repl-diskless-sync-delay", int(step == "copying"))
        laggard = Laggard(source)

        def release() -> None:
            laggard.end()
            source_copy.resume()
            target_copy.resume()

        def waits(server: Node) -> bool:
            return server.info("clients")["blocked_clients"] != "0"

        def advance(to: str) -> Callable[[], bool]:
            """Lets it go on, and returns what shows that it stands at the step."""
            if to == "closing":
                laggard.version = told(source, "version")
            elif to == "draining":
                source_copy.pause()
                laggard.end()
            elif to == "confirming":
                target_copy.pause()
                source_copy.resume()
            elif to == "deciding":
                source_copy.pause()
                target_copy.resume()
            elif to == "moved":
                release()
            word = {"copying": "left", "hurrying": "hurried", "closing": "closed",
                    "moved": f"left g{self.owner}"}.get(to, "")
            return lambda: (word in told(source, "map") if word else
                            waits(target if to == "confirming" else source))

        number = carry_out(self.leader(), "/api/slots/move", slots=str(slot_of(TAG)),
                           to=target.address)
        print(f"the {name} while {step}:", end="")
        try:
            for each in MOVE_STEPS[1:MOVE_STEPS.index(step) + 1]:
                wait_until(advance(each), each, 8, 0.002)
        except AssertionError:  # on a busy machine the move gives up first, and begins again
            print(" (missed)", end="")
        self.kill(victim, release)
        job = self.wait_end(number)
        assert job["state"] == "done", job
        self.owner = 1 - self.owner
        self.check()

    def promote(self, step: str, name: str) -> None:
        primary, replica = self.group(self.owner)
        victim = self.victim(name, {"primary": primary, "replica": replica})
        if step == "waiting":
            replica.pause()  # it falls behind
            self.wait_clients("before it")
        number = carry_out(self.leader(), "/api/promote", node=replica.address)
        print(f"the {name} while {step}:", end="")
        if step == "waiting":
            try:
                wait_until(lambda: primary.info("replication")["master_failover_state"]
                           != "no-failover", "it has begun", 1, 0.002)
            except AssertionError:
                print(" (missed)", end="")
        if step == "promoted":
            wait_until(lambda: replica.call("ROLE")[0] == b"master", "it is promoted", 20, 0.002)
        self.kill(victim, replica.resume)
        job = self.wait_end(number)
        assert job["state"] == "done" or victim is replica or step == "waiting", job
        print(f"; {job['state']}", end="")
        self.check()


def add_test(kind: str, operation: str, name: str) -> None:
    def test(nodes: Nodes) -> None:
        deployment = Deployment(nodes, kind)
        try:
            for step in MOVE_STEPS if operation == "move" else PROMOTION_STEPS:
                getattr(deployment, operation)(step, name)
        finally:
            deployment.counting.stop()
    setattr(test, "limit_s", 600)
    globals()[f"test_{kind}_{operation}_without_the_{name}"] = test


for store_kind in STORES:
    for part in ("leader", "proxy") + ("store",) * (store_kind != "file"):
        add_test(store_kind, "move", part)
        add_test(store_kind, "promote", part)
    for moving, promoted in (("source", "primary"), ("target", "replica")):
        add_test(store_kind, "move", moving)
        add_test(store_kind, "promote", promoted)
