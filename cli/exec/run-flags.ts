import { SCHEDULE_OPTIONS } from '../../src/api/jobs/jobs.ts';
import type { ScheduleOptions } from '../../src/api/jobs/schedule/schedule.ts';
import * as is from '../../src/node/options/arguments.ts';
import { number, text, toggle } from '../common/flag-table.ts';

export const someLine = is.rule((line) => String(line).trim() !== '', 'must be a command');

/** The flags that `exec --schedule` and `crontab` share. */
export const RUN_FLAGS = {
  atMostOnce: toggle('do not repeat a scheduled run that was interrupted'),
  maxLateMs: number(
    'MS',
    'begin no scheduled run later than this (default: no limit)',
    SCHEDULE_OPTIONS.maxLateMs,
  ),
  timeoutMs: number(
    'MS',
    'stop a scheduled run after this time; it has failed (default: no limit)',
    SCHEDULE_OPTIONS.timeoutMs,
  ),
  retries: number(
    'N',
    'try a scheduled run that has failed this many more times (default: 0)',
    SCHEDULE_OPTIONS.retries,
  ),
  onFailure: text(
    'COMMAND',
    'a shell command to run once for each scheduled run that has failed for good or was skipped as too late',
    someLine,
  ),
};

export type RunOptions = Pick<ScheduleOptions, 'guarantee' | 'maxLateMs' | 'timeoutMs' | 'retries'>;

/** The values that `readFlags` returns for `RUN_FLAGS`. */
export type RunValues = Omit<RunOptions, 'guarantee'> & { readonly atMostOnce?: boolean };

export function runOptionsOf(values: RunValues, problems: string[]): RunOptions {
  const { atMostOnce = false, maxLateMs = Infinity, timeoutMs = Infinity, retries = 0 } = values;
  if (retries > 0 && atMostOnce)
    problems.push('--retries cannot be used with --at-most-once: a retry begins a run again');
  return {
    guarantee: atMostOnce ? 'at-most-once' : 'at-least-once',
    retries,
    maxLateMs,
    timeoutMs,
  };
}
