"""The check of honesty: /health, `banyan doctor` and the dashboard agree with what a client meets.

A probe asks each server of the first site what a client would ask. A report counts as wrong only if
it contradicts the probes before and after it, several times in a row."""
import os
import re
import subprocess
import time
from collections import Counter

from lib.resp import ReplyError

from . import web
from .alerts import Alerts
from .configuration import ADMIN_PASSWORD
from .deployment import Deployment, Group
from .member import TROUBLE, Member
from .patience import NotYet, require
from .workload import Workload

SERVES, SILENT, EMPTY = "serves", "does not answer writes", "answers reads without having the data"
# The errors for which the manual says that /health answers 503.
UNHEALTHY = ("LOADING", "MASTERDOWN", "CLUSTERDOWN", "NOREPLICAS", "MISCONF", "IOERR")
OUTAGE = re.compile(
    r"\[(writes_refused|reads_refused|no_primary|slots_unowned|replica_stale)]|No answer")
LOOKS = 3  # in a row
DASHBOARD_DELAY_S = 3  # beyond the failure timeout
PROXY_DELAY_S = 10  # until the dashboard misses a proxy


def has_unfinished_copy(member: Member, replication: dict[str, str]) -> bool:
    """A full synchronisation is due or under way, or this process's last one was interrupted."""
    if replication.get("master_link_status") == "up":
        return False
    if "own disk" in replication.get("replica_failed_write", ""):
        return True
    log = member.log.read_bytes()
    # Redis writes the second phrase.
    begun = max(map(log.rfind, (b"begins a full synchronisation", b"Full resync from")))
    return replication.get("master_sync_in_progress") == "1" or begun > \
        max(map(log.rfind, (b"Finished with success", b"Successful partial", b"is starting")))


def mirrors_emptied_primary(group: Group, replication: dict[str, str]) -> bool:
    """A replica in sync has all that its group has. The check of safety judges the loss."""
    return replication.get("master_link_status") == "up" and any(
        each.is_up and each.leads() and not each.call("EXISTS", f"fixed:{{{group.resident_tag}}}")
        for each in group.servers)


def probe(member: Member, group: Group, has_stock: bool) -> tuple[bool, str] | None:
    """Whether it leads, and SERVES or what it does instead. None: the probe says nothing."""
    try:
        replication = member.info("replication")
    except TROUBLE:
        return None
    leads = replication.get("role") == "master"
    try:
        if leads:
            member.call("SET", f"probe:{{{group.resident_tag}}}", 1, timeout_s=1.5)
            if member.disk.spoils_reads():  # a write alone would not need a value from it
                member.call("GET", f"fixed:{{{group.resident_tag}}}", timeout_s=1.5)
            return True, SERVES
        _, value, keys = member.pipeline(
            [("READONLY",), ("GET", f"fixed:{{{group.resident_tag}}}"), ("DBSIZE",)])
        if isinstance(value, ReplyError):
            raise value
        # Where the fixed key may be lost, its absence says nothing. A replica without any key that
        # has had nothing of its primary's stream, and is not linked, lacks the data nevertheless.
        is_new = keys == 0 and replication.get("slave_repl_offset") == "0" and \
            replication.get("master_link_status") == "down"
        if not value and (has_stock or is_new) and not mirrors_emptied_primary(group, replication):
            return False, EMPTY
        # Once a full copy has begun, the manual calls it ready only if it has been in step with
        # this primary before, which the probe cannot tell.
        return None if has_unfinished_copy(member, replication) else (False, SERVES)
    except ReplyError as error:
        word = str(error).split()[0]
        return (leads, f"answers {word}") if word in (*UNHEALTHY, "OOM") else None
    except TimeoutError:
        return (True, SILENT) if leads else None
    except OSError:
        return None


class Honesty:
    def __init__(self, deployment: Deployment, workload: Workload) -> None:
        self.deployment, self.workload, self.journal = deployment, workload, deployment.journal
        self.site = deployment.sites[0]
        self.usual_advice: set[str] = set()  # what the doctor says of this machine on any day
        self.streaks = Counter[tuple[Member, str]]()
        self.unserved_since: dict[Group, float] = {}
        self.proxy_seen = time.monotonic()
        self.alerts = self.site.dashboard and \
            Alerts(deployment.webhook, self.site.dashboard, self.journal)

    def advice(self, member: Member) -> set[str]:
        """The doctor's sentences, without their numbers. It cannot ask servers that use TLS by
        their address."""
        if member.tls:
            return set()
        login = {"REDISCLI_AUTH": ADMIN_PASSWORD} if member.login else {}
        said = subprocess.run([self.deployment.programs.own("banyan"), "doctor",
                               f"{member.host.address}:{member.port}"], env=os.environ | login,
                              capture_output=True, text=True, timeout=60).stdout
        return {re.sub(r"\d+", "N", line.strip()) for line in said.splitlines()
                if re.match(r"  \S|No answer", line)}

    def learn_usual_advice(self) -> None:
        for member in self.site.groups[0].servers[:2]:
            self.usual_advice |= {line for line in self.advice(member) if not OUTAGE.search(line)}

    def is_repeated(self, member: Member, what: str, holds: bool) -> bool:
        """True once, when something has held for LOOKS looks in a row."""
        self.streaks[member, what] = self.streaks[member, what] + 1 if holds else 0
        return self.streaks[member, what] == LOOKS

    def look_at(self, member: Member, group: Group) -> bool:
        """Returns whether it takes writes, or might."""
        has_stock = not self.workload.has_lost_stock and \
            not self.deployment.plan.has("no-persistence")
        before = probe(member, group, has_stock)
        try:
            status = web.health(member)[0] if member.is_banyan else 0
        except OSError:
            status = 0
        is_steady = before is not None and (before[1] == SERVES and status == 200 or
                                            before == probe(member, group, has_stock))
        leads, state = before or (False, "")
        role = "primary" if leads else "replica"
        # The other sites follow one primary. The second one must fail, because its writes are lost.
        is_second = leads and status == 503 and len(self.deployment.sites) > 1 and \
            any(each.is_up and each.leads() for each in group.servers if each is not member)
        if self.is_repeated(member, "health", is_steady and state != "answers OOM" and
                            not is_second and status == (503 if state == SERVES else 200)):
            self.journal.find("honesty/health", f"/health of the {role} {member} answers {status} "
                                                f"while it {state}")
        if self.is_repeated(member, "doctor", is_steady and leads and state.startswith("answers")) \
                and not member.tls and self.advice(member) <= self.usual_advice and \
                before == probe(member, group, has_stock):
            self.journal.find("honesty/doctor", f"banyan doctor reports nothing unusual while the "
                                                f"primary {member} {state}")
        return before is None or (leads and (state == SERVES or not is_steady))

    def headline(self) -> str:
        assert self.site.dashboard
        return web.api(self.site.dashboard, "deployment")["headline"]

    def look_at_alerts_and_proxy(self) -> None:
        dashboard, proxy, began = self.site.dashboard, self.site.proxy, time.monotonic()
        if not self.alerts or not dashboard:
            return
        try:
            shown = web.api(dashboard, "deployment") if dashboard.is_up else {}
        except (NotYet, OSError):
            shown = {}
        self.alerts.look(shown.get("level"))
        if not proxy or proxy.is_up or not shown:
            self.proxy_seen = time.monotonic()
        elif began > self.proxy_seen + PROXY_DELAY_S and shown["headline"].startswith("Serving"):
            self.journal.find("honesty/dashboard", f"the headline is \"{shown['headline']}\" "
                                                   "although the only proxy does not run")

    def look(self) -> None:
        self.look_at_alerts_and_proxy()
        for group in [each for each in self.site.groups if each.resident_tag]:
            began = time.monotonic()
            if any([self.look_at(each, group) for each in list(group.servers) if each.is_up]):
                self.unserved_since.pop(group, None)
                continue
            unserved_s = began - self.unserved_since.setdefault(group, time.monotonic())
            dashboard = self.site.dashboard
            if not dashboard or not dashboard.is_up or \
                    unserved_s < self.deployment.failure_timeout_s + DASHBOARD_DELAY_S:
                continue
            try:
                headline = self.headline()
            except (NotYet, OSError):
                continue
            states = [each for member in group.servers if member.is_up
                      if (each := probe(member, group, False)) and each[0]]
            if headline.startswith("Serving") and (True, SERVES) not in states:
                why = f"its primary {states[0][1]}" if states else "it has no primary"
                self.journal.find("honesty/dashboard", f"the headline is \"{headline}\" although "
                                  f"{group.name} has taken no write for {unserved_s:.0f} s: {why}")

    def require_content(self) -> None:
        """Once the deployment is whole, nobody reports an outage."""
        self.streaks.clear()
        self.unserved_since.clear()
        self.proxy_seen = time.monotonic()
        if self.alerts:
            self.alerts.look(None)
        if self.site.dashboard:
            headline = self.headline()
            require(headline.startswith("Serving"), f"the dashboard's headline is \"{headline}\"")
        for member in self.site.servers():
            if member.is_banyan and "metrics-port" in (member.folder / "server.conf").read_text():
                status, text = web.health(member)
                require(status == 200, f"/health of {member} answers {status}: {text.strip()}")
        alarms = list(filter(OUTAGE.search, self.advice(self.site.groups[0].primary())))
        require(not alarms, f"banyan doctor says: {' '.join(alarms)}")
