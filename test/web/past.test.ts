import { describe, expect, it } from 'vitest';
import { createTestCluster } from '../../sim/testing/index.ts';
import { historiesOf } from '../../sim/timeline/failovers.ts';
import { silentLogger } from '../../src/common/logger.ts';
import { withPast } from '../../web/live/past.ts';
import { dayBefore, isUnseen, kindOf } from '../../web/timeline/format.ts';
import { blindSpans } from '../../web/timeline/moment.ts';

/** The page of an agent that has started at `fromMs`, and has seen these tenures since. */
function shown(entries, tenures = [], fromMs = 10_000) {
  const elections = [...new Set(tenures.map(({ election }) => election))];
  const lists = {
    nodes: [{ name: 'a' }],
    faults: [],
    sightings: [],
    beliefs: [],
    notes: [],
    elections,
    tenures,
  };
  const seen = {
    ...lists,
    fromMs,
    toMs: fromMs + 5_000,
    clock: 'wall',
    leaseMs: 2_000,
    seenBy: 'z',
  };
  const timeline = withPast(seen, JSON.parse(JSON.stringify(entries)));
  const [history] = historiesOf(timeline);
  const blind = blindSpans(timeline, history).map((span) => [span.fromMs, span.toMs]);
  return { timeline, ...history, blind };
}

const leads = (atMs, node, term, previous = null, reason = null, leaderlessMs = null) => {
  const facts = { node, term, previous, reason, leaderlessMs };
  return { at: new Date(atMs), kind: 'leader', name: 'job', ...facts };
};
const member = (atMs, node, reason) => ({ at: new Date(atMs), kind: 'member', node, reason });
const saw = (node, term, fromMs, toMs = null) => ({ election: 'job', node, term, fromMs, toMs });

describe('the past on the live page', () => {
  it('tells a routine move and a cordon from a failover, a day later', async () => {
    const [voters, now] = [['a', 'b', 'c'], '2026-03-02T02:00:00Z'] as const;
    await using cluster = createTestCluster({ voters, now, logger: silentLogger });
    for (const [name, priority] of [
      ['a', 1],
      ['b', 2],
      ['c', 0],
    ]) {
      void cluster.node(name).schedule('job', '*/5 * * * * *', () => {}, { priority });
      await cluster.advance(name === 'b' ? '20s' : '4s');
    }
    await cluster.until(cluster.node('b').cordon({ reason: 'new disk' }));
    await cluster.advance('7s');
    cluster.kill('a');
    await cluster.advance('8s');
    const { entries } = await cluster.until(cluster.node('c').history());
    const { failovers, timeline } = shown(entries, [], Date.parse(now) + 86_400_000);
    expect(failovers.map((one) => [one.to.node, one.from.reason, kindOf(one)])).toEqual([
      ['b', 'routine', 'planned'],
      ['a', 'cordon', 'planned'],
      ['c', 'failed', 'failover'],
    ]);
    const { leaderlessMs } = entries.findLast(({ kind }) => kind === 'leader');
    expect(failovers[2].lengthMs).toBe(leaderlessMs);
    expect(dayBefore(failovers[2].startMs, timeline)).toMatch(/^\d Mar, $/);
    expect(timeline.faults).toMatchObject([{ text: 'a does not answer', toMs: null }]);
    const events = timeline.notes.map(({ text }) => text);
    expect(events).toContain('b · was cordoned (new disk)');
    expect(events.join()).not.toContain('run done');
  });

  it('joins what the agent saw of a term with its entry, and leaves items alone', () => {
    const item = { ...saw('a', 7, 10_500), election: 'meters/1' };
    const { tenures, blind, timeline } = shown(
      [leads(0, 'a', 1), leads(5_000, 'b', 2, 'a', 'failed', 2_000)],
      [{ ...saw('b', 2, 10_000, 11_000), mayBeOlder: true }, item, saw('b', 2, 12_000)],
    );
    expect(tenures).toMatchObject([saw('a', 1, 0, 3_000), saw('b', 2, 5_000)]);
    expect(tenures[1].mayBeOlder).toBe(false);
    expect(blind).toEqual([]);
    expect(timeline.tenures).toContainEqual(item);
  });

  it('claims no leader for the time of a power cut', () => {
    const { blind, failovers } = shown(
      [leads(0, 'a', 1), member(9_000, 'a', 'crashed'), leads(11_000, 'b', 2, 'a', 'failed')],
      [saw('b', 2, 11_000)],
    );
    expect(blind).toEqual([[0, 11_000]]);
    expect(failovers.map((one) => [kindOf(one), isUnseen(one)])).toEqual([['failover', true]]);
  });

  it('ends a tenure without a successor when its node fails', () => {
    const { tenures } = shown([leads(0, 'a', 1), member(4_000, 'a', 'failed')]);
    expect(tenures).toMatchObject([{ toMs: 4_000, reason: 'failed' }]);
  });

  it('gives a reason to the right leader when entries are missing', () => {
    const { failovers } = shown([leads(0, 'a', 1), leads(5_000, 'c', 3, 'b', 'cordon', 1)]);
    expect(failovers.map(({ from }) => `${from.node} ${from.reason}`)).toEqual([
      'a undefined',
      'b cordon',
    ]);
  });

  it.each([-60_000, 60_000])('has one leader at a time if a clock is %i ms off', (offMs) => {
    const { tenures } = shown(
      [
        leads(0, 'a', 1),
        leads(5_000 + offMs, 'b', 2, 'a', 'routine', 1),
        leads(8_000, 'c', 3, 'b', 'routine', 1),
      ],
      [saw('c', 3, 10_000)],
    );
    expect(tenures.map(({ node }) => node)).toEqual(['a', 'b', 'c']);
    const times = tenures.flatMap(({ fromMs, toMs }) => [fromMs, toMs ?? Infinity]);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
  });
});
