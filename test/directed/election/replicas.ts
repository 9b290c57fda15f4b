import type { Directed } from '../directed.ts';
import { expectFound, under } from './records.ts';
import { ElectionWorld, between, expectLeader, worldWithoutLeader } from './world.ts';

/** Scripts about what the election does for replicas. */
export const REPLICA_SCRIPTS: readonly Directed[] = [
  {
    id: 'standing-lease',
    says: 'a node that has kept the right to change the voters makes its first step at once, and the second only when leases from before the first have ended (config.P13)',
    run: () => {
      const world = worldWithoutLeader('dxy', { isDurable: true });
      world.drop(between('xc')).campaign('x');
      const changer = world.election('c');
      changer.steerVoters({}, world.now('c'));
      if (expectLeader(world.run(2_000), 'x') !== null) return 'x does not lead';
      world.drop(between('xa', 'xb', 'xc', 'xd', 'ya', 'yb')).campaign('y');
      changer.steerVoters({ replace: { a: 'd' } }, world.now('c'));
      world.run(400);
      if (!changer.configuration.voters.includes('d')) return 'the first step has waited';
      return expectLeader(world.run(5_000), 'y');
    },
  },
  {
    id: 'later-cluster-prevails',
    says: 'when two clusters of replicas meet, the one that began later prevails, also over a list whose voters have ended (config.F2)',
    run: () => {
      const world = new ElectionWorld([], { founded: null, isDurable: true, isReplica: true });
      world.start('a', 'b', 'c').drop(between('ab', 'bc'));
      // Twice, so that chance alone cannot give the later cluster the higher epoch.
      for (let i = 0; i < 2; i += 1) world.election('a').forceVoters(['a'], world.now('a'));
      if (expectLeader(world.campaign('c').run(4_000), 'c') !== null) return 'c does not lead';
      world.kill('a').disks.delete('a');
      world.run(10_000).election('b').forceVoters(['b'], world.now('b'));
      world.run(2_000).drop();
      return expectLeader(world.campaign('c').run(10_000), 'c');
    },
  },
  {
    id: 'forced-spare-shares',
    says:
      'the voters of a new cluster begin with what one of them has copied as a spare, ' +
      'also if their clocks are behind (config.F2)',
    run: () => {
      const world = new ElectionWorld([], { founded: null, isDurable: true, isReplica: true });
      world.start('a', 'b', 'c', 'd', 'x').election('a').forceVoters(['a'], world.now('a'));
      under(world.run(4_000), 'x', 'job', 'Monday');
      // d copies, but the change waits for e.
      world.election('a').changeVoters({ add: ['d', 'e'] }, world.now('a'));
      world.run(3_000).kill('a').disks.delete('a');
      for (const name of 'bcd') world.excuseTerms().wallMs.set(name, -3_600_000);
      // d can answer the others, but they get to serve first.
      world.drop(({ to, message }) => to === 'd' && message.type === 'recalled');
      world.election('b').forceVoters(['b', 'c', 'd'], world.now('b'));
      return expectFound(world, 'b', 'Monday?');
    },
  },
];
