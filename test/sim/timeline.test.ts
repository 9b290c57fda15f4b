import { describe, expect, it } from 'vitest';
import { planOf, runPlan } from '../../sim/index.ts';
import { runJobs } from '../../sim/jobs/run-jobs.ts';
import { readScenario } from '../../sim/harness/files.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { cutFault } from '../../sim/timeline/cut-fault.ts';
import { historiesOf } from '../../sim/timeline/failovers.ts';
import { recordRun } from '../../sim/timeline/recorded-run.ts';
import { momentAt, whyNobodyLed } from '../../web/timeline/moment.ts';

async function record(steps: object[], more: object = {}) {
  const { plan } = planOfScenario({
    name: 'test',
    question: 'What does the timeline show?',
    nodes: 5,
    voters: 5,
    steps,
    duration: '25s',
    expect: [{ measure: 'tenures', atLeast: 1 }], // leaves out the closing faults
    ...more,
  });
  const { result, report } = await recordRun(plan, {});
  const { timeline } = report;
  const history = historiesOf(timeline)[0]!;
  return { result, timeline, history, at: (ms: number) => momentAt(timeline, history, ms) };
}

describe('a recorded run', () => {
  it.each([2, 3, 4, 5])(
    'of seed %i is the same run, with every tenure',
    { tags: 'slow' },
    async (seed) => {
      const plan = planOf(seed, { nodes: 4, timing: 'lan', chaosUs: 30_000_000 });
      const { result, report } = await recordRun(plan, {});
      expect(result.traceHash).toBe(runPlan(plan).traceHash);
      const { timeline } = report;
      const histories = historiesOf(timeline);
      const checked = timeline.tenures.filter((one) =>
        result.plan.elections.includes(one.election),
      );
      expect(checked).toHaveLength(result.acquisitions);
      expect(histories.flatMap(({ overlaps }) => overlaps)).toEqual([]);
      expect(JSON.parse(JSON.stringify(report))).toEqual(report);
    },
  );

  it('of the jobs workload is the same run', { tags: 'slow' }, async () => {
    const plan = planOf(2, { nodes: 3, timing: 'loopback', chaosUs: 2_000_000 });
    const { result, report } = await recordRun(plan, {}, { workload: 'jobs' });
    expect(result.traceHash).toBe((await runJobs(plan)).traceHash);
    expect(report.timeline.elections.length).toBeGreaterThan(1);
  });

  it('counts a failover from the partition, and its margin from the old leader’s stop', async () => {
    const { result, history, at } = await record([
      { at: '10s', do: 'isolate', node: 'leader', for: '10s' },
    ]);
    const { from, to, cause, lengthMs, marginMs } = history.failovers[0]!;
    expect(cause).toMatchObject({ kind: 'cut', nodes: [from.node], fromMs: 10_000, toMs: 20_000 });
    expect(lengthMs).toBe(to.fromMs - 10_000);
    expect(marginMs).toBeCloseTo(result.gaps.longestUs / 1_000, 3);
    const why = whyNobodyLed(at(from.toMs! + 1), history).join(' ');
    expect(why).toContain(`${from.node} stopped leading 1 ms ago: it lost its quorum.`);
    expect(why).toContain(`still take ${from.node} for the leader`);
    expect(at(9_000).views.get(to.node)!.members.get(from.node)).toBe('alive');
    expect(at(19_000).views.get(to.node)!.members.get(from.node)).toBe('failed');
  });

  it.each(['pause', 'suspend'])('ends a tenure with its lease in a long %s', async (fault) => {
    const { history } = await record([{ at: '10s', do: fault, node: 'leader', for: '8s' }]);
    const { from, cause, marginMs } = history.failovers[0]!;
    expect(cause).toMatchObject({ kind: 'paused', fromMs: 10_000, toMs: 18_000 });
    expect(from.toMs).toBeGreaterThan(10_000);
    expect(from.toMs).toBeLessThan(12_000);
    expect(marginMs).toBeGreaterThan(0);
  });

  it('drops the view of a node that is down, and says why nobody leads at the start', async () => {
    const { history, at } = await record([{ at: '10s', do: 'restart', node: 'n2', down: '3s' }]);
    expect([9_000, 11_000, 14_000].map((ms) => at(ms).views.has('n2'))).toEqual([
      true,
      false,
      true,
    ]);
    expect(whyNobodyLed(at(1_000), history)[0]).toContain('n1, n2, n3, n4 and n5 cannot vote yet');
  });

  it('shows slow CPUs, sick disks and skewed clocks for as long as they last', async () => {
    const steps = [
      { at: '5s', do: 'slow', node: 'n1', each: '1ms', for: '2s' },
      { at: '6s', do: 'disk-full', node: 'n2', for: '2s' },
      { at: '7s', do: 'drift', node: 'n3', rate: '-2%' },
      { at: '9s', do: 'drift', node: 'n3', rate: '0%' },
    ];
    const { timeline } = await record(steps, { stateDirs: true });
    const faults = timeline.faults.filter(({ kind }) => kind !== 'waiting');
    expect(faults.map(({ text, toMs }) => [text, Math.floor(toMs! / 1_000)])).toEqual([
      ['n1 has a slow CPU', 7],
      ['disk-full on n2', 8],
      ['the clock of n3 runs 2% slow', 9],
    ]);
  });

  it(
    'does not take one leader per side of a partition for a split brain',
    { tags: 'slow' },
    async () => {
      const { timeline } = (await recordRun(readScenario('one-per-part').plan, {})).report;
      const history = historiesOf(timeline).find(({ election }) => election === 'cache')!;
      const most = history.tenures.map(({ fromMs }) => momentAt(timeline, history, fromMs).leaders);
      expect(Math.max(...most.map(({ length }) => length))).toBeGreaterThan(1);
      expect(history.overlaps).toEqual([]);
    },
  );
});

it.each([
  ['01 10', 'link a–b is cut'],
  ['01 02 10 20', 'a is cut off from b and c'],
  ['01 02', 'a cannot send to b and c'],
  ['01 02 10 12 20 21', 'split: a | b | c'],
  ['01 12', 'links a→b and b→c are cut'],
  ['01 10 12', 'links a–b and b→c are cut'],
])('the cut links %s read "%s"', (links, text) => {
  const pairs = links.split(' ').map((link) => [Number(link[0]), Number(link[1])] as const);
  expect(
    cutFault(
      pairs,
      'stop',
      ['a', 'b', 'c'].map((name) => ({ name })),
    ).text,
  ).toBe(text);
});
