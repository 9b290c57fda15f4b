import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import * as present from '../../../src/index.ts';
import { freePorts } from '../../support/ports.ts';
import { releaseFolder, tagsOf, unpackLibrary } from '../../support/releases.ts';
import { ROOMY } from '../../support/roomy.ts';

const SOON = { timeout: 20_000, interval: 50 };
const LEAP_DAY = '0 0 29 2 *';
const [EARLIER, LATER] = ['2020', '2024'].map((year) => new Date(`${year}-02-29T00:00Z`));

const nodes: present.ClusterNode[] = [];
afterEach(() => Promise.all(nodes.splice(0).map((node) => node.close())));

it(
  'reruns and cancellations beside a node of release 0.4',
  { timeout: 60_000, tags: tagsOf('0.4') },
  async () => {
    const dir = releaseFolder();
    const former = await import(unpackLibrary('0.4'));
    const port = freePorts();
    const voters = ['new', 'old'];
    const seeds = voters.map((_, i) => `127.0.0.1:${port + i}`);
    const [newer, older] = await Promise.all(
      [present, former].map(({ createNode }, i) => {
        const name = voters[i]!;
        return createNode({
          name,
          bind: seeds[i],
          seeds,
          voters,
          stateDir: join(dir, name),
          ...ROOMY,
        });
      }),
    );
    nodes.push(newer, older);
    const runs: string[] = [];
    let finish = () => {};
    const jobOf = (node: string) => (run: present.Run) => {
      runs.push(`${node} ${run.due.getUTCFullYear()}`);
      return new Promise<void>((resolve, reject) => {
        finish = () => (run.signal.aborted ? reject(run.signal.reason) : resolve());
      });
    };
    const stop = new AbortController();
    void newer.schedule('job', LEAP_DAY, jobOf('new'), { priority: 1, signal: stop.signal });
    // Until there is a leader, the old node may become it, so a rerun would be refused.
    await expect.poll(() => newer.status(), SOON).toMatchObject({ schedules: [{ leader: 'new' }] });
    await newer.runSchedule('job', { due: EARLIER });
    await expect.poll(() => runs, SOON).toEqual(['new 2020']);
    void older.schedule('job', LEAP_DAY, jobOf('old'));

    // The old node rewrites the controls, and then takes over from a cancelled run.
    await newer.runSchedule('job', { due: LATER });
    await older.pauseSchedule('job', { reason: 'upgrade' });
    await older.resumeSchedule('job');
    expect(await newer.cancelRun('job')).toBe(true);
    stop.abort();
    finish();
    await expect.poll(() => runs, SOON).toEqual(['new 2020', 'old 2024']);

    const refusal = { code: 'ERR_VERSION', details: { leader: 'old' } };
    await expect(newer.cancelRun('job')).rejects.toMatchObject(refusal);
    await expect(newer.runSchedule('job', { due: EARLIER })).rejects.toMatchObject(refusal);
    await newer.runSchedule('job');
    finish();
    await expect.poll(() => runs.length, SOON).toBe(3);
    finish();
  },
);

it(
  'controls beside release 0.5, and a rollback in a pause',
  { timeout: 60_000, tags: tagsOf('0.5') },
  async () => {
    const dir = releaseFolder();
    const former = await import(unpackLibrary('0.5'));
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

    // A voter of 0.5 takes part in a removal, and a rollback brings nothing back.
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

it(
  'release 0.7 controls an interval, and takes over its record after a rollback',
  { timeout: 60_000, tags: tagsOf('0.7') },
  async () => {
    const dir = releaseFolder();
    const former = await import(unpackLibrary('0.7'));
    const options = { voters: ['old'], bind: '127.0.0.1:0', ...ROOMY };
    const older = await former.createNode({ ...options, name: 'old', stateDir: join(dir, 'old') });
    const newer = await present.createNode({
      ...options,
      name: 'new',
      seeds: [older.self.address],
    });
    nodes.push(older, newer);
    const runs: number[] = [];
    const job = ({ due }) => runs.push(due.getTime());
    void newer.schedule('job', '@every 1s', job);
    await expect.poll(() => runs.length, SOON).toBeGreaterThan(0);
    await older.pauseSchedule('job');
    expect(await older.status()).toMatchObject({ schedules: [{ cron: '@every 1s', paused: {} }] });
    await newer.close();

    const before = runs.length;
    void older.schedule('job', '* * * * * *', job);
    await older.resumeSchedule('job');
    await expect.poll(() => runs.length, SOON).toBeGreaterThan(before);
    expect(new Set(runs).size).toBe(runs.length);
  },
);
