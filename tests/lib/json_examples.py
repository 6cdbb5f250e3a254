"""Each JSON command once, in an order in which all of them succeed, and a large document."""
import json

from .resp import Client, ReplyError

LINES = """\
JSON.SET @ $ {"id":18446744073709551615,"n":2,"s":"é","on":true,"l":[1,2.5],"o":{"a":1,"b":2}}
JSON.MSET @ $.x [1] @ $.y null
PEXPIREAT @ 4102444800000
JSON.SET @ $.vector [0.1,0.2] FPHA FP16
JSON.MERGE @ $.o {"a":null,"c":{"n":3}}
JSON.NUMINCRBY @ $..n 1
JSON.NUMPOWBY @ $.n 2
JSON.NUMMULTBY @ .n 0.1
JSON.TOGGLE @ $.on
JSON.STRAPPEND @ $.s "\\n"
JSON.ARRAPPEND @ $.l 3 4 5
JSON.ARRINSERT @ $.l 1 {}
JSON.ARRPOP @ $.l
JSON.ARRTRIM @ $.l 1 -1
JSON.CLEAR @ $.x
JSON.DEL @ $.l[0]
JSON.FORGET @ $.y
JSON.GET @
JSON.MGET @ @ $.n
JSON.RESP @ $.o
JSON.TYPE @ $.*
JSON.STRLEN @ $.s
JSON.ARRLEN @ $.l
JSON.ARRINDEX @ $.l 3
JSON.OBJLEN @
JSON.OBJKEYS @
JSON.DEBUG MEMORY @ $.o""".splitlines()


def each_command(key: str) -> list[list[str]]:
    return [line.replace("@", key).split() for line in LINES]


def use_documents(client: Client, *keys: str) -> None:
    replies = client.pipeline([tuple(words) for key in keys for words in each_command(key)])
    assert not any(isinstance(reply, ReplyError) for reply in replies), replies


def large_text(kilobytes: int) -> str:
    rows = [{"id": 2**63 + number, "note": "x" * 1000} for number in range(kilobytes)]
    return json.dumps({"title": "large", "rows": rows}, separators=(",", ":"))
