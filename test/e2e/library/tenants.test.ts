import { expect, it } from 'vitest';
import { tenantSchedules } from '../../../examples/tenants.mjs';
import { createTestCluster } from '../../../sim/testing/index.ts';

// The example imports the built package. Time is virtual.
it('the example adds, edits and removes tenants on nodes that lag, and survives bad rows', async () => {
  const cluster = createTestCluster({
    voters: ['a', 'b', 'c'],
    stateDir: 'state',
    now: '2026-03-02T00:00:05Z',
  });
  const runs: string[] = [];
  const errors = new Set<string>();
  const syncs = cluster.nodes.map((node) =>
    tenantSchedules(
      node,
      (id, { due }) => runs.push(`${id}@${due.getUTCMinutes()}`),
      (name, { code }) => errors.add(`${name} ${code}`),
    ),
  );
  /** The nodes read the rows 20 s apart. @returns The runs of the next two minutes. */
  const runsWith = async (...rows) => {
    for (const sync of syncs) {
      sync(rows.map(([id, cron]) => ({ id, cron, timeZone: null })));
      await cluster.advance('20s');
    }
    await cluster.advance('60s');
    return runs.splice(0).sort().join(' ');
  };
  const [EACH, BAD] = ['* * * * *', '0 25 * * *'];
  expect(await runsWith([0, BAD], ['a b', EACH], [1, EACH], [2, EACH])).toBe('1@1 1@2 2@1 2@2');
  expect(await runsWith([1, '@every 2m'], [2, BAD])).toBe('1@4 2@3 2@4');
  expect(await runsWith([1, '@every 2m'])).toBe('1@6');
  expect([...errors].sort()).toEqual(['0', '2', 'a b'].map((id) => `tenant-${id} ERR_OPTIONS`));
  const { schedules } = await cluster.until(cluster.node('a').status());
  expect(schedules.map(({ name }) => name)).toEqual(['tenant-1']);
});
