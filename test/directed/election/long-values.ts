import { createRandom } from '../../../src/common/random.ts';
import { referenceTo } from '../../../src/election/values/reference.ts';
import { datagramOf } from '../../../src/transport/message-transport.ts';
import type { Directed } from '../directed.ts';
import { found, under } from './records.ts';
import { type ElectionWorld, type Rule, at, bytes, worldWithoutLeader } from './world.ts';

const DURABLE = { isDurable: true };
/** The times of the preset `lan`. */
const LAN = { ...DURABLE, leaseUs: at(2_000), renewUs: at(500), stopBeforeUs: at(200) };
/** The seal, and the headers of UDP and IP. */
const OVERHEAD_BYTES = 72;

const long = (label: string | number, length = 4_096): string =>
  `${label} `.repeat(length).slice(0, length);
const partsTo =
  (node: string): Rule =>
  ({ to, message }) =>
    to === node && message.type === 'part';

function expectValue(world: ElectionWorld, node: string, expected: string): string | null {
  const value = found(world, node);
  return value === expected ? null : `${node} finds ${value.length} other characters`;
}

/**
 * Gives `node` a link of 128 kbit/s in each direction.
 *
 * @returns A function that tells the longest wait in its queues so far, in milliseconds.
 */
function throttle(world: ElectionWorld, node: string, lossPercent = 0): () => number {
  const random = createRandom(1);
  const freeUs = { from: 0, to: 0 };
  let longestUs = 0;
  world.network = (flight) => {
    const way = flight.from === node ? 'from' : flight.to === node ? 'to' : null;
    if (way === null) return at(1);
    const bits = 8 * (datagramOf(flight.message, 0).length + OVERHEAD_BYTES);
    freeUs[way] = Math.max(freeUs[way], world.nowUs) + at(bits / 128);
    longestUs = Math.max(longestUs, freeUs[way] - world.nowUs);
    return random.below(100) < lossPercent ? null : freeUs[way] - world.nowUs;
  };
  return () => longestUs / 1_000;
}

/**
 * Lets each of `nodes` lead `count` names, and save one long value after the other under each.
 *
 * @returns A function that goes on for a time, and then tells how many values were saved.
 */
function savers(world: ElectionWorld, nodes: string, count: number): (ms: number) => number {
  const tenures = nodes
    .split('')
    .flatMap((node) =>
      Array.from({ length: count }, (_, i) => ({ node, name: `${node}${i}`, version: 0 })),
    );
  for (const { node, name } of tenures) world.election(node).campaign(name, 0, '');
  world.run(1_000);
  let saved = 0;
  const saveNext = (): void => {
    for (const tenure of tenures) {
      const { node, name, version } = tenure;
      const election = world.election(node);
      if (election.termOf(name) === 0 || (version > 0 && !election.isSaved(name, version)))
        continue;
      saved += Number(version > 0);
      tenure.version = election.save(name, bytes(long(version))).version;
    }
  };
  return (ms) => {
    for (let left = ms; left > 0; left -= 20) {
      saveNext();
      world.run(20);
    }
    return saved;
  };
}

const lossIn = ({ log }: ElectionWorld): string | null =>
  log.find((line) => / lost /.test(line)) ?? null;
const expectAtLeast = (saved: number, least: number): string | null =>
  saved >= least ? null : `${saved} values were saved, not ${least}`;
/** A renewal is sent after 500 ms, and the job is told to stop after 1,600. */
const expectShortQueue = (queueMs: number, mostMs = 1_100): string | null =>
  queueMs < mostMs ? null : `a datagram has waited for ${Math.round(queueMs)} ms`;

/** Shows every node that `old` runs the release before long values. */
function markOld(world: ElectionWorld, old: string): void {
  const members = new Map(world.view());
  members.set(old, { ...members.get(old)!, version: '0.13.0' });
  for (const { election } of world.processes.values()) election.onView({ members });
}

/** Scripts about values that travel in parts. */
export const LONG_VALUE_SCRIPTS: readonly Directed[] = [
  {
    id: 'long-value-damaged',
    says: 'a voter stores no value whose parts do not match its digest (value.P1)',
    run: () => {
      const world = worldWithoutLeader('xy', DURABLE);
      const damaged = new Set<string>();
      world.network = (flight) => {
        const { to, message } = flight;
        if (message.type !== 'part' || damaged.has(to)) return at(1);
        damaged.add(to);
        world.send({ ...flight, message: { ...message, bytes: message.bytes.toReversed() } });
        return null;
      };
      under(world, 'x', 'job', long('Monday'));
      return expectValue(world.drop(), 'y', long('Monday'));
    },
  },
  {
    id: 'long-values-lossy',
    says: 'at 25 % loss, lost parts are sent again and cost no lease (value.P2)',
    run: () => {
      const world = worldWithoutLeader('x', LAN).run(3_000);
      const saving = savers(world, 'x', 3);
      const random = createRandom(2);
      world.network = () => (random.below(4) === 0 ? null : at(1));
      return expectAtLeast(saving(20_000), 60) ?? lossIn(world);
    },
  },
  {
    id: 'long-values-thin-leader',
    says: 'a leader that saves more than its link carries keeps the queue short (value.P3)',
    run: () => {
      const world = worldWithoutLeader('x', LAN).run(3_000);
      const saving = savers(world, 'x', 20);
      throttle(world, 'x');
      saving(3_000); // the first states of all names come in one burst
      const queueMs = throttle(world, 'x');
      return expectAtLeast(saving(30_000), 20) ?? lossIn(world) ?? expectShortQueue(queueMs(), 500);
    },
  },
  {
    id: 'long-values-thin-and-lossy',
    says: 'long values cost no lease on a link that is both thin and lossy (value.P3)',
    run: () => {
      const world = worldWithoutLeader('x', LAN).run(3_000);
      const saving = savers(world, 'x', 5);
      throttle(world, 'x', 10);
      return expectAtLeast(saving(30_000), 10) ?? lossIn(world);
    },
  },
  {
    id: 'long-values-thin-voter',
    says: 'a voter on a thin link fetches from few leaders at a time (value.P3)',
    run: () => {
      const leaders = 'mnopqrstuvwx';
      const world = worldWithoutLeader(leaders, LAN).run(3_000);
      const saving = savers(world, leaders, 1);
      const queueMs = throttle(world.kill('c').run(3_000), 'b');
      return expectAtLeast(saving(20_000), 12) ?? lossIn(world) ?? expectShortQueue(queueMs());
    },
  },
  {
    id: 'long-value-many-readers',
    says: 'a voter on a thin link serves few readers at a time (value.P3)',
    run: () => {
      const readers = 'ijklmnopqrstuvwx'.split('');
      const world = worldWithoutLeader(readers.join(''), LAN).run(3_000);
      const reference = referenceTo(under(world, 'a', 'job', long('Monday')).value!);
      const queueMs = throttle(world, 'b');
      let whole = 0;
      const read = (node: string): void =>
        world.election(node).fetchValue('b', 'job', reference, (outcome) => {
          if (typeof outcome === 'string') again.push(node);
          else whole += 1;
        });
      const again = [...readers];
      world.run(12_000, () => again.splice(0).forEach(read));
      return expectAtLeast(whole, readers.length) ?? expectShortQueue(queueMs());
    },
  },
  {
    id: 'long-value-never-comes',
    says: 'a winner that gets no parts gives the name to another candidate (value.P4)',
    run: () => {
      const world = worldWithoutLeader('xy', DURABLE);
      under(world, 'x', 'job', long('Monday'));
      world.drop(partsTo('y')).campaignWithPriority('y', 1).run(100).campaign('x').run(3_000);
      return world.leaders().join() === 'x' ? null : 'x does not lead';
    },
  },
  {
    id: 'long-value-comes-again',
    says: 'a candidate bids last only for as long as it gets no parts (value.P4)',
    run: () => {
      const world = worldWithoutLeader('xyz', DURABLE);
      under(world, 'x', 'job', long('Monday'));
      world.drop(partsTo('y')).campaignWithPriority('y', 1).run(100).campaign('x').run(3_000);
      world.campaign('z').run(10_000).resign('x').endJob('x').run(1_000);
      if (world.leaders().join() !== 'z') return 'z does not lead while y gets no parts';
      world.campaign('x').drop().run(2_000).resign('z').endJob('z').run(1_000);
      return world.leaders().join() === 'y' ? null : 'y does not lead with its priority';
    },
  },
  {
    id: 'long-values-overtaken',
    says: 'a leader that saves faster than its link carries has some values confirmed (value.P5)',
    run: () => {
      const world = worldWithoutLeader('x', LAN).run(3_000).campaign('x').run(100);
      throttle(world, 'x');
      for (let i = 0; i < 30; i += 1)
        world
          .run(200)
          .election('x')
          .save('job', bytes(long(i)));
      const saved = world.changes('x').filter(({ type }) => type === 'saved');
      return expectAtLeast(saved.length, 2);
    },
  },
  {
    id: 'long-value-found',
    says: 'a winner fetches the long value that it has found before it leads (value.P6)',
    run: () => {
      const world = worldWithoutLeader('xy', DURABLE);
      under(world, 'x', 'job', long('Monday'));
      world.drop(partsTo('y')).campaign('y').run(500);
      if (world.leaders().length > 0) return 'y leads without the value';
      return expectValue(world.drop().run(500).resign('y').endJob('y'), 'y', long('Monday'));
    },
  },
  {
    id: 'long-values-copied-slowly',
    says: 'an emptied voter waits for long values that take longer than a lease to come (value.P7)',
    run: () => {
      const world = worldWithoutLeader('x', LAN).run(3_000);
      for (let i = 0; i < 30; i += 1) under(world, 'x', `job-${i}`, long(i));
      world.run(2_000).kill('c').disks.delete('c');
      throttle(world.start('c'), 'c');
      for (let ms = 0; ms < 60_000 && !world.election('c').isServing(world.now('c')); ms += 100)
        world.run(100);
      return expectAtLeast(world.run(10).disks.get('c')!.records.size, 30);
    },
  },
  {
    id: 'longer-value-refused',
    says: 'a full voter refuses a longer value, and the one before it stays (record.D17)',
    run: () => {
      const world = worldWithoutLeader('xy', { ...DURABLE, namesMax: 10 });
      for (const name of ['one', 'two']) under(world, 'x', name, long(name));
      under(world, 'x', 'job', long('Sunday', 500));
      const election = world.campaign('x').run(100).election('x');
      election.save('job', bytes(long('Saturday')));
      world.run(100);
      if (election.load('job').value?.length !== 500) return 'the found value is gone';
      election.save('job', bytes(long('Monday', 1_000)));
      world.run(100);
      const { version } = election.save('job', bytes(long('Tuesday')));
      const outcome = world
        .run(100)
        .changes('x')
        .findLast(({ type }) => type === 'saved');
      if (outcome?.type !== 'saved' || outcome.retracted <= version) return 'it was not refused';
      return expectValue(world.resign('x').endJob('x'), 'y', long('Monday', 1_000));
    },
  },
  {
    id: 'long-value-old-candidate',
    says: 'a name with a long value is not promised to a node that cannot read it (value.M1)',
    run: () => {
      const world = worldWithoutLeader('xy', DURABLE);
      under(world, 'x', 'job', long('Monday'));
      markOld(world, 'y');
      world.campaignWithPriority('y', 1).run(500).campaign('x').run(500);
      if (world.leaders().join() !== 'x') return 'x does not lead';
      world.election('x').save('job', bytes('short'));
      return world.run(100).resign('x').endJob('x').run(500).leader === 'y' ? null : 'y waits';
    },
  },
];
