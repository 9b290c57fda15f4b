import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as esbuild from 'esbuild';
import { afterAll, describe, it, vi } from 'vitest';
import { askAgentAt } from '../../../src/admin/ask-agent.ts';
import { serveAdmin } from '../../../src/admin/index.ts';
import { createNode } from '../../../src/index.ts';
import { freePorts } from '../../support/ports.ts';
import { Started, endAll, run } from '../../support/processes.ts';
import { ROOMY, roomyTimeout } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

const SERVICE = fileURLToPath(new URL('../fixtures/admin.mjs', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'admin-'));
const nodes = [];
afterAll(async () => {
  await Promise.all([endAll(), ...nodes.map((node) => node.close())]);
  rmSync(folder, { recursive: true });
});

// The holder of a shared port gives its siblings only half a second.
vi.spyOn(AbortSignal, 'timeout').mockImplementation(roomyTimeout);

const socketPath = () => join(mkdtempSync(join(folder, 's')), 'a.sock');
const solo = { name: 'a', voters: ['a'], bind: '127.0.0.1:0', ...ROOMY };
async function open(options = {}) {
  const node = await createNode({ ...solo, ...options });
  nodes.push(node);
  return node;
}
/** The options of all processes of one machine. */
function machine() {
  const bind = `127.0.0.1:${freePorts()}`;
  return { ...solo, bind, multiProcess: true, http: `127.0.0.1:${freePorts()}` };
}
const get = (http, path, init = {}) =>
  fetch(`http://${http}${path}`, init).then(
    async (answer) => ({
      status: answer.status,
      headers: answer.headers,
      text: await answer.text(),
    }),
    () => ({ status: 0 }),
  );
const post = (socket, path, body) =>
  askAgentAt(socket)('POST', path, AbortSignal.timeout(WAIT_MS), body);

describe.concurrent('serveAdmin', () => {
  it.for([{}, { maxBlockMs: 60_000 }])(
    'takes commands, and ends with a node of %j',
    { tags: 'slow' },
    async (more, { expect }) => {
      const keyFile = `${socketPath()}.key`;
      const [first, second] = [0, 1].map(() => randomBytes(32).toString('base64url'));
      writeFileSync(keyFile, first, { mode: 0o600 });
      const node = await open({ keyFile, ...more });
      const { socket, http } = await serveAdmin(node, {
        socket: socketPath(),
        http: '127.0.0.1:0',
      });
      const command = async (line) => (await post(socket, '/command', { command: line })).body;
      void node.lead('web', () => {});
      await expect.poll(async () => (await get(http, '/leading/web')).status).toBe(200);
      const { term } = node.leaseOf('web');

      expect(await command('resign')).toMatchObject({ ok: true });
      await expect.poll(() => node.leaseOf('web')?.term ?? 0).toBeGreaterThan(term);
      expect((await command('cordon disk')).result.kept).toEqual(['web']);
      expect((await command('uncordon other')).result).toContain('another reason: disk');
      expect(await command('campaign idle')).toMatchObject({ ok: false, code: 'ERR_OPTIONS' });
      writeFileSync(keyFile, `${first}\n${second}`);
      expect((await command('keys reload')).result).toMatch(/^\w{4}, \w{4}$/);
      expect((await post(socket, '/v1/leases', { name: 'web' })).body.code).toBe('ERR_BUSY');
      const lock = await post(socket, '/v1/leases', { name: 'once', waitMs: WAIT_MS, lock: true });
      expect(lock.status).toBe(201);

      const body = '{"command":"leave"}';
      expect((await get(http, '/command', { method: 'POST', body })).status).toBe(403);
      const refused = await get(http, '/health', { method: 'POST' });
      expect([refused.status, refused.headers.get('allow')]).toEqual([405, 'GET, HEAD, OPTIONS']);

      const left = await run('leave', '--socket', socket);
      expect(left).toMatchObject({ code: 0, stdout: expect.stringContaining('was not stopped') });
      expect([node.isClosed, existsSync(socket)]).toEqual([true, false]);
      expect((await get(http, '/health')).status).toBe(0);
    },
  );

  it.for([{}, { maxBlockMs: 60_000 }])(
    'answers /live without a quorum, until a node of %j closes',
    { tags: 'slow' },
    async (more, { expect }) => {
      const node = await open({ voters: ['a', 'b', 'c'], ...more });
      const { http } = await serveAdmin(node, { socket: socketPath(), http: '127.0.0.1:0' });
      expect((await get(http, '/health')).status).toBe(503);
      const { status, text } = await get(http, '/live');
      expect([status, JSON.parse(text)]).toEqual([200, { live: true }]);
      await node.close();
      expect((await get(http, '/live')).status).toBe(0);
    },
  );

  // Only Linux has a second loopback address without being set up.
  it.runIf(process.platform === 'linux').for([{}, { maxBlockMs: 60_000 }])(
    'halts a rollout at a node of %j with a wrong key, while another node is ready',
    { tags: 'slow' },
    async (more, { expect }) => {
      const port = freePorts();
      const serve = (node, host) =>
        serveAdmin(node, { socket: socketPath(), http: `${host}:${port}` });
      const old = await open({ keys: [randomBytes(32)] });
      const working = await serve(old, '127.0.0.1');
      // As behind a headless Service, the seeds list the new node too.
      const bind = `127.0.0.2:${freePorts()}`;
      const seeds = [old.self.address, bind];
      const fresh = await open({ name: 'b', bind, seeds, keys: [randomBytes(32)], ...more });
      const { http } = await serve(fresh, '127.0.0.2');
      await expect.poll(async () => (await get(working.http, '/rollout')).status).toBe(200);
      expect(await get(http, '/rollout')).toMatchObject({
        status: 503,
        text: expect.stringContaining(`unlike ${working.http}`),
      });
      const listless = await open({ name: 'd', seeds, keys: [randomBytes(32)], voters: undefined });
      expect((await get((await serve(listless, '127.0.0.4')).http, '/rollout')).status).toBe(503);
      await old.close();
      // That may be only a restart.
      expect((await get(http, '/rollout')).status).toBe(503);
      const fix = await open({ name: 'c', seeds, keys: [randomBytes(32)], ...more });
      const { status, text } = await get((await serve(fix, '127.0.0.3')).http, '/rollout');
      expect([status, JSON.parse(text)]).toMatchObject([200, { proceed: true, ready: false }]);
    },
  );

  it.runIf(process.platform === 'linux')(
    'lets a rollout pass a member, which holds up no fix',
    async ({ expect }) => {
      const [port, voters] = [freePorts(), ['x', 'y', 'z']];
      const member = await open({ role: 'member', voters });
      const voter = await open({ name: 'x', voters, seeds: [member.self.address] });
      for (const [i, node] of [member, voter].entries()) {
        const { http } = await serveAdmin(node, {
          socket: socketPath(),
          http: `127.0.0.${i + 1}:${port}`,
        });
        expect(JSON.parse((await get(http, '/rollout')).text)).toMatchObject({
          proceed: true,
          ready: node === member,
        });
      }
    },
  );

  it('halts a rollout at a node that is not ready and can ask nobody', async ({ expect }) => {
    const node = await open({ voters: ['a', 'b', 'c'] });
    const { http } = await serveAdmin(node, { socket: socketPath(), http: '127.0.0.1:0' });
    expect(await get(http, '/rollout')).toMatchObject({
      status: 503,
      text: expect.stringContaining('no seed has an address'),
    });
  });

  it('leaves the umask, the signals and the warnings of the start to the service', async ({
    expect,
  }) => {
    const node = await open({ keys: [new Uint8Array(32).map((_, i) => i * 7)], sealing: 'accept' });
    const umask = vi.spyOn(process, 'umask');
    const signals = () => process.eventNames().filter((name) => String(name).startsWith('SIG'));
    const before = signals();
    const { socket } = await serveAdmin(node, { socket: socketPath(), http: '127.0.0.1:0' });
    expect(statSync(socket).mode & 0o777).toBe(0o600);
    expect(readdirSync(join(socket, '..'))).toEqual(['a.sock']);
    expect([umask.mock.calls, signals()]).toEqual([[], before]);
    const codes = [];
    node.on('warning', ({ code }) => codes.push(code));
    await expect.poll(() => codes).toContain('unsealed');
  });

  it('refuses what is wrong, leaves nothing open, and lets the node run on', async ({ expect }) => {
    const node = await open();
    const socket = socketPath();
    const refusal = (options, of = node) => serveAdmin(of, options).catch((error) => error);
    expect((await refusal({}, Promise.resolve(node))).message).toContain('await createNode');
    expect((await refusal({ http: 7947, socket: '' })).details.problems).toHaveLength(2);
    writeFileSync(socket, 'mine');
    expect((await refusal({ socket })).message).toContain('another file has this name');
    rmSync(socket);

    const other = createServer((_, response) => response.end('{}')).listen(0, '127.0.0.1');
    await once(other, 'listening');
    const http = `127.0.0.1:${other.address().port}`;
    expect(await refusal({ socket, http })).toMatchObject({ code: 'ERR_BIND' });
    expect(existsSync(socket)).toBe(false);
    await once(other.close(), 'close');
    expect(await serveAdmin(node, { socket, http })).toEqual({ socket, http });
    expect(await refusal({})).toMatchObject({ code: 'ERR_BUSY' });
  });

  it('opens nothing for a node that closes meanwhile', async ({ expect }) => {
    const node = await open();
    const socket = socketPath();
    const serving = serveAdmin(node, { socket }).catch((error) => error);
    await node.close({ timeoutMs: 0 });
    await serving;
    expect(readdirSync(join(socket, '..'))).toEqual([]);
    await expect(serveAdmin(node)).rejects.toMatchObject({ code: 'ERR_CLOSED' });
  });

  it('lends no lease that a companion would release under its client', async ({ expect }) => {
    const { socket } = await serveAdmin(await open({ releaseOnExit: true }), {
      socket: socketPath(),
    });
    const { status, body } = await post(socket, '/v1/leases', { name: 'once' });
    expect([status, body.message]).toEqual([400, expect.stringContaining('releaseOnExit')]);
  });

  it(
    'lets the workers of node:cluster answer as one machine, also when one is killed',
    { tags: 'slow' },
    async ({ expect }) => {
      const { http, ...options } = machine();
      const cluster = `admin-${process.pid}`;
      const settings = { options: { ...options, cluster }, admin: { http }, workers: 3 };
      const service = new Started([JSON.stringify(settings)], [], SERVICE);
      const linesOf = (event) => service.lines.filter((line) => line.event === event);
      await expect.poll(() => linesOf('serves').length).toBe(3);
      await service.line('leads');
      for (const { socket } of linesOf('serves')) expect(statSync(socket).mode & 0o777).toBe(0o600);
      const holder = async () => JSON.parse((await get(http, '/process')).text ?? '{}').name;
      const first = await holder();

      // Each worker leads once, and the command finds it.
      for (const { name } of linesOf('serves')) {
        if (linesOf('leads').at(-1).name !== name) {
          const since = service.lines.length;
          const moved = await run('handover', 'web', name, '--name', `a@${cluster}`);
          expect(moved).toMatchObject({ code: 0 });
          await service.line('leads', { name }, since);
        }
        expect((await get(http, '/leading/web')).status).toBe(200);
        expect((await get(http, '/metrics')).text).toContain(
          `{election="web",node="${String(name)}"} 1`,
        );
      }
      expect((await get(http, '/leading/other')).status).toBe(503);

      for (const name of new Set([first, 'a']))
        process.kill(linesOf('serves').find((line) => line.name === name).pid, 'SIGKILL');
      await expect.poll(holder).toMatch(/^a~/);
      await expect.poll(async () => (await get(http, '/leading/web')).status).toBe(200);
      expect(await run('members', '--name', `a@${cluster}`)).toMatchObject({ code: 0 });
      service.kill('SIGKILL');
      await service.ended();
      for (const { socket } of linesOf('serves')) rmSync(socket, { force: true });
    },
  );

  it('gives siblings sockets beside the given one, and keeps separate ports apart', async ({
    expect,
  }) => {
    const { http, ...options } = machine();
    const socket = socketPath();
    const [main, sibling] = [await open(options), await open(options)];
    await serveAdmin(main, { socket, http });
    const its = await serveAdmin(sibling, { socket, http: '127.0.0.1:0' });
    expect(its.socket).toBe(socket + sibling.name.slice(1));
    await sibling.campaign('web');
    expect((await get(its.http, '/leading/web')).status).toBe(200);
    expect((await get(http, '/leading/web')).status).toBe(503);
    await main.close();
    expect(await run('members', '--socket', socket)).toMatchObject({ code: 0 });
  });

  it('tells a load balancer that a sibling drains', async ({ expect }) => {
    const { http, ...options } = machine();
    const socket = socketPath();
    const [main, sibling] = [await open(options), await open(options)];
    for (const node of [main, sibling]) await serveAdmin(node, { socket, http });
    const lease = await sibling.campaign('web');
    lease.resign();
    expect((await get(http, '/leading/web?draining=404')).status).toBe(404);
    await lease.release();
    expect((await get(http, '/leading/web?draining=404')).status).toBe(503);
  });

  it('warns in a sibling if the holder of the port is silent, and takes the port later', async ({
    expect,
  }) => {
    const { http, ...options } = machine();
    const silent = createTcpServer((socket) => socket.resume());
    await once(silent.listen(Number(http.split(':')[1]), '127.0.0.1'), 'listening');
    await open(options);
    const sibling = await open(options);
    await serveAdmin(sibling, { socket: socketPath(), http });
    expect(sibling.metrics()['warnings.http-taken']).toBe(1);
    silent.close();
    await expect.poll(async () => (await get(http, '/members')).status).toBe(200);
  });

  it.for(['esm', 'cjs'])(
    'works in a bundle (%s), which ends when its node has left',
    async (format, { expect }) => {
      const outfile = join(folder, `bundle.${format === 'esm' ? 'mjs' : 'cjs'}`);
      const how = { bundle: true, platform: 'node', minify: true, logLevel: 'error' };
      await esbuild.build({ entryPoints: [SERVICE], outfile, format, ...how });
      const admin = { socket: socketPath(), http: '127.0.0.1:0' };
      const service = new Started([JSON.stringify({ options: solo, admin })], [], outfile);
      const { http } = await service.line('serves');
      expect((await get(http, '/ui')).text).toContain('{"view":"live"');
      expect((await get(http, '/metrics')).text).toContain('bellwether_ready');
      await post(admin.socket, '/command', { command: 'leave' });
      expect(await service.ended()).toEqual({ code: 0, signal: null });
    },
  );
});
