import { createRandom } from '../../../src/common/random.ts';
import { namedVoters } from '../../../src/election/reconfiguration/configuration.ts';
import type { Directed } from '../directed.ts';
import {
  at,
  ElectionWorld,
  expectLeader,
  type Flight,
  worldWithoutLeader,
  sent,
  worldWithLeader,
  states,
} from './world.ts';

const abc = ['a', 'b', 'c'];

/** Here x leads, y waits, and all datagrams from x with the state of a name were recorded. */
function recorded(): { readonly world: ElectionWorld; readonly said: readonly Flight[] } {
  const world = worldWithoutLeader('xy');
  const said: Flight[] = [];
  world.network = (flight) => {
    if (states('xa', 'xb', 'xc')(flight)) said.push(flight);
    return at(1);
  };
  world.campaignWithPriority('x', 5).run(100).campaign('y').run(100);
  if (world.leader !== 'x') throw new Error('x does not lead');
  return { world, said: [...said] };
}

/** Scripts about networks, stopped processes, clocks and other configurations. */
export const NETWORK_SCRIPTS: readonly Directed[] = [
  {
    id: 'last-message-releases',
    says: 'if the last message of a leader says how long the voters must keep its names, they free them after that time, and not before',
    run: () => {
      const { world } = recorded();
      world.election('x').leave(world.now('x'), 200);
      if (world.kill('x').run(195).leaders().length > 0) return 'y leads before this time is over';
      return expectLeader(world.run(20), 'y');
    },
  },
  {
    id: 'releases-lost',
    says: 'if every release is lost, the name is free when the leader’s session ends',
    run: () => {
      const { world } = recorded();
      world
        .drop(sent('xa', 'xb', 'xc'))
        .resign('x')
        .endJob('x');
      return expectLeader(world.run(1_100), 'y');
    },
  },
  {
    id: 'packets-after-release',
    says: 'if packets that a leader sent before its release arrive after it, the name stays released',
    run: () => {
      const { world, said } = recorded();
      world.resign('x').endJob('x').run(20);
      for (const flight of said) world.send(flight);
      return expectLeader(world.run(2_000), 'y');
    },
  },
  {
    id: 'packets-very-late',
    says: 'if a third of all datagrams is late by up to three leases, there are never two leaders',
    run: () => {
      const world = worldWithoutLeader('xy').campaign('x').campaign('y');
      const random = createRandom(7);
      world.network = () => at(random.below(3) === 0 ? random.below(3_000) : 1);
      world.run(20_000).drop().run(3_000);
      return world.leaders().length === 1 ? null : 'nobody leads when datagrams are in time again';
    },
  },
  {
    id: 'clock-too-fast',
    says: 'if a clock runs faster than allowed, a node warns, and names the node that has this clock',
    run: () => {
      const world = new ElectionWorld(abc, { driftPpm: 50_000 });
      world.ratePpm.set('c', 80_000);
      world.start(...abc).run(65_000);
      const isTold = world.log.some((line) => / a warning clock-rate .*"c"/.test(line));
      return isTold ? null : 'a does not notice that the clock of c runs 8 % too fast';
    },
  },
  {
    id: 'grants-read-late',
    says: 'if a candidate is stopped before it reads its grants, they do not count any more when it goes on',
    run: () => {
      const world = worldWithoutLeader('xy')
        .campaignWithPriority('x', 5)
        .run(1)
        .pause('x')
        .campaign('y')
        .run(1_500);
      if (expectLeader(world, 'y') !== null) return 'y does not lead while x is stopped';
      return expectLeader(world.resume('x').run(500), 'y');
    },
  },
  {
    id: 'started-with-other-voters',
    says: 'if a node was started with other voters, there is a warning, and the leader stays',
    run: () => {
      const world = worldWithLeader(abc);
      const { leader } = world;
      world
        .startWith('d', { founded: namedVoters(['a', 'b', 'd']) })
        .campaign('d')
        .run(3_000);
      if (!world.log.some((line) => line.includes('config-mismatch'))) return 'no node warns';
      return expectLeader(world, leader);
    },
  },
  {
    id: 'old-packets-replayed',
    says: 'if thousands of old packets arrive again, they change nothing',
    run: () => {
      const { world, said } = recorded();
      world.run(1_000, () => {
        for (const flight of said) world.send(flight);
      });
      return world.terms.length === 1 ? expectLeader(world, 'x') : 'x has lost its lease';
    },
  },
  {
    id: 'thousand-names-crash',
    says: 'if the leader of a thousand names crashes, another node leads all of them within 1.2 leases',
    run: () => {
      const world = worldWithoutLeader('xy');
      const names = Array.from({ length: 1_000 }, (_, i) => `job-${i}`);
      const ledBy = (node: string): number =>
        names.filter((name) => world.election(node).termOf(name) > 0).length;
      for (const name of names) world.election('x').campaign(name, 0, '');
      world.run(300);
      for (const name of names) world.election('y').campaign(name, 0, '');
      world.run(500);
      if (ledBy('x') !== names.length) return `x leads ${ledBy('x')} names`;
      world.kill('x').run(1_200);
      return ledBy('y') === names.length ? null : `y leads ${ledBy('y')} names`;
    },
  },
  {
    id: 'other-lease-time',
    says: 'if one voter has a lease above the ceiling of the others, it does not lead, and they elect a leader',
    run: () => {
      const world = new ElectionWorld(abc).start('a', 'b');
      world.startWith('c', { leaseUs: at(10_000), renewUs: at(2_500) }).campaign('a', 'c');
      return expectLeader(world.run(15_000), 'a');
    },
  },
  {
    id: 'restart-shorter-lease',
    says: 'if all voters restart with a shorter lease time, they still wait for the longer leases that they granted before (restart.R1)',
    run: () => {
      const world = new ElectionWorld(abc, { leaseUs: at(3_000), renewUs: at(750) });
      world
        .start(...abc, 'x')
        .run(7_000)
        .campaign('x')
        .run(200);
      if (expectLeader(world, 'x') !== null) return 'x does not lead';
      world.drop(({ from, to }) => from === 'x' || to === 'x').kill(...abc);
      const short = { leaseUs: at(1_000), renewUs: at(250), maxLeaseUs: at(3_000) };
      for (const name of [...abc, 'y']) world.startWith(name, short);
      return expectLeader(world.campaign('y').run(6_000), 'y');
    },
  },
  {
    id: 'watcher-cut-off',
    says: 'if a node that only watches is cut off, it does not go on naming a leader that has crashed',
    run: () => {
      const world = worldWithoutLeader('wxy').campaignWithPriority('x', 5).campaign('y');
      const election = world.election('w');
      election.watch('job');
      world.run(500);
      if (election.leaderOf('job').leader !== 'x') return 'w does not know that x leads';
      world
        .drop(({ from, to }) => from === 'w' || to === 'w')
        .kill('x')
        .run(1_500);
      if (election.leaderOf('job').leader !== null)
        return 'w still names x as the leader after x has crashed';
      world.drop().run(500);
      return election.leaderOf('job').leader === 'y' ? null : 'w does not know that y leads';
    },
  },
  {
    id: 'forged-release',
    says: 'if a sender does not know the id of the leader’s session, it cannot end that session with a forged message',
    run: () => {
      const { world, said } = recorded();
      for (const { to, message } of said.slice(-3)) {
        const { kind, from, boot, digest } = message;
        const forged = { kind, from, boot, digest, type: 'bye', id: 1, drainMs: 0 } as const;
        world.send({ from: 'y', to, message: forged, sentUs: world.nowUs });
      }
      return expectLeader(world.run(500), 'x');
    },
  },
  {
    id: 'name-used-again',
    says: 'if a name is used again after all voters have forgotten it, its next leader has a higher term',
    run: () => {
      const world = worldWithoutLeader('xy')
        .campaign('x')
        .run(100)
        .resign('x')
        .endJob('x')
        .run(3_000);
      return expectLeader(world.campaign('y').run(100), 'y');
    },
  },
];
