"""Leases: a primary that its Sentinels do not reach stops by itself, before another one writes."""
import signal
import threading
import time
from contextlib import suppress
from contextlib import nullcontext

from lib import switches
from lib.net import Machine, Network
from lib.nodes import Node, Nodes, Skip, server_path
from lib.ports import free_port
from lib.relay import Relay
from lib.resp import Client, ReplyError
from lib.wait import wait_until

LEASE_MS, DOWN_MS = 1000, 1000
SWITCH = 60.0  # seconds, on a busy machine


class Group:
    """Three servers with leases, the first of them primary, and three Sentinels; on this machine,
    or a server and a Sentinel on each of three."""

    def __init__(self, nodes: Nodes, machines: list[Machine] = [], down_ms: int = DOWN_MS,
                 lines: tuple[str, ...] = (), has_quorum: bool = False, **settings):
        if not server_path().exists():
            raise Skip(f"{server_path().name} is not built")
        self.machines = machines
        ports = [6379] * 3 if machines else [free_port() for _ in range(3)]
        self.addresses = [(machines[at].address if machines else "127.0.0.1", port)
                          for at, port in enumerate(ports)]
        host, port = self.addresses[0]
        shared = {"save": "", "protected-mode": "no", "primary-lease": LEASE_MS, **settings}
        if has_quorum:
            shared |= {"repl-ack-mode": "quorum",
                       "repl-voters": [f"{host}:{port}" for host, port in self.addresses]}
        self.data = [
            self.start(nodes, at, ports[at], f"data{at}",
                       {**shared, **({"replicaof": [host, str(port)]} if at else {})})
            for at in range(3)]
        file = ["protected-mode no", f"sentinel monitor g {host} {port} 2",
                f"sentinel down-after-milliseconds g {down_ms or 'default'}",
                "sentinel failover-timeout g 20000",
                *(f"sentinel known-replica g {each[0]} {each[1]}" for each in self.addresses[1:]),
                *(f"sentinel {line}" for line in lines)]
        self.sentinels = [
            self.start(nodes, at, 26379 if machines else free_port(), f"sentinel{at}", {}, *file)
            for at in range(3)]
        self.wait_whole()

    def on(self, at: int):
        return self.machines[at].inside() if self.machines else nullcontext()

    def start(self, nodes: Nodes, at: int, port: int, name: str, settings: dict,
              *sentinel_lines: str) -> Node:
        node = Node(server_path(), nodes.folder / name, settings, port)
        nodes.nodes.append(node)
        node.environment = self.machines[at].environment if self.machines else {}
        with self.on(at):
            if not sentinel_lines:
                return node.start()
            node.config = node.folder / "sentinel.conf"
            node.config.write_text("\n".join([f"port {port}", *sentinel_lines, ""]))
            node.start("--sentinel")
            node.call("SENTINEL", "DEBUG", "info-period", 500, "publish-period", 300)
            return node

    def call(self, at: int, *words):
        with self.on(at):
            return self.data[at].call(*words)

    def info(self, at: int) -> dict[str, str]:
        with self.on(at):
            return self.data[at].info("replication")

    def named(self, at: int) -> tuple[str, int]:
        """The primary that a Sentinel tells its clients."""
        with self.on(at):
            host, port = self.sentinels[at].call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "g")
        return host.decode(), int(port)

    def others_known(self, at: int) -> int:
        with self.on(at):
            flat = self.sentinels[at].call("SENTINEL", "MASTER", "g")
        return int(dict(zip(flat[::2], flat[1::2]))[b"num-other-sentinels"])

    def primary(self) -> int | None:
        """The primary that all Sentinels name, if all others follow it."""
        names = {self.named(at) for at in range(3)}
        if len(names) != 1:
            return None
        first = self.addresses.index(names.pop())
        try:
            links = [self.info(at).get("master_link_status") for at in range(3) if at != first]
        except ConnectionError:  # a server whose role changes closes its connections
            return None
        return first if links == ["up", "up"] else None

    def wait_whole(self) -> int:
        """Until all know each other and a primary takes writes. Returns that."""
        def writable() -> list[int]:
            at = self.primary()
            return [at] if at is not None and self.call(at, "SET", "whole", 1) == "OK" else []
        return wait_until(lambda: all(self.others_known(at) == 2 for at in range(3)) and writable(),
                          "all is well", SWITCH)[0]


class Beside(threading.Thread):
    """A client on the primary's own machine. Remembers when it sent what was acknowledged."""

    def __init__(self, group: Group, at: int = 0):
        super().__init__(daemon=True)
        self.group, self.at, self.is_over = group, at, False
        self.acknowledged: list[tuple[float, float]] = []  # sent, answered
        self.errors: set[str] = set()
        self.start()

    def run(self) -> None:
        client = None
        while not self.is_over:
            try:
                if client is None:
                    with self.group.on(self.at):
                        client = Client(self.group.data[self.at].port, timeout_s=20)
                sent = time.monotonic()
                client.call("INCR", "beside")
                self.acknowledged.append((sent, time.monotonic()))
            except ReplyError as error:
                self.errors.add(str(error).split()[0])
                time.sleep(0.001)
            except OSError:
                client = None
                time.sleep(0.001)

    def stop(self) -> None:
        self.is_over = True
        self.join(20)

    def last(self) -> float:
        return self.acknowledged[-1][0]


def wait_promotion(group: Group, *others: int) -> tuple[int, float]:
    """The promoted server, and a moment before we saw it."""
    deadline = time.monotonic() + SWITCH
    while time.monotonic() < deadline:
        for at in others:
            before = time.monotonic()
            try:
                if group.call(at, "ROLE")[0] == b"master":
                    return at, before
            except OSError:  # a promoted server closes its clients
                continue
        time.sleep(0.005)
    raise AssertionError(f"not within {SWITCH:g} s: a replica is promoted")


def cut_off(nodes: Nodes, cut) -> None:
    network = Network(3)
    group = Group(nodes, network.machines)
    beside = Beside(group)
    wait_until(lambda: len(beside.acknowledged) > 100, "it writes")
    began = time.monotonic()
    cut(network)
    chosen, promoted = wait_promotion(group, 1, 2)
    wait_until(lambda: group.call(chosen, "SET", "k", "new") == "OK", "the new one takes writes")
    took_over = time.monotonic()
    wait_until(lambda: "NOREPLICAS" in beside.errors, "the old one refuses writes")
    time.sleep(0.2)  # for a write that should not be
    went_on = beside.last() - began
    print(f"acknowledged for {went_on:.3f} s after the cut, another promoted after "
          f"{promoted - began:.3f} s, taking writes after {took_over - began:.3f} s")
    assert went_on <= 1.5, f"it went on for {went_on:.2f} s"
    assert beside.last() < promoted, "another was promoted meanwhile"
    network.mend()
    assert group.wait_whole() == chosen
    beside.stop()
    assert group.call(0, "GET", "k") == b"new"
    assert "READONLY" in beside.errors or "NOREPLICAS" in beside.errors


def test_a_primary_cut_off_with_its_client_stops_before_another_is_promoted(nodes: Nodes):
    cut_off(nodes, lambda network: network.cut_off(network.machines[0]))


def test_a_primary_that_only_hears_stops_too(nodes: Nodes):
    def cut(network: Network) -> None:
        for other in network.machines[1:]:
            network.cut(network.machines[0], other)
    cut_off(nodes, cut)


def test_a_former_leader_that_follows_without_an_order_closes_its_clients(nodes: Nodes):
    """A client that only publishes gets no error from a replica, and nobody would hear it."""
    network = Network(3)
    group = Group(nodes, network.machines, has_quorum=True)
    old = group.wait_whole()
    with group.on(old):
        publisher = Client(group.data[old].port, timeout_s=20)
    assert publisher.call("PUBLISH", "news", "first") == 0
    wait_until(lambda: all(group.info(at)["quorum_complete"] == "1" for at in range(3)),
               "all are complete", SWITCH)
    network.cut_off(network.machines[old])
    chosen, _ = wait_promotion(group, *(at for at in range(3) if at != old))
    wait_until(lambda: group.call(chosen, "SET", "k", "new") == "OK", "it takes writes", SWITCH)
    for sentinel in group.sentinels:
        sentinel.kill()
    network.mend()

    def is_closed() -> bool:
        try:
            with suppress(ReplyError):
                publisher.call("PUBLISH", "news", "later")
        except (ConnectionError, EOFError):
            return True
        return False
    wait_until(is_closed, "the publisher must connect again", SWITCH)
    wait_until(lambda: group.call(old, "GET", "k") == b"new", "the old leader follows", SWITCH)


def test_a_frozen_primary_acknowledges_nothing_when_it_thaws(nodes: Nodes):
    """One write has run when the process freezes, and others arrive later. No reply is being sent
    at that moment, since no check could hold that one back."""
    group = Group(nodes, threads=2, **{"enable-debug-command": "yes"})
    wait_until(lambda: group.call(0, "SET", "k", "old") == "OK", "it takes writes")
    with group.on(0):
        clients = [Client(group.data[0].port, timeout_s=20) for _ in range(4)]
    assert all(each.call("PING") == "PONG" for each in clients)
    clients[0].pipeline([("MULTI",), ("INCR", "n"), ("DEBUG", "LOG", "has run"),
                         ("DEBUG", "SLEEP", 3)])
    clients[0].send("EXEC")
    wait_until(lambda: "has run" in group.data[0].log(), "the first write has run")
    group.data[0].pause()
    for each in clients[1:]:
        each.send("INCR", "n")
    chosen, _ = wait_promotion(group, 1, 2)
    wait_until(lambda: group.call(chosen, "SET", "k", "new") == "OK", "the new one takes writes")
    group.data[0].resume()
    assert group.wait_whole() == chosen
    for each in clients:
        with suppress(ReplyError, ConnectionError, EOFError):
            raise AssertionError(f"a write that is lost was acknowledged: {each.answer()}")


def test_an_empty_primary_does_not_wipe_its_replicas(nodes: Nodes):
    """Its supervisor restarts it before the Sentinels notice."""
    group = Group(nodes, down_ms=3000, lines=("down-if-refused g no",))
    for key in range(100):
        group.call(0, "SET", f"key{key}", key)
    nodes.wait_in_step(*group.data)
    for node in group.sentinels:  # or they could replace it before it is seen to be behind
        node.call("SENTINEL", "SET", "g", "quorum", 4)
    group.data[0].kill()
    group.data[0].launch()
    wait_until(lambda: "LOADING" in group.data[0].error_of("GET", "key1"), "it asks the Sentinels")
    wait_until(lambda: group.data[0].error_of("PING").startswith("STALE"), "it is behind")
    for node in group.sentinels:
        node.call("SENTINEL", "SET", "g", "quorum", 2)
    assert group.wait_whole() != 0
    for node in group.data:
        assert node.call("GET", "key99") == b"99"


def test_a_relay_does_not_hold_up_a_group_that_restarts_without_data(nodes: Nodes):
    group = Group(nodes)
    lines = nodes.folder / "changes.json"
    with Relay(nodes, "redis://{}:{}".format(*group.addresses[0]), str(lines)) as relay:
        wait_until(lambda: group.call(0, "INCR", "before") and lines.exists()
                   and "before" in lines.read_text(), relay.log)
        # Without Sentinels the primary goes on asking, so the relay is sure to meet it doing so.
        for node in group.sentinels + group.data:
            node.kill()
        for snapshot in nodes.folder.rglob("dump.rdb"):
            snapshot.unlink()
        for node in group.data:
            node.launch()
        wait_until(lambda: "NOMASTERLINK" in relay.log(), relay.log)
        assert "still checking whether it is the primary" in relay.log()
        for node in group.sentinels:
            node.launch("--sentinel")
        assert group.call(group.wait_whole(), "GET", "before") is None


def test_a_replaced_primary_that_returns_serves_no_clients(nodes: Nodes):
    group = Group(nodes, down_ms=60000)
    began = time.monotonic()
    group.data[0].kill()
    chosen, _ = wait_promotion(group, 1, 2)
    wait_until(lambda: group.call(chosen, "SET", "k", "new") == "OK", "the new one takes writes")
    assert time.monotonic() - began < 50, "a process that has ended holds no lease"
    group.data[0].launch()
    beside = Beside(group)
    assert group.wait_whole() == chosen
    wait_until(lambda: beside.errors, "its client is refused")
    beside.stop()
    assert beside.acknowledged == []


def test_writes_need_a_majority_of_sentinels_as_long_as_leases_are_wanted(nodes: Nodes):
    group = Group(nodes)
    primary = group.data[0]
    assert primary.info("replication")["primary_lease_state"] == "leading"
    group.sentinels[0].process.send_signal(signal.SIGKILL)
    for _ in range(3 * LEASE_MS // 100):
        assert primary.call("SET", "k", 1) == "OK", "two of three are a majority"
        time.sleep(0.1)
    group.sentinels[1].kill()
    wait_until(lambda: primary.error_of("SET", "k", 2).startswith("NOREPLICAS"), "it refuses")
    assert primary.call("GET", "k") in (b"1", b"2"), "reads go on"
    assert primary.error_of("FAILOVER").startswith("NOREPLICAS")
    assert primary.call("CONFIG", "SET", "primary-lease", 0) == "OK"
    assert primary.call("SET", "k", 3) == "OK"
    assert "primary_lease_state" not in primary.info("replication")
    group.sentinels[1].start("--sentinel")
    assert primary.call("CONFIG", "SET", "primary-lease", LEASE_MS) == "OK"
    for _ in range(40):
        assert primary.call("SET", "k", 4) == "OK", "clients do not notice that leases begin"
        time.sleep(0.1)


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 180


def test_a_primary_hands_over_at_a_shutdown_once_its_sentinels_give_leases_again(nodes: Nodes):
    data = switches.start_data(nodes)
    sentinels = [switches.start_sentinel(nodes, data[0]) for _ in range(3)]
    wait_until(lambda: switches.are_of_one_mind(sentinels), "all know all", 60)
    data[0].call("CONFIG", "SET", "primary-lease", 1000)
    wait_until(lambda: "holds a lease" in data[0].log(), "it has a lease", 30)
    for each in sentinels:
        each.stop()
    wait_until(lambda: "NOREPLICAS" in data[0].error_of("SET", "k", "v"), "the lease has ended")
    for each in sentinels:
        each.launch("--sentinel")
    wait_until(lambda: data[0].call("CLIENT", "LIST").count(b"-cmd ") == 3, "they are back", 30)
    assert data[0].stop() == 0
    assert "No replica has taken over" not in data[0].log()
