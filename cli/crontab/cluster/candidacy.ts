import type { AgentNode } from '../../../src/admin/agent-node.ts';
import type { LeadOptions } from '../../../src/api/leadership/lead.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import { messageOf } from '../../../src/common/call-safely.ts';
import { untilAborted } from '../../../src/node/waiting.ts';

/** This node's bid for a crontab's election, whose saved value is the digest that is in force. */
export class Candidacy {
  /** Why the node has refused the last bid; null if it has not. */
  refusal: string | null = null;
  readonly #node: AgentNode['node'];
  readonly #election: string;
  readonly #options: LeadOptions;
  readonly #onChange: (saved: string | null) => void;
  #bid: AbortController | null = null;
  #lease: Lease | null = null;

  /**
   * @param onChange Called when `isLeader` has changed, with the digest that was saved when the
   * tenure began.
   */
  constructor(
    node: AgentNode['node'],
    election: string,
    options: LeadOptions,
    onChange: (saved: string | null) => void,
  ) {
    this.#node = node;
    this.#election = election;
    this.#options = options;
    this.#onChange = onChange;
  }

  get isLeader(): boolean {
    return this.#lease?.held === true;
  }

  /**
   * Bids for the election unless a bid is open. Call this regularly: if a bid is still open at the
   * next call, the node has accepted it, and `refusal` is cleared.
   */
  stand(): void {
    if (this.#bid !== null) return void (this.refusal = null);
    const bid = (this.#bid = new AbortController());
    const options = { ...this.#options, signal: bid.signal };
    this.#node
      .lead(this.#election, (lease) => this.#lead(lease), options)
      .catch((error: unknown) => {
        if (this.#bid === bid) [this.#bid, this.refusal] = [null, messageOf(error)];
      });
  }

  withdraw(): void {
    const bid = this.#bid;
    [this.#bid, this.#lease, this.refusal] = [null, null, null];
    bid?.abort();
  }

  /**
   * Saves the digest in the background. The lines need not wait, because the saved digest only
   * breaks a later tie.
   */
  save(digest: string): void {
    this.#lease?.save(digest).catch(() => {});
  }

  async #lead(lease: Lease): Promise<void> {
    const saved = await lease.saved();
    if (!lease.held) return;
    this.#lease = lease;
    this.#onChange(saved);
    await untilAborted(lease.signal);
    if (this.#lease !== lease) return;
    this.#lease = null;
    this.#onChange(saved);
  }
}
