import { expect, it } from 'vitest';
import { TestMachines } from '../support/machines.ts';
import { localOf } from '../support/local-node.ts';

it(
  'all nodes of a large cluster reach the voters soon after they have started together, although most know them only by gossip',
  { tags: 'slow' },
  async () => {
    const world = new TestMachines();
    const voters = ['v1', 'v2', 'v3', 'v4', 'v5'];
    const clients = Array.from({ length: 45 }, (_, i) => `w${i}`);
    const nodes = [...voters, ...clients].map((name) => world.start(name, { voters }).node);
    await world.run(3_000);
    const missing = nodes
      .map(localOf)
      .flatMap(({ driver }) => driver.election.quorum.reachable(driver.runtime.now()).missing);
    expect(missing).toEqual([]);
  },
);
