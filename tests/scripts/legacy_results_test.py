"""lua-legacy-results: library functions return what they did while scripts ran in LuaJIT."""
from lib.nodes import Nodes

# Each expression, with its result in Redis and its earlier result.
RESULTS = [
    ("string.format('%d:%s', 1, 'a\\0b')", b"1:a", b"1:a\0b"),
    ("('%5s|%-3.1s|'):format('a\\0', 'bc')", b"    a|b  |", b"   a\0|b  |"),
    ("string.format('%q', '\\r\\0001')", b'"\\r\\0001"', b'"\\13\\0001"'),
    ("string.format('%.0f %.1f', 2.5, 0.25)", b"2 0.2", b"3 0.3"),
    ("string.rep('a', 3, '-')", b"aaa", b"a-a-a"),
    ("math.floor(math.log(1024, 2) + 0.5)", 7, 10),
]
TABLE = "{user = 1, action = 2, queue = 3, attempt = 4, [7] = 5}"


def test_the_setting_restores_the_earlier_results(nodes: Nodes):
    client = nodes.banyan().client()
    client.call("FUNCTION", "LOAD", "#!lua name=jobs\n"
                f"redis.register_function('job', function() return cjson.encode({TABLE}) end)")
    sorted_text = b'{"7":5,"action":2,"attempt":4,"queue":3,"user":1}'
    sorted_map = b"\x85\x07\x05\xa6action\x02\xa7attempt\x04\xa5queue\x03\xa4user\x01"
    for is_on in (False, True, False):
        client.call("CONFIG", "SET", "lua-legacy-results", "yes" if is_on else "no")
        for expression, present, earlier in RESULTS:
            result = client.call("EVAL", f"return {expression}", 0)
            assert result == (earlier if is_on else present), expression
        assert (client.call("FCALL", "job", 0) == sorted_text) == is_on
        packed = client.call("EVAL", f"return cmsgpack.pack({TABLE})", 0)
        assert (packed == sorted_map) == is_on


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
    node.start("--lua-legacy-results", "yes").kill()
    assert "LuaJIT" not in node.log()
    node.start()
    assert "The library 'jobs' comes from" in node.log() and "'plain'" not in node.log()
