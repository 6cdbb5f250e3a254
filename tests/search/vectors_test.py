"""Vector fields in whole servers: queries, files, replicas, shards and memory."""
import io
import math

from backup.ledger import url
from lib import peers
from lib.backup import Destination
from lib.cluster import ClusterClient, make_cluster
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy
from lib.search import index_info
from lib.vectors import blob, definition, exact, fill, item, knn, numbers_of, point, wait_linked
from lib.wait import wait_until
from relay.shards_test import PATIENT

COUNT = 2000
GRAPHS = b"search-graphs-0"


def filled(nodes: Nodes, algorithm: str = "HNSW", **settings) -> Node:
    node = nodes.banyan(**settings)
    node.call(*definition(algorithm))
    fill(node, COUNT)
    return node


def check_answers(node: Node, among: range = range(COUNT), where: str = "*") -> None:
    for place in (-1, -2, 7):
        assert numbers_of(node.call(*knn(place, where))) == exact(place, among)


def test_filters_and_ranges_agree_with_a_scan(nodes: Nodes):
    for algorithm in ("FLAT", "HNSW"):
        node = filled(nodes, algorithm)
        check_answers(node)
        wait_linked(node)
        for end in (3, 200, 1800, COUNT):
            check_answers(node, range(end), f"@number:[0 ({end}]")
        check_answers(node)
        for radius in (4, 400):
            reply = node.call("FT.SEARCH", "items", f"@v:[VECTOR_RANGE {radius} $v]", "NOCONTENT",
                              "LIMIT", 0, COUNT, "PARAMS", 2, "v", blob(point(-1)), "DIALECT", 2)
            inside = [n for n in range(COUNT) if math.dist(point(n), point(-1)) ** 2 <= radius]
            assert inside and sorted(numbers_of(reply)) == inside


def test_a_new_vector_is_found_at_once_and_a_removed_one_never(nodes: Nodes):
    node = filled(nodes, threads=2)
    wait_linked(node)
    with node.client() as client:
        for number in range(300):
            place = COUNT + number
            removal = [("DEL", f"item:{number}"), ("HDEL", f"item:{number}", "v"),
                       ("PEXPIREAT", f"item:{number}", 1), item(number, -place)][number % 4]
            replies = client.pipeline([item(number, place), knn(place), removal, knn(place)])
            assert numbers_of(replies[1])[0] == number
            assert number % 4 == 3 or number not in numbers_of(replies[3])
            assert len(numbers_of(replies[3])) == 5
    node.call("EVAL", "for n = 0, ARGV[1] do redis.call('DEL', 'item:' .. n) end", 0, COUNT)
    wait_until(lambda: float(index_info(node)["vector_index_sz_mb"]) == 0, "the graph is freed")


def used_bytes(node: Node) -> int:
    return int(node.info("memory")["used_memory"])


def settled_cache(nodes: Nodes, count: int) -> tuple[Node, int]:
    """Returns a server with so many vectors, and the memory that it has used without them."""
    node = nodes.banyan(maxmemory_policy="allkeys-random", repl_diskless_sync_delay=0)
    node.call(*definition())
    empty = used_bytes(node)
    fill(node, count)
    wait_settled(node)
    return node, empty


def wait_settled(node: Node) -> None:
    wait_linked(node)
    wait_until(lambda: node.info("memory")["mem_lazyfree_pending"] == "0", "all is freed")


def test_a_quarter_of_the_memory_keeps_nearly_a_quarter_of_the_vectors(nodes: Nodes):
    count = 10_000
    node, empty = settled_cache(nodes, count)
    limit = empty + (used_bytes(node) - empty) // 4
    node.call("CONFIG", "SET", "maxmemory", limit)
    wait_until(lambda: used_bytes(node) < 1.02 * limit, "the memory has been freed")
    wait_settled(node)
    assert node.call("DBSIZE") > count / 8


def test_a_saved_graph_costs_a_full_cache_no_keys(nodes: Nodes):
    count = 20_000
    node, _ = settled_cache(nodes, count)
    limit = used_bytes(node) + 500_000
    node.call("SAVE")
    node.kill()
    node.start("--maxmemory", str(limit))
    # The server looks for an excess before each write.
    wait_until(lambda: node.call("SET", "key", 1) and index_info(node)["indexing"] == 0,
               "the keys are indexed")
    wait_settled(node)
    assert node.call("DBSIZE") == count + 1


def saved_links(node: Node) -> dict[bytes, set[bytes]]:
    """The lowest level of the graph in a new snapshot, by the fingerprints of the vectors."""
    node.call("SAVE")
    fingerprints, links = {}, {}
    for field in (node.folder / "dump.rdb").read_bytes()[:-9].split(b"\xfa\x0f" + GRAPHS)[1:]:
        piece = io.BytesIO(field[field.index(b"\x05items\x01v") + 17:])

        def number() -> int:
            byte = piece.read(1)[0]
            return byte if byte < 128 else byte - 128 + 128 * number()
        while piece.tell() < len(piece.getvalue()):
            own = number()
            fingerprints[own] = piece.read(8)
            links[own] = [number() for _ in range(number())]
            rest = int.from_bytes(fingerprints[own], "little")
            while rest % 16 == 0:
                rest //= 16
                for _ in range(number()):
                    number()
    return {fingerprints[own]: {fingerprints[other] for other in others}
            for own, others in links.items()}


def test_files_and_replicas_get_the_graph(nodes: Nodes):
    primary = filled(nodes, repl_diskless_sync_delay=0, rdbchecksum="no")
    wait_linked(primary)
    links = saved_links(primary)
    assert len(links) == COUNT
    destination = Destination(nodes)
    destination.succeed("create", url(primary))
    replica = nodes.banyan()
    replica.follow(primary)
    nodes.wait_in_step(primary, replica)
    primary.kill()
    replica.call("REPLICAOF", "NO", "ONE")
    for node in (replica, primary.start(), destination.restored()):
        check_answers(node)
        wait_linked(node)
        check_answers(node)
        assert sum(links[own] == others for own, others in saved_links(node).items()) > 0.99 * COUNT

    primary.kill()
    path = primary.folder / "dump.rdb"
    data = bytearray(path.read_bytes())
    data[data.index(GRAPHS) + 1000] ^= 0xff
    path.write_bytes(data)
    check_answers(primary.start())
    wait_linked(primary)
    check_answers(primary)


def test_redis_loads_the_keys_of_a_snapshot_with_a_graph(nodes: Nodes):
    primary = filled(nodes, repl_diskless_sync_delay=0)
    wait_linked(primary)
    replica = peers.start(nodes, "redis")
    replica.follow(primary)
    wait_until(lambda: replica.call("DBSIZE") == COUNT, "it has the keys")


def test_shards_and_the_proxy_find_the_nearest_of_all(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0, **PATIENT)
    primaries[0].call(*definition())
    client, single = ClusterClient(*primaries), filled(nodes)
    for number in range(COUNT):
        client.call(*item(number))
    vector = ("PARAMS", 2, "v", blob(point(-1)), "DIALECT", 2)
    query = "*=>[KNN 8 @v $v EF_RUNTIME 30 AS d]"
    for door in (primaries[1], start_proxy(nodes, f"redis+cluster://{primaries[0].address}")):
        check_answers(door)
        check_answers(door, range(50), "@number:[0 49]")
        for words in (("FT.SEARCH", "items", query, "SORTBY", "number", "LIMIT", 2, 3),
                      ("FT.AGGREGATE", "items", query, "GROUPBY", 0, "REDUCE", "MAX", 1, "@d",
                       "REDUCE", "SUM", 1, "@number")):
            assert door.call(*words, *vector) == single.call(*words, *vector)
