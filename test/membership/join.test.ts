import { describe, expect, it } from 'vitest';
import { us } from '../../src/common/clocks.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import { Cluster, describeMessage } from '../directed/membership/world.ts';
import { SingleNode, addressOf, bootOf, update } from '../support/single-node.ts';
import * as messages from '../support/messages.ts';
import { M, grown, incarnationOf, texts } from '../support/membership-grown.ts';

describe('joining', () => {
  it('takes four messages: a request, a token, the request with this token, and a page of members', () => {
    const cluster = new Cluster();
    const n1 = cluster.start('n1', []);
    cluster.run(1_000);
    cluster.record = true;
    const n2 = cluster.start('n2', [n1.address]);
    cluster.runUntil(() => n2.joined && n1.state('n2') === 'alive', 100);
    expect(
      cluster.packets
        .slice(0, 4)
        .map(
          ({ from, message }) =>
            `${from === n1.address ? 'n1' : 'n2'}: ${describeMessage(message)}`,
        ),
    ).toEqual([
      'n2: syncRequest',
      'n1: syncReply token',
      'n2: syncRequest',
      'n1: syncReply page {alive n1}',
    ]);
    expect(n2.reported('accepted')).toEqual([{ type: 'accepted', by: 'n1' }]);
    expect(n2.core.selfState).toBe('joined');
  });

  it('makes a newcomer known to all within a few round trips', () => {
    const cluster = new Cluster({ seed: 3 });
    const [first] = cluster.grow(12);
    const sinceUs = cluster.nowUs;
    cluster.start('new', [first!.address]);
    expect(cluster.runUntil(() => cluster.agree(), 1_000)).toBe(true);
    expect(cluster.nowUs - sinceUs).toBeLessThan(us(60));
  });

  it('ends at once if there is no seed, or none but the node itself', () => {
    for (const seeds of [[], [addressOf('a')], [addressOf('a'), addressOf('a')]]) {
      const node = new SingleNode([], {}, false);
      expect(node.core.selfState).toBe('joining');
      node.core.join(seeds, node.nowUs);
      expect(node.log).toEqual(['accepted', 'self joined']);
      expect(node.changes[0]).toEqual({ type: 'accepted', by: null });
    }
  });

  it('detects that a seed is the node itself under another address, and asks it again because it may be the address of a service', () => {
    const node = new SingleNode([], {}, false);
    node.core.join(['192.0.2.1:7946'], node.nowUs);
    const request = node.sent[0]!.message;
    node.core.receive('192.0.2.9:7946', request, node.nowUs);
    expect(node.log.slice(1)).toEqual(['accepted', 'self joined']);
    node.pass(1_000);
    expect(node.sent.length).toBe(1);
    node.pass(60_000);
    expect(node.sent.length).toBeGreaterThan(1);
  });

  it('keeps asking a floating address that it holds itself, because that may move away', () => {
    const node = new SingleNode([], {}, false);
    const floating = '192.0.2.100:7946';
    node.core.join([floating], node.nowUs);
    for (let i = 0; i < 5; i += 1) {
      const count = node.sent.length;
      node.core.receive(floating, node.sent.at(-1).message, node.nowUs);
      for (let ms = 0; ms < 15_000 && node.sent.length === count; ms += 50) node.pass(50);
      expect(node.sent.length).toBeGreaterThan(count);
    }
  });

  it('ends after 300 ms if no seed answers, and the node goes on asking with growing pauses', () => {
    const node = new SingleNode(['b'], {}, false);
    node.core.join([addressOf('b')], node.nowUs);
    node.passUs(299_999);
    expect(node.log.every((line) => line === 'syncRequest -> b')).toBe(true);
    node.passUs(1);
    expect(node.changes[0]).toEqual({ type: 'accepted', by: null });
    node.pass(60_000);
    node.forget();
    node.pass(3_600_000);
    const tries = node.sent.filter(({ message }) => message.kind === Kind.syncRequest).length / 3;
    expect(tries).toBeGreaterThan(600); // every 4 s or so
    expect(tries).toBeLessThan(1_200);
  });

  it('ends even if the node gets another address every second and none of them answers', () => {
    const node = new SingleNode([], { directTimeoutMaxUs: us(1_000) }, false);
    for (let i = 1; i <= 10; i += 1) {
      node.core.join([`10.1.0.${i}:1`], node.nowUs);
      node.pass(1_000);
    }
    expect(node.changes[0]).toEqual({ type: 'accepted', by: null });
  });

  it('succeeds as soon as the seed runs', () => {
    const cluster = new Cluster();
    const n2 = cluster.start('n2', ['127.0.0.1:9999']);
    const n3 = cluster.start('n3', ['127.0.0.1:9999']);
    cluster.run(10_000);
    expect(n2.reported('accepted')).toEqual([{ type: 'accepted', by: null }]);
    const n1 = cluster.start('n1', [], { address: '127.0.0.1:9999' });
    const sinceUs = cluster.nowUs;
    expect(cluster.runUntil(() => cluster.agree([n1, n2, n3]), 10_000)).toBe(true);
    // This is the longest pause between two requests.
    expect(cluster.nowUs - sinceUs).toBeLessThan(us(5_200));
    expect(n2.reported('accepted').length).toBe(1);
  });

  it('unites two halves that started separately, through a seed that could not be reached before', () => {
    const cluster = new Cluster();
    const left = cluster.start('n1', ['127.0.0.1:10003']);
    cluster.start('n2', [left.address]);
    cluster.drop = ({ from, to }) =>
      [from, to].some((a) => a.endsWith('10003') || a.endsWith('10004')) &&
      [from, to].some((a) => a.endsWith('10001') || a.endsWith('10002'));
    const right = cluster.start('n3', []);
    cluster.start('n4', [right.address]);
    cluster.run(5_000);
    expect(left.core.members.size).toBe(2);
    cluster.drop = () => false;
    expect(cluster.runUntil(() => cluster.agree(), 6_000)).toBe(true);
  });

  it('works through any member, even if packets are lost and duplicated', () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const cluster = new Cluster({ seed, net: { duplicatePerMille: 100 } });
      const all = cluster.grow(6);
      cluster.net.lossPerMille = 200;
      cluster.start('new', [all[seed % 6]!.address]);
      expect(
        cluster.runUntil(() => all.every((process) => process.state('new') === 'alive'), 5_000),
      ).toBe(true);
    }
  });

  it('unites many nodes that start at once in one cluster', () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const cluster = new Cluster({ seed });
      const seeds = Array.from({ length: 9 }, (_, i) => `127.0.0.1:${10_001 + i}`);
      for (let i = 1; i <= 9; i += 1) cluster.start(`n${i}`, seeds);
      expect(cluster.runUntil(() => cluster.agree(), 2_000)).toBe(true);
    }
  });

  it('keeps no more seeds than the limit', () => {
    const node = new SingleNode([], {}, false);
    node.core.join(
      Array.from({ length: 70 }, (_, i) => `10.1.0.${i + 1}:1`),
      node.nowUs,
    );
    expect(node.sent.length).toBe(64);
    expect(node.core.counters['seeds.limit']).toBe(6);
  });
});

describe('a restarted process', () => {
  it('with a new port is known everywhere within half a second, although all still hold its former instance alive', () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const cluster = new Cluster({ seed });
      const all = cluster.grow(8);
      cluster.kill(all[7]!);
      const sinceUs = cluster.nowUs;
      const again = cluster.start('n8', [all[0]!.address]);
      expect(cluster.runUntil(() => cluster.agree(), 5_000)).toBe(true);
      expect(cluster.nowUs - sinceUs).toBeLessThan(us(500));
      expect(again.reported('refused')).toEqual([]);
    }
  });

  it('at its old address is accepted at once, because its request shows which instance runs there now', () => {
    const cluster = new Cluster();
    const all = cluster.grow(5);
    cluster.kill(all[4]!);
    const sinceUs = cluster.nowUs;
    cluster.start('n5', [all[0]!.address], { address: all[4]!.address });
    expect(cluster.runUntil(() => cluster.agree(), 1_000)).toBe(true);
    expect(cluster.nowUs - sinceUs).toBeLessThan(us(20));
  });

  it.each(['alive', 'failed'] as const)(
    'replaces a former instance that is held %s, even if the clock of that one was ahead',
    (held) => {
      const cluster = new Cluster();
      const all = cluster.grow(5);
      cluster.kill(all[4]!);
      if (held === 'failed') cluster.runUntil(() => all[0]!.state('n5') === 'failed', 5_000);
      // 1970, as on a machine without a battery for its clock.
      const again = cluster.start('n5', [all[0]!.address], { incarnation: 1_000 });
      expect(cluster.runUntil(() => cluster.agree(), 1_000)).toBe(true);
      expect(again.core.self.incarnation).toBeGreaterThan(all[4]!.core.self.incarnation);
      expect(again.reported('rival')).toEqual([]);
    },
  );

  it('accepts a cluster with very high incarnations, which it learns from its seed', () => {
    const cluster = new Cluster();
    const first = cluster.start('n1', [], { incarnation: 2 ** 47 });
    cluster.run(1_000);
    const second = cluster.start('n2', [first.address]);
    cluster.run(1_000);
    cluster.start('n3', [second.address]);
    expect(cluster.runUntil(() => cluster.agree(), 1_000)).toBe(true);
  });

  it('takes a higher incarnation than its former instance, even if only the seed remembers that one', () => {
    const cluster = new Cluster();
    const all = cluster.grow(3);
    cluster.inject(
      all[1]!.address,
      all[0]!.address,
      messages.gossip('n2', {
        boot: all[1]!.boot,
        updates: [update('n9', { state: 'failed', incarnation: 2 ** 45 })],
      }),
    );
    cluster.run(10);
    const n9 = cluster.start('n9', [all[0]!.address]);
    expect(cluster.runUntil(() => cluster.agree(), 1_000)).toBe(true);
    expect(n9.core.self.incarnation).toBe(2 ** 45 + 1);
  });

  it('without a seed is found by the members that probe failed ones', () => {
    for (const clock of [undefined, 1_000]) {
      const cluster = new Cluster();
      const all = cluster.grow(5);
      cluster.kill(all[0]!);
      cluster.run(1_500);
      cluster.start('n1', [], {
        address: all[0]!.address,
        ...(clock === undefined ? {} : { incarnation: clock }),
      });
      expect(cluster.runUntil(() => cluster.agree(), 3_000)).toBe(true);
    }
  });

  it('is alive again even if all processes restart at once, in any order', () => {
    for (let seed = 1; seed <= 40; seed += 1) {
      const cluster = new Cluster({ seed });
      const old = [...cluster.grow(5)];
      const order = old
        .map((process, i) => ({ process, at: (seed * 7_919 * (i + 1)) % 13 }))
        .sort((a, b) => a.at - b.at);
      for (const { process } of order) {
        cluster.kill(process);
        cluster.run(seed * 4);
        cluster.start(process.name, [old[0]!.address, old[1]!.address], {
          address: process.address,
          incarnation: seed % 2 === 0 ? 5 : 2 ** 44 + seed,
        });
      }
      expect(cluster.runUntil(() => cluster.agree(), 6_000)).toBe(true);
    }
  });

  it('replaces its former instance although its clock was set back (member.I2)', () => {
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
});

describe('a second process with the same name', () => {
  it('is refused with the address of the first one, and the members do not notice it', () => {
    for (const seedOf of ['n3', 'n2']) {
      const cluster = new Cluster();
      const all = cluster.grow(5);
      const before = all.map((process) => process.changes.length);
      const second = cluster.start('n2', [all.find(({ name }) => name === seedOf)!.address], {
        incarnation: 2 ** 44,
      });
      cluster.run(5_000);
      expect(second.changes.map(({ change }) => change)).toMatchObject([
        { type: 'refused', by: seedOf, rival: all[1]!.address },
        { type: 'self', state: 'left' },
      ]);
      expect(second.core.nextDeadlineUs).toBe(Infinity);
      expect(all.map((process) => process.changes.length)).toEqual(before);
      expect(cluster.agree(all)).toBe(true);
    }
  });

  it('causes one check per probe period, however often it asks', () => {
    const cluster = new Cluster();
    const all = cluster.grow(5);
    for (let i = 0; i < 20; i += 1) cluster.start('n2', [all[0]!.address]);
    cluster.run(180);
    expect(all[0]!.core.counters['admission.check']).toBe(1);
    expect(
      cluster.processes.filter((process) => process.reported('refused').length === 1).length,
    ).toBe(20);
  });

  it('is told to wait during the check, and its update is not merged', () => {
    const node = new SingleNode(['b', 'c']);
    const second = { boot: 5, incarnation: 9_000 };
    const self = update('b', { ...second, address: addressOf('z') });
    const asks = (token: number): void =>
      node.from('b', addressOf('z')).syncRequest({ ...second, self, token });
    asks(0);
    const { token } = node.sent[0]!.message as { token: number };
    asks(token);
    expect(node.log).toEqual(['syncReply token -> z', 'ping b -> b', 'syncReply pending -> z']);
    expect(node.core.members.get('b')!.boot).toBe(bootOf('b'));
    asks(token);
    expect(node.log.at(-1)).toBe('syncReply pending -> z');
    expect(node.pings.length).toBe(1);
    node.ack(node.pings[0]!);
    expect(node.log.at(-1)).toBe('syncReply refused {alive b} -> z');
    expect(node.events).toEqual([]);
  });

  it('in another half of a split cluster keeps the name when the halves meet if its update is higher, and the first one leaves', () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const cluster = new Cluster({ seed });
      const all = cluster.grow(6);
      const low = cluster.start('twin', []);
      const side = new Set([...all.slice(3).map(({ address }) => address)]);
      cluster.drop = ({ from, to }) => side.has(from) !== side.has(to);
      cluster.run(4_000); // the halves hold each other failed
      low.core.join([all[0]!.address], cluster.nowUs);
      cluster.runUntil(() => all[0]!.state('twin') === 'alive', 2_000);
      const high = cluster.start('twin', [all[4]!.address]);
      side.add(high.address);
      cluster.runUntil(() => all[4]!.state('twin') === 'alive', 2_000);
      cluster.drop = () => false;
      expect(cluster.runUntil(() => cluster.agree([...all, high]), 8_000)).toBe(true);
      cluster.run(5_000);
      expect(low.reported('rival').at(-1)).toMatchObject({ gaveUp: true, address: high.address });
      expect(high.reported('rival').filter(({ gaveUp }) => gaveUp)).toEqual([]);
      for (const process of all)
        expect(process.core.members.get('twin')).toMatchObject({ state: 'alive', boot: high.boot });
    }
  });

  it('does not replace the healthy one, although it is newer (member.I4)', () => {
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
});
