import { once } from 'node:events';
import type * as Library from '../../../src/index.ts';

export interface Settings {
  readonly options: Library.NodeOptions;
  readonly isCandidate: boolean;
  /** The URL of another build. */
  readonly library?: string | undefined;
}

const { options, isCandidate, library } = JSON.parse(process.argv[2]!) as Settings;
const { createNode } =
  library === undefined
    ? await import('../../support/shipped.ts')
    : ((await import(library)) as typeof Library);
const node = await createNode(options);
process.on('SIGTERM', () => void node.close());

function tell({ name, state }: Library.Member): void {
  if (state === 'alive' || state === 'failed') console.log(`${state} ${name}`);
}
node.members.forEach(tell);
node.on('member', ({ member }) => tell(member));

/** Objects that stay alive, and so survive into the old generation: about 200 MB. */
const LIVE_OBJECTS = 2_000_000;
let leads = false;

// From this signal on, the leader's job keeps a large heap and replaces it as fast as it can.
process.on('SIGUSR2', () => {
  const heap: object[] = [];
  let count = 0;
  const work = (): void => {
    if (!leads) return void setTimeout(work, 100);
    for (const end = count + 20_000; count < end; count += 1)
      heap[count % LIVE_OBJECTS] = { count, text: `reading ${count}`, values: [count] };
    setImmediate(work);
  };
  work();
});

console.log('ready');
if (isCandidate)
  await node.lead('bench', async ({ signal }) => {
    console.log('leader');
    leads = true;
    await once(signal, 'abort');
    leads = false;
    console.log('follower');
  });
