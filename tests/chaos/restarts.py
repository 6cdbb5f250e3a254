"""Operations after which servers start from their files."""
import re
import signal
import time
from contextlib import ExitStack
from functools import partial

from . import copies, shards
from .deployment import any_group
from .faults import Scene, lose_power, terminate
from .member import Member, raise_errors
from .operating import Operator
from .patience import require
from .returns import RETURNS
from .story import Blow


def wait_served(operator: Operator) -> None:
    operator.wait_whole()
    operator.insist(partial(operator.workload.require_served, time.monotonic()))


def flush_and_refill(primary: Member) -> None:
    """The keys and indexes are the same afterwards, so the ledger stays valid."""
    keys = [(key, max(primary.call("PEXPIRETIME", key), 0), primary.call("DUMP", key))
            for key in primary.call("KEYS", "*")]
    refill = [("RESTORE", key, expiry, value, "ABSTTL") for key, expiry, value in keys if value]
    indexes = ("FT._MERGE", primary.call("FT._CATALOG"))
    raise_errors(primary.pipeline([("FLUSHALL",), indexes, *refill], timeout_s=10))


def restart_twice_after_flush(operator: Operator) -> None:
    """With save points, FLUSHALL saves a snapshot, so each start has two files to choose from. The
    kills are not recorded as faults, because they excuse no loss."""
    servers = operator.site.servers()
    operator.set_on(servers, "save", "3600 1")
    operator.workload.pause()
    for group in operator.site.groups:
        flush_and_refill(operator.insist(group.primary))
    operator.insist(partial(copies.require_equal_copies, operator.deployment))
    operator.workload.is_running.set()
    for _ in range(2):
        wait_served(operator)
        operator.note("all servers are killed and started")
        for member in servers:
            member.signal(signal.SIGSTOP)
        for member in servers:
            member.kill()
        for member in servers:
            member.start()
    operator.wait_whole()
    operator.set_on(servers, "save", "")


def require_no_moved_keys(operator: Operator, primary: Member) -> None:
    slots = map(operator.deployment.slots.of, operator.workload.tags)
    has_keys = any(primary.call("CLUSTER", "COUNTKEYSINSLOT", slot) for slot in slots
                   if not shards.owns(primary, slot))
    has_keys |= bool(re.search(rb"cluster_hidden_keys:[1-9]", primary.call("CLUSTER", "INFO")))
    require(not has_keys and not list(primary.folder.glob("moved-keys-*")),
            f"{primary} keeps a copy of keys that have moved")


def lose_power_after_slot_move(operator: Operator) -> None:
    """The power fails once the new owner has the only copy. Before that, the keys may end up in a
    file of dropped writes, which the ledger does not read."""
    primaries = [operator.insist(group.primary) for group in operator.site.groups]
    shards.move_slots(operator, by_keys=operator.chance.random() < 0.3)
    for primary in primaries:
        operator.insist(partial(require_no_moved_keys, operator, primary))
    blow = Blow("power-loss", operator.site.nodes(), primaries, isolates=True)
    operator.story.blows.append(blow)
    operator.note("all nodes lose power")
    with lose_power(Scene(operator.deployment, blow, operator.chance, RETURNS.rows["as-it-was"])):
        blow.struck = time.monotonic()


def fail_over_after_slot_move(operator: Operator) -> None:
    """The target's replicas are behind slow links, and one of them must take over at once."""
    deployment, tag = operator.deployment, shards.movable_tag(operator)
    group = operator.chance.choice([each for each in operator.site.groups
                                    if each is not shards.owner(operator, tag)])
    primary = operator.insist(group.primary)
    replicas = [each for each in group.servers if each is not primary]
    operator.story.blows.append(Blow("slow-link", replicas, []))
    with ExitStack() as links:
        for replica in replicas:
            links.enter_context(deployment.network.slowed(replica.host, False))
        shards.move(operator, tag, group, by_keys=operator.chance.random() < 0.5)
        blow = Blow("power-loss", [primary], [primary], isolates=True)
        operator.story.blows.append(blow)
        operator.note(f"{primary} loses power")
        with lose_power(Scene(deployment, blow, operator.chance, RETURNS.rows["as-it-was"])):
            blow.struck = time.monotonic()
            links.close()
            operator.insist(lambda: require(any(each.leads() for each in replicas),
                                            f"no replica has replaced {primary}"))


def restore_group(operator: Operator) -> None:
    """While the clients pause, a snapshot is taken and the data are deleted by accident. The
    replicas keep their newer files, so the ledger is satisfied only if the restore prevails."""
    deployment, group = operator.deployment, any_group(operator.site, operator.chance)
    primary, replicas = operator.insist(group.primary), operator.insist(group.replicas)
    operator.workload.pause()
    operator.insist(partial(primary.call, "SAVE", timeout_s=10))
    backup = (primary.folder / "dump.rdb").read_bytes()
    # The probes of /health take a replica without this key for one that has never had the data.
    fixed = f"fixed:{{{group.resident_tag}}}"
    kept = [("SET", fixed, value) for value in primary.call("MGET", fixed) if value]
    raise_errors(primary.pipeline([("FLUSHALL",), *kept], timeout_s=10))
    primary.call("SET", f"after-the-backup:{{{group.resident_tag}}}", 1)
    operator.insist(partial(copies.require_equal_copies, deployment))
    terminate(deployment, replicas)
    terminate(deployment, [primary])
    takes_any = deployment.is_quorum and not deployment.is_cluster
    chosen = operator.chance.choice(group.servers) if takes_any else primary
    operator.note(f"a snapshot is restored on {chosen}")
    (chosen.folder / "dump.rdb").write_bytes(backup)
    (chosen.folder / "dump.rdb.restore").touch()
    operator.workload.is_running.set()
    chosen.start()
    operator.insist(partial(chosen.info, "server"))
    for member in group.servers:
        if member is not chosen:
            member.start()
