import { Cron } from 'croner';
import { optionsError } from '../../../../node/options/election-options.ts';
import {
  abbreviationAdvice,
  adviceFor,
  canWriteBothMeanings,
  dependsOnZone,
  localZoneAdvice,
  otherMeaningOf,
  strayStarIn,
} from './cron-dialects.ts';
import { fieldAt, rewriteFields } from './cron-fields.ts';
import { IntervalTimes } from './interval-times.ts';
import { midnightGapAfter } from './midnight-gap.ts';
import { type Times, hashOf } from './times.ts';

/** croner knows only the first three letters of these. */
const LONG_NAMES =
  /\b(sunday|monday|tuesday|wednesday|thursday|friday|saturday|january|february|march|april|june|july|august|september|october|november|december)\b/g;

/** An expression that lists every value of every field has a fifth of this. */
const TEXT_MAX = 4_096;

/** The times at which a cron expression is due. */
export class DueTimes implements Times {
  readonly hash: string;
  readonly source: Times['source'];
  readonly dependsOnZone: boolean;
  /** The expression as croner gets it. */
  readonly #pattern: string;
  readonly #needsBothDays: boolean;
  /** Whether it has a zone, and a fixed time in the last hour of the day. */
  readonly #mayMeetGap: boolean;
  readonly #otherMeaning: string | null;
  /** A leader asks the same question each second, and an answer takes 0.1 ms. */
  #last = { afterMs: NaN, nextMs: NaN };

  /** @throws BellwetherError `ERR_OPTIONS` if the expression or the zone is wrong. */
  constructor(expression: string, timeZone: string) {
    const fields = fieldsOf(expression);
    const pattern = fields.join(' ');
    const [dayOfMonth = '', , dayOfWeek = ''] = fields.slice(-3);
    const rewritten = fields.length === 1 ? { fields, isNewSyntax: false } : rewriteFields(fields);
    checkZone(timeZone);
    this.#pattern = rewritten.fields.join(' ');
    // As in a crontab, one of the two days is enough only if neither begins with a star.
    this.#needsBothDays = dayOfMonth.startsWith('*') || dayOfWeek.startsWith('*');
    try {
      this.#cronIn(timeZone);
    } catch (error) {
      if (!Error.isError(error) || !error.message.startsWith('CronPattern: ')) throw error;
      throw wrong(expression, problemOf(error, fields), adviceFor(fields));
    }
    this.#otherMeaning = otherMeaningOf(fields);
    // A crontab has no such steps and ranges, so the expression comes from that other scheduler.
    if (this.#otherMeaning !== null && rewritten.isNewSyntax)
      throw wrong(expression, 'it is ambiguous', this.#otherMeaning);
    this.#otherMeaning ??= strayStarIn(fields);
    this.dependsOnZone = dependsOnZone(fields);
    const time = rewritten.fields.slice(0, -3);
    this.#mayMeetGap =
      timeZone !== 'UTC' && !/[*?/]/.test(time.join()) && time.at(-1)?.includes('23') === true;
    this.source = { cron: pattern, timeZone };
    this.hash = hashOf(`${pattern} ${timeZone.toLowerCase()}`);
  }

  warnings(nowMs: number, localZone: string | null = null): readonly string[] {
    const { cron, timeZone } = this.source;
    const next = (): string => `next due at ${new Date(this.next(nowMs)).toISOString()}`;
    const warnings: string[] = [];
    if (this.#otherMeaning !== null) {
      const reading = this.#cronIn(timeZone).describe()?.replace(/\.$/, '');
      warnings.push(`"${cron}" is read as "${reading}", ${next()}: ${this.#otherMeaning}`);
    }
    if (localZone !== null) warnings.push(`"${cron}" is ${next()}: ${localZoneAdvice(localZone)}`);
    return warnings;
  }

  next(afterMs: number): number {
    if (this.#last.afterMs <= afterMs && afterMs < this.#last.nextMs) return this.#last.nextMs;
    const { timeZone } = this.source;
    const nextMs = Math.min(
      this.#cronIn(timeZone).nextRun(new Date(afterMs))?.getTime() ?? Infinity,
      this.#mayMeetGap ? midnightGapAfter(this.#cronIn('UTC'), timeZone, afterMs) : Infinity,
    );
    this.#last = { afterMs, nextMs };
    return nextMs;
  }

  latest(afterMs: number, untilMs: number): number | null {
    let dueMs = this.next(afterMs);
    if (dueMs > untilMs) return null;
    // There may be millions, so halve the range. No due time lies after `endMs` and until `untilMs`.
    let endMs = untilMs;
    while (this.next(dueMs) <= endMs) {
      const middleMs = Math.floor((dueMs + endMs) / 2);
      const laterMs = this.next(middleMs);
      if (laterMs <= endMs) dueMs = laterMs;
      else endMs = middleMs;
    }
    return dueMs;
  }

  #cronIn(timeZone: string): Cron {
    return sharedCron(this.#pattern, timeZone, this.#needsBothDays);
  }
}

const isInterval = (expression: string): boolean => /^\s*@every\b/i.test(expression);

/**
 * Reads a cron expression or an interval.
 *
 * @throws BellwetherError `ERR_OPTIONS` if the expression or the zone is wrong.
 */
export function readTimes(expression: string, timeZone: string): Times {
  if (expression.length + timeZone.length > TEXT_MAX)
    throw optionsError(`a cron expression and its zone must have at most ${TEXT_MAX} characters`);
  if (!isInterval(expression)) return new DueTimes(expression, timeZone);
  checkZone(timeZone);
  return new IntervalTimes(expression, timeZone);
}

/**
 * Reads what a user has written. Unlike `readTimes`, which must read any stored schedule, it refuses
 * what means something else in another scheduler.
 *
 * @throws BellwetherError `ERR_OPTIONS` also if the expression is never due after `nowMs`.
 */
export function dueTimesOf(expression: string, timeZone: string, nowMs: number): Times {
  const times = readTimes(expression, timeZone);
  if (!isInterval(expression)) refuseAmbiguous(expression, timeZone);
  if (times.next(nowMs) === Infinity)
    throw wrong(
      expression,
      'it is never due',
      isInterval(expression) ? null : adviceFor(fieldsOf(expression)),
    );
  return times;
}

function refuseAmbiguous(expression: string, timeZone: string): void {
  const fields = fieldsOf(expression);
  const otherMeaning = canWriteBothMeanings(fields) ? otherMeaningOf(fields) : null;
  if (otherMeaning !== null) throw wrong(expression, 'it is ambiguous', otherMeaning);
  const advice = abbreviationAdvice(timeZone);
  if (advice !== null) throw optionsError(`timeZone cannot be '${timeZone}': ${advice}`);
}

const SHARED_MAX = 8;
const shared = new Map<string, Cron>();

/**
 * Returns a parsed expression from a shared cache. No schedule keeps its own, because it takes 80
 * kB and is needed only around a run.
 */
function sharedCron(pattern: string, timezone: string, domAndDow: boolean): Cron {
  const key = `${pattern} ${timezone} ${domAndDow}`;
  // Give UTC as an offset, which needs no time zone data. Their first use blocks the event loop.
  const zone = timezone === 'UTC' ? { utcOffset: 0 } : { timezone };
  const cron = shared.getOrInsertComputed(
    key,
    () => new Cron(pattern, { ...zone, domAndDow, fixedTimeRule: 'no-wildcard' }),
  );
  if (shared.size > SHARED_MAX) shared.delete(shared.keys().next().value!);
  return cron;
}

function fieldsOf(expression: string): readonly string[] {
  const text = expression.trim().toLowerCase();
  const fields = text.replace(LONG_NAMES, (name) => name.slice(0, 3)).split(/\s+/);
  if (text === '') throw wrong(expression, 'it is empty');
  if (text === '@reboot')
    throw wrong(expression, 'it names no time; for work at start-up, use withLock or lead');
  if (/^@(yearly|annually|monthly|weekly|daily|midnight|hourly)$/.test(text)) return fields;
  if (text.startsWith('@'))
    throw wrong(
      expression,
      'the nicknames are @hourly, @daily, @weekly, @monthly and @yearly, and an interval is written as @every 90m',
    );
  if (fields.length !== 5 && fields.length !== 6)
    throw wrong(
      expression,
      `it must have five fields (minute, hour, day of month, month, day of week), or six with seconds first; it has ${fields.length}`,
      adviceFor(fields),
    );
  // croner would take it for a date.
  if (text.includes(':')) throw wrong(expression, 'no field may contain a colon');
  return fields;
}

/** croner counts the fields from 0, and may quote them as we have rewritten them. */
function problemOf(error: Error & { readonly field?: unknown }, fields: readonly string[]): string {
  const field = fieldAt(fields, error.field);
  if (field === null) return error.message.slice('CronPattern: '.length);
  const step = field.text.includes('/') ? ', and a step must fit into that' : '';
  return `the ${field.name} cannot be "${field.text}": it takes ${field.takes}${step}`;
}

/**
 * The zones known to be valid. They are not checked again, because each check leaves a formatter
 * outside the heap, which the garbage collector is slow to free.
 */
const checkedZones = new Set(['UTC']);

function checkZone(timeZone: string): void {
  if (checkedZones.has(timeZone)) return;
  if (typeof Intl === 'undefined')
    throw optionsError(`timeZone must be 'UTC', because this Node.js was built without ICU`);
  try {
    new Intl.DateTimeFormat('en-US', { timeZone });
  } catch {
    throw optionsError(
      `timeZone must be an IANA name such as 'Europe/Berlin'; it is ${JSON.stringify(timeZone)}`,
    );
  }
  checkedZones.add(timeZone);
}

const wrong = (expression: string, why: string, advice: string | null = null): Error =>
  optionsError(
    `the cron expression ${JSON.stringify(expression)} is wrong: ${why}${advice === null ? '' : `; ${advice}`}`,
  );
