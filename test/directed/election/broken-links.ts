import type { Directed } from '../directed.ts';
import { at, between, type ElectionWorld, worldWithoutLeader } from './world.ts';

/** x leads with a and b, and y stands by with b and c. */
function withOneSharedVoter(): ElectionWorld {
  const world = worldWithoutLeader('xy').campaign('x').run(100).campaign('y').run(100);
  return world.drop(between('xc', 'ya')).run(3_000);
}

/** Ends a voter, and tells all nodes that it has failed. */
function fail(world: ElectionWorld, voter: string): void {
  const members = new Map(world.view());
  members.set(voter, { ...members.get(voter)!, state: 'failed' });
  for (const { election } of world.kill(voter).processes.values()) election.onView({ members });
}

/** z watches the job that x leads. It hears b 600 ms late from the return on, and never hears c. */
function withLateVoter(isDead: boolean): ElectionWorld {
  const world = worldWithoutLeader('xyz').campaign('x');
  world.election('z').watch('job');
  if (isDead) fail(world, 'c');
  world.drop(between('zc')).run(3_000);
  const { network } = world;
  world.network = (flight) => (flight.from + flight.to === 'bz' ? at(600) : network(flight));
  return world;
}

/** What a node has told its application about the leader. */
const beliefsOf = (world: ElectionWorld, node: string) =>
  world.changes(node).flatMap((change) => (change.type === 'leader' ? [change] : []));

/** Scripts about nodes that reach different majorities of the voters. */
export const BROKEN_LINK_SCRIPTS: readonly Directed[] = [
  {
    id: 'one-shared-voter',
    says: 'a leader and a standby know of each other if they share only one voter (candidate.C9)',
    run: () => {
      const world = withOneSharedVoter();
      if (beliefsOf(world, 'y').at(-1)?.leader !== 'x') return 'y does not know that x leads';
      return world.election('x').nextOf('job')?.name === 'y' ? null : 'x does not know of y';
    },
  },
  {
    id: 'unheard-voter-dies',
    says: 'a node stops naming a leader once the voter that it could not ask has failed (candidate.C9)',
    run: () => {
      const world = withOneSharedVoter();
      const members = new Map(world.view());
      members.set('a', { ...members.get('a')!, state: 'failed' });
      world.election('y').onView({ members });
      return beliefsOf(world.run(10), 'y').at(-1)?.leader === null ? null : 'y still names x';
    },
  },
  {
    id: 'named-successor-needs-majority',
    says: 'a voter that cannot hear of a named successor does not count for it (candidate.C9)',
    run: () => {
      const world = withOneSharedVoter();
      world.election('x').setSuccessor('job', 'y');
      return world.run(500).election('x').nextOf('job') === null ? null : 'one voter confirms y';
    },
  },
  {
    id: 'dead-voter-does-not-agree',
    says: 'one late voter does not keep a former leader named while the third voter is dead (candidate.C9)',
    run: () => {
      const world = withLateVoter(true);
      if (world.election('z').leaderOf('job').leader !== 'x') return 'z does not know that x leads';
      world.resign('x').endJob('x').run(200);
      return world.election('z').leaderOf('job').leader === null ? null : 'z still names x';
    },
  },
  {
    id: 'late-voter-lowers-no-term',
    says: 'one late voter does not take an observer back to an earlier term (candidate.C10)',
    run: () => {
      const world = withLateVoter(false);
      world.resign('x').endJob('x').campaign('y').run(200).resign('y').endJob('y').run(1_000);
      const named = beliefsOf(world, 'z').flatMap(({ leader }) => leader ?? []);
      return named.lastIndexOf('x') < named.indexOf('y') ? null : `z has named ${named.join(', ')}`;
    },
  },
];
