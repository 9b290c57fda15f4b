import { createSocket } from 'node:dgram';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { createNode } from '../../../src/index.ts';
import type { ClusterNode } from '../../../src/api/cluster-node.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { freePorts } from '../../support/ports.ts';
import { tolerate } from '../../support/promises.ts';
import { localOf } from '../../support/local-node.ts';
import { ROOMY } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

const nodes: ClusterNode[] = [];
afterEach(() => Promise.all(nodes.splice(0).map((node) => node.close({ timeoutMs: 500 }))));

const open = async (
  name: string,
  seeds: string[] = [],
  more: object = {},
): Promise<ClusterNode> => {
  const node = await createNode({
    name,
    bind: '127.0.0.1:0',
    ...ROOMY,
    seeds,
    voters: ['a', 'b', 'c'],
    ...more,
  });
  nodes.push(node);
  return node;
};

describe('createNode over real UDP', () => {
  it('makes a cluster with one leader of three nodes, whose seed is a host name', async () => {
    const a = await open('a');
    const seed = `localhost:${a.self.address.split(':')[1]}`;
    const [b, c] = await Promise.all([open('b', [seed]), open('c', [seed])]);
    const leases = [a, b, c].map((node) => node.campaign('job'));
    const lease = await Promise.any(leases);
    expect(lease.held).toBe(true);
    expect([a, b, c].filter((node) => node.isHeld('job'))).toHaveLength(1);
    for (const campaign of leases) campaign.catch(tolerate('ERR_CLOSED'));
    await lease.release();
  });

  // In virtual time, no clock moves between reading an answer and the next step.
  it(
    'makes a member without elections rest, and wakes it for a lock',
    { tags: 'slow' },
    async () => {
      const a = await open('a', [], { voters: ['a'] });
      const x = await open('x', [a.self.address], { voters: ['a'], maxBlockMs: false });
      const { election, runtime } = localOf(x).driver;
      await expect.poll(() => x.health().ready).toBe(true);
      const isResting = () => {
        localOf(x).driver.run((now) => election.pollVoters(now));
        return election.isPolling(runtime.now());
      };
      await expect.poll(isResting, { interval: 200 }).toBe(true);
      expect(await x.withLock('job', () => 'done', { waitMs: WAIT_MS })).toBe('done');
    },
  );

  it('makes a node that drops random datagrams, counts them by reason, and keeps its lease', async () => {
    const a = await open('a', [], { voters: ['a'] });
    const lease = await a.campaign('job');
    const socket = createSocket('udp4');
    const [, port] = a.self.address.split(':');
    let state = 7;
    const byte = (): number =>
      ((state = (state * 1_103_515_245 + 12_345) % 2_147_483_648) >> 16) & 0xff;
    const count = 3_000;
    for (let i = 0; i < count; i += 1) {
      const bytes = Uint8Array.from({ length: byte() }, byte);
      // Every third one begins like a real datagram.
      if (i % 3 === 0) bytes.set([0xb3, 0x11].slice(0, bytes.length));
      // The callback comes in the same turn, so awaiting only that would block the node's renewals.
      await new Promise<void>((resolve) =>
        socket.send(bytes, Number(port), '127.0.0.1', () => setImmediate(resolve)),
      );
    }
    await expect.poll(() => a.metrics()['wire.dropped'] ?? 0).toBeGreaterThan(count / 2);
    socket.close();
    expect(lease.held).toBe(true);
    const metrics = a.metrics(); // read once, because the node's thread may still be counting
    const reasons = Object.entries(metrics).filter(([name]) => name.startsWith('wire.dropped.'));
    expect(reasons.reduce((sum, [, n]) => sum + n, 0)).toBe(metrics['wire.dropped']);
    expect(reasons.length).toBeGreaterThan(1);
  });

  it('gives a lock without a wait to one node right after another has released it', async () => {
    const a = await open('a');
    const seeds = [a.self.address];
    const all = [a, ...(await Promise.all([open('b', seeds), open('c', seeds)]))];
    for (const node of all) await node.withLock('turns', () => {});
    for (let turn = 0; turn < 150; turn += 1)
      expect(await all[turn % 3]!.withLock('turns', () => turn, { waitMs: 0 })).toBe(turn);
  });

  it("closes the socket of a node's thread before the process exits", async () => {
    const a = await open('a');
    internalsOf(a).backend.releaseAtExit();
    const bound = () => open('b', [], { bind: a.self.address }).then(({ self }) => self.address);
    await expect.poll(bound).toBe(a.self.address);
  });

  const withLock = (node: ClusterNode, work: () => void) => node.withLock('token', work);
  const tryAcquire = async (node: ClusterNode, work: () => void) => {
    const lease = await node.tryAcquire('token', { waitMs: WAIT_MS });
    work();
    await lease!.release();
  };
  it.for([
    ['withLock', 'already waits', withLock],
    ['withLock', 'comes during the release', withLock],
    ['tryAcquire', 'already waits', tryAcquire],
  ] as const)(
    'lets a caller of %s go on before the next one holds the name, if that %s',
    { tags: 'slow' },
    async ([, when, hold]) => {
      const node = await open('a', [], { voters: ['a'] });
      for (let round = 0; round < 200; round += 1) {
        const steps: string[] = [];
        const call = async (who: string) => {
          await hold(node, () => void steps.push(`${who} holds`));
          steps.push(`${who} goes on`);
        };
        const first = call('first');
        if (when !== 'already waits') while (steps.length === 0) await nextTurn();
        await Promise.all([first, call('second')]);
        expect(steps).toEqual(['first holds', 'first goes on', 'second holds', 'second goes on']);
      }
    },
  );

  it.for([
    [
      'withLock',
      (node: ClusterNode, signal: AbortSignal) => node.withLock('turns', () => {}, { signal }),
    ],
    [
      'tryAcquire',
      (node: ClusterNode, signal: AbortSignal) =>
        node.tryAcquire('turns', { signal, waitMs: WAIT_MS }),
    ],
  ] as const)(
    'gives a lock without a wait to one node right after another has cancelled a queued %s',
    { tags: 'slow' },
    async ([, ask]) => {
      const a = await open('a');
      const seeds = [a.self.address];
      const all = [a, ...(await Promise.all([open('b', seeds), open('c', seeds)]))];
      for (const node of all) await node.withLock('turns', () => {});
      for (let turn = 0; turn < 150; turn += 1) {
        const node = all[turn % 3]!;
        const cancel = new AbortController();
        const first = node.withLock('turns', () => turn, { waitMs: 0 });
        const second = ask(node, cancel.signal).catch((error: unknown) => error);
        expect(await first).toBe(turn);
        cancel.abort();
        expect(await second).toBe(cancel.signal.reason);
      }
    },
  );

  it(
    'rejects a cancelled tryAcquire whose wait ends while it withdraws',
    { tags: 'slow' },
    async () => {
      const a = await open('a', [], { voters: ['a'] });
      const b = await open('b', [a.self.address], { voters: ['a'] });
      await a.campaign('taken');
      for (let round = 0; round < 20; round += 1) {
        expect(await b.tryAcquire('taken', { waitMs: 0 })).toBeNull();
        const cancel = new AbortController();
        const attempt = b.tryAcquire('taken', { waitMs: 0, signal: cancel.signal });
        cancel.abort();
        await expect(attempt).rejects.toBe(cancel.signal.reason);
      }
    },
  );

  it('closes the node when its signal aborts, and rejects if it has aborted before', async () => {
    const abort = new AbortController();
    const a = await open('a', [], { signal: abort.signal });
    abort.abort();
    await expect.poll(() => a.isClosed).toBe(true);
    await expect(open('a', [], { signal: abort.signal })).rejects.toBe(abort.signal.reason);
  });

  it('rejects if its signal aborts meanwhile, and leaves no socket open', async () => {
    const abort = new AbortController();
    // The first line of the log comes after the socket was bound.
    const giveUp = (): void => abort.abort(new Error('enough'));
    const logger = { debug: giveUp, info: () => {}, warn: giveUp, error: () => {} };
    const bind = `127.0.0.1:${freePorts()}`;
    await expect(open('a', [], { bind, signal: abort.signal, logger })).rejects.toThrow('enough');
    expect((await open('a', [], { bind })).state).toBe('joined');
  });

  it('rejects with ERR_BIND if the port is in use', async () => {
    const a = await open('a');
    await expect(open('b', [], { bind: a.self.address })).rejects.toMatchObject({
      code: 'ERR_BIND',
      details: { code: 'EADDRINUSE' },
    });
  });
});
