"""Machines on one switch: each with one address, and all with the same ports. The way from one to
another can be cut in one direction or both: what is sent on it is lost without a word.

They are network namespaces, and gone when nothing uses them any more."""
import os
import subprocess
from pathlib import Path

from .nodes import Node, Skip
from .own_network import NEW_NETWORK, current, libc, visiting

PORT = 6379
NOBODYS_CARD = "02:00:00:00:00:ff"


def ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True, capture_output=True)


class Space:
    """A network namespace."""

    def __init__(self):
        home = current()
        if libc.unshare(NEW_NETWORK) != 0:
            raise Skip("network namespaces need privileges")
        self.descriptor = current()
        libc.setns(home, NEW_NETWORK)
        os.close(home)

    def inside(self):
        """This thread is there: what it starts runs there, and its new sockets are of there."""
        return visiting(self.descriptor)


class Machine(Space):
    def __init__(self, number: int):
        super().__init__()
        self.address, self.card = f"10.7.0.{number}", f"02:00:00:00:00:{number:02x}"
        self.environment: dict[str, str] = {}  # for the servers of a test


class Resident(Node):
    """A server on a machine, which it may leave for another one while it is stopped."""

    def __init__(self, machine: Machine, program: str, folder: Path, settings: dict):
        super().__init__(program, folder, settings, PORT)
        self.machine = machine

    @property
    def host(self) -> str:
        return self.machine.address

    def launch(self, *more: str) -> None:
        with self.machine.inside():
            super().launch(*more)


class Network:
    """`switch` is a machine, too. It is never cut off: a test inside reaches all others."""

    def __init__(self, machines: int):
        self.switch = Machine(254)
        self.machines = [Machine(number + 1) for number in range(machines)]
        try:
            with self.switch.inside():
                ip("link set lo up")
                ip(f"link add switch address {self.switch.card} up type bridge")
                ip(f"address add {self.switch.address}/24 dev switch")
            for machine in self.machines:
                port = f"port{machine.card[-2:]}"
                with machine.inside():
                    ip("link set lo up")
                    ip(f"link add eth0 address {machine.card} type veth peer name {port} "
                       f"netns /proc/{os.getpid()}/fd/{self.switch.descriptor}")
                    ip(f"address add {machine.address}/24 dev eth0")
                    ip("link set eth0 up")
                with self.switch.inside():
                    ip(f"link set {port} master switch up")
        except (OSError, subprocess.CalledProcessError) as error:
            raise Skip(f"no virtual network here: {error}") from None

    def _send(self, source: Machine, target: Machine, card: str) -> None:
        with source.inside():
            ip(f"neighbour replace {target.address} lladdr {card} nud permanent dev eth0")

    def cut(self, source: Machine, target: Machine) -> None:
        """Only this way; the other goes on."""
        self._send(source, target, NOBODYS_CARD)

    def cut_off(self, machine: Machine) -> None:
        for other in self.machines:
            if other is not machine:
                self.cut(machine, other)
                self.cut(other, machine)

    def mend(self) -> None:
        for source in self.machines:
            for target in self.machines:
                if source is not target:
                    self._send(source, target, target.card)
