import { describe, expect, it } from 'vitest';
import { agentNodeOf } from '../../src/admin/agent-node.ts';
import { AgentHistory } from '../../src/admin/live/agent-history.ts';
import { FollowedElections, ITEMS_MAX } from '../../src/admin/live/followed-elections.ts';
import { CHANGES_KEPT, History } from '../../src/admin/live/history.ts';
import { createTestCluster } from '../../sim/testing/index.ts';

const line = (at: number, event: string, facts: object) => ({
  at,
  mono: at,
  node: 'n1',
  event,
  ...facts,
});

describe('the history of a real cluster', () => {
  it('forgets its oldest part, but not what still holds', () => {
    const history = new History(0, 1_000);
    history.add(line(1, 'member', { member: 'steady', state: 'alive' }));
    history.add(line(2, 'elected', { election: 'long', term: 1 }));
    history.add(line(2, 'leader', { election: 'long', leader: 'n1', reason: null }));
    for (let i = 0; i < 5 * CHANGES_KEPT; i += 1) {
      const at = 10 + 10 * i;
      history.add(line(at, 'elected', { election: `lock-${i}`, term: i }));
      history.add(line(at, 'leader', { election: `lock-${i}`, leader: 'n1', reason: null }));
      history.add(
        line(at + 5, 'lost', { election: `lock-${i}`, reason: 'released', remainingMs: 9 }),
      );
      history.see([at, 'n1', `pod-${i}`, 'alive']);
      history.see([at + 5, 'n1', `pod-${i}`, null]);
    }
    const { fromMs, tenures, sightings, beliefs } = history.timeline(1e9, [], []);
    expect(tenures.length + sightings.length + beliefs.length).toBeLessThan(CHANGES_KEPT + 10);
    expect(tenures[0]).toMatchObject({ election: 'long', toMs: null });
    expect(sightings[0]).toEqual([1, 'n1', 'steady', 'alive']);
    expect(beliefs[0]).toEqual([2, 'n1', 'long', 'n1', null]);
    // Nothing is missing between the start of the timeline and its first short tenure.
    expect(tenures[1]!.fromMs - fromMs).toBeLessThanOrEqual(10);
  });

  it('ends the tenure of a paused leader with its lease, not with its late report', () => {
    const history = new History(0, 1_000);
    history.add(line(100, 'elected', { election: 'a', term: 1 }));
    history.add(line(9_000, 'lost', { election: 'a', reason: 'suspended', remainingMs: -7_000 }));
    expect(history.timeline(9_000, [], []).tenures).toMatchObject([{ fromMs: 100, toMs: 2_000 }]);
  });

  it("has an agent's own tenures, and those of others as second-hand", async () => {
    const cluster = createTestCluster({ voters: ['n1', 'n2', 'n3'] });
    const node = cluster.node('n2');
    const first = await cluster.until(cluster.node('n1').campaign('leader'));
    void node.lead('leader', () => {});
    await cluster.advance('2s');
    const history = new AgentHistory({ ...agentNodeOf(node), elections: ['leader'] });
    await cluster.until(first.release());
    await cluster.advance('2s');
    const { timeline, version } = JSON.parse(history.json(null));
    expect(timeline.tenures).toMatchObject([
      { node: 'n1', term: first.term, isSecondHand: true, toMs: expect.any(Number) },
      { node: 'n2', toMs: null },
    ]);
    expect(timeline.tenures[1].isSecondHand).toBeUndefined();
    expect(JSON.parse(history.json(version)).timeline).toBeNull();
    await cluster.close();
  });

  it('follows the elections of other nodes, and leaves room beside the items', async () => {
    await using cluster = createTestCluster({ voters: ['n1', 'n2'], preset: 'loopback' });
    const items = Array.from({ length: 120 }, (_, i) => `m${i}`);
    void cluster.node('n1').distribute('meters', items, () => {});
    void cluster.node('n1').lead('writer', () => {});
    await cluster.advance('3s');
    const heard: string[] = [];
    cluster
      .node('n2')
      .on('leader', ({ election, leader }) => leader === 'n1' && heard.push(election));
    await cluster.until(new FollowedElections(cluster.node('n2')).look());
    await cluster.advance('1s');
    expect(heard).toContain('writer');
    expect(heard).toHaveLength(ITEMS_MAX + 1);
  });
});
