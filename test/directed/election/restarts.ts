import type { Directed } from '../directed.ts';
import {
  at,
  between,
  bytes,
  copies,
  ElectionWorld,
  expectLeader,
  holds,
  worldWithoutLeader,
  type Rule,
  sent,
  text,
  worldWithLeader,
} from './world.ts';

const abc = ['a', 'b', 'c'];

/**
 * x leads by the votes of a and b. Then a second process of b starts, and the first one still
 * answers x. For the time `cutMs`, the second one reaches only c and y, and these reach nobody else.
 */
const secondProcess = (cutMs: number, stranger = ''): string | null => {
  const world = worldWithoutLeader('xyz').drop(between('xc', 'ya')).campaign('x').run(100);
  const [first, view] = [world.processes.get('b')!, world.view()];
  const healedUs = world.nowUs + at(cutMs);
  if (cutMs > 0) world.drop(between('xc', 'ya', 'ac'), sent('ba', 'bx'));
  world.start('b').processes.set('former b', first);
  const { boot } = world.processes.get('b')!;
  for (const name of ['a', 'x', 'former b']) world.election(name).onView({ members: view });
  world.network = (flight) => {
    const isCut = world.nowUs < healedUs;
    if (isCut && stranger !== '' && sent('ba')(flight) && flight.message.boot === boot) {
      world.send({ ...flight, to: stranger });
      return null;
    }
    if (between('xc', 'ya')(flight) || (isCut && between('ac')(flight))) return null;
    if (isCut && sent('ba', 'bx')(flight) && flight.message.boot === boot) return null;
    if (!sent('xb')(flight) && !(isCut && sent('ab')(flight))) return at(1);
    world.send({ ...flight, to: 'former b' });
    return null;
  };
  return expectLeader(world.campaignWithPriority('y', 5).run(5_000), 'y');
};

/** Scripts about what voters remember, and what they may answer after a restart. */
export const RESTART_SCRIPTS: readonly Directed[] = [
  {
    id: 'record-unseen',
    says: 'if a record reached only one voter, and the next leader did not find it, no later leader finds it (record.D1, D2)',
    run: () => {
      const world = worldWithoutLeader('xyz').campaign('x').run(100);
      const repair = copies(); // otherwise b and c would copy the record from a
      world.drop(sent('xb', 'xc'), repair);
      const election = world.election('x');
      const { version } = election.save('job', bytes('unseen'));
      world.run(5);
      if (election.isSaved('job', version))
        return 'the record counts as saved, although only one of three voters has it';
      world.kill('x').drop(between('ya'), repair).campaign('y').run(1_200);
      if (text(world.election('y').load('job').value) !== '')
        return 'y finds a record that neither b nor c has';
      world.run(50).kill('y').drop(between('zc'), repair).campaign('z').run(1_200);
      const found = text(world.election('z').load('job').value);
      return found === ''
        ? null
        : `z finds a record (${found}) that y, the leader before it, did not find`;
    },
  },
  {
    id: 'record-on-disk',
    says: 'a voter that restarts finds the saved record in its state directory (restart.R4)',
    run: () => {
      const world = worldWithoutLeader('xy', { isDurable: true })
        .drop(between('xc', 'ya'), copies())
        .campaign('x')
        .run(100);
      const election = world.election('x');
      const { version } = election.save('job', bytes('page 7'));
      world.run(20);
      if (!election.isSaved('job', version)) return 'a and b have not saved the record';
      world.kill('x', 'b').drop(between('ya', 'ab'), copies()).start('b').campaign('y').run(3_000);
      const found = text(world.election('y').load('job').value);
      return found === 'page 7' ? null : 'the saved record is lost';
    },
  },
  {
    id: 'record-after-restart',
    says: 'a leader that has not read the saved record yet still finds it after all voters have restarted (record.D2)',
    run: () => {
      const world = worldWithoutLeader('xy', { isDurable: true }).campaign('x').run(100);
      world.election('x').save('job', bytes('page 7'));
      world.run(20).kill('x').campaign('y').run(1_200);
      for (const voter of abc) world.stop(voter).start(voter).run(200);
      if (world.leaders().join() !== 'y') return 'y does not lead';
      const found = text(world.election('y').load('job').value);
      return found === 'page 7' ? null : 'y does not find the saved record';
    },
  },
  {
    id: 'only-voter-restarts',
    says: 'if the only voter restarts during a lease, it waits until that lease is over (restart.R1)',
    run: () => {
      const world = new ElectionWorld(['a']).start('a', 'x', 'y').run(1_500).campaign('x').run(100);
      world.kill('a').drop(between('xa')).start('a').campaignWithPriority('y', 5).run(2_000);
      return world.leaders().length === 1 ? null : 'nobody leads';
    },
  },
  {
    id: 'restart-few',
    says: 'if a restarted voter reaches only one of the two others, and that one does not know the last term, the next term is still higher (restart.R2)',
    run: () => {
      const world = worldWithoutLeader('xy').drop(between('xc')).campaign('x').run(100);
      world
        .kill('b')
        .drop(between('xc', 'ya', 'ab'))
        .start('b')
        .campaignWithPriority('y', 5)
        .run(3_500);
      return expectLeader(world, 'y');
    },
  },
  {
    id: 'restart-early',
    says: 'when a restarted voter serves again, it knows the terms that began while it waited (restart.R2)',
    run: () => {
      const world = worldWithoutLeader('xy').drop(holds('xa'), between('xc')).campaign('x').run(10);
      // a must not hear yet that b has started again, because x would hear it from a.
      const isStart: Rule = (flight) => sent('ba')(flight) && flight.message.type === 'register';
      world.drop(holds('xa'), between('xc'), isStart).kill('b').start('b').run(10);
      world.drop(between('xc', 'ya'), isStart).run(100);
      if (expectLeader(world, 'x') !== null)
        return 'x does not lead with the votes of a and of the former process of b';
      return expectLeader(
        world.drop(between('xc', 'ya')).campaignWithPriority('y', 5).run(2_500),
        'y',
      );
    },
  },
  {
    id: 'diskless-restart',
    says: 'if all voters restart without a state directory, terms still rise (restart.R3)',
    run: () => {
      const world = worldWithLeader(abc);
      world
        .kill(...abc)
        .start(...abc)
        .campaign(...abc)
        .run(3_000);
      return world.leaders().length === 1 ? null : 'nobody leads';
    },
  },
  {
    id: 'restart-planned',
    says: 'if voters were shut down in good order, they keep the name for its leader after their restart, and do not wait (restart.R5)',
    run: () => {
      const world = worldWithoutLeader('xy', { isDurable: true }).campaign('x').run(100);
      for (const name of abc) world.stop(name);
      return expectLeader(
        world
          .start(...abc)
          .campaignWithPriority('y', 5)
          .run(3_000),
        'x',
      );
    },
  },
  {
    id: 'two-processes-of-a-voter',
    says: 'if the next process of a voter starts while the last one still answers the leader, there are never two leaders (restart.R6)',
    run: () => secondProcess(0),
  },
  {
    id: 'registered-late',
    says: 'a voter waits until no lease depends on its last process, also if the other voters hear of its start late (restart.R6)',
    run: () => secondProcess(1_300),
  },
  {
    id: 'registered-elsewhere',
    says: 'only voters count as nodes that know of the start of a voter (restart.R6)',
    run: () => secondProcess(1_300, 'z'), // which has the former address of a
  },
  {
    id: 'registered-forgotten',
    says: 'a voter that has confirmed the start of another voter still knows of it after its own restart (restart.R6)',
    run: () => {
      const world = worldWithoutLeader('xy', { isDurable: true }).drop(between('xc', 'ya'));
      const [first, view] = [world.campaign('x').run(100).processes.get('b')!, world.view()];
      world.start('b').processes.set('former b', first);
      for (const name of ['a', 'x', 'former b']) world.election(name).onView({ members: view });
      world.network = (flight) => {
        if (between('xc', 'ya')(flight)) return null;
        if (!sent('xb')(flight)) return at(between('ac')(flight) ? 5 : 1);
        world.send({ ...flight, to: 'former b' });
        return null;
      };
      world.run(10).stop('a').run(300).start('a'); // which x hears before c does
      world.election('x').onView({ members: new Map(view).set('a', world.view().get('a')!) });
      return expectLeader(world.campaignWithPriority('y', 5).run(5_000), 'y');
    },
  },
  {
    id: 'restart-release',
    says: 'a leader that leaves soon after a voter has restarted can still release its names there (session.S7)',
    run: () => {
      const world = new ElectionWorld(abc, { isDurable: true }).start(...abc);
      world
        .campaignWithPriority('a', 3)
        .campaignWithPriority('b', 2)
        .campaignWithPriority('c', 1)
        .run(3_000);
      world.resign('a').endJob('a').run(3).stop('a').run(800);
      // A `register` would show the new generation, which is a reason of its own to say hello.
      world.drop(({ message }) => message.type === 'register');
      world.start('a').run(10);
      world.resign('b').endJob('b').run(3).stop('b').run(3_000);
      return expectLeader(world, 'c');
    },
  },
  {
    id: 'restart-doubted',
    says: 'a leader whose deciding voter restarts keeps its lease there, even if the voter takes it for dead (session.S2)',
    run: () => {
      const world = worldWithoutLeader('xy', { isDurable: true })
        .drop(between('xc', 'ya'))
        .campaign('x')
        .run(100);
      const { network } = world;
      // The packets of x are late, so that y asks b first.
      world.network = (flight) =>
        flight.from === 'x' && flight.message.type === 'packet' ? at(20) : network(flight);
      world.stop('b').start('b').campaign('y');
      const x = world.view().get('x')!;
      world
        .election('b')
        .onView({ members: new Map(world.view()).set('x', { ...x, state: 'failed' }) });
      return expectLeader(world.run(2_000), 'x');
    },
  },
  {
    id: 'answers-itself',
    says: 'a voter whose datagrams to others come back to it does not take its own answers for theirs (restart.R6)',
    run: () => {
      const voters = ['a', 'b', 'c', 'd', 'e'];
      const world = new ElectionWorld(voters).start(...voters).run(2_000);
      world.network = (flight) => {
        const returns = flight.from === 'b' && ['b', 'd', 'e'].includes(flight.to);
        if (returns) world.send({ ...flight, to: 'b' });
        return returns ? null : at(1);
      };
      world.kill('b').start('b').run(2_500);
      const isRegistered = world
        .changes('b')
        .some((change) => change.type === 'voter' && change.isServing && change.isRegistered);
      return isRegistered ? 'b counts as registered, although only two others know of it' : null;
    },
  },
];
