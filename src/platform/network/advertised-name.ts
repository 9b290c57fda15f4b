import { type Address, hostOf, isLoopback, isUnspecified } from '../../common/address.ts';
import { silentLogger } from '../../common/logger.ts';
import { realTime } from '../real-time.ts';
import { Seeds } from './seeds.ts';
import { interfaceAddresses, listInterfaces } from './interfaces.ts';

/** How soon the name is looked up again, while it has no address and while it has one. */
const UNKNOWN_MS = 5_000;
const KNOWN_MS = 60_000;

/** A name in `advertise`: an interface if this host has had one so named, or else a host. */
export class AdvertisedName {
  readonly name: string;
  /** Its addresses as a host name. Their ports have no meaning. */
  addresses: readonly Address[] = [];
  /**
   * Whether the name may resolve to an address that this host lacks. A bare word may not: it could
   * be an interface that is not up yet, for which a wildcard in DNS answers.
   */
  readonly #mayBeElsewhere: boolean;
  readonly #lookUps: Seeds;
  #isInterface = false;
  #nextMs = -Infinity;

  constructor(advertise: string) {
    this.name = advertise.split(':')[0]!;
    this.#mayBeElsewhere = /[.:]/.test(advertise);
    this.#lookUps = new Seeds([this.name], null, silentLogger);
  }

  async refresh(): Promise<void> {
    const interfaces = listInterfaces();
    this.#isInterface ||= Object.hasOwn(interfaces, this.name);
    if (this.#isInterface) this.addresses = [];
    if (this.#isInterface || realTime.monotonicMs() < this.#nextMs) return;
    // Skip loopback addresses, because Debian gives a host's own name the address 127.0.1.1.
    const found = (await this.#lookUps.find()).filter(
      (address) => !isUnspecified(address) && (!isLoopback(address) || this.name === 'localhost'),
    );
    const hosts = interfaceAddresses(interfaces).map(({ address }) => address);
    const own = found.filter((address) => hosts.includes(hostOf(address)));
    this.addresses = own.length === 0 && this.#mayBeElsewhere ? found : own;
    this.#nextMs = realTime.monotonicMs() + (this.addresses.length === 0 ? UNKNOWN_MS : KNOWN_MS);
  }

  close(): void {
    this.#lookUps.close();
  }
}
