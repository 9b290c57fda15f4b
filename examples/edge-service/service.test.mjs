// node --test examples/edge-service/service.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fencedStore, simulate } from 'bellwether/sim';
import { createTestCluster } from 'bellwether/testing';
import { SENSORS, startService } from './service.mjs';

async function startBoxes(t) {
  const cluster = createTestCluster({ voters: ['a', 'b', 'c'], now: '2026-03-01T12:00:00Z' });
  t.after(() => cluster.close());
  const services = new Map();
  const reports = [];
  const network = { losses: 0 };
  const parts = {
    async send({ name }, request) {
      if (network.losses-- > 0) throw new Error('connection reset');
      return services.get(name).serve(request);
    },
    readSensor: (sensor) => `21 °C in the ${sensor}`,
    writeReport: (due) => reports.push(due.getUTCDate()),
  };
  for (const node of cluster.nodes) services.set(node.name, startService(node, parts));
  await cluster.advance('5s');
  const ask = async (box, request) => (await cluster.until(services.get(box).route(request))).body;
  const kill = (box) => {
    cluster.kill(box);
    services.delete(box);
    return [...services.keys()][0];
  };
  return { cluster, network, reports, ask, kill };
}

await test('any box answers for any sensor, also when its owner has died', async (t) => {
  const { cluster, ask, kill } = await startBoxes(t);
  const owners = [];
  for (const item of SENSORS) owners.push((await ask('a', { name: 'sensors', item })).box);
  for (const { name } of cluster.nodes)
    assert.equal(owners.filter((box) => box === name).length, 2);

  const survivor = kill(owners[0]);
  const { value, box } = await ask(survivor, { name: 'sensors', item: SENSORS[0] });
  assert.equal(value, '21 °C in the cellar');
  assert.notEqual(box, owners[0]);
});

await test('a request that is lost is sent again, but not for ever', async (t) => {
  const { network, ask } = await startBoxes(t);
  const request = { name: 'sensors', item: 'roof' };
  const { box } = await ask('a', request);
  const other = box === 'a' ? 'b' : 'a';
  network.losses = 1;
  assert.equal((await ask(other, request)).box, box);
  network.losses = Infinity;
  assert.deepEqual(await ask(other, request), { error: 'the owner does not answer' });
});

await test('settings outlive their leader', async (t) => {
  const { ask, kill } = await startBoxes(t);
  const { box } = await ask('a', { name: 'settings', body: { target: 21 } });
  const { value } = await ask(kill(box), { name: 'settings' });
  assert.deepEqual(value, { target: 21 });
});

await test('the report is written once a night', async (t) => {
  const { cluster, reports, kill } = await startBoxes(t);
  await cluster.fastForward('2d');
  kill(await cluster.leader('report'));
  await cluster.fastForward('2d');
  assert.deepEqual(reports, [2, 3, 4, 5]);
});

await test('the service survives leaders that are paused, cut off and killed', async () => {
  const boxes = new Map();
  const answers = [];
  const reports = fencedStore();
  const report = await simulate({
    now: '2026-03-01T02:59:30Z', // the report is due in the middle of the faults
    resources: { reports },
    service: async (node, { sleep, request, use }) => {
      const { route, serve } = startService(node, {
        // The other box answers in its own time: late if it is paused, and never if it is dead.
        send: ({ name }, asked) =>
          Promise.race([
            boxes.get(name)(asked),
            sleep(1_000).then(() => Promise.reject(new Error('timeout'))),
          ]),
        readSensor: (sensor) => request().then(() => `21 °C in the ${sensor}`),
        writeReport: (due) => request().then(() => use.reports.write(due.toISOString())),
      });
      boxes.set(node.name, (asked) => request().then(() => serve(asked)));
      for (;;) {
        await sleep(2_000);
        answers.push(await route({ name: 'sensors', item: 'roof' }));
      }
    },
  });
  assert.deepEqual([report.outcome, report.warnings], ['safe', []], report.verdict);
  const written = reports.writes.filter(({ accepted }) => accepted).map(({ value }) => value);
  assert.deepEqual([...new Set(written)], ['2026-03-01T03:00:00.000Z']);
  const served = answers.filter(({ status }) => status === 200);
  assert.ok(served.length > 0.9 * answers.length, `${served.length} of ${answers.length} served`);
  assert.ok(new Set(served.map(({ body }) => body.box)).size > 1, 'the sensor has moved');
});
