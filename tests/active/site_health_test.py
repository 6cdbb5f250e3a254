"""Which of two sites fails /health when one of them is refused."""
from lib import prometheus
from lib.nodes import Node, Nodes
from lib.ports import free_port
from lib.sites import Sites
from lib.wait import wait_until


def with_pages(nodes: Nodes, names: tuple[str, ...] = ("ams", "fra"), **settings) -> Sites:
    sites = Sites(nodes, names, appendonly="yes", active_catch_up_timeout=0, **settings)
    for node in sites.nodes:
        node.settings["metrics-port"] = free_port()
        node.restart()
    sites.wait_equal()
    return sites


def health(node: Node, page: str = "/health") -> int:
    return prometheus.fetch(node.settings["metrics-port"], page).status


def wait_refused(*nodes: Node) -> None:
    for node in nodes:
        wait_until(lambda: node.info("active")["active_state"] == "refused", "it is refused", 30)


def test_a_site_that_is_refused_at_its_start_fails_and_the_running_one_does_not(nodes: Nodes):
    sites = with_pages(nodes)
    ams, fra = sites.nodes
    fra.stop()
    fra.start("--databases", "4", "--active-catch-up-timeout", "5000")
    wait_refused(ams, fra)
    assert [health(fra, page) for page in ("/health", "/health/reads", "/health/writes",
                                           "/alive")] == [503, 503, 503, 200]
    assert "ams has 16 databases" in prometheus.fetch(fra.settings["metrics-port"], "/health").body
    assert health(ams) == 200
    ams.stop()
    wait_until(lambda: health(fra) == 200, "the last site is healthy", 30)


def test_a_running_site_fails_only_while_the_other_one_gets_its_writes(nodes: Nodes):
    sites = with_pages(nodes, user=["link", "on", ">secret", "+active"], active_user="link",
                       active_auth="secret")
    ams, fra = sites.nodes

    def lock_out(node: Node) -> None:
        node.call("ACL", "SETUSER", "link", "off")
        node.call("CLIENT", "KILL", "USER", "link")

    lock_out(fra)
    wait_until(lambda: health(ams) == 503, "the site that lacks writes fails", 30)
    assert health(fra) == 200
    lock_out(ams)
    wait_refused(ams, fra)
    wait_until(lambda: health(ams) == 200, "neither site is the better one", 30)
    assert health(fra) == 200


def test_a_site_that_has_another_link_stays_healthy(nodes: Nodes):
    ams, fra, rom = with_pages(nodes, ("ams", "fra", "rom")).nodes
    rom.stop()
    rom.start("--databases", "4", "--active-catch-up-timeout", "5000")
    ams.stop()
    ams.start("--active-catch-up-timeout", "5000")
    wait_refused(ams, fra, rom)
    assert [health(node) for node in (ams, fra, rom)] == [200, 200, 503]


def test_a_second_primary_with_the_name_of_a_site_fails(nodes: Nodes):
    ams, fra = with_pages(nodes).nodes
    namesake = nodes.banyan(**fra.settings | {"metrics-port": free_port()})
    wait_until(lambda: fra.call("INCR", "n") and health(namesake) == 503, "it fails", 30)
    assert (health(ams), health(fra)) == (200, 200)
