"""Whether a deployment is whole: every node has its role, and knows those of the others."""
import re
from typing import Any

from .deployment import Deployment, Group, Site
from .member import TROUBLE, Member
from .patience import NotYet, require


def fields(flat: list[Any]) -> dict[str, str]:
    words = [word.decode() if isinstance(word, bytes) else str(word) for word in flat]
    return dict(zip(words[::2], words[1::2]))


def replication_of(member: Member) -> dict[str, str]:
    try:
        return member.info("replication")
    except TROUBLE as error:
        raise NotYet(f"{member} does not answer: {error}") from error


def regroup(site: Site, states: dict[Member, dict[str, str]]) -> None:
    """A cluster may move a spare replica to a primary that has none."""
    for member, state in states.items():
        primary = next((each for each in states if each.is_at(state.get("master_host", ""))), None)
        if primary and len(site.group_of(member).servers) > 2 and \
                site.group_of(primary) is not site.group_of(member):
            site.group_of(member).servers.remove(member)
            site.group_of(primary).servers.append(member)


def require_group(group: Group, states: dict[Member, dict[str, str]]) -> Member:
    """Returns its primary."""
    leading = [each for each in group.servers if states[each].get("role") == "master"]
    require(len(leading) == 1, f"{group.name} has {len(leading)} primaries: " + ", ".join(
        f"{each} follows {states[each].get('master_host', 'nobody')}" for each in group.servers))
    primary = leading[0]
    for member in group.servers:
        state = states[member]
        if member is not primary:
            product = "" if member.is_banyan else f" ({member.program.name})"
            require(primary.is_at(state["master_host"]),
                    f"{member}{product} follows {state['master_host']} instead of {primary}")
            require(state["master_link_status"] == "up",
                    f"{member}{product} has no link to its primary {primary}"
                    f"{'' if primary.is_banyan else f' ({primary.program.name})'}")
        require(state.get("quorum_complete", "1") == "1", f"the voter {member} is not complete")
    return primary


def require_sentinel(sentinel: Member, site: Site, group: Group, primary: Member) -> None:
    state = fields(sentinel.call("SENTINEL", "MASTER", group.name))
    require(primary.is_at(state["ip"]), f"{sentinel} names {state['ip']} instead of {primary}")
    require(state["flags"] == "master", f"{sentinel} has the flags {state['flags']} for {primary}")
    for question, members in (("REPLICAS", group.servers), ("SENTINELS", site.sentinels)):
        known = [fields(each) for each in sentinel.call("SENTINEL", question, group.name)]
        working = [each["ip"] for each in known
                   if not re.search("s_down|disconnected", each["flags"])]
        for member in set(members) - {primary, sentinel}:
            require(any(map(member.is_at, working)), f"{sentinel} misses {member}")
    require(sentinel.info("sentinel").get("sentinel_tilt") == "0", f"{sentinel} is in TILT mode")


def require_cluster_node(member: Member, site: Site, primaries: list[Member]) -> None:
    require(b"cluster_state:ok" in member.call("CLUSTER", "INFO"), f"{member} says CLUSTERDOWN")
    lines = [line.split() for line in member.call("CLUSTER", "NODES").decode().splitlines()]
    for other in site.servers():
        if other is not member:
            known = [line for line in lines if line[1].startswith(other.host.address + ":")]
            role = "master" if other in primaries else "slave"
            require([line[2].split(",")[0] for line in known] == [role] and
                    not {"fail", "fail?"} & set(known[0][2].split(",")) and
                    known[0][7] == "connected",
                    f"{member} does not know {other} as a working {role} at {other.host.address}")


def require_site(deployment: Deployment, site: Site) -> None:
    states = {member: replication_of(member) for member in site.servers()}
    if deployment.is_cluster and not deployment.is_quorum:
        regroup(site, states)
    primaries = [require_group(group, states) for group in site.groups]
    for group, primary in zip(site.groups, primaries):
        for sentinel in site.sentinels:
            require_sentinel(sentinel, site, group, primary)
    for member in site.servers() if deployment.is_cluster else []:
        require_cluster_node(member, site, primaries)
    for primary in primaries if len(deployment.sites) > 1 else []:
        state = primary.info("active").get("active_state")
        require(state == "online", f"the site of {primary} is {state}")


def require_whole(deployment: Deployment) -> None:
    for member in deployment.members():
        if member.starts and not member.pid:
            raise NotYet(f"{member} keeps ending: {last_words(member)}")
    for site in deployment.sites:
        require_site(deployment, site)


def last_words(member: Member) -> str:
    return " ".join(member.log.read_text(errors="replace").splitlines()[-1:])[:300]
