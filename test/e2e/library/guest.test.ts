import { AsyncLocalStorage } from 'node:async_hooks';
import { spawnSync } from 'node:child_process';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createNode } from '../../../dist/index.js';
import { ROOT } from '../../support/source.ts';
import { ROOMY } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

const ALONE = { name: 'a', voters: ['a'], bind: '127.0.0.1:0', ...ROOMY };

describe.each([{}, { maxBlockMs: 60_000 }])('a real node with %j', (options) => {
  async function start(more = {}) {
    const node = await createNode({ ...ALONE, ...options, ...more });
    onTestFinished(() => node.close());
    return node;
  }

  it("keeps a request's context in its lock, and out of events and the log", async () => {
    const context = new AsyncLocalStorage();
    const seen = new Set();
    const note = (where) => () => void seen.add(`${where} ${String(context.getStore())}`);
    const log = note('log');
    const logger = { debug: log, info: log, warn: log, error: log };
    const node = await context.run('start', () => start({ logger }));
    for (const event of ['elected', 'lost', 'member']) node.on(event, note('event'));
    const request = (id) =>
      context.run(id, () => {
        node.setTags({ id });
        return node.withLock('order', () => context.getStore());
      });
    expect(await Promise.all(['1', '2'].map(request))).toEqual(['1', '2']);
    expect(seen).toEqual(new Set(['log start', 'event start']));
  });

  it('works under fake timers, and after them', { tags: 'slow' }, async () => {
    onTestFinished(() => void vi.useRealTimers());
    vi.useFakeTimers({ now: 0 });
    const node = await start();
    const isKept = await node.withLock('order', async (lease) => {
      vi.advanceTimersByTime(3_600_000);
      const second = node.withLock('order', () => {}, { waitMs: 20 });
      await expect(second).rejects.toMatchObject({ code: 'ERR_TIMEOUT' });
      return lease.held;
    });
    expect(isKept).toBe(true);
    vi.useRealTimers();
    const { due } = await new Promise((ran) => void node.schedule('tick', '* * * * * *', ran));
    expect(Math.abs(due - Date.now())).toBeLessThan(30_000);
  });
});

it.each([
  ['', 'fake-timers: '],
  ['mock.timers.reset()', 'started'],
])(
  'a library that was loaded under fake timers says so, unless they are gone: %s',
  (then, said) => {
    const program = `
    const { mock } = await import('node:test');
    mock.timers.enable();
    const { createNode } = await import('bellwether');
    ${then}
    console.error = (line) => process.stdout.write(line, () => process.exit());
    await createNode(${JSON.stringify(ALONE)});
    console.error('started');`;
    const args = ['--no-warnings', '--input-type=module', '--eval', program];
    const { stdout } = spawnSync(process.execPath, args, { cwd: ROOT, timeout: WAIT_MS });
    expect(String(stdout)).toMatch(new RegExp(`^(bellwether: )?${said}`));
  },
);

it('a failed run is reported if only setImmediate was faked when the library was loaded', () => {
  const program = `
    const { mock } = await import('node:test');
    mock.timers.enable({ apis: ['setImmediate'] });
    const { createNode } = await import('bellwether');
    mock.timers.reset();
    const node = await createNode(${JSON.stringify(ALONE)});
    node.on('run', ({ outcome }) => outcome === 'failed' && process.exit(7));
    node.schedule('tick', '* * * * * *', () => Promise.reject(new Error('broken')));`;
  const args = ['--input-type=module', '--eval', program];
  expect(spawnSync(process.execPath, args, { cwd: ROOT, timeout: WAIT_MS }).status).toBe(7);
});

it('a node closes while process.nextTick is faked', () => {
  const program = `
    const { createNode } = await import('bellwether');
    const node = await createNode(${JSON.stringify(ALONE)});
    process.nextTick = () => {};
    await node.close();
    process.exit(7);`;
  const args = ['--input-type=module', '--eval', program];
  expect(spawnSync(process.execPath, args, { cwd: ROOT, timeout: WAIT_MS }).status).toBe(7);
});
