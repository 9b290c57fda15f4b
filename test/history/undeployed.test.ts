import { expect, it } from 'vitest';
import { aborted, startCluster } from '../jobs/cluster.ts';

it.each([
  ['c', 30_000],
  ['b', 30_000],
  ['c', 660_000],
])('no filter shows a gap of an undeployed job (back on %s after %i ms)', async (next, awayMs) => {
  let owner = 'c';
  const cluster = await startCluster(
    (node) => node.name === owner && node.lead('mail', ({ signal }) => aborted(signal)),
    { stateDir: 'state' },
  );
  const restart = async (name, downMs) => {
    await cluster.until(cluster.node(name).close(), 5_000);
    await cluster.run(downMs);
    await cluster.restart(name);
    await cluster.run(4_000);
  };
  const filters = [
    {},
    { name: 'mail' },
    { node: 'b' },
    { node: 'c' },
    { since: '8s' },
    { name: 'mail', since: '8s' },
    { limit: 2 },
    { trouble: true },
  ];
  const showingGap = async () => {
    const found = [];
    for (const filter of filters) {
      const { entries } = await cluster.until(cluster.node('a').history(filter), 10_000);
      if (entries.some(({ leaderlessMs }) => leaderlessMs > 5_000)) found.push(filter);
      if (filter.name) expect(new Set(entries.map(({ name }) => name))).toEqual(new Set(['mail']));
    }
    return found;
  };
  await cluster.run(2_000);
  owner = '';
  await restart('c', 0);
  await cluster.run(awayMs);
  owner = next;
  await restart(next, 0);
  expect(await showingGap()).toEqual([]);
  // This gap is real, although it was planned.
  await restart(next, 10_000);
  expect(await showingGap()).toEqual(
    filters.filter(({ node = next, trouble }) => node === next && !trouble),
  );
});
