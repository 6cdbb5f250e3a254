"""redis_py_json.py PORT: uses each JSON command of Debian's redis-py, which speaks only RESP2."""
import sys

import redis

DOCUMENT = {"id": 2**64 - 1, "n": 2, "s": "é", "on": True, "list": [1, 2.5], "inner": {"n": None}}

documents = redis.Redis("127.0.0.1", int(sys.argv[1]), decode_responses=True).json()
assert documents.set("d", "$", DOCUMENT) and not documents.set("d", "$.n", 0, nx=True)
assert documents.get("d") == DOCUMENT and documents.get("none") is None
assert documents.get("d", "$..n", "$.s", no_escape=True) == {"$..n": [2, None], "$.s": ["é"]}
assert documents.type("d") == "object" and documents.type("d", "$.n") == ["integer"]
assert documents.numincrby("d", "$..n", 1) == [3, None]
assert documents.nummultby("d", ".n", 0.5) == 1.5
assert documents.toggle("d", ".on") is False and documents.toggle("d", "$.on") == [1]
assert documents.strappend("d", "!", "$.s") == [3] and documents.strlen("d", ".s") == 3
assert documents.arrappend("d", "$.list", "a", {"b": 1}) == [4]
assert documents.arrinsert("d", ".list", 0, None) == 5
assert documents.arrindex("d", "$.list", "a") == [3]
assert documents.arrpop("d", ".list") == {"b": 1}
assert documents.arrtrim("d", "$.list", 0, 1) == [2] and documents.arrlen("d", ".list") == 2
assert documents.resp("d", ".list") == ["[", None, 1]
assert documents.objkeys("d") == list(DOCUMENT) and documents.objlen("d", "$.inner") == [1]
assert documents.debug("MEMORY", "d") > 0 and documents.debug("HELP")
assert documents.clear("d", "$.list") == 1 and documents.forget("d", "$.inner") == 1
assert documents.mget(["d", "none"], "$.n") == [[1.5], None]
assert documents.pipeline().get("d", ".list").delete("d").execute() == [[], 1]
