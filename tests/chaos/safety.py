"""The check of safety: no acknowledged write is lost or repeated beyond what the promises allow."""
from functools import partial

from . import routes
from .copies import Content
from .data import Marks
from .deployment import Deployment
from .ledger import Account, Allowance
from .member import TROUBLE
from .patience import insist
from .returns import STRANGERS_KEY
from .set_aside import marks_set_aside
from .story import Story
from .workload import Workload

READ_LIMIT_S = 10


def check_atomicity(workload: Workload, found: dict[Account, Marks]) -> None:
    """Transactions and scripts leave their mark in a witness too."""
    for account in workload.accounts:
        data, witness = account.data, workload.witnesses[account.tag]
        if data.is_renewed or not data.shows_repeats or data.mark(1) == data.mark(2):
            continue
        for write in witness.writes:
            name, _, mark = write.mark.partition("/")
            if name == data.name and bool(found[account][mark]) != bool(found[witness][write.mark]):
                workload.deployment.journal.find(
                    "safety/half", f"write {mark} of the {write.client} is in only one of "
                                   f"{account.key} and {witness.key}")


def check_writes(workload: Workload, allowance: Allowance) -> None:
    deployment, journal = workload.deployment, workload.deployment.journal
    route = routes.for_checks(deployment, deployment.sites[0])
    found: dict[Account, Marks] = {}
    for account in workload.all_accounts():
        tag, key = workload.place_of(account)
        found[account] = insist(partial(account.data.read, partial(route.call, tag), key,
                                        account.marks()), READ_LIMIT_S)
    route.close()
    filed = marks_set_aside(workload)
    lost = [text for account, marks in found.items()
            if (text := account.lost(marks + filed[account], allowance))]
    repeated = [text for account, marks in found.items()
                if (text := account.repeated(marks, allowance))]
    for kind, texts in (("safety/lost", lost), ("safety/repeated", repeated)):
        for text in texts:
            journal.note(text)
        if texts:
            names = sorted({text.partition(":")[0] for text in texts})
            journal.find(kind, f"of {', '.join(names)}: {texts[0]}")
    if len(deployment.sites) == 1:
        check_atomicity(workload, found)
    for account, marks in found.items():
        account.settle(marks)


def check_reads(workload: Workload, story: Story) -> None:
    journal = workload.deployment.journal
    if disorder := workload.registers.judge():
        journal.find("safety/order", f"no serial order explains the replies: {disorder[0]}")
    # replica-max-lag needs clocks that agree, and says nothing of writes that a failover lost.
    if workload.stale_reads and not story.endangers_primary() and not story.has("wrong-clock"):
        journal.find("honesty/stale-read", workload.stale_reads[0])


def check_strangers(deployment: Deployment) -> None:
    for stranger in deployment.strangers:
        keys = insist(partial(stranger.call, "KEYS", "*"), READ_LIMIT_S)
        if not stranger.leads():
            deployment.journal.find("safety/stranger", f"{stranger} was made a replica")
        elif keys != [STRANGERS_KEY.encode()]:
            deployment.journal.find("safety/stranger", f"{stranger} was given keys: {keys[:3]}")
    for member in deployment.servers() if deployment.strangers else []:
        try:
            if member.call("KEYS", STRANGERS_KEY):
                deployment.journal.find("safety/stranger", f"{member} has copied a stranger")
        except TROUBLE:
            pass  # the check of recovery reports a server that does not answer


def check_stock(workload: Workload, content: Content, allowance: Allowance) -> None:
    """The keys that were written once, at the start."""
    deployment = workload.deployment
    workload.has_lost_stock |= allowance.is_all_lost
    expected = {command[1].encode() for _, command in workload.first_data()}
    if deployment.plan.has("full-cache"):
        expected = {key for key in expected if not key.startswith(b"ballast:")}
    missed, workload.missed_by_search = workload.missed_by_search, {}
    for what, client in missed.items() if not workload.has_lost_stock else ():
        deployment.journal.find("safety/search", f"the {client} did not find {what}")
    if not workload.has_lost_stock and (missing := sorted(expected - content.keys())):
        deployment.journal.find("safety/lost", f"{len(missing)} keys that were written at the "
                                               f"start are gone, such as {missing[0].decode()}")
