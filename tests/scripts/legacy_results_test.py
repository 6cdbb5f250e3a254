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
    for is_on in (False, True, False):
        client.call("CONFIG", "SET", "lua-legacy-results", "yes" if is_on else "no")
        for expression, present, earlier in RESULTS:
            assert client.call("EVAL", f"return {expression}", 0) == (earlier if is_on else present), expression
        assert (client.call("FCALL", "job", 0) == sorted_text) == is_on
        packed = client.call("EVAL", f"return cmsgpack.pack({TABLE})", 0)
        assert (packed == b"\x85\x07\x05\xa6action\x02\xa7attempt\x04\xa5queue\x03\xa4user\x01") == is_on
