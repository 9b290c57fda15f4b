import type { BlockRule } from './block-limits.ts';

/** The rules for one kind of work under a lease. */
interface WorkRules {
  /** When a closing node tells it to stop. The lock of a run's value ends only with that run. */
  readonly stop: 'at-once' | 'after-grace' | 'after-runs' | 'never';
  /** Whether the node sees its end. Otherwise the application must call `release`. */
  readonly isSeen: boolean;
  /** How long a block of the event loop may last. */
  readonly block: BlockRule;
  /**
   * A run may need such a lease, so a closing node grants it while one is in progress: to `all`,
   * to all code that no other job has started, or only to code that the run has started.
   */
  readonly servesRuns?: 'all' | 'no-other-job' | 'own-code';
  /** It is the library's own, so its lease never outlasts the drain. */
  readonly isOurs?: true;
  /** If it resigns by itself, it has failed. */
  readonly failsByResigning?: true;
}

const RULES = {
  worker: { stop: 'at-once', isSeen: true, block: 'limited' },
  item: { stop: 'at-once', isSeen: true, block: 'limited', failsByResigning: true },
  /** A schedule between two runs. */
  schedule: { stop: 'at-once', isSeen: true, block: 'idle' },
  /** A schedule from just before its job begins until the outcome is saved. */
  run: { stop: 'after-grace', isSeen: true, block: 'unlimited' },
  /** The function of `withLock`. */
  lock: { stop: 'after-grace', isSeen: true, block: 'unlimited', servesRuns: 'no-other-job' },
  /** A lease from `tryAcquire` or `acquireSlot`. */
  acquired: { stop: 'at-once', isSeen: false, block: 'unlimited', servesRuns: 'own-code' },
  campaign: { stop: 'at-once', isSeen: false, block: 'limited' },
  /** Another program works under the lease, and loses it anyway if this event loop blocks. */
  lent: { stop: 'at-once', isSeen: true, block: 'idle' },
  /** Like `lent`, but the program is a schedule, which finishes its run before it stops. */
  'lent-run': { stop: 'at-once', isSeen: true, block: 'idle' },
  /**
   * Another program holds a lock, perhaps as part of a run. That run could not see that this part
   * was cut short.
   */
  'lent-lock': { stop: 'after-runs', isSeen: true, block: 'idle', servesRuns: 'all' },
  /** The lock of a schedule's controls, through which a run is cancelled. */
  controls: { stop: 'after-grace', isSeen: true, block: 'idle', servesRuns: 'all', isOurs: true },
  /** An operator's command holds a job's name. A node that may not lead can do that too. */
  borrowed: { stop: 'at-once', isSeen: true, block: 'idle', isOurs: true },
  /** The lock of an item's note of crashes. */
  note: { stop: 'at-once', isSeen: true, block: 'limited', isOurs: true },
  /** The lock of a run's saved value. A run that is stopping may save for the first time. */
  value: { stop: 'never', isSeen: false, block: 'unlimited', isOurs: true },
  'lent-value': { stop: 'never', isSeen: false, block: 'idle', isOurs: true },
} as const satisfies Record<string, WorkRules>;

/** The kind of work that a lease carries. */
export type Work = keyof typeof RULES;

export const WORK: Readonly<Record<Work, WorkRules>> = RULES;
