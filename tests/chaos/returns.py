"""The table of the ways in which a node returns after its process has ended."""
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from . import setups
from .deployment import Deployment
from .member import Kind, Member
from .patience import insist, require
from .rows import Row, Table

STOPPING = "kill power-loss sigterm killed-container withdrawn-route power-loss-after-rejoining " \
    "slow-load"
WITH_DATA = "a-primary a-replica a-machine the-relay-target"
DATA_FILES = ("dump.rdb", "appendonlydir")
WITHOUT_HISTORY = "without-history"  # marks a backup of the append-only files of another product
STRANGERS_KEY = "belongs-to-a-stranger"


def backup_of(member: Member) -> Path:
    return member.folder.with_name(member.name + ".backup")


def copy(source: Path, target: Path) -> None:
    if source.is_dir():
        shutil.copytree(source, target)
    elif source.exists():
        shutil.copy(source, target)


def copy_between_rewrites(member: Member, target: Path) -> None:
    def rewrites() -> str:
        facts = member.info("persistence")
        require(facts["aof_rewrite_in_progress"] == "0", f"{member} rewrites its files")
        return facts["aof_rewrites"]
    shutil.rmtree(target, ignore_errors=True)
    before = rewrites()
    copy(member.folder / "appendonlydir", target)
    require(rewrites() == before, f"{member} has rewritten its files")


def back_up(deployment: Deployment, member: Member) -> None:
    """While nothing is written. Only the first backup of a server is kept."""
    backup = backup_of(member)
    if backup.exists():
        return
    has_log = (member.folder / "appendonlydir").exists()
    if not has_log:
        insist(lambda: member.call("SAVE", timeout_s=10), 10)
    backup.mkdir()
    if has_log:
        insist(lambda: copy_between_rewrites(member, backup / "appendonlydir"), 30)
    else:
        copy(member.folder / "dump.rdb", backup / "dump.rdb")
    copy(member.folder / "nodes.conf", backup / "nodes.conf")
    if has_log and not member.is_banyan:
        (backup / WITHOUT_HISTORY).touch()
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


def introduce(deployment: Deployment, member: Member) -> None:
    """A primary whose files name no history is a stranger to the Sentinels. They leave it alone
    until an operator tells it whom to follow (docs/internals/protocols/sentinel-members.md)."""
    def follow() -> None:
        if member.info("replication")["role"] != "master":
            return
        others = [each for each in deployment.site_of(member).group_of(member).servers
                  if each is not member and each.leads()]
        require(len(others) == 1, f"no primary has taken the place of {member}")
        member.call("REPLICAOF", deployment.host_of(others[0]), others[0].port)
    if deployment.has_sentinels and member.is_banyan and \
            (backup_of(member) / WITHOUT_HISTORY).exists():
        insist(follow, deployment.failure_timeout_s + 40)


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
    settle: Callable[[Deployment, Member], None] = lambda deployment, member: None  # once it runs
    forgets: bool = False


RETURNS = Table("a node returns", [
    Return("as-it-was", needs=(STOPPING,), weight=2),
    Return("empty", needs=(STOPPING, WITH_DATA), prepare=empty, forgets=True),
    Return("from-old-backup", needs=(STOPPING, WITH_DATA), prepare=restore, settle=introduce,
           forgets=True),
    Return("with-old-configuration", prepare=reconfigure, excludes="sharded-without-sentinels",
           needs=(STOPPING, "a-primary a-replica a-sentinel a-machine")),
    Return("at-new-address", needs=(STOPPING, "host-names"), prepare=readdress),
    Return("stranger-at-old-address", prepare=give_address_to_stranger,
           needs=(STOPPING, "host-names", "a-primary a-replica a-machine"),
           excludes=setups.OTHER_PRODUCTS),  # they resolve a name once, and trust the address
], least=0)
