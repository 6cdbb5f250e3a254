"""Settings that guard data or access are honoured, or the server does not start; and says which."""
import hashlib
import os
from pathlib import Path

from lib.nodes import Node, Nodes, server_path
from lib.ports import free_port
from lib.resp import ReplyError
from lib.wait import wait_until


def sha256(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def unstarted(nodes: Nodes, *lines: str) -> Node:
    """A node with a configuration file of these lines."""
    node = Node(server_path(), nodes.folder / f"node{len(nodes.nodes) + 1}", {"save": ""})
    nodes.nodes.append(node)
    node.config = node.folder / "redis.conf"
    node.config.write_text("".join(f"{line}\n" for line in ("timeout 0", *lines)))
    return node


def refusal(nodes: Nodes, *lines: str) -> str:
    """All that a server says that must not start with these lines."""
    said = unstarted(nodes, *lines).start_in_vain()
    assert len(said) == 1, f"one line: {said}"
    return said[0]


def answer(node: Node, *commands: tuple) -> str:
    """What the last command gets, on one connection."""
    client = node.client()
    for command in commands:
        try:
            last = str(client.call(*command))
        except ReplyError as error:
            last = str(error)
    return last


def test_a_password_that_stands_in_a_user_line_is_asked_for(nodes: Nodes):
    lines = (f"user default on #{sha256('secret')} ~* &* +@all",
             "user default on sanitize-payload >secret allkeys allchannels allcommands")
    for line in lines:
        node = unstarted(nodes, line, "requirepass other").start()
        assert answer(node, ("PING",)).startswith("NOAUTH"), line
        assert answer(node, ("AUTH", "other")).startswith("WRONGPASS"), "the line rules"
        assert answer(node, ("AUTH", "default", "secret"), ("PING",)) == "PONG"
        assert answer(node, ("HELLO", "2", "AUTH", "default", "wrong")).startswith("WRONGPASS")


def test_a_changed_password_replaces_that_of_the_user_line(nodes: Nodes):
    node = unstarted(nodes, f"user default on #{sha256('old')} ~* &* +@all").start()
    client = node.client()
    client.call("AUTH", "old")
    client.call("CONFIG", "SET", "requirepass", "new")
    client.call("CONFIG", "REWRITE")
    for _ in range(2):
        assert answer(node, ("AUTH", "old")).startswith("WRONGPASS")
        assert answer(node, ("AUTH", "new"), ("PING",)) == "PONG"
        node.restart()


def test_a_default_user_that_is_off_gets_in_by_no_password(nodes: Nodes):
    node = unstarted(nodes, "user default off nopass ~* &* +@all").start()
    assert answer(node, ("PING",)).startswith("NOAUTH")
    assert answer(node, ("AUTH", "default", "any")).startswith("WRONGPASS")


def test_users_that_cannot_be_read_stop_the_start(nodes: Nodes):
    for line, reason in {
        "user alice on >x ~* +none": "'+none': Unknown command or category name in ACL",
        "user default on >x (+get": "Unmatched parenthesis in acl selector starting at '(+get'",
        "user default on #abc ~* &* +@all": "The password hash must be exactly 64 characters",
        "user default on nonsense": "'nonsense': Syntax error",
        "user default on <secret": "'(redacted)': The password you are trying to remove",
    }.items():
        said = refusal(nodes, line)
        assert f"line 2 of {nodes.nodes[-1].config}: 'user " in said and reason in said, said
    said = refusal(nodes, "user bob on", "user bob on")
    assert f"line 3 of {nodes.nodes[-1].config}: 'user bob': Duplicate user found" in said, said


def test_a_setting_that_guards_something_and_cannot_yet_stops_the_start(nodes: Nodes):
    for line in ("unixsocketgroup redis",):
        said = refusal(nodes, line)
        start = f"line 2 of {nodes.nodes[-1].config}: '{line}' is not supported yet"
        assert said.startswith(start), said


def test_other_settings_without_effect_are_named_in_the_log(nodes: Nodes):
    node = unstarted(nodes, "active-expire-effort 5", "hz 10").start()
    assert f"line 2 of {node.config}: 'active-expire-effort 5' has no effect" in node.log()
    assert "'hz" not in node.log(), "the default is what happens"
    node.call("CONFIG", "SET", "activerehashing", "no")
    assert "'activerehashing no' has no effect" in node.log()


def test_an_error_names_the_line_also_when_it_is_found_late(nodes: Nodes):
    for line, reason in {
        "logfile /none/x.log": "Cannot open the log file: open /none/x.log: No such file",
        "rename-command NONE x": "rename-command names the unknown command 'NONE'",
    }.items():
        said = refusal(nodes, line)
        assert f"line 2 of {nodes.nodes[-1].config}: {reason}" in said, said
    said = unstarted(nodes).start_in_vain("--dir", "/none")
    assert len(said) == 1, said
    assert "of the command line: Cannot change to the directory '/none'" in said[0], said


def test_a_server_that_would_listen_nowhere_does_not_start(nodes: Nodes):
    said = unstarted(nodes).start_in_vain("--port", "0")
    assert len(said) == 1 and "The server has no address to listen on." in said[0], said
    socket = nodes.folder / "s.sock"
    node = unstarted(nodes, f"unixsocket {socket}")
    node.launch("--port", "0")
    wait_until(socket.exists, "a Unix socket is enough")


def test_a_sentinel_without_a_file_for_its_state_does_not_start(nodes: Nodes):
    named = nodes.folder / "banyan-sentinel"
    os.symlink(server_path(), named)
    for program, words in ((server_path(), ["--sentinel"]), (named, [])):
        node = Node(program, nodes.folder / "sentinel", {}, free_port())
        nodes.nodes.append(node)
        said = node.start_in_vain(*words)
        assert said[-1].endswith("Start it with the path of a writable file.")


def test_a_dump_that_cannot_be_reached_is_not_taken_for_none(nodes: Nodes):
    """A node that started empty would overwrite it at the next save."""
    for target in ("dump.rdb", "volume/dump.rdb"):  # a link to itself; a volume that is not there
        node = unstarted(nodes)
        os.symlink(target, node.folder / "dump.rdb")
        said = node.start_in_vain()
        assert len(said) == 1 and "Cannot load the snapshot" in said[0], said
        assert Path(node.folder / "dump.rdb").is_symlink()
