import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { it } from 'vitest';
import { ROOT } from '../../support/source.ts';

const programOf = (worker) => `
  import cluster from 'node:cluster';
  import { once } from 'node:events';
  import { setTimeout as sleep } from 'node:timers/promises';
  import { createNode } from '${join(ROOT, 'dist/index.js')}';
  const options = { name: 'a', voters: ['a'], bind: '127.0.0.1:0' };
  let node;
  async function drain() {
    await sleep(7_000);
    await node.withLock('position', (lease) => lease.save('42'));
    console.log('saved');
    await node.close();
  }
  if (cluster.isPrimary) {
    const worker = cluster.fork().on('message', () => worker.disconnect());
    worker.on('exit', (code) => console.log('exit', code));
    worker.on('message', async ({ seed }) => {
      if (seed === undefined) return;
      const standby = await createNode({ ...options, name: 'b', seeds: [seed] });
      void standby.lead('job', () => {});
      worker.on('exit', () => standby.close());
    });
  } else {
    setTimeout(() => process.exit(9), 80_000).unref();
    ${worker};
    if (!cluster.worker.exitedAfterDisconnect) process.send('up');
  }`;

const START = 'node = await createNode(options)';
const CJS = `await import('${join(ROOT, 'dist/cjs/index.cjs')}')`;

it.concurrent.for([
  [
    'warns if its listener leaves the node open',
    `${START}; process.on('disconnect', () => {});
    node.on('warning', ({ code }) => code === 'worker-disconnected' && (console.log(code), node.close()))`,
    'worker-disconnected\n',
  ],
  [
    'hands its jobs over if its listener leaves the node open',
    `${START}; process.on('disconnect', () => {});
    await new Promise((leads) => node.lead('job', leads));
    node.on('lost', ({ reason }) => (console.log(reason), node.close()));
    process.send({ seed: node.self.address }); await once(process, 'disconnect')`,
    'handover\n',
  ],
  ['drains in a later listener', `${START}; process.on('disconnect', drain)`, 'saved\n'],
  ['drains in an earlier one', `process.once('disconnect', drain); ${START}`, 'saved\n'],
  ['drains in one on its Worker', `${START}; cluster.worker.once('disconnect', drain)`, 'saved\n'],
  [
    'drains if the event comes during the start',
    `process.once('disconnect', drain); const started = createNode(options);
    cluster.worker.disconnect(); node = await started`,
    'saved\n',
  ],
  [
    'ends without a listener, with several nodes and copies of the library',
    `${START}; ${START}; await (${CJS}).createNode(options)`,
    '',
  ],
  [
    'ends if its listener comes too late',
    `process.send('up'); await once(process, 'disconnect'); ${START}; process.once('disconnect', drain)`,
    '',
  ],
])(
  'a disconnected worker %s',
  { timeout: 90_000 },
  async ([, worker, said], { expect, onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), 'disconnect-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'main.mjs'), programOf(worker));
    const { stdout, stderr } = await promisify(execFile)(process.execPath, ['main.mjs'], {
      cwd: folder,
    });
    expect(stdout, stderr).toBe(`${said}exit 0\n`);
  },
);
