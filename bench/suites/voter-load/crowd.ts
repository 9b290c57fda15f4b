import { setTimeout as sleep } from 'node:timers/promises';
import type * as Library from '../../../src/index.ts';
import { VOTERS, compete } from './workload.ts';

// A process with some nodes, each with a socket of its own.

const JOINING_TOGETHER = 25;
/** The share of the time for which the event loop is busy, or waits for a core. */
const CALM = 0.6;

const { createNode } = (await import(process.argv[3]!)) as typeof Library;

const nodes = JSON.parse(process.argv[2]!) as readonly Library.NodeOptions[];
const areCandidates = process.argv[4] === 'true';

// Each join makes all nodes gossip, and here they share a few cores. So some join together, which
// few datagrams can tell, and the next ones wait until that is over.
for (let first = 0; first < nodes.length; first += JOINING_TOGETHER) {
  await Promise.all(nodes.slice(first, first + JOINING_TOGETHER).map(join));
  await untilCalm();
}
console.log('calm');

async function join(options: Library.NodeOptions): Promise<void> {
  const node = await createNode(options);
  // At once, as a service does. Later, each node's list of jobs would be gossip of its own.
  if (areCandidates) compete(node, console.log);
  if (options.name !== VOTERS[0]) return;
  node.on('member', ({ member }) => {
    if (member.state !== 'alive') console.log('suspected');
  });
}

async function untilCalm(): Promise<void> {
  for (;;) {
    const before = performance.eventLoopUtilization();
    await sleep(1_000);
    if (performance.eventLoopUtilization(before).utilization < CALM) return;
  }
}
