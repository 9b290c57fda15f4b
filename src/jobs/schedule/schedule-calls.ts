import { ms } from '../../common/clocks.ts';
import { BellwetherError } from '../../common/errors.ts';
import { isRunning } from '../../common/member.ts';
import { versionNumber } from '../../common/version.ts';
import { CONTROLS_SINCE } from '../../leadership/placement.ts';
import type { Lease } from '../../leadership/lease.ts';
import { type Schema, numeric, rule } from '../../options/arguments.ts';
import { checkElectionName, strictly } from '../../options/election-options.ts';
import { onAbort, pause, waitFor } from '../../waiting.ts';
import type { NodePort } from '../../node/port.ts';
import type { UseControls } from './schedule-host.ts';
import {
  type Controls,
  REASON_BYTES,
  controlsOf,
  decodeControls,
  encodeControls,
  isActive,
  manualDue,
} from './schedule-controls.ts';
import { decodeRecord, surveySchedules } from './schedule-record.ts';
import { checkedTime } from './voters-time.ts';
import type { Locks } from '../locks/locks.ts';

export interface PauseOptions {
  /** Shown in `status`. At most 160 bytes. */
  readonly reason?: string;
  /** The schedule resumes by itself after this time. Milliseconds; default: never. */
  readonly forMs?: number;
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

/** How long a call waits for the schedule's leader to yield the controls. */
const WAIT_MS = 10_000;
/** How often this node looks whether another one waits for controls that it keeps. */
const WANTED_MS = 200;
/** A new leader needs a moment to save its record and take the controls, so a call looks again. */
const LOOKS = 4;

/** `runSchedule`, `pauseSchedule` and `resumeSchedule`, and the lock that carries them. */
export class ScheduleCalls {
  readonly #port: NodePort;
  readonly #locks: Locks;
  /** The controls locks that this node keeps, each with the function that yields it. */
  readonly #kept = new Map<string, () => void>();
  #isLooking = false;

  constructor(port: NodePort, locks: Locks) {
    this.#port = port;
    this.#locks = locks;
  }

  /** A request that already waits stands for this one too. */
  async run(name: string): Promise<void> {
    checkElectionName(name);
    await this.#change(name, ({ requestMs }, nowMs) => ({
      requestMs: requestMs ?? manualDue(nowMs),
    }));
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
    const members = this.#port
      .members()
      .filter((one) => isRunning(one) && !takesControls(one.version));
    if (members.length > 0)
      this.#port.events.warn('pause-ignored', {
        election: name,
        members: members.map((member) => member.name).join(', '),
      });
  }

  async resume(name: string): Promise<void> {
    checkElectionName(name);
    await this.#change(name, ({ pause: before }, nowMs) =>
      isActive(before, nowMs) ? { pause: { ...before, untilMs: nowMs, isResumed: true } } : {},
    );
  }

  /** See `ScheduleHost.withControls`. */
  withControls(name: string, use: UseControls, signal: AbortSignal): Promise<void> {
    const hold = (lock: Lease): Promise<void> => use(lock, (over) => this.#untilWanted(lock, over));
    return this.#locks.withLock(name, hold, { signal });
  }

  /** Whether a caller on this node or another one waits for a lock that this node holds. */
  isWanted(name: string): boolean {
    return this.#locks.isAwaited(name) || this.#port.withSuccessor([name]).length > 0;
  }

  #untilWanted({ name, signal }: Lease, over: AbortSignal): Promise<void> {
    if (signal.aborted || this.#locks.isAwaited(name)) return Promise.resolve();
    return waitFor(this.#port, { signal: over }, (wanted) => {
      const stopListening = onAbort(signal, wanted);
      this.#kept.set(name, wanted);
      this.#lookSoon();
      return () => {
        stopListening();
        this.#kept.delete(name);
      };
    });
  }

  /** Voters tell a holder who waits, so this sends nothing. */
  #lookSoon(): void {
    if (this.#isLooking || this.#kept.size === 0) return;
    this.#isLooking = true;
    this.#port.setTimer(WANTED_MS, () => {
      this.#isLooking = false;
      for (const name of this.#port.withSuccessor([...this.#kept.keys()])) this.#kept.get(name)?.();
      this.#lookSoon();
    });
  }

  async #change(
    name: string,
    change: (controls: Controls, nowMs: number) => Partial<Controls>,
  ): Promise<void> {
    const port = this.#port;
    await this.#check(name);
    const lockName = controlsOf(name);
    const save = async (lock: Lease): Promise<void> => {
      const { value, mayBeLost } = await lock.inspectSaved();
      // This save clears `mayBeLost`, so drop a request from an outdated value: it may have run.
      const controls = { ...decodeControls(value), ...(mayBeLost && { requestMs: null }) };
      const nowMs = Math.floor(checkedTime(port).nowMs ?? port.runtime.now().wallMs);
      await lock.save(encodeControls({ ...controls, ...change(controls, nowMs) }));
    };
    const saved = this.#locks.withLock(lockName, save, { waitMs: WAIT_MS });
    this.#kept.get(lockName)?.();
    try {
      await saved;
    } catch (error) {
      if (!(error instanceof BellwetherError) || error.code === 'ERR_CLOSED') throw error;
      const { reason = null, holder = null } = error.details;
      if (error.code === 'ERR_OPTIONS') throw refusal(error.code, name, error.message);
      if (error.code !== 'ERR_TIMEOUT')
        throw refusal('ERR_TIMEOUT', name, 'the quorum was lost; the call may have taken effect', {
          reason: 'no-quorum',
        });
      const why =
        holder === null
          ? 'there is no quorum that can store the request'
          : `${String(holder)} does not answer; its event loop may be blocked`;
      throw refusal('ERR_TIMEOUT', name, why, { reason, holder });
    }
  }

  /** @throws BellwetherError unless `name` is a schedule whose leader would obey. */
  async #check(name: string): Promise<void> {
    const port = this.#port;
    for (let look = 1; ; look += 1) {
      const { elections, isComplete, voters } = await surveySchedules(port);
      if (port.closing.signal.aborted) throw refusal('ERR_CLOSED', name, 'the node is closing');
      const { leader = null, record = null } = elections.get(name) ?? {};
      const members = port.members().filter(isRunning);
      const answering = voters.filter(({ state }) => state === 'answers').length;
      if (!isComplete && answering * 2 > voters.length && members.some(isOf02))
        throw refusal('ERR_VERSION', name, 'most voters run release 0.2; upgrade them');
      if (!isComplete)
        throw refusal('ERR_TIMEOUT', name, 'there is no quorum', { reason: 'no-quorum' });
      const value = record?.value ?? null;
      const isSchedule = value !== null && decodeRecord(new TextDecoder().decode(value)) !== null;
      if (isSchedule && (leader === null || elections.has(controlsOf(name)))) {
        const member = members.find((one) => one.name === leader);
        if (member === undefined || takesControls(member.version)) return;
      }
      if (look < LOOKS && elections.has(name)) {
        await pause(port, ms(port.settings.election.renewUs), port.closing.signal);
        continue;
      }
      if (isSchedule)
        throw refusal(
          'ERR_VERSION',
          name,
          `its leader ${leader} runs a release before 0.4, or an exec of one; upgrade it`,
          { leader },
        );
      const why = elections.has(name)
        ? 'it is an election, but no schedule has begun under this name'
        : 'no running node is a candidate for a schedule of this name';
      throw refusal('ERR_OPTIONS', name, why, { problems: [why] });
    }
  }
}

const takesControls = (version: string | null | undefined): boolean =>
  versionNumber(version ?? '0') >= CONTROLS_SINCE;

const isOf02 = ({ version = null }: { readonly version?: string | null }): boolean =>
  version === null;

const refusal = (
  code: BellwetherError['code'],
  election: string,
  why: string,
  details: BellwetherError['details'] = {},
): BellwetherError =>
  new BellwetherError(code, `cannot control the schedule '${election}': ${why}`, {
    election,
    ...details,
  });
