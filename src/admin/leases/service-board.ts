import type { Member } from '../../common/member.ts';
import { SERVICES_TAG } from '../../common/tags/reserved-tags.ts';
import {
  type ServiceState,
  encodeServicesTag,
  servicesIn,
} from '../../common/tags/services-tag.ts';
import type { TakeoverRecord } from '../../node/events/types.ts';
import type { NodeBackend } from '../../node/backend.ts';
import * as is from '../../node/options/arguments.ts';
import { optionsError } from '../../node/options/election-options.ts';

/** A client that has not reported for this long has ended. */
const SILENT_MS = 5_000;
const CLIENTS_MAX = 1_024;
const HOLDERS_MAX = 1_024;
/** The lease of an address that expires leaves the name without a word for at least 2 s. */
const RELEASED_MS = 1_000;

/** The former leader's term, if the voters say that it has just been released. */
export const releasedTermOf = ({ formerTerm, leaderlessMs }: TakeoverRecord): number | null =>
  (leaderlessMs ?? Infinity) < RELEASED_MS ? formerTerm : null;

/** What `exec --agent` tells its agent once a second, if it has an address or a check. */
export interface ServiceReport extends ServiceState {
  /** Tells two clients with the same election apart. */
  readonly client: string;
}

/** What the next holder of an address needs to know of the earlier ones. */
export interface ServiceAdvice {
  /** The MACs with which machines have held the address. */
  readonly holders: readonly string[];
  /** This node's latest tenure, and the term that was released just before it. */
  readonly takeover: { readonly term: number; readonly releasedTerm: number | null } | null;
}

const orNull = (form: RegExp, what: string): is.Rule =>
  is.rule(
    (value) => value === null || (typeof value === 'string' && form.test(value)),
    `must be null or ${what}, in lower case`,
  );

export const SERVICE_REPORT: is.Schema<ServiceReport> = {
  client: is.name,
  name: is.name,
  address: orNull(/^[\da-f.:]{2,45}$/, 'an IP address'),
  mac: orNull(/^[\da-f]{2}(:[\da-f]{2}){0,19}$/, 'a MAC'),
  isCheckFailing: is.flag,
  isAddressFailing: is.flag,
};

/** Publishes the states of this node's services, and notes who has held which address. */
export class ServiceBoard {
  readonly #backend: NodeBackend;
  readonly #services = new Map<string, { state: ServiceState; cancelExpiry: () => void }>();
  /** As `NAME ADDRESS MAC`, the oldest first. A member's tag is gone once it has restarted. */
  readonly #holders = new Set<string>();
  /** By election, for as long as a client reports it. */
  readonly #takeovers = new Map<string, ServiceAdvice['takeover']>();
  #isWatching = false;
  #tag: string | null = null;

  constructor(backend: NodeBackend) {
    this.#backend = backend;
  }

  /** For the service of this process. */
  publish(state: ServiceState): void {
    this.#set('', state, () => {});
  }

  /** For that of a client. @throws BellwetherError `ERR_OPTIONS` */
  take(report: ServiceReport): ServiceAdvice {
    const key = `${report.name} ${report.client}`;
    if (!this.#services.has(key) && this.#services.size >= CLIENTS_MAX)
      throw optionsError(`an agent takes reports of at most ${CLIENTS_MAX} services`);
    const cancelExpiry = this.#backend.setTimer(SILENT_MS, () => {
      this.#services.delete(key);
      this.#takeovers.delete(report.name);
      this.#updateTag();
    });
    this.#set(key, report, cancelExpiry);
    const takeover = this.#takeovers.get(report.name) ?? null;
    this.#takeovers.set(report.name, takeover);
    return { holders: this.holdersOf(report), takeover };
  }

  isCheckFailing(name: string): boolean {
    return this.#services.values().some(({ state }) => state.name === name && state.isCheckFailing);
  }

  /** The MACs with which machines have held this address, as far as this node has heard. */
  holdersOf({ name, address }: Pick<ServiceState, 'name' | 'address'>): string[] {
    const prefix = `${name} ${address} `;
    const holders = [...this.#holders].filter((holder) => holder.startsWith(prefix));
    return holders.map((holder) => holder.slice(prefix.length));
  }

  #set(key: string, state: ServiceState, cancelExpiry: () => void): void {
    this.#services.get(key)?.cancelExpiry();
    this.#services.set(key, { state, cancelExpiry });
    this.#updateTag();
    if (this.#isWatching || state.address === null) return;
    this.#isWatching = true;
    for (const member of this.#backend.members()) this.#noteHolders(member);
    this.#backend.events.on('member', ({ member }) => this.#noteHolders(member));
    this.#backend.events.on('elected', ({ election, term, takeover }) => {
      if (this.#takeovers.has(election))
        this.#takeovers.set(election, { term, releasedTerm: releasedTermOf(takeover) });
    });
  }

  #updateTag(): void {
    const tag = encodeServicesTag([...this.#services.values()].map(({ state }) => state));
    if (tag !== this.#tag) this.#backend.setServicesTag((this.#tag = tag));
  }

  #noteHolders({ tags }: Member): void {
    for (const { name, address, mac } of servicesIn(tags[SERVICES_TAG])) {
      if (mac === null) continue;
      const holder = `${name} ${address} ${mac}`;
      this.#holders.delete(holder);
      this.#holders.add(holder);
      if (this.#holders.size > HOLDERS_MAX) this.#holders.delete([...this.#holders][0]!);
    }
  }
}
