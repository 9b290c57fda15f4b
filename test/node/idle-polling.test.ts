import { describe, expect, it } from 'vitest';
import { TestMachines, voters } from '../support/machines.ts';

// The preset `lan`.
const RENEW_MS = 500;
const POLL_MS = 16 * RENEW_MS;

/** Three voters and members that have rested for some time. `x` is the first of them. */
async function cluster(members = 1, options = {}) {
  const world = new TestMachines();
  const names = ['x', ...Array.from({ length: members - 1 }, (_, i) => `m${i}`)];
  for (const name of voters) world.start(name, { voters, preset: 'lan', ...options });
  for (const name of names) world.start(name, { voters, preset: 'lan', ...options });
  await world.run(10_000);
  const x = world.node('x');
  expect(x.health()).toMatchObject({ ready: true, votes: { reachable: 3 } });
  return { world, x };
}

/** Election datagrams that a node gets in a minute. */
async function receivedInAMinute(world, node) {
  const before = node.metrics()['election.received'];
  await world.run(60_000);
  return node.metrics()['election.received'] - before;
}

async function msUntil(world, condition) {
  const fromUs = world.nowUs;
  expect(await world.find(() => condition() || null, 30_000)).toBe(true);
  return (world.nowUs - fromUs) / 1_000;
}

describe('a member without elections (session.S9, S10)', () => {
  it('costs the voters less than a tenth of what a leader costs', async () => {
    const { world, x } = await cluster();
    const resting = await receivedInAMinute(world, x);
    void x.campaign('job');
    const leading = await receivedInAMinute(world, x);
    expect(resting).toBeGreaterThan(0);
    expect(resting).toBeLessThan(leading / 10);
  });

  it('gets a free lock at once although its link has become slow during the rest', async () => {
    const { world, x } = await cluster();
    world.degrade({ links: voters.map((to) => ['x', to]), delayUs: 600_000, lossPpm: 0 });
    expect(await world.until(x.tryAcquire('lock', { waitMs: 0 }), 30_000)).not.toBeNull();
  });

  it('that follows a leader without reaching the voters drops it soon after it has left', async () => {
    const { world, x } = await cluster(3);
    void world.node('m0').campaign('job');
    const leader = () => x.leader('job').name;
    leader();
    await world.run(6_200);
    expect(leader()).toBe('m0');
    world.link = (...ends) => !ends.includes('x') || !ends.some((end) => voters.includes(end));
    void world.node('m0').close({ timeoutMs: 100 });
    expect(await msUntil(world, () => leader() === null)).toBeLessThan(5 * RENEW_MS);
  });

  it('is ready at every moment, and reports no loss of the quorum', async () => {
    const { world, x } = await cluster();
    const events = [];
    x.on('quorum', (event) => events.push(event));
    const flaw = await world.find(
      () => (x.health().votes.reachable < 3 ? x.health() : null),
      40_000,
    );
    expect(flaw).toBeNull();
    expect(events).toEqual([]);
    expect(x.metrics()['election.sessionsEnded']).toBe(0);
  });

  it('takes a lock within a few round trips, and rests again afterwards', async () => {
    const { world, x } = await cluster();
    const fromUs = world.nowUs;
    const lease = await world.until(x.tryAcquire('lock', { waitMs: 0 }), 1_000);
    expect(world.nowUs - fromUs).toBeLessThan(10_000);
    await world.run(3 * POLL_MS);
    expect(lease.held).toBe(true);
    await world.until(lease.release(), 1_000);
    await world.run(5_000);
    expect(await receivedInAMinute(world, x)).toBeLessThan(36);
  });

  it.each([0, 1_300, 2_900, 5_100])('soon knows that it is cut off (after %i ms)', async (ms) => {
    const { world, x } = await cluster(12);
    const events = [];
    x.on('quorum', ({ held }) => events.push(held));
    await world.run(ms);
    world.link = (from, to) => from !== 'x' && to !== 'x';
    expect(await msUntil(world, () => x.health().votes.reachable === 0)).toBeLessThan(4 * RENEW_MS);
    expect(x.health().ready).toBe(false);
    await world.run(2_000);
    world.link = () => true;
    expect(await msUntil(world, () => x.health().votes.reachable === 3)).toBeLessThan(RENEW_MS);
    expect(events).toEqual([false, true]);
  });

  it.each([0, 1_300, 2_900, 5_100])('soon knows that two voters died (after %i ms)', async (ms) => {
    const { world, x } = await cluster(12);
    await world.run(ms);
    world.kill('b');
    world.kill('c');
    expect(await msUntil(world, () => !x.health().ready)).toBeLessThan(5 * RENEW_MS);
    await world.run(RENEW_MS);
    expect(x.health().votes).toEqual({ total: 3, needed: 2, reachable: 1 });
  });

  it('finds cut links to voters that the membership routes around', async () => {
    const { world, x } = await cluster(12);
    world.link = (from, to) => !(from === 'x' && (to === 'b' || to === 'c'));
    const tookMs = await msUntil(world, () => !x.health().ready);
    expect(tookMs).toBeLessThan((2 * POLL_MS) / 3 + 2 * RENEW_MS);
  });

  it('says that there is no quorum when it asks for a lock before it has noticed', async () => {
    const { world, x } = await cluster(12);
    world.link = (from, to) => !(from === 'x' && (to === 'b' || to === 'c'));
    const reasons = [];
    const onUnavailable = ({ reason }) => reasons.push(reason);
    expect(await world.until(x.tryAcquire('lock', { onUnavailable }), 2_000)).toBeNull();
    expect(reasons).toEqual(['no-quorum']);
  });

  it('asks the voters anew for a status report', async () => {
    const { world, x } = await cluster(12);
    world.link = (from, to) => !(from === 'x' && to === 'c');
    const status = await world.until(x.status(), 2_000);
    expect(status.voters.map(({ state }) => state)).toEqual(['answers', 'answers', 'silent']);
  });

  it('hears of failing disks, and of a new list of voters', async () => {
    const { world, x } = await cluster(4, { stateDir: '/state' });
    const replaced = world.node('a').changeVoters({ replace: { c: 'm0' } });
    await world.until(replaced, 60_000);
    await world.run(20);
    expect(x.voters.voters).toEqual(['a', 'b', 'm0']);

    await world.run(10_000);
    world.fullDisks.add('b');
    const lease = await world.until(world.node('a').campaign('job'), 5_000);
    await world.until(lease.save('value'), 5_000);
    await world.run(POLL_MS);
    expect(x.health().reasons).toEqual(['the voter b cannot write to its state directory']);
  });
});
