import { expect, it } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { FencingGate } from '../../../src/api/fencing/fencing.ts';

const JOBS = {
  worker: (node, job) => node.lead('relay', job),
  item: (node, job) => node.distribute('relay', ['one'], (_item, lease) => job(lease)),
};
const WRITES = {
  'the name and the term, and the error escapes': (gate, { name, term }) => {
    gate.admit({ name, term });
    return true;
  },
  'the lease, and the job catches the error': (gate, lease) => {
    try {
      gate.admit(lease);
    } catch {
      return false;
    }
    return true;
  },
};

it.each(Object.keys(JOBS).flatMap((job) => Object.keys(WRITES).map((write) => [job, write])))(
  'a restored gate lets a %s write again if it gets %s',
  async (kind, write) => {
    await using cluster = createTestCluster({ voters: ['a', 'b', 'c'] });
    const gate = new FencingGate();
    let [restored, written] = [0, 0];
    for (const node of cluster.nodes)
      void JOBS[kind](node, async (lease) => {
        if (restored === 0) gate.admit({ name: lease.name, term: (restored = lease.term + 1e6) });
        if (WRITES[write](gate, lease)) written = lease.term;
        if (!lease.signal.aborted)
          await new Promise((resolve) => lease.signal.addEventListener('abort', resolve));
      });
    await cluster.advance('30s');
    expect(written).toBeGreaterThan(restored);
  },
);
