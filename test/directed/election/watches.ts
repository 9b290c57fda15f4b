import type { SavedRecord } from '../../../src/election/messages.ts';
import {
  ConfirmedRead,
  NOTHING_KNOWN,
  shownAfter,
} from '../../../src/election/values/confirmed-read.ts';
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

interface Watcher {
  known?: SavedRecord;
  shown?: SavedRecord;
}

/** What a poll of a watcher on w gives: a value, `none`, `same`, `held` or `free`. */
function poll(world: ElectionWorld, isStuck = false, watcher: Watcher = {}): string {
  const election = world.election('w');
  const { term, version } = watcher.known ?? NOTHING_KNOWN;
  const watched = { name: 'job', term, version, isStuck };
  const read = new ConfirmedRead(watched, () => (nonces += 1), watcher.shown);
  election.onPeeked = (answer) => read.take(answer);
  for (let tries = 0; tries < 5; tries += 1) {
    read.isLate = tries > 0;
    for (const voter of read.missing(election.configuration))
      election.peek(voter, read.nonce, read.after, read.wish);
    const news = read.finish(world.run(20).election('w').configuration);
    if (typeof news === 'string') return news;
    if (news === null) continue;
    watcher.known = news as SavedRecord;
    watcher.shown = shownAfter(watcher.shown, watcher.known);
    return news.value === null ? 'none' : text(news.value as Uint8Array);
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
    id: 'watch-never-goes-back',
    says: "voters that lag do not take a watcher back once it has seen the next leader's record (value.W1)",
    run: () => {
      const world = worldWithoutLeader('wxy', DURABLE).campaign('x').run(100);
      const watcher: Watcher = {};
      const lose = (...ways: string[]): ElectionWorld =>
        world.drop(between(...ways), copies('a', 'b', 'c'));
      const save = (value: string): ElectionWorld => {
        world.election('x').save('job', bytes(value));
        return world.run(10);
      };
      save('Monday');
      lose('xc');
      const first = poll(save('Tuesday'), false, watcher);
      lose('xa', 'xc');
      save('Wednesday').kill('x');
      lose('yb').campaign('y').run(2_000);
      lose('yb', 'yc', 'wb').election('y').load('job');
      const second = poll(world.run(10), false, watcher);
      return (
        expectPoll(first, 'Tuesday') ??
        expectPoll(second, 'Tuesday') ??
        expectPoll(poll(lose('yb', 'yc', 'wa'), false, watcher), 'same')
      );
    },
  },
  {
    id: 'watch-retractable',
    says: 'half-full voters confirm a first value only once its leader cannot retract it (value.W4)',
    run: () => {
      const world = worldWithoutLeader('wx', { ...DURABLE, namesMax: 10 });
      for (let i = 0; i < 6; i += 1) under(world, 'x', `order-${i}`, 'paid');
      world
        .campaign('x')
        .run(500)
        .drop(states('ax', 'bx', 'cx'));
      world.election('x').save('job', bytes('Monday'));
      const meanwhile = poll(world.run(10));
      return expectPoll(meanwhile, 'held') ?? expectPoll(poll(world.drop().run(500)), 'Monday');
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
