import { beforeEach, describe, expect, it } from 'vitest';
import type { ClusterNode } from '../../../src/api/cluster-node.ts';
import { BRIEFLY_FOLLOWED_KEPT } from '../../../src/node/elections/followed-names.ts';
import { TestMachines, threeVoters } from '../../support/machines.ts';
import { settleMicrotasks, stateOf } from '../../support/promises.ts';
import { localOf } from '../../support/local-node.ts';

let world: TestMachines;
let a: ClusterNode;
let b: ClusterNode;
let c: ClusterNode;
beforeEach(async () => {
  ({ world, a, b, c } = await threeVoters());
});

describe('observe and leader', () => {
  it('tell who leads, or why nobody does, and each change', async () => {
    expect(a.leader('job')).toMatchObject({ known: false, name: null });
    await world.run(500);
    expect(a.leader('job').reason).toBe('no-candidate');
    const seen: (string | null)[] = [];
    const abort = new AbortController();
    const reading = (async () => {
      for await (const { name } of c.observe('job', { signal: abort.signal })) seen.push(name);
    })();
    const campaign = b.campaign('job');
    await world.run(2_000);
    await campaign;
    expect(a.leader('job')).toMatchObject({ known: true, name: 'b' });
    expect(seen.at(-1)).toBe('b');
    world.kill('b');
    await world.run(2_000);
    expect(seen.at(-1)).toBe(null);
    abort.abort();
    await settleMicrotasks();
    expect(await stateOf(reading)).toBe('resolved');
  });

  it('observe a limited number of names; beyond it they warn once, and do not know who leads', async () => {
    world.namesMax = 50;
    const x = world.start('x').node;
    await settleMicrotasks();
    const name = (i: number): string => `name-${i}`;
    for (let i = 0; i < 50; i += 1) x.observe(name(i));
    expect(world.log('x')).not.toContain('warning names-limit');
    for (const one of ['more', 'more', 'still-more'])
      expect(x.leader(one)).toMatchObject({ known: false, name: null });
    await settleMicrotasks();
    expect(world.log('x').filter((line) => line === 'warning names-limit')).toHaveLength(1);
    const read: (string | null)[] = [];
    for await (const info of x.observe('more')) read.push(info.name);
    expect(read).toEqual([null]); // and then the iterator ends
    const followed = x.observe(name(7));
    await followed.next();
    const next = followed.next();
    await Promise.all([x.close(), world.run(2_000)]);
    expect(await next).toMatchObject({ done: true });
  });

  it('give the place of a name that was only asked about to any other name', async () => {
    world.namesMax = 50;
    const x = world.start('x', { voters: ['a', 'b', 'c'] }).node;
    await world.run(1_000);
    for (let i = 0; i < 200; i += 1) x.leader(`order-${i}`);
    const leases = Promise.all(Array.from({ length: 50 }, (_, i) => x.campaign(`job-${i}`)));
    await world.run(500);
    expect((await leases).filter(({ held }) => held)).toHaveLength(50);
    expect(world.log('x')).not.toContain('warning names-limit');
  });

  it(
    'forget names that nobody has asked about for a minute, but keep the latest',
    { tags: 'slow' },
    async () => {
      for (let i = 0; i < 3 * BRIEFLY_FOLLOWED_KEPT; i += 1) a.leader(`order-${i}`);
      await world.run(61_000);
      a.leader('job');
      await world.run(0);
      expect(localOf(a).driver.dispatch.leaders.names.size).toBeLessThanOrEqual(
        2 * BRIEFLY_FOLLOWED_KEPT,
      );
      expect(localOf(a).isFollowed(`order-${2 * BRIEFLY_FOLLOWED_KEPT}`)).toBe(false);
      expect(localOf(a).isFollowed(`order-${2 * BRIEFLY_FOLLOWED_KEPT + 1}`)).toBe(true);
    },
  );

  it('give a slow reader only the latest leader', async () => {
    const reader = a.observe('job');
    await world.run(500);
    const lease = b.campaign('job');
    await world.run(2_000);
    await lease;
    const { value } = await reader.next();
    expect(value.name).toBe('b');
  });
});
