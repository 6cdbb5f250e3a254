"""The network of a trial: hosts with names and changing addresses, on one switch.

The trial itself runs on the switch, so its clients reach every host on both sides of a cut. It must
have network and mount namespaces of its own. Each address has a fixed card number that all hosts
know, so a packet for an address that is cut off or unused is lost without an answer."""
import os
import subprocess
import threading
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from lib.net import NOBODYS_CARD, Space

DOMAIN = "chaos.test"
NUMBERS = range(2, 200)  # of the addresses; the switch has 1
SLOW_LINK = "tbf rate 4mbit burst 32k latency 100ms"
CONGESTED_LINK = "tbf rate 48kbit burst 4k latency 300ms"  # less than the workload writes


def address_of(number: int) -> str:
    return f"10.7.0.{number}"


def card_of(number: int) -> str:
    return f"02:00:00:00:00:{number:02x}"


def batch(lines: Iterable[str], program: str = "ip") -> None:
    done = subprocess.run([program, "-batch", "-"], input="\n".join(lines) + "\n", text=True,
                          capture_output=True)
    if done.returncode:
        raise RuntimeError(f"{program}: {done.stderr.strip()}")


def neighbour(number: int, card: str, device: str = "eth0") -> str:
    return f"neighbour replace {address_of(number)} lladdr {card} nud permanent dev {device}"


@dataclass(eq=False)
class Host:
    name: str
    number: int
    space: Space | None = None  # None while it has no power
    is_hidden: bool = False

    @property
    def address(self) -> str:
        return address_of(self.number)

    @property
    def port(self) -> str:
        """Its device on the switch."""
        return f"port{self.number}"

    @contextmanager
    def inside(self) -> Iterator[None]:
        assert self.space, f"{self.name} has no power"
        with self.space.inside():
            yield


class Network:
    def __init__(self, folder: Path) -> None:
        self.hosts: list[Host] = []
        self.unused = iter(NUMBERS)
        self.cuts = Counter[tuple[Host, Host]]()  # from the first to the second
        # The second value is true for what the host sends, and false for what it gets.
        self.slow_links: list[tuple[Host, bool, str]] = []
        self.lock = threading.RLock()
        self.names = folder / "hosts"
        self.names.touch()
        subprocess.run(["mount", "--bind", self.names, "/etc/hosts"], check=True)
        batch(["link set lo up", f"link add switch address {card_of(1)} up type bridge",
               f"address add {address_of(1)}/24 dev switch",
               *(neighbour(number, card_of(number), "switch") for number in NUMBERS)])

    def add(self, name: str, number: int | None = None) -> Host:
        with self.lock:
            host = Host(f"{name}.{DOMAIN}", number or next(self.unused))
            self.hosts.append(host)
            self.plug(host)
            return host

    def plug(self, host: Host) -> None:
        """The host gets power. Its kernel knows none of the connections that it had before."""
        with self.lock:
            if host.space:
                return
            host.space = Space()
            batch([f"link add {host.port} type veth peer name eth0 address {card_of(host.number)} "
                   f"netns /proc/{os.getpid()}/fd/{host.space.descriptor}",
                   f"link set {host.port} master switch up"])
            with host.inside():
                batch(["link set lo up", f"address add {host.address}/24 dev eth0",
                       "link set eth0 up",
                       *(neighbour(number, card_of(number)) for number in [1, *NUMBERS])])
            self.apply([pair for pair in self.cuts if host in pair])
            for slowed, is_sending, queue in self.slow_links:
                if slowed is host:
                    self.shape(host, is_sending, f"replace dev {{}} root {queue}")
            self.publish()

    def unplug(self, host: Host) -> None:
        with self.lock:
            if host.space:
                batch([f"link delete {host.port}"])
                os.close(host.space.descriptor)
                host.space = None

    def readdress(self, host: Host) -> int:
        """Returns the number of the address that is free now."""
        with self.lock:
            self.unplug(host)
            self.apply([pair for pair in self.cuts if pair[1] is host], is_lifted=True)
            old, host.number = host.number, next(self.unused)
            self.plug(host)
            return old

    def hide(self, host: Host) -> None:
        """The other hosts still reach it, but the switch, and so the clients, do not."""
        host.is_hidden = True
        with host.inside():
            batch([neighbour(1, NOBODYS_CARD)])

    def publish(self) -> None:
        """In one write of a fixed length, so that no reader finds the file empty."""
        lines = ["127.0.0.1 localhost", *(f"{host.address} {host.name}" for host in self.hosts)]
        with self.names.open("r+") as file:
            file.write("\n".join([*lines, "#"]).ljust(4000) + "\n")

    def apply(self, pairs: list[tuple[Host, Host]], is_lifted: bool = False) -> None:
        for source in {source for source, _ in pairs if source.space}:
            with source.inside():
                batch(neighbour(to.number, NOBODYS_CARD if self.cuts[source, to] and not is_lifted
                                else card_of(to.number)) for its, to in pairs if its is source)

    @contextmanager
    def cut(self, pairs: list[tuple[Host, Host]]) -> Iterator[None]:
        """What the first host of a pair sends to the second is lost."""
        with self.lock:
            self.cuts.update(pairs)
            self.apply(pairs)
        yield
        with self.lock:
            self.cuts.subtract(pairs)
            self.apply(pairs)

    @contextmanager
    def without_route(self, host: Host) -> Iterator[None]:
        """The kernels of the other hosts cannot send to this one."""
        def change(verb: str) -> None:
            with self.lock:
                for other, space in others:
                    if other.space is space:  # a host that has lost its power has forgotten it
                        with other.inside():
                            batch([f"route {verb} unreachable {address}/32"])
        address = host.address
        others = [(each, each.space) for each in self.hosts if each.space and each is not host]
        change("add")
        yield
        change("delete")

    @contextmanager
    def refusing(self, host: Host, port: int) -> Iterator[None]:
        """Connections of other hosts to this port are reset. Those of the clients are not."""
        def nft(rules: str) -> None:
            with host.inside():
                subprocess.run(["nft", rules], check=True)
        nft("add table ip door; add chain ip door in { type filter hook input priority 0; }; "
            f"add rule ip door in ip saddr != {address_of(1)} tcp dport {port} "
            "reject with tcp reset")
        yield
        nft("delete table ip door")

    def shape(self, host: Host, is_sending: bool, change: str) -> None:
        if host.space and is_sending:
            with host.inside():
                batch(["qdisc " + change.format("eth0")], "tc")
        elif host.space:
            batch(["qdisc " + change.format(host.port)], "tc")

    @contextmanager
    def slowed(self, host: Host, is_sending: bool, queue: str = SLOW_LINK) -> Iterator[None]:
        with self.lock:
            self.slow_links.append((host, is_sending, queue))
            self.shape(host, is_sending, f"replace dev {{}} root {queue}")
        yield
        with self.lock:
            self.slow_links.remove((host, is_sending, queue))
            if all(each[:2] != (host, is_sending) for each in self.slow_links):
                self.shape(host, is_sending, "delete dev {} root")
