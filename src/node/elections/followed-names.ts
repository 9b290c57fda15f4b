import type { NodeDriver } from '../driver/driver.ts';

/** Number of names passed to `leader()` that stay followed, however old the call is. */
export const BRIEFLY_FOLLOWED_KEPT = 4_096;
/** Further ones are dropped when nobody has asked for this long. */
const FOLLOW_BRIEFLY_US = 60_000_000;

/**
 * The names whose leader this node follows. A name with a reader of `observe()` or a job stays.
 * One that was only asked about gives its place to any other name that needs one.
 */
export class FollowedNames {
  readonly #driver: NodeDriver;
  readonly #observed = new Set<string>();
  readonly #ofJobs = new Set<string>();
  /** When each name was asked about last, the oldest first. */
  readonly #askedUs = new Map<string, number>();
  /** Names that `locate` asks about, and that may not exist. They give way first. */
  readonly #lookups = new Set<string>();
  /** Called when a name has lost its place. */
  onDropped: (name: string) => void = () => {};

  constructor(driver: NodeDriver) {
    this.#driver = driver;
  }

  get size(): number {
    return this.#observed.size + this.#ofJobs.size + this.#askedUs.size + this.#lookups.size;
  }

  has(name: string): boolean {
    return this.#observed.has(name) || this.#ofJobs.has(name) || this.#askedUs.has(name);
  }

  /** Notes that `name` was asked about. @returns False if it is not followed. */
  keep(name: string): boolean {
    if (!this.#askedUs.delete(name)) return this.#observed.has(name);
    this.#askedUs.set(name, this.#driver.runtime.elapsedUs());
    return true;
  }

  /** Follows `name` for a while. */
  followBriefly(name: string): void {
    if (this.keep(name)) return;
    const driver = this.#driver;
    const nowUs = driver.runtime.elapsedUs();
    this.#lookups.delete(name);
    driver.run(() => {
      this.#dropOld(nowUs);
      if (this.withRoom(() => driver.election.watch(name))) this.#askedUs.set(name, nowUs);
      else driver.events.warn('names-limit', { limit: driver.election.namesMax });
    });
  }

  /** Follows `name` for just as long as this node has its job, since jobs may come and go. */
  followForJob(name: string, hasJob: boolean): void {
    const driver = this.#driver;
    driver.run(() => {
      if (hasJob) {
        this.#lookups.delete(name);
        if (this.withRoom(() => driver.election.watch(name))) this.#ofJobs.add(name);
        else driver.events.warn('names-limit', { limit: driver.election.namesMax });
      } else if (this.#ofJobs.delete(name) && !this.has(name)) this.#drop(name);
    });
  }

  /** Follows `name` until `endLookup` or `followBriefly`. @returns False if there is no room. */
  beginLookup(name: string): boolean {
    const take = (): boolean => this.#driver.election.watch(name);
    return this.#driver.run(() => {
      // Made-up names may take the place of one real name, but no more.
      const hasRoom = this.#lookups.size === 0 ? this.withRoom(take) : take();
      if (hasRoom) this.#lookups.add(name);
      return hasRoom;
    });
  }

  endLookup(name: string): void {
    this.#driver.run(() => this.#drop(name));
  }

  /** Says whether a name that is followed has readers. */
  setObserved(name: string, isObserved: boolean): void {
    if (isObserved && this.#askedUs.delete(name)) this.#observed.add(name);
    else if (!isObserved && this.#observed.delete(name))
      this.#askedUs.set(name, this.#driver.runtime.elapsedUs());
  }

  /**
   * Drops names until `take` finds a place. Call it inside a step of the driver.
   *
   * @returns False if there is none.
   */
  withRoom(take: () => boolean): boolean {
    if (take()) return true;
    for (const names of [this.#lookups, this.#askedUs.keys()])
      for (const name of names) {
        this.#drop(name);
        if (take()) return true;
      }
    return false;
  }

  #dropOld(nowUs: number): void {
    if (this.#askedUs.size < BRIEFLY_FOLLOWED_KEPT) return;
    for (const [name, atUs] of this.#askedUs) {
      if (this.#askedUs.size < BRIEFLY_FOLLOWED_KEPT || nowUs < atUs + FOLLOW_BRIEFLY_US) return;
      this.#drop(name);
    }
  }

  #drop(name: string): void {
    this.#askedUs.delete(name);
    this.#lookups.delete(name);
    if (this.#ofJobs.has(name)) return;
    this.#driver.election.unwatch(name);
    this.onDropped(name);
  }
}
