"""banyan-relay and its way in: TLS, the names in certificates, and the passwords of Sentinels."""
import os
import socket
import ssl
from contextlib import suppress
from pathlib import Path
from unittest.mock import patch

from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.relay import Relay
from lib.tls import Certificates
from lib.wait import wait_until


def encrypted_server(nodes: Nodes, *hosts: str, asks_clients: str = "no") -> tuple[Node, str]:
    """A server whose certificate is for these hosts, and the file of its authority."""
    nodes.tls = Certificates(nodes.folder / "certificates")
    nodes.tls.make("server", "server", hosts=hosts)
    server = nodes.banyan(repl_diskless_sync_delay=0, tls_auth_clients=asks_clients)
    server.call("SET", "greeting", "hello")
    return server, nodes.tls.path("authority.crt")


def new_file(nodes: Nodes) -> Path:
    return nodes.folder / f"changes{len(list(nodes.folder.glob('changes*')))}.json"


def check_follows(nodes: Nodes, url: str, *words: str) -> None:
    file = new_file(nodes)
    with Relay(nodes, url, str(file), *words) as relay:
        wait_until(lambda: "greeting" in file.read_text(), relay.log, 40)


def check_says(nodes: Nodes, reason: str, url: str, *words: str) -> None:
    file = new_file(nodes)
    with Relay(nodes, url, str(file), *words) as relay:
        wait_until(lambda: reason in relay.log() and file.exists(), relay.log, 40)
    assert file.read_text() == ""


def test_an_address_must_be_in_the_certificate(nodes: Nodes):
    server, authority = encrypted_server(nodes, "DNS:localhost")
    trust = ("--tls-ca-cert-file", authority)
    check_follows(nodes, f"rediss://localhost:{server.port}", *trust)
    check_says(nodes, "IP address mismatch", f"rediss://{server.address}", *trust)
    check_follows(nodes, f"rediss://{server.address}", *trust, "--tls-skip-name-check")


def test_a_host_name_must_be_in_the_certificate(nodes: Nodes):
    server, authority = encrypted_server(nodes, "IP:127.0.0.1")
    trust = ("--tls-ca-cert-file", authority)
    check_follows(nodes, f"rediss://{server.address}", *trust)
    check_says(nodes, "hostname mismatch", f"rediss://localhost:{server.port}", *trust)


def test_the_authorities_of_the_system_count_only_if_none_is_named(nodes: Nodes):
    server, authority = encrypted_server(nodes, "IP:127.0.0.1")
    url = f"rediss://{server.address}"
    check_says(nodes, "certificate verify failed", url)
    other = Certificates(nodes.folder / "other").path("authority.crt")
    with patch.dict(os.environ, SSL_CERT_FILE=authority):
        check_follows(nodes, url)
        check_says(nodes, "certificate verify failed", url, "--tls-ca-cert-file", other,
                   "--tls-skip-name-check")


def test_it_shows_its_own_certificate(nodes: Nodes):
    server, authority = encrypted_server(nodes, "IP:127.0.0.1", asks_clients="yes")
    nodes.tls.make("relay", "relay")
    check_follows(nodes, f"rediss://{server.address}", "--tls-ca-cert-file", authority,
                  "--tls-cert-file", nodes.tls.path("relay.crt"),
                  "--tls-key-file", nodes.tls.path("relay.key"))


def test_it_names_the_host_that_it_wants(nodes: Nodes):
    certificates = Certificates(nodes.folder / "certificates")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificates.path("server.crt"), certificates.path("server.key"))
    names: list[str | None] = []
    context.sni_callback = lambda _socket, name, _context: names.append(name)
    with socket.create_server(("127.0.0.1", 0)) as listener, \
            Relay(nodes, f"rediss://localhost:{listener.getsockname()[1]}", "-") as relay:
        listener.settimeout(40)

        def shake_hands() -> list[str | None]:
            with listener.accept()[0] as connection, suppress(OSError):
                connection.settimeout(40)
                context.wrap_socket(connection, server_side=True).close()
            return names
        assert wait_until(shake_hands, relay.log, 40) == ["localhost"]


def locked_sentinel(nodes: Nodes, primary: Node) -> str:
    """The URL of a group whose Sentinel has a default user and a user named relay."""
    port = free_port()
    sentinel = Node(server_path(), nodes.folder / f"sentinel{port}", {}, port, nodes.tls)
    sentinel.config = sentinel.folder / "sentinel.conf"
    sentinel.config.write_text(f"sentinel monitor group 127.0.0.1 {primary.port} 1\n"
                               "requirepass secret\n"
                               "user relay on >other +@all &*\n")
    nodes.nodes.append(sentinel)
    sentinel.start("--sentinel")
    if nodes.tls:
        return f"rediss+sentinel://localhost:{port}/group"
    return f"redis+sentinel://{sentinel.address}/group"


def test_it_logs_in_to_sentinels_or_says_why_not(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    source.call("SET", "greeting", "hello")
    url = locked_sentinel(nodes, source)
    check_says(nodes, "(see --sentinel-password): SENTINEL: NOAUTH", url)
    check_says(nodes, "WRONGPASS", url, "--sentinel-password", "wrong")
    check_says(nodes, "No such master", url + "s", "--sentinel-password", "secret")
    check_follows(nodes, url, "--sentinel-password", "secret")
    check_follows(nodes, url, "--sentinel-user", "relay", "--sentinel-password", "other")


def test_it_says_when_sentinels_name_an_address_that_the_certificate_lacks(nodes: Nodes):
    source, authority = encrypted_server(nodes, "DNS:localhost")
    words = (locked_sentinel(nodes, source), "--sentinel-password", "secret",
             "--tls-ca-cert-file", authority, "--tls-cert-file", nodes.tls.path("server.crt"),
             "--tls-key-file", nodes.tls.path("server.key"))
    check_says(nodes, "IP address mismatch", *words)
    check_follows(nodes, *words, "--tls-skip-name-check")


def test_it_logs_in_to_the_sentinels_of_the_target(nodes: Nodes):
    source, target = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    source.call("SET", "greeting", "hello")
    with Relay(nodes, f"redis://{source.address}", locked_sentinel(nodes, target),
               "--target-sentinel-password", "secret") as relay:
        wait_until(lambda: target.call("GET", "greeting") == b"hello", relay.log, 40)
