import { expect, it } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';

it.each(['4200', null])(
  "a job with a former schedule's name finds its runs' value %s",
  async (value) => {
    await using cluster = createTestCluster({
      voters: ['a', 'b', 'c'],
      now: '2027-01-01T02:59:50Z',
    });
    const [a, b] = cluster.nodes;
    const removed = new AbortController();
    const job = async ({ save }) => value === null || save(value);
    void a.schedule('import', '0 3 * * *', job, { timeZone: 'UTC', signal: removed.signal });
    await cluster.advance('20s');
    removed.abort();
    const read = () => cluster.until(b.withLock('import', (lease) => lease.inspectSaved()));
    expect(await read()).toMatchObject({ value });

    const found = [];
    const stop = new AbortController();
    const worker = async ({ saved, save }) => {
      found.push(await saved());
      await save('4300');
      stop.abort();
    };
    await cluster.until(b.lead('import', worker, { signal: stop.signal }));
    expect(found).toEqual([value]);
    expect(await read()).toMatchObject({ value: '4300' });
  },
);
