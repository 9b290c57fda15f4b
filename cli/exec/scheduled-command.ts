import type { Command } from 'commander';
import { BellwetherError } from '../../src/common/errors.ts';
import { dueTimesOf } from '../../src/jobs/schedule/due-times.ts';
import { RETRIES_MAX, TIMEOUT_MAX_MS } from '../../src/jobs/jobs.ts';
import type { Run, ScheduleOptions, ScheduleStatus } from '../../src/jobs/schedule/schedule.ts';
import type { LeadOptions } from '../../src/leadership/lead.ts';
import type { Lease } from '../../src/leadership/lease.ts';
import type { AgentNode } from '../common/agent-node.ts';
import { type Line, UsageError, lineOf } from '../common/output.ts';
import type { Program, ProgramLease } from './program.ts';

export interface ScheduleFlags {
  readonly schedule?: string;
  readonly timeZone?: string;
  readonly atMostOnce?: boolean;
  readonly maxLateMs?: string;
  readonly timeoutMs?: string;
  readonly retries?: string;
  readonly onError?: string;
}

/** The flags that need `--schedule`. */
const FLAGS = {
  timeZone: '--time-zone',
  atMostOnce: '--at-most-once',
  maxLateMs: '--max-late-ms',
  timeoutMs: '--timeout-ms',
  retries: '--retries',
  onError: '--on-error',
} as const;
export const SCHEDULE_FLAGS = ['--schedule', ...Object.values(FLAGS)];

export interface SchedulePlan {
  readonly cron: string;
  readonly options: ScheduleOptions;
}

export function addScheduleOptions<C extends Command>(command: C): C {
  return command
    .option(
      '--schedule <EXPRESSION>',
      "run the program once at each time of this cron expression, such as '0 3 * * *', and stay running",
    )
    .option('--time-zone <ZONE>', 'the zone of --schedule, such as Europe/Berlin (default: UTC)')
    .option('--at-most-once', 'do not repeat a scheduled run that was interrupted')
    .option('--max-late-ms <MS>', 'begin no scheduled run later than this (default: no limit)')
    .option(
      '--timeout-ms <MS>',
      'stop a scheduled run after this time; it has failed (default: no limit)',
    )
    .option(
      '--retries <N>',
      'try a scheduled run that has failed this many more times (default: 0)',
    )
    .option(
      '--on-error <WHAT>',
      'after a scheduled run has failed: resign moves the schedule to another machine, retry keeps it here (default: resign)',
    );
}

/**
 * Checks the flags before the node joins.
 *
 * @returns Null without `--schedule`.
 * @throws UsageError
 */
export function planSchedule(flags: ScheduleFlags): SchedulePlan | null {
  const { schedule: cron, timeZone = 'UTC', atMostOnce = false } = flags;
  if (cron === undefined) {
    const given = Object.entries(FLAGS).flatMap(([key, flag]) =>
      flags[key as keyof typeof FLAGS] ? [flag] : [],
    );
    if (given.length > 0) throw new UsageError(given.map((flag) => `${flag} needs --schedule`));
    return null;
  }
  const maxLateMs = Number(flags.maxLateMs ?? Infinity);
  if (!(maxLateMs > 0))
    throw new UsageError([`--max-late-ms must be a number above 0; it is "${flags.maxLateMs}"`]);
  const ofFailures = planFailures(flags);
  try {
    dueTimesOf(cron, timeZone, Date.now());
  } catch (error) {
    if (!(error instanceof BellwetherError)) throw error;
    const { message } = error;
    const isOfZone = message.startsWith('timeZone');
    throw new UsageError([
      isOfZone ? message.replace('timeZone', '--time-zone') : `--schedule: ${message}`,
    ]);
  }
  const guarantee = atMostOnce ? 'at-most-once' : 'at-least-once';
  return { cron, options: { timeZone, guarantee, maxLateMs, ...ofFailures } };
}

/** @throws UsageError */
function planFailures(flags: ScheduleFlags): ScheduleOptions {
  const { onError = 'resign', retries = '0' } = flags;
  const timeoutMs = Number(flags.timeoutMs ?? Infinity);
  if (flags.timeoutMs !== undefined && !(timeoutMs > 0 && timeoutMs <= TIMEOUT_MAX_MS))
    throw new UsageError([
      `--timeout-ms must be a number above 0, and at most 24 days; it is "${flags.timeoutMs}"`,
    ]);
  if (!/^\d+$/.test(retries) || Number(retries) > RETRIES_MAX)
    throw new UsageError([
      `--retries must be a whole number from 0 to ${RETRIES_MAX}; it is "${retries}"`,
    ]);
  if (Number(retries) > 0 && flags.atMostOnce === true)
    throw new UsageError([
      '--retries cannot be used with --at-most-once: a retry begins a run again',
    ]);
  if (onError !== 'resign' && onError !== 'retry')
    throw new UsageError([`--on-error must be resign or retry; it is "${onError}"`]);
  return { timeoutMs, retries: Number(retries), onError };
}

/** A program that has timed out is killed after its drain, so only one that survives that is stuck. */
export const stuckAfterMs = <L extends ProgramLease>({ settings }: Program<L>): number =>
  settings.drainMs + 5_000;

/** Runs the program for one due time. @throws Error unless it ends with exit code 0. */
export async function runDue<L extends ProgramLease>(
  program: Program<L>,
  lease: L,
  { due, attempt, manual, signal: stop }: Run,
): Promise<void> {
  const env = {
    BELLWETHER_DUE: due.toISOString(),
    BELLWETHER_ATTEMPT: String(attempt),
    ...(manual && { BELLWETHER_MANUAL: '1' }),
  };
  const { code, signal, by, error } = await program.run(lease, env, stop);
  if (code === 0) return;
  // The guard may have stopped the program just before a late renewal saved the lease. The run
  // counts as interrupted only if the lease is given up.
  if (by !== null && !stop.aborted) lease.resign();
  throw new Error(error ?? `the program ended with ${signal ?? `exit code ${code}`}`);
}

/** Runs the program at each due time, until `lead.signal` aborts. */
export function runOnSchedule(
  { jobs }: AgentNode,
  election: string,
  { cron, options }: SchedulePlan,
  lead: LeadOptions,
  program: Program<Lease>,
): Promise<void> {
  const job = (run: Run, lease: Lease): Promise<void> => runDue(program, lease, run);
  return jobs.schedule(election, cron, job, options, {
    lead,
    drainMs: stuckAfterMs(program),
  });
}

export function scheduleLine(node: string, status: ScheduleStatus): Line {
  const { name: election, cron, timeZone, guarantee, next } = status;
  return lineOf(node, 'schedule', {
    election,
    cron,
    timeZone,
    guarantee,
    next: next?.toISOString(),
  });
}
