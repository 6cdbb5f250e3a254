// vector_libraries.mjs PORT write|read: stores texts with LangChain's vector store and LangGraph's
// store, or checks that both find the most similar ones again.
import assert from "node:assert/strict";
import { RedisStore } from "@langchain/langgraph-checkpoint-redis/store";
import { RedisVectorStore } from "@langchain/redis";
import { createClient } from "redis";

const url = `redis://127.0.0.1:${process.argv[2]}`;
const isWriting = process.argv[3] === "write";
const TEXTS = ["apples and pears", "zebras in the zoo", "quick quiz", "a pear or an apple"];

// The vector of a text counts its letters.
const embed = (text) => [..."abcdefghijklmnopqrstuvwxyz"].map((c) => text.split(c).length - 1);
const embeddings = {
  embedQuery: async (text) => embed(text),
  embedDocuments: async (texts) => texts.map(embed),
};

async function useVectorStore(client) {
  const store = new RedisVectorStore(embeddings, { redisClient: client, indexName: "texts" });
  if (isWriting)
    await store.addDocuments(TEXTS.map((pageContent, n) => (
      { pageContent, metadata: { kind: n < 2 ? "early" : "late" } })));
  const [[best, distance]] = await store.similaritySearchWithScore("zebras in the zoo", 2);
  assert.equal(best.pageContent, TEXTS[1]);
  assert.ok(Math.abs(distance) < 1e-5, `${distance}`);
  const late = await store.similaritySearch("apples and pears", 1, ['"kind":"late"']);
  assert.deepEqual(late.map((each) => each.pageContent), [TEXTS[3]]);
}

async function useStore() {
  const store = await RedisStore.fromConnString(url, { index: { dims: 26, embed: embeddings } });
  if (isWriting) for (const [n, text] of TEXTS.entries()) await store.put(["notes"], `n${n}`, { text });
  const found = await store.search(["notes"], { query: "pears, apples", limit: 2 });
  assert.deepEqual(found.map((each) => each.key), ["n0", "n3"]);
  await store.close();
}

const client = await createClient({ url }).connect();
// The vector store writes keys of several slots in one transaction.
if (!(await client.info("server")).includes("proxy")) await useVectorStore(client);
await useStore();
await client.close();
