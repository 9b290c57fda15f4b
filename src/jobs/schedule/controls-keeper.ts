import { BellwetherError } from '../../common/errors.ts';
import { abortsWith, pause } from '../../waiting.ts';
import type { ControlsLock, ScheduleHost, UseControls } from './schedule-host.ts';
import {
  type Controls,
  NO_CONTROLS,
  controlsOf,
  decodeControls,
  encodeControls,
} from './schedule-controls.ts';

/** The pause after the lock was lost, and after it was refused. */
const LOST_MS = 50;
const REFUSED_MS = 5_000;

/** The controls as they were read under one hold of their lock. */
export interface HeldControls extends Controls {
  readonly mayBeLost: boolean;
}

/**
 * Keeps the controls lock for the leader of a schedule, and yields it only to a waiter. A run
 * begins only under this lock. So it costs no message, and whoever has saved a pause knows that no
 * run begins without seeing it.
 */
export class ControlsKeeper {
  readonly #host: Pick<ScheduleHost, 'withControls' | 'setTimer'>;
  readonly #name: string;
  readonly #onChange: () => void;
  #lock: ControlsLock | null = null;
  #latest: HeldControls = { ...NO_CONTROLS, mayBeLost: false };
  #isRefused = false;
  #endHold = (): void => {};

  constructor(
    host: Pick<ScheduleHost, 'withControls' | 'setTimer'>,
    schedule: string,
    onChange: () => void,
  ) {
    this.#host = host;
    this.#name = controlsOf(schedule);
    this.#onChange = onChange;
  }

  /** Null while another node may change them. Each reading of them is a new object. */
  get held(): HeldControls | null {
    return this.#isRefused || this.#lock?.held === true ? this.#latest : null;
  }

  /** The controls as they were last read. */
  get latest(): Controls {
    return this.#latest;
  }

  /** Resolves when `over` has aborted, and the lock is released. */
  async keep(over: AbortSignal): Promise<void> {
    const hold: UseControls = (lock, untilWanted) => this.#hold(lock, untilWanted, over);
    while (!over.aborted) {
      try {
        await this.#host.withControls(this.#name, hold, over);
      } catch (error) {
        // The voters have no room for the name, or the agent is older than controls. Then nobody
        // can change them through this lock, and the work matters more.
        this.#isRefused = error instanceof BellwetherError && error.code === 'ERR_OPTIONS';
        this.#onChange();
        await pause(this.#host, this.#isRefused ? REFUSED_MS : LOST_MS, over);
      }
    }
  }

  /** If the lock is lost meanwhile, the next reading shows whether the change was saved. */
  async change(change: Partial<Controls>): Promise<void> {
    const lock = this.#lock;
    const changed = { ...this.#latest, ...change, mayBeLost: false };
    try {
      await lock?.save(encodeControls(changed));
      if (this.#lock === lock) this.#latest = changed;
    } catch {
      if (this.#lock === lock) this.#endHold();
    }
  }

  async #hold(
    lock: ControlsLock,
    untilWanted: Parameters<UseControls>[1],
    over: AbortSignal,
  ): Promise<void> {
    this.#isRefused = false;
    const { value, mayBeLost } = await lock.inspectSaved();
    this.#latest = { ...decodeControls(value), mayBeLost };
    this.#lock = lock;
    const hold = abortsWith(over);
    this.#endHold = () => {
      this.#lock = null;
      hold.abort();
      hold.end();
    };
    this.#onChange();
    await untilWanted(hold.signal);
    this.#endHold();
  }
}
