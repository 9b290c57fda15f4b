import type * as Library from '../../../src/index.ts';
import { VOTERS, compete } from './workload.ts';

// A process with some nodes, each with a socket of its own.

const { createNode } = (await import(process.argv[3]!)) as typeof Library;

const nodes = JSON.parse(process.argv[2]!) as readonly Library.NodeOptions[];
const areCandidates = process.argv[4] === 'true';

await Promise.all(nodes.map(join));
console.log('started');

async function join(options: Library.NodeOptions): Promise<void> {
  const node = await createNode(options);
  // At once, as a service does. Later, each node's list of jobs would be gossip of its own.
  if (areCandidates) compete(node, console.log);
  if (options.name !== VOTERS[0]) return;
  node.on('member', ({ member }) => {
    if (member.state !== 'alive') console.log('suspected');
  });
}
