import { FIELDS } from '../../../src/api/jobs/schedule/cron/cron-fields.ts';
import { abbreviationAdvice } from '../../../src/api/jobs/schedule/cron/cron-dialects.ts';
import { dueTimesOf, readTimes } from '../../../src/api/jobs/schedule/cron/due-times.ts';
import { BellwetherError } from '../../../src/common/errors.ts';
import { hash32 } from '../../../src/common/hash.ts';
import { localZone } from '../../../src/platform/process/local-zone.ts';
import { BadLine } from './syntax.ts';

const IN_ORDER = [FIELDS.minute, FIELDS.hour, FIELDS.day, FIELDS.month, FIELDS.dayOfWeek];

/**
 * Translates the time of a line into a schedule's expression. It rewrites the forms that only cron
 * accepts.
 *
 * @param seed Determines the value of a `~`. cronie picks a random one at each start, but here all
 * machines must agree.
 */
export function cronOf(time: readonly string[], seed: string): string {
  if (time[0]!.startsWith('@')) return time.join(' ');
  const fields = IN_ORDER.map(({ name, least, most }, i) =>
    time[i]!.replace(/(?<=^|,)(\d*)~(\d*)(?=,|$)/g, (range, fromText: string, toText: string) => {
      const [from, to] = [Number(fromText || least), Number(toText || most)];
      return from > to ? range : String(from + (hash32(`${name} ${seed}`) % (to - from + 1)));
    })
      // Under cron, a step beyond the field leaves only the first value.
      .replace(/(?<=\/)\d+/g, (step) => String(Math.min(Number(step), most - least + 1))),
  );
  return fields.join(' ');
}

/** @returns Null if it is never due. People switch a line off with a day such as 31 February. */
export function firstDueMs(cron: string, timeZone: string, nowMs: number): number | null {
  try {
    if (readTimes(cron, timeZone).next(nowMs) === Infinity) return null;
    return dueTimesOf(cron, timeZone, nowMs).next(nowMs);
  } catch (error) {
    throw error instanceof BellwetherError ? new BadLine(error.message) : error;
  }
}

export function checkZone(zone: string): void {
  if (!isZone(zone))
    throw new BadLine(`CRON_TZ must be an IANA name such as Europe/Berlin; it is "${zone}"`);
  const advice = abbreviationAdvice(zone);
  if (advice !== null) throw new BadLine(`CRON_TZ cannot be ${zone}: ${advice}`);
}

/** The zone in which cron would read a crontab here; null if it has no IANA name. */
export function machineZone(): string | null {
  const zone = localZone();
  if (zone === null) return 'UTC';
  if (isZone(zone)) return zone;
  // `TZ` may be a path, which ICU follows, or a rule, for which it reports UTC.
  const name = globalThis.Intl?.DateTimeFormat().resolvedOptions().timeZone;
  return name?.includes('/') && !name.startsWith('Etc/') ? name : null;
}

function isZone(zone: string): boolean {
  try {
    readTimes('@every 1s', zone);
    return true;
  } catch (error) {
    if (error instanceof BellwetherError) return false;
    throw error;
  }
}
