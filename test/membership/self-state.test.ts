import { describe, expect, it } from 'vitest';
import { Cluster, type Process, lan } from '../directed/membership/world.ts';
import { SingleNode, addressOf, update } from '../support/single-node.ts';

describe('the state that a node reports about itself', () => {
  it('is reported on each change, with the reasons', () => {
    const node = new SingleNode(['b', 'c', 'd', 'e']);
    const b = node.from('b');
    b.gossips(
      ...['c', 'd', 'e'].map((name) => update(name, { state: 'failed', suspectedBy: ['b'] })),
    );
    expect(node.changes.filter(({ type }) => type === 'self')).toEqual([
      {
        type: 'self',
        state: 'minority',
        reasons: ['3 members are considered failed, and only 2 are running, this node included'],
      },
    ]);
    node.from('d').gossips(update('d', { incarnation: 1_001 }));
    expect(node.core.selfState).toBe('joined');
    b.gossips(
      update('d', { state: 'failed', incarnation: 1_001, suspectedBy: ['b'] }),
      update('b', { state: 'failed', suspectedBy: ['z'] }),
    );
    expect(node.core.selfState).toBe('isolated');
  });

  it('is `alone` while no seed has answered, and `joined` if there are no seeds or as soon as there is another member', () => {
    const cluster = new Cluster();
    const [late, first] = [addressOf('late'), cluster.start('first', [])];
    const alone = cluster.start('alone', [late]);
    cluster.run(2_000);
    expect(first.core.selfState).toBe('joined');
    expect(alone.reported('self').at(-1)).toEqual({
      type: 'self',
      state: 'alone',
      reasons: [`no seed has answered: ${late}`],
    });
    cluster.start('new', [alone.address]);
    cluster.run(1_000);
    expect(alone.core.selfState).toBe('joined');
  });

  it('is `alone` if the names of the seeds have no address yet', () => {
    const node = new SingleNode([], {}, false);
    node.core.join([addressOf('a')], node.nowUs, ['db:7946']);
    node.pass(1_000);
    expect(node.changes.at(-1)).toEqual({
      type: 'self',
      state: 'alone',
      reasons: ['no seed has answered: db:7946'],
    });
  });

  it('is `isolated` if nothing arrives from any member, before any of them is declared failed', () => {
    const node = new SingleNode(['b', 'c', 'd']);
    node.pass(590);
    expect(node.core.health).toBeGreaterThan(0); // it first doubts itself
    node.pass(400);
    expect(node.core.selfState).toBe('isolated');
    expect(node.events.filter((event) => event.startsWith('failed'))).toEqual([]);
    expect(node.changes.findLast(({ type }) => type === 'self')).toMatchObject({
      state: 'isolated',
      reasons: [expect.stringContaining('nothing was heard from any member')],
    });
    node.passQuietly(1_000);
    expect(node.core.selfState).not.toBe('isolated');
  });

  it('is `isolated` soon if the system cannot send to three members and nothing arrives meanwhile', () => {
    for (const heard of [false, true]) {
      const node = new SingleNode(['b', 'c', 'd', 'e', 'f']);
      for (const name of ['b', 'c', 'd'])
        node.core.sendFailed(addressOf(name), 'unreachable', node.nowUs);
      expect(node.core.selfState).toBe('joined'); // a single moment does not count
      if (heard) node.from('e').gossip();
      node.pass(210);
      expect(node.core.selfState).toBe(heard ? 'joined' : 'isolated');
      node.from('f').gossip();
      expect(node.core.selfState).toBe('joined');
    }
  });

  it('is `degraded` while a quarter of all packets are lost, and `joined` again after that', () => {
    const cluster = new Cluster({ config: lan });
    const all = cluster.grow(8);
    const lose = (process: Process): boolean =>
      process.core.explain(process.name, cluster.nowUs).join().includes('packets are lost');
    cluster.run(30_000);
    expect(all.some(lose)).toBe(false);
    cluster.net.lossPerMille = 250;
    cluster.run(30_000);
    for (const process of all) {
      expect(process.core.selfState).toBe('degraded');
      expect(lose(process)).toBe(true);
    }
    cluster.net.lossPerMille = 0;
    cluster.run(60_000);
    for (const process of all) expect(process.core.selfState).toBe('joined');
  });

  it('is explained with its reasons, the lateness of its timers and the limits that were reached', () => {
    const node = new SingleNode(['b'], { membersMax: 3 });
    const b = node.from('b');
    b.gossips(update('c'), update('d'), update('e', { state: 'failed' }));
    b.gossips(
      update('c', { state: 'failed', suspectedBy: ['b'] }),
      update('b', { state: 'failed', suspectedBy: ['z'] }),
    );
    node.core.advance(node.core.nextDeadlineUs + 77_000);
    const text = node.core.explain('a', node.nowUs).join('\n');
    for (const words of [
      'Its state is isolated: all 2 other members are considered failed',
      '77 ms late',
      "'members' was reached 1 times",
    ])
      expect(text).toContain(words);
  });
});
