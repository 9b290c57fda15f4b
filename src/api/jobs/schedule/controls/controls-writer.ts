import { decideHandover } from '../../../../common/handover.ts';
import type { Lease } from '../../../leadership/lease.ts';
import type { NodeBackend } from '../../../../node/backend.ts';
import { type StopSignal, onAbort, waitFor } from '../../../../node/waiting.ts';
import type { Locks } from '../../locks/locks.ts';
import { type Controls, decodeControls, encodeControls, requestedIn } from './schedule-controls.ts';
import type { UseControls } from '../schedule-host.ts';
import { checkedTime } from '../voters-time.ts';

/** How often this node looks whether another one waits for controls that it keeps. */
const WANTED_MS = 200;

/** @returns Null if the controls have no place for the change now. */
export type Change = (controls: Controls, nowMs: number) => Partial<Controls> | null;

/**
 * - `declined`: the change has returned null.
 * - `not-stored`: the lock was not had, or not for long enough.
 * - `unknown`: the save was sent, but no majority has confirmed it.
 */
export type Written = 'stored' | 'declined' | 'not-stored' | 'unknown';

interface Write {
  readonly change: Change;
  isSent: boolean;
  readonly done: (written: Written) => void;
  readonly fail: (error: unknown) => void;
}

/** The changes that share one hold of a lock. */
interface Batch {
  readonly writes: Set<Write>;
  /** Aborts when no caller is left. */
  readonly over: AbortController;
}

/** This node's use of the controls locks: leaders keep them, and callers change their values. */
export class ControlsWriter {
  readonly #backend: NodeBackend;
  readonly #locks: Locks;
  /** The controls locks that this node keeps, each with the function that yields it. */
  readonly #kept = new Map<string, () => void>();
  /** The batches that still take changes. However many call, the leader waits behind only one. */
  readonly #batches = new Map<string, Batch>();
  #isLooking = false;

  constructor(backend: NodeBackend, locks: Locks) {
    this.#backend = backend;
    this.#locks = locks;
  }

  /**
   * @param signal Ends the wait.
   * @throws BellwetherError `ERR_OPTIONS` if there is no room for the lock.
   */
  write(name: string, change: Change, signal: AbortSignal): Promise<Written> {
    let write: Write | undefined;
    const join = (done: Write['done'], fail: Write['fail']): (() => void) => {
      const batch = this.#batches.get(name) ?? this.#beginBatch(name);
      batch.writes.add((write = { change, isSent: false, done, fail }));
      return () => {
        batch.writes.delete(write!);
        if (batch.writes.size > 0) return;
        this.#close(name, batch);
        batch.over.abort();
      };
    };
    return waitFor(this.#backend, { signal }, join, () => unconfirmed(write));
  }

  /** See `ScheduleHost.withControls`. */
  withControls(name: string, use: UseControls, signal: StopSignal): Promise<void> {
    const hold = (lock: Lease): Promise<void> => use(lock, (over) => this.#untilWanted(lock, over));
    return this.#locks.withLock(name, hold, { signal });
  }

  /** Whether a caller on this node or another one waits for a lock that this node holds. */
  isWanted(name: string): boolean {
    return this.#locks.isAwaited(name) || this.#hasSuccessor(name);
  }

  #hasSuccessor(name: string): boolean {
    return decideHandover({ why: 'request' }, this.#backend.standby(name)).to !== null;
  }

  #beginBatch(name: string): Batch {
    const batch: Batch = { writes: new Set(), over: new AbortController() };
    this.#batches.set(name, batch);
    const save = (lock: Lease): Promise<void> => this.#save(lock, batch);
    const options = { signal: batch.over.signal, lane: 'call' } as const;
    this.#locks.withLock(name, save, options).catch((error: unknown) => {
      const isRefused = (error as { code?: unknown }).code === 'ERR_OPTIONS';
      for (const write of batch.writes)
        if (isRefused) write.fail(error);
        else write.done(unconfirmed(write));
    });
    this.#kept.get(name)?.();
    return batch;
  }

  #close(name: string, batch: Batch): void {
    if (this.#batches.get(name) === batch) this.#batches.delete(name);
  }

  async #save(lock: Lease, batch: Batch): Promise<void> {
    const backend = this.#backend;
    const { signal } = batch.over;
    const { value, mayBeLost } = await lock.inspectSaved({ signal });
    this.#close(lock.name, batch);
    let controls = decodeControls(value);
    // This save clears `mayBeLost`, and only the leader knows whether a request may run twice.
    if (mayBeLost) controls = { ...controls, doubted: requestedIn(controls) };
    const nowMs = Math.floor(checkedTime(backend).nowMs ?? backend.runtime.now().wallMs);
    for (const write of batch.writes) {
      const changed = write.change(controls, nowMs);
      if (changed === null) write.done('declined');
      write.isSent = true;
      controls = { ...controls, ...changed };
    }
    if (batch.writes.size === 0) return;
    const text = encodeControls(controls);
    // A majority has confirmed the value that was read.
    if (text !== value || mayBeLost) await lock.save(text, { signal });
    for (const write of batch.writes) write.done('stored');
  }

  #untilWanted({ name, signal }: Lease, over: StopSignal): Promise<void> {
    if (signal.aborted || this.#locks.isAwaited(name)) return Promise.resolve();
    return waitFor(this.#backend, { signal: over }, (wanted) => {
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
    this.#backend.setTimer(WANTED_MS, () => {
      this.#isLooking = false;
      for (const [name, wanted] of this.#kept) if (this.#hasSuccessor(name)) wanted();
      this.#lookSoon();
    });
  }
}

const unconfirmed = (write: Write | undefined): Written =>
  write?.isSent === true ? 'unknown' : 'not-stored';
