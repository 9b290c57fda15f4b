import { Redis } from 'ioredis';
import { Mutex } from 'redis-semaphore';

export interface Settings {
  readonly host: string;
  readonly leaseMs: number;
}

const { host, leaseMs } = JSON.parse(process.argv[2]!) as Settings;
const mutex = new Mutex(new Redis({ host }), 'bench', {
  lockTimeout: leaseMs,
  acquireTimeout: Infinity,
  onLockLost: () => {
    console.log('follower');
    process.exit(1); // the suite starts a new candidate
  },
});
process.on('SIGTERM', () => {
  console.log('follower');
  void mutex.release().then(() => process.exit());
});
console.log('ready');
await mutex.acquire();
console.log('leader');
