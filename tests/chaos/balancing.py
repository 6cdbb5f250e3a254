"""How an operator gives the dashboard's balancer something to do."""
import itertools
import os
from functools import partial

from . import shards
from .deployment import Group
from .operating import Operator
from .patience import require

VALUES, VALUE_BYTES = 16, 3 << 19  # together a third of the limit of the row `balanced`


def owner_of(operator: Operator, slot: int) -> Group:
    owners = [group for group in operator.site.groups if shards.owns(group.primary(), slot)]
    require(len(owners) == 1, f"slot {slot} has {len(owners)} owners")
    return owners[0]


def spare_tags(operator: Operator, group: Group) -> list[str]:
    """Tags of the group whose slots neither the workload nor the probes use."""
    slots, primary = operator.deployment.slots, group.primary()
    tags = (slots.tag(number % slots.shards, f"b{number}-", 2) for number in range(VALUES * 20))
    return list(itertools.islice((tag for tag in tags if shards.owns(primary, slots.of(tag))),
                                 VALUES))


def call_owner(operator: Operator, tag: str, *words: object) -> None:
    slot = operator.deployment.slots.of(tag)
    operator.insist(lambda: owner_of(operator, slot).primary().call(*words, timeout_s=5))


def skew_memory(operator: Operator) -> None:
    """One shard gets large values, of which the largest shares its slot with the clients' keys."""
    slots, used = operator.deployment.slots, shards.movable_tag(operator)
    source = shards.owner(operator, used)
    sizes = dict.fromkeys(operator.insist(partial(spare_tags, operator, source)), VALUE_BYTES)
    sizes[used] = 2 * VALUE_BYTES
    operator.note(f"{source.name} gets too much data")

    def require_balanced() -> None:
        for tag, size in sizes.items():  # a fault may have lost it
            key, primary = f"skew:{{{tag}}}", owner_of(operator, slots.of(tag)).primary()
            if not primary.call("EXISTS", key):
                primary.call("SET", key, os.urandom(size), timeout_s=5)
        report = operator.api("slots/balancer")
        stayed = sum(owner_of(operator, slots.of(tag)) is source for tag in sizes)
        require(stayed < len(sizes) and all(job["ended"] for job in operator.api("jobs")),
                f"the balancer does not relieve {source.name}: {report['activity']}")
    operator.insist(require_balanced)
    for tag in sizes:
        call_owner(operator, tag, "DEL", f"skew:{{{tag}}}")
    operator.insist(lambda: require(all(job["ended"] for job in operator.api("jobs")),
                                    "the balancer's move does not end"))
    # The other operations move the slots beside the tag's with it.
    target = operator.insist(partial(owner_of, operator, slots.of(used)))
    operator.note(f"the balancer has left {used} at {target.name}")
    for slot in shards.slots_near(operator, used):
        operator.insist(partial(shards.move_in_cluster, operator, range(slot, slot + 1), target,
                                False))
    operator.site.owners[used] = target
