import type { Now } from '../../common/clocks.ts';
import type { ElectionConfig, PersistentState } from '../settings.ts';
import {
  type Configuration,
  describeFounding,
  namedVoters,
} from '../reconfiguration/configuration.ts';
import type { ElectionHost } from '../host.ts';

/** How far the limit on disk is above the present term, so that few elections have to write. */
const TERMS_AHEAD = 1_024;

/**
 * What this node keeps in its state directory, if it has one. The voter writes each change before
 * it sends anything that depends on it (restart.R4, config.P8).
 */
export class Memory {
  readonly #config: ElectionConfig;
  readonly #host: ElectionHost;
  readonly #now: () => Now;
  state: PersistentState;
  /** When to write again after a failure, because each attempt blocks the process. */
  #retryUs = -Infinity;

  constructor(config: ElectionConfig, host: ElectionHost, now: () => Now) {
    this.#config = config;
    this.#host = host;
    this.#now = now;
    this.state = config.persistent ?? {
      founding: describeFounding(config),
      configuration: config.founded ?? namedVoters([]),
      isAdopted: false,
      highest: 0,
      leaseUs: Math.max(config.leaseUs, config.previousLeaseUs),
      generation: 0,
      starts: [],
      records: {},
    };
  }

  /** @returns Whether `term` may be recorded. `mustWrite`: only if the disk has room now. */
  reserve(term: number, mustWrite = false): boolean {
    const [{ highest }, { leaseUs }] = [this.state, this.#config];
    if (!mustWrite && term <= highest && leaseUs === this.state.leaseUs) return true;
    // The next process waits for as long as the leases of this one may run (restart.R1).
    return this.#keep({ highest: Math.max(highest, term + TERMS_AHEAD), leaseUs });
  }

  /** @returns Whether the voter may confirm these records. */
  save(records: PersistentState['records']): boolean {
    return this.#keep({ records: { ...this.state.records, ...records } });
  }

  /** Removes the record of `name` from the disk with the next write. */
  forget(name: string): void {
    const { [name]: _, ...records } = this.state.records;
    this.state = { ...this.state, records };
  }

  /** Call this before this process tells others of its start. */
  setGeneration(generation: number): void {
    this.#keep({ generation });
  }

  /** @returns Whether this voter may confirm these starts of voters. */
  setStarts(starts: PersistentState['starts']): boolean {
    const known = this.state.starts;
    const isKnown = starts.every(({ generation }, i) => generation === known[i]?.generation);
    return isKnown || this.#keep({ starts });
  }

  /** @returns Whether this node may use `configuration`. */
  install(configuration: Configuration): boolean {
    return this.#keep({ configuration, isAdopted: false });
  }

  /** Takes what the voter has learned from others. @returns Whether it may serve. */
  adopt(highest: number, records: PersistentState['records'], leaseUs: number): boolean {
    return this.#keep({ isAdopted: true, highest: highest + TERMS_AHEAD, records, leaseUs });
  }

  #keep(change: Partial<PersistentState>): boolean {
    const { elapsedUs } = this.#now();
    if (elapsedUs < this.#retryUs) return false;
    const state = { ...this.state, ...change };
    const isKept = !this.#config.isDurable || this.#host.persist(state);
    if (isKept) this.state = state;
    else if (this.#retryUs === -Infinity)
      this.#host.notify({ type: 'warning', code: 'not-kept', details: {} });
    this.#retryUs = isKept ? -Infinity : elapsedUs + this.#config.renewUs / 4;
    return isKept;
  }
}
