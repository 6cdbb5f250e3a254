"""banyan-proxy --non-atomic: in quorum mode, pops from several shards lose and repeat nothing while
primaries fail. BANYAN_POPS sets the number of jobs."""
import os
import random
import threading
from collections import Counter

from lib.cluster import make_cluster, slot_of
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy
from lib.resp import ReplyError
from lib.wait import wait_until
from quorum.quorum_cluster_test import wait_voters

JOBS = int(os.environ.get("BANYAN_POPS", "6000"))
FAILOVERS = max(2, JOBS // 12_500)
QUEUES = ["b", "c", "a", "d"]  # two on each shard
WORKERS = 8


class Workers:
    """Pop jobs, but only as many as they are allowed to, so that each failover meets some."""

    def __init__(self, proxy: Node):
        self.jobs: list[int] = []
        self.errors: list[str] = []
        self.allowed, self.is_over = 0, False
        self.changed = threading.Condition()
        self.threads = [threading.Thread(target=self.work, args=(proxy, seed), daemon=True)
                        for seed in range(WORKERS)]
        for thread in self.threads:
            thread.start()

    def work(self, proxy: Node, seed: int) -> None:
        chance = random.Random(seed)
        with proxy.client(timeout_s=120) as client:
            while not self.is_over:
                with self.changed:
                    self.changed.wait_for(lambda: len(self.jobs) < self.allowed)
                try:
                    if popped := client.call("BRPOP", *chance.sample(QUEUES, len(QUEUES)), 1):
                        self.jobs.append(int(popped[1]))
                except ReplyError as error:
                    self.errors.append(str(error))

    def allow(self, count: int) -> None:
        with self.changed:
            self.allowed = count
            self.changed.notify_all()

    def wait_for(self, count: int) -> None:
        wait_until(lambda: len(self.jobs) >= count,
                   lambda: f"{count} jobs, not {len(self.jobs)}; {self.errors[-3:]}", 120, 0.002)


def wait_for_primary(members: list[Node]) -> Node:
    return wait_until(lambda: [node for node in members if node.call("ROLE")[0] == b"master"],
                      "one of them leads", 60)[0]


def test_pops_lose_and_repeat_nothing_through_failovers(nodes: Nodes):
    assert [slot_of(queue) // 8192 for queue in QUEUES] == [0, 0, 1, 1]
    primaries, replicas = make_cluster(nodes, 2, 4, repl_ack_mode="quorum", appendonly="yes")
    shards = [[primaries[at], *replicas[at::2]] for at in range(2)]
    for shard in shards:
        wait_voters(shard)
    proxy = start_proxy(nodes, f"redis+cluster://{primaries[0].address}", "--non-atomic",
                        "--workers", "2")
    for at, queue in enumerate(QUEUES):
        proxy.call("LPUSH", queue, *range(at, JOBS, len(QUEUES)))
    workers, share = Workers(proxy), JOBS // (FAILOVERS + 1)
    for number in range(FAILOVERS):
        shard = shards[number % 2]
        primary = wait_for_primary(shard)
        workers.allow((number + 1) * share)
        workers.wait_for(number * share + share // 4)
        primary.kill()
        workers.wait_for((number + 1) * share)
        wait_for_primary([node for node in shard if node is not primary])
        primary.start().wait_link_up(60)
        wait_voters(shard)
    workers.allow(2 * JOBS)
    workers.wait_for(JOBS)
    workers.is_over = True
    for thread in workers.threads:
        thread.join()
    assert [job for job, count in Counter(workers.jobs).items() if count > 1] == []
    assert sorted(workers.jobs) == list(range(JOBS)) and proxy.call("EXISTS", *QUEUES) == 0
    assert all(error.startswith(("UNCERTAIN", "TRYAGAIN")) for error in workers.errors)


test_pops_lose_and_repeat_nothing_through_failovers.limit_s = 180 + JOBS // 200
