import { describe, expect, it } from 'vitest';
import { TestMachines } from '../support/machines.ts';

const NAMES = Array.from({ length: 40 }, (_, i) => `n${i}`);
const VOTERS = NAMES.slice(0, 3);

async function cutOff(few, options = {}) {
  const world = new TestMachines();
  const nodes = NAMES.map((name) => world.start(name, { preset: 'lan', ...options }).node);
  await world.run(5_000);
  world.link = (from, to) => few.includes(from) === few.includes(to);
  await world.run(10_000);
  const alive = (name) => world.node(name).members.filter(({ state }) => state === 'alive').length;
  expect(alive(few[0])).toBe(few.length);
  const before = nodes.map(({ self }) => self.incarnation);
  const refuted = () => nodes.filter(({ self }, i) => self.incarnation > before[i]).length;
  return { world, alive, refuted };
}

describe('a few members that return to a large cluster (merge.M8)', { tags: 'slow' }, () => {
  it.each([
    [['n39'], {}],
    [['n38', 'n39'], { voters: VOTERS }],
  ])('make few others refute: %j', async (few, options) => {
    const { world, alive, refuted } = await cutOff(few, options);
    world.link = () => true;
    await world.run(1_000);
    expect(NAMES.map(alive)).toEqual(NAMES.map(() => 40));
    await world.run(5_000);
    expect(refuted()).toBeLessThanOrEqual(12 * few.length);
  });

  it('do not wait for a probe that was lost in the cut', async () => {
    const { world, alive } = await cutOff(['n39'], { voters: VOTERS });
    const cut = world.link;
    for (const restMs of [0, 300, 600, 900]) {
      world.link = cut;
      await world.find(() => alive('n39') === 1 || null, 20_000);
      await world.run(restMs);
      world.link = () => true;
      await world.find(() => alive('n39') > 1 || null, 5_000);
      await world.run(100);
      expect(alive('n39')).toBe(40);
      await world.run(2_000);
    }
  });

  it('bring back no member that has just died, although the others still list it', async () => {
    const { world, alive } = await cutOff(['n39']);
    const seen = [];
    world.node('n39').on('member', ({ member }) => seen.push(member.name));
    world.link = (from, to) => from !== 'n20' && to !== 'n20';
    await world.run(5_000);
    expect(alive('n39')).toBe(39);
    expect(seen).not.toContain('n20');
  });

  it('learn of a member that only the others can reach', async () => {
    const { world, alive } = await cutOff(['n39']);
    world.link = (from, to) => [from, to].sort().join() !== 'n20,n39';
    await world.run(5_000);
    expect(alive('n39')).toBe(40);
  });

  it('retract no verdict that the history has, which tells failures apart by incarnation', async () => {
    const { world, refuted } = await cutOff(['n38', 'n39']);
    world.link = () => true;
    await world.run(3_000);
    expect(refuted()).toBe(40);
  });
});
