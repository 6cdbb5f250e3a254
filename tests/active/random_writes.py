"""Random writes of all types, which have the same effect on any server that gets them in order.

Deadlines are absolute and stream IDs explicit. SPOP is the only command that chooses at random."""
import random
import re

Command = tuple[str, ...]
FAR_MS = 4_000_000_000_000
FIELDS = ("f0", "f1", "f2", "f3")  # all that a hash can have
LARGE = "0123456789abcdef" * 70_000  # more than 1 MB

# For each family, the commands that create a key, and then those that change it. K is the key and O
# another one. N and M are numbers below 100 and 4, I is a new stream ID and J a recent one. T is
# any deadline, S one that falls soon, and F one that never does. L is a large value.
FAMILIES = {
    "counter": ("SET K N", "INCR K | DECRBY K N | INCRBYFLOAT K N.5 | SET K N KEEPTTL | SET K N NX"
                "| SET K N PXAT T | SET K N XX GET | GETEX K PXAT T | GETEX K PERSIST | GETDEL K"
                "| MSET K N O N | INCREX K BYINT N PXAT T"),
    "text": ("SET K textN", "APPEND K N | SETRANGE K M N | GETSET K N | SETNX K N | DELEX K IFNE N"
             "| MSETEX 1 K N PXAT T"),
    "bitmap": ("SETBIT K N 1", "SETBIT K N 1 | SETBIT K M 0 | BITFIELD K INCRBY u8 M N"
               "| BITOP OR K K O"),
    "hyperloglog": ("PFADD K N N", "PFADD K N | PFADD K N N N | PFCOUNT K | PFMERGE K O"),
    "hash": ("HSET K f0 N f1 N f2 N", "HSET K fM N | HINCRBY K fM N | HINCRBYFLOAT K fM N.5"
             "| HDEL K fM | HSETNX K fM N | HGETDEL K FIELDS 1 fM"),
    "fields": ("HSET K f0 N f1 N f2 N; HPEXPIREAT K S FIELDS 2 f0 fM",
               "HPEXPIREAT K F FIELDS 3 f0 f1 f2 | HPEXPIREAT K T FIELDS 1 fM | HINCRBY K fM N"
               "| HPEXPIREAT K T LT FIELDS 2 f0 fM | HPERSIST K FIELDS 2 f0 fM | HSET K fM N"
               "| HSETEX K PXAT T FIELDS 1 fM N | HSETEX K KEEPTTL FIELDS 1 fM N | HDEL K fM"
               "| HGETEX K PXAT T FIELDS 1 fM | HSETNX K fM N"),
    "set": ("SADD K m0 m1 m2 N", "SADD K mM N | SREM K mM | SPOP K 1 | SMOVE K O mM"
            "| SUNIONSTORE K K O"),
    "sorted": ("ZADD K N m0 N m1 N m2", "ZADD K N mM | ZINCRBY K N.5 mM | ZADD K GT N mM"
               "| ZREM K mM | ZPOPMIN K | ZREMRANGEBYSCORE K 0 N | GEOADD K N M mM"
               "| ZUNIONSTORE K 2 K O"),
    "list": ("RPUSH K e0 e1 e2 eM", "RPUSH K eM | LPUSH K N eM | LPOP K | RPOP K 2 | LTRIM K 1 5"
             "| LREM K -1 eM | LSET K M N | LINSERT K BEFORE eM N | LMOVE K O LEFT RIGHT"
             "| RPOPLPUSH K K"),
    "stream": ("XADD K I f N; XADD K I f N", "XADD K I f N | XADD K MAXLEN 2 I f N | XDEL K J"
               "| XTRIM K MAXLEN M | XTRIM K MINID J | XSETID K I | XGROUP CREATE K g0 $"),
    "jobs": ("XADD K I f N; XADD K I f N; XADD K I f N; XGROUP CREATE K g0 0;"
             "XREADGROUP GROUP g0 cM COUNT 2 STREAMS K >",
             "XADD K I f N | XREADGROUP GROUP g0 cM COUNT 1 STREAMS K > | XACK K g0 J J"
             "| XREADGROUP GROUP g0 cM STREAMS K >; XACK K g0 J J J | XDEL K J | XTRIM K MAXLEN 2"
             "| XREADGROUP GROUP gM cM NOACK STREAMS K > | XAUTOCLAIM K g0 cM 0 0 COUNT 1"
             "| XCLAIM K g0 cM 0 J J | XACKDEL K g0 IDS 1 J | XNACK K g0 FAIL IDS 1 J"
             "| XGROUP CREATE K gM 0 | XGROUP DESTROY K gM | XGROUP SETID K g0 J"
             "| XGROUP CREATECONSUMER K g0 cM | XGROUP DELCONSUMER K g0 cM"),
    "bloom": ("BF.RESERVE K 0.01 4; BF.ADD K N", "BF.ADD K N | BF.MADD K N N N"),
    "cuckoo": ("CF.RESERVE K 64; CF.ADD K iM", "CF.ADD K iM | CF.ADDNX K N | CF.DEL K iM"),
    "sketch": ("CMS.INITBYDIM K 16 2; CMS.INCRBY K iM 1", "CMS.INCRBY K iM N"),
    "top": ("TOPK.RESERVE K 2 64 3 1; TOPK.ADD K iM", "TOPK.ADD K iM iM | TOPK.INCRBY K iM 3"),
    "document": ('JSON.SET K $ {"n":N,"l":[1,2,3],"o":{"b":true},"s":"a"}',
                 'JSON.NUMINCRBY K $.n N | JSON.ARRAPPEND K $.l N | JSON.ARRPOP K $.l M'
                 '| JSON.ARRINSERT K $.l 0 N | JSON.SET K $.o.mM N | JSON.DEL K $.o.mM'
                 '| JSON.STRAPPEND K $.s "N" | JSON.TOGGLE K $.o.b | JSON.CLEAR K $.l'
                 '| JSON.MERGE K $ {"s":null,"mM":N} | JSON.SET K $ {"n":N,"l":[],"o":{}}'),
    "vectors": ("VADD K VALUES 2 N 1 v0; VADD K VALUES 2 1 N v1",
                'VADD K VALUES 2 N 1 vM | VREM K vM | VSETATTR K vM {"n":N}'
                '| VADD K VALUES 2 1 N vM SETATTR {"m":M}'),
    "large-text": ("SET K L", "APPEND K N | SETRANGE K N N"),
    "large-hash": ("HSET K f0 L f1 N", "HSET K f1 N | HINCRBY K f2 N | HPEXPIREAT K T FIELDS 1 fM"),
    "large-list": ("RPUSH K e0 L e1", "RPUSH K N | LPUSH K N | RPOP K"),
}
RENEWALS = "PEXPIREAT K F | PEXPIREAT K F GT | PERSIST K | PEXPIREAT K T"
OF_ANY_TYPE = ("PEXPIREAT K T | PEXPIREAT K S | PEXPIREAT K T LT | PEXPIREAT K T NX | PERSIST K"
               "| PEXPIREAT K F; PEXPIREAT K T LT | PERSIST K; PEXPIREAT K T | PEXPIREAT K 1"
               "| DEL K | UNLINK K | RENAME K O | COPY O K REPLACE")
PLACEHOLDER = re.compile(r"(?<![A-Z])[A-Z](?![A-Z])")
SMALL_FAMILIES = [name for name in FAMILIES if not name.startswith("large")]


class RandomWrites:
    """The writes to some keys. There are many keys, so that the history of each is short."""

    def __init__(self, rng: random.Random, prefix: str, families: list[str]):
        self.rng = rng
        self.small = [name for name in families if name in SMALL_FAMILIES]
        self.family_of = {f"{prefix}:{name}{number}": name for name in families
                          for number in range(6 if name in self.small else 1)}
        self.last_ids = dict.fromkeys(self.family_of, 0)
        self.soon_ms: list[int] = []

    def draw(self, present: set[str], soon_ms: list[int], renews: float) -> list[Command]:
        """Creates most of the keys that are not present, some with another type, and changes some
        of the others. `renews` is the share of them whose lifetime changes first."""
        self.soon_ms = soon_ms
        commands = []
        for key in self.family_of:
            if key not in present:
                commands += self._create(key) if self.rng.random() < 0.8 else []
                continue
            if self.rng.random() < renews:
                commands += self._one_of(RENEWALS, key)
            while self.rng.random() < 0.5:
                changes = FAMILIES[self.family_of[key]][1]
                commands += self._one_of(OF_ANY_TYPE if self.rng.random() < 0.25 else changes, key)
        return commands

    def _create(self, key: str) -> list[Command]:
        if self.soon_ms and self.family_of[key] in self.small and self.rng.random() < 0.15:
            self.family_of[key] = self.rng.choice(self.small)
        self.last_ids[key] = self.rng.choice((0, self.last_ids[key]))
        commands = self._one_of(FAMILIES[self.family_of[key]][0], key)
        expires = self.rng.random() < (0.3 if self.family_of[key] == "fields" else 0.8)
        return commands + (self._one_of("PEXPIREAT K S", key) if expires else [])

    def _one_of(self, choices: str, key: str) -> list[Command]:
        return [(name, *(self._fill(word, key) for word in words))
                for name, *words in map(str.split, self.rng.choice(choices.split("|")).split(";"))]

    def _fill(self, word: str, key: str) -> str:
        return PLACEHOLDER.sub(lambda name: str(self._value(name[0], key)), word)

    def _value(self, name: str, key: str) -> str | int:
        match name:
            case "K":
                return key
            case "O":
                return self.rng.choice([other for other, family in self.family_of.items()
                                        if family == self.family_of[key]])
            case "N" | "M":
                return self.rng.randrange(100 if name == "N" else 4)
            case "I":
                self.last_ids[key] += 1
                return f"{self.last_ids[key]}-1"
            case "J":
                return f"{max(1, self.last_ids[key] - self.rng.randrange(4))}-1"
            case "L":
                return LARGE
        if self.soon_ms and (name == "S" or name == "T" and self.rng.random() < 0.5):
            return self.rng.choice(self.soon_ms)
        return FAR_MS + self.rng.randrange(100)
