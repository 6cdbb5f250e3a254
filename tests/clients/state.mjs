// As redis_py_state.py, for ioredis and node-redis.
import { setTimeout as pause } from 'node:timers/promises';
import Redis from 'ioredis';
import { createClient } from 'redis';

const socket = { host: '127.0.0.1', port: Number(process.argv[2]) };
const login = { username: 'app', password: 'secret' };
const acknowledged = [];
let isOver = false;
process.stdin.on('end', () => { isOver = true; }).resume();

async function work(name, client, append) {
  for (let number = 1; !isOver; ++number) {
    try {
      await client.set(`seen:${name}`, (await client.get('version')) ?? '0');
      await append('writes', `${name}:${number}`);
      acknowledged.push(`${name}:${number}`);
    } catch {
      // The next round shows whether the client has recovered.
    }
    await pause(10);
  }
}

async function withNodeRedis(name, options) {
  const client = createClient({ socket, RESP: 3, database: 3, ...login, ...options });
  await client.on('error', () => {}).connect();
  await work(name, client, (key, entry) => client.rPush(key, entry));
  client.destroy();
}

async function withIoredis(name) {
  const client = new Redis({ ...socket, db: 3, ...login }).on('error', () => {});
  await work(name, client, (key, entry) => client.rpush(key, entry));
  client.disconnect();
}

await Promise.all([
  withIoredis('ioredis'),
  withNodeRedis('node-redis', {}),
  withNodeRedis('node-redis-caching', { clientSideCache: { ttl: 0, maxEntries: 0 } }),
]);
console.log(acknowledged.join('\n'));
