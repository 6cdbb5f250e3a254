"""Steps that the tests of etcd and of ZooKeeper as the dashboard's store have in common."""
import json
import shutil

from dashboard.dashboard_store_test import store
from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Node, Nodes
from lib.proxy import url_of
from lib.wait import wait_until

PATIENCE_S = 60
PASSWORD = "hush/%\"1"


def start_page(nodes: Nodes, server: Node, url: str, *words: str) -> Dashboard:
    return start_dashboard(nodes, url_of(server), "--store", url, *words)


def login(nodes: Nodes, user: str, password: str = PASSWORD) -> list[str]:
    file = nodes.folder / f"password{len(nodes.nodes)}"
    file.write_text(password + "\n")
    return ["--store-user", user, "--store-password-file", str(file)]


def wait_leads(*pages: Dashboard) -> None:
    """One of them leads, and none reports trouble."""
    def is_well() -> bool:
        states = [store(page) for page in pages]
        return any(each["leads"] for each in states) and not any(each["trouble"] for each in states)
    wait_until(is_well, lambda: f"one leads: {[store(page) for page in pages]}", PATIENCE_S)


def wait_trouble(page: Dashboard, *causes: str) -> None:
    """The page reports one of these causes, and has logged it."""
    def is_told() -> bool:
        trouble = store(page)["trouble"]
        assert "hush" not in trouble + page.log()
        return any(cause in trouble and cause in page.log() for cause in causes)
    wait_until(is_told, lambda: f"it reports {causes}: {store(page)}", PATIENCE_S)


def try_change(page: Dashboard, action: str, port: int) -> bool:
    """Adds or removes a proxy, which is a write to the store."""
    return page.fetch(f"/api/proxies/{action}", body={"proxy": f"127.0.0.1:{port}"})[0] == 200


def change(page: Dashboard, action: str, port: int) -> None:
    wait_until(lambda: try_change(page, action, port), "the change is stored", PATIENCE_S)


def wait_refusal(page: Dashboard, cause: str) -> None:
    """A change is refused for this cause. On a busy machine, there can be other causes first."""
    def is_refused() -> bool:
        status, body = page.fetch("/api/proxies/add", body={"proxy": f"127.0.0.1:{page.port}"})
        assert status != 200
        return cause.encode() in body
    wait_until(is_refused, f"a change is refused with {cause}", PATIENCE_S)


def check_restore(nodes: Nodes, kept: Node, url: str, after_restore=lambda: None) -> None:
    """The backup has as many records as the store that it replaces, but other ones."""
    first, second = nodes.banyan(), nodes.banyan()  # they answer PING, as proxies do
    data, backup = kept.folder / "data", kept.folder / "backup"
    page = start_page(nodes, first, url)
    change(page, "add", first.port)
    kept.stop()
    shutil.copytree(data, backup)
    kept.start(within_s=PATIENCE_S)
    for _ in range(10):
        change(page, "add", second.port)
    change(page, "remove", first.port)

    def wait_proxy(proxy: Node) -> None:
        wait_until(lambda: json.loads(page.fetch("/api/proxies")[1])["running"] == [proxy.address],
                   "the page shows what the store has", PATIENCE_S)
    wait_proxy(second)
    kept.kill()
    assert not try_change(page, "add", second.port)
    page.pause()
    shutil.rmtree(data)
    backup.rename(data)
    kept.start(within_s=PATIENCE_S)
    after_restore()
    page.resume()
    wait_leads(page)
    wait_proxy(first)
    change(page, "add", second.port)
    assert store(page)["last_trouble"]["text"]
    wait_until(lambda: "The store works again." in page.log(), "the log tells", PATIENCE_S)
