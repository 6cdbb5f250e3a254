"""Carries out the events of one round, each in a thread of its own."""
import random
import threading
import time
import traceback
from collections.abc import Callable
from functools import partial

from .clients import Client
from .deployment import Deployment
from .faults import FAULTS, TARGETS, Fault, Scene, Target
from .member import TROUBLE, Member
from .operating import Operator
from .operations import OPERATIONS
from .patience import NotYet, TooLate, insist
from .plan import Event, Round
from .promises import Promise
from .returns import RETURNS
from .story import Blow, Story
from .workload import Workload

LEEWAY_S = 0.15  # for making a cut and mending it
FAILOVER_S = 3   # one that a fault has caused has happened by then
EARLY_S = 10     # three seconds for the failover, the rest for the clients; less than any timeout


class Events:
    def __init__(self, workload: Workload, promise: Promise, story: Story, events: Round) -> None:
        self.workload, self.promise, self.story, self.events = workload, promise, story, events
        self.deployment: Deployment = workload.deployment
        self.journal = self.deployment.journal
        self.primaries = [member for member in self.deployment.servers() if member.leads()]

    def in_thread(self, event: Event, action: Callable[[], None]) -> threading.Thread:
        def run() -> None:
            try:
                time.sleep(event.delay_s)
                action()
            except (TooLate, NotYet, *TROUBLE) as error:
                if not self.journal.is_over():
                    self.journal.find("recovery/operation", f"{event.rows[0]} could not be "
                                                            f"completed: {error}")
            except Exception:
                self.journal.result.error = traceback.format_exc()
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def run(self) -> None:
        """Returns when all faults and operations have ended."""
        faults = [event for event in self.events if FAULTS.among(event.rows)]
        # Targets are chosen while the deployment is whole, so that each role is filled.
        targets = [insist(partial(self.choose, event, event.seed == faults[0].seed), 5)
                   for event in faults]
        striking = [self.in_thread(event, partial(self.strike, event, members))
                    for event, members in zip(faults, targets)]
        operating = [self.in_thread(event, partial(self.operate, event))
                     for event in self.events if event not in faults]
        for thread in striking:
            thread.join()
        self.story.healed = time.monotonic()
        for thread in operating:
            thread.join()

    def choose(self, event: Event, is_first: bool) -> list[Member]:
        """The first fault strikes the first site, which is watched and has the relay."""
        chance, sites = random.Random(event.seed), self.deployment.sites
        site = sites[0] if is_first else chance.choice(sites)
        return TARGETS.among(event.rows)[0].choose(self.deployment, site, chance)

    def operate(self, event: Event) -> None:
        operation = OPERATIONS.among(event.rows)[0]
        self.story.operations.append(operation.name)
        operator = Operator(self.deployment, self.workload, self.story, random.Random(event.seed),
                            self.deployment.failure_timeout_s + self.promise.whole_s)
        operator.note(f"BEGIN {operation.name}")
        operation.run(operator)
        operator.note(f"END {operation.name}")

    def strike(self, event: Event, members: list[Member]) -> None:
        fault, target = FAULTS.among(event.rows)[0], TARGETS.among(event.rows)[0]
        primaries = [each for each in members if each in self.primaries]
        blow = Blow(fault.name, members, primaries, fault.name == "sigterm", fault.isolates)
        self.story.blows.append(blow)
        comeback = next(iter(RETURNS.among(event.rows)), None)
        self.journal.note(f"BEGIN {event}: " + ", ".join(
            f"{each} (primary)" if each in primaries else str(each) for each in members))
        with fault.strike(Scene(self.deployment, blow, random.Random(event.seed), comeback)):
            blow.struck = time.monotonic()
            time.sleep(min(event.length_s, fault.harmless_s - LEEWAY_S) if fault.harmless_s
                       else event.length_s)
            if event.is_lasting and len(self.events) == 1 and not fault.harmless_s:
                self.outlast(fault, target, blow)
        self.journal.note(f"END {event}")
        if len(self.events) == 1 and time.monotonic() - blow.began <= fault.harmless_s:
            self.expect_same_primaries()

    def expect_same_primaries(self) -> None:
        time.sleep(FAILOVER_S)
        if risen := [str(each) for each in self.deployment.servers()
                     if each not in self.primaries and each.leads()]:
            self.journal.find("recovery/needless-failover", f"{' '.join(risen)} took over")

    def can_do_without(self, fault: Fault, target: Target, blow: Blow) -> bool:
        """Whether the promises say that the clients of the struck site are served meanwhile."""
        site = self.deployment.site_of(blow.members[0])
        if fault.serves == "reads":
            return True
        if not target.is_survivable or blow.primaries and not self.promise.has_failover:
            return False
        if blow.primaries and fault.name == "cut-from-servers" and \
                self.deployment.plan.has("lag-bound") and not self.deployment.is_cluster:
            return False  # the Sentinels still reach a primary that has lost its replicas
        is_mixed = not all(each.is_banyan for each in site.nodes())
        if blow.primaries and is_mixed and not fault.isolates:
            return False  # other products notice only a server that does not answer them
        for group in site.groups:
            voters = [each for each in group.servers if not each.is_follower]
            left = [each for each in voters if each not in blow.members]
            if not left or self.deployment.is_quorum and 2 * len(left) <= len(voters):
                return False
            if self.deployment.plan.has("lag-bound") and len(left) < 2:
                return False
        # A cluster needs a majority of its primaries. With quorum mode, voters are what counts.
        return not self.deployment.is_cluster or self.deployment.is_quorum or \
            2 * len(blow.primaries) < len(site.groups)

    def outlast(self, fault: Fault, target: Target, blow: Blow) -> None:
        """Waits until those clients are served that need not wait for the end of the fault."""
        struck = {self.deployment.site_of(member) for member in blow.members}
        can_do_without = self.can_do_without(fault, target, blow)

        def is_entitled(client: Client) -> bool:
            home = self.deployment.sites[0]
            if self.deployment.plan.has("home-proxy") and client.site is not home and \
                    not struck.isdisjoint([client.site, home]):
                return False  # the fault may lie between its proxy and the home of its keys
            if client.site not in struck:
                return True
            return can_do_without and {"all": True, "servers": not client.needs_network,
                                       "reads": not client.writes, "nobody": False}[fault.serves]
        limit_s = self.workload.route.patience_s + (
            EARLY_S if fault.is_noticed_early
            else self.deployment.failure_timeout_s + self.promise.served_s)
        try:
            insist(partial(self.workload.require_served, time.monotonic(),
                           list(filter(is_entitled, self.workload.clients))),
                   blow.struck + limit_s - time.monotonic())
        except TooLate as error:
            self.journal.find("recovery/no-failover",
                              f"{limit_s:.0f} s after the fault began, {error}")
