// Clients of node-redis that count through a load balancer until the standard input ends. The
// argument is the port. Each error, and each count that is not the next one, is printed.
import { createClient } from 'redis';

const port = Number(process.argv[2]);
let isOver = false;
process.stdin.on('end', () => { isOver = true; }).resume();

async function count(key, pipelined, options) {
  const client = createClient({ socket: { port, host: '127.0.0.1' }, RESP: 3, ...options });
  client.on('error', (error) => console.log(`${key}: ${error}`));
  await client.connect();
  for (let expected = 1; !isOver;) {
    const sent = Array.from({ length: pipelined }, () => client.incr(key));
    for (const reply of await Promise.all(sent)) {
      if (reply !== expected) console.log(`${key}: ${reply} instead of ${expected}`);
      expected = reply + 1;
    }
  }
  await client.close();
}

await Promise.all([
  count('single', 1, {}),
  count('pipelined', 20, {}),
  count('other-database', 1, { database: 3 }),
  count('without-address', 5, { maintEndpointType: 'none' }),
]);
