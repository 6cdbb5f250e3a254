"""Random commands of all families, with odd words among them, on the server alone: whatever they
are, it stays up, its replica holds the same, and so does the server after a restart."""
import os
import random
import re

from lib.digest import first_difference
from lib.generate import Command, Generator, read_table, tokens_in, without_tokens
from lib.nodes import Node, Nodes
from lib.resp import Client, encode

COMMANDS = 1_000_000 if os.environ.get("BANYAN_SOAK") else 40_000
ROUND, BATCH = 2000, 100
FAMILIES = {"string", "bitmap", "hyperloglog", "generic", "list", "hash", "set", "sorted-set",
            "stream", "geo", "filter", "transactions", "pubsub"}
WAITING = re.compile("b[lrz]|wait|migrate")
SETTINGS = {"proto_max_bulk_len": "1mb", "enable_debug_command": "yes", "save": ["3600", "1"],
            "repl_diskless_sync_delay": 0}


def commands_of(client: Client) -> list[Command]:
    """Those that answer at once, and once."""
    chosen = []
    for name, command in sorted(read_table(client).items()):
        if command.group in FAMILIES and not WAITING.match(name) and "subscribe" not in name:
            known = tokens_in(command.arguments) - {b"BLOCK"}
            command.arguments = without_tokens(command.arguments, known)
            chosen.append(command)
    return chosen


def send_round(node: Node, generator: Generator) -> None:
    with node.client(timeout_s=60) as client:
        for _ in range(ROUND // BATCH):
            words = [generator.command()[1] for _ in range(BATCH)]
            client.send_raw(b"".join(encode(*each) for each in words) + encode("DISCARD"))
            for _ in range(BATCH + 1):
                client.read_reply()
        client.call("SELECT", 0)


def test_random_commands_leave_a_replica_and_a_restart_with_the_same(nodes: Nodes):
    node, replica = nodes.banyan(**SETTINGS), nodes.banyan(**SETTINGS)
    replica.follow(node)
    commands = commands_of(node.client())
    seed = int(os.environ.get("BANYAN_SEED", 1))
    for number in range(COMMANDS // ROUND):
        chosen = random.Random(seed + number).sample(commands, 40)
        send_round(node, Generator(chosen, seed + number, draws_odd=True))
        if number % 5 == 4:
            nodes.wait_in_step(node, replica)
            digest = node.call("DEBUG", "DIGEST")
            assert digest == replica.call("DEBUG", "DIGEST"), \
                f"seed {seed + number}: {first_difference(node.client(), replica.client())}"
        if number % 10 == 9:
            node.call("FLUSHALL")
    before = node.call("DEBUG", "DIGEST")
    assert node.restart().call("DEBUG", "DIGEST") == before


test_random_commands_leave_a_replica_and_a_restart_with_the_same.limit_s = 3600
