#!/usr/bin/env python3
"""Sends one stream of random commands to our server and to a reference server, and compares every
reply, and at intervals what both hold. A difference is shrunk to a short list of commands.

The commands are those of our COMMAND table that the reference knows too, of the chosen families;
some run in scripts.
They come in rounds: a round begins with empty servers and ends with a look at every key and at
DEBUG DIGEST. The same seed gives the same commands.

The reference is redis-server, or with --peer the current Redis or Valkey. Each of those is also a
replica of our server, and has a replica of ours. After each round the replicas must hold what
their primaries hold, and after some rounds they take a new snapshot and are compared again. With
--twin, the same is done with another build of our own server, and the digests must be equal too.

With the current Redis, the rounds take turns to stress one kind of input (THEMES), and their
keyspace events and counters must agree too.
"""
import argparse
import os
import random
import re
import sys
import time
from dataclasses import dataclass, field
from itertools import zip_longest
from pathlib import Path

TESTS = Path(__file__).resolve().parent
sys.path[:0] = [str(TESTS), str(TESTS.parent / "tools")]

from devkit import crashes
from devkit.common import Tally, failure, say
from lib import data_disk, own_network, peers
from lib.compare import PARTS_FROM, agree, plain
from lib.digest import first_difference
from lib.followers import Follower, Twin
from lib.generate import Command, Generator, read_table, tokens_in, without_tokens
from lib.nodes import Node, Nodes, Skip
from lib.random_scripts import random_script
from lib.resp import Client, Reply, encode
from lib.transcript import escape

FAMILIES = ["string", "bitmap", "hyperloglog", "generic", "list", "hash", "set", "sorted-set",
            "stream", "geo", "array"]
LEFT_OUT = {"wait", "waitaof", "migrate", "pfselftest", "object help", "xgroup help", "xinfo help",
            "xinfo stream", "xinfo consumers",  # they tell what 7.0 lacks
            "zremrangebylex",  # what it leaves is not said where scores differ
            "xsetid"}                           # 7.0 does not look at deleted entries
BLOCKING = re.compile("b[lrz]")  # the others wait only if told to
# Ids by the clock; waiting; orders that are not guaranteed: by member where scores differ, by
# weights that are equal.
AVOIDED = {b"*", b"BLOCK", b"BYLEX", b"BY"}
SETTINGS = {"proto-max-bulk-len": "1mb", "enable-debug-command": "yes"}
ROUND = 400        # commands between two looks at everything
SCRIPTS = 0.05     # so many of them are scripts
PAYLOAD_ROUNDS = 8
COPY_EVERY = 10    # rounds between two snapshots for the replicas
BATCH = 100        # commands sent in one go
FAILURES_MAX = 10  # different ones, before it gives up
THEMES = ["nothing", "mistakes and missing keys", "the past", "extreme numbers", "a full memory"]
COUNTERS = """local stats = redis.call('INFO', 'stats')
return {stats:match('expired_keys:%d+'), stats:match('expired_subkeys:%d+')}"""
END = b"$14\r\nend-of-a-batch\r\n"


@dataclass
class Sent:
    command: Command | None  # None: one of the rig's own
    words: list[bytes]
    parts: list["Sent"] = field(default_factory=list)  # of a script: what it runs

    def difference(self, ours: Reply, theirs: Reply, peer: str) -> str | None:
        """What kind of one there is between two replies; of a script, in one of its commands."""
        if self.parts and isinstance(ours.value, list) and isinstance(theirs.value, list) and \
                len(ours.value) == len(theirs.value):
            found = (part.difference(one, other, peer)
                     for part, one, other in zip(self.parts, ours.value, theirs.value))
            return next(filter(None, found), None)
        if agree(self.command, self.words, ours, theirs, peer):
            return None
        name = self.command.name if self.command else self.words[0].decode()
        return f"{name}: {ours.kind} {theirs.kind}"


@dataclass
class Difference:
    sent: Sent
    ours: Reply
    theirs: Reply
    kind: str


class ServerGone(Exception):
    """A server died or hangs."""


class Pair:
    """A connection to each of the servers."""

    def __init__(self, ours: int, theirs: int, peer: str = ""):
        self.peer = peer
        self.ports = (ours, theirs)
        self.clients: list[Client] = []
        self.listeners: list[Client] = []  # for keyspace events
        self.known: set[str] = set()  # kinds of differences that are reported already

    def begin(self, protocol: int) -> None:
        """New connections to empty servers."""
        for client in self.clients + self.listeners:
            client.close()
        self.clients = [Client(port, timeout_s=30) for port in self.ports]
        for client in self.clients:
            client.call("HELLO", protocol)
            client.call("FLUSHALL")
        if self.peer != "redis":
            return
        for client in self.clients:
            client.call("CONFIG", "SET", "maxmemory", 0, "notify-keyspace-events", "EA")
            client.call("CONFIG", "RESETSTAT")
        self.listeners = [Client(port, timeout_s=30) for port in self.ports]
        for listener in self.listeners:
            listener.call("PSUBSCRIBE", "__keyevent@*")

    def compare_events(self, last: Sent) -> Difference | None:
        """The first difference in the events of a key since begin()."""
        heard: list[list[tuple[bytes, bytes]]] = []
        for listener in self.listeners:
            listener.send("PING")
            events = []
            while (message := listener.answer())[0] != b"pong":
                events.append((message[3], message[2].partition(b":")[2]))
            heard.append(sorted(events, key=lambda event: event[0]))
        for key in sorted({key for events in heard for key, _ in events}):
            ours, theirs = ([name for of, name in events if of == key] for events in heard)
            for one, other in zip_longest(ours, theirs, fillvalue=b"none"):
                if one == other:
                    continue
                if (kind := f"event: {one.decode()} {other.decode()}") in self.known:
                    break
                return Difference(last, Reply("$", b" ".join(ours)), Reply("$", b" ".join(theirs)),
                                  kind)
        return None

    def exchange(self, batch: list[Sent]) -> Difference | None:
        """The first difference in the replies, if there is one."""
        data = b"".join(encode(*sent.words) for sent in batch) + encode("ECHO", "end-of-a-batch")
        for client in self.clients:
            client.send_raw(data)
        raw = [self.read_to_end(client, batch) for client in self.clients]
        if raw[0] == raw[1]:
            return None
        for sent in batch:
            replies = [client.read_reply() for client in self.clients]
            kind = sent.difference(*replies, self.peer)
            if kind and kind not in self.known:
                return Difference(sent, *replies, kind)
        for client in self.clients:
            client.read_reply()
        return None

    def read_to_end(self, client: Client, batch: list[Sent]) -> bytes:
        """All replies of a batch. They stay in the client's buffer unless both sides' are equal."""
        deadline = time.monotonic() + client.timeout_s
        try:
            while not client.buffer.endswith(END):
                client._more(deadline)
        except OSError as error:
            who = "ours" if client is self.clients[0] else "reference"
            raise ServerGone(f"{who}: {error}") from None
        return client.buffer

    def forget(self) -> None:
        for client in self.clients:
            client.buffer.clear()


def own(*words: str | bytes) -> Sent:
    return Sent(None, [word if isinstance(word, bytes) else word.encode() for word in words])


def look_at(generator: Generator) -> list[Sent]:
    looks, has_scores = [], {"sorted-set", "geo"} & set(generator.groups)
    # Redis takes the digest of an array from every index up to the highest, which may never end.
    has_arrays = "array" in generator.groups
    for key in generator.keys():
        looks += [own("TYPE", key), own("OBJECT", "ENCODING", key)]
        if has_arrays:  # compare_data() reads their elements
            continue
        # 7.0 takes the digest of a score's 17 digits.
        looks.append(own("ZRANGE", key, "0", "-1", "WITHSCORES") if has_scores
                     else own("DEBUG", "DIGEST-VALUE", key))
    return looks if has_scores or has_arrays else [*looks, own("DEBUG", "DIGEST")]


def consumers_of(name: str, words: list[bytes]) -> list[tuple[bytes, bytes, bytes]]:
    """Key, group and consumer that the command makes: 7.0 makes them only if it must."""
    if name in ("xclaim", "xautoclaim") and len(words) > 3:
        return [(words[1], words[2], words[3])]
    upper = [word.upper() for word in words]
    if name != "xreadgroup" or not {b"GROUP", b"STREAMS"} <= set(upper):
        return []
    group, streams = upper.index(b"GROUP"), upper.index(b"STREAMS")
    keys = words[streams + 1:streams + 1 + (len(words) - streams - 1) // 2]
    return [(key, *words[group + 1:group + 3]) for key in keys if len(words) > group + 2]


def round_of(generator: Generator, count: int) -> list[Sent]:
    stream = []
    for _ in range(count):
        if generator.chance(SCRIPTS):
            script = random_script(generator)
            stream.append(Sent(None, script.words, [Sent(*part) for part in script.commands]))
            continue
        command, words = generator.command()
        for names in consumers_of(command.name, words):
            if not any(b"\0" in name for name in names):  # Redis cuts what it quotes there
                stream.append(own("XGROUP", "CREATECONSUMER", *names))
        if "rand" in command.name:  # a spoilt word may ask for more answers than memory can hold
            words = [b"-9" if re.fullmatch(rb"-\d{5,18}", word) else word for word in words]
        stream.append(Sent(command, words))
        if command.name == "spop" and len(words) > 1:  # what it left is random
            stream.append(own("DEL", words[1]))
        stores = [i + 1 for i, word in enumerate(words[:-1])
                  if command.name.startswith("georadius") and word.upper().startswith(b"STORE")]
        if len(stores) > 1:  # we refuse it
            stream += [own("SET", words[i], "x") for i in stores]
    return stream


def round_with_theme(generator: Generator, count: int, theme: str) -> list[Sent]:
    if theme == "mistakes and missing keys":
        generator.spoils = 0.4
        return [sent for _ in range(0, count, 10)
                for sent in (own("FLUSHALL"), *round_of(generator, 10))]
    if theme == "a full memory":
        return [*round_of(generator, count // 2), own("CONFIG", "SET", "maxmemory", "1"),
                *round_of(generator, count // 2), own("CONFIG", "SET", "maxmemory", "0")]
    if theme == "the past":
        generator.past = 0.8
    if theme == "extreme numbers":
        generator.extremes = 0.3
    return round_of(generator, count)


def run_stream(pair: Pair, stream: list[Sent], protocol: int) -> tuple[int, Difference] | None:
    """The first difference and how many commands were sent up to it."""
    pair.begin(protocol)
    for at in range(0, len(stream), BATCH):
        batch = stream[at:at + BATCH]
        if difference := pair.exchange(batch):
            return next(at + i + 1 for i, sent in enumerate(batch) if sent is difference.sent), \
                difference
        pair.forget()
    difference = pair.compare_events(stream[-1])
    return (len(stream), difference) if difference else None


def shrink(pair: Pair, stream: list[Sent], protocol: int) -> tuple[list[Sent], Difference]:
    """A short stream that still ends in a difference."""
    end, difference = run_stream(pair, stream, protocol)
    stream = stream[:end]
    size = len(stream) // 2
    while size > 0:
        at = 0
        while at < len(stream) - 1:
            shorter = stream[:at] + stream[min(at + size, len(stream) - 1):]
            found = run_stream(pair, shorter, protocol)
            if found and found[1].kind == difference.kind:
                end, difference = found
                stream = shorter[:end]
            else:
                at += size
        size //= 2
    return stream, difference


def spelled(words: list[bytes]) -> str:
    return " ".join(word.decode() if re.fullmatch(rb"[\w.*#-]+", word) else f'"{escape(word)}"'
                    for word in words)


def described(stream: list[Sent], difference: Difference, again: str) -> str:
    return "\n      ".join([
        difference.kind, f"ours:      {plain(difference.ours)[:500]}",
        f"reference: {plain(difference.theirs)[:500]}", f"again:     {again}",
        *("> " + spelled(sent.words)[:300] for sent in stream)])


def fail(name: str, why: str) -> Tally:
    say(f"FAIL  {why}")
    return failure(f"differential: {name}", why, may_be_flaky=True)


@dataclass
class Rig:
    pair: Pair
    commands: list[Command]
    options: argparse.Namespace
    followers: list[Follower]
    payloads: list[bytes] = field(default_factory=list)

    def some_commands(self, seed: int) -> list[Command]:
        """Those of a few families: so they meet in the same keys."""
        families = sorted({command.group for command in self.commands})
        chosen = random.Random(seed).sample(families, min(3, len(families)))
        return [command for command in self.commands if command.group in chosen]

    def collect_payloads(self) -> None:
        """For RESTORE: what the reference makes of the values that some rounds leave, always the
        same rounds."""
        reference = self.pair.ports[1]
        for seed in range(PAYLOAD_ROUNDS):
            generator = Generator(self.some_commands(seed), seed)
            with Client(reference) as client:
                client.call("FLUSHALL")
                client.pipeline([tuple(sent.words) for sent in round_of(generator, ROUND)])
                dumps = client.pipeline([("DUMP", key) for key in generator.keys()
                                         if client.call("TYPE", key) != "array"])  # see look_at()
                self.payloads += [dump for dump in dumps if isinstance(dump, bytes)]

    def run(self) -> Tally:
        self.collect_payloads()
        tally, done, seed = Tally(), 0, self.options.seed
        while done < self.options.commands and tally.failed < FAILURES_MAX:
            generator = Generator(self.some_commands(seed), seed, self.payloads)
            if self.options.peer:
                generator.avoids = PARTS_FROM[self.options.peer]
            count = min(ROUND, self.options.commands - done)
            if self.options.peer == "redis":
                stream = round_with_theme(generator, count, THEMES[seed % len(THEMES)])
                stream.append(own("EVAL", COUNTERS, "0"))
            else:
                stream = round_of(generator, count)
            if self.options.peer != "valkey":  # whose encodings and digests are its own
                stream += look_at(generator)
            protocol = 2 + seed % 2
            found = run_stream(self.pair, stream, protocol)
            # Keys can expire on one server while the other still runs the command.
            if found and run_stream(self.pair, stream, protocol):
                self.on_difference(stream, protocol, seed, tally)
            else:
                if found:
                    say(f"once, and not again: {found[1].kind}, seed {seed}")
                tally.add(self.compare_data(seed))
            done += ROUND
            seed += 1
        return tally

    def again(self, seed: int) -> str:
        peer = f" --peer {self.options.peer}" if self.options.peer else ""
        peer += f" --twin {self.options.twin}" if self.options.twin else ""
        return f"./dev differential --seed {seed} --commands {ROUND} " \
               f"--families {','.join(self.options.families)}{peer}"

    def compare_data(self, seed: int) -> Tally:
        """Of the two primaries, whose clocks differ, and of each with its replica."""
        if self.followers:
            one, other = (follower.clients[0] for follower in self.followers)
            if difference := first_difference(one, other, with_expiry=False):
                return fail(f"data, seed {seed}",
                            f"the data differ: {difference}\n      again:     {self.again(seed)}")
        for follower in self.followers:
            way, difference = "the stream", follower.difference()
            if not difference and seed % COPY_EVERY == 0:
                follower.copy_anew()
                way, difference = "a snapshot", follower.difference()
            if difference:
                tally = fail(f"{follower.name}, seed {seed}",
                             f"{follower.name}, by {way}: {difference}\n"
                             f"      again:     {self.again(seed)}")
                follower.copy_anew()
                return tally
        return Tally(passed=1)

    def on_difference(self, stream: list[Sent], protocol: int, seed: int, tally: Tally) -> None:
        shrunk, difference = shrink(self.pair, stream, protocol)
        self.pair.known.add(difference.kind)
        for follower in self.followers:
            follower.copy_anew()
        tally.add(fail(f"{difference.kind}, seed {seed}",
                       described(shrunk, difference, self.again(seed))))


def common_commands(ours: Client, theirs: Client, families: list[str]) -> list[Command]:
    """What both have, without what blocks or newer options."""
    table, reference = read_table(ours), read_table(theirs)
    chosen = []
    for name, command in sorted(table.items()):
        if name not in reference or command.group not in families or name in LEFT_OUT \
                or "blocking" in command.flags and BLOCKING.match(name):
            continue
        known = tokens_in(reference[name].arguments) - AVOIDED
        command.arguments = without_tokens(command.arguments, known)
        chosen.append(command)
    return chosen


def start_servers(nodes: Nodes, options: argparse.Namespace) -> tuple[Node, Node, list[Follower]]:
    settings, peer = options.settings, options.peer
    if not peer and not options.twin:
        disk = data_disk.EAGER if options.on_disk else {}
        return nodes.banyan(**settings, **disk), nodes.redis(**settings), []
    if peer and not peers.server(peer).exists():
        raise Skip(f"the peer {peer} is not installed; ./dev setup installs it")
    settings = {**settings, "repl-diskless-sync-delay": 0}
    name, program = (peer, peers.server(peer)) if peer else ("the twin", options.twin.absolute())
    ours, theirs = nodes.banyan(**settings), nodes.start(program, settings)
    kind = Follower if peer else Twin
    return ours, theirs, [
        kind(nodes, f"{name} as our replica", ours, nodes.start(program, settings)),
        kind(nodes, f"our replica of {name}", theirs, nodes.banyan(**settings))]


def run(nodes: Nodes, options: argparse.Namespace) -> Tally:
    ours, theirs, followers = start_servers(nodes, options)
    commands = [command
                for command in common_commands(ours.client(), theirs.client(), options.families)
                if command.words[0].decode() not in options.without]
    if not commands:
        raise Skip(f"no commands of {','.join(options.families)}")
    say(f"{len(commands)} commands of {', '.join(sorted({c.group for c in commands}))}")
    started = time.monotonic()
    try:
        tally = Rig(Pair(ours.port, theirs.port, options.peer), commands, options, followers).run()
    except (OSError, ServerGone) as error:
        return fail("a server is gone", f"{error}\n{nodes.logs()}")
    tally.tests["differential"] = time.monotonic() - started
    say(f"in {tally.tests['differential']:.1f} s")
    return tally


def main() -> int:
    arguments = argparse.ArgumentParser(prog="./dev differential", description=__doc__)
    arguments.add_argument("--seed", type=int, default=1)
    arguments.add_argument("--commands", type=int, default=100_000)
    arguments.add_argument("--families", default=",".join(FAMILIES), metavar="NAME,NAME",
                           type=lambda text: text.split(","))
    arguments.add_argument("--without", default="", metavar="NAME,NAME",
                           type=lambda text: set(text.split(",")), help="commands to leave out")
    arguments.add_argument("--peer", choices=["redis", "valkey"], default="",
                           help="the reference is Redis 8.8 or Valkey 9.1, not redis-server")
    arguments.add_argument("--twin", type=Path, metavar="PROGRAM",
                           help="the reference is this banyan-server, such as one for ARM")
    arguments.add_argument("--on-disk", action="store_true",
                           help="our server moves all values to disk before each command")
    arguments.add_argument("--server", help="our server program")
    arguments.add_argument("--tally", type=Path, help="leave the counts in this file")
    options = arguments.parse_args()
    if options.server:
        os.environ["BANYAN_SERVER"] = str(Path(options.server).resolve())
    if isinstance(options.families, str):
        options.families = options.families.split(",")
    options.settings = SETTINGS
    own_network.enter()
    crashes.watch_children()
    nodes = Nodes()
    try:
        tally = run(nodes, options)
    except Skip as reason:
        say(f"skip  {reason}")
        tally = Tally(skipped=1)
    finally:
        crashes.print_reports(nodes.folder)
        nodes.close()
    tally.save(options.tally) if options.tally else say(tally.line())
    return 1 if tally.failed else 0


if __name__ == "__main__":
    sys.exit(main())
