"""banyan deploy after machines have been lost, emptied or renamed."""
import re
import shutil
import signal
import subprocess

from deploy.deploy_test import Shop
from devkit.described import started_in
from lib.backup import Destination
from lib.nodes import Nodes
from lib.wait import wait_until

MANY = [f"127.0.2.{number}" for number in range(1, 9)]
KEYS = [f"key{number}" for number in range(60)]


def lose(shop: Shop, hosts):
    for unit in started_in(shop.folder):
        if unit.machine.name in hosts:
            unit.stop(signal.SIGKILL)
    for host in hosts:
        shutil.rmtree(shop.folder / host)


def on_all_primaries(shop: Shop, *commands):
    """The replies of the primary that has the key of each command."""
    found = {}
    for unit in shop.servers():
        with shop.connect(unit.machine.name, int(unit.name.partition("@")[2])) as client:
            found |= {words: reply for words, reply in zip(commands, client.pipeline(commands))
                      if not isinstance(reply, Exception)}
    return [found[words] for words in commands]


def test_a_lost_shard_returns_empty_with_consent_and_is_filled_from_the_backups(nodes: Nodes):
    backups = Destination(nodes)
    with Shop(nodes, mode="cluster", copies=2, machines=MANY[:6], backup={"to": backups.place},
              settings={"cluster-node-timeout": 2000}) as shop:
        shop.roll_out()
        on_all_primaries(shop, *[("SET", key, "old") for key in KEYS])
        wait_until(lambda: "Would restore 60 keys" in backups.attempt(
            "restore", "--dry-run", "--dir", nodes.folder / "none").stdout, "they are stored", 60)
        lost = [unit.machine.name for unit in shop.servers() if unit.name.endswith(
            f"@{shop.port + 2}")]
        lose(shop, lost)
        spare = iter(MANY[6:])
        shop.edit(machines=[next(spare) if host in lost else host for host in MANY[:6]]).install()
        assert "--allow-eviction" in shop.run("apply", "--yes", "--timeout", "30", code=1)
        said = shop.run("apply", "--yes", "--allow-eviction", "--timeout", "90")
        assert "At risk: No copy is left of 5461 slots" in said, said
        left = [key for key, value in zip(KEYS, on_all_primaries(
            shop, *[("GET", key) for key in KEYS])) if value]
        assert 0 < len(left) < len(KEYS)
        on_all_primaries(shop, ("DEL", left[0]))
        line, = re.findall(r"^  (banyan restore .*)$", said, re.M)
        done = subprocess.run(f"{shop.programs}/{line}", shell=True, capture_output=True, text=True)
        assert done.returncode == 0, done
        assert on_all_primaries(shop, *[("GET", key) for key in KEYS]) == \
            [None if key == left[0] else b"old" for key in KEYS]


def check_two_empty_machines(nodes: Nodes, **keys):
    with Shop(nodes, **keys) as shop:
        shop.roll_out()
        primary = shop.primary()
        with shop.connect(primary.machine.name, shop.port) as client:
            assert client.pipeline([("SET", "kept", 1), ("WAIT", 2, 10_000)]) == ["OK", 2]
        other = next(unit for unit in shop.servers() if unit != primary)
        lose(shop, [primary.machine.name, other.machine.name])
        shop.roll_out()
        assert shop.call(shop.primary(), "GET", "kept") == b"1"


def test_two_voters_and_their_sentinels_begin_again(nodes: Nodes):
    check_two_empty_machines(nodes, durability="quorum")


def test_a_primary_a_replica_and_their_sentinels_begin_again(nodes: Nodes):
    check_two_empty_machines(nodes)


def test_a_machine_has_one_name(nodes: Nodes):
    def render(*machines):
        shop.edit(machines=[*machines, *MANY[1:3]])
        words = [word for word in shop.words("render", "--out", str(nodes.folder / "elsewhere"))
                 if word != "--local"]
        return subprocess.run(words, capture_output=True, text=True).stderr
    with Shop(nodes, machines=["127.0.0.1", *MANY[1:3]]) as shop:
        shop.roll_out()
        assert "knows the machine localhost as 127.0.0.1" in render("localhost")
        assert "127.0.0.1 and localhost are the same machine" in render("127.0.0.1", "localhost")
        assert render("127.0.0.1") == ""


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 300
