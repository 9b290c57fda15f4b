import type { Address } from '../../common/address.ts';
import type { Member } from '../../common/member.ts';
import type { Snapshot } from '../../election/snapshot.ts';

type Process = Pick<Member, 'name' | 'boot' | 'address'>;

/** The members that would begin a cluster. */
export interface Group<P extends Process = Process> {
  /** Stands for the list of voters that the replicas know. */
  readonly list: string;
  readonly replicas: readonly P[];
  /** Running members that are no replicas. One may have the address of a former replica. */
  readonly others: readonly P[];
}

const idOf = ({ name, boot, address }: Process): string => `${name} ${boot} ${address}`;
const keyOf = ({ list, replicas }: Group): string => [list, ...replicas.map(idOf)].join();

/**
 * A time in which nothing has spoken against a new cluster of one group (replica.F3). An answer
 * that was made within it, and lists only members that have run throughout, proves that no other
 * replica ran.
 */
export class QuietPeriod {
  /** The addresses in the answers so far. */
  listed = new Set<Address>();
  isConfirming = false;
  readonly #sinceMs: number;
  readonly #key: string;
  readonly #others: readonly string[];

  constructor(group: Group, nowMs: number) {
    this.#sinceMs = nowMs;
    this.#key = keyOf(group);
    this.#others = group.others.map(idOf);
  }

  /** Members that are no replicas may come and go, except at the addresses of the last answer. */
  holdsFor(group: Group, listed: readonly Address[]): boolean {
    const isOld = (other: Process): boolean => this.#others.includes(idOf(other));
    return keyOf(group) === this.#key && othersAt(group, listed).every(isOld);
  }

  /**
   * When the look-up that decides may begin.
   *
   * @param cacheMs How old an answer can be.
   */
  endMs(cacheMs: number, marginMs: number): number {
    return this.#sinceMs + cacheMs + marginMs;
  }

  /** @internal See `Snapshot`. */
  snapshot() {
    return {
      listed: this.listed,
      isConfirming: this.isConfirming,
      sinceMs: this.#sinceMs,
      key: this.#key,
      others: this.#others,
    };
  }

  /** @internal */
  restore(snapshot: Snapshot<QuietPeriod>): void {
    this.listed = snapshot.listed;
    this.isConfirming = snapshot.isConfirming;
  }
}

export const othersAt = <P extends Process>(group: Group<P>, listed: readonly Address[]): P[] =>
  group.others.filter(({ address }) => listed.includes(address));
