import { describe, expect, it } from 'vitest';
import { Cluster, OWN_HOST, type Process } from '../directed/membership/world.ts';
import { packetBytes } from '../../src/membership/wire/codec.ts';
import { UNVERIFIED_SENDERS_MAX } from '../../src/membership/limits.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import { SingleNode } from '../support/single-node.ts';
import * as messages from '../support/messages.ts';

describe('one list of seeds for all hosts', () => {
  it('may contain an address of the host itself that it does not advertise, and failures are still detected', () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const cluster = new Cluster({ seed });
      const addresses = [1, 2, 3].map((i) => `10.0.0.${i}:7946`);
      const all = addresses.map((address, i) =>
        cluster.start(`n${i + 1}`, [OWN_HOST, ...addresses.filter((other) => other !== address)], {
          address,
        }),
      );
      expect(cluster.runUntil(() => cluster.agree(), 5_000)).toBe(true);
      cluster.run(6_000);
      cluster.kill(all[0]!);
      expect(
        cluster.runUntil(
          () => all.slice(1).every((process) => process.state('n1') === 'failed'),
          5_000,
        ),
      ).toBe(true);
    }
  });
});

/** Four members. The last one advertises an address at which it cannot be reached. */
function withWrongClaim(
  advertised: string,
  seed = 1,
  isAddressFixed = false,
): { cluster: Cluster; others: readonly Process[]; wrong: Process } {
  const cluster = new Cluster({ seed });
  const others = cluster.grow(3);
  return {
    cluster,
    others,
    wrong: cluster.start('n4', [others[0]!.address], {
      address: '10.0.0.4:7946',
      advertised,
      isAddressFixed,
    }),
  };
}

const reachedBy = (others: readonly Process[], name: string): (string | undefined)[] =>
  others.map(({ core }) => core.members.get(name)?.address);

describe('a member with a wrong or forged address', () => {
  it('is reached at the address from which it sends, stays alive, and causes one warning if it never corrects its claim', () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const isAddressFixed = seed % 2 === 0;
      const { cluster, others, wrong } = withWrongClaim('192.0.2.4:7946', seed, isAddressFixed);
      expect(
        cluster.runUntil(
          () => reachedBy(others, 'n4').every((address) => address === wrong.address),
          5_000,
        ),
      ).toBe(true);
      expect(cluster.agree()).toBe(true);
      cluster.run(10_000);
      for (const process of others) {
        expect(
          process.events
            .map(({ text }) => text)
            .filter((text) => text.endsWith('n4') && text !== 'alive n4'),
        ).toEqual([]);
        expect(
          process.reported('warning').filter(({ code }) => code === 'address-mismatch').length,
        ).toBeLessThanOrEqual(1);
      }
      const warnings = others
        .flatMap((process) => process.reported('warning'))
        .filter(({ code }) => code === 'address-mismatch');
      const details = { member: 'n4', claimed: '192.0.2.4:7946', reached: '10.0.0.4:7946' };
      if (isAddressFixed) expect(warnings[0]).toMatchObject({ details });
      else expect(warnings).toEqual([]);
    }
  });

  it('learns from the others where they reach it, and advertises that address from then on', () => {
    const { cluster, wrong } = withWrongClaim('192.0.2.4:7946');
    expect(cluster.runUntil(() => wrong.core.self.address === wrong.address, 5_000)).toBe(true);
    cluster.start('new', [cluster.processes[0]!.address]);
    expect(cluster.runUntil(() => cluster.agree(), 1_000)).toBe(true);
    expect(reachedBy(cluster.processes, 'n4')).toEqual(cluster.processes.map(() => wrong.address));
  });

  it('learns its address from a single member if all others have a wrong address, too', () => {
    const cluster = new Cluster();
    const [right] = cluster.grow(1);
    const wrong = [2, 3, 4].map((i) =>
      cluster.start(`n${i}`, [right!.address], {
        address: `10.0.0.${i}:7946`,
        advertised: `192.0.2.${i}:7946`,
      }),
    );
    expect(
      cluster.runUntil(
        () => wrong.every((process) => process.core.self.address === process.address),
        10_000,
      ),
    ).toBe(true);
    expect(cluster.runUntil(() => cluster.agree(), 5_000)).toBe(true);
  });

  it('does not replace an IPv4 address by an IPv6 one, which members without IPv6 could not use', () => {
    const cluster = new Cluster();
    const others = cluster.grow(3);
    const dual = cluster.start('n4', [others[0]!.address], {
      address: '[fd00::4]:7946',
      advertised: '10.0.0.4:7946',
    });
    expect(
      cluster.runUntil(
        () => reachedBy(others, 'n4').every((address) => address === dual.address),
        5_000,
      ),
    ).toBe(true);
    cluster.run(20_000);
    expect(dual.core.self.address).toBe('10.0.0.4:7946');
  });

  it('does not fail if the address belongs to another member', () => {
    const cluster = new Cluster();
    const others = cluster.grow(3);
    const wrong = cluster.start('n4', [others[0]!.address], {
      address: '10.0.0.4:7946',
      advertised: others[1]!.address,
    });
    expect(
      cluster.runUntil(
        () => reachedBy(others, 'n4').every((address) => address === wrong.address),
        5_000,
      ),
    ).toBe(true);
    cluster.run(5_000);
    for (const process of others)
      expect(process.events.map(({ text }) => text)).not.toContain('failed n4');
    expect(cluster.agree()).toBe(true);
  });

  it('keeps its address while an attacker sends messages in its name from another one', () => {
    const cluster = new Cluster();
    const [n1, n2] = cluster.grow(3);
    for (let i = 0; i < 100; i += 1) {
      const { boot, incarnation } = n2!.core.self;
      cluster.inject('198.51.100.9:1', n1!.address, messages.gossip('n2', { boot, incarnation }));
      cluster.run(100);
    }
    expect(reachedBy([n1!], 'n2')).toEqual([n2!.address]);
    cluster.kill(n2!);
    expect(cluster.runUntil(() => n1!.state('n2') === 'failed', 5_000)).toBe(true);
  });
});

describe('a member that moves', () => {
  it('is reached at its new address at once if it advertises it, and its state does not change', () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const cluster = new Cluster({ seed });
      const all = cluster.grow(4);
      const others = all.slice(0, 3);
      cluster.run(seed * 37);
      const before = others.map(({ changes }) => changes.length);
      cluster.move(all[3]!, '10.0.0.9:7946');
      all[3]!.core.advertise('10.0.0.9:7946', cluster.nowUs);
      expect(
        cluster.runUntil(
          () => reachedBy(others, 'n4').every((address) => address === '10.0.0.9:7946'),
          100,
        ),
      ).toBe(true);
      cluster.run(5_000);
      for (const [i, { changes }] of others.entries()) expect(changes.length).toBe(before[i]! + 1);
    }
  });

  it('is found again if it does not notice the move, and then advertises its new address', () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const cluster = new Cluster({ seed });
      const all = cluster.grow(4);
      cluster.run(seed * 37);
      cluster.move(all[3]!, '10.0.0.9:7946');
      expect(
        cluster.runUntil(
          () => all.every(({ core }) => core.members.get('n4')!.address === '10.0.0.9:7946'),
          3_000,
        ),
      ).toBe(true);
      cluster.run(1_000);
      const before = all.map(({ changes }) => changes.length);
      cluster.run(10_000);
      expect(all.map(({ changes }) => changes.length)).toEqual(before);
      expect(cluster.agree()).toBe(true);
    }
  });
});

describe('nodes', () => {
  it('find each other even if the only seed is dead and one of them has left and started again', () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const cluster = new Cluster({ seed });
      const [n1, n2, n3] = cluster.grow(3);
      cluster.kill(n1!);
      cluster.run(4_000);
      n3!.core.leave(cluster.nowUs);
      cluster.run(500);
      cluster.kill(n3!);
      const again = cluster.start('n3', [n1!.address], { address: n3!.address });
      expect(cluster.runUntil(() => cluster.agree([n2!, again]), 6_000)).toBe(true);
    }
  });

  it('forget members that have failed or left after the retention time', () => {
    for (const state of ['failed', 'left'] as const) {
      for (let seed = 1; seed <= 20; seed += 1) {
        const cluster = new Cluster({ seed, config: { retentionUs: 20_000_000 } });
        const all = cluster.grow(4);
        if (state === 'left') all[3]!.core.leave(cluster.nowUs);
        cluster.run(500);
        cluster.kill(all[3]!);
        cluster.run(5_000);
        expect(all[0]!.state('n4')).toBe(state);
        cluster.run(25_000);
        expect(all[0]!.state('n4')).toBeUndefined();
      }
    }
  });

  it('find each other as soon as one of them sends anything to the other', () => {
    const cluster = new Cluster();
    const [one, other] = [cluster.start('n1', []), cluster.start('n2', [])];
    cluster.run(1_000);
    one.core.receiveOther(
      other.address,
      { from: 'n2', boot: other.boot },
      () => 100,
      () => {},
      cluster.nowUs,
    );
    expect(cluster.runUntil(() => cluster.agree(), 100)).toBe(true);
  });

  it('answer a flood of forged strangers with one ping each, at most 64 at a time, and never with more bytes than they got', () => {
    const node = new SingleNode();
    const room = new Map<string, number>();
    for (let i = 0; i < 5_000; i += 1) {
      const name = `stranger-${i}`;
      const address = `198.51.100.${i % 250}:9`;
      const message = i % 2 === 0 ? messages.gossip(name) : messages.ping(name);
      room.set(address, (room.get(address) ?? 0) + packetBytes(message));
      if (i % 2 === 0) node.from(name, address).gossip();
      else node.from(name, address).ping();
      node.passUs(200);
    }
    const timeouts = 1_000_000 / node.config.directTimeoutMaxUs;
    expect(node.pings.length).toBeGreaterThan(UNVERIFIED_SENDERS_MAX);
    expect(node.pings.length).toBeLessThanOrEqual(UNVERIFIED_SENDERS_MAX * timeouts);
    for (const { to, message } of node.sent) room.set(to, room.get(to)! - packetBytes(message));
    expect(Math.min(...room.values())).toBeGreaterThanOrEqual(0);
    expect(node.sent.filter(({ message }) => message.kind === Kind.syncRequest)).toEqual([]);
    expect(node.core.members.size).toBe(1);
  });
});
