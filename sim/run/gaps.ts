import { ms } from '../../src/common/clocks.ts';
import { type Plan, isScenario } from '../plan/plan.ts';
import {
  type Outage,
  type Tenures,
  coldStartMs,
  foundedMs,
  lateStarts,
  longestOutageMs,
  outagesOf,
} from '../timeline/outages.ts';
import type { Hit } from '../world/hit.ts';
import type { World } from '../world/world.ts';
import { counted, inWords } from './numbers.ts';
import type { RunResult } from './run-result.ts';

/* The times without a leader: their figures, and what a run says about a late first leader. */

/** A scenario that bounds one of these has said how long it may be without a leader. */
const WAITS = new Set(['firstLeaderMs', 'failoverMs', 'takeoverMs', 'leaderlessMs']);

/**
 * Adds the outages to the gaps between two leaders, which the observer has measured.
 *
 * @param recorded Null if the run has no timeline. Only its first election is then known to begin.
 */
export function gapsOf(
  { plan, observer: { gaps }, nowUs }: World,
  recorded: Tenures | null,
): Pick<RunResult, 'gaps' | 'outages'> {
  const elections = recorded === null ? plan.elections.slice(0, 1) : plan.elections;
  const first = { election: elections[0]!, fromMs: ms(gaps.firstUs ?? nowUs), toMs: null };
  const known = recorded ?? { toMs: ms(nowUs), tenures: gaps.firstUs === null ? [] : [first] };
  const outages = outagesOf(
    plan,
    known,
    elections.map((name) => [name, 0]),
  );
  const firstsMs = elections.map(
    (name) => known.tenures.find(({ election }) => election === name)?.fromMs ?? Infinity,
  );
  const totalMs = outages.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  return {
    outages,
    gaps: {
      firstUs:
        firstsMs.length === 0 || firstsMs.includes(Infinity)
          ? null
          : Math.round(1_000 * Math.max(...firstsMs)),
      longestUs: Math.max(gaps.longestUs, Math.round(1_000 * longestOutageMs(outages))),
      leaderlessUs: gaps.leaderlessUs + Math.round(1_000 * totalMs),
    },
  };
}

/** Says which elections have waited too long for their first leader; null if none has. */
export function lateStartText(outages: readonly Outage[], plan: Plan): string | null {
  const [worst, ...others] = lateStarts(outages);
  if (worst === undefined) return null;
  const more = others.filter(({ kind }) => kind === worst.kind).length;
  const names = `'${worst.election}'${more === 0 ? '' : ` and ${counted(more, 'other election')}`}`;
  return worst.kind === 'total'
    ? `nobody led ${names} in the ${inWords(plan.calmUs)} for which the faults lasted`
    : `${names} waited ${inWords(1_000 * (worst.toMs - worst.fromMs))} for a first leader, and a cold start takes at most ${inWords(1_000 * coldStartMs(plan))}`;
}

const boundsWaits = ({ expect = [] }: Plan): boolean =>
  expect.some(
    ({ measure, atLeast, atMost }) => WAITS.has(measure) && (atLeast ?? atMost) !== undefined,
  );

/** A late first leader that the scenario does not expect, as a warning. */
export function lateStartWarnings({ outages, plan, verdict }: RunResult): string[] {
  const text = verdict === 'pass' && !boundsWaits(plan) ? lateStartText(outages, plan) : null;
  return text === null ? [] : [text];
}

/**
 * A scenario fails if its cluster cannot elect at all on its network. It does not if its author has
 * kept the quorum from forming, with steps or late starts, or has bounded the wait.
 */
export function missedStart(
  outages: readonly Outage[],
  hits: readonly Hit[],
  plan: Plan,
): string[] {
  const total = outages.filter(({ kind }) => kind === 'total');
  if (total.length === 0 || !isScenario(plan) || boundsWaits(plan)) return [];
  const dueMs = foundedMs(plan) + coldStartMs(plan);
  const prevents = ({ atUs, step, hadEffect }: Hit): boolean =>
    hadEffect && ms(atUs) < dueMs && (step.do !== 'cut' || step.kind !== 'slow');
  if (dueMs > ms(plan.calmUs) || hits.some(prevents)) return [];
  return [`${lateStartText(total, plan)}; if you expect that, bound firstLeaderMs in "expect"`];
}
