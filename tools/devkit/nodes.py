"""./dev up, down, status: a group on this machine that heals itself, under var/."""
import argparse
import os
from pathlib import Path

from . import builds, described, packages, proxies
from .cluster import Cluster
from .common import ROOT, DevError, run, say
from .dashboard import Dashboard
from .group import NAME, SENTINELS_ABOVE, Group, Member
from .sites import Sites

from lib.ports import is_free

VAR = Path(os.environ.get("BANYAN_VAR", ROOT / "var"))
SERVER = ROOT / "build/release/bin/banyan-server"
# The manual leaves this unset, so that a lost machine is detected quickly. Here no machine can be
# lost, and a short time lets you see the failover of a process that you have suspended.
DOWN_AFTER_MS = 2000
PORT_MAX = 65535 - SENTINELS_ABOVE - 3


def choose_ports(group: Group, wanted: int | None) -> int:
    """The first node's port. Members that run decide it: one that ended comes back where they look
    for it."""
    offsets = group.ports(0)
    running = [member.port - offsets[member] for member in group.members if member.pid()]
    if running and wanted not in (None, running[0]):
        raise DevError(f"nodes of yours run already, from port {running[0]} on: ./dev down first")
    base = running[0] if running else wanted or 6400
    if not 0 < base <= PORT_MAX:
        raise DevError(f"{base} is no port for --port-base: it takes 1 to {PORT_MAX}")
    taken = [str(port) for member, port in group.ports(base).items()
             if member.pid() is None and not is_free(port)]
    if taken:
        raise DevError(f"another program has port {' and '.join(taken)}; "
                       f"./dev up --port-base {(base + 1000) % PORT_MAX} takes others")
    return base


def adopt_old_folders(group: Group) -> None:
    """Adopts the data of earlier versions, whose nodes had other names."""
    pairs = list(zip(("primary", "replica1", "replica2"), group.nodes))
    old = {name: Member(VAR / name) for name, _ in pairs if (VAR / name).is_dir()}
    if not old:
        return
    if any(node.folder.exists() for node in group.nodes):
        say(f"Not used: data of an earlier version in {', '.join(str(VAR / name) for name in old)}")
        return
    for member in reversed(old.values()):
        member.stop()
    for name, node in pairs:
        if name in old:
            old[name].folder.rename(node.folder)
            say(f"{VAR / name} is {node.folder} from now on")


def up_command(words: list[str]) -> int:
    options = argparse.ArgumentParser(
        prog="./dev up", description="Starts a primary, two replicas and three Sentinels.")
    options.add_argument("--cluster", action="store_true",
                         help="three primaries with a replica each, as a cluster")
    options.add_argument("--sites", action="store_true",
                         help="instead, two servers that both take writes, as at two sites")
    options.add_argument("--proxy", action="store_true", help="and two proxies before them")
    options.add_argument("--port-base", type=int,
                         help="the first node's port (6400; of a cluster 6500, of sites 6600)")
    options.add_argument("--server", type=Path, help="another program; nothing is built then")
    options.add_argument("--file", type=Path,
                         help="instead, the deployment of this description, as in examples/")
    chosen = options.parse_args(words)
    if chosen.file:
        if chosen.cluster or chosen.sites or chosen.proxy or chosen.port_base:
            raise DevError("with --file, the description says what runs and on which ports")
        return up_described(chosen.file, chosen.server)
    if chosen.sites:
        if chosen.cluster or chosen.proxy:
            raise DevError("--sites takes neither --cluster nor --proxy")
        return up_sites(chosen.port_base, chosen.server)
    if chosen.cluster:
        return up_cluster(chosen.port_base, chosen.server, chosen.proxy)
    group = Group(VAR)
    adopt_old_folders(group)
    base = choose_ports(group, chosen.port_base)
    if all(member.pid() for member in group.members):
        say("The nodes run already.\n")
        if chosen.proxy:
            up_proxies(group, base, chosen.server)
        up_dashboard("", chosen.server, base, proxies.url_of(group))
        return status_command([])
    if not chosen.server:
        packages.install("run")
        builds.build("release", ["banyan-server"])
    if any(not member.file.exists() or member.port != port
           for member, port in group.ports(base).items()):
        group.configure(base, DOWN_AFTER_MS, ["appendonly yes"])
    group.start((chosen.server or SERVER).absolute())
    if chosen.proxy:
        up_proxies(group, base, chosen.server)
    up_dashboard("", chosen.server, base, proxies.url_of(group))
    group.report()
    report_others()
    say(f"\nTry: redis-cli -p {base} SET greeting hello\n"
        f"     redis-cli -p {base + 1} GET greeting\n"
        f"     redis-cli -p {base + SENTINELS_ABOVE} SENTINEL GET-MASTER-ADDR-BY-NAME {NAME}\n"
        "Logs: var/*/server.log. Stop with ./dev down")
    return 0


def up_proxies(group: Group, base: int, server: Path | None) -> None:
    proxies.start_proxies(proxies.in_front(VAR), proxies.find_program(server),
                          proxies.url_of(group), base + len(group.nodes))


def up_dashboard(kind: str, server: Path | None, base: int, url: str) -> None:
    running = [each.address for each in proxies.in_front(VAR, kind) if each.pid()]
    Dashboard(VAR, kind).launch(server, base, url, running)


def up_cluster(base: int | None, server: Path | None, has_proxy: bool) -> int:
    cluster = Cluster(VAR)
    if not server:
        packages.install("run")
        builds.build("release", ["banyan-server"])
    cluster.start((server or SERVER).absolute(), base or 6500)
    port = cluster.members[0].port
    url = f"redis+cluster://{','.join(each.address for each in cluster.members)}"
    if has_proxy:
        proxies.start_proxies(proxies.in_front(VAR, "cluster-"), proxies.find_program(server), url,
                              port + len(cluster.members))
    up_dashboard("cluster-", server, port, url)
    cluster.report()
    report_others()
    say(f"\nTry: redis-cli -c -p {port} SET greeting hello\n"
        f"     redis-cli --cluster check 127.0.0.1:{port}\n"
        f"     redis-cli -p {port} CLUSTER NODES\n"
        "Logs: var/cluster*/server.log. Stop with ./dev down")
    return 0


def up_sites(base: int, server: Path | None) -> int:
    sites = Sites(VAR)
    if not server:
        packages.install("run")
        builds.build("release", ["banyan-server"])
    sites.start((server or SERVER).absolute(), base or 6600)
    sites.report()
    ports = [member.port for member in sites.members]
    say(f"\nTry: redis-cli -p {ports[0]} INCR visits\n"
        f"     redis-cli -p {ports[1]} INCR visits\n"
        f"     redis-cli -p {ports[0]} ACTIVE STATUS\n"
        "Logs: var/{ams,fra}/server.log. Stop with ./dev down")
    return 0


def up_described(file: Path, server: Path | None) -> int:
    """Run again after an edit of the file, it changes what runs."""
    if not server:
        packages.install("run")
        builds.build("release", described.PROGRAMS)
    deployment = described.Described(file, VAR / "described" / file.stem,
                                     (server or SERVER).absolute().parent)
    deployment.install()
    code = run(deployment.words("apply", "--yes"))
    say(f"Logs: {deployment.folder}/*/data/*/server.log. Stop with ./dev down")
    return code


def described_units() -> list[described.Unit]:
    return [unit for folder in sorted(VAR.glob("described/*"))
            for unit in described.started_in(folder) if unit.pid()]


def all_proxies() -> list[proxies.Proxy]:
    return proxies.in_front(VAR) + proxies.in_front(VAR, "cluster-")


def all_dashboards() -> list[Dashboard]:
    return [Dashboard(VAR), Dashboard(VAR, "cluster-")]


def report_others() -> None:
    proxies.report_proxies(all_proxies())
    for dashboard in all_dashboards():
        dashboard.report()


def down_command(_: list[str]) -> int:
    """Proxies first, then Sentinels and replicas: they would replace a primary."""
    for unit in described_units():
        say(f"{unit.name} on {unit.machine.name}: stopped (pid {unit.stop()})")
    members: list[Member] = [*all_dashboards(), *all_proxies(), *Sites(VAR).members,
                             *reversed(Cluster(VAR).members), *reversed(Group(VAR).members)]
    for member in [each for each in members if each.folder.exists()] or members[-3:]:
        pid = member.stop()
        say(f"{member.name}: stopped (pid {pid})" if pid else f"{member.name}: not running")
    return 0


def status_command(_: list[str]) -> int:
    """Exit code 1 unless all are well."""
    group = Group(VAR)
    kinds: list[Cluster | Sites] = [Cluster(VAR), Sites(VAR)]
    others = [each for each in kinds if any(member.pid() for member in each.members)]
    is_well = all([each.report() for each in others])
    for unit in (units := described_units()):
        say(f"{unit.name} on {unit.machine.name}: running (pid {unit.pid()})")
    if not (others or units) or any(member.pid() for member in group.members):
        is_well = group.report() and is_well
    report_others()
    return 0 if is_well else 1
