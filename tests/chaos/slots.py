"""Hash tags, which put the keys of the workload into chosen shards."""
import binascii
import itertools
import zlib
from dataclasses import dataclass


@dataclass(frozen=True)
class Slots:
    count: int  # 16384 in a cluster, 1024 in sharded groups
    shards: int

    def of(self, tag: str) -> int:
        checksum = binascii.crc_hqx(tag.encode(), 0) if self.count == 16384 else \
            zlib.crc32(tag.encode())
        return checksum % self.count

    def first_range(self, shard: int) -> range:
        """The slots that a shard has at the start."""
        return range(shard * self.count // self.shards, (shard + 1) * self.count // self.shards)

    def tag(self, shard: int, prefix: str, third: int) -> str:
        """One whose slot lies in this third of the shard's first range, and not at its edge."""
        slots = self.first_range(shard)
        part = slots[len(slots) * third // 3 + 4:len(slots) * (third + 1) // 3 - 4]
        tags = (f"{prefix}{number}" for number in itertools.count())
        return next(tag for tag in tags if self.of(tag) in part)

    def moving_tags(self) -> list[str]:
        """One for each shard. Operations move their slots."""
        return [self.tag(shard, "m", 1) for shard in range(self.shards)]

    def resident_tag(self, shard: int) -> str:
        """Its slot never moves."""
        return self.tag(shard, "r", 0)
