"""One trial: a plan is carried out and judged, in a process with namespaces of its own.

In each round the clients work, the events happen, the deployment has to recover, and the clients
pause while the data are checked. This process is the first of its PID namespace, so the kernel ends
every program of the trial with it."""
import os
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import TypeVar

from lib.nodes import end_of

from . import assembly, backups, copies, returns, safety, setups
from .bounds import Bounds
from .deployment import Deployment
from .disk import mount_memory
from .events import Events
from .findings import Journal
from .honesty import Honesty
from .load import Load
from .member import TROUBLE, Kind
from .patience import TooLate, insist
from .plan import Plan, Round
from .programs import Programs
from .promises import promise_for
from .routes import CIRCLES
from .story import Story, allowance_for
from .wholeness import last_words, require_whole
from .workload import Workload

T = TypeVar("T")
WORK = Path("/dev/shm")  # in the trial's mount namespace, a new file system hides what is there
CALM_S = 2.0   # for which the clients work before the events of a round
LOOK_S = 0.5   # between two looks at health and bounds
RESTART_S = 1.0  # after which a program that has ended by itself is started again
REPORT_DELAY_S = 15  # that health, doctor and dashboard may take to see a recovery
RELAY_DELAY_S = 15
BACKUP_DELAY_S = 30
LONGEST_STALL_S, SATURATED = 0.9, 0.97  # beyond these, servers may miss their timeouts
REDIRECTIONS = ("MOVED", "ASK")  # every route hides them from its client


class Broken(Exception):
    """A promise was broken, and the journal has the finding."""


class Trial:
    def __init__(self, deployment: Deployment, scripts: Path) -> None:
        self.deployment, self.plan, self.journal = deployment, deployment.plan, deployment.journal
        self.promise = promise_for(self.plan)
        self.workload = Workload(deployment, scripts)
        self.honesty = Honesty(deployment, self.workload)
        self.bounds = Bounds(deployment, self.workload)
        self.whole_s = deployment.failure_timeout_s + self.promise.whole_s
        self.served_s = deployment.failure_timeout_s + self.promise.served_s + \
            self.workload.route.patience_s

    def expect(self, kind: str, what: str, condition: Callable[[], T], within_s: float) -> T:
        end = time.monotonic() + within_s
        try:
            return insist(condition,
                          lambda: 0 if self.journal.is_over() else end - time.monotonic())
        except TooLate as error:
            if not self.journal.is_over():
                self.journal.find(kind, f"{what} within {within_s:.0f} s: {error}")
            raise Broken from error

    def supervise(self) -> None:
        """Starts programs again that have ended, as systemd would. It also notices when the machine
        is too busy to run the trial."""
        ended: dict[str, float] = {}
        load = Load(counts_nice=True)
        while True:
            began = time.monotonic()
            time.sleep(0.1)
            if not self.journal.result.was_starved and (
                    time.monotonic() - began > LONGEST_STALL_S or load.over(5) > SATURATED):
                self.journal.result.was_starved = True
                self.journal.note("the machine is too busy")
            for member in self.deployment.members():
                if not member.lock.acquire(blocking=False):
                    continue
                if member.is_wanted and (code := member.collect()) is not None:
                    ended[member.name] = time.monotonic()
                    self.journal.note(f"{member} has ended with {code}: {last_words(member)}")
                    if not member.is_banyan and "Bad file format" in last_words(member):
                        # Redis can damage its own append-only file when its disk is full.
                        self.journal.note(f"the damaged files of {member} are deleted")
                        returns.empty(self.deployment, member)
                    if code < 0 and member.is_banyan:
                        report = end_of(member.log.read_text(errors="replace"), 300)
                        self.journal.find("safety/crash", f"{member} crashed with signal {-code}: "
                                                          f"{' '.join(report.split())[:300]}")
                if member.is_wanted and not member.pid and member.host.space and \
                        time.monotonic() > ended.get(member.name, 0) + RESTART_S:
                    member.start()
                member.lock.release()

    @contextmanager
    def watched(self, story: Story) -> Iterator[None]:
        is_over = threading.Event()

        def watch() -> None:
            try:
                while not is_over.wait(LOOK_S):
                    self.honesty.look()
                    self.bounds.look(story)
            except Exception:
                self.journal.result.error = traceback.format_exc()
        watcher = threading.Thread(target=watch, daemon=True)
        watcher.start()
        try:
            yield
        finally:
            is_over.set()
            watcher.join()

    def start(self) -> None:
        deployment, site = self.deployment, self.deployment.sites[0]
        threading.Thread(target=self.supervise, daemon=True).start()
        try:
            assembly.start(deployment, self.whole_s)
            insist(partial(require_whole, deployment), self.whole_s)
            if self.plan.has("relay-onto-old-keys"):
                self.workload.leave_old_keys()
            for group in site.groups:
                assembly.start_relay(deployment, site, group)
            insist(partial(copies.require_relays_begun, deployment), self.whole_s)
            self.workload.stock(self.served_s)
            insist(partial(copies.require_equal_copies, deployment), self.whole_s)
            if self.plan.has(*setups.MEMORY_LIMITS.split()):
                self.workload.limit_memory()
        except (TooLate, *TROUBLE) as error:
            ending = [f"; {each} keeps ending: {last_words(each)}" for each in deployment.members()
                      if each.starts > 1 and f"{each} keeps" not in str(error)]
            self.journal.find("recovery/start",
                              f"the deployment does not come up: {error}{''.join(ending[:1])}")
            raise Broken from error
        self.journal.note("the deployment is whole")
        self.honesty.learn_usual_advice()
        self.workload.hire()
        self.workload.resume()
        story = Story(healed=time.monotonic())
        self.recover(story)
        self.judge(story)

    def recover(self, story: Story) -> None:
        """The check of recovery. The clients are paused when it returns."""
        workload, since = self.workload, time.monotonic()
        try:
            self.expect("recovery/unserved", "not all clients are served again",
                        partial(workload.require_served, since), self.served_s + story.tilt_s())
            self.expect("recovery/not-whole", "the deployment is not whole again",
                        partial(require_whole, self.deployment),
                        max(self.whole_s + story.tilt_s() - (time.monotonic() - since), 1))
        finally:
            safety.check_strangers(self.deployment)
        workload.is_ending = True
        story.settled = time.monotonic()
        self.journal.note(f"whole and serving after {story.settled - since:.1f} s")
        self.expect("recovery/unserved", "not all clients of the whole deployment are served",
                    partial(workload.require_served, story.settled), self.served_s)
        workload.pause()

    def check_errors(self, story: Story, calm_until: float) -> None:
        """Errors that no fault explains."""
        is_first_round = self.journal.result.rounds == 1
        for moment, client, text in self.workload.errors:
            if text.startswith(REDIRECTIONS) or text == CIRCLES and not story.blows:
                self.journal.find("recovery/redirection", f"the {client.name} got \"{text}\"")
            elif is_first_round and moment < calm_until and not client.may_fail(text):
                self.journal.find("recovery/error", f"the {client.name} got \"{text[:200]}\" "
                                                    "before anything had happened")

    def judge(self, story: Story) -> None:
        deployment, workload = self.deployment, self.workload
        allowance = allowance_for(deployment, story, self.promise)
        if allowance.window:
            begin, end = (moment - self.journal.began for moment in allowance.window)
            self.journal.note(f"the writes between {begin:.2f} and {end:.2f} may be lost")
        content = self.expect("safety/copies-differ", "the copies do not become equal",
                              partial(copies.require_equal_copies, deployment), self.whole_s)
        safety.check_writes(workload, allowance)
        safety.check_stock(workload, content, allowance)
        safety.check_reads(workload, story)
        self.bounds.end_round(story)
        self.expect("safety/relay-differs", "what the relay passes on does not become equal",
                    lambda: copies.require_relayed(deployment, copies.require_equal_replicas(
                        deployment, deployment.sites[0])) if deployment.sites[0].relays() else None,
                    deployment.failure_timeout_s + RELAY_DELAY_S)
        self.expect("safety/backup-differs", "the backups do not restore to the data",
                    partial(backups.require_restored, deployment, time.time()),
                    deployment.failure_timeout_s + BACKUP_DELAY_S)
        self.expect("honesty/false-alarm", "the deployment serves, but the reports do not say so",
                    self.honesty.require_content, REPORT_DELAY_S)
        if self.journal.is_over():
            raise Broken
        returns.drop_backups_of_lost_groups(deployment, story.forgetful(),
                                            any(blow.is_emptying for blow in story.blows))
        for member in deployment.members():
            if member.kind is Kind.server:
                returns.back_up(deployment, member)
                if self.plan.has("snapshots"):  # as the rules of `save` would, given time
                    insist(partial(member.call, "SAVE", timeout_s=10), self.whole_s)

    def play(self, events: Round) -> None:
        self.journal.result.rounds += 1
        self.journal.note(f"ROUND {self.journal.result.rounds}")
        self.bounds.begin_round()
        story = Story()
        self.workload.resume()
        with self.watched(story):
            time.sleep(CALM_S if events else 3 * CALM_S)
            calm_until = time.monotonic()
            Events(self.workload, self.promise, story, events).run()
            try:
                self.recover(story)
            finally:
                self.check_errors(story, calm_until)
        self.judge(story)


def run(folder: Path, programs: Programs) -> None:
    """The folder has the plan. It gets the timeline, the logs and the result."""
    if os.getpid() != 1:
        sys.exit("a trial changes the network and the mounts, so only ./dev chaos may start it")
    journal = Journal(folder / "timeline.txt")
    try:
        plan = Plan.load(folder / "plan.json")
        journal.note(f"PLAN {plan}")
        (folder / "logs").mkdir()
        mount_memory(WORK, size_mb=4000)
        deployment = Deployment(plan, programs, journal, WORK, folder / "logs")
        trial = Trial(deployment, folder / "scripts")
        trial.start()
        for events in plan.rounds:
            trial.play(events)
    except Broken:
        pass
    except TooLate as error:
        journal.find("recovery/unserved", f"the deployment fails while it is checked: {error}")
    except Exception:
        journal.result.error = traceback.format_exc()
    journal.result.save(folder / "result.json")


if __name__ == "__main__":
    run(Path(sys.argv[1]), Programs(*map(Path, sys.argv[2:])))
