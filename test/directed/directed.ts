/** A fixed order of events that random search would take too long to find. */
export interface Directed {
  readonly id: string;
  readonly says: string;
  /** @returns What is broken, in words; null if nothing is. */
  run(): string | null;
}
