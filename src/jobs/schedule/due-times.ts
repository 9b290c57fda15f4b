import { Cron, type CronOptions } from 'croner';
import { hash32 } from '../../common/hash.ts';
import { optionsError } from '../../options/election-options.ts';
import { adviceFor, isZoneAbbreviation, otherMeaningOf } from './cron-dialects.ts';
import { fieldAt, rewriteFields } from './cron-fields.ts';

/** croner knows only the first three letters of these. */
const LONG_NAMES =
  /\b(sunday|monday|tuesday|wednesday|thursday|friday|saturday|january|february|march|april|june|july|august|september|october|november|december)\b/g;

/** The times at which a cron expression is due. All times are Unix milliseconds. */
export class DueTimes {
  /** The same on every node and in every release, for the same expression and zone. */
  readonly hash: string;
  readonly source: { readonly cron: string; readonly timeZone: string };
  readonly #cron: Cron;
  readonly #otherMeaning: string | null;
  /** A leader asks the same question each second, and an answer takes 0.1 ms. */
  #last = { afterMs: NaN, nextMs: NaN };

  /** @throws BellwetherError `ERR_OPTIONS` if the expression or the zone is wrong. */
  constructor(expression: string, timeZone: string) {
    const fields = fieldsOf(expression);
    const pattern = fields.join(' ');
    const [dayOfMonth = '', , dayOfWeek = ''] = fields.slice(-3);
    const rewritten = fields.length === 1 ? { fields, isNewSyntax: false } : rewriteFields(fields);
    try {
      this.#cron = sharedCron(rewritten.fields.join(' '), {
        ...zoneOf(timeZone),
        fixedTimeRule: 'no-wildcard',
        // As in a crontab, one of the two days is enough only if neither begins with a star.
        domAndDow: dayOfMonth.startsWith('*') || dayOfWeek.startsWith('*'),
      });
    } catch (error) {
      if (!(error instanceof Error) || !error.message.startsWith('CronPattern: ')) throw error;
      throw wrong(expression, problemOf(error, fields), adviceFor(fields));
    }
    this.#otherMeaning = otherMeaningOf(fields);
    // No program relies on our reading of it, so it need not run at the wrong times.
    if (this.#otherMeaning !== null && rewritten.isNewSyntax)
      throw wrong(expression, 'it is ambiguous', this.#otherMeaning);
    this.source = { cron: pattern, timeZone };
    const text = `${pattern} ${timeZone.toLowerCase()}`;
    this.hash = hash32(text).toString(36) + hash32(text, 1).toString(36);
  }

  /** What we may read otherwise than its author meant it, each with our reading and advice. */
  warnings(nowMs: number): readonly string[] {
    const { cron, timeZone } = this.source;
    const next = (): string => `next due at ${new Date(this.next(nowMs)).toISOString()}`;
    const warnings: string[] = [];
    if (this.#otherMeaning !== null) {
      const reading = this.#cron.describe()?.replace(/\.$/, '');
      warnings.push(`"${cron}" is read as "${reading}", ${next()}: ${this.#otherMeaning}`);
    }
    if (isZoneAbbreviation(timeZone)) {
      const place = new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone;
      warnings.push(
        `the time zone ${timeZone} is read as ${place}, so "${cron}" is ${next()}: an abbreviation may mean another place, or have no summer time; write a name such as Europe/London`,
      );
    }
    return warnings;
  }

  /** The first due time after `afterMs`; Infinity if there is none. */
  next(afterMs: number): number {
    if (afterMs !== this.#last.afterMs) {
      const nextMs = this.#cron.nextRun(new Date(afterMs))?.getTime() ?? Infinity;
      this.#last = { afterMs, nextMs };
    }
    return this.#last.nextMs;
  }

  /** The last due time after `afterMs` and until `untilMs`; null if there is none. */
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
}

/** @throws BellwetherError `ERR_OPTIONS` also if the expression is never due after `nowMs`. */
export function dueTimesOf(expression: string, timeZone: string, nowMs: number): DueTimes {
  const times = new DueTimes(expression, timeZone);
  if (times.next(nowMs) === Infinity)
    throw wrong(expression, 'it is never due', adviceFor(fieldsOf(expression)));
  return times;
}

const SHARED_MAX = 16;
const shared = new Map<string, Cron>();

/** A parsed expression takes 80 kB, and thousands of schedules often have the same one. */
function sharedCron(pattern: string, options: CronOptions): Cron {
  const key = JSON.stringify([pattern, options]);
  const cron = shared.get(key) ?? new Cron(pattern, options);
  shared.set(key, cron);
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
    throw wrong(expression, 'the nicknames are @hourly, @daily, @weekly, @monthly and @yearly');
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

function zoneOf(timeZone: string): { readonly utcOffset: 0 } | { readonly timezone: string } {
  // An offset needs no time zone data, whose first use blocks the event loop.
  if (timeZone === 'UTC') return { utcOffset: 0 };
  if (typeof Intl === 'undefined')
    throw optionsError(`timeZone must be 'UTC', because this Node.js was built without ICU`);
  try {
    new Intl.DateTimeFormat('en-US', { timeZone });
  } catch {
    throw optionsError(
      `timeZone must be an IANA name such as 'Europe/Berlin'; it is ${JSON.stringify(timeZone)}`,
    );
  }
  return { timezone: timeZone };
}

const wrong = (expression: string, why: string, advice: string | null = null): Error =>
  optionsError(
    `the cron expression ${JSON.stringify(expression)} is wrong: ${why}${advice === null ? '' : `; ${advice}`}`,
  );
