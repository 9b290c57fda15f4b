import type { Directed } from '../directed.ts';
import {
  at,
  between,
  bytes,
  ElectionWorld,
  expectLeader,
  holds,
  worldWithoutLeader,
  sent,
  worldWithLeader,
  states,
} from './world.ts';

const abc = ['a', 'b', 'c'];

/** Scripts about promises, leaders and the end of their leases. */
export const LEADER_SCRIPTS: readonly Directed[] = [
  {
    id: 'second-dies',
    says: 'if the best candidate crashes half a lease after the leader, another one leads soon after the leader’s lease has ended (voter.V2)',
    run: () => {
      const world = worldWithoutLeader('xyz')
        .campaignWithPriority('x', 5)
        .campaignWithPriority('y', 3)
        .campaign('z')
        .run(200);
      world.kill('x').run(500).kill('y').run(650);
      return expectLeader(world, 'z');
    },
  },
  {
    id: 'burst',
    says: 'if a candidate needs long to read many states over a slow path, the voter does not take it for dead (voter.V2)',
    run: () => {
      const world = worldWithoutLeader('xyz')
        .campaignWithPriority('x', 5)
        .run(100)
        .campaign('y')
        .campaignWithPriority('z', 3)
        .run(100);
      world.network = ({ from, to }) => at(from === 'z' || to === 'z' ? 150 : 1);
      for (let i = 0; i < 1_500; i += 1) world.election('z').campaign(`job-${i}`, 0, '');
      return expectLeader(world.run(900).resign('x').endJob('x').run(1_000), 'z');
    },
  },
  {
    id: 'commit-late',
    says: 'a voter refuses a commit that arrives while another node holds the name (voter.V3)',
    run: () => {
      const world = worldWithoutLeader('xy');
      const isApart = between('xc', 'ya');
      world.drop(isApart, holds('xb')).campaign('x').run(10);
      // b takes its promise back, and x does not hear of it.
      const isOpen = [isApart, holds('xb'), states('bx')];
      world
        .drop(...isOpen)
        .campaignWithPriority('y', 5)
        .run(10);
      if (expectLeader(world, 'y') !== null) return 'y does not lead with the votes of b and c';
      // The commit of x now reaches b, while x still believes in the promise.
      world.drop(isApart, states('bx'), between('yb')).run(600);
      return expectLeader(world.drop(isApart, between('yb')).run(200), 'y');
    },
  },
  {
    id: 'better-comes',
    says: 'a better candidate does not get a name that another node holds (voter.V4), but the leader hears of that candidate (voter.V5)',
    run: () => {
      const world = worldWithoutLeader('xy').campaign('x').run(100);
      world.network = ({ to }) => at(to === 'x' ? 200 : 1);
      world.campaignWithPriority('y', 5).run(1_000);
      const { answers } = world.election('x').candidacyOf('job')!;
      if (!answers.every(([, { outranked }]) => outranked))
        return 'x does not hear that y is better';
      return expectLeader(world, 'x');
    },
  },
  {
    id: 'minority-hold-released',
    says: 'a candidate that holds the name at one voter, and reaches no majority, releases it (candidate.C1)',
    run: () => {
      const world = worldWithoutLeader('xy')
        .drop(holds('xb', 'xc'))
        .campaignWithPriority('x', 5)
        .run(10);
      world
        .drop(between('xb', 'xc', 'yc'))
        .campaign('y')
        .run(2_500);
      return expectLeader(world, 'y');
    },
  },
  {
    id: 'split-vote-voter-dies',
    says: 'if two candidates hold the name at one voter each, and the third voter crashes, the worse candidate gives way (candidate.C4)',
    run: () => {
      const world = worldWithoutLeader('xy')
        .drop(holds('xb', 'xc'), between('ya'))
        .campaign('x')
        .run(8);
      world
        .drop(holds('xb', 'xc', 'yc'), between('ya'))
        .campaignWithPriority('y', 5)
        .run(8);
      return expectLeader(world.kill('c').drop().run(500), 'y');
    },
  },
  {
    id: 'grant-late',
    says: 'if a candidate holds the name at one voter while another node leads, and gets the other grants only after that, it takes a new term (candidate.C2)',
    run: () => {
      const world = worldWithoutLeader('xy')
        .drop(holds('xb', 'xc'), between('ya'))
        .campaign('x')
        .run(8);
      world.campaignWithPriority('y', 5).run(12);
      if (expectLeader(world, 'y') !== null) return 'y does not lead with the votes of b and c';
      return expectLeader(world.drop(between('ya')).resign('y').endJob('y').run(200), 'x');
    },
  },
  {
    id: 'session-new',
    says: 'grants from a session that a node has given up do not count in its next session (candidate.C3)',
    run: () => {
      const voters = ['a', 'b', 'c', 'd', 'e'];
      const world = new ElectionWorld(voters).start(...voters, 'x', 'y').run(2_500);
      // x holds the name at a and c. y takes the promises of d and e, and b hears nothing of x.
      world
        .drop(states('xb', 'ya', 'yb', 'yc'), holds('xd', 'xe'))
        .campaign('x')
        .run(8);
      world.campaignWithPriority('y', 5).run(8);
      world.drop(between('xc', 'ya', 'yb'), states('xb')).run(1_300);
      if (expectLeader(world, 'y') !== null) return 'y does not lead with the votes of c, d and e';
      return expectLeader(world.drop(states('cx'), between('ya', 'yb')).run(600), 'y');
    },
  },
  {
    id: 'lease-over',
    says: 'when a name is free again, an earlier leader does not get its old lease back (leader.L2)',
    run: () => {
      const world = worldWithoutLeader('xy')
        .campaignWithPriority('x', 5)
        .run(100)
        .campaign('y')
        .run(100);
      world.drop(between('xa', 'xb', 'xc')).run(1_500);
      if (expectLeader(world, 'y') !== null) return 'y does not lead after x';
      world.drop().run(300).resign('y').endJob('y').run(1_000);
      const election = world.election('x');
      return world.leaders().length === 0 && election.termOf('job') === 0
        ? null
        : 'x still leads, although it is no candidate any more';
    },
  },
  {
    id: 'lease-short',
    says: 'if a path is so slow that a lease would end almost as soon as it begins, the candidate is not elected (candidate.C3)',
    run: () => {
      for (const wasQuick of [true, false]) {
        const world = worldWithoutLeader(wasQuick ? 'x' : '');
        world.network = ({ from, to }) => at(from === 'x' || to === 'x' ? 445 : 1);
        (wasQuick ? world : world.start('x')).campaign('x').run(10_000);
        if (world.terms.length > 0) return 'x is elected for less than 100 ms';
      }
      return null;
    },
  },
  {
    id: 'room-early',
    says: 'a leader makes room for a better candidate when a majority of the voters names that candidate, not when the first voter does (leader.L4)',
    run: () => {
      const world = worldWithoutLeader('xyz').campaign('x').run(100).campaign('z').run(100);
      world.network = (flight) => at(states('yb', 'yc')(flight) ? 50 : 1);
      world.campaignWithPriority('y', 5).run(200, () => {
        const election = world.election('x');
        if (election.termOf('job') > 0 && election.nextOf('job')?.name === 'y')
          world.resign('x').endJob('x');
      });
      return expectLeader(world, 'y');
    },
  },
  {
    id: 'successors-differ',
    says: 'if two voters remember different successors that the last leader has named, they forget them after a while and agree (voter.V6)',
    run: () => {
      const world = worldWithoutLeader('xyz')
        .campaignWithPriority('x', 5)
        .campaign('y')
        .campaign('z')
        .run(100);
      const election = world.election('x');
      election.setSuccessor('job', 'y');
      world.run(50).drop(sent('xb'));
      election.setSuccessor('job', 'z');
      world.run(5).kill('x', 'c').run(2_500);
      return world.leaders().length === 1 ? null : 'a and b promise the name to different nodes';
    },
  },
  {
    id: 'forged-term',
    says: 'one forged packet with the highest possible term does not use up all terms (voter.V7)',
    run: () => {
      const world = worldWithoutLeader('xy');
      world.network = (flight) => {
        const { message } = flight;
        if (!holds('xa', 'xb')(flight) || message.type !== 'packet') return at(1);
        const forged = message.states.map((state) => ({ ...state, term: 2 ** 50 - 2 }));
        world.send({ ...flight, message: { ...message, states: forged } });
        return null;
      };
      world.campaign('x').run(50).kill('x').campaign('y').run(1_500);
      if (expectLeader(world, 'y') !== null) return 'y does not lead after x';
      return world.terms.at(-1)! < 2 ** 47 ? null : `y leads with term ${world.terms.at(-1)}`;
    },
  },
  {
    id: 'job-first',
    says: 'a leader that resigns keeps the name until its job has ended (leader.L5)',
    run: () => {
      const world = worldWithLeader(abc);
      const { leader } = world;
      return expectLeader(world.resign(leader).run(300), leader);
    },
  },
  {
    id: 'resource-ahead',
    says: 'if a resource has seen a higher term than the leader’s, the next term is above that one (leader.L6)',
    run: () => {
      const world = worldWithoutLeader('x').campaign('x').run(100);
      const seen = world.terms[0]! + 1_000;
      world.election('x').requireHigherTerm('job', seen, world.now('x'));
      world.endJob('x').campaign('x').run(100);
      return world.terms.at(-1)! > seen ? null : 'the resource refuses the next leader, too';
    },
  },
  {
    id: 'retired-candidate',
    says: 'a node that has given up its name wins no more elections while its last job ends',
    run: () => {
      const world = worldWithoutLeader('xy').campaign('x').run(100);
      const [x, y] = [world.election('x'), world.election('y')];
      y.campaign('other', 0, '');
      world.run(100);
      x.campaign('other', 0, '');
      world.run(100);
      x.retire(world.now('x'));
      y.resign('other', 'released', world.now('y'));
      y.jobEnded('other', y.termOf('other'));
      world.run(200).endJob('x').run(5_000);
      return x.termOf('other') === 0 ? null : 'x leads after it has given up its name';
    },
  },
  {
    id: 'free-for-months',
    says: 'a name that nobody has led for fifty days can be led again',
    run: () => {
      const world = worldWithoutLeader('xy').campaign('x').run(500);
      world.election('x').save('job', bytes('page 7'));
      world.run(100).resign('x').endJob('x').run(500).nowUs += 50 * 86_400_000_000;
      return expectLeader(world.run(5_000).campaign('y').run(5_000), 'y');
    },
  },
  {
    id: 'last-bid-gone',
    says: 'a node that follows a name hears that the last candidate has crashed',
    run: () => {
      const world = worldWithoutLeader('xyz');
      const election = world.election('z');
      election.watch('job');
      world.campaign('x').run(500);
      world.drop(
        ({ from, message }) =>
          from === 'y' && message.type === 'packet' && message.states.some(({ term }) => term > 0),
      );
      world.campaign('y').run(500).resign('x').endJob('x').run(400).kill('y').run(5_000);
      const { reason } = election.leaderOf('job');
      return reason === 'no-candidate' ? null : `the reason is ${reason}`;
    },
  },
];
