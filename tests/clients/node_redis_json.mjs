// node_redis_json.mjs PORT: uses each JSON command of node-redis, in RESP2 and in RESP3.
import assert from "node:assert/strict";
import { createClient } from "redis";

const DOCUMENT = { n: 2, s: "é", on: true, list: [1, 2.5], inner: { n: "text", none: null } };

// Each step has a method, its arguments and its result.
const steps = (protocol) => [
  ["set", ["d", "$", DOCUMENT], "OK"],
  ["set", ["d", "$.n", 0, { condition: "NX" }], null],
  ["get", ["d"], DOCUMENT],
  ["get", ["d", { path: ["$..n", "$.on"] }], { "$..n": [2, "text"], "$.on": [true] }],
  ["get", ["none"], null],
  ["type", ["d"], "object"],
  ["type", ["d", { path: "$..n" }], ["integer", "string"]],
  ["type", ["none"], null],
  ["numIncrBy", ["d", "$..n", 1], [3, null]],
  ["numMultBy", ["d", ".n", 0.5], protocol === 3 ? [1.5] : 1.5],
  ["toggle", ["d", "$.on"], [0]],
  ["strAppend", ["d", "!", { path: "$.s" }], [3]],
  ["strLen", ["d", { path: "$..n" }], [null, 4]],
  ["arrAppend", ["d", "$.list", "a", { b: 1 }], [4]],
  ["arrInsert", ["d", ".list", 0, null], 5],
  ["arrIndex", ["d", "$.list", "a", { range: { start: 1, stop: 4 } }], [3]],
  ["arrPop", ["d", { path: "$.list" }], [{ b: 1 }]],
  ["arrPop", ["d", { path: ".list", index: 1 }], 1],
  ["arrTrim", ["d", "$.list", 1, 2], [2]],
  ["arrLen", ["d", { path: "$.list" }], [2]],
  ["merge", ["d", "$.inner", { none: null, more: 1 }], "OK"],
  ["objKeys", ["d", { path: "$.inner" }], [["n", "more"]]],
  ["objLen", ["d"], 5],
  ["clear", ["d", { path: "$.list" }], 1],
  ["forget", ["d", { path: "$.inner" }], 1],
  ["mSet", [[{ key: "d", path: "$.n", value: 7 }, { key: "e", path: "$", value: [] }]], "OK"],
  ["mGet", [["d", "none", "e"], "$"], [[{ n: 7, s: "é!", on: false, list: [] }], null, [[]]]],
  ["del", ["d"], 1],
  ["debugMemory", ["d"], 0],
];

for (const RESP of [2, 3]) {
  const url = `redis://127.0.0.1:${process.argv[2]}`;
  const client = await createClient({ url, RESP }).connect();
  const unused = new Set(Object.keys(Object.getPrototypeOf(client.json)));
  assert.ok(unused.has("get"));
  for (const [method, parameters, result] of steps(RESP)) {
    const found = await client.json[method](...parameters);
    assert.deepEqual({ RESP, method, result: found }, { RESP, method, result });
    unused.delete(method);
  }
  assert.deepEqual([...unused].filter((name) => /^[a-z]/.test(name)), []);
  assert.ok((await client.json.debugMemory("e")) > 0);
  await assert.rejects(client.json.set("none", "$.a", 1), /at the root/);
  await client.close();
}
