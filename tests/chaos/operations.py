"""The table of operations. Each follows the steps of the manual, and none may lose a write."""
import filecmp
import signal
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from lib.nodes import working_folders

from . import (assembly, backups, balancing, configuration, copies, restarts, setups, shards,
               verdicts)
from .deployment import Group, any_group
from .faults import FAULTS, terminate
from .member import Kind, Member, connect
from .operating import Operator
from .patience import TooLate, insist, require
from .rows import Row, Table
from .story import Blow

HANDOVER_S = 6  # after which a failover that has not happened is ordered again


def order_failover(operator: Operator, group: Group, is_plain: bool) -> None:
    deployment = operator.deployment
    site = deployment.site_of(group.servers[0])
    replicas = [each for each in group.replicas() if each.is_up and not each.is_follower]
    require(replicas, f"{group.name} has no replica that could lead")
    successor = operator.chance.choice(replicas)
    if deployment.is_sharded:
        shards.run_job(operator, "promote", {"node": operator.shown_address(successor)})
    elif deployment.is_cluster:
        successor.call("CLUSTER", "FAILOVER")
    else:
        sentinel = operator.chance.choice([each for each in site.sentinels if each.is_banyan])
        sentinel.call("SENTINEL", "FAILOVER", group.name, *([] if is_plain else ["COORDINATED"]))


def demote_second_primaries(operator: Operator) -> None:
    """A primary that was down when it was replaced returns as a second one, as the dashboard's plan
    has warned. Without Sentinels, it is the operator who must confirm the remedy."""
    for problem in operator.api("deployment")["problems"]:
        if problem["code"] == "two_primaries":
            shards.run_job(operator, "remedy", {key: problem[key] for key in ("code", "subject")})


def fail_over(operator: Operator, group: Group | None = None, is_plain: bool = False) -> None:
    chosen = group or any_group(operator.site, operator.chance)
    old = operator.insist(chosen.primary)
    operator.note(f"{old} is to hand over its role")

    def require_successor() -> None:
        require(chosen.primary() is not old, f"{old} still leads")

    def attempt() -> None:
        if operator.deployment.plan.has("sharded-without-sentinels"):
            demote_second_primaries(operator)
        if chosen.primary() is old:
            order_failover(operator, chosen, is_plain)
            try:
                insist(require_successor, HANDOVER_S)
            except TooLate:
                require_successor()
    operator.insist(attempt)
    if not operator.site.sentinels and not operator.deployment.is_cluster:
        for member in chosen.servers:  # nobody else writes the new roles to their files
            operator.insist(partial(member.call, "CONFIG", "REWRITE"))


def upgrade(operator: Operator, member: Member, version: Path) -> None:
    """`version` is the folder of the programs."""
    deployment = operator.deployment
    operator.note(f"{member} is restarted with the program from {version}")
    blow = Blow("sigterm", [member], [member], is_graceful=True,
                is_emptying=deployment.plan.has("no-persistence"))
    blow.forgetful = [member] * blow.is_emptying
    if member.kind is Kind.server and member.leads():  # a lone server cannot hand over
        operator.story.blows.append(blow)
    terminate(deployment, [member])
    blow.struck = time.monotonic()
    if member.is_banyan:
        member.program = version / member.program.name
    elif not member.is_follower:
        member.program = version / "banyan-server"
    member.start()
    operator.wait_whole()


def replace_proxy(operator: Operator, proxy: Member, version: Path) -> None:
    """SIGUSR1 starts its successor, which becomes our child when the old process ends."""
    operator.note(f"{proxy} is replaced")

    def successor() -> int:
        found = [pid for pid, folder in working_folders().items()
                 if pid != proxy.pid and folder == proxy.folder]
        require(found, f"{proxy} starts no successor")
        return found[0]
    with proxy.lock:
        proxy.program = version / proxy.program.name
        proxy.install()
        proxy.signal(signal.SIGUSR1)
        pid = operator.insist(successor)
        operator.insist(lambda: require(proxy.collect() is not None, f"{proxy} does not end"))
        proxy.pid = pid
        require(filecmp.cmp(f"/proc/{pid}/exe", proxy.program, shallow=False),
                f"the successor of {proxy} is the old program")


def drain_proxy(operator: Operator) -> None:
    """The proxy goes on serving, and tells a client that has asked, also after a replacement."""
    proxy = operator.site.proxy
    assert proxy
    with connect(proxy.host.address, proxy.port, None, operator.deployment.application_login,
                 operator.patience_s) as client:
        client.call("HELLO", 3)
        client.call("CLIENT", "MAINT_NOTIFICATIONS", "ON")
        replace_proxy(operator, proxy, operator.deployment.programs.folder)
        operator.note(f"{proxy} drains")
        proxy.call("PROXY", "DRAIN")
        require(client.read_push()[0] == b"MOVING", f"{proxy} sends another notice than MOVING")
        proxy.call("PROXY", "RESUME")


def upgrade_group(operator: Operator, group: Group, version: Path) -> None:
    primary = operator.insist(group.primary)
    for member in group.replicas():
        upgrade(operator, member, version)
    if operator.deployment.layout.servers > 1:
        fail_over(operator, group)
        operator.wait_whole()
    upgrade(operator, primary, version)


def upgrade_some(operator: Operator) -> None:
    """One Sentinel and one group of the first site, and its proxy."""
    site, version = operator.site, operator.deployment.programs.folder
    for sentinel in site.sentinels[-1:]:
        upgrade(operator, sentinel, version)
    upgrade_group(operator, site.groups[0], version)
    if site.proxy:
        replace_proxy(operator, site.proxy, version)


def change_version(operator: Operator) -> None:
    """Every program of every site goes from the earlier version to this one, or back. The manual
    prescribes no order but that within a group."""
    programs = operator.deployment.programs
    assert programs.previous
    is_upgrade = programs.is_previous(operator.site.servers()[0].program)
    version = programs.folder if is_upgrade else programs.previous
    steps: list[Callable[[], None]] = []
    for site in operator.deployment.sites:
        others = [*site.sentinels, *site.relays(), *filter(None, [site.dashboard])]
        steps += [partial(upgrade, operator, each, version) for each in others]
        steps += [partial(upgrade_group, operator, each, version) for each in site.groups]
        if site.proxy:
            steps.append(partial(replace_proxy, operator, site.proxy, version))
    operator.chance.shuffle(steps)
    for step in steps:
        step()


def tell_voters(operator: Operator, group: Group, members: list[Member]) -> None:
    voters = [each for each in members if not each.is_follower]
    operator.set_on(voters, "repl-voters", configuration.voters(operator.deployment, group))


def add_node(operator: Operator) -> Group:
    """A replica, which in quorum mode is a voter too."""
    deployment, site = operator.deployment, operator.site
    group = any_group(site, operator.chance)
    primary, others = operator.insist(group.primary), list(group.servers)
    member = deployment.new_server(site, group, primary)
    operator.note(f"{member} joins {group.name}")
    if deployment.is_quorum:
        member.copy_since = float("inf")
    assembly.start_all([member], operator.time_left)
    if deployment.is_cluster:
        assembly.replicate(member, group, operator.time_left)
    elif operator.story.blows or operator.story.healed == float("inf"):  # there is a fault
        operator.insist(partial(follow_primary, operator, member, group))
    if deployment.is_quorum:
        tell_voters(operator, group, others)
        member.copy_since = time.monotonic()
    return group


def follow_primary(operator: Operator, member: Member, group: Group) -> None:
    """Sentinels know only the replicas that a primary has shown them. If the primary is replaced
    before that, the operator has to name its successor."""
    require(operator.story.healed < float("inf"), "the fault goes on")
    primary = group.primary()
    if primary is not member and not primary.is_at(member.info("replication")["master_host"]):
        member.call("REPLICAOF", operator.deployment.host_of(primary), primary.port)
        member.call("CONFIG", "REWRITE")
    for sentinel in operator.site.sentinels:
        known = sentinel.call("SENTINEL", "REPLICAS", group.name)
        require(primary is member or any(member.is_at(each[3]) for each in known),
                f"{sentinel} does not learn of {member}")


def remove_node(operator: Operator) -> None:
    """Of a group that has one more than it began with, now if not earlier."""
    deployment, site = operator.deployment, operator.site
    grown = [group for group in site.groups
             if sum(not each.is_follower for each in group.servers) > deployment.layout.servers]
    group = grown[0] if grown else add_node(operator)
    operator.wait_whole()
    member = operator.chance.choice([each for each in group.replicas() if not each.is_follower])
    operator.note(f"{member} leaves {group.name}")
    ids = [assembly.node_id(member)] if deployment.is_cluster else []
    group.servers.remove(member)
    if deployment.is_quorum:
        tell_voters(operator, group, [*group.servers, member])
    terminate(deployment, [member])
    operator.forget(ids)
    for place, each in enumerate(group.servers):
        each.machine = (site.groups.index(group) + place) % 3
    for sentinel in site.sentinels:
        sentinel.call("SENTINEL", "RESET", group.name)
        operator.wait_whole()


def tell_sites(operator: Operator) -> None:
    deployment = operator.deployment
    for site in deployment.sites:
        operator.set_on([each for each in site.servers() if each.is_banyan], "active-peer",
                        configuration.peers(deployment, site))


def add_site(operator: Operator) -> None:
    deployment = operator.deployment
    if len(deployment.sites) == 3:
        remove_site(operator)
    site = deployment.new_site()
    operator.note(f"the site {site.name} joins")
    assembly.start_site(deployment, site, operator.time_left)
    tell_sites(operator)


def remove_site(operator: Operator) -> None:
    deployment = operator.deployment
    if len(deployment.sites) == 2:
        add_site(operator)
        operator.wait_whole()
    site = deployment.sites[-1]
    operator.note(f"the site {site.name} leaves")
    operator.workload.dismiss(site)
    for group in site.groups:
        operator.insist(partial(copies.require_sent, group))
    deployment.sites.remove(site)
    terminate(deployment, site.members())
    for other in deployment.sites:
        for group in other.groups:
            operator.insist(lambda: group.primary().call("ACTIVE", "FORGET", site.name))
    tell_sites(operator)


def change_password(operator: Operator) -> None:
    """The nodes accept both passwords until all of them use the new one."""
    deployment, old = operator.deployment, operator.deployment.node_password
    new = deployment.node_password = old + "+"
    for member in deployment.servers():
        member.call("ACL", "SETUSER", configuration.NODE_USER, f">{new}")
    operator.set_on(deployment.servers(), "masterauth", new)
    for site in deployment.sites:
        for sentinel in site.sentinels:
            for group in site.groups:
                sentinel.call("SENTINEL", "SET", group.name, "auth-pass", new)
    for member in deployment.servers():
        member.call("ACL", "SETUSER", configuration.NODE_USER, f"<{old}")
        member.call("CONFIG", "REWRITE")


@dataclass(frozen=True)
class Operation(Row):
    run: Callable[[Operator], object] = fail_over


ALONE = FAULTS.names()  # an operator would not go on with these while something is broken
# The dashboard moves no slots to a group that evicts keys.
SHARDS = (f"{setups.CLUSTERS} {setups.SHARDED}",
          f"{setups.CLUSTERS} no-memory-limit near-maxmemory defragmenting")
# Sharded groups keep their map of slots in a key, which FLUSHALL would delete.
FLUSHED = (*setups.ONE_SITE_OF_OURS, f"sentinel leases quorum {setups.CLUSTERS}")
OPERATIONS = Table("operation", [
    Operation("failover", excludes="servers", weight=2),
    Operation("plain-failover", ("sentinel leases quorum", "banyan-only"),
              run=partial(fail_over, is_plain=True)),
    Operation("rolling-upgrade", excludes=ALONE, run=upgrade_some),
    Operation("change-version", ("from-previous-banyan",), ALONE, run=change_version),
    Operation("drain-proxy", (setups.PROXIES, "banyan-only"), ALONE, run=drain_proxy),
    Operation("add-node", excludes="servers", run=add_node, weight=1.5),
    Operation("remove-node", excludes=f"servers {ALONE}", run=remove_node, weight=0.7),
    Operation("move-slots", SHARDS, run=shards.move_slots, weight=4),
    Operation("move-slots-by-keys", (setups.CLUSTERS,), f"{ALONE} {setups.SITES}",
              run=partial(shards.move_slots, by_keys=True), weight=2),
    Operation("skew-memory", ("balanced",), run=balancing.skew_memory, weight=2),
    Operation("add-shard", SHARDS, ALONE, run=shards.add_shard),
    Operation("remove-shard", SHARDS, ALONE, run=shards.remove_shard),
    Operation("add-site", (setups.SITES,), ALONE, run=add_site),
    Operation("remove-site", (setups.SITES,), ALONE, run=remove_site),
    Operation("change-password", ("acl-users",), ALONE, run=change_password),
    Operation("restore", ("backups",), ALONE, run=backups.restore_deleted_keys),
    Operation("backup-upkeep", ("backups",), "no-persistence", run=backups.request_and_prune),
    Operation("declared-restore", (*FLUSHED, "no-memory-limit"),
              f"{ALONE} no-persistence replica-reads", run=restarts.restore_group),
    Operation("restarts-after-flush", (*FLUSHED, "no-memory-limit", "aof-always"), ALONE,
              run=restarts.restart_twice_after_flush),
    Operation("power-loss-after-slot-move", (*setups.ONE_SITE_OF_OURS, setups.CLUSTERS),
              f"{ALONE} no-persistence", run=restarts.lose_power_after_slot_move),
    Operation("failover-after-slot-move", (*setups.ONE_SITE_OF_OURS, setups.CLUSTERS), ALONE,
              run=restarts.fail_over_after_slot_move),
    Operation("try-verdict", (*FLUSHED, "short-timeouts"),
              f"{ALONE} no-persistence replica-reads proxy-with-replica-reads",
              run=verdicts.try_verdict, weight=2),
], least=0)
