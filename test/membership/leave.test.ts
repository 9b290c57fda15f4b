import { describe, expect, it } from 'vitest';
import { us } from '../../src/common/clocks.ts';
import { LEAVE_TARGETS_MAX } from '../../src/membership/limits.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import { Cluster } from '../directed/membership/world.ts';
import { SingleNode, addressOf, update } from '../support/single-node.ts';

describe('leaving', () => {
  it('is seen by all members within a few round trips, and never as a failure', () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const cluster = new Cluster({ seed });
      const all = cluster.grow(8);
      const sinceUs = cluster.nowUs;
      all[3]!.core.leave(cluster.nowUs);
      expect(
        cluster.runUntil(() => all.every((process) => process.state('n4') === 'left'), 400),
      ).toBe(true);
      expect(cluster.nowUs - sinceUs).toBeLessThan(us(20));
      expect(cluster.runUntil(() => all[3]!.core.selfState === 'left', 400)).toBe(true);
      cluster.kill(all[3]!);
      cluster.run(5_000);
      for (const process of all)
        expect(
          process.events.filter(({ atUs }) => atUs >= sinceUs).map(({ text }) => text),
        ).toEqual(['left n4']);
    }
  });

  it('works even if half of all packets are lost', () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const cluster = new Cluster({ seed });
      const all = cluster.grow(6);
      cluster.net.lossPerMille = 500;
      all[2]!.core.leave(cluster.nowUs);
      expect(
        cluster.runUntil(() => all.every((process) => process.state('n3') === 'left'), 2_000),
      ).toBe(true);
    }
  });

  it('raises the incarnation, and tells every member directly, up to five times until it answers', () => {
    const node = new SingleNode(['b', 'c']);
    node.core.leave(node.nowUs);
    expect(node.core.self).toMatchObject({ state: 'left', incarnation: 1_001 });
    expect(node.log.slice(0, 2)).toEqual(['self leaving', 'left a']);
    const leaves = (): string[] => node.log.filter((line) => line.startsWith('leave')).sort();
    expect(leaves()).toEqual(['leave -> b', 'leave -> c']);
    const toB = node.sent.find(
      ({ to, message }) => message.kind === Kind.leave && to === addressOf('b'),
    )!;
    node.from('b').ack({ seq: toB.message.seq });
    node.pass(249);
    expect(leaves()).toEqual(['leave -> b', ...Array<string>(5).fill('leave -> c')]);
    expect(node.core.selfState).toBe('leaving');
    node.pass(1);
    expect(node.core.selfState).toBe('left');
    expect(node.core.counters['leave.unanswered']).toBe(1);
    expect(node.core.nextDeadlineUs).toBe(Infinity);
  });

  it('ends as soon as all members have answered', () => {
    const node = new SingleNode(['b']);
    node.core.leave(node.nowUs);
    const { seq } = node.sent.find(({ message }) => message.kind === Kind.leave)!.message;
    node.from('c').ack({ seq });
    expect(node.core.selfState).toBe('leaving');
    node.from('b').ack({ seq });
    expect(node.core.selfState).toBe('left');
  });

  it('ends at once if the node is alone or still joining', () => {
    const alone = new SingleNode();
    alone.core.leave(alone.nowUs);
    expect(alone.core.selfState).toBe('left');
    const joining = new SingleNode([], {}, false);
    joining.core.join([addressOf('b')], joining.nowUs);
    joining.core.leave(joining.nowUs);
    expect(joining.core.selfState).toBe('left');
    expect(joining.core.nextDeadlineUs).toBe(Infinity);
  });

  it('lets the node answer probes until the process ends, but refute nothing', () => {
    const node = new SingleNode(['b']);
    node.core.leave(node.nowUs);
    node.from('b').gossips(update('a', { state: 'suspect' }));
    expect(node.core.self.state).toBe('left');
    node.pass(300);
    node.forget();
    node.from('b').ping({ updates: [update('a', { state: 'failed', incarnation: 1_001 })] });
    expect(node.log).toEqual(['ack -> b']);
  });

  it('replaces a suspicion or failure of the same instance', () => {
    for (const state of ['suspect', 'failed'] as const) {
      const node = new SingleNode(['b', 'c']);
      node.from('c').gossips(update('b', { state, suspectedBy: ['c'] }));
      node.from('b').leave({ incarnation: 1_001 });
      expect(node.state('b')).toBe('left');
    }
  });

  it('and joining again in the same process raises the incarnation', () => {
    const cluster = new Cluster();
    const all = cluster.grow(4);
    all[2]!.core.leave(cluster.nowUs);
    cluster.run(1_000);
    expect(all[0]!.state('n3')).toBe('left');
    const before = all[2]!.core.self.incarnation;
    all[2]!.core.join([all[0]!.address], cluster.nowUs);
    expect(
      cluster.runUntil(() => all.every((process) => process.state('n3') === 'alive'), 1_000),
    ).toBe(true);
    expect(all[2]!.core.self.incarnation).toBeGreaterThan(before);
    cluster.run(3_000);
    expect(cluster.agree(all)).toBe(true);
    expect(all[2]!.core.selfState).toBe('joined');
  });

  it('ends if the node joins again before all members have answered', () => {
    const cluster = new Cluster();
    const all = cluster.grow(4);
    cluster.kill(all[3]!); // it never answers
    all[2]!.core.leave(cluster.nowUs);
    cluster.run(20);
    all[2]!.core.join([all[0]!.address], cluster.nowUs);
    cluster.run(5_000);
    expect(all[2]!.core.selfState).toBe('joined');
    expect(cluster.agree(all.slice(0, 3))).toBe(true);
  });

  it('is told directly to a limited number of members', () => {
    const names = Array.from({ length: 200 }, (_, i) => `m${i}`);
    const node = new SingleNode(['m0']);
    const m0 = node.from('m0');
    m0.gossips(
      ...names.map((name, i) => update(name, { address: `10.2.${i >> 8}.${(i & 255) + 1}:1` })),
    );
    node.forget();
    node.core.leave(node.nowUs);
    expect(node.sent.filter(({ message }) => message.kind === Kind.leave).length).toBe(
      LEAVE_TARGETS_MAX,
    );
  });
});
