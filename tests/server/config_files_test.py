"""Configuration files as people save and type them; settings about access that contradict."""
import shutil
from pathlib import Path

from lib.nodes import Node, Nodes, Skip, server_path
from lib.wait import wait_until


def node_with(nodes: Nodes, text: bytes, program=None) -> Node:
    node = Node(program or server_path(), nodes.folder / f"node{len(nodes.nodes) + 1}", {})
    nodes.nodes.append(node)
    node.config = node.folder / "redis.conf"
    node.config.write_bytes(text)
    return node


def timeout_of(node: Node) -> bytes:
    return node.call("CONFIG", "GET", "timeout")[1]


def test_any_editor_may_have_saved_the_file(nodes: Nodes):
    text = "# Größe\r\ntimeout 77\r\nsave ''\r\n"
    for saved in (text.encode("utf-8-sig"), text.encode("utf-16"),
                  f"\ufeff{text}".encode("utf-16-be"), text.replace("\n", "").encode(),
                  text.encode("latin-1")):
        node = node_with(nodes, saved).start()
        assert timeout_of(node) == b"77", saved
        node.call("CONFIG", "SET", "timeout", 78)
        assert node.call("CONFIG", "REWRITE") == "OK"
        assert timeout_of(node.restart()) == b"78"
        node.stop()


def test_typed_lines_are_read_or_named(nodes: Nodes):
    node = node_with(nodes, "timeout=77\nsave '' # none\nrequirepass “x”\n".encode()).start()
    assert "line 1 of " in node.log() and "an equals sign" in node.log()
    assert "'requirepass' contains curly quotes" in node.log()
    client = node.client()
    client.call("AUTH", "“x”")
    client.call("CONFIG", "SET", "timeout", 78)
    client.call("CONFIG", "REWRITE")
    assert "timeout 78" in node.config.read_text()
    said = node_with(nodes, b"\nport=many\n").start_in_vain()
    assert "line 2 of " in " ".join(said) and "equals sign" in said[-1], said


def test_a_sentinels_file_is_read_as_it_was_typed(nodes: Nodes):
    typed = "\ufeffsentinel monitor g 127.0.0.1 1 2 # quorum\r\n"
    node = node_with(nodes, typed.encode())
    node.start("--sentinel")
    assert node.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "g") == [b"127.0.0.1", b"1"]
    said = node_with(nodes, "sentinel monitor g 127.0.0.1 1 “many”".encode())
    assert "curly quotes" in said.start_in_vain("--sentinel")[-1]


def test_nodes_conf_may_have_passed_through_an_editor(nodes: Nodes):
    node = nodes.banyan(cluster_enabled="yes")
    myself = node.call("CLUSTER", "MYID")
    node.stop()
    file = node.folder / "nodes.conf"
    file.write_bytes(b"\xef\xbb\xbf" + file.read_bytes().replace(b"\n", b"\r\n"))
    assert node.start().call("CLUSTER", "MYID") == myself


def test_a_password_that_a_user_line_makes_useless_stops_the_start(nodes: Nodes):
    node = node_with(nodes, b"requirepass secret\nuser default on nopass ~* &* +@all\n")
    said = node.start_in_vain()
    assert len(said) == 1 and "requirepass has no effect" in said[0], said
    assert "line 1 of " in said[0] and "line 2 of " in said[0], said


def test_renamed_commands_may_have_long_names_or_be_unknown_here(nodes: Nodes):
    name = "b840fc02d524045429941cc15f59e41cb7be6c52"
    lines = f'rename-command CONFIG {name}\nrename-command EVAL ""\nrename-command MONITOR m\n'
    node = node_with(nodes, lines.encode()).start()
    assert node.call(name.upper(), "GET", "timeout")[0] == b"timeout"
    assert "unknown command" in node.error_of("CONFIG", "GET", "timeout")
    twice = node_with(nodes, b"rename-command CONFIG a\nrename-command CONFIG b\n")
    assert "names the unknown command 'CONFIG'" in twice.start_in_vain()[-1]


def test_a_node_without_a_name_for_its_snapshot_starts(nodes: Nodes):
    node = nodes.banyan(dbfilename="")
    assert "ERR" in node.error_of("SAVE")
    assert node.call("SET", "k", "v") == "OK"


# The directives of Debian's sentinel.conf, but for the folders.
SENTINEL = """
protected-mode no
port {port}
daemonize no
pidfile {folder}/run/redis-sentinel.pid
logfile {folder}/redis-sentinel.log
dir {folder}
sentinel monitor mymaster 127.0.0.1 6379 2
sentinel down-after-milliseconds mymaster 30000
acllog-max-len 128
sentinel parallel-syncs mymaster 1
sentinel failover-timeout mymaster 180000
sentinel deny-scripts-reconfig yes
SENTINEL resolve-hostnames no
SENTINEL announce-hostnames no
SENTINEL master-reboot-down-after-period mymaster 0
"""


def test_the_sentinels_file_of_a_distribution_starts_one(nodes: Nodes):
    node = node_with(nodes, b"")
    node.config.write_text(SENTINEL.format(port=node.port, folder=node.folder))
    node.start("--sentinel")
    assert node.call("SENTINEL", "MASTERS")[0][1] == b"mymaster"
    node.stop()
    node.start("--sentinel")


def test_the_file_of_a_distribution_starts_a_node_as_it_is(nodes: Nodes):
    file = Path("/etc/redis/redis.conf")
    if not file.exists():
        raise Skip("redis-server's package is not installed")
    node = node_with(nodes, b"")
    shutil.copyfile(file, node.config)
    log = nodes.folder / "its.log"
    node.launch("--daemonize", "no", "--logfile", str(log), "--pidfile", str(nodes.folder / "pid"))
    wait_until(lambda: log.exists() and "Ready to accept" in log.read_text(), "it serves")
    assert " # " not in log.read_text(), log.read_text()
