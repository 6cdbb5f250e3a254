"""The table of ways in, and the clients that do something else than write the data of the plan."""
import subprocess
import time
from dataclasses import dataclass
from typing import Any

from lib import resp
from lib.registers import use_register
from lib.resp import ReplyError

from . import clients, setups
from .caching import CachingClient
from .clients import Client
from .configuration import MAX_LAG_MS
from .data import LARGE_VALUE
from .ledger import Account, Outcome
from .member import TROUBLE, Member, connect
from .rows import Row, Table
from .searches import Searcher

BALLAST_KEYS = 1000


class Reader(Client):
    """Every plan has one."""
    writes = False

    def perform(self, duty: str) -> None:
        self.route.call(duty, "GET", f"fixed:{{{duty}}}")
        time.sleep(self.pause_s)


class Producer(clients.Writer):
    def duties(self) -> list[Any]:
        return [self.workload.queues[self.site.name]]


class Consumer(Client):
    """It waits for the jobs of the producer, and moves them to a second list."""

    def duties(self) -> list[Any]:
        return [self.workload.queues[self.site.name]]

    def perform(self, duty: Account) -> bool:
        self.pause_s = 0
        return self.route.call(duty.tag, "BLMOVE", duty.key, duty.key + ":done", "LEFT", "RIGHT",
                               0.3) is not None


class PoppingWorker(Client):
    """It adds a job to a list of its own, and pops until it has that job. Only an error that leaves
    the outcome of a pop open excuses the loss of a job."""
    job: bytes | None = None  # that it waits for
    added = 0
    is_excused = False

    def duties(self) -> list[Any]:
        return [self.workload.tags[0]]

    def queues(self, duty: str) -> list[str]:
        return [f"popped:{{{duty}}}"]

    def perform(self, duty: str) -> bool:
        keys = self.queues(duty)
        if self.job is None:
            self.added += 1
            self.route.call(duty, "RPUSH", self.chance.choice(keys), self.added)
            self.job, self.is_excused = b"%d" % self.added, False
            self.journal.result.writes += 1
        began = time.monotonic()
        try:
            popped = self.route.call(duty, "BLPOP", *keys, 0.2)
        except TROUBLE as error:
            self.is_excused |= clients.outcome_of(error) is Outcome.unknown
            raise
        # Without a server, the proxy also returns null, but only after a second.
        is_empty = popped is None and time.monotonic() - began < 0.9
        if is_empty and not self.is_excused:
            self.journal.find("safety/lost", f"the {self.name} never got job {self.added}")
        if is_empty or popped and popped[1] == self.job:
            self.job = None
        return popped is not None


class SplitPoppingWorker(PoppingWorker):
    """It has a list on each shard, and waits for all of them with one command."""

    def queues(self, duty: str) -> list[str]:
        return [f"popped:{{{tag}}}" for tag in self.workload.tags]


class Publisher(Client):
    def duties(self) -> list[Any]:
        return [f"news-of-{self.site.name}"]

    def perform(self, duty: str) -> bool:
        self.route.call(duty, "PUBLISH", duty, time.monotonic())
        return True


class Subscriber(Publisher):
    """It is served when it hears what was published a moment ago."""
    needs_network = True

    def perform(self, duty: str) -> bool:
        self.pause_s = 0
        message = self.route.hear(duty)
        if message:
            self.served[duty] = max(self.served[duty], float(message))
        else:
            self.last_error = "it hears no messages"
        return False

    def rest(self) -> None:
        pass  # it changes nothing, and the library may wait long for a message


class Contender(Client):
    """The clients of all sites change the same few keys in ways that conflict. No outcome is
    promised, but all copies must agree on one."""

    def perform(self, duty: str) -> None:
        chance = self.chance
        word, number = f"w{chance.randrange(8)}", chance.randrange(100)
        commands = {
            "string": [f"SET {number}", f"INCRBY {number}", f"SET {number} EX 3600"],
            "hash": [f"HSET {word} {number}", f"HINCRBY {word} 1", f"HDEL {word}"],
            "set": [f"SADD {word}", f"SREM {word}", "SPOP"],
            "zset": [f"ZADD {number} {word}", f"ZINCRBY 1 {word}", f"ZREM {word}", "ZPOPMIN"],
            "list": [f"RPUSH {number}", f"LPUSH {number}", "LPOP", "LTRIM 0 20"],
            "stream": [f"XADD MAXLEN 20 * {word} {number}", "XTRIM MAXLEN 10"]}
        kind = chance.choice(list(commands))
        lifetime = ["DEL", f"EXPIRE {3600 + number}", "PERSIST"]
        name, *rest = chance.choice(lifetime if chance.random() < 0.15 else commands[kind]).split()
        self.route.call(duty, name, f"contended-{kind}:{{{duty}}}", *rest)


class Churner(Client):
    """It overwrites the values that fill the memory. In a cache it adds others in their place."""

    def duties(self) -> list[Any]:
        return [self.deployment.slots.resident_tag(0)]

    def perform(self, duty: str) -> None:
        is_cache = self.deployment.plan.has("full-cache")
        self.pause_s = 0.1
        numbers = self.chance.sample(range(BALLAST_KEYS * (3 if is_cache else 1)),
                                     10 // len(self.deployment.sites) ** 2)
        self.route.atomic(duty, [("SET", f"ballast:{{{duty}}}:{number}", LARGE_VALUE,
                                  *("EX", 3600) * is_cache) for number in numbers])


class ReplicaReader(Client):
    """It writes the time to a primary, and reads it from the replicas, also by a script. With
    replica-max-lag they must not answer with a much older time."""

    def duties(self) -> list[Any]:
        return [self.deployment.slots.resident_tag(0)]

    def perform(self, duty: str) -> None:
        key, now = f"time-of-{self.site.name}:{{{duty}}}", time.monotonic()
        self.pause_s = 0.2
        self.route.call(duty, "SET", key, now)
        self.workload.times_written.setdefault(key, []).append((now, time.monotonic()))
        for replica in self.site.groups[0].servers:
            if replica.is_up and replica.is_banyan and not replica.leads():
                self.read(replica, key)

    def read(self, replica: Member, key: str) -> None:
        began = time.monotonic()
        due = [written for written, acknowledged in self.workload.times_written[key]
               if acknowledged < began - MAX_LAG_MS / 1000 - 1]
        try:
            replies = replica.pipeline([("READONLY",), ("GET", key), (
                "EVAL_RO", "return redis.call('GET', KEYS[1])", 1, key)], 0.5)[1:]
        except TROUBLE:
            return
        for way, reply in zip(("GET", "a script"), replies):
            if due and not isinstance(reply, ReplyError) and float(reply or 0) < due[-1]:
                what = f"a value that was {began - float(reply):.1f} s old" if reply else "no value"
                self.workload.stale_reads.append(
                    f"{replica} gave {way} {what} in spite of replica-max-lag {MAX_LAG_MS}")
                return


class RegisterClient(Client):
    """It reads and writes at any server that calls itself the leader (lib/registers.py)."""
    untried: list[Member] | None = None
    connection: resp.Client | None = None

    def may_fail(self, error: str) -> bool:
        return True  # it tries all servers, and replicas refuse it

    def perform(self, duty: str) -> None:
        client, self.connection = self.connection, None
        if not client:
            if not self.untried:  # by chance alone, it could miss the leader for a long time
                self.untried = [each for each in self.site.servers() if not each.is_follower]
                self.chance.shuffle(self.untried)
            server = self.untried.pop()
            client = connect(server.host.address, server.port, server.tls, server.login, 3)
        try:
            self.journal.result.writes += use_register(client, self.workload.registers, self.chance)
        except TROUBLE:
            client.close()
            raise
        self.connection, self.untried = client, None


class StockClients(Client):
    """redis-py and ioredis, in programs of their own that run until the workload is paused. They
    report how many increments they sent and how many were acknowledged."""
    programs: dict[str, subprocess.Popen[str]] = {}
    began = 0.0

    def perform(self, duty: str) -> None:
        if not self.programs:
            scripts, server = self.workload.scripts, self.site.groups[0].servers[0]
            self.began = time.monotonic()
            self.programs = {name: subprocess.Popen(
                [*words, server.host.name, str(server.port)], text=True, stdin=subprocess.PIPE,
                stdout=subprocess.PIPE) for name, words in (
                    ("redis-py", ["/usr/bin/python3", str(scripts / "redis_py_site.py")]),
                    ("ioredis", ["node", str(scripts / "ioredis_site.mjs")]))}
        time.sleep(0.1)

    def rest(self) -> None:
        super().rest()
        for name, program in self.programs.items():
            sent, acknowledged = map(int, program.communicate()[0].split())
            for number in range(sent):
                write = self.workload.sums[name].begin(f"{name} in {self.site.name}")
                write.began = self.began
                write.end(Outcome.acknowledged if number < acknowledged else Outcome.unknown)
        self.programs = {}


@dataclass(frozen=True)
class Way(Row):
    clients: tuple[type[Client], ...] = ()  # in each site


WAYS = Table("way in", [
    Way("commands", clients=(clients.Writer,), weight=2),
    Way("transactions", clients=(clients.TransactionWriter,)),
    Way("watched-transactions", clients=(clients.WatchingWriter,), excludes="library"),
    Way("scripts", clients=(clients.ScriptWriter,)),
    Way("scripts-in-transactions", clients=(clients.ScriptInTransactionWriter,), weight=0.5),
    Way("functions", clients=(clients.FunctionWriter,)),
    Way("blocking-commands", needs=("commands",), clients=(Producer, Consumer)),
    Way("popped-jobs", needs=("quorum", "one-site", "aof-always", "banyan-only", setups.PROXIES),
        excludes="empty from-old-backup declared-restore restarts-after-flush full-cache",
        clients=(PoppingWorker,)),
    Way("jobs-on-several-shards",
        needs=("quorum-cluster", "one-site", "aof-always", "banyan-only", "proxy repeating-proxy"),
        excludes="empty from-old-backup declared-restore restarts-after-flush full-cache",
        clients=(SplitPoppingWorker,)),
    Way("pub-sub", needs=("commands",), clients=(Publisher, Subscriber)),
    Way("conflicting-writes", needs=("commands",), clients=(Contender,)),
    Way("replica-reads", needs=("commands",), excludes="servers all-defaults",
        clients=(ReplicaReader,), weight=0.7),
    Way("linearizable-reads", needs=("quorum", "one-site", "aof-always"), excludes="all-defaults",
        clients=(RegisterClient,) * 3),
    Way("searches", needs=("commands", "banyan-only"), excludes="library pinned-proxy",
        clients=(Searcher,)),
    Way("client-cache", needs=("commands", "banyan-only", "one-site", "no-relay",
                               "proxy repeating-proxy"), clients=(CachingClient,)),
    Way("stock-clients", needs=("servers", "plain-text", "no-passwords", "direct", "commands"),
        excludes=setups.MEMORY_LIMITS, clients=(StockClients,), weight=0.5),
], most=3)
