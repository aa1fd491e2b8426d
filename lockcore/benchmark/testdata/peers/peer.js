// Takes one lock with one library, as an application would:
//
//	node peer.js LIBRARY NAME PORT…
//
// When it has the lock it prints as JSON what the library knows of it. When
// standard input ends it releases the lock with the library, and ends.
const IORedis = require('ioredis');

const ttl = 60000;
const patient = { retryCount: -1, retryDelay: 20, retryJitter: 10 };

// Version 5 and its fork would also try for ever to release what they have lost.
async function redlock(redlock, key) {
  const lock = await redlock.acquire([key], ttl);
  return { key, token: lock.value, release: () => redlock.release(lock, { retryCount: 0 }) };
}

const libraries = {
  async redlock4(clients, key) {
    const Redlock = require('redlock4');
    const lock = await new Redlock(clients, patient).lock(key, ttl);
    return { key, token: lock.value, release: () => lock.unlock() };
  },

  async redlock5(clients, key) {
    const { default: Redlock } = require('redlock');
    return redlock(new Redlock(clients, patient), key);
  },

  async sesamecare(clients, key) {
    const { Redlock } = require('@sesamecare-oss/redlock');
    return redlock(new Redlock(clients, patient), key);
  },

  async mutex(clients, name) {
    const { RedlockMutex } = require('redis-semaphore');
    const mutex = new RedlockMutex(clients, name, { acquireTimeout: ttl });
    await mutex.acquire();
    return { key: `mutex:${name}`, token: mutex.identifier, release: () => mutex.release() };
  },

  async semaphore([client], name) {
    const { Semaphore } = require('redis-semaphore');
    const semaphore = new Semaphore(client, name, 1, { acquireTimeout: ttl });
    await semaphore.acquire();
    return { key: `semaphore:${name}`, token: semaphore.identifier, release: () => semaphore.release() };
  },

  async errorception([client], name) {
    const url = `redis://127.0.0.1:${client.options.port}`;
    const own = await require('redis4').createClient({ url }).connect();
    const release = await require('redis-lock')(own, 20)(name, ttl);
    const key = `lock.${name}`;
    return { key, token: await client.get(key), release };
  },

  async warlock([client], name) {
    const warlock = require('node-redis-warlock')(client);
    const unlock = await new Promise((resolve, reject) => {
      warlock.optimistic(name, ttl, Infinity, 20, (err, unlock) => (err ? reject(err) : resolve(unlock)));
    });
    const key = warlock.makeKey(name);
    return { key, token: await client.get(key), release: () => new Promise((resolve) => unlock(resolve)) };
  },

  // A job has a lock while a worker runs it. Whoever comes second waits for the
  // same job, which the queue gives to another when its lock is lost.
  async bullmq([client], name) {
    const { Queue, Worker } = require('bullmq');
    const connection = { host: '127.0.0.1', port: client.options.port };
    const owner = `worker-${process.pid}`;
    await new Queue(name, { connection }).add('work', {}, { jobId: 'job' });
    return new Promise((resolve) => {
      const work = (job, token) => new Promise((finish) => {
        const release = () => { finish(); return worker.close(); };
        resolve({ key: `bull:${name}:${job.id}:lock`, token, owner, release });
      });
      const worker = new Worker(name, work, { connection, name: owner, stalledInterval: 100 });
      worker.on('error', () => {}); // that the lock was lost
    });
  },

  // BullMQ with a prefix and a token of the application's, which fetches jobs by itself.
  async manual([client], name) {
    const { Queue, Worker } = require('bullmq');
    const options = { connection: { host: '127.0.0.1', port: client.options.port }, prefix: 'shop' };
    const token = `token of ${process.pid}`;
    await new Queue(name, options).add('work', {}, { jobId: 'job' });
    const worker = new Worker(name, null, { ...options, stalledInterval: 100, lockDuration: ttl });
    await worker.startStalledCheckTimer();
    let job;
    while (!job) job = await worker.getNextJob(token);
    return { key: `shop:${name}:${job.id}:lock`, token, release: () => job.moveToCompleted('', token, false) };
  },

  async bull([client], name) {
    const Bull = require('bull');
    const queue = new Bull(name, { redis: { port: client.options.port }, settings: { stalledInterval: 100 } });
    queue.on('error', () => {});
    await queue.add({}, { jobId: 'job' });
    return new Promise((resolve) => {
      queue.process((job) => new Promise((finish) => {
        const release = () => { finish(); return queue.close(); };
        resolve({ key: job.lockKey(), token: queue.token, owner: queue.token, release });
      }));
    });
  },
};

(async () => {
  const [library, name, ...ports] = process.argv.slice(2);
  const clients = ports.map((port) => new IORedis(Number(port), '127.0.0.1'));
  const { release, ...lock } = await libraries[library](clients, name);
  console.log(JSON.stringify(lock));
  process.stdin.resume().on('end', async () => {
    try {
      await release();
    } catch { } // some say so when they have lost the lock
    process.exit();
  });
})();
