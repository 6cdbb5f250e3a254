"""packaging/vip: the virtual address follows the healthy proxy; Debian's keepalived, in network
namespaces of its own."""
import subprocess
import time
from contextlib import ExitStack

from lib.net import Network, Resident, ip
from lib.nodes import Nodes, Skip, server_path
from lib.proxy import proxy_path
from lib.resp import Client
from lib.vip import PORT, VIP, Host, keepalived_file, start_pair
from lib.wait import wait_until

MOVES_WITHIN_S = 1.5


def ask() -> bool:
    with Client(PORT, VIP, timeout_s=0.1) as client:
        return client.call("INCR", "n") > 0


def test_the_address_moves_to_the_other_proxy(nodes: Nodes):
    if not (server_path().exists() and proxy_path().exists()):
        raise Skip("banyan-server or banyan-proxy is not built")
    network = Network(2)
    gaps: list[float] = []
    with network.switch.inside(), ExitStack() as stack:
        ip("link set lo up")
        server = Resident(network.switch, str(server_path()), nodes.folder / "server",
                          {"save": "", "protected-mode": "no"})
        nodes.nodes.append(server)
        server.start()
        hosts = start_pair(stack, nodes.folder, network, proxy_path(),
                           f"  servers:\n   - {server.address}:1\n")
        wait_until(ask, "the address serves", 20)
        for _ in range(3):
            first, second = sorted(hosts, key=Host.has_address, reverse=True)
            first.proxy.kill()
            started = time.monotonic()
            wait_until(ask, "the address serves again")
            gaps.append(time.monotonic() - started)
            assert second.has_address()
            wait_until(lambda: not first.has_address(), "the first one has given the address up")
            first.proxy.wait()
            first.start_proxy()
            wait_until(first.is_healthy, "the check succeeds again")
            assert second.has_address()  # it stays
        # On a machine that is busy with other tests, one of them may take longer.
        assert sorted(gaps)[1] <= MOVES_WITHIN_S, gaps


def test_keepalived_accepts_the_files(nodes: Nodes):
    network = Network(1)
    for name in ("keepalived.conf", "lvs.conf"):
        file = keepalived_file(nodes.folder, name, {})
        # Keepalived 2.2.7 ends itself in this mode when it has looked at a script as another user.
        file.write_text(file.read_text().replace("script_user nobody nogroup", "script_user root"))
        log = nodes.folder / "log"
        with network.machines[0].inside():
            done = subprocess.run(["keepalived", f"--config-test={log}", "-f", file])
        assert done.returncode == 0 and not log.read_text(), log.read_text()


test_the_address_moves_to_the_other_proxy.limit_s = 120
