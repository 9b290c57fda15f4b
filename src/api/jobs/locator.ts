import { isName } from '../../common/wire/read-fields.ts';
import type { NodeBackend, Owner } from '../../node/backend.ts';
import * as is from '../../node/options/arguments.ts';
import { checkElectionName } from '../../node/options/election-options.ts';
import * as rules from '../../node/options/method-rules.ts';
import { DISTRIBUTION_NAME_MAX, electionOf } from './items.ts';

export interface ItemOption {
  /** An item of the distribution `name`. Without it, `name` is an election. */
  readonly item?: string | undefined;
}

export interface LocateOptions extends ItemOption {
  /** Waits for an owner with a higher term. Pass the `term` of an answer that was stale. */
  readonly afterTerm?: number | undefined;
  /** How long to wait for an owner, in milliseconds. Default: three leases. */
  readonly waitMs?: number | undefined;
  /** Ends the wait. */
  readonly signal?: AbortSignal | undefined;
}

const ITEM_OPTION: is.Schema<ItemOption> = { item: is.text };
const LOCATE_OPTIONS: is.Schema<LocateOptions> = {
  ...ITEM_OPTION,
  afterTerm: rules.term,
  waitMs: is.millis(),
  signal: is.signal,
};

const distributionName = is.rule(
  (name) => isName(name) && name.length <= DISTRIBUTION_NAME_MAX,
  `must be 1 to ${DISTRIBUTION_NAME_MAX} printable ASCII characters without spaces`,
);

/** The cache of election names holds this many items, of at most this length. */
const CACHED_MAX = 8_192;
const CACHED_ITEM_MAX = 256;

/** @internal The application's side of `locate`. */
export class Locator {
  readonly #backend: NodeBackend;
  /** Distribution → item → election. Hashing an item would cost more than all the rest. */
  readonly #elections = new Map<string, Map<string, string>>();
  #cached = 0;

  constructor(backend: NodeBackend) {
    this.#backend = backend;
  }

  async locate(name: string, given: LocateOptions | undefined): Promise<Owner> {
    const backend = this.#backend;
    const options = backend.check.options('locate', given, LOCATE_OPTIONS);
    const { item, afterTerm = 0, waitMs, signal } = options;
    const election = this.#electionOf('locate', name, item);
    if (signal?.aborted === true) throw signal.reason;
    const known = backend.knownOwner(election);
    if (known !== null && known.term > afterTerm) return known;
    return backend.untilOwner(election, afterTerm, waitMs, signal);
  }

  /** The election that the arguments of `method` name. */
  electionOf(name: string, given: ItemOption | undefined, method = 'leaseOf'): string {
    const { item } = this.#backend.check.options(method, given, ITEM_OPTION);
    return this.#electionOf(method, name, item);
  }

  #electionOf(method: string, name: string, item: string | undefined): string {
    if (item === undefined) {
      checkElectionName(name);
      return name;
    }
    const cached = this.#elections.get(name)?.get(item);
    if (cached !== undefined) return cached;
    this.#backend.check.one(method, 'name', name, distributionName);
    const election = electionOf(name, item);
    if (item.length > CACHED_ITEM_MAX) return election;
    if (this.#cached === CACHED_MAX) {
      this.#elections.clear();
      this.#cached = 0;
    }
    this.#cached += 1;
    this.#elections.getOrInsert(name, new Map()).set(item, election);
    return election;
  }
}
