"""banyan-dashboard shows keys and values, and changes them without losing an update."""
import csv
import io
import json

from lib.cluster import make_cluster
from lib.dashboard import BROWSER_LIMIT_S, Dashboard, start_dashboard, use_browser
from lib.nodes import Node, Nodes
from lib.proxy import url_of
from lib.wait import wait_until


def start(nodes: Nodes, node: Node, kind: str = "redis", groups: int = 1) -> Dashboard:
    page = start_dashboard(nodes, url_of(node).replace("redis", kind))
    wait_until(lambda: len(page.deployment()["groups"]) == groups, "the groups are found")
    return page


def elements(page: Dashboard, key) -> dict:
    """By name: the whole element."""
    return {str(each["name"]): each for each in page.post("/api/data/read", key=key)["elements"]}


def change(page: Dashboard, key, kind: str, name: str, version: str, value=None) -> dict | None:
    """None: done. Else what the element is instead."""
    fields = {"key": key, "type": kind, "name": name, "version": version, "careful": 1}
    if value is not None:
        fields["value"] = value
    status, told = page.fetch("/api/data/edit", body=fields)
    assert status in (200, 409), told
    return None if status == 200 else json.loads(told)


def check_types(server: Node, page: Dashboard) -> None:
    server.call("SET", "s", "old", "EX", 1000)
    server.call("HSET", "h", "f", "old", "g", "other")
    server.call("RPUSH", "l", "a", "b", "c")
    server.call("SADD", "set", "m")
    server.call("ZADD", "z", 1.5, "m")
    server.call("XADD", "x", "1-1", "field", "value")
    for key, kind, name, new in (("s", "string", "", "new"), ("h", "hash", "f", "new"),
                                 ("l", "list", "1", "new"), ("z", "zset", "m", "2.5")):
        before = elements(page, key)[name]
        assert change(page, key, kind, name, before["version"], new) is None
        theirs = change(page, key, kind, name, before["version"], "lost")
        assert theirs["value"] == new, theirs
        assert change(page, key, kind, name, "", "lost")["value"] == new, "it exists"
        assert elements(page, key)[name]["version"] == theirs["version"]
    assert 0 < server.call("TTL", "s") <= 1000
    assert change(page, "l", "list", "0", elements(page, "l")["0"]["version"]) is None
    assert change(page, "l", "list", "", "", "end") is None
    assert server.call("LRANGE", "l", 0, -1) == [b"new", b"c", b"end"]
    assert change(page, "set", "set", "n", "", "") is None
    assert change(page, "set", "set", "m", elements(page, "set")["m"]["version"]) is None
    assert server.call("SMEMBERS", "set") == [b"n"]
    assert change(page, "h", "set", "n", "", "")["type"] == "hash"
    assert elements(page, "x")["1-1"]["value"] == ["field", "value"]
    assert change(page, "fresh", "hash", "f", "", "v") is None
    assert server.call("HGET", "fresh", "f") == b"v"
    check_stream(server, page)
    check_deletion(server, page)


def check_stream(server: Node, page: Dashboard) -> None:
    new = {"key": "x", "type": "stream"}
    page.post("/api/data/edit", **new, name="2-1", fields=["a", {"hex": "ff"}, "b", ""])
    for wrong in ({"fields": ["a"]}, {"fields": []}, {"value": "a"}):
        assert page.fetch("/api/data/edit", body=new | wrong)[0] == 400
    assert change(page, "x", "stream", "1-1", elements(page, "x")["1-1"]["version"]) is None
    assert server.call("XRANGE", "x", "-", "+") == [[b"2-1", [b"a", b"\xff", b"b", b""]]]
    server.call("XGROUP", "CREATE", "x", "g", 0)
    server.call("XREADGROUP", "GROUP", "g", "ann", "STREAMS", "x", ">")
    group, = page.post("/api/stream/groups", key="x")
    assert (group["name"], group["pending"], group["oldest"][0]["consumer"]) == ("g", 1, "ann")
    entry = {"key": "x", "consumer_group": "g", "id": "2-1", "consumer": "ann"}
    page.post("/api/stream/claim", **entry, to="bob")
    assert page.fetch("/api/stream/acknowledge", body=entry)[0] == 409, "bob has it now"
    page.post("/api/stream/acknowledge", **entry | {"consumer": "bob"})
    assert server.call("XPENDING", "x", "g")[0] == 0


def check_deletion(server: Node, page: Dashboard) -> None:
    """Also a change that leaves the size as it was stops it."""
    for key, update in (("s", ["SET", "s", "NEW"]), ("h", ["HSET", "h", "f", "NEW"]),
                        ("l", ["LMOVE", "l", "l", "LEFT", "RIGHT"]), ("z", ["ZADD", "z", 9, "m"])):
        def delete(seen: dict, key: str = key) -> int:
            fields = {name: seen[name] for name in ("type", "size", "version")}
            return page.fetch("/api/data/delete", body={"key": key, **fields})[0]
        before = page.post("/api/data/read", key=key)
        server.call(*update)
        assert delete(before) == 409
        assert delete(page.post("/api/data/read", key=key)) == 200


def test_values_of_all_types(nodes: Nodes):
    server = nodes.banyan()
    check_types(server, start(nodes, server))


def test_values_of_all_types_of_redis(nodes: Nodes):
    server = nodes.redis()
    check_types(server, start(nodes, server))


def test_bytes_stay_bytes_and_long_values_are_cut(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    server.call("SET", b"\xff\x00", b"\x80")
    key = {"hex": "ff00"}
    before = elements(page, key)[""]
    assert before["value"] == {"hex": "80"}
    assert change(page, key, "string", "", before["version"], {"hex": "00ff"}) is None
    assert server.call("GET", b"\xff\x00") == b"\x00\xff"
    server.call("SET", "long", "ü" * (3 << 20))
    long = elements(page, "long")[""]
    assert long["is_cut"] and long["length"] == 6 << 20 and len(long["value"]) < 100_000
    server.call("SETRANGE", "wide", (1 << 20) - 1, "a")
    before = elements(page, "wide")[""]
    server.call("SETRANGE", "wide", (1 << 20) - 1, "b")
    assert change(page, "wide", "string", "", before["version"], "lost"), "all of it is compared"
    assert change(page, "long", "string", "", long["version"], "lost")["is_cut"]
    server.call("RPUSH", "list", *range(250))
    first = page.post("/api/data/read", key="list")
    more = page.post("/api/data/read", **{"key": "list", "from": first["next"]})
    assert (len(first["elements"]), more["elements"][0]["value"]) == (100, "100")


def test_fields_keep_their_expiry(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    server.call("HSET", "h", "f", "old")
    server.call("HEXPIRE", "h", 1000, "FIELDS", 1, "f")
    assert change(page, "h", "hash", "f", elements(page, "h")["f"]["version"], "new") is None
    assert 0 < server.call("HTTL", "h", "FIELDS", 1, "f")[0] <= 1000


def test_keys_are_deleted_and_expire_only_as_they_were_seen(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    server.call("RPUSH", "l", "a", "b")
    seen = {"key": "l", "type": "list", "size": 2}
    page.post("/api/data/expire", **seen, ttl_ms=60_000)
    assert 0 < server.call("PTTL", "l") <= 60_000
    page.post("/api/data/expire", **seen, ttl_ms=-1)
    assert server.call("PTTL", "l") == -1
    server.call("RPUSH", "l", "c")
    assert page.fetch("/api/data/delete", body=seen)[0] == 409
    page.post("/api/data/delete", **{**seen, "size": 3})
    assert server.call("EXISTS", "l") == 0


def test_a_growing_key_can_expire_and_be_deleted(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    server.call("RPUSH", "l", "a", "b")
    assert page.fetch("/api/data/expire", body={"key": "l", "type": "set", "ttl_ms": 9})[0] == 409
    page.post("/api/data/expire", key="l", type="list", ttl_ms=60_000)
    assert server.call("PTTL", "l") > 0
    page.post("/api/data/delete", key="l", type="list")
    assert server.call("EXISTS", "l") == 0


def test_a_key_can_be_deleted_on_a_full_server(nodes: Nodes):
    for server in (nodes.banyan(), nodes.redis()):
        page = start(nodes, server)
        server.call("SET", "k", "v")
        server.call("CONFIG", "SET", "maxmemory", 1)
        version = page.post("/api/data/read", key="k")["version"]
        page.post("/api/data/delete", key="k", type="string", size=1, version=version)
        assert server.call("EXISTS", "k") == 0


def test_other_databases_are_listed_and_can_be_used(nodes: Nodes):
    server = nodes.banyan()
    server.call("SET", "k", "zero")
    page = start(nodes, server)
    page.post("/api/data/edit", db=3, key="k", type="hash", name="f", value="three")
    page.post("/api/data/edit", db=3, key="other", type="string", value="v")
    wait_until(lambda: page.post("/api/data/tree")["databases"] == [
        {"db": 0, "keys": 1}, {"db": 3, "keys": 2}], "both databases are listed")
    for db in (0, 3):
        page.post("/api/data/count", db=db)
        wait_until(lambda: not page.post("/api/data/tree", db=db)["is_running"], "it has counted")
    assert [page.post("/api/data/tree", db=db)["names"] for db in (0, 3)] == [["k"], ["k", "other"]]
    search = page.post("/api/data/search", db=3, pattern="o*")["search"]
    wait_until(lambda: found(page, search)["names"] == ["other"], "the key is found")
    described = page.post("/api/data/describe", db=3, keys=["k", "none"])["keys"]
    assert [key["type"] for key in described] == ["hash", "none"] and described[0]["bytes"] > 0
    assert b"three" in page.fetch("/api/export/key", body={"db": 3, "key": "k"})[1]
    version = page.post("/api/data/read", db=3, key="k")["version"]
    page.post("/api/data/delete", db=3, key="k", type="hash", version=version)
    assert page.post("/api/data/read", db=3, key="k")["type"] == "none"
    assert elements(page, "k")[""]["value"] == "zero"
    assert page.fetch("/api/data/read", body={"db": -1, "key": "k"})[0] == 400
    assert b"out of range" in page.fetch("/api/data/read", body={"db": 99, "key": "k"})[1]


def counted(page: Dashboard, prefix: str = "") -> dict:
    wait_until(lambda: not page.post("/api/data/tree")["is_running"], "all keys are counted", 40)
    return page.post("/api/data/tree", prefix=prefix)


def start_filled_cluster(nodes: Nodes, keys: list[str]) -> Dashboard:
    primaries, replicas = make_cluster(nodes)
    page = start(nodes, primaries[0], "redis+cluster", 3)
    page.wait_headline("Serving, but 127.0.0.1 must not fail.")
    for key in keys:
        assert change(page, key, "string", "", "", "v") is None
    for primary, replica in zip(primaries, replicas):  # keys are counted and searched at replicas
        nodes.wait_in_step(primary, replica)
    return page


def test_keys_of_a_cluster_are_found_and_counted(nodes: Nodes):
    page = start_filled_cluster(nodes, [f"user:{n % 100}:{n}" for n in range(300)])
    page.post("/api/data/count")
    tree = counted(page)
    assert (tree["keys"], tree["prefixes"]) == (
        300, [{"prefix": "user:", "keys": 300, "bytes": None}])
    names = counted(page, "user:7:")["names"]
    assert sorted(names) == ["user:7:107", "user:7:207", "user:7:7"]
    assert change(page, "big:1", "string", "", "", "v" * 200_000) is None

    def is_weighed() -> bool:  # once the replica has it
        page.post("/api/data/count", memory=1)
        return counted(page)["keys"] == 301
    wait_until(is_weighed, "all keys are counted", 30)
    tree = counted(page)
    big, users = tree["prefixes"]
    assert big["bytes"] >= 200_000 > users["bytes"] > 3000 and tree["error"] == ""
    assert tree["bytes"] == big["bytes"] + users["bytes"]
    assert tree["biggest"][0] == {"name": "big:1", "bytes": big["bytes"]}


def test_what_users_store_stays_text_in_exports(nodes: Nodes):
    server, audit = nodes.banyan(), nodes.folder / "audit"
    stored = [b"=1+1", b" @a", b"'a", b"hex:00", b"\xff", b'<img onerror="a,\n">', b"plain"]
    shown = ["'=1+1", "' @a", "''a", "'hex:00", "hex:ff", '<img onerror="a,\n">', "plain"]
    server.call("RPUSH", "=a:list", *stored, *range(200))
    server.call("XADD", "x", "1-1", "-f", "+v")
    server.call("RPUSH", "long", "v" * 40_000)
    page = start_dashboard(nodes, url_of(server), "--audit-file", str(audit))
    wait_until(lambda: page.deployment()["groups"], "the group is found")

    def export(what: str, **fields) -> list[list[str]]:
        status, body = page.fetch(f"/api/export/{what}", body=fields)
        assert status == 200, body
        return list(csv.reader(io.StringIO(body.decode(), newline="")))[1:]
    assert [row[1] for row in export("key", key="=a:list")] == shown + list(map(str, range(200)))
    assert export("key", key="x") == [["1-1", "'-f", "'+v"]]
    assert b"too long" in page.fetch("/api/export/key", body={"key": "long"})[1]
    assert page.fetch("/api/export/tree", body={})[0] == 409
    page.post("/api/data/count")
    counted(page)
    assert export("tree") == [["", "3", ""], ["'=a:", "1", ""]]
    search = page.post("/api/data/search", pattern="=*")["search"]
    wait_until(lambda: not found(page, search)["is_running"], "all keys are looked at")
    assert export("found", search=search) == [["'=a:list"]]
    assert audit.read_text().count('"export"') == 5 and "plain" not in audit.read_text()


def found(page: Dashboard, search: int) -> dict:
    return page.post("/api/data/found", search=search)


def test_keys_of_a_cluster_are_searched_by_a_pattern(nodes: Nodes):
    page = start_filled_cluster(nodes, [f"user:{n}" for n in range(300)])
    search = page.post("/api/data/search", pattern="user:?7")["search"]
    wait_until(lambda: not found(page, search)["is_running"], "all keys are looked at", 40)
    told = found(page, search)
    assert told == {"is_running": False, "percent": 100, "error": "",
                    "names": sorted(f"user:{number}7" for number in range(1, 10))}
    assert page.fetch("/api/data/found", body={"search": search + 1})[0] == 409


def test_a_search_can_be_stopped_and_ends_at_a_thousand_keys(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    for first in range(0, 200_000, 10_000):
        server.call("MSET", *(word for number in range(first, first + 10_000)
                              for word in (f"key:{number}", "")))
    many = page.post("/api/data/search", pattern="*")["search"]
    wait_until(lambda: not found(page, many)["is_running"], "it has found enough")
    assert len(found(page, many)["names"]) == 1000 and found(page, many)["percent"] < 100
    none = page.post("/api/data/search", pattern="none")["search"]
    page.post("/api/data/stop", search=none)
    told = found(page, none)
    assert not told["is_running"] and told["percent"] < 100 and told["names"] == []


def test_keys_and_values_in_a_browser(nodes: Nodes):
    server = nodes.banyan()
    server.call("HSET", "user:1:profile", "name", "Ann", "avatar", b"\xff\xd8")
    server.call("SET", "<img src=x onerror=alert(1)>", "<b>text</b>")
    server.call("MSET", "100%", "a\r\nb\r\n", "mixed", "a\rb\n")
    server.call("XADD", "events", "1-1", "colour", "blue", "size", "XL")
    server.call("XGROUP", "CREATE", "events", "painters", 0)
    server.call("XREADGROUP", "GROUP", "painters", "ann", "STREAMS", "events", ">")
    for number in range(20):
        server.call("SET", f"session:{number}", number)
    server.call("SET", "order:17", r'{"id":248480010225057793,"zip":00014,"note":"a, \"b\": [c]",'
                                   r'"tags":[ ],"lines":[{"price":1.50},null]}')
    server.call("RPUSH", "uploads", "v" * (3 << 20))
    with server.client() as client:
        client.call("SELECT", 3)
        client.call("MSET", *(word for number in range(30) for word in (f"cache:{number}", "v")))
    use_browser(start(nodes, server), "data")


test_keys_and_values_in_a_browser.limit_s = BROWSER_LIMIT_S
