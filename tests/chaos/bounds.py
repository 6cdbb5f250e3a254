"""The check of bounds: memory, descriptors, connections and logs do not grow without a limit, a
limit on memory is not felt below it, and an error that repeats is logged with its cause."""
import os
import time
from dataclasses import dataclass
from pathlib import Path

from .deployment import Deployment
from .member import TROUBLE, Kind, Member
from .setups import HEAVY_KEYS
from .story import Story
from .workload import Workload

MORE_MEMORY_MB = 250  # than at the start; the data are at most 30 MB
MORE_DESCRIPTORS = 100
# For each second of a round. A client of the workload connects up to 20 times a second.
MOST_CONNECTIONS, MOST_LOG_LINES = 300, 100
MOST_FULL_SYNCS = 12  # of one server in a round
LEAST_CACHE = 0.7     # of the keys that it has when a round begins


@dataclass
class Counts:
    starts: int
    log_lines: int
    connections: int = 0
    full_syncs: int = 0


def resident_mb(member: Member) -> float:
    pages = int(Path(f"/proc/{member.pid}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGESIZE") / 1e6


def descriptors(member: Member) -> int:
    return len(os.listdir(f"/proc/{member.pid}/fd"))


def counts_of(member: Member) -> Counts:
    counts = Counts(member.starts, member.log.read_bytes().count(b"\n"))
    try:
        if member.kind in (Kind.server, Kind.sentinel):
            state = member.info("stats")
            counts.connections = int(state.get("total_connections_received", 0))
            counts.full_syncs = int(state.get("sync_full", 0))
    except TROUBLE:
        counts.starts = -1  # so that its counts are compared with no others
    return counts


class Bounds:
    def __init__(self, deployment: Deployment, workload: Workload) -> None:
        self.deployment, self.workload, self.journal = deployment, workload, deployment.journal
        self.usual: dict[Member, tuple[float, int]] = {}
        self.before: dict[Member, Counts] = {}
        self.cached: list[int] = []  # the keys of the first primary, at each look of a round
        self.with_disk_errors: set[Member] = set()

    def own_members(self) -> list[Member]:
        return [each for each in self.deployment.members() if each.is_banyan and each.pid]

    def begin_round(self) -> None:
        self.before = {member: counts_of(member) for member in self.own_members()}
        self.cached = []

    def look(self, story: Story) -> None:
        for member in self.own_members():
            try:
                memory, files = resident_mb(member), descriptors(member)
                usual = self.usual.setdefault(member, (memory, files))
                if memory > usual[0] + MORE_MEMORY_MB:
                    self.journal.find("bounds/memory", f"{member} takes {memory:.0f} MB; it began "
                                                       f"with {usual[0]:.0f} MB")
                if files > usual[1] + MORE_DESCRIPTORS:
                    self.journal.find("bounds/descriptors", f"{member} has {files} descriptors; it "
                                                            f"began with {usual[1]}")
                if member.kind is Kind.server and member.is_up:
                    self.look_inside(member, story)
            except TROUBLE:
                pass  # it has ended meanwhile

    def look_inside(self, member: Member, story: Story) -> None:
        if not self.deployment.plan.has("no-memory-limit") and \
                "memory_full_holders" in (memory := member.info("memory")):
            self.journal.note(f"{member} has reached its {memory['memory_full_limit']}: "
                              f"{memory['memory_full_holders']}")
        if story.has("full-disk") and \
                member.info("persistence").get("aof_last_write_status") == "err":
            self.with_disk_errors.add(member)
        if self.deployment.plan.has("full-cache") and member not in story.forgetful() and \
                member in self.deployment.sites[0].groups[0].servers and member.leads() and \
                member.info("persistence").get("loading") == "0" and not self.is_joining(member):
            self.cached.append(member.call("DBSIZE"))

    def is_joining(self, member: Member) -> bool:
        """A new node of a cluster is an empty primary without slots until it gets its role."""
        return self.deployment.is_cluster and not any(
            b"myself" in line and len(line.split()) > 8
            for line in member.call("CLUSTER", "NODES").splitlines())

    def check_rates(self, story: Story) -> None:
        seconds = time.monotonic() - story.began
        if not all(member.is_banyan for blow in story.blows for member in blow.members):
            return  # a Redis with a full disk asks for one snapshot after the other
        for member in self.own_members():
            before, now = self.before.get(member), counts_of(member)
            if not before:
                continue
            if (lines := now.log_lines - before.log_lines) > MOST_LOG_LINES * seconds:
                self.journal.find("bounds/log", f"{member} logged {lines} lines in {seconds:.0f} s")
            if now.starts != before.starts or now.starts < 0:
                continue
            if (count := now.connections - before.connections) > MOST_CONNECTIONS * seconds:
                self.journal.find("bounds/retries", f"{member} got {count} connections in "
                                                    f"{seconds:.0f} s")
            if (count := now.full_syncs - before.full_syncs) > MOST_FULL_SYNCS:
                self.journal.find("bounds/retries", f"{member} was asked for {count} full "
                                                    f"synchronisations in {seconds:.0f} s")

    def check_memory_limit(self, story: Story) -> None:
        deployment = self.deployment
        # A slot that moves brings its keys, and a merge of sites needs room, as the manual says.
        if not deployment.maxmemory or story.has("full-memory") or \
                deployment.plan.has(*HEAVY_KEYS.split()) and len(deployment.sites[0].groups) > 1:
            return
        has_merged = len(deployment.sites) > 1 and bool(story.blows or story.operations)
        refused = [text for _, _, text in self.workload.errors if "OOM" in text]
        has_synced = any(counts_of(member).full_syncs not in (0, before.full_syncs)
                         for member, before in self.before.items() if member.pid)
        when = f"in a round with{'' if has_synced else 'out'} a full synchronisation"
        if refused and not has_merged:
            self.journal.find("bounds/refused-below-limit", f"{len(refused)} writes got OOM "
                              f"although the data stayed below maxmemory, {when}")
        may_be_empty = self.workload.has_lost_stock or story.has("wrong-clock") or \
            any(story.forgetful().intersection(blow.primaries) for blow in story.blows)
        if self.cached and min(self.cached) < LEAST_CACHE * self.cached[0] and not may_be_empty:
            self.journal.find("bounds/cache-emptied", f"a full cache of {self.cached[0]} keys "
                                                      f"shrank to {min(self.cached)}, {when}")

    def end_round(self, story: Story) -> None:
        self.check_rates(story)
        self.check_memory_limit(story)
        for member in self.with_disk_errors:
            if "space" not in member.log.read_text(errors="replace"):
                self.journal.find("bounds/silent-error", f"{member} could not write its "
                                  "append-only file, and its log does not say why")
