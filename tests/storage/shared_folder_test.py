"""Several servers are started in one directory, and none destroys the data of another."""
from lib.nodes import Node, Nodes, server_path
from lib.wait import wait_until


def in_folder(nodes: Nodes, port: int | None = None, **settings) -> Node:
    nodes.nodes.append(Node(server_path(), nodes.folder / "shared", settings, port))
    return nodes.nodes[-1]


def expect_own_data(*servers: Node) -> None:
    for server in servers:
        assert server.start().call("GET", "owner") == str(server.port).encode()
    for server in servers:
        assert server.stop() == 0


def test_each_server_finds_its_data_in_any_order_of_starts(nodes: Nodes):
    servers = [in_folder(nodes) for _ in range(3)]
    for server in servers:
        server.launch()
    for server in servers:
        wait_until(lambda: server.call("SET", "owner", server.port), "it takes writes", 60)
    for server in servers:
        server.stop()
    late = in_folder(nodes).start()
    late.call("SET", "owner", late.port)
    late.stop()
    expect_own_data(late, *reversed(servers))
    expect_own_data(*servers, late)


def test_a_server_that_is_alone_keeps_its_file_at_another_port(nodes: Nodes):
    first = in_folder(nodes).start()
    first.call("SET", "key", 1)
    first.stop()
    second = in_folder(nodes).start()
    assert second.call("GET", "key") == b"1"
    assert second.call("CONFIG", "GET", "dbfilename")[1] == b"dump.rdb"


def test_a_second_server_begins_with_the_common_snapshot_and_saves_its_own(nodes: Nodes):
    first = in_folder(nodes, save="").start()
    first.call("SET", "owner", first.port)
    first.call("SAVE")
    others = [in_folder(nodes), in_folder(nodes, save="")]
    for other in others:
        assert other.start().call("SET", "owner", other.port, "GET") == str(first.port).encode()
        wait_until(lambda: other.call("SAVE"), "it saves")
        other.kill()
    first.kill()
    expect_own_data(*others, first)


def test_the_append_only_file_of_another_server_is_left_alone(nodes: Nodes):
    servers = [in_folder(nodes), in_folder(nodes, appendonly="yes"), in_folder(nodes)]
    for server in servers:
        assert server.start().call("SET", "owner", server.port, "GET") is None
    for server in servers:
        server.stop()
    expect_own_data(*servers)
    assert not list(servers[0].folder.glob("*.kept-*"))


def test_files_that_cannot_be_shared_are_refused(nodes: Nodes):
    first = in_folder(nodes, appendonly="yes", bind="127.0.0.1").start()
    for second in (in_folder(nodes, appendonly="yes"),
                   in_folder(nodes, first.port, bind="127.0.0.2")):
        assert "Another server keeps its data" in second.start_in_vain()[-1]
    assert not list(first.folder.glob("*.port-*"))
    other = nodes.banyan(save=["3600", "1"], enable_protected_configs="yes")
    assert "Another server" in other.error_of("CONFIG", "SET", "dir", str(first.folder))
    first.kill()
    assert other.call("CONFIG", "SET", "dir", str(first.folder)) == "OK"
