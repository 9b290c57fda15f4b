import type { NodeBackend } from '../../../../node/backend.ts';
import { type Schema, numeric, rule, isDate } from '../../../../node/options/arguments.ts';
import {
  checkElectionName,
  optionsError,
  strictly,
} from '../../../../node/options/election-options.ts';
import type { JobWatch } from '../../job-watch.ts';
import { ControlCall, type ScheduleLookup } from './control-call.ts';
import type { Change, ControlsWriter } from './controls-writer.ts';
import { REASON_BYTES, isActive, manualDue } from './schedule-controls.ts';
import { timesOf } from '../schedule-edit.ts';
import type { OpenRun } from '../schedule-record.ts';
import { checkedTime } from '../voters-time.ts';

export interface RunScheduleOptions {
  /**
   * Runs the job for this due time, which must be one of the expression and must have passed.
   * Default: the job gets the time of the call.
   */
  readonly due?: Date | undefined;
}

export interface PauseOptions {
  /** Shown in `status`. At most 160 bytes. */
  readonly reason?: string | undefined;
  /** The schedule resumes by itself after this time. Milliseconds; default: never. */
  readonly forMs?: number | undefined;
}

const PAUSE_MAX_MS = 36_525 * 86_400_000;
const PAUSE: Schema<PauseOptions> = {
  reason: rule(
    // As it is saved: JSON spells a quote or a line break with more than one byte.
    (value) =>
      typeof value === 'string' &&
      new TextEncoder().encode(JSON.stringify(value)).length - 2 <= REASON_BYTES,
    `must be a string of at most ${REASON_BYTES} bytes`,
  ),
  forMs: numeric(
    (ms) => ms > 0 && (ms <= PAUSE_MAX_MS || ms === Infinity),
    'must be more than 0 ms, and at most 100 years',
  ),
};

const RUN: Schema<RunScheduleOptions> = {
  due: rule<Date>((due) => isDate(due) && !Number.isNaN(due.getTime()), 'must be a valid Date'),
};

/** @internal `runSchedule`, `cancelRun`, `pauseSchedule` and `resumeSchedule`. */
export class ScheduleCalls {
  readonly #backend: NodeBackend;
  readonly #watch: JobWatch;
  readonly #writer: ControlsWriter;
  /** By schedule: settles when the latest call has found it, or has failed to. */
  readonly #finding = new Map<string, Promise<unknown>>();

  constructor(backend: NodeBackend, watch: JobWatch, writer: ControlsWriter) {
    this.#backend = backend;
    this.#watch = watch;
    this.#writer = writer;
  }

  /**
   * Requests a run. A request that is already waiting serves this call too, unless it may have run.
   *
   * @returns The due time of the run.
   */
  async run(name: string, given: RunScheduleOptions | undefined): Promise<number> {
    checkElectionName(name);
    if (isDate(given)) throw optionsError('runSchedule: give the date as the option due');
    let dueMs = strictly.options('runSchedule', given, RUN).due?.getTime();
    if (dueMs !== undefined)
      await this.#call(name, (call, found) => this.#rerun(call, found, name, dueMs!));
    else
      await this.#change(name, ({ requestMs, doubted, takenMs }, nowMs) => ({
        requestMs: (dueMs =
          requestMs === null || doubted.includes(requestMs)
            ? manualDue(nowMs, requestMs ?? takenMs)
            : requestMs),
      }));
    return dueMs!;
  }

  async cancel(name: string): Promise<boolean> {
    checkElectionName(name);
    return this.#call(name, async (call, first) => {
      // Callers share a survey, so the first one may have begun before this call.
      const found = runIn(first) === null ? await call.look() : first;
      const run = runIn(found);
      return run !== null && this.#cancel(call, found, run);
    });
  }

  async pause(name: string, given: PauseOptions | undefined): Promise<void> {
    checkElectionName(name);
    const { reason, forMs = Infinity } = strictly.options('pauseSchedule', given, PAUSE);
    await this.#change(name, ({ pause: before }, nowMs) => ({
      pause: {
        sinceMs: isActive(before, nowMs) ? before.sinceMs : nowMs,
        untilMs: forMs === Infinity ? null : nowMs + Math.ceil(forMs),
        isResumed: false,
        reason: reason ?? null,
      },
    }));
    const spanMs = forMs === Infinity ? null : forMs;
    this.#backend.note({ kind: 'pause', name, reason: 'paused', detail: reason ?? '', spanMs });
  }

  async resume(name: string): Promise<void> {
    checkElectionName(name);
    let wasPaused = false as boolean;
    await this.#change(name, ({ pause: before }, nowMs) => {
      if (!isActive(before, nowMs)) return {};
      wasPaused = true;
      return { pause: { ...before, untilMs: nowMs, isResumed: true } };
    });
    if (wasPaused) this.#backend.note({ kind: 'pause', name, reason: 'resumed' });
  }

  #change(name: string, change: Change): Promise<boolean> {
    return this.#call(name, (call) => call.write(this.#writer, change));
  }

  /** The calls of one node reach the controls in their order, also if they wait for the cluster. */
  async #call<T>(
    name: string,
    act: (call: ControlCall, found: ScheduleLookup) => Promise<T>,
  ): Promise<T> {
    const call = new ControlCall(this.#backend, this.#watch, name);
    const finding = call.find();
    const turn = Promise.allSettled([this.#finding.get(name), finding]).then(() => {});
    this.#finding.set(name, turn);
    try {
      await turn;
      if (this.#finding.get(name) === turn) this.#finding.delete(name);
      return await act(call, await finding);
    } finally {
      call.end();
    }
  }

  /** The controls have room for one due time, so another one waits until that run has begun. */
  async #rerun(
    call: ControlCall,
    found: ScheduleLookup,
    name: string,
    dueMs: number,
  ): Promise<void> {
    const why = this.#whyNotDue(found, name, dueMs);
    if (why !== null) throw call.refusal('ERR_OPTIONS', why, { problems: [why] });
    let waitingMs = dueMs;
    const request: Change = ({ rerunMs, doubted }) =>
      (waitingMs = rerunMs ?? dueMs) === dueMs
        ? { rerunMs: dueMs, doubted: doubted.filter((ms) => ms !== dueMs) }
        : null;
    do {
      try {
        if (await call.write(this.#writer, request)) return;
      } catch (error) {
        // The limit may pass during one of the further tries.
        if (waitingMs === dueMs || !this.#backend.hasQuorum()) throw error;
      }
    } while (await call.rest());
    if (this.#backend.closing.signal.aborted) throw await call.timeout(null);
    const due = new Date(waitingMs).toISOString();
    const busy = `the run for ${due} still waits, and only one can; ask again when it has begun`;
    throw call.refusal('ERR_BUSY', busy, { due });
  }

  #whyNotDue({ record }: ScheduleLookup, name: string, dueMs: number): string | null {
    // The leader's expression is in force. The record lacks it if it is very long.
    const own = this.#watch.schedules
      .keys()
      .find((one) => one.name === name && one.hash === (record ?? one).hash);
    const times = timesOf({ source: record?.source ?? own?.status });
    if (times === null) return 'its expression is not known here; ask a node that has the schedule';
    const [due, { cron, timeZone }] = [new Date(dueMs).toISOString(), times.source];
    if (dueMs > (checkedTime(this.#backend).nowMs ?? this.#backend.runtime.now().wallMs))
      return `the time ${due} has not come yet`;
    const nextMs = dueMs < 0 ? Infinity : times.next(dueMs - 1);
    if (nextMs === dueMs) return null;
    const next =
      nextMs < Infinity ? `; the first after it is ${new Date(nextMs).toISOString()}` : '';
    return `${due} is no due time of '${cron}' in ${timeZone}${next}`;
  }

  /**
   * Stores the cancellation, and waits until the leader has saved it in the record.
   *
   * @returns False if the run has ended by itself meanwhile.
   */
  async #cancel(call: ControlCall, first: ScheduleLookup, run: OpenRun): Promise<boolean> {
    const { dueMs } = run;
    let isStored = false;
    for (let found = first; ; found = await call.look()) {
      const { leader, controls } = found;
      const open = runIn(found);
      // The voters list no controls that nobody holds or wants.
      const isUnread = leader === null || !found.hasControls;
      const isPending = controls.cancelMs === dueMs || (isStored && isUnread);
      // A rerun may follow at once with the same due time. A pending cancellation hits that one.
      const isServed = isStored && run.isRerun === true;
      const isAnother = !isPending && (isServed || open?.isRerun !== run.isRerun);
      if (open?.dueMs !== dueMs || isAnother) return wasCancelled(first, found);
      if (open.isCancelled === true) return true;
      // A leader that hands over has told its job to stop, and the next one reads the controls.
      if (isPending && isUnread && !call.isBlocked(leader)) return true;
      if (!isPending) {
        // A cancellation that was stored since the look may be that of a later run.
        const isStale = (ms: number | null): boolean =>
          [null, controls.cancelMs, dueMs].includes(ms);
        isStored = await call.write(this.#writer, ({ cancelMs }) =>
          isStale(cancelMs) ? { cancelMs: dueMs } : null,
        );
      }
      if (!(await call.rest())) throw await call.timeout(leader);
    }
  }
}

function runIn({ record }: ScheduleLookup): OpenRun | null {
  const open = record?.open ?? null;
  return open?.isCancelled === true && open.attempts === 0 ? null : open;
}

/** Whether a run that has ended between two looks was cancelled. Later runs may have ended too. */
const wasCancelled = (before: ScheduleLookup, after: ScheduleLookup): boolean =>
  (after.record?.cancels ?? 0) > (before.record?.cancels ?? 0);
