"""banyan-dashboard reports the size of values that it cannot show, and deletes them as seen."""
import math
import struct

from dashboard.dashboard_data_test import start
from dashboard.dashboard_large_values_test import HUGE, calls, read
from lib.dashboard import BROWSER_LIMIT_S, Dashboard, use_browser
from lib.nodes import Node, Nodes

VECTORS = [f"VADD k VALUES 2 {number} 1 e{number}" for number in range(3)]
# The writes that make a value, its size, and writes that change it one after the other.
SMALL = [
    (VECTORS, 3, ["VADD k VALUES 2 9 1 new", 'VSETATTR k e1 {"a":1}', 'VSETATTR k e1 {"a":2}',
                  "VADD k VALUES 2 -5 1 e2", "VREM k e0"]),
    (["BF.MADD k a b"], 2, ["BF.ADD k c", "DEL k; BF.MADD k x y z"]),
    (["CF.INSERT k ITEMS a b"], 2, ["CF.DEL k a; CF.ADD k c"]),
    (["CMS.INITBYDIM k 100 3"], None, ["CMS.INCRBY k a 1"]),
    (["TOPK.RESERVE k 1", "TOPK.INCRBY k a 9"], None, ["TOPK.ADD k a", "TOPK.ADD k rare"]),
    (["ARSET k 5 a b"], 2, ["ARSET k 5 c", "ARDEL k 6; ARSET k 7 b", "ARSEEK k 9"]),
    (["TDIGEST.CREATE k", "TDIGEST.ADD k 1 2"], 2, ["TDIGEST.RESET k; TDIGEST.ADD k 1 3"]),
    (["TS.ADD k 1 1", "TS.ADD k 2 2"], 2,
     ["TS.ADD k 1 3 ON_DUPLICATE LAST", "TS.ALTER k LABELS a b", "TS.DEL k 1 1"])]
LARGE = [
    (["BF.RESERVE k 0.001 10000000", "BF.ADD k a"], 1, ["BF.ADD k b"]),
    (["CF.RESERVE k 10000000", "CF.ADD k a"], 1, ["CF.DEL k a; CF.ADD k a"]),
    (["CMS.INITBYDIM k 1000000 3", "CMS.INCRBY k a 1"], None, ["CMS.INCRBY k a 1"]),
    (["TOPK.RESERVE k 3 1000000 3 0.9", "TOPK.ADD k a"], None, ["TOPK.ADD k a"])]


def run(server: Node, lines: list[str]) -> None:
    for line in lines:
        server.call(*line.split())


def delete(page: Dashboard, seen: dict, *compared: str) -> int:
    fields = {name: seen[name] for name in ("type", *compared)}
    return page.fetch("/api/data/delete", body={"key": "k", "careful": 1, **fields})[0]


def check_value(server: Node, page: Dashboard, size: int | None, changes: list[str]) -> None:
    assert read(server, page, "k")[0]["size"] == size
    for change in changes:
        seen = read(server, page, "k")[0]
        run(server, change.split(";"))
        assert delete(page, seen, "version") == 409, change
    assert delete(page, read(server, page, "k")[0], "version", "size") == 200
    assert server.call("DBSIZE") == 0


def test_a_value_that_cannot_be_shown_is_not_exported_as_empty(nodes: Nodes):
    server = nodes.banyan()
    run(server, VECTORS)
    status, body = start(nodes, server).fetch("/api/export/key", body={"key": "k"})
    assert status == 409 and b"vectorset" in body, body


def test_any_change_of_a_small_value_prevents_its_deletion(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    for creation, size, changes in SMALL:
        run(server, creation)
        check_value(server, page, size, changes)


def test_a_large_value_is_compared_without_a_dump(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    for creation, size, changes in LARGE:
        run(server, creation)
        check_value(server, page, size, changes)
    for number in range(200):
        vector = struct.pack("<f", number + 1) + struct.pack("<f", 1) * 3999
        server.call("VADD", "k", "FP32", vector, number, "NOQUANT")
    ones = "VADD k VALUES 4000 " + "1 " * 4000
    check_value(server, page, 200, [f"VREM k 7; {ones} new NOQUANT", 'VSETATTR k 1 {"a":1}'])
    assert calls(server, "dump") == 0


def test_a_large_series_is_compared_by_its_newest_sample_too(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    server.call("TS.CREATE", "k")
    for first in range(0, 300_000, 5000):
        server.call("TS.MADD", *(word for n in range(first, first + 5000)
                                 for word in ("k", n * 9 + n * n % 7, math.sin(n))))
    check_value(server, page, 300_000, ["TS.ADD k 3000000 1", "TS.INCRBY k 1 TIMESTAMP 3000000"])
    assert calls(server, "dump") == 0


def test_an_array_is_read_in_pages(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    indices = [*range(0, 3000, 20), *range(2 ** 64 - 51, 2 ** 64 - 1)]
    server.call("ARMSET", "k", *(word for index in indices for word in (index, f"at {index}")))
    first = read(server, page, "k")[0]
    second = read(server, page, "k", **{"from": first["next"]})[0]
    assert (first["size"], len(first["elements"]), second["next"]) == (200, 100, "")
    assert [(each["name"], each["value"]) for each in first["elements"] + second["elements"]] == [
        (str(index), f"at {index}") for index in indices]
    check_value(server, page, 200, [f"ARSET k {indices[-1]} changed"])

    server.call("ARSET", "k", 0, HUGE)
    seen, sent = read(server, page, "k")
    assert seen["needs_confirmation"] and sent < len(HUGE)
    assert read(server, page, "k", confirmed=1)[0]["elements"][0]["length"] == len(HUGE)
    run(server, ["ARSET k 0 small", "ACL SETUSER default -arscan"])
    assert read(server, page, "k")[0]["elements"] == []
    check_value(server, page, 1, ["ARSET k 0 other"])


def test_a_size_alone_is_compared_too(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    for creation, size, _ in SMALL:
        run(server, creation)
        seen = read(server, page, "k")[0]
        assert delete(page, seen | {"size": 0}, "size") == 409, creation
        assert delete(page, seen | {"size": size}, "size") == 200, creation


def test_the_size_is_unknown_if_the_user_may_not_ask_for_it(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    run(server, [*VECTORS, "ACL SETUSER default -vinfo -dump"])
    check_value(server, page, None, ['VSETATTR k e1 {"a":"' + "x" * 500 + '"}'])


def test_opaque_values_in_a_browser(nodes: Nodes):
    server = nodes.banyan()
    run(server, [*VECTORS, "RENAME k my:vectors", "CMS.INITBYDIM my:sketch 100 3"])
    use_browser(start(nodes, server), "opaque")
    assert server.call("DBSIZE") == 0


test_opaque_values_in_a_browser.limit_s = BROWSER_LIMIT_S
