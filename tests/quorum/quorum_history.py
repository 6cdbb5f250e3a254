#!/usr/bin/env python3
"""Three voters under three Sentinels, each pair on a machine of its own, that die, freeze, lose
each other in one direction or both, and have clocks that run wrong: whether each key has one order
of its writes and reads that explains all answers (lib/registers.py)."""
import argparse
import random
import shutil
import signal
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from sentinel.lease_test import Group
from lib.mishaps import Mishaps
from lib.nodes import Nodes, end_of
from lib.registers import NEVER, RegisterClient, Registers
from lib.resp import Client
from lib.wait import wait_until

CLIENTS = 6
PATIENCE_S = 90.0


class Voters(Mishaps):
    def __init__(self, nodes: Nodes, chance: random.Random):
        super().__init__(nodes, chance)
        self.group = Group(nodes, self.network.machines, has_quorum=True, threads=2,
                           **{"linearizable-reads": "yes", "appendonly": "yes",
                              "appendfsync": "always", "repl-diskless-sync-delay": 0})
        self.servers = self.group.data

    def connect(self, chance: random.Random) -> Client:
        """From any machine to any."""
        host, port = chance.choice(self.group.addresses)
        with self.group.on(chance.randrange(3)):
            return Client(port, host=host, timeout_s=3)

    def check_alive(self) -> None:
        for node in [*self.group.data, *self.group.sentinels]:
            assert node.is_running(), f"{node.folder.name} has ended:\n{end_of(node.log())}"


def judge(nodes: Nodes, seed: int, seconds: float, requests_per_s: float) -> list[str]:
    """What no order explains. Prints a line that sums up."""
    chance = random.Random(seed)
    voters, registers = Voters(nodes, chance), Registers()
    clients = [RegisterClient(voters.connect, registers, seed + at,
                              pause_s=CLIENTS / requests_per_s) for at in range(CLIENTS)]
    strikes: list[str] = []
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(chance.random())
        voters.check_alive()
        strikes.append(voters.strike(voters.group.primary()))
        before = sum(client.done for client in clients)
        wait_until(lambda: sum(client.done for client in clients) > before + 100,
                   f"clients are served again (seed {seed}: {strikes[-5:]})", PATIENCE_S)
    voters.group.wait_whole()
    voters.check_alive()
    for client in clients:
        client.is_over = True
    for client in clients:
        client.join(20)
    wrong = registers.judge()
    reads = [read for each in registers.reads.values() for read in each]
    writes = [write for each in registers.writes.values() for write in each]
    assert len(reads) > 100
    refused = sum(write.is_refused for write in writes)
    unknown = sum(write.acknowledged == NEVER for write in writes) - refused
    print(f"seed {seed}: {len(reads)} reads, {len(writes)} writes ({refused} refused, {unknown} "
          f"unknown), {dict(sorted(voters.counts.items()))}, {len(wrong)} violations", flush=True)
    return [*wrong, *strikes] if wrong else []


def main() -> int:
    arguments = argparse.ArgumentParser(prog="./dev history quorum", description=__doc__)
    arguments.add_argument("--minutes", type=float, default=5)
    arguments.add_argument("--seed", type=int, default=int(time.time()))
    arguments.add_argument("--rate", type=float, default=300, help="requests per second")
    arguments.add_argument("--record", type=Path, help="a folder for the files of the servers, "
                                                       "if there is a violation")
    options = arguments.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("it was told to end"))
    nodes = Nodes()
    wrong = ["it did not end"]
    try:
        wrong = judge(nodes, options.seed, options.minutes * 60, options.rate)
        print("\n".join(wrong[:50]))
        return 1 if wrong else 0
    finally:
        if wrong and options.record:
            shutil.copytree(nodes.folder, options.record, dirs_exist_ok=True)
        nodes.close()


if __name__ == "__main__":
    sys.exit(main())
