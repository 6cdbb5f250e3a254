"""The API of banyan-dashboard: its description, and what it asks single nodes."""
import json
import re

from lib.dashboard import BROWSER_LIMIT_S, Dashboard, start_dashboard, use_browser
from lib.nodes import ROOT, Node, Nodes
from lib.proxy import url_of
from lib.wait import wait_until


def start(nodes: Nodes, node: Node, count: int = 1, *words: str) -> Dashboard:
    page = start_dashboard(nodes, url_of(node), *words)
    wait_until(lambda: [each["state"] for each in page.deployment()["nodes"]] == ["up"] * count,
               "the nodes are found")
    return page


def test_the_description_has_what_is_served_used_and_documented(nodes: Nodes):
    page = start(nodes, nodes.banyan())
    paths = json.loads(page.fetch("/api/openapi.json")[1])["paths"]
    for path, methods in paths.items():
        for method, route in methods.items():
            if path == "/api/events":  # has no end
                continue
            status, body = page.fetch(path, body={} if method == "post" else None)
            assert status != 404, path
            assert page.fetch(path, body=None if method == "post" else {})[0] == 404, path
            schema = route.get("requestBody", {}).get("content", {}).get("application/json", {})
            needed = schema.get("schema", {}).get("required", [])
            assert (status == 400) == bool(needed), (path, status, body)
            assert not needed or needed[0] in body.decode()
    used = {path for file in (ROOT / "web/src").glob("*.ts*")
            for path in re.findall(r'"(/api/[a-z/.]+)"', file.read_text())}
    assert used and used <= set(paths), used - set(paths)
    told = (ROOT / "docs/dashboard/api.md").read_text()
    assert [path for path in paths if f"`{path}`" not in told] == []


def check_node(primary: Node, replica: Node, page: Dashboard) -> None:
    primary.call("CONFIG", "SET", "slowlog-log-slower-than", 0)
    primary.call("SET", "k", "v")
    replica.call("CONFIG", "SET", "hz", 50, "masterauth", "hidden")
    where = {"node": primary.address}
    slow = page.post("/api/node/slow", **where)
    assert ["SET", "k", "v"] in [entry["words"] for entry in slow]
    commands = {each["name"]: each for each in page.post("/api/node/latency", **where)}
    assert commands["set"]["calls"] == 1 and commands["set"]["p99_us"] >= 0
    assert "banyan-dashboard" in [each["name"] for each in page.post("/api/node/clients", **where)]
    differ = page.post("/api/node/settings", **where)
    values = {each["name"]: each["values"] for each in differ["settings"]}
    assert "50" in values["hz"] and "(secret)" in values["masterauth"]
    assert "port" not in values and "hidden" not in json.dumps(differ)


def test_what_a_node_tells(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    check_node(primary, replica, start(nodes, primary, 2))


def test_what_a_node_of_redis_tells(nodes: Nodes):
    primary, replica = nodes.redis(), nodes.redis()
    replica.follow(primary)
    check_node(primary, replica, start(nodes, primary, 2))


def test_the_load_of_the_last_hour(nodes: Nodes):
    server = nodes.banyan()
    page = start(nodes, server)

    def load() -> dict:
        return page.post("/api/node/load", node=server.address)
    wait_until(lambda: any(value is not None for value in load()["requests_per_s"]),
               "two samples", 45)
    assert load()["memory_bytes"][-1] > 100_000 and load()["behind_bytes"][-1] is None
    assert json.loads(page.fetch("/api/load")[1])["requests_per_s"] == load()["requests_per_s"]


def test_the_console_asks_for_the_role_that_a_command_needs(nodes: Nodes):
    server, users, audit = nodes.banyan(), nodes.folder / "users", nodes.folder / "audit"
    users.write_text("ann read a\nbob edit b\neve operate c\n")
    page = start_dashboard(nodes, url_of(server), "--users-file", str(users),
                           "--audit-file", str(audit))

    def run(user: str, password: str, *words: str) -> tuple[int, str]:
        status, body = page.fetch("/api/command", password, user,
                                  {"node": server.address, "words": words})
        return status, next(iter(json.loads(body).values()))
    wait_until(lambda: run("bob", "b", "SET", "k", "secret") == (200, "+OK"), "the node is known")
    assert run("ann", "a", "GET", "k")[0] == 403
    assert run("bob", "b", "GET", "k") == (200, '"secret"')
    for words in (["FLUSHALL"], ["CONFIG", "GET", "*"], ["EVAL", "return 1", "1", "k"],
                  ["MIGRATE", "h", "1", "k", "0", "9"]):
        assert run("bob", "b", *words) == (403, "this command requires the role operate")
    assert run("eve", "c", "DBSIZE") == (200, ":1")
    assert run("eve", "c", "SUBSCRIBE", "c")[0] == run("eve", "c", "BLPOP", "l", "0")[0] == 400
    assert run("eve", "c", "FLUSHALL") == (200, "+OK")
    log = audit.read_text()
    assert '"command":"set","key":"k"' in log and "flushall" in log and "secret" not in log


def test_the_console_does_no_more_than_it_is_allowed(nodes: Nodes):
    server = nodes.redis()
    page = start(nodes, server, 1)

    def needs(allow: str, *words: str) -> str:
        body = {"node": server.address, "words": words, "allow": allow}
        return json.loads(page.fetch("/api/command", body=body)[1]).get("needs", "")
    assert [needs("read", *words.split()) for words in (
        "GET k", "INFO", "SET k v", "KEYS *", "FLUSHALL")] == ["", "", "write", "all", "all"]
    assert (needs("write", "SET", "k", "v"), needs("write", "FLUSHALL")) == ("", "all")
    assert server.call("DBSIZE") == 1


def test_servers_that_allow_only_reading_in_a_browser(nodes: Nodes):
    server, users = nodes.redis(), nodes.folder / "users"
    server.call("SET", "greeting", "hello")
    server.call("ACL", "SETUSER", "board", "on", ">pw", "~*", "+@read", "+info", "+client|setname")
    users.write_text("ann operate secret\n")
    page = start_dashboard(nodes, f"redis://board:pw@{server.address}", "--users-file", str(users))
    use_browser(page, "limited", "ann:secret@")


test_servers_that_allow_only_reading_in_a_browser.limit_s = BROWSER_LIMIT_S


def test_the_page_without_a_mouse(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    primary.call("SET", "greeting", "hello")
    use_browser(start(nodes, primary, 2), "keyboard")


test_the_page_without_a_mouse.limit_s = BROWSER_LIMIT_S


def test_what_a_node_tells_in_a_browser(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    for node in (primary, replica):
        node.call("GET", "greeting")
    use_browser(start(nodes, primary, 2), "insight")


test_what_a_node_tells_in_a_browser.limit_s = BROWSER_LIMIT_S
