import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ELECTION_KIND, WANTED_MAX } from '../../src/election/messages.ts';
import { LongValues } from '../../src/election/values/long-values.ts';
import { PART_BYTES, referenceTo } from '../../src/election/values/reference.ts';
import { PACKET_BUDGET_MIN } from '../../src/membership/limits.ts';
import { datagramOf } from '../../src/transport/message-transport.ts';

const config = { leaseUs: 2_000_000, renewUs: 500_000 };
const value = fc.uint8Array({ minLength: 257, maxLength: 4_096, size: 'max' });
const fate = fc.constantFrom(
  'arrives',
  'arrives',
  'lost',
  'twice',
  'late',
  'cut',
  'flipped',
  'moved',
);

function damaged(message, how) {
  if (message.type !== 'part') return message;
  const { bytes, index } = message;
  if (how === 'cut') return { ...message, bytes: bytes.subarray(1) };
  if (how === 'moved') return { ...message, index: index + 1 };
  return how === 'flipped' ? { ...message, bytes: bytes.with(0, bytes[0] ^ 1) } : message;
}

/** @returns What the reader gets for each value. Datagrams beyond `fates` arrive. */
function transfer(values, fates) {
  const outcomes = values.map(() => []);
  const mail = [];
  let [sent, nowUs] = [0, 0];
  const endOf = (from, held) =>
    new LongValues({
      config,
      held,
      addressOf: (name) => name,
      send: (to, body) => {
        const how = fates[sent++];
        const letter = { to, message: damaged({ ...body, from }, how), atUs: nowUs };
        if (how !== 'lost') mail.push({ ...letter, atUs: nowUs + (how === 'late' ? 300_000 : 0) });
        if (how === 'twice') mail.push(letter);
      },
    });
  const ends = {
    source: endOf('source', (name) => [values[name]]),
    reader: endOf('reader', () => []),
  };
  for (const [i, bytes] of values.entries())
    ends.reader.fetch('source', `${i}`, referenceTo(bytes), (outcome) => outcomes[i].push(outcome));
  for (; nowUs < 60_000_000 && outcomes.some((one) => one.length === 0); nowUs += 10_000) {
    const now = { elapsedUs: nowUs };
    for (const letter of mail.splice(0))
      if (letter.atUs > nowUs) mail.push(letter);
      else ends[letter.to].receive(letter.message.from, letter.message, now);
    for (const end of Object.values(ends)) end.advance(now);
  }
  return outcomes;
}

it('a fetch ends once, with the whole value or with none, whatever happens to its datagrams', async () => {
  await fc.assert(
    fc.property(
      fc.array(value, { minLength: 1, maxLength: 12 }),
      fc.array(fate, { maxLength: 60, size: 'max' }),
      (values, fates) => {
        for (const [i, outcomes] of transfer(values, fates).entries()) {
          expect(outcomes).toHaveLength(1);
          if (typeof outcomes[0] !== 'string')
            expect(Buffer.compare(outcomes[0], values[i])).toBe(0);
          else
            expect(fates).toSatisfy((all) =>
              all.some((how) => !['arrives', 'twice'].includes(how)),
            );
        }
      },
    ),
    { numRuns: 60, seed: 162 },
  );
});

it('a change of any one bit, or of the length, gives another digest', async () => {
  await fc.assert(
    fc.property(value, fc.nat(), fc.nat(7), (bytes, at, bit) => {
      const place = at % bytes.length;
      const others = [bytes.with(place, bytes[place] ^ (1 << bit)), Uint8Array.of(...bytes, 0)];
      for (const other of others)
        expect(referenceTo(other).digest).not.toBe(referenceTo(bytes).digest);
    }),
    { numRuns: 100, seed: 162 },
  );
});

it('the longest request and the longest part fit the smallest datagram', () => {
  const [name, most] = ['x'.repeat(64), 2 ** 48 - 1];
  const head = { kind: ELECTION_KIND, from: name, boot: 2 ** 32 - 1, digest: 2 ** 32 - 1 };
  const wanted = Array(WANTED_MAX).fill({ id: most, name, digest: 'f'.repeat(32), parts: 31 });
  const bytes = new Uint8Array(PART_BYTES);
  for (const body of [
    { type: 'fetch', received: most, wanted },
    { type: 'part', serial: most, window: 16, id: most, index: 4, bytes },
  ])
    expect(datagramOf({ ...head, ...body }, 0).length).toBeLessThanOrEqual(PACKET_BUDGET_MIN);
});
