// echo a b c | xargs -n1 -P3 node examples/migration.mjs
//
// Three nodes start together. The first to get the lock migrates the database, and the others wait for it.
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createNode } from 'bellwether';

const ports = { a: 4001, b: 4002, c: 4003 }; // here, all three nodes run on one machine
const name = process.argv[2];
const MIGRATED = process.env.MIGRATED ?? 'migrated.txt'; // stands for a table; delete it to start anew

const node = await createNode({
  name,
  bind: `127.0.0.1:${ports[name]}`,
  voters: Object.keys(ports),
  seeds: Object.values(ports).map((port) => `127.0.0.1:${port}`),
  logger: console,
});

// The function runs on every node, in turn, so it must check what is left to do.
await node.withLock(
  'migrations',
  async ({ signal, assertHeld }) => {
    if (existsSync(MIGRATED)) return;
    console.log(`${name} migrates the database`);
    await sleep(1_000, null, { signal });
    assertHeld();
    writeFileSync(MIGRATED, 'version 2\n');
  },
  { waitMs: 60_000 },
);

console.log(`${name} serves requests`); // the node stays open, because the others need its vote
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => node.close());
