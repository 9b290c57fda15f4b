import { ms } from '../../../../common/clocks.ts';
import { BellwetherError, type ErrorCode, type ErrorDetails } from '../../../../common/errors.ts';
import { majorityOf } from '../../../../common/majority.ts';
import { NAMES_MAX } from '../../../../election/settings.ts';
import type { Survey, Surveyed } from '../../../../node/elections/survey.ts';
import type { NodeBackend } from '../../../../node/backend.ts';
import { type WaitLimits, abortsWith, pause, waitFor } from '../../../../node/waiting.ts';
import { type JobWatch, blockedMembers } from '../../job-watch.ts';
import { formatUnavailable } from '../../locks/wait-limit.ts';
import type { Change, ControlsWriter } from './controls-writer.ts';
import { type Controls, controlsOf, decodeControls } from './schedule-controls.ts';
import { type ScheduleRecord, decodeRecord, surveySchedules } from '../schedule-record.ts';

/** A call ends after this time. Voters that have just started wait for one lease of it. */
export const controlLimitMs = (leaseMs: number): number => 10_000 + 2 * leaseMs;
/** The pause between two looks at the cluster. */
const LOOK_MS = 200;
/** A name is unknown if no schedule has begun under it for this many renewal times. */
const UNKNOWN_RENEWALS = 3;

/** What the voters have about a schedule. */
export interface ScheduleLookup {
  readonly leader: string | null;
  readonly hasCandidates: boolean;
  /** Null if the schedule has not begun. */
  readonly record: ScheduleRecord | null;
  readonly controls: Controls;
  /** Whether any node holds or wants the controls lock, as a leader does. */
  readonly hasControls: boolean;
  /** Whether the present leader has written `record`, and not an earlier one. */
  readonly isOfLeader: boolean;
}

/** One call of a control: its time limit, its waits, and the cause if it fails. */
export class ControlCall {
  readonly #backend: NodeBackend;
  readonly #watch: JobWatch;
  readonly #name: string;
  readonly #over: ReturnType<typeof abortsWith>;
  #clearTimer: () => void;
  #survey: Survey | null = null;
  /** The term of the controls lock when this call began to wait for it. */
  #lockTerm: number | undefined;
  readonly #verb: string;
  /** A change was sent to the voters. */
  mayHaveActed = false;

  constructor(backend: NodeBackend, watch: JobWatch, name: string, verb: string = 'control') {
    this.#verb = verb;
    this.#backend = backend;
    this.#watch = watch;
    this.#name = name;
    this.#over = abortsWith(backend.closing.signal);
    this.#clearTimer = this.#setLimit();
  }

  #setLimit(): () => void {
    const backend = this.#backend;
    return backend.setTimer(
      controlLimitMs(ms(backend.settings.election.leaseUs)),
      this.#over.abort,
    );
  }

  /** Waits behind other calls of this node. The time limit begins anew afterwards. */
  async queue(turn: Promise<void>): Promise<void> {
    this.#clearTimer();
    await turn;
    this.#clearTimer = this.#setLimit();
  }

  /** Aborts when the time is up, or the node closes. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  end(): void {
    this.#clearTimer();
    this.#over.end();
  }

  /** Waits until a quorum answers, and the schedule has no leader or one that reads its controls. */
  async find(): Promise<ScheduleLookup> {
    const backend = this.#backend;
    const graceMs = UNKNOWN_RENEWALS * ms(backend.settings.election.renewUs);
    let unknownSinceMs: number | undefined;
    for (;;) {
      const found = await this.look();
      const { leader, record, hasControls, isOfLeader } = found;
      const { elections } = this.#survey!;
      const hasCandidates = record !== null && elections.has(this.#name);
      if (!hasCandidates && !(await this.#isListed(record !== null))) {
        const nowMs = ms(backend.runtime.elapsedUs());
        if (nowMs - (unknownSinceMs ??= nowMs) < graceMs && (await this.rest())) continue;
        const why = elections.has(this.#name)
          ? 'it is an election, but no schedule has begun under this name'
          : 'no running node has a schedule of this name';
        throw this.refusal('ERR_OPTIONS', why, { problems: [why] });
      }
      if (leader === null || hasControls || (isOfLeader && record !== null)) return found;
      if (!(await this.rest())) throw await this.timeout(leader);
    }
  }

  /** Whether a running node has the schedule although none bids, as when all are unhealthy. */
  async #isListed(hasRecord: boolean): Promise<boolean> {
    if (this.#watch.has(this.#name)) return true;
    for (;;) {
      const { rows, silent } = await this.#backend.askForJob(this.#name);
      if (rows.some(({ kind }) => kind === 'schedule' || kind === 'leaderless')) return true;
      if (hasRecord || silent.length === 0) return hasRecord && silent.length > 0;
      if (!(await this.rest())) throw await this.timeout(silent[0]!);
    }
  }

  /** Waits until a quorum has said what it has about the schedule. */
  async look(): Promise<ScheduleLookup> {
    do {
      const survey = await this.#ask({ signal: this.#over.signal });
      if (survey === undefined) break;
      if (survey.isComplete) return foundIn(survey, this.#name);
    } while (await this.rest());
    throw await this.timeout(null);
  }

  /** @returns False if `change` has returned null. */
  async write(writer: ControlsWriter, change: Change): Promise<boolean> {
    const lock = controlsOf(this.#name);
    this.#lockTerm ??= this.#survey?.elections.get(lock)?.term;
    do {
      const written = await writer.write(lock, change, this.#over.signal).catch((error: Error) => {
        throw this.refusal('ERR_OPTIONS', error.message, { problems: [error.message] });
      });
      this.mayHaveActed ||= written === 'stored' || written === 'unknown';
      if (written === 'stored' || written === 'declined') return written === 'stored';
      if (written === 'unknown') throw await this.timeout(null);
    } while (await this.rest());
    throw await this.timeout(null);
  }

  isBlocked(member: string | null): boolean {
    return member !== null && blockedMembers(this.#backend).includes(member);
  }

  /** Pauses before the next look. @returns False if the time is up. */
  async rest(): Promise<boolean> {
    await pause(this.#backend, LOOK_MS, this.#over.signal);
    return !this.#over.signal.aborted;
  }

  /**
   * Finds out why the call has not succeeded.
   *
   * @param awaited The leader for which it has waited, if it has.
   */
  async timeout(awaited: string | null): Promise<BellwetherError> {
    const backend = this.#backend;
    const { signal } = backend.closing;
    // A full disk shows only after a write has failed, so the last look may not have seen it.
    if (!signal.aborted && backend.hasQuorum())
      await this.#ask({ signal, timeoutMs: ms(backend.settings.election.leaseUs) });
    if (signal.aborted) return this.refusal('ERR_CLOSED', 'the node is closing');
    const [why, reason, holder = null] = this.#cause(awaited);
    const effect = this.mayHaveActed ? '; the call may still take effect' : '';
    return this.refusal('ERR_TIMEOUT', why + effect, { reason, holder });
  }

  refusal(code: ErrorCode, why: string, details: ErrorDetails = {}): BellwetherError {
    const election = this.#name;
    const message = `cannot ${this.#verb} the schedule '${election}': ${why}`;
    return new BellwetherError(code, message, { election, ...details });
  }

  #cause(awaited: string | null): [why: string, reason: string, holder?: string] {
    const survey = this.#survey;
    if (!this.#backend.hasQuorum() || survey === null) {
      const reason = survey?.reason === 'recovering' ? 'recovering' : 'no-quorum';
      return [formatUnavailable({ reason, holder: null }), reason];
    }
    const { voters, elections } = survey;
    const full = voters.filter(({ canWrite }) => !canWrite).map(({ name }) => name);
    const able = voters.filter(({ state, canWrite }) => state === 'answers' && canWrite);
    if (full.length > 0 && able.length < majorityOf(voters.length))
      return [
        `no quorum can store it, because these voters cannot write to their state directories: ${full.join(', ')}`,
        'no-quorum',
      ];
    const leader = elections.get(this.#name)?.leader ?? awaited;
    if (leader !== null && this.isBlocked(leader))
      return [
        `${leader} does not answer, because its event loop is blocked during a run; kill that process to end the run`,
        'held',
        leader,
      ];
    if (!survey.isComplete)
      return ['the voters have not listed all elections in time; the network is slow', 'no-quorum'];
    if (awaited !== null && elections.size >= NAMES_MAX)
      return ['the voters have no room for another election', 'no-quorum'];
    const { leader: holder = null, term } = elections.get(controlsOf(this.#name)) ?? {};
    const isKept = term === this.#lockTerm && holder !== this.#backend.settings.name;
    const silent = awaited ?? (isKept ? holder : null);
    if (silent !== null)
      return [`${silent} does not answer; its event loop may be blocked`, 'held', silent];
    if (holder !== null && term !== this.#lockTerm && !this.mayHaveActed)
      return [
        'other calls were ahead of it, and the network or the disks are slow',
        'held',
        holder,
      ];
    return ['no quorum has answered in time; the network or the disks are slow', 'no-quorum'];
  }

  async #ask(limits: WaitLimits): Promise<Survey | undefined> {
    const survey = await waitFor<Survey>(this.#backend, limits, (done, fail) => {
      surveySchedules(this.#backend).then(done, fail);
    });
    this.#survey = survey ?? this.#survey;
    return survey;
  }
}

function foundIn({ elections, unclaimed }: Survey, name: string): ScheduleLookup {
  const savedOf = (one: string): Surveyed['record'] =>
    (elections.get(one) ?? unclaimed.get(one))?.record ?? null;
  const textOf = (one: string): string =>
    new TextDecoder().decode(savedOf(one)?.value ?? undefined);
  const { leader = null, term } = elections.get(name) ?? {};
  const saved = savedOf(name);
  return {
    leader,
    hasCandidates: elections.has(name),
    record: decodeRecord(textOf(name)),
    controls: decodeControls(textOf(controlsOf(name))),
    hasControls: elections.has(controlsOf(name)),
    // A new leader stores the value that it has found as version 0 of its term.
    isOfLeader: leader !== null && saved !== null && saved.term === term && saved.version > 0,
  };
}
