import { AsyncLocalStorage } from 'node:async_hooks';
import { Console } from 'node:console';
import { PassThrough } from 'node:stream';
import { fc, test } from '@fast-check/vitest';
import { describe, expect, it, vi } from 'vitest';
import { GuardedLogger, adaptLogger } from '../../../src/common/logger.ts';
import { createNode } from '../../../src/index.ts';
import { untilAborted } from '../../../src/node/waiting.ts';
import { logEvents } from '../../../src/node/events/text.ts';
import { EVENT_NAMES } from '../../../src/node/events/types.ts';
import { IS_THREADED, TestMachines, threeVoters, voters } from '../../support/machines.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { localOf } from '../../support/local-node.ts';

const never = () => new Promise(() => {});
const FAULTS = {
  works: () => true,
  throws: () => {
    throw new Error('broken');
  },
  'throws what has no text': () => {
    throw Object.create(null);
  },
  rejects: () => Promise.reject(new Error('broken')),
  hangs: never,
};
const eachLevel = (log) => ({ debug: log, info: log, warn: log, error: log });

// An exception that got out would fail the run, and so would an unhandled rejection.
test.prop([fc.array(fc.constantFrom(...Object.keys(FAULTS)), { minLength: 7, maxLength: 31 })], {
  seed: 1,
  numRuns: 12,
})(
  'whatever the callbacks do, a leader that is cut off stops before the next one begins',
  async (faults) => {
    let calls = 0;
    const misbehave = () => FAULTS[faults[(calls += 1) % faults.length]]();
    const logger = GuardedLogger.of(eachLevel(misbehave));
    const world = new TestMachines();
    const [a, b] = voters.map((name) => world.start(name, { voters }, logger).node);
    logEvents(a, logger);
    for (const event of EVENT_NAMES) a.on(event, misbehave);
    await world.run(1_000);
    void a.lead('checked', misbehave, { isHealthy: misbehave });
    void a.perPartition.lead('part', misbehave, { onMerge: misbehave, stableAfterMs: 0 });
    void b.perPartition.lead('part', misbehave, { onMerge: misbehave, stableAfterMs: 0 });
    void a.schedule('timed', '* * * * * *', misbehave);
    const happened = [];
    void a.lead('job', ({ signal }) => untilAborted(signal).then(() => happened.push('a stops')));
    await world.run(1_000);
    void b.lead('job', () => happened.push('b begins'));
    world.link = (from, to) => from !== 'a' && to !== 'a';
    await world.run(3_000);
    expect(happened).toEqual(['a stops', 'b begins']);
    world.link = () => true;
    await world.run(4_000);
    expect(a.health().ready).toBe(true);
    await world.until(a.close({ timeoutMs: 9_000 }), 10_000);
  },
);

it('the timer is set again after an exception inside the node', async () => {
  const { world, a } = await threeVoters({ maxBlockMs: false });
  const lease = await world.until(a.campaign('job'), 2_000);
  world.link = () => false;
  await world.run(10);
  localOf(a).driver.setTimer(0, FAULTS.throws);
  await expect(world.run(10)).rejects.toThrow('broken');
  await world.run(600);
  expect(lease.signal.aborted).toBe(true);
});

it('a listener that rejects is logged and counted like one that throws', async () => {
  const world = new TestMachines();
  const error = vi.fn();
  const { node } = world.start('a', { voters: ['a'] }, { ...eachLevel(() => {}), error });
  node.on('elected', FAULTS.rejects);
  await world.run(100);
  await world.until(node.campaign('job'), 2_000);
  expect(error.mock.calls).toEqual([
    [{ event: 'elected', err: new Error('broken') }, "a listener of the event 'elected' threw"],
  ]);
  expect(node.metrics()['node.listenerFailures']).toBe(1);
});

describe('an async isHealthy', () => {
  it.each([
    ['answers false', async () => false],
    ['rejects', FAULTS.rejects],
    ['hangs', never],
  ])(
    'makes the leader hand over when it %s, and a candidate again when it recovers',
    async (_, bad) => {
      const { world, a, b } = await threeVoters();
      let check = async () => true;
      void a.lead('job', () => {}, { isHealthy: () => check() });
      await world.run(1_000);
      const next = b.campaign('job');
      check = bad;
      const lease = await world.until(next, 2_000);
      expect(world.log('a').join()).toMatch(/lost job \d+ unhealthy/);
      check = async () => true;
      await lease.release();
      await world.run(2_000);
      expect(world.leader('job')).toBe('a');
    },
  );

  it('holds the job back until its first answer, and may take longer than a renewal', async () => {
    const { world, a, b } = await threeVoters();
    await world.run(1_000);
    const isHealthy = vi.fn(
      () => new Promise((done) => internalsOf(a).backend.setTimer(700, () => done(true))),
    );
    void a.lead('job', () => {}, { isHealthy });
    await world.run(690);
    expect([world.leader('job'), isHealthy.mock.calls.length]).toEqual([null, 1]);
    await world.run(30);
    expect(world.leader('job')).toBe('a');
    void b.lead('job', () => {});
    await world.run(5_000);
    expect(world.log('a').join()).not.toContain('lost job');
  });

  it('runs in the context of its own call of lead', async () => {
    const { world, a } = await threeVoters();
    const storage = new AsyncLocalStorage();
    const seen = new Set();
    for (const name of ['first', 'second']) {
      const isHealthy = () => seen.add(`${name} in ${String(storage.getStore())}`).size > 0;
      void storage.run(name, () => a.lead(name, () => {}, { isHealthy }));
    }
    await world.run(2_000);
    expect([...seen]).toEqual(['first in first', 'second in second']);
  });
});

describe('a logger', () => {
  const facts = { election: 'job', message: 'no paper', err: new Error('no paper') };

  it('gets the text first if it is winston, with the stack of an error', () => {
    const error = vi.fn();
    adaptLogger({ ...eachLevel(error), log() {}, transports: [] }).error(facts, 'it failed');
    expect(error.mock.calls).toEqual([['it failed', { election: 'job', stack: facts.err.stack }]]);
  });

  it('prints the text alone if it is a Console', () => {
    const output = new PassThrough();
    adaptLogger(new Console(output)).info({ election: 'job' }, 'it leads');
    expect(String(output.read())).toBe('it leads\n');
  });

  it('is called like pino if it is unknown, and is readable if it takes the facts for the text', () => {
    const info = vi.fn();
    adaptLogger(eachLevel(info)).info(facts, 'it leads');
    expect(info.mock.calls).toEqual([[facts, 'it leads']]);
    expect(String(info.mock.calls[0][0])).toBe('it leads');
  });
});

it('warnings of the start reach the first listeners, and those about security are printed', async () => {
  const printed = vi.spyOn(console, 'error').mockImplementation(() => {});
  const thread = { maxBlockMs: IS_THREADED && 60_000 };
  const keys = [new Uint8Array(32).fill(7)];
  const node = await createNode({ bind: '127.0.0.1:0', keys, sealing: 'accept', ...thread });
  const heard = [];
  for (const listener of [1, 2])
    node.on('warning', ({ code }) => heard.push(`${listener} ${code}`));
  await Promise.resolve();
  node.on('warning', ({ code }) => heard.push(`late ${code}`));
  await Promise.resolve();
  expect(heard).toEqual(['1 unsealed', '2 unsealed']);
  expect(printed.mock.calls).toEqual([[expect.stringMatching(/^bellwether: unsealed: /)]]);
  printed.mockRestore();
  await node.close();
});
