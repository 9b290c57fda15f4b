import type { Directed } from '../directed.ts';
import {
  ElectionWorld,
  type Flight,
  at,
  between,
  expectLeader,
  worldWithoutLeader,
} from './world.ts';

const replicas = (names: string): ElectionWorld =>
  new ElectionWorld([], { founded: null, isDurable: true, isReplica: true }).start(
    ...names.split(''),
  );

function force(world: ElectionWorld, on: string, voters: string): ElectionWorld {
  world.election(on).forceVoters(voters.split(''), world.now(on));
  world.election(on).announceVoters();
  return world;
}

const votersAt = (world: ElectionWorld, name: string): string =>
  world.election(name).configuration.voters.join('');

/** Scripts about a forced list that has had no quorum. */
export const FORCED_LIST_SCRIPTS: readonly Directed[] = [
  {
    id: 'first-list-by-observer',
    says: 'an observer does not bring the list of a founder that has ended to its voters (config.F3)',
    run: () => {
      const world = replicas('abc').startWith('o', { isReplica: false });
      force(world.drop(between('ab', 'ac', 'ob', 'oc')), 'a', 'b');
      world.run(500).kill('a').run(2_000);
      force(world.drop(between('bc', 'oc')), 'c', 'c');
      return expectLeader(world.campaign('b', 'c').run(12_000), 'c');
    },
  },
  {
    id: 'first-list-by-late-datagram',
    says: 'no late datagram brings the list of a founder that has ended, not even an answer (config.F3)',
    run: () => {
      const world = replicas('abc');
      const [offers, answers]: [Flight[], Flight[]] = [[], []];
      world.network = (flight) => {
        const { from, message } = flight;
        if (!between('ab')(flight)) return null;
        if (from === 'b' || message.type !== 'voters') return at(1);
        (message.nonce === 0 ? offers : answers).push(flight);
        return message.nonce === 0 ? at(1) : null;
      };
      force(world, 'a', 'b').run(100).kill('a').run(2_000);
      force(world, 'c', 'c').campaign('b', 'c');
      // An offer makes b ask again, and the old answers then meet an open question.
      for (const late of [answers, offers, answers]) {
        for (const flight of late) world.send(flight);
        world.run(10);
      }
      return expectLeader(world.run(4_000), 'c') ?? (answers.length > 0 ? null : 'b has not asked');
    },
  },
  {
    id: 'forced-list-after-restart',
    says: 'a restart makes a forced list neither proven nor tentative again (config.F3)',
    run: () => {
      const world = worldWithoutLeader('dx', { isDurable: true }).kill('b', 'c');
      force(world.drop(between('ad', 'xd')), 'a', 'ad');
      world.run(500).kill('a').start('a').run(3_000);
      if (votersAt(world, 'x') !== 'abc') return 'x has taken a list that has had no quorum';
      world.kill('x').drop().run(6_000).kill('a', 'd').start('a', 'x').run(3_000);
      return votersAt(world, 'x') === 'ad' ? null : 'x does not learn a list that has had a quorum';
    },
  },
  {
    id: 'force-above-tentative',
    says: 'a force prevails over a tentative list that its node has only heard of (config.F3)',
    run: () => {
      const world = worldWithoutLeader('x', { isDurable: true }).kill('b', 'c');
      // Twice, so that chance alone cannot give the later list the higher epoch.
      force(force(world, 'a', 'ab'), 'a', 'ab').run(500);
      return expectLeader(force(world, 'x', 'x').campaign('a').run(6_000), 'a');
    },
  },
  {
    id: 'quick-foundings',
    says: 'terms rise after all replicas were lost, however often they began anew before (config.F2)',
    run: () => {
      const world = replicas('a');
      for (let i = 0; i < 5; i += 1) force(world, 'a', 'a').run(1_200);
      if (expectLeader(world.campaign('a').run(500), 'a') !== null) return 'a does not lead';
      world.kill('a').start('b').run(1_000);
      return expectLeader(force(world, 'b', 'b').campaign('b').run(3_000), 'b');
    },
  },
];
