import type { Directed } from '../directed.ts';
import {
  at,
  between,
  bytes,
  ElectionWorld,
  expectLeader,
  type Rule,
  sent,
  states,
  text,
  worldWithoutLeader,
} from './world.ts';

const votersAt = (world: ElectionWorld, name: string): string =>
  world.election(name).configuration.voters.join('');

const durable = (others: string): ElectionWorld => worldWithoutLeader(others, { isDurable: true });

/** Runs until `name` uses a list with `voter`. */
const untilVotes = (world: ElectionWorld, name: string, voter: string): void => {
  for (let i = 0; i < 8_000 && !votersAt(world, name).includes(voter); i += 1) world.run(1);
};

/** Selects the messages that tell these nodes of a fourth voter. */
const newsTo =
  (...names: readonly string[]): Rule =>
  ({ to, message }) =>
    names.includes(to) && message.type === 'voters' && message.voters.length > 3;

/** Scripts about changes of the voters. */
export const VOTER_SCRIPTS: readonly Directed[] = [
  {
    id: 'changes-unheard',
    says: 'if two nodes change the voters one after the other, and the second has not heard of the first change, the two lists have different numbers (config.P1)',
    run: () => {
      const world = durable('de').drop(newsTo('b', 'c', 'd', 'e'));
      world.election('a').changeVoters({ add: ['d'] }, world.now('a'));
      for (let i = 0; i < 3_000 && votersAt(world, 'a') === 'abc'; i += 1) world.run(1);
      world.drop(({ from, to }) => from === 'a' || to === 'a').run(1_200);
      world.election('b').changeVoters({ add: ['e'] }, world.now('b'));
      world.run(3_000).drop().run(3_000);
      return votersAt(world, 'a') === votersAt(world, 'b')
        ? null
        : 'a and b use different lists of voters';
    },
  },
  {
    id: 'change-during-partition',
    says: 'if the cluster is split while two voters are added, the old and the new voters do not both elect a leader (config.P3)',
    run: () => {
      const world = durable('de').drop(newsTo('a', 'b'));
      world.election('c').changeVoters({ add: ['d', 'e'] }, world.now('c'));
      for (let i = 0; i < 3_000 && votersAt(world, 'c') === 'abc'; i += 1) world.run(1);
      world.run(50); // d and e become voters
      world
        .drop(between('ac', 'ad', 'ae', 'bc', 'bd', 'be'))
        .campaign('a', 'c')
        .run(3_000);
      return expectLeader(world, 'a');
    },
  },
  {
    id: 'stale-voter-list',
    says: 'a node that still uses an old list of voters gets no grants from them (config.P5)',
    run: () => {
      const world = durable('dexy').drop(({ from, to }) => from === 'x' || to === 'x');
      world.election('a').changeVoters({ add: ['d', 'e'] }, world.now('a'));
      world.run(5_000);
      if (votersAt(world, 'c') !== 'abcde') return 'd and e have not become voters';
      const isApart = between('xc', 'xd', 'xe', 'ya', 'yb');
      world.drop(isApart, ({ to, message }) => to === 'x' && message.type === 'voters');
      return expectLeader(world.campaignWithPriority('x', 5).campaign('y').run(2_000), 'y');
    },
  },
  {
    id: 'two-changes-in-a-lease',
    says: 'if the voters change twice within a lease, the second change waits until leases from before the first have ended (config.P6)',
    run: () => {
      const world = durable('dxy').drop(between('xc')).campaign('x').run(300);
      if (expectLeader(world, 'x') !== null) return 'x does not lead with the votes of a and b';
      world.drop(between('xa', 'xb', 'xc', 'xd', 'ya', 'yb')).campaign('y');
      world.election('c').changeVoters({ replace: { a: 'd' } }, world.now('c'));
      return expectLeader(world.run(5_000), 'y');
    },
  },
  {
    id: 'list-late',
    says: 'if a majority hears late of a new list of voters, and until then grants leases under the old one, the next list waits until these leases have ended (config.P1)',
    run: () => {
      const world = durable('dxy').drop(between('xc', 'xd', 'ya', 'yb'), newsTo('a', 'b'));
      world.campaign('x').run(300);
      if (expectLeader(world, 'x') !== null) return 'x does not lead with the votes of a and b';
      world.election('c').changeVoters({ replace: { a: 'd' } }, world.now('c'));
      for (let i = 0; i < 3_000 && votersAt(world, 'c') === 'abc'; i += 1) world.run(1);
      const isApart = between('xc', 'xd', 'ya', 'yb');
      world
        .drop(isApart, between('ac', 'ad', 'bc', 'bd'))
        .campaign('y')
        .run(500);
      world.drop(isApart, between('xa', 'xb')).run(5_000);
      return expectLeader(world, 'y');
    },
  },
  {
    id: 'voters-terms',
    says: 'the voters of a new list know the terms that were used under the list before (config.P7)',
    run: () => {
      const world = durable('dxy').drop(between('xc', 'ya', 'yb'));
      world.election('c').changeVoters({ replace: { a: 'd' } }, world.now('c'));
      world.run(300).campaign('x').run(100);
      if (expectLeader(world, 'x') !== null) return 'x does not lead with the votes of a and b';
      world.resign('x').endJob('x').run(4_000);
      if (votersAt(world, 'c') !== 'bcd') return 'd has not replaced a as a voter';
      return expectLeader(world.campaign('y').run(1_000), 'y');
    },
  },
  {
    id: 'voters-forget',
    says: 'voters without a state directory do not accept a changed list, because they would forget it (config.P8)',
    run: () => {
      const world = worldWithoutLeader('');
      for (const name of ['d', 'e']) world.startWith(name, { isDurable: true });
      world
        .run(2_000)
        .election('c')
        .changeVoters({ replace: { a: 'd', b: 'e' } }, world.now('c'));
      world.run(8_000).kill('a', 'b');
      world
        .drop(between('ac', 'ad', 'ae', 'bc', 'bd', 'be'))
        .start('a', 'b')
        .campaign('a', 'c');
      world.run(3_000); // throws if two nodes lead
      return null;
    },
  },
  {
    id: 'voters-nobody',
    says: 'if a change would remove all voters, at least one of them stays (config.P9)',
    run: () => {
      const world = durable('x');
      world.election('a').changeVoters({ remove: ['a', 'b', 'c'] }, world.now('a'));
      world.run(6_000);
      return votersAt(world, 'a') === '' ? 'a uses a list without voters' : null;
    },
  },
  {
    id: 'voters-forced',
    says: 'forced voters wait until the leases of the former voters are over, and go above their terms, even if the wall clock was set back (config.F1)',
    run: () => {
      const world = durable('xy').drop(between('xa')).campaign('x').run(300);
      if (expectLeader(world, 'x') !== null) return 'x does not lead with the votes of b and c';
      world.kill('b', 'c').wallMs.set('a', -3_600_000);
      world.election('a').forceVoters(['a'], world.now('a'));
      return expectLeader(world.campaign('y').run(3_000), 'y');
    },
  },
  {
    id: 'leader-replaced-as-voter',
    says: 'if a leader is replaced as a voter, it keeps leading, and can be elected again (config.L1)',
    run: () => {
      const world = durable('d').campaign('a').run(300);
      world.election('c').changeVoters({ replace: { a: 'd' } }, world.now('c'));
      world.run(5_000);
      if (world.terms.length > 1 || expectLeader(world, 'a') !== null)
        return 'a has lost its lease';
      if (votersAt(world, 'a') !== 'bcd') return 'd has not replaced a as a voter';
      return expectLeader(world.resign('a').endJob('a').campaign('a').run(300), 'a');
    },
  },
  {
    id: 'promise-old',
    says: 'a candidate does not use promises from before the voters changed (config.P7)',
    run: () => {
      const world = durable('wx');
      world.election('a').changeVoters({ remove: ['b', 'c'] }, world.now('a'));
      world.run(300); // all use the list of the new leader of #voters
      let [voters, changedUs, isLate] = ['abc', -Infinity, false];
      world.network = (flight) => {
        if (between('wa')(flight) || (isLate && sent('wc')(flight))) return null;
        // After each change of the voters, x gets all datagrams of 15 ms at one moment.
        if (flight.to === 'x' && world.nowUs < changedUs + at(15))
          return changedUs + at(15) - world.nowUs;
        return sent('xc')(flight) ? at(2) : at(1);
      };
      world.campaignWithPriority('w', 5).campaign('x').run(300); // b and c elect w, a prefers x
      world.run(4_000, () => {
        world.election('x').confirm(world.now('x')); // x always has something to send
        if (votersAt(world, 'a') !== voters)
          [voters, changedUs] = [votersAt(world, 'a'), world.nowUs];
        isLate ||= world.nowUs > changedUs + at(700) && voters !== 'abc';
      });
      return expectLeader(world, 'x');
    },
  },
  {
    id: 'voters-lease-replaced',
    says: 'a node that changes the voters keeps this right at a voter that was started a second time (session.S7)',
    run: () => {
      const world = durable('xy').drop(between('xc', 'ya'));
      // x leads the change by the votes of a and b, and waits for d, which does not run.
      world.election('x').changeVoters({ add: ['d'] }, world.now('x'));
      world
        .run(1_100)
        .drop(between('xc', 'ya', 'ac', 'bc', 'bx', 'by'))
        .runSecond('b', 5);
      world.drop(between('xc', 'ya', 'ac'), sent('ab')); // x hears of the second process before b
      world.election('y').changeVoters({ add: ['e'] }, world.now('y'));
      world.run(1_500); // throws if two nodes lead the change
      return null;
    },
  },
  {
    id: 'replace-dead',
    says: 'while a dead voter is replaced, the two others need no third one',
    run: () => {
      const world = durable('d').campaign('a').run(100).kill('c').run(1_000);
      world.election('a').changeVoters({ replace: { c: 'd' } }, world.now('a'));
      untilVotes(world, 'a', 'd');
      return expectLeader(world.kill('d').run(10_000), 'a');
    },
  },
  {
    id: 'replaced-meanwhile',
    says: 'a voter that was down while another one was replaced needs only the present voters (config.P7)',
    run: () => {
      const world = durable('d').kill('c').run(1_500);
      world.election('b').changeVoters({ replace: { a: 'd' } }, world.now('b'));
      world.run(15_000).kill('a').run(1_500).kill('b').start('c').run(1_500);
      return expectLeader(world.campaign('d').run(3_000), 'd');
    },
  },
  {
    id: 'grown-forgotten',
    says: 'a voter that joined last and has lost its disk serves again, even if another one is dead (restart.R3)',
    run: () => {
      const world = new ElectionWorld(['a'], { isDurable: true }).start('a').run(1_500);
      const others = { founded: null };
      world.startWith('b', others).startWith('c', others).run(500);
      world.election('a').changeVoters({ add: ['b', 'c'] }, world.now('a'));
      world.run(15_000).kill('b', 'c').disks.delete('c');
      world.startWith('c', others).run(5_000);
      return expectLeader(world.campaign('a').run(3_000), 'a');
    },
  },
  {
    id: 'removed-at-last',
    says: 'a voter is not removed while the others are no majority without it (config.P3)',
    run: () => {
      const world = durable('x').campaign('x').run(100).kill('b').run(1_500);
      world.election('a').changeVoters({ remove: ['c'] }, world.now('a'));
      return expectLeader(world.run(10_000), 'x');
    },
  },
  {
    id: 'list-not-written',
    says: 'nobody begins to change the voters while the disks of a majority are full (config.P8)',
    run: () => {
      const world = durable('x').campaign('x').run(100);
      world.isDiskFull = true;
      world
        .kill('c')
        .run(1_500)
        .election('a')
        .changeVoters({ add: ['x'] }, world.now('a'));
      return expectLeader(world.run(10_000), 'x');
    },
  },
  {
    id: 'replacement-gone',
    says: 'a dead voter stays on the list if the node that should replace it has gone, too (config.P3)',
    run: () => {
      const world = durable('d').kill('c').run(2_000);
      world.election('a').changeVoters({ replace: { c: 'd' } }, world.now('a'));
      world.run(100).kill('d').start('e').run(10_000); // all hear that d has gone
      return votersAt(world, 'a') === 'abc' ? null : `the voters are ${votersAt(world, 'a')}`;
    },
  },
  {
    id: 'voters-back',
    says: 'voters that were replaced, and come back without any memory of it, elect no leader of their own (config.P10)',
    run: () => {
      const world = durable('defx');
      const change = { replace: { a: 'd', b: 'e', c: 'f' } };
      world.election('a').changeVoters(change, world.now('a'));
      world.run(20_000).kill('a', 'b', 'c').campaign('x').run(3_000);
      for (const name of ['a', 'b']) world.disks.delete(name);
      world.start('a', 'b').campaign('a').run(5_000);
      return votersAt(world, 'a') === 'def' ? expectLeader(world, 'x') : 'a uses the old list';
    },
  },
  {
    id: 'records-unasked',
    says: 'when the voters change, nodes that do not become voters ask for no records: there may be hundreds of them (config.P7)',
    run: () => {
      const world = durable('de');
      let asked = 0;
      world.network = ({ from, message }) => {
        if (from === 'e' && message.type === 'recall') asked += 1;
        return at(1);
      };
      world.election('a').changeVoters({ add: ['d'] }, world.now('a'));
      world.run(6_000);
      return asked === 0 ? null : `e has asked ${asked} times`;
    },
  },
  {
    id: 'bids-stay',
    says: 'when the voters change, candidates do not bid anew: there may be thousands of bids (config.P7)',
    run: () => {
      const world = durable('xyd').campaign('x').run(100).campaign('y').run(1_000);
      let told = 0;
      world.network = (flight) => {
        if (states('ya', 'yb', 'yc')(flight)) told += 1;
        return at(1);
      };
      world.election('a').changeVoters({ add: ['d'] }, world.now('a'));
      world.run(6_000);
      return told === 0 ? expectLeader(world, 'x') : `y has told its state ${told} times`;
    },
  },
  {
    id: 'newcomer-unreachable',
    says: 'a node becomes a voter only if it answers the node that changes the voters (config.P3)',
    run: () => {
      const world = durable('d').drop(between('ad'));
      world.election('a').changeVoters({ add: ['d'] }, world.now('a'));
      world.run(10_000);
      return votersAt(world, 'a') === 'abc' ? null : `the voters are ${votersAt(world, 'a')}`;
    },
  },
  {
    id: 'newcomer-restarts',
    says: 'a node becomes a voter only when it can serve at once (config.P3)',
    run: () => {
      const world = new ElectionWorld(['a'], { isDurable: true }).start('a', 'b').run(3_000);
      world
        .campaign('a')
        .run(1_500)
        .election('a')
        .changeVoters({ add: ['b'] }, world.now('a'));
      world
        .run(900)
        .kill('b')
        .startWith('b', { maxLeaseUs: at(3_000) })
        .run(8_000);
      if (votersAt(world, 'a') !== 'ab') return 'b has not become a voter';
      return world.terms.length === 1 ? expectLeader(world, 'a') : 'a has lost its lease';
    },
  },
  {
    id: 'forced-new',
    says: 'forced voters go above the last term, even if most of them are new (config.F1)',
    run: () => {
      const world = durable('').campaign('a').run(100);
      world.startWith('d', { founded: null }).startWith('e', { founded: null }).run(1_500);
      world.kill('b', 'c').run(1_500);
      world.election('a').forceVoters(['a', 'd', 'e'], world.now('a'));
      return expectLeader(world.run(3_000).kill('a').campaign('d').run(3_000), 'd');
    },
  },
  {
    id: 'forced-alone',
    says: 'a node that has never voted goes above the last term when it becomes the only voter by force, even soon after others were forced (config.F1)',
    run: () => {
      const world = durable('d').campaign('a').run(100).kill('b', 'c').run(1_500);
      world.election('a').forceVoters(['a'], world.now('a'));
      world.run(3_000).campaign('a').run(100);
      if (world.leaders().join() !== 'a') return 'a does not lead';
      world.kill('a').run(1_500).election('d').forceVoters(['d'], world.now('d'));
      return expectLeader(world.run(3_000).campaign('d').run(3_000), 'd');
    },
  },
  {
    id: 'forced-stale',
    says: 'forced voters know the latest record and term if one of them does, even if the others had no vote for long (config.F1)',
    run: () => {
      const world = durable('de').campaign('a').run(300);
      world.kill('c').run(1_500);
      world.election('a').changeVoters({ replace: { c: 'd' } }, world.now('a'));
      world.run(8_000).start('c').run(1_000).kill('b').run(1_500);
      world.election('a').changeVoters({ replace: { b: 'e' } }, world.now('a'));
      world.run(8_000).start('b').run(3_000);
      if (votersAt(world, 'a') !== 'ade') return 'd and e have not become voters';
      world.election('a').save('job', bytes('page 7'));
      world.run(500).kill('d', 'e').run(2_000);
      world.election('a').forceVoters(['a', 'b', 'c'], world.now('a'));
      world.network = ({ from, to }) => at(from === 'a' || to === 'a' ? 10 : 1);
      const election = world.campaign('b').run(4_000).election('b');
      if (text(election.load('job').value) !== 'page 7') return 'the saved record is lost';
      return expectLeader(world, 'b');
    },
  },
  {
    id: 'forced-asking',
    says: 'forced voters serve, even if they were asking the former voters for terms (config.F1)',
    run: () => {
      const world = durable('d');
      world.election('a').changeVoters({ add: ['d'] }, world.now('a'));
      untilVotes(world, 'a', 'd');
      world.kill('b', 'c').run(1_000);
      world.election('a').forceVoters(['a', 'd'], world.now('a'));
      return expectLeader(world.run(5_000).campaign('a').run(5_000), 'a');
    },
  },
  {
    id: 'forced-pending',
    says: 'a change that was under way does not go on after an operator has forced voters (config.F1)',
    run: () => {
      const world = durable('defx').kill('b').run(1_500);
      world.election('c').changeVoters({ replace: { b: 'd' } }, world.now('c'));
      world.run(300).election('a').forceVoters(['a', 'e', 'f'], world.now('a'));
      const voters = world.run(20_000).election('a').configuration.voters.join();
      return voters === 'a,e,f' ? null : `the voters are ${voters}`;
    },
  },
];
