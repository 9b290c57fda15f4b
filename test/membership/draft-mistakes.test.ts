import { describe, expect, it } from 'vitest';
import { Kind } from '../../src/membership/wire/messages.ts';
import { Cluster, lan, loopback } from '../../sim/schedules/membership/world.ts';
import {
  M,
  S,
  T,
  failures,
  forget,
  grown,
  incarnationOf,
  ms,
  texts,
} from '../support/membership-grown.ts';

/**
 * Schedules that broke a draft of this protocol. The comment before each test gives the rule of
 * the draft. The test fails with that rule.
 */
describe('unlike in a draft of the protocol,', () => {
  // Draft: the incarnation is fixed at the start.
  it('a restarted process whose clock was set back still replaces its former instance (member.I2)', () => {
    const { cluster, all } = grown(5);
    const [first, , , cut, victim] = all as [
      (typeof all)[0],
      (typeof all)[0],
      (typeof all)[0],
      (typeof all)[0],
      (typeof all)[0],
    ];
    cluster.kill(victim);
    // One member is cut off meanwhile, and still knows the former instance when it comes back.
    cluster.drop = ({ from, to }) => from === cut.address || to === cut.address;
    cluster.run(M + 3_000);
    const again = cluster.start(victim.name, [first.address], {
      incarnation: incarnationOf(victim) - 1_000_000,
      address: victim.address,
    });
    cluster.run(3_000);
    cluster.drop = () => false;
    const living = [...all.slice(0, 4), again];
    expect(cluster.runUntil(() => cluster.agree(living), 8_000)).toBe(true);
    cluster.run(10_000);
    expect(cluster.agree(living)).toBe(true);
    expect(incarnationOf(again)).toBeGreaterThan(incarnationOf(victim));
  });

  // Draft: the newer instance always wins.
  it('a second n2 that was started by mistake does not replace the healthy one (member.I4)', () => {
    const { cluster, all } = grown(5);
    const second = cluster.start('n2', [all[3]!.address], {
      incarnation: incarnationOf(all[1]!) + 1_000_000,
    });
    cluster.run(10_000);
    expect(second.reported('refused')).toEqual([
      { type: 'refused', by: 'n4', rival: all[1]!.address },
    ]);
    for (const observer of all)
      expect(observer.core.members.get('n2')).toMatchObject({ boot: all[1]!.boot, state: 'alive' });
    expect(all.flatMap(texts)).toEqual([]);
  });

  // Draft: a node forgets a failed member some time after it heard of the failure.
  it('members do not remind each other of a failed one for ever (merge.M4)', () => {
    const { cluster, all } = grown(6, 1, { config: { retentionUs: 20_000_000 } });
    const late = all[3]!;
    cluster.drop = ({ from, to }) => from === late.address || to === late.address;
    cluster.kill(all[5]!);
    cluster.run(15_000);
    cluster.drop = () => false;
    cluster.run(2_000);
    // `late` was cut off and detected the failure later than the others. So they report different
    // ages.
    const guest = cluster.start('guest', [late.address]);
    cluster.run(8_000);
    for (const observer of [...all.slice(0, 5), guest])
      expect(observer.core.explain('n6', cluster.nowUs)).toEqual(['n6 is not known here.']);
  });

  // Draft: any message proves that its sender runs.
  it('a member that can send but not receive is declared failed (merge.M6)', () => {
    const { cluster, all } = grown(6);
    const deaf = all[5]!;
    cluster.drop = ({ to }) => to === deaf.address;
    cluster.run((2 * 5 + 1) * T + M);
    const others = all.slice(0, 5);
    for (const observer of others) expect(observer.state(deaf.name)).toBe('failed');
    forget(all);
    cluster.run(10_000); // it still sends pings all the time
    expect(others.flatMap(texts).filter((text) => text.endsWith(deaf.name))).toEqual([]);
  });

  // Draft: any message proves that its sender runs.
  it('neither the last acks of a leaving member nor replayed packets bring a member back (merge.M6)', () => {
    const { cluster, all } = grown(5);
    const [observer, , , leaver, dead] = all as [
      (typeof all)[0],
      (typeof all)[0],
      (typeof all)[0],
      (typeof all)[0],
      (typeof all)[0],
    ];
    cluster.record = true;
    cluster.run(20 * T);
    const said = cluster.packets.filter(
      ({ from, to }) =>
        to === observer.address && (from === leaver.address || from === dead.address),
    );
    expect(new Set(said.map(({ message }) => message.kind)).size).toBeGreaterThan(1);
    leaver.core.leave(cluster.nowUs);
    cluster.kill(dead);
    cluster.run(M + 3_000);
    expect([observer.state(leaver.name), observer.state(dead.name)]).toEqual(['left', 'failed']);
    forget(all);
    for (let i = 0; i < 20; i += 1) {
      for (const { from, to, message } of said) cluster.inject(from, to, message);
      cluster.run(100);
    }
    expect([observer.state(leaver.name), observer.state(dead.name)]).toEqual(['left', 'failed']);
    expect(texts(observer)).toEqual([]);
  });

  // Draft: two refusals at the same time are enough to declare a member failed.
  it('a firewall that refuses everything for 50 ms while it is reloaded makes no member fail (member.D5)', () => {
    let refused = 0;
    for (let seed = 1; seed <= 20; seed += 1) {
      const { cluster, all } = grown(8, seed, { config: lan });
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

  // Draft: refusals count again after they have led to a wrong decision.
  it('a node that was misled by refusals about a member is not misled by them again (member.D5)', () => {
    const { cluster, all } = grown(8);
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

  // Draft: each piece of news is sent by itself at once.
  it('the failure of half a cluster does not make each other member send thousands of packets (member.G1)', () => {
    const cluster = new Cluster({ config: lan });
    const all = cluster.grow(64);
    cluster.hostsRefuse = true;
    const survivors = all.slice(0, 32);
    for (const process of all.slice(32)) cluster.kill(process);
    cluster.record = true;
    cluster.packets.length = 0;
    cluster.run(20_000);
    for (const observer of survivors) {
      const pushes = cluster.packets.filter(
        ({ from, message }) =>
          from === observer.address &&
          message.kind === Kind.gossip &&
          message.updates.length > 0 &&
          !message.answer,
      );
      const windows = new Map<number, number>();
      for (const { atUs } of pushes)
        windows.set(Math.floor(ms(atUs) / 10), (windows.get(Math.floor(ms(atUs) / 10)) ?? 0) + 1);
      // One push and one tick may fall into the same 10 ms. Suspicions are also told to the
      // suspects directly.
      expect(Math.max(...windows.values())).toBeLessThanOrEqual(3 * loopback.gossipFanout);
      expect(pushes.length).toBeLessThan(32 * 30);
    }
  });
});
