"""Voters under Sentinels, with nodes that die, freeze and lose each other: nothing that a client
was told is taken back, and no read is outdated. ./dev history quorum goes on for longer."""
import random
from itertools import permutations

from chaos.chaos_test import carry_out
from chaos.draw import SELECTIONS, Draw, allowed_rows
from sentinel.lease_test import Group
from lib.nodes import Nodes
from lib.registers import NEVER, Read, Write, find_disorder


def test_nothing_confirmed_is_lost_in_trouble(nodes: Nodes):
    draw = Draw(random.randrange(1 << 30), allowed_rows(SELECTIONS["quorum"].split()), rate=600)
    findings = carry_out(nodes, draw.plan())
    assert not [each for each in findings if each.ends_trial], findings


test_nothing_confirmed_is_lost_in_trouble.limit_s = 400


def test_no_primary_is_known_while_a_role_changes(nodes: Nodes):
    class Changing(Group):
        def __init__(self):
            self.addresses = [("127.0.0.1", port) for port in range(3)]

        def named(self, at: int) -> tuple[str, int]:
            return self.addresses[0]

        def info(self, at: int) -> dict[str, str]:
            raise ConnectionError("the server closed the connection")
    assert Changing().primary() is None


def has_order(writes: list[Write], reads: list[Read]) -> bool:
    """By trying all orders."""
    requests = [(write.began, write.acknowledged, write.value, True) for write in writes]
    requests += [(read.began, read.ended, read.value, False) for read in reads]

    def holds(order: tuple) -> bool:
        value = 0
        for at, (_, ended, mine, writes_it) in enumerate(order):
            if any(ended < later[0] for later in order[:at]):
                return False
            if not writes_it and mine != value:
                return False
            value = mine
        return True
    return any(holds(order) for order in permutations(requests))


def test_the_judge_finds_what_trying_all_orders_finds(nodes: Nodes):
    chance = random.Random(1)
    found = [0, 0]
    for _ in range(1500):
        moments = chance.sample(range(100), 12)
        times = [sorted(moments[at:at + 2]) for at in range(0, 12, 2)]
        writes = [Write(at + 1, *times[at]) for at in range(3)]
        if chance.random() < 0.3:
            writes[0].acknowledged = NEVER  # and it may have been run, or not
        reads = [Read(chance.randrange(4), *times[at]) for at in range(3, 6)]
        has = has_order(writes, reads)
        assert has == (not find_disorder(writes, reads)), (writes, reads)
        found[has] += 1
    assert min(found) > 100, found
