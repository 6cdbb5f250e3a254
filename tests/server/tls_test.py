"""Encrypted connections: clients, certificates that change, replicas, Sentinels and clusters, ours
and those of redis-server."""
import hashlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import time

from lib.cluster import join, my_id, slot_of, wait_ok
from lib.nodes import Node, Nodes, Skip, redis_path, server_path
from lib.ports import free_port
from lib.resp import Client, ReplyError
from lib.tls import Certificates
from lib.wait import wait_until
from sentinel.sentinel_test import fail_over, sentinel, wait_follows

REDIS_PY = """
import redis, sys
port, folder = sys.argv[1:]
client = redis.Redis(port=int(port), ssl=True, ssl_ca_certs=f"{folder}/authority.crt",
                     ssl_certfile=f"{folder}/server.crt", ssl_keyfile=f"{folder}/server.key",
                     ssl_check_hostname=False)
pipe = client.pipeline(transaction=False)
for i in range(1000):
    pipe.set(f"k{i}", "v" * i)
pipe.execute()
assert client.get("k999") == b"v" * 999
print(client.dbsize())
"""


class Both:
    """A node with a port for each kind of client."""

    def __init__(self, nodes: Nodes, **settings):
        self.certificates = Certificates(nodes.folder / "tls")
        self.port = free_port()
        self.node = nodes.banyan(**{**self.certificates.settings(), "tls_port": self.port,
                                    **settings})

    def client(self, certificate: str | None = "server", **options) -> Client:
        return Client(self.port, tls=self.certificates.context(certificate), **options)

    def refusal(self, certificate: str | None) -> str:
        """The error that a client with this certificate gets; empty: none."""
        try:
            with self.client(certificate) as client:
                client.call("PING")
        except OSError as error:
            return str(error)
        return ""


def test_common_clients_need_nothing_but_the_certificates(nodes: Nodes):
    both = Both(nodes, threads=4)
    folder = both.certificates.folder
    if not shutil.which("redis-cli"):
        raise Skip("redis-cli is not installed")
    said = subprocess.run(["redis-cli", "-p", str(both.port), "--tls", "--cacert",
                           folder / "authority.crt", "--cert", folder / "server.crt", "--key",
                           folder / "server.key", "SET", "greeting", "hello"],
                          capture_output=True, text=True, check=True)
    assert said.stdout == "OK\n", said
    assert both.node.call("GET", "greeting") == b"hello", "the other port serves the same data"
    said = subprocess.run(["/usr/bin/python3", "-c", REDIS_PY, str(both.port), folder],
                          capture_output=True, text=True)
    if "No module named 'redis'" in said.stderr:
        raise Skip("python3-redis is not installed")
    assert said.stdout == "1001\n", said
    server = both.node.info("server")
    listener = server["listener1"]
    assert listener.startswith("name=tls,") and listener.endswith(f",port={both.port}"), listener
    assert server["tcp_port"] == str(both.node.port)


def test_clients_of_the_other_kind_are_told_and_named_in_the_log(nodes: Nodes):
    both = Both(nodes)
    with Client(both.port) as plain:
        plain.send("PING")
        assert plain.is_closed_by_peer()
    try:
        both.certificates.context().wrap_socket(socket.create_connection(("127.0.0.1",
                                                                          both.node.port)))
        raise AssertionError("TLS where there is none")
    except ssl.SSLError as error:
        assert "WRONG_VERSION_NUMBER" in str(error), error
    log = both.node.log()
    assert "a connection from a client: error:0A00010B:SSL routines::wrong version" in log
    assert f"began a TLS handshake on port {both.node.port}, which does not use TLS" in log


def test_clients_show_a_certificate_if_they_must(nodes: Nodes):
    both = Both(nodes)
    others = Certificates(nodes.folder / "others")
    shutil.copy(others.path("server.crt"), both.certificates.path("stranger.crt"))
    shutil.copy(others.path("server.key"), both.certificates.path("stranger.key"))
    for wanted, without, with_another in (("yes", True, True), ("optional", False, True),
                                          ("no", False, False)):
        both.node.call("CONFIG", "SET", "tls-auth-clients", wanted)
        assert both.refusal("server") == ""
        assert bool(both.refusal(None)) == without, wanted
        assert bool(both.refusal("stranger")) == with_another, wanted
    assert "peer did not return a certificate" in both.node.log()
    assert "certificate verify failed (unable to get local issuer certificate)" in both.node.log()


def error_line(client: Client, *words) -> str:
    client.send(*words)
    return str(client.read().value)


def test_a_certificate_can_log_a_client_in(nodes: Nodes):
    both = Both(nodes, requirepass="secret", tls_auth_clients_user="CN",
                tls_auth_clients="optional")
    both.certificates.make("known", "alice")
    both.certificates.make("unknown", "bob", "spiffe://example/bob")
    with Client(both.node.port) as admin:
        admin.call("AUTH", "secret")
        admin.call("ACL", "SETUSER", "alice", "on", "+acl|whoami")
        admin.call("ACL", "SETUSER", "spiffe://example/bob", "on", "+acl|whoami")
        admin.call("ACL", "SETUSER", "bob", "off", "+acl|whoami")
        with both.client("known") as client:
            assert client.call("ACL", "WHOAMI") == b"alice"
            assert error_line(client, "GET", "k").startswith("NOPERM")
        for certificate in (None, "unknown"):
            with both.client(certificate) as client:
                assert error_line(client, "PING").startswith("NOAUTH"), certificate
                assert client.call("AUTH", "secret") == "OK"
        admin.call("CONFIG", "SET", "tls-auth-clients-user", "uri")
        with both.client("unknown") as client:
            assert client.call("ACL", "WHOAMI") == b"spiffe://example/bob"


def test_certificates_are_replaced_while_clients_are_served(nodes: Nodes):
    both = Both(nodes, threads=2)
    shown: set[str] = set()
    failures: list[str] = []
    is_over = threading.Event()

    def connect_again_and_again() -> None:
        context = both.certificates.context()
        while not is_over.is_set():
            try:
                with Client(both.port, tls=context) as client:
                    client.call("INCR", "n")
                    certificate = client.socket.getpeercert()
                    shown.add(dict(certificate["subject"][0])["commonName"])
            except (OSError, ReplyError) as error:
                failures.append(str(error))

    old = both.client()
    threads = [threading.Thread(target=connect_again_and_again) for _ in range(2)]
    for thread in threads:
        thread.start()
    wait_until(lambda: shown == {"server"}, "the first certificate is in use")
    file = both.certificates.path("server.crt")
    both.certificates.make("next", "second")
    both.certificates.make("third", "third")
    set_again = ("CONFIG", "SET", "tls-cert-file", both.certificates.path("next.crt"),
                 "tls-key-file", both.certificates.path("next.key"))
    assert both.node.call(*set_again) == "OK"
    wait_until(lambda: "second" in shown, "another file")
    shutil.copy(both.certificates.path("third.key"), both.certificates.path("next.key"))
    error = both.node.error_of(*set_again)
    assert "Unable to update TLS configuration. Cannot load the private key " in error, error
    assert "key values mismatch" in error, error
    shutil.copy(both.certificates.path("third.crt"), both.certificates.path("next.crt"))
    both.node.process.send_signal(signal.SIGHUP)
    wait_until(lambda: "third" in shown, "the same file, changed")
    assert both.node.call("CONFIG", "SET", "tls-cert-file", file, "tls-key-file",
                          both.certificates.path("server.key")) == "OK"
    is_over.set()
    for thread in threads:
        thread.join()
    assert failures == [] and shown == {"server", "second", "third"}, failures[:3]
    assert old.call("PING") == "PONG", "who is connected stays so"


def test_a_server_does_not_start_with_tls_that_cannot_work(nodes: Nodes):
    certificates = Certificates(nodes.folder / "tls")
    server, key = certificates.path("server.crt"), certificates.path("server.key")
    for words, reason in {
        (): "tls-cert-file is not set.",
        ("--tls-cert-file", server): "tls-key-file is not set.",
        ("--tls-cert-file", server, "--tls-key-file", key): "tls-cluster, tls-replication and",
        ("--tls-cert-file", "/none", "--tls-key-file", key, "--tls-auth-clients", "no"):
            "Cannot load the certificate /none: error:80000002:system library::No such file",
    }.items():
        node = Node(server_path(), nodes.folder / "node", {"save": ""})
        said = node.start_in_vain("--tls-port", str(free_port()), *words)
        assert len(said) == 1 and "Cannot set up TLS. " + reason in said[0], said


def test_a_certificate_for_another_type_of_key_is_refused(nodes: Nodes):
    ours, other = Certificates(nodes.folder / "ec"), Certificates(nodes.folder / "rsa", "rsa")
    node = nodes.banyan(tls_port=free_port(), **ours.settings())
    for setting, file in (("tls-cert-file", "server.crt"), ("tls-key-file", "server.key")):
        assert "Unable to update TLS" in node.error_of("CONFIG", "SET", setting, other.path(file))
        assert node.call("CONFIG", "GET", setting)[1].decode() == ours.path(file)
    assert "does not match the certificate" in node.log()


def test_tls_is_turned_on_and_off_while_the_server_runs(nodes: Nodes):
    node, port = nodes.banyan(), free_port()
    certificates = Certificates(nodes.folder / "tls")
    error = node.error_of("CONFIG", "SET", "tls-port", port)
    assert "(possibly related to argument 'tls-port') - Unable to update TLS" in error, error
    assert node.call("CONFIG", "GET", "tls-port") == [b"tls-port", b"0"]
    words = [word for name, value in certificates.settings().items()
             for word in (name.replace("_", "-"), value)]
    assert node.call("CONFIG", "SET", *words, "tls-port", port) == "OK"
    with Client(port, tls=certificates.context()) as client:
        assert client.call("PING") == "PONG"
        assert client.call("CONFIG", "SET", "tls-port", 0) == "OK"
        assert client.call("PING") == "PONG", "it stays connected"
    try:
        socket.create_connection(("127.0.0.1", port)).close()
        raise AssertionError("the port is open")
    except ConnectionRefusedError:
        pass


def test_replies_are_the_same_when_each_byte_comes_alone(nodes: Nodes):
    both = Both(nodes)
    cutter = nodes.cutter(both.node)
    cutter.target = ("127.0.0.1", both.port)
    cutter.piece = 1
    with Client(cutter.port, tls=both.certificates.context(), timeout_s=30) as client:
        commands = [("SET", "k", "v" * 500), ("GET", "k"), ("ECHO", "x"), ("NONE",)]
        replies = client.pipeline(commands * 3)
    assert replies[:3] == ["OK", b"v" * 500, b"x"] and replies[:4] * 3 == replies


def test_a_large_reply_comes_whole_and_lets_others_through(nodes: Nodes):
    both = Both(nodes)
    value = bytes(range(256)) * (200 * 4096)
    with both.client(timeout_s=60) as client:
        assert client.call("SET", "large", value) == "OK"
        asks, waits = both.client(), []
        client.send("GET", "large")
        received = threading.Event()

        def ask() -> None:
            while not received.is_set():
                begin = time.monotonic()
                asks.call("PING")
                waits.append(time.monotonic() - begin)

        asking = threading.Thread(target=ask)
        asking.start()
        answer = client.answer()
        received.set()
        asking.join()
    assert hashlib.sha256(answer).digest() == hashlib.sha256(value).digest()
    assert len(waits) > 20 and sorted(waits)[len(waits) // 2] < 0.1, (len(waits), max(waits))


test_a_large_reply_comes_whole_and_lets_others_through.limit_s = 180


def test_clients_are_killed_while_they_send_and_receive(nodes: Nodes):
    both = Both(nodes, threads=2)
    both.node.call("SET", "large", "x" * 1_000_000)
    for _ in range(5):
        clients = [both.client() for _ in range(8)]
        for client in clients:
            assert client.call("PING") == "PONG"  # it is in the list of clients now
            client.send_raw(b"GET large\r\n" * 5 + b"GET lar")
        both.node.call("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes")
        assert all(client.is_closed_by_peer(20) for client in clients)
    assert both.refusal("server") == ""


def test_a_client_beyond_the_limit_is_told_why(nodes: Nodes):
    both = Both(nodes)
    with both.client() as admin:
        admin.call("CONFIG", "SET", "maxclients", 1)
        with both.client() as other:
            assert other.read().value == "ERR max number of clients reached"
            assert other.is_closed_by_peer()


def test_a_handshake_that_never_ends_is_given_up(nodes: Nodes):
    both = Both(nodes)
    with socket.create_connection(("127.0.0.1", both.port)) as silent:
        silent.settimeout(20)
        assert silent.recv(1) == b""
    assert "the TLS handshake timed out" in both.node.log()


def test_replicas_and_primaries_of_both_makes_use_tls(nodes: Nodes):
    nodes.tls = Certificates(nodes.folder / "tls")
    ours, others = nodes.banyan(), nodes.redis()
    for primary, replica in ((ours, others), (others, ours)):
        primary.call("REPLICAOF", "NO", "ONE")
        primary.call("SET", "from", primary.port)
        primary.call("SET", "large", "x" * 3_000_000)
        replica.follow(primary)
        assert replica.call("GET", "from") == b"%d" % primary.port
        primary.call("SET", "after", "y" * 100_000)
        nodes.wait_in_step(primary, replica)
        assert replica.call("STRLEN", "after") == 100_000
        assert f"port={replica.port}," in primary.info("replication")["slave0"]
        replica.call("REPLICAOF", "NO", "ONE")


def test_sentinels_of_both_makes_replace_a_primary_by_tls(nodes: Nodes):
    nodes.tls = Certificates(nodes.folder / "tls")
    data = [nodes.banyan(), nodes.redis(), nodes.banyan()]
    makes = server_path(), server_path(), redis_path()
    sentinels = [sentinel(nodes, make, data[0]) for make in makes]
    wait_follows(data[0], fail_over(nodes, data, sentinels))


def place_of(line: str) -> int:
    """The port that a line of CLUSTER NODES, or a redirection, names."""
    return int(re.search(r":(\d+)(?:@|$)", line)[1])


def test_a_cluster_of_both_makes_uses_tls_and_tells_clients_their_port(nodes: Nodes):
    nodes.tls = Certificates(nodes.folder / "tls")
    plain_ports = [free_port() for _ in range(4)]
    options = {"cluster_enabled": "yes", "cluster_node_timeout": 2000}
    makes = nodes.banyan, nodes.redis, nodes.banyan, nodes.banyan
    members = [make(**options, port=port) for make, port in zip(makes, plain_ports)]
    join(members[:3], members[3:])
    ours = members[0]
    key = next(f"k{n}" for n in range(100) if slot_of(f"k{n}") > 2 * 16384 // 3 + 1)
    with ours.client() as tls, Client(plain_ports[0]) as plain:
        for client, ports in ((tls, [node.port for node in members]), (plain, plain_ports)):
            lines = client.call("CLUSTER", "NODES").decode().splitlines()
            assert sorted(map(place_of, (line.split()[1] for line in lines))) == sorted(ports)
            told = client.call("CLUSTER", "SLOTS")
            assert [range_[2][1] for range_ in told] == ports[:3], told
            client.send("GET", key)
            assert place_of(client.read().value) == ports[2]
        shards = [dict(zip(node[::2], node[1::2])) for shard in tls.call("CLUSTER", "SHARDS")
                  for node in shard[3]]
    assert {(node[b"port"], node[b"tls-port"]) for node in shards} == \
        set(zip(plain_ports, (node.port for node in members)))
    members[2].call("SET", key, "value")
    members[3].restart()  # with what its nodes.conf says
    wait_ok(members)
    members[3].wait_link_up()
    slot = slot_of(key)
    ours.call("CLUSTER", "SETSLOT", slot, "IMPORTING", my_id(members[2]))
    members[2].call("CLUSTER", "SETSLOT", slot, "MIGRATING", my_id(ours))
    assert members[2].call("MIGRATE", "127.0.0.1", ours.port, key, 0, 5000) == "OK"
    members[2].call("CLUSTER", "SETSLOT", slot, "NODE", my_id(ours))
    ours.call("CLUSTER", "SETSLOT", slot, "NODE", my_id(ours))
    assert ours.call("GET", key) == b"value"


def test_slots_move_whole_by_tls(nodes: Nodes):
    nodes.tls = Certificates(nodes.folder / "tls")
    members = [nodes.banyan(cluster_enabled="yes", cluster_node_timeout=2000) for _ in range(2)]
    join(members, [])
    source, target = members
    key = next(f"k{n}" for n in range(100) if slot_of(f"k{n}") < 4000)
    source.call("SET", key, "value")
    source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 4000, "NODE", my_id(target))
    wait_until(lambda: "MOVED" in source.error_of("GET", key), "the slots have moved", 30)
    assert target.call("GET", key) == b"value"


def test_a_folder_of_authorities_and_a_key_with_a_password_will_do(nodes: Nodes):
    both = Both(nodes)
    tls = both.certificates
    locked, folder = tls.folder / "locked.key", tls.folder / "authorities"
    subprocess.run(["openssl", "pkey", "-in", tls.path("server.key"), "-aes256", "-passout",
                    "pass:secret", "-out", locked], check=True)
    folder.mkdir()
    shutil.copy(tls.path("authority.crt"), folder / "authority.pem")
    subprocess.run(["openssl", "rehash", folder], check=True)
    wanted = {"tls-key-file": locked, "tls-ca-cert-dir": folder, "tls-ca-cert-file": ""}
    words = [word for pair in wanted.items() for word in pair]
    assert both.node.error_of("CONFIG", "SET", *words), "without the password"
    assert both.node.call("CONFIG", "SET", "tls-key-file-pass", "secret", *words) == "OK"
    with both.client() as client:
        assert client.call("PING") == "PONG"
    other = Certificates(nodes.folder / "other")
    shutil.copy(other.path("server.crt"), tls.folder / "stray.crt")
    shutil.copy(other.path("server.key"), tls.folder / "stray.key")
    assert both.refusal("stray"), "an authority that is not in the folder"


def cipher_of(both: Both, wanted: str) -> str:
    context = both.certificates.context()
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    context.set_ciphers(wanted)
    with Client(both.port, tls=context) as client:
        return client.socket.cipher()[0]


def test_the_server_chooses_the_cipher_if_it_is_told_to(nodes: Nodes):
    first, second = "ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES256-GCM-SHA384"
    both = Both(nodes, tls_ciphers=f"{first}:{second}", tls_prefer_server_ciphers="yes")
    assert cipher_of(both, f"{second}:{first}") == first
    both.node.call("CONFIG", "SET", "tls-prefer-server-ciphers", "no")
    assert cipher_of(both, f"{second}:{first}") == second
    both.node.call("CONFIG", "SET", "tls-ciphers", first)
    assert cipher_of(both, f"{second}:{first}") == first


def test_clients_resume_their_sessions_unless_these_are_not_kept(nodes: Nodes):
    both = Both(nodes, tls_session_cache_timeout=2)
    context = both.certificates.context()
    context.maximum_version = ssl.TLSVersion.TLSv1_2

    def connect(session: ssl.SSLSession | None) -> tuple[bool, ssl.SSLSession]:
        plain = socket.create_connection(("127.0.0.1", both.port), 10)
        with context.wrap_socket(plain, session=session) as client:
            return client.session_reused, client.session
    is_resumed, session = connect(None)
    assert not is_resumed
    assert connect(session)[0]
    wait_until(lambda: not connect(session)[0], "the session is too old", 20)
    both.node.call("CONFIG", "SET", "tls-session-caching", "no")
    assert not connect(connect(None)[1])[0]
