import { EventEmitter } from 'node:events';
import { expect, it, vi } from 'vitest';
import { Program } from '../../cli/exec/program.ts';
import { AgentLease } from '../../cli/exec/via-agent/agent-lease.ts';

const VALID_MS = 3_000;

/** An agent that answers the first refresh and the end of the lease, and is silent otherwise. */
function quietAgent() {
  let isFirst = true;
  return async (method) => {
    if (method === 'DELETE') return { status: 204, body: {} };
    if (!isFirst) return new Promise(() => {});
    isFirst = false;
    return { status: 200, body: { validMs: VALID_MS, stopMs: 100 } };
  };
}

/** Runs a program whose guard reports its end after a pause, before any timer has fired. */
async function reasonAfter(pauseMs: number, by: string | null): Promise<string | null> {
  const lease = new AgentLease(quietAgent(), { id: '1', name: 'job', term: 1 }, VALID_MS);
  await lease.begin();
  const guarded = {
    lost: new Promise(() => {}),
    async run() {
      const afterPause = process.hrtime.bigint() + BigInt(pauseMs * 1e6);
      vi.spyOn(process.hrtime, 'bigint').mockReturnValue(afterPause);
      return { code: by === null ? 0 : null, signal: by && 'SIGKILL', by, error: null };
    },
  };
  const settings = { keptMs: () => lease.keptMs(), write() {}, signals: new EventEmitter() };
  await new Program(guarded, settings).run(lease, {}, lease.signal, null);
  await lease.revoke();
  return lease.lostReason;
}

it.each([
  [
    'lost if the guard has ended the program after its end',
    2 * VALID_MS,
    'deadline',
    'not-refreshed',
  ],
  ['released if a late refresh has saved it', 0, 'deadline', 'released'],
  ['released if the program has ended by itself', 2 * VALID_MS, null, 'released'],
])('the lease of a paused process is %s', async (_, pauseMs, by, reason) => {
  expect(await reasonAfter(pauseMs, by)).toBe(reason);
});
