import { beforeEach, describe, expect, it } from 'vitest';
import type { Member } from '../../src/common/member.ts';
import { NAMES_MAX } from '../../src/election/candidate/candidacies.ts';
import type { ClusterNode } from '../../src/cluster-node.ts';
import { BELIEFS_MAX, LeaderObservers } from '../../src/node/leader-observers.ts';
import { TestMachines, threeVoters } from '../support/machines.ts';
import { settleMicrotasks, stateOf } from '../support/promises.ts';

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

  it('follow a limited number of names; beyond it they warn once, and do not know who leads', async () => {
    // This node has not joined yet. It asks no voter about the names, so the test is fast.
    const x = world.start('x').node;
    await settleMicrotasks();
    const name = (i: number): string => `name-${i}`;
    for (let i = 0; i < NAMES_MAX; i += 1) x.leader(name(i));
    expect(world.log('x')).not.toContain('warning names-limit');
    for (const one of ['more', 'more', 'still-more'])
      expect(x.leader(one)).toMatchObject({ known: false, name: null });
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

  it('remember the leaders of a limited number of names', () => {
    const watches = new LeaderObservers();
    const none = new Map<string, Member>();
    for (let i = 0; i < BELIEFS_MAX + 5; i += 1)
      watches.onLeader(
        { type: 'leader', name: `name-${i}`, leader: 'a', term: 1, reason: null },
        none,
        0,
      );
    expect(watches.names.size).toBe(BELIEFS_MAX);
    expect(watches.names.has('name-4')).toBe(false);
  });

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
