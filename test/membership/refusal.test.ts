import { describe, expect, it } from 'vitest';
import { Kind } from '../../src/membership/wire/messages.ts';
import { Cluster, type Process, lan } from '../directed/membership/world.ts';
import { SingleNode, addressOf, update } from '../support/single-node.ts';
import { S, failures, grown as grownWith } from '../support/membership-grown.ts';

/**
 * Tests of member.D5 with the preset `loopback`: a probe every 200 ms, direct timeouts of at least
 * 20 ms, suspicions of at least 600 ms.
 */

const grown = (count: number, seed = 1): { cluster: Cluster; all: readonly Process[] } => {
  const cluster = new Cluster({ seed });
  const all = cluster.grow(count);
  cluster.run(4_000); // until every member has had an ack of every other
  return { cluster, all };
};
const failedAt = (observer: Process, name: string): number =>
  observer.events.find(({ text }) => text === `failed ${name}`)?.atUs ?? Infinity;
const falselyFailed = (all: readonly Process[]): string[] =>
  all.flatMap((observer) =>
    observer.events
      .filter(({ text }) => text.startsWith('failed'))
      .map(({ text }) => `${observer.name}: ${text}`),
  );

/** Milliseconds from the crash of the last member until all others have declared it failed. */
const detection = (hostsRefuse: boolean, count: number, seed: number): number => {
  const { cluster, all } = grown(count, seed);
  cluster.hostsRefuse = hostsRefuse;
  const victim = all.at(-1)!;
  const survivors = all.slice(0, -1);
  cluster.kill(victim);
  const diedUs = cluster.nowUs;
  cluster.runUntil(
    () => survivors.every((observer) => failedAt(observer, victim.name) < Infinity),
    20_000,
  );
  return Math.max(...survivors.map((observer) => failedAt(observer, victim.name) - diedUs)) / 1_000;
};

describe('a host that refuses', () => {
  it.each([3, 8, 16])(
    'shows a crash at least 400 ms earlier than one that is silent, with %i nodes',
    (count) => {
      for (const seed of [1, 2, 3]) {
        // The first probe after the crash takes equally long in both cases. After it, a refusal
        // saves the suspicion.
        expect(detection(false, count, seed) - detection(true, count, seed)).toBeGreaterThan(400);
      }
    },
  );

  it('is not enough for a single observer, which waits for the shortest suspicion', () => {
    const ms = detection(true, 2, 1);
    expect(ms).toBeGreaterThan(600);
    expect(ms).toBeLessThan(600 + 400);
  });
});

describe('a failure by refusals', () => {
  const refuse = (node: SingleNode): void =>
    node.core.sendFailed(addressOf('b'), 'refused', node.nowUs);

  it('takes two members that were refused twice each, with a direct timeout between the two', () => {
    const node = new SingleNode(['b', 'c', 'd']);
    const { seq } = node.nextPing('b');
    node.pass(20);
    node.from('c').nack({ seq, reason: 'refused' }); // a relay reports this after two refusals
    refuse(node);
    refuse(node);
    node.passUs(19_999);
    refuse(node);
    expect(node.state('b')).toBe('alive');
    node.passUs(1);
    refuse(node);
    expect(node.state('b')).toBe('failed');
  });

  it('is possible only after an instance has sent an ack, and `explain` tells whether it has', () => {
    const node = new SingleNode(['b', 'c']);
    const says = (name: string): string => node.core.explain(name, node.nowUs).join('\n');
    expect(says('b')).toContain(
      'to this node and to another member that nothing listens there any more',
    );
    node.from('b').gossips(update('young'));
    expect(says('young')).toContain('ignores that until this instance has answered a probe');
    node.ack(node.nextPing('young'));
    expect(says('young')).toContain(
      'to this node and to another member that nothing listens there any more',
    );
    node.from('b').gossips(update('young', { state: 'failed', suspectedBy: ['b'] }));
    expect(says('young')).not.toContain('nothing listens there'); // the host of a failed member does not matter
  });

  it('is never declared by a node alone, however often it is refused', () => {
    const node = new SingleNode(['b', 'c', 'd']);
    node.nextPing('b');
    node.pass(20);
    for (let i = 0; i < 19; i += 1) {
      refuse(node);
      node.pass(2);
    }
    expect(node.state('b')).toBe('alive');
  });
});

describe('a firewall that refuses packets for running members', () => {
  it.each([0, 10, 19])(
    'for %i ms makes none of them fail, because there is no second refusal a direct timeout later',
    (ms) => {
      for (const seed of [1, 2, 3, 4, 5]) {
        const { cluster, all } = grown(8, seed);
        cluster.refuses = () => true;
        // Pings are refused, so nobody answers.
        cluster.drop = (packet) => packet.message.kind === Kind.ack;
        cluster.run(ms);
        cluster.refuses = () => false;
        cluster.drop = () => false;
        cluster.run(3_000);
        expect(falselyFailed(all)).toEqual([]);
      }
    },
  );

  it(
    'while it is reloaded makes none of them fail, although several nodes are refused at the same time',
    { tags: 'slow' },
    () => {
      let refused = 0;
      for (let seed = 1; seed <= 60; seed += 1) {
        const { cluster, all } = grown(8, seed);
        cluster.run(seed * 7);
        // Acks are lost for longer than a direct timeout. So the nodes send their second pings, which
        // are refused.
        cluster.drop = (packet) => packet.message.kind === Kind.ack;
        cluster.refuses = () => true;
        cluster.run(35);
        cluster.refuses = () => false;
        cluster.run(10);
        cluster.drop = () => false;
        cluster.run(3_000);
        expect(falselyFailed(all)).toEqual([]);
        refused += all.reduce((sum, { core }) => sum + (core.counters['probe.refused'] ?? 0), 0);
      }
      expect(refused).toBeGreaterThan(20);
    },
  );

  it('makes none of them fail while acks get through, however long it lasts', () => {
    const { cluster, all } = grown(8);
    cluster.refuses = () => true;
    cluster.run(10_000);
    expect(falselyFailed(all)).toEqual([]);
  });

  it('can mislead a node about an instance only once, because refusals do not count after a refutation', () => {
    const { cluster, all } = grown(8);
    const victim = all.at(-1)!;
    const cut = (ms: number): string[] => {
      for (const { changes } of all) changes.length = 0;
      // Everything that is sent to the port of `victim` is refused.
      cluster.refuses = (address) => address === victim.address;
      cluster.through = (message, receiver) =>
        // Pings arrive, but their acks match no probe.
        receiver === victim ? { ...message, seq: 0 } : message;
      cluster.run(ms);
      cluster.refuses = () => false;
      cluster.through = (message) => message;
      return falselyFailed(all);
    };
    expect(cut(900).length).toBeGreaterThan(0);
    cluster.run(10_000);
    expect(all.every((observer) => observer.state(victim.name) === 'alive')).toBe(true);
    const deniers = all.filter(({ changes }) =>
      changes.some(
        ({ change }) => change.type === 'member' && change.reason.startsWith('nothing listens at'),
      ),
    );
    expect(deniers.length).toBeGreaterThan(0);
    const fooled = all.filter(({ core }) => (core.counters['failed.refused'] ?? 0) > 0);
    expect(fooled.length).toBeGreaterThan(0);
    for (const { core } of fooled)
      expect(core.explain(victim.name, cluster.nowUs).join('\n')).toContain(
        'ignores that, because such a report was wrong before',
      );
    for (const { changes } of all) changes.length = 0;
  });

  it('cannot make an instance fail that has never sent an ack', () => {
    const cluster = new Cluster({ seed: 3 });
    const all = cluster.grow(4);
    cluster.hostsRefuse = true;
    const young = cluster.start('n9', [all[0]!.address]);
    cluster.runUntil(() => all.every((observer) => observer.state('n9') === 'alive'), 1_000);
    const bornUs = cluster.nowUs;
    // The others hear of it, but never from it.
    cluster.drop = (packet) => packet.from === young.address;
    cluster.kill(young);
    cluster.runUntil(() => all.every((observer) => failedAt(observer, 'n9') < Infinity), 20_000);
    const ackedBy = all.filter((observer) => failedAt(observer, 'n9') - bornUs < 600_000);
    expect(ackedBy).toEqual([]);
  });

  it('makes no member fail if it refuses everything for 50 ms while it is reloaded (member.D5)', () => {
    let refused = 0;
    for (let seed = 1; seed <= 20; seed += 1) {
      const { cluster, all } = grownWith(8, seed, { config: lan });
      cluster.run(seed * 7);
      // Without acks, all nodes probe a second time, with a connected socket.
      cluster.drop = ({ message }) => message.kind === Kind.ack;
      cluster.run(400);
      cluster.refuses = () => true;
      cluster.run(50);
      cluster.refuses = () => false;
      cluster.drop = () => false;
      cluster.run(20_000);
      expect(failures(all)).toEqual([]);
      refused += all.reduce((sum, { core }) => sum + (core.counters['probe.refused'] ?? 0), 0);
    }
    expect(refused).toBeGreaterThan(20);
  });

  it('misleads a node about a member only once (member.D5)', () => {
    const { cluster, all } = grownWith(8);
    const victim = all[7]!;
    for (let i = 0; i < 5; i += 1) {
      cluster.refuses = (address) => address === victim.address;
      cluster.through = (message, receiver) =>
        // Pings arrive, but their acks match no probe.
        receiver === victim ? { ...message, seq: 0 } : message;
      cluster.run(S - 100);
      cluster.refuses = () => false;
      cluster.through = (message) => message;
      cluster.run(10_000);
      for (const observer of all) expect(observer.state(victim.name)).toBe('alive');
    }
    const verdicts = all.map(({ core }) => core.counters['failed.refused'] ?? 0);
    expect(Math.max(...verdicts)).toBe(1);
  });
});
