// Stores each line of its input as an order, and goes on when the primary dies.
//
//   npm install ioredis
//   seq 100000 | node failover.mjs [GROUP SENTINEL_HOST:PORT ...]
//
// The defaults are those of ./dev up.
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { Redis } from "ioredis";

const DEFAULTS = ["mymaster", "127.0.0.1:16400", "127.0.0.1:16401", "127.0.0.1:16402"];
const ORDERS = "example:orders";
const PATIENCE_MS = 60_000;

const [name, ...addresses] = process.argv.length > 2 ? process.argv.slice(2) : DEFAULTS;
const client = new Redis({
  name,
  sentinels: addresses.map((address) => {
    const { hostname, port } = new URL(`redis://${address}`);
    return { host: hostname, port: Number(port) };
  }),
  // A machine that loses power closes no connection. Do not use failoverDetector instead: it ends
  // the client for good if a failover is announced while the client is reconnecting.
  socketTimeout: 2000,
  commandTimeout: 3000,
  // Otherwise WAIT could be sent again without its write, to a primary that lacks the order.
  autoResendUnfulfilledCommands: false,
});
client.on("error", (error) => console.error(`connection: ${error.message}`));

/**
 * Returns when the primary and a replica have the order. After an error, we cannot know whether the
 * write has run. We can repeat it only because a second ZADD does not add a second order.
 * @param {string} order
 */
async function store(order) {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    let problem = "no replica has confirmed the write";
    try {
      const written = client.zadd(ORDERS, Date.now(), order);
      const [, replicas] = await Promise.all([written, client.wait(1, 1000)]);
      if (replicas >= 1) return;
    } catch (error) {
      problem = String(error);
    }
    if (Date.now() > deadline) throw new Error(`giving up on ${order}: ${problem}`);
    console.error(`retrying ${order}: ${problem}`);
    await pause(100);
  }
}

for await (const order of createInterface({ input: process.stdin })) {
  await store(order);
  console.log("stored", order);
}
client.disconnect();
