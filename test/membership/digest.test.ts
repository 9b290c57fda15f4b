import { fc, test as property } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { isActive } from '../../src/membership/state/member-update.ts';
import {
  addHash,
  bucketCount,
  BucketDigests,
  bucketShareOf,
  bucketOf,
  differingBuckets,
  memberHash,
} from '../../src/membership/dissemination/digest.ts';
import { MemberTable } from '../../src/membership/state/member-table.ts';
import { AddressTokens, halfSipHash } from '../../src/membership/addressing/address-token.ts';
import { update } from '../support/single-node.ts';
import { anyUpdate } from './arbitraries.ts';

function bucketDigests(subjects, count) {
  const digests = new BucketDigests();
  for (const subject of subjects) digests.count(bucketShareOf(subject), 1);
  return digests.encode(count);
}

describe('the view digest', () => {
  property.prop([
    fc.array(fc.tuple(fc.constantFrom('b', 'c', 'd'), anyUpdate, fc.boolean()), { maxLength: 30 }),
  ])(
    'always equals that of the active members, although it is only updated by addition',
    (steps) => {
      const table = new MemberTable(update('a'), 0);
      for (const [name, what, remove] of steps) {
        const peer = table.put({ ...what, name }, 0);
        if (remove) table.remove(peer);
        void [table.sorted, table.successor]; // from now on they are kept up to date
      }
      const active = [...table.peers()].filter((peer) => isActive(peer.update.state));
      expect(table.digest).toBe(
        active.reduce((sum, { update: c }) => addHash(sum, memberHash(c)), 0),
      );
      expect(new Set(table.active)).toEqual(new Set(active.filter((peer) => peer !== table.self)));
      const updates = active.map((peer) => peer.update);
      expect(table.bucketDigests(8)).toEqual(bucketDigests(updates, 8));
      expect(table.sorted.map((peer) => peer.update.name)).toEqual(
        [...table.members.keys()].sort(),
      );
      const ring = active.sort((a, b) => a.place - b.place);
      const next = ring[(ring.indexOf(table.self) + 1) % ring.length];
      expect(table.successor).toBe(next === table.self ? null : next);
      expect(table.failed.size).toBe(
        [...table.peers()].filter((peer) => peer.update.state === 'failed').length,
      );
      expect(table.suspects.size).toBe(
        [...table.peers()].filter((peer) => peer.update.state === 'suspect').length,
      );
      expect([...table.members.keys()].sort()).toEqual(
        [...table.peers()].map((peer) => peer.update.name).sort(),
      );
    },
  );

  it('differs between instances and between incarnations, even above 32 bits, but not between states', () => {
    const hashes = [
      update('b'),
      update('b', { boot: 1 }),
      update('b', { incarnation: 1_001 }),
      update('b', { incarnation: 1_000 + 2 ** 32 }),
      update('c'),
    ].map((c) => memberHash(c));
    expect(new Set(hashes).size).toBe(5);
    expect(memberHash(update('b', { state: 'suspect', tags: { k: 'v' } }))).toBe(
      memberHash(update('b')),
    );
  });
});

describe('buckets', () => {
  it('are a power of two in number, about one for eight members, and never more than fit into a packet', () => {
    expect([1, 64, 65, 500, 4_096].map((n) => bucketCount(n, 1_200))).toEqual([8, 8, 16, 64, 128]);
    expect(bucketCount(4_096, 600)).toBe(64);
  });

  property.prop([
    fc.uniqueArray(fc.string({ minLength: 1, maxLength: 8 }), { minLength: 1, maxLength: 40 }),
    fc.nat(),
  ])('differ exactly where a member differs', (names, pick) => {
    const ours = names.map((name) => update(name, { boot: 1, address: '10.0.0.1:1' }));
    const odd = ours[pick % ours.length]!;
    const theirs = ours.map((c) => (c === odd ? { ...c, incarnation: 2_000 } : c));
    const differ = differingBuckets(bucketDigests(ours, 16), bucketDigests(theirs, 16));
    expect(differ.map((d, i) => (d ? i : -1)).filter((i) => i >= 0)).toEqual([
      bucketOf(odd.name, 16),
    ]);
  });
});

describe('tokens', () => {
  it('use HalfSipHash-2-4 and match the test vectors of its reference implementation', () => {
    expect(halfSipHash(0x03020100, 0x07060504, '')).toBe(0x5b9f35a9);
    expect(halfSipHash(0x03020100, 0x07060504, '\0')).toBe(0xb85a4727);
  });

  it('are valid for one address, in this minute and the next, and in no other process', () => {
    const tokens = new AddressTokens(1, 2);
    const minute = 60_000_000;
    const token = tokens.mint('10.0.0.1:1', 5 * minute);
    expect(tokens.valid(token, '10.0.0.1:1', 5 * minute + 59_999_999)).toBe(true);
    expect(tokens.valid(token, '10.0.0.1:1', 6 * minute + 59_999_999)).toBe(true);
    expect(tokens.valid(token, '10.0.0.1:1', 7 * minute)).toBe(false);
    expect(tokens.valid(token, '10.0.0.1:2', 5 * minute)).toBe(false);
    expect(tokens.valid(0, '10.0.0.1:1', 5 * minute)).toBe(false);
    expect(new AddressTokens(1, 3).valid(token, '10.0.0.1:1', 5 * minute)).toBe(false);
  });
});
