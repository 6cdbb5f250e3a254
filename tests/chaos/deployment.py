"""A running deployment: its sites, their groups, and the programs around them."""
import random
from collections import Counter
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from lib.clocks import WrongClock, compile_clock
from lib.tls import Certificates
from lib.webhook import Webhook

from . import configuration, setups
from .disk import Disk, compile_library
from .findings import Journal
from .member import Kind, Login, Member
from .network import DOMAIN, NUMBERS, Network, address_of
from .plan import Plan
from .programs import Programs
from .slots import Slots

SITE_NAMES = ("ams", "fra", "rom")
MACHINES = 3


@dataclass(eq=False)
class Group:
    """A primary and its replicas: a whole site, or one shard of it."""
    name: str
    resident_tag: str | None  # of keys that are always here; a shard that was added has none
    servers: list[Member] = field(default_factory=list)
    relay: Member | None = None

    def primary(self) -> Member:
        """Raises ConnectionError unless exactly one server that answers calls itself so."""
        leading = [each for each in self.servers if each.leads()]
        if len(leading) != 1:
            raise ConnectionError(f"{self.name} has {len(leading)} primaries: "
                                  f"{' '.join(map(str, leading))}")
        return leading[0]

    def replicas(self) -> list[Member]:
        primary = self.primary()
        return [each for each in self.servers if each is not primary]


@dataclass(eq=False)
class Site:
    name: str
    groups: list[Group] = field(default_factory=list)
    sentinels: list[Member] = field(default_factory=list)
    proxy: Member | None = None
    dashboard: Member | None = None
    backup: Member | None = None
    owners: dict[str, Group] = field(default_factory=dict)  # of the tags whose slots have moved

    def servers(self) -> list[Member]:
        return [each for group in self.groups for each in group.servers]

    def nodes(self) -> list[Member]:
        return [*self.servers(), *self.sentinels]

    def relays(self) -> list[Member]:
        return [group.relay for group in self.groups if group.relay]

    def members(self) -> list[Member]:
        return [*self.nodes(), *self.relays(),
                *filter(None, [self.proxy, self.dashboard, self.backup])]

    def group_of(self, member: Member) -> Group:
        return next(group for group in self.groups if member in group.servers)


class Deployment:
    """Creates members; assembly.py starts them and introduces them to each other."""

    def __init__(self, plan: Plan, programs: Programs, journal: Journal, folder: Path,
                 logs: Path) -> None:
        self.plan, self.programs, self.journal = plan, programs, journal
        self.folder, self.logs = folder, logs
        self.layout = setups.LAYOUTS.among(plan.setup)[0]
        self.options = [self.layout, *(row for table in setups.OPTIONS
                                       for row in table.among(plan.setup))]
        self.is_cluster, self.is_sharded, self.is_quorum, self.has_sentinels = (
            plan.has(*names.split()) for names in (setups.CLUSTERS, setups.SHARDED, setups.QUORUMS,
                                                   setups.WITH_SENTINELS))
        self.slots = Slots(1024 if self.is_sharded else 16384, self.layout.groups)
        self.network = Network(folder)
        self.certificates = self.make_certificates() if plan.has("tls") else None
        self.tls = self.certificates.context(None) if self.certificates else None
        self.webhook = Webhook(address_of(1)).start()
        self.node_password = "node-secret"
        self.maxmemory = 0  # it is chosen once the data are there
        faults = {row for events in plan.rounds for event in events for row in event.rows}
        self.clock_library = compile_clock(folder) if "wrong-clock" in faults else None
        self.disk_library = compile_library(folder)
        self.names = Counter[str]()
        self.sites: list[Site] = []
        self.strangers: list[Member] = []
        self.relay_target = self.new_lone_server("target") \
            if plan.has(*setups.RELAYS_TO_SERVER.split()) else None
        self.restore_target = self.new_lone_server("restored") if plan.has("backups") else None
        self.value_reader = self.new_lone_server("reader") \
            if plan.has("journal-in-memory") else None
        for _ in range(setups.SITE_COUNTS.among(plan.setup)[0].count):
            self.new_site()

    def make_certificates(self) -> Certificates:
        certificates = Certificates(self.folder / "tls")
        certificates.make("server", "server", hosts=[
            f"DNS:*.{DOMAIN}", *(f"IP:{address_of(number)}" for number in NUMBERS)])
        return certificates

    @property
    def failure_timeout_s(self) -> float:
        if not self.plan.has("all-defaults"):
            return setups.FAILURE_TIMEOUT_S
        return 15 if self.is_cluster else 30

    @property
    def application_login(self) -> Login:
        return configuration.APPLICATION if self.plan.has("acl-users") else ()

    def host_of(self, member: Member) -> str:
        """How configuration files name it."""
        return member.host.name if self.plan.has("host-names") else member.host.address

    def endpoint(self, member: Member) -> str:
        return f"{self.host_of(member)}:{member.port}"

    def members(self) -> list[Member]:
        return [*(each for site in self.sites for each in site.members()),
                *filter(None, [self.relay_target, self.restore_target, self.value_reader])]

    def servers(self) -> list[Member]:
        return [each for site in self.sites for each in site.servers()]

    def site_of(self, member: Member) -> Site:
        return next((site for site in self.sites if member in site.members()), self.sites[0])

    @property
    def has_relay_per_group(self) -> bool:
        return self.plan.has("relay-per-shard")

    def first_program(self, name: str) -> Path:
        """The program of this name with which a member begins."""
        if self.programs.previous and self.plan.has("from-previous-banyan"):
            return self.programs.previous / name
        return self.programs.own(name)

    def new_member(self, name: str, kind: Kind, program: Path, number: int | None = None) -> Member:
        self.names[name] += 1
        name += str(self.names[name])
        # Nobody empties a relay's file, which gets the whole value of a key at each change.
        disk = Disk(self.folder / name, size_mb=2400 if kind is Kind.relay else 300)
        member = Member(name, kind, program, self.network.add(name, number), disk,
                        self.logs / f"{name}.log")
        if kind in (Kind.server, Kind.sentinel):
            member.tls = self.tls
            member.arguments = ["server.conf", *["--sentinel"] * (kind is Kind.sentinel)]
        if kind in (Kind.server, Kind.proxy) and self.plan.has("acl-users"):
            member.login = ("default", configuration.ADMIN_PASSWORD)
        preloaded = [self.disk_library]
        member.environment["CHAOS_DISK"] = str(member.disk.state_file)
        if self.clock_library and member.is_banyan:  # Redis reads the time in other ways
            (self.folder / f"{name}.clock").mkdir()
            member.clock = WrongClock(self.folder / f"{name}.clock", self.clock_library)
            member.environment |= member.clock.environment
            preloaded.append(self.clock_library)
        member.environment["LD_PRELOAD"] = " ".join(str(each) for each in preloaded)
        return member

    def new_lone_server(self, name: str, number: int | None = None) -> Member:
        member = self.new_member(name, Kind.server, self.programs.own("banyan-server"), number)
        member.configuration = partial(configuration.lone_server, self, member)
        return member

    def new_server(self, site: Site, group: Group, primary: Member | None,
                   program: Path | None = None) -> Member:
        member = self.new_member(f"{site.name}-server", Kind.server,
                                 program or self.first_program("banyan-server"))
        member.machine = (site.groups.index(group) + len(group.servers)) % MACHINES
        member.configuration = partial(configuration.server, self, site, group, member, primary)
        group.servers.append(member)
        return member

    def new_group(self, site: Site, other_program: Path | None = None) -> Group:
        number = len(site.groups)
        self.names[f"{site.name}-group"] += 1
        name = "mymaster" if self.plan.has("same-group-names") else \
            f"{site.name}-group{self.names[f'{site.name}-group']}"
        group = Group(name, self.slots.resident_tag(number) if number < self.slots.shards else None)
        site.groups.append(group)
        # Other products cannot hold a lease, vote or merge, so they only follow such a group.
        only_follows = self.plan.has(*setups.OTHER_PRODUCTS.split()) and \
            (self.is_quorum or self.plan.has("leases", *setups.SITES.split()))
        first = self.new_server(site, group, None)
        for place in range(1, self.layout.servers):
            is_other = place == self.layout.servers - 1 and not only_follows
            self.new_server(site, group, first, other_program if is_other else None)
        if other_program and (only_follows or self.layout.servers == 1):
            self.new_server(site, group, first, other_program).is_follower = True
        if site is self.sites[0] and self.plan.has(*setups.RELAYS.split()) and \
                (group is site.groups[0] or self.has_relay_per_group):
            group.relay = self.new_member("relay", Kind.relay, self.first_program("banyan-relay"))
        return group

    def new_site(self) -> Site:
        site = Site(SITE_NAMES[len(self.sites)])
        self.sites.append(site)
        is_first = len(self.sites) == 1
        peer = setups.MIXTURES.among(self.plan.setup)[0].peer if is_first else ""
        other_program = self.programs.peers[peer] if peer else None
        for number in range(self.layout.groups):
            self.new_group(site, None if number else other_program)
        own = self.first_program("banyan-server")
        if self.plan.has("leases") and peer != "previous":
            other_program = None  # leases need Banyan's Sentinels
        for machine, program in enumerate([own, own, other_program or own] * self.has_sentinels):
            member = self.new_member(f"{site.name}-sentinel", Kind.sentinel, program)
            member.machine = machine
            member.configuration = partial(configuration.sentinel, self, site, member)
            site.sentinels.append(member)
        if self.plan.has(*setups.PROXIES.split()):
            site.proxy = self.new_member(f"{site.name}-proxy", Kind.proxy,
                                         self.first_program("banyan-proxy"))
        if is_first:
            site.dashboard = self.new_member("dashboard", Kind.dashboard,
                                             self.first_program("banyan-dashboard"))
        if is_first and self.plan.has("backups"):
            site.backup = self.new_member("backup", Kind.backup, self.programs.own("banyan-backup"))
        return site


def any_group(site: Site, chance: random.Random) -> Group:
    """One that has keys of the workload for certain; more often the first, which has the most."""
    return chance.choice([site.groups[0], *(group for group in site.groups if group.resident_tag)])
