"""banyan-dashboard reads large values in small parts, with read commands only."""
import json
from concurrent.futures import ThreadPoolExecutor

from dashboard.dashboard_data_test import change, elements, start
from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Node, Nodes
from lib.wait import wait_until

MEGABYTE = 1 << 20
HUGE = b"h" * (6 * MEGABYTE)


def calls(server: Node, command: str) -> int:
    stats = server.info("commandstats").get(f"cmdstat_{command}", "calls=0")
    return int(stats.split(",")[0].removeprefix("calls="))


def read(server: Node, page: Dashboard, key: str, **fields) -> tuple[dict, int]:
    """Returns the page, and the bytes that the server has sent meanwhile."""
    def sent() -> int:
        return int(server.info("stats")["total_net_output_bytes"])
    before = sent()
    return page.post("/api/data/read", key=key, careful=1, **fields), sent() - before


def add(server: Node, kind: str, values: list[bytes]) -> None:
    words = {"hash": lambda n, value: ("HSET", kind, f"f{n}", value),
             "list": lambda n, value: ("RPUSH", kind, value),
             "set": lambda n, value: ("SADD", kind, value),
             "zset": lambda n, value: ("ZADD", kind, n, value),
             "stream": lambda n, value: ("XADD", kind, f"{n + 1}-0", "body", value)}[kind]
    with server.client() as client:
        client.pipeline([("DEL", kind), *(words(n, value) for n, value in enumerate(values))])


def check_huge_elements(server: Node, page: Dashboard) -> None:
    small = [b"small%d" % n for n in range(20)]
    for kind in ("list", "set", "zset", "stream"):
        large = HUGE * 3 if kind == "stream" else HUGE  # Redis reveals less about streams
        for values in ([large], [large, *small], [*small, large]):
            add(server, kind, values)
            asked, sent = read(server, page, kind)
            assert asked["needs_confirmation"] and sent < MEGABYTE, (kind, len(values), sent)
            assert page.fetch("/api/export/key", body={"key": kind, "careful": 1})[0] == 409
        shown, start_at = [], asked["next"]
        while start_at:
            more, _ = read(server, page, kind, confirmed=1, **{"from": start_at})
            shown, start_at = shown + more["elements"], more["next"]
        huge, = (each for each in shown if each["is_cut"])
        assert huge["length"] >= len(HUGE) and len(json.dumps(huge)) < 100_000 and len(shown) == 21
        # A program that does not ask for care gets the elements at once.
        assert page.post("/api/data/read", key=kind)["elements"]
    add(server, "list", [HUGE])
    assert "confirmation" in change(page, "list", "list", "0", "old", "new")["error"]
    assert calls(server, "lindex") == 0

    add(server, "hash", [HUGE, b"small"])
    shown, sent = read(server, page, "hash")
    assert [(each["value"], each["length"]) for each in shown["elements"]] == [
        ("", len(HUGE)), ("small", 5)] and sent < MEGABYTE
    assert read(server, page, "hash", field="f0")[0]["needs_confirmation"]
    assert read(server, page, "hash", field="f0", confirmed=1)[0]["elements"][0]["value"][0] == "h"
    server.call("SET", "string", HUGE)
    before = calls(server, "hget"), calls(server, "get")
    assert change(page, "hash", "hash", "f0", "old", "new")["is_cut"]
    assert change(page, "string", "string", "", "old", "new")["is_cut"]
    assert (calls(server, "hget"), calls(server, "get")) == before
    deletions = calls(server, "del")
    page.post("/api/data/delete", key="hash", type="hash", careful=1, size=2,
              version=shown["version"])
    assert (calls(server, "unlink"), calls(server, "del")) == (1, deletions)


def check_large_elements(server: Node, page: Dashboard) -> None:
    for kind, command in (("hash", "hget"), ("list", "lrange"), ("stream", "xrevrange")):
        add(server, kind, [b"%d" % n + b"v" * 300_000 for n in range(40)])
        before = calls(server, command)
        shown, sent = read(server, page, kind)
        filled = [each for each in shown["elements"] if each["value"]]
        assert filled and all(each["is_cut"] for each in shown["elements"]), kind
        assert sent < 5 * MEGABYTE and calls(server, command) - before == len(filled), kind


def test_large_values_of_banyan(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    check_huge_elements(server, page)
    check_large_elements(server, page)


def test_large_values_of_redis(nodes: Nodes):
    server = nodes.redis()
    page = start(nodes, server)
    check_huge_elements(server, page)
    check_large_elements(server, page)


def test_a_read_only_user_pages_through_every_type(nodes: Nodes):
    for server in (nodes.banyan(), nodes.redis()):
        server.call("ACL", "SETUSER", "viewer", "on", ">pw", "~*", "+@read", "+client", "+info")
        (nodes.folder / "password").write_text("word\n")
        page = start_dashboard(nodes, f"redis://viewer:pw@{server.address}",
                               "--password-file", str(nodes.folder / "password"))

        def ask(path: str, body: dict | None = None):
            return json.loads(page.fetch(path, "word", body=body)[1])
        wait_until(lambda: ask("/api/deployment")["groups"], "the group is found")
        for kind, size in (("hash", 250), ("hash", 2500), ("list", 2500), ("set", 2500),
                           ("zset", 2500), ("stream", 2500)):
            add(server, kind, [b"%0120d" % n for n in range(size)])
            names, start_at = [], ""
            while not names or start_at:
                shown = ask("/api/data/read", {"key": kind, "from": start_at})
                assert 0 < len(shown["elements"]) < 200 or not shown["next"], shown
                names += [each["name"] for each in shown["elements"]]
                start_at = shown["next"]
            assert len(set(names)) == size, kind
        assert ask("/api/stream/groups", {"key": "stream"}) == []


def test_a_long_string_is_edited_without_losing_its_expiry(nodes: Nodes):
    server = nodes.redis()
    page = start(nodes, server)
    server.call("SET", "s", "a" * MEGABYTE, "EX", 1000)
    version = elements(page, "s")[""]["version"]
    assert change(page, "s", "string", "", version, "b" * MEGABYTE) is None
    assert calls(server, "eval") == 0
    assert change(page, "s", "string", "", version, "lost")["value"] == "b" * MEGABYTE
    assert server.call("TTL", "s") > 0
    assert change(page, "new", "string", "", version, "c" * MEGABYTE)["value"] is None
    assert change(page, "new", "string", "", "", "c" * MEGABYTE) is None
    assert change(page, "new", "string", "", elements(page, "new")[""]["version"], "short") is None
    too_long = {"key": "l", "type": "list", "value": "c" * MEGABYTE}
    assert page.fetch("/api/data/edit", body=too_long | {"careful": 1})[0] == 400
    page.post("/api/data/edit", **too_long)


def test_a_write_between_the_comparison_and_the_change_is_not_lost(nodes: Nodes):
    """A pause of writes lets the comparison pass, and holds the transaction behind a SET."""
    server = nodes.redis()
    page = start(nodes, server)
    server.call("SET", "s", "old")
    version = page.post("/api/data/read", key="s")["version"]
    body = {"key": "s", "type": "string", "version": version}
    server.call("CLIENT", "PAUSE", 60_000, "WRITE")

    def wait_blocked(clients: int) -> None:
        wait_until(lambda: server.info("clients")["blocked_clients"] == str(clients), "they wait")
    with server.client() as writer, ThreadPoolExecutor() as pool:
        writer.send("SET", "s", "new")
        wait_blocked(1)
        deletion = pool.submit(page.fetch, "/api/data/delete", body=body)
        wait_blocked(2)
        server.call("CLIENT", "UNPAUSE")
        assert deletion.result()[0] == 409
    assert server.call("GET", "s") == b"new"


def test_the_middle_of_a_long_list_is_not_searched_for_a_removal(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    server.call("RPUSH", "l", *["v"] * 30_000)
    version = elements(page, "l")["0"]["version"]
    assert "10,000" in change(page, "l", "list", "15000", version)["error"]
    assert change(page, "l", "list", "15000", version, "new") is None
    assert change(page, "l", "list", "29000", version) is None
    assert (server.call("LLEN", "l"), server.call("LINDEX", "l", 15_000)) == (29_999, b"new")
