// ioredis on one of several active sites, until its input ends. It then prints how many increments
// of "sum:ioredis" it has sent, and how many were acknowledged.
import Redis from 'ioredis';

const client = new Redis({
  host: process.argv[2], port: Number(process.argv[3]), commandTimeout: 3000,
  enableOfflineQueue: false, autoResendUnfulfilledCommands: false,
});
client.on('error', () => {});
let isOver = false, sent = 0, acknowledged = 0;
process.stdin.on('end', () => { isOver = true; }).resume();
while (!isOver) {
  const name = Math.floor(Math.random() * 20);
  try {
    if (client.status === 'ready') {
      sent += 1;
      await client.multi().incr('sum:ioredis').lpush('recent', name).ltrim('recent', 0, 9).exec();
      acknowledged += 1;
      await client.pipeline().zincrby('scores', 0.1, name).pfadd('visitors', sent).exec();
    }
  } catch {
    // the site is dead or frozen
  }
  await new Promise((resolve) => { setTimeout(resolve, 20); });
}
console.log(sent, acknowledged);
client.disconnect();
