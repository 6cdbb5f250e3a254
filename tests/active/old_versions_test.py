"""A site refuses to link with one of a version before 0.5.0, and says what to do."""
import socketserver
import threading
from contextlib import suppress

from lib.fake import Talk
from lib.nodes import Node, Nodes
from lib.sites import Sites
from lib.wait import wait_until

ADVICE = "Upgrade in steps: first bring all sites to 0.5.0"
RUNS_0_4, RUNS_EARLIER = "fra runs version 0.4.0", "fra runs a version before 0.4.0"
ALL_SLOTS, NO_SLOTS = b"\x01\x00\xff\x7f\x00\x00", b"\x00"
# The standing of a site without writes, as far as every version of the protocol sends it.
STANDING = ALL_SLOTS * 3 + NO_SLOTS * 3 + b"\x00"


def bulk(text: bytes) -> bytes:
    return b"$%d\r\n%s\r\n" % (len(text), text)


def check_refusal(ams: Node, version: str) -> None:
    wait_until(lambda: ADVICE in ams.info("active")["active_peer0"], "the status has the advice")
    status = ams.call("ACTIVE", "STATUS").decode()
    assert "state=refused" in status and version in status, status
    assert f"-peer-refused fra: {version}" in ams.log()


def ask_an_old_site(nodes: Nodes, answer_to_follow: bytes, version: str) -> None:
    verbs: list[bytes] = []

    class OldSite(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            talk = Talk(self.request)
            with suppress(OSError):
                while True:
                    verbs.append(verb := talk.command()[2])
                    talk.send(bulk(b"\0\0" + ALL_SLOTS) if verb == b"NODES" else answer_to_follow)

    old = socketserver.ThreadingTCPServer(("127.0.0.1", 0), OldSite)
    old.daemon_threads = True
    threading.Thread(target=old.serve_forever, daemon=True).start()
    ams = nodes.banyan(active_site="ams",
                       active_peer=["fra", "127.0.0.1", str(old.server_address[1])])
    check_refusal(ams, version)
    wait_until(lambda: verbs.count(b"FOLLOW") > 1, "it tries again")
    assert set(verbs) == {b"NODES", b"FOLLOW"}
    old.shutdown()


def test_a_site_does_not_follow_one_that_speaks_version_1(nodes: Nodes):
    ask_an_old_site(nodes, bulk(ALL_SLOTS * 2 + NO_SLOTS * 2), RUNS_EARLIER)


def test_a_site_explains_the_refusal_by_one_that_speaks_version_5(nodes: Nodes):
    ask_an_old_site(nodes, b"-ERR fra supports versions 1 to 5 of the protocol between sites, "
                           b"but ams supports 6 to 6\r\n", RUNS_0_4)


def test_an_old_site_is_told_to_upgrade_and_then_gets_what_it_has_missed(nodes: Nodes):
    sites = Sites(nodes, appendonly="yes")
    ams, fra = sites.nodes
    fra.stop()
    ams.call("SET", "missed", 1)

    def requests(versions: bytes) -> list[tuple]:
        return [("ACTIVE", "PEER", "FOLLOW", "fra", STANDING + versions, "ams", "ams,fra", 16),
                ("ACTIVE", "PEER", "COPY", "fra", STANDING + versions, "")]

    # After its versions, a site sends its node, a 0, its confirmed writes and its number of keys.
    rest = b"\x01\x00" + ALL_SLOTS + b"\x00"
    for versions, text in ((b"", RUNS_EARLIER), (b"\x01\x03\x01\x00", RUNS_EARLIER),
                           (b"\x01\x05" + rest, RUNS_0_4)):
        for request in requests(versions):
            error = ams.error_of(*request)
            assert error.startswith(f"ERR {text}") and ADVICE in error, error
    assert ams.log().count(RUNS_EARLIER) == ams.log().count(RUNS_0_4) == 1
    ams.call(*requests(b"\x03\x06" + rest)[0])
    fra.start()
    sites.wait_equal()
    assert fra.call("GET", "missed") == b"1"
