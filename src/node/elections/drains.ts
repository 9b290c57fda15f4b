import { ms } from '../../common/clocks.ts';
import { rowOf, withoutRow } from '../../exchange/job-list/rows.ts';
import type { NodeDriver } from '../driver/driver.ts';
import type { NodeJobList } from '../job-list/node-job-list.ts';

/** Most jobs end sooner, and then cost no packet. */
const ANNOUNCE_AFTER_MS = 20;

/** Calls `onDue` once for the tenures that are added within a moment, because they may be thousands. */
class Batch {
  /** Election → term. */
  readonly terms = new Map<string, number>();
  readonly #driver: NodeDriver;
  readonly #onDue: (terms: ReadonlyMap<string, number>) => void;
  #isDue = false;

  constructor(driver: NodeDriver, onDue: (terms: ReadonlyMap<string, number>) => void) {
    this.#driver = driver;
    this.#onDue = onDue;
  }

  add(name: string, term: number): void {
    this.terms.set(name, term);
    if (this.#isDue) return;
    this.#isDue = true;
    this.#driver.setTimer(ANNOUNCE_AFTER_MS, () => {
      const terms = new Map(this.terms);
      this.terms.clear();
      this.#isDue = false;
      if (terms.size > 0) this.#onDue(terms);
    });
  }
}

/** The leases that this node keeps only for jobs that were told to stop. */
export class Drains {
  readonly #driver: NodeDriver;
  readonly #jobList: NodeJobList;
  readonly #untold: Batch;
  readonly #kept: Batch;
  /** The elections that this node lists as slow to stop. */
  readonly #slow = new Set<string>();

  constructor(driver: NodeDriver, jobList: NodeJobList) {
    this.#driver = driver;
    this.#jobList = jobList;
    this.#untold = new Batch(driver, (terms) => this.#announce(terms));
    const drainMs = ms(driver.settings.election.drainTimeoutUs);
    this.#kept = new Batch(driver, (terms) => {
      driver.setTimer(drainMs, () => this.#reportSlow(terms));
    });
  }

  /** Call this when a lease drains that has no successor. */
  begin(name: string, term: number): void {
    this.#untold.add(name, term);
  }

  /** Call this when a lease is kept until its job ends (leader.L9). */
  keep(name: string, term: number): void {
    this.#kept.add(name, term);
  }

  end(name: string, term: number): void {
    for (const { terms } of [this.#untold, this.#kept])
      if (terms.get(name) === term) terms.delete(name);
    if (this.#slow.delete(name)) this.#jobList.change([withoutRow(rowOf('stopping', name))]);
  }

  /**
   * Tells the voters of the drains, so that a voter which closes can wait for them (jobs.G1). The
   * holder names itself as its successor. Voters still rank a leader that has resigned last.
   */
  #announce(terms: ReadonlyMap<string, number>): void {
    const { election, settings } = this.#driver;
    for (const [name, term] of terms)
      if (election.termOf(name) === term) election.setSuccessor(name, settings.name);
  }

  #reportSlow(terms: ReadonlyMap<string, number>): void {
    const { election, events, settings } = this.#driver;
    const slow = [...terms.keys()].filter(
      (name) => election.termOf(name) === terms.get(name) && election.isKeptForJob(name),
    );
    if (slow.length === 0) return;
    for (const name of slow) this.#slow.add(name);
    this.#jobList.change(slow.map((name) => rowOf('stopping', name)));
    const others = slow.length - 1;
    events.warn('slow-to-stop', { election: slow[0]!, member: settings.name, others });
  }
}
