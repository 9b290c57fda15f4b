import { describe, expect, it } from 'vitest';
import { createRandom } from '../../../src/common/random.ts';
import type { ClusterNode } from '../../../src/api/cluster-node.ts';
import type { StatusOptions } from '../../../src/api/status/cluster-status.ts';
import { TestMachines, threeVoters, voters } from '../../support/machines.ts';

async function statusOf(world: TestMachines, node: ClusterNode, options?: StatusOptions) {
  const asked = node.status(options);
  let isSettled = false;
  void asked.finally(() => (isSettled = true)).catch(() => {});
  for (let ms = 0; !isSettled && ms < 10_000; ms += 10) await world.run(10);
  expect(isSettled).toBe(true);
  return asked;
}

/** A node that knows nothing but a seed. */
async function newcomer(world: TestMachines) {
  const { node, opened } = world.start('new', { role: 'observer' });
  let isOpen = false;
  void opened.then(() => (isOpen = true));
  while (!isOpen) await world.run(1);
  return node;
}

const idle = () => {};

describe('node.status()', () => {
  it('shows a node that has just joined every election and schedule of the cluster', async () => {
    const { world, a, b, c } = await threeVoters();
    void a.lead('only-a', (lease) => lease.save('secret'));
    for (const node of [b, c]) void node.lead('worker', idle);
    void c.schedule('report', '*/2 * * * * *', idle, { timeZone: 'Europe/Berlin' });
    a.leader('only-watched');
    await world.run(6_000);
    const status = await statusOf(world, await newcomer(world));
    expect(status).toMatchObject({
      node: 'new',
      verdict: 'ok',
      summary: '3 of 3 voters answer; 1 more machine may fail',
      quorum: { total: 3, needed: 2, reachable: 3, mayFail: 1, critical: [] },
      totals: { elections: 3, leaderless: 0, schedules: 1 },
      isComplete: true,
      warnings: [],
    });
    expect(status.elections).toMatchObject([
      { name: 'only-a', leader: 'a', term: a.leader('only-a').term, candidates: 1 },
      { name: 'report', leader: 'c' },
      { name: 'worker', leader: world.leader('worker'), candidates: 2 },
    ]);
    const [own] = c.schedules;
    expect(status.schedules).toEqual([
      {
        name: 'report',
        cron: '*/2 * * * * *',
        timeZone: 'Europe/Berlin',
        leader: 'c',
        next: own!.next!.getTime(),
        running: null,
        last: { due: own!.last!.due.getTime(), attempt: 1, outcome: 'done' },
        lastSuccess: own!.lastSuccess!.getTime(),
        retry: null,
        overdue: null,
        paused: null,
        differsOn: [],
      },
    ]);
    expect(status.members.map(({ name, isVoter }) => [name, isVoter])).toEqual([
      ['a', true],
      ['b', true],
      ['c', true],
      ['new', false],
    ]);
    expect(JSON.parse(JSON.stringify(status))).toEqual(status);
  });

  it('shows a schedule whose expression is too long for the record', async () => {
    const { world, a, b } = await threeVoters();
    const seconds = Array.from({ length: 60 }, (_, second) => second).join();
    void a.schedule('long', `${seconds} * * * * *`, idle);
    await world.run(4_000);
    const { schedules } = await statusOf(world, b);
    expect(schedules).toMatchObject([
      { cron: null, next: expect.any(Number), last: { outcome: 'done' } },
    ]);
  });

  it('counts down as voters fail, and still answers without a quorum', async () => {
    const { world, a } = await threeVoters();
    void a.lead('worker', idle);
    await world.run(2_000);
    world.kill('c');
    await world.run(5_000);
    expect(await statusOf(world, a)).toMatchObject({
      verdict: 'degraded',
      quorum: { reachable: 2, mayFail: 0, critical: ['a', 'b'] },
      elections: [{ leader: 'a' }],
      warnings: [{ code: 'voter-missing', message: 'the voter c has failed' }],
    });
    world.kill('b');
    await world.run(5_000);
    const status = await statusOf(world, a);
    expect(status).toMatchObject({
      verdict: 'down',
      summary: 'no quorum: 1 of 3 voters answer, 2 needed',
      elections: [{ name: 'worker', leader: null, reason: 'no-quorum' }],
      isComplete: false,
    });
    expect(status.warnings.map(({ code }) => code)).toEqual([
      'no-quorum',
      'voter-missing',
      'voter-missing',
    ]);
  });

  it(
    'sums up thousands of names, and misses none when datagrams are lost',
    { tags: 'slow' },
    async () => {
      // With one voter, no other list fills a gap.
      const world = new TestMachines();
      const [a, b, c] = voters.map((name) => world.start(name, { voters: ['a'] }).node);
      await world.run(500);
      const items = Array.from({ length: 2_500 }, (_, i) => `d${i}`);
      for (const node of [a, b]) void node.distribute('devices', items, idle);
      void c.lead('worker', idle);
      await world.run(8_000);
      const node = await newcomer(world);
      const socket = world.socket('new');
      const onDatagram = socket.onDatagram.bind(socket);
      // A fixed period can fall in step with the retries, and hit the same part of each.
      const random = createRandom(1);
      socket.onDatagram = (...args) => void (random.below(9) === 0 || onDatagram(...args));
      const status = await statusOf(world, node);
      expect(status.elections).toMatchObject([{ name: 'worker', leader: 'c' }]);
      const leaders = [a, b].map(({ name, distributions }) => ({
        name,
        count: distributions[0]!.held,
      }));
      expect(status.groups).toEqual([
        { pattern: 'devices/*', count: 2_500, leaderless: 0, leaders },
      ]);
      const { elections } = await statusOf(world, node, { limit: Infinity });
      expect(elections.map(({ name }) => name)).toEqual(
        [...items.map((item) => `devices/${item}`), 'worker'].sort(),
      );
    },
  );

  it('shows the leaders of perPartition', async () => {
    const { world, a, b } = await threeVoters();
    void a.perPartition.lead('cache', idle);
    await world.run(5_000);
    expect((await statusOf(world, b)).elections).toMatchObject([
      { name: 'cache', leader: 'a', exclusive: false },
    ]);
  });

  it('shows a warning with advice for five minutes', async () => {
    const world = new TestMachines();
    const { node } = world.start('a', { voters: ['a'], preset: 'wan' }, undefined, []);
    await world.run(100);
    node.on('elcted' as 'elected', idle);
    await world.run(290_000);
    expect((await statusOf(world, node)).warnings).toMatchObject([
      {
        code: 'doubtful-argument',
        message: expect.stringContaining('elcted'),
        advice: 'correct the call',
      },
    ]);
    await world.run(20_000);
    expect((await statusOf(world, node)).warnings).toEqual([]);
  });

  it('says so if there are no voters', async () => {
    const world = new TestMachines();
    expect(await statusOf(world, await newcomer(world))).toMatchObject({
      verdict: 'down',
      quorum: null,
      warnings: [{ code: 'no-voters' }],
    });
  });

  it('refuses a wrong limit, and rejects when the node closes', async () => {
    const world = new TestMachines();
    const { node } = world.start('a', { voters }, undefined, []);
    await world.run(10);
    await expect(node.status({ limit: -1 })).rejects.toMatchObject({ code: 'ERR_OPTIONS' });
    const waiting = node.status().catch((error: unknown) => error);
    void node.close();
    await world.run(2_000);
    expect(await waiting).toMatchObject({ code: 'ERR_CLOSED' });
    await expect(node.status()).rejects.toMatchObject({ code: 'ERR_CLOSED' });
  });
});
