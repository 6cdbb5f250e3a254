"""The clients of a trial, and the accounts of what they have written."""
import threading
from collections import Counter
from dataclasses import replace
from functools import partial
from pathlib import Path

from lib.registers import Registers

from . import routes, searches, setups
from .clients import FUNCTIONS, Client
from .data import DATA, LARGE_VALUE, WITNESS, Call, Data, Marks, read_list
from .deployment import Deployment, Site
from .ledger import Account
from .member import Command
from .patience import insist, require
from .ways import BALLAST_KEYS, WAYS, Churner, Reader

ROOM_BYTES = 4 << 20  # between the data and maxmemory


def read_queue(call: Call, key: str, marks: list[str]) -> Marks:
    return Counter(read_list(call, key, marks) + read_list(call, key + ":done", marks))


# A site that serves old data while it is cut off may hand out a job for the second time.
QUEUE = Data("queue", read=read_queue)


class Workload:
    def __init__(self, deployment: Deployment, scripts: Path) -> None:
        plan = deployment.plan
        self.deployment, self.scripts = deployment, scripts
        self.route = routes.ROUTES.among(plan.setup)[0].route
        self.tags = deployment.slots.moving_tags()
        heavy = setups.HEAVY_KEYS.split()
        self.accounts = [Account(f"{data.name}:{{{tag}}}", tag, data)
                         for data in DATA.among(plan.setup)
                         for tag in self.tags[:1 if data.name in heavy else None]]
        self.witnesses = {tag: Account(f"witness:{{{tag}}}", tag, WITNESS) for tag in self.tags}
        queue = replace(QUEUE, shows_repeats=len(deployment.sites) == 1)
        self.queues = {site.name: Account(f"queue-of-{site.name}:{{{self.tags[-1]}}}",
                                          self.tags[-1], queue) for site in deployment.sites}
        self.sums = {name: Account(f"sum:{name}", "sum", DATA.rows["counters"])
                     for name in ("redis-py", "ioredis") if plan.has("stock-clients")}
        self.values_read = Counter[str]()  # of each file in which a site sets values aside
        self.registers = Registers()
        self.times_written: dict[str, list[tuple[float, float]]] = {}  # and when acknowledged
        self.stale_reads: list[str] = []
        self.missed_by_search: dict[str, str] = {}  # what an answer lacked, and the client's name
        self.errors: list[tuple[float, Client, str]] = []
        self.is_running = threading.Event()
        self.is_ending = False  # keys get a long lifetime, so that they outlast the checks
        self.has_lost_stock = False  # in a round that allowed it
        self.clients: list[Client] = []

    def all_accounts(self) -> list[Account]:
        return [*self.accounts, *self.witnesses.values(), *self.queues.values(),
                *self.sums.values()]

    def place_of(self, account: Account) -> tuple[str, str]:
        """The hash tag and the name that its key has on the servers."""
        if self.deployment.plan.has("pinned-proxy"):
            return self.tags[0], f"{{{self.tags[0]}}}{account.key}"
        return account.tag, account.key

    def leave_old_keys(self) -> None:
        """Gives the relay's target another value of each key that the clients will create."""
        assert self.deployment.relay_target
        for account in self.all_accounts():
            for command in account.data.commands(self.place_of(account)[1], "old"):
                self.deployment.relay_target.call(*command)

    def load_functions(self, site: Site) -> None:
        for group in site.groups:
            group.primary().call("FUNCTION", "LOAD", "REPLACE", FUNCTIONS)

    def first_data(self) -> list[tuple[str, Command]]:
        plan, resident = self.deployment.plan, self.deployment.slots.resident_tag(0)
        commands: list[tuple[str, Command]] = [
            (tag, ("SET", f"fixed:{{{tag}}}", "fixed")) for tag in [
                *self.tags, *map(self.deployment.slots.resident_tag, range(len(self.tags)))]]
        for account in self.accounts:
            tag, key = self.place_of(account)
            commands += [(tag, command) for command in account.data.stock(key)]
        if plan.has("searches"):
            commands += searches.first_documents(self.tags)
        if plan.has("tight-budget", *setups.MEMORY_LIMITS.split()):
            commands += [(resident, ("SET", f"ballast:{{{resident}}}:{number}", LARGE_VALUE,
                                     *("EX", 3600) * plan.has("full-cache")))
                         for number in range(BALLAST_KEYS)]
        return commands

    def stock(self, within_s: float) -> None:
        deployment = self.deployment
        route = routes.for_checks(deployment, deployment.sites[0])
        definitions = [(self.tags[0], each) for each in searches.DEFINITIONS
                       if deployment.plan.has("searches")]
        for tag, command in [*definitions, *self.first_data()]:
            insist(partial(route.call, tag, *command), within_s)
        route.close()
        if deployment.plan.has("functions"):
            for site in deployment.sites:
                insist(partial(self.load_functions, site), within_s)

    def limit_memory(self) -> None:
        """Each server gets the same limit, a little above what the fullest one uses."""
        deployment = self.deployment
        states = [member.info("memory") for member in deployment.servers()]
        used = max(int(state["used_memory"]) - int(state["mem_not_counted_for_evict"])
                   for state in states)
        deployment.maxmemory = used + ROOM_BYTES
        for member in deployment.servers():
            member.call("CONFIG", "SET", "maxmemory", deployment.maxmemory)
            member.call("CONFIG", "REWRITE")

    def hire(self) -> None:
        plan = self.deployment.plan
        for site in self.deployment.sites:
            self.clients.append(Reader(self, site, "reading"))
            for way in WAYS.among(plan.setup):
                self.clients += [kind(self, site, way.name if len(way.clients) == 1 else
                                      f"{way.name} ({kind.__name__} {number})")
                                 for number, kind in enumerate(way.clients, 1)]
        if self.deployment.maxmemory:
            self.clients.append(Churner(self, self.deployment.sites[0], "memory-filling"))
            self.clients[-1].route = routes.for_checks(self.deployment, self.deployment.sites[0])
        for client in self.clients:
            client.start()

    def dismiss(self, site: Site) -> None:
        leaving = [client for client in self.clients if client.site is site]
        self.clients = [client for client in self.clients if client not in leaving]
        for client in leaving:
            client.is_over = True
        for client in leaving:
            client.rest()

    def resume(self) -> None:
        self.is_ending = False
        self.errors, self.stale_reads, self.times_written = [], [], {}
        self.is_running.set()

    def pause(self) -> None:
        self.is_running.clear()
        for client in self.clients:
            client.rest()

    def require_served(self, since: float, clients: list[Client] | None = None) -> None:
        """Each client has fulfilled each of its duties with a request that began later."""
        clients = self.clients if clients is None else clients
        waiting = [client for client in clients if min(client.served.values()) < since]
        if waiting:
            first = waiting[0]
            require(False, f"{len(waiting)} of {len(clients)} clients are not served, such as the "
                           f"{first.name}: {first.last_error[:200] or 'no reply'}")
