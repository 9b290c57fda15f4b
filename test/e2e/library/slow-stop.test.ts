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

describe.concurrent.each([{}, { maxBlockMs: false }])('close, with %j,', (options) => {
  it('ends beside a job that can never end', { tags: 'slow' }, async () => {
    const { stdout } = await run(
      options,
      `await begun(() => new Promise(() => {}));
      await node.close();
      console.log('closed', node.isClosed);`,
    );
    expect(stdout).toBe('closed true\n');
  });

  it('also ends on the voters of that process which stay for it', { tags: 'slow' }, async () => {
    const { stdout } = await run(
      { ...options, voters: ['a', 'b'] },
      `const other = await createNode({ ...options, name: 'b', seeds: [node.self.address] });
      await begun(() => new Promise(() => {}));
      await Promise.all([node.close(), other.close()]);
      console.log('closed');`,
    );
    expect(stdout).toBe('closed\n');
  });

  it('waits for a slow job, which can still save', { tags: 'slow' }, async () => {
    const { stdout, stderr } = await run(
      options,
      `const alive = setInterval(() => {}, 1_000);
      await begun(async (lease) => {
        await new Promise((done) => node.on('warning', ({ code }) => code === 'slow-to-stop' && done()));
        clearInterval(alive);
        await lease.save('late');
        console.log(await lease.saved());
      });
      await node.close();
      console.log('closed');`,
    );
    expect(stdout).toBe('late\nclosed\n');
    expect(stderr.match(/slow-to-stop/g)).toHaveLength(1);
  });

  it('keeps its name from a new node until it has ended', { tags: 'slow' }, async () => {
    const { stdout } = await run(
      options,
      `const alive = setInterval(() => {}, 1_000);
      const end = Promise.withResolvers();
      await begun(() => end.promise);
      void node.close();
      console.log(await createNode(options).catch(({ code, details }) => code + ' ' + details.election));
      const opening = createNode(options);
      end.resolve();
      const next = await opening;
      console.log(node.isClosed, await next.withLock('job', () => 'led'));
      await next.close();
      clearInterval(alive);`,
    );
    expect(stdout).toBe('ERR_BUSY job\ntrue led\n');
  });

  it('does not wait for a release if nothing is left to run', async () => {
    const { stdout } = await run(
      options,
      `await node.campaign('job');
      node.on('warning', ({ code, details }) => details.waitMs === 0 && console.log(code));
      await node.close();`,
    );
    expect(stdout).toBe('lease-not-released\n');
  });

  it('is not needed for the exit to abort the signals', async () => {
    const { stdout } = await run(
      options,
      `const { writeSync } = await import('node:fs');
      const job = ({ signal }) => {
        signal.onabort = () => writeSync(1, 'aborted');
        process.exit();
      };
      await node.schedule('job', '* * * * * *', job);`,
    );
    expect(stdout).toBe('aborted');
  });

  it('and a listener of such a signal does not change the exit code', async () => {
    const { stdout } = await run(
      options,
      `const { writeSync } = await import('node:fs');
      const { signal } = await node.campaign('job');
      signal.addEventListener('abort', () => process.exit(1));
      process.on('exit', (code) => writeSync(1, 'ended with ' + code));
      process.exit(0);`,
    );
    expect(stdout).toBe('ended with 0');
  });

  it('makes a run interrupted that has thrown after the stop signal', async () => {
    const { stdout } = await run(
      options,
      `const { execSync } = await import('node:child_process');
      process.once('SIGTERM', () => setTimeout(() => node.close(), 200));
      node.on('run', ({ outcome }) => outcome !== 'skipped' && console.log(outcome));
      await node.schedule('job', '* * * * * *', () => execSync('kill $PPID; kill $$'));`,
    );
    expect(stdout).toBe('interrupted\n');
  });

  it('does so too if the event loop is slow to handle the signal', async () => {
    const { stdout } = await run(
      options,
      `const { execSync } = await import('node:child_process');
      process.once('SIGTERM', () => setTimeout(() => node.close(), 200));
      node.on('run', ({ outcome }) => outcome !== 'skipped' && console.log(outcome));
      await node.schedule('job', '* * * * * *', async () => {
        await (await import('node:fs/promises')).stat('.'); // goes on in the phase that polls
        setImmediate(() => execSync('sleep 0.1'));
        execSync('kill $PPID; kill $$');
      });`,
    );
    expect(stdout).toBe('interrupted\n');
  });
});

it('a run could have noticed its abort if the runtime hides how signals are used', async () => {
  const { stdout } = await run(
    { drainTimeoutMs: 5_000 },
    `AbortSignal.any = () => new AbortController().signal;
    node.on('run', ({ outcome }) => outcome !== 'skipped' && console.log(outcome));
    await node.schedule('job', '* * * * * *', () => (void node.close(), sleep(100)));`,
  );
  expect(stdout).toBe('interrupted\n');
});
