import {
  type Details,
  type DetailsOf,
  type WarningCode,
  isSerious,
  warningKind,
} from './warnings.ts';
import { EACH_MINUTE } from './kind.ts';

/** How many serious, and how many harmless, subjects of one code are remembered. Their names may come from data or the network. */
export const SUBJECTS_MAX = 1_024;

interface Given {
  readonly details: Details;
  /** When it may be given again. */
  readonly againMs: number;
}

/** The serious cases of a code, or its harmless ones. */
const groupOf = (code: WarningCode, areSerious: boolean): string => `${code} ${areSerious}`;

/** Decides by `repeat` and `per` in the table of warnings whether a warning is given. */
export class WarningLimiter {
  readonly #nowMs: () => number;
  /** By group and then by subject, the oldest first. */
  readonly #given = new Map<string, Map<string, Given>>();
  /** When a group with too many subjects may next forget one. */
  readonly #evictMs = new Map<string, number>();

  /** @param nowMs Reads a monotonic clock. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** @returns Whether to give this warning now. If so, it counts as given. */
  admit<C extends WarningCode>(code: C, details: DetailsOf<C>): boolean {
    const { repeat, per = [] } = warningKind(code) ?? {};
    if (repeat === undefined) return true;
    const nowMs = this.#nowMs();
    const all = details as Details;
    const fields = typeof per === 'function' ? per(all) : per;
    const subject = JSON.stringify(fields.map((field) => all[field]));
    const group = groupOf(code, isSerious(code, all));
    const given = this.#given.getOrInsert(group, new Map<string, Given>());
    if (nowMs < (given.get(subject)?.againMs ?? -Infinity)) return false;
    given.delete(subject);
    if (given.size >= SUBJECTS_MAX && !this.#forgetOldest(group, given, nowMs)) return false;
    const againMs = repeat === 'until-cleared' ? Infinity : nowMs + repeat.everyMs;
    given.set(subject, { details: all, againMs });
    return true;
  }

  /**
   * Says that the cause of a warning is gone, so that its return is reported at once.
   *
   * @param about Selects the subjects by fields of `per`. Default: all.
   */
  clear<C extends WarningCode>(code: C, about: Partial<DetailsOf<C>> = {}): void {
    const fields = Object.entries(about);
    for (const areSerious of [true, false]) {
      const given = this.#given.get(groupOf(code, areSerious));
      if (given === undefined) continue;
      for (const [subject, { details }] of given)
        if (fields.every(([field, value]) => details[field] === value)) given.delete(subject);
    }
  }

  /** Forgetting always would flood the log, and never would silence the code for good. */
  #forgetOldest(group: string, given: Map<string, Given>, nowMs: number): boolean {
    const [subject, { againMs }] = given.entries().next().value!;
    if (nowMs < againMs) {
      if (nowMs < (this.#evictMs.get(group) ?? -Infinity)) return false;
      this.#evictMs.set(group, nowMs + EACH_MINUTE.everyMs);
    }
    return given.delete(subject);
  }
}
