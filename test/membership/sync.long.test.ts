import { describe, expect, it } from 'vitest';
import type { MemberUpdate } from '../../src/membership/state/member-update.ts';
import { PAGES_PER_SECOND } from '../../src/membership/limits.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import type { SyncReply, SyncRequest } from '../../src/membership/wire/messages.ts';
import { packetBytes } from '../../src/membership/wire/codec.ts';
import { Cluster } from '../directed/membership/world.ts';
import { SingleNode, addressOf, update } from '../support/single-node.ts';
import * as messages from '../support/messages.ts';

const last = (node: SingleNode): SyncReply =>
  node.sent.findLast(({ message }) => message.kind === Kind.syncReply)!.message as SyncReply;
/** The token that the node gives to `from` for its address. */
function token(node: SingleNode, from: string): number {
  node.from(from).syncRequest();
  const given = last(node).token;
  node.forget();
  return given;
}
const requests = (node: SingleNode): readonly SyncRequest[] =>
  node.sent.flatMap(({ message }) => (message.kind === Kind.syncRequest ? [message] : []));

describe('a sync request', () => {
  it('without a token is answered with a token, in no more bytes than it has', () => {
    const node = new SingleNode(['b', 'c']);
    node.from('b').syncRequest();
    expect(node.log).toEqual(['syncReply token -> b']);
    expect(packetBytes(last(node))).toBeLessThanOrEqual(packetBytes(messages.syncRequest('b')));
  });

  it('that is shorter than its answer gets none, so that nobody gains by a forged source', () => {
    const long = 'n'.repeat(64);
    const cluster = new Cluster();
    const node = cluster.start(long, []);
    const [short, whole] = [
      messages.syncRequest('b', { buckets: new Uint8Array(8) }),
      messages.syncRequest('b'),
    ];
    cluster.record = true;
    cluster.inject(addressOf('b'), node.address, short);
    cluster.inject(addressOf('b'), node.address, whole);
    cluster.run(5);
    expect(cluster.packets.length).toBe(1);
    expect(node.core.counters['sync.too-short']).toBe(1);
    expect(packetBytes(cluster.packets[0]!.message)).toBeLessThanOrEqual(packetBytes(whole));
  });

  it('gets a page only with a recent token for its own address', () => {
    const node = new SingleNode(['b', 'c']);
    const good = token(node, 'b');
    node.from('b', addressOf('c')).syncRequest({ token: good });
    node.from('b').syncRequest({ token: good });
    expect(node.log).toEqual([
      'syncReply token -> c',
      'syncReply page {alive a, alive b, alive c} -> b',
    ]);
    expect(last(node).next).toBe('');
    node.passQuietly(120_001);
    node.forget();
    node.from('b').syncRequest({ token: good });
    expect(node.log).toEqual(['syncReply token -> b']);
  });

  it('is dropped if it speaks for another member or has the wrong number of buckets', () => {
    const node = new SingleNode(['b', 'c']);
    const good = token(node, 'b');
    const b = node.from('b');
    b.syncRequest({ token: good, self: update('c') });
    b.syncRequest({ token: good, self: update('b', { boot: 1 }) });
    b.syncRequest({ token: good, self: update('b', { state: 'left' }) });
    b.syncRequest({ token: good, buckets: new Uint8Array(24) });
    expect(node.log).toEqual([]);
    expect(node.core.counters['sync.malformed']).toBe(4);
  });

  it('gets only members that differ', () => {
    const cluster = new Cluster();
    const all = cluster.grow(40);
    const [x, y] = [all[0]!, all[20]!];
    // A member that only x knows. No news about it is spread any more.
    const hidden = update('hidden', { address: '10.9.9.9:9' });
    cluster.drop = ({ to, message }) =>
      to !== x.address &&
      'updates' in message &&
      message.updates.some(({ name }) => name === 'hidden');
    cluster.inject(
      y.address,
      x.address,
      messages.gossip(y.name, { boot: y.boot, updates: [hidden] }),
    );
    cluster.record = true;
    cluster.runUntil(() => y.state('hidden') === 'alive', 5_000);
    const pages = cluster.packets.flatMap(({ message }) =>
      message.kind === Kind.syncReply &&
      message.status === 'page' &&
      message.members.some(({ name }) => name === 'hidden')
        ? [message]
        : [],
    );
    expect(pages.length).toBeGreaterThan(0);
    // One or two buckets, not all forty members.
    for (const page of pages) expect(page.members.length).toBeLessThan(20);
  });

  it('is answered at a limited rate', () => {
    const node = new SingleNode(['b']);
    const good = token(node, 'b');
    for (let i = 0; i < PAGES_PER_SECOND + 50; i += 1) node.from('b').syncRequest({ token: good });
    expect(node.core.counters['sync-pages.limit']).toBe(50);
  });

  it('admits a newcomer although later pages are at their limit, and warns of nothing', () => {
    const node = new SingleNode(['b']);
    const [good, newcomers] = [token(node, 'b'), token(node, 'c')];
    for (let i = 0; i < PAGES_PER_SECOND + 1; i += 1)
      node.from('b').syncRequest({ token: good, after: 'a' });
    node.forget();
    node.from('c').syncRequest({ token: newcomers });
    expect(node.sent.filter(({ message }) => message.kind === Kind.syncReply)).toMatchObject([
      { to: addressOf('c'), message: { status: 'page' } },
    ]);
    expect(last(node).members.map(({ name }) => name)).toContain('b');
    expect(node.core.members.get('c')?.state).toBe('alive');
    expect(node.core.counters['sync-pages.limit']).toBe(1);
    expect(node.changes.filter(({ type }) => type === 'warning')).toEqual([]);
  });
});

describe('anti-entropy', () => {
  it('sends a request when two digests have differed unchanged for a gossip time, and goes on only if they still differ', () => {
    const node = new SingleNode(['b', 'c']);
    const { digest } = node.nextPing('c');
    node.passQuietly(100);
    node.forget();
    node.from('b').gossip({ digest: 12_345 });
    node.passUs(99_999);
    expect(requests(node)).toEqual([]);
    node.passUs(1);
    expect(requests(node).length).toBe(1);
    expect(requests(node)[0]).toMatchObject({ token: 0, from: 'a' });
    node.from('b').syncReply({ seq: requests(node)[0]!.seq, digest, status: 'token', token: 5 });
    node.passQuietly(500);
    expect(requests(node).length).toBe(1); // the digests are equal by now, so no page is requested
  });

  it('does not start while the digest of the other member still changes', () => {
    const node = new SingleNode(['b', 'c']);
    for (let i = 0; i < 20; i += 1) {
      node.from('b').gossip({ digest: i + 1 });
      node.passQuietly(90);
    }
    expect(requests(node)).toEqual([]);
  });

  it('asks a member less often if its pages bring nothing new', () => {
    const node = new SingleNode(['b', 'c']);
    let asked = 0;
    for (let i = 0; i < 600; i += 1) {
      node.from('b').gossip({ digest: 12_345 });
      node.pass(100, (to, message) => {
        if (message.kind === Kind.ping) node.ack(message);
        if (message.kind !== Kind.syncRequest || to !== addressOf('b')) return;
        asked += 1;
        node.from('b').syncReply({ seq: message.seq, digest: 12_345 });
      });
    }
    expect(asked).toBeGreaterThan(3);
    expect(asked).toBeLessThan(25); // in a minute
  });

  it('asks one member at a time for page after page, and stops if the cursor does not move', () => {
    const node = new SingleNode(['b', 'c']);
    node.from('b').gossip({ digest: 1 });
    node.from('c').gossip({ digest: 2 });
    node.passQuietly(100);
    expect(requests(node).length).toBe(1);
    const to = node.sent.find(({ message }) => message.kind === Kind.syncRequest)!.to;
    const peer = to === addressOf('b') ? 'b' : 'c';
    const reply = (members: MemberUpdate[], next: string): void =>
      node.from(peer).syncReply({ seq: requests(node)[0]!.seq, digest: 1, members, next });
    reply([update('p'), update('q')], 'q');
    expect(requests(node).length).toBe(2);
    expect(requests(node)[1]).toMatchObject({
      after: 'q',
      seq: requests(node)[0]!.seq,
      buckets: requests(node)[0]!.buckets,
    });
    reply([update('r')], 'q');
    expect(requests(node).length).toBe(2);
    expect(node.events).toEqual(['alive p', 'alive q', 'alive r']);
    // That may have been the first page once more, so the second gets its usual three tries.
    node.passQuietly(700);
    expect(requests(node).length).toBe(4);
    reply([update('s')], '');
    expect(node.events.length).toBe(3);
    expect(node.core.counters['sync.unmatched']).toBe(1);
  });

  it('works both ways: the member that is asked also asks, with the token that it was offered', () => {
    const node = new SingleNode(['b', 'c']);
    const good = token(node, 'b');
    node.from('b').syncRequest({ token: good, digest: 4_711 });
    expect(node.log).toEqual([
      'syncReply page {alive a, alive b, alive c} -> b',
      'syncRequest -> b',
    ]);
    expect(requests(node)[0]).toMatchObject({ token: 77 });
  });

  it('finds a difference that the 32-bit digest hides', () => {
    const cluster = new Cluster();
    const all = cluster.grow(3);
    // All headers say that the views are equal, as if the digests collided. Neither n4 nor news of
    // it gets further than its seed.
    cluster.through = (message, receiver) => ({ ...message, digest: receiver.core.digest });
    const between = new Set([all[0]!.address, '10.0.0.4:1']);
    cluster.drop = ({ message, from, to }) =>
      !(between.has(from) && between.has(to)) &&
      ([from, to].includes('10.0.0.4:1') ||
        ('updates' in message && message.updates.some(({ name }) => name === 'n4')));
    cluster.start('n4', [all[0]!.address], { address: '10.0.0.4:1' });
    cluster.run(500);
    expect(all.map((process) => process.state('n4'))).toEqual(['alive', undefined, undefined]);
    expect(cluster.runUntil(() => cluster.agree(), 30_000)).toBe(true);
    expect(all[1]!.core.counters['sync.mismatch']).toBeUndefined();
  });

  it('keeps every packet within the budget, even for 200 members with 500 bytes of tags each', () => {
    const cluster = new Cluster({ seed: 2 });
    const tags = { text: 'x'.repeat(500) };
    const first = cluster.start('m1', [], { tags });
    for (let i = 2; i <= 200; i += 1) {
      cluster.start(`m${i}`, [first.address], { tags });
      cluster.run(2);
    }
    expect(cluster.runUntil(() => cluster.agree(), 30_000)).toBe(true);
    expect(cluster.largest).toBeLessThanOrEqual(1_400);
    expect(cluster.largest).toBeGreaterThan(1_000);
    cluster.start('late', [cluster.processes[99]!.address], { tags });
    expect(cluster.runUntil(() => cluster.agree(), 5_000)).toBe(true);
  });

  it('transfers no update between equal views', () => {
    const cluster = new Cluster();
    cluster.grow(12);
    cluster.record = true;
    cluster.run(30_000);
    const pages = cluster.packets.flatMap(({ message }) =>
      message.kind === Kind.syncReply && message.status === 'page' ? [message] : [],
    );
    expect(pages.length).toBeGreaterThan(12);
    for (const page of pages) expect(page.members).toEqual([]);
  });
});
