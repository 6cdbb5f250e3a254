"""What a node does with settings, files, clients and disks that are no good."""
import os
import random
import shutil
import subprocess
import time

from lib.nodes import Node, Nodes, Skip
from lib.resp import Client, encode
from lib.wait import wait_until

MB = 1 << 20
SAVES = {"save": "3600 1", "enable_debug_command": "yes"}


def stopped(nodes: Nodes, **settings) -> Node:
    node = nodes.banyan(**settings)
    node.stop()
    return node


# --- Starts that cannot succeed.


def test_a_wrong_line_of_the_configuration_is_named(nodes: Nodes):
    node = stopped(nodes)
    path = node.folder / "redis.conf"
    for line in ("no-such-setting 1", "maxclients many", 'requirepass "open', "save 1"):
        path.write_text(f"# a comment\n\ntimeout 0\n{line}\ndatabases 4\n")
        done = subprocess.run([node.program, path, "--port", str(node.port)], text=True, timeout=20,
                              capture_output=True)
        assert done.returncode == 1
        for part in ("line 4", str(path), line):
            assert part in done.stderr, (part, done.stderr)
    done = subprocess.run([node.program, node.folder / "none.conf"], text=True, timeout=20,
                          capture_output=True)
    assert done.returncode == 1 and "none.conf" in done.stderr, done.stderr


def test_a_port_in_use_is_named(nodes: Nodes):
    first, second = nodes.banyan(), stopped(nodes)
    second.port = first.port
    lines = second.start_in_vain()
    assert str(first.port) in lines[0] and "in use" in lines[0] and len(lines) == 2, lines
    assert first.call("PING") == "PONG"


def test_a_directory_that_is_not_there_is_named(nodes: Nodes):
    node = stopped(nodes)
    lines = node.start_in_vain("--dir", str(node.folder / "nowhere"))
    assert len(lines) == 1 and "nowhere" in lines[0] and "No such file" in lines[0], lines


def test_a_directory_without_permission(nodes: Nodes):
    """None to enter: no start. None to write: it serves, and says that it cannot save."""
    if os.getuid() != 0:
        raise Skip("only root can run a process as another user")
    node = stopped(nodes)
    nodes.folder.chmod(0o755)
    program = shutil.copy(node.program, nodes.folder / "server")
    closed, read_only = nodes.folder / "closed", nodes.folder / "read_only"
    closed.mkdir(mode=0o700)
    read_only.mkdir(mode=0o755)
    words = [program, "--port", str(node.port), "--save", "3600", "1", "--dir"]
    done = subprocess.run([*words, closed], user=65534, group=65534, text=True, timeout=20,
                          capture_output=True)
    assert done.returncode == 1 and "Permission denied" in done.stdout + done.stderr, done
    with open(node.log_path, "a") as log:
        node.process = subprocess.Popen([*words, read_only], user=65534, group=65534, stdout=log)
    wait_until(lambda: node.call("SET", "k", "v") == "OK", "it serves")
    assert node.error_of("SAVE").startswith("ERR")
    assert "Permission denied" in node.log()
    assert node.call("SET", "k", "w") == "OK", "a failed SAVE does not refuse writes"
    assert node.error_of("BGSAVE").startswith("ERR")
    assert node.error_of("SET", "k", "w").startswith("MISCONF")
    assert node.error_of("SHUTDOWN") == "ERR Errors trying to SHUTDOWN. Check logs."
    node.call("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
    assert node.call("SET", "k", "w") == "OK"
    node.kill()


def good_file(nodes: Nodes) -> bytes:
    node = nodes.banyan()
    node.client().pipeline([("SET", f"key{i}", f"value {i} " * (i % 7)) for i in range(200)])
    node.call("SELECT", 0)
    node.call("SET", "expires", "x", "PX", 10_000_000)
    node.call("SAVE")
    data = (node.folder / "dump.rdb").read_bytes()
    node.stop()
    return data


def test_a_damaged_file_is_refused_and_left_alone(nodes: Nodes):
    data = good_file(nodes)
    node = stopped(nodes, **SAVES)
    path = node.folder / "dump.rdb"
    rng = random.Random(7)
    damaged = [data[:size] for size in (0, 5, 9, 20, len(data) // 2, len(data) - 8, len(data) - 1)]
    for _ in range(12):
        flipped = bytearray(data)
        flipped[rng.randrange(len(data))] ^= 1 << rng.randrange(8)
        damaged.append(bytes(flipped))
    for each in damaged:
        path.write_bytes(each)
        lines = node.start_in_vain()
        assert len(lines) == 2 and str(path) in lines[0], (len(each), lines)
        assert path.read_bytes() == each
    path.write_bytes(data)
    node.start()
    assert node.call("DBSIZE") == 201


# --- Clients.


def send_until_closed(client: Client, piece: bytes, total: int) -> int:
    """How many bytes went out before the server closed the connection."""
    sent = 0
    client.socket.settimeout(20)
    try:
        while sent < total:
            client.socket.sendall(piece)
            sent += len(piece)
    except OSError:
        return sent
    raise AssertionError(f"{total} bytes were taken")


def test_a_line_without_an_end_costs_no_memory(nodes: Nodes):
    node = nodes.banyan()
    node.call("PING")
    before = node.memory_peak_bytes()
    for piece in (b"x", b"*1\r\n$", b"*1"):
        client = node.client()
        client.send_raw(piece)
        assert send_until_closed(client, b"1" * MB, 1024 * MB) < 64 * MB
    assert node.memory_peak_bytes() < before + 16 * MB
    assert node.call("PING") == "PONG"


def test_lengths_that_are_claimed_cost_no_memory(nodes: Nodes):
    node = nodes.banyan()
    before = node.memory_peak_bytes()
    claims = [b"*2147483647\r\n", b"*2\r\n$3\r\nGET\r\n$536870912\r\n", b"*1\r\n$500000000\r\nxyz"]
    clients = [node.client() for _ in range(60)]
    for number, client in enumerate(clients):
        client.send_raw(claims[number % len(claims)])
    assert node.call("PING") == "PONG"
    assert node.memory_peak_bytes() < before + 32 * MB
    for wrong in (b"*2147483648\r\n", b"*1\r\n$536870913\r\n", b"*1\r\n$-2\r\n", b"*x\r\n"):
        client = node.client()
        client.send_raw(wrong)
        assert client.read().value.startswith("ERR Protocol error")
        assert client.is_closed_by_peer()


def test_strangers_may_claim_little(nodes: Nodes):
    node = nodes.banyan(requirepass="secret")
    before = node.memory_peak_bytes()
    for claim, error in ((b"*1000000\r\n", "unauthenticated multibulk length"),
                         (b"*1\r\n$1000000\r\n", "unauthenticated bulk length")):
        for _ in range(20):
            client = node.client()
            client.send_raw(claim)
            assert client.read().value == f"ERR Protocol error: {error}"
            assert client.is_closed_by_peer()
    never_reads = node.client()
    sent = send_until_closed(never_reads, b"PING\r\n" * 10000, 1024 * MB)
    assert sent < 64 * MB and node.memory_peak_bytes() < before + 16 * MB
    client = node.client()
    assert client.call("AUTH", "secret") == "OK" and client.call("PING") == "PONG"


def test_a_query_buffer_has_a_limit(nodes: Nodes):
    node = nodes.banyan(client_query_buffer_limit="2mb")
    client = node.client()
    client.send_raw(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100000000\r\n")
    assert send_until_closed(client, b"v" * MB, 100 * MB) < 32 * MB
    assert node.call("EXISTS", "k") == 0
    assert "input exceeds client-query-buffer-limit: id=" in node.log()


def test_a_transaction_is_gathered_within_the_limit_of_the_query_buffer(nodes: Nodes):
    node = nodes.banyan(client_query_buffer_limit="2mb")
    client = node.client()
    assert client.call("MULTI") == "OK"
    assert send_until_closed(client, encode("SET", "k", b"v" * 100_000), 100 * MB) < 32 * MB
    assert "input exceeds client-query-buffer-limit: id=" in node.log()


def test_what_is_sent_behind_the_last_command_is_not_kept(nodes: Nodes):
    node = nodes.banyan()
    node.call("SET", "big", b"x" * MB)
    client = node.client(timeout_s=1)
    client.send_raw(encode("GET", "big") * 20 + encode("QUIT"))  # more than fits in any socket
    wait_until(lambda: b"cmd=quit" in node.call("CLIENT", "LIST"), "it wants to leave")
    sent = 0
    try:
        while sent < 100 * MB:
            sent += client.socket.send(b"x" * MB)
    except TimeoutError:
        pass
    assert sent < 32 * MB, "the node reads on, and keeps it"


def test_browsers_are_turned_away(nodes: Nodes):
    node = nodes.banyan()
    requests = [b"GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\nSET k v\r\n",
                b"POST / HTTP/1.1\r\nContent-Length: 9\r\n\r\nSET k v\r\n"]
    for request in requests:
        client = node.client()
        client.send_raw(request)
        assert client.is_closed_by_peer()
    assert node.call("EXISTS", "k") == 0
    wait_until(lambda: node.log().count("it sent an HTTP request") == 2, "both are reported")


# --- Files and disks.


def test_a_node_killed_while_it_saves_leaves_the_old_file(nodes: Nodes):
    node = nodes.banyan(**SAVES)
    node.call("SET", "old", "data")
    node.call("SAVE")
    old = (node.folder / "dump.rdb").read_bytes()
    node.populate(1_000_000)
    node.call("CONFIG", "SET", "rdb-key-save-delay", 100)  # the save outlasts the test
    node.call("BGSAVE")
    wait_until(lambda: list(node.folder.glob("temp-*.rdb")), "it writes")
    node.kill()
    assert list(node.folder.glob("temp-*.rdb")), "it was over too soon"
    assert (node.folder / "dump.rdb").read_bytes() == old
    node.start()
    assert node.call("KEYS", "*") == [b"old"]


def test_flushed_data_does_not_come_back(nodes: Nodes):
    """Not even when a save was under way, and the node is killed soon after."""
    node = nodes.banyan(**SAVES)
    node.populate(300_000)
    node.call("SAVE")
    node.call("BGSAVE")
    node.call("FLUSHALL")
    wait_until(lambda: (node.folder / "dump.rdb").stat().st_size < 1000, "the empty data is saved")
    node.kill()
    assert node.start().call("DBSIZE") == 0


def test_a_full_disk(nodes: Nodes):
    """The old file stays, writes are refused with the reason; all is well when there is room. The
    disk is full in the middle of a set."""
    disk = nodes.folder / "disk"
    disk.mkdir()
    if os.getuid() != 0 or subprocess.run(["mount", "-t", "tmpfs", "-o", "size=2m", "tmpfs", disk],
                                          capture_output=True).returncode != 0:
        raise Skip("a small disk cannot be mounted here")
    try:
        check_full_disk(nodes, disk)
    finally:
        for node in nodes.nodes:
            node.kill()
        subprocess.run(["umount", disk], check=True)


def check_full_disk(nodes: Nodes, disk) -> None:
    node = nodes.banyan(dir=str(disk), rdbcompression="no", **SAVES)
    node.call("SET", "small", "x")
    node.call("SAVE")
    old = (disk / "dump.rdb").read_bytes()
    rng = random.Random(1)
    node.call("SADD", "big", *(rng.randbytes(100) for _ in range(40_000)))
    assert node.call("BGSAVE") == "Background saving started"
    wait_until(lambda: node.info("persistence")["rdb_last_bgsave_status"] == "err", "it fails")
    assert "No space left on device" in node.log()
    assert sorted(each.name for each in disk.iterdir()) == ["dump.rdb", "dump.rdb.lock"]
    assert (disk / "dump.rdb").read_bytes() == old
    assert node.error_of("SET", "k", "v").startswith("MISCONF")
    assert node.error_of("SAVE").startswith("ERR")
    assert node.call("SCARD", "big") == 40_000
    subprocess.run(["mount", "-o", "remount,size=20m", disk], check=True)
    node.error_of("BGSAVE")  # it may have begun by itself
    wait_until(lambda: node.info("persistence")["rdb_last_bgsave_status"] == "ok", "it succeeds")
    digest = node.call("DEBUG", "DIGEST")
    assert node.call("SET", "k", "v") == "OK"
    node.kill()
    assert node.start().call("DEBUG", "DIGEST") == digest


def test_replicas_are_synced_though_the_disk_is_bad(nodes: Nodes):
    """A full sync by file fails and is tried again later; one through sockets needs no disk."""
    data = nodes.folder / "data"
    data.mkdir()
    node = nodes.banyan(dir=str(data), repl_diskless_sync="no", repl_diskless_sync_delay=0)
    node.call("SET", "k", "v")
    data.rmdir()
    replica = nodes.banyan()
    started = time.monotonic()
    replica.call("REPLICAOF", "127.0.0.1", node.port)
    wait_until(lambda: node.log().count("Cannot begin to write the snap") >= 2, "two tries", 20)
    assert time.monotonic() - started > 0.9, "no busy loop"
    node.call("CONFIG", "SET", "repl-diskless-sync", "yes")
    replica.wait_link_up()
    assert replica.call("GET", "k") == b"v"
