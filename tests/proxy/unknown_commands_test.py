"""The proxy before servers that have commands which it does not know."""
from lib import peers
from lib.nodes import Nodes
from lib.proxy import start_proxy, url_of


@peers.needs("redis")
def test_a_command_goes_to_the_server_of_its_key_or_is_refused(nodes: Nodes):
    servers = [peers.start(nodes, "redis") for _ in range(3)]
    proxy = start_proxy(nodes, *map(url_of, servers), "--ring", "modula:md5")
    for key in (f"key{n}" for n in range(12)):
        proxy.call("ARINSERT", key, "a")
        assert proxy.call("TYPE", key) == "array"
    assert all(server.call("DBSIZE") for server in servers)
    assert "unknown command" in proxy.error_of("LATERSET", 2, "a", "b")
    assert not any("errorstat_ERR" in server.info("errorstats") for server in servers)
