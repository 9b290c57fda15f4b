import { describe, expect, it } from 'vitest';
import { Kind } from '../../src/membership/wire/messages.ts';
import { Cluster } from '../directed/membership/world.ts';
import { SingleNode, addressOf, bootOf, update } from '../support/single-node.ts';

describe('strangers', () => {
  it('get answers without news, so that a forged ping causes no larger answer', () => {
    const node = new SingleNode(['b', 'c', 'd']);
    node.from('b').gossips(update('x', { tags: { text: 'x'.repeat(400) } })); // news to spread
    node.forget();
    node.from('stranger', '203.0.113.7:1').ping();
    node.from('c', '203.0.113.8:1').ping(); // a member's name, but from another address
    node.from('c').ping();
    expect(node.log).toEqual([
      'ack -> 203.0.113.7:1',
      'ack -> 203.0.113.8:1',
      'ack {alive x} -> c',
    ]);
  });

  it.each([
    [true, addressOf('x'), true],
    [true, '203.0.113.8:1', false],
    [false, addressOf('x'), false],
  ])('that gossip knows: sealed %s, from %s, read without a ping: %s', (isSealed, from, isRead) => {
    const node = new SingleNode(['b'], { isSealed });
    node.from('b').gossips(update('x'));
    node.from('x', from).gossips(update('y'));
    expect(node.core.members.has('y')).toBe(isRead);
  });

  it('cannot use the node as a relay, and members cannot make it wait for longer than a probe can take', () => {
    const node = new SingleNode(['b', 'c']);
    node.from('stranger').pingReq('b');
    expect(node.log).toEqual([`ping stranger -> ${addressOf('stranger')}`]); // to check the sender
    node.from('c').pingReq('b', { timeoutMs: 0xffff });
    node.passQuietly(1_500, 'b');
    expect(node.log).toContain('nack silent -> c');
  });

  it('are heard once they have answered a ping, even with election messages that came before', () => {
    const node = new SingleNode(['c']);
    const read: string[] = [];
    const receive = (text: string, bytes: number): void =>
      node.core.receiveOther(
        addressOf('b'),
        { from: 'b', boot: bootOf('b') },
        () => bytes,
        () => void read.push(text),
        node.nowUs,
      );
    receive('shorter than a ping', 20);
    expect(node.sent).toEqual([]);
    receive('first', 100);
    receive('second', 100);
    expect(node.pings.map(({ target }) => target)).toEqual(['b']);
    expect(read).toEqual([]);
    node.ack(node.pings[0]!);
    expect(read).toEqual(['first', 'second']);
  });

  it('are ignored if they answer with a wrong number', () => {
    const node = new SingleNode(['c']);
    node.from('b').gossips(update('x'));
    const ping = node.pings[0]!;
    node.ack(ping, { seq: ping.seq ^ 1 });
    node.ack(ping); // a second guess is too late
    expect(node.state('x')).toBeUndefined();
  });

  it('to which the system cannot send do not count for the state of the node', () => {
    const node = new SingleNode(['b', 'c', 'd', 'e', 'f']);
    for (let i = 1; i <= 5; i += 1)
      node.core.sendFailed(`203.0.113.${i}:1`, 'unreachable', node.nowUs);
    for (const name of ['b', 'c', 'd'])
      node.core.sendFailed(addressOf(name), 'unreachable', node.nowUs);
    node.pass(210);
    expect(node.changes.findLast(({ type }) => type === 'self')).toMatchObject({
      state: 'isolated',
      reasons: [expect.stringContaining(' 3 addresses')],
    });
  });
});

describe('failed members', () => {
  it('to which the system cannot send do not count for the state of the node either', () => {
    const node = new SingleNode(['b', 'c', 'd', 'e']);
    node.from('c').gossips(update('b', { state: 'failed' }));
    let asked = 0;
    node.pass(10_000, (to, message) => {
      if (message.kind !== Kind.ping) return;
      if (to !== addressOf('b')) return node.ack(message);
      asked += 1;
      node.core.sendFailed(to, 'unreachable', node.nowUs);
    });
    expect(asked).toBeGreaterThan(20);
    expect(node.core.health).toBe(0);
    expect(node.core.selfState).toBe('joined');
  });

  it('are forgotten if the table is full and new members come, the one that failed first before the others', () => {
    const node = new SingleNode(['b', 'c'], { membersMax: 6 });
    for (const name of ['p', 'q', 'r']) {
      node.pass(10);
      node.from('b').gossips(update(name));
      node.from('b').gossips(update(name, { state: 'failed' }));
    }
    node.forget();
    for (const name of ['s', 't']) node.from('b').gossips(update(name));
    expect(
      node.changes.flatMap((change) => (change.type === 'forgotten' ? [change.member.name] : [])),
    ).toEqual(['p', 'q']);
    expect([...node.core.members.keys()].sort()).toEqual(['a', 'b', 'c', 'r', 's', 't']);
    node.from('b').gossips(update('u'));
    node.from('b').gossips(update('v'));
    expect(node.state('u')).toBe('alive');
    expect(node.state('v')).toBeUndefined(); // there is no failed member left
    expect(node.core.counters['members.limit']).toBe(1);
  });

  it('that come back cause a new warning if the link to them is broken', () => {
    const node = new SingleNode(['b', 'c', 'd']);
    const warned = (): number =>
      node.changes.filter((change) => change.type === 'warning' && change.code === 'one-way-link')
        .length;
    const reachedByOthersOnly = (ms: number): void =>
      node.pass(ms, (to, message) => {
        if (message.kind === Kind.ping && to !== addressOf('b')) node.ack(message);
        if (message.kind === Kind.pingReq && message.target === 'b') {
          const relay = to === addressOf('c') ? 'c' : 'd';
          node.from(relay).ack({ seq: message.seq, answered: message.targetBoot });
        }
      });
    reachedByOthersOnly(5_000);
    expect(warned()).toBe(1);
    node.from('c').gossips(update('b', { boot: bootOf('b') + 1, incarnation: 2_000 }));
    reachedByOthersOnly(5_000);
    expect(warned()).toBe(2);
  });
});

describe('a name that two processes use', () => {
  it('stays with the one that the members know, even if the other one found nobody at first and started alone', () => {
    const cluster = new Cluster();
    const all = cluster.grow(5);
    const healthy = all[1]!;
    let isApart = true;
    cluster.drop = ({ from, to }) =>
      isApart && [from, to].some((address) => address === '127.0.0.1:19999');
    const second = cluster.start('n2', [all[3]!.address], {
      address: '127.0.0.1:19999',
      incarnation: 9_000_000_000_000,
    });
    cluster.run(5_000);
    expect(second.reported('accepted')).toEqual([{ type: 'accepted', by: null }]);
    isApart = false;
    cluster.run(20_000);
    expect(second.reported('rival')).toMatchObject([{ gaveUp: true }]);
    expect(second.core.selfState).toBe('left');
    for (const observer of all)
      expect(observer.core.members.get('n2')).toMatchObject({ boot: healthy.boot, state: 'alive' });
    expect(healthy.reported('rival')).toEqual([]);
  });

  it('is checked again after the node has left and joined again', () => {
    const node = new SingleNode(['b', 'c']);
    const asks = (): void =>
      node.from('b').gossips(update('a', { boot: 99, incarnation: 90_000, address: '10.9.9.9:1' }));
    asks();
    expect(node.pings.filter(({ target }) => target === 'a')).toHaveLength(1);
    node.core.leave(node.nowUs);
    node.passQuietly(2_000);
    node.core.join([addressOf('b')], node.nowUs);
    node.pass(2_000);
    node.forget();
    asks();
    expect(node.pings.filter(({ target }) => target === 'a')).toHaveLength(1);
  });
});
