"""How an operator moves slots, and adds and removes shards, in a cluster and in sharded groups."""
import re
import time
from functools import partial

from . import assembly, configuration
from .assembly import node_id
from .deployment import Group
from .faults import terminate
from .member import Member
from .operating import Operator
from .patience import NotYet, require


def slots_near(operator: Operator, tag: str) -> range:
    slot = operator.deployment.slots.of(tag)
    return range(slot - 1, slot + 2)


def owns(member: Member, slot: int) -> bool:
    """In a cluster, by its own account."""
    mine = next(line for line in member.call("CLUSTER", "NODES").decode().splitlines()
                if "myself" in line)
    spans = [span.split("-") for span in mine.split()[8:] if not span.startswith("[")]
    return any(int(span[0]) <= slot <= int(span[-1]) for span in spans)


def run_job(operator: Operator, path: str, order: dict[str, object]) -> None:
    """Confirms the dashboard's plan, and waits for the end of the job."""
    plan = operator.api(path, order)["plan"]
    number = operator.api(path, order | {"plan": plan}).get("job")
    require(number, "the dashboard has changed its plan")

    def ended() -> dict[str, str]:
        job = {each["number"]: each for each in operator.api("jobs")}.get(number, {})
        require(not job or job["ended"], f"the dashboard's job does not end: {job.get('text')}")
        return job
    job = operator.insist(ended)
    require(job.get("state") == "done", f"the dashboard's job has failed: {job.get('text')}")


def move_by_dashboard(operator: Operator, slots: range, target: Group) -> None:
    try:
        run_job(operator, "slots/move", {"slots": f"{slots[0]}-{slots[-1]}",
                                         "to": operator.shown_address(target.primary())})
    except NotYet as error:
        if "already" not in str(error):
            raise


def flush_half_copy(message: bytes, slots: range, source: Member, target: Member) -> None:
    """The successor of a target may keep keys of a move that was broken off. The error names the
    remedy, which is safe while the source owns the slot."""
    advice = re.search(rb"CLUSTER FLUSHSLOT (\d+)", message)
    if advice and (slot := int(advice[1])) in slots and owns(source, slot) and \
            not owns(target, slot):
        target.call("CLUSTER", "FLUSHSLOT", slot)


def move_whole(slots: range, source: Member, target: Member) -> None:
    moves = [dict(zip(each[::2], each[1::2]))
             for each in source.call("CLUSTER", "GETSLOTMIGRATIONS")]
    if all(move[b"state"] in (b"success", b"failed", b"cancelled") for move in moves):
        for move in moves[:1]:
            flush_half_copy(move.get(b"message", b""), slots, source, target)
        source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slots[0], slots[-1], "NODE",
                    node_id(target))
    raise NotYet(f"the slots do not arrive at {target}: " +
                 " ".join(f"{move[b'state']!r} {move.get(b'message')!r}" for move in moves[:1]))


def move_by_keys(operator: Operator, slot: int, source: Member, target: Member) -> None:
    """As redis-cli --cluster reshard does, but slowly enough for clients to meet the open slot."""
    target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", node_id(source), timeout_s=5)
    source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", node_id(target), timeout_s=5)
    login = ("AUTH2", *target.login) if target.login else ()
    while keys := source.call("CLUSTER", "GETKEYSINSLOT", slot, 2):
        source.call("MIGRATE", target.host.address, target.port, "", 0, 10_000, "REPLACE", *login,
                    "KEYS", *keys, timeout_s=12)
        time.sleep(0.1)
    others = [group.primary() for group in operator.site.groups]
    for member in dict.fromkeys([target, source, *others]):
        if member.leads():
            member.call("CLUSTER", "SETSLOT", slot, "NODE", node_id(target), timeout_s=5)


def move_in_cluster(operator: Operator, slots: range, to: Group, by_keys: bool) -> None:
    target = to.primary()
    for slot in slots:
        if not owns(target, slot):
            sources = [each for each in map(Group.primary, operator.site.groups)
                       if owns(each, slot)]
            require(sources, f"no primary owns slot {slot}")
            if by_keys or not (target.is_banyan and sources[0].is_banyan):
                move_by_keys(operator, slot, sources[0], target)
            else:
                move_whole(slots, sources[0], target)


def move(operator: Operator, tag: str, to: Group, by_keys: bool = False) -> None:
    operator.note(f"the slots of {tag} move to {to.name}")
    slots = slots_near(operator, tag)
    if operator.deployment.is_cluster:
        operator.insist(partial(move_in_cluster, operator, slots, to, by_keys))
    else:
        operator.insist(partial(move_by_dashboard, operator, slots, to))
    operator.site.owners[tag] = to


def owner(operator: Operator, tag: str) -> Group:
    site = operator.site
    return site.owners.get(tag) or site.groups[operator.workload.tags.index(tag)]


def movable_tag(operator: Operator) -> str:
    """A shard that was added keeps its slots: without any, it would become a replica."""
    tags = operator.workload.tags
    movable = [tag for tag in tags if owner(operator, tag).resident_tag]
    return operator.chance.choice(movable or tags)


def move_slots(operator: Operator, by_keys: bool = False) -> None:
    tag = movable_tag(operator)
    others = [group for group in operator.site.groups if group is not owner(operator, tag)]
    move(operator, tag, operator.chance.choice(others), by_keys)


def add_shard(operator: Operator) -> Group:
    deployment, site, limit = operator.deployment, operator.site, operator.time_left
    known = site.groups[0].primary()
    group = deployment.new_group(site)
    first = group.servers[0]
    assembly.start_all(group.servers, limit)
    if deployment.is_cluster:
        assembly.meet(first, known, limit)
        for replica in group.servers[1:]:
            assembly.replicate(replica, group, limit, first)
    elif site.sentinels:
        assembly.wait_for_replicas(group, limit)
    for sentinel in site.sentinels:
        sentinel.call("SENTINEL", "MONITOR", group.name, deployment.host_of(first), first.port, 2)
        for name, value in configuration.watch_settings(deployment).items():
            sentinel.call("SENTINEL", "SET", group.name, name, value)
    operator.wait_whole()
    if deployment.is_sharded:
        url = re.sub("//.*@", "//", configuration.group_url(deployment, site, group))  # no login
        operator.insist(lambda: operator.api("groups/add", {"url": url}))
    assembly.start_relay(deployment, site, group)
    move(operator, movable_tag(operator), group)
    return group


def remove_shard(operator: Operator) -> None:
    """One that was added, now if not earlier."""
    deployment, site = operator.deployment, operator.site
    group = site.groups[-1] if not site.groups[-1].resident_tag else add_shard(operator)
    operator.wait_whole()
    ids = list(map(node_id, group.servers)) if deployment.is_cluster else []
    for tag, home in zip(operator.workload.tags, site.groups):
        if owner(operator, tag) is group:
            move(operator, tag, home)
    if deployment.is_sharded:
        name = group.name if site.sentinels else operator.shown_address(group.primary())
        operator.insist(lambda: operator.api("groups/remove", {"group": name}))
    for sentinel in site.sentinels:
        sentinel.call("SENTINEL", "REMOVE", group.name)
    site.groups.remove(group)
    terminate(deployment, [*filter(None, [group.relay]), *group.servers])
    operator.forget(ids)
