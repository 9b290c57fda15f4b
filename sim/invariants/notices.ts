import type { BroadcastResult } from '../../src/node/notices/report.ts';
import type { Machine, Process } from '../world/machine.ts';
import type { Violations } from './invariants.ts';

/** One call of `broadcast`, and what has become of it. */
export interface SentNotice {
  /** Counts the calls of all processes. */
  readonly id: number;
  readonly sender: Process;
  /** The names that the result must list. Null while the sender still seeks the members. */
  readonly addressees: readonly string[] | null;
  /** The processes that ran at the call. Null while the sender still seeks the members. */
  readonly processes: ReadonlySet<Process | null> | null;
  /** A sender that may be cut off also lists those of its voters that it has not met. */
  readonly voters: readonly string[];
  /** The members that were handed it, and those of them whose listeners were called. */
  readonly deliveredTo: Set<string>;
  readonly heardBy: Set<string>;
  /** The members that had not subscribed at some time since the call, or not to its topic. */
  readonly withoutListener: Set<string>;
}

/** Checks the promises of `broadcast` (notice.N1 to notice.N3, and notice.N5). */
export class NoticeCheck {
  readonly #violations: Violations;
  /** For each receiver, the last notice of each sender. */
  readonly #lastIds = new Map<Process, Map<Process, number>>();

  constructor(violations: Violations) {
    this.#violations = violations;
  }

  delivered(
    { id, sender, processes, deliveredTo }: SentNotice,
    machine: Machine,
    nowUs: number,
  ): void {
    const lastIds = this.#lastIds.get(machine.process!) ?? new Map<Process, number>();
    const lastId = lastIds.get(sender) ?? -1;
    const isAgain = deliveredTo.has(machine.member);
    const isOld = processes?.has(machine.process) === false;
    const when = isOld ? 'from before its start' : `after notice ${lastId}`;
    this.#violations.check(
      'notice.N1',
      !isAgain && !isOld && id > lastId,
      nowUs,
      () => `${machine.name} got notice ${id} ${isAgain ? 'again' : when}`,
    );
    deliveredTo.add(machine.member);
    this.#lastIds.set(machine.process!, lastIds.set(sender, id));
  }

  reported(
    notice: SentNotice,
    { reached, heard, missed, mayBeCutOff }: BroadcastResult,
    nowUs: number,
  ): void {
    const { id, heardBy, withoutListener, addressees } = notice;
    const unaware = reached.filter((name) => !heardBy.has(name) && !withoutListener.has(name));
    this.#violations.check(
      'notice.N2',
      unaware.length === 0,
      nowUs,
      () => `notice ${id} is said to have reached ${unaware.join(', ')}, where nobody heard it`,
    );
    const hearers = reached.filter((name) => heardBy.has(name));
    this.#violations.check(
      'notice.N5',
      heard.join() === hearers.join(),
      nowUs,
      () =>
        `notice ${id} was heard by [${hearers.join(', ')}], and its result says [${heard.join(', ')}]`,
    );
    if (addressees === null) return;
    const listed = [...reached, ...missed].sort().join(', ');
    const voters = mayBeCutOff === true ? notice.voters : [];
    const wanted = [...new Set([...addressees, ...voters.filter((name) => missed.includes(name))])]
      .sort()
      .join(', ');
    this.#violations.check(
      'notice.N3',
      listed === wanted,
      nowUs,
      () => `notice ${id} was for ${wanted}, and its result lists ${listed}`,
    );
  }
}
