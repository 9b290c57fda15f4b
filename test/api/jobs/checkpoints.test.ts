import { describe, expect, it, vi } from 'vitest';
import { agentNodeOf } from '../../../src/admin/agent-node.ts';
import { LeaseBroker } from '../../../src/admin/leases/lease-broker.ts';
import type { ClusterNode, Run, RunWithCheckpoint } from '../../../src/index.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { runValueOf } from '../../../src/api/jobs/schedule/run-value.ts';
import { DatagramMessageTransport } from '../../../src/transport/message-transport.ts';
import { IS_THREADED, voters } from '../../support/machines.ts';
import { JobCluster, aborted, startCluster } from './cluster.ts';

const SLOW = { tags: 'slow' };
const STATE = { stateDir: 'state' };
const LOST = { code: 'ERR_NOT_LEADER' };
const valuesOf = (node: ClusterNode) => internalsOf(node).jobs.values;

/** A schedule `poll` on all voters, whose runs last until the test ends them. */
async function polling(options = {}, cluster = new JobCluster()) {
  const begun: { on: string; run: RunWithCheckpoint; end: () => void }[] = [];
  let deployed = new AbortController();
  const deploy = (node: ClusterNode) =>
    void node.schedule(
      'poll',
      '*/2 * * * * *',
      (run) => new Promise<void>((end) => begun.push({ on: node.name, run, end })),
      { ...options, signal: deployed.signal },
    );
  const withdraw = async () => {
    deployed.abort();
    deployed = new AbortController();
    for (const { end } of begun.splice(0)) end();
    await cluster.run(500);
  };
  cluster.options = STATE;
  cluster.program = deploy;
  for (const { node } of cluster.running) deploy(node);
  if (cluster.running.length === 0) for (const name of voters) cluster.boot(name);
  const next = async () => (await cluster.find(() => begun.shift(), 30_000))!;
  const until = <T>(call: PromiseLike<T>) => cluster.until(call, 30_000);
  return { cluster, next, until, deploy, withdraw };
}

describe('the checkpoint of a run', () => {
  it('reaches the next run unchanged, and no run after its end', async () => {
    const { cluster, next, until } = await polling();
    const first = await next();
    expect(await until(first.run.inspectSaved())).toEqual({ value: null, mayBeLost: false });
    const text = '\uFEFF "é"\r\n\0';
    await until(first.run.save(text));
    await expect(until(first.run.save('é'.repeat(2_049)))).rejects.toThrow(
      /4096 bytes; it has 4098/,
    );
    first.end();
    const second = await next();
    await expect(until(first.run.save('stale'))).rejects.toMatchObject(LOST);
    expect(await until(second.run.saved())).toBe(text);
    await until(second.run.deleteSaved());
    expect(await until(cluster.node('a').saved('poll'))).toBeNull();
    expect(cluster.warnings).toEqual([]);
  });

  it('cannot take the place of the record, so a power cut repeats the run', SLOW, async () => {
    const { cluster, next, until } = await polling();
    const { on, run } = await next();
    const lease = cluster.node(on).leaseOf('poll')!;
    expect([lease.held, cluster.node(on).leaseOf('poll') === lease]).toEqual([true, true]);
    for (const call of [lease.save('x'), lease.saved(), lease.inspectSaved(), lease.deleteSaved()])
      await expect(call).rejects.toMatchObject({ code: 'ERR_OPTIONS', message: /run\.save/ });
    await until(run.save('page 2'));
    for (const name of voters) cluster.kill(name);
    for (const name of voters) cluster.boot(name);
    const again = (await next()).run;
    expect([again.due, again.attempt]).toEqual([run.due, 2]);
    expect(await until(again.saved())).toBe('page 2');
  });

  it.each([true, false])('stays with the later run; saved before a cut: %s', SLOW, async (has) => {
    const { cluster, next, until } = await polling();
    const old = await next();
    if (has) await until(old.run.save('old'));
    cluster.isolate(old.on);
    const stale = old.run.save('stale').catch((error) => error);
    const later = await next();
    await until(later.run.save('later'));
    later.end();
    cluster.heal();
    await cluster.run(3_000);
    expect(await until(stale)).toMatchObject(LOST);
    await expect(until(old.run.save('stale'))).rejects.toMatchObject(LOST);
    expect(await until((await next()).run.saved())).toBe('later');
  });

  it('is saved before the run counts as finished, even if the job does not wait', async () => {
    const { cluster, next, until } = await polling();
    const { run, end } = await next();
    const saving = run.save('unawaited');
    end();
    await cluster.find(() => cluster.runEvents[0], 5_000);
    expect(await Promise.race([saving.then(() => 'saved'), cluster.sleep(0)])).toBe('saved');
    expect(await until((await next()).run.saved())).toBe('unawaited');
  });

  it('can be saved for the first time after a timeout, and while the node closes', async () => {
    const { cluster, next, until } = await polling({ timeoutMs: 100 });
    const first = await next();
    await until(aborted(first.run.signal));
    await until(first.run.save('timed out'));
    first.end();
    const { on, run, end } = await next();
    const closed = cluster.node(on).close();
    await cluster.run(50);
    expect(await until(run.saved())).toBe('timed out');
    await until(run.save('drained'));
    end();
    await until(closed);
    expect(await until(cluster.running[0]!.node.saved('poll'))).toBe('drained');
  });

  it('begins with a value that was set before the first start, and ends with a removal', async () => {
    const cluster = await startCluster(undefined, STATE);
    await cluster.until(valuesOf(cluster.node('c')).replace('poll', 'seed'), 5_000);
    const { next, until, deploy, withdraw } = await polling({}, cluster);
    const first = await next();
    expect(await until(first.run.saved())).toBe('seed');
    expect(cluster.warned('record-replaced')).toMatchObject([{ isKept: true }]);
    first.end();
    await withdraw();
    await until(cluster.node('a').removeSchedule('poll'));
    deploy(cluster.node('b'));
    expect(await until((await next()).run.saved())).toBeNull();
  });

  it('stays between two runs, while locks fill the voters', SLOW, async () => {
    const cluster = new JobCluster();
    cluster.namesMax = 10;
    const { next, until } = await polling({}, cluster);
    const { run, end } = await next();
    await until(run.save('page 2'));
    await until(cluster.node('a').pauseSchedule('poll'));
    end();
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 15; i += 1)
        await until(cluster.node('a').withLock(`lock-${i}`, ({ save }) => save('x')));
    };
    await expect(fill()).rejects.toMatchObject({ code: 'ERR_FULL' });
    await cluster.run(2_000);
    expect(await until(cluster.node('b').saved('poll'))).toBe('page 2');
  });

  it('has room at full voters, as has the record of a new schedule', SLOW, async () => {
    const cluster = new JobCluster();
    cluster.namesMax = 10;
    const node = cluster.boot('a', { voters: ['a'], stateDir: 'state' });
    for (let i = 0; i < 10; i += 1)
      await cluster.until(
        node.withLock(`lock-${i}`, ({ save }) => save('x')),
        9_000,
      );
    const name = 'long-'.repeat(12);
    void node.schedule(name, '* * * * * *', ({ save }) => save('page 2'));
    await cluster.run(5_000);
    expect(await cluster.until(node.saved(name), 9_000)).toBe('page 2');
  });

  it('costs a job that does not use it no message', async () => {
    const send = vi.spyOn(DatagramMessageTransport.prototype, 'send');
    const mentions = () => JSON.stringify(send.mock.calls).includes('~saved');
    const { next, until } = await polling();
    (await next()).end();
    const { run } = await next();
    expect(mentions()).toBe(false);
    await until(run.saved());
    expect(mentions()).toBe(true);
  });

  it('is lent to the client of a closing service', async () => {
    const cluster = await startCluster();
    const node = cluster.node('a');
    const broker = new LeaseBroker(agentNodeOf(node));
    const { signal } = new AbortController();
    const grant = (name: string) => broker.grant(name, 1_000, signal, { drainMs: 5_000 });
    await cluster.until(grant('poll'), 1_000);
    void node.close();
    const { id } = await cluster.until(grant(runValueOf('poll')), 1_000);
    await cluster.until(broker.save(id, 'drained', signal), 1_000);
    expect((await cluster.until(broker.saved(id, signal), 1_000)).value).toBe('drained');
  });

  it('leaves the type of a run that a unit test makes by hand', () => {
    const { signal } = new AbortController();
    const run: Run = {
      ...{ name: 'poll', term: 1, token: 'poll@1', exclusive: true, signal },
      ...{ assertHeld() {}, async verify() {}, due: new Date(0), attempt: 1, manual: false },
    };
    const job: Parameters<ClusterNode['schedule']>[2] = ({ attempt }: Run) => attempt;
    expect((job as (run: Run) => unknown)(run)).toBe(1);
  });
});

describe('node.saved', () => {
  it('finds each name among its neighbours, items, and texts like a record', async () => {
    const cluster = await startCluster();
    const [a, b] = [cluster.node('a'), cluster.node('b')];
    const names = ['!', 'a', 'a!', 'a"', 'a~', `a${'~'.repeat(63)}`, 'b', 'feeds/one'];
    const textOf = (name: string) => JSON.stringify([1, name, 7]);
    const saves = names.map((name) => a.withLock(name, ({ save }) => save(textOf(name))));
    await cluster.until(Promise.all(saves), 5_000);
    const reads = [...names, 'aa', 'z'].map((name) => b.saved(name));
    const found = await cluster.until(Promise.all(reads), 5_000);
    expect(found).toEqual([...names.map(textOf), null, null]);
    expect(await cluster.until(b.saved('feeds', { item: 'one' }), 500)).toBe(textOf('feeds/one'));
  });

  it('takes one round trip, and two for a schedule', async () => {
    const { cluster, next, until } = await polling();
    await until((await next()).run.save('page 2'));
    await until(cluster.node('a').withLock('lock', ({ save }) => save('row 3')));
    const links = voters.flatMap((from) => voters.map((to) => [from, to] as const));
    cluster.degrade({ links, delayUs: 50_000, lossPpm: 0 });
    const tripsOf = async (name: string) => {
      const fromMs = cluster.nowMs;
      await until(cluster.node('b').saved(name));
      return Math.round((cluster.nowMs - fromMs) / 100);
    };
    expect([await tripsOf('lock'), await tripsOf('none'), await tripsOf('poll')]).toEqual([
      1, 1, 2,
    ]);
  });

  it('asks a slow voter for a few of a thousand reads, and shares equal ones', SLOW, async () => {
    const cluster = await startCluster();
    cluster.degrade({ links: [['c', 'a']], delayUs: 200_000, lossPpm: 0 });
    const send = vi.spyOn(DatagramMessageTransport.prototype, 'send');
    const askedOf = (voter: string) =>
      send.mock.calls.filter(
        ([{ type, digest }, to]) =>
          type === 'recall' && digest === 0 && to === cluster.machine(voter).address,
      ).length;
    const readAll = (nameOf: (i: number) => string) =>
      cluster.until(
        Promise.all(Array.from({ length: 1_000 }, (_, i) => cluster.node('a').saved(nameOf(i)))),
        30_000,
      );
    await readAll((i) => `n${i}`);
    expect(askedOf('b')).toBe(1_000);
    expect(askedOf('c')).toBeLessThan(100);
    if (IS_THREADED) return; // there, the calls reach the node one by one
    await readAll(() => 'one');
    expect(askedOf('b')).toBeLessThan(1_020);
  });

  it('rejects without a majority, at its signal, and when the node closes', SLOW, async () => {
    const cluster = await startCluster();
    const a = cluster.node('a');
    cluster.isolate('a');
    const stop = new AbortController();
    const reads = Array.from({ length: 20 }, (_, i) => a.saved(`n${i}`).catch(({ code }) => code));
    const stopped = a.saved('n0', { signal: stop.signal }).catch((reason) => reason);
    stop.abort('enough');
    expect(await cluster.until(stopped, 10)).toBe('enough');
    const withinMs = 3 * internalsOf(a).backend.longestLeaseMs() + 100;
    expect(new Set(await cluster.until(Promise.all(reads), withinMs))).toEqual(
      new Set(['ERR_TIMEOUT']),
    );
    const last = a.saved('n0').catch(({ code }) => code);
    await cluster.until(a.close(), 30_000);
    expect(await last).toBe('ERR_CLOSED');
    await expect(cluster.until(a.saved('n0'), 10)).rejects.toMatchObject({ code: 'ERR_CLOSED' });
  });
});

describe('an operator', () => {
  /** The worker saves when it stops, and once more from a timer that it leaves behind. */
  async function working() {
    const starts: { on: string; found: string | null }[] = [];
    const cluster = new JobCluster();
    cluster.options = STATE;
    cluster.program = (node) =>
      node.name === 'c' ||
      node.lead('feed', async ({ save, saved, signal }) => {
        starts.push({ on: node.name, found: await saved() });
        await aborted(signal);
        await save('at the stop');
        void cluster.sleep(0).then(() => save('left behind').catch(() => {}));
      });
    for (const name of voters) cluster.boot(name);
    await cluster.find(() => starts[0], 10_000);
    await cluster.run(500);
    const set = (on: string) =>
      cluster.until(valuesOf(cluster.node(on)).replace('feed', 'secret'), 5_000);
    return { cluster, starts, set, holder: starts[0]!.on };
  }

  it.each(['its holder', 'another node'])('restarts a worker with a value on %s', async (on) => {
    const { cluster, starts, set, holder } = await working();
    await set(on === 'its holder' ? holder : 'c');
    expect(await cluster.find(() => starts[1], 5_000)).toMatchObject({ found: 'secret' });
    const { entries } = await cluster.until(cluster.node('a').history({ name: 'feed' }), 5_000);
    expect(entries.filter(({ kind }) => kind === 'saved')).toMatchObject([{ reason: 'set' }]);
    const status = await cluster.until(cluster.node('a').status(), 5_000);
    expect(JSON.stringify([entries, status, cluster.lines])).not.toContain('secret');
    expect(cluster.warnings).toEqual([]);
  });

  it('is told the holder on a standby, and stops no lock', async () => {
    const { cluster, starts, set, holder } = await working();
    const busy = { code: 'ERR_BUSY', details: { holder } };
    await expect(set(holder === 'a' ? 'b' : 'a')).rejects.toMatchObject(busy);
    const lock = await cluster.until(cluster.node(holder).campaign('lock'), 1_000);
    for (const { node } of cluster.running)
      await expect(cluster.until(valuesOf(node).replace('lock', 'x'), 5_000)).rejects.toMatchObject(
        busy,
      );
    expect([lock.held, starts.length]).toEqual([true, 1]);
  });

  it('sets the value of a schedule only while no run uses it', async () => {
    const { cluster, next, until } = await polling();
    const { on, run } = await next();
    await until(valuesOf(cluster.node('c')).replace('poll', 'page 7'));
    expect(await until(run.saved())).toBe('page 7');
    await expect(until(valuesOf(cluster.node('c')).replace('poll', null))).rejects.toMatchObject({
      code: 'ERR_BUSY',
      details: { holder: on },
    });
  });
});
