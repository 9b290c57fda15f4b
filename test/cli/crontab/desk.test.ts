import { describe, expect, it } from 'vitest';
import { CrontabDesk } from '../../../cli/crontab/agent/desk.ts';
import { LeaseBroker } from '../../../src/admin/leases/lease-broker.ts';
import { line, site } from './site.ts';

const TABLE = { digest: 'abc', lines: [line('backup', '0 3 29 2 *')] };

/** An agent with a client that posts and refreshes until it is frozen. */
function agentOn(s, name: string, table = TABLE) {
  const host = s.hostOf(name);
  const leases = new LeaseBroker(host);
  const desk = new CrontabDesk(host, leases);
  const post = (told, client = 'one') => desk.take({ election: 'crontab', client, ...told });
  const heard = [];
  const open = (client?: string) => post({ type: 'open', options: {}, drainMs: 10_000 }, client);
  const hangUp = open()[1].follow((message) => heard.push(message));
  post({ type: 'offer', table, trouble: null });
  const revoked = new Set<string>();
  const agent = {
    ...{ desk, leases, post, open, hangUp, heard, isFrozen: false },
    orders: () => heard.filter(({ type }) => type === 'run'),
    end(id: string, error: string | null = null) {
      post({ type: 'ended', id, error, isInterrupted: false });
      revoked.add(id);
      void leases.revoke(id);
    },
  };
  const refresh = (id: string) => {
    try {
      leases.refresh(id);
    } catch (error) {
      heard.push({ type: 'refused', error });
    }
  };
  const beat = () => {
    if (!agent.isFrozen) {
      post({ type: 'offer', trouble: null });
      for (const { id } of agent.orders()) if (!revoked.has(id)) refresh(id);
    }
    host.backend.setTimer(100, beat);
  };
  beat();
  return agent;
}

async function withRun() {
  const s = await site();
  const a = agentOn(s, 'a');
  await s.world.run(1_000);
  const b = agentOn(s, 'b');
  await s.world.run(2_000);
  await s.settle(s.nodeOf('c').runSchedule('backup'));
  await s.world.run(5_000);
  return { s, a, b, order: a.orders()[0] };
}

describe("an agent's crontabs", () => {
  it.each([
    [null, 'done'],
    ['exit code 3', 'failed'],
  ])('lends the lease for a run, and tells its outcome: %s', async (error, outcome) => {
    const { s, a, b, order } = await withRun();
    expect(order).toMatchObject({ name: 'backup', form: 'v1', attempt: 1, manual: true });
    a.end(order.id, error);
    await s.world.run(5_000);
    expect(a.heard.at(-1).line).toMatchObject({ event: 'run', outcome, error });
    expect([s.world.leader('backup'), b.orders()]).toEqual(['a', []]);
  });

  it("gives a run its own saved value, and not the schedule's record", async () => {
    const { s, a, order } = await withRun();
    const { signal } = new AbortController();
    expect((await s.settle(a.leases.saved(order.id, signal))).value).toBe(null);
    await s.settle(a.leases.save(order.id, 'page-7', signal));
    const [backup] = (await s.settle(s.nodeOf('c').status())).schedules;
    expect(backup.running).toMatchObject({ attempt: 1 });
  });

  it.each(['killed', 'frozen'])(
    'repeats the run of a client that is %s, but only after all time that it was promised',
    async (how) => {
      const { s, a, b, order } = await withRun();
      const { validMs, stopMs } = a.leases.refresh(order.id);
      a.isFrozen = true;
      if (how === 'killed') a.hangUp();
      await s.world.run(validMs + stopMs);
      expect(b.orders()).toEqual([]);
      await s.world.run(15_000);
      expect(b.orders()).toMatchObject([{ dueMs: order.dueMs, attempt: 2 }]);
      expect(a.post({ type: 'offer', trouble: null })[0]).toBe(410);
    },
  );

  it('lets a run finish when the agent stops, and hands the crontab over at once', async () => {
    const { s, a, b, order } = await withRun();
    let isFree = false;
    void a.leases.close(a.desk.close()).then(() => (isFree = true));
    await s.world.run(30_000);
    expect([isFree, s.world.leader('crontab')]).toEqual([false, 'b']);
    expect(a.heard.filter(({ type }) => type === 'refused')).toEqual([]);
    expect(a.leases.refresh(order.id).stop).toBeUndefined();
    a.end(order.id);
    await s.world.run(2_000);
    expect([isFree, b.orders(), s.events.map(({ outcome }) => outcome)]).toEqual([
      true,
      [],
      ['done'],
    ]);
  });

  it('hands a crontab over on request, while its run goes on', async () => {
    const { s, a, b } = await withRun();
    expect(b.desk.leaseOf('crontab')).toBeUndefined();
    await s.settle(a.desk.leaseOf('crontab').handover('b'));
    await s.world.run(10_000);
    expect([s.world.leader('crontab'), s.world.leader('backup')]).toEqual(['b', 'a']);
  });

  it('passes a cancellation on', async () => {
    const { s, a, order } = await withRun();
    await s.settle(s.nodeOf('c').cancelRun('backup'));
    expect(a.heard).toContainEqual({ type: 'stop', id: order.id });
  });

  it('reports a crontab whose last process was killed', async () => {
    const s = await site();
    const a = agentOn(s, 'a');
    await s.world.run(3_000);
    a.hangUp();
    await s.world.run(30_000);
    expect(await s.conditions('b')).toEqual([expect.stringContaining("'crontab'")]);
  });

  it('refuses a second process for one crontab, and what it cannot read', async () => {
    const a = agentOn(await site(), 'a');
    expect(a.open('two')[0]).toBe(409);
    for (const told of [
      { type: 'constructor' },
      { type: 'open', options: { signal: 1 }, drainMs: 1 },
      { type: 'open', options: { retries: -1 }, drainMs: 1 },
      { type: 'offer', table: { digest: 'a b', lines: [] }, trouble: null },
      { type: 'offer', table: { digest: 'a', lines: [null] }, trouble: null },
      { type: 'offer', trouble: { problem: 'x', advice: '\n' } },
      { type: 'leave', how: 'constructor' },
    ])
      expect(a.post(told)[0], JSON.stringify(told)).toBe(400);
    expect(a.desk.take(undefined)[0]).toBe(400);
  });
});
