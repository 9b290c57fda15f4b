import { isError } from '../../src/common/call-safely.ts';
import { ms } from '../../src/common/clocks.ts';
import { counted } from '../run/numbers.ts';
import { endOf } from '../timeline/failovers.ts';
import type { Outage } from '../timeline/outages.ts';
import type { Report } from '../../src/admin/page/page-data.ts';
import { figuresOf, gapFigure } from '../timeline/report.ts';
import type { Fault, TimelineEvent, Timeline } from '../../src/admin/page/timeline.ts';
import type { World } from '../world/world.ts';
import type { JobRun } from './jobs.ts';
import type { Resources } from './options.ts';
import type { SimulateReport } from './report.ts';
import { isFleet } from '../plan/plan.ts';

const OUTCOMES = { safe: 'pass', unsafe: 'fail', inconclusive: 'inconclusive' } as const;
const PROBLEMS_SHOWN = 8;

/** The page's report of `simulate()`: the run's timeline, with what the job did. */
export function htmlReportOf(
  { runs, outcome, verdict, problems, warnings, longestGapMs }: SimulateReport,
  resources: Resources,
  world: World,
  recorded: Timeline,
  outages: readonly Outage[],
): Report {
  const writes = lateWrites(resources);
  const notes = [...recorded.notes, ...writes, ...runs.flatMap(notesOf)];
  notes.sort((a, b) => a.atMs - b.atMs);
  const late = lateRuns(runs, recorded, writes);
  const faults = [...recorded.faults, ...late].sort((a, b) => a.fromMs - b.fromMs);
  const harmful = late.filter(({ kind }) => kind === 'job').length;
  const jobs = {
    label: 'Job',
    value: counted(runs.length, 'run'),
    detail:
      late.length === 0
        ? 'all ended within their lease'
        : harmful > 0
          ? `${harmful} wrote after a newer leader`
          : `${late.length} ended late${outcome === 'safe' ? ', without harm' : ''}`,
  };
  return {
    name: 'simulate()',
    title: `Is the ${isFleet(world.plan) ? 'service' : 'job'} safe under these faults?`,
    outcome: OUTCOMES[outcome],
    verdict,
    problems: problems.slice(1, PROBLEMS_SHOWN), // the verdict has the first
    warnings: outcome === 'safe' ? [] : warnings, // a safe verdict has them
    figures: [
      ...figuresOf(world.plan, recorded),
      ...(isFleet(world.plan) ? [] : [gapFigure('Without the job', longestGapMs, outages), jobs]),
    ],
    traceHash: world.trace.hash,
    timeline: { ...recorded, faults, notes },
  };
}

/**
 * The time in which runs went on after their lease. To end a moment after the signal, while the
 * lease still holds, is what a job should do.
 */
function lateRuns(
  runs: readonly JobRun[],
  { tenures }: Timeline,
  writes: readonly TimelineEvent[],
): Fault[] {
  const ends = new Map(tenures.map((one) => [`${one.term} ${one.election}`, endOf(one)]));
  const harms = writes.filter(({ flag }) => flag === 'problem');
  return runs.flatMap(({ node, election, term, toUs }): Fault[] => {
    const [fromMs, toMs] = [ends.get(`${term} ${election}`) ?? Infinity, ms(toUs)];
    if (toMs <= fromMs) return [];
    const isHarmful = harms.some(
      (harm) => harm.election === election && harm.atMs >= fromMs && harm.atMs <= toMs,
    );
    const text = `the job on ${node} has not ended with its lease`;
    return [{ kind: isHarmful ? 'job' : 'late', nodes: [node], election, text, fromMs, toMs }];
  });
}

function notesOf({ node, election, fromUs, toUs, end, error }: JobRun): TimelineEvent[] {
  const job = `the job of '${election}' on ${node}`;
  const started = { atMs: ms(fromUs), election, text: `${job} starts` };
  if (end === 'running' || end === 'crashed') return [started];
  const how = end === 'settled' ? 'ends' : `throws${isError(error) ? ` ${error}` : ''}`;
  return [started, { atMs: ms(toUs), election, text: `${job} ${how}` }];
}

/** The writes that came after one of a later term. Those that a resource accepted are problems. */
function lateWrites(resources: Resources): TimelineEvent[] {
  return Object.entries(resources).flatMap(([name, resource]) => {
    const highest = new Map<string | undefined, number>();
    const isHarmed = resource.problems().length > 0;
    return resource.writes.flatMap(({ atUs, node, election, term, accepted }): TimelineEvent[] => {
      const latest = Math.max(term, highest.get(election) ?? 0);
      highest.set(election, latest);
      if (term === latest) return [];
      const of = election === undefined ? '' : ` for '${election}'`;
      const text = `${name} ${accepted ? 'accepts' : 'refuses'} a write of ${node}${of} in term ${term}, after one in term ${latest}`;
      return [
        {
          atMs: ms(atUs),
          text,
          ...(election === undefined ? {} : { election }),
          ...(accepted && isHarmed ? { flag: 'problem' } : {}),
        },
      ];
    });
  });
}
