import { Seat } from '../../../cli/crontab/cluster/seat.ts';
import { agentNodeOf } from '../../../src/admin/agent-node.ts';
import { COMPLETE } from '../../../src/api/jobs/schedule/schedule-attempt.ts';
import { pause } from '../../../src/node/waiting.ts';
import { localOf } from '../../support/local-node.ts';
import { TestMachines, voters } from '../../support/machines.ts';

/** A line's form says what its command does: it may contain `slow` (20 s) and `fails`. */
export const line = (name: string, cron = '@every 2s', form = 'v1') => ({
  name,
  cron,
  timeZone: 'UTC',
  form,
});
export const tableOf = (...lines) => ({
  digest:
    lines
      .map(({ name, cron, form }) => `${name}${cron}${form}`.replace(/\W/g, ''))
      .join('')
      .slice(-60) || 'empty',
  lines,
});

/** Three voters in virtual time. `start` gives one of them a crontab. */
export async function site(options = {}) {
  const world = new TestMachines();
  const runs: { on; name; form; dueMs; attempt; isOver }[] = [];
  const events = [];
  const seats = new Map<string, Seat>();
  const labels = new Map<string, string>();
  const boot = (name: string) => {
    const seeds = world.running.map(({ address }) => address);
    const settings = { voters, stateDir: '/state', maxBlockMs: false } as const;
    const { node } = world.start(name, settings, undefined, seeds.length > 0 ? seeds : undefined);
    labels.set(name, world.all.at(-1)!.label);
    node.on('run', (event) => events.push(event));
  };
  const nodeOf = (name: string) => world.node(labels.get(name)!);
  const hostOf = (name: string) => ({
    ...agentNodeOf(nodeOf(name)),
    backend: localOf(nodeOf(name)),
  });
  const edit = (name: string, table) =>
    seats.get(name)!.offer(table, { ...options, stuckMs: 15_000 });
  const start = (on: string, table) => {
    const host = hostOf(on);
    const run = async ({ name, form }, { due, attempt, signal }, _lease, onStarted) => {
      const entry = { on, name, form, dueMs: due.getTime(), attempt, isOver: false };
      runs.push(entry);
      onStarted();
      await pause(host.backend, form.includes('slow') ? 20_000 : 10, signal);
      signal.throwIfAborted();
      entry.isOver = true;
      if (form.includes('fails')) throw new Error('exit code 1');
      return COMPLETE;
    };
    seats.set(
      on,
      new Seat(host, 'crontab', { run, report: (event) => events.push(event), say: () => {} }),
    );
    edit(on, table);
  };
  const settle = <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false;
    const ended = promise.finally(() => (isSettled = true));
    ended.catch(() => {});
    return world.find(() => isSettled || null, 120_000).then(() => ended);
  };
  voters.forEach(boot);
  await world.run(3_000);
  return {
    ...{ world, runs, events, seats, boot, nodeOf, hostOf, start, edit, settle },
    kill: (name: string) => world.kill(labels.get(name)!),
    /** The runs that begin in this time. */
    during: async (ms: number) => {
      const from = runs.length;
      await world.run(ms);
      return runs.slice(from);
    },
    /** The messages of the conditions that hold now. */
    conditions: async (on: string) =>
      (await settle(nodeOf(on).status())).warnings
        .filter(({ at }) => at === null)
        .map(({ message }) => message),
    /** Starts all three, and lets `a` be the active one. */
    async startAll(table) {
      start('a', table);
      await world.run(1_000);
      for (const name of ['b', 'c']) start(name, table);
      await world.run(2_000);
    },
  };
}

export const distinct = (runs, field: string) =>
  [...new Set<string>(runs.map((run) => run[field]))].sort();

/** The distances between the due times of one line's runs. */
export function gapsOf(runs, name: string): number[] {
  const dues = runs.filter((run) => run.name === name).map(({ dueMs }) => dueMs);
  return [...new Set(dues.slice(1).map((dueMs, i) => dueMs - dues[i]))];
}
