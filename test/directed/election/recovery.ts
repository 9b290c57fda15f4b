import type { Directed } from '../directed.ts';
import {
  at,
  between,
  bytes,
  copies,
  ElectionWorld,
  expectLeader,
  type Flight,
  holds,
  text,
  worldWithoutLeader,
} from './world.ts';

/** a founded the cluster, and the others became voters later. */
const grown = (...others: readonly string[]): ElectionWorld => {
  const world = new ElectionWorld(['a'], { isDurable: true }).start('a');
  for (const name of [...others, 'x']) world.startWith(name, { founded: null });
  world.run(3_000).election('a').changeVoters({ add: others }, world.now('a'));
  return world.run(15_000);
};
const serves = (world: ElectionWorld, name: string): string | null =>
  world.election(name).isServing(world.now(name)) ? null : `${name} never votes again`;
/** The limit of names in these scripts. */
const LIMIT = 200;
const SMALL = { isDurable: true, namesMax: LIMIT };
const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i}`);

/** Scripts about voters that forget, restart while others ask them, or have no room left. */
export const RECOVERY_SCRIPTS: readonly Directed[] = [
  {
    id: 'disk-lost',
    says: 'a voter that has lost its state directory votes again, and knows the last term (restart.R2)',
    run: () => {
      const world = grown('b', 'c', 'd').kill('b', 'c'); // 2 of 4 are no majority
      world.disks.delete('b');
      const changes = world.startWith('b', { founded: null }).run(30_000).changes('b');
      if (!changes.some((change) => change.type === 'voter' && change.isServing))
        return 'b never votes again';
      return changes.some(({ type }) => type === 'terms-from-clock')
        ? 'b asks too few other voters for the last term'
        : null;
    },
  },
  {
    id: 'disk-lost-twice-started',
    says: 'a voter that has lost its state directory, and starts twice within a lease, still asks enough others for records, even after voters were forced (restart.R2)',
    run: () => {
      const world = worldWithoutLeader('xy', { isDurable: true });
      world.election('a').forceVoters(['a', 'b', 'c'], world.now('a'));
      world
        .run(4_000)
        .election('a')
        .changeVoters({ add: ['b'] }, world.now('a')); // is one already
      world.run(4_000).kill('a').run(1_500).campaign('x').run(500);
      world.election('x').save('job', bytes('page 7'));
      world.run(500).kill('x', 'c').drop(copies('a')).start('a').run(3_000).disks.delete('c');
      world.startWith('c', { founded: null }).run(300).kill('c');
      // b answers late. Once c serves, repair would bring it the record in any case.
      const lateUs = world.nowUs + at(1_400);
      const isOpen = (): boolean =>
        world.nowUs > lateUs && !world.election('c').isServing(world.now('c'));
      world.drop(copies('a'), (flight) => flight.from === 'b' && copies('c')(flight) && !isOpen());
      world.startWith('c', { founded: null }).run(3_000).kill('b').run(1_500).campaign('y');
      const found = text(world.run(2_000).election('y').load('job').value);
      return found === 'page 7' ? null : 'the saved record is lost';
    },
  },
  {
    id: 'frozen-leader',
    says: 'a leader whose clocks stood still does not go on with its old term after all voters have restarted (leader.L3)',
    run: () => {
      const world = worldWithoutLeader('xy', { isDurable: true }).campaign('x').run(300);
      const [x, frozen] = [world.election('x'), world.now('x')];
      world.processes.delete('x'); // the world would notice that x believes it leads beside y
      world.run(1_500).campaign('y').run(100).resign('y').endJob('y');
      world.kill('a', 'b', 'c').start('a', 'b', 'c').run(1_500);
      const mail: Flight[] = [];
      world.network = (flight) => (flight.to === 'x' ? (mail.push(flight), null) : at(1));
      const lostUs = world.nowUs - frozen.elapsedUs;
      world.run(3_000, () => {
        const elapsedUs = world.nowUs - lostUs;
        const now = { ...frozen, elapsedUs, leaderUs: elapsedUs };
        for (const { from, message } of mail.splice(0)) x.receive(from, message, now);
        x.advance(now);
      });
      return x.termOf('job') === 0 ? null : 'x still leads with its old term';
    },
  },
  {
    id: 'two-disks-lost',
    says: 'two voters that have lost their state directories at the same time vote again, also if the list was saved again before (restart.R3)',
    run: () => {
      const world = grown('b', 'c');
      world.election('a').changeVoters({ add: ['b'] }, world.now('a')); // is a voter already
      world.run(3_000).kill('b', 'c');
      for (const name of ['b', 'c']) {
        world.disks.delete(name);
        world.startWith(name, { founded: null });
      }
      return serves(world.run(10_000), 'b') ?? serves(world, 'c');
    },
  },
  {
    id: 'disk-lost-cut-off',
    says: 'a voter that has lost its state directory, and learns the list of voters late, still asks for records (restart.R2)',
    run: () => {
      const world = grown('b', 'c').drop(between('xc')).campaign('x').run(500);
      world.election('x').save('job', bytes('page 7'));
      world.run(500).kill('b', 'x').disks.delete('b');
      world.drop(({ to, message }) => to === 'b' && message.type === 'voters');
      world.startWith('b', { founded: null }).run(4_000).drop().run(4_000).kill('a');
      world.startWith('y', { founded: null }).run(3_000).campaign('y').run(3_000);
      const found = text(world.election('y').load('job').value);
      return found === 'page 7' ? null : 'the saved record is lost';
    },
  },
  {
    id: 'disk-full-names',
    says: 'a voter with a full disk does not try to write for hundreds of names again and again (restart.R4)',
    run: () => {
      const world = worldWithoutLeader('x', { isDurable: true });
      const election = world.election('x');
      for (const name of names(300)) election.campaign(name, 0, '');
      world.run(2_000).isDiskFull = true;
      for (const name of names(300)) election.save(name, bytes('page 7'));
      const { length } = world.run(1_000).log;
      const tries = world.run(1_000).log.length - length;
      world.isDiskFull = false;
      world.run(3_000);
      if (!names(300).every((name) => election.isSaved(name, 1))) return 'not saved';
      return tries < 100 ? null : `${tries} writes in a second`;
    },
  },
  {
    id: 'outlived-grown',
    says: 'a voter that was stopped while another process had its name votes again (restart.R6)',
    run: () => serves(grown('b', 'c').runSecond('b', 3_000).run(30_000), 'b'),
  },
  {
    id: 'disk-full-recall',
    says: 'a voter that cannot write what it has learned does not try again at each datagram',
    run: () => {
      const world = worldWithoutLeader('x', { isDurable: true }).campaign('x').run(1_000);
      world.runSecond('b', 3_000).isDiskFull = true;
      const { writes } = world.run(5_000);
      // b gets and sends datagrams all the time, because it is a candidate for other names.
      for (const name of names(500)) world.run(2).election('b').campaign(name, 0, '');
      const more = world.writes - writes; // of three voters, each every R/4
      return more <= 3 * 16 ? null : `${more} writes in a second`;
    },
  },
  {
    id: 'recall-restarted',
    says: 'a new voter asks a former one again if that one has restarted since its answer (config.P7)',
    run: () => {
      const world = worldWithoutLeader('dx', { isDurable: true });
      world.election('a').changeVoters({ add: ['d'] }, world.now('a'));
      world.drop(
        ({ from, to, message }) => message.type === 'recalled' && to === 'd' && from !== 'a',
      );
      world.run(4_000).kill('a').start('a').kill('c').run(1_500).drop().run(20_000);
      return expectLeader(world.campaign('x').run(3_000), 'x');
    },
  },
  {
    id: 'recall-reordered',
    says: 'leaders keep their leases while the voters change, even if datagrams overtake each other (config.P7)',
    run: () => {
      const world = worldWithoutLeader('xd', { isDurable: true });
      const election = world.election('x');
      for (const name of names(300)) election.campaign(name, 0, '');
      world.campaign('x').run(2_000);
      for (const name of names(300)) election.save(name, new Uint8Array(256));
      world.run(2_000);
      let seed = 1;
      world.network = () => at(2 + ((seed = (seed * 48_271) % 2_147_483_647) % 6));
      world.election('a').changeVoters({ add: ['d'] }, world.now('a'));
      return expectLeader(world.run(10_000), 'x') ?? (world.terms.length === 1 ? null : 'lost');
    },
  },
  {
    id: 'records-full',
    says: 'new names get leaders, even if as many other names have saved records as there can be',
    run: () => {
      const world = worldWithoutLeader('y', SMALL);
      const records = new Map(
        names(LIMIT).map((name, i) => [name, { term: i + 1, version: 1, value: bytes('') }]),
      );
      for (const voter of ['a', 'b', 'c']) {
        world.stop(voter);
        world.disks.set(voter, { ...world.disks.get(voter)!, highest: 5_000, records });
        world.start(voter);
      }
      return expectLeader(world.run(1_000).campaign('y').run(3_000), 'y');
    },
  },
  {
    id: 'names-room',
    says: 'a candidate hears that the voters have no room for a name, and gets it when there is room (link.K10)',
    run: () => {
      const world = worldWithoutLeader('xy', { namesMax: LIMIT });
      for (const name of names(LIMIT)) world.election('x').campaign(name, 0, '');
      const changes = world.run(1_000).campaign('y').run(100).changes('y');
      if (!changes.some(({ type }) => type === 'refused')) return 'y waits in silence';
      return expectLeader(world.kill('x').run(1_500).campaign('y').run(100), 'y');
    },
  },
  {
    id: 'records-forgotten',
    says: 'a node that gives up names that the voters do not know makes them forget no records',
    run: () => {
      const world = worldWithoutLeader('xyz', SMALL).campaign('x').run(200);
      world.election('x').save('job', bytes('page 7'));
      world.run(100).resign('x').endJob('x').run(300);
      const election = world.election('y');
      for (const name of names(50)) election.campaign(name, 0, '');
      world.run(500);
      for (const name of names(50)) election.resign(name, 'released', world.now('y'));
      for (const name of names(50)) election.jobEnded(name, election.termOf(name));
      world.run(500);
      for (const voter of 'abc') {
        const disk = world.stop(voter).disks.get(voter)!;
        const job = disk.records.get('job')!;
        if (job === undefined) return 'the record was not saved';
        const later = names(LIMIT + 49).slice(50);
        const records = later.map((name, i) => [name, { ...job, term: job.term + 1 + i }] as const);
        const highest = disk.highest + records.length;
        world.disks.set(voter, {
          ...disk,
          highest,
          records: new Map([['job', job], ...records]),
        });
        world.start(voter).run(100);
      }
      world.run(1_000).campaign('z').run(2_000);
      const found = text(world.election('z').load('job').value);
      return found === 'page 7' ? null : 'the saved record is lost';
    },
  },
  {
    id: 'voters-full',
    says: 'the voters can change while there are as many names as there can be (config.P3)',
    run: () => {
      const world = worldWithoutLeader('xy', SMALL);
      for (const name of names(LIMIT)) world.election('x').campaign(name, 0, '');
      world
        .run(5_000)
        .election('a')
        .changeVoters({ add: ['y'] }, world.now('a'));
      const { length } = world.run(5_000).election('a').configuration.voters;
      return length === 4 ? null : 'the voters cannot change';
    },
  },
  {
    id: 'restart-full',
    says: 'a voter can restart in good order while all names that there can be are led and the voters change (restart.R5)',
    run: () => {
      const world = worldWithoutLeader('x', SMALL);
      for (const name of names(LIMIT)) world.election('x').campaign(name, 0, '');
      world
        .run(5_000)
        .election('a')
        .changeVoters({ add: ['y'] }, world.now('a')); // waits for y
      world.run(3_000).stop('b').kill('x').start('b').run(3_000); // throws if b throws
      return null;
    },
  },
  {
    id: 'watched-full',
    says: 'a node that only asks about as many names as it can does not keep others from being led',
    run: () => {
      const world = worldWithoutLeader('xy', { namesMax: LIMIT });
      for (const name of names(LIMIT)) world.election('x').watch(name);
      return expectLeader(world.run(5_000).campaign('y').run(5_000), 'y');
    },
  },
  {
    id: 'record-lead-again',
    says: 'a leader that resigns while a voter restarts finds the saved record when it leads again (record.D2)',
    run: () => {
      const world = worldWithoutLeader('x', { isDurable: true }).drop(between('xc'), copies());
      world.campaign('x').run(100).election('x').save('job', bytes('page 7'));
      // b keeps the name for x, but x hears of that only after it has resigned.
      world.run(20).drop(between('xc'), holds('bx'), copies()).stop('b').start('b').run(50);
      world.resign('x').endJob('x').campaign('x').drop(between('xa'), copies()).run(3_000);
      if (expectLeader(world, 'x') !== null) return 'x does not lead again';
      const found = text(world.election('x').load('job').value);
      return found === 'page 7' ? null : 'the saved record is lost';
    },
  },
];
