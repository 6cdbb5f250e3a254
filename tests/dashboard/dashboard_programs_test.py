"""banyan-dashboard restores backups and rolls out a description, by running the real programs."""
import json
import os
import signal
import time
from pathlib import Path

from dashboard.dashboard_chores_test import refusal
from dashboard.dashboard_operations_test import fill, jobs, start_cluster_page, wait_job, wait_roles
from dashboard.dashboard_store_test import store
from deploy.deploy_test import HOSTS, Shop
from lib.backup import Destination, Recorder
from lib.cluster import make_cluster
from lib.dashboard import BROWSER_LIMIT_S, Dashboard, start_dashboard, use_browser
from lib.etcd import start_etcd
from lib.nodes import Node, Nodes
from lib.proxy import url_of
from lib.wait import wait_until

RESTORE, APPLY = "/api/backups/restore", "/api/deploy/apply"


def ask(page: Dashboard, path: str, fields: dict | None = None) -> tuple[int, dict]:
    """Repeats the request while its program runs."""
    while True:
        status, body = page.fetch(path, body=fields)
        if not json.loads(body).get("pending"):
            return status, json.loads(body)


def preview(page: Dashboard, path: str, **fields) -> dict:
    status, plan = ask(page, path, fields)
    assert status == 200, plan
    return plan


def begin(page: Dashboard, path: str, confirm: int = 0, **fields) -> int:
    plan = preview(page, path, **fields)["plan"]
    return preview(page, path, **fields, plan=plan, confirm=confirm)["job"]


def children(page: Dashboard) -> list[int]:
    return list(map(int, Path(f"/proc/{page.pid}/task/{page.pid}/children").read_text().split()))


def has_ended(process: int) -> bool:
    try:
        return Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2][0] == "Z"
    except OSError:
        return True


def start_with_backup(nodes: Nodes, *words: str) -> tuple[Node, Dashboard]:
    server, backups = nodes.banyan(repl_diskless_sync_delay=0), Destination(nodes)
    server.call("MSET", "a", "old", "b", "old", "c", "old")
    backups.succeed("create", url_of(server))
    page = start_dashboard(nodes, url_of(server), "--backups", backups.place, *words)
    wait_roles(page, server)
    return server, page


def test_overwriting_needs_the_number_of_keys_and_is_audited(nodes: Nodes):
    server, page = start_with_backup(nodes, "--audit-file", str(nodes.folder / "audit"))
    listing = ask(page, "/api/backups")[1]
    assert [each["keys"] for each in listing["backups"]] == [3] and len(listing["ranges"]) == 1
    server.call("MSET", "a", "new", "b", "new")
    server.call("DEL", "c")
    said = Destination(nodes).succeed("restore", "--into", url_of(server), "--dry-run", "--replace")
    assert "Would restore 3 keys" in said and "2 keys or libraries exist and would be over" in said
    plan = preview(page, RESTORE, replace=1)
    assert plan["confirm"]["count"] == 2 and server.call("EXISTS", "c") == 0
    for more in ({}, {"confirm": 3}):
        assert ask(page, RESTORE, {"plan": plan["plan"]} | more)[0] == 400
    job = wait_job(page, begin(page, RESTORE))
    assert job["text"] == "1 key was restored. 2 existed and were left as they are."
    assert server.call("MGET", "a", "b", "c") == [b"new", b"new", b"old"]
    wait_job(page, begin(page, RESTORE, confirm=1, replace=1, pattern="a*"))
    assert server.call("MGET", "a", "b") == [b"old", b"new"]
    begun, ended = map(json.loads, (nodes.folder / "audit").read_text().splitlines()[-2:])
    assert (begun["action"], begun["confirmed"], ended["state"]) == ("restore", 1, "done")
    assert "no key matches" in ask(page, RESTORE, {"pattern": "--replace"})[1]["error"]
    assert "the earliest time is" in ask(page, RESTORE, {"time": 1000})[1]["error"]
    for wrong in ({"time": -1}, {"into": "nowhere"}, {"into": "a?password-file=b:1"}):
        assert ask(page, RESTORE, wrong)[0] == 400, wrong
    assert "evicts keys" in str(preview(page, RESTORE, allow_eviction=1))


def test_an_earlier_time_is_restored_into_another_server_with_a_login(nodes: Nodes):
    source, target = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    backups = Destination(nodes)
    recorder = Recorder(backups, url_of(source), "--segment-seconds", 1)
    source.call("SET", "k", "before")
    stored = recorder.wait_stored()
    wait_until(lambda: time.time() > stored + 0.01, "that time has passed")
    source.call("SET", "k", "after")
    recorder.wait_stored()
    for each in (source, target):
        each.call("ACL", "SETUSER", "o@ps", "on", ">hush", "~*", "+@all")
    target.call("ACL", "SETUSER", "default", "-restore")
    page = start_dashboard(nodes, f"redis://o%40ps:hush@{source.address}", "--backups",
                           backups.place, "--password-file", str(write(nodes, "login", "secret")))
    fields = {"time": round(stored * 1000), "into": target.address}
    plan = wait_until(lambda: json.loads(page.fetch(RESTORE, "secret", body=fields)[1]).get("plan"),
                      "there is a plan", 30)
    assert "hush" not in plan
    assert page.fetch(RESTORE, "secret", body=fields | {"plan": plan})[0] == 200
    wait_until(lambda: target.call("GET", "k") == b"before", "the key is restored", 30)
    assert source.call("GET", "k") == b"after"


def write(nodes: Nodes, name: str, text: str) -> Path:
    (nodes.folder / name).write_text(text)
    return nodes.folder / name


def test_a_restore_reaches_all_shards_of_a_cluster(nodes: Nodes):
    primaries, _ = make_cluster(nodes, replicas=0, repl_diskless_sync_delay=0)
    fill(primaries)
    backups = Destination(nodes)
    backups.succeed("create", url_of(primaries[0]))
    page = start_cluster_page(nodes, primaries[0])
    assert ask(page, "/api/backups")[1] == {"destination": None}
    assert "--backups" in refusal(page, RESTORE) and "--description" in refusal(page, APPLY)
    page.stop()
    page.start("--backups", backups.place)
    wait_roles(page, *primaries)
    kept = primaries[0].call("DBSIZE")
    for node in primaries[1:]:
        node.call("FLUSHALL")
    wait_job(page, begin(page, RESTORE, confirm=kept, replace=1))
    assert sum(node.call("DBSIZE") for node in primaries) == 200


def test_a_restore_that_fails_or_loses_its_dashboard_says_so(nodes: Nodes):
    server, page = start_with_backup(nodes)
    server.call("FLUSHALL")
    plan = preview(page, RESTORE)["plan"]
    server.call("ACL", "SETUSER", "default", "-@write")
    assert "NOPERM" in wait_job(page, preview(page, RESTORE, plan=plan)["job"], "failed")["text"]
    server.call("ACL", "SETUSER", "default", "+@write")

    # A preview tries whether the target takes writes, so all of them come before the pause.
    plans = [preview(page, RESTORE, pattern=key)["plan"] for key in "abc"]
    server.call("CLIENT", "PAUSE", 100_000, "WRITE")

    def hang_restore() -> tuple[int, int]:
        job = preview(page, RESTORE, plan=plans.pop())["job"]
        return job, wait_until(lambda: children(page), "the program runs")[0]
    number, process = hang_restore()
    os.kill(process, signal.SIGKILL)
    assert "signal 9" in wait_job(page, number, "failed")["text"]
    number, process = hang_restore()
    assert "must finish" in ask(page, RESTORE, {"plan": plans.pop()})[1]["error"]
    page.kill()
    wait_until(lambda: has_ended(process), "the program ends with its dashboard")
    page.start()
    assert "has stopped or is no longer the leader" in wait_job(page, number, "failed")["text"]
    assert children(page) == []


def test_a_follower_cancels_a_restore_and_reports_one_whose_leader_has_died(nodes: Nodes):
    server = nodes.banyan(repl_diskless_sync_delay=0, enable_debug_command="yes")
    backups = Destination(nodes)
    server.populate(20_000)
    backups.succeed("create", url_of(server))
    server.call("FLUSHALL")
    words = (url_of(server), "--backups", backups.place, "--store", start_etcd(nodes).url)
    leader = start_dashboard(nodes, *words)
    wait_until(lambda: store(leader)["leads"], "the first one leads", 30)
    other = start_dashboard(nodes, *words)
    wait_roles(leader, server)
    wait_until(lambda: store(other)["leader"] == leader.address, "the other one follows", 30)

    def hang_restore() -> int:
        plan = preview(other, RESTORE)["plan"]
        server.call("CLIENT", "PAUSE", 100_000, "WRITE")
        number = preview(other, RESTORE, plan=plan)["job"]
        wait_until(lambda: len(jobs(other)) == number and children(leader), "the program runs")
        return number
    number = hang_restore()
    other.post("/api/jobs/cancel", job=number)
    server.call("CLIENT", "UNPAUSE")
    wait_job(other, number, "cancelled")
    assert server.call("DBSIZE") < 20_000
    number = hang_restore()
    leader.kill()
    assert "may be incomplete" in wait_job(other, number, "failed")["text"]
    assert children(other) == []


def test_a_restore_in_a_browser(nodes: Nodes):
    server, backups = nodes.banyan(repl_diskless_sync_delay=0), Destination(nodes)
    server.call("MSET", "cart:1", "old", "cart:2", "old", "user:1", "old")
    backups.succeed("create", url_of(server))
    Recorder(backups, url_of(server), "--segment-seconds", 1).wait_stored()
    server.call("SET", "cart:1", "new")
    use_browser(start_dashboard(nodes, url_of(server), "--backups", backups.place), "backups")
    assert server.call("GET", "cart:1") == b"old"


test_a_restore_in_a_browser.limit_s = BROWSER_LIMIT_S


def start_described(nodes: Nodes, shop: Shop) -> Dashboard:
    """Without a password for the servers, the dashboard's local user may operate."""
    shop.install()
    wait_until(lambda: "Join" in shop.run("apply", "--dry-run"), "the servers run")
    return start_dashboard(nodes, url_of(nodes.banyan()), "--description", str(shop.file),
                           "--description-passwords", str(shop.folder / "passwords"))


def test_a_description_is_applied_with_the_plan_of_the_command(nodes: Nodes):
    with Shop(nodes, settings={"repl-diskless-sync-delay": 0}) as shop:
        page = start_described(nodes, shop)
        plan = preview(page, APPLY)
        assert plan["effects"] == [line.strip() for line in
                                   shop.run("apply", "--dry-run").splitlines()[1:]]
        shop.edit(memory="100mb")
        status, changed = ask(page, APPLY, {"plan": plan["plan"]})
        assert status == 409 and any("maxmemory" in line for line in changed["effects"])
        number = begin(page, APPLY)
        wait_job(page, number)
        assert "The servers are as described." in page.post("/api/jobs/output", job=number)["lines"]
        assert shop.call(shop.primary(), "INFO")["connected_slaves"] == "2"

        number = begin(page, "/api/deploy/restart")
        wait_until(lambda: "run now: systemctl" in jobs(page)[-1]["text"], "it waits for us", 30)
        page.post("/api/jobs/cancel", job=number)
        wait_job(page, number, "cancelled")
        assert children(page) == []

        shop.edit(copies=2)
        plan = preview(page, APPLY)
        assert plan["confirm"] == {"count": 1, "what": "servers that are removed"}
        assert ask(page, APPLY, {"plan": plan["plan"]})[0] == 400
        wait_job(page, begin(page, APPLY, confirm=1))
        wait_until(lambda: len(shop.servers()) == 2, "the third server has ended")
        shop.call(shop.primary(), "SET", "large", "x" * 8_000_000)
        shop.edit(memory="4mb")
        assert preview(page, APPLY)["confirm"] == \
            {"count": 1, "what": "servers that lose keys or writes"}
        shop.edit(machines=HOSTS[:3], shard=2)
        assert "Did you mean shards?" in ask(page, APPLY, {})[1]["error"]


test_a_description_is_applied_with_the_plan_of_the_command.limit_s = 180


def test_a_rollout_in_a_browser(nodes: Nodes):
    with Shop(nodes, copies=2, settings={"repl-diskless-sync-delay": 0}) as shop:
        use_browser(start_described(nodes, shop), "deployment")


test_a_rollout_in_a_browser.limit_s = BROWSER_LIMIT_S
