// node --test examples/shop/shop.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTestCluster } from 'bellwether/testing';
import { startShop } from './shop.mjs';

/** Three tills that vote, and two that do not. */
async function openShop(t) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const cluster = createTestCluster({
    voters: ['a', 'b', 'c'],
    advanceTimers: (ms) => t.mock.timers.tick(ms),
  });
  const office = { version: 'v1', tea: 12 };
  const network = { losses: 0 };
  const shops = {};
  const log = [];
  const start = (node) => {
    node.setTags({ kind: 'till' });
    shops[node.name] = startShop(node, {
      readPrices: async () => ({ version: office.version, cents: {} }),
      readStock: async (item) => office[item],
      async fetchPrices({ name }) {
        if (network.losses-- > 0) throw new Error('connection reset');
        return shops[name].prices();
      },
      sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
      log: (text) => log.push(`${node.name} ${text}`),
    });
  };
  t.after(() => cluster.close());
  cluster.nodes.forEach(start);
  for (const name of ['d', 'e']) start(await cluster.add(name));
  await cluster.advance('2s');
  const peersOf = (name) =>
    [...shops[name].peers.keys()].sort((x, y) => x.localeCompare(y)).join('');
  const versions = () => cluster.nodes.map(({ name }) => shops[name].prices().version).join(' ');
  return { cluster, office, network, shops, log, start, peersOf, versions };
}

await test('the last box lists the earlier ones, and tells a restart from a new tag', async (t) => {
  const { cluster, log, start, peersOf } = await openShop(t);
  assert.equal(peersOf('e'), 'abcd');
  start(await cluster.add('f', { tags: { kind: 'till' } }));
  await cluster.advance('2s');
  log.length = 0;
  cluster.node('b').setTags({ kind: 'till', load: 'high' });
  cluster.kill('f');
  start(await cluster.restart('f'));
  await cluster.advance('2s');
  assert.deepEqual(
    log.filter((line) => line.startsWith('a ')),
    ['a sees f restart'],
  );
});

await test('new prices reach every box, despite a failover and failed requests', async (t) => {
  const { cluster, office, network, versions } = await openShop(t);
  assert.equal(versions(), 'v1 v1 v1 v1 v1');
  cluster.kill(await cluster.leader('prices'));
  office.version = 'v2';
  network.losses = 5;
  await cluster.advance('10s');
  assert.equal(versions(), 'v2 v2 v2 v2');
});

await test('boxes behind a partition miss a notice, and catch up afterwards', async (t) => {
  const { cluster, office, shops, peersOf, versions } = await openShop(t);
  const tea = () => Promise.all(['a', 'b', 'e'].map((name) => shops[name].stock.get('tea')));
  assert.deepEqual(await tea(), [12, 12, 12]);
  cluster.partition(['a', 'b', 'd'], ['c', 'e']);
  await cluster.advance('10s');
  assert.deepEqual([peersOf('a'), peersOf('e')], ['bd', 'c']);

  Object.assign(office, { version: 'v2', tea: 11 });
  const { missed } = await cluster.until(shops.a.stock.invalidate('tea'));
  assert.deepEqual(new Set(missed), new Set(['c', 'e']));
  await cluster.advance('10s');
  assert.deepEqual([await tea(), versions()], [[11, 11, 12], 'v2 v2 v1 v2 v1']);

  cluster.heal();
  await cluster.advance('1min');
  assert.deepEqual(
    [await tea(), versions(), peersOf('e')],
    [[11, 11, 11], 'v2 v2 v2 v2 v2', 'abcd'],
  );
});
