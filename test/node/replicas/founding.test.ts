import { describe, expect, it } from 'vitest';
import { Replicas } from '../../support/replicas.ts';

const isLed = (app: Replicas) => () => app.leaders.length === 1;

/** Does what the advice says, with the names that it gives. */
async function forceAsAdvised(app: Replicas, name: string) {
  const { advice } = (await app.condition(name))!;
  const voters = JSON.parse(/node\.forceVoters\((.*?)\)/.exec(advice!)![1]!);
  expect(advice).toContain(`bellwether voters force ${voters.join(' ')} --yes`);
  app.node(name).forceVoters(voters);
  await app.when('a leader', isLed(app), 10_000);
}

describe('replicas begin a cluster', () => {
  it('when enough have met, and say so until then', async () => {
    const app = new Replicas();
    app.up('a');
    app.up('b');
    await app.pass(12_000);
    expect(app.leaders).toEqual([]);
    expect(app.warnings.find(({ code }) => code === 'replicas-wait')?.details).toMatchObject({
      why: 'too-few',
    });
    expect(app.node('a').health().reasons.join()).toContain('2 of 3');
    app.up('c');
    expect(await app.when('a leader', isLed(app))).toBeLessThan(6_500);
    expect(await app.condition('a')).toBeUndefined();
  });

  it('although each answer of DNS has only two addresses', async () => {
    const app = new Replicas();
    let turn = 0;
    app.listed = (asker) => {
      const all = app.running.map(({ address }) => address);
      turn += Number(asker === 'a');
      return [all[turn % all.length]!, all[(turn + 1) % all.length]!];
    };
    for (const name of 'abcd') app.up(name);
    await app.when('a leader', isLed(app));
  });

  it('anew when each has crashed and was restarted in its place', { tags: 'slow' }, async () => {
    for (const apartMs of [0, 300, 1_000, 3_000]) {
      const app = new Replicas();
      await app.ready('a b c');
      for (const name of 'abc') {
        app.kill(name);
        await app.pass(100);
        app.up(name);
        await app.pass(apartMs);
      }
      await app.when('a leader', isLed(app));
      await app.pass(1_000);
      const [first, last] = [app.tenures[0]!, app.tenures.at(-1)!];
      expect(last.term).toBeGreaterThan(first.term);
      expect(last.found > 0 || last.mayBeLost).toBe(true);
    }
  });

  it('with the values of the survivor when most crash, if the seeds list all', async () => {
    const app = new Replicas({ seedsListAll: true });
    await app.ready('a b c');
    const { saved } = app;
    app.kill('a');
    app.kill('b');
    app.up('d');
    app.up('e');
    await app.when('a later leader', () => app.saved > saved);
    expect(app.tenures.at(-1)).toMatchObject({ found: saved, mayBeLost: true });
    expect(app.codes).not.toContain('clusters-united');
  });
});

describe('replicas wait, say why, and go on as advised', () => {
  it(
    'when most voters are silent, also after the last witness of that has gone',
    { tags: 'slow' },
    async () => {
      const app = new Replicas();
      await app.ready('a b c');
      app.cutOff('a b');
      app.listed = () =>
        app
          .addresses('c d e f')
          .filter((_, i) => app.running.some(({ label }) => label === 'cdef'[i]));
      app.up('d');
      app.up('e');
      await app.pass(20_000);
      await app.down('c');
      app.up('f');
      await app.pass(30_000);
      expect(app.leaders.filter((name) => !'ab'.includes(name))).toEqual([]);
      expect((await app.condition('d'))?.message).toMatch(/silent voters a\.\w+, b\.\w+/);
      app.kill('a');
      app.kill('b');
      await forceAsAdvised(app, 'd');
    },
  );

  it('while the seeds list replicas that are cut off', { tags: 'slow' }, async () => {
    const app = new Replicas({ seedsListAll: true });
    await app.ready('a b c');
    app.cutOff('a b c');
    for (const name of 'def') app.up(name);
    await app.pass(20_000);
    expect(app.leaders).toHaveLength(1);
    expect((await app.condition('d'))?.message).toContain(app.addresses('a b c').join(', '));
    for (const name of 'abc') app.kill(name);
    await app.when('a leader', isLed(app), 8_000);
  });

  it('but advise nothing in the moment in which a partition heals', { tags: 'slow' }, async () => {
    const app = new Replicas();
    await app.ready('a b c');
    app.cutOff('a b c');
    for (const name of 'def') app.up(name);
    await app.pass(60_000);
    app.cutOff('');
    await app.when('all are ready', () => app.running.every(({ node }) => node.health().ready));
    const waits = app.warnings.filter(({ code }) => code === 'replicas-wait');
    expect(new Set(waits.map(({ details }) => details.why))).toEqual(new Set(['silent-seed']));
  });

  it.each([
    ['a virtual IP is listed', (all: string[]) => [...all, '10.96.0.1:7946'], '10.96.0.1:7946'],
    ['the seeds lack one of them', (all: string[]) => all.slice(0, 2), 'to list the replicas at'],
  ])('while %s', async (_, answer, words) => {
    const app = new Replicas();
    app.listed = () => answer(app.running.map(({ address }) => address));
    for (const name of 'abc') app.up(name);
    await app.pass(15_000);
    expect(app.leaders).toEqual([]);
    expect((await app.condition('a'))?.message).toContain(words);
    await forceAsAdvised(app, 'a');
  });

  it('while DNS fails, and need nobody when it is back', async () => {
    const app = new Replicas();
    const { listed } = app;
    for (const name of 'abc') app.up(name);
    await app.pass(500);
    app.listed = () => null;
    await app.pass(15_000);
    expect((await app.condition('a'))?.message).toContain(
      'look-up of the seeds replicas to succeed (the name server is down)',
    );
    app.listed = listed;
    await app.when('a leader', isLed(app), 7_000);
  });

  it('if what they know of each other is out of date', async () => {
    const app = new Replicas({ minReplicas: 2 });
    app.up('a');
    await app.pass(1_000);
    app.up('b');
    await app.pass(1_900);
    // From now on `a` takes `b` for a newcomer, while `b` is made the only voter.
    app.cutOff('a');
    app.node('b').forceVoters([app.node('b').name]);
    await app.pass(15_000);
    expect(app.leaders).toEqual(['b']);
  });
});

describe('two clusters', () => {
  /** Breaks the condition: the seeds list only the asker's side of a partition. */
  async function split() {
    const app = new Replicas();
    await app.ready('a b c');
    app.cutOff('a b c');
    const sideOf = (asker: string) => ('abc'.includes(asker) ? 'abc' : 'def');
    app.listed = (asker) =>
      app.running.filter(({ label }) => sideOf(asker).includes(label)).map((one) => one.address);
    await app.ready('d e f');
    expect(app.leaders).toHaveLength(2);
    app.cutOff('');
    return app;
  }

  it.each([
    ['both', 'a b c d e f', 20_000],
    ['only the later one', 'd e f', 100_000],
  ])(
    'unite under the later one if the seeds list %s',
    { tags: 'slow' },
    async (_, names, withinMs) => {
      const app = await split();
      app.listed = () => app.addresses(names);
      await app.when('one cluster', () => app.votersAt('a') === 'd e f', withinMs);
      await app.pass(3_000);
      expect(app.leaders).toHaveLength(1);
      expect(
        app.warnings
          .filter(({ code }) => code === 'clusters-united')
          .map(({ by }) => by)
          .sort(),
      ).toEqual(['a', 'b', 'c']);
    },
  );

  it.each([
    ['other seeds', { seeds: ['other'] }],
    ['the same name as its seed', {}],
  ])(
    'stay apart if an application with %s reuses an address',
    { tags: 'slow' },
    async (_, options) => {
      const app = new Replicas();
      await app.ready('a b c');
      await app.ready('d');
      app.kill('a');
      // For 30 s, a cache still has the address.
      const staleUntilUs = app.nowUs + 30_000_000;
      app.listed = (asker) =>
        app.addresses(asker === 'a' ? 'a' : app.nowUs < staleUntilUs ? 'a b c d' : 'b c d');
      await app.ready('a', { minReplicas: 1, ...options });
      await app.pass(120_000);
      expect(app.node('a').members).toHaveLength(1);
      expect([app.votersAt('a'), app.votersAt('b')]).toEqual(['a', 'b c d']);
      expect(app.leaders).toHaveLength(2);
    },
  );

  it('stay apart if a newcomer of one finds the other in an outdated answer', async () => {
    const app = new Replicas();
    app.listed = (asker) => app.addresses(asker === 'x' ? 'x' : 'x a b c');
    await app.ready('x', { minReplicas: 1, seeds: ['other'] });
    for (const name of 'abc') app.up(name);
    await app.pass(20_000);
    expect(app.node('x').members).toHaveLength(1);
  });
});

it('a deploy may change the name of the seeds', async () => {
  const app = new Replicas();
  await app.ready('a b c');
  await app.ready('d', { seeds: ['replicas.example'] });
  expect(app.votersAt('d')).toBe('a b c');
});
