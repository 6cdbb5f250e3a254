"""Random scripts of several commands, for comparing two servers.

Each command's reply is one element of the script's reply. Keys come as KEYS, other words as ARGV or
literally; some commands run twice, or depend on the reply of one before.
"""
import random
import re
from dataclasses import dataclass

from .compare import ALLOWED, BY_CLOCK, STEPS
from .generate import Command, Generator

COMMANDS_MAX = 6
# Those whose replies are partly chance, or leave it in the data, and then in the script.
UNTOLD = re.compile("spop|.*rand.*|x(read|)(group|claim|autoclaim).*|sort.*")


@dataclass
class Script:
    commands: list[tuple[Command, list[bytes]]]
    words: list[bytes]  # of the EVAL


def is_certain(command: Command) -> bool:
    """Whether its replies are the same on both servers."""
    return command.name not in BY_CLOCK | STEPS and \
        not any(tip.startswith("nondeterministic") for tip in command.tips) and \
        not any(re.fullmatch(known.command, command.name)
                for allowed in ALLOWED.values() for known in allowed)


class Writer:
    def __init__(self, chance: random.Random, keys: set[bytes]):
        self.random = chance
        self.known_keys = keys
        self.keys: list[bytes] = []
        self.arguments: list[bytes] = []

    def word(self, word: bytes) -> str:
        if word in self.known_keys:
            if word not in self.keys:
                self.keys.append(word)
            return f"KEYS[{self.keys.index(word) + 1}]"
        if re.fullmatch(rb"[A-Za-z]+", word) and self.random.random() < 0.7:
            return f"'{word.decode()}'"
        self.arguments.append(word)
        return f"ARGV[{len(self.arguments)}]"

    def statement(self, number: int, command: Command, words: list[bytes], certain: int) -> str:
        """`certain`: the number of a command before whose reply is the same everywhere, or 0."""
        call = f"redis.pcall({', '.join(map(self.word, words))})"
        statement = f"replies[{number}] = {call}"
        kind = self.random.randrange(8)
        if kind == 0 and command.arity != 1:
            return f"for _ = 1, 2 do {statement} end"
        if kind == 1 and certain:
            return f"if type(replies[{certain}]) == 'table' then {statement} " \
                   f"else replies[{number}] = 'left out' end"
        if kind == 2:
            return f"{statement} replies[{number}] = replies[{number}] or false"
        return statement


def random_script(generator: Generator) -> Script:
    commands: list[tuple[Command, list[bytes]]] = []
    writer = Writer(generator.random, set(generator.keys()))
    lines, certain = ["local replies = {}"], 0
    for _ in range(generator.random.randrange(2, COMMANDS_MAX + 1)):
        command, words = generator.command()
        if UNTOLD.fullmatch(command.name):
            continue
        commands.append((command, words))
        lines.append(writer.statement(len(commands), command, words, certain))
        if is_certain(command):
            certain = len(commands)
    text = "\n".join([*lines, "return replies"]).encode()
    return Script(commands, [b"EVAL", text, b"%d" % len(writer.keys), *writer.keys,
                             *writer.arguments])
