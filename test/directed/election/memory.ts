import type { Directed } from '../directed.ts';
import {
  at,
  between,
  bytes,
  copies,
  ElectionWorld,
  expectLeader,
  type Rule,
  text,
  worldWithoutLeader,
} from './world.ts';

const abc = ['a', 'b', 'c'];

/** Stops the process of `name`, so that the next one can start beside it. */
const setAside = (world: ElectionWorld, name: string): (() => void) => {
  const first = world.processes.get(name)!;
  world.processes.delete(name);
  return () => {
    world.processes.set(name, first);
    for (const { election } of world.processes.values()) election.onView({ members: world.view() });
  };
};

/** x leads many names and `job`, and has saved a value of 256 bytes for each. */
const withRecords = (world: ElectionWorld, count = 300): ElectionWorld => {
  world.network = () => at(5);
  const election = world.election('x');
  const names = Array.from({ length: count }, (_, i) => `a${i}`);
  for (const name of names) election.campaign(name, 0, '');
  world.campaign('x').run(2_000);
  for (const name of [...names, 'job']) election.save(name, new Uint8Array(256));
  world.run(2_000);
  if (!names.every((name) => election.isSaved(name, 1))) throw new Error('not saved');
  return world;
};

/** Scripts about what a voter must remember, and when it must not rely on that. */
export const MEMORY_SCRIPTS: readonly Directed[] = [
  {
    id: 'bid-while-voter-down',
    says: 'a node that became a candidate while a voter was down takes the vote of this voter when it is back (link.K2)',
    run: () => {
      const world = worldWithoutLeader('xy');
      const election = world.election('x');
      election.campaign('other', 0, '');
      world.run(100);
      election.resign('other', 'released', world.now('x'));
      election.jobEnded('other', election.termOf('other'));
      world.run(100).kill('b', 'c').run(1_500).campaignWithPriority('x', 5).campaign('y');
      return expectLeader(world.start('b').run(20_000), 'x');
    },
  },
  {
    id: 'first-start-twice',
    says: 'a voter that gets a state directory, and starts twice within a lease, still asks the others for terms and records (restart.R2)',
    run: () => {
      const world = worldWithoutLeader('xy')
        .drop(between('ya'), copies('a'))
        .campaign('y')
        .run(100);
      world.election('y').save('job', bytes('page 7'));
      world.run(50).resign('y').endJob('y').run(50);
      // Once b serves, repair would bring it the record in any case.
      const isRepair: Rule = (flight) =>
        copies('b')(flight) && world.election('b').isServing(world.now('b'));
      for (let i = 0; i < 2; i += 1) world.kill('b').startWith('b', { isDurable: true }).run(500);
      world.drop(copies('a'), isRepair).run(2_000);
      world.drop(between('xc'), copies()).campaign('x').run(500);
      const found = text(world.election('x').load('job').value);
      return found === 'page 7' ? null : 'the saved record is lost';
    },
  },
  {
    id: 'list-learned',
    says: 'a voter that learns the list of voters late still asks the others for terms and records (restart.R2)',
    run: () => {
      const world = new ElectionWorld(abc).start('a', 'c', 'x', 'y');
      world.startWith('b', { founded: null }).run(3_500).drop(between('ya')).campaign('y').run(100);
      world.kill('y', 'b', 'c').drop(between('ab', 'xb'));
      world.startWith('b', { founded: null, isDurable: true }).run(1_500).drop().run(5_000);
      return expectLeader(world.campaign('x').run(500), 'x');
    },
  },
  {
    id: 'lease-shorter-twice',
    says: 'a voter that restarts twice with a shorter lease still respects the longer leases of its first process (restart.R1)',
    run: () => {
      const long = { isDurable: true, leaseUs: at(10_000) };
      const world = new ElectionWorld(abc, long).start(...abc, 'x').run(11_000);
      world.campaign('x').run(100);
      const short = { leaseUs: at(1_000) };
      for (const name of abc) world.stop(name).startWith(name, short);
      world.startWith('y', short).run(100).election('y').campaign('other', 0, '');
      world.run(100);
      for (const name of abc) world.kill(name).startWith(name, short);
      return expectLeader(world.campaign('y').run(12_000), 'y');
    },
  },
  {
    id: 'shutdown-outdated',
    says: 'a voter does not take over the holds of a process after which another one has voted (restart.R5)',
    run: () => {
      const world = worldWithoutLeader('yz', { isDurable: true });
      const goOn = setAside(world, 'b');
      world.start('b').run(3_000).stop('b');
      goOn();
      world.run(5_000).drop(between('ya', 'zc')).campaign('y').run(100);
      world
        .kill('b')
        .drop(between('ya', 'yb', 'zc'))
        .start('b')
        .campaign('z')
        .run(3_000);
      return null; // the world throws if two lead
    },
  },
  {
    id: 'shutdown-late',
    says: 'the same if the earlier process closes while the later one votes (restart.R5)',
    run: () => {
      const world = worldWithoutLeader('yz', { isDurable: true }).drop(between('ya', 'zc'));
      const first = world.processes.get('b')!;
      world.processes.delete('b');
      world.start('b').run(3_000).campaign('y').run(100);
      const state = first.election.leave(world.now('b'));
      if (state !== null) world.shutdowns.set('b', state);
      world
        .run(500)
        .kill('b')
        .drop(between('ya', 'yb', 'zc'))
        .start('b')
        .campaign('z')
        .run(3_000);
      return null;
    },
  },
  {
    id: 'restart-notice',
    says: 'a leader whose deciding voter restarts is told to stop before another node leads (leader.L5)',
    run: () => {
      const world = worldWithoutLeader('xy').drop(between('xc')).campaign('x').run(100);
      world.campaign('y').run(100).kill('b').start('b').run(3_000);
      const at = (words: string): number =>
        Number.parseFloat(world.log.find((line) => line.includes(words)) ?? 'NaN');
      const noticeMs = at('y elected job') - at('x lost job');
      return noticeMs >= 100 ? null : `y led ${noticeMs} ms after x was told to stop`;
    },
  },
  {
    id: 'record-fewer-voters',
    says: 'a leader that has not read the saved record yet still finds it after voters were removed (record.D2)',
    run: () => {
      const world = worldWithoutLeader('xz', { isDurable: true }).drop(between('zb'));
      world.campaign('z').run(100).election('z').save('job', bytes('page 7'));
      world.run(20).resign('z').endJob('z').campaign('x').run(5).drop().run(500);
      world.election('x').changeVoters({ remove: ['a', 'c'] }, world.now('x'));
      const found = text(world.run(8_000).election('x').load('job').value);
      return found === 'page 7' ? null : 'x does not find the saved record';
    },
  },
  {
    id: 'replaced-recall',
    says: 'a process that was replaced does not count as one that remembers the last term (restart.R6)',
    run: () => {
      const world = worldWithoutLeader('yz').drop(between('ya'));
      const first = world.processes.get('b')!;
      world.processes.delete('b');
      world.start('b').run(3_000).campaign('y').run(100).kill('y', 'b', 'c');
      // The first process goes on, and answers a question that came while it was stopped.
      world.processes.set('b', first);
      world.pause('b').start('c').run(1_500).resume('b').run(3_500);
      return expectLeader(world.campaign('z').run(500), 'z');
    },
  },
  {
    id: 'disk-full-commit',
    says: 'if voters could not write a hold for a moment, there is a leader once they can',
    run: () => {
      const world = worldWithoutLeader('x', { isDurable: true });
      for (const name of abc) world.stop(name).start(name); // the next term needs a write
      world.run(100).isDiskFull = true;
      world.campaign('x').run(50).isDiskFull = false;
      return expectLeader(world.run(20_000), 'x');
    },
  },
  {
    id: 'disk-full-record',
    says: 'if voters could not write a record for a moment, it is saved once they can',
    run: () => {
      const world = worldWithoutLeader('x', { isDurable: true }).campaign('x').run(100);
      const election = world.election('x');
      world.isDiskFull = true;
      const { version } = election.save('job', bytes('page 7'));
      world.run(50).isDiskFull = false;
      world.run(20_000);
      return election.isSaved('job', version) ? null : 'the record is not saved after 20 s';
    },
  },
  {
    id: 'forced-early',
    says: 'a voter that waits for longer leases of its last process goes on waiting when other voters are forced (restart.R1)',
    run: () => {
      const long = { isDurable: true, leaseUs: at(10_000), renewUs: at(2_000) };
      const world = new ElectionWorld(abc, long).start(...abc, 'x').run(11_000);
      const short = { leaseUs: at(1_000), renewUs: at(250) };
      world
        .campaign('x')
        .run(100)
        .kill(...abc)
        .startWith('a', short)
        .startWith('y', short)
        .drop(({ from }) => from === 'x') // or it would tell the voter of its lease (restart.R10)
        .run(10);
      world.election('a').forceVoters(['a'], world.now('a'));
      return expectLeader(world.campaign('y').run(12_000), 'y');
    },
  },
  {
    id: 'forced-twice',
    says: 'a voter waits for longer leases of its last process, even if other voters were forced and it restarts again (restart.R1)',
    run: () => {
      const long = { isDurable: true, leaseUs: at(10_000), renewUs: at(2_000) };
      const world = new ElectionWorld(abc, long).start(...abc, 'x').run(11_000);
      const short = { leaseUs: at(1_000), renewUs: at(250) };
      world.campaign('x').run(100);
      world.kill(...abc).startWith('a', short);
      world.drop(({ from }) => from === 'x'); // or it would tell the voter of its lease (restart.R10)
      world.startWith('y', short).run(10).election('a').forceVoters(['a'], world.now('a'));
      world.run(300).kill('a').startWith('a', short);
      return expectLeader(world.campaign('y').run(12_000), 'y');
    },
  },
  {
    id: 'record-pages',
    says: 'voters that restart one after the other keep all records, however many there are (record.D4)',
    run: () => {
      const world = withRecords(worldWithoutLeader('xy'), 600).kill('x').run(2_000);
      world.network = ({ message }) => at(message.type === 'recalled' ? 150 : 5);
      for (const voter of ['a', 'b', 'c']) world.kill(voter).start(voter).run(4_000);
      if (world.changes('c').some(({ type }) => type === 'terms-from-clock'))
        return 'c has gone on while records were still coming';
      const election = world.campaign('y').run(1_000).election('y');
      return election.load('job').value === null ? 'the saved record is lost' : null;
    },
  },
  {
    id: 'voters-pages',
    says: 'leaders keep their leases while the voters change, however many records there are (config.L1)',
    run: () => {
      const world = withRecords(worldWithoutLeader('xd', { isDurable: true }));
      world.election('a').changeVoters({ add: ['d'] }, world.now('a'));
      world.run(10_000);
      if (world.election('a').configuration.voters.length < 4) return 'd has not become a voter';
      return world.terms.length === 1 ? expectLeader(world, 'x') : 'x has lost its lease';
    },
  },
  {
    id: 'disk-generation',
    says: 'a planned restart costs no lease, even if the disk has been full since the last process started (restart.R5)',
    run: () => {
      const world = worldWithoutLeader('', { isDurable: true }).campaign('a').run(500);
      world.fullDisks.add('b');
      world.kill('b').start('b').run(3_000).kill('c').run(500);
      world.stop('b').start('b').run(3_000);
      return world.log.some((line) => line.includes('lost job')) ? 'a has lost its lease' : null;
    },
  },
];
