"""Random Lua programs whose result depends on nothing but their text.

A program is made from a grammar in which <name> stands for one of the alternatives of that rule.
Each statement runs in a pcall() of its own and notes values, or its error, in the list that the
program returns. No address may reach that list, so tables and functions are never keys, and are
never passed to tostring(). Every loop has a bound, and no table that may contain itself is
returned.
"""
import random
import re

KEYS = ("list", "hash", "set")
ARGUMENTS = ("10", "0x1f", "word", "", "2.50")
# The keys that the programs read.
SETUP = [("RPUSH", "list", *"abcdefg"), ("HSET", "hash", "user", 7, "item", 12, "day", "monday"),
         ("SADD", "set", 1, 2, 3, 50, 600)]

PRELUDE = """\
local notes, n, m, s, z, t, u, v = {}, 3, 0.5, 'a,b c', '12', {1, 2, 3}, {x = 1}
local function show(x, depth)
  local kind = type(x)
  if kind == 'number' then return x ~= x and 'nan' or ('%.17g'):format(x) end
  if kind == 'string' then return '"' .. x .. '"' end
  if kind ~= 'table' or depth > 2 then return kind == 'boolean' and tostring(x) or kind end
  local parts = {#x}
  for k, y in pairs(x) do parts[#parts + 1] = show(k, 3) .. '=' .. show(y, depth + 1) end
  return '{' .. table.concat(parts, ' ') .. '}'
end
local function note(...)
  for i = 1, select('#', ...) do notes[#notes + 1] = show((select(i, ...)), 0) end
end
local function no_nan(x) return x == x and x or 0 end  -- the compiler chooses the sign of a NaN
local function echo(x)  -- two texts of 16 or 17 digits may mean the same number
  local text = redis.call('ECHO', x)
  return #text > 16 and text:find('%.') and ('%.17g'):format(text) or text
end
local function same(...) return ... end
local function old(...) return arg end
local function deep(level, ...) if level == 0 then return ... end return deep(level - 1, ...) end
"""

# The alternatives of a rule are separated by " | " or by the end of a line.
GRAMMAR = {
    "small": "0 | 1 | 1 | 2 | 2 | 3 | 4 | 5 | 8 | 9 | 17 | (-1) | (-2) | 1.5",
    "plain_number": """<small> | <small> | <digits> | <digits>.<digits> | <digits>.5 | n | m
        0.1 | 2.5 | 1e14 | 1e15 | 123456789012345 | 1e100 | 5e-324 | 0xff | 2^31 | 2^32 | 2^53
        (-2^31) | 2^63 | (-0) | math.huge | math.pi | <digits>e-7""",
    "number": """<plain_number> | (<number> <operator> <number>) | (<number> <operator> <number>)
        (- <number>) | #<string> | #<table> | #<table> | select('#', <values>)
        math.<unary_math>(<number>) | math.<binary_math>(<number>, <number>)
        bit.<bit>(<number>, <number>) | table.maxn(<table>) | table.getn(<table>)
        (<numeral> + <number>) | (tonumber(<string>) or 0)""",
    "operator": "+ | - | * | / | % | ^",
    "unary_math": "floor | ceil | abs | sqrt | exp | log | log10 | sin | deg | modf | frexp",
    "binary_math": "min | max | fmod | mod | pow | atan2 | ldexp",
    "bit": "band | bor | bxor | lshift | rshift | arshift | rol | ror | tobit | bnot | bswap",
    "numeral": r"""'<digits>' | '-<digits>' | '<digits>.<digits>' | ' 7 ' | '0x1F' | '1e3' | '0b11'
        '1e' | '.5' | '5.' | '-0' | 'inf' | '0x1p4' | '1LL' | '1e999' | '+1' | '1\0' | '-' | z""",
    "plain_string": r"""'<word>' | '<word>' | <numeral> | s | '' | 'a\0b' | '\200\t"' | ARGV[1]
        '\x41\z\.' | [==[a]]b]==] | 'one two  (three)' | KEYS[2]""",
    "string": """<plain_string> | (<string> .. <string>) | (<string> .. no_nan(<number>))
        tostring(no_nan(<number>)) | type(<value>) | (<string>):<unary_string>()
        (<string>):sub(<number>, <small>) | (<string>):sub(<small>) | (<string>):rep(<small>)
        string.format('<number_format>', no_nan(<number>)) | ('<string_format>'):format(<string>)
        table.concat({<string>, <plain_number>, <plain_value>}, ',') | cjson.encode(<value>)
        cmsgpack.pack(<plain_table>, <plain_value>) | struct.pack('>i4d', <small>, <plain_number>)
        bit.tohex(<number>, <small>) | string.char(<small>, 65) | redis.sha1hex(<string>)
        echo(no_nan(<number>))""",
    "unary_string": "upper | lower | reverse",
    "number_format": "%d | %5d | %.0f | %.1f | %.2f | %g | %.14g | %e | %+08.3f | %s | %i | %y",
    "string_format": "%s | %q | %10s | %-5.2s | %d | %s %s | %%",
    "pattern": "'%a+' | '(%d)(%d*)' | '' | '.' | '^.-,' | '%b()' | '()%s' | '[^,]+' | '[a' | '%'",
    # Redis's cjson.encode() may lose keys from 2^31 on (docs/reference/differences.md).
    "key": """<small> | <small> | '<word>' | '<word>' | <plain_number> % 2^31 | <plain_string>
        true | -<digits>""",
    "plain_table": """t | u | {} | {<plain_value>, nil, <plain_value>} | {nil, nil, 3, nil}
        {<word> = 1, <word> = 2, <word> = 3}""",
    "table": """<plain_table> | {<values>} | {<values>} | {<fields>} | {<fields>, <values>} | {...}
        old(<values>) | cjson.decode(cjson.encode({<fields>})) | ARGV
        cmsgpack.unpack(cmsgpack.pack(<table>)) | cjson.decode('[1,null,3,4,5]')
        redis.call('LRANGE', KEYS[1], 0, <small>) | redis.call('HGETALL', KEYS[2])
        redis.call('SMEMBERS', KEYS[3]) | redis.call('HMGET', KEYS[2], 'user', 'no', 'day')
        redis.call('HMGET', KEYS[2], 'no', 'user', 'no', 'no', 'day') | redis.pcall('GET', KEYS[1])
        setmetatable({<values>}, {<event> = function(a, b) return <plain_value> end})""",
    "event": "__index | __newindex | __call | __len | __add | __concat | __unm | __eq | __lt",
    "plain_fields": "<word> = <plain_value> | [<key>] = <plain_value>",
    "fields": "<word> = <value>, <fields> | [<key>] = <value>, <fields> | <fields>, <fields>",
    "plain_value": "<plain_number> | <plain_string> | <small> | nil | nil | true | false | v",
    "value": """<plain_value> | <number> | <string> | <table> | (<table>)[<key>] | (<values_call>)
        (<value> and <value> or <value>) | (not <value>) | (<value> == <value>)
        (<number> <= <number>) | tonumber(<numeral>) | tonumber(<numeral>, <small>)""",
    "plain_values": "<plain_value> | <plain_value>, nil, <plain_value> | ... | nil, <plain_value>",
    "values": "<value> | <value>, <values> | <value>, <values> | nil, <values> | <values_call>",
    "plain_values_call": "same(...) | same()",
    "values_call": """same(<values>) | unpack(<table>) | unpack(<table>, <small>, <small>)
        select(<small>, <values>) | deep(<digits> % 50, <values>) | (<function>)(<values>)
        pcall(<function>, <values>) | xpcall(<function>, <function>) | next(<table>)
        (<string>):find(<pattern>, <small>) | (<string>):match(<pattern>) | (<string>):byte(1, 3)
        (<plain_string>):gsub(<pattern>, <plain_value>) | table.remove(<table>, <small>)
        coroutine.resume(coroutine.create(<function>), <values>) | assert(<values>)
        coroutine.wrap(<function>)(<values>) | table.foreach(<table>, same)
        table.foreachi(<table>, note) | pcall(loadstring('return ' .. <plain_string>))
        loadstring(<code>) | load((<code>):gmatch('.')) | pcall(<builtin>, <plain_values>)""",
    "code": r"""'return 1' | 'goto a' | 'return 1LL' | '\27Lua' | 'x = [[ [[ ]]' | 'f\n(1)'
        'break' | 'return "\\300"' | 'for' | ';' | 'return 0x' | 'local goto = 1'""",
    "builtin": """unpack | select | pairs | ipairs | next | rawget | rawset | rawequal | tonumber
        setmetatable | xpcall | string.len | string.gsub | string.sub | table.insert | table.sort
        table.remove | table.concat | table.foreach | table.setn | coroutine.wrap | bit.band
        coroutine.resume | math.floor | math.max | cjson.decode | load""",
    "plain_function": "function(...) return ... end | function(a) return nil, a end",
    "function": """function(...) return <values> end | function(a, ...) return a, #{...} end
        function(...) note(<values>) return <values> end | function(...) <fault> end
        function(...) return coroutine.yield(<values>) end""",
    "fault": """error(<small>) | error() | error(true) | error('<word>', <small>)
        error({code = <value>})
        error({err = 'MINE <word>'}) | note(<value> + <value>) | note(<plain_value> .. <table>)
        note(<number> < <value>) | note(v.x.y) | u.missing() | note(#<value>) | note(missing)
        missing = 1 | t[nil] = 1 | t[0/0] = 1 | note((<value>)(1)) | redis.call('INCR', KEYS[1])
        do return <builtin>(<plain_values>) end | for i = 1, <plain_table> do end""",
    "plain_statement": "note(t, u) | t[<key>] = <plain_value> | t[<small>] = nil",
    "statement": """note(<values>) | note(<values>) | note(<values_call>) | note(<string>)
        note(<number>) | note(<table>) | n, m = no_nan(<number>), n | s = (<string>):sub(1, 200)
        t = <table> | u = <table> | v = <plain_value> | t, u = u, t | u[<key>] = <value>
        t = <table>; t[<small>] = nil; t[<small>] = nil; note(t) | t[#t + 1] = <value>
        table.insert(t, (<value>)) | table.insert(t, <small>, <value>) | note(table.remove(t))
        local l = {<number>, <number>, <small>, <plain_number>}; table.sort(l); note(l)
        t = {<string>, <string>, s, z}; table.sort(t, function(a, b) return #a <order> #b end)
        for i = <small>, <small> do <plain_statement>; t[i] = <plain_value> end
        for i = 1, <small> do u['<word>' .. i] = i end | for i = 1, 0, -0.3 do note(i) end
        for k, x in ipairs(<table>) do note(k, x) end | for k in pairs(u) do u[k] = nil end
        for a, b in (<string>):gmatch(<pattern>) do note(a, b) end | <statement>; <statement>
        if <value> then <statement> else <statement> end | local a, b, c = <values>; note(c, b, a)
        repeat local a = <value>; note(a) until a or true | redis.setresp(3) | <fault>
        math.randomseed(<digits>); note(math.random(), math.random(<small>))
        note(('%q'):format('\\r\\n' .. <string>))""",
    "order": "< | > | <=",
    "ending": """return notes | return notes | return notes | return {notes, <plain_values>}
        return {notes, {<plain_values>}, {<plain_fields>}} | return {notes, {ok = '<word>'}}""",
}
RULES = {name: re.split(r" \| |\n +", text) for name, text in GRAMMAR.items()}
SYMBOL = re.compile(r"<([a-z_]+)>")


def expand(text: str, choose: random.Random, depth: int) -> str:
    """From this depth on, a rule gives way to its plain form, so that the text ends."""
    def replacement(symbol: re.Match[str]) -> str:
        name = symbol[1]
        if name == "digits":
            return str(choose.randrange(10 ** choose.randint(1, 17)))
        if name == "word":  # Lua's own hash skips bytes of those with 32 or more
            return "k" + choose.randbytes(choose.choice([1, 1, 2, 4, 18, 40])).hex()
        if depth <= 0 and f"plain_{name}" in RULES:
            name = f"plain_{name}"
        return expand(choose.choice(RULES[name]), choose, depth - 1)
    return SYMBOL.sub(replacement, text)


def program(seed: int) -> str:
    """To be run with KEYS and ARGUMENTS, after SETUP."""
    choose = random.Random(seed)
    lines = ["note(pcall(function(...) <statement> end, <plain_values>))"] * choose.randint(3, 10)
    lines += ["note(n, s, t, u)", "<fault>" if choose.random() < 0.05 else "<ending>"]
    return PRELUDE + "\n".join(expand(line, choose, choose.randint(2, 5)) for line in lines)
