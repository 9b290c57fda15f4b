import { expect, it, vi } from 'vitest';
import { Replicas } from '../../support/replicas.ts';

/** Runs `act` in the step in which that replica first has voters. */
async function atFirstVoters(app: Replicas, name: string, act: () => void) {
  let isDone = false;
  app.node(name).on('voters', () => {
    if (!isDone) act();
    isDone = true;
  });
  await app.when(`voters at ${name}`, () => isDone, 120_000);
}

it(
  'a first list that has reached only an observer elects nobody in a later split',
  { tags: 'slow' },
  async () => {
    const app = new Replicas({ minReplicas: 5, votersWanted: 5 });
    app.cache(0);
    for (const name of 'abcde') {
      app.up(name, { machine: 'one' });
      await app.pass(1_000);
    }
    app.observe('o');
    await atFirstVoters(app, 'a', () => app.cutOff('a o'));
    app.kill('a');
    app.up('f', { machine: 'two' });
    app.up('g', { machine: 'three' });
    await atFirstVoters(app, 'b', () => app.cutOff('c d e o'));
    await app.pass(30_000);
    expect(app.leaders).toHaveLength(1);
    app.cutOff('');
    await app.when('one list', () => app.votersAt('o') === app.votersAt('b'));
  },
);

it('replicas send no tentative list to an observer, which may run an earlier release', async () => {
  const app = new Replicas();
  for (const name of 'abc') app.up(name);
  app.observe('o');
  const receive = vi.spyOn(app.machine('o').local.driver.election, 'receive');
  await app.when('the observer has the list', () => app.votersAt('o') === 'a b c');
  const lists = receive.mock.calls.map(([, message]) => message).filter((one) => one.epoch > 0);
  expect(new Set(lists.map(({ isTentative }) => isTentative))).toEqual(new Set([false]));
});

async function offerLostList(to: string) {
  const app = new Replicas();
  for (const name of 'abc') app.up(name);
  const { driver } = app.machine(to).local;
  const { leaseUs, driftPpm } = driver.settings.election;
  const list = { cluster: 1, epoch: 1, term: 0, version: 0, voters: ['x'], before: null };
  const times = { leaseMs: leaseUs / 1_000, maxLeaseMs: leaseUs / 1_000, driftPpm };
  const offer = { type: 'voters', from: 'x', ...list, ...times, isTentative: true, nonce: 0 };
  for (let i = 0; i < 100; i += 1) {
    driver.run((now) => driver.election.receive('10.9.9.9:7946', offer, now));
    await app.pass(100);
  }
  const meanwhile = app.votersAt('a');
  await app.when('a leader', () => app.leaders.length === 1);
  return meanwhile;
}

it('no cluster begins while another replica waits for a list', async () => {
  expect(await offerLostList('c')).toBe('');
});

it('nor while the founder does', async () => {
  expect(await offerLostList('a')).toBe('');
});

it('terms rise after a total loss that follows quick foundings', { tags: 'slow' }, async () => {
  const app = new Replicas({ seedsListAll: true, leaseMs: 400 });
  await app.ready('a b c');
  for (const names of ['bc', 'bc', 'bc', 'bc', 'abc']) {
    const before = app.tenures.length;
    for (const name of names) app.kill(name);
    await app.pass(300);
    for (const name of names) app.up(name);
    await app.when('the next leader', () => app.tenures.length > before);
  }
  const terms = app.tenures.map(({ term }) => term);
  expect(terms).toEqual(terms.toSorted((a, b) => a - b));
});
