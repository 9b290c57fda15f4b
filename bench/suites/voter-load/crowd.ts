import { setTimeout as sleep } from 'node:timers/promises';
import type * as Library from '../../../src/index.ts';
import { compete } from './workload.ts';

// A process with some nodes, each with a socket of its own. SIGUSR2 makes them candidates.

const JOINING_TOGETHER = 10;
/** The share of the time for which the event loop is busy. */
const CALM = 0.25;

// The package as it is shipped. A literal would make the type check depend on a build.
const PACKAGE = 'bellwether';
const { createNode } = (await import(PACKAGE)) as typeof Library;

const nodes = JSON.parse(process.argv[2]!) as readonly Library.NodeOptions[];
const joined: Library.ClusterNode[] = [];
process.on('SIGUSR2', () => joined.forEach((node) => compete(node, console.log)));

// Each join makes all nodes gossip, and here they share a few cores. So a few join together, which
// one datagram can tell, and the next ones wait until that is over.
for (let first = 0; first < nodes.length; first += JOINING_TOGETHER) {
  await Promise.all(nodes.slice(first, first + JOINING_TOGETHER).map(join));
  await untilCalm();
}
console.log('calm');

async function join(options: Library.NodeOptions): Promise<void> {
  joined.push(await createNode(options));
}

async function untilCalm(): Promise<void> {
  for (;;) {
    const before = performance.eventLoopUtilization();
    await sleep(1_000);
    if (performance.eventLoopUtilization(before).utilization < CALM) return;
  }
}
