"""banyan-proxy: job queues keep their workers and their jobs when the primary dies or freezes, and
when the proxy is replaced.

Normally each event happens once, while the workers are idle. With BANYAN_SOAK each happens 20 times
while jobs are being added."""
import os
import random
import re
import threading
import time
from collections.abc import Callable

from lib.applications import Application, applications
from lib.cluster import make_cluster, wait_ok
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy
from lib.switches import are_of_one_mind, master, start_sentinel
from lib.wait import wait_until
from proxy.proxy_succession_test import replace
from quorum.quorum_cluster_test import wait_voters
from quorum.quorum_test import Group

IS_SOAK = bool(os.environ.get("BANYAN_SOAK"))
ROUNDS = 20 if IS_SOAK else 1
JOBS_PER_S = 4  # for each queue, in the soak
WITHIN_S = 120  # BullMQ needs up to 90 s to run a job again that no worker has received
# A failure is detected quickly only while the test causes one. A busy machine must neither cause a
# failover while jobs run, nor make a failover outlast the proxy's timeout.
QUICK_MS, PATIENT_MS = 1500, 30_000
OPTIONS = ("--repeat-writes", "--timeout", str(1000 * WITHIN_S))
TAG = "b"  # in the first third of the slots


class Queue:
    """A job queue with one worker and one producer."""

    def __init__(self, application: Application):
        self.name, self.runs = application.name, application.runs
        self.worker = application.start_worker()
        self.producer = application.start_script("produce")
        self.added = 0

    def add(self) -> None:
        self.added += 1
        self.producer.process.stdin.write(b"%d\n" % self.added)

    def jobs(self, outcome: str) -> set[int]:
        """The jobs for which the producer has reported this outcome."""
        return set(map(int, re.findall(rf"^{outcome} (\d+)\s", self.producer.log(), re.MULTILINE)))

    def is_answered(self) -> bool:
        return len(self.jobs("acknowledged") | self.jobs("failed")) == self.added

    def missing(self) -> list[int]:
        return sorted(self.jobs("acknowledged") - set(self.runs()))

    def __str__(self) -> str:
        runs = self.runs()
        return (f"{self.name}: {self.added} added, {len(self.jobs('failed'))} not acknowledged, "
                f"{len(runs) - len(set(runs))} repeated, "
                f"acknowledged but not run: {self.missing()}")


def leader_of(voters: list[Node]) -> Node | None:
    return next((node for node in voters
                 if node.info("replication").get("quorum_majority") == "1"), None)


class SentinelGroup:
    def __init__(self, nodes: Nodes):
        group = Group(nodes, **{"repl-diskless-sync-delay": 0, "repl-ack-timeout": PATIENT_MS})
        leader = group.wait_leader(WITHIN_S)
        group.wait_complete()
        self.voters = group.nodes
        self.sentinels = [start_sentinel(nodes, leader) for _ in range(3)]
        self.words = [f"redis+sentinel://{','.join(node.address for node in self.sentinels)}/g"]

    def detect_failures_after(self, ms: int, failed: Node | None = None) -> None:
        for node in self.sentinels:
            node.call("SENTINEL", "SET", "g", "down-after-milliseconds", ms)

    def names(self, primary: Node, failed: Node | None = None) -> bool:
        """Whether all agree that this is the primary."""
        return (all(int(master(node)[b"port"]) == primary.port for node in self.sentinels)
                and (failed is not None or are_of_one_mind(self.sentinels)))


class Cluster:
    def __init__(self, nodes: Nodes):
        primaries, replicas = make_cluster(nodes, 3, 6, repl_ack_mode="quorum",
                                           repl_ack_timeout=PATIENT_MS, cluster_node_timeout=5000,
                                           cluster_replica_validity_factor=0)
        self.members = primaries + replicas
        self.voters = self.members[::3]
        for at in range(3):
            wait_voters(self.members[at::3])
        wait_ok(self.members)
        for node in self.voters:
            node.settings["cluster-node-timeout"] = PATIENT_MS  # after a restart
        self.words = [f"redis+cluster://{','.join(node.address for node in primaries)}",
                      "--pin", TAG]

    def detect_failures_after(self, ms: int, failed: Node | None = None) -> None:
        for node in self.members:
            if node is not failed:
                node.call("CONFIG", "SET", "cluster-node-timeout", ms)

    def names(self, primary: Node, failed: Node | None = None) -> bool:
        """Whether all agree that this is the primary of the first slots."""
        return all(min(node.call("CLUSTER", "SLOTS"))[2][1] == primary.port
                   and b"cluster_state:ok" in node.call("CLUSTER", "INFO")
                   for node in self.members if node is not failed)


class Scenario:
    """The four job queues behind one proxy, and the events that they go through."""

    def __init__(self, nodes: Nodes, servers: SentinelGroup | Cluster):
        self.servers = servers
        self.queues: list[Queue] = []
        servers.detect_failures_after(PATIENT_MS)
        self.primary = self.wait(self.settled_primary, "the deployment is complete")
        self.proxy = start_proxy(nodes, *servers.words, *OPTIONS)
        self.queues = [Queue(each) for each in applications(nodes, self.proxy) if each.worker]

    def report(self) -> str:
        return "".join(f"\n{queue}" for queue in self.queues)

    def wait(self, condition: Callable, what: str):
        """Like wait_until, but fails as soon as a process of an application has ended."""
        def checked():
            ended = [each.folder.name for queue in self.queues
                     for each in (queue.worker, queue.producer) if not each.is_running()]
            assert not ended, f"ended: {ended}{self.report()}"
            return condition()
        return wait_until(checked, lambda: what + self.report(), WITHIN_S, every_s=0.1)

    def settled_primary(self) -> Node | None:
        """The primary, once the other voters follow it and could take its place."""
        leader = leader_of(self.servers.voters)
        others = [node.info("replication") for node in self.servers.voters if node is not leader]
        is_followed = leader and all(
            (each["master_port"], each["master_link_status"], each["quorum_complete"])
            == (str(leader.port), "up", "1") for each in others)
        return leader if is_followed and self.servers.names(leader) else None

    def fail_over(self, fail: Callable[[], object], recover: Callable[[], object]) -> None:
        old = self.primary
        others = [node for node in self.servers.voters if node is not old]
        fail()
        self.servers.detect_failures_after(QUICK_MS, old)
        self.wait(lambda: (new := leader_of(others)) and self.servers.names(new, old),
                  "the primary is replaced")
        self.servers.detect_failures_after(PATIENT_MS, old)
        recover()
        self.primary = self.wait(self.settled_primary, "the old primary follows the new one")

    def kill_primary(self) -> None:
        self.fail_over(self.primary.kill, self.primary.launch)

    def freeze_primary(self) -> None:
        self.fail_over(self.primary.pause, self.primary.resume)

    def replace_proxy(self) -> None:
        old = int(self.proxy.info("server")["process_id"])
        replace(self.proxy)
        # A process that has exited has no working directory, even before it is reaped.
        self.wait(lambda: not os.path.exists(f"/proc/{old}/cwd"), "the old proxy exits")

    def wait_idle(self) -> None:
        def blocked() -> set[bytes]:
            return set(re.findall(rb"flags=b .* cmd=(\w+)", self.primary.call("CLIENT", "LIST")))
        self.wait(lambda: blocked() >= {b"bzpopmin", b"blpop", b"brpop"}, "the workers are idle")

    def wait_for_runs_after(self, added: list[int]) -> None:
        self.wait(lambda: all(max(queue.runs(), default=0) > last
                              for queue, last in zip(self.queues, added)), "new jobs run")

    def added(self) -> list[int]:
        return [queue.added for queue in self.queues]

    def run_some_jobs(self) -> None:
        """Begins and ends with idle workers, and checks that no job has been lost so far."""
        self.wait_idle()
        before = self.added()
        for queue in self.queues * 3:
            queue.add()
        self.wait_for_runs_after(before)
        self.wait(lambda: all(queue.is_answered() and not queue.missing() for queue in self.queues),
                  "every acknowledged job runs")
        self.wait_idle()

    def add_jobs_until(self, done: threading.Event) -> None:
        while not done.wait(1 / JOBS_PER_S):
            for queue in filter(Queue.is_answered, self.queues):
                queue.add()

    def go_through_events(self, after_each: Callable[[], None]) -> None:
        for event in (self.kill_primary, self.freeze_primary, self.replace_proxy) * ROUNDS:
            print(f"{time.strftime('%X')} {event.__name__} after jobs {self.added()}", flush=True)
            event()
            after_each()

    def soak(self) -> None:
        def go_on() -> None:
            self.wait_for_runs_after(self.added())
            time.sleep(random.random())  # or each event would come just after the jobs have run

        done = threading.Event()
        load = threading.Thread(target=self.add_jobs_until, args=(done,))
        load.start()
        try:
            self.go_through_events(go_on)
        finally:
            done.set()
            load.join()
        self.run_some_jobs()

    def run(self) -> None:
        self.run_some_jobs()
        if IS_SOAK:
            self.soak()
        else:
            self.go_through_events(self.run_some_jobs)
        print(self.report())


def test_job_queues_survive_failures_in_a_sentinel_group(nodes: Nodes):
    Scenario(nodes, SentinelGroup(nodes)).run()


def test_job_queues_survive_failures_in_a_pinned_cluster(nodes: Nodes):
    Scenario(nodes, Cluster(nodes)).run()


test_job_queues_survive_failures_in_a_sentinel_group.limit_s = 3600 if IS_SOAK else 600
test_job_queues_survive_failures_in_a_pinned_cluster.limit_s = 3600 if IS_SOAK else 600
