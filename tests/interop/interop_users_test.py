"""Random ACL rules give users the same rights here and in redis-server."""
import os
import random
import re

from lib.generate import Command, Generator, read_table, tokens_in, without_tokens
from lib.nodes import Nodes
from lib.resp import Client, Reply, encode

SEED = int(os.environ.get("BANYAN_SEED", "1"))  # another one: BANYAN_SEED=7 python3 tests/run.py …
ROUNDS = 4000 if "BANYAN_SOAK" in os.environ else 250
COMMANDS = 40  # that are tried with each set of rules
PATTERNS = ("*", "stri*", "list?", "*1", "[sg]*", "gene0", "hash1", "s*t1", "st\\ri0", "", "k")


def ask(client: Client, requests: list[list[bytes]]) -> list[Reply]:
    client.send_raw(b"".join(encode(*words) for words in requests))
    return [client.read_reply() for _ in requests]


def same_in_both(ours: Client, theirs: Client) -> list[Command]:
    """Commands in the same categories, with the options that both know."""
    table, reference = read_table(ours), read_table(theirs)

    def categories(client: Client) -> dict[bytes, set[bytes]]:
        found: dict[bytes, set[bytes]] = {}
        for category in client.call("ACL", "CAT"):
            for name in client.call("ACL", "CAT", category):
                found.setdefault(name, set()).add(category)
        return found
    here, there = categories(ours), categories(theirs)
    chosen = []
    for name, command in sorted(table.items()):
        full = b"|".join(command.words)
        if name not in reference or here.get(full) != there.get(full) \
                or here.get(command.words[0]) != there.get(command.words[0]):
            continue
        known = tokens_in(reference[name].arguments)
        command.arguments = without_tokens(command.arguments, known)
        chosen.append(command)
    return chosen


class Rules:
    """Draws rules about these commands."""

    def __init__(self, commands: list[Command], categories: list[bytes], seed: int):
        self.random = random.Random(seed)
        self.commands = commands
        self.categories = categories

    def rule(self) -> str:
        draw = self.random.random
        sign, pattern = self.random.choice("+-"), self.random.choice(PATTERNS)
        name = b"|".join(self.random.choice(self.commands).words).decode()
        kinds = {
            0.25: f"{sign}@{self.random.choice(self.categories).decode()}",
            0.50: sign + (name if draw() < 0.8 else name.split("|")[0].upper()),
            0.55: f"+{name}|{self.random.choice(('stri0', 'list1', 'GET', ''))}",
            0.75: self.random.choice(("~", "~", "%R~", "%W~", "%rw~")) + pattern,
            0.82: "&" + pattern,
            0.95: self.random.choice(("allkeys", "resetkeys", "allchannels", "resetchannels",
                                      "+@all", "-@all", "clearselectors", "~*", "&*")),
            1.00: self.random.choice(("nonsense", "+nothing", "-@nothing", "%X~a", "")),
        }
        at = draw()
        return next(rule for end, rule in kinds.items() if at < end)

    def draw(self) -> list[str]:
        """Mostly some that open much, so that the others matter."""
        rules = self.random.choice((["+@all"], ["+@all", "~*"], ["+@read", "+@write"], []))
        rules += [self.rule() for _ in range(self.random.randrange(8))]
        for _ in range(self.random.choice((0, 0, 1, 2))):
            inner = " ".join(self.rule() for _ in range(self.random.randrange(1, 5)))
            rules.append(f"({inner})")
        return [*rules, "resetkeys"] if self.random.random() < 0.05 else rules


def meaning(reply: Reply) -> object:
    """What DRYRUN tells, in the words of no version."""
    text = reply.value if isinstance(reply.value, str) else (reply.value or b"").decode("latin1")
    found = re.search(r"(?:run|access) the '(.*)' (command|key|channel)$", text, re.DOTALL)
    return found.groups() if found else text


def test_random_rules_mean_the_same_as_in_redis(nodes: Nodes):
    ours, theirs = (node.client(timeout_s=30) for node in (nodes.banyan(), nodes.redis()))
    commands = same_in_both(ours, theirs)
    assert len(commands) > 250, len(commands)
    categories = [name for name in ours.call("ACL", "CAT") if name in theirs.call("ACL", "CAT")]
    denied, allowed = 0, 0
    for seed in range(SEED, SEED + ROUNDS):
        rules, generator = Rules(commands, categories, seed).draw(), Generator(commands, seed)
        order = [b"ACL", b"SETUSER", b"u", b"reset", *(rule.encode() for rule in rules)]
        (here,), (there,) = ask(ours, [order]), ask(theirs, [order])
        assert here == there, f"seed {seed}: {rules}\nours:   {here}\ntheirs: {there}"
        if here.kind == "-":
            continue
        tried = [generator.command()[1] for _ in range(COMMANDS)]
        # "*" does not match an empty key in Redis.
        tried = [words for words in tried if b"" not in words and b"\0" not in b"".join(words)]
        dry = [[b"ACL", b"DRYRUN", b"u", *words] for words in tried]
        # In a command that is wrong, each server may find other keys. Where Redis finds an error it
        # checks none: `PFMERGE key` needs no right to the key.
        asked = [[b"COMMAND", b"GETKEYS", *words] for words in tried]
        is_alike = [a == b and "Invalid arguments" not in str(a.value)
                    for a, b in zip(ask(ours, asked), ask(theirs, asked))]
        for words, here, there, alike in zip(tried, ask(ours, dry), ask(theirs, dry), is_alike):
            if not alike or "-" in (here.kind, there.kind):
                continue
            assert meaning(here) == meaning(there), \
                f"seed {seed}: {rules}\n{words}\nours:   {here}\ntheirs: {there}"
            denied, allowed = denied + (here.kind == "$"), allowed + (here.kind == "+")
    assert min(denied, allowed) > ROUNDS, f"{denied} denied, {allowed} allowed: all too alike"
