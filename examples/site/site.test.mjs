// node --test examples/site/site.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTestCluster } from 'bellwether/testing';
import { changeSettings, runSite } from './site.mjs';

const named = (count) => Array.from({ length: count }, (_, i) => `device-in-the-north-hall-${i}`);

await test('the devices resume after a box dies, and that box gets the settings that it has missed', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const advanceTimers = (ms) => t.mock.timers.tick(ms);
  const cluster = createTestCluster({ voters: ['a', 'b', 'c'], stateDir: 'state', advanceTimers });
  t.after(() => cluster.close());
  const polls = [];
  const start = (node) =>
    void runSite(node, (device, checkpoint) => {
      const page = (checkpoint?.page ?? 0) + 1;
      polls.push({ box: node.name, device, page });
      return { page, uploadToken: `${device}/${page}`.padEnd(420, '=') };
    });
  const pollsIn = async (time) => {
    const from = polls.length;
    await cluster.advance(time);
    return polls.slice(from);
  };
  const countOf = (some, field) => new Set(some.map((poll) => poll[field])).size;
  cluster.nodes.forEach(start);

  await cluster.until(changeSettings(cluster.node('a'), { devices: named(60) }));
  assert.equal(countOf(await pollsIn('25s'), 'device'), 60);

  cluster.kill('c');
  const resumed = await pollsIn('15s');
  assert.equal(countOf(resumed, 'device'), 60);
  assert.ok(resumed.every(({ page }) => page > 1));

  await cluster.until(changeSettings(cluster.node('b'), { devices: named(6) }));
  start(await cluster.restart('c'));
  await cluster.advance('20s');
  const last = await pollsIn('15s');
  assert.deepEqual([countOf(last, 'device'), countOf(last, 'box')], [6, 3]);
});
