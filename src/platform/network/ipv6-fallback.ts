import { type Address, familyOf, portOf } from '../../common/address.ts';
import type { Transport, TransportHandlers } from '../../transport/transport.ts';
import type { Zones } from '../../transport/zones.ts';
import { createUdpTransport } from './udp-socket.ts';

/**
 * Adds an IPv6 socket to a node's IPv4 socket, on the same port, for as long as it is needed. It is
 * not always open: a host behind NAT or an IPv4 firewall may have a public IPv6 address. Nor
 * can the choice be made at the start, when names and the network may not be up yet.
 */
export class IPv6Fallback {
  /** Sends each datagram through the socket of its IP version. */
  readonly transport: Transport;
  readonly #create: (port: number) => Transport;
  #opened: { readonly port: number; readonly handlers: TransportHandlers } | null = null;
  #ipv6: Transport | null = null;

  constructor(ipv4: Transport, receiveBufferBytes: number | null, zones: Zones) {
    this.#create = (port) =>
      createUdpTransport({ bind: `[::]:${port}`, ipv6Only: true, receiveBufferBytes }, zones);
    const socketFor = (to: Address): Transport =>
      this.#ipv6 !== null && familyOf(to) === 6 ? this.#ipv6 : ipv4;
    this.transport = {
      open: async (handlers) => {
        const info = await ipv4.open(handlers);
        this.#opened = { port: portOf(info.bound), handlers };
        return info;
      },
      send: (bytes, to) => socketFor(to).send(bytes, to),
      probe: (bytes, to) => socketFor(to).probe(bytes, to),
      close: async () => {
        this.#opened = null;
        await Promise.all([this.close(), ipv4.close()]);
      },
    };
  }

  get isOpen(): boolean {
    return this.#ipv6 !== null;
  }

  /** @throws BellwetherError `ERR_BIND` */
  async open(): Promise<void> {
    if (this.#opened === null || this.isOpen) return;
    this.#ipv6 = this.#create(this.#opened.port);
    try {
      await this.#ipv6.open(this.#opened.handlers);
      this.#ipv6?.keepProcessAlive?.(false); // the first socket decides that
    } catch (error) {
      this.#ipv6 = null;
      throw error;
    }
  }

  async close(): Promise<void> {
    const closing = this.#ipv6;
    this.#ipv6 = null;
    await closing?.close();
  }
}
