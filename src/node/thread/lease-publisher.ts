import { assert } from '../../common/assert.ts';
import { ms } from '../../common/clocks.ts';
import type { LeaseLoss, NodeDriver } from '../driver/driver.ts';
import { SharedMemory, type Slot } from './shared-memory.ts';

/** Up to this many leases are written after every step of the node. */
const FEW = 8;
/** With more, there is a pause of this much per lease between two passes over all of them. */
const PAUSE_PER_LEASE_US = 50;

/**
 * Keeps the end of each lease in shared memory. An end that is written late is too early, which is
 * safe. A loss, and the end of the drain after it, are written inside the election's transition,
 * before any message can free the name.
 */
export class LeasePublisher {
  readonly #driver: NodeDriver;
  readonly #memory: SharedMemory;
  readonly #slots = new Map<string, Slot>();
  readonly #isUsed = new Uint8Array(SharedMemory.SLOTS);
  #serial = 0;
  /** The state of the sessions and their holds at the last pass. All leases follow from it. */
  #passed = { renewals: 0, sessionsEnded: 0, atUs: -Infinity };
  #isPassDue = false;

  constructor(driver: NodeDriver, memory: SharedMemory) {
    this.#driver = driver;
    this.#memory = memory;
    driver.afterRun(() => this.#afterStep());
  }

  open(name: string): Slot {
    assert(this.#slots.size < SharedMemory.SLOTS, 'BUG: there are more leases than names');
    // Slots are used in turn, so the reason of a loss can be read for as long as possible.
    do this.#serial = (this.#serial + 1) % 2 ** 31;
    while (this.#isUsed[this.#serial % SharedMemory.SLOTS] === 1);
    const slot = [this.#serial % SharedMemory.SLOTS, this.#serial] as const;
    const endUs = this.#driver.election.leaseEndUs(name);
    const othersEndUs = this.#slots.size === 0 ? Infinity : this.#memory.earliestEndUs;
    this.#isUsed[slot[0]] = 1;
    this.#slots.set(name, slot);
    this.#memory.open(slot, endUs);
    this.#memory.earliestEndUs = Math.min(endUs, othersEndUs);
    return slot;
  }

  onLoss(change: LeaseLoss): void {
    const slot = this.#slots.get(change.name);
    if (slot === undefined) return;
    if (change.type === 'lost') this.#memory.lose(slot, change.reason);
    else this.#end(change.name, slot);
  }

  loseAll(): void {
    for (const [name, slot] of this.#slots) {
      this.#memory.lose(slot, 'shutdown');
      this.#end(name, slot);
    }
  }

  #end(name: string, slot: Slot): void {
    this.#memory.renew(slot, -Infinity);
    this.#slots.delete(name);
    this.#isUsed[slot[0]] = 0;
  }

  #afterStep(): void {
    const { size } = this.#slots;
    if (size === 0) return;
    if (size <= FEW) return this.#writeAll();
    const { election, runtime, settings } = this.#driver;
    const { renewals } = election;
    const { sessionsEnded } = election.counters;
    // The end of a session can shorten leases, so that must not wait.
    const mustPass = sessionsEnded !== this.#passed.sessionsEnded;
    if (!mustPass && renewals === this.#passed.renewals) return;
    const nowUs = runtime.elapsedUs();
    const pauseUs = Math.min(size * PAUSE_PER_LEASE_US, settings.election.renewUs / 2);
    const waitUs = this.#passed.atUs + pauseUs - nowUs;
    if (!mustPass && waitUs > 0) return this.#stepAfter(waitUs);
    this.#passed = { renewals, sessionsEnded, atUs: nowUs };
    this.#writeAll();
  }

  #stepAfter(waitUs: number): void {
    if (this.#isPassDue) return;
    this.#isPassDue = true;
    this.#driver.setTimer(ms(waitUs), () => (this.#isPassDue = false));
  }

  #writeAll(): void {
    const { election } = this.#driver;
    let earliestUs = Infinity;
    for (const [name, slot] of this.#slots) {
      const endUs = election.leaseEndUs(name);
      this.#memory.renew(slot, endUs);
      earliestUs = Math.min(earliestUs, endUs);
    }
    this.#memory.earliestEndUs = earliestUs;
  }
}
