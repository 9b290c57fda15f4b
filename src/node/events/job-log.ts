import { messageOf } from '../../common/guard.ts';
import type { Logger } from '../../common/logger.ts';
import { listed } from '../../common/words.ts';
import type { TimerSource } from '../../waiting.ts';

const SUM_MS = 60_000;
/** Messages may be built from data. Beyond this many, the oldest is summed up early. */
const ERRORS_MAX = 1_024;
const IDENTITY_CHARS = 2_000;
const CAUSES_MAX = 3;
const NAMED_MAX = 3;

type Level = 'warn' | 'error';

interface Facts {
  readonly election: string;
  readonly err?: unknown;
}

/** The lines about one error that were held back since the last was written. */
interface Repeats {
  readonly level: Level;
  readonly elections: Set<string>;
  count: number;
  latest: { readonly facts: Facts; readonly text: string } | null;
  readonly cancel: () => void;
}

/**
 * Logs what jobs and their health checks throw. When a database is down they all throw the same,
 * again and again. So an error gets its stack once, and then one line a minute while it recurs.
 */
export class JobLog {
  readonly #logger: Logger;
  readonly #timers: TimerSource;
  readonly #repeats = new Map<string, Repeats>();

  constructor(logger: Logger, timers: TimerSource) {
    this.#logger = logger;
    this.#timers = timers;
  }

  warn(facts: Facts, text: string): void {
    this.#log('warn', facts, text);
  }

  error(facts: Facts, text: string): void {
    this.#log('error', facts, text);
  }

  /** Writes what is held back. Call it when the timers stop. */
  flush(): void {
    for (const key of [...this.#repeats.keys()]) this.#sumUp(key);
  }

  #log(level: Level, facts: Facts, text: string): void {
    const { err, ...withoutStack } = facts;
    const key = `${level} ${'err' in facts ? identityOf(err) : text}`;
    const repeats = this.#repeats.get(key);
    if (repeats === undefined) {
      if (this.#repeats.size >= ERRORS_MAX) this.#sumUp(this.#repeats.keys().next().value!);
      this.#holdBack(key, level);
      return this.#logger[level](facts, text);
    }
    repeats.count += 1;
    repeats.elections.add(facts.election);
    repeats.latest = { facts: withoutStack, text };
  }

  #holdBack(key: string, level: Level): void {
    const cancel = this.#timers.setTimer(SUM_MS, () => {
      if (this.#sumUp(key)) this.#holdBack(key, level);
    });
    this.#repeats.set(key, { level, elections: new Set(), count: 0, latest: null, cancel });
  }

  /** @returns Whether the error has recurred. */
  #sumUp(key: string): boolean {
    const { level, elections, count, latest, cancel } = this.#repeats.get(key)!;
    this.#repeats.delete(key);
    cancel();
    if (latest === null) return false;
    const names = [...elections].slice(0, NAMED_MAX).map((name) => `'${name}'`);
    if (elections.size > NAMED_MAX) names.push(`${elections.size - NAMED_MAX} more`);
    const times = count === 1 ? 'once' : `${count} times`;
    this.#logger[level](
      { ...latest.facts, repeats: count, jobs: elections.size },
      `${latest.text} (repeated ${times} in the last minute, in ${listed(names)})`,
    );
    return true;
  }
}

/**
 * The message alone would hide a second bug behind "fetch failed". The whole stack would tell equal
 * errors apart by who has awaited them.
 */
function identityOf(error: unknown, causes: number = CAUSES_MAX): string {
  const message = messageOf(error).slice(0, IDENTITY_CHARS);
  try {
    // Errors of other realms, and plain objects, have a message that `messageOf` may not show.
    const { message: own, code, stack, cause } = Object(error) as Record<string, unknown>;
    const place = /^ +at .*/m.exec(messageOf(stack))?.[0];
    const parts = [own, code, place].map((part) => messageOf(part).slice(0, IDENTITY_CHARS));
    if (cause !== undefined && causes > 0) parts.push(identityOf(cause, causes - 1));
    return JSON.stringify([message, ...parts]);
  } catch {
    return message; // a getter has thrown
  }
}
