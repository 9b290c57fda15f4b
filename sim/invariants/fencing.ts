import { type Violations, placeOf } from './invariants.ts';

const S8 = placeOf('safety.S8');

/**
 * A fenced resource: it remembers the highest token and refuses lower ones (Kleppmann 2016). It
 * must never refuse the present leader (safety.S8), as it would with tokens that can fall.
 */
export class FencingCheck {
  readonly #violations: Violations;
  readonly #election: string;
  #highest = 0;

  constructor(election: string, violations: Violations) {
    this.#election = election;
    this.#violations = violations;
  }

  /** The present leader writes to the resource. */
  write(node: string, term: number, nowUs: number): void {
    if (!this.#violations.count(S8, term >= this.#highest))
      this.#violations.broken(
        'safety.S8',
        nowUs,
        `${node} leads '${this.#election}' in term ${term}, but the resource has already seen term ${this.#highest}`,
      );
    this.#highest = Math.max(this.#highest, term);
  }

  /**
   * All voters lost their memory while wall clocks disagree, so terms may fall. This limit is
   * documented, and the fence starts anew.
   */
  reset(): void {
    this.#highest = 0;
  }
}
