import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { UNVERIFIED_SENDERS_MAX, UNVERIFIED_MESSAGES_MAX } from '../../src/membership/limits.ts';
import { createRandom } from '../../src/common/random.ts';
import { containersOf } from '../support/containers.ts';
import { TestMachines } from '../support/machines.ts';
import { filesBelow, ROOT } from '../support/source.ts';

/**
 * Conformance scenario 25: malformed datagrams from strangers take a limited time and change
 * nothing. They are counted, and nothing that the node keeps grows. The test makes them from real
 * datagrams of a running cluster: it cuts them, flips bits, joins two of them, or fills them with
 * random bytes.
 */
const COUNT = 1_000_000;

it('hostile input: malformed datagrams do not affect a node', { tags: 'slow' }, async () => {
  const world = new TestMachines();
  const voters = ['a', 'b', 'c'];
  const nodes = voters.map((name) => world.start(name, { voters }).node);
  await world.run(2_000);
  void nodes[0]!.lead(
    'job',
    async ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve)),
  );
  const heard: Uint8Array[] = [];
  world.link = () => true;
  const victim = world.machine('b');
  const socket = world.socket('b');
  const { onDatagram } = socket;
  socket.onDatagram = (bytes, from) => {
    heard.push(bytes.slice());
    onDatagram(bytes, from);
  };
  await world.run(5_000);
  expect(world.leader('job')).toBe('a');
  expect(heard.length).toBeGreaterThan(50);
  const members = nodes[1]!.members.map(({ name, state }) => `${name} ${state}`);
  const before = nodes[1]!.metrics();
  const log = world.log('b').length;

  const kept: Readonly<Record<string, number>> = {
    ...containersOf(victim.node),
    'RoundTripTimes.#samples': 32,
    'UnverifiedSenders.#asked': UNVERIFIED_SENDERS_MAX,
    'UnverifiedSenders.#asked[].waiting': UNVERIFIED_MESSAGES_MAX,
    'Link.#flights': 64, // datagrams that are not answered yet
    'ForeignNodes.#latest': 6, // one for each kind of warning
    'RecentWarnings.#latest': 6, // the same
    'WarningLimiter.#given': 6, // the same
    'WarningLimiter.#given[]': 1, // these warnings have no subject
  }; // the traffic of members may need this much meanwhile
  expect(Object.keys(kept).length).toBeGreaterThan(60);
  const grown = (): unknown[] =>
    Object.entries(containersOf(victim.node)).filter(([at, size]) => size > (kept[at] ?? 0));
  const random = createRandom(1);
  const pick = (): Uint8Array => heard[random.below(heard.length)]!;
  for (let i = 0; i < COUNT; i += 1) {
    let bytes = pick().slice();
    switch (i % 4) {
      case 0: // cut
        bytes = bytes.subarray(0, random.below(bytes.length));
        break;
      case 1: // the head of one and the tail of another
        bytes = Buffer.concat([
          bytes.subarray(0, random.below(bytes.length)),
          pick().subarray(random.below(20)),
        ]);
        break;
      case 2: // random bytes after a valid envelope
        for (let at = 6; at < bytes.length; at += 1) bytes[at] = random.below(256);
        break;
      default: // a flipped bit in the envelope; one further in could give another valid message
        bytes[random.below(6)]! ^= 1 << random.below(8);
    }
    // No member has this address. So a datagram that is valid by chance comes from a stranger.
    onDatagram(bytes, `10.9.${random.below(256)}.${1 + random.below(250)}:1`);
  }
  expect(grown()).toEqual([]);
  const after = nodes[1]!.metrics();
  const sum = (metrics: typeof after): number => metrics['wire.dropped'] ?? 0;
  // Senders cannot create new counters, because the reasons are a fixed set of words.
  const source = filesBelow('src').map((path) => readFileSync(join(ROOT, path), 'utf8'));
  const words = new Set(source.join(' ').split(/[^\w-]+/));
  const added = Object.keys(after).filter((counter) => !(counter in before));
  expect(added.flatMap((counter) => counter.split('.')).filter((word) => !words.has(word))).toEqual(
    [],
  );
  expect(after['wire.received']! - before['wire.received']!).toBe(COUNT);
  expect(sum(after) - sum(before)).toBeGreaterThan(0.7 * COUNT);
  await world.run(10_000);
  expect(grown()).toEqual([]);
  expect(nodes[1]!.members.map(({ name, state }) => `${name} ${state}`)).toEqual(members);
  expect(world.leader('job')).toBe('a');
  expect(
    world
      .log('b')
      .slice(log)
      .filter((line) => !line.startsWith('warning')),
  ).toEqual([]);
});
