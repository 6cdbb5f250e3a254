"""Where keys live: src/topology beside the real Twemproxy. As a program of its own it compares
more keys: tests/proxy/places_test.py --keys 100000."""
import argparse
import random
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from lib.nodes import Nodes, Skip, server_path
from lib.nutcracker import NamingServers, Nutcracker, Pool, places

HASHES = ["one_at_a_time", "md5", "crc16", "crc32", "crc32a", "fnv1_64", "fnv1a_64", "fnv1_32",
          "fnv1a_32", "hsieh", "murmur", "jenkins"]
MEMBERS = {"server": 1, "b": 2, "a": 1, "other": 3}


def make_pools() -> list[Pool]:
    pools = [Pool(hash_, distribution, MEMBERS) for hash_ in HASHES
             for distribution in ("modula", "ketama")]
    many = {f"10.0.0.{number}:6379": 1 for number in range(25)}  # rounding leaves each 156 points
    return [*pools, Pool("fnv1a_64", "ketama", many), Pool("murmur", "modula", MEMBERS, tag="{}"),
            Pool("md5", "ketama", MEMBERS, tag="$$")]


def random_keys(count: int) -> list[bytes]:
    rng = random.Random(count)
    keys = [rng.randbytes(rng.randrange(1, 40)).replace(b"\n", b"") or b"k" for _ in range(count)]
    for number in range(0, count, 4):
        keys[number] = rng.choice([b"user:%d", b"{%d}.cart", b"a{}%d", b"$%d$x"]) % number
    return keys


def our_places(pool: Pool, keys: list[bytes]) -> list[str]:
    program = server_path().parent / "banyan-places"
    if not program.exists():
        raise Skip("banyan-places is not built")
    scheme = f"{pool.distribution}:{pool.hash}" + (f":{pool.tag}" if pool.tag else "")
    members = [f"{name}*{weight}" for name, weight in pool.members.items()]
    done = subprocess.run([program, scheme, *members], input=b"\n".join(keys) + b"\n",
                          capture_output=True, check=True)
    return done.stdout.decode().splitlines()


def compare(folder: Path, count: int) -> int:
    """How many places were equal; the first that is not is an error."""
    pools, keys, servers = make_pools(), random_keys(count), NamingServers(25)
    proxy = None
    try:
        proxy = Nutcracker(folder, pools, servers.ports)
        for pool in pools:
            theirs, ours = places(pool, keys), our_places(pool, keys)
            assert len(ours) == len(keys)
            for key, there, here in zip(keys, theirs, ours):
                assert there == here, f"{pool.hash} {pool.distribution} {pool.tag}: {key!r} " \
                                      f"is on {there}, not on {here}"
    finally:
        if proxy:
            proxy.close()
        servers.close()
    return len(keys) * len(pools)


def test_keys_are_where_twemproxy_has_them(nodes: Nodes):
    compare(nodes.folder, 1000)


if __name__ == "__main__":
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--keys", type=int, default=100_000)
    wanted, made = options.parse_args().keys, Nodes()
    try:
        sys.stdout.write(f"{compare(made.folder, wanted)} places are equal\n")
    finally:
        made.close()
