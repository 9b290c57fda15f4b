import { expect, it } from 'vitest';
import { createRandom } from '../../src/common/random.ts';
import { ProbeOrder } from '../../src/membership/detection/probe-order.ts';

it('a round reaches each member once, although hundreds come and go within it', () => {
  const member = (name) => ({ update: { name, state: 'alive' } });
  const active = Array.from({ length: 12 }, (_, i) => member(`n${i}`));
  const table = { active, activeCount: active.length, successor: null };
  const order = new ProbeOrder({ table, random: createRandom(1) }, null);
  const probed = active.map(() => {
    const { peer } = order.next();
    for (let i = 0; i < 100; i += 1) {
      const visitor = member('visitor');
      order.add(visitor);
      visitor.update.state = 'left';
    }
    return peer;
  });
  expect(new Set(probed)).toEqual(new Set(active));
});
