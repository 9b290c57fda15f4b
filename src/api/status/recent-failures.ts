import type { Row } from '../../exchange/job-list/rows.ts';
import type { Survey } from '../../node/elections/survey.ts';
import type { Broken } from './broken-jobs.ts';
import type { ClusterSchedule, CurrentWarning } from './cluster-status.ts';

/**
 * Says how a report shows this node's last warning `job-failed` about an election.
 *
 * @param isRetried The warning announces another try.
 * @returns The fields to change, or null to leave the warning out.
 */
export type FailureJudge = (election: string, isRetried: boolean) => Partial<CurrentWarning> | null;

interface Facts {
  readonly self: string;
  readonly survey: Survey;
  readonly rows: readonly Row[];
  readonly broken: Broken;
  readonly schedules: readonly ClusterSchedule[];
  /** The elections that a shared failure covers. */
  readonly shared: Pick<ReadonlySet<string>, 'has'>;
}

export function failureJudge({
  self,
  survey,
  rows,
  broken,
  schedules,
  shared,
}: Facts): FailureJudge {
  const namesOf = (list: readonly { readonly name: string }[]): Set<string> =>
    new Set(list.map(({ name }) => name));
  const [workers, items] = [namesOf(broken.workers), namesOf(broken.items)];
  // This node's list keeps a failure even after the job has moved to another node.
  const isStillHere = ({ kind, name, node }: Row): boolean =>
    kind === 'throws' && node === self && (survey.elections.get(name)?.leader ?? self) === self;
  const awaitingTry = namesOf([
    ...broken.workers,
    ...rows.filter(isStillHere),
    ...schedules.filter(({ retry, running }) => retry !== null || (running?.attempt ?? 1) > 1),
  ]);
  return (election, isRetried) => {
    // The condition about a failing item has the same error.
    if (items.has(election) || (isRetried && !awaitingTry.has(election))) return null;
    return {
      ...(workers.has(election) && { advice: null }),
      ...(shared.has(election) && { isShared: true }),
    };
  };
}
