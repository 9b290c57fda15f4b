import { type Socket, createSocket } from 'node:dgram';
import { numericLookup } from '../network/udp-address.ts';

const PORT = 5353;
/**
 * Limits the number of sockets. IPv6 needs one for each interface, and a host has an interface for
 * each of its containers.
 */
const IPV6_INTERFACES_MAX = 64;
/** The same for IPv4, where one socket serves 20 interfaces or more. */
const GROUP_SOCKETS_MAX = 16;
/** How Linux and the BSDs say that a socket can join no more groups. */
const SOCKET_IS_FULL: readonly unknown[] = ['ENOBUFS', 'ETOOMANYREFS'];

type OnDatagram = (bytes: Uint8Array, host: string) => void;

/**
 * A multicast group, and the interfaces on which it is used. The interfaces are named as
 * Node's sockets expect them.
 */
export interface MulticastGroup {
  readonly address: string;
  readonly interfaces: readonly string[];
}

/**
 * Returns the groups of multicast DNS. Switches and most firewalls let them through on the local
 * network. IPv4 has one group for all interfaces. IPv6 has one for each, because a link-local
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

/**
 * Multicast DNS for one group. It shares its port with the system's own service. Linux lets a
 * socket join a group on only 20 interfaces, so there may be several sockets behind it.
 */
export class MulticastSocket {
  /** Why some interfaces could not join the group; null if all did. */
  joinError: string | null = null;
  /** The first one sends. */
  readonly #sockets: Socket[] = [];
  readonly #group: MulticastGroup;

  private constructor(group: MulticastGroup) {
    this.#group = group;
  }

  /** @throws The system's error if another program does not share the port. */
  static async open(
    this: void,
    group: MulticastGroup,
    onDatagram: OnDatagram,
  ): Promise<MulticastSocket> {
    const opening = new MulticastSocket(group);
    try {
      await opening.#joinAll(onDatagram);
    } catch (error) {
      opening.close();
      throw error;
    }
    return opening;
  }

  /**
   * Sends on each network. Without this, the system would choose the network of the default route,
   * if there is one.
   *
   * @returns Why nothing could be sent; null if it was on any network.
   */
  async send(bytes: Uint8Array): Promise<string | null> {
    const socket = this.#sockets[0]!;
    const { address, interfaces } = this.#group;
    const errors = await Promise.all(
      interfaces.map(
        (one) =>
          new Promise<string | null>((resolve) => {
            const error = codeOf(() => {
              socket.setMulticastInterface(one);
              // This sends at once, because the address needs no look-up.
              socket.send(bytes, PORT, address, (failed) => resolve(failed?.message ?? null));
            });
            if (error !== null) resolve(`send ${error} on ${one}`);
          }),
      ),
    );
    return errors.includes(null) ? null : (errors[0] ?? null);
  }

  close(): void {
    for (const socket of this.#sockets) socket.close();
  }

  async #joinAll(onDatagram: OnDatagram): Promise<void> {
    const { address, interfaces } = this.#group;
    let socket = await this.#addSocket(onDatagram);
    for (const one of interfaces) {
      const join = (): string | null => codeOf(() => socket.addMembership(address, one));
      let error = join();
      if (SOCKET_IS_FULL.includes(error) && this.#sockets.length < GROUP_SOCKETS_MAX) {
        // On Linux, the first socket also gets what arrives on the interfaces of the others.
        socket = await this.#addSocket(process.platform === 'linux' ? () => {} : onDatagram);
        error = join();
      }
      // EADDRINUSE: the interface has joined already, by another of its addresses.
      if (error !== null && error !== 'EADDRINUSE')
        this.joinError ??= `addMembership ${error} on ${one}`;
    }
  }

  async #addSocket(onDatagram: OnDatagram): Promise<Socket> {
    const isIPv6 = this.#group.address.includes(':');
    const socket = createSocket({
      type: isIPv6 ? 'udp6' : 'udp4',
      ipv6Only: isIPv6,
      reuseAddr: true,
      lookup: numericLookup,
    });
    this.#sockets.push(socket.unref());
    const address = bindAddressOf(this.#group.address, process.platform);
    await new Promise<void>((resolve, reject) => {
      socket.on('error', reject); // stays, because an error without a listener ends the process
      socket.bind({ port: PORT, address, exclusive: true }, resolve);
    });
    socket.on('message', (bytes, { address: host }) => onDatagram(bytes, host));
    socket.setMulticastTTL(255);
    return socket;
  }
}

/**
 * If the socket is bound to the group and not to all addresses, it does not take datagrams that are
 * meant for the system's own service. But Windows cannot bind a group, and macOS would take it for
 * the source address, and refuse to send.
 */
export function bindAddressOf(group: string, platform: string): string {
  if (platform === 'linux') return group;
  return group.includes(':') ? '::' : '0.0.0.0';
}

/** @returns The code of the error that `step` throws; null if it throws none. */
function codeOf(step: () => void): string | null {
  try {
    step();
    return null;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error);
  }
}
