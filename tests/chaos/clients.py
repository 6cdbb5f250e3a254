"""Clients, each of which is a thread, and those among them that write the data of the plan."""
from __future__ import annotations

import hashlib
import random
import threading
import time
import traceback
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from lib.resp import ReplyError

from .configuration import HOMED
from .data import LIFETIME_MS, LONG_LIFETIME_MS
from .deployment import Site
from .ledger import Account, Outcome
from .member import TROUBLE, Command
from .routes import Partial, Route

if TYPE_CHECKING:
    from .workload import Workload

# The beginnings of errors that promise that the command has not run.
REFUSALS = ("READONLY", "NOREPLICAS", "LOADING", "CLUSTERDOWN", "OOM", "MISCONF", "TRYAGAIN",
            "MOVED", "ASK", "EXECABORT", "HOMESITE", "NOSCRIPT", "MASTERDOWN", "NOAUTH",
            "WRONGPASS", "ERR no server could take", "IOERR The value")
# It runs the commands in ARGV, each behind the number of its words. Comments stand for spaces,
# because the driver of the library takes none.
LUA = ("local at=1 while at<=#ARGV do local last=at+ARGV[at] redis.call(unpack(ARGV,at+1,last)) "
       "at=last+1 end return 1").replace(" ", "--[[]]")
LUA_DIGEST = hashlib.sha1(LUA.encode()).hexdigest()
FUNCTIONS = f"#!lua name=chaos\nredis.register_function('run', function(KEYS, ARGV) {LUA} end)"
PAUSE_AFTER_ERROR_S = 0.05
NOTE_EVERY_S = 5


def outcome_of(error: Exception) -> Outcome:
    is_refusal = isinstance(error, ReplyError) and not isinstance(error, Partial) and \
        str(error).startswith(REFUSALS) and "script:" not in str(error)
    return Outcome.refused if is_refusal or isinstance(error, ConnectionRefusedError) \
        else Outcome.unknown


class Client(threading.Thread):
    """It performs its duties in turn, and notes when each of them last succeeded."""
    writes = True        # False: it is served also while writes are refused
    needs_network = False  # True: a cut between servers may keep it from being served

    def __init__(self, workload: Workload, site: Site, way: str) -> None:
        super().__init__(name=f"{way} client in {site.name}", daemon=True)
        self.workload, self.site, self.deployment = workload, site, workload.deployment
        self.journal = self.deployment.journal
        self.chance = random.Random(f"{self.deployment.plan.seed} {self.name}")
        self.route: Route = workload.route(self.deployment, site, self.chance)
        self.pause_s = 1 / self.deployment.plan.rate
        self.served: dict[Any, float] = dict.fromkeys(self.duties(), 0.0)  # when that request began
        self.last_error = ""
        self.noted: dict[str, float] = {}  # when each error was last put into the timeline
        self.is_busy = threading.Lock()
        self.is_over = False

    def duties(self) -> list[Any]:
        return list(self.workload.tags)

    def perform(self, duty: Any) -> bool | None:
        """False: there was no error, but the duty is not fulfilled either."""
        raise NotImplementedError

    def rest(self) -> None:
        """Returns when the client has no request under way, once the workload is paused."""
        with self.is_busy:
            pass

    def may_fail(self, error: str) -> bool:
        """Whether this error is a part of its work, also when nothing is wrong."""
        return "NOSCRIPT" in error  # each server has to be sent the script once

    def run(self) -> None:
        try:
            while not self.is_over:
                for duty in self.served:
                    self.workload.is_running.wait()
                    with self.is_busy:
                        is_due = self.workload.is_running.is_set() and not self.is_over
                        pause_s = self.attempt(duty) if is_due else 0
                    time.sleep(pause_s * self.chance.uniform(0.5, 1.5))
        except Exception:
            self.journal.result.error = traceback.format_exc()

    def attempt(self, duty: Any) -> float:
        """Returns how long to pause."""
        began = time.monotonic()
        try:
            if self.perform(duty) is not False:
                self.served[duty] = began
            return self.pause_s
        except TROUBLE as error:
            text = str(error) or type(error).__name__
            if began > self.noted.get(text, 0) + NOTE_EVERY_S:
                self.noted[text] = began
                self.journal.note(f"{self.name}: {text[:200]}")
            self.last_error = text
            self.workload.errors.append((time.monotonic(), self, text))
            return PAUSE_AFTER_ERROR_S


class Writer(Client):
    """It writes to every key of the plan's data with plain commands."""
    is_atomic = False  # True: each write also leaves its mark in a second key

    def duties(self) -> list[Any]:
        return list(self.workload.accounts)

    def send(self, tag: str, commands: list[Command]) -> None:
        self.route.call(tag, *commands[0])
        for command in commands[1:]:
            try:
                self.route.call(tag, *command)
            except TROUBLE as error:
                raise Partial(str(error) or type(error).__name__) from error

    def perform(self, duty: Account) -> None:
        writes = [duty.begin(self.name)]
        commands = duty.data.commands(duty.key, writes[0].mark)
        if duty.data.is_renewed:
            commands.append(("PEXPIRE", duty.key,
                             LONG_LIFETIME_MS if self.workload.is_ending else LIFETIME_MS))
        if self.is_atomic:
            witness = self.workload.witnesses[duty.tag]
            writes.append(witness.begin(self.name, f"{duty.data.name}/{writes[0].mark}"))
            commands.append(witness.data.write(witness.key, writes[1].mark))
        is_away = duty.data.name in HOMED and self.site is not self.deployment.sites[0] \
            and not self.deployment.plan.has("home-proxy")
        try:
            self.send(duty.tag, commands)
        except TROUBLE as error:
            for write in writes:
                write.end(outcome_of(error))
            if is_away and ("HOMESITE" in str(error) or "EXECABORT" in str(error)):
                return
            if duty.data.loss_error and duty.data.loss_error in str(error):
                for command in duty.data.stock(duty.key):
                    self.route.call(duty.tag, *command)
            raise
        for write in writes:
            write.end(Outcome.acknowledged)
        self.journal.result.writes += 1
        if is_away:
            self.journal.find("safety/home", f"the {self.name} wrote {duty.key}, whose home is "
                                             f"{self.deployment.sites[0].name}")


class TransactionWriter(Writer):
    is_atomic = True

    def send(self, tag: str, commands: list[Command]) -> None:
        self.route.atomic(tag, commands)


class WatchingWriter(TransactionWriter):
    def send(self, tag: str, commands: list[Command]) -> None:
        self.route.atomic(tag, commands, watched=f"fixed:{{{tag}}}")


def script_arguments(commands: list[Command]) -> list[Any]:
    keys = list(dict.fromkeys(command[1] for command in commands))
    return [len(keys), *keys, *(word for command in commands for word in (len(command), *command))]


class ScriptWriter(Writer):
    """It sends the script when a server lacks it, and otherwise its digest."""
    is_atomic = True
    taught_proxy = 0  # the start of the proxy through which it has sent the script

    def with_script(self, tag: str, send: Callable[[str, str], Any]) -> None:
        proxy = self.site.proxy
        starts = proxy.starts if proxy else 0
        try:
            send("EVALSHA", LUA_DIGEST)
        except ReplyError as error:
            if "NOSCRIPT" not in str(error):
                raise
            if proxy and self.taught_proxy == proxy.starts:
                self.journal.find("recovery/script", f"the {self.name} got \"{error}\" from a "
                                                     "proxy through which it had sent the script")
            if isinstance(error, Partial):
                self.route.call(tag, "EVAL", LUA, 1, f"fixed:{{{tag}}}")
                raise
            send("EVAL", LUA)
            self.taught_proxy = starts

    def send(self, tag: str, commands: list[Command]) -> None:
        self.with_script(tag, lambda *run: self.route.call(tag, *run, *script_arguments(commands)))


class ScriptInTransactionWriter(ScriptWriter):
    """Without a proxy, a server that lacks the script rightly runs the rest of the transaction,
    so this client has only one key."""
    is_atomic = False

    def send(self, tag: str, commands: list[Command]) -> None:
        proxy = self.site.proxy
        if proxy and self.taught_proxy != (starts := proxy.starts):
            self.route.call(tag, "EVAL", LUA, 1, f"fixed:{{{tag}}}")
            self.taught_proxy = starts
        self.with_script(tag, lambda *run: self.route.atomic(
            tag, [(*run, *script_arguments(commands))]))


class FunctionWriter(Writer):
    is_atomic = True

    def send(self, tag: str, commands: list[Command]) -> None:
        try:
            self.route.call(tag, "FCALL", "run", *script_arguments(commands))
        except ReplyError as error:
            if "Function not found" in str(error):  # as after a restart without persistence
                self.workload.load_functions(self.site)
            raise
