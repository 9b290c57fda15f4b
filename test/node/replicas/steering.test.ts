import { describe, expect, it } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { Replicas } from '../../support/replicas.ts';

/** Only the first leader may be in doubt, and each later one must find what the last has saved. */
function expectNothingLost(app: Replicas) {
  expect(app.irregular).toEqual([]);
  expect(app.tenures.map(({ found }) => found)).toEqual(app.tenures.map((_, i) => i));
  expect(app.tenures.slice(1).filter(({ mayBeLost }) => mayBeLost)).toEqual([]);
}

describe('the votes follow the replicas', () => {
  it.each([
    ['on a quick network', {}, 0],
    ['with a thread', { maxBlockMs: 5_000 }, 0],
    ['with five voters', { votersWanted: 5 }, 0],
    ['over links with a round trip of 200 ms', {}, 100_000],
  ])('through two rolling deploys %s', { tags: 'slow' }, async (_, options, delayUs) => {
    const app = new Replicas(options);
    const names = 'abcdefghi'.split('');
    const links = names.flatMap((from) => names.map((to) => [from, to] as const));
    if (delayUs > 0) app.degrade({ links, delayUs, lossPpm: 0 });
    await app.ready('a b c');
    for (const [i, old] of names.slice(0, 6).entries()) {
      await app.ready(names[i + 3]!);
      expect(await app.down(old)).toBeLessThan(10_000);
    }
    await app.pass(10_000);
    expect(app.votersAt('i')).toBe('g h i');
    if (delayUs === 0) expectNothingLost(app);
    else expect(app.tenures.map(({ found }) => found)).toEqual(app.tenures.map((_, i) => i));
    expect(app.codes.filter((code) => code !== 'record-doubtful')).toEqual([]);
    expect((await app.until(app.node('g').status(), 5_000)).verdict).toBe('ok');
  });

  it('when blue stops all at once beside green', async () => {
    const app = new Replicas();
    await app.ready('a b c');
    await app.ready('d e f');
    const sizes = [];
    app.node('d').on('voters', () => sizes.push(app.votersAt('d').split(' ').length));
    expect(await app.down('a b c')).toBeLessThan(10_000);
    await app.pass(10_000);
    expect(app.votersAt('d')).toBe('d e f');
    expect(Math.max(...sizes)).toBe(4);
    expectNothingLost(app);
  });

  it('from one to three and back to one', async () => {
    const app = new Replicas({ minReplicas: 1 });
    await app.ready('a');
    await app.ready('b c');
    await app.when('three voters', () => app.votersAt('a') === 'a b c');
    await app.pass(3_000);
    expect(await app.down('a b')).toBeLessThan(10_000);
    await app.pass(5_000);
    expect(app.votersAt('c')).toBe('c');
    expectNothingLost(app);
  });

  it('with a ceiling above the lease, which makes each step longer', { tags: 'slow' }, async () => {
    const app = new Replicas({ leaseMs: 1_000, maxLeaseMs: 4_000 });
    await app.ready('a b c');
    for (const [old, fresh] of ['ad', 'be', 'cf']) {
      await app.ready(fresh!);
      await app.down(old!);
    }
    await app.pass(10_000);
    expect(app.votersAt('f')).toBe('d e f');
    expectNothingLost(app);
  });

  it.each([
    ['one by one', ['d', 'a', 'e', 'b', 'f', 'c']],
    ['all at once', ['d e f', 'a b c']],
  ])('to a shorter lease without maxLeaseMs, %s', { tags: 'slow' }, async (_, steps) => {
    const app = new Replicas();
    await app.ready('a b c');
    for (const [i, names] of steps.entries())
      await (i % 2 === 0 ? app.ready(names, { preset: 'fast' }) : app.down(names));
    await app.pass(5_000);
    expect(app.votersAt('f')).toBe('d e f');
    expectNothingLost(app);
  });

  it(
    'and replicas that depend on one machine get advice that works for them',
    { tags: 'slow' },
    async () => {
      const app = new Replicas({ minReplicas: 2 });
      const advice = async (name: string) =>
        (await app.until(app.node(name).status(), 5_000)).warnings.find(
          ({ code }) => code === 'votes-on-one-machine',
        )?.message;
      await app.ready('a b');
      expect(await advice('b')).toContain('run replicas on three machines');
      await app.ready('c', { machine: 'shared' });
      await app.ready('d', { machine: 'shared' });
      await app.down('a');
      await app.ready('e');
      await app.pass(10_000);
      expect(await advice('b')).toMatch(/and then stop c\.\w+, whose vote moves/);
      await app.down('c');
      await app.pass(10_000);
      expect(await advice('b')).toBeUndefined();
    },
  );

  it('to a spare when a voter crashes, and rather not to a cordoned one', async () => {
    const app = new Replicas();
    await app.ready('a b c');
    await app.ready('d');
    await app.ready('e');
    await app.until(app.node('d').cordon(), 5_000);
    await app.pass(1_000);
    app.kill('a');
    await app.when('the vote moves', () => app.votersAt('b') === 'b c e', 15_000);
  });

  it('past a newcomer that the voters cannot use', async () => {
    const app = new Replicas();
    await app.ready('a b c');
    await app.ready('d');
    await app.ready('e');
    // Its membership works, but it reads no message of the election any more.
    const { driver } = app.machine('d').local;
    driver.admits = (message) => !('type' in message) || message.type !== 'hello';
    app.kill('a');
    await app.when('the vote moves', () => app.votersAt('b') === 'b c e', 25_000);
  });

  it('and a failed voter without a spare is reported until one comes', async () => {
    const app = new Replicas();
    await app.ready('a b c');
    app.kill('a');
    await app.pass(25_000);
    expect(app.votersAt('b')).toBe('a b c');
    expect(app.codes).toContain('replica-missing');
    const { warnings } = await app.until(app.node('b').status(), 5_000);
    expect(warnings.map(({ code }) => code)).toContain('replica-missing');
    await app.ready('d');
    await app.when('the vote moves', () => app.votersAt('b') === 'b c d');
  });
});

describe('a replica', () => {
  it('stops at once if all do', async () => {
    const app = new Replicas();
    await app.ready('a b c');
    expect(await app.down('a b c')).toBeLessThan(1_000);
  });

  it('says so if it must stop with its vote', async () => {
    const app = new Replicas();
    await app.ready('a b c');
    await app.ready('d e f');
    const closed = ['a', 'b', 'c'].map((name) => app.node(name).close({ timeoutMs: 600 }));
    await app.until(Promise.all(closed), 700);
    expect(app.codes).toContain('vote-not-moved');
  });

  it('is ready only when it could take a vote, and not while it stops', async () => {
    const app = new Replicas();
    await app.ready('a b c');
    const node = app.up('d');
    await app.pass(1_000);
    expect(node.health()).toMatchObject({ ready: false, votes: { reachable: 3 } });
    await app.pass(1_500);
    expect(node.health().ready).toBe(true);
    void node.close();
    expect(node.health().ready).toBe(false);
  });

  it('that is the last one stays ready, however many have crashed before', async () => {
    const app = new Replicas({ minReplicas: 1 });
    await app.ready('a');
    await app.ready('b');
    app.kill('b');
    await app.pass(30_000);
    expect(app.node('a').health().ready).toBe(true);
    expect(app.codes).not.toContain('nothing-received');
  });

  it(
    'forgets those that have gone, and refuses changes of the voters',
    { tags: 'slow' },
    async () => {
      const app = new Replicas({ minReplicas: 1 });
      await app.ready('a');
      await app.ready('b');
      const add = [app.node('b').name];
      await expect(app.node('a').changeVoters({ add })).rejects.toThrow('follow the replicas');
      await app.down('b');
      await app.pass(601_000);
      expect(app.node('a').members).toHaveLength(1);
    },
  );
});

it('a test cluster of replicas can be deployed', async () => {
  await using cluster = createTestCluster({ minReplicas: 3 });
  for (const [i, old] of ['r1', 'r2', 'r3'].entries()) {
    await cluster.restart(`new${i}`);
    await cluster.until(cluster.node(old).close());
  }
  void cluster
    .node('new0')
    .lead('job', (lease) => lease.save('x').then(() => cluster.advance('1s')));
  expect(cluster.node(await cluster.leader('job'))).toBe(cluster.node('new0'));
});

it('a test may wait for a leader while a replica hands on its vote', async () => {
  await using cluster = createTestCluster({ minReplicas: 3 });
  const closed = cluster.node('r1').close();
  void cluster.node('r2').campaign('job');
  expect(cluster.node(await cluster.leader('job'))).toBe(cluster.node('r2'));
  await cluster.until(closed);
});
