"""What a client of two proxies sees when a primary and then a proxy dies."""
import shutil
import signal
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from .common import DevError, say
from .demos import CALM_S, DOWN_AFTER_MS, SWITCH_S, Chart, Writer, run_calmly
from .group import NAME, Group, wait_until
from .proxies import find_program, in_front, start_proxies, url_of

from lib import vip
from lib.net import Network, ip
from lib.nodes import Skip
from lib.resp import Client


@dataclass
class Front:
    """The proxies before the group."""
    client: str  # how the client finds them, for the heading
    host: str
    ports: list[int]
    kill_serving_proxy: Callable[[], object]


class ProxyWriter(Writer):
    """Knows the addresses of the front alone, and tries them in turn when its connection ends."""

    def __init__(self, name: str, front: Front):
        super().__init__(name, [], front.ports[0])
        self.front = front

    def connect(self) -> Client:
        for port in self.front.ports:
            try:
                client = Client(port, self.front.host, timeout_s=0.05)
            except OSError:
                continue
            client.timeout_s = 10  # only connecting is to fail quickly
            client.socket.settimeout(client.timeout_s)
            if not self.moves or self.moves[-1][1] != port:
                self.moves.append((time.monotonic(), port))
            return client
        raise ConnectionError("no proxy answers")

    def longest_wait(self, begin: float, end: float) -> float:
        """Between two acknowledgements, of which the first came in that time."""
        at = [moment for moment, _ in self.acknowledged]
        return max((after - before for before, after in zip(at, at[1:]) if begin <= before < end),
                   default=0.0)

    def summary(self, what: str, begin: float, end: float) -> str:
        failed = sum(begin <= at < end for at, _ in self.errors)
        return (f"{what}: longest wait {self.longest_wait(begin, end):.2f} s, "
                f"{failed} {'error' if failed == 1 else 'errors'}")


def start_with_virtual_address(stack: ExitStack, group: Group, program: Path, base: int) -> Front:
    """Each proxy gets a network namespace; the group and this thread move to a third one."""
    network = Network(2)
    if not shutil.which("keepalived"):
        raise Skip("keepalived is not installed")
    stack.enter_context(network.switch.inside())
    ip("link set lo up")
    group.host = network.switch.address
    group.configure(base, DOWN_AFTER_MS, ["protected-mode no"])
    group.start(program)
    sentinels = "".join(f"   - {group.host}:{each.port}\n" for each in group.sentinels)
    # Not in the checkout, where the unprivileged health check may not be allowed to read.
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="banyan-demo-")))
    hosts = vip.start_pair(stack, folder, network, find_program(program),
                           f"  sentinels:\n{sentinels}  servers:\n   - {NAME}:1\n")
    wait_until(lambda: all(map(vip.Host.is_healthy, hosts)), "both proxies serve", within_s=20)
    wait_until(lambda: any(map(vip.Host.has_address, hosts)), "one has the address", within_s=20)
    return Front(f"a client of the virtual address {vip.VIP}", vip.VIP, [vip.PORT],
                 lambda: max(hosts, key=vip.Host.has_address).proxy.kill())


def start_on_two_ports(stack: ExitStack, group: Group, program: Path, base: int) -> Front:
    group.configure(base, DOWN_AFTER_MS)
    group.start(program)
    proxies = in_front(group.nodes[0].folder.parent)
    for proxy in proxies:
        stack.callback(proxy.stop, signal.SIGKILL)
    start_proxies(proxies, find_program(program), url_of(group), base + len(group.nodes))
    return Front("a client that knows the addresses of two proxies", "127.0.0.1",
                 [proxy.port for proxy in proxies], lambda: proxies[0].stop(signal.SIGKILL))


def kill_under_load(group: Group, front: Front) -> None:
    writer = ProxyWriter("key", front)
    chart = Chart(writer, time.monotonic())
    say(f"{'':>6} {'writes':>7}  a second, by {front.client}")
    writer.start()
    run_calmly(chart, CALM_S)
    moments = []
    for kill, what in ((lambda: group.nodes[0].stop(signal.SIGKILL), "the primary"),
                       (front.kill_serving_proxy, "a proxy")):
        moments.append(writer.last_before(time.monotonic()))
        kill()
        chart.note(f"{what} is killed (SIGKILL)")
        killed = time.monotonic() + 0.01
        chart.go_on(lambda: writer.first_after(killed), SWITCH_S)
        if not writer.first_after(killed):
            raise DevError(f"no write was accepted within {SWITCH_S} s")
        run_calmly(chart, CALM_S)
    writer.stop()
    with writer.connect() as client:
        lost = writer.lost(client)
    say("\n" + writer.summary("The primary was killed", moments[0], moments[1]))
    say(writer.summary("A proxy was killed", moments[1], time.monotonic()))
    say(f"{writer.count - len(writer.missed)} writes were acknowledged, {lost} of them are lost.")


def proxy_demo(group: Group, program: Path, base: int) -> None:
    """Kills a primary, then a proxy, before a client of their virtual address."""
    with ExitStack() as stack:
        try:
            front = start_with_virtual_address(stack, group, program, base)
        except Skip as why:
            say(f"No virtual address: {why}.")
            front = start_on_two_ports(stack, group, program, base)
        kill_under_load(group, front)


DEMOS: dict[str, Callable] = {"proxy": proxy_demo}
