import { ms } from '../../common/clocks.ts';
import { REASON_MAX, TRIAL_MS, isCordoned, readCordon } from '../../common/tags/cordon.ts';
import { BellwetherError } from '../../common/errors.ts';
import { type Row, type RowKind, isKind, rowOf } from '../../exchange/job-list/rows.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { areSiblings } from '../../common/names/siblings.ts';
import { CRASH_LOOP } from '../../common/restarts.ts';
import type { NodeBackend } from '../../node/backend.ts';
import * as is from '../../node/options/arguments.ts';
import { Departure, type Whereabouts } from './departure.ts';
import { LongTrials } from './long-trials.ts';
import type { Placement } from './placement.ts';
import { Rescue } from './rescue.ts';
import { abortsWith, pause, waitFor } from '../../node/waiting.ts';

export interface CordonOptions {
  /** Shown by `status`. One line of at most 200 characters. */
  readonly reason?: string | undefined;
  /**
   * Ends the wait, but the node stays cordoned. The call rejects if work is still leaving, and
   * otherwise resolves with what is known by then about the jobs on their new leaders.
   */
  readonly signal?: AbortSignal | undefined;
}

export interface Cordoned {
  /**
   * The jobs of this machine's processes that have not moved: they do not yet work on any node that
   * is not cordoned.
   */
  readonly kept: readonly string[];
}

const CHECK_MS = 50;
/** How often a moved job's new leader is asked whether the job works there. */
const TRIAL_LOOK_MS = 500;
/** After this many checks without progress, jobs still on their way are reported as not moved. */
const STALLS = 3;
/** How often a cordoned node rechecks jobs that have left it, but do not yet work elsewhere. */
const LOOK_AGAIN_MS = 10_000;
/** How long an aborted `cordon` call still waits for the machine's other processes to answer. */
const LAST_ANSWER_MS = 100;
/**
 * How long a job that keeps throwing on its new leader stays there before it is moved on. That is
 * time for one retry to succeed.
 */
const SECOND_CHANCE_MS = 2 * TRIAL_MS;
/**
 * How long a job stays on its new leader if it has thrown there only once or twice. It gets longer
 * than `SECOND_CHANCE_MS`, because it may work by now.
 */
const LAST_CHANCE_MS = 3 * TRIAL_MS;

/** Control characters, and halves of surrogate pairs. */
const UNPRINTABLE = /[^ -~\xa0-\ud7ff\ue000-\u{10ffff}]/u;

const reasonRule: is.Rule = (value) =>
  is.text(value) ??
  ((value as string).length > REASON_MAX || UNPRINTABLE.test(value as string)
    ? { wrong: `must be one line of at most ${REASON_MAX} characters` }
    : null);

const OPTIONS: is.Schema<CordonOptions> = { reason: reasonRule, signal: is.signal };

/**
 * Implements `cordon` and `uncordon`. `Placement` moves the jobs away, and this class waits until
 * they work on their new leaders. A job that does not is reported as "kept".
 *
 * @internal
 */
export class Cordoning {
  /**
   * The jobs that failed on their new leaders since the last `cordon` call, and so were sent to
   * another standby or back to this node. Each maps to the failure that caused its move.
   */
  readonly rescued = new Map<string, Row<'throws'>>();
  readonly #backend: NodeBackend;
  readonly #placement: Placement;
  readonly #renewMs: number;
  readonly #longTrials = new LongTrials(() => this.#nowMs);
  /** Tracks where this node's jobs go. Null unless this node is cordoned. */
  #departure: Departure | null = null;
  /**
   * The jobs that did not work on any uncordoned node at the last check. Null while this node is
   * still handing its jobs over.
   */
  #kept: readonly string[] | null = null;
  /**
   * Whether this node is still checking that the jobs it handed over work on their new leaders.
   * Until then, the list of jobs that have not moved, `#kept`, may grow.
   */
  #isOnTrial = false;
  /** Aborts when the cordon ends, or when a new call restarts the watch over the moved jobs. */
  #watch = new AbortController();

  constructor(backend: NodeBackend, placement: Placement) {
    this.#backend = backend;
    this.#placement = placement;
    this.#renewMs = ms(backend.settings.election.renewUs);
    placement.isMemberCordoned = (name) =>
      name === backend.settings.name
        ? this.#isOn
        : isCordoned(backend.members().find((member) => member.name === name));
  }

  /** Call this when the cordon is set or lifted, also by another process or from the disk. */
  onChange(isOn: boolean): void {
    this.#endLongTrials().catch(() => {}); // the node has closed
    this.#departure = isOn ? new Departure(this.#placement) : null;
    this.#departure?.held();
    this.#placement.refresh();
    this.#placement.list.replace(this, []);
    this.#watchAnew();
  }

  /**
   * Tries again to move the jobs that have not moved. Call this when `cordon` or `uncordon` is
   * repeated, in this process or in another one of the machine.
   */
  retry(): void {
    // If this node is not cordoned, the repeated call was `uncordon`. That call ends the penalties
    // that lower the rank of this node's bids (standing.B6).
    if (!this.#isOn) this.#placement.giveTryToAll();
    this.#longTrials.grant(this.#placement.barred.keys());
    this.#watchAnew();
  }

  /** Whether this job is being left on a standby for a minute, in case it is only slow to start. */
  isInLongTrial(job: string): boolean {
    return this.#longTrials.isRunning(job);
  }

  /**
   * Cordons this node, and waits until its jobs have moved.
   * @param awaitsTrial Whether to also wait until the jobs have proved to work on their new
   *   leaders.
   * @param isStrict The caller is a reboot script (`cordon --strict`). If the reboot is refused,
   *   the jobs must still work, so no job is left on a standby where it fails (see `LongTrials`).
   */
  async cordon(given: CordonOptions, awaitsTrial = true, isStrict = false): Promise<Cordoned> {
    const { reason, signal } = this.#backend.check.options('cordon', given, OPTIONS);
    signal?.throwIfAborted();
    const isRepeated = this.#isOn;
    await this.#set(true, reason?.trim() ?? null);
    // Check the jobs again, because what an earlier call has found may be out of date.
    if (isStrict) this.#watchAnew();
    else this.retry();
    // A repeated call also makes the machine's other processes retry the jobs that have not moved.
    // That fails only if the node has closed.
    if (isRepeated && !isStrict) this.#retryOnSiblings('kept').catch(() => {});
    // Stop waiting for a job that is slow to stop, because it may be the caller itself. Only the
    // command line goes on waiting.
    const findSlow = awaitsTrial ? this.#slowStops() : (): string[] => [];
    let slow: string[] = [];
    try {
      await this.#until(signal, () => {
        if (!this.#isOn)
          throw new BellwetherError(
            'ERR_BUSY',
            'the node was uncordoned before its work had moved',
          );
        slow = this.#kept === null ? findSlow() : [];
        if (slow.length > 0) return true;
        return (
          this.#kept !== null &&
          !(awaitsTrial && this.#isOnTrial) &&
          this.#siblings.every(isSettled)
        );
      });
    } catch (error) {
      const soFar = signal?.aborted === true ? await this.#answerSoFar() : null;
      if (soFar === null) throw error;
      return soFar;
    }
    return this.#withSiblings(this.#kept ?? slow);
  }

  /**
   * @returns A function to poll. Once a job has been stopping for `drainTimeoutMs`, it returns the
   *   names of all jobs that this node still leads, and until then none.
   */
  #slowStops(): () => string[] {
    const drainMs = ms(this.#backend.settings.election.drainTimeoutUs);
    const sinceMs = new WeakMap<object, number>();
    return () => {
      const held = this.#departure!.held();
      const nowMs = this.#nowMs;
      const slow = held.filter(({ tenure }) => {
        if (tenure?.isKept !== true) return false;
        return nowMs - sinceMs.getOrInsert(tenure, nowMs) >= drainMs;
      });
      return slow.length === 0 ? [] : held.map(({ name }) => name);
    };
  }

  /**
   * Resolves when this node has found out whether its jobs work on their new leaders, when the
   * cordon has ended, or when the node closes.
   */
  async afterTrial(): Promise<void> {
    const { signal } = this.#backend.closing;
    while (this.#isOn && (this.#kept === null || this.#isOnTrial) && !signal.aborted)
      await pause(this.#backend, CHECK_MS, signal);
  }

  /**
   * Finds the jobs that do not work on any uncordoned node. It checks the jobs in `asked`, and
   * those that this node has led during the cordon.
   */
  async look(asked: ReadonlySet<string>): Promise<Cordoned> {
    return this.#withSiblings((await this.#departure?.look(asked))?.kept ?? []);
  }

  wasHere(name: string): boolean {
    return this.#departure?.wasHere(name) === true;
  }

  /**
   * Lifts the cordon, and waits until the machine's other processes have lifted it too, because one
   * of them may own the file that stores the cordon.
   */
  async uncordon(): Promise<void> {
    this.#placement.giveTryToAll();
    await this.#set(false, null);
    await this.#until(undefined, () => this.#isOn || !this.#siblings.some(isCordoned));
    // Make the machine's other processes end their penalties too. That fails only if the node has
    // closed.
    this.#retryOnSiblings('stands-back', 'untaken').catch(() => {});
  }

  get #isOn(): boolean {
    return this.#departure !== null;
  }

  async #set(isOn: boolean, reason: string | null): Promise<void> {
    if (this.#backend.closing.signal.aborted) throw closed();
    await this.#backend.setCordon(isOn, reason);
  }

  /** The result so far of an aborted `cordon` call. Null if jobs are still being handed over. */
  async #answerSoFar(): Promise<Cordoned | null> {
    const own = this.#kept;
    if (own === null || this.#backend.closing.signal.aborted) return null;
    const rows = await waitFor<readonly Row[]>(
      this.#backend,
      { timeoutMs: LAST_ANSWER_MS },
      (done, fail) => void this.#askSiblings().then(done, fail),
      () => [],
    );
    const moved = rows.filter(isKind('moved')).map(({ node }) => node);
    const hasLeft = this.#siblings.every((one) => isSettled(one) || moved.includes(one.name));
    return hasLeft ? this.#answerOf(own, rows) : null;
  }

  async #withSiblings(own: readonly string[]): Promise<Cordoned> {
    return this.#answerOf(own, await this.#askSiblings());
  }

  async #askSiblings(): Promise<readonly Row[]> {
    const names = this.#siblings.map(({ name }) => name);
    return names.length === 0 ? [] : (await this.#backend.askTroubles(names)).rows;
  }

  #answerOf(own: readonly string[], rows: readonly Row[]): Cordoned {
    const listed = rows.filter(({ kind }) => kind === 'kept').map(({ name }) => name);
    const inTags = this.#siblings.flatMap(({ tags }) => readCordon(tags)?.kept ?? []);
    return { kept: [...new Set([...own, ...listed, ...inTags])].sort() };
  }

  /**
   * Tells the machine's other processes to try again, if their job lists have rows of these kinds.
   * A repeated `cordon` or `uncordon` changes no tag, so they would not learn of it otherwise.
   */
  async #retryOnSiblings(...kinds: readonly RowKind[]): Promise<void> {
    const rows = (await this.#askSiblings()).filter(isKind(...kinds));
    for (const sibling of this.#siblings) {
      const { name } = sibling;
      const row = rows.find((one) => one.node === name && one.name !== '');
      if (row !== undefined) await this.#backend.reclaim(name, name, [row.name]);
    }
  }

  /**
   * Takes back the jobs that were left on a standby for a long trial (see `LongTrials`) and still
   * fail there, because nothing checks on them once the cordon has ended.
   */
  async #endLongTrials(): Promise<void> {
    const { watched } = this.#longTrials;
    this.#longTrials.clear();
    if (watched.size === 0 || this.#departure === null) return;
    const { throwing } = await this.#departure.look(watched);
    const rescue = new Rescue(this.#placement, this.#longTrials);
    await rescue.callBack(throwing.filter(({ name }) => watched.has(name)));
  }

  #watchAnew(): void {
    this.rescued.clear();
    this.#placement.barred.clear();
    for (const job of this.#placement.jobs.values()) job.mayTryLast = this.#isOn;
    this.#watch.abort();
    this.#watch = new AbortController();
    this.#kept = null;
    if (this.#departure === null) return this.#backend.events.clearWarning('cordon-kept');
    const over = abortsWith(this.#watch.signal, this.#backend.closing.signal);
    this.#follow(this.#departure, over.signal).catch((error: unknown) => {
      over.end();
      if (!over.signal.aborted) throw error;
    });
  }

  /**
   * Keeps checking which jobs have not moved off this cordoned node, and publishes that list for
   * `status` and the machine's other processes. Rejects when `over` aborts.
   */
  async #follow(departure: Departure, over: AbortSignal): Promise<never> {
    const rest = async (forMs: number): Promise<void> => {
      await pause(this.#backend, forMs, over);
      over.throwIfAborted();
    };
    await rest(0);
    this.#backend.reportCordon(null);
    // `unproven` has the jobs that are not yet known to work on another node. Only they may return
    // to this node: once a job is reported as moved, this machine may be shutting down.
    for (let unproven = this.#placement.names; ;) {
      const asked = new Set(this.#placement.names);
      const found = await this.#move(departure, asked, new Set(unproven), rest, over);
      over.throwIfAborted();
      this.#report(found.kept);
      const held = new Set(departure.held());
      unproven = departure.held().map(({ name }) => name);
      // Checking a lease costs a call to the node's thread, so thousands are checked less often.
      const stepMs = this.#renewMs + held.size;
      const isAnyAway = found.kept.length > held.size;
      for (
        let leftMs = isAnyAway ? LOOK_AGAIN_MS + 10 * asked.size : Infinity;
        leftMs > 0;
        leftMs -= stepMs
      ) {
        await rest(stepMs);
        const now = departure.held();
        // If a job that had stayed here starts to move after all, report that work is leaving
        // again, so that a `cordon` call in another process of the machine waits for it.
        if (now.some((job) => held.has(job) && job.isMoving)) this.#backend.reportCordon(null);
        else if (now.length === held.size) continue;
        break;
      }
    }
  }

  /**
   * Waits until each job in `unproven` works on another node, or has failed on the standbys and was
   * ordered back to this node.
   */
  async #move(
    departure: Departure,
    asked: ReadonlySet<string>,
    unproven: ReadonlySet<string>,
    rest: (forMs: number) => Promise<void>,
    over: AbortSignal,
  ): Promise<Whereabouts> {
    const rescue = new Rescue(this.#placement, this.#longTrials);
    const failuresIn = ({ throwing }: Whereabouts): Row<'throws'>[] =>
      throwing.filter(({ name }) => unproven.has(name) && rescue.canHelp(name));
    // Lists the jobs that may yet work on another node or return to this one. A job that was left
    // on a standby for a long trial (see `LongTrials`) counts even without a reported failure: at
    // the time of a check, it may have no leader, or its leader may not answer.
    const undecidedIn = (found: Whereabouts): string[] => {
      const { watched } = this.#longTrials;
      return [
        ...failuresIn(found).map(({ name }) => name),
        ...found.kept.filter(
          (name) => watched.has(name) && unproven.has(name) && rescue.canHelp(name),
        ),
      ];
    };
    for (;;) {
      let found = await this.#settle(departure, asked, rest);
      if ((!found.hasMoved && undecidedIn(found).length === 0) || unproven.size === 0) return found;
      const sinceMs = this.#nowMs - this.#renewMs;
      let failures: Row<'throws'>[] = [];
      for (let triedMs = this.#renewMs; failures.length === 0;) {
        if (triedMs >= TRIAL_MS && undecidedIn(found).length === 0) return found;
        over.throwIfAborted();
        // A job that takes long to fail must not hold up `cordon`. Report it as not moved, so that
        // the call returns, and go on watching it.
        if (triedMs >= LAST_CHANCE_MS) {
          unproven = new Set(undecidedIn(found));
          this.#report(found.kept);
        } else this.#list(found.kept, true);
        // Asking the voters about thousands of jobs is costly, so do it less often for many.
        await rest(
          Math.min(triedMs < TRIAL_MS ? TRIAL_MS - triedMs : Infinity, TRIAL_LOOK_MS + asked.size),
        );
        triedMs = Math.ceil(this.#nowMs - sinceMs);
        found = await departure.look(asked);
        failures = failuresIn(found).filter(
          (row) => triedMs >= chanceMs(row) && !this.#longTrials.isRunning(row.name),
        );
      }
      over.throwIfAborted();
      this.#list(found.kept, true);
      for (const row of failures) this.rescued.set(row.name, row);
      await rescue.passOn(failures);
    }
  }

  /**
   * Waits until the jobs that this node is handing over have stopped, however long that takes. Then
   * waits for other nodes to take them, but gives up if they make no progress.
   */
  async #settle(
    departure: Departure,
    asked: ReadonlySet<string>,
    rest: (forMs: number) => Promise<void>,
  ): Promise<Whereabouts> {
    for (let [fewest, stalls] = [Infinity, 0]; ;) {
      const awaited = departure.held().filter(({ name }) => asked.has(name));
      const tenures = awaited.map(({ tenure }) => tenure);
      while (awaited.some((job, i) => job.tenure === tenures[i] && job.isMoving))
        await rest(CHECK_MS + awaited.length / 10);
      // Give the new leaders time to begin, and the voters time to name a newly arrived standby.
      await rest(this.#renewMs);
      const found = await departure.look(asked);
      if (found.underWay === 0 || (found.underWay >= fewest && (stalls += 1) === STALLS))
        return found;
      fewest = Math.min(fewest, found.underWay);
    }
  }

  get #nowMs(): number {
    return ms(this.#backend.runtime.elapsedUs());
  }

  #list(kept: readonly string[], isOnTrial: boolean): void {
    const { list } = this.#placement;
    [this.#kept, this.#isOnTrial] = [kept, isOnTrial];
    const rows = kept.map((name) => rowOf('kept', name));
    list.replace(this, isOnTrial ? [...rows, rowOf('moved', '')] : rows);
    list.flush();
  }

  #report(kept: readonly string[]): void {
    this.#list(kept, false);
    this.#backend.reportCordon(kept);
    const [election] = kept;
    if (election === undefined) this.#backend.events.clearWarning('cordon-kept');
    else this.#backend.events.warn('cordon-kept', { election, others: kept.length - 1 });
  }

  /** The other running processes on this machine that a cordon applies to as well. */
  get #siblings(): Member[] {
    const { settings } = this.#backend;
    return this.#backend
      .members()
      .filter(({ name }) => areSiblings(name, settings.name))
      .filter(isRunning);
  }

  async #until(signal: AbortSignal | undefined, isDone: () => boolean): Promise<void> {
    const backend = this.#backend;
    using over = abortsWith(signal, backend.closing.signal);
    while (!isDone()) {
      await pause(backend, CHECK_MS, over.signal);
      signal?.throwIfAborted();
      if (backend.closing.signal.aborted) throw closed();
    }
  }
}

/** How long a job that has thrown on its new leader is left there before it is moved on. */
const chanceMs = ({ count, trialS }: Row<'throws'>): number =>
  (count < CRASH_LOOP ? LAST_CHANCE_MS : SECOND_CHANCE_MS) + 1_000 * trialS;

function isSettled({ tags }: Member): boolean {
  const cordon = readCordon(tags);
  return cordon !== null && cordon.isOn && !cordon.isMoving;
}

const closed = (): BellwetherError => new BellwetherError('ERR_CLOSED', 'the node is closing');
