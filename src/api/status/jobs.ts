import { conditionOfLastRun } from './last-run.ts';
import { type RowKind, isKind } from '../../exchange/job-list/rows.ts';
import type { Survey } from '../../node/elections/survey.ts';
import type {
  ClusterSchedule,
  ClusterStatus,
  CurrentWarning,
  FailingItems,
  JobCounts,
} from './cluster-status.ts';
import { condition, fromTable } from './conditions.ts';
import {
  type ScheduleContext,
  hasFailed,
  listedOf,
  schedulesOf,
  waitsForClocks,
} from './schedules.ts';
import {
  brokenIn,
  brokenJobsOf,
  failingItemsOf,
  failingJobsOf,
  ofFailingItem,
  ofFailingWorker,
} from './broken-jobs.ts';
import { type FailureJudge, failureJudge } from './recent-failures.ts';
import type { RunErrors } from './run-errors.ts';
import { groupByError, sharedFailureOf } from './shared-failures.ts';

/** How many conditions of one kind are spelt out, however low the limit is. */
const CONDITIONS_MAX = 10;

/** The part of the status report that is about schedules and distributions. */
export interface JobsReport extends Pick<
  ClusterStatus,
  'schedules' | 'failingItems' | 'jobs' | 'brokenJobs' | 'leftoverSchedules' | 'sharedFailures'
> {
  readonly total: number;
  /**
   * The elections of the failing jobs that all nodes have given up for now, which no voter lists.
   */
  readonly resting: readonly string[];
  readonly judgeFailure: FailureJudge;
  readonly conditions: readonly CurrentWarning[];
  /** What the first line says about them; empty if nothing needs attention. */
  readonly remarks: readonly string[];
}

/** @param self The node that reports. */
export async function jobsReport(
  self: string,
  survey: Survey,
  context: ScheduleContext,
  runErrors: RunErrors,
): Promise<JobsReport> {
  const all = await runErrors.addTo(schedulesOf(survey, context));
  const ofKind = <K extends RowKind>(kind: K) => context.problems.filter(isKind(kind));
  const overdue = all.filter((one) => one.overdue !== null);
  const differing = all.filter(({ differsOn }) => differsOn.length > 0);
  const waiting = all.filter(waitsForClocks);
  const failed = all.filter(hasFailed);
  const overdueNames = new Set(overdue.map(({ name }) => name));
  // The voters list no name without a candidate, such as one whose nodes are all unhealthy.
  const leaderless = [...new Set(ofKind('leaderless').map(({ name }) => name))].filter(
    (name) => !survey.elections.get(name)?.leader && !overdueNames.has(name),
  );
  const unserved = [...new Map(ofKind('unserved').map((one) => [one.name, one])).values()];
  const broken = brokenIn(context.problems, survey);
  const { abandoned, crashing, workers, items } = broken;
  const failingItems = failingItemsOf(broken, context.problems, context.unknownOn ?? []);
  const groups = groupByError(failingJobsOf(broken, all));
  const sharedFailures = groups.map(sharedFailureOf);
  const shared = new Map(
    groups.flatMap((group, i) =>
      group.map(({ election }) => [election, sharedFailures[i]!] as const),
    ),
  );
  const isShared = ({ name }: { readonly name: string }): boolean => shared.has(name);
  const hasSharedItems = ({ distribution }: FailingItems): boolean =>
    sharedFailures.some(({ distributions }) =>
      distributions.some(({ name }) => name === distribution),
    );
  const most = new Map<string, number>();
  for (const { distribution } of items) most.set(distribution, (most.get(distribution) ?? 0) + 1);
  for (const { name, count } of [
    ...failingItems.map(({ distribution, count }) => ({ name: distribution, count })),
    ...unserved,
  ])
    most.set(name, Math.max(count, most.get(name) ?? 0));
  const jobs = {
    overdue: overdue.length + leaderless.length,
    failed: failed.length,
    paused: all.filter(({ paused }) => paused !== null).length,
    differing: differing.length,
    failingItems: most.values().reduce((sum, count) => sum + count, crashing.length),
  };
  const first = <T>(
    list: readonly T[],
    of: (one: T) => CurrentWarning,
    isCovered: (one: T) => boolean = () => false,
  ): CurrentWarning[] => {
    const mark = (warning: CurrentWarning, one: T): CurrentWarning =>
      isCovered(one) ? { ...warning, isShared: true } : warning;
    // A job with an error of its own is the last to be left out.
    const rest = list.toSorted((a, b) => Number(isCovered(a)) - Number(isCovered(b)));
    const shown = rest
      .splice(0, Math.max(CONDITIONS_MAX, context.limit))
      .map((one) => mark(of(one), one));
    if (rest.length === 0) return shown;
    const advice = '`bellwether status --all` or a higher `limit` lists them';
    const more = `${rest.length} more of the kind ${shown[0]!.code} are left out`;
    return [...shown, mark(condition('more', more, advice), rest[0]!)];
  };
  return {
    schedules: listedOf(all, context.limit),
    failingItems,
    sharedFailures,
    judgeFailure: failureJudge({
      broken,
      schedules: all,
      shared,
      survey,
      rows: context.problems,
      self,
    }),
    resting: [...workers, ...items]
      .map(({ name }) => name)
      .filter((name) => survey.isComplete && !survey.elections.has(name)),
    jobs,
    brokenJobs: brokenJobsOf(broken),
    leftoverSchedules: {
      count: ofKind('leftovers')[0]?.count ?? 0,
      names: ofKind('leftover')
        .map(({ name }) => name)
        .sort(),
    },
    total: all.length,
    conditions: [
      ...first(abandoned, ({ name, node, count }) =>
        fromTable('job-abandoned', { election: name, member: node, crashes: count }),
      ),
      ...first(
        workers,
        (row) => ofFailingWorker(row, context.problems, survey, shared.get(row.name)?.nodes ?? []),
        isShared,
      ),
      ...first(ofKind('stopping'), ({ name, node }) =>
        fromTable('slow-to-stop', { election: name, member: node, others: 0 }),
      ),
      ...first(overdue, ofOverdue),
      ...first(leaderless, ofLeaderless),
      ...first(waiting, ofWaiting),
      ...first(differing, ofDiffering),
      ...first(crashing, ({ name, item, count }) =>
        fromTable('item-crashes', { distribution: name, item, crashes: count }),
      ),
      ...first(items, ofFailingItem, isShared),
      // The items of all other nodes are named above, each with its own error.
      ...first(
        failingItems.filter((one) => context.unknownOn?.includes(one.node)),
        (details) => fromTable('items-failing', { ...details }),
        hasSharedItems,
      ),
      ...first(unserved, ({ name, count }) =>
        fromTable('items-unserved', { distribution: name, count }),
      ),
      ...first(ofKind('unstored'), ({ node: member, call, cause }) =>
        fromTable('cordon-not-stored', { isCordoned: call === 'cordon', cause, member }),
      ),
      ...first(failed, conditionOfLastRun, isShared),
    ],
    remarks: remarksOn(
      jobs,
      abandoned.length,
      workers.length,
      failed.filter(({ last }) => last!.outcome === 'done').length,
      waiting.length,
    ),
  };
}

function remarksOn(
  { overdue, failed, paused, differing, failingItems }: JobCounts,
  abandoned: number,
  failing: number,
  incomplete: number,
  waiting: number,
): string[] {
  const say = (count: number, one: string, many: string): string[] =>
    count === 0 ? [] : [`${count} ${count === 1 ? one : many}`];
  return [
    ...say(abandoned, 'job has crashed', 'jobs have crashed'),
    ...say(failing, 'worker keeps failing', 'workers keep failing'),
    ...say(overdue, 'schedule is overdue', 'schedules are overdue'),
    ...say(waiting, 'schedule waits for the clocks', 'schedules wait for the clocks'),
    ...say(
      failed - incomplete,
      "schedule's last run did not succeed",
      "schedules' last runs did not succeed",
    ),
    ...say(
      incomplete,
      "schedule's last run may be incomplete",
      "schedules' last runs may be incomplete",
    ),
    ...say(differing, 'schedule differs between nodes', 'schedules differ between nodes'),
    ...say(failingItems, 'item keeps failing', 'items keep failing'),
    ...say(paused, 'schedule is paused', 'schedules are paused'),
  ];
}

const timeOf = (unixMs: number): string => new Date(unixMs).toISOString();

const ofOverdue = ({ name, next, overdue }: ClusterSchedule): CurrentWarning =>
  fromTable('schedule-overdue', {
    election: name,
    due: timeOf(next!),
    isRunning: overdue === 'running',
    others: 0,
  });

const ofWaiting = ({ name, next, clocksBehindMs }: ClusterSchedule): CurrentWarning =>
  fromTable('schedule-waits', { election: name, until: timeOf(next!), behindMs: clocksBehindMs! });

const ofLeaderless = (name: string): CurrentWarning =>
  condition('schedule-overdue', `a due time of '${name}' has passed, and no node leads it`);

const ofDiffering = ({ name, cron, timeZone, leader, differsOn }: ClusterSchedule) =>
  condition(
    'schedules-differ',
    `'${name}' has another expression or zone on ${differsOn.join(', ')} than on its leader ${leader ?? 'of late'}, whose${cron === null ? '' : ` '${cron}' in ${timeZone}`} counts`,
  );
