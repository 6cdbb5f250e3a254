"""The operation that tests the verdict of the dashboard against reality.

It makes mistakes in the configuration. If the dashboard then says that a machine or a zone may
fail, the operation kills it, and requires that the clients are served. A single mistake or death
must give a single incident, which names what was broken."""
import itertools
import re
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import partial
from typing import Any

from . import configuration, faults
from .deployment import any_group
from .member import Command, Kind, Member
from .operating import Operator
from .patience import TooLate, insist, require
from .promises import promise_for
from .returns import RETURNS
from .story import Blow

VERDICT_DELAY_S = 15  # the manual promises that the verdict shows a change by then
ZONES = ("a", "b", "c", "d")
Mistake = AbstractContextManager[list[Member]]  # it gives the members that it has broken


@contextmanager
def changed(operator: Operator, members: list[Member], change: Command,
            way_back: Command) -> Iterator[list[Member]]:
    operator.note(f"MISTAKE on {', '.join(map(str, members))}: {' '.join(map(str, change))}")
    for member in members:
        member.call(*change)
    yield members
    for member in members:
        operator.insist(partial(member.call, *way_back))


def some(operator: Operator, members: list[Member]) -> list[Member]:
    return operator.chance.sample(members, operator.chance.randint(1, len(members)))


def on_sentinels(operator: Operator, name: str, wrong: object, right: object) -> Mistake:
    words = ("SENTINEL", "SET", operator.site.groups[0].name, name)
    return changed(operator, some(operator, operator.site.sentinels), (*words, wrong),
                   (*words, right))


def on_servers(operator: Operator, name: str, wrong: object, right: object) -> Mistake:
    servers = some(operator, any_group(operator.site, operator.chance).servers)
    return changed(operator, servers, ("CONFIG", "SET", name, wrong),
                   ("CONFIG", "SET", name, right))


def wrong_login(operator: Operator) -> Mistake:
    return on_sentinels(operator, "auth-pass", "forgotten", operator.deployment.node_password)


def old_password(operator: Operator) -> Mistake:
    return on_servers(operator, "masterauth", "forgotten", operator.deployment.node_password)


def lacking_right(operator: Operator) -> Mistake:
    right = operator.chance.choice(["slaveof", "multi", "exec", "publish", "info", "failover"])
    words = ("ACL", "SETUSER", configuration.NODE_USER)
    return changed(operator, some(operator, operator.site.servers()), (*words, f"-{right}"),
                   (*words, "+@all"))


def lacking_user(operator: Operator) -> Mistake:
    words = ("ACL", "SETUSER", configuration.APPLICATION[0])
    replicas = [each for each in operator.site.servers() if not each.leads()]
    return changed(operator, some(operator, replicas), (*words, "off"), (*words, "on"))


def never_promoted(operator: Operator) -> Mistake:
    if operator.deployment.is_cluster:
        return on_servers(operator, "cluster-replica-no-failover", "yes", "no")
    return on_servers(operator, "replica-priority", 0, 100)


def needing_replicas(operator: Operator) -> Mistake:
    return on_servers(operator, "min-replicas-to-write", operator.chance.randint(1, 2), 0)


def high_quorum(operator: Operator) -> Mistake:
    return on_sentinels(operator, "quorum", 3, 2)


@contextmanager
def firewall(operator: Operator) -> Iterator[list[Member]]:
    """Outside a cluster, two replicas have no link, so nobody could report that it is cut."""
    def is_replica(member: Member) -> bool:
        return member.kind is Kind.server and not member.leads()
    pairs = [pair for pair in itertools.permutations(operator.site.nodes(), 2)
             if operator.deployment.is_cluster or not all(map(is_replica, pair))]
    one, other = operator.chance.choice(pairs)
    operator.note(f"MISTAKE: what {one} sends to {other} is lost")
    with operator.deployment.network.cut([(one.host, other.host)]):
        yield [one, other]


def mistakes_of(operator: Operator) -> list[Callable[[Operator], Mistake]]:
    deployment = operator.deployment
    has_users, has_sentinels = deployment.plan.has("acl-users"), deployment.has_sentinels
    return [never_promoted, needing_replicas, firewall, *[high_quorum] * has_sentinels,
            *[lacking_user, old_password] * has_users,
            *[wrong_login, lacking_right] * (has_users and has_sentinels)]


def place_at_random(operator: Operator) -> dict[Member, str]:
    """Each program has an address of its own, so zones stand for machines that they share."""
    zones = {member: operator.chance.choice(ZONES) for member in operator.site.nodes()}
    operator.note("PLACEMENT: " + ", ".join(f"{each} in {zone}" for each, zone in zones.items()))
    for member, zone in zones.items():
        if member.kind is Kind.server:
            member.call("CONFIG", "SET", "availability-zone", zone)
        else:
            member.kill()
            member.start("--availability-zone", zone)
    operator.wait_whole()
    return zones


def choose_victims(operator: Operator, zones: dict[Member, str]) -> list[Member]:
    """The members of a machine or a zone that may fail, by preference one with a primary."""
    shown = operator.api("deployment")
    operator.note(f"VERDICT {shown['headline']} " +
                  " ".join(each["text"] for each in shown["problems"]))
    if not shown["headline"].startswith("Serving"):
        return []
    machines, critical_zones = (
        {each["subject"] for each in shown["problems"] if each["code"] == code}
        for code in ("critical_machine", "critical_zone"))
    places = [[each] for each in operator.site.nodes() if not any(map(each.is_at, machines))]
    if len(set(zones.values())) > 1:
        places += [[each for each in zones if zones[each] == zone]
                   for zone in sorted(set(zones.values()) - critical_zones)]
    weights = [10 if any(each.kind is Kind.server and each.leads() for each in place) else 1
               for place in places]
    return operator.chance.choices(places, weights)[0] if places else []


def require_service(operator: Operator) -> None:
    deployment, workload = operator.deployment, operator.workload
    insist(partial(workload.require_served, time.monotonic()),
           deployment.failure_timeout_s + promise_for(deployment.plan).served_s +
           workload.route.patience_s)


def findings_in(shown: Any) -> set[tuple[str, str]]:
    return {(each["code"], each["subject"]) for each in shown["problems"]}


def require_one_incident(operator: Operator, before: set[tuple[str, str]], broken: list[Member],
                         may_be_harmless: bool) -> None:
    """`before`: the findings that were there anyway. A failover may also drop writes, and the
    zones are a matter of their own."""
    shown = operator.api("deployment")
    incidents = [[shown["problems"][place] for place in (each["cause"], *each["consequences"])]
                 for each in shown["incidents"]]
    new = [each for each in incidents if any(
        (its["code"], its["subject"]) not in before and
        its["code"] not in ("dropped_writes", "critical_zone") for its in each)]
    said = [" ".join(each[0][part] for part in ("text", "evidence", "remedy")) for each in new]
    require(len(new) == 1 or (may_be_harmless and not new), f"{len(new)} incidents: {said}")
    hosts = set(re.findall(r"[\w.-]*\w", "".join(said)))
    require(not new or any(member.is_at(host) for member in broken for host in hosts),
            f"the incident names none of them: {said}")


def check_incident(operator: Operator, before: set[tuple[str, str]], broken: list[Member],
                   may_be_harmless: bool) -> None:
    try:
        insist(partial(require_one_incident, operator, before, broken, may_be_harmless),
               VERDICT_DELAY_S + operator.deployment.failure_timeout_s)
    except TooLate as error:
        operator.deployment.journal.find(
            "honesty/incident", f"after a single fault of {', '.join(map(str, broken))}, {error}")


def kill_and_require_service(operator: Operator, victims: list[Member],
                             before: set[tuple[str, str]] | None = None) -> None:
    """With `before`, the death is the only fault."""
    blow = Blow("kill", victims, [each for each in victims if each.leads()])
    operator.story.blows.append(blow)
    operator.note(f"KILL {', '.join(map(str, victims))}")
    with faults.kill(faults.Scene(operator.deployment, blow, operator.chance,
                                  RETURNS.rows["as-it-was"])):
        blow.struck = time.monotonic()
        try:
            require_service(operator)
        except TooLate as error:
            operator.deployment.journal.find(
                "honesty/verdict", f"the dashboard said that {', '.join(map(str, victims))} may "
                                   f"fail, but then {error}")
        if before is not None:
            check_incident(operator, before, victims, may_be_harmless=False)


def try_verdict(operator: Operator) -> None:
    nodes, chance = operator.site.nodes(), operator.chance
    # A mistake may cause a failover by itself, with the losses that a fault could cause.
    operator.story.blows.append(Blow("mistakes", nodes, [each for each in nodes if each.leads()]))
    zones = place_at_random(operator) if chance.random() < 0.4 else {}
    before = findings_in(operator.api("deployment"))
    with ExitStack() as mistakes:
        broken = [mistakes.enter_context(mistake(operator))
                  for mistake in chance.sample(mistakes_of(operator), chance.randint(1, 2))]
        time.sleep(VERDICT_DELAY_S)
        if len(broken) == 1:
            check_incident(operator, before, broken[0], may_be_harmless=True)
        if victims := choose_victims(operator, zones):
            kill_and_require_service(operator, victims)
        operator.note("the mistakes are undone")
    if len(broken) > 1:
        operator.wait_whole()
        time.sleep(VERDICT_DELAY_S)
        if victims := choose_victims(operator, {}):
            kill_and_require_service(operator, victims, findings_in(operator.api("deployment")))
