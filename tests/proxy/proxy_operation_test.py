"""What operators see of a proxy, and the limits that they set."""
import os
import signal
import subprocess
import time
from pathlib import Path

from lib.nodes import ROOT, Nodes
from lib.ports import free_ports
from lib.prometheus import fetch, metrics
from lib.proxy import Proxy, proxy_path, start_proxy, url_of
from lib.resp import Client, ReplyError
from lib.tls import Certificates
from lib.twemproxy import start_ours
from lib.wait import wait_until


def test_metrics_count_what_clients_do(nodes: Nodes):
    servers = [nodes.banyan(), nodes.banyan()]
    port = free_ports(1)
    proxy = start_proxy(nodes, *map(url_of, servers), "--workers", "2", "--metrics", str(port))
    with Client(proxy.port) as client:
        client.pipeline([("SET", f"key{i}", "x" * 100) for i in range(200)])
        assert isinstance(client.pipeline([("INCR", "key1")])[0], ReplyError)
    page = metrics(port)
    assert page["banyan_proxy_requests_total"].one() >= 201
    assert page["banyan_proxy_errors_total"].one() == 1
    assert page["banyan_proxy_clients_total"].one() >= 1
    requests = page["banyan_proxy_server_requests_total"]
    assert sum(requests.one(server=server.address) for server in servers) == 201
    sent = page["banyan_proxy_server_sent_bytes_total"]
    assert sum(sent.one(server=server.address) for server in servers) > 200 * 100
    times = page["banyan_proxy_request_seconds"].samples
    counts = {dict(labels)["part"]: value for (part, labels), value in times.items()
              if part == "_count"}
    assert counts == {"proxy": 201, "server": 201}, counts
    told = proxy.info()
    assert int(told["total_commands_processed"]) >= 201
    assert told["total_error_replies"] == "1"
    assert f"name={servers[0].address}," in told["server0"]
    assert told["server_time_requests"] == "201"


def test_time_of_the_server_is_told_apart(nodes: Nodes):
    server = nodes.banyan()
    port = free_ports(1)
    proxy = start_proxy(nodes, url_of(server), "--metrics", str(port))
    proxy.call("GET", "key")  # connects
    with Client(proxy.port) as client:
        server.pause()
        client.send("GET", "key")
        wait_until(lambda: metrics(port)["banyan_proxy_server_pending_requests"].one() == 1,
                   "the request is under way")
        before = metrics(port)["banyan_proxy_uptime_seconds"].one()
        wait_until(lambda: metrics(port)["banyan_proxy_uptime_seconds"].one() > before + 1,
                   "a second passes")
        server.resume()
        assert client.answer() is None
    told = proxy.info("latency")
    assert int(told["server_time_us_total"]) > 1_000_000
    assert int(told["proxy_time_us_total"]) < 500_000, told


def test_health_follows_the_servers(nodes: Nodes):
    servers = [nodes.banyan(), nodes.banyan()]
    port = free_ports(1)
    start_proxy(nodes, *map(url_of, servers), "--workers", "2", "--metrics", str(port))
    assert fetch(port, "/health").status == 200
    servers[0].kill()
    page = fetch(port, "/health")
    assert page.status == 200 and "1 of 2 servers answer" in page.body, page
    servers[1].kill()
    page = fetch(port, "/health")
    assert page.status == 503 and "0 of 2 servers answer" in page.body, page
    assert fetch(port, "/").status == 404


def error_of(client: Client, *words) -> str:
    reply = client.pipeline([words])[0]
    return str(reply) if isinstance(reply, ReplyError) else ""


def test_clients_and_replies_have_limits(nodes: Nodes):
    server = nodes.banyan()
    proxy = start_proxy(nodes, url_of(server), "--max-clients", "3", "--max-reply", "10kb")
    first = proxy.client()
    # The client that checked whether the proxy is up may still be connected.
    wait_until(lambda: b"connected_clients:1\r" in first.call("INFO"), "it is alone")
    with first, Client(proxy.port) as second, Client(proxy.port) as third:
        for client in (first, second, third):
            assert client.call("SET", "big", "x" * 10_000) == "OK"
        with Client(proxy.port) as fourth:
            assert "max number of clients reached (--max-clients 3)" in str(fourth.read_reply())
        replies = first.pipeline([("GET", "big"), ("MGET", "big", "big"), ("GET", "big")])
        assert replies[0] == replies[2] == b"x" * 10_000
        assert "LIMIT --max-reply 10240 is exceeded" in str(replies[1])
        server.call("SET", "huge", "x" * 60_000_000)
        before = proxy.memory_peak_bytes()
        replies = first.pipeline([("GET", "huge"), ("GET", "big")])
        assert "LIMIT --max-reply 10240 is exceeded" in str(replies[0])
        assert replies[1] == b"x" * 10_000
        assert proxy.memory_peak_bytes() < before + 25_000_000, "it is not kept"
    wait_until(lambda: proxy.call("PING") == "PONG", "there is room again")


def test_limits_say_when_a_client_may_go_on(nodes: Nodes):
    server = nodes.banyan()
    server.call("ACL", "SETUSER", "app", "on", ">secret", "allcommands", "allkeys")
    proxy = start_proxy(nodes, url_of(server), "--workers", "2", "--limit", "user:app=50/s",
                        "--limit", "key:slow:=20/s", "--limit", "key:wide:=100kb/s")
    with Client(proxy.port) as free, Client(proxy.port) as one, Client(proxy.port) as other:
        # A key's limit holds for all clients, and other keys are free.
        # The requests go in one piece, since each pause of 50 ms would allow one more.
        *slow, mixed, fast = free.pipeline([*(("GET", f"slow:{i}") for i in range(25)),
                                            ("MGET", "a", "slow:1"), ("GET", "fast")])
        refused = [str(reply or "") for reply in slow]
        assert refused[:20] == [""] * 20, refused
        assert "LIMIT key:slow:=20/s is reached; try again in " in refused[-1], refused
        assert 0 < int(refused[-1].split()[-2]) <= 50, refused
        assert "LIMIT" in str(mixed)
        assert fast is None
        wait_until(lambda: error_of(free, "GET", "slow:1") == "", "the limit lets it go on")
        # Replies count, too; what is too much is waited for.
        server.call("SET", "wide:1", "x" * 300_000)
        assert error_of(free, "GET", "wide:1") == ""
        assert int(error_of(free, "GET", "wide:1").split()[-2]) > 1000
        # A user has one limit for all its clients, on whichever worker, and may always log in.
        for client in (one, other):
            assert client.call("AUTH", "app", "secret") == "OK"
        refused = [str(reply) for client in (one, other)
                   for reply in client.pipeline([("GET", "a")] * 100)
                   if isinstance(reply, ReplyError)]
        assert 100 <= len(refused) <= 150, len(refused)
        assert all("LIMIT user:app=50/s is reached; try again in " in each for each in refused)
        assert one.call("AUTH", "app", "secret") == "OK"
        # A refused command spoils its transaction.
        one.pipeline([("GET", "a")] * 60)
        last = one.pipeline([("MULTI",), *[("GET", "a")] * 60, ("EXEC",)])[-1]
        assert "EXECABORT" in str(last), last


def test_the_slow_log_tells_where_the_time_went(nodes: Nodes):
    server = nodes.banyan()
    port = free_ports(1)
    proxy = start_proxy(nodes, url_of(server), "--workers", "2", "--slowlog-slower-than", "1000000",
                        "--metrics", str(port), "--timeout", "20000")
    with Client(proxy.port) as client, Client(proxy.port) as leaving:
        for each in (client, leaving):
            each.call("GET", "fast")
        assert client.call("SLOWLOG", "LEN") == 0
        client.call("CLIENT", "SETNAME", "patient")
        server.pause()
        client.send("GET", "patience")
        leaving.send("GET", "slow")
        wait_until(lambda: metrics(port)["banyan_proxy_server_pending_requests"].one() == 2,
                   "both requests are under way")
        began = time.monotonic()
        wait_until(lambda: time.monotonic() > began + 1.5, "they become slow")
        leaving.close()
        server.resume()
        assert client.answer() is None
        wait_until(lambda: client.call("SLOWLOG", "LEN") == 2, "both are listed")
        entries = {entry[3][1]: entry for entry in client.call("SLOWLOG", "GET")}
    assert set(entries) == {b"patience", b"slow"}, entries
    entry = entries[b"patience"]
    assert entry[5] == b"patient" and entry[2] > 1_000_000, entry
    times = entry[3][-1].decode().split()
    assert times[0] == "(server" and int(times[1]) > 1_000_000 > int(times[4]), entry
    proxy.call("SLOWLOG", "RESET")
    assert proxy.call("SLOWLOG", "GET") == []


USERS = """user default off
user admin on >root ~* &* +@all
user app on >secret ~app:* %R~shared:* &news:* +@all -@dangerous +acl|whoami
user reader on nopass ~* resetchannels -@all +get +mget +sort
"""


def test_a_user_of_the_file_hears_only_of_keys_that_it_may_read(nodes: Nodes):
    server, users = nodes.banyan(), nodes.folder / "users.acl"
    users.write_text("user default on nopass ~app:* +@read +@connection\n")
    proxy = start_proxy(nodes, f"redis://{server.address}", "--acl-file", str(users))
    with Client(proxy.port, protocol=3) as app:
        app.call("CLIENT", "TRACKING", "ON", "BCAST")
        app.call("GET", "app:0")
        server.call("SET", "session:1", 1)
        server.call("MSET", "app:1", 1, "session:2", 1)
        assert app.read_push() == [b"invalidate", [b"app:1"]]


def test_users_of_a_file_stand_before_those_of_the_servers(nodes: Nodes):
    server = nodes.banyan(requirepass="behind")
    users = nodes.folder / "users.acl"
    users.write_text(USERS)
    proxy = start_proxy(nodes, f"redis://:behind@{server.address}", "--workers", "2",
                        "--acl-file", str(users))
    with Client(proxy.port) as app, Client(proxy.port) as admin, server.client() as behind:
        behind.call("AUTH", "behind")
        assert error_of(app, "GET", "app:1").startswith("NOAUTH")
        assert error_of(app, "AUTH", "app", "wrong").startswith("WRONGPASS")
        assert error_of(app, "AUTH", "behind").startswith("WRONGPASS")
        assert app.call("AUTH", "app", "secret") == "OK"
        assert app.call("ACL", "WHOAMI") == b"app"
        behind.call("CONFIG", "RESETSTAT")
        refused = [("GET", "other"), ("SET", "shared:1", "x"), ("MGET", "app:1", "other"),
                   ("KEYS", "*"), ("CONFIG", "GET", "*"), ("PUBLISH", "other", "x"),
                   ("SUBSCRIBE", "other"), ("EVAL", "return 1", "0"), ("ACL", "LOAD"),
                   ("SORT", "app:1", "STORE", "other"), ("NO.SUCH", "app:1"),
                   ("SLOWLOG", "GET"), ("EVALSHA", "x", "1", "app:1")]
        for words in refused:  # before anything is sent
            assert error_of(app, *words).startswith("NOPERM"), words
        assert "total_error_replies:0" in behind.call("INFO", "stats").decode()
        replies = app.pipeline([("SET", "app:1", "x"), ("GET", "app:1"), ("GET", "shared:1"),
                                ("PUBLISH", "news:1", "x")])
        assert replies == ["OK", b"x", None, 0], replies
        replies = [str(each) for each in app.pipeline([("MULTI",), ("GET", "other"), ("EXEC",)])]
        assert replies[1].startswith("NOPERM") and replies[2].startswith("EXECABORT"), replies
        assert admin.call("AUTH", "admin", "root") == "OK"
        assert admin.call("EVAL", "return 1", "0") == 1
        assert len(admin.call("ACL", "LIST")) == 4
        with Client(proxy.port) as reader:
            assert reader.call("AUTH", "reader", "anything") == "OK"
            assert error_of(reader, "SET", "a", "b").startswith("NOPERM")
            assert reader.call("SORT", "none", "BY", "x*") == []
        check_new_users(users, app, admin)


def check_new_users(users: Path, app: Client, admin: Client) -> None:
    users.write_text(USERS + "user broken +nonsense\n")
    assert "users.acl:5" in error_of(admin, "ACL", "LOAD")
    assert app.call("GET", "app:1") == b"x"
    users.write_text(USERS.replace("~app:*", "~web:*") + "user late on >late +ping\n")
    assert admin.call("ACL", "LOAD") == "OK"
    assert app.is_closed_by_peer()
    assert admin.call("PING") == "PONG"
    assert b"late" in admin.call("ACL", "USERS")


def test_tls_towards_clients_and_servers(nodes: Nodes):
    certificates = Certificates(nodes.folder / "tls")
    server_port, port = free_ports(1), free_ports(1)
    server = nodes.banyan(tls_port=server_port, **certificates.settings())
    files = [word for name, value in certificates.settings().items()
             for word in ("--" + name.replace("_", "-"), value)]
    proxy = start_proxy(nodes, f"rediss://127.0.0.1:{server_port}", "--workers", "2", *files,
                        "--tls-listen", str(port), "--limit", "address=500/s")
    with Client(port, tls=certificates.context()) as client:
        assert client.call("SET", "greeting", "x" * 100_000) == "OK"
        assert client.pipeline([("GET", "greeting")] * 20) == [b"x" * 100_000] * 20
        replies = client.pipeline([("GET", "none")] * 600)
        assert "LIMIT address=500/s is reached by 127.0.0.1" in str(replies[-1])
    assert server.call("STRLEN", "greeting") == 100_000
    try:
        with Client(port, tls=certificates.context(None)) as client:
            assert not client.call("PING"), "a client without a certificate was served"
    except (OSError, ConnectionError):
        pass
    check_new_certificate(certificates, proxy, port)


def check_new_certificate(certificates: Certificates, proxy: Proxy, port: int) -> None:
    def name() -> str:
        with Client(port, tls=certificates.context()) as client:
            shown = client.socket.getpeercert()
            return dict(part[0] for part in shown["subject"])["commonName"]
    assert name() == "server"
    certificates.make("server", "renewed")
    os.kill(proxy.pid, signal.SIGHUP)
    wait_until(lambda: name() == "renewed", "the new certificate is shown")
    certificates.make("server", "unannounced")
    wait_until(lambda: name() == "unannounced", "the changed files are noticed", 30)


def test_a_server_of_another_authority_is_refused(nodes: Nodes):
    certificates, others = (Certificates(nodes.folder / name) for name in ("tls", "others"))
    server_port = free_ports(1)
    nodes.banyan(tls_port=server_port, tls_auth_clients="no", **certificates.settings())
    url = f"rediss://127.0.0.1:{server_port}"
    trusting = start_proxy(nodes, url, "--tls-ca-cert-file", certificates.path("authority.crt"))
    assert trusting.call("GET", "a") is None
    for words in (["--tls-ca-cert-file", others.path("authority.crt")], []):
        error = start_proxy(nodes, url, *words).error_of("GET", "a")
        assert "certificate verify failed" in error, error


def test_hot_keys_are_found(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()), "--workers", "2")
    with Client(proxy.port) as one, Client(proxy.port) as other:
        for client in (one, other):
            for i in range(50):
                client.pipeline([("GET", f"cold:{i}:{j}") for j in range(100)]
                                + [("GET", "hot")] * 100 + [("INCR", "warm")] * 40)
        hottest = one.call("PROXY", "HOTKEYS", "2")
        assert [key for key, _ in hottest] == [b"hot", b"warm"], hottest
        assert 500 < hottest[0][1] < 2000, hottest  # 10,000 in ten seconds
        assert len(one.call("PROXY", "HOTKEYS")) == 10


def test_the_options_stand_beside_twemproxys_file(nodes: Nodes):
    server, port = nodes.banyan(), free_ports(1)
    text = f"alpha:\n  listen: PORT1\n  redis: true\n  servers:\n   - {server.address}:1 one\n"
    proxy = start_ours(nodes, text, "--metrics", str(port), "--limit", "key:slow=1/s")
    with proxy.client() as client:
        assert client.call("GET", "fast") is None
        refused = [error_of(client, "GET", "slow") for _ in range(3)]
        assert refused[0] == "" and "LIMIT key:slow=1/s is reached" in refused[2], refused
        assert metrics(port)["banyan_proxy_server_requests_total"].one(pool="alpha") >= 2
        # Another pool is counted from its beginning.
        proxy.write(text + text.replace("alpha", "beta").replace("PORT1", "PORT2"))
        wait_until(lambda: "beta: 1 of 1 servers answer" in fetch(port, "/health").body, "beta")
        assert metrics(port)["banyan_proxy_clients"].one(pool="beta") == 0
    proxy.close()


def test_the_check_of_a_virtual_address_asks_the_workers_alone(nodes: Nodes):
    def passes(*words) -> bool:
        return subprocess.run([ROOT / "packaging/vip/check-proxy", *map(str, words)],
                              capture_output=True).returncode == 0
    server, port = nodes.banyan(), free_ports(1)
    proxy = start_proxy(nodes, url_of(server), "--workers", "2", "--metrics", str(port))
    ours = start_ours(nodes, "a:\n  listen: PORT1\n  redis: true\n"
                      f"  servers:\n   - {server.address}:1\n")
    server.kill()
    wait_until(lambda: passes("127.0.0.1", ours.statistics_port), "the statistics count")
    ours.close()
    wait_until(lambda: passes("--metrics", "127.0.0.1", port), "the page counts")
    proxy.pause()
    wait_until(lambda: not passes("--metrics", "127.0.0.1", port), "a frozen proxy fails")


def test_a_port_that_is_taken_ends_a_proxy_with_many_workers_with_an_error(nodes: Nodes):
    server, file = nodes.banyan(), nodes.folder / "pools.yml"
    file.write_text(f"workers: 8\na:\n  listen: {server.address}\n  redis: true\n"
                    f"  servers:\n   - {server.address}:1\n")
    for words in (["--listen", server.address, url_of(server), "--workers", "8"], ["-c", file]):
        for _ in range(30):  # whether the workers have begun by then is a matter of chance
            done = subprocess.run([proxy_path(), *words], capture_output=True, text=True)
            assert done.returncode == 1 and "in use" in done.stdout + done.stderr, done
