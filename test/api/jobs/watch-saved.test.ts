import { expect, it } from 'vitest';
import { TestMachines, threeVoters, voters } from '../../support/machines.ts';

const DURABLE = { stateDir: 'state' };
const save = (node, text) => node.withLock('settings', (lease) => lease.save(text));

function watch(node, name = 'settings', options = {}) {
  const seen = [];
  void (async () => {
    for await (const text of node.watchSaved(name, options)) seen.push(text);
    seen.push('ended');
  })();
  return seen;
}

it('yields the present value, and each change within two seconds, also on an observer', async () => {
  const { world, a, b } = await threeVoters(DURABLE);
  const seen = [b, world.start('o', { role: 'observer' }).node].map((node) => watch(node));
  await world.run(5_000);
  const texts = ['one', 'x'.repeat(4_096), '', null];
  for (const text of texts) {
    const change = (lease) => (text === null ? lease.deleteSaved() : lease.save(text));
    await world.until(a.withLock('settings', change), 1_000);
    await world.run(2_000);
    expect(seen.map((one) => one.at(-1))).toEqual([text, text]);
    await world.until(
      a.withLock('settings', ({ saved }) => saved()),
      1_000,
    );
    await world.run(2_000);
  }
  expect(seen).toEqual([0, 1].map(() => [null, ...texts]));
});

it('gives a slow reader only the latest value', async () => {
  const { world, a, b } = await threeVoters(DURABLE);
  const values = b.watchSaved('settings');
  for (const text of ['one', 'two', 'three']) {
    await world.until(save(a, text), 5_000);
    await world.run(2_000);
  }
  expect(await values.next()).toEqual({ value: 'three', done: false });
});

it('follows a value that changes all the time, and never goes back', async () => {
  const { world, a, b } = await threeVoters(DURABLE);
  world.writeMs.set('b', 7).set('c', 11);
  void a.lead('settings', async (lease) => {
    for (let count = 1; ; count += 1) await lease.save(`${count}`);
  });
  await world.run(3_000);
  const seen = watch(b);
  await world.run(5_000);
  expect(seen.length).toBeGreaterThan(3);
  expect(seen).toEqual(seen.toSorted((x, y) => x - y));
});

it('yields nothing without a quorum, and nothing that only one voter has', async () => {
  const { world, a, b } = await threeVoters(DURABLE);
  await world.until(save(a, 'one'), 5_000);
  const lease = await world.until(a.campaign('settings'), 1_000);
  world.link = (from, to) => from !== 'a' && to !== 'a';
  lease.save('two').catch(() => {});
  const alone = watch(a);
  await world.run(10_000);
  expect(
    await world.until(
      b.withLock('settings', ({ saved }) => saved()),
      1_000,
    ),
  ).toBe('one');
  expect(alone).toEqual([]);
  world.link = () => true;
  await world.run(5_000);
  expect(alone).toEqual(['one']);
});

it('yields the value after a power cut, also if one voter stays off', async () => {
  const { world, a } = await threeVoters(DURABLE);
  await world.until(save(a, 'one'), 5_000);
  for (const name of voters) world.kill(name);
  const seeds = ['10.0.0.4:7946'];
  const nodes = ['a', 'b'].map((name) =>
    world.start(name, { voters, ...DURABLE }, undefined, seeds),
  );
  const seen = nodes.map(({ node }) => watch(node));
  await world.run(10_000);
  expect(seen).toEqual([['one'], ['one']]);
});

it('comes to rest after a change, also if two watchers reach different voters', async () => {
  const { world, a, b, c } = await threeVoters(DURABLE);
  const seen = [a, b, c].map((node) => watch(node));
  await world.run(3_000);
  world.link = (from, to) => from === 'b' || to === 'b';
  await world.until(save(a, 'one'), 5_000);
  await world.run(10_000);
  const stored = world.disks.get('b').records.get('settings');
  await world.run(10_000);
  expect(seen).toEqual(Array(3).fill([null, 'one']));
  expect(world.disks.get('b').records.get('settings')).toBe(stored);
});

it('costs no write, and no traffic that grows with the value', async () => {
  const costOf = async (length) => {
    const { world, a } = await threeVoters(DURABLE);
    const observer = world.start('o', { role: 'observer' }).node;
    await world.until(save(a, 'x'.repeat(length)), 5_000);
    await world.run(5_000);
    const disks = new Map(voters.map((name) => [name, [...world.disks.get(name).records]]));
    const seen = watch(observer);
    await world.run(5_000);
    const { wire } = world.machine('o').local.driver;
    const before = wire.counters.receivedBytes;
    await world.run(30_000);
    expect(seen).toHaveLength(1);
    for (const name of voters) expect([...world.disks.get(name).records]).toEqual(disks.get(name));
    return wire.counters.receivedBytes - before;
  };
  const least = await costOf(1);
  for (const length of [256, 4_096]) expect(await costOf(length)).toBeLessThan(1.05 * least);
});

it('follows the value of an item, and that of the runs of a schedule', async () => {
  const { world, a, b } = await threeVoters(DURABLE);
  const [ofItem, ofRuns] = [watch(b, 'devices', { item: 'Hall 1' }), watch(b, 'poll')];
  await world.run(3_000);
  void a.distribute('devices', ['Hall 1'], (_, lease) => lease.save('page 7'));
  void a.schedule('poll', '* * * * * *', (run) => run.save('page 8'));
  await world.run(8_000);
  expect([ofItem, ofRuns]).toEqual([
    [null, 'page 7'],
    [null, 'page 8'],
  ]);
});

it('keeps its value if the voters lose theirs, until the next save', async () => {
  const world = new TestMachines();
  const observer = world.start('o', { role: 'observer' }).node;
  const start = () => voters.map((name) => world.start(name, { voters }).node)[0];
  const first = start();
  await world.until(save(first, 'one'), 10_000);
  const seen = watch(observer);
  await world.run(3_000);
  for (const name of voters) world.kill(name);
  const second = start();
  await world.until(
    second.withLock('settings', ({ saved }) => saved()),
    30_000,
  );
  await world.run(10_000);
  expect(world.log('o').join()).toContain('record-doubtful');
  await world.until(save(second, 'two'), 1_000);
  await world.run(2_000);
  expect(seen).toEqual(['one', 'two']);
});

it('ends at its signal, and when the node closes', async () => {
  const { world, a, b } = await threeVoters(DURABLE);
  const stop = new AbortController();
  const seen = [watch(a, 'settings', { signal: stop.signal }), watch(b)];
  await world.run(4_000);
  stop.abort();
  await world.until(b.close(), 10_000);
  seen.push(watch(b), watch(a, 'settings', { signal: stop.signal }));
  await world.run(1);
  expect(seen).toEqual([[null, 'ended'], [null, 'ended'], ['ended'], ['ended']]);
  expect(() => a.watchSaved('a name')).toThrow(expect.objectContaining({ code: 'ERR_OPTIONS' }));
});
