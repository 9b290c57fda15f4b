import { groupBy } from '../../common/group-by.ts';
import { type Row, isKind, keyOf } from '../../exchange/job-list/rows.ts';
import { CRASH_LOOP } from '../../common/restarts.ts';
import { commandLine } from '../../common/text/shell.ts';
import { byName } from '../../common/text/words.ts';
import type { Survey } from '../../node/elections/survey.ts';
import type { BrokenJob, ClusterSchedule, CurrentWarning, FailingItems } from './cluster-status.ts';
import { condition } from './conditions.ts';
import type { FailingJob } from './shared-failures.ts';

/** The rows of the jobs that do not work, one for each, by name. */
export interface Broken {
  readonly abandoned: readonly Row<'abandoned'>[];
  readonly workers: readonly Row<'throws'>[];
  readonly items: readonly Row<'throws'>[];
  readonly crashing: readonly Row<'crashing'>[];
}

/** The rows of the jobs that throw. A node's `relapses` takes the place of its `throws`. */
function throwingIn(rows: readonly Row[]): Row<'throws'>[] {
  const relapses = rows
    .filter(isKind('relapses'))
    .map((row): Row<'throws'> => ({ ...row, kind: 'throws' }));
  const all = [...rows.filter(isKind('throws')), ...relapses];
  return [...new Map(all.map((row) => [keyOf(row), row])).values()];
}

export function brokenIn(rows: readonly Row[], { elections }: Survey): Broken {
  const byElection = <R extends Row>(some: readonly R[]) =>
    [...groupBy(some, ({ name }) => name)].sort(([a], [b]) => (a < b ? -1 : 1));
  const abandoned = byElection(rows.filter(isKind('abandoned')))
    .map(([, [row]]) => row)
    .filter(({ name, count }) => count >= CRASH_LOOP || !elections.get(name)?.leader);
  const relapsesOn = new Map(rows.filter(isKind('relapses')).map(({ name, node }) => [name, node]));
  // A job that has failed on a standby works, unless it has also failed on its leader, or relapses.
  const throwing = byElection(throwingIn(rows)).flatMap(([name, all]) => {
    const leader = elections.get(name)?.leader ?? null;
    const row =
      all.find(({ node }) => node === (leader ?? node)) ??
      all.find(({ node }) => node === relapsesOn.get(name));
    // A failing item goes round the nodes, so its failures on all of them count.
    const counted = all.filter((one) => one === row || one.distribution !== '');
    const failures = counted.reduce((sum, { count }) => sum + count, 0);
    // A row from a member's tags has no error, and is skipped.
    return row?.error && (failures >= CRASH_LOOP || relapsesOn.has(name)) ? [row] : [];
  });
  return {
    abandoned,
    workers: throwing.filter(({ distribution }) => distribution === ''),
    items: throwing.filter(({ distribution }) => distribution !== ''),
    crashing: rows.filter(isKind('crashing')).sort((a, b) => byName(a.item, b.item)),
  };
}

export const brokenJobsOf = ({ abandoned, workers, crashing, items }: Broken): BrokenJob[] =>
  [...workers, ...abandoned, ...crashing, ...items].map((row) => {
    const { kind, name, node } = row;
    if (kind !== 'throws')
      return {
        name,
        item: kind === 'crashing' ? row.item : null,
        problem: 'crashed',
        node,
        error: null,
      };
    const { distribution, item, error } = row;
    return {
      name: distribution || name,
      item: distribution ? item : null,
      problem: 'failing',
      node,
      error,
    };
  });

export const failingJobsOf = (
  { workers, items }: Broken,
  schedules: readonly ClusterSchedule[],
): FailingJob[] => [
  ...workers.map(({ name, node, error }): FailingJob => ({
    kind: 'worker',
    election: name,
    name,
    node,
    error,
  })),
  ...schedules
    .filter(({ isFailing }) => isFailing)
    .map(({ name, last }): FailingJob => ({
      kind: 'schedule',
      election: name,
      name,
      node: last!.node ?? null,
      error: last!.error ?? null,
    })),
  ...items.map(({ name, item, distribution, node, error }): FailingJob => ({
    kind: 'item',
    election: name,
    name: item,
    distribution,
    node,
    error,
  })),
];

/**
 * How many of the broken items keep failing on each node.
 *
 * @param unknownOn The members that may have told only a number.
 */
export function failingItemsOf(
  { items }: Broken,
  rows: readonly Row[],
  unknownOn: readonly string[],
): FailingItems[] {
  const broken = new Set(items.map(({ name }) => name));
  const lasting = throwingIn(rows).filter(
    ({ name, node, count }) => broken.has(name) && count >= CRASH_LOOP && !unknownOn.includes(node),
  );
  const counted = [
    ...groupBy(lasting, ({ distribution, node }) => `${distribution} ${node}`).values(),
  ].map((all) => {
    const [{ distribution, node }] = all;
    return { distribution, node, count: all.length };
  });
  const told = rows
    .filter(({ kind, node }) => kind === 'failing' && unknownOn.includes(node))
    .map(({ name, node, count }) => ({ distribution: name, node, count }));
  return [...counted, ...told].sort((a, b) => (a.node < b.node ? -1 : Number(a.node > b.node)));
}

/**
 * @param stricken The nodes on which jobs fail with the same error. No handover there would help.
 */
export function ofFailingWorker(
  { name, node, error }: Row<'throws'>,
  rows: readonly Row[],
  { elections }: Survey,
  stricken: readonly string[],
): CurrentWarning {
  const { leader, candidates = 0 } = elections.get(name) ?? {};
  const standby = rows.find(
    (row) =>
      row.kind === 'standby' &&
      row.name === name &&
      row.node !== node &&
      !stricken.includes(row.node),
  )?.node;
  const repair = `the log of ${node} has the stack`;
  return condition(
    'job-failing',
    `'${name}' keeps failing on ${node}: ${error}`,
    standby === undefined || leader !== node || candidates < 2
      ? `repair the cause; ${repair}`
      : `${standby} stands by, so run \`${commandLine('bellwether handover', [name, standby])}\` on ${node}; ${repair}`,
  );
}

export const ofFailingItem = ({ distribution, item, node, error }: Row<'throws'>): CurrentWarning =>
  condition(
    'item-failing',
    `the item ${JSON.stringify(item)} of '${distribution}' keeps failing on ${node}: ${error}`,
    'repair the cause, or take the item off the list',
  );
