"""How the dashboard speaks HTTP to browsers, scripts and reverse proxies, and its audit file."""
import gzip
import http.client
import json
import re
import socket
from urllib.parse import urljoin

from lib.dashboard import Dashboard, start_dashboard
from lib.nodes import ROOT, Nodes
from lib.proxy import url_of


def get(page: Dashboard, path: str, **headers: str) -> tuple[http.client.HTTPResponse, bytes]:
    connection = page.open_http()
    try:
        connection.request("GET", path, headers={name.replace("_", "-"): value
                                                 for name, value in headers.items()})
        response = connection.getresponse()
        return response, response.read()
    finally:
        connection.close()


def test_each_view_finds_its_files_below_a_prefix(nodes: Nodes):
    page = start_dashboard(nodes, url_of(nodes.banyan()))
    for view in ("/", "/latency", "/indexes", "/backups", "/deployment", "/nodes/10.0.0.1:6379",
                 "/nodes/a/b"):
        response, body = get(page, view)
        assert "base-uri 'self'" in response.headers["Content-Security-Policy"]
        base, *files = re.findall(r'(?:href|src)="([^":]*)"', body.decode())
        root = urljoin(f"http://example.org/tools/banyan{view}", base)
        assert sorted(urljoin(root, file) for file in files) == [
            f"http://example.org/tools/banyan/page.{kind}" for kind in ("css", "js")], view


def test_files_are_compressed_on_request_and_can_be_cached(nodes: Nodes):
    page = start_dashboard(nodes, url_of(nodes.banyan()))
    for name in ("page.js", "page.css"):
        contents = (ROOT / "web/dist" / name).read_bytes()
        plain, body = get(page, f"/{name}", Accept_Encoding="gzip;q=0")
        assert (body, plain.headers["Content-Encoding"]) == (contents, None)
        packed, body = get(page, f"/{name}", Accept_Encoding="br, gzip")
        assert (gzip.decompress(body), packed.headers["Content-Encoding"]) == (contents, "gzip")
        assert plain.headers["Vary"] == packed.headers["Vary"] == "Accept-Encoding"
        assert packed.headers["Cache-Control"] == "private, no-cache"
        tag = packed.headers["ETag"]
        cached, body = get(page, f"/{name}", Accept_Encoding="gzip", If_None_Match=tag)
        assert (cached.status, body, cached.headers["ETag"]) == (304, b"", tag)
        assert get(page, f"/{name}", If_None_Match=tag)[1] == contents
    assert get(page, "/api/user")[0].headers["Cache-Control"] == "no-store"


def test_events_ask_proxies_not_to_buffer_and_have_a_heartbeat(nodes: Nodes):
    page = start_dashboard(nodes, url_of(nodes.banyan()))
    connection = page.open_http()
    connection.request("GET", "/api/events")
    with connection.getresponse() as events:
        assert events.headers["X-Accel-Buffering"] == "no"
        assert b":\n" in iter(events.readline, b"")


def post_chunks(page: Dashboard, chunks: bytes) -> tuple[int, bytes]:
    with socket.create_connection((page.host, page.port), timeout=10) as stream:
        stream.sendall(b"POST /api/command HTTP/1.1\r\nHost: localhost\r\n"
                       b"Content-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n"
                       + chunks)
        response = http.client.HTTPResponse(stream)
        response.begin()
        return response.status, response.read()


def test_a_body_may_come_in_chunks(nodes: Nodes):
    server = nodes.banyan()
    page = start_dashboard(nodes, url_of(server))
    page.wait_for_primary()
    value = "0123456789" * 2000
    body = json.dumps({"node": server.address, "words": ["SET", "k", value]}).encode()
    parts = [body[at:at + 777] for at in range(0, len(body), 777)] + [b""]
    status, reply = post_chunks(page, b"".join(b"%x\r\n%s\r\n" % (len(p), p) for p in parts))
    assert status == 200, reply
    with server.client() as client:
        assert client.call("GET", "k") == value.encode()
    assert post_chunks(page, b"1\r\n{\r\n400000\r\n")[0] == 413
    assert post_chunks(page, b"nine\r\n")[0] == 400


def test_the_audit_log_continues_after_rotation(nodes: Nodes):
    server, folder = nodes.banyan(), nodes.folder / "logs"
    folder.mkdir()
    log = folder / "audit.log"
    page = start_dashboard(nodes, url_of(server), "--audit-file", str(log))
    page.wait_for_primary()

    def change(key: str) -> tuple[int, bytes]:
        return page.fetch("/api/command", body={"node": server.address, "words": ["SET", key, "1"]})
    assert change("before")[0] == 200
    rotated = log.rename(folder / "audit.log.1")
    assert change("afterwards")[0] == 200
    assert "before" in rotated.read_text() and "afterwards" not in rotated.read_text()
    assert "afterwards" in log.read_text()
    assert log.stat().st_mode & 0o007 == 0, "other users cannot read it"

    folder.rename(nodes.folder / "gone")
    status, body = change("unlogged")
    assert status == 503 and b"cannot write the audit log" in body
    with server.client() as client:
        assert client.call("EXISTS", "unlogged") == 0
