"""banyan-dashboard describes a time series, and returns few points for its chart."""
from dashboard.dashboard_data_test import start
from dashboard.dashboard_large_values_test import calls
from dashboard.dashboard_opaque_test import run
from lib.cluster import make_cluster
from lib.dashboard import BROWSER_LIMIT_S, Dashboard, use_browser
from lib.nodes import Node, Nodes

LAST = 2 ** 63 - 1
NOON = 1_777_636_800_000  # 2026-05-01 12:00 UTC
OVERFLOW = ["TS.CREATE {o}raw", "TS.CREATE {o}sum",
            "TS.CREATERULE {o}raw {o}sum AGGREGATION sum 10",
            "TS.MADD {o}raw 0 1e308 {o}raw 1 1e308 {o}raw 10 -1.7e308 {o}raw 20 1.7e308",
            "TS.MADD {o}raw 30 -1e308 {o}raw 31 -1e308 {o}raw 40 nan"]


def fill(server: Node, key: str, samples: list[tuple[int, float]]) -> None:
    with server.client() as client:
        for at in range(0, len(samples), 5000):
            words = [word for sample in samples[at:at + 5000] for word in (key, *sample)]
            client.call("TS.MADD", *words)


def series(page: Dashboard, key: str, first: int = 0, last: int = LAST) -> dict:
    return page.post("/api/data/series", key=key, **{"from": str(first), "to": str(last)})


def buckets_of(samples: list[tuple[int, float]], reply: dict) -> list[list]:
    first, last, length = (int(reply[name]) for name in ("from", "to", "bucket_ms"))
    values: dict[int, list[float]] = {}
    for time, value in samples:
        if first <= time <= last:
            values.setdefault(time - (time - first) % length, []).append(value)
    return [[str(time), min(some), max(some)] for time, some in values.items()]


def test_a_series_is_described_with_its_samples(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    server.call("TS.CREATE", "raw", "RETENTION", 5000, "LABELS", "kind", b"\xff")
    run(server, ["TS.CREATE sum", "TS.CREATERULE raw sum AGGREGATION sum 60000",
                 "TS.MADD raw 10 0.5 raw 20 -1e300 raw 30 7"])
    assert page.post("/api/data/series", key="raw") == {
        "samples": 3, "first": "10", "last": "30", "retention_ms": "5000", "source": None,
        "labels": [{"name": "kind", "value": {"hex": "ff"}}],
        "rules": [{"destination": "sum", "bucket_ms": "60000", "aggregator": "sum"}],
        "from": "10", "to": "30", "bucket_ms": None, "error": "",
        "points": [["10", 0.5, 0.5], ["20", -1e300, -1e300], ["30", 7, 7]]}
    assert page.post("/api/data/series", key="sum") == {
        "samples": 0, "first": None, "last": None, "retention_ms": None, "source": "raw",
        "labels": [], "rules": [], "from": None, "to": None, "bucket_ms": None, "error": "",
        "points": []}
    assert series(page, "raw", 11, 20)["points"] == [["20", -1e300, -1e300]]
    outside = series(page, "raw", 31)
    assert (outside["from"], outside["points"]) == (None, [])


def test_a_long_series_is_read_in_parts_and_keeps_its_spikes(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    samples = [(NOON + 7 * n, n if n % 9973 == 0 else -(n // 100)) for n in range(450_000)]
    server.call("TS.CREATE", "k")
    fill(server, "k", samples)
    whole = series(page, "k")
    assert len(whole["points"]) == 500 and whole["points"] == buckets_of(samples, whole)
    assert calls(server, "ts.range") == 1 + 2 * 3
    part = series(page, "k", NOON + 3, NOON + 7 * 1001)
    assert len(part["points"]) <= 500 and part["points"] == buckets_of(samples, part)
    few = series(page, "k", NOON + 3, NOON + 7 * 1000)
    assert few["points"] == [[str(time), value, value] for time, value in samples[1:1001]]


def test_extreme_timestamps_and_values_are_exact(nodes: Nodes):
    (first, *_), _ = make_cluster(nodes, 1, 0)
    page = start(nodes, first, "redis+cluster")
    run(first, [*OVERFLOW, "TS.CREATE wide"])
    assert [low for _, low, _ in series(page, "{o}sum")["points"]] == [
        "inf", -1.7e308, 1.7e308, "-inf"]
    assert series(page, "{o}raw", 40)["points"] == [["40", "nan", "nan"]]
    samples = [(0, 5), *((LAST - n, n) for n in reversed(range(1500)))]
    fill(first, "wide", samples)
    whole = series(page, "wide")
    assert whole["last"] == str(LAST) and whole["points"] == buckets_of(samples, whole)
    assert series(page, "wide", LAST)["points"] == [[str(LAST), 0, 0]]


def test_refusals_say_why(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    run(server, ["TS.ADD k 1 1", "SET text x"])

    def ask(**fields) -> tuple[int, bytes]:
        return page.fetch("/api/data/series", body={"key": "k", **fields})
    for ends in ({"from": "-1"}, {"to": str(LAST + 1)}, {"to": "soon"}, {"from": "2", "to": "1"}):
        assert ask(**ends)[0] == 400, ends
    assert ask(key="text")[0] == ask(key="none")[0] == 409
    server.call("ACL", "SETUSER", "default", "-ts.range")
    reply = series(page, "k")
    assert (reply["samples"], reply["points"]) == (1, []) and "'ts.range'" in reply["error"]
    server.call("ACL", "SETUSER", "default", "-ts.info")
    status, why = ask()
    assert status == 502 and b"'ts.info'" in why


def test_series_and_arrays_in_a_browser(nodes: Nodes):
    server = nodes.banyan()
    run(server, [*OVERFLOW, "TS.CREATE hall RETENTION 604800000 LABELS kind heat floor 1",
                 "TS.CREATE hourly", "TS.CREATERULE hall hourly AGGREGATION avg 3600000",
                 "TS.CREATE empty", "TS.ADD one 5 -2.5", "TS.ADD blank 5 nan",
                 f"TS.ADD late {LAST - 9} 1e-320", f"TS.ADD late {LAST} 0",
                 "ARSET seats 1000 " + " ".join(f"guest{n}" for n in range(150))])
    fill(server, "hall", [(NOON + 10_000 * n, 40 if n == 5000 else n // 50 % 60 / 4 + n % 3 - 5)
                          for n in range(8640)])
    use_browser(start(nodes, server), "series")
    assert server.call("EXISTS", "hall", "seats") == 0


test_series_and_arrays_in_a_browser.limit_s = BROWSER_LIMIT_S
