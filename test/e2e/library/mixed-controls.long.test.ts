import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import * as present from '../../../src/index.ts';
import { freePorts } from '../../support/ports.ts';
import { previousLibrary, releaseFolder } from '../../support/releases.ts';

const SOON = { timeout: 20_000, interval: 50 };
const LEAP_DAY = '0 0 29 2 *';
const [EARLIER, LATER] = ['2020', '2024'].map((year) => new Date(`${year}-02-29T00:00Z`));

const nodes: present.ClusterNode[] = [];
afterEach(() => Promise.all(nodes.splice(0).map((node) => node.close())));

it(
  'controls beside the previous release, and a rollback in a pause',
  { timeout: 60_000 },
  async () => {
    const dir = releaseFolder();
    const former = await import(previousLibrary());
    const port = freePorts();
    const voters = ['worker', 'caller'];
    const seeds = voters.map((_, i) => `127.0.0.1:${port + i}`);
    const ends: string[] = [];
    let begun = 0;
    const job = ({ signal }: present.Run) => {
      begun += 1;
      return new Promise((_, reject) =>
        signal.addEventListener('abort', () => reject(signal.reason)),
      );
    };
    async function deploy(...releases: (typeof present)[]) {
      for (const [i, { createNode }] of releases.entries()) {
        const name = voters[i]!;
        await nodes[i]?.close();
        nodes[i] = await createNode({
          name,
          bind: seeds[i],
          seeds,
          voters,
          stateDir: join(dir, name),
        });
      }
      nodes[0]!.on('run', ({ due, reason }) => ends.push(`${due.getUTCFullYear()} ${reason}`));
      void nodes[0]!.schedule('job', LEAP_DAY, job);
      await expect.poll(() => nodes[0]!.schedules[0]?.isLeader, SOON).toBe(true);
    }
    async function rerunAndCancel(due: Date) {
      const before = begun;
      await nodes[1]!.runSchedule('job', { due });
      await expect.poll(() => begun, SOON).toBeGreaterThan(before);
      expect(await nodes[1]!.cancelRun('job')).toBe(true);
      await expect.poll(() => nodes[1]!.cancelRun('job'), SOON).toBe(false);
    }

    await deploy(present, former);
    await nodes[1]!.pauseSchedule('job', { reason: 'upgrade' });
    await rerunAndCancel(EARLIER);

    await deploy(former, present);
    await expect
      .poll(() => nodes[0]!.schedules[0], SOON)
      .toMatchObject({ paused: { reason: 'upgrade' }, last: { due: EARLIER } });
    await rerunAndCancel(LATER);
    await nodes[1]!.resumeSchedule('job');
    await expect.poll(() => nodes[0]!.schedules[0]?.paused, SOON).toBeNull();
    // A lease that is lost under load interrupts a run without ending it.
    expect(ends.filter((end) => !end.endsWith('null'))).toEqual([
      '2020 cancelled',
      '2024 cancelled',
    ]);

    // A voter of the previous release takes part in a removal, and a rollback brings nothing back.
    const stop = new AbortController();
    void nodes[0]!.schedule('tenant', LEAP_DAY, job, { signal: stop.signal });
    await nodes[0]!.runSchedule('tenant');
    await expect.poll(() => nodes[0]!.schedules[1]?.running, SOON).toBeTruthy();
    await nodes[0]!.pauseSchedule('tenant');
    stop.abort();
    expect(await nodes[1]!.removeSchedule('tenant')).toBe(true);
    await deploy(former, former);
    for (const name of ['tenant', '~controls/tenant']) {
      const found = () => nodes[1]!.withLock(name, (lease) => lease.inspectSaved());
      await expect.poll(found, SOON).toEqual({ value: null, mayBeLost: false });
    }
  },
);
