"""Programs that read their passwords from files."""
import signal
import subprocess

from lib.nodes import Node, Nodes, Skip, server_path
from lib.ports import free_port
from lib.resp import Client, ReplyError
from lib.wait import wait_until


def accepts(port, *login):
    with Client(port) as client:
        try:
            return client.call("AUTH", *login) == "OK"
        except ReplyError:
            return False


def with_file(nodes: Nodes, name, text, *more):
    node = Node(server_path(), nodes.folder / name, {})
    nodes.nodes.append(node)
    node.config = node.folder / "own.conf"
    node.config.write_text(text)
    return node.start(*more)


def call(node, password, *words):
    with Client(node.port) as client:
        client.call("AUTH", password)
        return client.call(*words)


def test_a_server_takes_its_passwords_from_a_file_and_never_copies_them(nodes: Nodes):
    file = nodes.folder / "password"
    file.write_text("\ufefffirst-word \r\n")
    lines = f"requirepass-file {file}\nmasterauth-file {file}\n"
    primary = with_file(nodes, "primary", lines)
    replica = with_file(nodes, "replica", f"{lines}replicaof 127.0.0.1 {primary.port}\n")
    assert call(primary, "first-word", "SET", "key", 1) == "OK"
    wait_until(lambda: call(replica, "first-word", "GET", "key"), "the replica has logged in", 30)
    assert call(replica, "first-word", "CONFIG", "REWRITE") == "OK"
    assert "first-word" not in replica.config.read_text()
    file.write_text("second-word\n")
    assert accepts(replica.restart().port, "second-word")
    primary.process.send_signal(signal.SIGHUP)
    wait_until(lambda: accepts(primary.port, "second-word"), "the file is read again")
    assert not accepts(primary.port, "first-word")
    file.write_text("\n")
    primary.process.send_signal(signal.SIGHUP)
    wait_until(lambda: "passwords were not reloaded" in primary.log(), "the empty file is refused")
    assert accepts(primary.port, "second-word")
    replica.stop()
    assert "does not contain a password" in " ".join(replica.start_in_vain())
    assert "Both requirepass and" in " ".join(replica.start_in_vain("--requirepass", "x"))


def test_sentinels_a_proxy_and_a_dashboard_log_in_with_files(nodes: Nodes):
    if not all((server_path().parent / name).exists()
               for name in ("banyan-proxy", "banyan-dashboard")):
        raise Skip("the proxy or the dashboard is not built")
    files = {name: nodes.folder / name for name in ("of-servers", "of-sentinels", "of-proxy")}
    for name, file in files.items():
        file.write_text(f"{name}-word\n")
    primary = nodes.banyan(requirepass_file=files["of-servers"])
    sentinels = [with_file(nodes, f"sentinel{number}", f"""masterauth-file {files["of-servers"]}
requirepass-file {files["of-sentinels"]}
sentinel sentinel-pass-file {files["of-sentinels"]}
sentinel monitor shop 127.0.0.1 {primary.port} 2
""", "--sentinel") for number in range(2)]
    wait_until(lambda: call(sentinels[0], "of-sentinels-word", "SENTINEL", "CKQUORUM", "shop"),
               "the Sentinels have found each other", 30)
    assert "-word" not in sentinels[0].config.read_text()
    url = f"redis+sentinel://{sentinels[0].address}/shop?password-file={files['of-servers']}" \
        f"&sentinel-password-file={files['of-sentinels']}"
    proxy, page = free_port(), free_port()
    processes = [subprocess.Popen([server_path().parent / words[0], *words[1:]], cwd=nodes.folder)
                 for words in (["banyan-proxy", "--listen", str(proxy), url, "--password-file",
                                files["of-proxy"]],
                               ["banyan-dashboard", url, "--listen", f"127.0.0.1:{page}"])]
    try:
        wait_until(lambda: accepts(proxy, "of-proxy-word"), "the proxy answers", 30)
        with Client(proxy) as client:
            assert client.pipeline([("AUTH", "of-proxy-word"), ("SET", "key", 1)]) == ["OK", "OK"]
        wait_until(lambda: b'"role":"primary"' in subprocess.run(
            ["curl", "--silent", "--noproxy", "*", f"http://127.0.0.1:{page}/api/deployment"],
            capture_output=True).stdout, "the dashboard has found the primary", 30)
    finally:
        for process in processes:
            process.kill()
            process.wait()


def test_a_draining_proxy_answers_the_request_that_is_under_way(nodes: Nodes):
    program = server_path().parent / "banyan-proxy"
    if not program.exists():
        raise Skip("banyan-proxy is not built")
    server, port = nodes.banyan(), free_port()
    with subprocess.Popen([program, "--listen", str(port), f"redis://{server.address}", "--drain",
                           "60000"], cwd=nodes.folder) as proxy:
        try:
            wait_until(lambda: Client(port).close() is None, "the proxy listens", 30)
            with Client(port) as idle, Client(port) as busy:
                assert idle.call("PING") == busy.call("PING") == "PONG"
                server.call("CLIENT", "PAUSE", 60_000, "WRITE")
                busy.send("INCR", "count")
                wait_until(lambda: server.info("clients")["blocked_clients"] == "1", "it waits")
                proxy.terminate()
                assert idle.is_closed_by_peer(30) and proxy.poll() is None
                server.call("CLIENT", "UNPAUSE")
                assert busy.answer() == 1
            assert proxy.wait(20) == 0
        finally:
            proxy.kill()
