"""Function libraries in the files of the versions whose scripts ran in LuaJIT."""
from lib.nodes import Nodes


def test_a_library_from_a_file_of_those_versions_causes_a_warning(nodes: Nodes):
    node = nodes.banyan()
    for name, result in (("jobs", "cjson.encode({})"), ("plain", "1")):
        node.call("FUNCTION", "LOAD", f"#!lua name={name}\n"
                  f"redis.register_function('{name}', function() return {result} end)")
    version = node.info("server")["redis_version"].encode()
    node.call("SAVE")
    node.restart()
    assert "LuaJIT" not in node.log()
    node.stop()
    # Those versions called themselves Redis 7.2.5. A checksum of zeros is not verified.
    file = node.folder / "dump.rdb"
    file.write_bytes(file.read_bytes()[:-8].replace(version, b"7.2.5") + bytes(8))
    node.start()
    assert "The library 'jobs' comes from" in node.log() and "'plain'" not in node.log()
