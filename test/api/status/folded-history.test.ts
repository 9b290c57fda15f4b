import { expect, it } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { historyOf } from '../../../src/api/status/history.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { untilAborted } from '../../../src/node/waiting.ts';
import { voters } from '../../support/machines.ts';

const gapsIn = (entries) =>
  entries
    .flatMap(({ text }) => /no leader for (?:up to )?([\d.]+) s/.exec(text)?.[1] ?? [])
    .map(Number);

it('tells the longest of many outages, and the handover after them', { tags: 'slow' }, async () => {
  const cluster = createTestCluster({ voters, logger: silentLogger });
  for (const node of cluster.nodes)
    for (const job of ['mail', 'sync']) void node.lead(job, ({ signal }) => untilAborted(signal));
  await cluster.advance('30s');
  for (const seconds of [50, ...Array(15).fill(8)]) {
    for (const name of ['a', 'b']) cluster.disconnect(name);
    await cluster.advance(`${seconds}s`);
    cluster.heal();
    await cluster.advance('15s');
  }
  for (const job of ['sync', 'mail', 'mail']) {
    await cluster.until(
      cluster
        .node(await cluster.leader(job))
        .leaseOf(job)
        .handover(),
    );
    await cluster.advance('5s');
  }
  const node = cluster.node('a');
  const singles = (await cluster.until(node.history({ all: true, limit: 2_000 }))).entries;
  const { entries } = await cluster.until(node.history({ all: false }));
  expect(entries.length).toBeLessThan(singles.length / 3);
  expect(Math.max(...gapsIn(singles))).toBeGreaterThan(45);
  expect(Math.max(...gapsIn(entries))).toBe(Math.max(...gapsIn(singles)));
  const lastOf = (list, job) => list.findLast(({ name }) => name === job);
  for (const job of ['mail', 'sync']) expect(lastOf(entries, job)).toEqual(lastOf(singles, job));
  expect(entries.some((entry) => 'parts' in entry)).toBe(false);

  const opened = await cluster.until(historyOf(internalsOf(node).backend, { all: false }, true));
  const shown = opened.entries.flatMap((entry) => entry.parts?.entries ?? entry);
  expect(new Set(shown.map((one) => JSON.stringify(one)))).toEqual(
    new Set(singles.map((one) => JSON.stringify(one))),
  );
});
