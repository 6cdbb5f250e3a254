"""banyan-dashboard lists the search indexes and queries them, for all groups of a deployment."""
import json

from dashboard.dashboard_data_test import start
from dashboard.dashboard_operations_test import carry_out, wait_job
from dashboard.sharded_test import NO_DELAY, slot_of, start_groups
from lib.cluster import make_cluster
from lib.dashboard import BROWSER_LIMIT_S, Dashboard, start_dashboard, use_browser
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.wait import wait_until

LIST, QUERY = "/api/indexes", "/api/indexes/query"
CREATE = "FT.CREATE books PREFIX 1 book: SCHEMA title TEXT year NUMERIC".split()
BOOKS = [f"book:{number}" for number in range(60)]


def add_books(through: Node, *homes: Node) -> None:
    """Adds BOOKS, and one key that does not fit the index. With `homes`, the books go to these in
    turn, because a ring may put such similar names all on one server."""
    through.call(*CREATE)
    through.call("FT.ALIASADD", "shelf", "books")
    for year, key in enumerate(BOOKS):
        home = homes[year % len(homes)] if homes else through
        home.call("HSET", key, "title", "Running dogs", "year", year)
    through.call("HSET", "book:bad", "year", "unknown")


def start_page(nodes: Nodes, *groups: Node) -> Dashboard:
    page = start_dashboard(nodes, *map(url_of, groups))
    wait_until(lambda: len(page.deployment()["groups"]) == len(groups), "the groups are found")
    return page


def refusal(page: Dashboard, path: str, **fields: object) -> str:
    status, body = page.fetch(path, body=fields)
    assert status in (400, 502), (status, body)
    return json.loads(body)["error"]


def check_books(page: Dashboard) -> None:
    index, = page.post(LIST)["indexes"]
    assert index.pop("bytes") > 0 and index.pop("last_error") not in ("", "N/A")
    assert index == {
        "name": "books", "aliases": ["shelf"], "key_type": "HASH", "prefixes": ["book:"],
        "fields": [{"name": "title", "path": "title", "type": "TEXT"},
                   {"name": "year", "path": "year", "type": "NUMERIC"}],
        "documents": 60, "is_indexing": False, "percent": 100, "failures": 1,
        "last_error_key": "book:bad"}
    pages = [page.post(QUERY, index="books", query="dog", offset=at) for at in (0, 25, 50, 75)]
    assert all(each["total"] == 60 and each["unheard"] == [] for each in pages)
    assert sorted(key for each in pages for key in each["keys"]) == sorted(BOOKS)
    assert page.post(QUERY, index="books", query="@year:[7 7]")["keys"] == ["book:7"]
    hit = page.post(QUERY, index="shelf", query="@year:[7 7]", fields=["year", "none", "title"])
    assert hit["values"] == [[{"value": "7", "is_cut": False}, None,
                              {"value": "Running dogs", "is_cut": False}]]
    assert "Syntax error" in refusal(page, QUERY, index="books", query="@year:[1")
    assert "no such index" in refusal(page, QUERY, index="none", query="*")


def test_indexes_of_one_group(nodes: Nodes) -> None:
    server = nodes.banyan()
    page = start(nodes, server)
    assert page.post(LIST)["indexes"] == []
    add_books(server)
    check_books(page)
    assert refusal(page, QUERY, index="books", query="(") == server.error_of(
        "FT.SEARCH", "books", "(")
    server.call("HSET", "book:long", "title", "long " + "é" * 500)
    assert page.post(QUERY, index="books", query="long", fields=["title"])["values"] == [
        [{"value": "long " + "é" * 97, "is_cut": True}]]
    for wrong in ({"fields": ["a"] * 17}, {"offset": -1}, {"offset": 2**62}, {"db": -1},
                  {"group": "none"}):
        assert refusal(page, QUERY, index="books", query="*", **wrong)
    with server.client() as client:
        client.call("SELECT", 3)
        for name in (*(f"i{number:02}" for number in range(25)), b"\xff"):
            client.call("FT.CREATE", name, "ON", "JSON", "SCHEMA", "$.a", "AS", "a", "TAG")
        client.call("JSON.SET", b"\xfe", "$", '{"a":"b"}')
    last = page.post(LIST, db=3, offset=25)
    index, = last["indexes"]
    assert (last["total"], index["name"], index["key_type"]) == (26, {"hex": "ff"}, "JSON")
    assert index["fields"] == [{"name": "a", "path": "$.a", "type": "TAG"}]
    assert page.post(QUERY, db=3, index=index["name"], query="@a:{b}")["keys"] == [{"hex": "fe"}]
    assert page.post(LIST, db=3, offset=2**63 - 1)["indexes"] == []


def test_indexes_of_a_cluster(nodes: Nodes) -> None:
    primaries, _ = make_cluster(nodes)
    add_books(start_proxy(nodes, url_of(primaries[0]).replace("redis", "redis+cluster")))
    page = start(nodes, primaries[0], "redis+cluster", 3)
    check_books(page)


def test_indexes_of_sharded_groups(nodes: Nodes) -> None:
    first, second = nodes.banyan(**NO_DELAY), nodes.banyan(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    add_books(proxy)
    stray = next(key for key in BOOKS if slot_of(key) < 256)
    second.call("HSET", stray, "title", "dog")  # the slot belongs to the first group
    assert page.post(QUERY, index="books", query="dog")["total"] == 60
    second.call("DEL", stray)
    check_books(page)
    wait_job(page, carry_out(page, "/api/slots/move", slots="256-511", to=second.address))
    assert page.post(QUERY, index="books", query="dog")["total"] == 60
    second.kill()
    assert "incomplete" in refusal(page, QUERY, index="books", query="dog")


def test_indexes_of_a_ring(nodes: Nodes) -> None:
    first, second = nodes.banyan(), nodes.banyan()
    add_books(start_proxy(nodes, url_of(first), url_of(second)), first, second)
    page = start_page(nodes, first, second)
    check_books(page)
    totals = [page.post(QUERY, index="books", query="*", group=group["name"])["total"]
              for group in page.deployment()["groups"]]
    assert totals == [30, 30]
    second.kill()
    assert "incomplete" in refusal(page, QUERY, index="books", query="dog")
    later = start_dashboard(nodes, url_of(first), url_of(second))
    later.wait_for_primary()
    assert later.post(LIST)["unheard"] == [second.address]
    assert later.post(QUERY, index="books", query="dog")["unheard"] == [second.address]


def test_an_index_is_not_copied_to_an_unrelated_group(nodes: Nodes) -> None:
    first, second = nodes.banyan(), nodes.banyan()
    add_books(first)
    page = start_page(nodes, first, second)
    assert "Choose one group" in page.post(LIST)["indexes"][0]["error"]
    assert "Choose one group" in refusal(page, QUERY, index="books", query="*")
    assert second.call("FT._LIST") == []


def test_servers_without_search_are_explained(nodes: Nodes) -> None:
    plain = nodes.redis()
    assert "no search commands" in refusal(start(nodes, plain), LIST)
    mixed = start_page(nodes, nodes.banyan(), plain)
    assert f"run Banyan, but {plain.address} does not" in refusal(mixed, LIST)


def test_indexes_require_the_role_read(nodes: Nodes) -> None:
    server, users = nodes.banyan(), nodes.folder / "users"
    server.call(*CREATE)
    users.write_text("ann read a\nbob look b\n")
    page = start_dashboard(nodes, url_of(server), "--users-file", str(users))
    wait_until(lambda: page.fetch(LIST, "a", "ann", {})[0] == 200, "the server is known")
    query = {"index": "books", "query": "*"}
    assert page.fetch(QUERY, "a", "ann", query)[0] == 200
    assert page.fetch(LIST, "b", "bob", {})[0] == page.fetch(QUERY, "b", "bob", query)[0] == 403


def test_indexes_of_a_ring_in_a_browser(nodes: Nodes) -> None:
    first, second = nodes.banyan(), nodes.banyan()
    add_books(start_proxy(nodes, url_of(first), url_of(second)), first, second)
    first.call("HSET", "book:first", "title", "Cats of the first group")
    second.call("HSET", "book:second", "title", "Cats of the second group")
    use_browser(start_page(nodes, first, second), "indexes")


test_indexes_of_a_ring_in_a_browser.limit_s = BROWSER_LIMIT_S
