import { type Machine, type Process, leaseEndOf } from '../world/machine.ts';
import type { Violations } from './invariants.ts';

/** The job of an item, a function under a lock, or a scheduled run, while it is at work. */
export interface Work {
  readonly machine: Machine;
  readonly process: Process;
  readonly election: string;
  /** When its lease ended as of the moment that it was told to stop, in true time; null before. */
  stop: { readonly leaseEndUs: number; readonly course: number } | null;
  /** Whether other work on the same thing has begun meanwhile. */
  wasOvertaken: boolean;
  /** The lease that its node must keep until it ends, as last seen; null if a limit applies. */
  kept: Work['stop'];
  /** Whether its node has given that lease away while it could have kept it. */
  wasDropped: boolean;
}

/**
 * Checks that no two jobs work on one thing (jobs.J1). It goes by what the jobs are given, not by
 * the names of elections. A job may only be overtaken once its lease has run out, and after a
 * planned stop only if its node could not renew that lease (jobs.J11).
 */
export class OwnerCheck {
  readonly #violations: Violations;
  readonly #kept = new Set<Work>();
  readonly #jobRunning = new Map<string, Set<Work>>();

  constructor(violations: Violations) {
    this.#violations = violations;
  }

  /** The work on `thing` in processes that still exist. */
  of(thing: string): readonly Work[] {
    const all = this.#jobRunning.get(thing) ?? [];
    return [...all].filter(({ machine, process }) => machine.process === process);
  }

  began(thing: string, machine: Machine, election: string, nowUs: number): Work {
    const others = this.of(thing);
    const rival = others.find((other) => other.process === machine.process || mayAct(other, nowUs));
    this.#violations.check(
      'jobs.J1',
      rival === undefined,
      nowUs,
      () => `${machine.name} began work on '${thing}' while ${rival!.machine.name} was still at it`,
    );
    const dropped = others.find(({ wasDropped }) => wasDropped);
    this.#violations.check(
      'jobs.J11',
      dropped === undefined,
      nowUs,
      () => `${dropped!.machine.name} gave '${thing}' to ${machine.name} while its job still ran`,
    );
    for (const other of others) other.wasOvertaken = true;
    const untouched = { stop: null, wasOvertaken: false, kept: null, wasDropped: false };
    const work = { machine, process: machine.process!, election, ...untouched };
    this.#jobRunning.set(thing, new Set([...others, work]));
    return work;
  }

  /**
   * While a job stops, its node must keep the name, at least for the time that was left then.
   *
   * @param isPlanned No stated limit applies, so the node must keep it until the job ends.
   */
  toldToStop(work: Work, nowUs: number, isPlanned: boolean): void {
    // After a block, the job learns late of an end that its node has fixed earlier.
    work.stop ??= leaseOf(work, nowUs);
    if (!isPlanned) return;
    work.kept = work.stop;
    this.#kept.add(work);
  }

  /**
   * A node reports the loss of a lease. The datagram that it was reading may renew that lease before
   * the job's signal aborts, but the job is only told this end.
   *
   * @param endUs On the leader's clock.
   */
  lost(process: Process, election: string, endUs: number, nowUs: number): void {
    const work = this.#workUnder(process, election);
    if (work === undefined) return;
    const leaseEndUs = process.clock.when(endUs, nowUs);
    if (leaseEndUs < (work.stop?.leaseEndUs ?? Infinity))
      work.stop = { leaseEndUs, course: work.machine.clock.course };
  }

  /** Call this after each event. A lease that is gone before its end was given away. */
  observe(nowUs: number): void {
    for (const work of this.#kept) {
      const lease = leaseOf(work, nowUs);
      const isOver = work.machine.process !== work.process || work.process.node.isClosed === true;
      if (!isOver && lease.leaseEndUs > nowUs) {
        work.kept = lease;
        continue;
      }
      const isGone = isOver || leaseEndOf(work.process, work.election) === -Infinity;
      work.wasDropped = isGone && lasts(work.kept!, work.machine, nowUs);
      this.#kept.delete(work);
    }
  }

  /**
   * A node gives up a lease because its application is blocked (thread.T5).
   *
   * @param mayEnd Whether the block has outlasted the limit that is stated for this kind of lease.
   */
  endedByBlock(process: Process, election: string, mayEnd: boolean, nowUs: number): void {
    const work = this.#workUnder(process, election);
    this.#violations.check(
      'thread.T5',
      work === undefined || mayEnd,
      nowUs,
      () => `a block made ${work!.machine.name} give up '${election}' while its job still ran`,
    );
    if (work === undefined) return;
    this.#kept.delete(work);
    // The job has not learned of that, and may act on the time that it has read.
    work.stop ??= leaseOf(work, nowUs);
  }

  ended(thing: string, work: Work): void {
    this.#kept.delete(work);
    this.#jobRunning.get(thing)?.delete(work);
  }

  #workUnder(process: Process, election: string): Work | undefined {
    const all = this.#jobRunning.values().flatMap((works) => works);
    return all.find((one) => one.process === process && one.election === election);
  }
}

function mayAct(work: Work, nowUs: number): boolean {
  const { machine, stop } = work;
  if (machine.state === 'suspended') return false;
  if (stop === null) return trueLeaseEndUs(work, nowUs) > nowUs;
  return lasts(stop, machine, nowUs);
}

/** After a change of the machine's clocks, the end of a lease is no longer known. */
const lasts = (lease: NonNullable<Work['stop']>, { clock }: Machine, nowUs: number): boolean =>
  lease.course === clock.course && lease.leaseEndUs > nowUs;

const leaseOf = (work: Work, nowUs: number): NonNullable<Work['stop']> => ({
  leaseEndUs: trueLeaseEndUs(work, nowUs),
  course: work.machine.clock.course,
});

const trueLeaseEndUs = ({ process, election }: Work, nowUs: number): number =>
  process.clock.when(leaseEndOf(process, election), nowUs);
