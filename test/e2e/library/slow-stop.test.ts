import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { ROOMY } from '../../support/roomy.ts';
import { ROOT } from '../../support/source.ts';

/** Runs a program whose only voter is `node`. @returns What it printed. */
async function run(options, program) {
  const source = `
    import { setTimeout as sleep } from 'node:timers/promises';
    import { createNode } from 'bellwether';
    const options = { name: 'a', voters: ['a'], bind: '127.0.0.1:0', ...${JSON.stringify({ ...ROOMY, ...options })} };
    const node = await createNode(options);
    const begun = (job) => new Promise((done) => void node.lead('job', (lease) => (done(), job(lease))));
    ${program}`;
  const args = ['--input-type=module', '--eval', source];
  return promisify(execFile)(process.execPath, args, { cwd: ROOT });
}

describe.concurrent.each([{}, { maxBlockMs: false }])('after close, with %j', (options) => {
  it('a job that hangs keeps no process alive', { tags: 'slow' }, async () => {
    const { stdout } = await run(
      options,
      `await begun(() => new Promise(() => {}));
      await node.close();
      console.log('closed', node.isClosed);`,
    );
    expect(stdout).toBe('closed true\n');
  });

  it('a slow job can still save, and its process then ends', { tags: 'slow' }, async () => {
    const { stdout, stderr } = await run(
      options,
      `await begun(async (lease) => {
        await new Promise((done) => node.on('closed', done));
        await sleep(500);
        await lease.save('late');
        console.log(await lease.saved());
      });
      await node.close();`,
    );
    expect(stdout).toBe('late\n');
    expect(stderr.match(/slow-to-stop/g)).toHaveLength(1);
  });

  it('a new node gets the name and the port of one that lingers', { tags: 'slow' }, async () => {
    const { stdout } = await run(
      options,
      `await begun(() => new Promise(() => {}));
      const bind = node.self.address;
      await node.close();
      const next = await createNode({ ...options, bind });
      console.log(await next.withLock('job', () => 'led'));
      await next.close();`,
    );
    expect(stdout).toBe('led\n');
  });
});
