#!/usr/bin/env python3
"""Recall against queries a second, and the cost of building, storing and loading a graph.

usage: vectors.py peers SERVER [REDIS] [--data pixels|topics] [--count N] [--chart FILE]
       vectors.py life SERVER [--data pixels|topics] [--count N]
       vectors.py recall SERVER [--count N]

It needs numpy and scipy, and `peers` also needs hnswlib and Faiss. `pixels` are the images of
Debian's dataset-fashion-mnist. `topics` are 384 real numbers for each entry of dict-gcide, from a
latent semantic analysis, and are compared by their cosine. All graphs have M 16 and EF_CONSTRUCTION
200. Rates are per second of processor time. That of a server includes the network and the protocol,
and that of a library does not. `life` measures filters, loading, two threads and churn.

`recall` needs hnswlib. It generates data on which graphs tend to fail, and compares the recall for
each metric with equal options, before and after the oldest 70 % of the vectors have been removed.
It exits with 1 if the server's is more than 0.02 below hnswlib's anywhere.
"""
import argparse
import contextlib
import gzip
import math
import os
import re
import statistics
import sys
import time
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import numpy
from documents import figure_of
from load import Client, Server, request
from requests import processor_seconds, split_cores
from search import END, info_of, read_entries

IMAGES = "/usr/share/datasets/fashion-mnist/{}-images-idx3-ubyte.gz"
QUERIES, BEST, ROUNDS = 1000, 10, 3
WIDTHS = (11, 13, 16, 20, 26, 34, 48, 64, 96, 128, 192, 256, 384, 512)
Matrix = Any
# Answers all queries with this width. Returns the numbers of the vectors, and the seconds.
Ask = Callable[[int], tuple[Sequence[Sequence[int]], float]]


@dataclass
class Data:
    base: Matrix
    queries: Matrix
    metric: str  # as in FT.CREATE

    def truth(self, allowed: Matrix = None) -> list[set[int]]:
        base = self.base.astype("f8")
        if self.metric == "COSINE":
            base /= numpy.linalg.norm(base, axis=1, keepdims=True)
        distances = -2 * self.queries.astype("f8") @ base.T
        if self.metric == "L2":
            distances += (base * base).sum(1)
        if allowed is not None:
            distances[:, ~allowed] = math.inf
        return [set(row[:BEST]) for row in distances.argpartition(BEST, axis=1).tolist()]


def read_pixels(count: int) -> Data:
    def read(part: str) -> Matrix:
        with gzip.open(IMAGES.format(part)) as file:
            return numpy.frombuffer(file.read(), "u1", offset=16).reshape(-1, 784).astype("f4")
    return Data(read("train")[:count], read("t10k")[:QUERIES], "L2")


def analyse_topics() -> Matrix:
    from scipy import sparse  # type: ignore[import-not-found,import-untyped,unused-ignore]
    texts = [set(re.findall("[a-z]{3,}", entry.lower())) for entry in read_entries()]
    texts = [words for words in texts if len(words) >= 15]
    counts = Counter(word for words in texts for word in words)
    known = {word: number for number, word in
             enumerate(sorted(word for word, count in counts.items() if count >= 10))}
    cells = [(math.log(len(texts) / counts[word]) / len(words) ** 0.5, row, known[word])
             for row, words in enumerate(texts) for word in words if word in known]
    weights, rows, columns = zip(*cells)
    matrix = sparse.csr_matrix((weights, (rows, columns)), dtype="f4")
    chance = numpy.random.default_rng(1)
    basis = chance.standard_normal((len(known), 400), "f4")
    for _ in range(4):
        basis = numpy.linalg.qr(matrix.T @ (matrix @ basis))[0]
    topics = matrix @ basis
    topics = topics @ numpy.linalg.eigh(topics.T @ topics)[1][:, -384:]
    return chance.permutation(topics / numpy.linalg.norm(topics, axis=1, keepdims=True))


def read_topics(count: int) -> Data:
    kept = Path(__file__).resolve().parents[1] / "build/topics.npy"
    if not kept.exists():
        kept.parent.mkdir(exist_ok=True)
        numpy.save(kept, analyse_topics().astype("f4"))
    topics = numpy.load(kept)
    return Data(topics[QUERIES:QUERIES + count], topics[:QUERIES], "COSINE")


def generate(count: int) -> dict[str, Matrix]:
    """The queries follow the vectors. They belong to the newest 30 % of the clusters."""
    chance, rows, clusters = numpy.random.default_rng(1), count + QUERIES, count // 200 + 1
    members = [*numpy.arange(count) // 200,
               *chance.integers(clusters * 7 // 10, count // 200, QUERIES)]

    def clustered(dimension: int) -> Matrix:
        return (chance.standard_normal((clusters, dimension))[members]
                + 0.1 * chance.standard_normal((rows, dimension)))
    return {"clustered, 64": clustered(64), "clustered, 384": clustered(384),
            "non-negative, 300": chance.gamma(1, 1, (rows, 24)) @ chance.gamma(0.3, 1, (24, 300)),
            "unnormalised, 128": chance.lognormal(0, 0.6, (rows, 1))
            * (chance.standard_normal((rows, 16)) @ chance.standard_normal((16, 128)))}


def send(server: Server, commands: Sequence[Sequence[object]], depth: int) -> tuple[bytes, float]:
    """Returns the replies, and the server's processor time."""
    encoded = [request(*(word if isinstance(word, bytes) else str(word).encode() for word in words))
               for words in commands]
    replies = bytearray()
    with Client(server.port).socket as socket:
        socket.settimeout(600)
        before = processor_seconds(server.process.pid)
        for at in range(0, len(encoded), depth):
            socket.sendall(b"".join(encoded[at:at + depth]) + END)
            replies += socket.recv(1 << 20)
            while not replies.endswith(b"the-end\r\n"):
                replies += socket.recv(1 << 20)
        seconds = processor_seconds(server.process.pid) - before
    if error := re.search(rb"(^|\r\n)-[A-Za-z].*", replies):
        raise SystemExit(f"a command has failed: {error[0][:200]!r}")
    return bytes(replies), seconds


def ask_server(server: Server, commands: Sequence[Sequence[object]]) -> tuple[Matrix, float]:
    replies, seconds = send(server, commands, 16)
    numbers = [int(number) for number in re.findall(rb"\nk:(\d+)", replies)]
    return numpy.array(numbers).reshape(len(commands), BEST), seconds


def wait_linked(server: Server) -> None:
    deadline = time.monotonic() + 3600
    while not re.search(rb"(?s)indexing\r\n:0.*unlinked_vectors\r\n:0", info_of(server)):
        if time.monotonic() > deadline:
            raise SystemExit("the graph is not built")
        time.sleep(0.05)


def wait_swept(server: Server) -> None:
    deadline = time.monotonic() + 600
    while figure_of(server, "mem_lazyfree_pending") != 0:
        if time.monotonic() > deadline:
            raise SystemExit("the removed vectors are not freed")
        time.sleep(0.005)


def store(server: Server, base: Matrix, with_numbers: bool = False) -> float:
    before = processor_seconds(server.process.pid)
    send(server, [("HSET", f"k:{n}", "v", row.tobytes(), *("n", n % 1000) * with_numbers)
                  for n, row in enumerate(base)], 100)
    wait_linked(server)
    return processor_seconds(server.process.pid) - before


def define(server: Server, data: Data) -> None:
    send(server, [("FT.CREATE", "i", "SCHEMA", "n", "NUMERIC", "v", "VECTOR", "HNSW", 6, "TYPE",
                   "FLOAT32", "DIM", data.base.shape[1], "DISTANCE_METRIC", data.metric)], 1)


def searches(data: Data, width: int, where: str = "*") -> list[Sequence[object]]:
    return [("FT.SEARCH", "i", f"{where}=>[KNN {BEST} @v $v EF_RUNTIME {width - BEST} AS d]",
             "RETURN", 1, "d", "PARAMS", 2, "v", row.tobytes(), "DIALECT", 2)
            for row in data.queries]


def build_banyan(server: Server, data: Data) -> tuple[Ask, float]:
    before = figure_of(server, "used_memory")
    define(server, data)
    seconds = store(server, data.base)
    print(f"keys and index: {(figure_of(server, 'used_memory') - before) / data.base.nbytes:.2f} "
          "times the vectors")
    return lambda width: ask_server(server, searches(data, width)), seconds


def build_set(server: Server, data: Data) -> tuple[Ask, float]:
    seconds = send(server, [("VADD", "s", "FP32", row.tobytes(), f"k:{n}")
                            for n, row in enumerate(data.base)], 100)[1]
    return lambda width: ask_server(server, [
        ("VSIM", "s", "FP32", row.tobytes(), "WITHSCORES", "EF", width, "NOTHREAD")
        for row in data.queries]), seconds


def timed(work: Callable[[], Any]) -> tuple[Any, float]:
    before = time.process_time()
    return work(), time.process_time() - before


def build_hnswlib(data: Data) -> tuple[Ask, float]:
    import hnswlib
    index = hnswlib.Index("ip" if data.metric == "COSINE" else "l2", data.base.shape[1])
    index.init_index(len(data.base), 16, 200)
    index.set_num_threads(1)

    def ask(width: int) -> tuple[Matrix, float]:
        index.set_ef(width)
        return timed(lambda: index.knn_query(data.queries, BEST)[0])
    return ask, timed(lambda: index.add_items(data.base))[1]


def build_faiss(data: Data, storage: str) -> tuple[Ask, float]:
    import faiss
    faiss.omp_set_num_threads(1)
    index = faiss.index_factory(data.base.shape[1], f"HNSW16,{storage}")
    index.hnsw.efConstruction = 200
    index.train(data.base)

    def ask(width: int) -> tuple[Matrix, float]:
        index.hnsw.efSearch = width
        return timed(lambda: index.search(data.queries, BEST)[1])
    return ask, timed(lambda: index.add(data.base))[1]


def recall_of(found: Matrix, truth: list[set[int]]) -> float:
    return statistics.mean(len(wanted & set(row)) for row, wanted in zip(found, truth)) / BEST


def rate_at(curve: list[tuple[float, float]], recall: float) -> float:
    """Interpolates between the two nearest widths. Returns 0 if none reaches the recall."""
    for (low, fast), (high, slow) in zip([(0.0, curve[0][1]), *curve], curve):
        if high >= recall:
            return float(fast * (slow / fast) ** ((recall - low) / (high - low)))
    return 0


def compare_peers(data: Data, servers: list[Server], chart: str | None) -> None:
    built = {"Banyan": build_banyan(servers[0], data), "hnswlib": build_hnswlib(data),
             "Faiss": build_faiss(data, "Flat"), "Faiss, 8 bits": build_faiss(data, "SQ8")}
    if len(servers) > 1 and data.metric == "COSINE":  # vector sets have no other metric
        built["Redis, set"] = build_set(servers[1], data)
        built["Banyan, set"] = build_set(servers[0], data)
    truth = data.truth()
    curves: dict[str, list[tuple[float, float]]] = {name: [] for name in built}
    for width in WIDTHS:
        open_ones = [name for name, curve in curves.items() if not curve or curve[-1][0] < 0.993]
        rounds = [[built[name][0](width) for name in open_ones] for _ in range(ROUNDS)]
        for name, its in zip(open_ones, zip(*rounds)):
            curves[name].append((recall_of(its[0][0], truth),
                                 QUERIES / statistics.median(seconds for _, seconds in its)))
    print(f"{'':16}{'build, s':>10}{'at 0.95':>10}{'at 0.99':>10}")
    for name, curve in curves.items():
        print(f"{name:16}{built[name][1]:10.1f}{rate_at(curve, 0.95):10.0f}"
              f"{rate_at(curve, 0.99):10.0f}   best recall {curve[-1][0]:.3f}")
    if chart:
        Path(chart).write_text(draw(curves))


def draw(curves: dict[str, list[tuple[float, float]]]) -> str:
    top = 2000 * math.ceil(max(rate_at(curve, 0.9) for curve in curves.values()) / 2000)

    def place(recall: float, rate: float) -> tuple[int, int]:
        return round(70 + 4400 * (recall - 0.9)), round(290 - 260 * rate / top)

    def text(x: int, y: int, words: object, more: str = 'text-anchor="middle"') -> str:
        return f'<text x="{x}" y="{y}" {more}>{words}</text>'
    parts = ['<rect width="640" height="330" fill="#fff"/>',
             text(290, 324, "Recall of the best ten"),
             text(10, 16, "Queries a second on one core", "")]
    for step in range(6):
        y = place(0.9, top * step / 5)[1]
        parts += [f'<path d="M70 {y}H510" stroke="#ddd"/>',
                  text(62, y + 4, f"{top * step // 5:,}", 'text-anchor="end"'),
                  text(place(0.9 + step / 50, 0)[0], 306, f"{0.9 + step / 50:.2f}")]
    colours = ("#1b7f3b", "#555", "#2b6cb0", "#805ad5", "#c53030", "#b7791f")
    for number, (colour, (name, curve)) in enumerate(zip(colours, curves.items())):
        first = [(0.9, rate_at(curve, 0.9))] if curve[0][0] < 0.9 else []
        points = " ".join("%d,%d" % place(*each) for each in first + curve if each[0] >= 0.9)
        parts += [f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="2"/>',
                  text(530, 40 + 20 * number, name, f'fill="{colour}"')]
    return ('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 330" '
            'font-family="sans-serif" font-size="13">\n' + "\n".join(parts) + "\n</svg>\n")


def compare_threads(data: Data, program: str, primary: Server) -> None:
    """The queries are wide, so that the clients need little of the same two cores."""
    commands = searches(data, 600)
    with Server(f"{program} --threads 2") as server, ThreadPoolExecutor(2) as pool:
        send(server, [("REPLICAOF", "127.0.0.1", primary.port)], 1)
        wait_linked(server)

        def rate(clients: int) -> float:
            began = time.monotonic()
            list(pool.map(lambda _: send(server, commands, 100), range(clients)))
            return clients / (time.monotonic() - began)
        ratios = [rate(2) / rate(1) for _ in range(5)]
    print(f"two threads answer {statistics.median(ratios):.2f} times as many queries as one")


def measure_life(data: Data, program: str) -> None:
    def show(title: str, server: Server, truth: list[set[int]], where: str = "*") -> None:
        results = [ask_server(server, searches(data, width, where)) for width in (20, 110)]
        print(f"{title:34}" + "".join(f"  recall {recall_of(found, truth):.3f} at "
                                      f"{QUERIES / seconds:6.0f}/s" for found, seconds in results))
    truth, core = data.truth(), split_cores()[0]
    print("The first column has an EF_RUNTIME of 10, and the second one the default of 100.")
    with Server(program, core) as server:
        define(server, data)
        print(f"building: {store(server, data.base, True):.1f} s")
        show("no filter", server, truth)
        for share in 1, 100, 900:
            show(f"a filter for {share / 10} %", server,
                 data.truth(numpy.arange(len(data.base)) % 1000 < share), f"@n:[0 ({share}]")
        with Server(program, core) as replica:
            before = processor_seconds(server.process.pid)
            send(replica, [("REPLICAOF", "127.0.0.1", server.port)], 1)
            wait_linked(replica)
            print(f"full synchronisation: {processor_seconds(replica.process.pid):.2f} s on the "
                  f"replica, {processor_seconds(server.process.pid) - before:.2f} s on the primary")
            send(replica, [("REPLICAOF", "NO", "ONE")], 1)
            show("after the failover", replica, truth)
        compare_threads(data, program, server)
        for turn in range(1, 6):
            store(server, numpy.roll(data.base, (5 - turn) * 1237, 0), True)
        show("after five replacements", server, truth)


def recalls_of(data: Data, program: str) -> list[tuple[float, float]]:
    """Returns ours and hnswlib's, with an EF_RUNTIME of 10 and 100, and again after removals."""
    import hnswlib
    index = hnswlib.Index(data.metric.lower(), data.base.shape[1])
    index.init_index(len(data.base), 16, 200)
    index.set_num_threads(1)
    index.add_items(data.base)
    pairs = []
    with Server(program) as server:
        define(server, data)
        store(server, data.base)
        for removed in 0, len(data.base) * 7 // 10:
            # A hundredth goes at a time. Otherwise the server would build a new graph.
            for some in numpy.array_split(numpy.arange(removed), 70 if removed else 1):
                send(server, [("DEL", f"k:{number}") for number in some], 100)
                wait_swept(server)
            for number in range(removed):
                index.mark_deleted(number)
            truth = data.truth(numpy.arange(len(data.base)) >= removed)
            for extra in 10, 100:
                index.set_ef(extra)
                ours = ask_server(server, searches(data, BEST + extra))[0]
                pairs.append((recall_of(ours, truth),
                              recall_of(index.knn_query(data.queries, BEST)[0], truth)))
    return pairs


def compare_recall(program: str, count: int) -> bool:
    print(f"{'ours / hnswlib':26}" + "".join(f"{title:>17}" for title in (
        "EF_RUNTIME 10", "100", "removals, 10", "removals, 100")))
    holds = True
    for name, rows in generate(count).items():
        for metric in "L2", "IP", "COSINE":
            pairs = recalls_of(Data(rows[:count].astype("f4"), rows[count:].astype("f4"), metric),
                               program)
            print(f"{name:19}{metric:7}" + "".join("    %.3f / %.3f" % pair for pair in pairs))
            holds &= all(ours >= theirs - 0.02 for ours, theirs in pairs)
    return holds


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("kind", choices=["peers", "life", "recall"])
    parser.add_argument("servers", nargs="+")
    parser.add_argument("--data", choices=["pixels", "topics"], default="pixels")
    parser.add_argument("--count", type=int)
    parser.add_argument("--chart")
    options = parser.parse_args()
    if options.kind == "recall":
        sys.exit(not compare_recall(options.servers[0], options.count or 10_000))
    data = (read_pixels if options.data == "pixels" else read_topics)(options.count or 60_000)
    with contextlib.ExitStack() as stack:
        if options.kind == "life":
            measure_life(data, options.servers[0])
        else:
            compare_peers(data, [stack.enter_context(Server(each, split_cores()[0]))
                                 for each in options.servers], options.chart)


if __name__ == "__main__":
    main()
