import { getEventListeners } from 'node:events';
import { expect, it } from 'vitest';
import { agentNodeOf } from '../../../src/admin/agent-node.ts';
import { LeaseBroker } from '../../../src/admin/leases/lease-broker.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { AT_ONCE, BULK_WINDOW } from '../../../src/api/leadership/pacer.ts';
import { threeVoters } from '../../support/machines.ts';
import { stateOf } from '../../support/promises.ts';

const NEVER = new AbortController().signal;
const namesOf = (count) => Array.from({ length: count }, (_, i) => `job-${i}`);

async function ready() {
  const cluster = await threeVoters();
  await cluster.world.until(
    cluster.a.withLock('first', () => {}),
    3_000,
  );
  await cluster.world.run(10);
  const broker = new LeaseBroker(agentNodeOf(cluster.a));
  return { ...cluster, broker, pacer: internalsOf(cluster.a).pacer };
}

it('serves renewals and releases, then calls, then bulk, then strangers', async () => {
  const { world, pacer } = await ready();
  let doRenewalsWait = true;
  pacer.yieldToRenewals(() => doRenewalsWait);
  const lanes = ['release', 'call', 'bulk', 'stranger'] as const;
  const served = [];
  for (const lane of lanes.toReversed())
    for (let i = 0; i < 100; i += 1) pacer.run(lane, () => served.push(lane));
  await world.run(20);
  expect(served).toEqual(Array(100).fill('release'));
  doRenewalsWait = false;
  await world.run(20);
  expect(served).toEqual(lanes.flatMap((lane) => Array(100).fill(lane)));
});

it('starves no lane', async () => {
  const { world, pacer } = await ready();
  pacer.yieldToRenewals(() => true);
  const turns = [pacer.turn('call')!, pacer.turn('bulk')!, pacer.turn('stranger')!];
  await world.run(50);
  expect(await stateOf(Promise.race(turns))).toBe('pending');
  await world.run(100);
  expect(await stateOf(Promise.all(turns))).toBe('resolved');
});

it.each([
  ['jobs', ({ a }, name, won) => a.lead(name, won)],
  ['campaigns', ({ a }, name, won) => a.campaign(name).then(won)],
  ['locks', ({ a }, name, won) => a.withLock(name, won)],
  ['clients', ({ broker }, name, won) => broker.grant(name, 60_000, NEVER).then(won)],
])('single locks pass a burst of %s', { tags: 'slow' }, async (_, begin) => {
  const cluster = await ready();
  const { world, a, broker } = cluster;
  let won = 0;
  for (const name of namesOf(800)) void begin(cluster, name, () => (won += 1));
  const hasty = a.withLock('hasty', () => won, { waitMs: 0 });
  await world.run(3);
  const patient = a.withLock('patient', () => won);
  const lent = broker.grant('lent', 0, NEVER, { isLock: true }).then(() => won);
  const wonBefore = await world.until(Promise.all([hasty, patient, lent]), 500);
  expect(Math.max(...wonBefore)).toBeLessThan(400);
  await world.run(300);
  expect(won).toBe(800);
});

it('holds bulk back while the voters are behind, and lets a call pass', async () => {
  const { world, a, pacer } = await ready();
  const names = namesOf(600);
  for (const voter of ['b', 'c']) world.pause(voter);
  for (const name of names) void a.lead(name, () => {});
  await world.run(40);
  expect(await internalsOf(a).backend.undecided(names)).toHaveLength(BULK_WINDOW);
  expect(pacer.turn('call')).toBeNull();
});

it('goes on bidding when another node leads the names', async () => {
  const { world, a, b } = await ready();
  const names = namesOf(500);
  for (const node of [a, b]) {
    for (const name of names) void node.lead(name, () => {});
    await world.run(400);
  }
  expect(names.filter((name) => internalsOf(a).backend.standby(name))).toHaveLength(500);
});

it('ends a call that is given up before its turn, and never bids for it', async () => {
  const { world, a, b, pacer } = await ready();
  pacer.yieldToRenewals(() => true);
  for (const name of namesOf(BULK_WINDOW)) pacer.bids.add(name);
  const stop = new AbortController();
  const { signal } = stop;
  const ends = Promise.allSettled([
    a.lead('job-0', () => {}, { signal }),
    a.campaign('job-1', { signal }),
    a.withLock('job-2', () => {}, { signal }),
  ]);
  await world.run(5);
  stop.abort();
  const refused = { reason: signal.reason };
  expect(await world.until(ends, 5)).toMatchObject([{ status: 'fulfilled' }, refused, refused]);
  const elected = [];
  a.on('elected', ({ election }) => elected.push(election));
  await world.run(300);
  expect(elected).toEqual([]);
  expect(await world.until(b.tryAcquire('job-1'), 500)).not.toBeNull();
});

it('lets no client pass an earlier one that waits for the same name', async () => {
  const { world, broker } = await ready();
  const grant = (name) => broker.grant(name, 60_000, NEVER);
  for (const name of namesOf(8 * AT_ONCE)) void grant(name);
  const early = grant('shared').then(() => 'early');
  await world.run(2);
  const late = grant('shared').then(() => 'late');
  expect(await world.until(Promise.race([late, early]), 500)).toBe('early');
});

it('lets no client pass an earlier one by refusing to wait', async () => {
  const { world, broker } = await ready();
  for (const name of namesOf(3 * AT_ONCE)) void broker.grant(name, 60_000, NEVER);
  const both = [1_000, 0].map((waitMs) => broker.grant('shared', waitMs, NEVER));
  expect(await world.until(Promise.allSettled(both), 2_000)).toMatchObject([
    { status: 'fulfilled' },
    { reason: { code: 'ERR_TIMEOUT' } },
  ]);
});

/** The pacer lets only eight clients pass in 100 ms, and `count` of them wait as bulk. */
async function congested(count) {
  const cluster = await ready();
  cluster.pacer.yieldToRenewals(() => true);
  for (const name of namesOf(AT_ONCE + count)) void cluster.broker.grant(name, 60_000, NEVER);
  return cluster;
}

it.each([32, 200])("counts the time behind %i others towards a client's wait", async (count) => {
  const { world, b, broker } = await congested(count);
  void b.campaign('taken');
  const { signal } = new AbortController();
  const refusal = broker.grant('taken', 2_000, signal).catch((error) => error);
  await world.run(1_950);
  expect(await stateOf(refusal)).toBe('pending');
  const expected = { code: 'ERR_TIMEOUT', details: { waitMs: 2_000 } };
  expect(await world.until(refusal, 100)).toMatchObject(expected);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

it('grants a free name to a client whose time has run out behind others', async () => {
  const { world, broker } = await congested(400);
  expect(await world.until(broker.grant('free', 500, NEVER), 1_200)).toMatchObject({
    name: 'free',
  });
});

it('grants free names to a whole crowd whose time runs out', async () => {
  const { world, broker } = await congested(0);
  const grants = namesOf(150).map((name) => broker.grant(`free-${name}`, 500, NEVER));
  expect(await world.until(Promise.all(grants), 5_000)).toHaveLength(150);
});

it('keeps no place in line for a client that has hung up', async () => {
  const { world, broker } = await congested(200);
  const hangUp = new AbortController();
  const gone = broker.grant('free', 60_000, hangUp.signal).catch((error) => error);
  hangUp.abort();
  expect(await world.until(gone, 5)).toBe(hangUp.signal.reason);
  expect(await world.until(broker.grant('free', 0, NEVER), 700)).toMatchObject({ name: 'free' });
});

it('hands over the first jobs of a closing node before the last have stopped', async () => {
  const { world, a, b } = await ready();
  const leases = [];
  for (const name of namesOf(600)) void a.lead(name, (lease) => leases.push(lease));
  await world.run(300);
  const stillHeld = b.campaign('job-0').then(() => leases.filter(({ held }) => held).length);
  await world.run(100);
  void a.close();
  expect(await world.until(stillHeld, 500)).toBeGreaterThan(0);
});

it('grants a lock before most of a crowd whose requests came before it', async () => {
  const { world, broker, pacer } = await ready();
  const arrive = async (name, waitMs) => {
    await pacer.turn('intake');
    await broker.grant(name, waitMs, NEVER);
  };
  let granted = 0;
  const crowd = namesOf(1_000).map((name) => arrive(name, 60_000).then(() => (granted += 1)));
  const grantedBefore = arrive('free', 0).then(() => granted);
  expect(await world.until(grantedBefore, 500)).toBeLessThan(250);
  await world.until(Promise.all(crowd), 1_000);
});

it('goes on with bulk while clients that poll keep the intake full', async () => {
  const { world, broker, pacer } = await ready();
  for (let i = 0; i < 200 * AT_ONCE; i += 1) void pacer.turn('intake');
  const last = pacer.turn('intake');
  const grants = Promise.all(namesOf(200).map((name) => broker.grant(name, 500, NEVER)));
  await world.run(50);
  expect([await stateOf(grants), await stateOf(last)]).toEqual(['resolved', 'pending']);
});

it('begins no more work while a busy node has yet to say which bids are open', async () => {
  const { world, a, pacer } = await ready();
  const answer = Promise.withResolvers();
  internalsOf(a).backend.undecided = () => answer.promise;
  for (const name of namesOf(BULK_WINDOW)) pacer.bids.add(name);
  let begun = 0;
  for (let i = 0; i < 100; i += 1) pacer.run('bulk', () => (begun += 1));
  await world.run(1_000);
  expect(begun).toBe(0);
  answer.resolve([]);
  await world.run(20);
  expect(begun).toBe(100);
});
