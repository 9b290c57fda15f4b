import { expect, it } from 'vitest';
import { Link, Urgency } from '../../src/election/session/link.ts';

const RENEW_US = 500_000;

/** A link with waiting bids, ten of which fit into a datagram. */
function backlog(bids = 10_000) {
  let elapsedUs = 0;
  let unanswered = [];
  const now = () => ({ elapsedUs, leaderUs: elapsedUs, wallMs: 0 });
  const link = new Link({
    renewUs: RENEW_US,
    budget: () => 1_140,
    stateOf: (name) => name,
    sizeOf: () => 100,
    send: (datagram) => unanswered.push(datagram),
  });
  for (let i = 0; i < bids; i += 1) link.mark(`n${i}`, Urgency.bid);
  const flush = (isDue = false) => {
    const before = unanswered.length;
    link.flush(now(), isDue, true);
    return unanswered.slice(before);
  };
  /** @returns How many datagrams went out before the answers came. */
  const round = (tripUs) => {
    const { length } = flush();
    elapsedUs += tripUs;
    for (const { number } of unanswered) link.acknowledged(number, 0xffff_ffff, now());
    unanswered = [];
    return length;
  };
  return { link, flush, round };
}

it('a backlog goes faster while answers are quick, and slower when they are late', () => {
  const { round } = backlog();
  const [quick, late] = [1_000, 0.6 * RENEW_US];
  const trips = [quick, quick, quick, quick, late, late, late, late, late, quick, quick];
  expect(trips.map(round)).toEqual([2, 4, 8, 16, 16, 1, 1, 1, 1, 1, 1]);
});

it('a congested link begins slowly again, four renewal periods after the last queued answer', () => {
  const { round } = backlog();
  [1_000, 1_000, 1_000, 0.3 * RENEW_US].forEach(round);
  const sent = Array.from({ length: 43 }, () => round(RENEW_US / 10));
  expect(sent).toEqual([...Array(40).fill(1), 3, 6, 12]);
});

it('on a congested link, a renewal goes at once, and a save ahead of the bids', () => {
  const { link, flush, round } = backlog();
  [1_000, 0.3 * RENEW_US].forEach(round);
  flush();
  link.mark('saved', Urgency.now);
  expect(flush(true)).toMatchObject([{ states: [] }]);
  round(1_000);
  expect(flush()[0].states[0]).toBe('saved');
});

it.each([
  [0.4, 2],
  [0.6, 1],
])('a path of %d renewal periods is not congested, and has a window of %d', (periods, window) => {
  const { link, flush, round } = backlog();
  for (let i = 0; i < 12; i += 1) round(periods * RENEW_US);
  expect(flush()).toHaveLength(window);
  link.mark('saved', Urgency.now);
  expect(flush()).toMatchObject([{ states: ['saved'] }]);
});

it('a late answer does not slow a link without a backlog', () => {
  const { link, round } = backlog(10);
  round(RENEW_US);
  for (let i = 0; i < 100; i += 1) link.mark(`n${i}`, Urgency.bid);
  expect(round(1_000)).toBe(10);
});

it('a renewal and a save do not wait for a backlog', () => {
  const { link, flush } = backlog();
  flush();
  expect(flush()).toEqual([]);
  expect(flush(true)).toMatchObject([{ states: [] }]);
  link.mark('saved', Urgency.now);
  expect(flush()).toMatchObject([{ states: ['saved'] }]);
});
