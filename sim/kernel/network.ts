import type { Address } from '../../src/common/address.ts';
import type { Scheduler, Task } from './scheduler.ts';

/**
 * An address that always reaches the sender's own host. Debian's /etc/hosts gives it to the host's
 * name.
 */
export const OWN_HOST: Address = '127.0.1.1:7946';

/**
 * The most datagrams that wait for a stopped process. 256 small ones fill Linux's default receive
 * buffer (212,992 bytes).
 */
export const INBOX_MAX = 256;

/** What the network reads of a datagram. Each world adds its own payload. */
export interface Addressed {
  readonly from: Address;
  readonly to: Address;
}

/** The address that `sender` reaches when it sends to `to`. */
export const resolve = (sender: Address, to: Address): Address => (to === OWN_HOST ? sender : to);

/**
 * Carries datagrams to the host that has their address when they arrive. Every simulated world
 * sends through one, and decides for each datagram how long it takes, or that it is lost.
 */
export class Network<Datagram extends Addressed, Host> {
  readonly #scheduler: Scheduler;
  readonly #hosts = new Map<Address, Host>();
  readonly #arrive: (datagram: Datagram) => void;

  /** @param receive Gets no host if the address reaches none. */
  constructor(scheduler: Scheduler, receive: (datagram: Datagram, host?: Host) => void) {
    this.#scheduler = scheduler;
    this.#arrive = (datagram) => receive(datagram, this.#hosts.get(datagram.to));
  }

  hostAt(address: Address): Host | undefined {
    return this.#hosts.get(address);
  }

  /** Gives `host` an address, also if another host had it. */
  attach(address: Address, host: Host): void {
    this.#hosts.set(address, host);
  }

  /** Takes all addresses from `host`. */
  detach(host: Host): void {
    for (const [address, owner] of this.#hosts) if (owner === host) this.#hosts.delete(address);
  }

  send(datagram: Datagram, delayUs: number): void {
    this.#scheduler.at(this.#scheduler.nowUs + delayUs, new Arrival(datagram, this.#arrive));
  }
}

class Arrival<Datagram> implements Task {
  readonly #datagram: Datagram;
  readonly #arrive: (datagram: Datagram) => void;

  constructor(datagram: Datagram, arrive: (datagram: Datagram) => void) {
    this.#datagram = datagram;
    this.#arrive = arrive;
  }

  run(): void {
    this.#arrive(this.#datagram);
  }
}

/** The receive buffer of a process that does not read its socket. */
export class Inbox<Datagram> {
  readonly #waiting: Datagram[] = [];
  readonly #capacity: number;

  constructor(capacity = INBOX_MAX) {
    this.#capacity = capacity;
  }

  /** @returns False if the buffer is full, and the datagram is lost. */
  hold(datagram: Datagram): boolean {
    if (this.#waiting.length >= this.#capacity) return false;
    this.#waiting.push(datagram);
    return true;
  }

  /** Empties the buffer. @returns What has waited, the oldest first. */
  take(): Datagram[] {
    return this.#waiting.splice(0);
  }
}
