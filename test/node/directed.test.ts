import { describe, expect, it } from 'vitest';
import { FencingGate, type Lease } from '../../src/index.ts';
import { ElectionWorld } from '../directed/election/world.ts';
import { TestMachines, threeVoters } from '../support/machines.ts';
import { tolerate } from '../support/promises.ts';
import { localOf } from '../support/local-node.ts';

const abc = ['a', 'b', 'c'];

describe('scripts about the end of a tenure', () => {
  it('the release messages of a leader that ends by itself release the name after the drain, and not before', async () => {
    const { world, a, b } = await threeVoters();
    const first = a.campaign('job');
    await world.run(2_000);
    await first;
    void b.campaign('job');
    await world.run(500);
    const { election, wire } = localOf(a).driver;
    for (const { to, message } of election.releaseMessages(200)) wire.send(message, to);
    world.kill('a');
    await world.run(200);
    expect(world.leader('job')).toBe(null);
    await world.run(20);
    expect(world.leader('job')).toBe('b');
  });

  it('if a resource has seen a higher term and a leader reports it, the next leader takes a term above that one', async () => {
    const world = new TestMachines();
    const gate = new FencingGate();
    // A former leader wrote with this term. Its clock ran ahead, and all voters have forgotten its
    // terms.
    gate.admit({ name: 'job', term: 2 ** 45 });
    const nodes = abc.map((name) => world.start(name, { voters: abc }).node);
    await world.run(500);
    let stale = 0;
    for (const node of nodes) {
      void node.lead('job', async ({ name, term, signal, reportStale }) => {
        try {
          gate.admit({ name, term });
        } catch (error) {
          tolerate('ERR_STALE_TERM')(error);
          stale += 1;
          reportStale((error as { details: { seen: number } }).details.seen);
        }
        await new Promise((resolve) =>
          signal.aborted ? resolve(null) : signal.addEventListener('abort', resolve),
        );
      });
    }
    await world.run(4_000);
    const leader = world.leader('job')!;
    expect(leader).not.toBeNull();
    expect(stale).toBeGreaterThanOrEqual(1);
    expect(stale).toBeLessThanOrEqual(3); // each node finds out at most once
    // The present leader has written with a higher term.
    expect(() => gate.admit({ name: 'job', term: 2 ** 45 })).toThrow(
      expect.objectContaining({ code: 'ERR_STALE_TERM' }),
    );
  });
});

describe('scripts about clocks that are out of bounds', () => {
  /**
   * Makes `a` lead while the clocks run at these rates. Returns which node warned of which clock.
   */
  const warned = (rates: Readonly<Record<string, number>>): string[] => {
    const world = new ElectionWorld(abc, { driftPpm: 50_000 });
    for (const [name, ppm] of Object.entries(rates)) world.ratePpm.set(name, ppm);
    world
      .start(...abc)
      .run(2_000)
      .campaign('a')
      .run(158_000);
    expect(world.leaders()).toEqual(['a']);
    return abc.flatMap((name) =>
      world
        .changes(name)
        .flatMap((change) =>
          change.type === 'warning' && change.code === 'clock-rate'
            ? [`${name}: ${change.details['peer']}`]
            : [],
        ),
    );
  };

  it(
    'a clock that drifts beyond the bound causes a warning with the name of its node, and others do not',
    { tags: 'slow' },
    () => {
      expect(warned({ c: 80_000 })).toContain('a: c');
      expect(warned({ c: 20_000 })).toEqual([]);
    },
  );

  it('a leader whose virtual machine was frozen with all its clocks learns only from the voters that its lease is over', async () => {
    // By the clocks of the frozen machine the lease still holds, but the voters have given the name
    // to another node.
    const world = new TestMachines();
    const [a, b] = abc.map((name) => world.start(name, { voters: abc }).node);
    await world.run(500);
    const leading = a!.campaign('job');
    await world.run(2_000);
    const lease = await leading;
    const next = b!.campaign('job');
    world.pause('a');
    await world.run(1_500);
    await next;
    world.machine('a').thaw();
    expect(lease.held).toBe(true); // wrong, but nothing on that host shows it
    const lost: unknown[] = [];
    a!.on('lost', ({ reason, overrunMs }) => lost.push(reason, overrunMs));
    const verified = lease.verify().then(
      () => 'leads',
      (error: { code: string }) => error.code,
    );
    await world.run(50);
    expect(lease.held).toBe(false); // the voters do not know its sessions any more
    await world.run(1_000);
    expect(await verified).toBe('ERR_NOT_LEADER');
    expect(lost).toEqual(['no-quorum', 0]);
  });
});

describe('scripts about semaphores', () => {
  it('two slots have at most two holders among five nodes, even if a holder crashes while the cluster is split', async () => {
    const names = ['a', 'b', 'c', 'd', 'e'];
    const world = new TestMachines();
    const holders = new Map<string, Lease>();
    for (const name of names) {
      const { node, opened } = world.start(name, { voters: names });
      const hold = async (): Promise<void> => {
        for (;;) {
          const lease = await node.acquireSlot('disk', 2);
          expect(holders.has(name), `${name} holds two slots`).toBe(false);
          holders.set(name, lease);
          await new Promise((resolve) => lease.signal.addEventListener('abort', resolve));
          holders.delete(name);
          await lease.release();
        }
      };
      void opened.then(hold);
    }
    let most = 0;
    const run = async (ms: number): Promise<string[]> => {
      for (let passed = 0; passed < ms; passed += 5) {
        await world.run(5);
        const held = [...holders].filter(([, lease]) => lease.held);
        most = Math.max(most, held.length);
        expect(
          held.length,
          held.map(([name, { token }]) => `${name} ${token}`).join(', '),
        ).toBeLessThanOrEqual(2);
        expect(new Set(held.map(([, { name }]) => name)).size).toBe(held.length);
      }
      return [...holders].filter(([, lease]) => lease.held).map(([name]) => name);
    };
    const before = await run(4_000);
    expect(before).toHaveLength(2);
    const [cut, dies] = before;
    // This side has one holder and one other node.
    const left = [cut!, names.find((name) => !before.includes(name))!];
    world.link = (from, to) => left.includes(from) === left.includes(to);
    world.kill(dies!);
    holders.delete(dies!);
    // Two nodes run on each side, so neither has a majority of the five voters.
    expect(await run(4_000)).toEqual([]);
    world.link = () => true;
    const after = await run(4_000);
    expect(after).toHaveLength(2);
    expect(after).not.toContain(dies);
    expect(most).toBe(2);
  });
});
