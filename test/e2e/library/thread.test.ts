import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import * as esbuild from 'esbuild';
import { afterAll, describe, expect, it } from 'vitest';
import { internalsOf } from '../../../src/api/internals.ts';
import { createNode } from '../../../src/index.ts';
import { READ_ONLY } from '../../support/permissions.ts';
import { ROOMY } from '../../support/roomy.ts';

const SERVICE = fileURLToPath(new URL('../fixtures/threaded.mjs', import.meta.url));
/** A folder from which neither node_modules nor this package can be found. */
const dir = mkdtempSync(join(tmpdir(), 'thread-'));
afterAll(() => rmSync(dir, { recursive: true }));

/** Resolves when the process has ended by itself, so nothing of the node may keep it alive. */
const run = (args, env = {}) =>
  new Promise((resolve) => {
    execFile(process.execPath, args, { env: { ...process.env, ...env } }, (error, stdout, stderr) =>
      resolve({ end: error?.signal ?? error?.code ?? 0, stdout: stdout.trim(), stderr }),
    );
  });
const service = (what, options = {}, env = {}) =>
  run([SERVICE, what, JSON.stringify(options)], env);

describe.concurrent('a service whose node has a thread', () => {
  it.each(['esm', 'cjs'])(
    'keeps its lease through a block, in one bundled file (%s)',
    { tags: 'slow' },
    async (format) => {
      const outfile = join(dir, format === 'esm' ? 'service.mjs' : 'service.cjs');
      const settings = { bundle: true, platform: 'node', minify: true, logLevel: 'error' };
      await esbuild.build({ entryPoints: [SERVICE], outfile, format, ...settings });
      expect(await run([outfile])).toEqual({ end: 0, stdout: 'held true, alive', stderr: '' });
    },
  );

  it(
    'learns inside synchronous code that it has blocked for too long',
    { tags: 'slow' },
    async () => {
      const ended = await service('hangs', { maxBlockMs: 500 });
      expect(ended).toMatchObject({ end: 0, stdout: 'blocked, ready false' });
    },
  );

  it(
    'is killed by onOverrun when the lease of a hanging job has run out',
    { tags: 'slow' },
    async () => {
      const ended = await service('hangs for ever', { maxBlockMs: 500, onOverrun: 'exit' });
      expect(ended).toMatchObject({ end: 'SIGKILL', stdout: 'leads' });
    },
  );

  it(
    'takes a jump of the wall clock for a suspend without asking the thread',
    { tags: 'slow' },
    async () => {
      expect(await service('sees the clock jump')).toMatchObject({ end: 0, stdout: 'held false' });
    },
  );

  it('stops its jobs and closes when the thread dies', { tags: 'slow' }, async () => {
    const { end, stdout } = await service('loses its thread');
    expect([end, stdout]).toEqual([
      0,
      "aborted true: the node's thread has died: it ended with code 1",
    ]);
  });

  it('gives the thread its key, but no preloads', { tags: 'slow' }, async () => {
    const preload = join(dir, 'preload.cjs');
    writeFileSync(preload, "require('node:fs').writeSync(1, 'preloaded\\n');");
    const env = { NODE_OPTIONS: `--require ${preload}`, BELLWETHER_KEY: 'A'.repeat(43) };
    expect((await service('has a key', {}, env)).stdout).toBe('preloaded\ntrue, undefined');
  });

  it('gets the errors of the start with their codes', async () => {
    const { end, stdout } = await service('blocks', { bind: '192.0.2.1:7946' });
    expect([end, stdout]).toEqual([0, expect.stringMatching(/^ERR_BIND: /)]);
  });

  it('has its thread report a long block', { tags: 'slow' }, async () => {
    const { end, stderr } = await service('blocks for long');
    expect([end, stderr]).toEqual([
      'SIGKILL',
      expect.stringMatching(/long-block: .* take job; if/),
    ]);
  });

  it('runs without it where none can start, and says so at a loss', { tags: 'slow' }, async () => {
    const { stdout, stderr } = await run([...READ_ONLY, SERVICE, 'loses its lease']);
    expect(stdout).toMatch(/blocked for .* has no thread because none starts here \(\w/);
    expect(stderr).not.toContain('no-thread');
  });

  it('starts although Node.js sends messages of its own, as under --watch', async () => {
    const { stdout } = await service('has a key', {}, { WATCH_REPORT_DEPENDENCIES: '1' });
    expect(stdout).toBe('false, undefined');
  });

  it.runIf(process.platform === 'linux')('leads under a limit of its address space', async () => {
    const script = 'ulimit -c 0; ulimit -v 1400000; exec "$0" "$@"';
    const args = ['-c', script, process.execPath, SERVICE, 'has a key'];
    expect((await promisify(execFile)('sh', args)).stdout).toBe('false, undefined\n');
  });

  it('gives the thread options that are getters or proxies', async () => {
    class Options {
      get keys() {
        return new Proxy([new Uint8Array(32).map((_, i) => i * 7)], {});
      }
    }
    const plain = { name: 'a', bind: '127.0.0.1:0', voters: ['a'], ...ROOMY, maxBlockMs: 5_000 };
    const node = await createNode(Object.assign(new Options(), plain));
    try {
      expect(node.self.tags).toHaveProperty('~keys');
      const change = node.changeVoters({ add: new Proxy(['b'], {}) });
      await expect(change).rejects.toMatchObject({ code: 'ERR_NO_STATE_DIR' });
    } finally {
      await node.close();
    }
  });

  it('is refused, with the cause, where no thread can start', async () => {
    const { stdout } = await run([...READ_ONLY, SERVICE, 'blocks', '{"maxBlockMs":60000}']);
    expect(stdout).toMatch(
      /^ERR_OPTIONS: Bad option: maxBlockMs cannot be used here, because .*start: \w/,
    );
  });
});

describe.concurrent("the node's thread is a guest", () => {
  it('closes the node if a call finds it dead, and throws nothing', async () => {
    const { end, stdout } = await service('finds its thread dead');
    expect([end, stdout]).toEqual([0, "aborted true\nthe node's thread has died: planted"]);
  });

  it('lets the console ignore a broken pipe', async () => {
    const child = spawn(process.execPath, [SERVICE, 'logs to a broken pipe']);
    const stderr = child.stderr.toArray();
    await once(child.stdout, 'data');
    await once(child.stdout.destroy(), 'close');
    child.stdin.end('go');
    const [code] = await once(child, 'exit');
    expect([code, (await stderr).join('')]).toEqual([0, 'cleans up\n']);
  });

  it('looks up no names for a diagnostic report', async () => {
    expect(await service('writes a report')).toMatchObject({ end: 0, stdout: '127.0.0.1' });
  });

  it('does what the permission model allows, and names the flag for the rest', async () => {
    const stateDir = join(mkdtempSync(join(dir, 'limits-')), 'state');
    const under = async (...flags) => {
      const limits = ['--permission', '--allow-fs-read=*', '--allow-worker', ...flags];
      const options = JSON.stringify({ stateDir });
      return (await run([...limits, SERVICE, 'counts its threads', options])).stdout;
    };
    expect(await under('--allow-net')).toMatch(/^ERR_STATE: .*--allow-fs-write/);
    expect(existsSync(stateDir)).toBe(false);
    const write = `--allow-fs-write=${join(stateDir, '..')}`;
    expect(await under(write)).toMatch(/^ERR_BIND: .*--allow-net/);
    expect(await under(write, '--allow-net')).toBe('1');
  });

  it('needs no working directory', async () => {
    const GONE = mkdtempSync(join(dir, 'gone-'));
    const ended = await service('counts its threads', { stateDir: `${GONE}-state` }, { GONE });
    expect(ended).toEqual({ end: 0, stdout: '1', stderr: '' });
  });

  it('is never refused a lock that another node has just released', async () => {
    const options = { bind: '127.0.0.1:0', voters: ['a'], ...ROOMY };
    await using a = await createNode({ ...options, name: 'a' });
    await using b = await createNode({ ...options, name: 'b', seeds: [a.self.address] });
    await using c = await createNode({ ...options, name: 'c', seeds: [a.self.address] });
    for (const node of [b, c]) await node.withLock('warm', () => {});
    for (let turn = 0; turn < 100; turn += 1) {
      const node = turn % 2 === 0 ? b : c;
      const lease = await node.tryAcquire('turns', { waitMs: 0 });
      // These keep its thread busy, so that the release waits.
      for (let i = 0; i < 100; i += 1) node.leader(`other-${turn}-${i}`);
      await lease!.release();
    }
  });
});

describe.concurrent('what a call has ordered is not overtaken', () => {
  async function pair() {
    const options = { bind: '127.0.0.1:0', voters: ['a'], ...ROOMY };
    const a = await createNode({ ...options, name: 'a' });
    const b = await createNode({ ...options, name: 'b', seeds: [a.self.address] });
    await b.withLock('warm', () => {});
    return { a, b, [Symbol.asyncDispose]: () => b.close().then(() => a.close()) };
  }

  /** No spy, because the start of each concurrent test would clear what that has recorded. */
  function watchUntilSent(backend) {
    const { untilSent } = backend;
    let hasWaited = false;
    backend.untilSent = () => untilSent.call(backend).then(() => void (hasWaited = true));
    return () => hasWaited;
  }

  it('by a notice, if the event loop blocks after subscribe', async () => {
    await using nodes = await pair();
    const heard = [];
    nodes.b.subscribe('cache', (message) => void heard.push(message));
    const sent = nodes.a.broadcast('cache', 'drop');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    expect((await sent).heard).toContain('b');
    expect(heard).toHaveLength(1);
  });

  it('by the questions of status', async () => {
    await using nodes = await pair();
    for (let turn = 0; turn < 20; turn += 1) {
      await nodes.b.withLock('lock', () => {});
      const { elections } = await nodes.b.status();
      expect(elections.filter(({ leader }) => leader !== null)).toEqual([]);
    }
  });

  it('by the end of the process, if another node waits for the name', async () => {
    await using nodes = await pair();
    const { backend } = internalsOf(nodes.b);
    const lease = await nodes.b.campaign('job');
    const next = nodes.a.campaign('job');
    await expect.poll(() => backend.standby('job')?.name).toBe('a');
    const hasWaited = watchUntilSent(backend);
    await lease.release();
    expect(hasWaited()).toBe(true);
    await (await next).release();
  });

  it("by another node's bid, if the release waits behind many orders", async () => {
    await using nodes = await pair();
    const { backend } = internalsOf(nodes.b);
    const lease = await nodes.b.campaign('job');
    const hasWaited = watchUntilSent(backend);
    for (let i = 0; i < 100; i += 1) nodes.b.leader(`other-${i}`);
    await lease.release();
    expect(hasWaited()).toBe(true);
    await expect.poll(() => backend.isBehind()).toBe(false);
  });
});
