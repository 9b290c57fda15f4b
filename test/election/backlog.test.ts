import { expect, it } from 'vitest';
import { Link, Urgency } from '../../src/election/session/link.ts';

const RENEW_US = 500_000;

/** A link with 10,000 waiting bids, ten of which fit into a datagram. */
function backlog(isOverloaded = () => false) {
  let elapsedUs = 0;
  let unanswered = [];
  const now = () => ({ elapsedUs, leaderUs: elapsedUs, wallMs: 0 });
  const link = new Link({
    renewUs: RENEW_US,
    windowMax: () => (isOverloaded() ? 1 : Infinity),
    budget: () => 1_140,
    stateOf: (name) => name,
    sizeOf: () => 100,
    send: (datagram) => unanswered.push(datagram),
  });
  for (let i = 0; i < 10_000; i += 1) link.mark(`n${i}`, Urgency.bid);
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
  expect(trips.map(round)).toEqual([2, 4, 8, 16, 16, 8, 4, 2, 1, 1, 2]);
});

it('a renewal and a save do not wait for a backlog', () => {
  const { link, flush } = backlog();
  flush();
  expect(flush()).toEqual([]);
  expect(flush(true)).toMatchObject([{ states: [] }]);
  link.mark('saved', Urgency.now);
  expect(flush()).toMatchObject([{ states: ['saved'] }]);
});

it('saves that fill every datagram starve neither bids nor news', () => {
  const { link, flush, round } = backlog(() => true);
  link.mark('news', Urgency.news);
  const sent = [];
  for (let turn = 0; turn < 5; turn += 1) {
    for (let i = 0; i < 20; i += 1) link.mark(`saved${i}`, Urgency.now);
    sent.push(...flush().flatMap(({ states }) => states));
    round(1_000);
  }
  expect(sent.filter((name) => !name.startsWith('saved'))).toEqual(['n0', 'news', 'n1', 'n2']);
});

it('an overloaded node has one datagram with names in flight, and still renews', () => {
  let isOverloaded = true;
  const { link, flush, round } = backlog(() => isOverloaded);
  expect([1_000, 1_000, 1_000].map(round)).toEqual([1, 1, 1]);
  flush();
  link.mark('saved', Urgency.now);
  expect(flush(true)).toMatchObject([{ states: [] }]);
  round(1_000);
  expect(flush()[0].states[0]).toBe('saved');
  isOverloaded = false;
  expect(round(1_000)).toBeGreaterThan(1);
});
