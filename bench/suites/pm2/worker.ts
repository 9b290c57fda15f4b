import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Library from '../../../src/index.ts';

// The suite copies this program to each host. Its work is to append to a file that all share.
const PACKAGE = 'bellwether';
const { createNode } = (await import(PACKAGE)) as typeof Library;

const [record, ...machines] = process.argv.slice(2);
const node = await createNode({
  voters: machines,
  seeds: machines,
  keyFile: 'cluster.key',
  stateDir: 'state',
  multiProcess: true,
  logger: console,
});
const stop = (): void => void node.close().then(() => process.exit());
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, stop);

await node.lead('worker', async ({ signal }) => {
  while (!signal.aborted) {
    const nowMs = Number(process.hrtime.bigint()) / 1e6;
    appendFileSync(record!, `${nowMs} ${process.pid} ${node.name}\n`);
    await sleep(20, null, { signal });
  }
});
