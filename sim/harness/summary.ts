import { isError } from '../../src/common/call-safely.ts';
import type { CloseCall } from '../invariants/leases.ts';
import type { InvariantId } from '../invariants/invariants.ts';
import { combine32, hash32 } from '../../src/common/hash.ts';
import { isScenario } from '../plan/plan.ts';
import { extentOf, isBrokenLate } from '../run/closing.ts';
import { outsideText } from '../run/guarantees.ts';
import { measure } from '../run/measures.ts';
import type { RunResult } from '../run/run-result.ts';

/** A short summary of one run, as plain data that workers can send. */
export interface RunSummary {
  readonly seed: number;
  readonly verdict: RunResult['verdict'] | 'internal';
  /** What the first broken invariant reported, what was missing, or what was thrown. */
  readonly words: string | null;
  readonly invariant: InvariantId | null;
  readonly excuse: string | null;
  readonly excusedChecks: readonly string[];
  readonly acquisitions: number;
  readonly takeovers: number;
  readonly closest: CloseCall | null;
  readonly marks: Readonly<Record<string, number>>;
  readonly checks: Readonly<Record<string, number>>;
  readonly events: number;
  readonly datagrams: number;
  readonly simulatedUs: number;
  readonly traceHash: string;
  /** What `outsideText` says. */
  readonly outsideGuarantees: string | null;
  /** Only for a scenario. */
  readonly figures?: RunFigures;
}

/** What a run answers to the question of its scenario. */
export interface RunFigures {
  /** The longest one; 0 without a failover. */
  readonly failoverUs: number;
  readonly leaderlessUs: number;
  readonly ledBy: readonly string[];
  readonly twoLeadersUs?: number;
  /** By what factor it has missed its worst expectation; 1 if it has met all. */
  readonly missedBy?: number;
}

export function summaryOf(result: RunResult): RunSummary {
  const [first] = result.violations;
  const { failoverUs, gaps, ledBy = [] } = result;
  const twoLeadersUs = result.twoLeadersUs ?? 0;
  const isOwn = isScenario(result.plan) && isBrokenLate(result);
  return {
    seed: result.plan.seed,
    verdict: result.verdict,
    invariant: first?.id ?? null,
    excuse: result.excuse,
    excusedChecks: result.excusedChecks,
    words:
      (first && `${first.words}${isOwn ? " (in the simulator's own checks)" : ''}`) ??
      (result.verdict === 'liveness' || result.verdict === 'vacuous'
        ? [...result.views.missing, ...result.leaders.missing, ...result.missed]
            .slice(0, 6)
            .join('; ')
        : null),
    acquisitions: result.acquisitions,
    takeovers: result.takeovers,
    closest: result.closest,
    ...extentOf(result),
    checks: result.checks,
    events: result.events,
    datagrams: result.network.sent,
    traceHash: result.traceHash,
    outsideGuarantees: outsideText(result),
    ...(isScenario(result.plan) &&
      failoverUs !== null && {
        figures: {
          failoverUs,
          leaderlessUs: gaps.leaderlessUs,
          ledBy,
          twoLeadersUs,
          missedBy: missedBy(result),
        },
      }),
  };
}

function missedBy(result: RunResult): number {
  const own = { ...result, ...extentOf(result) };
  // One is added, so that bounds of 0 also have factors.
  const factors = (result.plan.expect ?? []).flatMap(({ measure: name, atLeast = 0, atMost }) => {
    const value = measure(name, own) + 1;
    return [(atLeast + 1) / value, atMost === undefined ? 0 : value / (atMost + 1)];
  });
  const hasRecovered = result.views.missing.length + result.leaders.missing.length === 0;
  return Math.min(Number.MAX_VALUE, Math.max(hasRecovered ? 1 : Infinity, ...factors));
}

export function internalError(seed: number, error: unknown): RunSummary {
  const words = isError(error) ? (error.stack ?? error.message) : String(error);
  return {
    seed,
    verdict: 'internal',
    words,
    invariant: null,
    excuse: null,
    excusedChecks: [],
    acquisitions: 0,
    takeovers: 0,
    closest: null,
    marks: {},
    checks: {},
    events: 0,
    datagrams: 0,
    simulatedUs: 0,
    traceHash: '',
    outsideGuarantees: null,
  };
}

/** Sums and extremes of many runs. They do not depend on the order of the runs. */
export interface SweepReport {
  readonly seeds: number;
  /** How many runs have failed. */
  readonly failed: number;
  /** The worst failures, at most 32. */
  readonly failures: readonly RunSummary[];
  /** Number of runs that could not recover in time, by the proven reason. */
  readonly excused: Readonly<Record<string, number>>;
  /** Number of runs in which a known limit has kept a check from failing, by check and reason. */
  readonly excusedChecks: Readonly<Record<string, number>>;
  readonly acquisitions: number;
  readonly takeovers: number;
  readonly closest: (CloseCall & { readonly seed: number }) | null;
  readonly marks: Readonly<Record<string, number>>;
  readonly checks: Readonly<Record<string, number>>;
  readonly events: number;
  readonly datagrams: number;
  readonly simulatedUs: number;
  /**
   * Hash of all traces, in order of seeds. It is the same for every sweep by one version of the
   * program, with any number of workers.
   */
  readonly reportHash: string;
  /** Why the first run that is outside the guarantees is so; null if none is. */
  readonly outsideGuarantees: string | null;
}

const FAILURES_KEPT = 32;
const WORST_FIRST: readonly RunSummary['verdict'][] = [
  'safety',
  'internal',
  'liveness',
  'vacuous',
  'pass',
];
/** What makes one failure of a scenario worse than another with the same verdict, in this order. */
const SEVERITIES = ['twoLeadersUs', 'missedBy', 'failoverUs', 'leaderlessUs'] as const;

const worstFirst = (a: RunSummary, b: RunSummary): number =>
  SEVERITIES.reduce(
    (order, key) => order || (b.figures?.[key] ?? 0) - (a.figures?.[key] ?? 0),
    WORST_FIRST.indexOf(a.verdict) - WORST_FIRST.indexOf(b.verdict),
  );

/** If more percent of the runs are excused, the sweep fails, because excuses may hide a bug. */
const EXCUSED_MAX = 2;

/** Whether too many runs were excused for the sweep to prove anything. */
export function isExcusedTooOften(report: SweepReport): boolean {
  const excused = Object.values(report.excused).reduce((sum, count) => sum + count, 0);
  return excused * 100 > EXCUSED_MAX * report.seeds;
}

/** A limit is rare. If it excuses more percent of a large swarm, something else hides behind it. */
const EXCUSED_CHECK_MAX = 5;

/** The checks that were excused in so many runs that they prove too little. */
export const oftenExcusedChecks = ({ excusedChecks, seeds }: SweepReport): string[] =>
  Object.keys(excusedChecks).filter(
    (check) => excusedChecks[check]! * 100 > EXCUSED_CHECK_MAX * seeds,
  );

export function sweepReport(rows: readonly RunSummary[]): SweepReport {
  const ordered = [...rows].sort((a, b) => a.seed - b.seed);
  const marks = new Map<string, number>();
  const checks = new Map<string, number>();
  const excused = new Map<string, number>();
  const excusedChecks = new Map<string, number>();
  const add = (to: Map<string, number>, counts: Readonly<Record<string, number>>): void => {
    for (const [name, count] of Object.entries(counts)) to.set(name, (to.get(name) ?? 0) + count);
  };
  const sum = (of: (row: RunSummary) => number): number =>
    ordered.reduce((total, row) => total + of(row), 0);
  let low = 0;
  let high = 0;
  let closest: SweepReport['closest'] = null;
  for (const row of ordered) {
    add(marks, row.marks);
    add(checks, row.checks);
    if (row.excuse !== null) add(excused, { [row.excuse]: 1 });
    for (const check of row.excusedChecks) add(excusedChecks, { [check]: 1 });
    low = combine32(combine32(low, row.seed), hash32(`${row.traceHash} ${row.verdict}`));
    high = combine32(high, hash32(row.traceHash, 1));
    if (row.closest !== null && (closest === null || row.closest.slackUs < closest.slackUs))
      closest = { ...row.closest, seed: row.seed };
  }
  const failures = ordered.filter(({ verdict }) => verdict !== 'pass').sort(worstFirst);
  const sorted = (counts: Map<string, number>): Record<string, number> =>
    Object.fromEntries([...counts].sort(([a], [b]) => (a < b ? -1 : 1)));
  return {
    seeds: ordered.length,
    failed: failures.length,
    failures: failures.slice(0, FAILURES_KEPT),
    excused: sorted(excused),
    excusedChecks: sorted(excusedChecks),
    acquisitions: sum((r) => r.acquisitions),
    takeovers: sum((r) => r.takeovers),
    closest,
    marks: sorted(marks),
    checks: sorted(checks),
    events: sum((r) => r.events),
    datagrams: sum((r) => r.datagrams),
    simulatedUs: sum((r) => r.simulatedUs),
    outsideGuarantees:
      ordered.find((row) => row.outsideGuarantees !== null)?.outsideGuarantees ?? null,
    reportHash: high.toString(16).padStart(8, '0') + low.toString(16).padStart(8, '0'),
  };
}
