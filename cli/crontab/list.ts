import { printable, writeLine, writeNow } from '../common/output.ts';
import type { Job } from './file/read.ts';

/** Prints each job's line, name, next due time and command. */
export function listJobs(jobs: readonly Job[], asJson: boolean): void {
  if (asJson) {
    for (const { number: line, name, cron, timeZone, firstDueMs, user, command } of jobs) {
      const next = firstDueMs === null ? null : new Date(firstDueMs).toISOString();
      writeLine({ line, name, cron, timeZone, next, user, command });
    }
    return;
  }
  const rows = [
    ['LINE', 'NAME', 'NEXT', 'COMMAND'],
    ...jobs.map((job) => [String(job.number), job.name, nextOf(job), commandOf(job)]),
  ];
  const widths = [0, 1, 2].map((i) => Math.max(...rows.map((row) => row[i]!.length)));
  for (const row of rows)
    writeNow(`${row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join('  ')}\n`);
}

const commandOf = ({ user, command }: Job): string =>
  printable(`${user === null ? '' : `(${user}) `}${command.replaceAll('\t', ' ')}`);

/**
 * Formats the next due time in the line's zone and with its offset, as `schedule run --due` takes
 * it.
 */
function nextOf({ firstDueMs, timeZone }: Job): string {
  if (firstDueMs === null) return 'never';
  const due = new Date(firstDueMs);
  if (timeZone === 'UTC') return due.toISOString().replace('.000', '');
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  const [offset = '+00:00', sign, hours = 0, minutes = 0] =
    /([+-])(\d\d):(\d\d)/.exec(format.format(due)) ?? [];
  const offsetMs = (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  return new Date(firstDueMs + offsetMs).toISOString().replace('.000Z', offset);
}
