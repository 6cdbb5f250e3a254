"""Where the programs of a run are: Banyan's, and those of other products that are installed."""
import shutil
from dataclasses import dataclass
from pathlib import Path

from devkit import peers

DRIVER = "banyan-client-driver"  # the client library, with commands on standard input
DAEMONS = ("banyan-server", "banyan-proxy", "banyan-dashboard", "banyan-relay")


@dataclass(frozen=True)
class Programs:
    folder: Path
    previous: Path | None = None  # the folder of an earlier version

    def is_previous(self, program: Path) -> bool:
        return program.parent == self.previous

    def own(self, name: str) -> Path:
        return self.folder / name

    @property
    def peers(self) -> dict[str, Path]:
        """The servers that a deployment may be mixed with."""
        debian = shutil.which("redis-server")
        found = {"redis-7": Path(debian) if debian else None,
                 "redis-8": peers.prefix("redis") / "bin/redis-server",
                 "valkey": peers.prefix("valkey") / "bin/valkey-server",
                 "previous": self.previous and self.previous / "banyan-server"}
        return {name: path for name, path in found.items() if path and path.exists()}

    def lacking(self) -> dict[str, str]:
        """The rows that cannot run here, and what each of them needs."""
        needs = {
            "with-redis-7": ("redis-7" in self.peers, "Debian's redis-server"),
            "with-redis-8": ("redis-8" in self.peers, "Redis 8.8, which ./dev setup installs"),
            "with-valkey": ("valkey" in self.peers, "Valkey 9.1, which ./dev setup installs"),
            "with-previous-banyan": ("previous" in self.peers, "--previous DIR"),
            "from-previous-banyan": (self.previous is not None and all(
                (self.previous / name).exists() for name in DAEMONS),
                f"--previous DIR with {', '.join(DAEMONS)}"),
            "library": (self.own(DRIVER).exists(), f"{DRIVER} in {self.folder}"),
            "backups": (self.own("banyan-backup").exists(), f"banyan-backup in {self.folder}"),
            "refused-connections": (bool(shutil.which("nft")), "Debian's nftables"),
            "stock-clients": (bool(shutil.which("npm")), "npm"),
        }
        return {row: what for row, (is_there, what) in needs.items() if not is_there}
