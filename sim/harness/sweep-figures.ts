import type { Plan } from '../plan/plan.ts';
import type { RunFigures, RunSummary } from './summary.ts';

/** A time over the runs that had any of it. */
export interface Spread {
  readonly runs: number;
  /** These are null if no run had any. */
  readonly medianMs: number | null;
  readonly worstMs: number | null;
  readonly worstSeed: number | null;
}

/** In how many runs a node led. */
export interface Leader {
  readonly node: string;
  readonly group: string | null;
  /** It was the first leader of the first election. */
  readonly firstIn: number;
  readonly ledIn: number;
}

/** What the runs of a sweep answer to the question of their scenario. */
export interface SweepFigures {
  /** The longest failover of each run. */
  readonly failover: Spread;
  /** All the time without a leader in each run. */
  readonly leaderless: Spread;
  /** The nodes that can lead, also those that never did. */
  readonly leaders: readonly Leader[];
  /** The run with the longest failover, or else the longest without a leader; null without either. */
  readonly worstSeed: number | null;
}

type Row = RunFigures & { readonly seed: number };

export function sweepFigures(summaries: readonly RunSummary[], { nodes }: Plan): SweepFigures {
  const rows = summaries.flatMap(({ seed, figures }) => (figures ? { seed, ...figures } : []));
  const failover = spreadOf(rows, 'failoverUs');
  const leaderless = spreadOf(rows, 'leaderlessUs');
  const leaders = nodes.flatMap(({ name, group = null, witness }) => {
    const firstIn = rows.filter(({ ledBy }) => ledBy[0] === name).length;
    const ledIn = rows.filter(({ ledBy }) => ledBy.includes(name)).length;
    return witness === true && ledIn === 0 ? [] : { node: name, group, firstIn, ledIn };
  });
  return { failover, leaderless, leaders, worstSeed: failover.worstSeed ?? leaderless.worstSeed };
}

function spreadOf(all: readonly Row[], key: 'failoverUs' | 'leaderlessUs'): Spread {
  const rows = all.filter((row) => row[key] > 0).sort((a, b) => b[key] - a[key] || a.seed - b.seed);
  const [worst] = rows;
  if (worst === undefined) return { runs: 0, medianMs: null, worstMs: null, worstSeed: null };
  const [upper, lower] = [rows[(rows.length - 1) >> 1]!, rows[rows.length >> 1]!];
  return {
    runs: rows.length,
    medianMs: (upper[key] + lower[key]) / 2_000,
    worstMs: worst[key] / 1_000,
    worstSeed: worst.seed,
  };
}
