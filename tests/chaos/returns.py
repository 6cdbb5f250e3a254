"""The table of the ways in which a node returns after its process has ended."""
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from . import setups
from .deployment import Deployment
from .member import Kind, Member
from .patience import insist
from .rows import Row, Table

STOPPING = "kill power-loss sigterm"
WITH_DATA = "a-primary a-replica a-machine the-relay-target"
DATA_FILES = ("dump.rdb", "appendonlydir")
STRANGERS_KEY = "belongs-to-a-stranger"


def backup_of(member: Member) -> Path:
    return member.folder.with_name(member.name + ".backup")


def copy(source: Path, target: Path) -> None:
    if source.is_dir():
        shutil.copytree(source, target)
    elif source.exists():
        shutil.copy(source, target)


def back_up(deployment: Deployment, member: Member) -> None:
    """While nothing is written. Only the first backup of a server is kept."""
    backup = backup_of(member)
    if backup.exists():
        return
    has_log = (member.folder / "appendonlydir").exists()
    if not has_log:
        insist(lambda: member.call("SAVE", timeout_s=10), 10)
    backup.mkdir()
    for name in ("appendonlydir" if has_log else "dump.rdb", "nodes.conf"):
        copy(member.folder / name, backup / name)
    if deployment.plan.has("no-persistence"):
        (member.folder / "dump.rdb").unlink(missing_ok=True)


def drop_backups_of_lost_groups(deployment: Deployment, forgetful: set[Member],
                                is_emptying: bool) -> None:
    """Servers that have all started empty are a new group. With a backup of the old one, a server
    would be a stranger to it, and wait for an operator."""
    for group in [each for site in deployment.sites for each in site.groups]:
        if forgetful.issuperset(group.servers) and \
                (is_emptying or deployment.plan.has("no-persistence")):
            for member in group.servers:
                shutil.rmtree(backup_of(member), ignore_errors=True)


def empty(_: Deployment, member: Member) -> None:
    shutil.rmtree(member.folder / "appendonlydir", ignore_errors=True)
    (member.folder / "dump.rdb").unlink(missing_ok=True)


def restore(deployment: Deployment, member: Member) -> None:
    empty(deployment, member)
    for name in DATA_FILES:
        copy(backup_of(member) / name, member.folder / name)


def reconfigure(_: Deployment, member: Member) -> None:
    """The files that the node itself rewrites are as they were at its first start."""
    member.configure()
    copy(backup_of(member) / "nodes.conf", member.folder / "nodes.conf")


def readdress(deployment: Deployment, member: Member) -> None:
    deployment.network.readdress(member.host)
    deployment.journal.note(f"{member} has the address {member.host.address}")


def give_address_to_stranger(deployment: Deployment, member: Member) -> None:
    """The stranger is the primary of another deployment, with the same passwords and one key."""
    number = member.host.number
    readdress(deployment, member)
    if member.kind is not Kind.server:
        return
    stranger = deployment.new_lone_server("stranger", number)
    # A client that looked the address up a moment ago would write to it, and nothing can help that.
    deployment.network.hide(stranger.host)
    stranger.configure()
    stranger.arguments += ["--cluster-enabled", "yes"] * deployment.is_cluster
    stranger.start()
    if deployment.is_cluster:
        insist(lambda: stranger.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383), 10, 0.02)
    insist(lambda: stranger.call("SET", STRANGERS_KEY, 1), 10, 0.02)
    deployment.strangers.append(stranger)


@dataclass(frozen=True)
class Return(Row):
    prepare: Callable[[Deployment, Member], None] = lambda deployment, member: None
    forgets: bool = False


RETURNS = Table("a node returns", [
    Return("as-it-was", needs=(STOPPING,), weight=2),
    Return("empty", needs=(STOPPING, WITH_DATA), prepare=empty, forgets=True),
    Return("from-old-backup", needs=(STOPPING, WITH_DATA), prepare=restore, forgets=True),
    Return("with-old-configuration", prepare=reconfigure, excludes="sharded-without-sentinels",
           needs=(STOPPING, "a-primary a-replica a-sentinel a-machine")),
    Return("at-new-address", needs=(STOPPING, "host-names"), prepare=readdress),
    Return("stranger-at-old-address", prepare=give_address_to_stranger,
           # Sentinels of an earlier version take every process for a member.
           needs=(STOPPING, "host-names", "a-primary a-replica a-machine",
                  f"banyan-only servers sharded-without-sentinels {setups.CLUSTERS}"),
           excludes=setups.OTHER_PRODUCTS),  # they resolve a name once, and trust the address
], least=0)
