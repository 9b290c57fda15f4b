import { describe, expect, it } from 'vitest';
import { us } from '../../src/common/clocks.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import { Cluster, lan, loopback } from '../directed/membership/world.ts';
import type { Process } from '../directed/membership/world.ts';
import { ms } from '../support/membership-grown.ts';

const since = (process: Process, atUs: number): readonly string[] =>
  process.events.filter((event) => event.atUs >= atUs).map(({ text }) => text);
const side = (processes: readonly Process[]): Set<string> =>
  new Set(processes.map(({ address }) => address));
function split(cluster: Cluster, ...halves: (readonly Process[])[]): void {
  const sets = halves.map(side);
  cluster.drop = ({ from, to }) =>
    sets.find((set) => set.has(from)) !== sets.find((set) => set.has(to));
}
const heal = (cluster: Cluster): void => void (cluster.drop = () => false);

describe('a member that is killed', () => {
  it(
    'is suspected and then declared failed by all others within two seconds, and no other member is',
    { tags: 'slow' },
    () => {
      for (let seed = 1; seed <= 40; seed += 1) {
        const cluster = new Cluster({ seed });
        const all = cluster.grow(8);
        cluster.run(seed * 31);
        const killedUs = cluster.nowUs;
        cluster.kill(all[7]!);
        const survivors = all.slice(0, 7);
        expect(
          cluster.runUntil(
            () => survivors.every((process) => process.state('n8') === 'failed'),
            2_000,
          ),
        ).toBe(true);
        cluster.run(3_000);
        for (const process of survivors)
          expect(since(process, killedUs).filter((text) => text !== 'suspect n8')).toEqual([
            'failed n8',
          ]);
      }
    },
  );

  it('is described by `explain`: which members suspected it, how it was probed, and with which result', () => {
    const cluster = new Cluster();
    const all = cluster.grow(5);
    cluster.kill(all[4]!);
    cluster.run(2_000);
    const text = all[0]!.core.explain('n5', cluster.nowUs).join('\n');
    for (const words of [
      ' ago, at ',
      'declared failed by',
      'Last answer to a probe of this node: ',
      'Round-trip times',
      '90 %',
      'a probe was not answered; n',
      ', asked to probe it, got no answer either',
      'suspected by',
      'It reports the health score',
      'refuted 0 suspicions',
    ])
      expect(text).toContain(words);
    expect(all[0]!.core.explain('n1', cluster.nowUs).join('\n')).toContain(
      'This is the node that you asked',
    );
    expect(all[0]!.core.explain('nobody', cluster.nowUs)).toEqual(['nobody is not known here.']);
  });
});

describe('a member that is stopped', () => {
  it('for less than the pause tolerance is never declared failed', { tags: 'slow' }, () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const cluster = new Cluster({ seed });
      const all = cluster.grow(6);
      for (let i = 0; i < 4; i += 1) {
        const stopped = all[(seed + i) % 6]!;
        cluster.run(seed * 13);
        cluster.pause(stopped);
        cluster.run(580);
        cluster.resume(stopped);
        cluster.run(1_500);
      }
      for (const process of all)
        expect(process.events.filter(({ text }) => text.startsWith('failed'))).toEqual([]);
    }
  });

  it('for longer is declared failed, and is alive again everywhere within a second after it continues', () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const cluster = new Cluster({ seed });
      const all = cluster.grow(6);
      const stopped = all[2]!;
      const before = stopped.core.self.incarnation;
      cluster.pause(stopped);
      cluster.run(7_000);
      for (const process of all)
        if (process !== stopped) expect(process.state('n3')).toBe('failed');
      const resumedUs = cluster.nowUs;
      cluster.resume(stopped);
      expect(cluster.runUntil(() => cluster.agree(), 1_000)).toBe(true);
      expect(stopped.core.self.incarnation).toBeGreaterThan(before);
      cluster.run(3_000);
      expect(since(stopped, resumedUs).filter((text) => !text.startsWith('alive'))).toEqual([]);
    }
  });
});

describe('a member that is slow', () => {
  it('declares no other member failed, and reports that it is degraded', () => {
    const cluster = new Cluster({ seed: 4 });
    const all = cluster.grow(8);
    const slow = all[0]!;
    const startUs = cluster.nowUs;
    for (let i = 0; i < 100; i += 1) {
      cluster.pause(slow);
      cluster.run(300);
      cluster.resume(slow);
      cluster.run(100);
    }
    for (const process of all)
      expect(since(process, startUs).filter((text) => text.startsWith('failed'))).toEqual([]);
    expect(slow.core.health).toBeGreaterThanOrEqual(3);
    expect(slow.reported('self').some(({ state }) => state === 'degraded')).toBe(true);
    cluster.run(30_000);
    expect(slow.core.health).toBe(0);
    expect(slow.core.selfState).toBe('joined');
    expect(cluster.agree()).toBe(true);
  });
});

describe('links that are cut', () => {
  it('between two members, both ways or one way, make neither of them fail, because the others reach both', () => {
    for (const oneWay of [false, true]) {
      const cluster = new Cluster({ seed: 2 });
      const all = cluster.grow(6);
      const [x, y] = [all[1]!.address, all[4]!.address];
      cluster.drop = ({ from, to }) =>
        (from === x && to === y) || (!oneWay && from === y && to === x);
      const startUs = cluster.nowUs;
      cluster.run(60_000);
      for (const process of all)
        expect(since(process, startUs).filter((text) => text.startsWith('failed'))).toEqual([]);
      expect(all[1]!.core.selfState === 'isolated').toBe(false);
    }
  });

  it('towards one member make it fail although it still sends, and its false suspicions make no other member fail', () => {
    const cluster = new Cluster({ seed: 6 });
    const all = cluster.grow(6);
    const deaf = all[5]!;
    const others = all.slice(0, 5);
    const startUs = cluster.nowUs;
    cluster.drop = ({ to }) => to === deaf.address;
    expect(
      cluster.runUntil(() => others.every((process) => process.state('n6') === 'failed'), 4_000),
    ).toBe(true);
    expect(cluster.runUntil(() => deaf.core.selfState === 'isolated', 1_000)).toBe(true);
    cluster.run(30_000);
    for (const process of others) {
      expect(process.state('n6')).toBe('failed');
      const wrong = since(process, startUs).filter(
        (text) => text.startsWith('failed') && text !== 'failed n6',
      );
      expect(wrong).toEqual([]);
    }
    expect(cluster.agree(others)).toBe(true);
    heal(cluster);
    expect(cluster.runUntil(() => cluster.agree(), 5_000)).toBe(true);
    expect(deaf.core.selfState).not.toBe('isolated');
  });

  it('between one member and all others make it report that it is isolated until the network is back', () => {
    const cluster = new Cluster({ seed: 9 });
    const all = cluster.grow(5);
    const alone = all[3]!;
    split(
      cluster,
      [alone],
      all.filter((process) => process !== alone),
    );
    expect(cluster.runUntil(() => alone.core.selfState === 'isolated', 2_000)).toBe(true);
    cluster.run(20_000);
    expect(alone.core.selfState).toBe('isolated');
    heal(cluster);
    const healedUs = cluster.nowUs;
    expect(cluster.runUntil(() => cluster.agree(), 5_000)).toBe(true);
    expect(cluster.nowUs - healedUs).toBeLessThan(us(5_000));
    expect(alone.core.selfState).not.toBe('isolated');
    cluster.run(10_000);
    const states = alone.reported('self').map(({ state }) => state);
    expect(states.slice(0, 2)).toEqual(['joined', 'isolated']);
    expect(states.at(-1)).toBe('joined');
  });

  it(
    'between two parts make the smaller one report that it is the minority, and all agree again within 5 s after the heal',
    { tags: 'slow' },
    () => {
      for (let seed = 1; seed <= 15; seed += 1) {
        const cluster = new Cluster({ seed, config: lan });
        const all = cluster.grow(7);
        const [few, many] = [all.slice(0, 3), all.slice(3)];
        split(cluster, few, many);
        const apart = (): boolean =>
          few.every((p) => many.every(({ name }) => p.state(name) === 'failed')) &&
          many.every((p) => few.every(({ name }) => p.state(name) === 'failed'));
        expect(cluster.runUntil(apart, 60_000)).toBe(true);
        for (const process of few) expect(process.core.selfState).toBe('minority');
        for (const process of many)
          expect(['joined', 'degraded']).toContain(process.core.selfState);
        cluster.run(seed * 2_000);
        heal(cluster);
        const healedUs = cluster.nowUs;
        expect(cluster.runUntil(() => cluster.agree(), 5_000)).toBe(true);
        cluster.run(40_000); // until the worst health score is good again
        for (const process of all) {
          expect(since(process, healedUs).filter((text) => !text.startsWith('alive'))).toEqual([]);
          expect(process.core.selfState).toBe('joined');
        }
      }
    },
  );

  it(
    'and a crash in the smaller part just before the heal leave nobody who still counts on the dead member',
    { tags: 'slow' },
    () => {
      let slowestMs = 0;
      for (let seed = 1; seed <= 20; seed += 1) {
        const cluster = new Cluster({ seed, config: lan });
        const all = cluster.grow(7);
        const [few, many] = [all.slice(5), all.slice(0, 5)];
        split(cluster, few, many);
        cluster.run(25_000);
        cluster.kill(all[6]!);
        heal(cluster);
        const healedUs = cluster.nowUs;
        expect(cluster.runUntil(() => all[5]!.state('n7') === 'failed', 30_000)).toBe(true);
        slowestMs = Math.max(slowestMs, (cluster.nowUs - healedUs) / 1_000);
      }
      expect(slowestMs).toBeLessThan(10_000);
    },
  );

  it('again and again, each time for less than it takes to declare a member failed, leave all with the same view', () => {
    const cluster = new Cluster({ seed: 8 });
    const all = cluster.grow(6);
    for (let i = 0; i < 20; i += 1) {
      split(
        cluster,
        all.filter((_, k) => (k + i) % 2 === 0),
        all.filter((_, k) => (k + i) % 2 === 1),
      );
      cluster.run(450 + 50 * (i % 5));
      heal(cluster);
      cluster.run(200);
    }
    expect(cluster.runUntil(() => cluster.agree(), 5_000)).toBe(true);
  });
});

describe('a packet loss of 25 %', () => {
  it(
    'makes none of 32 members fail in a minute, and a crash is still detected',
    { tags: 'slow' },
    () => {
      const cluster = new Cluster({ seed: 5, config: lan });
      const all = cluster.grow(32);
      const startUs = cluster.nowUs;
      cluster.net.lossPerMille = 250;
      cluster.run(60_000);
      for (const process of all)
        expect(since(process, startUs).filter((text) => text.startsWith('failed'))).toEqual([]);
      cluster.kill(all[31]!);
      expect(
        cluster.runUntil(
          () => all.slice(0, 31).every((process) => process.state('n32') === 'failed'),
          30_000,
        ),
      ).toBe(true);
    },
  );
});

describe('an idle cluster', () => {
  it('sends probes and one sync per node and safety-net period, but no gossip', () => {
    const cluster = new Cluster();
    cluster.grow(8);
    cluster.record = true;
    cluster.run(20_000);
    const kinds = new Map<number, number>();
    for (const { message } of cluster.packets)
      kinds.set(message.kind, (kinds.get(message.kind) ?? 0) + 1);
    expect([...kinds.keys()].sort((a, b) => a - b)).toEqual([
      Kind.ping,
      Kind.ack,
      Kind.syncRequest,
      Kind.syncReply,
    ]);
    expect(kinds.get(Kind.ping)! / 8 / 20).toBeCloseTo(5, 0);
    expect(kinds.get(Kind.syncRequest)! / 8).toBeLessThanOrEqual(2 * 3);
    for (const { message } of cluster.packets)
      if ('updates' in message) expect(message.updates).toEqual([]);
  });

  it('of 32 nodes with the preset `lan` sends at most 275 bytes per node and second, with IP headers', () => {
    const cluster = new Cluster({ config: lan });
    const first = cluster.start('n001', []);
    for (let i = 2; i <= 32; i += 1)
      cluster.start(`n${String(i).padStart(3, '0')}`, [first.address]);
    cluster.run(10_000);
    expect(cluster.agree()).toBe(true);
    const [sent, bytes] = [cluster.sent, cluster.bytes];
    cluster.run(60_000);
    expect((cluster.bytes - bytes + 28 * (cluster.sent - sent)) / 32 / 60).toBeLessThan(275);
  });
});

describe('news', () => {
  it('of many failures at once is sent in at most `fanout` packets per 10 ms and node', () => {
    const cluster = new Cluster({ seed: 3 });
    const all = cluster.grow(40);
    for (const process of all.slice(20)) cluster.kill(process);
    cluster.record = true;
    cluster.run(5_000);
    for (const process of all.slice(0, 20)) {
      expect(
        [...process.core.members.values()].filter(({ state }) => state === 'failed').length,
      ).toBe(20);
      const pushes = cluster.packets.filter(
        ({ from, message }) =>
          from === process.address &&
          message.kind === Kind.gossip &&
          !message.answer &&
          message.updates.length > 0,
      );
      const moments = [
        ...new Set(pushes.filter(({ message }) => !isDirect(message)).map(({ atUs }) => atUs)),
      ];
      const perMoment = moments.map(
        (atUs) =>
          pushes.filter((packet) => packet.atUs === atUs && !isDirect(packet.message)).length,
      );
      // There is one packet more if a suspect is told directly at the same time.
      expect(Math.max(...perMoment)).toBeLessThanOrEqual(4);
      expect(pushes.length).toBeLessThan(600); // far fewer than if each failure were told by itself
    }
  });

  it('of changed tags reaches all members, and none of them goes back to an older value', () => {
    const cluster = new Cluster({ seed: 7 });
    const all = cluster.grow(10);
    for (let i = 1; i <= 50; i += 1) {
      all[4]!.core.setTags({ version: String(i) }, cluster.nowUs);
      cluster.run(20);
    }
    expect(
      cluster.runUntil(
        () => all.every((process) => process.core.members.get('n5')!.tags['version'] === '50'),
        1_000,
      ),
    ).toBe(true);
    for (const process of all) {
      const seen = process.changes.flatMap(({ change }) =>
        change.type === 'member' && change.after.name === 'n5'
          ? [Number(change.after.tags['version'] ?? 0)]
          : [],
      );
      expect(seen).toEqual([...seen].sort((a, b) => a - b));
    }
  });

  it(
    'that half a cluster has failed does not make each other member send thousands of packets (member.G1)',
    { tags: 'slow' },
    () => {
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
    },
  );
});

const isDirect = (message: { kind: number; updates?: readonly unknown[] }): boolean =>
  message.kind === Kind.gossip && message.updates?.length === 1;

describe('a run', () => {
  it('gives the same events and packets again with the same seed', () => {
    const log = (): string => {
      const cluster = new Cluster({ seed: 11, net: { lossPerMille: 100 } });
      cluster.record = true;
      const all = cluster.grow(6);
      cluster.kill(all[2]!);
      cluster.run(5_000);
      return JSON.stringify([
        cluster.packets.map(({ atUs, from, to, message }) => [atUs, from, to, message.kind]),
        all.map(({ events }) => events),
      ]);
    };
    expect(log()).toBe(log());
  });
});
