import { describe, expect, it } from 'vitest';
import { AgentLease } from '../../cli/exec/via-agent/agent-lease.ts';
import { OPERATIONS, answerLease } from '../../src/admin/leases/lease-api.ts';
import { agentNodeOf } from '../../src/admin/agent-node.ts';
import { LeaseBroker } from '../../src/admin/leases/lease-broker.ts';
import type { ClusterNode } from '../../src/api/cluster-node.ts';
import { PRESETS } from '../../src/node/options/presets.ts';
import { type TestMachines, threeVoters, voters } from '../support/machines.ts';
import { localOf } from '../support/local-node.ts';
import { DESCRIBED, allowsRequest, expectDescribed } from '../support/openapi.ts';
import { internalsOf } from '../../src/api/internals.ts';

const { leaseMs, renewMs, stopBeforeMs } = PRESETS.loopback;

interface Answer {
  status: number;
  id: string;
  term: number;
  validMs: number;
  stopMs: number;
  message: string;
}

/** A client of a node's desk. Each answer is checked against the OpenAPI file. */
function clientOf(world: TestMachines, node: ClusterNode) {
  const leases = new LeaseBroker(agentNodeOf(node));
  /** The answer has the status 0 until it has come. */
  const send = (method: string, path: string, body: unknown = '') => {
    const hangUp = new AbortController();
    const answer = { status: 0 } as Answer;
    const url = new URL(path, 'http://agent');
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    const request = { method, url, body: text, hangUp: hangUp.signal };
    void answerLease({ ...agentNodeOf(node), elections: ['own'], leases }, request).then(
      ([status, fields]) => {
        const operation = `${method} ${url.pathname.replace(/leases\/[^/]+/, 'leases/{id}')}`;
        if (DESCRIBED.has(operation)) expectDescribed(operation, status, fields);
        Object.assign(answer, { status, ...fields });
      },
      (error: unknown) => expect(error).toBe(hangUp.signal.reason),
    );
    return { answer, hangUp: () => hangUp.abort() };
  };
  const ask = async (method: string, path: string, body?: unknown): Promise<Answer> => {
    const { answer } = send(method, path, body);
    for (let ms = 0; ms < 10_000 && answer.status === 0; ms += 1) await world.run(1);
    return answer;
  };
  return {
    leases,
    send,
    ask,
    wait: (name: string) => send('POST', '/v1/leases', { name, waitMs: 60_000 }),
    grant: (name: string, waitMs = 0) => ask('POST', '/v1/leases', { name, waitMs }),
    refresh: ({ id }: Answer) => ask('PUT', `/v1/leases/${id}`),
    revoke: ({ id }: Answer) => ask('DELETE', `/v1/leases/${id}`),
    watch: ({ id }: Answer) => send('GET', `/v1/leases/${id}?waitMs=60000`),
    save: ({ id }: Answer, value: unknown) => ask('PUT', `/v1/leases/${id}/saved`, { value }),
    saved: ({ id }: Answer) => ask('GET', `/v1/leases/${id}/saved`),
  };
}

async function cluster() {
  const { world, a, b } = await threeVoters();
  await world.run(2 * leaseMs);
  return { world, node: a, a: clientOf(world, a), b: clientOf(world, b) };
}

describe('leases over HTTP', () => {
  it('names the methods of a path in its answer to another one', async () => {
    const request = { method: 'PATCH', url: new URL('http://agent/v1/leases/1'), body: '' };
    const [status, , , headers] = await answerLease({}, request);
    expect([status, headers]).toEqual([405, { allow: 'PUT, DELETE, GET' }]);
  });

  it('has the operations of the OpenAPI file, and no others', () => {
    expect(Object.keys(OPERATIONS).sort()).toEqual([...DESCRIBED.keys()].sort());
  });

  it('describes 413 for each operation, and no number that a generated client would round', () => {
    for (const operation of DESCRIBED.keys())
      expectDescribed(operation, 413, { code: 'ERR_OPTIONS', message: 'too long' });
    const numbers: unknown[] = [];
    JSON.stringify([...DESCRIBED], (_, schema) => {
      if ([schema?.type].flat().includes('number')) numbers.push(schema.format);
      return schema;
    });
    expect(new Set(numbers)).toEqual(new Set(['double']));
  });

  it('tells a service who has held its address, and which term was released', async () => {
    const { world, a, b } = await cluster();
    const well = { isCheckFailing: false, isAddressFailing: false };
    const report = (client, mac) =>
      client.ask('POST', '/v1/services', {
        client: '1',
        name: 'web',
        address: '::2',
        mac,
        ...well,
      });
    await report(a, '02:00:00:00:00:0a');
    await world.run(leaseMs);
    expect(await report(b, null)).toMatchObject({ holders: ['02:00:00:00:00:0a'], takeover: null });
    const first = await a.grant('web');
    await a.grant('other'); // so the next term is not the first plus one
    const { answer: second } = b.wait('web');
    await world.run(renewMs);
    await a.revoke(first);
    await world.run(renewMs);
    const takeover = { term: second.term, releasedTerm: first.term };
    expect(await report(b, null)).toMatchObject({ takeover });
    expect(await report(b, 'a b')).toMatchObject({ status: 400 });
  });

  it('grants a free name without a wait, and names the holder of a taken one', async () => {
    const { a, b } = await cluster();
    const lease = await a.grant('job');
    expect(lease).toMatchObject({ status: 201, name: 'job' });
    expect(await a.grant('job')).toMatchObject({ status: 409, holder: 'a' });
    expect(await b.grant('job')).toMatchObject({ status: 409, holder: 'a' });
    expect((await a.revoke(lease)).status).toBe(204);
    expect((await a.revoke(lease)).status).toBe(204);
    expect(await a.refresh(lease)).toMatchObject({ status: 410, reason: 'unknown' });
    expect((await b.grant('job')).term).toBeGreaterThan(lease.term);
  });

  it('promises no more than is left of its own lease', async () => {
    const { world, node, a } = await cluster();
    const lease = await a.grant('job');
    for (let i = 0; i < 20; i += 1) {
      const { validMs, stopMs } = a.leases.refresh(lease.id);
      expect(stopMs).toBe(stopBeforeMs);
      expect(validMs).toBe(Math.floor(internalsOf(node).backend.remainingMs('job') - stopBeforeMs));
      await world.run(validMs / 3);
    }
    expect((await a.refresh(lease)).status).toBe(200);
  });

  it('serves its clients in order of arrival, without one that hung up', async () => {
    const { world, a } = await cluster();
    let holder = await a.grant('job');
    const [gone, first, second] = [a.wait('job'), a.wait('job'), a.wait('job')];
    gone.hangUp();
    for (const { answer } of [first, second]) {
      await world.run(100);
      expect(answer.status).toBe(0);
      await a.revoke(holder);
      await world.run(50);
      expect(answer.term).toBeGreaterThan(holder.term);
      holder = answer;
    }
  });

  it.each(['a', 'b'] as const)(
    'frees a name for %s one lease after the last refresh',
    async (at) => {
      const { world, ...clients } = await cluster();
      const { a } = clients;
      const lease = await a.grant('job');
      const [next, told, closed] = [clients[at].wait('job'), a.watch(lease), a.watch(lease)];
      await world.run(leaseMs / 2);
      closed.hangUp();
      await a.refresh(lease);
      await world.run(leaseMs - 10);
      expect([next.answer.status, told.answer.status]).toEqual([0, 0]);
      await world.run(60);
      expect(next.answer.status).toBe(201);
      expect(told.answer).toMatchObject({ status: 410, reason: 'expired' });
    },
  );

  it('lets an unhealthy client go only while a quorum shows a successor', async () => {
    const { world, node, a, b } = await cluster();
    const granted = await a.grant('job');
    const ask = async (method, path, _signal, fields) => {
      const body = await a.ask(method, path, fields);
      return { status: body.status, body };
    };
    const lease = new AgentLease(ask, { ...granted, name: 'job' }, leaseMs);
    expect(await lease.resignUnhealthy(true)).toBe(false);
    b.wait('job');
    await world.run(renewMs);
    await a.refresh(granted);

    world.link = () => false;
    await world.find(() => (internalsOf(node).backend.hasQuorum() ? null : true), leaseMs);
    expect(await lease.resignUnhealthy(true)).toBe(null);
    expect([lease.signal.aborted, a.leases.isSteppingDown('job')]).toEqual([false, false]);

    world.link = () => true;
    await world.run(renewMs / 2);
    expect(await lease.resignUnhealthy(true)).toBe(true);
  });

  it('gives ever less time without a quorum, and then 410 for good', async () => {
    const { world, a } = await cluster();
    const lease = await a.grant('job');
    const told = a.watch(lease);
    world.pause('b');
    world.pause('c');
    const before = await a.refresh(lease);
    await world.run(renewMs);
    expect((await a.refresh(lease)).validMs).toBeLessThan(before.validMs - renewMs + 10);
    await world.run(before.validMs - renewMs + 10);
    expect(told.answer).toMatchObject({ status: 410, reason: 'no-quorum' });
    expect((await a.save(lease, 'late')).status).toBe(410);
    expect(await a.grant('other', leaseMs)).toMatchObject({ status: 503, reason: 'no-quorum' });
    world.resume('b');
    await world.run(renewMs);
    expect((await a.refresh(lease)).status).toBe(410);
  });

  it('ends by answering 410, and keeps the name and the record until the revoke', async () => {
    const { world, a, b } = await cluster();
    const lease = await a.grant('job');
    expect(await a.saved(lease)).toMatchObject({ status: 200, value: null });
    const [behind, next, told] = [a.wait('job'), b.wait('job'), a.watch(lease)];
    let isClosed = false;
    void a.leases.close().then(() => (isClosed = true));
    await world.run(leaseMs / 2);
    expect(told.answer).toMatchObject({ status: 410, reason: 'shutdown' });
    expect(behind.answer).toMatchObject({ status: 503, reason: 'shutdown' });
    expect(await a.grant('other')).toMatchObject({ status: 503, reason: 'shutdown' });
    expect((await a.refresh(lease)).status).toBe(410);
    expect((await a.save(lease, 'row 8')).status).toBe(204);
    expect([isClosed, next.answer.status]).toEqual([false, 0]);
    await a.revoke(lease);
    await world.run(50);
    expect(isClosed).toBe(true);
    expect(await b.saved(next.answer)).toMatchObject({ value: 'row 8' });
  });

  it('answers a watch with 204 after its wait, and forgets a name that nobody wants', async () => {
    const { node, a } = await cluster();
    const lease = await a.grant('job');
    expect((await a.ask('GET', `/v1/leases/${lease.id}?waitMs=100`)).status).toBe(204);
    await a.revoke(lease);
    expect([node.elections, localOf(node).isFollowed('job')]).toEqual([[], false]);
  });

  it.each([
    [{}, 'name must be a string; it is missing'],
    [{ name: 'a b' }, '1 to 64 printable'],
    [{ name: 'x', waitMs: -1 }, 'waitMs must be'],
    [{ name: 'x', waitMs: 3_600_001 }, 'waitMs must be'],
    [{ name: 'x', waitMs: '5' }, 'waitMs must be'],
    [
      { lock: 1, waitMs: null },
      'missing; and waitMs must be a whole number from 0 to 3600000; it is null; and lock',
    ],
    [{ name: 'x', ttlMs: 10_000 }, 'does not choose how long'],
    [[], 'must be a JSON object'],
    ['name=x', 'must be a JSON object'],
  ])('refuses the grant %j, as the OpenAPI file does', async (body, message) => {
    const { a } = await cluster();
    expect(allowsRequest('POST /v1/leases', body)).toBe(false);
    const answer = await a.ask('POST', '/v1/leases', body);
    expect([answer.status, answer.message]).toEqual([400, expect.stringContaining(message)]);
  });

  it.each([
    [{ done: 1, failed: 0, interrupted: 0, skipped: 0 }, 200],
    [{}, 400],
    [{ done: -1, failed: 0, interrupted: 0, skipped: 0 }, 400],
    [{ done: 1, failed: 0, interrupted: 0, skipped: 0, other: 0 }, 400],
  ])('answers the outcomes %j with %i, as the OpenAPI file says', async (outcomes, status) => {
    const { a } = await cluster();
    const report = {
      ...{ client: 'c', name: 'job', cron: '* * * * *', timeZone: 'UTC', hash: 'h' },
      ...{ isLeader: false, isRunning: false, isPaused: false, outcomes },
      ...{ pendingMs: null, nextMs: null, successMs: null, backoffMs: null },
    };
    expect(allowsRequest('POST /v1/schedules', report)).toBe(status === 200);
    expect((await a.ask('POST', '/v1/schedules', report)).status).toBe(status);
  });

  it('refuses other mistakes, and keeps the lease', async () => {
    const { world, a } = await cluster();
    const lease = await a.grant('job');
    const path = `/v1/leases/${lease.id}`;
    expect((await a.save(lease, 'é'.repeat(2_049))).status).toBe(413);
    for (const value of [7, null, '\ud800']) expect((await a.save(lease, value)).status).toBe(400);
    expect((await a.ask('PUT', path, { ttlMs: 5 })).status).toBe(400);
    expect((await a.ask('GET', `${path}?waitMs=soon`)).status).toBe(400);
    expect((await a.ask('POST', '/v1/leases?waitMs=5', { name: 'x' })).message).toContain('body');
    expect((await a.ask('PATCH', path)).status).toBe(405);
    expect((await a.ask('GET', '/v1/lease')).status).toBe(404);
    expect(await a.grant('own')).toMatchObject({ status: 400, code: 'ERR_BUSY' });
    expect((await a.refresh(lease)).status).toBe(200);
    const observer = clientOf(world, world.start('d', { voters, role: 'observer' }).node);
    expect(await observer.grant('x')).toMatchObject({ status: 400, code: 'ERR_NOT_CANDIDATE' });
  });

  it("tells the voters' time, and its own name and times", async () => {
    const { a } = await cluster();
    const time = { status: 200, isAgreed: true, source: 'voters' };
    expect(await a.ask('GET', '/v1/time')).toMatchObject(time);
    expect(await a.ask('GET', '/v1/agent')).toMatchObject({ name: 'a', leaseMs });
  });
});

describe('a client that is asked to stop', () => {
  const DRAIN_MS = 3 * leaseMs;
  async function holding(fields: object) {
    const { world, a: node, b: other } = await threeVoters();
    await world.run(2 * leaseMs);
    const [a, b] = [clientOf(world, node), clientOf(world, other)];
    const lease = await a.ask('POST', '/v1/leases', { name: 'job', ...fields });
    const next = b.wait('job').answer;
    /** Refreshes for that long. @returns The last answer. */
    const work = async (forMs: number) => {
      const untilUs = world.nowUs + forMs * 1_000;
      let answer = await a.refresh(lease);
      while (world.nowUs < untilUs && answer.status === 200) {
        await world.run(renewMs);
        answer = await a.refresh(lease);
      }
      return answer;
    };
    await work(renewMs);
    return { world, node, a, lease, next, work };
  }

  it.each([
    ['shutdown', (it: Awaited<ReturnType<typeof holding>>) => it.a.leases.close()],
    ['handover', (it: Awaited<ReturnType<typeof holding>>) => it.node.cordon()],
  ])('keeps its lease while it drains, for a %s', async (stop, ask) => {
    const held = await holding({ drainMs: DRAIN_MS });
    const { world, a, lease, next, work } = held;
    const told = a.watch(lease).answer;
    let isDone = false;
    void ask(held).then(() => (isDone = true));
    expect(await work(2 * leaseMs)).toMatchObject({ status: 200, stop });
    expect(told).toEqual({ status: 200, stop, drainMs: expect.closeTo(DRAIN_MS, -1) });
    expect([isDone, next.status]).toEqual([false, 0]);
    await a.revoke(lease);
    await world.run(2 * renewMs + 100);
    expect([isDone, next.status]).toEqual([true, 201]);
  });

  it.each([
    ['agent', (it) => it.a.leases.close()],
    ['node', (it) => it.node.close()],
  ])(
    'keeps and gets locks while a schedule finishes its run, if the %s closes',
    async (_, close) => {
      const held = await holding({ schedule: true, drainMs: 86_400_000 });
      const { world, a, lease, work } = held;
      const lock = (name: string) => a.ask('POST', '/v1/leases', { name, lock: true, waitMs: 500 });
      const early = await lock('early');
      const closed = close(held);
      expect(await work(renewMs)).toMatchObject({ status: 200, stop: 'shutdown' });
      const late = await lock('late');
      for (const one of [early, late]) expect(await a.refresh(one)).toMatchObject({ status: 200 });
      await a.revoke(lease);
      for (const one of [early, late]) expect(await a.refresh(one)).toMatchObject({ status: 410 });
      for (const one of [early, late]) await a.revoke(one);
      await world.until(closed, 2_000);
    },
  );

  it.each([DRAIN_MS, 86_400_000])(
    'is never promised time past its drain of %i',
    async (drainMs) => {
      const { world, a, lease, next, work } = await holding({ drainMs });
      void a.leases.close();
      let promisedUs = 0;
      for (let answer = await work(0); answer.status === 200; answer = await work(0)) {
        promisedUs = world.nowUs + (answer.validMs + answer.stopMs - 1) * 1_000;
        expect(world.nowUs).toBeLessThan(20 * leaseMs * 1_000);
        await world.run(renewMs);
      }
      expect(await a.refresh(lease)).toMatchObject({ status: 410, reason: 'shutdown' });
      await world.find(() => next.status || null, 2 * leaseMs);
      expect(next.status).toBe(201);
      expect(world.nowUs).toBeGreaterThanOrEqual(promisedUs);
    },
  );

  it.each([
    [{}, { status: 410, reason: 'handover' }],
    [{ lock: true }, { status: 200 }],
  ])('with %j, gets %j after a cordon', async (fields, answer) => {
    const { node, work } = await holding(fields);
    void node.cordon().catch(() => {});
    expect(await work(leaseMs)).toMatchObject(answer);
  });

  it.each([{ lock: 'yes' }, { drainMs: -1 }, { drainMs: '5' }])('is refused %j', async (fields) => {
    const { a } = await cluster();
    const { status, message } = await a.ask('POST', '/v1/leases', { name: 'job', ...fields });
    expect([status, message.split(' ')[0]]).toEqual([400, Object.keys(fields)[0]]);
  });
});

describe('an agent stands back', { tags: 'slow' }, () => {
  const causeOn = (node) => internalsOf(node).placement.standBack.of('job')?.cause;

  /** The client of `a` drops the job three times, and that of `b` takes over each time. */
  async function dropThrice(drop) {
    const { world, node, a, b } = await cluster();
    const causes = [];
    let held = await a.grant('job');
    for (let i = 0; i < 3; i += 1) {
      const next = b.wait('job');
      await world.run(renewMs);
      await drop({ world, a, held });
      const again = a.wait('job');
      await world.run(renewMs);
      expect(next.answer.status).toBe(201);
      causes.push(causeOn(node));
      await b.revoke(next.answer);
      await world.run(renewMs);
      held = again.answer;
    }
    return causes;
  }

  it('when its client has been killed three times with the lease', async () => {
    const causes = await dropThrice(({ world }) => world.run(leaseMs));
    expect(causes).toEqual([undefined, undefined, 'crash']);
  });

  it("when its client's check has failed three times", async () => {
    const causes = await dropThrice(async ({ a, held }) => {
      const state = { name: 'job', address: null, mac: null, isAddressFailing: false };
      await a.ask('POST', '/v1/services', { client: 'c', ...state, isCheckFailing: true });
      await a.ask('POST', `/v1/leases/${held.id}/step-down`, { ifSuccessor: true });
      await a.revoke(held);
    });
    expect(causes).toEqual([undefined, undefined, 'health']);
  });

  it('not when its client has given the lease up three times', async () => {
    const causes = await dropThrice(({ a, held }) => a.revoke(held));
    expect(causes).toEqual([undefined, undefined, undefined]);
  });
});
