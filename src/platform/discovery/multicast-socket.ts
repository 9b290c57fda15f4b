import { type Socket, createSocket } from 'node:dgram';
import { numericLookup } from '../network/udp-address.ts';

const PORT = 5353;
/**
 * Limits the number of sockets. IPv6 needs one for each interface, and a host has an interface for
 * each of its containers. The machine's own interfaces come first in the list.
 */
const IPV6_INTERFACES_MAX = 16;

/**
 * A multicast group, and the interfaces on which one socket uses it. The interfaces are named as
 * Node's sockets expect them.
 */
export interface MulticastGroup {
  readonly address: string;
  readonly interfaces: readonly string[];
}

/**
 * Returns the groups of multicast DNS. Switches and most firewalls let them through on the local
 * network. IPv4 needs one socket for all interfaces. IPv6 needs one for each, because a link-local
 * group can only be bound together with its interface.
 *
 * @param own This host's address on each network, such as `10.0.0.5` and `fe80::1%eth0`.
 */
export function multicastGroups(own: readonly string[]): readonly MulticastGroup[] {
  const ipv4 = own.filter((address) => !address.includes(':'));
  const zones = [...new Set(own.flatMap((address) => address.split('%')[1] ?? []))];
  return [
    ...(ipv4.length === 0 ? [] : [{ address: '224.0.0.251', interfaces: ipv4 }]),
    ...zones
      .slice(0, IPV6_INTERFACES_MAX)
      .map((zone) => ({ address: `ff02::fb%${zone}`, interfaces: [`::%${zone}`] })),
  ];
}

/** A socket for multicast DNS. It shares its port with the system's own service. */
export class MulticastSocket {
  readonly #socket: Socket;
  readonly #group: MulticastGroup;

  private constructor(socket: Socket, group: MulticastGroup) {
    this.#socket = socket;
    this.#group = group;
  }

  /** @throws The system's error if another program does not share the port. */
  static async open(
    this: void,
    group: MulticastGroup,
    onDatagram: (bytes: Uint8Array, host: string) => void,
  ): Promise<MulticastSocket> {
    const isIPv6 = group.address.includes(':');
    const socket = createSocket({
      type: isIPv6 ? 'udp6' : 'udp4',
      ipv6Only: isIPv6,
      reuseAddr: true,
      lookup: numericLookup,
    });
    // If the socket is bound to the group and not to all addresses, it does not take datagrams that
    // are meant for the system's own service. Windows does not support this.
    const address = process.platform !== 'win32' ? group.address : isIPv6 ? '::' : '0.0.0.0';
    await new Promise<void>((resolve, reject) => {
      socket.once('error', (error) => {
        socket.close();
        reject(error);
      });
      socket.bind({ port: PORT, address, exclusive: true }, resolve);
    });
    socket.removeAllListeners('error').on('error', () => {});
    socket.on('message', (bytes, { address: host }) => onDatagram(bytes, host));
    socket.setMulticastTTL(255);
    for (const one of group.interfaces)
      ignoreFailure(() => socket.addMembership(group.address, one));
    return new MulticastSocket(socket, group);
  }

  /**
   * Sends on each network. Without this, the system would choose the network of the default route,
   * if there is one.
   */
  send(bytes: Uint8Array): void {
    for (const one of this.#group.interfaces)
      ignoreFailure(() => {
        this.#socket.setMulticastInterface(one);
        // This sends at once, because the address needs no look-up.
        this.#socket.send(bytes, PORT, this.#group.address, () => {});
      });
  }

  close(): void {
    this.#socket.close();
  }
}

/**
 * Ignores an error, because an interface may disappear at any moment. The next check notices that.
 */
function ignoreFailure(step: () => void): void {
  try {
    step();
  } catch {
    // See above.
  }
}
