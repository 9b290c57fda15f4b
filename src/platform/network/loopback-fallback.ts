import { type Address, isLoopback, portOf } from '../../common/address.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { areSiblings } from '../../common/names/siblings.ts';
import type { Transport, TransportHandlers } from '../../transport/transport.ts';

/**
 * After so many datagrams without one in return, the address is checked. A send error cannot be
 * relied on: if the host still has a route, datagrams to its former address leave by that.
 */
const UNANSWERED_MAX = 3;
/** The least time between two checks of an address that is there, and of one that is lost. */
const CHECK_MS = 50;
const LOST_CHECK_MS = 1_000;

export interface LoopbackHost {
  /** Whether this host has that IP address now. */
  hasAddress(address: Address): Promise<boolean>;
  monotonicMs(): number;
  /** With `advertise`, an address may be a router's, and its port not the one that is bound. */
  readonly isAddressGiven: boolean;
}

/** A running member with this node's machine id. */
interface LocalPeer {
  readonly address: Address;
  /** The id does not prove this, because containers may be given the same `machine`. */
  sharesLoopback: boolean;
  isAddressLost: boolean;
  unanswered: number;
  nextCheckMs: number;
}

type Peer = Pick<Member, 'name' | 'address' | 'state' | 'machine'>;

const loopbackOf = (address: Address): Address => `127.0.0.1:${portOf(address)}`;

/**
 * Reaches the other processes of this host through loopback while the host lacks the address that
 * they advertise, as when Wi-Fi drops. For a socket that is bound to a wildcard.
 *
 * Loopback is not the usual way, because such a process may listen only at its address.
 */
export class LoopbackFallback {
  readonly transport: Transport;
  readonly #host: LoopbackHost;
  readonly #byName = new Map<string, LocalPeer>();
  readonly #byAddress = new Map<Address, LocalPeer>();

  constructor(inner: Transport, host: LoopbackHost) {
    this.#host = host;
    this.transport = {
      ...inner,
      open: (handlers) => inner.open(this.#watching(handlers)),
      send: (bytes, to) => inner.send(bytes, this.#route(to)),
      probe: (bytes, to) => inner.probe(bytes, this.#route(to)),
      close: () => inner.close(),
    };
  }

  /** Call this at each change of a member. */
  onMember(member: Peer, self: Peer): void {
    const { name, address, machine } = member;
    const isLocal = isRunning(member) && machine !== undefined && machine === self.machine;
    const known = this.#byName.get(name);
    if (known !== undefined && this.#byAddress.get(known.address) === known) {
      if (isLocal && known.address === address) return;
      this.#byAddress.delete(known.address);
    }
    this.#byName.delete(name);
    // DHCP may have given the address to another machine.
    if (isRunning(member)) this.#byAddress.delete(address);
    if (!isLocal || name === self.name || isLoopback(address)) return;
    // A sibling that starts after the loss has never seen the address.
    const sharesLoopback = areSiblings(name, self.name) && !this.#host.isAddressGiven;
    const peer = { address, sharesLoopback, isAddressLost: false, unanswered: 0, nextCheckMs: 0 };
    this.#byName.set(name, peer);
    this.#byAddress.set(address, peer);
    this.#check(peer);
  }

  #route(to: Address): Address {
    const peer = this.#byAddress.get(to);
    if (peer?.sharesLoopback !== true) return to;
    peer.unanswered += 1;
    if (peer.unanswered >= UNANSWERED_MAX) this.#check(peer);
    return peer.isAddressLost ? loopbackOf(to) : to;
  }

  #watching(handlers: TransportHandlers): TransportHandlers {
    return {
      ...handlers,
      onDatagram: (bytes, from) => {
        const peer = this.#byAddress.get(from);
        if (peer !== undefined) {
          peer.unanswered = 0;
          peer.isAddressLost = false;
        }
        handlers.onDatagram(bytes, from);
      },
      onSendFailure: (to, failure, detail) => {
        const peer = this.#byAddress.get(to);
        if (peer?.sharesLoopback === true) this.#check(peer);
        handlers.onSendFailure(to, failure, detail);
        // A refusal shows a crash, and the node knows that process by its advertised address.
        for (const { address, isAddressLost } of [...this.#byAddress.values()])
          if (isAddressLost && loopbackOf(address) === to)
            handlers.onSendFailure(address, failure, detail);
      },
    };
  }

  #check(peer: LocalPeer): void {
    const host = this.#host;
    if (host.monotonicMs() < peer.nextCheckMs) return;
    peer.nextCheckMs = Infinity;
    void host
      .hasAddress(peer.address)
      .then((hasAddress) => {
        peer.sharesLoopback ||= hasAddress;
        peer.isAddressLost = peer.sharesLoopback && !hasAddress;
      })
      .catch(() => {}) // without a free file descriptor, the route stays until the next check
      .finally(() => {
        peer.nextCheckMs = host.monotonicMs() + (peer.isAddressLost ? LOST_CHECK_MS : CHECK_MS);
      });
  }
}
