// BullMQ with its defaults, as tests/lib/applications.py runs it. The argument "work" starts a worker.
import assert from 'node:assert';
import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Queue, QueueEvents, Worker } from 'bullmq';

const connection = { url: process.env.REDIS_URL };

const modes = {
  work() {
    new Worker('jobs', async ({ data }) => {
      appendFileSync(process.env.RUNS_FILE, `${data.number}\n`);
      return -data.number;
    }, { connection });
  },

  async check() {
    const queue = new Queue('jobs', { connection });
    // Reading from the start of the stream cannot miss the event of a job that finishes at once.
    const events = new QueueEvents('jobs', { connection, lastEventId: '0' });
    for (let number = 1; number <= 5; number++) {
      const job = await queue.add('record', { number });
      assert.equal(await job.waitUntilFinished(events), -number);
    }
    process.exit(0);
  },

  async produce() {
    const queue = new Queue('jobs', { connection });
    for await (const line of createInterface({ input: process.stdin })) {
      try {
        await queue.add('record', { number: Number(line) });
        console.log(`acknowledged ${line}`);
      } catch (error) {
        console.log(`failed ${line} ${error}`);
      }
    }
  },
};

await modes[process.argv[2]]();
