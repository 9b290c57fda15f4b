import { once } from 'node:events';
import type * as Library from '../../../src/index.ts';

export interface Settings {
  readonly options: Library.NodeOptions;
  readonly isCandidate: boolean;
}

// The package as it is shipped. A literal would make the type check depend on a build.
const PACKAGE = 'bellwether';
const { createNode } = (await import(PACKAGE)) as typeof Library;

const { options, isCandidate } = JSON.parse(process.argv[2]!) as Settings;
const node = await createNode(options);
process.on('SIGTERM', () => void node.close());

function tell({ name, state }: Library.Member): void {
  if (state === 'alive' || state === 'failed') console.log(`${state} ${name}`);
}
node.members.forEach(tell);
node.on('member', ({ member }) => tell(member));

console.log('ready');
if (isCandidate)
  await node.lead('bench', async ({ signal }) => {
    console.log('leader');
    await once(signal, 'abort');
    console.log('follower');
  });
