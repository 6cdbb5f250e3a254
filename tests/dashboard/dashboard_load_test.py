"""banyan-dashboard shows the history of the load, the latency, hot keys and proxies."""
import json
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import Node, Nodes
from lib.ports import free_ports
from lib.prometheus import fetch
from lib.proxy import start_proxy, url_of
from lib.wait import wait_until


def start_watching(nodes: Nodes, server: Node, *words: str) -> Dashboard:
    page = start_dashboard(nodes, url_of(server), *words)
    page.wait_headline("Serving, but 127.0.0.1 must not fail.")
    return page


def known_keys(page: Dashboard, range_s: int) -> set[float]:
    return set(page.post("/api/history", range_s=range_s)["keys"]) - {None}


def test_the_history_survives_a_crash_and_a_damaged_line(nodes: Nodes):
    server = nodes.banyan()
    for number in range(7):
        server.call("SET", number, "v")
    page = start_watching(nodes, server)
    file = page.folder / f"{page.state_file.name}.history"
    wait_until(lambda: file.exists() and ",7," in file.read_text(), "a row is stored", 45)
    page.kill()
    server.kill()
    file.write_text(file.read_text() + '{"step_ms":10000,"ti')
    page.start()
    for range_s in (300, 3600, 86400, 604800):
        assert known_keys(page, range_s) == {7}, range_s
    for wrong in ({"range_s": 604801}, {"end": -1}, {"nodes": ["a:1"] * 33}):
        assert page.fetch("/api/history", body=wrong)[0] == 400, wrong
    for end in (3_600_000, 2**63 - 1):
        assert set(page.post("/api/history", end=end)["keys"]) <= {None}, end


def test_a_file_that_is_no_history_is_left_alone(nodes: Nodes):
    server, file = nodes.banyan(), nodes.folder / "notes"
    file.write_text("my notes\n")
    page = start_watching(nodes, server, "--history-file", str(file))
    assert any("will not survive a restart" in each["text"]
               for each in page.deployment()["problems"])
    wait_until(lambda: json.loads(page.fetch("/api/load")[1])["memory_bytes"], "a step ends", 45)
    assert file.read_text() == "my notes\n" and known_keys(page, 300) == {0}


def test_the_lag_grows_while_a_replica_is_paused(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    page = start_watching(nodes, primary)

    def lag_after_a_write() -> int:
        primary.call("INCR", "n")
        return page.deployment()["totals"]["lag_ms"] or 0
    replica.call("CLIENT", "PAUSE", 60_000, "WRITE")  # it answers INFO, but applies nothing
    wait_until(lambda: lag_after_a_write() > 1500, "the lag shows", 30)
    replica.call("CLIENT", "UNPAUSE")
    wait_until(lambda: lag_after_a_write() < 500, "the replica has caught up", 30)


def test_unlink_frees_a_huge_value_in_the_background(nodes: Nodes):
    server, huge = nodes.banyan(), b"v" * (9 << 20)
    for freed, words in enumerate((("SET", "k", huge), ("RPUSH", "k", huge), ("SADD", "k", huge),
                                   ("HSET", "k", "f", huge), ("ZADD", "k", 1, huge),
                                   ("XADD", "k", "*", "f", huge)), 1):
        server.call(*words)
        assert server.call("UNLINK", "k") == 1
        wait_until(lambda: server.info("memory")["lazyfreed_objects"] == str(freed), words[0])


def check_latency(nodes: Nodes, server: Node) -> None:
    slow = ("EVAL", "for i = 1, 1000000 do end", 0)
    server.call("CONFIG", "SET", "slowlog-log-slower-than", 500)
    page = start_watching(nodes, server)

    def slowest() -> dict | None:
        server.call(*slow)
        commands = page.post("/api/latency")["commands"]
        return commands[0] if commands and commands[0]["name"] == "eval" else None
    command = wait_until(slowest, "the script has taken most of the time", 45)
    assert command["slowest_node"] == server.address and command["p99_us"] > 500, command
    wait_until(lambda: server.call(*slow) or (page.deployment()["totals"]["p99_us"] or 0) > 500,
               "the total shows it", 30)
    entries = json.loads(page.fetch("/api/slow")[1])["entries"]
    assert any(each["node"] == server.address and each["words"][0] == "EVAL" for each in entries)


def test_the_latency_of_the_last_seconds(nodes: Nodes):
    check_latency(nodes, nodes.banyan())


def test_the_latency_of_redis(nodes: Nodes):
    check_latency(nodes, nodes.redis())


def find_hot_keys(page: Dashboard, target: Node) -> dict:
    """The answer of the dashboard while a client asks `target` mostly for one key."""
    with ThreadPoolExecutor(1) as pool, target.client() as client:
        def work() -> None:
            for number in range(500):
                client.call("GET", b"hot\xff" if number % 10 else f"cold{number}")
        work()
        answer = pool.submit(page.post, "/api/hot-keys")
        wait_until(lambda: work() or answer.done(), "the dashboard answers")
        return answer.result()


def test_servers_name_their_hot_keys(nodes: Nodes):
    server = nodes.banyan()
    found = find_hot_keys(start_watching(nodes, server), server)
    assert found["source"] == "servers" and not found["errors"], found
    assert any(each["key"] == {"hex": b"hot\xff".hex()} and each["node"] == server.address and
               0 < each["share_percent"] <= 100 for each in found["keys"]), found


def test_proxies_name_the_hot_keys_of_redis(nodes: Nodes):
    server = nodes.redis()
    page, proxy = start_watching(nodes, server), start_proxy(nodes, url_of(server))
    status, body = page.fetch("/api/hot-keys", body={})
    assert status == 502 and b"HOTKEYS, or a proxy" in body, body
    page.post("/api/proxies/add", proxy=proxy.address)
    wait_until(lambda: any(each["requests_per_s"] is not None
                           for each in page.deployment()["proxies"]), "the proxy has figures")
    found = wait_until(lambda: (answer := find_hot_keys(page, proxy))["keys"] and answer,
                       "the proxy has sampled a key")
    assert found["source"] == "proxies", found


def test_a_proxy_is_drained_and_resumed_and_missed(nodes: Nodes):
    server, port, password = nodes.banyan(), free_ports(1), nodes.folder / "password"
    password.write_text("secret\n")
    proxy = start_proxy(nodes, url_of(server), "--password", "secret", "--workers", "2",
                        "--metrics", str(port))
    stranger = start_watching(nodes, server, "--proxies", proxy.address)
    status, body = stranger.fetch("/api/proxies/drain", body={"proxy": proxy.address})
    assert status == 502 and b"NOAUTH" in body, body
    wait_until(lambda: json.loads(stranger.fetch("/api/proxies")[1])["running"], "it is offered")
    stranger.stop()

    page = start_dashboard(nodes, url_of(server), "--proxies", proxy.address, "--password-file",
                           str(password), "--proxy-password-file", str(password))
    page.fetch = partial(page.fetch, password="secret")
    page.wait_for_primary()
    with proxy.client() as client:
        client.call("AUTH", "secret")
        page.post("/api/proxies/drain", proxy=proxy.address)
        page.wait_headline("No proxy is offered to new clients.")
        assert json.loads(page.fetch("/api/proxies")[1]) == {"running": [], "silent": []}
        assert fetch(port, "/health").status == 503 and fetch(port, "/alive").status == 200
        assert client.call("SET", "k", "v") == "OK"
        wait_until(lambda: page.deployment()["proxies"][0]["clients"] == 1, "one client is left")
    page.post("/api/proxies/resume", proxy=proxy.address)
    page.wait_headline("Serving, but 127.0.0.1 must not fail.")
    assert fetch(port, "/health").status == 200
    proxy.kill()
    page.wait_headline("No proxy answers.")
