"""What has happened in a round, and which losses the promises allow for it."""
import time
from collections.abc import Iterable
from dataclasses import dataclass, field

from . import setups
from .deployment import Deployment
from .ledger import Allowance
from .member import Kind, Member
from .promises import Loss, Promise

LAST_MOMENT_S = 1.0  # how far a working replica may be behind its primary
LEASE_S, TILT_S = 1.0, 30.0


@dataclass
class Blow:
    """One fault."""
    name: str
    members: list[Member]
    primaries: list[Member]  # among them, when it began
    is_graceful: bool = False
    isolates: bool = False   # from its beginning on, no other node hears of these members
    began: float = field(default_factory=time.monotonic)
    struck: float = float("inf")  # when it had taken effect
    forgetful: list[Member] = field(default_factory=list)  # they return with less than they had
    is_emptying: bool = False  # they return with nothing


@dataclass
class Story:
    blows: list[Blow] = field(default_factory=list)
    operations: list[str] = field(default_factory=list)
    began: float = field(default_factory=time.monotonic)
    healed: float = float("inf")   # when the last fault ended
    settled: float = float("inf")  # when the deployment was whole again

    def has(self, fault: str) -> bool:
        return any(blow.name == fault for blow in self.blows)

    def tilt_s(self) -> float:
        """For how long Sentinels may refuse to act, because their time has jumped."""
        return TILT_S * any(each.kind is Kind.sentinel for blow in self.blows
                            for each in blow.members
                            if blow.name in ("freeze", "wrong-clock", "hung-disk"))

    def forgetful(self) -> set[Member]:
        return {member for blow in self.blows for member in blow.forgetful}

    def has_wiped(self, servers: Iterable[Member]) -> bool:
        """Whether all of them return with less than they had. A server that an operation adds
        after the last such fault has begun may have found nothing to copy. In quorum mode, it
        counts only once it is a voter."""
        began = max((blow.began for blow in self.blows if blow.forgetful), default=float("inf"))
        earlier = {each for each in servers if each.copy_since < began}
        return bool(earlier) and earlier <= self.forgetful()

    def endangers_primary(self) -> bool:
        """While several things happen, any server may have become a primary."""
        is_crowded = len(self.blows) + len(self.operations) > 1
        return any(blow.primaries or is_crowded and
                   any(each.kind in (Kind.server, Kind.sentinel) for each in blow.members)
                   for blow in self.blows)


def loses_everything(deployment: Deployment, story: Story, promise: Promise) -> bool:
    plan, forgetful = deployment.plan, story.forgetful()
    if plan.has("no-persistence") and story.has_wiped(deployment.servers()):
        return True
    # Replicas copy a primary that returns with less, unless Banyan's failover prevents it. Without
    # leases or voters, a second fault may keep it from doing so.
    is_unguarded = not promise.has_failover or plan.has(*setups.OTHER_PRODUCTS.split()) or \
        promise.loss is Loss.unreplicated and len(story.blows) > 1
    returned = [each for blow in story.blows for each in forgetful.intersection(blow.primaries)]
    return len(deployment.sites) == 1 and is_unguarded and bool(returned)


def window_of(deployment: Deployment, story: Story, promise: Promise) -> tuple[float, float] | None:
    if not story.blows:
        return None
    first = min(story.blows, key=lambda blow: blow.began)
    is_alone = len(story.blows) + len(story.operations) == 1
    if any(story.has_wiped(each for each in group.servers if not each.is_follower)
           for site in deployment.sites for group in site.groups):
        if len(deployment.sites) == 1 or story.has_wiped(deployment.servers()):
            return story.began, story.settled  # the files are as old as the round
        if promise.loss is Loss.unsaved:
            return first.began - LAST_MOMENT_S, max(blow.struck for blow in story.blows
                                                    if blow.forgetful)
        return first.began - LAST_MOMENT_S, story.settled
    if promise.loss in (Loss.nothing, Loss.unsaved) or not story.endangers_primary():
        return None
    if is_alone and first.is_graceful:
        return first.began, story.settled
    if is_alone and first.isolates and promise.loss is Loss.lease:
        return first.began - LAST_MOMENT_S, first.struck + LEASE_S + LAST_MOMENT_S
    return first.began - LAST_MOMENT_S, story.settled


def span_of(deployment: Deployment, story: Story) -> float | None:
    """The bound holds for each failover, so it is checked where there can be only one. If all
    copies stop together, there is none, and only their files survive."""
    failures = [blow for blow in story.blows if blow.name not in ("slow-link", "congested-link")]
    if not deployment.plan.has("lag-bound") or len(failures) + len(story.operations) > 1 or \
            any(not blow.isolates or len(blow.primaries) != 1 for blow in failures):
        return None
    groups = [group for site in deployment.sites for group in site.groups]
    return None if any(story.has_wiped(group.servers) for group in groups) else setups.LAG_BOUND_S


def allowance_for(deployment: Deployment, story: Story, promise: Promise) -> Allowance:
    sites = len(deployment.sites)
    proxy_repeats = deployment.plan.has("repeating-proxy") and bool(story.blows or story.operations)
    return Allowance(window_of(deployment, story, promise),
                     is_all_lost=loses_everything(deployment, story, promise),
                     may_repeat=proxy_repeats,
                     has_empty_site=sites > 1 and any(blow.is_emptying for blow in story.blows),
                     has_wrong_clock=story.has("wrong-clock"),
                     span_s=span_of(deployment, story))
