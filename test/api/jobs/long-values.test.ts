import { describe, expect, it } from 'vitest';
import { runSaved } from '../../../src/admin/commands/saved-control.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { ELECTION_KIND } from '../../../src/election/messages.ts';
import { TestMachines, threeVoters, voters } from '../../support/machines.ts';

const DURABLE = { stateDir: 'state' };
const LONGEST = 'ü'.repeat(2_048);
const save = (node, name, text) => node.withLock(name, (lease) => lease.save(text));
const read = (node, name) => node.withLock(name, (lease) => lease.saved());
const codeOf = (promise) => promise.then(null, ({ code }) => code);

/** Drops the messages of one node that `isLost` selects, and lists all others. */
function tap(world, label, isLost = () => false) {
  const sent = [];
  const { wire } = world.machine(label).local.driver;
  const send = wire.send.bind(wire);
  wire.send = (message, to) => {
    if (isLost(message)) return;
    if (message.kind === ELECTION_KIND) sent.push(message.type);
    send(message, to);
  };
  return sent;
}

/** Makes all nodes believe that `old` runs the release before long values. */
function markOld(world, old) {
  for (const { local } of world.running) {
    const { members } = local.driver.membership;
    const get = members.get.bind(members);
    members.get = (name) => (name === old ? { ...get(name), version: '0.13.0' } : get(name));
  }
}

describe('a value of 4,096 bytes', () => {
  it('is found by a lock, a worker, an item and a reader, and one byte more is refused', async () => {
    const { world, a, b, c } = await threeVoters(DURABLE);
    const observer = world.start('o', { role: 'observer' }).node;
    for (const name of ['lock', 'worker', 'devices/one'])
      await world.until(save(a, name, LONGEST), 5_000);
    const found = [];
    void b.lead('worker', async ({ saved }) => void found.push(await saved()));
    void c.distribute('devices', ['one'], async (_, { saved }) => void found.push(await saved()));
    found.push(await world.until(read(c, 'lock'), 1_000));
    found.push(await world.until(observer.saved('devices', { item: 'one' }), 3_000));
    await world.run(3_000);
    expect(found).toEqual(Array(4).fill(LONGEST));
    expect(await world.until(codeOf(save(a, 'lock', `${LONGEST}x`)), 1_000)).toBe('ERR_OPTIONS');
  });

  it('passes from one run of a schedule to the next', async () => {
    const { world, a } = await threeVoters(DURABLE);
    const found = [];
    void a.schedule('poll', '* * * * * *', async (run) => {
      found.push(await run.saved());
      await run.save(LONGEST);
    });
    await world.run(6_000);
    expect(found.slice(0, 3)).toEqual([null, LONGEST, LONGEST]);
  });

  it('reaches a new voter, and outlasts all the first ones', async () => {
    const { world, a } = await threeVoters(DURABLE);
    await world.until(save(a, 'job', LONGEST), 5_000);
    const d = world.start('d', DURABLE).node;
    await world.run(3_000);
    await world.until(d.changeVoters({ add: ['d'], remove: voters }), 60_000);
    for (const name of voters) world.kill(name);
    expect(await world.until(read(d, 'job'), 10_000)).toBe(LONGEST);
  });

  it('travels only once if the next holder reads it', async () => {
    const { world, a, b } = await threeVoters(DURABLE);
    await world.until(save(a, 'job', LONGEST), 5_000);
    await world.run(1_000);
    const sent = voters.map((name) => tap(world, name));
    expect(await world.until(read(b, 'job'), 1_000)).toBe(LONGEST);
    expect(sent.flat()).not.toContain('part');
  });

  it('is refused within three leases if its parts never arrive, and costs no lease', async () => {
    const { world, a } = await threeVoters({ ...DURABLE, leaseMs: 1_000 });
    const lease = await world.until(a.campaign('job'), 5_000);
    tap(world, 'a', ({ type }) => type === 'part');
    await expect(world.until(lease.save(LONGEST), 3_000)).rejects.toMatchObject({
      code: 'ERR_TIMEOUT',
      message: expect.stringMatching(/do not reach b, c.*MTU/),
    });
    await world.until(lease.save('short'), 100);
    expect(lease.held).toBe(true);
  });

  it('cannot be read if its parts never arrive, and the error says why', async () => {
    const { world, a } = await threeVoters(DURABLE);
    const observer = world.start('o', { role: 'observer' }).node;
    await world.until(save(a, 'job', LONGEST), 5_000);
    await world.run(1_000);
    for (const name of voters) tap(world, name, ({ type }) => type === 'part');
    await expect(world.until(observer.saved('job'), 10_000)).rejects.toThrow(/do not come from/);
  });

  it.each(voters)('is fetched from another voter if the parts of %s never arrive', async (bad) => {
    const { world, a } = await threeVoters(DURABLE);
    const [reader, holder] = ['d', 'e'].map((name) => world.start(name, { voters }).node);
    await world.until(save(a, 'job', LONGEST), 5_000);
    await world.run(1_000);
    tap(world, bad, ({ type }) => type === 'part');
    const found = Promise.all([reader.saved('job'), read(holder, 'job')]);
    expect(await world.until(found, 10_000)).toEqual([LONGEST, LONGEST]);
  });

  it('is refused while a voter runs 0.13, but not once that voter is dead', async () => {
    const { world, a } = await threeVoters(DURABLE);
    markOld(world, 'c');
    await expect(world.until(save(a, 'job', LONGEST), 5_000)).rejects.toMatchObject({
      code: 'ERR_VERSION',
      details: { node: 'c' },
    });
    await world.until(save(a, 'job', 'x'.repeat(256)), 1_000);
    world.kill('c');
    await world.run(10_000);
    await world.until(save(a, 'job', LONGEST), 1_000);
  });

  it('is refused for a run while a candidate for its schedule runs 0.13', async () => {
    const { world, a } = await threeVoters(DURABLE);
    const old = world.start('old', { voters }).node;
    const codes = [];
    const job = async (run) => void codes.push(await codeOf(run.save(LONGEST)));
    await world.run(3_000);
    markOld(world, 'old');
    void old.schedule('poll', '*/5 * * * * *', job, { priority: -1 });
    void a.schedule('poll', '*/5 * * * * *', job, { priority: 1 });
    await world.run(20_000);
    expect(codes.at(-1)).toBe('ERR_VERSION');
    await world.until(save(a, 'other', LONGEST), 1_000);
  });
});

describe('voters that have all the bytes that they may', () => {
  async function full() {
    const world = new TestMachines();
    world.namesMax = 16;
    const [a] = voters.map((name) => world.start(name, { voters, ...DURABLE }).node);
    await world.run(3_000);
    return { world, a };
  }

  it('refuse the rest of many long values that are saved at once', async () => {
    const { world, a } = await full();
    const saves = Array.from({ length: 12 }, (_, i) => codeOf(save(a, `job-${i}`, LONGEST)));
    const codes = await world.until(Promise.all(saves), 5_000);
    expect(codes.filter((code) => code === undefined).length).toBe(4);
    expect(new Set(codes)).toEqual(new Set([undefined, 'ERR_FULL']));
    for (const [i, code] of codes.entries())
      expect(await world.until(a.saved(`job-${i}`), 1_000)).toBe(code ? null : LONGEST);
  });

  it('keep the value before a longer one, replace it by one as long, and let schedules run', async () => {
    const { world, a } = await full();
    for (const name of ['one', 'two', 'three']) await world.until(save(a, name, LONGEST), 1_000);
    await world.until(save(a, 'four', 'x'.repeat(3_840)), 1_000);
    const lease = await world.until(a.campaign('job'), 1_000);
    const saves = [lease.save('1'), lease.save('22'), lease.save(LONGEST)].map(codeOf);
    expect((await world.until(Promise.all(saves), 1_000)).at(-1)).toBe('ERR_FULL');
    await world.until(lease.save('333'), 1_000);
    expect(await world.until(codeOf(lease.save(LONGEST)), 1_000)).toBe('ERR_FULL');
    expect(await world.until(lease.saved(), 1_000)).toBe('333');
    await world.until(save(a, 'one', 'y'.repeat(4_096)), 1_000);
    let runs = 0;
    void a.schedule('tick', '* * * * * *', () => void (runs += 1));
    await world.run(5_000);
    expect(runs).toBeGreaterThan(2);
  });
});

it('the list of values has those of users, on many pages, without what a voter has missed deleting', async () => {
  const { world, a, c } = await threeVoters(DURABLE);
  const names = Array.from({ length: 60 }, (_, i) => `job-${String(i).padStart(2, '0')}`);
  await world.until(Promise.all(names.map((name, i) => save(a, name, 'x'.repeat(i * 60)))), 9_000);
  const name = 'a-schedule-whose-name-is-too-long-to-be-a-part-of-another-name';
  void a.schedule(name, '* * * * * *', (run) => run.save('page 7'));
  await world.run(4_000);
  world.link = (from, to) => from !== 'c' && to !== 'c';
  await world.until(
    a.withLock('job-00', ({ deleteSaved }) => deleteSaved()),
    1_000,
  );
  world.link = () => true;
  expect(await world.until(runSaved(internalsOf(c), []), 1_000)).toEqual([
    { name, bytes: 6 },
    ...names.map((one, i) => ({ name: one, bytes: i * 60 })).slice(1),
  ]);
});
