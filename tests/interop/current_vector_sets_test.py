"""Vector sets beside those of Redis 8.8: replies, files and the stream, in both directions."""
import random
import shutil
import struct
import threading

from programs.takeover_test import Old
from lib import peers
from lib.compare import alike
from lib.nodes import Node, Nodes
from lib.resp import Client, Reply
from lib.vectors import blob, fill_set, point, recall_of_set
from lib.wait import wait_until

SETTINGS = {"repl_diskless_sync_delay": 0, "enable_debug_command": "yes"}
# The dimension of each key, and the words before and after its vector.
FORMS = {"q8": (5, (), ()), "f32": (19, (), ("NOQUANT", "M", 4)), "bin": (70, (), ("BIN",)),
         "reduced": (11, ("REDUCE", 3), ("Q8",)), "string": (5, (), ())}
ATTRIBUTES = ['{"n":1,"s":"ab","l":[1,"ab",[2]],"t":true}', '{"n":-2.5,"s":"","l":[],"t":null}',
              '{"n":"3","s":"b","l":{},"t":false}', '{"s":"1"}', "[1]", "no JSON",
              '{"n":1,"l":[NaN],"s":"b","t":NaN}', '{"s":"\\ab","n":+01,"t":Infinity,"l":[1]',
              '{"t":truest,"n":1}', '{"l":[1,],"n":3.,"s":"ab",}']
OPERANDS = [".n", ".s", ".l", ".t", "1", "0", "-2.5", "3", "'ab'", '"b"', "[1, 'b']", "[]", "null "]
OPERATORS = "+ - * / % ** > >= < <= == != in and && or ||".split()
ODD_WORDS = "0 -1 x 3 EF M COUNT BIN RAW VALUES WITHSCORES [ +".split()


def expression(chance: random.Random, depth: int = 2) -> str:
    if depth == 0 or chance.random() < 0.2:
        return chance.choice(["", "", "", "not ", "! "]) + chance.choice(OPERANDS)
    text = f"{expression(chance, depth - 1)} {chance.choice(OPERATORS)} " \
           f"{expression(chance, depth - 1)}"
    return chance.choice(["{}", "({})", "not ({})"]).format(text)


def random_command(chance: random.Random) -> list:
    key, name = chance.choice(list(FORMS)), f"e{chance.randrange(8)}"
    dimension, before, after = FORMS[key if chance.random() < 0.95 else chance.choice(list(FORMS))]
    numbers = [round(chance.gauss(0, 3), 2) for _ in range(dimension)]
    vector = chance.choice([("FP32", blob(numbers)), ("VALUES", dimension, *numbers)])

    def some(*options: tuple) -> list:
        return [word for option in options if chance.random() < 0.4 for word in option]
    # With CAS, Redis 8.8 forgets to count the attributes.
    either = chance.choice([("CAS",), ("SETATTR", chance.choice(ATTRIBUTES))])
    addition = ["VADD", key, *before, *vector, name, *after, *some(("EF", 50), either)]
    search = ["VSIM", key, *chance.choice([vector, ("ELE", name)]), "TRUTH",
              *some(("WITHSCORES",), ("WITHATTRIBS",), ("EPSILON", 0.3737), ("NOTHREAD",),
                    ("FILTER", expression(chance)), ("COUNT", 50))]
    bounds = ["-", "+", "[e2", "(e2", "[e6", "(e6", "[f"]
    words = chance.choice([
        addition, addition, addition, search, search, search, ["VREM", key, name], ["VCARD", key],
        ["VSETATTR", key, name, chance.choice([*ATTRIBUTES, ""])], ["VGETATTR", key, name],
        ["VEMB", key, name, *some(("RAW",))], ["VISMEMBER", key, name], ["VDIM", key],
        ["VRANGE", key, *chance.choices(bounds, k=2), *some((chance.randint(-1, 3),))],
        ["VRANDMEMBER", key, *some((chance.randint(-9, 9),))], ["VINFO", key], ["TYPE", key],
        ["VLINKS", key, "missing"]])
    if chance.random() < 0.08 and len(words) > 2:
        at = chance.randrange(2, len(words))
        words[at:at + chance.randrange(2)] = [chance.choice(ODD_WORDS)] * chance.randrange(2)
    return words


def comparable(words: list, reply: Reply) -> Reply:
    """Leaves out what depends on the graph or on chance, and the order of equal scores."""
    if reply.kind == "-":
        return Reply("-", reply.value.lower().partition(" near: ")[0])
    if not isinstance(reply.value, list):
        return Reply(reply.kind, reply.value is None) if words[0] == "VRANDMEMBER" else reply
    items = reply.value
    if words[0] == "VINFO":
        items = [*items[:11], *items[12:15], items[16]]
    elif words[0] in ("VRANDMEMBER", "VLINKS"):
        items = [Reply(":", len(items) if words[0] == "VRANDMEMBER" else 0)]
    elif words[0] == "VSIM":
        details = ("WITHSCORES" in words) + ("WITHATTRIBS" in words)
        step = 2 if reply.kind == "%" else 1 + details
        rows = [items[at:at + step] for at in range(0, len(items), step)]
        items = [item for row in sorted(rows, key=lambda row: row[0].value) for item in row]
    return Reply(reply.kind, items)


def answer(client: Client, words: list) -> Reply:
    client.send(*words)
    return comparable(words, client.read_reply())


@peers.needs("redis")
def test_random_commands_have_the_same_replies_and_data(nodes: Nodes):
    ours, theirs, replica = (peers.start(nodes, name, **SETTINGS)
                             for name in ("banyan", "redis", "redis"))
    replica.follow(ours)
    for seed in range(20):
        chance = random.Random(seed)
        with ours.client() as one, theirs.client() as other:
            for words in (["HELLO", 2 + seed % 2], ["FLUSHALL"], ["SET", "string", "x"]):
                one.call(*words), other.call(*words)
            for _ in range(400):
                words = random_command(chance)
                replies = answer(one, words), answer(other, words)
                assert alike(*replies, 1e-6 if words[0] == "VSIM" else 0), (seed, words, replies)
        nodes.wait_in_step(ours, replica)
        assert len({node.call("DEBUG", "DIGEST") for node in (ours, theirs, replica)}) == 1


def fill_all(node: Node) -> None:
    for key, options in (("q8", ()), ("f32", ("NOQUANT", "M", 4))):
        fill_set(node, range(1200), key, *options)
        for number in range(0, 1200, 7):
            node.call("VREM", key, number)
    fill_set(node, range(33), "small")
    node.call("VADD", "bin", "FP32", blob(point(1)), "alone", "BIN")
    for number in range(20):
        node.call("VADD", "reduced", "REDUCE", 7, "FP32", blob(point(number)), number)


@peers.needs("redis")
def test_files_and_streams_go_both_ways_with_their_graphs(nodes: Nodes):
    for names in (("banyan", "redis"), ("redis", "banyan")):
        source, replica, reader = (peers.start(nodes, name, **SETTINGS)
                                   for name in (*names, names[1]))
        fill_all(source)
        replica.follow(source)
        fill_set(source, range(1200, 1250), "q8")
        source.call("VREM", "q8", 1)
        source.call("VSETATTR", "f32", 2, "{}")
        nodes.wait_in_step(source, replica)
        source.call("SAVE")
        reader.kill()
        shutil.copy(source.folder / "dump.rdb", reader.folder)
        for node in (replica, reader.start()):
            assert node.call("DEBUG", "DIGEST") == source.call("DEBUG", "DIGEST")
            assert node.call("VEMB", "reduced", 3) == source.call("VEMB", "reduced", 3)
            assert min(recall_of_set(node, key) for key in ("q8", "f32", "small")) > 0.95
            assert all(node.call("VLINKS", "q8", number)[-1] for number in range(2, 1200, 7))
            source.call("RESTORE", "back", 0, node.call("DUMP", "q8"), "REPLACE")
            assert recall_of_set(source, "back") > 0.95
            source.call("DEL", "back")


@peers.needs("redis")
def test_a_vector_that_only_redis_accepts_does_not_stop_its_replica(nodes: Nodes):
    theirs, ours = (peers.start(nodes, name, **SETTINGS) for name in ("redis", "banyan"))
    ours.follow(theirs)
    theirs.call("VADD", "s", "VALUES", 2, 1, 2, "sound", "NOQUANT")
    theirs.call("VADD", "s", "FP32", blob([float("nan"), 1]), "odd", "NOQUANT")
    nodes.wait_in_step(theirs, ours)
    ours.call("DEBUG", "RELOAD")
    assert ours.call("VSIM", "s", "VALUES", 2, 1, 2) == [b"sound", b"odd"]


@peers.needs("redis")
def test_redis_reaches_every_element_of_a_graph_that_is_unlinked_or_narrow(nodes: Nodes):
    ours, theirs = (peers.start(nodes, name, **SETTINGS) for name in ("banyan", "redis"))
    stored = struct.pack("<4I4f", 2, 0, 16, 0, 1, 0, 1, 0)
    with ours.client() as client:
        client.pipeline([("VADD", "unlinked", "STORED", stored, name) for name in range(1000)])
        client.pipeline([("VADD", "equal", "VALUES", 2, 1, 1, name) for name in range(1500)])
        client.pipeline([("VREM", "equal", name) for name in range(0, 1500, 3)])
    for key in ("unlinked", "equal"):
        theirs.call("RESTORE", key, 0, ours.call("DUMP", key))
        # With a positive count, Redis would search for ever if it could reach too few.
        assert len(set(theirs.call("VRANDMEMBER", key, -3000))) > 500


@peers.needs("redis")
def test_a_takeover_loses_no_change_of_an_element(nodes: Nodes):
    old = Old(nodes, program=peers.server("redis"))
    is_done = threading.Event()

    def change() -> None:
        with old.redis.client() as client:
            for number in range(10_000_000):
                if is_done.is_set():
                    return
                client.call("VADD", "s", "VALUES", 2, 1, number, "moving", "NOQUANT")
    changer = threading.Thread(target=change)
    changer.start()
    try:
        wait_until(lambda: old.redis.call("EXISTS", "s"), "the set exists")
        assert "Clients have sent VADD" in old.take_over("--yes", status=1)
        is_done.set()
        changer.join()
        vector = old.redis.call("VEMB", "s", "moving")
        assert "with all data" in old.take_over("--yes")
        assert old.redis.call("VEMB", "s", "moving") == vector
    finally:
        is_done.set()
        old.end()


@peers.needs("valkey")
def test_a_replica_without_vector_sets_is_refused(nodes: Nodes):
    ours, theirs = (peers.start(nodes, name, **SETTINGS) for name in ("banyan", "valkey"))
    theirs.follow(ours)
    fill_set(ours, range(3))
    wait_until(lambda: "this server has vector sets" in ours.log(), "it is refused")
    wait_until(lambda: theirs.info("replication")["master_link_status"] == "down", "it notices")
