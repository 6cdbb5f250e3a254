"""The tables of deployments and their options. deployment.py builds what they describe."""
from dataclasses import dataclass

from .rows import Row, Table

WITH_SENTINELS = "sentinel leases quorum sharded"
CLUSTERS = "cluster quorum-cluster"
SHARDED = "sharded sharded-without-sentinels"
QUORUMS = "quorum quorum-cluster"
SITES = "two-sites three-sites"
OTHER_PRODUCTS = "with-redis-7 with-redis-8 with-valkey"
AOF = "aof-everysec aof-always"
PROXIES = "proxy proxy-with-replica-reads pinned-proxy repeating-proxy home-proxy"
RELAYS_TO_SERVER = "relay-to-server relay-per-shard relay-onto-old-keys"
RELAYS = f"{RELAYS_TO_SERVER} relay-to-file"
MEMORY_LIMITS = "near-maxmemory full-cache defragmenting"
HEAVY_KEYS = "large-keys heavy-documents heavy-vector-sets"  # they load and move in pieces
ONE_SITE_OF_OURS = ("banyan-only", "one-site")
FAILURE_TIMEOUT_S = 2  # down-after-milliseconds and cluster-node-timeout, unless all are defaults
LAG_BOUND_S = 1


@dataclass(frozen=True)
class Option(Row):
    lines: tuple[str, ...] = ()       # for every server
    own_lines: tuple[str, ...] = ()   # for servers of Banyan only


@dataclass(frozen=True)
class Layout(Option):
    """What one site consists of."""
    groups: int = 1
    servers: int = 3  # in each group


@dataclass(frozen=True)
class Sites(Option):
    count: int = 1


@dataclass(frozen=True)
class Mixture(Option):
    """One server of the first group, and one Sentinel, are another program."""
    peer: str = ""  # its name in Programs.peers


LAYOUTS = Table("deployment", [
    Layout("servers", needs=(SITES,), servers=1),
    Layout("sentinel"),
    Layout("leases", own_lines=("primary-lease 1000",)),
    Layout("quorum"),
    Layout("cluster", groups=3, servers=2),
    Layout("quorum-cluster", groups=3, weight=0.7),
    # The groups of every site would keep their own map in one key, which the sites merge.
    Layout("sharded", needs=(PROXIES,), excludes=SITES, groups=2, servers=2),
    Layout("sharded-without-sentinels", needs=(PROXIES,), excludes=SITES, groups=2, servers=2,
           weight=0.5),
])

SITE_COUNTS = Table("sites", [
    Sites("one-site", weight=5),
    Sites("two-sites", count=2),
    Sites("three-sites", count=3, weight=0.5),
])

MIXTURES = Table("programs", [
    Mixture("banyan-only", weight=12),
    Mixture("with-redis-7", peer="redis-7"),
    Mixture("with-redis-8", peer="redis-8"),
    Mixture("with-valkey", peer="valkey"),
    Mixture("with-previous-banyan", peer="previous"),
    # All programs begin as the earlier version, and each round changes the version.
    Mixture("from-previous-banyan", needs=("change-version",)),
])

OPTIONS = [
    Table("persistence", [
        Option("no-persistence", lines=('save ""',)),
        Option("snapshots"),
        Option("aof-everysec", lines=('save ""', "appendonly yes")),
        Option("aof-always", lines=('save ""', "appendonly yes", "appendfsync always"), weight=2),
    ]),
    Table("threads", [
        Option("default-threads", needs=("all-defaults",), weight=0.1),
        Option("1-thread", own_lines=("threads 1",)),
        Option("4-threads", own_lines=("threads 4",)),
    ]),
    Table("memory", [
        Option("no-memory-limit", weight=3),
        Option("near-maxmemory"),
        # The keys of these two kinds of data have an expiry time, so the server may evict them.
        Option("full-cache", lines=("maxmemory-policy volatile-lru",),
               excludes="renewed-expiry bounded-counters"),
        # As near-maxmemory, with a derived limit above that one, and any waste begins a pass.
        Option("defragmenting", own_lines=(
            "maxmemory-auto yes", "active-defrag-ignore-bytes 1",
            "active-defrag-threshold-lower 0")),
        # The ballast fits into this budget only once, and leaves little room for data in transit.
        Option("tight-budget", own_lines=("memory-budget 72mb",)),
        # Before each command, all values move to the disk.
        Option("data-on-disk", needs=("one-site",),
               own_lines=("data-disk-size 64mb", "data-disk-eager yes")),
        # The dashboard balances, but only skew-memory makes a shard busy enough for it.
        Option("balanced", needs=(CLUSTERS, *ONE_SITE_OF_OURS),
               excludes=f"tls full-memory {HEAVY_KEYS}",
               lines=("maxmemory 72mb", "cluster-slot-stats-enabled yes")),
    ]),
    Table("backlog", [
        Option("default-backlog", weight=2),
        Option("small-backlog", lines=("repl-backlog-size 16kb",),
               own_lines=("active-backlog-size 16kb",)),
        Option("backlog-on-disk", lines=("repl-backlog-size 16kb",),
               own_lines=("repl-backlog-disk-size 64mb",)),
    ]),
    Table("compression", [
        Option("uncompressed", weight=3),
        Option("compressed", own_lines=("repl-compression yes",)),
    ]),
    Table("journal", [
        Option("journal-on-disk", weight=2),
        Option("journal-in-memory", needs=(SITES, "small-backlog"),
               own_lines=("active-backlog-disk-size 0",)),
    ]),
    Table("transport", [
        Option("plain-text", weight=5),
        Option("tls"),
    ]),
    Table("users", [Option("no-passwords", weight=3), Option("acl-users")]),
    Table("addressing", [Option("addresses"), Option("host-names")]),
    Table("names of groups", [
        Option("own-group-names", weight=20),
        Option("same-group-names", needs=(SITES, WITH_SENTINELS)),
    ]),
    Table("relay", [
        Option("no-relay", weight=3),
        Option("relay-to-server", weight=1.5),
        Option("relay-per-shard", needs=(CLUSTERS,), weight=0.5),  # all write to one server
        Option("relay-onto-old-keys", weight=0.7),  # no --flush
        Option("relay-to-file", excludes=HEAVY_KEYS, weight=0.7),  # each change sends the value
    ]),
    Table("backup", [Option("no-backups", weight=3), Option("backups")]),
    Table("settings", [
        Option("short-timeouts", lines=("repl-diskless-sync-delay 0",), weight=20),
        Option("lag-bound", needs=("leases cluster", *ONE_SITE_OF_OURS), weight=6,
               lines=("repl-diskless-sync-delay 0",),
               own_lines=(f"primary-max-lag {LAG_BOUND_S * 1000}",)),
        Option("all-defaults", needs=("snapshots", "default-threads", "no-memory-limit",
                                      "default-backlog", "plain-text", "no-passwords")),
    ]),
]
