"""banyan-dashboard shows and edits JSON documents, and reads large ones in parts."""
import json

from dashboard.dashboard_data_test import change, elements, start
from dashboard.dashboard_large_values_test import MEGABYTE, calls, read
from lib.dashboard import BROWSER_LIMIT_S, use_browser
from lib.json_examples import large_text
from lib.nodes import Nodes

TYPE = "ReJSON-RL"
ORDER = '{"id":18446744073709551615,"total":3.0,"lines":[{"item":"tea"}]}'
EXPIRY = 4_102_444_800_000


def test_a_document_is_changed_only_as_it_was_seen(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    assert change(page, "order", TYPE, "", "", "[]") is None
    server.call("PEXPIREAT", "order", EXPIRY)
    first = page.post("/api/data/read", key="order")
    version = first["elements"][0]["version"]
    status, told = page.fetch("/api/data/edit", body={"key": "order", "type": TYPE,
                                                      "version": version, "value": "[1,]"})
    assert (status, json.loads(told)["error"]) == (
        502, server.error_of("JSON.SET", "order", "$", "[1,]"))
    assert change(page, "order", TYPE, "$", version, ORDER) is None
    assert change(page, "order", TYPE, "$", version, "0")["value"] == ORDER
    assert "into an object" in change(page, "order", TYPE, "$.no.parent", "", "0")["error"]
    assert elements(page, "order")["$"]["value"] == ORDER
    assert server.call("PEXPIRETIME", "order") == EXPIRY
    assert b"18446744073709551615" in page.fetch("/api/export/key", body={"key": "order"})[1]
    for path in ("$..id", "$.*", "$.lines[0,1]", '$["id","total"]', '$["id\\', "$[", "$.", ".id"):
        assert page.fetch("/api/data/read", body={"key": "order", "path": path})[0] == 400, path
        edit = {"key": "order", "type": TYPE, "name": path}
        assert page.fetch("/api/data/edit", body=edit)[0] == 400, path
    for seen in ({"version": first["version"]}, {"size": first["size"]}):
        assert page.fetch("/api/data/delete", body={"key": "order", "type": TYPE, **seen})[0] == 409
    now = page.post("/api/data/read", key="order")
    page.post("/api/data/delete", key="order", type=TYPE, version=now["version"], size=now["size"])
    assert server.call("DBSIZE") == 0


def test_a_large_document_is_read_and_changed_in_parts(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)
    odd = {name: name for name in ("", "a.b", 'q"]', "'", "\\", "\\n", "\n", "\0", "é", "*", "7")}
    server.call("JSON.SET", "large", "$", large_text(10_000))
    server.call("JSON.MERGE", "large", "$", json.dumps(odd))
    root, sent = read(server, page, "large")
    title, rows, *others = root["elements"]
    assert sent < MEGABYTE and title["value"] == '"large"' and rows["is_cut"]
    assert [json.loads(each["value"]) for each in others] == list(odd)
    for each in others:
        assert change(page, "large", TYPE, each["name"], each["version"]) is None
    assert server.call("JSON.OBJKEYS", "large") == [b"title", b"rows"]
    first, sent = read(server, page, "large", path=rows["name"])
    assert sent < MEGABYTE and first["size"] == 10_000
    row = read(server, page, "large", path="$.rows", **{"from": first["next"]})[0]["elements"][0]
    assert change(page, "large", TYPE, row["name"], row["version"], "null") is None
    assert server.call("JSON.GET", "large", "$.rows[100]") == b"[null]"
    before = calls(server, "json.get")
    assert change(page, "large", TYPE, "$", "old", "0")["is_cut"]
    assert calls(server, "json.get") == before
    assert page.fetch("/api/export/key", body={"key": "large"})[0] == 409

    for value in ("x" * 3 * MEGABYTE, {f"member{number}": 0 for number in range(50_000)}):
        server.call("JSON.SET", "large", "$", json.dumps(value))
        asked, sent = read(server, page, "large")
        assert asked["needs_confirmation"] and not asked["version"] and sent < MEGABYTE / 2
        assert read(server, page, "large", confirmed=1, **{"from": asked["next"]})[0]["elements"]


def test_documents_in_a_browser(nodes: Nodes):
    server = nodes.banyan()
    server.call("JSON.MSET", "doc:order", "$", ORDER, "doc:large", "$", large_text(10_000))
    server.call("PEXPIREAT", "doc:order", EXPIRY)
    use_browser(start(nodes, server), "documents")
    assert server.call("JSON.GET", "doc:order").decode() == ORDER.replace("tea", "coffee")
    assert server.call("PEXPIRETIME", "doc:order") == EXPIRY
    assert server.call("JSON.GET", "doc:large", ".rows[1]") == b'{"a":1,"b":true}'
    assert server.call("JSON.GET", "doc:new") == b"[1]"


test_documents_in_a_browser.limit_s = BROWSER_LIMIT_S
