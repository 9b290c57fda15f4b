import type { PartitionChange } from '../../src/election/per-partition/partition-claim.ts';
import { compareClaims, tokenOf } from '../../src/election/per-partition/partition-claim.ts';
import type { Machine } from '../world/machine.ts';
import type { Violations } from './invariants.ts';

/**
 * Checks the leaders of parts. Tokens are unique and rise with each merge (part.P1, part.P2),
 * `elected` and `lost` alternate (part.P3), and a part that has not changed for long enough has
 * exactly one leader (part.P4), or none if it has no candidate.
 */
export class PartitionCheck {
  readonly #name: string;
  readonly #violations: Violations;
  /** How long a part must exist unchanged before it is checked. */
  readonly #boundUs: number;
  readonly #tokens = new Set<string>();
  /** The token with which each node leads, as its application knows it. */
  readonly #leading = new Map<string, string>();
  /** The highest token that each node has heard of. */
  readonly #highest = new Map<string, string>();
  /** When each part came to have exactly its present members. */
  #since = new Map<string, number>();

  constructor(name: string, boundUs: number, violations: Violations) {
    this.#name = name;
    this.#boundUs = boundUs;
    this.#violations = violations;
  }

  onChange(node: string, boot: number, change: PartitionChange, nowUs: number): void {
    if ((change.type === 'leader' ? change.name : change.claim.name) !== this.#name) return;
    if (change.type === 'leader') {
      if (change.claim !== null && tokenOf(change.claim) > (this.#highest.get(node) ?? ''))
        this.#highest.set(node, tokenOf(change.claim));
      return;
    }
    const token = tokenOf(change.claim);
    const led = this.#leading.get(node);
    const is = (id: 'part.P1' | 'part.P2' | 'part.P3', holds: boolean, words: string): void =>
      this.#violations.check(
        id,
        holds,
        nowUs,
        () => `${node} ${words} ('${this.#name}', ${token})`,
      );
    switch (change.type) {
      case 'elected':
        is(
          'part.P1',
          !this.#tokens.has(token) && change.claim.boot === boot,
          'leads with a token that was used before',
        );
        is(
          'part.P2',
          token > (this.#highest.get(node) ?? ''),
          `leads with a token that is not above ${this.#highest.get(node)}, which it knew`,
        );
        is(
          'part.P3',
          led === undefined,
          `is elected although it already leads with the token ${led}`,
        );
        this.#tokens.add(token);
        this.#leading.set(node, token);
        return;
      case 'merged':
        is(
          'part.P2',
          token > tokenOf(change.loser) && (led === undefined || token >= led),
          `stays after a merge, but its token is not above ${tokenOf(change.loser)}`,
        );
        is('part.P3', led !== undefined, 'is told of a merge although it does not lead');
        if (led !== token)
          is('part.P1', !this.#tokens.has(token), 'goes on with a token that was used before');
        this.#tokens.add(token);
        this.#leading.set(node, token);
        return;
      case 'lost':
        is(
          'part.P3',
          led === token,
          `is told \`lost\` although it ${led === undefined ? 'does not lead' : `leads with the token ${led}`}`,
        );
        // If terms are equal, the claim with the better rank wins, and continues in a higher term
        // (`merged`, above).
        if (change.winner !== null)
          is(
            'part.P2',
            compareClaims(change.winner, change.claim) < 0,
            `gives way to ${tokenOf(change.winner)}, which should have given way`,
          );
        this.#leading.delete(node);
    }
  }

  crashed(node: string): void {
    this.#leading.delete(node);
    this.#highest.delete(node);
  }

  /**
   * Checks every part whose running machines all reach each other.
   *
   * @param isCut Whether datagrams from one machine to the other are lost.
   */
  check(
    machines: readonly Machine[],
    isCut: (from: number, to: number) => boolean,
    nowUs: number,
  ): void {
    const since = new Map<string, number>();
    for (const part of partsOf(machines, isCut)) {
      const key = part.map(({ name, process }) => `${name}#${process?.boot}`).join(' ');
      const sinceUs = this.#since.get(key) ?? nowUs;
      since.set(key, sinceUs);
      if (nowUs - sinceUs < this.#boundUs) continue;
      if (part.some(({ name, member }) => member !== name)) continue; // two processes of one name
      const leading = part
        .filter(({ process }) => process?.node.partition.claimOf(this.#name) !== null)
        .map(({ name }) => name);
      const names = part.map(({ name }) => name).join(', ');
      this.#violations.check(
        'part.P4',
        leading.length ===
          (part.some(({ plan }) => plan.witness !== true || plan.isMember) ? 1 : 0),
        nowUs,
        () => `leaders of '${this.#name}' in the part ${names}: ${leading.join(', ') || 'none'}`,
      );
    }
    this.#since = since;
  }
}

/**
 * The groups of running machines that reach each other both ways. Groups in which some pair does
 * not are left out.
 */
function partsOf(
  machines: readonly Machine[],
  isCut: (from: number, to: number) => boolean,
): Machine[][] {
  const left = new Set(
    machines.filter(({ state, process }) => state === 'running' && process !== null),
  );
  const joined = (a: Machine, b: Machine): boolean =>
    !isCut(a.index, b.index) && !isCut(b.index, a.index);
  const parts: Machine[][] = [];
  for (const first of left) {
    const part = [first];
    left.delete(first);
    for (let i = 0; i < part.length; i += 1)
      for (const other of left)
        if (joined(part[i]!, other)) {
          left.delete(other);
          part.push(other);
        }
    part.sort((a, b) => a.index - b.index);
    if (part.every((a) => part.every((b) => a === b || joined(a, b)))) parts.push(part);
  }
  return parts;
}
