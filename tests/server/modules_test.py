"""The configuration of modules that are built in."""
from lib.nodes import Nodes


def test_the_lines_of_built_in_modules_are_accepted_and_kept(nodes: Nodes):
    node = nodes.banyan(enable_module_command="yes")
    node.stop()
    lines = ("loadmodule /none/rejson.so\nloadmodule libjson.so\n"
             "loadmodule ./redisbloom.so ERROR_RATE 0.1\njson.max-path-limit 9\n")
    node.config = node.folder / "modules.conf"
    node.config.write_text(lines)
    node.start().call("CONFIG", "REWRITE")
    assert node.config.read_text().startswith(lines)
    assert "json.max-path-limit has no effect" in node.log()
    assert "redisbloom.so is built in, and ignores its arguments" in node.log()
    assert node.call("MODULE", "LOAD", "/none/librejson.so") == "OK"
    assert "Error loading" in node.error_of("MODULE", "LOAD", "/rejson/other.so")
    assert "built in" in node.error_of("MODULE", "UNLOAD", "ReJSON")
    assert b"json.set" in node.call("COMMAND", "LIST", "FILTERBY", "MODULE", "ReJSON")
    names = node.call("COMMAND", "LIST", "FILTERBY", "MODULE", "bf")
    assert {name.split(b".")[0] for name in names} == {b"bf", b"cf", b"cms", b"topk", b"tdigest"}
