"""Random Lua programs give the values and errors that they give in Redis.

BANYAN_LUA_PROGRAMS=100000 tests/run.py --filter random_programs makes a longer run.
"""
import os

from lib import lua_programs, peers
from lib.lua_programs import ARGUMENTS, KEYS
from lib.nodes import Nodes
from lib.seeds import seeds_for_test

PROGRAMS = int(os.environ.get("BANYAN_LUA_PROGRAMS", 10_000))
BATCH = 50


@peers.needs("redis")
def test_random_programs_compute_what_redis_computes(nodes: Nodes):
    node = nodes.banyan(threads=2)
    ours, theirs = [node.client(), node.client()], peers.start(nodes, "redis").client()
    for client in (ours[0], theirs):
        client.pipeline(lua_programs.SETUP)
    seeds, completed = seeds_for_test(PROGRAMS, least=1000), 0
    for first in range(0, len(seeds), BATCH):
        texts = {seed: lua_programs.program(seed) for seed in seeds[first:first + BATCH]}
        commands = [("EVAL", text, len(KEYS), *KEYS, *ARGUMENTS) for text in texts.values()]
        ours.reverse()  # the workers take turns
        for seed, our, their in zip(texts, ours[0].pipeline(commands), theirs.pipeline(commands)):
            assert our == their, f"seed {seed}:\n{texts[seed]}\nours:  {our!r}\nRedis: {their!r}"
            completed += isinstance(our, list)
    assert completed > 0.9 * len(seeds), "the generator makes too many programs that fail at once"


test_random_programs_compute_what_redis_computes.limit_s = 60 + PROGRAMS // 50
