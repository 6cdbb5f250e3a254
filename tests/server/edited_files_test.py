"""What an administrator edits in the files of a running node survives the node's own rewrites."""
from lib.nodes import Node, Nodes, server_path
from lib.wait import wait_until
from sentinel.sentinel_test import SWITCH, fields, port_told_by, sentinel, wait_known, wait_replaced
from server.config_files_test import node_with


def edit(node: Node, old: str, new: str) -> None:
    assert old in node.config.read_text()
    node.config.write_text(node.config.read_text().replace(old, new))


def group(nodes: Nodes, text: str, *sentinel_lines: str) -> tuple[Node, Node, list[Node]]:
    common = f'save ""\nrepl-diskless-sync-delay 0\n{text}'
    primary = node_with(nodes, common.encode()).start()
    replica = node_with(nodes, f"{common}replicaof 127.0.0.1 {primary.port}\n".encode()).start()
    sentinels = [sentinel(nodes, server_path(), primary, *sentinel_lines) for _ in range(2)]
    wait_known(sentinels, 1)
    return primary, replica, sentinels


def as_user(node: Node, user: str, password: str, *words):
    login, reply = node.client().pipeline([("AUTH", user, password), words])
    return reply if login == "OK" else None


def wait_replica(node: Node, user: str, password: str, sentinels: list[Node]) -> None:
    wait_until(lambda: b"master_link_status:up" in as_user(node, user, password, "INFO"),
               "it follows the primary", SWITCH)

    def is_good(watcher: Node) -> bool:
        replicas = watcher.call("SENTINEL", "REPLICAS", "g")
        known = [dict(zip(flat[::2], flat[1::2])) for flat in replicas]
        states = [(each[b"flags"], each[b"master-link-status"]) for each in known]
        return states == [(b"slave", b"ok")]
    wait_until(lambda: all(map(is_good, sentinels)), "the Sentinels know that", SWITCH)


def test_the_procedure_for_a_lost_password_works_on_every_member(nodes: Nodes):
    primary, replica, sentinels = group(nodes, "primary-lease 1000\nrequirepass lost\n"
                                        "masterauth lost\n", "sentinel auth-pass g lost")
    wait_until(lambda: as_user(primary, "default", "lost", "SET", "k", 1) == "OK",
               "the primary has a lease", SWITCH)
    for node in (replica, primary):
        edit(node, "requirepass lost\n", "requirepass lost\nuser rescue on >SECRET ~* &* +@all\n")
        assert node.stop() == 0
        node.start()
        assert as_user(node, "rescue", "SECRET", "ACL", "WHOAMI") == b"rescue"
        wait_replica(node, "rescue", "SECRET", sentinels)
    assert f"replicaof 127.0.0.1 {replica.port}" in primary.config.read_text()
    for node in (replica, primary):
        assert as_user(node, "rescue", "SECRET", "GET", "k") == b"1"
        assert node.client().pipeline([
            ("AUTH", "rescue", "SECRET"), ("ACL", "SETUSER", "default", ">found"),
            ("AUTH", "found"), ("ACL", "DELUSER", "rescue"), ("CONFIG", "REWRITE")])[-1] == "OK"
        assert "rescue" not in node.config.read_text()


def test_a_failover_keeps_the_edits_of_servers_and_sentinels(nodes: Nodes):
    secrets = nodes.folder / "secrets.conf"
    secrets.write_text("user app on >old +ping\nmasterauth old\nmasteruser link\n")
    primary, replica, sentinels = group(
        nodes, f"include {secrets}\nuser link on nopass +@all\ntimeout 700\nuser gone on nopass\n")
    secrets.write_text(secrets.read_text().replace("old", "new"))
    edit(replica, "timeout 700\nuser gone on nopass\n", "databases 32\n")
    edit(sentinels[0], f"{primary.port} 2", f"{primary.port} 1")
    edit(sentinels[0], "failover-timeout g 20000", "failover-timeout g 21000")
    replica.call("CONFIG", "SET", "maxmemory", "1gb")
    primary.kill()
    wait_replaced(sentinels, primary)
    wait_until(lambda: "replicaof" not in replica.config.read_text(), "its role is stored", SWITCH)
    wait_until(lambda: f"g 127.0.0.1 {replica.port} 1" in sentinels[0].config.read_text(),
               "the Sentinel has stored the new primary", SWITCH)
    wait_until(lambda: "has been edited. These edits are kept" in replica.log(), "the log tells")

    replica.restart()
    assert as_user(replica, "app", "new", "PING") == "PONG"
    assert as_user(replica, "app", "old", "PING") is None
    assert b"gone" not in replica.call("ACL", "USERS")
    for name, value in {"timeout": 0, "databases": 32, "maxmemory": 1 << 30,
                        "masterauth": "new"}.items():
        assert replica.call("CONFIG", "GET", name)[1] == str(value).encode(), name
    sentinels[0].stop()
    sentinels[0].start("--sentinel")
    known = fields(sentinels[0], "MASTER", "g")
    assert (known[b"quorum"], known[b"failover-timeout"]) == (b"1", b"21000")
    assert port_told_by(sentinels[0]) == replica.port


def test_only_a_person_stores_a_running_value_over_an_edit(nodes: Nodes):
    node = node_with(nodes, b'save ""\ntimeout 700\n').start()
    node.call("CONFIG", "SET", "timeout", 800)
    edit(node, "timeout 700", "timeout 900")
    node.client().pipeline([("CLIENT", "SETNAME", "sentinel-1-cmd"), ("CONFIG", "REWRITE")])
    assert "timeout 900" in node.config.read_text()
    assert "are not stored: timeout." in node.log()
    node.call("CONFIG", "REWRITE")
    assert "timeout 800" in node.config.read_text()
    assert "which have replaced them: timeout." in node.log()


def test_acl_save_keeps_the_edits_of_the_acl_file(nodes: Nodes):
    path = nodes.folder / "users.acl"
    path.write_text("user app on >old +ping\nuser gone on nopass\n")
    node = nodes.banyan(aclfile=path)
    path.write_text("# the shop\nuser app on >new +ping\n")
    node.call("ACL", "SETUSER", "added", "on")
    assert node.client().pipeline([("ACL", "SAVE"), ("ACL", "LOAD")]) == ["OK", "OK"]
    assert node.call("ACL", "USERS") == [b"added", b"app", b"default"]
    assert as_user(node, "app", "new", "PING") == "PONG"
    node.client().pipeline([("ACL", "DELUSER", "app"), ("ACL", "SAVE")])
    assert path.read_text().startswith("# the shop\nuser added ")
    assert "which have replaced them" not in node.log()
