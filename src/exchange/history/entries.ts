import type { LostReason } from '../../election/host.ts';
import type { RunEvent } from '../../common/run-event.ts';

export interface HistoryOptions {
  /** An election, a schedule or a distribution. Default: all, and what concerns the members. */
  readonly name?: string | undefined;
  /** A date, Unix milliseconds, or a text such as `'12h'`, `'yesterday'` or `'2026-03-02 23:30'`. */
  readonly since?: Date | number | string | undefined;
  /** The end of the period, in the same forms. */
  readonly until?: Date | number | string | undefined;
  /** Only what happened on this node, and the leases that moved away from it. */
  readonly node?: string | undefined;
  /** Only what went wrong. */
  readonly trouble?: boolean | undefined;
  /**
   * `true` never folds, and `false` folds an answer of more than 20 entries. By default, an answer
   * is folded only if it has no `limit` and more than 100 entries.
   */
  readonly all?: boolean | undefined;
  /**
   * Maximum entries, up to 2,000. Default: 100. A limit that you set keeps the newest entries. The
   * default drops routine before trouble. Without a `name`, so does `all: false`, or `since` with a
   * limit above 20. These and `trouble` keep the last failure of each job longest.
   */
  readonly limit?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface History {
  /** The oldest first. Within an election, the terms decide and not the clocks. */
  readonly entries: readonly HistoryEntry[];
  /** The members that did not answer, also those whose release keeps no history. */
  readonly missing: readonly string[];
  /** Entries were left out, because of `limit` or because there were too many to read. */
  readonly isCut: boolean;
  /** Some entries stand for others, which the option `all` shows. */
  readonly isFolded: boolean;
  /** A member had no room for some notes up to this time, so counts may be too low. */
  readonly gapsUntil: Date | null;
}

/**
 * Why a leader stopped. Beside the reasons of the event `lost`:
 *
 * - `failed`: it stopped answering, and has not said why.
 * - `cordon`: its node was cordoned.
 * - `routine`: a schedule moved between two runs, to spread the load or to follow a priority.
 * - `job-failed`: it gave way because its job had thrown.
 * - `exited`: the program under `exec` ended by itself.
 * - `client-failed`: the program that had the lease from an agent stopped refreshing it.
 * - `unknown`: no member that answered knows.
 */
export type ChangeReason =
  | LostReason
  | 'failed'
  | 'cordon'
  | 'routine'
  | 'job-failed'
  | 'exited'
  | 'client-failed'
  | 'unknown';

interface Entry<Kind> {
  /** By the clock of the node that noted it. For a run, this is its end. */
  readonly at: Date;
  /** Earlier than `at` if the entry stands for something that happened several times. */
  readonly firstAt: Date;
  /** Whether something went wrong. */
  readonly isTrouble: boolean;
  readonly kind: Kind;
  readonly node: string;
  /** A sentence about `node`. Its wording may change between versions. */
  readonly text: string;
}

export interface RunEntry extends Entry<'run'>, Omit<RunEvent, 'election'> {
  readonly name: string;
  /** More than 1 if the entry also stands for earlier runs. A range with `through` counts as one. */
  readonly count: number;
}

/** `node` began to lead. */
export interface LeaderEntry extends Entry<'leader'> {
  readonly name: string;
  readonly term: number;
  /** Null if no earlier leader is known. */
  readonly previous: string | null;
  /** Why `previous` stopped. */
  readonly reason: ChangeReason | null;
  /** Of a folded entry, the longest of its moves. */
  readonly leaderlessMs: number | null;
}

/** `node` stopped leading, and no successor is known. */
export interface LostEntry extends Entry<'lost'> {
  readonly name: string;
  readonly term: number;
  readonly reason: ChangeReason;
}

/** A program under `exec` ended. With `--schedule`, the entry of its run says that instead. */
export interface ExitEntry extends Entry<'exit'> {
  readonly name: string;
  readonly term: number;
  readonly exitCode: number | null;
  readonly signal: string | null;
}

/**
 * Later releases may add kinds. These kinds have a `reason`:
 *
 * - `member`: `started`, `stopped`, `failed`, `returned`, `frozen`, or `crashed`, which shows at the
 *   member's next start.
 * - `contact`: `lost` if a node that may be cut off has lost four or more members, then `regained`.
 * - `quorum`: `lost` or `reached`.
 * - `cordon` and `pause`: `cordoned`, `uncordoned`, `paused`, `resumed` or `removed`.
 * - `saved`: an operator has `set` or `deleted` a saved value.
 * - `warning`: the code of the warning.
 * - `summary`, in a folded answer: `runs`, `moves` or `members`.
 */
export interface OtherEntry extends Entry<
  | 'member'
  | 'quorum'
  | 'contact'
  | 'voters'
  | 'cordon'
  | 'pause'
  | 'saved'
  | 'share'
  | 'warning'
  | 'summary'
> {
  readonly name: string | null;
  readonly reason: string | null;
  /** On a folded entry about many members: all their names, with `node`. */
  readonly members?: readonly string[];
  /** On a warning: the item of the distribution `name` that it is about. */
  readonly item?: string | null;
  /** On a warning: what the job threw. */
  readonly error?: string | null;
  /** On a warning or a summary: for how many events it stands. */
  readonly count?: number;
}

export type HistoryEntry = RunEntry | LeaderEntry | LostEntry | ExitEntry | OtherEntry;
