/**
 * Why a run that is `done` may not have finished its work:
 *
 * - `stopped`: the job returned after it was told to stop.
 * - `leftovers`: an `exec` of release 0.12 stopped processes that its program had left running.
 */
export type DoneReason = 'stopped' | 'leftovers';

const DOUBTS: ReadonlyMap<string, string> = new Map<DoneReason, string>([
  ['stopped', 'it was told to stop before it ended'],
  ['leftovers', 'it left processes running, which had to be stopped'],
]);

/** Puts a `DoneReason` into words. An unknown one, from a later release, is shown as it is. */
export const describeDoubt = (reason: string): string =>
  `may be incomplete: ${DOUBTS.get(reason) ?? reason}`;

interface Ended<Outcome> {
  readonly outcome: Outcome;
  readonly reason?: string | null;
}

/** Whether a run is done beyond doubt. */
export const isSuccess = ({ outcome, reason }: Ended<string>): boolean =>
  outcome === 'done' && !reason;

/** The outcome for a table or a badge. */
export const outcomeWord = <O extends string>({
  outcome,
  reason,
}: Ended<O>): O | 'may be incomplete' =>
  outcome === 'done' && reason ? 'may be incomplete' : outcome;
