"""The configuration files and command lines that an operator would write for a deployment."""
from __future__ import annotations

from typing import TYPE_CHECKING

from . import setups
from .member import METRICS_PORT, Member

if TYPE_CHECKING:
    from .deployment import Deployment, Group, Site

ADMIN_PASSWORD = "admin-secret"  # of the user `default`
APPLICATION = ("app", "app-secret")
NODE_USER = "node"  # replicas, Sentinels and sites log in with it; its password may change
HOMED_PREFIX = "homed-keys"
# The rows of data whose keys have a home among active sites. Sites cannot merge the last four.
HOMED = (HOMED_PREFIX, "time-series", "compactions", "arrays", "t-digests")
BACKUPS = "backups"  # the destination, on the disk of the backup program
MAX_LAG_MS = 1000
PROXY_TIMEOUT_MS = 2000


def listening(deployment: Deployment, member: Member) -> list[str]:
    lines = ["protected-mode no", f"dir {member.folder}"]
    if not deployment.certificates:
        return [*lines, f"port {member.port}"]
    files = deployment.certificates.settings()
    return [*lines, "port 0", f"tls-port {member.port}", "tls-replication yes", "tls-cluster yes",
            "tls-auth-clients no",
            *(f"{name.replace('_', '-')} {path}" for name, path in files.items())]


def users(deployment: Deployment) -> list[str]:
    if not deployment.plan.has("acl-users"):
        return []
    return [f"user default on >{ADMIN_PASSWORD} ~* &* +@all",
            f"user {APPLICATION[0]} on >{APPLICATION[1]} ~* &* +@all -@admin +role",
            f"user {NODE_USER} on >{deployment.node_password} ~* &* +@all",
            f"masteruser {NODE_USER}", f"masterauth {deployment.node_password}"]


def lone_server(deployment: Deployment, member: Member) -> list[str]:
    """A server that is no part of a site, such as the target of a relay."""
    return [*listening(deployment, member), *users(deployment), "appendonly yes"]


def voters(deployment: Deployment, group: Group) -> str:
    return " ".join(deployment.endpoint(each) for each in group.servers if not each.is_follower)


def peers(deployment: Deployment, site: Site) -> str:
    return " ".join(f"{other.name} {deployment.host_of(each)} {each.port}"
                    for other in deployment.sites if other is not site
                    for each in other.servers() if not each.is_follower)


def own_lines(deployment: Deployment, site: Site, group: Group, member: Member) -> list[str]:
    """The settings that only Banyan has."""
    plan = deployment.plan
    lines = [f"metrics-port {METRICS_PORT}"]
    lines += [line for option in deployment.options for line in option.own_lines]
    if deployment.is_quorum:
        lines += ["repl-ack-mode quorum", f"repl-voters {voters(deployment, group)}"]
    if plan.has("linearizable-reads"):
        lines.append("linearizable-reads yes")
    if plan.has("replica-reads"):
        lines.append(f"replica-max-lag {MAX_LAG_MS}")
    if len(deployment.sites) > 1:
        lines += [f"active-site {site.name}", f"active-peer {peers(deployment, site)}"]
    lines += [f"active-home {name}:* {deployment.sites[0].name}" for name in HOMED
              if plan.has(name) and len(deployment.sites) > 1]
    return lines


def server(deployment: Deployment, site: Site, group: Group, member: Member,
           primary: Member | None) -> list[str]:
    plan = deployment.plan
    lines = [*listening(deployment, member), *users(deployment)]
    lines += [line for option in deployment.options for line in option.lines]
    if member.is_banyan:
        lines += own_lines(deployment, site, group, member)
    elif plan.has("replica-reads"):
        lines.append("repl-ping-replica-period 1")  # replica-max-lag has no other sign of life
    if deployment.maxmemory:
        lines.append(f"maxmemory {deployment.maxmemory}")
    if member.is_follower:
        lines += ["replica-priority 0", "cluster-replica-no-failover yes"]
    if plan.has("host-names"):
        lines.append(f"replica-announce-ip {member.host.name}")
    if not deployment.is_cluster:
        if primary:
            lines.append(f"replicaof {deployment.host_of(primary)} {primary.port}")
        return lines
    lines.append("cluster-enabled yes")
    if not plan.has("all-defaults"):
        lines.append(f"cluster-node-timeout {setups.FAILURE_TIMEOUT_S * 1000}")
    if plan.has("host-names"):
        lines += [f"cluster-announce-hostname {member.host.name}",
                  "cluster-preferred-endpoint-type hostname"]
    return lines


def watch_settings(deployment: Deployment) -> dict[str, object]:
    """What Sentinels are told about each group."""
    settings: dict[str, object] = {}
    if not deployment.plan.has("all-defaults"):
        settings |= {"down-after-milliseconds": setups.FAILURE_TIMEOUT_S * 1000,
                     "failover-timeout": 4000}
    if deployment.plan.has("acl-users"):
        settings |= {"auth-user": NODE_USER, "auth-pass": deployment.node_password}
    return settings


def sentinel(deployment: Deployment, site: Site, member: Member) -> list[str]:
    lines = listening(deployment, member)
    if deployment.plan.has("host-names"):
        lines += ["sentinel resolve-hostnames yes", "sentinel announce-hostnames yes",
                  f"sentinel announce-ip {member.host.name}"]
    for group in site.groups:
        first = group.servers[0]
        lines.append(f"sentinel monitor {group.name} {deployment.host_of(first)} {first.port} 2")
        lines += [f"sentinel {name} {group.name} {value}"
                  for name, value in watch_settings(deployment).items()]
    return lines


def url(deployment: Deployment, members: list[Member], kind: str = "", path: str = "") -> str:
    scheme = ("rediss" if deployment.certificates else "redis") + kind
    login = f"default:{ADMIN_PASSWORD}@" if deployment.plan.has("acl-users") else ""
    return f"{scheme}://{login}{','.join(map(deployment.endpoint, members))}{path}"


def group_url(deployment: Deployment, site: Site, group: Group) -> str:
    if site.sentinels:
        return url(deployment, site.sentinels, "+sentinel", f"/{group.name}")
    return url(deployment, group.servers[:1])


def site_url(deployment: Deployment, site: Site) -> str:
    if deployment.is_cluster:
        return url(deployment, site.servers(), "+cluster")
    if not site.sentinels and deployment.plan.has("proxy-with-replica-reads"):
        return url(deployment, site.groups[0].servers)
    return group_url(deployment, site, site.groups[0])


def tls_options(deployment: Deployment) -> list[str]:
    files = deployment.certificates.settings() if deployment.certificates else {}
    return [word for name, path in files.items() for word in ("--" + name.replace("_", "-"), path)]


def proxy(deployment: Deployment, site: Site, member: Member) -> list[str]:
    words = ["--listen", f"0.0.0.0:{member.port}", site_url(deployment, site)]
    if deployment.is_sharded:
        words += ["--slots", str(deployment.slots.count)]
    if deployment.plan.has("proxy-with-replica-reads"):
        words += ["--reads", "prefer-replica", "--read-own-writes"]
    if deployment.plan.has("pinned-proxy"):
        words += ["--pin", deployment.slots.moving_tags()[0]]
    if deployment.plan.has("jobs-on-several-shards"):
        words += ["--non-atomic"]
    if deployment.plan.has("repeating-proxy"):
        words += ["--repeat-writes", "--max-memory", "64mb"]
    if deployment.plan.has("home-proxy") and site is not (home := deployment.sites[0]):
        words += ["--site", home.name, site_url(deployment, home)]
    return [*words, "--timeout", str(PROXY_TIMEOUT_MS), *tls_options(deployment)]


def dashboard(deployment: Deployment, site: Site, member: Member) -> list[str]:
    password_file = member.folder / "password"
    password_file.touch(0o600)
    password_file.write_text(ADMIN_PASSWORD + "\n")
    words = ["--listen", f"0.0.0.0:{member.port}", "--password-file", str(password_file),
             *tls_options(deployment)]
    words += ["--alert-webhook", deployment.webhook.url]
    if site.proxy:
        words += ["--proxies", f"{site.proxy.host.name}:{site.proxy.port}"]
    if deployment.plan.has("balanced"):
        words += ["--balance", "load", "--balance-after", "4s", "--balance-busy", "35"]
    if not deployment.is_sharded:
        return [*words, site_url(deployment, site)]
    return [*words, "--slots", str(deployment.slots.count),
            *(group_url(deployment, site, group) for group in site.groups)]


def backup(deployment: Deployment, site: Site) -> list[str]:
    return ["run", site_url(deployment, site), "--to", BACKUPS, *tls_options(deployment),
            "--schedule", "* * * * *", "--keep", "30s"]


def relay(deployment: Deployment, site: Site, group: Group) -> list[str]:
    words = [group_url(deployment, site, group), *tls_options(deployment)]
    if deployment.is_cluster and not deployment.has_relay_per_group:
        words[0] = site_url(deployment, site)
    elif deployment.is_cluster:
        words[0] = url(deployment, group.servers)
    elif deployment.is_sharded and not deployment.has_relay_per_group:
        words = [site_url(deployment, site), *words[1:], "--slots", str(deployment.slots.count)]
    if deployment.relay_target:
        flush = [] if deployment.plan.has("relay-onto-old-keys") else ["--flush"]
        return [words[0], url(deployment, [deployment.relay_target]), *words[1:],
                "--name", group.name, *flush]
    return [words[0], "changes.json", *words[1:], "--values"]
