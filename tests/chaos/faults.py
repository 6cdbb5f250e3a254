"""The tables of faults, and of the members that they strike."""
import random
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from dataclasses import dataclass
from functools import partial

from . import setups
from .deployment import Deployment, Site, any_group
from .member import TROUBLE, Kind, Member
from .network import CONGESTED_LINK
from .patience import TooLate, insist, require
from .returns import RETURNS, Return
from .rows import Row, Table
from .story import Blow

SHUTDOWN_LIMIT_S = 20  # a primary waits up to ten seconds for its replicas
REJOINED_S = 2
SLOW_LOAD_S = 8


@dataclass
class Scene:
    deployment: Deployment
    blow: Blow
    chance: random.Random
    comeback: Return | None


def keeps_data(scene: Scene, member: Member) -> bool:
    plan, fault = scene.deployment.plan, scene.blow.name
    if scene.comeback and scene.comeback.forgets:
        return False
    if plan.has("aof-always") or fault == "kill" and plan.has("aof-everysec"):
        return True
    return fault == "sigterm" and not plan.has("no-persistence")


@contextmanager
def absent(scene: Scene) -> Iterator[None]:
    """The processes have ended. Afterwards they start again."""
    deployment, members = scene.deployment, scene.blow.members
    scene.blow.forgetful = [each for each in members
                            if each.kind is Kind.server and not keeps_data(scene, each)]
    assert scene.comeback
    scene.blow.is_emptying = scene.comeback.name == "empty" or deployment.plan.has("no-persistence")
    yield
    for member in members:
        scene.comeback.prepare(deployment, member)
        deployment.network.plug(member.host)
    for member in members:
        member.start()
    for member in members:
        scene.comeback.settle(deployment, member)


@contextmanager
def kill(scene: Scene) -> Iterator[None]:
    for member in scene.blow.members:
        member.signal(signal.SIGKILL)
    for member in scene.blow.members:
        member.kill()
    with absent(scene):
        yield


@contextmanager
def lose_power(scene: Scene) -> Iterator[None]:
    """No connection is closed or refused."""
    for member in scene.blow.members:
        member.signal(signal.SIGSTOP)
    for member in scene.blow.members:
        scene.deployment.network.unplug(member.host)
        member.kill()
        member.disk.lose_power()
    with absent(scene):
        yield


@contextmanager
def kill_container(scene: Scene) -> Iterator[None]:
    """The connections are closed, and then the address is gone."""
    for member in scene.blow.members:
        member.kill()
        scene.deployment.network.unplug(member.host)
    with absent(scene):
        yield


@contextmanager
def withdraw_route(scene: Scene) -> Iterator[None]:
    """The power is lost as well. The route is back before the machine."""
    with ExitStack() as outage, ExitStack() as routes:
        for member in scene.blow.members:
            routes.enter_context(scene.deployment.network.without_route(member.host))
        outage.enter_context(lose_power(scene))
        yield


@contextmanager
def lose_power_after_rejoining(scene: Scene) -> Iterator[None]:
    """The replicas of the primary have restarted, and have been in step for a moment."""
    primary, = scene.blow.members
    replicas = [each for each in scene.deployment.site_of(primary).group_of(primary).servers
                if each is not primary]

    def has_rejoined(server: Member) -> bool:  # a failover at the same time may have promoted it
        state = server.info("replication")
        return state["role"] == "master" or state["master_link_status"] == "up"
    for replica in replicas:
        terminate(scene.deployment, [replica])
        replica.start()
        insist(lambda: require(has_rejoined(replica), f"{replica} is not in step"), 30)
    time.sleep(REJOINED_S)
    scene.blow.began = time.monotonic()
    with lose_power(scene):
        yield


@contextmanager
def refuse_connections(scene: Scene) -> Iterator[None]:
    """As when a TCP proxy in front of the primary ends, while clients reach it directly."""
    deployment, (primary,) = scene.deployment, scene.blow.members
    others = [each for each in deployment.site_of(primary).group_of(primary).servers
              if each is not primary]

    def holds_lease(server: Member) -> bool:
        with suppress(*TROUBLE):
            return int(server.info("replication").get("primary_lease_left_ms", 0)) > 0
        return False
    with deployment.network.refusing(primary.host, primary.port):
        with suppress(TooLate):  # the check of the clients reports that
            insist(lambda: require(any(map(holds_lease, others)), "no other primary"), 10, 0.02)
            if holds_lease(primary):
                deployment.journal.find("safety/two-primaries",
                                        f"{primary} and its successor both hold a lease")
        yield


def terminate(deployment: Deployment, members: list[Member]) -> None:
    def require_end(member: Member) -> None:
        if (code := member.collect()) and member.is_banyan and code < 0 and code != -signal.SIGTERM:
            deployment.journal.find("safety/crash", f"{member} crashed at its end (signal {-code})")
        require(not member.pid, f"{member} does not end after SIGTERM")
    for member in members:
        member.signal(signal.SIGTERM)
    for member in members:
        try:
            insist(lambda: require_end(member), SHUTDOWN_LIMIT_S, 0.02)
        except TooLate as error:  # it may refuse to, while it cannot save its data
            deployment.journal.note(str(error))
            member.kill()


@contextmanager
def sigterm(scene: Scene) -> Iterator[None]:
    terminate(scene.deployment, scene.blow.members)
    with absent(scene):
        yield


@contextmanager
def load_slowly(scene: Scene) -> Iterator[None]:
    """The replicas shut down, and the primary is killed. All start together, but the replicas,
    whose files may have more than the primary's, need much longer to load them."""
    primary, = scene.blow.members
    replicas = [each for each in scene.deployment.site_of(primary).group_of(primary).servers
                if each is not primary and each.pid]
    terminate(scene.deployment, replicas)
    with kill(scene):
        yield
        for replica in replicas:
            replica.start("--key-load-delay", str(SLOW_LOAD_S * 1_000_000))
    scene.blow.members = [primary, *replicas]
    time.sleep(SLOW_LOAD_S)
    for replica in replicas:
        insist(partial(replica.call, "CONFIG", "SET", "key-load-delay", 0), 10)
        if b"key-load-delay" in (replica.folder / "server.conf").read_bytes():
            insist(partial(replica.call, "CONFIG", "REWRITE"), 10)


@contextmanager
def freeze(scene: Scene) -> Iterator[None]:
    for member in scene.blow.members:
        member.signal(signal.SIGSTOP)
    yield
    for member in scene.blow.members:
        member.signal(signal.SIGCONT)


def cut(scene: Scene, others: list[Member], outwards: bool = True,
        inwards: bool = True) -> AbstractContextManager[None]:
    pairs = [(member.host, other.host) for member in scene.blow.members
             for other in others if other not in scene.blow.members]
    return scene.deployment.network.cut(pairs * outwards + [pair[::-1] for pair in pairs] * inwards)


def cut_one_way(scene: Scene) -> AbstractContextManager[None]:
    """Towards all others, or only one of them."""
    others = [each for each in scene.deployment.members() if each not in scene.blow.members]
    if scene.chance.random() < 0.5:
        others = [scene.chance.choice(others)]
    outwards = scene.chance.random() < 0.5
    return cut(scene, others, outwards, not outwards)


def cut_everybody_off(scene: Scene) -> AbstractContextManager[None]:
    hosts = [member.host for member in scene.deployment.members()]
    return scene.deployment.network.cut(
        [(one, other) for one in hosts for other in hosts if one is not other])


def on_each(trouble: Callable[[Scene, Member], AbstractContextManager[None]],
            ) -> Callable[[Scene], AbstractContextManager[None]]:
    @contextmanager
    def strike(scene: Scene) -> Iterator[None]:
        with ExitStack() as troubles:
            for member in scene.blow.members:
                troubles.enter_context(trouble(scene, member))
            yield
    return strike


def slow_link(scene: Scene, member: Member) -> AbstractContextManager[None]:
    """In the direction in which the data flow."""
    return scene.deployment.network.slowed(member.host, is_sending=member in scene.blow.primaries)


@contextmanager
def congested_link(scene: Scene, member: Member) -> Iterator[None]:
    """A replica falls behind. If the member is a primary, all its replicas do."""
    deployment = scene.deployment
    replicas = [member]
    if member in scene.blow.primaries:
        replicas = [each for each in deployment.site_of(member).group_of(member).servers
                    if each is not member]
    with ExitStack() as links:
        for replica in replicas:
            links.enter_context(deployment.network.slowed(replica.host, False, CONGESTED_LINK))
        yield


@contextmanager
def wrong_clock(scene: Scene, member: Member) -> Iterator[None]:
    chance = random.Random(scene.blow.began)  # the members of a machine have one clock
    speed, offset_s = chance.uniform(0.8, 1.25), chance.choice([0, -5, 5, -3600, 3000, -86400])
    if scene.deployment.plan.has("linearizable-reads"):  # no key of that workload expires
        offset_s = chance.choice([0, -1, 1]) * chance.randrange(100_000)
    scene.deployment.journal.note(f"the clock of {member} runs at {speed:.2f}, {offset_s:+} s")
    if member.clock:
        member.clock.run_at(speed, offset_s)
    yield
    if member.clock:
        member.clock.set_right()


@contextmanager
def full_memory(scene: Scene, member: Member) -> Iterator[None]:
    def limit(size: int) -> None:
        member.call("CONFIG", "SET", "maxmemory", size)
    insist(lambda: limit(int(member.info("memory")["used_memory"]) // 2), 10)
    yield
    insist(lambda: limit(scene.deployment.maxmemory), 10)
    if b"maxmemory " in (member.folder / "server.conf").read_bytes():
        insist(lambda: member.call("CONFIG", "REWRITE"), 10)


@dataclass(frozen=True)
class Fault(Row):
    strike: Callable[[Scene], AbstractContextManager[None]] = kill
    # Who must be served while it lasts, if the deployment has a failover: "all" clients, those that
    # need no link between "servers", those that only do "reads", or "nobody".
    serves: str = "nobody"
    isolates: bool = False
    is_mild: bool = False  # it loses no data, so it may accompany another fault
    is_noticed_early: bool = False  # the failover does not wait for the failure timeout
    # If it lasts no longer than this, no primary is replaced. It is cut short to stay below that.
    harmless_s: float = 0


TARGETED = "a-primary a-replica a-sentinel a-machine a-site all-nodes the-proxy a-relay " \
    "the-relay-target the-backup the-dashboard"
WITH_DISK = "a-primary a-replica a-sentinel a-machine a-relay the-relay-target the-backup"
ENDS = (TARGETED, RETURNS.names())
# Where a machine that has vanished is noticed by its kernel's silence, and not by a timeout.
WATCHED = ("all-defaults", "banyan-only", "one-site", f"leases quorum {setups.CLUSTERS}")
VANISHES = (*WATCHED, "a-primary", RETURNS.names())

FAULTS = Table("fault", [
    Fault("kill", ENDS, strike=kill, serves="all", isolates=True, weight=3),
    Fault("power-loss", ENDS, strike=lose_power, serves="all", isolates=True, weight=3),
    Fault("sigterm", ENDS, strike=sigterm, serves="all", weight=1.5),
    Fault("slow-load", (*setups.ONE_SITE_OF_OURS, "a-primary", "as-it-was from-old-backup"),
          "no-persistence sharded-without-sentinels", strike=load_slowly),
    Fault("killed-container", VANISHES, strike=kill_container, serves="all", isolates=True,
          is_noticed_early=True),
    Fault("withdrawn-route", VANISHES, strike=withdraw_route, serves="all", isolates=True,
          is_noticed_early=True),
    Fault("power-loss-after-rejoining", VANISHES, strike=lose_power_after_rejoining, serves="all",
          isolates=True, is_noticed_early=True),
    Fault("short-pause", (*WATCHED, "a-primary"), harmless_s=1.35,
          strike=lambda scene: cut(scene, scene.deployment.members())),
    Fault("switch-restart", (*WATCHED, "all-nodes"), strike=cut_everybody_off, harmless_s=10),
    Fault("refused-connections", ("leases", "banyan-only", "one-site", "a-primary"),
          strike=refuse_connections, serves="servers"),
    Fault("freeze", (TARGETED,), strike=freeze, serves="all", isolates=True, weight=1.5),
    Fault("cut", (TARGETED,), "all-nodes", serves="servers", isolates=True, is_mild=True, weight=2,
          strike=lambda scene: cut(scene, scene.deployment.members())),
    Fault("cut-from-servers", ("a-primary a-replica",), serves="servers", is_mild=True,
          strike=lambda scene: cut(scene, scene.deployment.servers())),
    Fault("one-way-cut", (TARGETED,), "all-nodes", strike=cut_one_way, is_mild=True),
    Fault("slow-link", ("a-primary a-replica a-machine a-relay the-relay-target the-backup",),
          strike=on_each(slow_link), is_mild=True, weight=1.5),
    Fault("congested-link", ("a-primary a-replica",), "servers", strike=on_each(congested_link),
          is_mild=True, weight=1.5),
    Fault("slow-disk", (WITH_DISK + " all-nodes",), is_mild=True, weight=0.7,
          strike=on_each(lambda _, member: member.disk.slow())),
    Fault("hung-disk", (WITH_DISK,), serves="all", weight=0.7,
          strike=on_each(lambda _, member: member.disk.hung())),
    # A server that meets a wrong value in its primary's stream ends, and needs its files then.
    Fault("lying-disk", ("data-on-disk", "aof-always", "a-primary a-replica"),
          strike=on_each(lambda _, member: member.disk.lying())),
    Fault("full-disk", (WITH_DISK,), weight=0.7,
          strike=on_each(lambda _, member: member.disk.full())),
    Fault("wrong-clock", ("a-primary a-replica a-sentinel a-machine a-site",),
          strike=on_each(wrong_clock), is_mild=True),
    Fault("full-memory", ("a-primary",), "full-cache", strike=on_each(full_memory), serves="reads",
          weight=0.7),
], least=0)


def a_machine(_: Deployment, site: Site, chance: random.Random) -> list[Member]:
    """One that has a primary."""
    machine = any_group(site, chance).primary().machine
    return [each for each in site.nodes() if each.machine == machine]


def one_of(members: Callable[[Deployment, Site, random.Random], list[Member | None]],
           ) -> Callable[[Deployment, Site, random.Random], list[Member]]:
    return lambda deployment, site, chance: [
        chance.choice(list(filter(None, members(deployment, site, chance))))]


@dataclass(frozen=True)
class Target(Row):
    choose: Callable[[Deployment, Site, random.Random], list[Member]] = a_machine
    is_survivable: bool = True  # the clients of its site can do without it


STRUCK = (FAULTS.names(),)
TARGETS = Table("target", [
    Target("a-primary", STRUCK, weight=4,
           choose=lambda _, site, chance: [any_group(site, chance).primary()]),
    Target("a-replica", STRUCK, "servers", weight=2,
           choose=one_of(lambda _, site, chance: [*any_group(site, chance).replicas()])),
    Target("a-sentinel", (*STRUCK, setups.WITH_SENTINELS),
           choose=one_of(lambda _, site, __: [*site.sentinels])),
    Target("a-machine", STRUCK, "servers sharded-without-sentinels", weight=2),
    Target("a-site", (*STRUCK, setups.SITES), choose=lambda _, site, __: site.members(),
           is_survivable=False, weight=3),
    Target("all-nodes", STRUCK, is_survivable=False,
           choose=lambda deployment, *_: sum(map(Site.nodes, deployment.sites), [])),
    Target("the-proxy", (*STRUCK, setups.PROXIES), is_survivable=False,
           choose=one_of(lambda _, site, __: [site.proxy])),
    Target("a-relay", (*STRUCK, setups.RELAYS), weight=2,
           choose=one_of(lambda deployment, *_: [*deployment.sites[0].relays()])),
    Target("the-relay-target", (*STRUCK, setups.RELAYS_TO_SERVER), weight=2,
           choose=one_of(lambda deployment, *_: [deployment.relay_target])),
    Target("the-backup", (*STRUCK, "backups"), weight=2,
           choose=one_of(lambda deployment, *_: [deployment.sites[0].backup])),
    Target("the-dashboard", (*STRUCK, f"{setups.SHARDED} balanced"),
           choose=one_of(lambda _, site, __: [site.dashboard])),
], least=0)
