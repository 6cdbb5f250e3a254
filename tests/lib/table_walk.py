"""Makes examples of each command and option in a server's table, together with data to run them on.
A test that uses them covers a new command without being changed."""
from collections.abc import Iterator

from .cluster import slot_of
from .generate import BY_TYPE, Command, Generator, tokens_in
from .ports import free_port
from .resp import Client, ReplyError

TAG = b"{t}"
SCRIPT = b"return redis.call('GET', KEYS[1] or '{t}string0')"
LIBRARY = b"#!lua name=walk\nredis.register_function('f', function(keys) return #keys end)"
ATTEMPTS_MAX = 400
# The commands that create a key of each group. The key follows their first word.
MAKERS: dict[str, list[tuple]] = {
    "string": [("SET", 10)],
    "generic": [("RPUSH", 1, 0), ("PEXPIREAT", 4_102_444_800_000)],
    "bitmap": [("SET", "bits")],
    "list": [("RPUSH", "a", "b", "c", 1)],
    "set": [("SADD", "a", "b", "c", 1)],
    "sorted-set": [("ZADD", 0, "a", 1, "b", 2, "c")],
    "hash": [("HSET", "a", 1, "b", 2, "c", 3),
             ("HPEXPIREAT", 4_102_444_800_000, "FIELDS", 2, "a", "b")],
    "geo": [("GEOADD", 13.361389, 38.115556, "a", 15.087269, 37.502669, "b")],
    "hyperloglog": [("PFADD", "x")],
    "stream": [("XADD", "1-0", "a", 1), ("XADD", "2-0", "a", 2), ("XADD", "3-0", "a", 3)],
    "array": [("ARSET", 0, *range(12))],
    "json": [("JSON.SET", "$", '{"a":[1,2],"b":2,"c":"text","d":true}')],
    "bf": [("BF.ADD", "x")],
    "cf": [("CF.ADD", "a")],
    "cms": [("CMS.INITBYDIM", 20, 2), ("CMS.INCRBY", "a", 1)],
    "topk": [("TOPK.RESERVE", 3), ("TOPK.ADD", "a")],
    "tdigest": [("TDIGEST.CREATE",), ("TDIGEST.ADD", 1, 2)],
    "ts": [("TS.ADD", 1, 2, "DUPLICATE_POLICY", "SUM"), ("TS.ADD", 2, 3)],
}


def kind_of(command: Command) -> str:
    prefix = command.name.partition(".")[0]
    return prefix if prefix in MAKERS else command.group if command.group in MAKERS else "string"


def is_about_data(command: Command) -> bool:
    return command.group in MAKERS or command.name.partition(".")[0] in MAKERS


def fill(client: Client, command: Command, tags: tuple[bytes, ...] = (TAG,)) -> None:
    """Sets the keys that the examples of the command use. Key 2 does not exist."""
    commands: list[tuple] = []
    if command.group == "generic" or not is_about_data(command):  # these reach beyond their keys
        commands += [("FLUSHALL",), ("FUNCTION", "LOAD", "REPLACE", LIBRARY)]
    for tag in tags:
        for kind in sorted({"string", kind_of(command)}):
            keys = [b"%s%s%d" % (tag, kind.encode(), number) for number in range(3)]
            commands.append(("DEL", *keys))
            for key in keys[:2]:
                commands += [(name, key, *rest) for name, *rest in MAKERS[kind]]
                if kind == "stream":
                    commands += [
                        ("XGROUP", "CREATE", key, "g1", 0),
                        ("XREADGROUP", "GROUP", "g1", "ann", "COUNT", 2, "STREAMS", key, ">")]
    errors = [reply for reply in client.pipeline(commands) if isinstance(reply, ReplyError)]
    assert not errors, errors


class Examples(Generator):
    """Its commands have the shape that the table gives, never block for long, and name no address
    other than a closed port of this machine."""

    def __init__(self, command: Command, tags: tuple[bytes, ...] = (TAG,), payload: bytes = b""):
        super().__init__([command], seed=sum(command.name.encode()),
                         payloads=[payload] * bool(payload))
        self.subject, self.tags, self.group = command, tags, command.group

    def key(self) -> bytes:
        return b"%s%s%d" % (self.random.choice(self.tags), kind_of(self.subject).encode(),
                            self.random.choice((0, 0, 1, 1, 2)))

    def text(self) -> bytes:
        return self.random.choice((b"a", b"a", b"b", b"new", b"1"))

    def stream_id(self) -> bytes:
        return self.random.choice((b"0", b"1-0", b"1-0", b"2-0", b"9-0", b"-", b"+", b">"))

    def number_of_keys(self) -> bytes:
        self.numkeys = self.random.randint(1, 2)
        return b"%d" % self.numkeys

    def value(self, kind: str, name: str) -> bytes:
        if "blocking" in self.subject.flags and name in ("timeout", "milliseconds"):
            return b"0.001" if kind == "double" else b"1"
        if name in ("host", "ip", "port"):
            return b"%d" % CLOSED_PORT if name == "port" else b"127.0.0.1"
        if name in ("slot", "start-slot", "end-slot"):
            return b"%d" % slot_of(TAG[1:-1])
        if name in ("numkeys", "numfields", "numids", "numranges"):
            return self.number_of_keys()
        if self.subject.group == "stream" and (name.endswith("id") or name in ("start", "end")):
            return self.stream_id()
        if kind_of(self.subject) == "json" and kind != "key" and name in ("path", "value"):
            return self.random.choice((b"$", b"$.*", b"$.*") if name == "path" else (b"2", b'"a"'))
        if kind == "pattern" and self.subject.arguments[0]["type"] == "key":
            return self.random.choice(self.tags) + b"string*"
        if fixed := {"script": SCRIPT, "function": b"f", "library-name": b"walk",
                     "function-code": LIBRARY.replace(b"#keys", b"0"),
                     "min-idle-time": b"0"}.get(name):
            return fixed
        if kind in ("key", "string") and name not in (
                "group", "consumer", "serialized-value", "min", "max", "start", "stop", "encoding",
                "offset"):
            return self.key() if kind == "key" else self.text()
        return super().value(kind, name) if kind in BY_TYPE else self.text()

    def one(self) -> list[bytes]:
        self.numkeys = 0
        words = list(self.subject.words)
        for argument in self.subject.arguments:
            self.add(words, argument)
        return words

    def with_each_option(self, least: int, times: int) -> Iterator[list[bytes]]:
        """Yields `least` examples, and then more until each option has occurred so many times."""
        wanted = dict.fromkeys(tokens_in(self.subject.arguments) - {b'""'}, times)
        for attempt in range(ATTEMPTS_MAX):
            if attempt >= least and not any(wanted.values()):
                return
            words = self.one()
            found = [word for word in {word.upper() for word in words} if wanted.get(word)]
            for word in found:
                wanted[word] -= 1
            if found or attempt < least:
                yield words
        raise AssertionError(f"{self.subject.name} has no examples of {wanted}")


CLOSED_PORT = free_port()
