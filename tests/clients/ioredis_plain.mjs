// ioredis as for one server, through a proxy: each round is a number on a line, each failure one
// line of errors.
import Redis from 'ioredis';

import { goOn } from './plain_rounds.mjs';

const client = new Redis({ port: Number(process.argv[2]), host: '127.0.0.1' });
client.on('error', (error) => console.error(String(error)));
await goOn(async (number) => {
  const values = { [`a${number}`]: number, [`b${number}`]: number, [`c${number}`]: number };
  await client.mset(values);
  const read = await client.mget(Object.keys(values));
  const piped = await client.pipeline().set(`d${number}`, number).get(`d${number}`).exec();
  for (const [error] of piped) if (error) throw error; // a pipeline returns its errors
  const done = await client.multi().set(`{t}${number}`, number).incr(`{t}${number}`).exec();
  return [...read, piped[1][1], done[1][1] - 1];
});
