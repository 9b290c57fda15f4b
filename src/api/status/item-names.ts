import type { Member } from '../../common/member.ts';
import { distributionOf, isHashedItem } from '../../common/names/hashed-items.ts';
import { SHARE_TAG } from '../../common/tags/reserved-tags.ts';
import { isKind, itemText } from '../../exchange/job-list/rows.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { waitFor } from '../../node/waiting.ts';
import type { ElectionStatus } from './cluster-status.ts';

/** One member usually has all items, so more are asked only where lists differ. */
const MEMBERS_MAX = 8;
/** How long a report waits for names. The search goes on, so the next report has more. */
const WITHIN_MS = 2_000;

/** Finds the items behind the hashed names of elections. The voters know only the hashes. */
export class ItemNames {
  readonly #backend: NodeBackend;
  readonly #ownItemOf: (election: string) => string | undefined;
  /** The items that other members have reported, by election. */
  readonly #told = new Map<string, string>();
  #search: Promise<void> | null = null;

  constructor(backend: NodeBackend, ownItemOf: (election: string) => string | undefined) {
    this.#backend = backend;
    this.#ownItemOf = ownItemOf;
  }

  /** The item of an election with a hash, fit to be shown, if it is known here. */
  of(election: string): string | undefined {
    const own = isHashedItem(election) ? this.#ownItemOf(election) : undefined;
    return own === undefined ? this.#told.get(election) : itemText(own);
  }

  /**
   * Adds the item to each election of `listed` whose name is a hash.
   *
   * @param all All current elections. The items of any others are forgotten.
   */
  async addTo(
    listed: readonly ElectionStatus[],
    all: readonly ElectionStatus[],
  ): Promise<ElectionStatus[]> {
    const unknown = listed.filter(({ name }) => isHashedItem(name) && this.of(name) === undefined);
    if (unknown.length > 0) {
      const search = (this.#search ??= this.#ask(unknown, all).finally(
        () => (this.#search = null),
      ));
      await waitFor<void>(this.#backend, { timeoutMs: WITHIN_MS }, (done, fail) => {
        search.then(done, fail);
      });
    }
    return listed.map((election) => {
      const item = this.of(election.name);
      return item === undefined ? election : { ...election, item };
    });
  }

  async #ask(wanted: readonly ElectionStatus[], all: readonly ElectionStatus[]): Promise<void> {
    const backend = this.#backend;
    const present = new Set(all.map(({ name }) => name));
    for (const name of this.#told.keys()) if (!present.has(name)) this.#told.delete(name);
    const unasked = new Set(
      backend
        .members()
        .filter(({ name, state }) => state === 'alive' && name !== backend.settings.name),
    );
    for (let asked = 0; asked < MEMBERS_MAX; asked += 1) {
      const unknown = wanted.filter(({ name }) => !this.#told.has(name));
      const member = bestInformed([...unasked], unknown);
      if (member === undefined) return;
      unasked.delete(member);
      const rows = await backend.askItems(member.name);
      for (const { name, item } of rows.filter(isKind('item'))) this.#told.set(name, item);
    }
  }
}

/** A leader surely has its item. A member with a share of the distribution is likely to. */
function bestInformed(
  members: readonly Member[],
  elections: readonly ElectionStatus[],
): Member | undefined {
  const leaders = new Set(elections.map(({ leader }) => leader));
  const shares = [...new Set(elections.map(({ name }) => SHARE_TAG + distributionOf(name)))];
  return (
    members.find(({ name }) => leaders.has(name)) ??
    members.find(({ tags }) => shares.some((tag) => tag in tags))
  );
}
