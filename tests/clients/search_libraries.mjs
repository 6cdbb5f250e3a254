// search_libraries.mjs PORT write|read: stores objects with redis-om and the state of a graph with
// LangGraph's checkpointer, or checks that both find them again.
import assert from "node:assert/strict";
import { Annotation, START, StateGraph } from "@langchain/langgraph";
import { RedisSaver } from "@langchain/langgraph-checkpoint-redis";
import { createClient } from "redis";
import { Repository, Schema } from "redis-om";

const url = `redis://127.0.0.1:${process.argv[2]}`;
const isWriting = process.argv[3] === "write";
const FIELDS = {
  title: { type: "text" },
  artist: { type: "string" },
  year: { type: "number", sortable: true },
  genres: { type: "string[]" },
  sold: { type: "boolean" },
  place: { type: "point" },
};

async function useAlbums(client, dataStructure) {
  const albums = new Repository(new Schema(dataStructure, FIELDS, { dataStructure }), client);
  if (isWriting) {
    await albums.createIndex();
    for (let n = 0; n < 30; n++)
      await albums.save(`a${n}`, {
        title: `${n % 2 ? "Running" : "Quiet"} water`,
        artist: `The band-${n % 3}`,
        year: 1990 + n,
        genres: ["rock", `kind ${n % 5}`],
        sold: n < 4,
        place: { longitude: n, latitude: 50 },
      });
    await albums.remove("a29");
  }
  const where = (field) => albums.search().where(field);
  const years = async (search) => (await search.sortDesc("year").all()).map((each) => each.year);
  assert.equal(await albums.search().count(), 29);
  assert.equal(await where("artist").eq("The band-1").count(), 10);
  assert.deepEqual(await years(where("title").matches("running").and("sold").true()),
    [1993, 1991]);
  assert.deepEqual(await years(where("genres").contains("kind 4").and("year").gt(2005)),
    [2014, 2009]);
  const near = where("place").inRadius((circle) => circle.origin(7, 50).radius(80).kilometers);
  assert.deepEqual(await years(near), [1998, 1997, 1996]);
}

async function useGraph() {
  const checkpointer = await RedisSaver.fromUrl(url);
  const State = Annotation.Root({ sum: Annotation({ reducer: (a, b) => a + b, default: () => 0 }) });
  const graph = new StateGraph(State).addNode("add", () => ({ sum: 1 })).addEdge(START, "add")
    .compile({ checkpointer });
  const config = { configurable: { thread_id: "thread-1" } };
  if (isWriting) for (const sum of [10, 100]) await graph.invoke({ sum }, config);
  assert.equal((await graph.getState(config)).values.sum, 112);
  const sources = [];
  for await (const each of checkpointer.list(config)) sources.push(each.metadata.source);
  assert.deepEqual(sources.sort(), ["input", "input", "loop", "loop", "loop", "loop"]);
  await checkpointer.end();
}

const client = await createClient({ url }).connect();
for (const dataStructure of ["HASH", "JSON"]) await useAlbums(client, dataStructure);
await useGraph();
// The checkpointer falls back on KEYS if it cannot search, so its index is asked directly.
assert.equal((await client.ft.search("checkpoints", "@thread_id:{thread\\-1}")).total, 6);
await client.close();
