import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { serveAdmin } from '../../../src/admin/index.ts';
import { areSiblings, siblingName, siblingPorts } from '../../../src/common/names/siblings.ts';
import { type ClusterNode, type NodeOptions, createNode, initCluster } from '../../../src/index.ts';
import { isPortTaken } from '../../../src/platform/network/free-port.ts';
import { freePorts } from '../../support/ports.ts';
import { Started, endAll, run, socketOf } from '../../support/processes.ts';
import { ROOMY, ROOMY_FLAGS } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

const WORKERS = fileURLToPath(new URL('../fixtures/workers.mjs', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'multi-process-'));
const nodes: ClusterNode[] = [];
afterAll(async () => {
  await Promise.all([endAll(), ...nodes.map((node) => node.close())]);
  rmSync(folder, { recursive: true });
});

/** The options of all processes of one machine. */
function machine(more: NodeOptions = {}) {
  const port = freePorts();
  freePorts(); // for the siblings
  const stateDir = join(folder, String(port));
  const options = { name: 'a', voters: ['a'], bind: `127.0.0.1:${port}`, stateDir, ...ROOMY };
  return { port, stateDir, options: { ...options, ...more } };
}

async function open(options: NodeOptions) {
  const node = await createNode({ multiProcess: true, ...options });
  nodes.push(node);
  return node;
}

describe('the names and ports of siblings', () => {
  it('avoid the ports of the recipes, and end at the last port', () => {
    expect([siblingPorts(7946)[0], siblingPorts(7946).at(-1)]).toEqual([7956, 8019]);
    expect(siblingPorts(65_524)).toEqual([65_534, 65_535]);
  });

  it('stay valid and distinct for long names that differ only in their ends', () => {
    const [a, b] = ['a', 'b'].map((end) => end.padStart(64, 'x')) as [string, string];
    expect(siblingName(a, 65_535)).toHaveLength(64);
    expect([a, b].map((name) => areSiblings(name, siblingName(a, 7956)))).toEqual([true, false]);
  });
});

describe.concurrent('nodes with multiProcess', () => {
  it(
    'get one port each if they start together, and only one writes state',
    { tags: 'slow' },
    async () => {
      const { port, stateDir, options } = machine();
      const all = await Promise.all([1, 2, 3, 4].map(() => open(options)));
      expect(new Set(all.map(({ name }) => name)).size).toBe(4);
      for (const { name, self } of all.filter(({ name }) => name !== 'a'))
        expect(name).toBe(self.address.replace('127.0.0.1:', 'a~'));
      await all.find(({ name }) => name !== 'a')!.withLock('job', () => {});
      expect(all[0]!.members.find(({ name }) => name === 'a')?.address).toBe(`127.0.0.1:${port}`);
      expect(readdirSync(stateDir).filter((file) => /~|%7e/i.test(file))).toEqual([]);
    },
  );

  it("hear notices to the machine's name after a reload", { tags: 'slow' }, async ({ expect }) => {
    const { options } = machine();
    const [first, second] = [await open(options), await open(options)];
    second.subscribe('t', () => {});
    second.setTags({ release: 'new' });
    await first.close();
    await expect
      .poll(() => second.members[0])
      .toMatchObject({ name: 'a', tags: { release: 'new' } });
    expect((await second.broadcast('t', '', { to: ['a'] })).heard).toEqual(['a']);
  });

  it(
    'hand on the vote and a saved value in a cluster that `init` has created',
    { tags: 'slow' },
    async () => {
      const { stateDir, options } = machine({ voters: undefined });
      await initCluster({ name: 'a', stateDir });
      const first = await open(options);
      const second = await open(options);
      await first.withLock('job', (lease) => lease.save('kept'));
      await first.close();
      await second.withLock('job', () => {});
      expect(second.voters.voters).toEqual(['a']);
      await second.close();
      // The witness has freed the port by the time that `close` resolves.
      const third = await open({ ...options, multiProcess: false });
      expect(await third.withLock('job', (lease) => lease.saved())).toBe('kept');
    },
  );

  it(
    'can lead while a cluster from `init` grows, and after its first machine has gone',
    { tags: 'slow' },
    async ({ expect }) => {
      const first = machine({ voters: undefined, machine: 'a' });
      await initCluster({ name: 'a', stateDir: first.stateDir });
      const onFirst = [await open(first.options), await open(first.options)];
      const siblings: ClusterNode[] = [];
      for (const name of ['b', 'c']) {
        const seeds = [first.options.bind];
        const { options } = machine({ name, machine: name, voters: undefined, seeds });
        await open(options);
        siblings.push(await open(options));
      }
      const grown = { voters: ['a', 'b', 'c'], settled: true };
      await expect.poll(() => siblings.map(({ voters }) => voters)).toMatchObject([grown, grown]);
      await Promise.all(onFirst.map((node) => node.close()));
      expect(await siblings[1]!.withLock('job', ({ held }) => held)).toBe(true);
    },
  );

  it(
    'take over the vote while the event loop is blocked, with maxBlockMs',
    { tags: 'slow' },
    async () => {
      const { port, options } = machine({ maxBlockMs: 60_000 });
      const service = new Started([JSON.stringify(options)], [], WORKERS);
      const pids: number[] = [];
      for (const name of ['a', `a~${port + 10}`]) {
        service.say('fork');
        pids.push(Number((await service.line('open', { name }))['pid']));
      }
      process.kill(pids[1]!, 'SIGUSR2');
      await service.line('blocks');
      process.kill(pids[0]!, 'SIGKILL');
      const other = { name: 'b', bind: '127.0.0.1:0', voters: ['a'], ...ROOMY };
      const node = await open({ ...other, seeds: [options.bind], multiProcess: false });
      const locking = node.withLock('other', ({ held }) => held, { waitMs: WAIT_MS });
      expect(await locking.finally(() => process.kill(pids[1]!, 'SIGKILL'))).toBe(true);
    },
  );

  it(
    'warn if the port is free and the machine’s node cannot start',
    { tags: 'slow' },
    async ({ expect }) => {
      const { stateDir, options } = machine();
      const first = await open(options);
      const second = await open(options);
      await first.withLock('job', () => {});
      const problems: unknown[] = [];
      second.on('warning', ({ code, details }) => {
        if (code === 'no-machine-node') problems.push(details['problem']);
      });
      for (const file of readdirSync(stateDir).filter((name) => name.endsWith('.json')))
        writeFileSync(join(stateDir, file), 'damaged');
      await first.close();
      await expect.poll(() => problems).toEqual([expect.stringContaining('damaged')]);
    },
  );

  it.each([
    ['another name', { name: 'b' }, "the node 'b'"],
    ['other voters', { voters: ['a', 'b'] }, 'another cluster'],
    ['another cluster name', { cluster: 'other' }, 'does not answer'],
  ])('are refused if the holder of the port has %s', async (_, theirs, advice) => {
    const { options } = machine();
    await open({ ...options, ...theirs });
    await expect(open(options)).rejects.toMatchObject({
      code: 'ERR_BIND',
      message: expect.stringContaining(advice),
    });
  });

  it('are refused if another program has the port', { tags: 'slow' }, async () => {
    const { port, options } = machine();
    const socket = createSocket('udp4').bind(port, '127.0.0.1');
    await once(socket, 'listening');
    const opening = open(options).finally(() => socket.close());
    await expect(opening).rejects.toMatchObject({ code: 'ERR_BIND' });
  });

  it(
    'count as here for an agent that is one of them, and not for another agent',
    { tags: 'slow' },
    async ({ expect }) => {
      const { stateDir, options } = machine();
      await (await open(options)).campaign('job');
      const shared = [
        '--multi-process',
        '--name',
        'a',
        '--bind',
        options.bind,
        '--state-dir',
        stateDir,
      ];
      const apart = ['--name', 'b', '--bind', '127.0.0.1:0', '--join', options.bind];
      const asking = [shared, apart].map(async (flags, i) => {
        const common = ['--json', '--voters', 'a', ...ROOMY_FLAGS, '--no-election'];
        const agent = new Started([
          'agent',
          ...common,
          ...flags,
          '--socket',
          join(folder, `${i}.sock`),
        ]);
        const at = ['--socket', await socketOf(agent)];
        // The socket opens before the voter has answered.
        await expect.poll(async () => (await run('health', ...at)).code).toBe(0);
        const { code, stdout } = await run('leader', '--here', 'job', ...at);
        return [code, stdout.split(' in term')[0]];
      });
      expect(await Promise.all(asking)).toEqual([
        [0, "a leads 'job'"],
        [1, "a leads 'job'"],
      ]);
    },
  );

  it(
    'change the voters after a reload, in whichever process has the port',
    { tags: 'slow' },
    async ({ expect }) => {
      const { port, options } = machine();
      const first = await open(options);
      const siblings = [await open(options), await open(options)];
      await open(machine({ name: 'b', seeds: [options.bind] }).options);
      await expect(siblings[0]!.changeVoters({ add: ['b'] })).rejects.toMatchObject({
        code: 'ERR_NO_STATE_DIR',
        message: expect.stringContaining(
          `the process that has this machine's port (${options.bind})`,
        ),
      });
      await siblings[0]!.close();
      await first.close();
      await siblings[1]!.withLock('job', () => {});
      // This one gets the lower port, so the command asks it first.
      const last = await open(options);
      expect(last.name).toBe(`a~${port + 10}`);
      const socket = join(folder, 'reloaded.sock');
      for (const node of [last, siblings[1]!]) await serveAdmin(node, { socket });
      expect(await run('voters', 'add', 'b', '--socket', socket)).toMatchObject({ code: 0 });
      expect(siblings[1]!.forceVoters(['a'])).toMatchObject({
        before: { voters: ['a', 'b'] },
        after: { voters: ['a'] },
      });
    },
  );

  it('blame a missing state directory only if the machine has none', async () => {
    const { options } = machine({ stateDir: undefined });
    await open(options);
    const sibling = await open(options);
    await expect(sibling.changeVoters({})).rejects.toThrow('only a node with a state directory');
  });

  it('need a fixed port', async () => {
    await expect(open({ bind: '127.0.0.1:0' })).rejects.toThrow('multiProcess needs a fixed port');
  });

  it.each([{}, { maxBlockMs: 60_000 }])(
    'are the default under node:cluster, and go on after a reload and a kill (%j)',
    { tags: 'slow' },
    async (more) => {
      const { port, options } = machine(more);
      const service = new Started([JSON.stringify(options)], [], WORKERS);
      const fork = (name: string) => {
        service.say('fork');
        return service.line('open', { name });
      };
      const first = await fork('a');
      await service.line('works', { name: 'a' });
      const second = await fork(`a~${port + 10}`);
      process.kill(Number(first['pid']), 'SIGINT');
      await service.line('works', { pid: second['pid'] });
      const events = service.lines.map(({ event }) => event).filter((event) => event !== 'open');
      expect(events).toEqual(['works', 'stops', 'works']);
      // Until the second has taken over the port, a new process could get it first.
      await vi.waitFor(async () => {
        expect(() => process.kill(Number(first['pid']), 0)).toThrow('ESRCH');
        expect(await isPortTaken(options)).toBe(true);
      }, WAIT_MS);
      const third = await fork(`a~${port + 11}`);
      process.kill(Number(second['pid']), 'SIGKILL');
      await service.line('works', { pid: third['pid'] });
    },
  );
});

it('a second node with the same options in one process warns, also from its thread', async () => {
  const { options } = machine({ maxBlockMs: 60_000 });
  await open(options);
  const warnings: unknown[] = [];
  (await open(options)).on('warning', (warning) => warnings.push(warning));
  const details = { nodes: 2, bind: options.bind };
  await expect.poll(() => warnings).toContainEqual({ code: 'stacked-nodes', details });
});

it('a script with multiProcess takes a lock beside a service without it', async () => {
  const { options } = machine();
  await open({ ...options, multiProcess: false });
  expect(await (await open(options)).withLock('seed', ({ held }) => held)).toBe(true);
});
