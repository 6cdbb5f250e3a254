"""The dashboard shows the values that a server keeps on disk, and does not take it for full."""
from lib.dashboard import start_dashboard
from lib.data_disk import check, fill, start
from lib.nodes import Nodes
from lib.proxy import url_of
from lib.wait import wait_until


def test_the_room_the_misses_and_their_latency_are_shown(nodes: Nodes):
    server = start(nodes, data_disk_size="64mb")
    fill(server, range(8000))
    page = start_dashboard(nodes, url_of(server))

    def shows_misses() -> bool:
        check(server, range(0, 8000, 7))
        node, = page.deployment()["nodes"]
        return node.get("disk_misses_per_s") and node["disk_wait_us"] and \
            16_000_000 < node["disk_bytes"] < node["disk_max_bytes"]
    wait_until(shows_misses, lambda: str(page.deployment()["nodes"]), 30)
    wait_until(lambda: "keeps values on its disk" in str(page.deployment()), "there is a note")
    assert "90 %" not in str(page.deployment())
    fill(server, range(8000, 15_400))
    wait_until(lambda: "90 % of its room for values on disk" in str(page.deployment()),
               lambda: str(server.info("disk")), 30)


test_the_room_the_misses_and_their_latency_are_shown.needs_disk = True
