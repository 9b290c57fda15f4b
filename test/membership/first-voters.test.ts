import { describe, expect, it } from 'vitest';
import { createRandom } from '../../src/common/random.ts';
import { Kind, type SyncRequest } from '../../src/membership/wire/messages.ts';
import { Cluster, type Process } from '../directed/membership/world.ts';
import { SingleNode, addressOf, update } from '../support/single-node.ts';

/**
 * Tests of member.J3 with the preset `loopback`: a node asks a seed that is no member again after
 * 0.2 to 5 s.
 */

const met = (process: Process) => process.reported('other-voters');
const hasLeft = (process: Process): boolean => process.core.selfState === 'left';

/**
 * Lets time pass. A process that must leave because of its voters leaves, as `ClusterNode` would
 * make it.
 */
function run(cluster: Cluster, ms: number): void {
  cluster.runUntil(() => {
    for (const process of cluster.processes)
      if (!hasLeft(process) && met(process).some(({ leaves }) => leaves))
        process.core.leave(cluster.nowUs);
    return false;
  }, ms);
}

/** Starts a cluster of the nodes `names`, founded with the voters `list`. */
function founded(cluster: Cluster, list: string, ...names: string[]): Process[] {
  const first = cluster.start(names[0]!, [], { firstVoters: list });
  const all = [
    first,
    ...names.slice(1).map((name) => cluster.start(name, [first.address], { firstVoters: list })),
  ];
  expect(cluster.runUntil(() => cluster.agree(all), 2_000)).toBe(true);
  return all;
}

describe('a node with other first voters', () => {
  it('is refused and told both lists, and the members do not notice it', () => {
    const cluster = new Cluster();
    const all = founded(cluster, 'n1,n2,n3', 'n1', 'n2', 'n3');
    cluster.run(2_000);
    const before = all.map(({ changes }) => changes.length);
    const stray = cluster.start('n4', [all[1]!.address], { firstVoters: 'n4' });
    cluster.run(10_000);
    expect(stray.changes.map(({ change }) => change)).toMatchObject([
      {
        type: 'other-voters',
        by: 'n2',
        address: all[1]!.address,
        ours: 'n4',
        theirs: 'n1,n2,n3',
        leaves: true,
      },
      { type: 'self', state: 'left' },
    ]);
    expect(stray.core.nextDeadlineUs).toBe(Infinity);
    expect(all.map(({ changes }) => changes.length)).toEqual(before);
  });

  it('is also refused by a node that has learned the list from others', () => {
    for (const isFirst of [true, false]) {
      const cluster = new Cluster();
      const one = cluster.start(isFirst ? 'observer' : 'n1', [], {
        firstVoters: isFirst ? '' : 'n1',
      });
      const other = cluster.start(isFirst ? 'n1' : 'observer', [one.address], {
        firstVoters: isFirst ? 'n1' : '',
      });
      expect(cluster.runUntil(() => cluster.agree([one, other]), 1_000)).toBe(true);
      const [voter, observer] = isFirst ? [other, one] : [one, other];
      cluster.kill(voter);
      const second = cluster.start('observer-2', [observer.address]);
      cluster.run(1_000);
      const stray = cluster.start('n2', [second.address], { firstVoters: 'n2' });
      cluster.run(1_000);
      expect(met(stray)).toMatchObject([
        { by: 'observer-2', ours: 'n2', theirs: 'n1', leaves: true },
      ]);
    }
  });

  it('leaves even if the cluster answers late, or asks it first', () => {
    for (const asks of ['newcomer', 'cluster']) {
      const cluster = new Cluster();
      const old = cluster.start('n1', asks === 'cluster' ? ['127.0.0.1:7000'] : [], {
        firstVoters: 'n1',
      });
      cluster.run(20_000);
      cluster.drop = () => asks === 'newcomer';
      const stray = cluster.start('n2', asks === 'cluster' ? [] : [old.address], {
        firstVoters: 'n1,n2,n3',
        address: '127.0.0.1:7000',
      });
      run(cluster, 1_000);
      expect(stray.joined).toBe(true); // alone
      cluster.drop = () => false;
      run(cluster, 10_000);
      expect(hasLeft(stray), asks).toBe(true);
      expect(hasLeft(old), asks).toBe(false);
    }
  });

  it('leaves even if it has joined others with its own list before the cluster answers', () => {
    const cluster = new Cluster();
    const seeds = ['127.0.0.1:7001', '127.0.0.1:7002', '127.0.0.1:7003'];
    const old = cluster.start('n1', seeds, { firstVoters: 'n1', address: seeds[0]! });
    cluster.run(20_000);
    cluster.pause(old);
    const late = [2, 3].map((i) =>
      cluster.start(`n${i}`, seeds, { firstVoters: 'n1,n2,n3', address: seeds[i - 1]! }),
    );
    run(cluster, 200);
    expect(late.every(({ joined }) => joined)).toBe(true);
    cluster.resume(old);
    run(cluster, 10_000);
    expect(late.map(hasLeft)).toEqual([true, true]);
    expect(hasLeft(old)).toBe(false);
  });

  it('does not prevent a restarted node from returning to its cluster, even if it answers first', () => {
    const cluster = new Cluster();
    const all = founded(cluster, 'n1,n2,n3', 'n1', 'n2', 'n3');
    cluster.run(5_000);
    const stray = cluster.start('n4', [], { firstVoters: 'n4' });
    cluster.run(100);
    cluster.kill(all[2]!);
    cluster.net.jitterUs = 0;
    const again = cluster.start('n3', [stray.address, all[0]!.address], {
      firstVoters: 'n1,n2,n3',
      address: all[2]!.address,
    });
    run(cluster, 10_000);
    expect(again.reported('accepted')).toMatchObject([{ by: 'n1' }]);
    expect(hasLeft(again)).toBe(false);
    expect(hasLeft(stray)).toBe(true); // because the restarted node asked it, and it asked back
  });

  it.each([0, 100])(
    'leaves or stays, so that only one list is left in the end, with %i of 1,000 datagrams lost',
    { tags: 'slow' },
    (lossPerMille) => {
      for (let seed = 1; seed <= 150; seed += 1) {
        const cluster = new Cluster({ seed, net: { lossPerMille, jitterUs: 2_000 } });
        const random = createRandom(seed);
        const addresses = Array.from({ length: 5 }, (_, i) => `127.0.0.1:${7001 + i}`);
        const lists = ['n1', 'n2', 'n1,n2,n3', ''];
        const spreadMs = [1, 300, 2_000][seed % 3]!;
        const drawn = addresses.map(() => lists[random.below(lists.length)]!);
        for (const [i, address] of addresses.entries()) {
          cluster.start(`n${i + 1}`, seed % 2 === 0 ? addresses : addresses.slice(0, 1), {
            firstVoters: drawn[i]!,
            address,
          });
          run(cluster, random.below(spreadMs));
        }
        run(cluster, 30_000);
        const voting = cluster.processes.filter(
          (process, i) => drawn[i] !== '' && !hasLeft(process),
        );
        expect(voting.length > 0 || drawn.every((list) => list === ''), `seed ${seed}`).toBe(true);
        expect(
          new Set(voting.map((process) => drawn[cluster.processes.indexOf(process)])).size,
          `seed ${seed}`,
        ).toBeLessThan(2);
        for (const process of voting)
          for (const other of voting)
            expect(process.state(other.name), `seed ${seed}`).toBe('alive');
      }
    },
  );
});

it('a cluster that has just started does not give way to a single older node that none of its members asks', () => {
  const cluster = new Cluster();
  const stray = cluster.start('n4', ['127.0.0.1:7001'], { firstVoters: 'n4' });
  cluster.run(120_000);
  const first = cluster.start('n1', [], { firstVoters: 'n1,n2,n3', address: '127.0.0.1:7001' });
  const all = [
    first,
    ...['n2', 'n3'].map((name) =>
      cluster.start(name, [first.address], { firstVoters: 'n1,n2,n3' }),
    ),
  ];
  run(cluster, 30_000);
  expect(all.filter(hasLeft)).toEqual([]);
  expect(met(stray).length).toBeGreaterThan(0);
});

it('two clusters that have existed separately for long stay separate, and warn', () => {
  const cluster = new Cluster();
  const one = founded(cluster, 'n1,n2', 'n1', 'n2');
  const other = founded(cluster, 'n3,n4', 'n3', 'n4');
  cluster.run(61_000);
  other[0]!.core.join([one[0]!.address], cluster.nowUs);
  run(cluster, 20_000);
  expect(met(other[0]!)[0]).toMatchObject({ ours: 'n3,n4', theirs: 'n1,n2', leaves: false });
  expect(cluster.processes.filter(hasLeft)).toEqual([]);
  expect([cluster.agree(one), cluster.agree(other)]).toEqual([true, true]);
});

it('a seed admits a node that has learned the voters from another seed while it asked', () => {
  const node = new SingleNode([], {}, false);
  node.core.join([addressOf('b'), addressOf('c')], node.nowUs);
  const [toB, toC] = node.sent.map(({ message }) => message as SyncRequest);
  node.from('b').syncReply({
    seq: toB!.seq,
    status: 'voters',
    token: toB!.offer,
    voters: 'b,c,d',
    ageMs: 5_000,
  });
  const page = { seq: toC!.seq, members: [update('c')], ageMs: 5_000 };
  node.from('c').syncReply(page); // answers the request without voters
  expect(node.core.selfState).toBe('joining');
  node.from('c').syncReply(page);
  expect(node.changes[0]).toEqual({ type: 'accepted', by: 'c' });
});

describe('a forged refusal', () => {
  const refuse = (
    node: SingleNode,
    seq: number,
    status: 'voters' | 'refused',
    token: number,
  ): void =>
    node.from('b').syncReply({
      seq,
      status,
      token,
      rival: status === 'refused' ? addressOf('z') : null,
      voters: 'b',
      ageMs: 0xffff_ffff,
    });

  it.each(['voters', 'refused'] as const)(
    '(%s) does not make a node leave, because it lacks the number from the request',
    (status) => {
      const node = new SingleNode(['b'], {}, false, 'a');
      node.core.join([addressOf('b')], node.nowUs);
      const asked = (): SyncRequest =>
        node.sent.findLast(({ message }) => message.kind === Kind.syncRequest)!
          .message as SyncRequest;
      for (const ms of [0, 5_000]) {
        node.pass(ms);
        for (let i = 0; i < 5; i += 1) refuse(node, asked().seq, status, asked().offer ^ 1);
        node.pass(1_000);
      }
      expect(node.core.selfState).not.toBe('left');
      expect(
        node.changes.some(
          ({ type }) => type === 'refused' || type === 'other-voters' || type === 'rival',
        ),
      ).toBe(false);
      const before = asked();
      while (asked() === before) node.pass(10);
      refuse(node, asked().seq, status, asked().offer);
      expect(
        node.changes.some(
          ({ type }) => type === 'refused' || type === 'other-voters' || type === 'rival',
        ),
      ).toBe(true);
    },
  );
});

describe('another cluster at an address that no user gave', () => {
  /** Starts a node that has no seeds but `guesses`, as `Seeds` would describe it. */
  function start(
    cluster: Cluster,
    name: string,
    list: string,
    origin: 'remembered' | 'discovered',
    guesses: string[],
    address?: string,
  ) {
    const process = cluster.start(name, ['127.0.0.1:1'], { firstVoters: list, address });
    process.core.join(guesses, cluster.nowUs, [], () => origin);
    return process;
  }

  it.each([
    ['remembered', 'n1,n2,n3', 'other', false],
    ['remembered', 'n1,n2,n3', 'n3', false],
    ['remembered', '#1 n1', '#2 other', false],
    ['discovered', 'n1,n2,n3', 'other', false],
    ['discovered', 'n1,n2', 'n1,n2,n3', true],
    ['discovered', 'n1', '#2 n1', true],
    ['discovered', '#1 n1', '#2 other', true],
  ] as const)(
    '%s, with %s here and %s there: a starting node leaves: %s',
    (origin, ours, theirs, leaves) => {
      const cluster = new Cluster();
      const other = cluster.start('other', [], { firstVoters: theirs });
      cluster.run(5_000);
      const node = start(cluster, 'n1', ours, origin, [other.address]);
      run(cluster, 10_000);
      expect(met(node)[0]).toMatchObject({ theirs, leaves });
      expect([hasLeft(node), node.joined, hasLeft(other)]).toEqual([leaves, !leaves, false]);
      expect([node.core.others, other.core.others]).toEqual([0, 0]);
    },
  );

  it('does not leave because an older cluster has guessed its address', () => {
    const cluster = new Cluster();
    const old = start(cluster, 'n1', 'n1', 'remembered', ['127.0.0.1:7000']);
    cluster.run(20_000);
    const young = cluster.start('other', [], { firstVoters: 'other', address: '127.0.0.1:7000' });
    run(cluster, 20_000);
    expect(met(old)[0]).toMatchObject({ by: 'other', leaves: false });
    expect(hasLeft(young)).toBe(false);
  });

  it.each([0, 300, 1_000, 3_000, 10_000])(
    'stays apart if it takes the address of a member that crashed %i ms ago',
    (afterMs) => {
      const cluster = new Cluster();
      const all = founded(cluster, 'n1,n2,n3', 'n1', 'n2', 'n3', 'n4');
      cluster.run(70_000);
      const gone = all.pop()!;
      cluster.kill(gone);
      cluster.run(afterMs);
      const young = start(cluster, 'other', 'other', 'discovered', [], gone.address);
      run(cluster, 30_000);
      expect([...all, young].filter(hasLeft)).toEqual([]);
      expect([...young.core.members.keys()]).toEqual(['other']);
      for (const { core } of all) expect(core.members.has('other')).toBe(false);
    },
  );
});
