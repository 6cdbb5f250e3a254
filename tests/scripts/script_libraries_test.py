"""The libraries that scripts find (cjson, cmsgpack, struct, bit, the patterns of string) do with
random values what those of Redis do: the same texts, bytes, values and errors."""
import json
import random
import struct
from collections.abc import Callable

from lib.nodes import Nodes, Skip
from lib.resp import Client

ROUNDS, BATCH = 40, 100

# Shows values as text. With a table as a key, the order of pairs() depends on its address.
SHOW = """
local function show(value)
  if value == cjson.null then return 'null' end
  if value ~= value then return 'nan' end
  if type(value) == 'number' then return struct.pack('>d', value) end  -- format() may round
  if type(value) ~= 'table' then return type(value) .. ' ' .. tostring(value) end
  local parts = {}
  for key, item in pairs(value) do parts[#parts + 1] = show(key) .. '=' .. show(item) end
  table.sort(parts)
  return '{' .. table.concat(parts, ',') .. '}'
end
local function shown(...)
  local parts = {}
  for i = 1, select('#', ...) do parts[i] = show((select(i, ...))) end
  return table.concat(parts, ' ')
end
"""


def for_each_input(body: str) -> str:
    return SHOW + f"""
local results = {{}}
for i, input in ipairs(ARGV) do
  {body}
end
return results"""


DECODE = for_each_input("results[i] = shown(pcall(cjson.decode, input))")
UNPACK = for_each_input("results[i] = shown(pcall(cmsgpack.unpack, input))")
# The texts themselves, and what they say.
ENCODE = for_each_input("""
  local value = cmsgpack.unpack(input)
  local _, text = pcall(cjson.encode, value)
  local message = cmsgpack.pack(value)
  results[i] = {text, message, shown(pcall(cjson.decode, text)),
                shown(cmsgpack.unpack(message))}""")
STRUCT = for_each_input("""
  local format, data = input:match('^(%Z*)%z(.*)$')
  local values = {pcall(struct.unpack, format, data)}
  for j, value in ipairs(values) do values[j] = value == value and value or 0 end
  local _, packed = pcall(struct.pack, format, unpack(values, 2))
  results[i] = {shown(unpack(values)), packed, shown(pcall(struct.size, format))}""")
BIT = for_each_input("""
  local a, b = struct.unpack('dd', input)
  results[i] = shown(bit.tobit(a), bit.bnot(a), bit.band(a, b), bit.bor(a, b), bit.bxor(a, b),
                     bit.lshift(a, b), bit.rshift(a, b), bit.arshift(a, b), bit.rol(a, b),
                     bit.ror(a, b), bit.bswap(a), bit.tohex(a), bit.tohex(a, b % 17 - 8))""")
SEARCH = for_each_input("""
  local text, pattern, replacement, start, count = unpack(cmsgpack.unpack(input))
  local function try(search)
    local _, result = pcall(search)
    return result
  end
  results[i] = {
    try(function() return (shown(string.find(text, pattern, start))) end),
    try(function() return (shown(string.match(text, pattern, start))) end),
    try(function() return (shown(string.gsub(text, pattern, replacement, count))) end),
    try(function()
      local found = {}
      for a, b, c in string.gmatch(text, pattern) do found[#found + 1] = shown(a, b, c) end
      return table.concat(found, ';')
    end)}""")

ODD_CALLS = """
cjson.encode()
cjson.encode(1, 2)
cjson.encode(error)
cjson.encode({[11] = 1})
cjson.encode({[10] = 1}, nil)
cjson.encode({[2^40] = 1})
cjson.encode({[true] = 1})
cjson.encode({[0.5] = 1})
cjson.encode({1/0})
cjson.encode(cjson.null)
cjson.decode()
cjson.decode(nil)
cjson.decode({})
cjson.decode(12.5)
cjson.decode('[1]', 2)
cjson.decode('\\0[]')
cjson.decode(('['):rep(1001))
cjson.decode(('{"a":'):rep(1001))
cjson.encode_max_depth(), cjson.decode_max_depth(), cjson.encode_number_precision()
cjson.encode_sparse_array(), cjson.encode_keep_buffer(), cjson.encode_invalid_numbers()
cjson.encode_max_depth(0)
cjson.encode_max_depth('x')
cjson.encode_max_depth(1, 2)
cjson.encode_number_precision(15)
cjson.encode_keep_buffer('null')
cjson.encode_invalid_numbers('maybe')
cjson.new().encode_sparse_array(true, 3, 4)
cjson.new().encode_invalid_numbers('null')
cjson.new().decode_invalid_numbers(false)
cjson._NAME, cjson._VERSION, cmsgpack._NAME, cmsgpack._VERSION
cmsgpack.pack()
cmsgpack.pack(nil, error, 0/0, 1/0, -1/0, 2^63, -2^63, -0)
cmsgpack.unpack()
cmsgpack.unpack({})
cmsgpack.unpack('\\129\\192\\1')
cmsgpack.unpack(('\\145'):rep(3990))
cmsgpack.unpack(('\\145'):rep(9000))
cmsgpack.unpack(('\\129'):rep(9000))
cmsgpack.unpack(('\\1'):rep(9000))
cmsgpack.unpack_one('\\1\\2', 3)
cmsgpack.unpack_one('\\1\\2', -1)
cmsgpack.unpack_limit('\\1\\2')
cmsgpack.unpack_limit('\\1\\2', 0, 0)
cmsgpack.unpack_limit('\\1\\2', 0, 1)
cmsgpack.unpack_limit('\\1\\2', 5)
struct.pack()
struct.pack('i')
struct.pack('i', 'x')
struct.pack('c3', 'ab')
struct.pack('s', {})
struct.pack('!3')
struct.pack('i33', 1)
struct.pack('i2147483648', 1)
struct.pack('>llll', 2^63, 2^64, -2^70, 0/0)
struct.unpack('i')
struct.unpack('i', 'abcd', 0)
struct.unpack('i', 'abcd', -1)
struct.unpack('c0', 'abc')
struct.unpack('s', 'abc')
struct.unpack('dc0', struct.pack('d', -1))
struct.unpack('dc0', struct.pack('d', 1/0))
struct.unpack(('b'):rep(9000), ('x'):rep(9000))
struct.size('s'), struct.size('q')
struct.size('%')
struct.size('q'), struct.size('!8bdhc5')
bit.band()
bit.band('x')
bit.band('5', 4)
bit.tohex(255, -4), bit.tohex(-1, 0), bit.tobit(2^31)
string.find()
string.find('a')
string.find('a', {})
string.find('a', 'a', 'b')
string.find(12, 2), string.find('abc', '', 10), string.find('abc', 'b', -9)
string.find('a', 'a', 2^40)
string.find('a%', '%', 1, true), string.find('a%', '%', 1, 0), string.find('a\\0b', '\\0')
('a'):find()
('a'):find({})
string.match('a', 'b[')
string.match('a', 'a[')
string.match('a', ('(a)'):rep(33))
string.match(('a'):rep(40), ('(a)'):rep(32))
string.gmatch('a')
string.gmatch({}, 'a')
string.gmatch('aa', '^a')()
string.gfind('aa', 'a')()
string.gsub('a', 'b')
string.gsub('a', 'b', nil, 'c')
string.gsub('a', 'a', true)
string.gsub('a', '[', 'b', 0), string.gsub('a', 'a', 'b', -1), string.gsub('aaa', 'a', 1, 1.9)
string.gsub('abc', '%w', '%')
string.gsub('abc', '%w', '%%%a%')
string.gsub('abc', '%w', '%9')
string.gsub('abc', '(b', 'x')
string.gsub('abc', '%w', {a = 1, b = true})
string.gsub('abc', '%w', function() return error end)
string.gsub('abc', '()%w', function(at) return at end)
string.gsub('abc', 'b*', 'x')"""


class Values:
    """Random values. With `keys_max` 1 there is only one order of keys: then no list has a gap."""

    def __init__(self, seed: int, keys_max: int):
        self.random = random.Random(seed)
        self.keys_max = keys_max

    def number(self) -> int | float:
        choose = self.random
        if choose.random() < 0.6:
            return choose.choice([1, -1]) * (choose.getrandbits(choose.randrange(1, 63)))
        return choose.choice([choose.uniform(-1, 1), choose.gauss(0, 1e6),
                              choose.randrange(-10**6, 10**6) / 100,
                              10.0**choose.randrange(-320, 300)])

    def text(self) -> str:
        return "".join(self.random.choice('ab/"\\\n\x01\x7f 0é€\U0001F600')
                       for _ in range(self.random.choice([0, 1, 5, 40])))

    def value(self, depth: int = 0):
        kind = self.random.randrange(4 if depth > 3 else 7)
        if kind < 2:
            return self.number()
        if kind < 4:
            return self.random.choice([self.text(), True, False, None if self.keys_max > 1 else 0])
        size = self.random.choice([0, 1, 2, 5, 20])
        if kind < 6:
            return [self.value(depth + 1) for _ in range(size)]
        return {self.text(): self.value(depth + 1) for _ in range(min(size, self.keys_max))}

    def spoilt(self, data: bytes) -> bytes:
        """Mostly as it was; else with a byte changed, taken or added."""
        at, byte = self.random.randrange(len(data) + 1), bytes([self.random.randrange(256)])
        return self.random.choice([data, data[:at], data[:at] + byte + data[at + 1:],
                                   data[:at] + byte + data[at:]])


def message(value) -> bytes:
    """MessagePack, with long sizes for all."""
    match value:
        case None | False | True:
            return {None: b"\xc0", False: b"\xc2", True: b"\xc3"}[value]
        case int():
            return struct.pack(">Bq", 0xd3, value)
        case float():
            return struct.pack(">Bd", 0xcb, value)
        case str():
            return struct.pack(">BI", 0xdb, len(value.encode())) + value.encode()
        case list():
            return struct.pack(">BI", 0xdd, len(value)) + b"".join(map(message, value))
    items = [message(key) + message(item) for key, item in value.items()]
    return struct.pack(">BI", 0xdf, len(items)) + b"".join(items)


def struct_input(values: Values) -> bytes:
    """A format and data for it. (Redis reads integers of 9 to 15 bytes wrongly.)"""
    items = [*"bBhHlLTiIfdsx<> !", "i3", "I7", "i8", "i16", "I32", "c0", "c3", "!4", "!2", "c", "q"]
    chosen = values.random.choices(items, k=values.random.randrange(1, 8))
    data = values.random.choices([0, 1, 2, 3, 127, 128, 255], k=values.random.choice([5, 60, 200]))
    return "".join(chosen).encode() + b"\0" + bytes(data)


def bit_input(values: Values) -> bytes:
    return struct.pack("<dd", *(float(values.random.randrange(-2**40, 2**40)) for _ in range(2)))


def search_input(values: Values) -> bytes:
    """A text, a pattern for it, a replacement, where to start, and how many to replace."""
    choose = values.random
    characters = ["a", "b", "a", "b", "1", ".", " ", "%a", "%W", "%d", "%s", "%p", "%z", "%%", "%]",
                  "[ab]", "[^a]", "[%a-1]", "[]a-]", "[0-9b%s]", "$", "^", "]", "-", "\x80", "%g"]
    others = ["(", ")", "(", ")", "()", "%b()", "%bab", "%f[%a]", "%f[^a]", "%1", "%2", "(a*)",
              "(.-)"]
    odd = ["[", "%", "%f", "%b", "%ba", "%0", "\0", "[a", "[^]", "[%"]
    items = [choose.choice(characters) + choose.choice(["", "", "", "*", "+", "-", "?"])
             if choose.random() < 0.7 else choose.choice(others)
             for _ in range(choose.randrange(7))]
    pattern = choose.choice(["", "", "", "^"]) + "".join(items) + choose.choice(["", "", "", "$"])
    if choose.random() < 0.1:
        pattern += choose.choice(odd)
    text = "".join(choose.choices("aaabbb1 ()(.%]-\0\x80é", k=choose.randrange(25)))
    replacement = "".join(choose.choices(["x", "%0", "%1", "%%", "%2", "%"], [9, 5, 4, 2, 1, 1],
                                         k=choose.randrange(4)))
    return message([text, pattern, replacement, choose.choice([1, 1, 3, -2, 0, 40]),
                    choose.choice([100, 1, 2, 0])])


def compare(nodes: Nodes, script: str, draw: Callable[[Values], bytes], keys_max: int = 4) -> None:
    ours, theirs = nodes.banyan().client(), nodes.redis().client()
    skip_without_scripts(ours)
    for seed in range(ROUNDS):
        values = Values(seed, keys_max)
        inputs = [draw(values) for _ in range(BATCH)]
        results = [client.call("EVAL", script, 0, *inputs) for client in (ours, theirs)]
        for given, our, their in zip(inputs, *results, strict=True):
            assert our == their, f"{given!r}\nours:  {our!r}\nRedis: {their!r}"


def skip_without_scripts(client: Client) -> None:
    try:
        client.call("EVAL", "return 1", 0)
    except Exception as error:
        if "unknown command" in str(error):
            raise Skip("our server has no EVAL") from error
        raise


def test_cjson_decodes_as_in_redis(nodes: Nodes):
    def draw(values: Values) -> bytes:
        text = json.dumps(values.value(), ensure_ascii=values.random.random() < 0.5)
        return values.spoilt(text.encode())
    compare(nodes, DECODE, draw)


def test_cmsgpack_unpacks_as_in_redis(nodes: Nodes):
    compare(nodes, UNPACK, lambda values: values.spoilt(message(values.value())))


def test_values_are_encoded_as_in_redis(nodes: Nodes):
    compare(nodes, ENCODE, lambda values: message(values.value()), keys_max=1)


def test_values_with_many_keys_are_encoded_as_in_redis(nodes: Nodes):
    compare(nodes, ENCODE, lambda values: message(values.value()))


def test_struct_packs_and_unpacks_as_in_redis(nodes: Nodes):
    compare(nodes, STRUCT, struct_input, keys_max=1)


def test_bit_computes_as_in_redis(nodes: Nodes):
    compare(nodes, BIT, bit_input, keys_max=1)


def test_patterns_match_as_in_redis(nodes: Nodes):
    compare(nodes, SEARCH, search_input, keys_max=1)


def test_odd_calls_give_the_results_and_errors_of_redis(nodes: Nodes):
    ours, theirs = nodes.banyan().client(), nodes.redis().client()
    skip_without_scripts(ours)
    differences = []
    for call in ODD_CALLS.split("\n")[1:]:
        line = f"local results = {{{call}}} return shown(unpack(results))"
        script = SHOW + f"return {{select(2, pcall(function() {line} end))}}"
        our, their = (client.call("EVAL", script, 0) for client in (ours, theirs))
        if our != their:
            differences.append(f"{call}\nours:  {our!r}\nRedis: {their!r}")
    assert not differences, "\n".join(differences)
