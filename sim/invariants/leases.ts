import { type Violations, seconds } from './invariants.ts';

/**
 * A process that may act as the leader of an election, and until when its own clock allows it, in
 * true time.
 */
export interface Holding {
  readonly node: string;
  readonly boot: number;
  readonly term: number;
  readonly fromUs: number;
  /**
   * When its lease ends in true time, if its clock keeps its rate; `Infinity` while its machine is
   * suspended.
   */
  endUs: number;
  /** False while its machine is suspended. */
  canAct: boolean;
}

/** A takeover after a lease that ran out, and the time until the next leader began. */
export interface CloseCall {
  readonly slackUs: number;
  readonly atUs: number;
  readonly from: string;
  readonly to: string;
  readonly election: string;
}

/**
 * Checks the leases of one election: there are never two at one moment (safety.S1), each term
 * belongs to one process (safety.S2), terms rise in true time (safety.S3), and a lease begins after
 * every earlier one has ended (safety.S7).
 */
export class LeaseCheck {
  readonly election: string;
  acquisitions = 0;
  takeovers = 0;
  closest: CloseCall | null = null;
  readonly #violations: Violations;
  readonly #holdings = new Map<string, Holding>();
  readonly #byTerm = new Map<number, string>();
  #lastTerm = 0;
  /** The tenure that ended last, and whether its lease ran out or was given back. */
  #last: { readonly node: string; readonly endUs: number; readonly ranOut: boolean } | null = null;
  /**
   * Whether all voters have lost their memory since the last leader was elected. Terms then depend
   * on wall clocks, which may be wrong in this plan.
   */
  termOrderRestsOnClocks = false;

  constructor(election: string, violations: Violations) {
    this.election = election;
    this.#violations = violations;
  }

  /** @param endUs −Infinity if the node holds no lease. */
  check(
    node: string,
    boot: number,
    term: number,
    endUs: number,
    canAct: boolean,
    nowUs: number,
  ): void {
    const held = this.#holdings.get(node);
    if (held !== undefined && (held.boot !== boot || held.term !== term || endUs === -Infinity))
      this.#end(held, held.boot === boot ? nowUs : held.endUs, nowUs);
    if (endUs === -Infinity) return;
    const holding = this.#holdings.get(node);
    if (holding === undefined)
      this.#begin({ node, boot, term, fromUs: nowUs, endUs, canAct }, nowUs);
    else {
      holding.endUs = endUs;
      holding.canAct = canAct;
    }
    if (this.#holdings.size > 1) this.#checkOthers(node, term, endUs, canAct, nowUs);
  }

  #checkOthers(node: string, term: number, endUs: number, canAct: boolean, nowUs: number): void {
    for (const other of this.#holdings.values()) {
      if (other.node === node) continue;
      this.#violations.check(
        'safety.S1',
        !(canAct && other.canAct && endUs > nowUs && other.endUs > nowUs),
        nowUs,
        () =>
          `${node} (term ${term}, until ${seconds(endUs)}) and ${other.node} (term ${other.term}, until ${seconds(other.endUs)}) both lead '${this.election}' at ${seconds(nowUs)}`,
      );
    }
  }

  /** The process has ended, and cannot use its lease any more. */
  crashed(node: string, nowUs: number): void {
    const held = this.#holdings.get(node);
    if (held !== undefined) this.#end(held, nowUs, nowUs);
  }

  #begin(holding: Holding, nowUs: number): void {
    const { node, boot, term } = holding;
    this.#holdings.set(node, holding);
    this.acquisitions += 1;
    const instance = `${node}#${boot}`;
    const excused = this.termOrderRestsOnClocks && term <= this.#lastTerm;
    if (!excused) {
      const earlier = this.#byTerm.get(term);
      this.#violations.check(
        'safety.S2',
        earlier === undefined || earlier === instance,
        nowUs,
        () => `${instance} and ${earlier} both led '${this.election}' in term ${term}`,
      );
      this.#violations.check(
        'safety.S3',
        term > this.#lastTerm,
        nowUs,
        () => `${node} leads '${this.election}' in term ${term} after term ${this.#lastTerm}`,
      );
    } else for (const later of this.#byTerm.keys()) if (later >= term) this.#byTerm.delete(later);
    this.#byTerm.set(term, instance);
    this.#lastTerm = term;
    this.termOrderRestsOnClocks = false;
    if (this.#last === null) return;
    const { endUs, ranOut, node: from } = this.#last;
    const slackUs = nowUs - endUs;
    this.#violations.check(
      'safety.S7',
      slackUs >= 0,
      nowUs,
      () =>
        `${node} began to lead '${this.election}' ${-slackUs} µs before ${from}'s lease was over`,
    );
    this.takeovers += 1;
    if (ranOut && (this.closest === null || slackUs < this.closest.slackUs))
      this.closest = { slackUs, atUs: nowUs, from, to: node, election: this.election };
  }

  #end(held: Holding, atUs: number, nowUs: number): void {
    this.#holdings.delete(held.node);
    const ranOut = held.endUs <= nowUs;
    this.#last = { node: held.node, endUs: Math.min(held.endUs, atUs), ranOut };
  }
}
