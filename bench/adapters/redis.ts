import { versionOf } from '../support/results.ts';
import type { Settings } from './programs/redis-lock.ts';
import { type ElectionSystem, LEASE_MS, debianVersion, nodeProgram } from './system.ts';

export const redisLock: ElectionSystem = {
  title: 'Redis lock',
  settings:
    "One server without a replica, and redis-semaphore's `Mutex` with a `lockTimeout` of 2 s. By " +
    'its defaults, the holder renews every 1.6 s and the others poll every 10 ms.',
  versions: () => ({
    Redis: debianVersion('redis-server'),
    'redis-semaphore': versionOf('bench/node_modules/redis-semaphore'),
  }),
  serverCount: 1,
  server: ({ host, folder }) => [
    ...['redis-server', '--bind', host.address],
    ...['--protected-mode', 'no', '--dir', folder],
  ],
  candidate: ({ servers }) =>
    nodeProgram('redis-lock', { host: servers[0]!.address, leaseMs: LEASE_MS } satisfies Settings),
};
