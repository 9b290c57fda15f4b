import { readFile as readWithCallback } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { setTimeout as realSleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { type SimulatedLeadership, fencedStore, plainStore, simulate } from '../../../sim/index.ts';

const scenarioWith = (...steps: object[]) => ({
  preset: 'loopback',
  nodes: 3,
  steps,
  duration: '7s',
});
const PAUSE = scenarioWith({ at: '2500ms', do: 'pause', node: 'leader', for: '3s' });
const CRASH = scenarioWith({ at: '2500ms', do: 'crash', node: 'leader' });

type Job = (lease: SimulatedLeadership) => unknown;
const loop: Job = async ({ signal, sleep, use }) => {
  while (!signal.aborted) {
    await sleep(50);
    use.store.write('invoice');
  }
};
const once = async ({ assertHeld, request, use }) => {
  assertHeld();
  await request();
  use.store.write('invoice');
};
const untilAborted = (signal: AbortSignal) =>
  new Promise((resolve) => signal.addEventListener('abort', resolve));

describe('a job that checks its lease, waits, and then writes', () => {
  const METHODS = {
    lead: { job: loop },
    schedule: { schedule: once },
    distribute: { distribute: (_: string, lease: SimulatedLeadership) => loop(lease) },
    withLock: { withLock: once },
  };

  it.each(Object.entries(METHODS))(
    'under %s is safe only with a fence',
    { tags: 'slow' },
    async (_, method) => {
      const plain = await simulate({ scenario: PAUSE, ...method });
      expect(plain).toMatchObject({ outcome: 'unsafe', safe: false, violations: [] });
      expect(plain.problems[0]).toContain('took a write from the old leader');
      const store = fencedStore();
      const fenced = await simulate({ scenario: PAUSE, resources: { store }, ...method });
      expect(fenced).toMatchObject({ outcome: 'safe', safe: true, problems: [] });
      // The terms of different items must not fence each other out.
      const refused = store.writes.filter(({ accepted }) => !accepted);
      expect(new Set(refused.map(({ node }) => node)).size).toBe(1);
    },
  );

  it(
    'is found without any other option, at whichever wait its mistake is',
    { tags: 'slow' },
    async () => {
      const report = await simulate({
        schedule: async (run) => {
          await run.request();
          await run.request();
          await once(run);
        },
      });
      expect(report.outcome).toBe('unsafe');
    },
  );
});

describe('the lease of a simulated job', () => {
  it('saves a value for the next leader', async () => {
    const found: (string | null)[] = [];
    const report = await simulate({
      scenario: CRASH,
      job: async ({ node, saved, save, verify, remainingMs, signal }) => {
        found.push(await saved());
        await verify();
        expect(remainingMs()).toBeGreaterThan(0);
        await save(node);
        await untilAborted(signal);
      },
    });
    expect(report).toMatchObject({ outcome: 'safe', problems: [] });
    expect(found).toEqual([null, report.runs[0]!.node]);
  });

  it('hands over, and a sleep ends with its signal', async () => {
    const { runs } = await simulate({
      scenario: { preset: 'loopback', nodes: [{ priority: 1 }, {}, {}], duration: '4s' },
      job: async ({ node, sleep, handover, signal }) => {
        await sleep(500);
        if (node !== 'n2') await handover('n2');
        await sleep(60_000, { signal });
      },
    });
    expect(runs.map(({ end }) => end)).toEqual(['threw', 'running']);
    expect(runs[0]!.error).toMatchObject({ code: 'ERR_LEASE_LOST' });
    expect(runs[1]!.node).toBe('n2');
  });

  it.each([
    ['at-least-once', 1],
    ['at-most-once', 0],
  ] as const)('under schedule with %s, a killed run is repeated %i times', async (guarantee, n) => {
    const { runs } = await simulate({ scenario: CRASH, guarantee, schedule: once });
    expect(runs.filter(({ attempt }) => attempt === 2)).toHaveLength(n);
  });

  it('under schedule, a run gets the timeout of the options', async () => {
    const reasons = new Set();
    const schedule = async ({ signal }) => {
      await untilAborted(signal);
      reasons.add(signal.reason.code);
    };
    await simulate({ scenario: CRASH, timeoutMs: 100, schedule });
    expect(reasons).toContain('ERR_TIMEOUT');
  });
});

describe('a job that was not exercised is not safe', () => {
  const afterWrite =
    (wait: Job): Job =>
    async (lease) => {
      lease.use.store.write('invoice');
      await wait(lease);
    };
  const JOBS: [string, Job, string | RegExp][] = [
    [
      'a real timer',
      afterWrite(() => new Promise((end) => setTimeout(end, 5))),
      /real timer \(simulate-methods/,
    ],
    [
      'one with the signal',
      afterWrite(({ signal }) => realSleep(9_000, null, { signal })),
      'real timer',
    ],
    ['one that outlives the run', afterWrite(() => void setTimeout(() => {}, 5)), 'real timer'],
    [
      'an interval beside a simulated sleep',
      afterWrite(async ({ sleep, signal }) => {
        const interval = setInterval(() => {}, 100);
        await sleep(60_000, { signal }).finally(() => clearInterval(interval));
      }),
      'real timer',
    ],
    ['a request to the disk', afterWrite(() => stat(import.meta.filename)), 'real I/O'],
    // Node.js 26 reads a file with a callback request, as loggers write, so only the hang shows.
    [
      'a file',
      afterWrite(() => readFile(import.meta.filename)),
      /real I\/O|outside the simulation/,
    ],
    [
      'a callback',
      afterWrite(() => new Promise((end) => readWithCallback(import.meta.filename, end))),
      'outside the simulation',
    ],
    ['a promise from elsewhere', afterWrite(() => new Promise(() => {})), 'outside the simulation'],
    [
      'an error',
      afterWrite(() => Promise.reject(new Error('no database'))),
      'always throws: Error: no database',
    ],
    ['no write', async ({ sleep }) => sleep(10), "never reached the resource 'store'"],
    [
      'a loop without a wait',
      async ({ signal }) => {
        while (!signal.aborted) await Promise.resolve();
      },
      'loops without waiting',
    ],
  ];

  it.each(JOBS)('%s', async (_, job, problem) => {
    const report = await simulate({ scenario: CRASH, job });
    expect(report).toMatchObject({ outcome: 'inconclusive', safe: false });
    expect(report.problems).toHaveLength(1);
    expect(report.verdict).toMatch(problem);
  });

  it('a schedule that is never due, or only before the fault', async () => {
    const never = await simulate({ scenario: CRASH, cron: '0 3 * * *', schedule: once });
    expect(never.problems).toEqual([expect.stringContaining('never ran')]);
    const second = (await simulate({ scenario: CRASH, schedule: once })).runs[0]!.due!.getSeconds();
    const early = await simulate({ scenario: CRASH, cron: `${second} * * * * *`, schedule: once });
    expect(early.problems).toEqual([expect.stringContaining('no fault met the job')]);
  });

  it('but one that logs, has a watchdog, fails once, or waits for its signal is', async () => {
    let calls = 0;
    const job = afterWrite(async ({ request, signal }) => {
      if ((calls += 1) === 1) throw new Error('not yet');
      const watchdog = setTimeout(() => {}, 5_000);
      await request();
      clearTimeout(watchdog);
      console.debug('a job logs');
      await untilAborted(signal);
    });
    expect(await simulate({ scenario: CRASH, job })).toMatchObject({ safe: true, problems: [] });
  });

  it('and so is one with a resource of its own that lists no writes', async () => {
    const rows: unknown[] = [];
    const handle = () => Object.freeze({ write: (row: unknown) => rows.push(row) > 0 });
    const store = { kind: 'table', writes: [], handle, problems: () => [] };
    const report = await simulate({ scenario: CRASH, resources: { store }, job: loop });
    expect(report.safe).toBe(true);
    expect(rows.length).toBeGreaterThan(10);
  });
});

it('simulations that run at once give what each gives alone', async () => {
  const run = () => simulate({ scenario: PAUSE, resources: { store: plainStore() }, job: loop });
  const alone = await run();
  expect(await Promise.all([run(), run()])).toEqual([alone, alone]);
});

it.each([
  [{}, 'exactly one of the options job, schedule, distribute, withLock, service; it has none'],
  [{ job: loop, withLock: once }, 'it has job and withLock'],
  [{ schedule: '* * * * *' }, "must be the job's function"],
  [{ schedule: once, cron: 'often' }, 'the cron expression "often" is wrong'],
  [{ distribute: once, items: [] }, 'must not be empty'],
  [{ job: loop, scenario: { steps: [{ do: 'explode' }] } }, 'steps.0.do: must be one of'],
])('wrong options are named: %#', async (options, message) => {
  await expect(simulate(options as never)).rejects.toThrow(message);
});
