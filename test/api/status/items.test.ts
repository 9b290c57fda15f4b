import { describe, expect, it } from 'vitest';
import { statusLines } from '../../../cli/status/status-text.ts';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { untilAborted } from '../../../src/node/waiting.ts';
import { IS_THREADED, voters } from '../../support/machines.ts';

const work = (_item, { signal }) => untilAborted(signal);

/** Three voters, of which `c` runs nothing. */
async function running(app) {
  const cluster = createTestCluster({
    voters,
    logger: silentLogger,
    maxBlockMs: IS_THREADED && 5_000,
  });
  for (const name of ['a', 'b']) app(cluster.node(name));
  await cluster.advance('20s');
  const statusOn = (name, limit?) => cluster.until(cluster.node(name).status({ limit }));
  return { cluster, statusOn };
}

describe('the items behind hashes', () => {
  it('are named by a node that has them, and by one that has not', async () => {
    const items = ['Acme Corp', 'müller', 'plain', 'pg://app:hunter2@db x'];
    const { statusOn } = await running((node) => void node.distribute('tenants', items, work));
    for (const name of ['a', 'c']) {
      const text = statusLines(await statusOn(name), false).join('\n');
      for (const item of items.slice(0, 3)) expect(text).toContain(`tenants/${item} `);
      expect(text).not.toMatch(/tenants#|hunter2/);
    }
  });

  it('come from several members if their lists differ, and in many pages', async () => {
    const listOf = (name) => Array.from({ length: 150 }, (_, i) => `shop ${i} of ${name}`);
    const { statusOn } = await running(
      (node) => void node.distribute('shops', listOf(node.name), work),
    );
    const { elections } = await statusOn('c', Infinity);
    expect(new Set(elections.map(({ item }) => item))).toEqual(
      new Set([...listOf('a'), ...listOf('b')]),
    );
  });

  it('follow a list that changes', async () => {
    let items = ['Acme Corp'];
    const { cluster, statusOn } = await running(
      (node) => void node.distribute('tenants', () => items, work),
    );
    expect((await statusOn('c')).elections).toMatchObject([{ item: 'Acme Corp' }]);
    items = ['Big Shop'];
    await cluster.advance('10s');
    expect((await statusOn('c')).elections).toMatchObject([{ item: 'Big Shop' }]);
  });
});

describe('items that fail', () => {
  async function failing() {
    const errors = new Map([
      ['Acme Corp', 'no password'],
      ['Big Shop', 'disk full'],
    ]);
    const job = (item, lease) =>
      errors.has(item) ? Promise.reject(new Error(errors.get(item))) : work(item, lease);
    const items = [...errors.keys(), 'Fine Ltd'];
    const found = await running((node) => void node.distribute('tenants', items, job));
    await found.cluster.advance('60s');
    return { ...found, errors };
  }

  it('have one warning each, with their own error, on every node', async () => {
    const { statusOn } = await failing();
    for (const name of voters)
      expect((await statusOn(name)).warnings.map(({ message }) => message).sort()).toEqual([
        expect.stringMatching(/^the item "Acme Corp" of 'tenants' .*: no password$/),
        expect.stringMatching(/^the item "Big Shop" of 'tenants' .*: disk full$/),
      ]);
  });

  it('leave no next try behind once they work', async () => {
    const { cluster, statusOn, errors } = await failing();
    errors.clear();
    await cluster.advance('100s');
    for (const name of voters) expect((await statusOn(name)).warnings).toEqual([]);
  });

  it('show their first error until the next try has worked', async () => {
    let throws = 0;
    const job = (item, lease) =>
      throws-- > 0 ? Promise.reject(new Error('a blip')) : work(item, lease);
    const { cluster, statusOn } = await running(() => {});
    throws = 1;
    void cluster.node('a').distribute('tenants', ['Acme Corp'], job);
    await cluster.advance('500ms');
    expect((await statusOn('a')).warnings).toMatchObject([
      { message: expect.stringContaining(`'tenants/Acme Corp' threw "a blip"; next try`) },
    ]);
    await cluster.advance('30s');
    expect((await statusOn('a')).warnings).toEqual([]);
  });
});
