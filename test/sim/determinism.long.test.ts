import { describe, expect, it } from 'vitest';
import { Trace, firstDifference, planOf, runPlan } from '../../sim/index.ts';
import { clusterNode } from '../../sim/world/cluster-node.ts';
import type { NodeFactory } from '../../sim/world/node-interface.ts';

const SEEDS = [3, 5, 8];

describe('a seed', () => {
  it.each(SEEDS)(
    '%i always gives the same run, even if the story is kept or messages pass through the codec',
    (seed) => {
      const plan = planOf(seed);
      const { traceHash, events } = runPlan(plan);
      expect(events).toBeGreaterThan(500);
      expect(runPlan(plan).traceHash).toBe(traceHash);
      expect(runPlan(plan, { trace: 'story' }).traceHash).toBe(traceHash);
      expect(runPlan(plan, { codec: true }).traceHash).toBe(traceHash);
    },
  );

  it('gives the same run as its plan read from JSON, and other seeds give other runs', () => {
    const plan = planOf(4);
    const { traceHash } = runPlan(plan);
    expect(runPlan(JSON.parse(JSON.stringify(plan)) as typeof plan).traceHash).toBe(traceHash);
    expect(runPlan({ ...plan, seed: 5 }).traceHash).not.toBe(traceHash);
  });

  it('makes independent draws, so that without the last step all earlier events stay the same', () => {
    const plan = planOf(12);
    const last = plan.steps.at(-1)!;
    const whole = runPlan(plan, { trace: 'story' }).story;
    const without = runPlan({ ...plan, steps: plan.steps.slice(0, -1) }, { trace: 'story' }).story;
    const before = (story: typeof whole): typeof whole =>
      story.filter(({ atUs }) => atUs < last.atUs);
    expect(before(without)).toEqual(before(whole));
    expect(without).not.toEqual(whole);
  });
});

describe('the check of resource.R2', () => {
  /**
   * Nodes with state that outlives a run, as in a program that calls `Math.random` or keeps state
   * in a module.
   */
  const forgetful = (): NodeFactory => {
    let drawn = 0;
    return (setup) =>
      clusterNode({
        ...setup,
        runtime: {
          ...setup.runtime,
          wakeAt: (localUs, wake) =>
            setup.runtime.wakeAt(
              localUs === Infinity ? localUs : localUs + Math.floor((drawn += 1) / 50),
              wake,
            ),
        },
      });
  };
  const twice = (node: NodeFactory): readonly [Trace, Trace] => {
    const traces = [new Trace('full'), new Trace('full')] as const;
    for (const trace of traces) runPlan(planOf(7), { trace, node });
    return traces;
  };

  it('reports the first event at which two runs of one plan differ', () => {
    const [first, second] = twice(forgetful());
    expect(second.hash).not.toBe(first.hash);
    const parted = firstDifference(first, second)!;
    expect(parted.first).not.toBe(parted.second);
    expect(first.events.slice(0, parted.event)).toEqual(second.events.slice(0, parted.event));
  });

  it('finds no difference with the nodes of the library', () => {
    const [first, second] = twice(clusterNode);
    expect(firstDifference(first, second)).toBe(null);
  });
});

describe('two traces that differ', () => {
  it('show the first event that is different', () => {
    const [a, b] = [new Trace('full'), new Trace('full')];
    for (let i = 0; i < 5_000; i += 1) {
      a.record(i, 'datagram', 1);
      b.record(i, 'datagram', i === 3_333 ? 2 : 1);
    }
    expect(firstDifference(a, b)).toEqual({
      event: 3_333,
      first: '3333 datagram 1 0 0',
      second: '3333 datagram 2 0 0',
    });
    expect(firstDifference(a, a)).toBe(null);
  });
});
