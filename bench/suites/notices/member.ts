import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type * as Library from '../../../src/index.ts';
import { createNode } from '../../support/shipped.ts';

// A member that obeys the lines `send TEXT`, `flood MS BYTES LISTENER_MS`, `count` and `lead`.

/** More than may be under way, so some are always refused and try again. */
const FLOOD_LOOPS = 1_010;
const node = await createNode(JSON.parse(process.argv[2]!) as Library.NodeOptions);

function tell({ name, state }: Library.Member): void {
  if (state === 'alive' || state === 'failed') console.log(`${state} ${name}`);
}
node.members.forEach(tell);
node.on('member', ({ member }) => tell(member));
node.on('elected', () => console.log('leader'));
node.on('lost', () => console.log('lost'));

let heardCount = 0;
const never = new Int32Array(new SharedArrayBuffer(4));
node.subscribe('timed', ({ text }) => console.log(`heard ${text}`));
node.subscribe('flood', ({ from, text }) => {
  if (from !== node.name) heardCount += 1;
  if (!text.startsWith('0')) Atomics.wait(never, 0, 0, Number(text));
});

function flood(forMs: number, bytes: number, listenerMs: number): void {
  const endMs = performance.now() + forMs;
  const text = String(listenerMs).padEnd(bytes);
  const loop = async (): Promise<void> => {
    while (performance.now() < endMs)
      await node.broadcast('flood', text).catch((error: Library.BellwetherError) => {
        if (error.code !== 'ERR_BUSY') throw error;
        return new Promise((done) => setTimeout(done, 100));
      });
  };
  for (let i = 0; i < FLOOD_LOOPS; i += 1) void loop();
}

createInterface({ input: process.stdin }).on('line', (line) => {
  const [order, ...args] = line.split(' ');
  if (order === 'send') void node.broadcast('timed', args[0]);
  if (order === 'flood') flood(Number(args[0]), Number(args[1]), Number(args[2]));
  if (order === 'count') console.log(`count ${heardCount}`);
  if (order === 'lead')
    void node.lead(node.name, ({ signal }) => signal.aborted || once(signal, 'abort'));
});
