// echo box-1 box-2 witness | xargs -n1 -P3 node examples/two-boxes.mjs
//
// One of two boxes is active. The witness, which can be any small third device, never does the work. It only votes, so
// that a box that has lost contact with the other one knows whether it may go on.
import { once } from 'node:events';
import { createNode } from 'bellwether';

const ports = { 'box-1': 4001, 'box-2': 4002, witness: 4003 }; // here, all three nodes run on one machine
const name = process.argv[2];

const node = await createNode({
  name,
  role: name === 'witness' ? 'witness' : 'candidate',
  bind: `127.0.0.1:${ports[name]}`,
  voters: Object.keys(ports),
  seeds: Object.values(ports).map((port) => `127.0.0.1:${port}`),
  logger: console,
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => node.close());

if (name !== 'witness')
  void node.lead('plant', async ({ signal }) => {
    console.log(`${name} is active`);
    if (!signal.aborted) await once(signal, 'abort');
    console.log(`${name} is on standby`);
  });
