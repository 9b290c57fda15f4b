import { fc, test as property } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { GossipQueue, retransmitLimit } from '../../src/membership/dissemination/gossip-queue.ts';
import { updateBytes } from '../../src/membership/wire/member-update-type.ts';
import { update } from '../support/single-node.ts';

const everybody = (...names: string[]): { update: { name: string } }[] =>
  names.map((name) => ({ update: { name } }));
const many = everybody(...Array.from({ length: 40 }, (_, i) => `m${i}`));
const names = (updates: readonly { name: string }[]): string[] => updates.map(({ name }) => name);

describe('retransmitLimit', () => {
  it('is max(⌈3·log2(n+1)⌉, n−1 while n ≤ 16), as computed with floating-point logarithms', () => {
    for (let n = 1; n <= 4_096; n += 1) {
      const formula = Math.ceil(Number((3 * Math.log2(n + 1)).toFixed(9)));
      expect(retransmitLimit(n)).toBe(n <= 16 ? Math.max(formula, n - 1) : formula);
    }
  });
});

describe('the gossip queue', () => {
  it('keeps one piece of news per member, the last one added', () => {
    const queue = new GossipQueue();
    queue.add(update('b'), null, 0);
    queue.add(update('b', { state: 'suspect' }), null, 0);
    expect(queue.size).toBe(1);
    expect(queue.take('m1', 1_000, many, 0)).toEqual([update('b', { state: 'suspect' })]);
  });

  it('first sends the news that was sent least often, and of this the largest piece that fits', () => {
    const queue = new GossipQueue();
    const small = update('b');
    const large = update('c', { tags: { key: 'a value of some length' } });
    queue.add(small, null, 0);
    queue.add(large, null, 0);
    expect(names(queue.take('m1', updateBytes(large) + 3, many, 0))).toEqual(['c']);
    expect(names(queue.take('m2', updateBytes(large) + 3, many, 0))).toEqual(['b']);
    expect(names(queue.take('m3', 1_000, many, 0))).toEqual(['c', 'b']);
    expect(names(queue.take('m4', updateBytes(small) + 3, many, 0))).toEqual(['b']);
    expect(names(queue.take('m5', updateBytes(small) + 2, many, 0))).toEqual([]);
  });

  it('sends each piece exactly as often as the limit says, then forgets it', () => {
    const queue = new GossipQueue();
    queue.add(update('b'), null, 0);
    let sent = 0;
    while (queue.size > 0) sent += queue.take(many[sent % 40]!.update.name, 1_000, many, 0).length;
    expect(sent).toBe(retransmitLimit(41));
  });

  it('in a small cluster tells every member once before it tells any member twice', () => {
    const queue = new GossipQueue();
    const others = everybody('c', 'd', 'e', 'f');
    queue.add(update('b'), 'c', 0);
    const told = ['d', 'd', 'e', 'c', 'f', 'e'].filter(
      (name) => queue.take(name, 1_000, others, 0).length > 0,
    );
    // The news came from c; e gets it again in the second round.
    expect(told).toEqual(['d', 'e', 'f', 'e']);
  });

  it('does not tell a member that it is alive, but tells a suspect that it is suspected', () => {
    const queue = new GossipQueue();
    queue.add(update('b'), null, 0);
    expect(queue.take('b', 1_000, many, 0)).toEqual([]);
    queue.add(update('b', { state: 'suspect' }), null, 0);
    expect(names(queue.take('b', 1_000, many, 0))).toEqual(['b']);
  });

  it('drops news that came from all other members, because nobody is left to be told', () => {
    const queue = new GossipQueue();
    queue.add(update('b'), 'b', 0);
    queue.prepareRound(everybody('b'));
    expect(queue.size).toBe(0);
  });

  it('lets the age of a failure grow while the news of it waits', () => {
    const queue = new GossipQueue();
    queue.add(update('b', { state: 'failed', ageMs: 100 }), null, 1_000_000);
    expect(queue.take('m1', 1_000, many, 1_250_999)[0]!.ageMs).toBe(350);
  });

  property.prop([
    fc.array(
      fc.tuple(
        fc.constantFrom('b', 'c', 'd', 'e'),
        fc.constantFrom('alive', 'suspect', 'failed'),
        fc.nat(3),
        fc.integer({ min: 0, max: 200 }),
      ),
      {
        maxLength: 60,
      },
    ),
  ])(
    'never returns more than there is room for, and never the same piece twice for one packet',
    (steps) => {
      const queue = new GossipQueue();
      const others = everybody('b', 'c', 'd', 'e');
      for (const [i, [name, state, to, room]] of steps.entries()) {
        queue.add(update(name, { state: state as 'alive' }), null, i);
        expect(queue.size).toBeLessThanOrEqual(4); // one piece per name
        const taken = queue.take(others[to]!.update.name, room, others, i);
        expect(taken.reduce((sum, c) => sum + updateBytes(c), 0) + 3).toBeLessThanOrEqual(
          Math.max(3, room),
        );
        expect(new Set(names(taken)).size).toBe(taken.length);
      }
    },
  );
});
