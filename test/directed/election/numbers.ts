import { ELECTION_KIND, type ElectionBody } from '../../../src/election/messages.ts';
import type { Directed } from '../directed.ts';
import type { Election } from '../../../src/election/election.ts';
import {
  at,
  bytes,
  ElectionWorld,
  expectLeader,
  type Flight,
  states,
  text,
  worldWithoutLeader,
} from './world.ts';

/** Returns a function that sends messages which a correct process of `from` would not send. */
function forger(world: ElectionWorld, from: string): (to: string, body: ElectionBody) => void {
  let digest = 0;
  world.network = ({ message }) => {
    ({ digest } = message);
    return at(1);
  };
  const { boot } = world.run(300).processes.get(from)!;
  return (to, body) =>
    world.send({
      from,
      to,
      message: { kind: ELECTION_KIND, from, boot, digest, ...body },
      sentUs: world.nowUs,
    });
}

/** Scripts about numbers that are wrong, and about very many messages or records. */
export const NUMBER_SCRIPTS: readonly Directed[] = [
  {
    id: 'clocks-set-back',
    says: 'nodes accept voters whose clocks were set back before all of them restarted (restart.R6)',
    run: () => {
      const voters = ['a', 'b', 'c'];
      const world = new ElectionWorld(voters);
      for (const voter of voters) world.wallMs.set(voter, 3_600_000);
      world.start(...voters, 'x').run(2_500);
      world.kill(...voters).wallMs.clear();
      world.start(...voters).run(3_000);
      return expectLeader(world.campaign('x').run(1_000), 'x');
    },
  },
  {
    id: 'forged-generation',
    says: 'a message with the highest possible generation does not keep voters from voting (restart.R6)',
    run: () => {
      const world = worldWithoutLeader('x');
      const forge = forger(world, 'x');
      for (const to of ['a', 'b', 'c'])
        forge(to, { type: 'registered', seen: null, generation: 2 ** 48 - 1 });
      return expectLeader(world.run(5_000).campaign('x').run(5_000), 'x');
    },
  },
  {
    id: 'forged-highest',
    says: 'a candidate does without a voter that reports an impossible term (candidate.C5)',
    run: () => {
      const world = worldWithoutLeader('x', { isDurable: true }).kill('a');
      world.disks.set('a', { ...world.disks.get('a')!, highest: 2 ** 49 + 2 ** 48 });
      return expectLeader(world.start('a').run(3_000).campaign('x').run(3_000), 'x');
    },
  },
  {
    id: 'first-packet',
    says: 'a session ends after a lease, whatever number its only packet had (session.S8)',
    run: () => {
      const world = worldWithoutLeader('xy').campaign('x').run(100);
      const [forge, ids] = [forger(world, 'x'), new Map<string, number>()];
      for (const to of ['a', 'b'])
        forge(to, { type: 'hello', nonce: 7, former: 0, capabilities: 0, seen: null });
      world.network = ({ from, message }) => {
        if (message.type === 'offer' && message.nonce === 7) ids.set(from, message.id);
        return at(1);
      };
      world.run(5);
      for (const [to, id] of ids)
        forge(to, {
          type: 'packet',
          dozeMs: 0,
          hasBacklog: false,
          id,
          number: 0,
          received: 0,
          before: 0,
          clockMs: 0,
          states: [],
        });
      return expectLeader(world.kill('x').campaign('y').run(5_000), 'y');
    },
  },
  {
    id: 'verified-often',
    says: 'a leader that asks the voters at every moment over a slow path keeps its lease (session.S4)',
    run: () => {
      const world = worldWithoutLeader('x').campaign('x').run(500);
      world.network = () => at(35);
      const { terms } = world.run(1_000);
      world.run(5_000, () => void world.election('x').confirm(world.now('x')));
      return world.terms.length === terms.length
        ? expectLeader(world, 'x')
        : 'x has lost its lease';
    },
  },
  {
    id: 'record-overtaken',
    says: 'a late record of an earlier leader does not replace that of the present one on the disk (record.D1)',
    run: () => {
      const world = worldWithoutLeader('xy', { isDurable: true });
      const [x, y] = ['x', 'y'].map((name) => world.election(name)) as [Election, Election];
      const late: Flight[] = [];
      // c promises the name to x and then to y, and x does not hear that. The record of x is late.
      world.network = (flight) => {
        if (states('ya', 'yb')(flight)) return null;
        if (states('cx')(flight) && world.nowUs > at(2_502)) return null;
        if (!states('xc')(flight) || world.nowUs <= at(2_503)) return at(1);
        late.push(flight);
        return null;
      };
      world.campaign('x').run(1).campaignWithPriority('y', 5).run(10);
      x.save('job', bytes('old'));
      world.run(5).drop(states('xc'));
      world.resign('x').endJob('x');
      for (let i = 0; i < 3_000 && y.termOf('job') === 0; i += 1) world.run(1);
      world.drop(states('xc', 'yb'));
      y.save('job', bytes('new'));
      for (const flight of late) world.send(flight, at(2)); // with the datagram of y
      world.run(20).kill('a', 'c', 'y').drop().start('c').run(4_000).campaign('x').run(1_000);
      return text(x.load('job').value) === 'new' ? null : 'the next leader finds an older record';
    },
  },
  {
    id: 'record-released',
    says: 'a voter that reads a record and the release of its name at once goes on',
    run: () => {
      const world = worldWithoutLeader('x', { isDurable: true }).campaign('x').run(20);
      world.election('x').save('job', bytes('done'));
      world.pause('c').run(4).resign('x').endJob('x').run(4);
      world.resume('c').run(500); // throws if c does
      return expectLeader(world.campaign('x').run(500), 'x');
    },
  },
  {
    id: 'records-at-once',
    says: 'a voter writes the records of many names at once (restart.R4)',
    run: () => {
      const world = worldWithoutLeader('x', { isDurable: true });
      const election = world.election('x');
      const names = Array.from({ length: 200 }, (_, i) => `n${i}`);
      for (const name of names) election.campaign(name, 0, '');
      const { writes } = world.run(1_000);
      for (const name of names) election.load(name);
      const more = world.run(500).writes - writes;
      if (names.some((name) => !election.isSaved(name, 0))) return 'not all records are saved';
      return more <= 100 ? null : `three voters wrote 200 records in ${more} steps`;
    },
  },
];
