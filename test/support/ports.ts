import { createServer } from 'node:net';

/** `fetch` refuses some ports, the highest of which is 10,080. */
const FIRST = 10_100;
const RANGE = 1_000;
const RANGES = 22;

/**
 * A process owns a range for as long as it listens on its first port. `VITEST_POOL_ID` would not
 * keep ranges apart: two workers can have the same one, even within one run.
 */
async function claimRange(): Promise<number> {
  for (let i = 0; i < RANGES; i += 1) {
    const port = FIRST + ((process.pid + i) % RANGES) * RANGE;
    const isOurs = await new Promise<boolean>((resolve) => {
      const server = createServer().unref();
      server.once('error', () => resolve(false)).listen(port, '127.0.0.1', () => resolve(true));
    });
    if (isOurs) return port;
  }
  throw new Error('no range of ports is free');
}

let next = await claimRange();

/** The first of ten free ports. They are below 32,768: the system gives higher ones to others. */
export const freePorts = (): number => (next += 10);
