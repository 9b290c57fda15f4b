import type { NodeEvents } from '../../node/events/types.ts';
import { isSerious, warningKind } from '../../common/warnings/warnings.ts';
import type { CurrentWarning } from './cluster-status.ts';
import { fromTable } from './conditions.ts';
import type { FailureJudge } from './recent-failures.ts';

/** A warning counts as current for this long after the node last gave it. */
const CURRENT_MS = 300_000;
const KEPT_MAX = 50;

/** The latest warning of each kind and subject. A harmless one does not replace a serious one. */
export class RecentWarnings {
  readonly #latest = new Map<string, NodeEvents['warning'] & { at: number; sinceMs: number }>();

  /** @param at On the wall clock. @param sinceMs The same moment on the monotonic clock. */
  record({ code, details }: NodeEvents['warning'], at: number, sinceMs: number): void {
    if (warningKind(code)?.lasts === 'while-true') return;
    const { election, distribution, member, peer, from } = details;
    const subject = distribution ?? election ?? member ?? peer ?? from ?? '';
    const key = `${code} ${isSerious(code, details)} ${subject}`;
    this.#latest.delete(key);
    this.#latest.set(key, { code, details, at, sinceMs });
    if (this.#latest.size <= KEPT_MAX) return;
    // A thousand failing jobs must not push out the one warning of another kind, or a serious one.
    const all = [...this.#latest];
    const ofCode = all.filter(([, one]) => one.code === code);
    const among = ofCode.length > 1 ? ofCode : all.slice(0, -1);
    const [oldest] = among.find(([, one]) => !isSerious(one.code, one.details)) ?? among[0]!;
    this.#latest.delete(oldest);
  }

  /**
   * The warnings that still count, the latest first.
   *
   * @param hasCompany Another member runs, so the seeds have answered.
   */
  current(
    monotonicMs: number,
    hasCompany: boolean,
    judgeFailure: FailureJudge = () => ({}),
  ): CurrentWarning[] {
    return [...this.#latest.values()]
      .filter(({ code, sinceMs }) => {
        const lasts = warningKind(code)?.lasts;
        if (lasts === 'while-alone') return !hasCompany;
        return lasts === 'until-restart' || monotonicMs - sinceMs < CURRENT_MS;
      })
      .reverse()
      .flatMap(({ code, details, at }) => {
        const changes =
          code === 'job-failed'
            ? judgeFailure(String(details['election']), 'retryMs' in details)
            : {};
        return changes === null ? [] : { ...fromTable(code, details), at, ...changes };
      });
  }
}
