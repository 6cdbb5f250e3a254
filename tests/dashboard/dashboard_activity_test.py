"""Activity lists what users delete or overwrite, with the time to which to restore."""
import json
import time

from dashboard.dashboard_deletion_test import after, confirm, preview, store
from dashboard.store_steps import start_page
from lib.backup import Destination, Recorder
from lib.dashboard import BROWSER_LIMIT_S, Dashboard, start_dashboard, use_browser
from lib.etcd import start_etcd
from lib.nodes import Nodes
from lib.proxy import url_of
from lib.wait import wait_until


def actions(page: Dashboard, count: int, *login: str) -> list[dict]:
    def listed() -> list[dict]:
        return [each for each in json.loads(page.fetch("/api/activity", *login)[1])
                if "user" in each]
    wait_until(lambda: len(listed()) >= count, lambda: f"{count} actions are listed: {listed()}")
    return listed()


def test_what_has_destroyed_data_is_listed_and_survives_a_restart(nodes: Nodes):
    server = nodes.banyan()
    store(server, ["cart:1", "cart:2", "a*b", "soon", "other"])
    page = start_dashboard(nodes, url_of(server))
    page.wait_for_primary()
    began = time.time() * 1000
    assert page.fetch("/api/data/delete", body={"key": "other", "type": "hash"})[0] == 409
    assert page.fetch("/api/command", body={"node": server.address, "words": ["DEL"]})[0] == 502
    page.post("/api/data/edit", key="new", type="string", value="v")
    page.post("/api/command", node=server.address, words=["INFO"])
    confirm(page, preview(page, "cart:"))
    after(page, "deleting")
    page.post("/api/data/delete", key="a*b", type="string")
    page.post("/api/data/expire", key="soon", type="string", ttl_ms=60_000)
    version = page.post("/api/data/read", key="new")["elements"][0]["version"]
    page.post("/api/data/edit", key="new", type="string", value="w", version=version)
    page.post("/api/command", node=server.address, words=["flushall"])
    page.post("/api/command", node=server.address, words=["config", "set", "hz", "20"])
    listed = actions(page, 6)
    assert [(each["text"], each.get("pattern"), "restore_time" in each) for each in listed] == [
        ("local began to delete 2 keys by prefix in database 0.", "cart:*", True),
        ("local deleted a key in database 0.", "a\\*b", True),
        ("local set a key to expire in database 0.", "soon", True),
        ("local overwrote a value in database 0.", "new", True),
        (f"local ran FLUSHALL on {server.address} in the console.", None, True),
        (f"local ran CONFIG SET on {server.address} in the console.", None, False)]
    assert all(began - 1001 <= each["restore_time"] < each["time"] for each in listed[:5])
    wait_until(lambda: "CONFIG SET" in page.state_file.read_text(), "the entries are stored")
    page.kill()
    page.start()
    assert actions(page, 6) == listed


def test_all_dashboards_list_a_deletion_and_only_readers_see_its_key(nodes: Nodes):
    etcd, server, users = start_etcd(nodes), nodes.banyan(), nodes.folder / "users"
    users.write_text("ann edit a\nbob look b\n")
    store(server, ["secret:0", "secret:1"])
    leader = start_page(nodes, server, etcd.url, "--users-file", str(users))
    wait_until(lambda: json.loads(leader.fetch("/api/store", "a", "ann")[1])["leads"], "it leads")
    pages = [leader, start_page(nodes, server, etcd.url, "--users-file", str(users))]
    for number, page in enumerate(pages):
        body = {"key": f"secret:{number}", "type": "string"}
        wait_until(lambda: page.fetch("/api/data/delete", "a", "ann", body)[0] == 200,
                   "the key is deleted")
    for page in pages:
        assert [(each["user"], each["pattern"]) for each in actions(page, 2, "a", "ann")] \
            == [("ann", "secret:0"), ("ann", "secret:1")]
        assert "secret" not in json.dumps(actions(page, 2, "b", "bob"))


def test_the_moment_before_a_deletion_is_restored_in_a_browser(nodes: Nodes):
    server, backups = nodes.banyan(repl_diskless_sync_delay=0), Destination(nodes)
    store(server, ["cart:1", "cart:2", "user:1"])
    backups.succeed("create", url_of(server))
    recorder = Recorder(backups, url_of(server), "--segment-seconds", 1)
    page = start_dashboard(nodes, url_of(server), "--backups", backups.place)
    page.wait_for_primary()
    second = int(time.time()) + 1
    wait_until(lambda: time.time() > second, "a second begins that the backup covers")
    recorder.wait_stored()
    confirm(page, preview(page, "cart:"))
    after(page, "deleting")
    server.call("DEL", "user:1")
    recorder.wait_stored()
    use_browser(page, "restore_before")
    assert sorted(server.call("KEYS", "*")) == [b"cart:1", b"cart:2"]


test_the_moment_before_a_deletion_is_restored_in_a_browser.limit_s = BROWSER_LIMIT_S
