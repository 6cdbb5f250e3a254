"""./dev demo: servers in trouble, and what their clients see, second by second."""
import argparse
import os
import shutil
import signal
from collections.abc import Callable
from pathlib import Path

from . import builds, cluster_demos, demos, kubernetes_demo, packages, penetration, proxy_demo
from . import balance_demo, restore_demo, sites
from .cluster import Cluster
from .common import DevError
from .group import Group
from .nodes import SERVER, VAR

from lib.ports import free_ports


def demo_command(words: list[str]) -> int:
    of_cluster = cluster_demos.DEMOS | balance_demo.DEMOS
    known: dict[str, dict[str, Callable]] = {
        "of a primary with replicas and Sentinels": demos.DEMOS | proxy_demo.DEMOS,
        "of one server": penetration.DEMOS | restore_demo.DEMOS,
        "of two sites": sites.DEMOS,
        "of a cluster (--cluster)": of_cluster}
    options = argparse.ArgumentParser(prog="./dev demo", description=__doc__)
    options.add_argument("name", help="; ".join(
        f"{kind}: " + ", ".join(f"{name} ({str(demo.__doc__).split('.')[0]})"
                                for name, demo in each.items()) for kind, each in known.items()
    ) + "; kubernetes (a cluster under the operator; it needs root)")
    options.add_argument("--cluster", action="store_true", help="of a cluster")
    options.add_argument("--quorum", action="store_true",
                         help="with repl-ack-mode quorum: a majority confirms each write")
    options.add_argument("--server", type=Path, help="another program; nothing is built then")
    chosen = options.parse_args(words)
    if chosen.name == "kubernetes":
        return kubernetes_demo.run_demo(chosen.server)
    without_cluster = demos.DEMOS | proxy_demo.DEMOS | known["of one server"] | sites.DEMOS
    is_cluster = chosen.cluster or chosen.name not in without_cluster
    kinds: dict[str, Callable] = of_cluster if is_cluster else without_cluster
    if chosen.name not in kinds:
        raise DevError(f"there is no demo {chosen.name}; there are {', '.join(kinds)}")
    if not chosen.server:
        packages.install("run", *(["vip"] if chosen.name == "proxy" and os.geteuid() == 0 else []))
        more = {"restore": ["banyan-backup"], "balance": ["banyan-dashboard"]}
        builds.build("release", ["banyan-server", *more.get(chosen.name, [])])
    folder = VAR / "demo"
    shutil.rmtree(folder, ignore_errors=True)
    group: Cluster | Group = Cluster(folder) if is_cluster else Group(folder)
    if chosen.quorum:
        if not isinstance(group, Group):
            raise DevError("--quorum is for a primary with replicas and Sentinels")
        group.has_quorum = True
    try:
        kinds[chosen.name](group, (chosen.server or SERVER).absolute(), free_ports(6))
    finally:
        for member in reversed(group.members):
            member.stop(signal.SIGKILL)
    return 0
