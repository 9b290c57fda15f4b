import { describe, expect, it } from 'vitest';
import type { NodeOptions } from '../../../src/node/options/options.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import type { ClusterNode } from '../../../src/api/cluster-node.ts';
import { TestMachines } from '../../support/machines.ts';
import { stateOf, tolerate } from '../../support/promises.ts';
import { localOf } from '../../support/local-node.ts';

/** Calls that interleave: from within events, during the next lease, and while the node closes. */

const voters = ['a', 'b', 'c'];

async function three(
  options: NodeOptions = {},
): Promise<{ world: TestMachines; a: ClusterNode; b: ClusterNode; c: ClusterNode }> {
  const world = new TestMachines();
  const started = voters.map((name) => world.start(name, { voters, ...options }));
  await world.run(500);
  await Promise.all(started.map(({ opened }) => opened));
  const [a, b, c] = started.map(({ node }) => node) as [ClusterNode, ClusterNode, ClusterNode];
  return { world, a, b, c };
}

async function alone(): Promise<{ world: TestMachines; node: ClusterNode }> {
  const world = new TestMachines();
  const { node, opened } = world.start('a', { voters: ['a'] });
  await world.run(2_000);
  await opened;
  return { world, node };
}

const apart =
  (name: string) =>
  (from: string, to: string): boolean =>
    from !== name && to !== name;
/**
 * Wins a lease and cuts `a` off until it has run out. The lease is released when its signal aborts.
 */
async function loseByACut(world: TestMachines, a: ClusterNode): Promise<void> {
  const won = a.campaign('job');
  await world.run(2_000);
  const lease = await won;
  lease.signal.addEventListener('abort', () => void lease.release());
  world.link = apart('a');
  await world.run(3_000);
}
const untilAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve()));

describe('the leases of a node', () => {
  it('are separate: a late release of an earlier one does not release the next one for the same name', async () => {
    const { world, a, b } = await three();
    const first = a.campaign('job');
    await world.run(2_000);
    const earlier = await first;
    world.link = apart('a');
    await world.run(2_000);
    world.link = () => true;
    const second = a.campaign('job');
    await world.run(3_000);
    const later = await second;
    expect([earlier.held, later.held]).toEqual([false, true]);
    let next: Lease | null = null;
    void b.campaign('job').then((lease) => (next = lease));
    await world.run(500);
    later.resign(); // its work goes on
    await world.run(100);
    void earlier.release();
    await world.run(300);
    expect(next).toBe(null);
    void later.release();
    await world.run(300);
    expect(next).not.toBe(null);
  });

  it('are told apart by their terms: only the job of the present one counts as running', async () => {
    const { world, a } = await three();
    const terms: number[] = [];
    void a.lead('job', ({ term, signal }) => {
      terms.push(term);
      return untilAborted(signal);
    });
    await world.run(2_000);
    world.pause('a');
    await world.run(2_000);
    world.resume('a');
    await world.run(3_000);
    expect(terms).toHaveLength(2);
    // Otherwise `releaseOnExit` would release the name while its job runs.
    expect(terms.map((term) => localOf(a).isRunning('job', term))).toEqual([false, true]);
  });

  it('are all reported as lost, even if a thousand end at once and each is released when its signal aborts', async () => {
    const { world, node } = await alone();
    const [held, lost] = [[] as string[], [] as string[]];
    node.on('lost', ({ election }) => lost.push(election));
    for (let i = 0; i < 1_000; i += 1)
      void node.campaign(`job-${i}`).then((lease) => {
        held.push(lease.name);
        lease.signal.addEventListener('abort', () => void lease.release());
      });
    for (let i = 0; i < 100 && held.length < 1_000; i += 1) await world.run(50);
    expect(held).toHaveLength(1_000);
    world.pause('a');
    await world.run(2_000);
    world.resume('a');
    await world.run(1_000);
    expect(lost.toSorted()).toEqual(held.toSorted());
  });

  it('take up no place after they have run out, if the node is no candidate any more', async () => {
    const { world, a } = await three();
    await loseByACut(world, a);
    expect(localOf(a).driver.election.candidacyOf('job')!.isIdle).toBe(true);
    expect(a.explain('job').join()).toContain('is not a candidate');
  });
});

describe('a second `lead` for the same name', () => {
  it('is rejected while the node is unhealthy', async () => {
    const { world, a } = await three();
    let isWell = false;
    const first = a.lead('job', ({ signal }) => untilAborted(signal), { isHealthy: () => isWell });
    await world.run(1_000);
    expect(await stateOf(a.lead('job', () => {}))).toBe('rejected ERR_BUSY');
    expect(await stateOf(a.campaign('job'))).toBe('rejected ERR_BUSY');
    isWell = true;
    await world.run(2_000);
    expect([await stateOf(first), world.leader('job')]).toEqual(['pending', 'a']);
  });

  it('is rejected while the first job outlives its lease', async () => {
    const { world, a } = await three();
    let running = 0;
    const job = (): Promise<void> => {
      running += 1;
      return new Promise(() => {});
    };
    void a.lead('job', job);
    await world.run(2_000);
    world.link = apart('a');
    await world.run(2_000);
    world.link = () => true;
    const second = a.lead('job', job);
    second.catch(tolerate('ERR_BUSY'));
    await world.run(3_000);
    expect([await stateOf(second), running]).toEqual(['rejected ERR_BUSY', 1]);
  });
});

describe('a listener that calls the node', () => {
  it('can abort the campaign on `elected`, and the campaign still resolves with the lease', async () => {
    const { world, a } = await three();
    const abort = new AbortController();
    a.on('elected', () => abort.abort(new Error('enough')));
    const won = a.campaign('job', { signal: abort.signal });
    await world.run(2_000);
    const lease = await won;
    expect([abort.signal.aborted, lease.held]).toEqual([true, true]);
    await Promise.all([lease.release(), world.run(100)]);
    expect(world.leader('job')).toBe(null);
  });

  it('gets the same promise if it calls `close` while the node closes', async () => {
    const { world, a } = await three();
    const led = a.lead('job', ({ signal }) => untilAborted(signal));
    await world.run(2_000);
    let inner: Promise<void> | null = null;
    a.on('lost', () => (inner ??= a.close()));
    const outer = a.close();
    expect(inner).toBe(outer);
    await world.run(1_000);
    expect([await stateOf(outer), await stateOf(led)]).toEqual(['resolved', 'resolved']);
  });
});

describe('a node that closes', () => {
  it('resolves `lead` even if it is unhealthy, and also if `lead` is called after the close', async () => {
    const { world, a, b } = await three();
    let isWell = true;
    let end = (): void => {};
    const led = a.lead('job', () => new Promise<void>((resolve) => (end = resolve)), {
      isHealthy: () => isWell,
    });
    await world.run(2_000);
    void b.campaign('job');
    await world.run(500);
    isWell = false;
    await world.run(1_000);
    const closed = a.close({ timeoutMs: 500 });
    await world.run(1_000);
    await closed;
    expect(await stateOf(led)).toBe('resolved');
    end(); // after the close, which did not wait that long
    expect(await stateOf(a.lead('other', () => {}, { isHealthy: () => false }))).toBe('resolved');
  });

  it('resolves `perPartition.lead` even if the job has not ended', async () => {
    const world = new TestMachines();
    const { node } = world.start('a');
    await world.run(500);
    let end = (): void => {};
    const led = node.perPartition.lead(
      'cache',
      ({ resign }) =>
        new Promise<void>((resolve) => {
          end = resolve;
          resign();
        }),
    );
    await world.run(4_000);
    const closed = node.close({ timeoutMs: 300 });
    await world.run(1_000);
    await closed;
    end();
    expect(await stateOf(led)).toBe('resolved');
  });

  it('begins no job of `perPartition` any more, and leaves its elections to other nodes', async () => {
    const world = new TestMachines();
    const [a, b, c] = voters.map((name) => world.start(name, { voters }).node) as [
      ClusterNode,
      ClusterNode,
      ClusterNode,
    ];
    await world.run(4_000);
    // Because of this job, the close takes as long as it may.
    void a.lead('slow', () => new Promise<void>(() => {}));
    const before = b.perPartition.campaign('cache', { priority: 1 });
    await world.run(4_000);
    const stood = a.perPartition.campaign('cache', { priority: 5 });
    stood.catch(tolerate('ERR_CLOSED'));
    let next = 0;
    void c.perPartition.campaign('cache', { priority: 0 }).then(() => (next = world.nowUs));
    let runs = 0;
    const turns = a.perPartition.lead('turns', () => void (runs += 1), { stableAfterMs: 100 });
    for (let i = 0; i < 400 && runs === 0; i += 1) await world.run(5);
    await world.run(1_000);
    runs = 0;
    const led: string[] = [];
    const closing = a.close({ timeoutMs: 5_000 });
    a.on('partition', ({ change, election }) => void (change === 'elected' && led.push(election)));
    expect(await stateOf(a.perPartition.campaign('late'))).toBe('rejected ERR_CLOSED');
    await world.run(100);
    const releasedUs = world.nowUs;
    void (await before).release();
    await world.run(8_000);
    await closing;
    expect([runs, led]).toEqual([0, []]);
    expect(next).toBeGreaterThan(0);
    expect(next - releasedUs).toBeLessThan(2_000_000);
    expect([await stateOf(stood), await stateOf(turns)]).toEqual([
      'rejected ERR_CLOSED',
      'resolved',
    ]);
  });

  it('rejects changes of the voters once it has closed', async () => {
    const { world, a } = await three();
    const closed = a.close();
    await world.run(1_000);
    await closed;
    expect(await stateOf(a.changeVoters({ remove: ['c'] }))).toBe('rejected ERR_CLOSED');
    expect(() => a.forceVoters(['a'])).toThrow(expect.objectContaining({ code: 'ERR_CLOSED' }));
  });

  it('resolves all calls of `next` that wait for the same `observe` iterator', async () => {
    const { world, a } = await three();
    const reader = a.observe('job');
    await reader.next();
    const waiting = [reader.next(), reader.next(), reader.next()];
    void a.campaign('job');
    await world.run(2_000);
    const closed = a.close();
    await world.run(6_000);
    await closed;
    expect(await Promise.all(waiting.map(stateOf))).toEqual(['resolved', 'resolved', 'resolved']);
  });
});

describe('a duration that is not a number', () => {
  it('is rejected, and does not stop the timers of the node', async () => {
    const { world, node } = await alone();
    const won = node.campaign('job');
    await world.run(500);
    const lease = await won;
    expect(await stateOf(node.tryAcquire('other', { waitMs: Number.NaN }))).toBe(
      'rejected ERR_OPTIONS',
    );
    expect(await stateOf(node.close({ timeoutMs: Number.NaN }))).toBe('rejected ERR_OPTIONS');
    await world.run(5_000);
    expect(lease.held).toBe(true);
  });
});

describe('readiness', () => {
  it('of a restarted voter without a state directory begins when it votes', async () => {
    const { world, a, b } = await three();
    await world.run(1_000);
    expect([a, b].map((node) => node.health().ready)).toEqual([true, true]);
    world.kill('b');
    await world.run(100);
    const { node, opened } = world.start('b', { voters });
    await world.run(200);
    await opened;
    expect(node.health()).toMatchObject({
      ready: false,
      reasons: [expect.stringContaining('this voter has just started') as string],
    });
    await world.run(600);
    expect(localOf(node).driver.election.isServing(localOf(node).driver.runtime.now())).toBe(true);
    expect(node.health()).toMatchObject({ ready: true, reasons: [] });
  });

  it.each([
    ['then there is always a leader', true],
    ['otherwise nobody leads for a while', false],
  ])(
    'is what a rolling restart of voters without state directories must wait for: %s',
    async (_, isGated) => {
      const { world } = await three();
      const lead = (name: string): void =>
        void world.node(name).lead('job', ({ signal }) => untilAborted(signal));
      for (const name of voters) lead(name);
      await world.run(2_000);
      let [gapMs, longestMs] = [0, 0];
      const run = async (ms: number): Promise<void> => {
        for (let i = 0; i < ms; i += 10) {
          await world.run(10);
          gapMs = world.leader('job') === null ? gapMs + 10 : 0;
          longestMs = Math.max(longestMs, gapMs);
        }
      };
      for (const name of ['b', 'c', 'b', 'c']) {
        const closed = world.node(name).close();
        await run(200);
        // A voter that the quorum needs first waits for other nodes' drains to begin.
        if (!world.node(name).isClosed) await run(100);
        await closed;
        world.kill(name);
        const { node } = world.start(name, { voters });
        lead(name);
        for (
          let i = 0;
          i < 300 && !(isGated ? node.health().ready : node.state === 'joined');
          i += 1
        )
          await run(10);
      }
      await run(1_000);
      if (isGated) expect(longestMs).toBeLessThanOrEqual(50);
      else expect(longestMs).toBeGreaterThan(300);
    },
  );

  it('returns when the voters can be reached again, even if the node is no candidate any more', async () => {
    const { world, a } = await three();
    await loseByACut(world, a);
    expect(a.health()).toMatchObject({ live: true, ready: false });
    world.link = () => true;
    await world.run(10_000);
    expect(a.health()).toMatchObject({ ready: true, reasons: [] });
  });

  it('does not wait for voters, which a node learns only after it has joined, but says that there are none', async () => {
    const world = new TestMachines();
    const { node } = world.start('b', { stateDir: 'b' });
    await world.run(20_000);
    expect(node.health()).toMatchObject({
      ready: true,
      reasons: ['no voters are known here, so nobody can lead'],
      votes: null,
    });
  });

  it('needs a majority of the voters, even if the node has never been a candidate', async () => {
    const world = new TestMachines();
    const { node } = world.start('a', { voters });
    await world.run(20_000);
    expect(node.health()).toMatchObject({
      ready: false,
      reasons: [expect.stringContaining('missing: b, c') as string],
    });
  });
});
