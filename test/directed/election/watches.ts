import { ConfirmedRead, NOTHING_KNOWN } from '../../../src/election/values/confirmed-read.ts';
import type { Directed } from '../directed.ts';
import { isolated, under } from './records.ts';
import {
  type ElectionWorld,
  between,
  bytes,
  copies,
  states,
  text,
  worldWithoutLeader,
} from './world.ts';

const DURABLE = { isDurable: true };
let nonces = 0;

/** What the first poll of a watcher on w gives: a value, `none`, `held` or `free`. */
function poll(world: ElectionWorld, isStuck = false): string {
  const election = world.election('w');
  const read = new ConfirmedRead({ name: 'job', ...NOTHING_KNOWN, isStuck }, () => (nonces += 1));
  election.onPeeked = (answer) => read.take(answer);
  for (let tries = 0; tries < 5; tries += 1) {
    read.isLate = tries > 0;
    for (const voter of read.missing(election.configuration))
      election.peek(voter, read.nonce, read.after, read.wish);
    const news = read.finish(world.run(20).election('w').configuration);
    if (typeof news === 'string') return news;
    if (news !== null) return news.value === null ? 'none' : text(news.value as Uint8Array);
  }
  return 'nothing';
}

const expectPoll = (outcome: string, expected: string): string | null =>
  outcome === expected ? null : `the watcher gets ${outcome}, not ${expected}`;

/** x has died while it saved Tuesday, which only a has. y has found Monday at b and c. */
function missedByLeader(): ElectionWorld {
  const world = worldWithoutLeader('wxy', DURABLE);
  under(world, 'x', 'job', 'Monday');
  world.campaign('x').run(100).drop(between('xb', 'xc'), copies());
  world.election('x').save('job', bytes('Tuesday'));
  return world.run(10).kill('x').drop(isolated('a')).campaign('y').run(2_000);
}

/** Scripts about what a watcher takes for confirmed. */
export const WATCH_SCRIPTS: readonly Directed[] = [
  {
    id: 'watch-one-voter-down',
    says: 'a record that a majority has stored for its leader is confirmed (value.W1)',
    run: () => {
      const world = worldWithoutLeader('wx', DURABLE).kill('c');
      const before = poll(world);
      under(world, 'x', 'job', 'Monday');
      return expectPoll(before, 'none') ?? expectPoll(poll(world), 'Monday');
    },
  },
  {
    id: 'watch-copied-record',
    says: 'a copy does not confirm a record, because a silent voter may have a later one (value.W1)',
    run: () => {
      const world = missedByLeader().drop(isolated('a'), states('yb'), copies());
      world.election('y').load('job');
      world.run(10).kill('y').drop(isolated('c')).run(3_000);
      if (text(world.disks.get('b')!.records.get('job')!.value) !== 'Tuesday') return 'no copy';
      return expectPoll(poll(world), 'free') ?? expectPoll(poll(world.drop().run(3_000)), 'Monday');
    },
  },
  {
    id: 'watch-missed-record',
    says: 'a record at all voters is not confirmed while a leader may have missed it (value.W2)',
    run: () => {
      const world = missedByLeader().drop().run(3_000);
      const meanwhile = poll(world);
      world.resign('y').endJob('y').run(100);
      return expectPoll(meanwhile, 'held') ?? expectPoll(poll(world), 'Tuesday');
    },
  },
  {
    id: 'watch-asks-holder',
    says: 'a watcher that is stuck makes the leader save what it has found (value.W3)',
    run: () => {
      const world = missedByLeader().drop().run(3_000);
      poll(world, true);
      return expectPoll(poll(world.run(50)), 'Monday');
    },
  },
];
